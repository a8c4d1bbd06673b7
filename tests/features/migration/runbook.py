#!/usr/bin/env python3
"""Tests a complete migration: first as a rehearsal on a twin, then on the original cluster.

Both runs use the same runbook, although the two clusters have different key material. Set LOCALHSM_TEST_FULL_SIZE=1 to
use 400 keys and 10 users.
"""

import os
import random

import lab
import runbook_case
from runbook_case import MOVING, ROOT, SOURCE, Inventory, RunbookTest, login, owner_of

IS_FULL_SIZE = bool(os.environ.get("LOCALHSM_TEST_FULL_SIZE"))


def inventory(hsm_type, mode):
    made = Inventory(random.Random(1), 10 if IS_FULL_SIZE else 3, hsm_type, mode)
    guarded = {"sharees": ["user1", "user2"], "quorum": 2}
    secret = {"key_type": "generic-secret", "key_length_bytes": 32}
    made.add("old", key_type="des3", key_length_bytes=24)
    made.add("closed", extractable=False)
    made.add("", wrap_with_trusted=True, sharees=["user1"], id="0x0102")
    made.add("root", trusted=True, wrap=True, destroyable=False, modifiable=False, **guarded)
    made.add("same", **secret)
    made.add("same", **secret, wrap_with_trusted=True, modifiable=False, **guarded)
    made.add_pair("$(x)\n'y'", "secp384r1", "user1", destroyable=False)
    made.add_pair("-rsa", None, "user1")
    for label in "deleted", "weakened", "swapped":
        made.add(label)
    made.fill(400 if IS_FULL_SIZE else 0)
    return made


class TwinTest(RunbookTest):
    strict, lag = "on", "short"

    def rehearse_and_migrate(self, *options, source=("hsm1.medium", "FIPS"), has_des3=True):
        made = inventory(*source)
        made.keys = [key for key in made.keys if has_des3 or key["attributes"]["key-type"] != "des3"]
        original = self.make_estate(made)
        original.run("sh", str(ROOT / "scripts" / "collect"), "--cluster-id", SOURCE, "--region", runbook_case.REGION,
                     "--credentials", "/dev/stdin", "collected", stdin=self.credentials, check=True)
        self.make_estate(directory=original.path("collected"))
        self.unmovable = self.make_plan_that_leaves_unmovable_keys("--inventory", original.path("collected"), *options)
        self.assertTrue(self.plan["complete"])
        rehearsed = self.before
        self.migrate_and_judge()
        self.assertIn("of which 0 failed.", self.estate.lab_command("report", "--output", "text").stdout)
        self.estate = original
        self.before = self.keys(SOURCE)
        self.assertEqual(set(self.before), set(rehearsed))
        self.assertNotEqual(self.before, rehearsed)
        self.migrate_and_judge()
        self.assertEqual(self.verified - {"unproved"}, {"same"})

    def migrate_and_judge(self):
        self.migrate("--preflight")
        output = self.migrate()
        self.assertMigrated()
        self.verified = {key["result"] for key in self.verify(output)["keys"]}
        self.assertEqual({reference: (row["route"], row["result"]) for reference, row in self.rows().items()},
                         {row["key-reference"]: (row["route"], "moved" if row["route"] in MOVING else "left")
                          for row in self.plan["keys"]})
        report = self.estate.lab_command("report").data
        self.assertEqual({key["key-reference"]: key["outcome"] for key in report["migration"]["keys"]},
                         {reference: row["result"] for reference, row in self.rows().items()})

    def test_to_an_unrelated_cluster(self):
        self.rehearse_and_migrate("--to", "cluster", "--mode", "NON_FIPS")
        self.assertEqual({row["route"] for row in self.planned(True) + self.unmovable} - {"undecided"},
                         {"wrap", "trusted-wrap", "pem", "rotate"})
        there = self.keys(self.new_cluster())
        for row in self.planned(True):
            self.assertEqual(there[self.rows()[row["key-reference"]]["new-reference"]]["attributes"].get("check-value"),
                             self.before[row["key-reference"]]["attributes"].get("check-value"))
        self.assertEqual({row["proof"] for row in self.rows().values()},
                         {"", "check value", "witness", "public key", "public key and signature"})
        self.spoil_and_verify(there)

    def spoil_and_verify(self, there):
        """Deletes, weakens, and replaces migrated keys, and asserts that 'localhsm verify' reports all three."""
        cluster = self.new_cluster()

        def change(label, *words):
            key, = (key for key in there.values() if key["attributes"]["label"] == label)
            self.estate.ask(*words, "--cluster-id", cluster, as_user=login(owner_of(key)))

        change("deleted", "key", "delete", "--filter", "attr.label=deleted")
        change("weakened", "key", "set-attribute", "--filter", "attr.label=weakened", "--name", "wrap", "--value",
               "true")
        change("swapped", "key", "delete", "--filter", "attr.label=swapped")
        change("swapped", "key", "generate-symmetric", "aes", "--label", "swapped", "--key-length-bytes", "32",
               "--attributes", "encrypt=true", "decrypt=true", "sign=false", "verify=false")
        self.estate.run("sh", str(self.book / "collect"), "--cluster-id", SOURCE, "--cluster-id", cluster, "--region",
                        runbook_case.REGION, "--credentials", "/dev/stdin", "later", stdin=self.credentials, check=True)
        result = self.estate.run("localhsm", "verify", "--plan", str(self.book / "plan.json"), "--inventory", "later")
        self.assertEqual((result.status, {key["label"]: key["result"] for key in result.data["keys"] if key["fails"]}),
                         (1, {"deleted": "missing", "weakened": "differs", "swapped": "differs"}))

    def test_to_a_clone_in_another_region(self):
        self.rehearse_and_migrate("--to", "cluster", "--region", "us-west-2", source=("hsm2m.medium", "NON_FIPS"))
        self.assertEqual(self.plan["destination"]["kind"], "new-clone")
        self.assertEqual({row["proof"] for row in self.rows().values()}, {"equal lists"})

    def test_in_place(self):
        self.rehearse_and_migrate("--to", "cluster", has_des3=False)
        self.assertEqual(self.plan["destination"]["kind"], "in-place")

    def test_to_kms(self):
        self.rehearse_and_migrate("--to", "kms")
        self.assertEqual({row["proof"] for row in self.rows().values()}, {"", "public key", "second import"})


if __name__ == "__main__":
    lab.main()
