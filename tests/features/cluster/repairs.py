#!/usr/bin/env python3
"""Tests keys and users that differ between the HSMs of a cluster.

The list commands must show the inconsistency, and the repairs in AWS's user guide must fix it. This file also tests the
limit on the number of users that a key can be shared with.
"""

import contextlib
import json

import lab
import recipes
import signing
from lab import ADMIN, ALICE, PASSWORD

USERS = [f"u{number}" for number in range(8)]
KEY = ("--filter", "attr.class=secret-key")
AES = ("generate-symmetric", "aes", "--key-length-bytes", "16", "--label")
BOTH = {**ADMIN, **{f"DESTINATION_{name}": value for name, value in ADMIN.items()}}


def make_estate(estate):
    """Creates a three-HSM cluster in which alice owns a key, and a clone that doesn't have the key."""
    recipes.fast(estate)
    estate.up("source", "--hsms", "3")
    estate.make_users("alice", *USERS)
    estate.up("clone", "--source-backup-id", estate.newest_backup())
    estate.ask("key", *AES, "k", "--cluster-id", estate.clusters["source"], as_user=ALICE)


CLONES = signing.recipe("repairs", make_estate)


def user(name):
    return "--username", name, "--role", "crypto-user"


class ClonesTest(signing.SharedLab):
    def setUp(self):
        self.estate = self.lab.estate(CLONES)
        self.source = self.estate.clusters["source"]
        self.route = ("--source-cluster-id", self.source, "--destination-cluster-id", self.estate.clusters["clone"])

    @contextlib.contextmanager
    def without_hsm(self, index=0):
        hsm = self.estate.lab_command("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={self.source}",
                                      "--query", f"Clusters[0].Hsms[{index}].HsmId").answer
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "unreachable")
        yield
        self.estate.lab_command("fault", "clear", "--hsm-id", hsm)

    def key(self, *words, check=True):
        return self.estate.cli("key", *words, "--cluster-id", self.source, as_user=ALICE, check=check)

    def listed(self, *conditions):
        key, = self.key("list", "--verbose", *KEY, *conditions).data["matched_keys"]
        return key

    def replicate(self, noun, *words, check=True):
        return self.estate.cli(noun, "replicate", *words, *self.route, as_user=BOTH, check=check)

    def differences(self):
        return self.estate.run("localhsm", "compare", *self.route).data["differences"]


class RepairTest(ClonesTest):
    def check_repair(self, *repairs):
        self.assertRefused(self.replicate("key", *KEY, check=False),
                           "The selected key is not synchronized throughout the cluster")
        for words in repairs:
            self.key(*words)
        self.assertNotIn("inconsistent", json.dumps(self.listed()))
        self.replicate("key", *KEY)
        self.assertEqual(self.differences(), [])

    def test_inconsistent_attributes_can_be_repaired(self):
        values = {"label": "new", "id": "0x01", "extractable": "false", "sign": "false"}
        changes = [("set-attribute", *KEY, "--name", name, "--value", value) for name, value in values.items()]
        with self.without_hsm():
            for words in changes:
                self.key(*words)
        for conditions in (), ("attr.label=k",), ("attr.sign=false",):
            key = self.listed(*conditions)
            self.assertEqual({name for name, value in key["attributes"].items() if value == "inconsistent"}, {*values})
            self.assertNotIn("inconsistent", json.dumps(key["key-info"]))
        # Only one HSM still has the key under its old label.
        self.check_repair(("set-attribute", "--filter", "attr.label=k", "--name", "label", "--value", "new"),
                          *changes[1:])

    def test_inconsistent_modifiable_attribute_can_be_repaired(self):
        words = ("set-attribute", *KEY, "--name", "modifiable", "--value", "false")
        with self.without_hsm(2):
            self.key(*words)
        self.check_repair(words)
        self.assertRefused(self.key(*words, check=False))

    def test_shares_applied_in_different_orders_can_be_repaired(self):
        share, unshare = ("share", *KEY, *user("u1")), ("unshare", *KEY, *user("u0"))
        self.key("share", *KEY, *user("u0"))
        with self.without_hsm():
            self.key(*share)
            self.key(*unshare)
        self.key("share", *KEY, *user("u2"))
        self.assertEqual({one["username"]: one["key-coverage"] for one in self.listed()["key-info"]["shared-users"]},
                         {"u0": "inconsistent", "u1": "inconsistent", "u2": "full"})
        self.check_repair(share, unshare)

    def repair_user(self, password):
        with self.without_hsm():
            self.estate.make_users("carol", cluster=self.source)
        self.assertRefused(self.replicate("user", *user("carol"), check=False),
                           "Specified user is inconsistent across the cluster")
        self.estate.ask("user", "create", *user("carol"), "--password", password, "--cluster-id", self.source,
                        as_user=ADMIN)
        return self.replicate("user", *user("carol")).stderr

    def test_replication_rejected_by_one_hsm_can_be_repeated(self):
        self.estate.make_users("carol", cluster=self.source)
        hsm = self.estate.lab_command("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={self.route[-1]}",
                                      "--query", "Clusters[0].Hsms[0].HsmId").answer
        for noun, words in ("key", KEY), ("user", user("carol")):
            self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "refuses", "--requests", "1")
            result = self.estate.cli(noun, "replicate", *words, *self.route,
                                     as_user={**BOTH, "LOCALHSM_ERROR_DETAIL": "1"})
            self.assertEqual(result.data, f"{noun.title()} replicate failed on 1 of 2 connections")
            self.assertIn("has an injected fault", result.answer["error"]["hint"])
            self.replicate(noun, *words)
        self.assertEqual(self.differences(), [])

    def test_inconsistent_user_can_be_repaired(self):
        self.assertEqual(self.repair_user(PASSWORD), "")
        self.assertNotIn("carol", json.dumps(self.differences()))

    def test_replicating_a_user_with_different_passwords_warns(self):
        self.assertIn("might have different passwords for user carol", self.repair_user("An0ther-one"))

    def test_minimum_token_count_is_the_lowest_count_of_any_hsm(self):
        generate = "quorum token-sign generate --service key-usage --filter attr.label=k --token token"
        with lab.LiveSession(self.estate, "--cluster-id", self.source) as session:
            session.must(lab.LOGIN_ALICE)
            with self.without_hsm(1):
                session.must(generate)
            for count in 1, 2:
                session.must(generate)
                token, = session.must("quorum token-sign list")["tokens"]
                self.assertEqual(token["minimum-token-count"], count)


class ShareLimitTest(ClonesTest):
    REFUSAL = "Key is shared with the maximum number of users"

    def test_new_key_with_too_many_shared_users_is_rejected(self):
        self.assertRefused(self.key(*AES, "many", "--share-crypto-users", *USERS, check=False), self.REFUSAL)

    def test_compare_suggests_unshare_before_share_at_the_limit(self):
        for name in USERS[1:]:
            self.key("share", *KEY, *user(name))
        self.assertRefused(self.key("share", *KEY, *user("u0"), check=False), self.REFUSAL)
        self.replicate("key", *KEY)
        self.key("unshare", *KEY, *user("u7"))
        self.key("share", *KEY, *user("u0"))
        self.assertRegex(json.dumps(self.differences()), "key unshare .*u7.*key share .*u0")

    def apply(self, sharees):
        self.estate.write("estate.json", json.dumps({"clusters": [{
            "name": "new", "admin-password": PASSWORD,
            "users": [{"username": name, "role": "crypto-user", "password": PASSWORD} for name in ("alice", *USERS)],
            "keys": [{"key-type": "aes", "label": "k", "owner": "alice", "key-length-bytes": 16,
                      "shared-with": sharees}]}]}))
        return self.estate.run("localhsm", "apply", "estate.json")

    def test_apply_enforces_the_limit_on_shared_users(self):
        self.estate.lab_command("set", "quota-hsms", "--number", "7")
        self.assertRegex(str(self.apply(USERS)), "shared-with.*7")
        made = self.apply(USERS[:7])
        self.assertEqual(made.status, 0, made)
        self.assertIn("would be shared with 8 users", str(self.apply(USERS[7:])))


if __name__ == "__main__":
    lab.main()
