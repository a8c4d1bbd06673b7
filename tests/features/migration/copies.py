#!/usr/bin/env python3
"""Tests that plan, compare, and verify agree on which destination key is a copy of which source key.

Each random scenario (a "world") has two clusters that aren't clones, and whose keys share a few labels and key values.
The tools run on both the live clusters and their inventories. In the inventories, some key check values are removed or
replaced with zeros.

Set LOCALHSM_TEST_SEED to get different scenarios, and LOCALHSM_TEST_STEPS to change their number.
"""

import json
import os
import random
import shutil

import lab
import lists
import signing
from lab import PASSWORD, LabTest

WORLDS = int(os.environ.get("LOCALHSM_TEST_STEPS") or 5)
SIDES = ("source", "destination")
LISTED_IDS = dict(zip(SIDES, (lists.CLUSTER, lists.NEW_CLUSTER)))
# Each entry has a label, a key type, and the key's value. Several different keys share one label.
MATERIALS = [(label, kind, bytes([number]) * 32) for number, (label, kind) in enumerate(
    [("data", "aes")] * 3 + [("other", "aes")] + [("data", "generic-secret")] * 2, 1)]
USERS = [lists.user("admin", "admin"), lists.user("alice", "crypto-user")]
OAEP = "--hash-function sha256 --mgf mgf1-sha256"


def both(source, destination):
    return "--source-cluster-id", source, "--destination-cluster-id", destination


def copies_of_plan(plan):
    """Maps each source key that has a copy to the copy's key reference and whether the match is certain."""
    return {key["key-reference"]: (key.get("destination-reference") or key["may-be-same-as"],
                                   "destination-reference" in key)
            for key in plan["keys"] if "destination-reference" in key or "may-be-same-as" in key}


def copies_of_verify(report):
    """Like copies_of_plan(), but for a 'localhsm verify' report. Ignores keys that were replaced by other keys."""
    return {key["old-reference"]: (key["new-reference"], bool(key.get("proof"))) for key in report["keys"]
            if key["old-reference"] and key["new-reference"] and
            not {"check-value", "key-type", "local"} & {each["name"] for each in key.get("differences", [])}}


class CopiesTest(LabTest):
    def on(self, side, *lines):
        login = f"login --username alice --role crypto-user --password {PASSWORD}"
        result = self.estate.session(login, *lines, words=["--cluster-id", self.estate.clusters[side]])
        self.assertEqual({answer["error_code"] for answer in result.answers}, {0}, str(result))
        return [answer["data"] for answer in result.answers[1:]]

    def setUp(self):
        self.estate = lab.Estate(self.lab, "worlds")
        self.estate.lab_command("set", "password-cost", "fast")
        self.estate.lab_command("set", "lag", "none")
        for side in SIDES:
            self.estate.up(side, "--crypto-user", f"alice:{PASSWORD}")
        for side in SIDES:
            self.on(side, "key generate-asymmetric-pair rsa --public-label out --private-label in "
                    "--modulus-size-bits 2048 --public-exponent 65537 --private-attributes unwrap=true",
                    f"key generate-file --encoding pem --path {side}.pem --filter attr.label=out")
            for number, (_, _, value) in enumerate(MATERIALS):
                self.estate.write(f"{side}-{number}", signing.openssl(
                    "pkeyutl", "-encrypt", "-pubin", "-inkey", self.estate.path(f"{side}.pem"), "-pkeyopt",
                    "rsa_padding_mode:oaep", "-pkeyopt", "rsa_oaep_md:sha256", data=value))
        self.estate.freeze()

    def fill(self, side, draw):
        """Creates random keys in one cluster, records their values in self.material, and returns the key list."""
        lines, materials = [], []
        for _ in range(draw.randint(6, 12)):
            number = draw.randrange(len(MATERIALS))
            label, kind, _ = MATERIALS[number]
            options = f"--label {label} --attributes sign={draw.choice(['true', 'true', 'false'])}"
            is_new = draw.random() < 0.15
            lines.append(f"key generate-symmetric {kind} --key-length-bytes 32 {options}" if is_new else
                         f"key unwrap rsa-oaep --filter attr.label=in --key-type-class {kind} {OAEP} "
                         f"--data-path {side}-{number} {options}")
            materials.append(object() if is_new else number)
        answers = self.on(side, *lines, "key delete --filter attr.label=in", "key delete --filter attr.label=out",
                          "key list --verbose --max-items 100")
        for answer, material in zip(answers, materials):
            self.material[side, answer["key"]["key-reference"]] = material
        return answers[-1]["matched_keys"]

    def save(self, directory, keys, date):
        shutil.rmtree(self.estate.path(directory), ignore_errors=True)
        for side, cluster in LISTED_IDS.items():
            files = lists.collected(cluster, USERS, keys[side], date, HsmType="hsm2m.medium",
                                    Certificates=lists.certificate(side))
            files[f"{cluster}/clusters.json"] = files.pop("clusters.json")
            lists.write(self.estate.path(directory), files)

    def verify(self, plan, directory):
        self.estate.write("plan.json", plan)
        result = self.estate.run("localhsm", "verify", "--plan", "plan.json", "--inventory", directory)
        return copies_of_verify(result.data)

    def assert_compare_pairs(self, estate, ids, keys, copies):
        """Asserts that 'localhsm compare' pairs keys as in 'copies'.

        Its report lists every unpaired key, but lists a pair only if the two keys differ.
        """
        report = estate.lab_verdict("compare", *both(*ids)).data
        alone = {side: set() for side in SIDES}
        unknown = set()
        for each in report["differences"]:
            if each["kind"] == "key" or each.get("member") == "key":
                alone["source" if each["source"] == "present" else "destination"].add(each["name"])
            elif "destination-key-reference" in each:
                self.assertEqual(each["destination-key-reference"], copies.get(each["name"], [None])[0], each)
                unknown |= {each["name"]} if each.get("member") == "material" else set()
        paired = {"source": set(copies), "destination": {copy for copy, _ in copies.values()}}
        for side in SIDES:
            self.assertEqual(alone[side], {key["key-reference"] for key in keys[side]} - paired[side], side)
        self.assertEqual(unknown, {key for key, (_, is_certain) in copies.items() if not is_certain})

    def assert_certain_copies_are_true(self, copies):
        for key, (copy, is_certain) in copies.items():
            if is_certain:
                self.assertEqual(self.material["source", key], self.material["destination", copy], (key, copy))

    def judge_estate(self, keys):
        ids = [self.estate.clusters[side] for side in SIDES]
        copies = copies_of_plan(self.estate.lab_command("plan", *both(*ids)).data)
        self.assertTrue(all(is_certain for _, is_certain in copies.values()))
        self.assert_certain_copies_are_true(copies)
        left = [{self.material[side, key["key-reference"]] for key in keys[side] if key["key-reference"] not in taken}
                for side, taken in zip(SIDES, (copies, {copy for copy, _ in copies.values()}))]
        self.assertEqual(left[0] & left[1], set())
        self.assert_compare_pairs(self.estate, ids, keys, copies)
        return copies

    def judge_lists(self, name, keys):
        ids = LISTED_IDS.values()
        self.save("before", {**keys, "destination": []}, lists.BEFORE_MIGRATION)
        self.save("lists", keys, lists.AFTER_MIGRATION)
        before, after = (self.estate.lab_command("plan", "--inventory", each, *both(*ids))
                         for each in ("before", "lists"))
        copies = copies_of_plan(after.data)
        self.assert_certain_copies_are_true(copies)
        # A plan from before the copies existed must be verified with the same pairs that the later plan finds.
        self.assertEqual(self.verify(before.stdout, "lists"), copies)
        moving = {key["key-reference"] for key in after.data["keys"] if key["route"] == "wrap"}
        # 'localhsm verify' also lists the copy of a key that isn't migrated, if the two keys differ.
        found = self.verify(after.stdout, "lists")
        self.assertEqual(found, {key: copies[key] for key in (moving | set(found)) & set(copies)})
        twin = lab.Estate(self.lab, name)
        twin.lab_command("set", "password-cost", "fast")
        twin.lab_command("twin", self.estate.path("lists"), "--password", PASSWORD)
        self.assertEqual(copies_of_plan(twin.lab_command("plan", *both(*ids)).data), copies)
        self.assert_compare_pairs(twin, ids, keys, copies)
        return copies

    @staticmethod
    def blur(keys, draw):
        keys = json.loads(json.dumps(keys))
        for key in keys["source"] + keys["destination"]:
            fate = draw.random()
            if key["attributes"]["key-type"] == "aes" and fate < 0.25:
                key["attributes"]["check-value"] = "0x000000"
            elif fate < 0.4:
                key["attributes"].pop("check-value", None)
        return keys

    def test_plan_compare_and_verify_pair_the_same_keys(self):
        certainties = set()
        for world in range(WORLDS):
            with self.subTest(seed=lab.SEED, world=world):
                draw = random.Random(f"{lab.SEED}/{world}")
                self.estate.restore()
                self.material = {}
                keys = {side: self.fill(side, draw) for side in SIDES}
                true = self.judge_estate(keys)
                blurred = self.judge_lists(f"blurred{world}", self.blur(keys, draw))
                certainties |= {is_certain for _, is_certain in blurred.values()}
                if world == 0:
                    aes = {key["key-reference"] for key in keys["source"] if key["attributes"]["key-type"] == "aes"}
                    whole = self.judge_lists("whole", keys)
                    self.assertEqual({key: whole.get(key) for key in aes}, {key: true.get(key) for key in aes})
        self.assertEqual(certainties, {True, False})


if __name__ == "__main__":
    lab.main()
