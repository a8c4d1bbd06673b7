#!/usr/bin/env python3
"""Tests that a custom key store operation updates KMS and the cluster atomically if it is killed or a write fails.

usage: key_store_writes.py BREAKER     (the library built from breaker.c)
"""

import os
import subprocess
import sys

import lab
import recipes
import signing

BREAKER = ""
# Number of evenly spaced writes at which a failure is injected into each operation.
SAMPLES = 10


def make_estate(estate):
    recipes.fast(estate)
    estate.up("source")
    estate.make_users("kmsuser")
    estate.lab_command("kms", "create-custom-key-store", "--custom-key-store-name", "store", "--cloud-hsm-cluster-id",
                       estate.clusters["source"], "--key-store-password", lab.PASSWORD,
                       "--trust-anchor-certificate", f"file://{estate.client}/etc/customerCA.crt")


KEY_STORE = signing.recipe("key-store-writes", make_estate)


class KeyStoreWritesTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate(KEY_STORE)
        self.store = ("--custom-key-store-id", self.describe()["CustomKeyStoreId"])

    def kms(self, *words):
        return self.estate.lab_command("kms", *words)

    def describe(self):
        return self.kms("describe-custom-key-stores").answer["CustomKeyStores"][0]

    def run_broken(self, how, at, words):
        env = self.estate.environment({"LD_PRELOAD": BREAKER, "BREAK_AT": str(at), "BREAK_WITH": how,
                                       "BREAK_COUNT": self.estate.path("count")})
        return subprocess.run([self.lab.program("localhsm"), "kms", *words, *self.store], env=env, timeout=120,
                              stdin=subprocess.DEVNULL, capture_output=True, check=False).returncode

    def breaks(self, *words):
        """Runs a KMS command repeatedly with different injected failures, and yields each exit status."""
        for how in "kill", "full", "rollback":
            yield self.run_broken(how, 10**9, words)
            writes = int(self.estate.read("count"))
            self.assertGreater(writes, SAMPLES)
            for sample in range(SAMPLES):
                yield self.run_broken(how, 1 + writes * sample // SAMPLES, words)

    def test_failed_connect_does_not_lose_the_kmsuser_password(self):
        for status in self.breaks("connect-custom-key-store"):
            if status == 0:
                self.assertEqual(self.describe()["ConnectionState"], "CONNECTED")
            if self.describe()["ConnectionState"] != "DISCONNECTED":
                self.kms("disconnect-custom-key-store", *self.store)
        self.kms("connect-custom-key-store", *self.store)
        self.assertEqual(self.describe()["ConnectionState"], "CONNECTED")

    def test_create_key_leaves_no_orphan(self):
        self.kms("connect-custom-key-store", *self.store)
        statuses = list(self.breaks("create-key", "--origin", "AWS_CLOUDHSM"))
        arns = [key["KeyArn"] for key in self.kms("list-keys").answer["Keys"]]
        held = self.estate.ask("key", "list", "--max-items", "100", as_user=lab.ADMIN)["matched_keys"]
        self.assertCountEqual([key["attributes"]["label"] for key in held], arns)
        self.assertIn(len(arns), range(statuses.count(0), len(statuses)))


if __name__ == "__main__":
    BREAKER = os.path.abspath(sys.argv.pop(1))
    lab.main()
