#!/usr/bin/env python3
"""Tests in which Region 'localhsm apply' creates an estate file's resources."""

import json
import re

import lab
import recipes
from lab import PASSWORD, LabTest

BLUE = {"name": "blue", "admin-password": PASSWORD}
NETWORK = {"vpc-id": "vpc-0a1b2c3d", "subnets": [
    {"subnet-id": f"subnet-0123abc{zone}", "availability-zone": f"eu-west-1{zone}"} for zone in "ab"]}


class RegionsTest(LabTest):
    def setUp(self):
        self.estate = lab.Estate(self.lab, self.id())
        recipes.fast(self.estate)

    def apply(self, document, check=True, **env):
        return self.estate.run("localhsm", "apply", "-", stdin=json.dumps(document), env=env, check=check)

    def clusters(self, region):
        return self.estate.lab_command("cloudhsmv2", "describe-clusters", "--region", region).answer["Clusters"]

    def test_field_applies_to_every_resource(self):
        document = {
            "region": "eu-west-1", "networks": [NETWORK],
            "clusters": [BLUE, {**BLUE, "name": "green", "source": "blue"}],
            "kms": {"key-stores": [{"name": "store", "cluster": "blue", "password": "kmsPassw0rd"}],
                    "keys": [{"aliases": ["alias/plain"]}, {"aliases": ["alias/stored"], "key-store": "store"},
                             {"aliases": ["alias/abroad"], "region": "us-east-1"}]}}
        done = self.apply(document, AWS_REGION="us-west-2")
        self.assertIn("in Region eu-west-1, but your AWS settings select us-west-2", done.stderr)
        self.assertEqual(["eu-west-1", "eu-west-1", "us-east-1"],
                         [key["arn"].split(":")[3] for key in done.data["kms"]["keys"]])
        self.assertEqual([NETWORK["vpc-id"]] * 2, [cluster["VpcId"] for cluster in self.clusters("eu-west-1")])
        again = self.apply(document, AWS_REGION="eu-west-1")
        self.assertEqual((0, 0, ""), (again.data["created"], again.data["changed"], again.stderr))

    def test_default_ignores_the_users_region(self):
        done = self.apply({"clusters": [BLUE]}, AWS_REGION="eu-west-1")
        self.assertRegex(done.stderr, "in Region us-east-1, .* eu-west-1.* 'region' field")
        self.assertEqual(1, len(self.clusters("us-east-1")))
        self.assertEqual(1, self.apply({"clusters": [BLUE]}, AWS_PROFILE="missing").data["unchanged"])

    def test_unused_default_causes_no_warning(self):
        document = {"kms": {"keys": [{"aliases": ["alias/a"], "region": "eu-west-1"}]}}
        self.assertEqual("", self.apply(document, AWS_REGION="eu-west-1").stderr)

    def test_advice_for_networks_outside_the_default_region_moves_the_cluster(self):
        document = {"networks": [NETWORK], "clusters": [BLUE]}
        done = self.apply(document)
        self.assertEqual(1, len(self.clusters("us-east-1")))
        field = re.search(r'add\s+("region":\s+"\S+")', done.stderr)[1]
        self.estate.lab_command("down", "--yes")
        document.update(json.loads(f"{{{field}}}"))
        self.assertEqual("", self.apply(document, AWS_REGION="eu-west-1").stderr)
        self.assertEqual([NETWORK["vpc-id"]], [cluster["VpcId"] for cluster in self.clusters("eu-west-1")])

    def test_one_network_in_the_default_region_causes_no_warning(self):
        near = {"vpc-id": "vpc-11112222",
                "subnets": [{"subnet-id": "subnet-11112222", "availability-zone": "us-east-1a"}]}
        self.assertEqual("", self.apply({"networks": [near, NETWORK]}).stderr)

    def test_cluster_in_another_region_is_not_duplicated_by_default(self):
        self.estate.lab_command("up", "--name", "blue", "--admin-password", PASSWORD, "--region", "eu-west-1")
        done = self.apply({"clusters": [BLUE]}, check=False, AWS_REGION="eu-west-1")
        self.assertEqual((1, []), (done.status, self.clusters("us-east-1")))
        self.assertIn('add "region": "eu-west-1"', done.data)
        self.assertEqual(1, self.apply({"region": "eu-west-1", "clusters": [BLUE]}).data["unchanged"])
        self.assertEqual(1, self.apply({"region": "us-east-1", "clusters": [BLUE]}).data["created"])
        self.assertEqual(1, self.apply({"clusters": [BLUE]}).data["unchanged"])

    def test_wrong_region_is_rejected(self):
        for region, message in (("moon", "region: there is no Region 'moon'"),
                                ("us-west-2", "networks: none of the networks is in the file's Region")):
            done = self.apply({"region": region, "networks": [NETWORK], "clusters": [BLUE]}, check=False)
            self.assertEqual(1, done.status)
            self.assertIn(message, done.data)


if __name__ == "__main__":
    lab.main()
