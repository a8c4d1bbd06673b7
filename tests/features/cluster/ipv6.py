#!/usr/bin/env python3
"""Tests that a client can reach an HSM by IPv6 address only if the cluster's network type is DUALSTACK."""

import ipaddress

import lab
from lab import LabTest


class Ipv6Test(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("signed")
        self.cluster = self.estate.clusters["source"]

    def api(self, *words):
        return self.estate.run("localhsm", "cloudhsmv2", *words, check=True).answer

    def initialize(self, cluster):
        self.api("initialize-cluster", "--cluster-id", cluster, "--signed-cert", "file://cluster.crt",
                 "--trust-anchor", "file://customerCA.crt")

    def connects(self, address):
        self.estate.run("configure-cli", "-a", address, "--hsm-ca-cert", "customerCA.crt", check=True)
        return self.estate.cli("user", "list").status == 0

    def test_dual_stack_cluster_accepts_every_ipv6_notation(self):
        cluster = self.api("create-cluster", "--hsm-type", "hsm2m.medium", "--mode", "FIPS", "--network-type",
                           "DUALSTACK", "--subnet-ids", "subnet-0000000000000001a")["Cluster"]["ClusterId"]
        self.api("create-hsm", "--cluster-id", cluster, "--availability-zone", "us-east-1a")
        hsm, = self.api("describe-clusters", "--filters", f"clusterIds={cluster}")["Clusters"][0]["Hsms"]
        self.estate.shell(f"""localhsm cloudhsmv2 describe-clusters --filters clusterIds={cluster} --output text \\
            --query 'Clusters[].Certificates.ClusterCsr' |
            openssl x509 -req -CA customerCA.crt -CAkey customerCA.key -out cluster.crt""")
        self.initialize(cluster)
        address = ipaddress.IPv6Address(hsm["EniIpV6"])
        self.assertFalse(self.connects(str(address + 1)))
        for spelling in (hsm["EniIpV6"], address.exploded.upper(), "::ffff:" + hsm["EniIp"], address.compressed):
            self.assertTrue(self.connects(spelling), spelling)
        self.estate.run("configure-cli", "add-cluster", "--cluster-id", self.cluster, check=True)
        self.assertEqual(cluster, self.estate.config()["clusters"][0]["cluster"]["cluster_id"])

    def test_ipv4_cluster_is_unreachable_over_ipv6(self):
        self.initialize(self.cluster)
        address = self.api("describe-clusters")["Clusters"][0]["Hsms"][0]["EniIp"]
        self.assertTrue(self.connects(address))
        self.assertFalse(self.connects("2600:1f00:{1:x}:{2:x}::{3:x}".format(*ipaddress.IPv4Address(address).packed)))


if __name__ == "__main__":
    lab.main()
