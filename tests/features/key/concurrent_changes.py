#!/usr/bin/env python3
"""Tests that an interactive session's next command sees the changes that another process has made.

A session caches keys and the state of its HSMs between commands, so each change must invalidate the cache.
"""

import lab
from asker import Asker, not_single
from lab import ADMIN, ALICE, LOGIN_ADMIN, LOGIN_ALICE, LOGIN_BOB, PASSWORD, LabTest
from signing import NEEDS_QUORUM, hsm_ids

SIGN = ("crypto", "sign", "rsa-pkcs", "--hash-function", "sha256", "--data-type", "raw", "--data", "aGVsbG8=",
        "--key-filter", "attr.label=rsa-priv")
WRAP = ("key", "wrap", "aes-zero-pad", "--payload-filter", "attr.label=data", "--wrapping-filter", "attr.label=kek")
KEY = ("--filter", "attr.label=rsa-priv")


class CacheInvalidationTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("keys")

    def enter(self, login=LOGIN_ALICE):
        session = Asker(self.estate)
        self.addCleanup(session.__exit__)
        session.data(*login.split())
        return session

    def used(self, login=LOGIN_ALICE):
        """Returns a session that has signed and wrapped twice, so that its keys are cached."""
        session = self.enter(login)
        for _ in range(2):
            session.data(*SIGN)
            session.data(*WRAP)
        return session

    def refused(self, session, text, *words):
        answer = session.answer(*words)
        self.assertEqual((answer["error_code"], answer["data"]), (1, text))

    def test_session_sees_a_deleted_key(self):
        alice = self.used()
        self.estate.ask("key", "delete", *KEY, as_user=ALICE)
        self.refused(alice, not_single(0), *SIGN)

    def test_session_sees_a_recreated_key(self):
        alice = self.used()
        before = alice.data(*SIGN)
        self.estate.ask("key", "delete", *KEY, as_user=ALICE)
        self.estate.ask("key", "generate-asymmetric-pair", "rsa", "--public-exponent", "65537", "--modulus-size-bits",
                        "2048", "--public-label", "new", "--private-label", "rsa-priv", "--private-attributes",
                        "sign=true", as_user=ALICE)
        after = alice.data(*SIGN)
        self.assertNotEqual(after["signature"], before["signature"])
        self.assertNotEqual(after["key-reference"], before["key-reference"])

    def test_session_sees_an_unshared_key(self):
        share = (*KEY, "--username", "bob", "--role", "crypto-user")
        self.estate.ask("key", "share", *share, as_user=ALICE)
        bob = self.enter(LOGIN_BOB)
        bob.data(*SIGN)
        bob.data(*SIGN)
        self.estate.ask("key", "unshare", *share, as_user=ALICE)
        self.refused(bob, not_single(0), *SIGN)

    def test_session_sees_a_changed_label(self):
        alice = self.used()
        self.estate.ask("key", "set-attribute", *KEY, "--name", "label", "--value", "renamed", as_user=ALICE)
        self.refused(alice, not_single(0), *SIGN)

    def test_session_sees_faults_being_set_and_cleared(self):
        alice = self.used()
        hsms = hsm_ids(self.estate)
        for hsm in hsms:
            self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "unreachable")
        self.assertIn("HSM is disconnected", "".join(alice.watch(alice.typed(SIGN))))
        for hsm in hsms:
            self.estate.lab_command("fault", "clear", "--hsm-id", hsm)
        alice.data(*LOGIN_ALICE.split())
        alice.data(*SIGN)

    def test_session_sees_a_deleted_hsm(self):
        alice = self.used()
        self.estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", self.estate.clusters["source"], "--hsm-id",
                                hsm_ids(self.estate)[0])
        self.assertIn("available on at least 2 HSMs", alice.answer(*SIGN)["data"])

    def test_session_sees_a_new_quorum_value_and_token_expiry(self):
        self.estate = self.lab.estate("quorum")
        admin = self.enter(LOGIN_ADMIN)
        create = ("user", "create", "--role", "crypto-user", "--password", PASSWORD, "--username")
        admin.data(*create, "dora")
        admin.data("quorum", "token-sign", "generate", "--service", "user", "--token", "user.token")
        self.assertEqual(len(admin.data("quorum", "token-sign", "list")["tokens"]), 1)
        self.estate.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2", as_user=ADMIN)
        self.refused(admin, NEEDS_QUORUM, *create, "emil")
        self.estate.lab_command("clock", "advance", "--by", "1h")
        self.assertEqual(admin.data("quorum", "token-sign", "list")["tokens"], [])


if __name__ == "__main__":
    lab.main()
