#!/usr/bin/env python3
"""A random walk that keeps two sessions open while HSMs fail, return, and are replaced, and users are created again.

After each step, an admin sets each user's password, and must be told "User is currently logged in" exactly when that is
true. The model is that a login lasts until its logout, or until no HSM is reachable. The sessions are idle during most
steps, and each of their requests checks the model.
"""

import json
import os
import random

import lab
import signing
from lab import PASSWORD, LabTest
from signing import USER_ROLE, Member

STEPS = int(os.environ.get("LOCALHSM_TEST_STEPS") or 150)
USERS = "alice", "bob"
LOGGED_IN = "User is currently logged in"


def make_estate(estate):
    signing.small_cluster(estate, 2)
    estate.run("configure-cli", "--disable-key-availability-check", check=True)
    estate.make_users(*USERS)


class LoginWalk(LabTest):
    def setUp(self):
        self.estate = self.lab.estate(signing.recipe("login-walk", make_estate))
        self.cluster = "--cluster-id", self.estate.clusters["source"]
        self.zone = self.estate.zone()
        self.chance = random.Random(lab.SEED)
        self.reachable, self.unreachable = self.list_hsms(), []
        self.admin, *self.sessions = (self.open_session() for _ in range(3))
        self.logins = {}  # Maps each session that is logged in to its user.
        self.history = []

    def open_session(self):
        session = Member(self.estate, "admin")
        self.addCleanup(session.__exit__)
        session.data("user", "list")
        return session

    def list_hsms(self):
        cluster, = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
        return [hsm["HsmId"] for hsm in cluster["Hsms"]]

    def run_lab(self, *words):
        self.history.append(" ".join(words))
        return self.estate.lab_command(*words)

    def expect(self, actual, expected):
        self.assertEqual(actual, expected, "\n".join([f"seed {lab.SEED}", *self.history]))

    def remove_hsm(self, *lists):
        """Removes a random HSM from one of the lists, and returns its ID."""
        hsms = self.chance.choice([hsms for hsms in lists if hsms])
        hsm = hsms.pop(self.chance.randrange(len(hsms)))
        if not self.reachable:
            self.logins.clear()
        return hsm

    def fail_hsm(self):
        self.unreachable.append(self.remove_hsm(self.reachable))
        self.run_lab("fault", "set", "--kind", "unreachable", "--hsm-id", self.unreachable[-1])

    def return_hsm(self):
        self.reachable.append(self.remove_hsm(self.unreachable))
        self.run_lab("fault", "clear", "--hsm-id", self.reachable[-1])

    def add_hsm(self):
        result = self.run_lab("cloudhsmv2", "create-hsm", *self.cluster, "--availability-zone", self.zone)
        self.reachable.append(result.answer["Hsm"]["HsmId"])

    def delete_hsm(self):
        hsm = self.remove_hsm(self.reachable, self.unreachable)
        self.run_lab("cloudhsmv2", "delete-hsm", *self.cluster, "--hsm-id", hsm)

    def replace_hsm(self):
        self.run_lab("fault", "set", "--kind", "tamper", "--hsm-id", self.remove_hsm(self.reachable, self.unreachable))
        self.run_lab("clock", "advance", "--by", "20m")
        self.reachable += [hsm for hsm in self.list_hsms() if hsm not in self.reachable + self.unreachable]

    def send(self, session, line, succeeds):
        self.history.append(f"session {self.sessions.index(session)}: {line}")
        output, _ = session.watch(line)
        self.expect(bool(output) and json.loads(output)["error_code"] == 0, succeeds)

    def use_session(self):
        session = self.chance.choice(self.sessions)
        self.send(session, "key list", session in self.logins)

    def log_in_or_out(self):
        session, user = self.chance.choice(self.sessions), self.chance.choice(USERS)
        if self.logins.pop(session, None):
            self.send(session, "logout", True)
        else:
            self.send(session, f"login --username {user} --role {USER_ROLE} --password {PASSWORD}", True)
            self.logins[session] = user

    def manage(self, command, user, *options):
        """Runs an admin's command, and checks that only a login prevents it. Returns true if it succeeded."""
        if self.admin not in self.logins:
            self.logins[self.admin.enter()] = "admin"
        answer = self.admin.answer("user", command, "--username", user, "--role", USER_ROLE, *options)
        self.expect((user, answer["data"] if answer["error_code"] else None),
                    (user, LOGGED_IN if user in self.logins.values() else None))
        return answer["error_code"] == 0

    def create_user_again(self):
        user = self.chance.choice(USERS)
        self.history.append(f"delete and create {user}")
        if self.manage("delete", user):
            self.manage("create", user, "--password", PASSWORD)

    def possible_steps(self):
        count = len(self.reachable + self.unreachable)
        steps = [self.use_session]
        if self.reachable:
            steps += [self.fail_hsm, self.log_in_or_out] * 2 + [self.create_user_again]
        if self.unreachable:
            steps += [self.return_hsm] * 3
        if count < 4:
            steps += [self.add_hsm]
        if count > 2:
            steps += [self.delete_hsm]
        return steps + [self.replace_hsm]

    def test_admin_is_told_of_a_login_exactly_while_it_lasts(self):
        for _ in range(STEPS):
            self.chance.choice(self.possible_steps())()
            for user in USERS if self.reachable else ():
                self.manage("change-password", user, "--password", PASSWORD)


if __name__ == "__main__":
    lab.main()
