#!/usr/bin/python3
"""Tests the CloudHSM Classic API of 'localhsm serve', using boto3 as the client."""

import itertools
import re
import unittest

from endpoint_case import EndpointTest

INVALID, STATE = "InvalidRequestException", "CloudHsmServiceException"
ORDER = {"SubnetId": "subnet-0000001b", "SshKey": "ssh-rsa AAAA me@host", "SubscriptionType": "PRODUCTION",
         "IamRoleArn": "arn:aws:iam::111122223333:role/hsm"}


class ClassicTest(EndpointTest):
    recipe = "classic"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.api = cls.client("cloudhsm")
        cls.hsms = cls.api.list_hsms()["HsmList"]

    def status(self, arn):
        return self.api.describe_hsm(HsmArn=arn)["Status"]

    def test_parameters_and_patterns_match_the_botocore_model(self):
        model = self.api.meta.service_model
        self.assertEqual(20, len(model.operation_names))
        for method, name in self.api.meta.method_to_api_mapping.items():
            with self.subTest(name):
                shape, command = model.operation_model(name).input_shape, method.replace("_", "-")
                form = self.estate.lab_command("cloudhsm", command, "--generate-cli-skeleton").answer
                self.assertEqual(list(shape.members), list(form))
                bare = self.estate.run("localhsm", "cloudhsm", command).stderr.partition("required:")[2]
                self.assertEqual(len(shape.required_members), len(re.findall(" --", bare.split("\n")[0])))
                bad = {key: [] if member.type_name == "list" else "?" * member.metadata.get("min", 1)
                       for key, member in shape.members.items()}
                for member in shape.members.values():
                    if "pattern" in member.metadata:
                        self.refused("ValidationException", member.metadata["pattern"],
                                     getattr(self.api, method), **bad)

    def test_state_transitions_follow_the_simulated_clock(self):
        self.estate.lab_command("set", "lag", "realistic")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        arn = self.api.create_hsm(**ORDER, ClientToken="once")["HsmArn"]
        self.assertEqual(arn, self.api.create_hsm(**ORDER, ClientToken="once")["HsmArn"])
        self.pass_time("10m")
        self.refused(STATE, "PENDING", self.api.delete_hsm, HsmArn=arn)
        self.pass_time("5m")
        self.api.modify_hsm(HsmArn=arn, EniIp="172.16.0.9")
        self.assertEqual("UPDATING", self.status(arn))
        self.pass_time("15m")
        self.estate.run("lunash", "hsm", "show", env={"LOCALHSM_LUNA": "172.16.0.9"}, check=True)
        self.api.delete_hsm(HsmArn=arn)
        self.assertEqual("TERMINATING", self.status(arn))
        self.pass_time("2m")
        self.refused(STATE, "TERMINATED", self.api.modify_hsm, HsmArn=arn)
        self.assertEqual(self.hsms, self.api.list_hsms()["HsmList"])

    def test_rejected_requests_do_not_change_the_hsm(self):
        arn, other = self.hsms[0], self.api.describe_hsm(HsmSerialNumber="150002")
        before = self.api.describe_hsm(HsmArn=arn)
        self.refused(STATE, "not zeroized", self.api.delete_hsm, HsmArn=arn)
        self.refused(INVALID, "in use", self.api.modify_hsm, HsmArn=arn, EniIp=other["EniIp"])
        self.refused(INVALID, "not a valid", self.api.modify_hsm, HsmArn=arn, SyslogIp="1.2.3.999")
        self.refused(INVALID, "must be in us-east-1a", self.api.modify_hsm, HsmArn=arn, SubnetId="subnet-0000001c")
        self.refused(INVALID, "Either", self.api.describe_hsm)
        self.refused(INVALID, "No HSM", self.api.describe_hsm, HsmArn=arn, HsmSerialNumber="150002")
        self.assertEqual({**before, "ResponseMetadata": 0},
                         {**self.api.describe_hsm(HsmArn=arn), "ResponseMetadata": 0})

    def test_regions(self):
        far = self.client("cloudhsm", "eu-west-1")
        self.assertEqual([], far.list_hsms()["HsmList"])
        self.assertIn("eu-west-1c", far.list_available_zones()["AZList"])
        self.refused(INVALID, "does not exist", far.describe_hsm, HsmArn=self.hsms[0])
        self.refused(INVALID, "none of your HSMs", far.modify_hapg, HapgArn=far.create_hapg(Label="far")["HapgArn"],
                     PartitionSerialList=["150001001"])
        self.refused("UnrecognizedClientException", "", self.client("cloudhsm", "eu-north-1").list_hsms)

    def test_ha_partition_groups_and_get_config(self):
        arn, members = self.api.create_hapg(Label="a")["HapgArn"], ["150001001", "150002001"]
        self.api.modify_hapg(HapgArn=arn, Label="b", PartitionSerialList=members)
        for text, serials in (("at most 16", members * 9), ("only one", members * 2), ("none of", ["999999"])):
            self.refused(INVALID, text, self.api.modify_hapg, HapgArn=arn, Label="c", PartitionSerialList=serials)
        group = self.api.describe_hapg(HapgArn=arn)
        self.assertEqual(("b", members, "READY"), (group["Label"], group["PartitionSerialList"], group["State"]))
        config = self.api.get_config(ClientArn=self.api.list_luna_clients()["ClientList"][0], ClientVersion="5.3",
                                     HapgList=self.api.list_hapgs()["HapgList"])
        self.assertIn("Members = 150001001,150002001;", config["ConfigFile"])
        self.assertEqual((2, 2), (config["ConfigFile"].count("ServerName"), config["ConfigCred"].count("BEGIN CERT")))
        self.api.delete_hapg(HapgArn=arn)
        self.assertNotIn(arn, self.api.list_hapgs()["HapgList"])

    def test_clients(self):
        pem, taken, key = (self.estate.shell(f"cat {name}").stdout for name in ("app.pem", "localhost.pem", "app.key"))
        arn = self.api.create_luna_client(Certificate=pem)["ClientArn"]
        md5 = self.estate.shell("openssl x509 -in app.pem -noout -md5 -fingerprint").stdout.split("=")[1].strip()
        client = self.api.describe_luna_client(CertificateFingerprint=md5.lower())
        self.assertEqual((arn, "app", pem), (client["ClientArn"], client["Label"], client["Certificate"]))
        self.refused(INVALID, "already", self.api.modify_luna_client, ClientArn=arn, Certificate=taken)
        self.refused(INVALID, "not an X.509", self.api.create_luna_client, Certificate=key)
        self.assertNotIn(key.split("\n")[5], self.estate.lab_command("api-log").stdout)
        renewed = self.estate.shell("openssl req -x509 -key app.key -subj /CN=app").stdout
        self.api.modify_luna_client(ClientArn=arn, Certificate=renewed)
        self.refused(INVALID, "No client", self.api.describe_luna_client, CertificateFingerprint=md5)
        self.api.delete_luna_client(ClientArn=arn)
        self.refused(INVALID, "does not exist", self.api.describe_luna_client, ClientArn=arn)

    def test_tags(self):
        arn, add = self.hsms[0], self.api.add_tags_to_resource
        tags = [{"Key": key, "Value": value} for key, value in itertools.product(('a', 'A', '"é'), ("1", ""))]
        add(ResourceArn=arn, TagList=tags)
        self.api.remove_tags_from_resource(ResourceArn=arn, TagKeyList=["A", "missing"])
        self.refused(INVALID, "at most 50", add, ResourceArn=arn,
                     TagList=[{"Key": str(n), "Value": ""} for n in range(49)])
        self.refused(INVALID, "reserved", add, ResourceArn=arn, TagList=[{"Key": "aws:a", "Value": ""}])
        self.refused(INVALID, "Only HSMs", add, ResourceArn=self.api.list_hapgs()["HapgList"][0], TagList=tags)
        self.assertEqual([tags[1], tags[5]], self.api.list_tags_for_resource(ResourceArn=arn)["TagList"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
