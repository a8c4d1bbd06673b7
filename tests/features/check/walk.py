#!/usr/bin/env python3
"""Makes random changes and injects random faults, and regularly compares the diagnostic tools with each other.

'localhsm check' must report the same findings for the live cluster and for its inventory, and 'localhsm status' and
'localhsm doctor' must agree with it. Set LOCALHSM_TEST_SEED to get different changes, and LOCALHSM_TEST_STEPS to get
more of them.
"""

import collections
import json
import os
import random

import lab
from checking import AES, check, collect, describe, facts, hsms, lock, login, role_of
from lab import PASSWORD

STEPS = int(os.environ.get("LOCALHSM_TEST_STEPS", "120"))
ROUND = 6    # The number of steps between comparisons.
LIFE = 30    # Start again with a new cluster after this many steps, because most damage is permanent.
ADMINS = ("admin", "officer1", "officer2")
USERS = ("alice", "bob", "carol")
# An inventory can't always reveal these problems, so the report must say that they weren't fully checked.
UNLISTED = {"hsm-fault", "inconsistent-password", "inconsistent-policy", "backup-copy", "key-availability",
            "admin-password", "key-unusable", "quorum-unmet"}
ABOUT_APPROVERS = {"quorum-no-spare", "key-quorum-no-spare", "locked-approver"}    # All three are warnings.
ABOUT_KEYS = {"key-quorum-unmet", "key-quorum-no-spare", "inconsistent-key", "key-owner", "extractable-key",
              "wrap-and-decrypt", "trusted-key", "duplicate-label", "duplicate-id", "locked-approver"}
FLAGS = ("extractable", "wrap", "decrypt", "wrap-with-trusted", "modifiable")


class Walker:
    """Makes random changes to a cluster. Failed commands are ignored, because they also produce unusual states."""

    WEIGHTS = {"make_key": 8, "change_key": 4, "share_key": 2, "delete_key": 1, "trust_key": 2, "make_user": 2,
               "delete_user": 1, "new_password": 2, "lock_user": 2, "set_quorum": 2, "add_hsm": 1, "delete_hsm": 1,
               "retain": 1, "wait": 1}

    def __init__(self, estate, chance):
        self.estate, self.chance, self.pick = estate, chance, chance.choice
        self.cluster = estate.clusters["source"]
        self.keys = []  # Each entry is (owner, --filter option).
        self.told = []

    def localhsm(self, line):
        self.told.append(line)
        self.estate.run("localhsm", *line.split())

    def do(self, name, line):
        self.told.append(f"{name}: {line}")
        return self.estate.session(login(name), line).answers[1:]

    def step(self):
        name, = self.chance.choices(list(self.WEIGHTS), list(self.WEIGHTS.values()))
        if self.chance.random() < 0.25:
            self.fault("unreachable", "unreachable", "lost-write", "refuses")
        getattr(self, name)()
        self.localhsm("fault clear")

    def fault(self, *kinds):
        for hsm in self.chance.sample(active := hsms(self.estate), min(1, len(active))):
            self.localhsm(f"fault set --hsm-id {hsm} --kind {self.pick(kinds)}")

    def make_key(self):
        owner, *others = self.chance.sample(USERS, 3)
        flags = " ".join(f"{flag}={self.pick(('true', 'false'))}" for flag in self.chance.sample(FLAGS, 3))
        quorum = self.pick(("", "", f" --share-crypto-users {' '.join(others[:self.pick((1, 2))])} "
                            "--manage-key-quorum-value 2 --use-key-quorum-value 2"))
        for answer in self.do(owner, f"{AES} {self.pick('abc')} --attributes id=0x0{self.pick('123')} {flags}{quorum}"):
            if answer["error_code"] == 0:
                self.keys.append((owner, f"--filter key-reference={answer['data']['key']['key-reference']}"))

    def with_key(self, command, options="", name=None):
        if self.keys:
            owner, selector = self.pick(self.keys)
            self.do(name or owner, f"key {command} {selector} {options}")

    def change_key(self):
        self.with_key("set-attribute", f"--name {self.pick(FLAGS)} --value {self.pick(('true', 'false'))}")

    def share_key(self):
        self.with_key("share", f"--username {self.pick(USERS)} --role crypto-user")

    def delete_key(self):
        self.with_key("delete")

    def trust_key(self):
        self.with_key("set-attribute", "--name trusted --value true", "admin")

    def with_user(self, command, names, options=""):
        name = self.pick(names)
        self.do(self.pick(ADMINS), f"user {command} --username {name} --role {role_of(name)} {options}")

    def make_user(self):
        self.with_user("create", ("erin", "officer2", "officer3"), f"--password {PASSWORD}")

    def delete_user(self):
        self.with_user("delete", ("dave", "carol", "officer1", "officer2"))

    def new_password(self):
        self.with_user("change-password", ADMINS + USERS, f"--password {PASSWORD}")

    def lock_user(self):
        name = self.pick(ADMINS + USERS)
        self.told.append(f"lock {name}")
        lock(self.estate, name)

    def set_quorum(self):
        self.do(self.pick(ADMINS), f"quorum token-sign set-quorum-value --service "
                f"{self.pick(('user', 'quorum', 'cluster'))} --value {self.pick((2, 3))}")

    def add_hsm(self):
        zone = self.pick(sorted(describe(self.estate)["SubnetMapping"]))
        self.localhsm(f"cloudhsmv2 create-hsm --cluster-id {self.cluster} --availability-zone {zone}")
        # Refresh the client configuration, or it might list only deleted HSMs, which isn't a cluster problem.
        self.estate.run("configure-cli", "--cluster-id", self.cluster, check=True)

    def delete_hsm(self):
        for hsm in hsms(self.estate)[:self.pick((1, 2))]:
            self.localhsm(f"cloudhsmv2 delete-hsm --cluster-id {self.cluster} --hsm-id {hsm}")

    def retain(self):
        self.localhsm(f"cloudhsmv2 modify-cluster --cluster-id {self.cluster} "
                      f"--backup-retention-policy Type=DAYS,Value={self.pick((7, 90))}")

    def wait(self):
        self.localhsm(f"clock advance --by {self.pick(('10m', '3d'))}")


class Walk(lab.LabTest):
    def compare_with_lists(self, estate):
        """Compares the findings for the live cluster and for its inventory, and returns those that both have."""
        # Collect the inventory first, because the script's logins can change the counts of failed logins.
        collect(estate, "admin", *USERS)
        own, listed = check(estate), check(estate, "--inventory", "lists")
        reasons = collections.defaultdict(str)
        for each in listed["not-checked"] + listed["limits"]:
            reasons[each.get("rule")] += each["reason"]
        doubts = {fact for fact in facts(listed)
                  if fact[0] in ("quorum-unmet", "key-quorum-unmet") and fact[1] == "warning" and reasons[fact[0]]}
        # An inventory doesn't show which HSMs have a user, a lock, or a key. If the HSMs differ, check assumes the
        # worst case, so it can warn about approvers who are in fact available where they are needed.
        hsms_differ = any(fact[0] in ("inconsistent-user", "inconsistent-key") for fact in facts(listed))
        cautious = {fact for fact in facts(listed) if hsms_differ and fact[0] in ABOUT_APPROVERS}
        self.assertEqual(facts(listed) - facts(own) - cautious, doubts, "only the lists have these")
        whole = facts(own) & facts(listed)
        seen = self.whole_keys(estate)
        for finding in own["findings"]:
            rule = finding["rule"]
            if (rule, finding["severity"], finding["subject"]) in whole:
                continue
            if rule in ABOUT_APPROVERS and any(finding["subject"] == subject for _, _, subject in cautious):
                continue
            if ("key-quorum-unmet", "warning", finding["subject"]) in doubts and (
                    rule in ABOUT_APPROVERS or rule == "key-quorum-unmet"):
                continue
            # A duplicate can go undetected if any key is missing from the inventory, not just the finding's key.
            if rule in ABOUT_KEYS and "key-reference" in finding and (
                    len(seen) < own["clusters"][0]["keys"] if rule.startswith("duplicate-")
                    else finding["key-reference"] not in seen):
                self.assertTrue(reasons[None] or reasons[rule], finding)
            else:
                self.assertIn(rule, UNLISTED, (finding, listed["not-checked"]))
                self.assertTrue(reasons[rule], finding)
        return whole

    @staticmethod
    def whole_keys(estate):
        """Returns the references of the keys for which the inventory has every attribute."""
        if not os.path.exists(estate.path("lists/cluster/keys.json")):
            return set()
        keys = json.loads(estate.read("lists/cluster/keys.json"))["data"]["matched_keys"]
        return {key["key-reference"] for key in keys
                if "key-info" in key and "inconsistent" not in key["attributes"].values()}

    def compare_with_askers(self, estate):
        report = check(estate)
        counts, rules = report["counts"], collections.Counter(each["rule"] for each in report["findings"])
        cluster, = estate.lab_command("status", "--output", "json").data["clusters"]
        doctor = estate.run("localhsm", "doctor", "--output", "json").data
        self.assertEqual(cluster["findings"], {name: counts[name] for name in ("critical", "warning")})
        self.assertEqual((cluster["locked-users"], cluster["inconsistent-keys"], cluster["inconsistent-users"]),
                         (rules["locked-user"], rules["inconsistent-key"],
                          rules["inconsistent-user"] + rules["inconsistent-password"]))
        results = {each["result"] for each in doctor["checks"]}
        self.assertEqual((doctor["healthy"], "broken" in results), (not counts["critical"], counts["critical"] > 0),
                         (doctor, report["findings"]))
        if counts["critical"]:
            self.assertNotEqual(cluster["health"], "ok")
        elif counts["warning"]:
            self.assertIn("warning", results)
        else:
            self.assertEqual(cluster["health"], "ok")

    def test_diagnostic_tools_agree_after_random_changes(self):
        chance, agreed = random.Random(lab.SEED), set()
        for step in range(STEPS):
            if step % LIFE == 0:
                walker = Walker(self.lab.estate("three"), chance)
            walker.step()
            if step % ROUND < ROUND - 1:
                continue
            with self.subTest(seed=lab.SEED, step=step, told=[line for line in walker.told if line != "fault clear"]):
                agreed |= {rule for rule, _, _ in self.compare_with_lists(walker.estate)}
                self.compare_with_askers(walker.estate)
                walker.fault("unreachable", "lost-write", "throttled", "throttled --requests 2", "refuses")
                self.compare_with_askers(walker.estate)
            walker.localhsm("fault clear")
        print("Both found:", *sorted(agreed))
        self.assertGreaterEqual(len(agreed), 8)


if __name__ == "__main__":
    lab.main()
