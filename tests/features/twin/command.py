#!/usr/bin/env python3
"""Tests that 'localhsm twin' builds a faithful twin of a cluster from the inventory that scripts/collect saves."""

import json
import os
import pathlib
import re

import lab
import lists
from lab import ADMIN, ALICE, PASSWORD, LabTest

COLLECT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../scripts/collect")
PEOPLE = "".join(f"{role} {name}:{PASSWORD}\n" for role, name in
                 (("admin", "admin"), ("crypto-user", "alice"), ("crypto-user", "bob")))


def load(directory, *names):
    with open(os.path.join(directory, *names), encoding="utf-8") as file:
        return json.load(file)


def shape(directory, cluster_id):
    """Returns a cluster's inventory without key material and certificates, which always differ in a twin."""
    keys = lists.without_material(load(directory, cluster_id, "keys.json")["data"]["matched_keys"])
    users = sorted(load(directory, cluster_id, "users.json")["data"]["users"], key=lambda user: user["username"])
    cluster, = (each for each in load(directory, "clusters.json")["Clusters"] if each["ClusterId"] == cluster_id)
    values = load(directory, cluster_id, "quorum-values.json")["data"]
    return {"keys": keys, "users": users, "cluster": lists.without_certificates(cluster), "values": values}


class RoundTrip(LabTest):
    """Collects the inventory of a simulated cluster, builds a twin from it, and compares the two."""

    def collect(self, estate, name, *words, people=PEOPLE):
        estate.write("people", people)
        estate.run("sh", COLLECT, "--credentials", "people", *words, name, check=True, timeout=300)
        return estate.path(name)

    def twin_of(self, directory, name, *words):
        """Builds twins from the inventory in 'directory'. Returns the new estate and the response."""
        estate = lab.Estate(self.lab, name)
        estate.lab_command("set", "password-cost", "fast")
        answer = estate.lab_command("twin", directory, "--password", PASSWORD, *words, timeout=300).data
        return estate, answer

    def check_twin(self, recipe, *, clusters=("source",), people=PEOPLE):
        estate = self.lab.estate(recipe)
        ids = [estate.clusters[name] for name in clusters]
        words = [word for each in ids for word in ("--cluster-id", each)]
        collected = self.collect(estate, "lists", *words, people=people)
        twin, answer = self.twin_of(collected, f"{recipe}-twin")
        self.assertEqual({each["cluster-id"] for each in answer["clusters"]}, set(ids))
        again = self.collect(twin, "again", *words, people=people)
        estate.lab_command("snapshot", "save", "real.snapshot")
        for cluster_id in ids:
            self.assertEqual(shape(again, cluster_id), shape(collected, cluster_id))
            compared = twin.lab_command("compare", "--source-snapshot", estate.path("real.snapshot"),
                                        "--source-cluster-id", cluster_id, "--destination-cluster-id", cluster_id)
            self.assertEqual((compared.data["paired-by"], compared.data["differences"]), ("reference", []))
        return estate, twin, answer

    def test_a_clone_of_a_twin_is_compared_by_reference(self):
        estate, twin, _ = self.check_twin("keys")
        twin.clusters["source"] = estate.clusters["source"]
        clone = twin.up("clone", "--source-backup-id", twin.newest_backup())["cluster-id"]
        compared = twin.lab_command("compare", "--source-snapshot", estate.path("real.snapshot"), "--source-cluster-id",
                                    estate.clusters["source"], "--destination-cluster-id", clone).data
        self.assertEqual((compared["paired-by"], compared["differences"]), ("reference", []))

    def test_every_key_type_is_replicated(self):
        _, twin, answer = self.check_twin("nonfips_keys")
        self.assertEqual([each["what"] for each in answer["differences"]], ["backups"])
        self.assertNotIn("user-keys", answer)
        # The twin's private key must be able to sign.
        twin.write("message", "twin")
        signed = twin.ask("crypto", "sign", "rsa-pkcs", "--key-filter", "attr.class=private-key", "attr.key-type=rsa",
                          "attr.sign=true", "--data-path", "message", "--hash-function", "sha256", as_user=ALICE)
        self.assertTrue(signed["signature"])

    def test_backup_copies_and_trust_anchors_are_kept(self):
        estate = self.lab.estate("hsm2m")
        for name in "old", "new":
            estate.shell("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
                         f"-keyout {name}.key -out {name}.crt -subj /CN={name}")
            estate.ask("cluster", "mtls", "register-trust-anchor", "--path", f"{name}.crt", as_user=ADMIN)
        estate.ask("cluster", "mtls", "deregister-trust-anchor", "--certificate-reference", "0x01", as_user=ADMIN)
        estate.lab_command("cloudhsmv2", "copy-backup-to-region", "--backup-id", estate.newest_backup(),
                           "--destination-region", "us-west-2", "--tag-list", "Key=use,Value=standby")
        inventory = self.collect(estate, "lists", "--region", "us-east-1", "--region", "us-west-2")

        def facts(each):
            return (each.lab_command("cloudhsmv2", "describe-backups", "--region", "us-west-2").answer,
                    each.ask("cluster", "mtls", "list-trust-anchors", as_user=ADMIN))

        self.assertEqual(facts(self.twin_of(inventory, "copies-twin")[0]), facts(estate))
        estate.shell("localhsm cloudhsmv2 describe-backups --region us-west-2 --output text >lists/backups.json")
        self.assertEqual(facts(self.twin_of(inventory, "twin-from-text")[0]), facts(estate))
        copy, = facts(estate)[0]["Backups"]
        del copy["BackupArn"]
        estate.write("lists/backups.json", json.dumps({"Backups": [copy]}))
        differences = self.twin_of(inventory, "twin-without-arn")[1]["differences"]
        self.assertIn(copy["BackupId"], [each["what"] for each in differences])

    def test_clones_stay_clones(self):
        estate, twin, _ = self.check_twin("clones", clusters=("source", "destination"))
        answer = twin.lab_verdict("compare", "--source-cluster-id", estate.clusters["source"],
                                  "--destination-cluster-id", estate.clusters["destination"]).data
        self.assertTrue(answer["clones"])

    def test_registered_users_can_approve(self):
        _, twin, answer = self.check_twin("quorum", people=f"{PEOPLE}crypto-user carol:{PASSWORD}\n")
        directory, = os.listdir(answer["user-keys"])
        names = set(os.listdir(os.path.join(answer["user-keys"], directory)))
        self.assertEqual(names, {f"{name}.pem" for name in ("admin", "officer1", "officer2", "alice", "bob")})
        twin.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2", as_user=ADMIN)
        refused = twin.cli("user", "create", "--username", "zoe", "--role", "crypto-user", "--password", PASSWORD,
                           as_user=ADMIN)
        self.assertEqual(refused.status, 1)

    def test_masked_inventory_produces_an_equivalent_twin(self):
        estate = self.lab.estate("keys")
        collected = self.collect(estate, "masked", "--mask")
        for place, _, names in os.walk(collected):
            for name in names:
                self.assertNotIn(b"alice", estate.read(os.path.join(place, name)))
        _, answer = self.twin_of(collected, "masked-twin")
        plain = self.collect(estate, "plain")
        _, other = self.twin_of(plain, "plain-twin")
        self.assertEqual(answer["clusters"], other["clusters"])
        self.assertEqual(answer["differences"], other["differences"])

    def test_second_twin_of_the_same_cluster_is_rejected(self):
        estate = self.lab.estate("hsm2m")
        collected = self.collect(estate, "lists")
        twin, _ = self.twin_of(collected, "hsm2m-twin")
        refused = twin.run("localhsm", "twin", collected, "--password", PASSWORD)
        self.assertRefused(refused, re.compile("already exists in this estate"))


class EarlierKeys(LabTest):
    """Tests that a rebuilt twin, which has the same cluster ID but new signing keys, doesn't destroy the old keys."""

    def setUp(self):
        self.estate = self.lab.estate("none")
        self.estate.lab_command("set", "password-cost", "fast")
        registered = {"quorum": [{"strategy": "token-sign", "status": "enabled"}]}
        for name, cluster, admins in (("first", lists.CLUSTER, ["admin", "olga"]), ("second", lists.CLUSTER, ["admin"]),
                                      ("other", lists.NEW_CLUSTER, ["admin"])):
            users = [lists.user(each, "admin") | registered for each in admins]
            lists.write(self.estate.path(name), lists.collected(cluster, users, []))
        self.twin("first", check=True)
        self.estate.lab_command("snapshot", "save", "first.snapshot")
        self.estate.destroy()
        self.before = self.kept()

    def twin(self, directory, check=False):
        return self.estate.run("localhsm", "twin", directory, "--password", PASSWORD, check=check)

    def kept(self):
        return {path.name: path.read_bytes()
                for path in pathlib.Path(self.estate.home, "user-keys", lists.CLUSTER).iterdir()}

    def test_signing_keys_of_an_earlier_twin_still_work_with_its_snapshot(self):
        self.twin("second", check=True)
        self.assertEqual(self.kept()["admin.pem.1"], self.before["admin.pem"])
        self.estate.lab_command("snapshot", "load", "--replace", "first.snapshot")
        with lab.LiveSession(self.estate) as session:
            session.must(lab.LOGIN_ADMIN)
            session.must("quorum token-sign generate --service user --token token")
            self.assertEqual(self.estate.lab_command("approve", "token", "--as", "admin").data["signed-by"], ["admin"])

    def test_failed_twin_leaves_earlier_signing_keys_unchanged(self):
        self.twin("other", check=True)
        self.estate.shell("mkdir both && mv second both/a && mv other both/b")
        self.assertRefused(self.twin("both"), re.compile(f"{lists.NEW_CLUSTER} already exists"))
        self.assertEqual(self.kept(), self.before)


class Forms(LabTest):
    """Tests inventories that people have saved by hand."""

    def setUp(self):
        self.estate = self.lab.estate("none")
        self.put("clusters.json", lists.clusters(hsms=1))

    def put(self, name, text):
        lists.write(self.estate.path("lists"), {name: text})

    def twin(self, *words):
        result = self.estate.run("localhsm", "twin", "lists", "--password", PASSWORD, *words)
        if result.status == 0:
            # Keys are usable on this single-HSM cluster only without the key availability check.
            self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
        return result

    def keys(self):
        answer = self.estate.cli("key", "list", "--verbose", "--max-items", "100", as_user=ALICE, check=True)
        return {each["key-reference"]: each for each in answer.data["matched_keys"]}

    def test_pages_joined_by_hand_with_a_log_between_them(self):
        pages = [json.dumps({"error_code": 0, "data": {
            "matched_keys": [lists.key(f"0x{number:016x}", f"key {number}")], "total_key_count": 2,
            "next_token": str(number)}}, indent=2) for number in (9, 8)]
        self.put(f"{lists.CLUSTER}/keys.txt",
                 "aws-cloudhsm > key list --verbose\r\n" + pages[0].replace("\n", "\r\n") +
                 "\n2025-01-01T00:00:00Z INFO {not json} [1]\n" + pages[1] + "\naws-cloudhsm > quit\n")
        answer = self.twin().data
        self.assertEqual([each["keys"] for each in answer["clusters"]], [2])
        self.assertEqual({"0x0000000000000008": "key 8", "0x0000000000000009": "key 9"},
                         {reference: each["attributes"]["label"] for reference, each in self.keys().items()})

    def test_missing_inventory_data_is_reported(self):
        self.put(f"{lists.CLUSTER}/keys.json", {"data": {"matched_keys": [
            lists.key("0x7", "whole"), {"key-reference": "0x5", "attributes": {"label": "seen by an admin"}},
            lists.key("0x6", "odd", **{"key-type": "chacha20"})]}})
        answer = self.twin().data
        differences = {each["what"]: each["reason"] for each in answer["differences"] if each["gap"]}
        self.assertEqual(set(differences), {"key 0x0000000000000005", "key 0x0000000000000006", "user alice",
                                            "user admin", "users"})
        self.assertIn("as the key's owner", differences["key 0x0000000000000005"])
        self.assertEqual(set(self.keys()), {"0x0000000000000007"})

    def test_ids_and_addresses_are_preserved(self):
        self.assertEqual(self.twin().status, 0)
        answer = self.estate.lab_command("cloudhsmv2", "describe-clusters", "--region", "eu-west-1").answer
        cluster, = answer["Clusters"]
        hsm, = cluster["Hsms"]
        self.assertEqual((cluster["ClusterId"], cluster["VpcId"], hsm["HsmId"], hsm["EniIp"]),
                         (lists.CLUSTER, "vpc-0123456789abcdef0", "hsm-aaaaaaaaaaa", "172.31.0.9"))

    def test_passwords_are_read_from_the_credentials_file(self):
        self.put(f"{lists.CLUSTER}/users.json", {"data": {"users": [
            lists.user("admin", "admin"), lists.user("alice", "crypto-user")]}})
        self.estate.write("people", "# by role\ncrypto-user alice:Oth3r-secret\n")
        self.assertEqual(self.twin("--credentials", "people").status, 0)
        self.estate.ask("key", "list", as_user={**ALICE, "CLOUDHSM_PIN": "alice:Oth3r-secret"})
        self.estate.ask("user", "list", as_user=ADMIN)

    def test_invalid_credentials_or_empty_inventory_is_rejected(self):
        self.estate.write("people", "alice\n")
        self.assertRefused(self.twin("--credentials", "people"), re.compile("people: line 1: "))
        self.assertRefused(self.estate.run("localhsm", "twin", "lists"), re.compile("No password was specified"))
        os.remove(self.estate.path("lists", "clusters.json"))
        self.assertRefused(self.twin(), re.compile("No clusters were found in directory .*lists"))
        if self.estate.schema:
            self.assertEqual(self.estate.lab_command("status").data["clusters"], [])
        else:
            self.assertFalse(os.path.exists(self.estate.home))


if __name__ == "__main__":
    lab.main()
