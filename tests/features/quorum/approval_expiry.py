#!/usr/bin/env python3
"""Tests that a quorum approval lasts until it is used, but never more than ten minutes, even if clocks change."""

import datetime
import os
import time
import unittest

import lab
import signing
from clock import clock_of, set_clock
from sharing import local_only
from signing import USER_ROLE, Member, SharedLab, approve, members

WRAP = ("key", "wrap", "aes-zero-pad", "--payload-filter", "attr.label=payload", "--wrapping-filter",
        "attr.label=wrapping", "--payload-approval", "token")


def make_estate(estate):
    """Creates a wrapping key, and a key that can be managed only with approvals from both alice and bob."""
    signing.small_cluster(estate, 2)
    members(estate, "alice", "bob", role=USER_ROLE)
    for words in (("payload", "--share-crypto-users", "bob", "--manage-key-quorum-value", "2",
                   "--use-key-quorum-value", "2"), ("wrapping", "--attributes", "wrap=true")):
        estate.ask("key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label", *words,
                   as_user=lab.ALICE)


LASTING = signing.recipe("lasting", make_estate)


class OutputFailureTest(SharedLab):
    def setUp(self):
        self.estate = self.lab.estate(LASTING)

    def alice(self):
        """Returns a session for alice, with a key-management token that she and bob have approved."""
        alice = Member(self.estate, "alice", USER_ROLE)
        self.addCleanup(alice.__exit__)
        path = alice.enter().token("key-management", "token", "attr.label=payload")
        approve(path, alice.entry(path),
                signing.entry(path, "bob", USER_ROLE, signing.ring_of(self.lab).of("bob")))
        return alice

    def wrappings(self):
        """Returns the number of key wrap events in the audit log."""
        return self.estate.lab_command(
            "audit-log", "--cluster-id", self.estate.clusters["source"]).stdout.count("CN_WRAP_KEY")

    def test_unwritable_output_path_does_not_consume_the_approval(self):
        alice = self.alice()
        os.mkdir(self.estate.path("folder"))
        for path, text in (("missing/wrapped.bin", "No such file or directory"),
                           ("folder", "Is a directory")):
            with self.subTest(path=path):
                answer = alice.answer(*WRAP, "--path", path)
                self.assertEqual(answer, {"error_code": 1, "data": f"{path}: {text}"})
                self.assertEqual(self.wrappings(), 0)
        alice.data(*WRAP, "--path", "wrapped.bin")
        self.assertEqual(len(self.estate.read("wrapped.bin")), 40)
        self.assertEqual(self.wrappings(), 1)
        self.assertEqual(alice.answer(*WRAP, "--path", "again.bin")["data"], signing.BAD_SIGNATURE)
        self.assertFalse(os.path.exists(self.estate.path("again.bin")))

    def test_wrap_is_audited_even_if_writing_the_output_fails(self):
        alice = self.alice()
        answer = alice.answer(*WRAP, "--path", "/dev/full")
        self.assertEqual(answer, {"error_code": 1, "data": "/dev/full: No space left on device"})
        self.assertEqual(self.wrappings(), 1)


class ClockTest(SharedLab):
    """Tests that setting a clock back doesn't extend the life of a token that has one minute left."""

    def setUp(self):
        self.estate = self.lab.estate(LASTING)

    def admin(self, **variables):
        admin = lab.LiveSession(self.estate, env=variables)
        self.addCleanup(admin.__exit__)
        self.began = time.monotonic()
        for line in lab.LOGIN_ADMIN, "quorum token-sign generate --service user --token token":
            self.assertEqual(admin.ask(line)["error_code"], 0)
        return admin

    def assertExpires(self, admin, **more):
        [token] = admin.ask("quorum token-sign list")["data"]["tokens"]
        # Setting a clock drops fractions of a second.
        passed = int(time.monotonic() - self.began) + 2
        self.assertIn(token["token-timeout-seconds"]["value"], range(60 - passed, 61))
        self.estate.lab_command("clock", "advance", "--by", "1m", **more)
        self.assertEqual(admin.ask("quorum token-sign list")["data"], {"tokens": []})

    def test_setting_the_estate_clock_back_does_not_extend_a_token(self):
        admin = self.admin()
        now = self.estate.lab_command("clock", "advance", "--by", "9m").data["time"]
        before = datetime.datetime.fromisoformat(now.rstrip("Z")) - datetime.timedelta(hours=23)
        self.estate.lab_command("clock", "set", "--time", before.strftime("%Y-%m-%dT%H:%M:%SZ"))
        self.assertExpires(admin)

    @unittest.skipIf("LOCALHSM_TEST_SLOWNESS" in os.environ, "a sanitizer must be loaded first")
    @local_only("faketime does not move the server's clock")
    def test_setting_the_system_clock_back_does_not_extend_a_token(self):
        off = self.estate.path("off")
        set_clock(off, 0)
        variables = clock_of(off)
        admin = self.admin(**variables)
        self.estate.lab_command("clock", "advance", "--by", "9m", env=variables)
        set_clock(off, -23 * 3600)
        self.assertExpires(admin, env=variables)


if __name__ == "__main__":
    lab.main()
