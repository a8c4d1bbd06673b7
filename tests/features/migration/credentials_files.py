#!/usr/bin/env python3
"""Tests that 'localhsm twin', collect, probe, and the runbook read the same password from a credentials file.

A reader that silently takes another password uses up one of the user's login attempts.
"""

import shlex

import lab
from lab import ADMIN, LabTest
from runbook_case import ROOT

# In UTF-16, every byte of the kana and the ellipsis is printable ASCII. The other characters are special to printf.
PASSWORD = "Pa£あ…\U0001f511%s\\n"
TEXT = f"# ours\r\n\r\nadmin admin:{PASSWORD}\r\n"
ACCEPTED = {
    "UTF-8": TEXT.encode(),
    "concatenated files with marks": "# ours\n".encode("utf-8-sig") + f"admin admin:{PASSWORD}".encode("utf-8-sig"),
    **{f"{encoding} with a mark": f"\ufeff{TEXT}".encode(encoding) for encoding in ("utf-16-le", "utf-16-be")},
}
# Each file is listed with the number of its first invalid line.
REFUSED = {
    "Windows-1252": ("# ours\nadmin admin:Pa£§wort-1\n".encode("cp1252"), 2),
    "UTF-16 without a mark": ("admin admin:Passw0rd!\n".encode("utf-16-le"), 1),
    "UTF-32": (TEXT.encode("utf-32"), 1),
    "truncated UTF-16": ("# ours\nadmin admin:Passw0rd!".encode("utf-16")[:-1], 2),
    "truncated UTF-8": ("\ufeff# ours\nadmin admin:Passw0rd£".encode()[:-1], 2),
    "a NUL byte": (b"# ours\nadmin admin:Pass\0w0rd!\n", 2),
}
COLLECT, PROBE = (shlex.quote(str(ROOT / "scripts" / name)) for name in ("collect", "probe"))


class CredentialsFileTest(LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = lab.Estate(cls.lab, "real")
        cls.estate.lab_command("set", "password-cost", "fast")
        cls.estate.up("source")
        cls.estate.ask("user", "change-password", "--username", "admin", "--role", "admin", "--password", PASSWORD,
                       as_user=ADMIN)

    def read(self, command, data):
        """Pipes the file to the command, because a pipe can be read only once."""
        self.estate.write("people", data)
        return self.estate.shell(f"cat people | {command} --credentials /dev/stdin", env={"HOME": self.estate.work},
                                 check=False)

    def failed_logins(self):
        return self.estate.shell("localhsm audit-log --failed --output text").stdout.count("wrong password")

    def check(self, command, is_logged_in, names_line=True):
        for form, data in ACCEPTED.items():
            with self.subTest(form):
                result = self.read(command, data)
                self.assertTrue(is_logged_in(result), str(result))
        for form, (data, line) in REFUSED.items():
            with self.subTest(form):
                result = self.read(command, data)
                self.assertNotEqual(result.status, 0)
                self.assertRegex(result.stdout + result.stderr,
                                 f"line {line}\\b.* is not valid UTF-8" if names_line else "is not valid UTF-8")
        for text in TEXT, TEXT.partition("\n")[2].lstrip() * 2:
            with self.subTest("CR line endings", text=text):
                result = self.read(command, text.replace("\n", "").encode())
                self.assertNotEqual(result.status, 0)
                self.assertIn("contains a carriage return", result.stdout + result.stderr)
        self.assertEqual(self.failed_logins(), 0)

    def test_collect(self):
        self.check(f"sh {COLLECT} inventory", lambda result: result.status == 0)

    @lab.exhaustive
    def test_probe(self):
        command = f"bash {PROBE} --throw-away {self.estate.clusters['source']} --clean"
        self.check(command, lambda result: result.status == 0, names_line=False)

    @lab.exhaustive
    def test_runbook(self):
        self.estate.lab_command("plan", "--to", "cluster", "--runbook", "move")
        self.check("localhsm run -- bash move/migrate.sh --rehearsal --preflight", lambda result: result.status == 0)

    def test_twin(self):
        in_twin = "LOCALHSM_HOME=$PWD/twin LOCALHSM_CLIENT=$PWD/twin/client"

        def has_password(_):
            login = {**ADMIN, "CLOUDHSM_PIN": f"admin:{PASSWORD}"}
            result = self.estate.shell(f"{in_twin} cloudhsm-cli key list && rm -r twin", env=login, check=False)
            return result.status == 0

        self.estate.shell("mkdir lists; cloudhsm-cli user list >lists/users.json; "
                          "localhsm cloudhsmv2 describe-clusters >lists/clusters.json")
        self.check(f"{in_twin} localhsm twin lists", has_password)


if __name__ == "__main__":
    lab.main()
