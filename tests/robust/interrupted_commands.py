#!/usr/bin/env python3
"""Tests that multistep commands report their outcome accurately when they fail partway through.

Each command is killed, interrupted, or given a full or failing disk at various writes. The resulting state must match
the command's output, and the next command must be able to continue from that state.

usage: interrupted_commands.py BREAKER     (the library built from breaker.c)

Set LOCALHSM_TEST_SEED to sample different writes, or set LOCALHSM_TEST_WRITES=all to test every write.
"""

import json
import os
import random
import re
import signal
import subprocess
import sys

import lab
import signing
from lab import ADMIN, ALICE, PASSWORD, LabTest

BREAKER = ""
SAMPLE = 7  # Number of writes to test for each command and failure type.
PROMISE = "Nothing was changed"
DOUBT = "might have been saved despite this error"
SNAPSHOT = "lab.snapshot"

USERS = ("alice", "bob")
DECLARED = {"clusters": [
    {"name": name, "hsm-type": "hsm2m.medium", "mode": "FIPS", "hsms": 2, "admin-password": PASSWORD, **source,
     "users": [{"username": user, "role": "crypto-user", "password": PASSWORD} for user in USERS],
     "keys": [{"key-type": "aes", "label": "data", "owner": "alice", "key-length-bytes": 32},
              {"key-type": "ec", "private-label": "private", "public-label": "public", "owner": "bob",
               "curve": "secp256r1", "shared-with": ["alice"]}]}
    for name, source in (("blue", {}), ("green", {"source": "blue"}))]}
THINGS = 2 * (1 + len(USERS) + 2)
GUARDED = {"name": "blue", "admin-password": PASSWORD, "hsms": 1, "quorum-values": {"user": 2, "quorum": 2},
           "users": [{"username": "admin2", "role": "admin", "password": PASSWORD}]}


def make_guarded(estate):
    estate.lab_command("set", "password-cost", "fast")
    estate.write("estate.json", json.dumps({"clusters": [GUARDED]}).encode())
    estate.lab_command("apply", "estate.json")


class Broken:
    """The result of a command that ran with an injected failure."""

    def __init__(self, how, done):
        self.how = how
        self.is_killed = done.returncode == -signal.SIGKILL
        self.is_done = done.returncode == 0
        self.text = done.stdout + done.stderr
        self.data = json.loads(done.stdout).get("data") if done.stdout else None


class InterruptedCommandTest(LabTest):
    def run_broken(self, how, at, words):
        env = self.estate.environment({
            "LD_PRELOAD": BREAKER, "BREAK_AT": str(at), "BREAK_WITH": how, "BREAK_TRACE": self.trace(),
            "LOCALHSM_ADMIN_PASSWORD": PASSWORD})
        done = subprocess.run([self.lab.program("localhsm"), *words], env=env, timeout=120, cwd=self.estate.work,
                              stdin=subprocess.DEVNULL, check=False, capture_output=True, encoding="utf-8")
        return Broken(how, done)

    def trace(self):
        return os.path.join(self.lab.dir, "trace")

    def choose_writes(self, how, words):
        """Chooses the writes at which to inject a failure. Prefers operations other than data writes, and the next
        write.
        """
        self.assertTrue(self.run_broken("none", 0, words).is_done)
        with open(self.trace(), encoding="ascii") as file:
            trace = file.read()
        self.assertGreater(len(trace), 10, "the writes were not seen: is the breaker preloaded?")
        if os.environ.get("LOCALHSM_TEST_WRITES") == "all":
            return range(1, len(trace) + 1)
        chance = random.Random(os.environ.get("LOCALHSM_TEST_SEED", "1") + how + words[0])
        turns = [at for at, kind in enumerate(trace, 1) if kind != "d" or "d" != trace[at - 2:at - 1]]
        chosen = chance.sample(turns, min(SAMPLE - 2, len(turns))) + chance.sample(range(1, len(trace) + 1), 2)
        return sorted(set(chosen))

    def check_breaks(self, recipe, ways, words, check):
        """Runs a command on a fresh estate for each failure type and chosen write, and passes the result to check()."""
        for how in ways:
            self.estate = self.lab.estate(recipe)
            self.prepare()
            for at in self.choose_writes(how, words):
                self.estate = self.lab.estate(recipe)
                self.prepare()
                with self.subTest(how=how, at=at):
                    check(self.run_broken(how, at, words))

    def prepare(self):
        """Does nothing by default. A test replaces this method to add data to each fresh estate."""

    def clusters(self):
        status = self.estate.run("localhsm", "status")
        if status.status != 0:
            self.assertStartError(status, re.compile("^There is no estate at "))
            return {}
        listed = status.data["clusters"]
        return {cluster["cluster-id"]: cluster for cluster in listed if cluster["state"] != "DELETED"}

    def configured(self):
        if not os.path.exists(self.estate.config_path()):
            return set()
        return {entry["cluster"].get("cluster_id") for entry in self.estate.config()["clusters"]} - {None}

    def names(self, cluster):
        users = self.estate.ask("user", "list", "--cluster-id", cluster)["users"]
        self.assertEqual({user["cluster-coverage"] for user in users}, {"full"})
        return {user["username"] for user in users} - {"admin", "app_user"}

    # Tests of `localhsm up`.

    def check_up(self, broken, before):
        after = self.clusters()
        new = set(after) - before
        for cluster in new:
            self.assertEqual((after[cluster]["state"], len(after[cluster]["hsms"])), ("ACTIVE", 2))
        if broken.is_done:
            self.assertEqual(new, {broken.data["cluster-id"]})
        elif not broken.is_killed and DOUBT not in broken.text:
            self.assertEqual(new, set(re.findall(r"The cluster (\S+) was created", broken.text)), broken.text)
        if broken.is_done:
            self.assertEqual(self.configured(), set(after))
        elif not broken.is_killed or not new:
            self.assertEqual(self.configured(), before)
        for cluster in self.configured():
            self.names(cluster)
        return new

    def test_up(self):
        def check(broken):
            source = {self.estate.clusters["source"]}
            new = self.check_up(broken, source)
            if broken.how == "interrupt" and not broken.is_done:
                self.assertEqual(broken.data, "Interrupted. No cluster was created")
            if not new and not broken.is_killed and broken.how != "dead":
                etc = os.listdir(os.path.join(self.estate.client, "etc"))
                self.assertEqual(sorted(etc), ["cloudhsm-cli.cfg", "customerCA.crt"])

        self.check_breaks("hsm2m", ("kill", "full", "dead", "flush", "interrupt"), ["up"], check)

    def test_failed_up_leaves_no_orphaned_key_files(self):
        def check(broken):
            new = self.check_up(broken, {self.estate.clusters["source"]})
            keys = os.path.join(self.estate.home, "user-keys")
            if DOUBT not in broken.text:
                self.assertEqual(set(os.listdir(keys)) if os.path.exists(keys) else set(), new)

        self.check_breaks("hsm2m", ("full",), ["up", "--admins", "2"], check)

    def test_up_without_an_existing_estate(self):
        def check(broken):
            self.check_up(broken, set())
            self.estate.up("next")

        self.check_breaks("none", ("kill", "full"), ["up", "--hsm-type", "hsm1.medium"], check)

    # Tests of `localhsm apply`.

    def check_apply(self, broken):
        """Checks that a second run creates exactly what the failed run didn't, and that a third run changes nothing."""
        made = 0
        if broken.is_done:
            made = broken.data["created"]
        elif not broken.is_killed:
            told = re.search(r"Earlier changes were kept: (\d+) created", broken.text)
            made = int(told[1]) if told else 0
            self.assertFalse(told and PROMISE in broken.text, broken.text)
        second = self.estate.lab_command("apply", "estate.json").data
        self.assertEqual(second["created"] + second["changed"] + second["unchanged"], THINGS)
        if not broken.is_killed and DOUBT not in broken.text and "was created, but" not in broken.text:
            self.assertEqual(second["created"], THINGS - made, broken.text)
        third = self.estate.lab_command("apply", "estate.json").data
        self.assertEqual(third["unchanged"], THINGS)
        self.assertEqual(self.configured(), set(self.clusters()))

    def test_apply(self):
        def declare():
            self.estate.lab_command("set", "password-cost", "fast")
            self.estate.write("estate.json", json.dumps(DECLARED).encode())

        self.prepare = declare
        self.check_breaks("none", ("kill", "full", "flush", "interrupt"), ["apply", "estate.json"], self.check_apply)

    def test_apply_gives_a_clone_the_same_quorum_after_a_failure(self):
        def declare():
            carol = {"username": "carol", "role": "crypto-user", "password": PASSWORD}
            clone = {"name": "green", "source": "blue", "admin-password": PASSWORD, "hsms": 1, "users": [carol]}
            self.estate.write("estate.json", json.dumps({"clusters": [GUARDED, clone]}).encode())

        def check(_broken):
            self.estate.lab_command("apply", "estate.json")
            clone = next(key for key, cluster in self.clusters().items() if cluster["name"] == "green")
            values = self.estate.ask("quorum", "token-sign", "list-quorum-values", "--cluster-id", clone, as_user=ADMIN)
            self.assertEqual((values["user"], values["quorum"], self.names(clone)), (2, 2, {"admin2", "carol"}))

        self.prepare = declare
        self.check_breaks(signing.recipe("guarded-source", make_guarded), ("kill", "full"), ["apply", "estate.json"],
                          check)

    # Tests of `localhsm snapshot load`.

    def test_snapshot_load(self):
        self.prepare = lambda: self.estate.make_users("carol")

        def check(broken):
            cluster = self.estate.clusters["source"]
            there = self.names(cluster)
            if broken.is_done:
                self.assertEqual(there, {"alice", "bob"}, broken.text)
            elif not broken.is_killed:
                self.assertEqual(there, {"alice", "bob", "carol"}, broken.text)
            if broken.how == "interrupt" and not broken.is_done:
                self.assertEqual(broken.data, "Interrupted. Nothing was changed")
            # Opening the estate again must not change the users, and must leave no temporary files.
            self.assertEqual(self.names(cluster), there)
            self.assertFalse({"estate.new", "estate.loading"} & set(os.listdir(self.estate.home)))

        words = ["snapshot", "load", SNAPSHOT, "--replace"]
        self.check_breaks("saved", ("kill", "full", "dead", "flush", "interrupt"), words, check)

    # Tests of an in-place migration to a different HSM type.

    def contents(self):
        keys = self.estate.ask("key", "list", "--max-items", "1000", "--verbose", as_user=ALICE)["matched_keys"]
        self.assertEqual({key["key-info"]["cluster-coverage"] for key in keys}, {"full"})
        return self.names(self.estate.clusters["source"]), {key["attributes"]["label"] for key in keys}

    def test_migration(self):
        def make_keys():
            for label in ("one", "two"):
                self.estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "32",
                                as_user=ALICE)

        self.prepare = make_keys
        cluster = self.lab.estate("hsm1").clusters["source"]
        words = ("cloudhsmv2", "modify-cluster", "--cluster-id", cluster, "--hsm-type", "hsm2m.medium")

        def check(broken):
            self.assertEqual(self.contents(), (set(USERS), {"one", "two"}))
            found = self.clusters()[cluster]
            if not broken.is_killed and DOUBT not in broken.text:
                self.assertEqual(found["hsm-type"] == "hsm2m.medium", broken.is_done, broken.text)
            if found["hsm-type"] != "hsm2m.medium":
                self.estate.lab_command(*words)
            self.assertEqual(self.clusters()[cluster]["hsm-type"], "hsm2m.medium")
            self.assertEqual(self.contents(), (set(USERS), {"one", "two"}))
            self.estate.ask("user", "create", "--username", "carol", "--role", "crypto-user", "--password", PASSWORD,
                            as_user=ADMIN)

        self.check_breaks("hsm1", ("kill", "full", "dead", "flush"), words, check)


if __name__ == "__main__":
    BREAKER = os.path.abspath(sys.argv.pop(1))
    lab.main()
