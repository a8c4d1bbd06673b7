#!/usr/bin/env python3
"""A cluster takes subnet ids that the user makes up, and each keeps its zone."""

import lab
from lab import LabTest

STANDARD_A = "subnet-0000000000000001a"
NEW = [f"subnet-0{digit * 16}" for digit in "7c3e91b"]


class SubnetTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.estate.lab_command("set", "quota-clusters", "--number", "9")

    def call(self, *words):
        return self.estate.run("localhsm", "cloudhsmv2", *words)

    def create(self, *words):
        return self.call("create-cluster", "--hsm-type", "hsm2m.medium", "--mode", "FIPS", "--subnet-ids", *words)

    def zones(self, *words):
        """The subnets of a new cluster, by the letters of their zones."""
        made = self.create(*words)
        self.assertEqual(made.status, 0, str(made))
        return {zone[-1]: subnet for zone, subnet in made.answer["Cluster"]["SubnetMapping"].items()}

    def assertInvalid(self, result, text):
        self.assertEqual(result.status, 254, str(result))
        self.assertIn("CloudHsmInvalidRequestException", result.stderr)
        self.assertIn(text, result.stderr)

    def test_new_ids_take_the_free_zones_and_keep_them(self):
        self.assertEqual(self.zones(NEW[0], "subnet-1234abcd"), {"a": NEW[0], "b": "subnet-1234abcd"})
        self.assertEqual(self.zones("subnet-1234abcd"), {"b": "subnet-1234abcd"})
        self.assertEqual(self.zones(NEW[1], "subnet-1234abcd", STANDARD_A),
                         {"a": STANDARD_A, "b": "subnet-1234abcd", "c": NEW[1]})
        self.assertIn({"subnet-id": NEW[1], "availability-zone": "us-east-1c"},
                      self.estate.lab_command("status").data["subnets"])

    def test_one_subnet_in_each_zone(self):
        self.assertInvalid(self.create(*NEW), "us-east-1 has 6 Availability Zones")
        self.assertInvalid(self.create(*NEW[:4], "--region", "eu-west-1"), "eu-west-1 has 3 Availability Zones")
        # The refused calls have placed nothing.
        self.assertEqual(self.zones(*NEW[1:]), dict(zip("abcdef", NEW[1:])))
        self.assertInvalid(self.create(STANDARD_A, NEW[1]), "are both in us-east-1a")
        self.assertInvalid(self.create(NEW[0], NEW[0]), "given twice")

    def test_each_length_of_the_api_model(self):
        self.assertEqual(self.zones("subnet-0123456789"), {"a": "subnet-0123456789"})

    def test_ids_that_are_no_subnets_here(self):
        self.zones(NEW[0])
        self.assertInvalid(self.create(NEW[0], "--region", "eu-west-1"), "does not exist")
        # The standard subnet of a region that nobody has used yet.
        self.assertInvalid(self.create("subnet-0000000000000031a"), "does not exist")
        self.assertInvalid(self.create("subnet-private1"), "subnetIds")

    def test_hsms_and_backups(self):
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

    def test_up_keeps_to_the_standard_subnets(self):
        self.zones(*NEW[:4])
        hsms = self.estate.up("second", "--hsms", "3")["hsms"]
        self.assertEqual(sorted(hsm["availability-zone"][-1] for hsm in hsms), list("abc"))


if __name__ == "__main__":
    lab.main()
