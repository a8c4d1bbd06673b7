#!/usr/bin/python3
"""Tests 'lag short', the states that a script meets if it doesn't wait, and what strict mode doesn't promise."""

import json
import unittest

from endpoint_case import EndpointTest
from kms_key_store import PASSWORD as KMS_PASSWORD, KeyStoreCase
from lab import ADMIN, ALICE, PASSWORD

INVALID_REQUEST, STORE_STATE = "CloudHsmInvalidRequestException", "CustomKeyStoreInvalidStateException"


def poll(read):
    return [read() for _ in range(3)]


class ClusterCase(EndpointTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.control, cls.cluster = cls.client("cloudhsmv2"), cls.estate.clusters["source"]
        cls.estate.lab_command("set", "lag", "short")

    def described(self):
        return self.control.describe_clusters(Filters={"clusterIds": [self.cluster]})["Clusters"][0]

    def cluster_state(self):
        return self.described()["State"]

    def hsm_state(self, hsm):
        return next((each["State"] for each in self.described()["Hsms"] if each["HsmId"] == hsm), None)

    def add_hsm(self):
        return self.control.create_hsm(ClusterId=self.cluster, AvailabilityZone="us-east-1a")["Hsm"]

    def backup_states(self):
        return {backup["BackupState"] for backup in self.control.describe_backups()["Backups"]}


class ShortLagTest(ClusterCase):
    recipe = "hsm2m"

    def delete_hsm(self, hsm):
        self.control.delete_hsm(ClusterId=self.cluster, HsmId=hsm)
        self.assertEqual(["DELETE_IN_PROGRESS"] * 2 + [None], poll(lambda: self.hsm_state(hsm)))

    def test_the_third_describe_call_finishes_an_operation_and_its_backup(self):
        hsm = self.add_hsm()["HsmId"]
        self.assertEqual(["CREATE_IN_PROGRESS"] * 2 + ["ACTIVE"], poll(lambda: self.hsm_state(hsm)))
        self.assertEqual({"READY"}, self.backup_states())
        self.delete_hsm(hsm)
        self.assertEqual({"READY"}, self.backup_states())

    def test_a_new_hsm_misses_a_user_who_is_created_without_waiting(self):
        hsm, hasty = self.add_hsm()["HsmId"], ("--username", "hasty", "--role", "crypto-user")
        self.estate.ask("user", "create", *hasty, "--password", PASSWORD, as_user=ADMIN)
        self.assertEqual("ACTIVE", poll(lambda: self.hsm_state(hsm))[-1])
        coverage = {user["username"]: user["cluster-coverage"] for user in self.estate.ask("user", "list")["users"]}
        self.assertEqual(("full", "inconsistent"), (coverage["alice"], coverage["hasty"]))
        self.delete_hsm(hsm)
        self.estate.ask("user", "delete", *hasty, as_user=ADMIN)

    def test_rejected_calls_count_as_polls(self):
        hsm = self.add_hsm()["HsmId"]
        for _ in range(2):
            self.refused(INVALID_REQUEST, "still contains", self.control.delete_cluster, ClusterId=self.cluster)
        self.assertEqual("ACTIVE", self.hsm_state(hsm))
        self.delete_hsm(hsm)

    def test_polls_finish_an_operation_that_began_with_realistic_lag(self):
        self.estate.lab_command("set", "lag", "realistic")
        hsm = self.add_hsm()["HsmId"]
        self.assertEqual(["CREATE_IN_PROGRESS"] * 3, poll(lambda: self.hsm_state(hsm)))
        self.estate.lab_command("set", "lag", "short")
        self.assertEqual("ACTIVE", poll(lambda: self.hsm_state(hsm))[-1])
        self.delete_hsm(hsm)

    def test_polls_finish_a_replica(self):
        key, _ = self.make(MultiRegion=True)
        self.kms.replicate_key(KeyId=key, ReplicaRegion="eu-west-1")
        states = poll(lambda: self.call("DescribeKey", "eu-west-1", KeyId=key)["KeyMetadata"]["KeyState"])
        self.assertEqual(("Creating", "Enabled"), (states[0], states[-1]))

    def test_polls_by_alias_finish_a_replica(self):
        key, _ = self.make(MultiRegion=True)
        self.kms.replicate_key(KeyId=key, ReplicaRegion="eu-west-1")
        self.call("CreateAlias", "eu-west-1", AliasName="alias/polled", TargetKeyId=key)
        states = poll(lambda: self.call("DescribeKey", "eu-west-1", KeyId="alias/polled")["KeyMetadata"]["KeyState"])
        self.assertEqual("Enabled", states[-1])

    def test_strict_mode_avoids_the_lowest_addresses_except_in_setup_commands(self):
        self.estate.lab_command("set", "strict", "on")
        self.addCleanup(self.estate.lab_command, "set", "strict", "off")
        hsm = self.add_hsm()
        address, = (each["EniIp"] for each in self.described()["Hsms"] if each["HsmId"] == hsm["HsmId"])
        self.assertGreater(int(address.split(".")[3]), 30)
        made = self.estate.lab_command("up", "--clone-of", self.cluster, "--name", "copy", "--hsms", "1").data
        self.assertEqual("ACTIVE", self.hsm_state(hsm["HsmId"]))
        copy, = self.control.describe_clusters(Filters={"clusterIds": [made["cluster-id"]]})["Clusters"]
        self.assertEqual("10.0.1.5", copy["Hsms"][0]["EniIp"])
        self.control.delete_hsm(ClusterId=copy["ClusterId"], HsmId=copy["Hsms"][0]["HsmId"])
        self.estate.lab_command("down", "copy", "--yes")
        self.delete_hsm(hsm["HsmId"])


class DefaultLagTest(EndpointTest):
    """Runs commands in an estate that has no 'lag' setting."""

    def setUp(self):
        self.own = self.lab.estate("none")
        self.own.lab_command("set", "password-cost", "fast")
        self.own.up("source")
        self.target = "--cluster-id", self.own.clusters["source"]

    def add_hsm(self):
        return self.own.lab_command("cloudhsmv2", "create-hsm", *self.target, "--availability-zone",
                                    "us-east-1a").answer["Hsm"]["HsmId"]

    def states(self):
        cluster, = self.own.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
        return {hsm["State"] for hsm in cluster["Hsms"]}

    def call(self, *words):
        return self.own.lab_command(*words).answer

    def hint(self, *words):
        result = self.own.run("localhsm", *words, env={"LOCALHSM_ERROR_DETAIL": "1"})
        self.assertNotEqual(0, result.status)
        return " ".join(result.stderr.split())

    def create_cluster(self, region):
        return self.call("cloudhsmv2", "create-cluster", "--region", region, "--hsm-type", "hsm2m.medium", "--mode",
                         "FIPS", "--subnet-ids", "subnet-0123abc" + region[-1])["Cluster"]["ClusterId"]

    def cluster_states(self, region, *options):
        clusters = self.call("cloudhsmv2", "describe-clusters", "--region", region, *options)["Clusters"]
        return {cluster["ClusterId"]: cluster["State"] for cluster in clusters}

    def key_state(self, key, region):
        return self.call("kms", "describe-key", "--region", region, "--key-id", key)["KeyMetadata"]["KeyState"]

    def test_a_describe_call_hastens_only_what_it_asks_about(self):
        self.own.lab_command("set", "lag", "realistic")  # The operations then don't end by themselves.
        hsm, near, far = self.add_hsm(), self.create_cluster("us-east-1"), self.create_cluster("us-west-2")
        self.own.lab_command("set", "lag", "short")
        only_near = "--filters", f"clusterIds={near},states=UNINITIALIZED"
        self.assertEqual({near: "UNINITIALIZED"}, poll(lambda: self.cluster_states("us-east-1", *only_near))[-1])
        poll(lambda: self.call("cloudhsmv2", "describe-backups"))
        poll(lambda: self.call("kms", "describe-custom-key-stores"))
        self.assertEqual({far: "CREATE_IN_PROGRESS"}, self.cluster_states("us-west-2"))
        hsms = self.call("cloudhsmv2", "describe-clusters", "--query", "Clusters[].Hsms[]")
        self.assertEqual(["CREATE_IN_PROGRESS"], [each["State"] for each in hsms if each["HsmId"] == hsm])

    def test_a_backups_copy_needs_polls_in_its_own_region(self):
        def states(region):
            return self.call("cloudhsmv2", "describe-backups", "--region", region, "--query", "Backups[].BackupState")

        self.call("cloudhsmv2", "copy-backup-to-region", "--backup-id", self.own.newest_backup(),
                  "--destination-region", "us-west-2")
        poll(lambda: (states("us-east-1"), self.cluster_states("us-west-2")))
        self.assertEqual([["CREATE_IN_PROGRESS"]] * 2 + [["READY"]], poll(lambda: states("us-west-2")))

    def test_a_replica_needs_its_own_polls_but_a_new_primary_region_is_one_operation(self):
        key = self.call("kms", "create-key", "--multi-region")["KeyMetadata"]["KeyId"]
        self.call("kms", "replicate-key", "--key-id", key, "--replica-region", "us-west-2")
        poll(lambda: self.key_state(key, "us-east-1"))
        states = poll(lambda: self.key_state(key, "us-west-2"))
        self.assertEqual(("Creating", "Enabled"), (states[0], states[-1]))
        self.own.lab_command("kms", "update-primary-region", "--key-id", key, "--primary-region", "us-west-2")
        poll(lambda: self.key_state(key, "us-west-2"))
        self.assertEqual("Enabled", self.key_state(key, "us-east-1"))

    def test_an_early_request_names_only_the_operation_that_was_in_the_way(self):
        self.add_hsm()
        cluster = self.create_cluster("us-east-1")
        early = "cloudhsmv2", "create-hsm", "--cluster-id", cluster, "--availability-zone", "us-east-1a"
        hint = self.hint(*early)
        self.assertRegex(hint, f"{cluster} is still being created.* wait, repeat describe-clusters.*"
                               "'localhsm set lag none'")
        self.assertEqual((1, 1), (hint.count("is still"), hint.count("wait")))
        under_run = " ".join(self.own.run("localhsm", "run", "--network", "--", "localhsm", *early).stderr.split())
        self.assertIn(f"{cluster} is still being created", under_run)
        self.assertNotIn("set lag", under_run)

    def test_the_hint_names_a_deleted_hsm_or_its_backup_as_the_request_requires(self):
        self.own.lab_command("set", "lag", "realistic")
        for hsm in self.call("cloudhsmv2", "describe-clusters", "--query", "Clusters[].Hsms[].HsmId"):
            self.call("cloudhsmv2", "delete-hsm", *self.target, "--hsm-id", hsm)
        self.assertIn(f"HSM {hsm} is still being deleted", self.hint("cloudhsmv2", "delete-cluster", *self.target))
        backup = self.own.newest_backup()
        self.assertIn(f"Backup {backup} is still being created. To wait, repeat describe-backups",
                      self.hint("cloudhsmv2", "delete-backup", "--backup-id", backup))

    def test_an_unrelated_error_gets_no_advice_to_wait(self):
        self.own.lab_command("set", "lag", "realistic")
        self.add_hsm()
        self.create_cluster("us-east-1")
        for words in (("cloudhsmv2", "create-hsm", *self.target, "--availability-zone", "us-east-1f"),
                      ("cloudhsmv2", "delete-cluster", *self.target),
                      ("cloudhsmv2", "delete-cluster", "--cluster-id", "cluster-22222222222"),
                      ("cloudhsmv2", "modify-cluster", *self.target, "--hsm-type", "hsm1.medium"),
                      ("cloudhsmv2", "modify-cluster", *self.target, "--hsm-type", "hsm2m.medium"),
                      ("cloudhsmv2", "modify-cluster", *self.target, "--hsm-type", "hsm9.medium"),
                      ("kms", "disable-key", "--key-id", "1234abcd-12ab-34cd-56ef-1234567890ab")):
            self.assertNotRegex(self.hint(*words), "wait|is still", words)

    def test_an_early_request_to_cloudhsm_classic_says_how_to_wait(self):
        self.own.lab_command("set", "lag", "realistic")
        arn = self.own.lab_command("cloudhsm", "create-hsm", "--subnet-id", "subnet-0000001b", "--ssh-key",
                                   "ssh-rsa AAAA", "--iam-role-arn", "arn:aws:iam::111122223333:role/cloudhsm",
                                   "--subscription-type", "PRODUCTION").answer["HsmArn"]
        early = self.own.run("localhsm", "cloudhsm", "delete-hsm", "--hsm-arn", arn, env={"LOCALHSM_ERROR_DETAIL": "1"})
        self.assertRegex(" ".join(early.stderr.split()), "is PENDING.*Repeat describe-hsm")

    def test_turning_the_lag_off_finishes_operations_and_rotations(self):
        self.add_hsm()
        key = "--key-id", self.own.lab_command("kms", "create-key").answer["KeyMetadata"]["KeyId"]
        self.own.lab_command("kms", "rotate-key-on-demand", *key)
        self.assertEqual({"ACTIVE", "CREATE_IN_PROGRESS"}, self.states())
        self.assertEqual([], self.own.lab_command("kms", "list-key-rotations", *key).answer["Rotations"])
        self.own.lab_command("set", "lag", "none")
        self.assertEqual({"ACTIVE"}, self.states())
        self.assertEqual(1, len(self.own.lab_command("kms", "list-key-rotations", *key).answer["Rotations"]))


class FailedCreationTest(ClusterCase):
    recipe = "hsm2m"

    def test_a_tampered_new_hsm_stays_degraded_until_it_is_deleted(self):
        for lag in "realistic", "short":  # Only with short lag does the new HSM have its contents at once.
            with self.subTest(lag=lag):
                self.estate.lab_command("set", "lag", lag)
                hsm = self.add_hsm()["HsmId"]
                self.estate.lab_command("fault", "set", "--kind", "tamper", "--hsm-id", hsm)
                self.pass_time("2h")
                self.assertEqual(("DEGRADED", "DEGRADED"), (self.hsm_state(hsm), self.cluster_state()))
                self.estate.ask("key", "list", as_user=ALICE)
                findings = self.estate.run("localhsm", "check").data["findings"]
                repair, = {each["command"] for each in findings if each["rule"] in ("hsm-fault", "degraded")}
                self.estate.shell(repair)
                self.pass_time("2m")
                self.assertEqual((None, "ACTIVE"), (self.hsm_state(hsm), self.cluster_state()))


class MigrationTest(ClusterCase):
    recipe = "hsm1"

    def test_a_change_of_hsm_type_is_one_operation(self):
        for hsm_type, state in ("hsm2m.medium", "MODIFY_IN_PROGRESS"), ("hsm1.medium", "ROLLBACK_IN_PROGRESS"):
            self.call("ModifyCluster", service="cloudhsmv2", ClusterId=self.cluster, HsmType=hsm_type)
            self.assertEqual([state] * 2 + ["ACTIVE"], poll(self.cluster_state))
            self.assertEqual((hsm_type, {"READY"}), (self.described()["HsmType"], self.backup_states()))


class HastyActivationTest(ClusterCase):
    recipe = "signed"

    def activate(self):
        self.estate.run("configure-cli", "-a", self.described()["Hsms"][0]["EniIp"], "--hsm-ca-cert",
                        self.estate.path("customerCA.crt"), check=True)
        return self.estate.cli("cluster", "activate", "--password", PASSWORD)

    def test_the_cluster_can_still_become_active(self):
        self.control.initialize_cluster(ClusterId=self.cluster, SignedCert=self.estate.read("cluster.crt").decode(),
                                        TrustAnchor=self.estate.read("customerCA.crt").decode())
        self.assertIn("HSM is disconnected", self.activate().stderr)
        self.pass_time("1m")
        self.assertEqual(0, self.activate().status)
        # The only HSM is deleted before the activation has finished, and so before the first backup.
        self.control.delete_hsm(ClusterId=self.cluster, HsmId=self.described()["Hsms"][0]["HsmId"])
        self.pass_time("1m")
        self.assertEqual("INITIALIZED", self.cluster_state())
        self.add_hsm()
        self.pass_time("1m")
        self.assertEqual(0, self.activate().status)
        self.assertEqual(["INITIALIZED"] * 2 + ["ACTIVE"], poll(self.cluster_state))


class KeyStoreStatesTest(KeyStoreCase):
    def setUp(self):
        super().setUp()
        self.estate.lab_command("set", "lag", "realistic")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")

    def store_state(self):
        return self.kms.describe_custom_key_stores()["CustomKeyStores"][0]["ConnectionState"]

    def assert_unusable(self, state, **store):
        self.refused(STORE_STATE, "", self.kms.create_key, Origin="AWS_CLOUDHSM", **store)
        self.refused(STORE_STATE, "", self.kms.generate_random, NumberOfBytes=1, **store)
        self.refused(STORE_STATE, state, self.kms.update_custom_key_store, KeyStorePassword=KMS_PASSWORD, **store)
        self.refused(STORE_STATE, state, self.kms.delete_custom_key_store, **store)

    def test_connecting_and_disconnecting(self):
        store = self.make_store()
        self.assertEqual([("CONNECTING", None)] * 2, [self.connect(store), self.connect(store)])
        self.assert_unusable("CONNECTING", CustomKeyStoreId=store)
        self.pass_time("5m")
        key, _ = self.make_key(store)
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.assert_unusable("DISCONNECTING", CustomKeyStoreId=store)
        for call in self.kms.connect_custom_key_store, self.kms.disconnect_custom_key_store:
            self.refused(STORE_STATE, "DISCONNECTING", call, CustomKeyStoreId=store)
        self.assertEqual("Unavailable", self.state(key))
        self.estate.lab_command("set", "lag", "short")
        self.assertEqual("DISCONNECTED", poll(self.store_state)[-1])

    def test_polling_a_key_finishes_the_connection_of_its_key_store(self):
        store = self.make_store()
        self.connect(store)
        self.pass_time("5m")
        key, _ = self.make_key(store)
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.pass_time("1m")
        self.connect(store)
        self.estate.lab_command("set", "lag", "short")
        self.assertEqual(["Unavailable"] * 2 + ["Enabled"], poll(lambda: self.state(key)))

    def test_a_failure_shows_only_after_connecting(self):
        store = self.make_store(password="Wrong-passw0rd")
        self.assertEqual(("CONNECTING", None), self.connect(store))
        self.pass_time("5m")
        self.assertEqual("FAILED", self.store_state())

    def test_apply_does_not_wait_for_a_connection(self):
        store = self.make_store()
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", self.cluster,
                                "--tag-list", "Key=Name,Value=source")
        for connected, state in (False, "DISCONNECTED"), (True, "CONNECTED"):
            self.assertEqual(("CONNECTING", None), self.connect(store))
            self.estate.write("estate.json", json.dumps({
                "clusters": [{"name": "source", "admin-password": PASSWORD}],
                "kms": {"key-stores": [
                    {"name": "store", "cluster": "source", "password": KMS_PASSWORD, "connected": connected}]}}))
            self.estate.lab_command("apply", "estate.json")
            self.assertEqual(state, self.store_state())

    def test_a_disconnection_cancels_a_connection(self):
        store = self.make_store()
        self.connect(store)
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.pass_time("1m")
        self.assertEqual("DISCONNECTED", self.store_state())
        self.assertEqual(("CONNECTING", None), self.connect(store))
        self.pass_time("5m")
        self.assertEqual("CONNECTED", self.store_state())


class StrictOrderTest(EndpointTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate.lab_command("set", "strict", "on")

    def listed(self, operation, member, field, **request):
        pages = self.kms.get_paginator(operation).paginate(**request, PaginationConfig={"PageSize": 4})
        return (item[field] for page in pages for item in page[member])

    def test_lists_are_sorted_across_pages(self):
        keys, names = [self.make()[0] for _ in range(9)], list("ihgfedcba")
        key, role = keys[0], "arn:aws:iam::111122223333:role/reader"
        grants = [self.kms.create_grant(KeyId=key, GranteePrincipal=role, Operations=["Decrypt"])["GrantId"]
                  for _ in names]
        for name in names:
            self.kms.create_alias(AliasName="alias/" + name, TargetKeyId=key)
            self.kms.tag_resource(KeyId=key, Tags=[{"TagKey": name, "TagValue": ""}])
        self.assertEqual(sorted(keys), [each for each in self.listed("list_keys", "Keys", "KeyId") if each in keys])
        self.assertEqual(sorted(grants), list(self.listed("list_grants", "Grants", "GrantId", KeyId=key)))
        self.assertEqual(sorted(names), list(self.listed("list_resource_tags", "Tags", "TagKey", KeyId=key)))
        aliases = list(self.listed("list_aliases", "Aliases", "AliasName"))
        self.assertEqual(sorted({*aliases, "alias/aws/s3", *("alias/" + name for name in names)}), aliases)
        deleted = []
        for alias in self.listed("list_aliases", "Aliases", "AliasName", KeyId=key):
            self.kms.delete_alias(AliasName=alias)
            deleted.append(alias.removeprefix("alias/"))
        self.assertEqual(sorted(names), deleted)
        self.refused("InvalidMarkerException", "", self.kms.list_keys, Marker="nonsense")

    def test_a_filtered_list_continues_past_grants_that_do_not_match(self):
        key, other_key, role = self.make()[0], self.make()[0], "arn:aws:iam::111122223333:role/"

        def grant(key_id, name):
            return self.kms.create_grant(KeyId=key_id, GranteePrincipal=role + name, Operations=["Decrypt"])["GrantId"]

        wanted = [grant(key, "wanted") for _ in range(9)]
        for _ in range(12):
            grant(key, "other")
            grant(other_key, "wanted")
        listed = self.listed("list_grants", "Grants", "GrantId", KeyId=key, GranteePrincipal=role + "wanted")
        self.assertEqual(sorted(wanted), list(listed))

    def test_principals_go_through_every_order(self):
        principals = ["arn:aws:iam::111122223333:" + name for name in ("role/b", "root", "role/a", "role/c")]
        key, _ = self.make(Policy=json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Principal": {"AWS": principals}, "Action": "kms:*", "Resource": "*"}]}))
        policies = [json.loads(self.kms.get_key_policy(KeyId=key, PolicyName="default")["Policy"]) for _ in range(24)]
        orders = [tuple(policy["Statement"][0]["Principal"]["AWS"]) for policy in policies]
        self.assertEqual((24, tuple(principals)), (len(set(orders)), orders[-1]))


class EventualConsistencyTest(EndpointTest):
    variables = {"LOCALHSM_GUESS": "KMS_CONSISTENCY"}

    def test_requests_miss_only_a_key_that_the_script_has_just_created(self):
        self.estate.write("estate.json", json.dumps({"kms": {"keys": [{"aliases": ["alias/declared"]}]}}))
        self.estate.lab_command("apply", "estate.json", env=self.variables)
        self.assertEqual("Enabled", self.state("alias/declared"))
        key, arn = self.make()
        self.refused("NotFoundException", arn, self.kms.encrypt, KeyId=key, Plaintext=b"a")
        self.pass_time("5s")
        self.kms.encrypt(KeyId=key, Plaintext=b"a")


if __name__ == "__main__":
    unittest.main(verbosity=2)
