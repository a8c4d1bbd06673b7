#!/usr/bin/env python3
"""Makes random changes to two clones, and then repeatedly runs the commands that 'localhsm compare' suggests.

Every command must succeed, and the suggestions must eventually stop. Each remaining difference must have a reason, and
no key may be lost. Set LOCALHSM_TEST_SEED to get different changes, and LOCALHSM_TEST_STEPS to get more of them.
"""

import itertools
import json
import os
import random

import lab
from lab import PASSWORD, LabTest

STEPS = int(os.environ.get("LOCALHSM_TEST_STEPS", "12"))
ROUNDS = 8
USERS = ("alice", "bob", "carol", "dave", "erin")
FLAGS = ("encrypt", "decrypt", "derive", "destroyable", "extractable", "modifiable", "sign", "verify", "wrap", "unwrap",
         "wrap-with-trusted")
KINDS = ("generate-symmetric aes --key-length-bytes 32 --label {label}",
         "generate-symmetric generic-secret --key-length-bytes 24 --label {label}",
         "generate-asymmetric-pair ec --curve secp256r1 --public-label {label} --private-label {label}",
         "generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 --public-label {label}"
         " --private-label {label}")
# An hsm2m.medium cluster in FIPS mode rejects 3DES keys. These commands wrap a payload to be unwrapped as one.
DES3 = ("key generate-symmetric aes --key-length-bytes 32 --label lock --attributes wrap=true unwrap=true",
        "key generate-symmetric generic-secret --key-length-bytes 24 --label payload",
        "key wrap aes-zero-pad --payload-filter attr.label=payload --wrapping-filter attr.label=lock")
LIST = "key list --verbose --max-items 10000"


def login(name, cluster):
    role = "admin" if name == "admin" else "crypto-user"
    return f"login --username {name} --role {role} --password {PASSWORD} --cluster-id {cluster}"


class Clones:
    """Runs commands on two cloned clusters, and reads their users and keys."""

    def __init__(self, test, source, destination):
        self.test, self.estate = test, test.estate
        self.source, self.destination = source, destination
        self.runs_next_commands = itertools.cycle((True, False))

    def ask(self, name, cluster, *lines):
        """Runs the command lines as user 'name' in one cluster. Returns the responses, or None if the login fails."""
        result = self.estate.session(login(name, cluster), *lines, words=["--cluster-id", cluster], timeout=600)
        self.test.assertEqual(len(result.answers), 1 + len(lines), str(result))
        return result.answers[1:] if result.answers[0]["error_code"] == 0 else None

    def keys(self, cluster):
        """Returns the owner of each key that exists on any HSM of the cluster, by key reference."""
        rows = self.estate.sql("SELECT handle, owner FROM key JOIN hsm USING (partition) WHERE cluster_id = ?", cluster)
        return {f"0x{handle:016x}": owner for handle, owner in rows}

    def names(self, cluster):
        users = self.estate.ask("user", "list", "--cluster-id", cluster)["users"]
        return {(user["username"], user["role"]) for user in users}

    def compare(self, *words):
        return self.estate.lab_verdict("compare", "--source-cluster-id", self.source, "--destination-cluster-id",
                                       self.destination, *words).data["differences"]

    def follow_once(self, differences):
        """Runs each suggested command once, in order, as the user that 'localhsm compare' specifies.

        Every other call ignores 'next-commands', as a script for an earlier release does.
        """
        is_whole = next(self.runs_next_commands)
        todo = {step["command"]: step.get("run-by", "admin") for each in differences
                for step in [each, *(each.get("next-commands", []) if is_whole else [])] if "command" in step}
        for actor, commands in itertools.groupby(todo, todo.get):
            self.run(actor, list(commands))

    def run(self, actor, commands):
        lines = [line + (f" --password {PASSWORD}" if " create " in line or "change-password" in line else "")
                 for line in commands]
        places = [self.source, self.destination]
        answers = self.estate.session(*(login(actor, place) for place in places), *lines,
                                      words=["--cluster-id", self.source], timeout=600).answers
        self.test.assertEqual(len(answers), len(lines) + len(places))
        for line, answer in zip(lines, answers[len(places):]):
            self.test.assertEqual(answer["error_code"], 0, f"{line}: {answer['data']}")

    def follow(self, *words):
        """Runs the suggested commands until there are none, and returns the remaining differences."""
        for _ in range(ROUNDS):
            differences = self.compare(*words)
            if not any("command" in each for each in differences):
                return differences
            self.follow_once(differences)
        self.test.fail(f"still {[each for each in self.compare(*words) if 'command' in each]}")
        return None


class Chance:
    """Runs random user and key commands on the clones. Many of the commands fail, which doesn't matter."""

    def __init__(self, clones, seed):
        self.clones, self.random, self.number = clones, random.Random(seed), 0

    def new_key(self):
        self.number += 1
        line = "key " + self.random.choice(KINDS).format(label=f"key-{self.number}")
        flags = self.random.sample(("extractable=false", "destroyable=false", "modifiable=false", "derive=true"),
                                   self.random.choice((0, 0, 1, 2)))
        if flags:
            option = "--private-attributes" if "pair" in line else "--attributes"
            line += f" {option} {' '.join(flags)}"
        if "pair" not in line and self.random.random() < 0.3:
            line += f" --share-crypto-users {self.random.choice(USERS)}"
        return line

    def change(self, reference):
        key = f"--filter key-reference={reference}"
        who = f"--username {self.random.choice(USERS)} --role crypto-user"
        flag = f"--name {self.random.choice(FLAGS)} --value {self.random.choice(('true', 'false'))}"
        return self.random.choice((
            f"key delete {key}", f"key share {key} {who}", f"key unshare {key} {who}",
            f"key set-attribute {key} {flag}", f"key set-attribute {key} {flag}",
            f"key set-attribute {key} --name id --value 0x{self.number:02x}",
            f"key set-attribute {key} --name label --value renamed-{self.number}"))

    def user_command(self):
        name = self.random.choice(USERS[2:])
        return self.random.choice((
            f"user create --username {name} --role crypto-user --password {PASSWORD}",
            f"user create --username {name} --role admin --password {PASSWORD}",
            f"user change-password --username {name} --role crypto-user --password {PASSWORD}",
            f"user delete --username {name} --role crypto-user", f"user delete --username {name} --role admin"))

    def step(self):
        cluster = self.random.choice((self.clones.source, self.clones.destination))
        name = self.random.choice(USERS + ("admin",))
        if name == "admin":
            lines = [self.user_command() for _ in range(4)]
        else:
            listed = self.clones.ask(name, cluster, LIST)
            if listed is None:
                return
            own = [key["key-reference"] for key in listed[0]["data"]["matched_keys"]]
            lines = [self.change(self.random.choice(own)) if own and self.random.random() < 0.6 else self.new_key()
                     for _ in range(5)]
        self.clones.ask(name, cluster, *lines)


class RandomChangesTest(LabTest):
    def setUp(self):
        self.seed = lab.SEED
        print(f"LOCALHSM_TEST_SEED={self.seed}", flush=True)

    def clones(self, recipe, backwards=False):
        self.estate = self.lab.estate(recipe)
        if not recipe.endswith("clones"):
            self.estate.up("destination", "--source-backup-id", self.estate.newest_backup())
        places = [self.estate.clusters[name] for name in ("source", "destination")]
        return Clones(self, *(reversed(places) if backwards else places))

    def check(self, clones):
        """Runs the suggested commands, first without --delete and then with it, and returns the remaining differences.

        The source must keep all its users and keys. The destination may lose a key only with --delete, and only if the
        source doesn't have that key.
        """
        before = [clones.keys(cluster) for cluster in (clones.source, clones.destination)]
        users = clones.names(clones.source)
        for words in ((), ("--delete",)):
            left = clones.follow(*words)
            after = [clones.keys(cluster) for cluster in (clones.source, clones.destination)]
            self.assertEqual(before[0], after[0])
            self.assertEqual(users, clones.names(clones.source))
            self.assertFalse([each for each in left if not each.get("reason")], left)
            if not words:
                self.assertFalse(set(before[1]) - set(after[1]), "keys were lost")
        self.assertFalse(set(before[1]) & set(before[0]) - set(after[1]), "keys were lost")
        return left

    def walk(self, clones):
        chance = Chance(clones, self.seed)
        for _ in range(3):
            for _ in range(STEPS):
                chance.step()
            self.check(clones)

    def make_des3(self, clones):
        lines = clones.ask("alice", clones.source, *DES3)
        unwrap = ("key unwrap aes-zero-pad --filter attr.label=lock --label des3 --key-type-class 3des --data "
                  + lines[-1]["data"]["wrapped_key_data"])
        self.assertEqual(clones.ask("alice", clones.source, unwrap)[0]["error_code"], 0)

    def test_random_changes_to_fips_clones(self):
        self.walk(self.clones("hsm2m"))

    def test_random_changes_to_non_fips_clones(self):
        self.walk(self.clones("nonfips"))

    def test_random_changes_with_an_hsm2m_clone_that_rejects_3des(self):
        clones = self.clones("hsm1_clones")
        self.make_des3(clones)
        reasons = [each["reason"] for each in clones.follow() if each.get("label") == "des3"]
        self.assertEqual(["A 3DES key is not permitted on hsm2m.medium in FIPS mode"], reasons)
        self.walk(clones)

    def test_random_changes_from_hsm2m_to_hsm1(self):
        self.walk(self.clones("hsm1_clones", backwards=True))

    def test_random_changes_with_temporarily_unreachable_hsms(self):
        """Unreachable HSMs miss changes, so users and keys also differ between the HSMs of one cluster."""
        clones = self.clones("hsm2m")
        config = self.estate.config()
        for entry in config["clusters"]:
            entry["cluster"].setdefault("options", {})["disable_key_availability_check"] = True
        with open(self.estate.config_path(), "w", encoding="utf-8") as file:
            json.dump(config, file)
        described = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
        hsms = [hsm["HsmId"] for cluster in described for hsm in cluster["Hsms"]]
        chance = Chance(clones, self.seed)
        for _ in range(STEPS):
            hsm = chance.random.choice(hsms)
            self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "unreachable")
            chance.step()
            self.estate.lab_command("fault", "clear", "--hsm-id", hsm)
            chance.step()
        before = [clones.keys(cluster) for cluster in (clones.source, clones.destination)]
        left = clones.follow()
        self.assertFalse([each for each in left if not each.get("reason")], left)
        for cluster, keys in zip((clones.source, clones.destination), before):
            self.assertFalse(set(keys) - set(clones.keys(cluster)), "keys were lost")

    def test_full_destination_is_reported_and_loses_no_keys(self):
        """A key that doesn't fit is reported with that reason, and no existing key is deleted to make space."""
        clones = self.clones("hsm1_clones", backwards=True)
        shared = [f"key generate-symmetric aes --key-length-bytes 16 --label shared-{i}" for i in range(2)]
        clones.ask("alice", clones.source, *shared)
        clones.follow()
        secret = "key generate-symmetric generic-secret --key-length-bytes 1 --label filler"
        clones.ask("alice", clones.destination, *[secret] * 3297)
        clones.ask("alice", clones.source, *(line.replace("shared", "more") for line in shared),
                   "key set-attribute --filter attr.label=shared-0 --name id --value 0x07",
                   "key set-attribute --filter attr.label=shared-1 --name label --value renamed")
        left = {each["label"]: each["reason"] for each in self.check_default(clones)}
        # Only one of the two new keys fits. Fixing the ID of shared-0 would require replacing it, so it stays.
        self.assertEqual(len({"more-0", "more-1"} & set(left)), 1)
        self.assertNotIn("renamed", left)
        self.assertIn("shared-0", left)
        for label in {"more-0", "more-1", "shared-0"} & set(left):
            self.assertIn("has reached its maximum number of keys", left[label])
            self.assertNotIn("Delete", left[label])

    def check_default(self, clones):
        before = clones.keys(clones.destination)
        left = clones.follow()
        self.assertFalse(set(before) - set(clones.keys(clones.destination)))
        return left


if __name__ == "__main__":
    lab.main()
