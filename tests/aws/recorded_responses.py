#!/usr/bin/python3
"""Compares the fields of cloudhsmv2 responses with those in public recordings of AWS.

AWS added some fields, such as Mode and NetworkType, after the older recordings were made. Every row includes them.
"""

import pathlib
import unittest

from endpoint_case import EndpointTest

# These sources are on GitHub.
CUSTODIAN = "cloud-custodian/cloud-custodian, tests/data/placebo/"
PIGGYCLI = "altmirai/piggycli, tests/data/responses.py (2021)"
SETUP_GUIDE = "qinjie/cloudhsm-to-kms-keys-migration, docs (2025)"
UTILS = "spitchfork/py-aws-cloudhsm-utils, api_responses/cloudhsm/"

CLUSTER = {"BackupPolicy", "BackupRetentionPolicy", "Certificates", "ClusterId", "CreateTimestamp", "HsmType", "Hsms",
           "Mode", "NetworkType", "State", "SubnetMapping", "VpcId"}
DESCRIBED_CLUSTER = CLUSTER | {"SecurityGroup", "TagList"}
HSM = {"AvailabilityZone", "ClusterId", "HsmId", "HsmType", "State", "SubnetId"}
BACKUP = {"BackupArn", "BackupId", "BackupState", "ClusterId", "CreateTimestamp", "HsmType", "Mode", "NeverExpires",
          "TagList"}
FIRST_CERTIFICATES = {"ClusterCsr", "HsmCertificate", "AwsHardwareCertificate", "ManufacturerHardwareCertificate"}

RECORDED = {
    "CreateCluster": (CLUSTER, SETUP_GUIDE),
    "cluster without HSMs": (DESCRIBED_CLUSTER, CUSTODIAN + "test_cloudhsm_subnet_delete (2022)"),
    "ListTags": ({"TagList"}, CUSTODIAN + "test_cloudhsm_tag (2022)"),
    "CreateHsm": (HSM, SETUP_GUIDE),
    "active HSM": (HSM | {"EniId", "EniIp"}, SETUP_GUIDE),
    "certificates of a new cluster": (FIRST_CERTIFICATES, UTILS + "describe_cluster_posthsm.json (2022)"),
    "InitializeCluster": ({"State", "StateMessage"}, SETUP_GUIDE),
    "DeleteHsm": ({"HsmId"}, PIGGYCLI),
    "DeleteCluster": (CLUSTER | {"SecurityGroup", "StateMessage"}, CUSTODIAN + "test_cloudhsm_subnet_delete (2022)"),
    "deleted cluster": (DESCRIBED_CLUSTER, CUSTODIAN + "test_cloudhsm_subnet_delete (2022)"),
    "certificates of an active cluster": ({"ClusterCertificate"}, CUSTODIAN + "test_cloudhsm (2018)"),
    "ready backup": (BACKUP, CUSTODIAN + "test_cloudhsm_backup_mark_for_op (2024)"),
    "GetResourcePolicy": ({"Policy"}, CUSTODIAN + "test_cloudhsm_backup_statement (2024)"),
    "backup pending deletion": (BACKUP | {"DeleteTimestamp"}, CUSTODIAN + "test_cloudhsm_backup_mark_for_op (2024)"),
}

SIGN_CSR = """set -e
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key -subj /CN=ca -out ca.crt 2>&1
openssl x509 -req -in cluster.csr -CA ca.crt -CAkey ca.key -out cluster.crt 2>&1
"""


class RecordedResponsesTest(EndpointTest):
    recipe = "hsm2m"

    def api(self, operation, **members):
        return self.call(operation, service="cloudhsmv2", **members)

    def describe(self, cluster_id):
        return self.api("DescribeClusters", Filters={"clusterIds": [cluster_id]})["Clusters"][0]

    def cluster_responses(self):
        """Creates and deletes a cluster, and yields the name and response of each step."""
        created = self.api("CreateCluster", HsmType="hsm2m.medium", Mode="FIPS", SubnetIds=["subnet-0000000000000001a"],
                           TagList=[{"Key": "Team", "Value": "payments"}])["Cluster"]
        cluster_id = created["ClusterId"]
        yield "CreateCluster", created
        yield "cluster without HSMs", self.describe(cluster_id)
        yield "ListTags", self.api("ListTags", ResourceId=cluster_id)
        yield "CreateHsm", self.api("CreateHsm", ClusterId=cluster_id, AvailabilityZone="us-east-1a")["Hsm"]
        cluster = self.describe(cluster_id)
        yield "active HSM", cluster["Hsms"][0]
        yield "certificates of a new cluster", cluster["Certificates"]
        work = pathlib.Path(self.estate.work)
        (work / "cluster.csr").write_text(cluster["Certificates"]["ClusterCsr"])
        self.assertRegex(self.estate.shell(SIGN_CSR).stdout, "O ?= ?Marvell, OU ?= ?LS2", SETUP_GUIDE)
        yield "InitializeCluster", self.api("InitializeCluster", ClusterId=cluster_id,
                                            SignedCert=(work / "cluster.crt").read_text(),
                                            TrustAnchor=(work / "ca.crt").read_text())
        yield "DeleteHsm", self.api("DeleteHsm", ClusterId=cluster_id, HsmId=cluster["Hsms"][0]["HsmId"])
        yield "DeleteCluster", self.api("DeleteCluster", ClusterId=cluster_id)["Cluster"]
        yield "deleted cluster", self.describe(cluster_id)
        yield "certificates of an active cluster", self.describe(self.estate.clusters["source"])["Certificates"]

    def backup_responses(self):
        backup = self.api("DescribeBackups", Filters={"states": ["READY"]})["Backups"][0]
        yield "ready backup", backup
        policy = self.api("GetResourcePolicy", ResourceArn=backup["BackupArn"])
        self.assertEqual("{}", policy["Policy"])
        yield "GetResourcePolicy", policy
        self.api("DeleteBackup", BackupId=backup["BackupId"])
        pending, = self.api("DescribeBackups", Filters={"states": ["PENDING_DELETION"]})["Backups"]
        yield "backup pending deletion", pending
        self.api("RestoreBackup", BackupId=backup["BackupId"])

    def test_responses_have_the_recorded_fields(self):
        responses = dict([*self.cluster_responses(), *self.backup_responses()])
        for name, (fields, source) in RECORDED.items():
            with self.subTest(name):
                self.assertEqual(fields, set(responses[name]), source)

    def test_a_requested_address_is_returned(self):
        """No recording covers this request. See the guess REQUESTED_ADDRESS."""
        hsm = self.api("CreateHsm", ClusterId=self.estate.clusters["source"], AvailabilityZone="us-east-1a",
                       IpAddress="10.0.1.77")["Hsm"]
        self.assertEqual((HSM | {"EniIp"}, "10.0.1.77"), (set(hsm), hsm["EniIp"]))


if __name__ == "__main__":
    unittest.main(verbosity=2)
