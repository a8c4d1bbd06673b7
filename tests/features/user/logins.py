#!/usr/bin/env python3
"""Tests logins whose HSMs come and go while the client is idle, or waits for its input."""

import contextlib
import json
import os
import subprocess

import lab
import recipes
import signing
from lab import ADMIN, PASSWORD
from signing import USER_ROLE, Member, SharedLab, hsm_ids

SET_PASSWORD = "user", "change-password", "--username", "alice", "--role", USER_ROLE, "--password"


def make_estate(estate):
    recipes.fast(estate)
    estate.up("source", "--hsm-type", "hsm1.medium", "--hsms", "2")
    estate.make_users("alice")


class LoginTest(SharedLab):
    def setUp(self):
        self.estate = self.lab.estate(signing.recipe("logins", make_estate))
        self.cluster = "--cluster-id", self.estate.clusters["source"]
        self.first, self.second = hsm_ids(self.estate)

    def log_in(self, name="alice", role=USER_ROLE):
        session = Member(self.estate, name, role)
        self.addCleanup(session.__exit__)
        return session.enter()

    def lose(self, hsm):
        self.estate.lab_command("fault", "set", "--kind", "unreachable", "--hsm-id", hsm)

    def clear_faults(self):
        self.estate.lab_command("fault", "clear")

    def add_hsm(self):
        return self.estate.lab_command("cloudhsmv2", "create-hsm", *self.cluster,
                                       "--availability-zone", self.estate.zone()).answer["Hsm"]["HsmId"]

    def replace_hsms(self):
        for hsm in hsm_ids(self.estate):
            self.add_hsm()
            self.estate.lab_command("cloudhsmv2", "delete-hsm", *self.cluster, "--hsm-id", hsm)
        self.estate.run("configure-cli", *self.cluster, check=True)

    def is_admin_blocked(self):
        result = self.estate.cli(*SET_PASSWORD, PASSWORD, as_user=ADMIN)
        if result.status != 0:
            self.assertRefused(result, "User is currently logged in")
        return result.status != 0


class PasswordLoginTest(LoginTest):
    def test_idle_login_follows_a_migration_and_its_rollback(self):
        alice = self.log_in()
        for hsm_type in "hsm2m.medium", "hsm1.medium":
            self.estate.lab_command("cloudhsmv2", "modify-cluster", *self.cluster, "--hsm-type", hsm_type)
            self.assertTrue(self.is_admin_blocked())
        alice.data("logout")
        self.assertFalse(self.is_admin_blocked())

    def test_new_hsm_logs_one_login_and_protects_the_user_in_strict_mode(self):
        self.estate.lab_command("set", "strict", "on")
        alice = self.log_in()
        hsm = self.add_hsm()
        self.assertRefused(self.estate.cli("user", "delete", "--username", "alice", "--role", USER_ROLE, as_user=ADMIN))
        self.assertEqual({user["cluster-coverage"] for user in alice.data("user", "list")["users"]}, {"full"})
        log = self.estate.lab_command("audit-log", *self.cluster, "--hsm-id", hsm, "--username", "alice").data
        self.assertEqual(["CN_LOGIN" in event["message"] for event in log["events"]], [True])

    def test_outage_before_a_login_does_not_end_it(self):
        self.lose(self.first)
        self.lose(self.second)
        third = self.add_hsm()
        self.clear_faults()
        self.lose(third)
        alice = self.log_in()
        self.clear_faults()
        self.replace_hsms()
        alice.data("key", "list")

    def test_login_does_not_follow_to_an_hsm_with_another_password(self):
        alice = self.log_in()
        self.lose(self.second)
        alice.data(*SET_PASSWORD, "N3w-Passw0rd")
        self.clear_faults()
        self.lose(self.first)
        self.assertFalse(self.is_admin_blocked())

    def test_only_the_session_that_changed_the_password_follows(self):
        self.log_in()
        changer = self.log_in()
        changer.data(*SET_PASSWORD, "N3w-Passw0rd")
        self.replace_hsms()
        self.assertTrue(self.is_admin_blocked())
        changer.data("logout")
        self.assertFalse(self.is_admin_blocked())

    def test_login_of_cloudhsm_mgmt_util_does_not_follow(self):
        address = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]["Hsms"][0]["EniIp"]
        self.estate.shell(f"configure -a {address} && configure -m")
        with subprocess.Popen([self.lab.program("cloudhsm_mgmt_util"), "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg"],
                              env=self.estate.environment(), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True) as tool:
            print("loginHSM CU alice", PASSWORD, file=tool.stdin, flush=True)
            self.assertTrue(any("loginHSM success on server 1" in line for line in tool.stdout))
            self.assertTrue(self.is_admin_blocked())
            self.replace_hsms()
            self.assertFalse(self.is_admin_blocked())
            tool.communicate("quit\n")

    def test_token_of_an_ended_login_does_not_block_a_new_one(self):
        signing.members(self.estate, "admin", "officer1")
        self.estate.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2", as_user=ADMIN)
        for logs_out in True, False, True:
            admin = self.log_in("admin", "admin")
            self.assertEqual(admin.data("quorum", "token-sign", "list"), {"tokens": []})
            admin.token("user", "token")
            self.lose(self.second)
            if logs_out:
                admin.data("logout")
            else:
                self.lose(self.first)
            self.clear_faults()

    @contextlib.contextmanager
    def waiting(self, session, command, data):
        """Runs the block while a command waits for its input file. The command must succeed without a warning."""
        session.write(f"{command} fifo")
        with open(self.estate.path("fifo"), "wb") as fifo:
            yield
            fifo.write(data)
        output, warning = session.watch("")
        self.assertEqual((json.loads(output)["error_code"], warning), (0, ""), output)

    def test_command_reaches_hsms_that_joined_while_it_waited(self):
        alice = self.log_in()
        os.mkfifo(self.estate.path("fifo"))
        for change in self.replace_hsms, self.add_hsm:
            with self.waiting(alice, "key import pem --label k --key-type-class rsa-public --path",
                              self.estate.read(alice.pair.public)):
                change()

    def test_each_user_keeps_the_cost_that_hashed_the_password(self):
        self.estate.lab_command("set", "password-cost", "standard")
        self.estate.make_users("bob")
        self.estate.lab_command("set", "password-cost", "fast")
        for name, cost in ("alice", 16), ("bob", 2 ** 14):
            self.assertEqual([(cost,)], self.estate.sql(f"SELECT DISTINCT cost FROM \"user\" WHERE name = '{name}'"))
            self.log_in(name)


class MfaLoginTest(LoginTest):
    """The client asks a random HSM first, so these tests repeat their logins."""

    def setUp(self):
        super().setUp()
        self.alice = self.log_in()
        self.assertEqual(self.alice.change_mfa(self.alice.pair)["error_code"], 0)
        self.alice.data("logout")

    def log_in_with_mfa(self, after_signing=None):
        return self.alice.login_mfa(self.alice.pair, edit=after_signing)["error_code"] == 0

    def count_failures(self):
        return sum(failures for failures, in self.estate.sql('SELECT failures FROM "user"'))

    def test_login_does_not_follow(self):
        self.assertTrue(self.log_in_with_mfa())
        self.assertTrue(self.is_admin_blocked())
        self.replace_hsms()
        self.assertFalse(self.is_admin_blocked())

    def test_hsm_that_returns_during_the_signing_causes_no_failure(self):
        def interrupt(_):
            self.lose(self.second)
            self.clear_faults()

        for is_lost_before in (True, False) * 3:
            if is_lost_before:
                self.lose(self.second)
            self.assertTrue(self.log_in_with_mfa(interrupt))
            self.assertEqual(self.count_failures(), 0)
            self.alice.data("logout")

    def test_login_can_be_repeated_if_every_hsm_was_replaced_during_the_signing(self):
        self.assertFalse(self.log_in_with_mfa(lambda _: self.replace_hsms()))
        self.assertEqual(self.count_failures(), 0)
        self.assertTrue(self.log_in_with_mfa())

    def test_one_wrong_signature_always_fails(self):
        def copy_signature(path):
            contents = signing.read_json(path)
            contents["tokens"][1]["signed"] = contents["tokens"][0]["signed"]
            self.estate.write(path, json.dumps(contents))

        self.assertEqual([self.log_in_with_mfa(copy_signature) for _ in range(5)], [False] * 5)
        self.assertEqual(self.count_failures(), 5)
        self.assertTrue(self.log_in_with_mfa())

    def test_registration_changes_nothing_if_an_hsm_joined_during_the_signing(self):
        self.estate.lab_command("set", "strict", "on")
        admin = self.log_in("admin", "admin")

        def sign(path):
            signing.sign_tokens(path, admin.pair)
            self.add_hsm()
            return "", admin.pair.public

        answer = admin.prompted(("user", "change-mfa", "token-sign", "--username", "admin", "--role", "admin",
                                 "--change-password", PASSWORD, "--token", "token"), "token", sign)
        self.assertEqual(answer["error_code"], 1)
        self.assertEqual(admin.data("user", "list")["users"][0]["mfa"], [])
        self.assertEqual(admin.change_mfa(admin.pair)["error_code"], 0)


if __name__ == "__main__":
    lab.main()
