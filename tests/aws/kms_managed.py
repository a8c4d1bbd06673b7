#!/usr/bin/python3
"""Tests AWS managed KMS keys and their predefined aliases, such as alias/aws/s3."""

import json
import unittest

from endpoint_case import ARN, EndpointTest


class ManagedKeyTest(EndpointTest):
    def describe(self, name):
        return self.kms.describe_key(KeyId=name)["KeyMetadata"]

    def test_an_alias_gets_one_key_in_each_region(self):
        key = self.describe(f"{ARN}alias/aws/ssm")
        self.assertEqual(("AWS", "Enabled", "Default key that protects my SSM parameters when no other key is defined"),
                         (key["KeyManager"], key["KeyState"], key["Description"]))
        self.assertEqual(key, self.describe("alias/aws/ssm"))
        other = self.client("kms", "eu-west-1")
        self.assertEqual([], other.list_keys()["Keys"])
        there = other.describe_key(KeyId="alias/aws/ssm")["KeyMetadata"]["KeyId"]
        self.assertNotEqual(key["KeyId"], there)
        self.assertEqual([("alias/aws/ssm", there)],
                         [(each["AliasName"], each["TargetKeyId"]) for each in other.list_aliases()["Aliases"]
                          if "TargetKeyId" in each])
        self.assertEqual([there], [each["KeyId"] for each in other.list_keys()["Keys"]])

    def test_failed_alias_lookups_create_no_key(self):
        before = self.kms.list_keys()["Keys"]
        for name in ("alias/aws/nothing", "alias/aws/", "alias/my/alias/aws/rds",
                     "arn:aws:kms:eu-west-1:111122223333:alias/aws/rds"):
            self.refused("NotFoundException", "", self.kms.describe_key, KeyId=name)
        self.refused("AccessDeniedException", f"{ARN}alias/aws/rds", self.kms.encrypt, KeyId="alias/aws/rds",
                     Plaintext=b"a")
        self.refused("AccessDeniedException", "not authorized", self.kms.describe_key,
                     KeyId="arn:aws:kms:us-east-1:444455556666:alias/aws/rds")
        self.assertEqual(before, self.kms.list_keys()["Keys"])

    def test_policy(self):
        key = self.describe("alias/aws/ebs")["KeyId"]
        policy = json.loads(self.kms.get_key_policy(KeyId=key, PolicyName="default")["Policy"])
        service, account = policy["Statement"]
        self.assertEqual({"kms:CallerAccount": "111122223333", "kms:ViaService": "ec2.us-east-1.amazonaws.com"},
                         service["Condition"]["StringEquals"])
        self.assertEqual({"AWS": "arn:aws:iam::111122223333:root"}, account["Principal"])
        self.assertEqual(["kms:Describe*", "kms:Get*", "kms:List*", "kms:RevokeGrant"], account["Action"])

    def test_managed_key_rotates_every_year(self):
        key = self.describe("alias/aws/s3")["KeyId"]
        status = self.call("GetKeyRotationStatus", KeyId=key)
        self.assertEqual((True, 365), (status["KeyRotationEnabled"], status["RotationPeriodInDays"]))
        self.assertEqual([], self.call("ListKeyRotations", KeyId=key)["Rotations"])
        self.pass_time("366d")
        self.assertEqual(["AUTOMATIC"],
                         [each["RotationType"] for each in self.call("ListKeyRotations", KeyId=key)["Rotations"]])

    def test_managed_key_cannot_be_used_or_modified_directly(self):
        key = self.describe("alias/aws/lambda")
        policy = self.kms.get_key_policy(KeyId=self.make()[0], PolicyName="default")["Policy"]
        for operation, members in {
                "Encrypt": {"Plaintext": b"a"}, "GenerateDataKey": {"NumberOfBytes": 8}, "DisableKey": {},
                "ScheduleKeyDeletion": {}, "CancelKeyDeletion": {}, "DisableKeyRotation": {}, "RotateKeyOnDemand": {},
                "UpdateKeyDescription": {"Description": "mine"}, "PutKeyPolicy": {"Policy": policy},
                "TagResource": {"Tags": [{"TagKey": "a", "TagValue": "b"}]}, "DeleteImportedKeyMaterial": {},
                "ReplicateKey": {"ReplicaRegion": "eu-west-1"},
                "CreateGrant": {"GranteePrincipal": "arn:aws:iam::111122223333:root", "Operations": ["Encrypt"]},
        }.items():
            with self.subTest(operation):
                self.refused("AccessDeniedException", key["Arn"], self.call, operation=operation, KeyId=key["KeyId"],
                             **members)
        self.refused("AccessDeniedException", key["Arn"], self.kms.create_alias, AliasName="alias/mine",
                     TargetKeyId=key["KeyId"])
        self.refused("NotAuthorizedException", "alias/aws/", self.kms.delete_alias, AliasName="alias/aws/lambda")
        self.assertEqual(key, self.describe("alias/aws/lambda"))

    def test_target_key_is_checked_before_the_reserved_alias_name(self):
        for target, name, text in [
                (self.make()[0], "NotAuthorized", "The alias name for a customer managed CMK cannot begin with"),
                ("7d1c52e0-93ab-4c6f-8e15-20b4f6a9d3c8", "NotFound", "does not exist"),
                (self.describe("alias/aws/sns")["KeyId"], "AccessDenied", "")]:
            self.refused(name + "Exception", text, self.kms.create_alias, AliasName="alias/aws/a", TargetKeyId=target)

    def test_predefined_aliases_are_listed_in_order(self):
        def listed(**members):
            pages = [self.call("ListAliases", "eu-north-1", **members)]
            while pages[-1]["Truncated"]:
                pages.append(self.call("ListAliases", "eu-north-1", **members, Marker=pages[-1]["NextMarker"]))
            return [alias for page in pages for alias in page["Aliases"]]

        key = self.call("DescribeKey", "eu-north-1", KeyId="alias/aws/ebs")["KeyMetadata"]
        ebs, = listed(KeyId=key["KeyId"])
        own = self.call("CreateKey", "eu-north-1")["KeyMetadata"]["KeyId"]
        for name in "alias/z", "alias/a", "alias/b":
            self.call("CreateAlias", "eu-north-1", AliasName=name, TargetKeyId=own)
        self.call("DescribeKey", "eu-north-1", KeyId="alias/aws/xray")
        aliases = listed()
        self.assertEqual([ebs], [alias for alias in aliases if alias["AliasName"] == "alias/aws/ebs"])
        self.assertIn({"AliasName": "alias/aws/s3", "AliasArn": ebs["AliasArn"][:-3] + "s3"}, aliases)
        names = [alias["AliasName"] for alias in aliases]
        self.assertEqual((sorted(set(names)), 28), (names, len(names)))
        for limit in 1, 2, 7, len(aliases):
            self.assertEqual(aliases, listed(Limit=limit))


if __name__ == "__main__":
    unittest.main(verbosity=2)
