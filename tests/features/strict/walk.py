#!/usr/bin/env python3
"""Runs random commands in strict mode, mixed with HSM faults, new HSMs, and backups.

As long as an admin can log in to at least one HSM, the repairs in docs/troubleshooting.md must make the cluster
consistent again. Set LOCALHSM_TEST_SEED to get different commands, and LOCALHSM_TEST_STEPS to run more of them.
"""

import collections
import os
import random

import lab
import signing
from lab import PASSWORD, CommandFailed, LabTest
from signing import ADMIN_ROLE, USER_ROLE
from walk_cluster import ADMINS, OWNERS, PASSWORDS, SERVICES, Cluster
from walk_repair import Repair

STEPS = int(os.environ.get("LOCALHSM_TEST_STEPS", "300"))
STEPS_BETWEEN_REPAIRS = 15
MOST_HSMS = 4
FAULTS = ("unreachable", "unreachable", "refuses", "refuses", "lost-write", "lost-answer", "tamper")


def make_estate(estate):
    signing.small_cluster(estate, 3)
    # Allow keys to be used even when only one HSM is available.
    estate.run("configure-cli", "--disable-key-availability-check", check=True)
    signing.members(estate, *ADMINS)
    estate.make_users(*OWNERS)
    for setting in ("strict", "on"), ("lag", "realistic"), ("quota-hsms", "--number", "20"):
        estate.lab_command("set", *setting)


STRICT = signing.recipe("strict_walk", make_estate)


class Walk:
    """Simulates operators who make random changes to the cluster and ignore all errors."""

    def __init__(self, cluster, chance):
        self.cluster, self.chance, self.pick = cluster, chance, chance.choice
        self.labels = {owner: [] for owner in OWNERS}

    def as_admin(self, service, *words):
        with self.cluster.login(self.pick(ADMINS), ADMIN_ROLE) as session:
            if session:
                hsms = [hsm for hsm in self.cluster.hsms() if hsm.quorum[service] > 1]
                session.run(*words, *session.approval(service, self.pick(hsms).approvers if hsms else ()))

    def change_user(self):
        name, role = self.pick([(name, ADMIN_ROLE) for name in ADMINS] +
                               [(name, USER_ROLE) for name in (*OWNERS, "guest", "guest")])
        who = ("--username", name, "--role", role)
        self.as_admin("user", "user", *self.pick((
            ("create", *who, "--password", PASSWORD), ("create", *who, "--password", PASSWORD), ("delete", *who),
            ("change-password", *who, "--password", self.pick(PASSWORDS)))))

    def set_quorum_value(self):
        self.as_admin("quorum", "quorum", "token-sign", "set-quorum-value", "--service", self.pick(SERVICES),
                      "--value", self.pick("12223"))

    def register(self):
        with self.cluster.login(self.pick(ADMINS), ADMIN_ROLE) as session:
            if session:
                session.register()

    def lock(self):
        name, role = self.pick(((self.pick(ADMINS), ADMIN_ROLE), (self.pick(OWNERS), USER_ROLE)))
        with self.cluster.session(name, role) as session:
            for _ in range(6 if session else 0):
                session.try_login("Wr0ng-password")

    def change_key(self):
        owner, other = self.chance.sample(OWNERS, 2)
        labels = self.labels[owner]
        with self.cluster.login(owner, USER_ROLE) as session:
            if not session:
                return
            if len(labels) < 2 or self.chance.random() < 0.3:
                labels.append(f"{owner}{len(labels)}")
                session.run("key", "generate-symmetric", "aes", "--key-length-bytes", "16", "--label", labels[-1])
            key = ("--filter", f"attr.label={self.pick(labels[-2:])}")
            session.run("key", *self.pick((
                *[("set-attribute", *key, "--name", name, "--value", value)
                  for name in ("encrypt", "destroyable") for value in ("true", "false")],
                ("set-attribute", *key, "--name", self.pick(("extractable", "modifiable")), "--value", "false"),
                (self.pick(("share", "unshare")), *key, "--username", other, "--role", USER_ROLE),
                ("delete", *key))))

    def fault(self):
        self.cluster.control("fault", "clear")
        working = [hsm.id for hsm in self.cluster.hsms()]
        if len(working) > 1:
            self.cluster.control("fault", "set", "--hsm-id", self.pick(working), "--kind", self.pick(FAULTS))

    def join_or_leave(self):
        hsms = self.cluster.hsms()
        if len(hsms) > 2 and (len(hsms) >= MOST_HSMS or self.chance.random() < 0.3):
            self.cluster.delete_hsm(self.pick(hsms).id)
        else:
            self.cluster.create_hsm()
        self.wait()

    def wait(self):
        """Advances the clock until a joining HSM's backup is taken, the join ends, or the daily backup is due."""
        self.cluster.control("clock", "advance", "--by", self.pick(("70s", "400s", "25h")))

    def step(self):
        self.pick((*[self.change_user] * 4, *[self.set_quorum_value] * 3, *[self.change_key] * 4, *[self.fault] * 2,
                   self.register, self.lock, self.join_or_leave, self.join_or_leave, self.wait))()


class StrictWalkTest(LabTest):
    def check_clone(self, cluster):
        """Asserts that a clone of a consistent cluster has the same users and quorum values."""
        cluster.control("clock", "advance", "--by", "25h")
        cluster.control("clock", "advance", "--by", "1h")
        estate = cluster.estate
        estate.up("clone", "--source-backup-id", estate.newest_backup(), "--hsms", "1")
        clone = Cluster(estate, estate.clusters.pop("clone"))
        self.assertEqual(clone.hsms()[0].content, cluster.hsms()[0].content)

    def test_documented_repairs_resolve_every_inconsistency(self):
        chance, seen = random.Random(lab.SEED), collections.Counter()
        estate = self.lab.estate(STRICT)
        cluster = Cluster(estate, estate.clusters["source"])
        walk = Walk(cluster, chance)
        try:
            for _ in range(STEPS // STEPS_BETWEEN_REPAIRS):
                walk.fault()
                for _ in range(STEPS_BETWEEN_REPAIRS):
                    walk.step()
                outcome = Repair(cluster).run()
                seen[outcome] += 1
                if outcome == "no admin" or not all(hsm.can_approve for hsm in cluster.hsms()):
                    estate.restore()
            self.check_clone(cluster)
        except (AssertionError, CommandFailed) as failure:
            tail = "\n".join(cluster.log[-60:])
            self.fail(f"LOCALHSM_TEST_SEED={lab.SEED}, after {len(cluster.log)} commands:\n{tail}\n{failure}")
        print(f"seed {lab.SEED}: {len(cluster.log)} commands, {dict(seen)}")
        self.assertGreater(seen["by commands"], 0)


if __name__ == "__main__":
    lab.main()
