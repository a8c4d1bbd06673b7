#!/usr/bin/env python3
"""Tests that clusters accept made-up and declared subnet IDs, and that each subnet keeps its Availability Zone."""

import json

import lab
import lists
from lab import LabTest
from recipes import DECLARED_NETWORK, PASSWORD

STANDARD_A = "subnet-0000000000000001a"
NEW = [f"subnet-0{digit * 16}" for digit in "7c3e91b"]
VPC, OTHER_VPC, GROUP, OTHER_GROUP = "vpc-1a2b3c4d", "vpc-0123456789abcdef0", "sg-1a2b3c4d", "sg-0123456789abcdef0"


def network(vpc, zones, group=None):
    """Returns a network declaration for 'localhsm apply'. 'zones' maps subnet IDs to Availability Zones."""
    subnets = [{"subnet-id": subnet, "availability-zone": zone} for subnet, zone in zones.items()]
    return {"vpc-id": vpc, "subnets": subnets, **({"security-group": group} if group else {})}


class Subnets(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.estate.lab_command("set", "quota-clusters", "--number", "9")

    def call(self, *words):
        return self.estate.run("localhsm", "cloudhsmv2", *words)

    def create(self, *words):
        return self.call("create-cluster", "--hsm-type", "hsm2m.medium", "--mode", "FIPS", "--subnet-ids", *words)

    def zones(self, *words):
        """Creates a cluster, and returns its subnet IDs, keyed by the last letter of their Availability Zones."""
        made = self.create(*words)
        self.assertEqual(made.status, 0, str(made))
        return {zone[-1]: subnet for zone, subnet in made.answer["Cluster"]["SubnetMapping"].items()}

    def assertInvalid(self, result, text):
        self.assertEqual(result.status, 254, str(result))
        self.assertIn("CloudHsmInvalidRequestException", result.stderr)
        self.assertIn(text, result.stderr)

    def assertMissing(self, result, subnet):
        self.assertEqual(result.status, 254, str(result))
        self.assertIn("An error occurred (CloudHsmResourceNotFoundException) when calling the CreateCluster operation: "
                      f"The subnet ID '{subnet}' does not exist", result.stderr.splitlines())


class SubnetTest(Subnets):
    def test_new_subnets_are_permanently_assigned_to_unused_zones(self):
        self.assertEqual(self.zones(NEW[0], "subnet-1234abcd"), {"a": NEW[0], "b": "subnet-1234abcd"})
        self.assertEqual(self.zones("subnet-1234abcd"), {"b": "subnet-1234abcd"})
        self.assertEqual(self.zones(NEW[1], "subnet-1234abcd", STANDARD_A),
                         {"a": STANDARD_A, "b": "subnet-1234abcd", "c": NEW[1]})
        self.assertIn({"subnet-id": NEW[1], "availability-zone": "us-east-1c"},
                      self.estate.lab_command("status").data["subnets"])

    def test_one_subnet_in_each_zone(self):
        self.assertInvalid(self.create(*NEW), "us-east-1 has 6 Availability Zones")
        self.assertInvalid(self.create(*NEW[:4], "--region", "eu-west-1"), "eu-west-1 has 3 Availability Zones")
        # The rejected calls must not have assigned any subnet to a zone.
        self.assertEqual(self.zones(*NEW[1:]), dict(zip("abcdef", NEW[1:])))
        self.assertInvalid(self.create(STANDARD_A, NEW[1]), "are both in us-east-1a")

    def test_a_repeated_subnet_counts_once(self):
        self.assertEqual(self.zones(STANDARD_A, STANDARD_A), {"a": STANDARD_A})
        self.assertEqual(self.zones(*NEW[:2] * 5), {"a": NEW[0], "b": NEW[1]})
        # The API's limit of 10 subnets applies to the length of the list, including duplicates.
        self.assertInvalid(self.create(*[NEW[0]] * 11), "Member must have length less than or equal to 10")

    def test_subnet_id_with_ten_digits_is_accepted(self):
        self.assertEqual(self.zones("subnet-0123456789"), {"a": "subnet-0123456789"})

    def test_malformed_ids_and_subnets_of_other_regions_are_rejected(self):
        self.zones(NEW[0])
        self.assertMissing(self.create(NEW[0], "--region", "eu-west-1"), NEW[0])
        # This ID belongs to a built-in subnet of another Region, which hasn't been used yet.
        self.assertMissing(self.create("subnet-0000000000000031a"), "subnet-0000000000000031a")
        self.assertInvalid(self.create("subnet-private1"), "subnetIds")

    def test_restored_cluster_can_have_hsms_in_new_subnets(self):
        made = self.create(*NEW[:2], "--source-backup-id", self.estate.newest_backup()).answer["Cluster"]

        def add(zone, *words):
            return self.call("create-hsm", "--cluster-id", made["ClusterId"], "--availability-zone", zone, *words)

        self.assertEqual(add("us-east-1b").answer["Hsm"]["SubnetId"], NEW[1])
        self.assertEqual(add("us-east-1a", "--ip-address", "172.31.16.9").answer["Hsm"]["EniIp"], "172.31.16.9")
        self.assertInvalid(add("us-east-1a", "--ip-address", "172.31.16.9"), "already in use")
        self.assertInvalid(add("us-east-1a", "--ip-address", "224.0.0.9"), "range of subnet")
        self.assertInvalid(add("us-east-1c"), "no subnet in Availability Zone us-east-1c")
        self.estate.lab_command("join")
        self.assertEqual(len(self.estate.ask("cluster", "hsm-info", "--cluster-id", made["ClusterId"])["hsms"]), 2)

    def test_up_uses_the_built_in_subnets(self):
        self.zones(*NEW[:4])
        hsms = self.estate.up("second", "--hsms", "3")["hsms"]
        self.assertEqual(sorted(hsm["availability-zone"][-1] for hsm in hsms), list("abc"))


class DeclaredTest(Subnets):
    ZONES = {NEW[0]: "us-east-1f", NEW[1]: "us-east-1b", NEW[2]: "us-east-1b"}
    CHOSEN = {"us-east-1b": NEW[1], "us-east-1f": NEW[0]}

    def setUp(self):
        super().setUp()
        self.assertEqual(self.actions(network(VPC, self.ZONES, GROUP)), ["created"] * 4)

    def apply(self, *networks, **members):
        self.estate.write("networks.json", json.dumps({"networks": networks, **members}))
        return self.estate.run("localhsm", "apply", "networks.json")

    def actions(self, *networks):
        result = self.apply(*networks)
        self.assertEqual(result.status, 0, str(result))
        return [item["action"] for item in result.data["items"]]

    def place_of(self, cluster_id):
        cluster, = self.call("describe-clusters", "--filters", f"clusterIds={cluster_id}").answer["Clusters"]
        return cluster["VpcId"], cluster["SecurityGroup"], cluster["SubnetMapping"]

    def place_of_new(self, *subnets):
        return self.place_of(self.create(*subnets).answer["Cluster"]["ClusterId"])

    def test_new_clusters_use_the_declared_vpc_zones_and_security_group(self):
        self.estate.lab_command("set", "strict", "on")
        made = self.create(NEW[0], NEW[2]).answer["Cluster"]
        self.assertEqual(self.place_of(made["ClusterId"]), (VPC, GROUP, {"us-east-1b": NEW[2], "us-east-1f": NEW[0]}))
        hsm = self.call("create-hsm", "--cluster-id", made["ClusterId"], "--availability-zone", "us-east-1f")
        self.assertEqual(hsm.answer["Hsm"]["SubnetId"], NEW[0])
        up = self.estate.up("second")["cluster-id"]
        self.assertEqual(self.place_of(up), (VPC, GROUP, self.CHOSEN))
        found = self.call("describe-clusters", "--filters", f"vpcIds={VPC}", "--query", "Clusters[].ClusterId")
        self.assertEqual(found.answer, [made["ClusterId"], up])

    def test_twin_uses_declared_network_only_if_inventory_has_none(self):
        self.estate.lab_command("set", "strict", "on")
        for name, members, place in (
                ("cluster-bareaaaaaaa", {}, (VPC, GROUP, self.CHOSEN)),
                ("cluster-fullaaaaaaa", {"VpcId": OTHER_VPC, "SecurityGroup": OTHER_GROUP,
                                         "SubnetMapping": {"us-east-1a": NEW[3]}},
                 (OTHER_VPC, OTHER_GROUP, {"us-east-1a": NEW[3]}))):
            cluster = {"ClusterId": name, "State": "ACTIVE", "HsmType": "hsm2m.medium", "Mode": "FIPS", **members}
            lists.write(self.estate.path(name), {"clusters.json": {"Clusters": [cluster]}})
            self.estate.lab_command("twin", name, "--password", PASSWORD)
            self.assertEqual(self.place_of(name), place)

    def test_apply_is_idempotent_and_can_extend_a_network(self):
        first = self.create(NEW[0]).answer["Cluster"]["ClusterId"]
        self.assertEqual(self.actions(network(VPC, self.ZONES, GROUP)), ["unchanged"] * 4)
        self.assertEqual(self.actions(network(VPC, {NEW[3]: "us-east-1c"})), ["created"])
        self.assertEqual(self.place_of_new(NEW[3])[1], GROUP)
        self.assertEqual(self.actions(network(VPC, {NEW[3]: "us-east-1c"}, OTHER_GROUP)), ["unchanged", "changed"])
        self.assertEqual(self.place_of_new(NEW[0])[1], OTHER_GROUP)
        self.assertEqual(self.place_of(first)[1], GROUP)

    def test_strict_mode_rejects_undeclared_subnets_in_the_same_region(self):
        self.assertEqual(self.place_of_new(NEW[3], NEW[0])[:2], (VPC, GROUP))
        self.estate.lab_command("set", "strict", "on")
        for subnet in (STANDARD_A, NEW[3], NEW[4]):
            self.assertMissing(self.create(NEW[0], subnet), subnet)
        self.assertEqual(self.zones(NEW[4], "--region", "eu-west-1"), {"a": NEW[4]})
        self.assertEqual({each["subnet-id"]: each["availability-zone"]
                          for each in self.estate.lab_command("status").data["subnets"]}, self.ZONES)

    def test_a_cluster_has_one_vpc(self):
        self.actions(network(OTHER_VPC, {NEW[3]: "us-east-1a"}))
        self.assertInvalid(self.create(NEW[0], NEW[3]), "must be in the same VPC")
        self.assertInvalid(self.create(NEW[1], NEW[2]), "are both in us-east-1b")
        vpc, group, zones = self.place_of(self.estate.up("second")["cluster-id"])
        self.assertEqual((vpc, zones), (OTHER_VPC, {"us-east-1a": NEW[3]}))
        self.assertNotEqual(group, GROUP)
        # A declared cluster uses the VPC from the same file, and a migration plan uses the source cluster's VPC.
        made = self.apply(network(VPC, self.ZONES), clusters=[{"name": "third", "admin-password": PASSWORD}])
        third = made.data["clusters"][0]["cluster-id"]
        self.assertEqual(self.place_of(third), (VPC, GROUP, self.CHOSEN))
        self.assertEqual(self.planned(third), NEW[:2])

    def planned(self, source, *words):
        plan = self.estate.run("localhsm", "plan", "--source-cluster-id", source, "--to", "cluster",
                               "--mode", "NON_FIPS", "--output", "json", *words)
        return plan.data["destination"]["rehearsal-subnet-ids"]

    def test_plan_uses_the_declared_subnets_of_the_destination_region(self):
        source = self.call("describe-clusters").answer["Clusters"][0]["ClusterId"]
        self.assertEqual(self.planned(source), NEW[:2])
        self.actions(network(OTHER_VPC, {NEW[3]: "eu-west-1c"}))
        self.assertEqual(self.planned(source, "--region", "eu-west-1"), [NEW[3]])

    def test_conflicting_declaration_is_rejected_without_changes(self):
        self.zones(NEW[3])
        fresh = network("vpc-99999999", {NEW[6]: "us-east-1a"})
        for wrong, said in (
                (network(VPC, {NEW[0]: "us-east-1a"}),
                 f"subnets[0]: Subnet {NEW[0]} is already in Availability Zone us-east-1f"),
                (network(VPC, {NEW[3]: "us-east-1c"}),
                 f"subnets[0]: Subnet {NEW[3]} is already in Availability Zone us-east-1a"),
                (network(VPC, {"subnet-0000000000000091a": "us-east-1a"}),
                 "subnets[0]: Subnet subnet-0000000000000091a is already in Availability Zone eu-west-1a"),
                (network(OTHER_VPC, {NEW[0]: "us-east-1f"}), f"subnets[0]: Subnet {NEW[0]} is already in VPC {VPC}"),
                (network(VPC, {NEW[4]: "eu-west-1a"}), f"subnets[0]: VPC {VPC} is in Region us-east-1"),
                (network(OTHER_VPC, {NEW[4]: "us-east-1a"}, GROUP),
                 f"security-group: Security group {GROUP} already belongs to VPC {VPC}")):
            self.assertIn(f"networks.json: line 1, networks[1].{said}", self.apply(fresh, wrong).data)
        store = {"key-stores": [{"name": "store", "cluster": "one", "password": "kmsPassw0rd"}]}
        refused = self.apply(fresh, clusters=[{"name": "one", "admin-password": PASSWORD}], kms=store)
        self.assertIn("kms.key-stores[0].cluster: a key store needs HSMs in 2 Availability Zones", refused.data)
        self.assertEqual(self.actions(fresh), ["created"])

    def test_snapshot_keeps_declared_networks(self):
        self.estate.lab_command("snapshot", "save", "lab.snapshot")
        snapshot, self.estate = self.estate.path("lab.snapshot"), self.lab.estate("none")
        self.estate.lab_command("snapshot", "load", "--replace", snapshot)
        self.assertEqual(self.place_of_new(NEW[0]), (VPC, GROUP, {"us-east-1f": NEW[0]}))

    def test_example_network_file_can_be_applied(self):
        cluster = self.estate.lab_command("apply", DECLARED_NETWORK).data["clusters"][0]["cluster-id"]
        self.assertEqual(self.place_of(cluster)[:2], ("vpc-0a1b2c3d4e5f60718", "sg-0f1e2d3c4b5a69788"))


if __name__ == "__main__":
    lab.main()
