#!/usr/bin/env python3
"""Tests that every tool preserves key labels and IDs of the maximum length."""

import json
import os

import lab
from key_rules import ID_MAX, LABEL_MAX
from lab import ALICE, PASSWORD, LabTest

LABEL = "\U0001f511" * (LABEL_MAX - 1)
# The two keys differ only at the end of the label and the ID, so a tool that truncates them confuses the keys.
KEYS = {LABEL + letter: "0x" + "ab" * (ID_MAX - 1) + letter * 2 for letter in "cd"}


class LongestNames(LabTest):
    def keys(self, estate, *options):
        found = estate.ask("key", "list", "--verbose", *options, as_user=ALICE)["matched_keys"]
        return {key["attributes"]["label"]: key["attributes"]["id"] for key in found}

    def test_apply_is_idempotent_with_longest_labels_and_ids(self):
        estate = self.lab.estate("declared")
        keys = [{"owner": "alice", "label": label, "key-type": "aes", "key-length-bytes": 16, "attributes": {"id": id_}}
                for label, id_ in KEYS.items()]
        estate.write("long.json", json.dumps({"clusters": [{
            "name": "long", "admin-password": PASSWORD, "keys": keys,
            "users": [{"username": "alice", "role": "crypto-user", "password": PASSWORD}]}]}))
        for _ in range(2):
            estate.lab_command("apply", "long.json")
        for label, id_ in KEYS.items():
            self.assertEqual(self.keys(estate, "--filter", "attr.id=" + id_), {label: id_})

    def test_migration_and_twin_preserve_longest_labels_and_ids(self):
        estate = self.lab.estate("empty_strangers")
        source, destination = estate.clusters["source"], estate.clusters["destination"]
        sides = "--source-cluster-id", source, "--destination-cluster-id", destination
        for label, id_ in KEYS.items():
            estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "16",
                       "--attributes", "id=" + id_, "--cluster-id", source, as_user=ALICE)
        self.assertNotIn("duplicate", estate.run("localhsm", "check").stdout)
        estate.lab_command("plan", *sides, "--runbook", "move")
        estate.write("people", f"admin admin:{PASSWORD}\ncrypto-user alice:{PASSWORD}\ncrypto-user bob:{PASSWORD}\n")
        estate.lab_command("run", "--", "bash", "move/migrate.sh", "--rehearsal", "--credentials", "people")
        self.assertEqual(self.keys(estate, "--cluster-id", destination), KEYS)
        lists = estate.path("move", "lists-rehearsal")
        self.assertTrue(estate.lab_command("verify", "--plan", "move/plan.json", "--inventory", lists).data["complete"])

        label, id_ = next(iter(KEYS.items()))
        estate.ask("key", "set-attribute", "--filter", "attr.label=" + label, "--name", "id", "--value",
                   id_[:-2] + "00", "--cluster-id", destination, as_user=ALICE)
        self.assertIn(f"--value {id_}", estate.run("localhsm", "compare", *sides).stdout)

        other = self.lab.estate("declared")
        other.lab_command("twin", os.path.join(lists, "source"), "--password", PASSWORD)
        self.assertEqual(self.keys(other, "--cluster-id", source), KEYS)


if __name__ == "__main__":
    lab.main()
