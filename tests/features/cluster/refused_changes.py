#!/usr/bin/env python3
"""Tests that HSMs act independently: one HSM can reject a change, and any HSM can handle an operation with a key."""

import contextlib
import json
import re

import lab
import recipes
import signing
from lab import ADMIN, ALICE, PASSWORD

AES = ("key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label")
DATA = ("--filter", "attr.label=data")
CREATE_BOB = ("user", "create", "--username", "bob", "--role", "crypto-user", "--password", PASSWORD)
FAILED = "The operation failed on 1 of 3 connections"


def make_estate(estate):
    recipes.fast(estate)
    estate.up("source", "--hsms", "3")
    estate.make_users("alice")
    estate.ask(*AES, "kek", "--attributes", "wrap=true", as_user=ALICE)
    estate.ask(*AES, "data", as_user=ALICE)


THREE = signing.recipe("three_hsms", make_estate)


def setting(name, value):
    return "key", "set-attribute", *DATA, "--name", name, "--value", value


class ThreeHsmsTest(signing.SharedLab):
    def setUp(self):
        self.estate = self.lab.estate(THREE)
        self.hsms = signing.hsm_ids(self.estate)

    @contextlib.contextmanager
    def fault(self, hsm, kind="unreachable"):
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", kind)
        yield
        self.estate.lab_command("fault", "clear")

    def alice(self, *words):
        return self.estate.cli(*words, as_user=ALICE)

    def items(self):
        return self.estate.lab_command("status").data["inconsistent"]["items"]

    def follow_status(self):
        item, = self.items()
        self.estate.shell(item["command"], env=ALICE)
        self.assertEqual(self.items(), [])


class RejectionTest(ThreeHsmsTest):
    def test_other_hsms_keep_a_change_that_a_faulty_hsm_rejects(self):
        for hsm, strict in zip(self.hsms, ("off", "on", "off")):
            with self.subTest(hsm=hsm, strict=strict):
                self.estate.restore()
                self.estate.lab_command("set", "strict", strict)
                self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "refuses", "--requests", "1")
                self.assertEqual(self.alice("key", "list").status, 0)
                result = self.estate.cli(*CREATE_BOB, as_user=ADMIN)
                self.assertRefused(result, FAILED)
                self.assertIn(f"{hsm} refused the change", result.stderr)
                self.assertEqual([item["missing-on"] for item in self.items()], [[hsm]])
                self.estate.ask(*CREATE_BOB, as_user=ADMIN)
                self.assertEqual(self.items(), [])

    def test_key_rejected_by_one_hsm_is_kept_and_synchronized_later(self):
        with self.fault(self.hsms[0], "refuses"):
            self.assertRefused(self.alice(*AES, "new"), FAILED)
            self.assertEqual(self.alice(*AES, "short-lived", "--session").status, 0)
        self.assertEqual([item["label"] for item in self.items()], ["new"])
        self.follow_status()

    def test_error_from_healthy_hsms_takes_precedence_over_the_fault(self):
        with self.fault(self.hsms[0], "refuses"):
            self.assertRefused(self.estate.cli("user", "delete", "--username", "alice", "--role", "crypto-user",
                                               as_user=ADMIN), "User owns keys")
        self.assertEqual(self.items(), [])

    def test_request_that_is_invalid_on_all_hsms_does_not_trigger_fault(self):
        delete_bob = ("user", "delete", "--username", "bob", "--role", "crypto-user")
        unknown = self.estate.cli(*delete_bob, as_user=ADMIN).data
        self.estate.lab_command("fault", "set", "--hsm-id", self.hsms[1], "--kind", "refuses", "--requests", "2")
        self.assertRefused(self.estate.cli(*delete_bob, as_user=ADMIN), unknown)
        # In the second attempt, only the faulty HSM still needs to create the user.
        for _ in range(2):
            self.assertRefused(self.estate.cli(*CREATE_BOB, as_user=ADMIN), FAILED)
            self.assertEqual([item["missing-on"] for item in self.items()], [[self.hsms[1]]])
        self.estate.ask(*CREATE_BOB, as_user=ADMIN)

    def test_nothing_changes_if_all_hsms_reject_the_request(self):
        self.estate.lab_command("fault", "set", "--kind", "refuses", "--requests", "1")
        self.assertRefused(self.estate.cli(*CREATE_BOB, as_user=ADMIN), "The operation failed on 3 of 3 connections")
        self.estate.ask(*CREATE_BOB, as_user=ADMIN)

    def test_only_strict_mode_keeps_a_change_that_some_hsms_forbid(self):
        with self.fault(self.hsms[1]):
            self.alice(*setting("destroyable", "false"))
        for strict, missing in ("off", []), ("on", [self.hsms[1]]):
            self.estate.lab_command("set", "strict", strict)
            self.assertRefused(self.alice("key", "delete", *DATA), "Key is not destroyable")
            self.assertEqual([item["missing-on"] for item in self.items()], [missing])
        self.follow_status()

    def test_fault_keeps_a_partial_change_that_another_hsm_forbids(self):
        with self.fault(self.hsms[1]):
            self.alice(*setting("destroyable", "false"))
        with self.fault(self.hsms[0], "refuses"):
            self.assertRefused(self.alice("key", "delete", *DATA), "Key is not destroyable")
        self.assertEqual([item["missing-on"] for item in self.items()], [[self.hsms[1]]])

    def apply(self, *usernames):
        users = [{"username": name, "role": "crypto-user", "password": PASSWORD} for name in usernames]
        path = self.estate.path("estate.json")
        signing.write_json(path, {"clusters": [{"name": "blue", "admin-password": PASSWORD, "users": users}]})
        return self.estate.lab_command("apply", path).data

    def test_apply_does_not_trigger_the_fault(self):
        blue = ("--cluster-id", self.apply()["clusters"][0]["cluster-id"])
        self.estate.lab_command("fault", "set", *blue, "--kind", "refuses", "--requests", "1")
        self.assertEqual(self.apply("carol")["created"], 1)
        self.assertRefused(self.estate.cli(*CREATE_BOB, *blue, as_user=ADMIN),
                           "The operation failed on 2 of 2 connections")

    def test_token_rejected_by_one_hsm_is_not_stored_on_any(self):
        self.estate.lab_command("set", "strict", "on")
        generate = ("quorum", "token-sign", "generate", "--service", "user", "--token", self.estate.path("token"))
        signing.members(self.estate, "admin", "second")
        self.estate.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2", as_user=ADMIN)
        with signing.Member(self.estate, "admin") as admin:
            admin.enter()
            with self.fault(self.hsms[0]):
                admin.data(*generate)
            self.assertEqual(admin.answer(*generate)["error_code"], 1)
            token, = admin.data("quorum", "token-sign", "list")["tokens"]
        self.assertEqual(token["cluster-coverage"], "inconsistent")
        self.assertNotIn("refused the change", self.estate.log())


class RepairTest(ThreeHsmsTest):
    def test_repair_sets_an_irreversible_attribute_to_its_final_value(self):
        for name in "extractable", "modifiable":
            with self.subTest(name):
                self.estate.restore()
                self.estate.lab_command("set", "strict", "on")
                with self.fault(self.hsms[0]):
                    self.alice(*setting(name, "false"))
                # The first HSM missed that change. Now make the other two HSMs miss a later change.
                self.estate.lab_command("fault", "set", "--hsm-id", self.hsms[1], "--kind", "unreachable")
                with self.fault(self.hsms[2]):
                    self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
                    self.alice(*setting("encrypt", "false"))
                self.follow_status()

    def test_sole_admin_can_repair_a_password_that_one_hsm_rejected(self):
        change = ("user", "change-password", "--username", "admin", "--role", "admin", "--password", "Another1!")
        with self.fault(self.hsms[1], "refuses"):
            self.assertRefused(self.estate.cli(*CREATE_BOB, as_user=ADMIN), FAILED)
            self.assertRefused(self.estate.cli(*change, as_user=ADMIN), FAILED)
        self.estate.lab_command("fault", "set", "--hsm-id", self.hsms[0], "--kind", "unreachable")
        with self.fault(self.hsms[2]):
            self.estate.ask(*change, as_user=ADMIN)
        admin, bob = self.items()
        self.assertIn("user change-password --username admin", admin["command"])
        self.assertIn("First make sure that at least one admin can log in to all HSMs", bob["advice"])
        self.estate.ask(*change, as_user={**ADMIN, "CLOUDHSM_PIN": "admin:Another1!"})
        bob, = self.items()
        self.assertIn("user create", bob["command"])

    def test_status_advises_replacing_the_hsm_for_an_unmodifiable_key(self):
        with self.fault(self.hsms[0]):
            self.alice(*setting("encrypt", "true"))
            self.alice(*setting("modifiable", "false"))
        item, = self.items()
        self.assertNotIn("command", item)
        self.assertEqual(re.findall(r"hsm-\w+", item["advice"]), [self.hsms[0]])

    def test_quorum_values_that_one_hsm_missed_are_set_again_in_strict_mode(self):
        signing.members(self.estate, "admin", "second")
        self.estate.lab_command("set", "strict", "on")
        value = ("quorum", "token-sign", "set-quorum-value", "--service", "quorum", "--value", "2")
        with self.fault(self.hsms[2]):
            self.estate.ask(*value, as_user=ADMIN)
        with signing.Member(self.estate, "admin") as admin:
            path = admin.enter().token("quorum", "token")
            ring = signing.ring_of(self.lab)
            signing.approve(path, *(signing.entry(path, name, "admin", ring.of(name)) for name in ("admin", "second")))
            admin.data(*value, "--approval", path)
        self.assertEqual(self.estate.lab_command("status").data["clusters"][0]["health"], "ok")


class KeyUsageTest(ThreeHsmsTest):
    # With 80 calls, the chance that one of the three HSMs receives none is less than 1 in 10^13.
    CALLS = 80
    WRAP = "key wrap aes-no-pad --payload-filter attr.label=data --wrapping-filter attr.label=kek"

    def test_inconsistent_key_works_intermittently(self):
        for hsm in self.hsms:
            with self.subTest(hsm=hsm):
                self.estate.restore()
                with self.fault(hsm):
                    self.alice(*setting("extractable", "false"))
                answers = self.estate.session(lab.LOGIN_ALICE, *[self.WRAP] * self.CALLS).answers[1:]
                self.assertEqual({answer["error_code"] for answer in answers}, {0, 1})
                self.assertIn(f"This request goes to {hsm}", self.estate.log())

    def test_wrap_requests_are_spread_over_all_hsms(self):
        self.estate.session(lab.LOGIN_ALICE, *[self.WRAP] * self.CALLS)
        wraps = [json.dumps(self.estate.lab_command("audit-log", "--hsm-id", hsm).data).count("CN_WRAP_KEY")
                 for hsm in self.hsms]
        self.assertEqual(sum(wraps), self.CALLS)
        self.assertNotIn(0, wraps)


if __name__ == "__main__":
    lab.main()
