#!/usr/bin/env python3
"""Tests cloudhsm_mgmt_util in cases that a fixed transcript can't cover, such as signing a file with OpenSSL while the
tool waits, or losing an HSM during a session.
"""

import base64
import contextlib
import json
import subprocess

import lab

CONFIG = "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg"
LOGIN = f"loginHSM CO admin {lab.PASSWORD}"
PROMPT, SIGNED_FILE = "aws-cloudhsm>", "same path):"


class CmuTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("sdk3_quorum")

    def cmu(self, *lines):
        result = self.estate.run("cloudhsm_mgmt_util", CONFIG, stdin="\n".join(lines) + "\n")
        return result.stdout + result.stderr

    @contextlib.contextmanager
    def session(self):
        """Starts the tool, and yields a function that sends lines and returns the output up to the next prompt."""
        with subprocess.Popen([self.lab.program("cloudhsm_mgmt_util"), CONFIG], cwd=self.estate.work,
                              env=self.estate.environment(), bufsize=0, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as tool:
            def say(*lines, until=PROMPT):
                tool.stdin.write("".join(line + "\n" for line in lines).encode())
                text = ""
                while not text.endswith((until, PROMPT)):
                    more = tool.stdout.read(4096)
                    self.assertTrue(more, text)
                    text += more.decode()
                return text

            say()
            yield say

    def sign(self, signer, owner):
        data = json.loads(self.estate.read("authdata"))
        self.assertEqual(len({entry["Digest"] for entry in data["Data"]}), 2)
        data["PublicKey"] = self.estate.shell(f"cat {owner}.pub").stdout
        for entry in data["Data"]:
            self.estate.write("digest", base64.b64decode(entry["Digest"]))
            entry["Signature"] = self.estate.shell(
                f"openssl pkeyutl -sign -inkey {signer}.key -pkeyopt digest:sha256 -in digest | base64 -w0").stdout
        self.estate.write("signed", json.dumps(data))

    def with_factor(self, line, signer, owner=None):
        with self.session() as say:
            if line.startswith("loginHSM"):
                say(line + " -2fa authdata", until=SIGNED_FILE)
            else:
                say(LOGIN)
                say(line + " -2fa authdata", "y", until=SIGNED_FILE)
            self.sign(signer, owner or signer)
            return say("signed", until="(R/I/A):")

    def test_mfa_setup_login_and_removal(self):
        login = "loginHSM CO dana password"
        self.assertNotIn("failed", self.with_factor("createUser CO dana password", "alice"))
        self.assertRegex(self.cmu("listUsers"), r"dana +YES +0 +YES")
        self.assertNotIn("success", self.cmu(login))
        self.assertNotIn("success", self.with_factor(login, "bob"))
        self.assertEqual(self.with_factor(login, "alice").count("loginHSM success"), 2)
        self.assertNotIn("success", self.cmu(login + " -2fa authdata", "signed"))
        self.assertIn("Invalid authdata file authdata: each Digest needs a Signature",
                      self.cmu(login + " -2fa authdata", ""))
        self.assertNotIn("failed", self.with_factor("changePswd CO dana password", "bob"))
        self.assertEqual(self.with_factor(login, "bob").count("loginHSM success"), 2)
        self.assertRegex(self.cmu(LOGIN, "changePswd CO dana password", "y", "listUsers"), r"dana +NO +0 +NO")
        self.assertEqual(self.with_factor(login, "alice").count("loginHSM success"), 2)

    def test_invalid_mfa_setup_is_rejected(self):
        self.assertIn("Only a CO can have two-factor authentication",
                      self.with_factor("createUser CU dana password", "alice"))
        self.assertIn("createUser failed", self.with_factor("createUser CO dana password", "alice", "bob"))
        self.assertNotIn("dana", self.cmu("listUsers"))
        self.assertIn("same key", self.with_factor("changePswd CO officer1 password", "alice"))

    def test_mfa_user_cannot_register_another_quorum_key(self):
        self.estate.shell("echo token >token && openssl dgst -sha256 -sign bob.key -out signature token")
        with self.session() as say:
            say(LOGIN)
            say("changePswd CO admin password -2fa authdata", "y", until=SIGNED_FILE)
            self.sign("admin", "admin")
            say("signed")
            self.assertIn("A user with two-factor authentication cannot register another key",
                          say("registerQuorumPubKey CO admin token signature bob.pub", "y"))

    def test_delete_user_retry_succeeds_after_the_user_logs_out(self):
        with self.session() as say, self.session() as other:
            other(f"loginHSM CU bob {lab.PASSWORD}")
            say(LOGIN)
            self.assertIn("already logged in", say("deleteUser CU bob", until="(R/B/I):"))
            other("logoutHSM")
            self.assertEqual(say("R").count("deleteUser success"), 2)

    def test_hsm_becomes_unreachable_during_a_session(self):
        with self.session() as say:
            say(LOGIN)
            self.estate.shell(f"lose-hsm {self.estate.clusters['source']}")
            self.assertIn("creating user on server 1", say("createUser CU dana password", "y", "A"))
            self.estate.shell("lose-hsm --mend")
            self.assertEqual(say("listUsers").count("dana"), 1)
            self.assertIn("Not logged in", say("info server 1"))

    def test_bad_approval_files(self):
        self.cmu(LOGIN, "setMValue 3 2", "y", "getToken 3 admin token", "getToken 3 admin second")
        good = self.estate.shell("approval-file token 2 admin officer1 && cat approval.txt").stdout
        for old, new, reason in (
                (good, "", "Invalid approval file bad: it is empty"),
                ("Token File Path = ;\n", "", "line 3: 'Token File Path' must come next"),
                ("= token;", "= ;", "needs a value"),
                ("= token;", "= token", "';' after it"),
                ("Approvals = 2", "Approvals = 21", "from 1 to 20"),
                ("Approvals = 2", "Approvals = 3", "'Approver Type' must come next"),
                ("Approvals = 2", "Approvals = 1", "extra text at the end"),
                ("= admin;", "= a b;", "not a user name"),
                ("admin.sig", "none.sig", "none.sig: No such file"),
                ("Type = 2", "Type = 1", "RET_MXN_AUTH_FAILED"),
                ("officer1", "admin", "RET_MXN_AUTH_FAILED"),
                ("= token;", "= second;", "RET_MXN_AUTH_FAILED"),
                ("= token;", "= admin.pub;", "no such token")):
            with self.subTest(new=new):
                self.estate.write("bad", good.replace(old, new))
                self.assertIn(reason, self.cmu(LOGIN, "approveToken bad"))
        self.assertNotIn("Approver-", self.cmu(LOGIN, "listTokens"))
        self.estate.write("windows", good.replace("\n", "\r\n"))
        self.assertIn("approveToken success", self.cmu(LOGIN, "approveToken windows"))

    def test_key_hashes_match_regardless_of_sharing_order(self):
        self.cmu(LOGIN, "createUser CU dana password", "y")
        self.assertIn("syncUser success", self.cmu(LOGIN, "server 0", "syncUser 6 1"))
        own, shared = sorted(int(self.estate.ask(
            "key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "16",
            as_user=lab.ALICE)["key"]["key-reference"], 16) for label in "ab")
        shares = [f"shareKey {shared} {user} 1" for user in (4, 6)]
        self.cmu(f"loginHSM CU alice {lab.PASSWORD}", "server 0", *shares, "server 1", *reversed(shares))
        self.assertRegex(self.cmu(LOGIN, "findAllKeys 3 1"), rf"(?s)({own}\(o\),{shared}\(s\)\nKey Hash:\n\w+\n).*\1")

    def test_deleting_a_user_deletes_their_tokens(self):
        self.cmu(f"loginHSM CO officer1 {lab.PASSWORD}", "setMValue 4 2", "y", "getToken 4 officer1 token")
        self.assertIn("Num of tokens = 1", self.cmu(LOGIN, "listTokens"))
        self.assertNotIn("Num of tokens = 1", self.cmu(LOGIN, "deleteUser CO officer1", "listTokens"))


if __name__ == "__main__":
    lab.main()
