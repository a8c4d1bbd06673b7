#!/usr/bin/env python3
"""Tests how commands write their output files: in place or atomically, with which mode, and where not at all."""

import fcntl
import os
import pathlib
import shutil
import tempfile

import lab
import namespaces
import sanitizers
from lab import ALICE, PASSWORD, LabTest

KMU = f"key_mgmt_util singlecmd loginHSM -u CU -s alice -p {PASSWORD}"
PUBLIC_KEY = "cloudhsm-cli key generate-file --encoding pem --filter attr.label=public --path"
# Maps a command that imitates AWS to the mode of its file with umask 027.
IMITATIONS = {
    PUBLIC_KEY: 0o640,
    "cloudhsm-cli key wrap aes-no-pad --payload-filter attr.label=data --wrapping-filter attr.label=kek --path": 0o600,
    "cloudhsm-cli quorum token-sign generate --service registration --token": 0o600,
    f"{KMU} getCert -s 4 -f": 0o640,
}
SNAPSHOT = "localhsm snapshot save --replace"


class OutputFileTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("sdk3")

    def shell(self, script, check=True):
        return self.estate.shell(script, env=ALICE, check=check)

    def mode(self, path):
        return os.stat(self.estate.path(path)).st_mode & 0o777

    def create_keys(self):
        aes = "key generate-symmetric aes --key-length-bytes 32 --label"
        self.estate.session(lab.LOGIN_ALICE, f"{aes} data", f"{aes} kek --attributes wrap=true",
                            "key generate-asymmetric-pair ec --curve secp256r1 --public-label public --private-label p")

    def test_an_open_file_has_the_latest_result(self):
        self.create_keys()
        for command, mode in IMITATIONS.items():
            with self.subTest(command), tempfile.NamedTemporaryFile(dir=self.estate.work) as file:
                os.chmod(file.name, 0o666)
                self.shell(f"umask 027; {command} {file.name}")
                self.assertTrue(file.read())
                self.assertEqual(self.mode(file.name), mode)
                os.pwrite(file.fileno(), b"stale" * 2000, 0)
                os.chmod(file.name, 0o666)
                self.shell(f"umask 027; {command} {file.name}")
                result = os.pread(file.fileno(), 20000, 0)
                self.assertEqual(result, self.estate.read(file.name))
                self.assertNotIn(b"stale", result)
                self.assertEqual(self.mode(file.name), mode)

    def test_linked_files_and_configurations_are_replaced(self):
        self.create_keys()
        self.shell(f"echo old >file; ln file backup; {PUBLIC_KEY} file")
        self.assertEqual(self.estate.read("backup"), b"old\n")
        with open(self.estate.config_path(), "rb") as config:
            self.shell("configure-cli --log-level debug")
            self.assertEqual(os.fstat(config.fileno()).st_nlink, 0)

    def test_a_lock_of_the_caller_does_not_block_the_command(self):
        self.create_keys()
        for lock in fcntl.flock, fcntl.lockf:
            with self.subTest(lock), tempfile.NamedTemporaryFile(dir=self.estate.work) as file:
                os.pwrite(file.fileno(), b"old", 0)
                lock(file, fcntl.LOCK_EX)
                self.shell(f"{PUBLIC_KEY} {file.name}")
                self.assertIn(b"PUBLIC KEY", file.read())

    def test_snapshot_replaces_even_an_empty_file(self):
        with tempfile.NamedTemporaryFile(dir=self.estate.work) as file:
            self.shell(f"{SNAPSHOT} {file.name}")
            self.assertEqual(file.read(), b"")

    def test_another_user_cannot_read_through_a_prepared_file(self):
        if not namespaces.IS_REAL_ROOT:
            self.skipTest("only root can give a file to another user")
        self.create_keys()
        with tempfile.NamedTemporaryFile(dir=self.estate.work) as file:
            os.chown(file.name, 1234, 1234)
            self.shell(f"{PUBLIC_KEY} {file.name}")
            self.assertEqual(file.read(), b"")

    def test_bind_mounted_files(self):
        if not namespaces.HAS_NAMESPACES:
            self.skipTest("it needs namespaces")
        self.create_keys()
        self.estate.run(*namespaces.AS_ROOT, "--mount", "sh", "-ec", f"""
            seq 1000 | tee outside >inside
            mount --bind outside inside
            for file in "$LOCALHSM_CLIENT"/etc/*.cfg; do mount --bind "$file" "$file"; done
            for level in debug warn; do
                {PUBLIC_KEY} inside
                configure-cli --log-level $level
                configure -a 10.0.1.4
            done
            {PUBLIC_KEY} expected
            ! {SNAPSHOT} inside""", env=ALICE, check=True)
        self.assertEqual(self.estate.read("outside"), self.estate.read("expected"))
        self.assertEqual(self.estate.config()["logging"]["log_level"], "warn")

    def test_estate_files_are_refused(self):
        self.create_keys()
        home = self.estate.home
        self.shell(f"ln -s {home} linked; ln -s {home}/estate.key report.md")
        lines = [f"{command} {home}/estate.key" for command in (
            *IMITATIONS, "configure-cli --log-file", f"{KMU} exportPubKey -k 6 -out", "localhsm share --invitation")]
        lines += [f"{SNAPSHOT} {path}" for path in ("linked/estate.db", "linked/./estate.new", "report.md")]
        lines += ["localhsm check --save report.md --save other.md",
                  "localhsm plan --to kms --runbook linked/estate.new/"]
        for line in lines:
            with self.subTest(line):
                result = self.shell(line, check=False)
                self.assertNotEqual(result.status, 0)
                self.assertIn("reserved for the estate", result.stdout + result.stderr)
        for path in ("linked/estate.json", "estate.key") * 2:
            self.shell(f"{PUBLIC_KEY} {path}")

    def test_save_respects_a_read_only_file(self):
        if os.geteuid() == 0 and not namespaces.HAS_NAMESPACES:
            self.skipTest("it needs an ordinary user")
        self.shell("echo approved >report.md; chmod 444 report.md")
        prefix = namespaces.AS_USER if os.geteuid() == 0 else []
        for more, message in ([], "Permission denied"), (["--nonsense"], "unexpected argument"):
            result = self.estate.run(*prefix, "localhsm", "check", "--save", "report.md", *more)
            self.assertIn(message, result.stdout + result.stderr)
            self.assertEqual(self.estate.read("report.md"), b"approved\n")

    def test_snapshot_is_shared_only_inside_the_estate(self):
        home = self.estate.home
        self.shell(f"mkdir project; chmod 2770 project {home}; ln -s $PWD/project/linked {home}/link")
        for path, mode in (("project/saved", 0o600), (f"{home}/link", 0o600), (f"{home}/saved", 0o660)) * 2:
            self.shell(f"{SNAPSHOT} {path}")
            self.assertEqual(self.mode(path), mode, path)

    def test_snapshot_without_hard_links(self):
        if shutil.which("strace") is None:
            self.skipTest("strace is not installed")
        stick = pathlib.Path(self.estate.path("stick"))
        stick.mkdir()
        strace = "strace -o /dev/null -e 'inject=?link,linkat:error=EPERM'"
        self.estate.shell(f"""
            {strace} localhsm snapshot save stick/a
            {strace} {SNAPSHOT} stick/a
            {strace} -e inject=renameat2:error=EINVAL:when=1 localhsm snapshot save stick/b
            for name in a b; do
                LOCALHSM_HOME=$PWD/$name LOCALHSM_CLIENT=$PWD/$name/client localhsm snapshot load stick/$name
            done""", env=sanitizers.for_strace())
        self.assertEqual({file.name: self.mode(file) for file in stick.iterdir()}, {"a": 0o600, "b": 0o600})


if __name__ == "__main__":
    lab.main()
