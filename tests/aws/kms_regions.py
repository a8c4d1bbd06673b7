#!/usr/bin/python3
"""Tests the partition, Region, and account ID in the ARNs of KMS, cloudhsmv2, CloudHSM Classic, and STS."""

import json
import unittest

import boto3

from endpoint_case import EndpointTest

FIRST, SECOND, THIRD = "111122223333", "123456789012", "000000000000"


class ArnCase(EndpointTest):
    def make_backup(self, region):
        """Creates a cluster backup in the Region, and returns the backup's ARN."""
        made = self.estate.lab_command("up", "--admin-password", "Adm1n-pass!", "--region", region).data
        client = self.client("cloudhsmv2", region)
        hsm = client.describe_clusters()["Clusters"][0]["Hsms"][0]
        client.delete_hsm(ClusterId=made["cluster-id"], HsmId=hsm["HsmId"])
        return self.cloudhsmv2(region, "describe-backups", "--query", "Backups[0].BackupArn", "--output", "text")[1]

    def cloudhsmv2(self, region, *words):
        done = self.estate.run("localhsm", "cloudhsmv2", *words, "--region", region)
        return done.status, (done.stdout + done.stderr).strip()

    def assertBackupRefused(self, exception, region, arn):
        self.assertIn(exception, self.cloudhsmv2(region, "get-resource-policy", "--resource-arn", arn)[1])

    def assertBackupFound(self, region, arn):
        status, said = self.cloudhsmv2(region, "get-resource-policy", "--resource-arn", arn)
        self.assertEqual(0, status, said)


class RegionTest(ArnCase):
    def test_key_arn_uses_the_partition_of_its_region(self):
        session = boto3.Session()
        regions = {region: partition for partition in session.get_available_partitions()
                   for region in session.get_available_regions("kms", partition)}
        regions.update(dict.fromkeys(["ap-east-2", "ap-southeast-7", "ca-west-1", "mx-central-1"], "aws"))
        regions.update({"eusc-de-east-1": "aws-eusc", "eu-isoe-west-1": "aws-iso-e", "us-isof-south-1": "aws-iso-f"})
        for region, partition in regions.items():
            if "fips" in region:
                continue
            kms = self.client("kms", region)
            arn = kms.create_key()["KeyMetadata"]["Arn"]
            self.assertTrue(arn.startswith(f"arn:{partition}:kms:{region}:{FIRST}:key/"), arn)
            self.assertEqual(arn, kms.describe_key(KeyId=arn)["KeyMetadata"]["Arn"])

    def test_each_part_of_an_arn_is_validated(self):
        key, arn = self.make()
        self.kms.create_alias(AliasName="alias/parts", TargetKeyId=key)
        for name in arn, arn.replace(f"key/{key}", "alias/parts"):
            self.kms.describe_key(KeyId=name)
            for account in SECOND, "notanumericaccount", FIRST[1:], FIRST + "0", "":
                self.refused("AccessDeniedException",
                             f"User: arn:aws:iam::{FIRST}:user/admin is not authorized to perform: kms:Encrypt on",
                             self.kms.encrypt, KeyId=name.replace(FIRST, account), Plaintext=b"text")
            extra_colon = name.replace(":kms:", ":kms::")
            self.refused("NotFoundException", f"Invalid arn {extra_colon}", self.kms.describe_key, KeyId=extra_colon)
            for right, wrong in ("aws", "aws-cn"), ("kms", "s3"), ("us-east-1", "us-east-2"):
                self.refused("NotFoundException", "Invalid arn", self.kms.describe_key,
                             KeyId=name.replace(right, wrong, 1))
        self.refused("NotFoundException", "Invalid arn", self.kms.describe_key, KeyId=arn.replace("key/", ""))

    def test_govcloud(self):
        kms = self.client("kms", "us-gov-west-1")
        arn = kms.create_key()["KeyMetadata"]["Arn"]
        self.assertEqual(arn, kms.describe_key(KeyId=arn)["KeyMetadata"]["Arn"])
        refusal = self.estate.run("localhsm", "kms", "describe-key", "--region", "us-gov-west-1", "--key-id",
                                  arn.replace("aws-us-gov", "aws"), env={"LOCALHSM_ERROR_DETAIL": "1"})
        self.assertRegex(refusal.stderr, r"(?s)NotFoundException.*begin with 'arn:aws-us-gov:'")
        policy = kms.get_key_policy(KeyId=arn, PolicyName="default")["Policy"].replace("aws-us-gov", "aws")
        refusal = self.estate.run("localhsm", "kms", "put-key-policy", "--region", "us-gov-west-1", "--key-id", arn,
                                  "--policy", policy, env={"LOCALHSM_ERROR_DETAIL": "1"})
        self.assertRegex(refusal.stderr, r"(?s)MalformedPolicyDocumentException.*begin with 'arn:aws-us-gov:'")
        role = f"arn:aws-us-gov:iam::{FIRST}:role/app"
        foreign = role.replace("aws-us-gov", "aws")
        self.refused("InvalidArnException", foreign, kms.create_grant, KeyId=arn, Operations=["Decrypt"],
                     GranteePrincipal=role, RetiringPrincipal=foreign)
        refusal = self.estate.run("localhsm", "kms", "create-grant", "--region", "us-gov-west-1", "--key-id", arn,
                                  "--grantee-principal", foreign, "--operations", "Decrypt",
                                  env={"LOCALHSM_ERROR_DETAIL": "1"})
        self.assertRegex(refusal.stderr, r"(?s)InvalidArnException.*such as arn:aws-us-gov:iam::")
        kms.create_grant(KeyId=arn, Operations=["Decrypt"], GranteePrincipal=role)
        self.assertEqual([role], [grant["GranteePrincipal"] for grant in kms.list_grants(KeyId=arn)["Grants"]])
        self.assertEqual(f"arn:aws-us-gov:iam::{FIRST}:user/admin",
                         self.client("sts", "us-gov-west-1").get_caller_identity()["Arn"])
        classic = self.client("cloudhsm", "us-gov-west-1")
        group = classic.create_hapg(Label="group")["HapgArn"]
        self.assertTrue(group.startswith("arn:aws-us-gov:cloudhsm:us-gov-west-1:"), group)
        self.assertEqual("group", classic.describe_hapg(HapgArn=group)["Label"])

    def test_backups_in_the_european_sovereign_cloud(self):
        arn = self.make_backup("eusc-de-east-1")
        self.assertTrue(arn.startswith(f"arn:aws-eusc:cloudhsm:eusc-de-east-1:{FIRST}:backup/"), arn)
        self.assertBackupFound("eusc-de-east-1", arn)

    def test_backups_in_china(self):
        arn = self.make_backup("cn-north-1")
        self.assertTrue(arn.startswith(f"arn:aws-cn:cloudhsm:cn-north-1:{FIRST}:backup/"), arn)
        self.assertBackupFound("cn-north-1", arn)
        self.assertBackupRefused("CloudHsmResourceNotFoundException", "cn-north-1", arn.replace("aws-cn", "aws"))
        self.assertBackupRefused("CloudHsmAccessDeniedException", "cn-north-1", arn.replace(FIRST, SECOND))
        copy = self.client("cloudhsmv2", "cn-north-1").copy_backup_to_region
        copy(BackupId=arn.rpartition("/")[2], DestinationRegion="cn-northwest-1")
        self.refused("CloudHsmInvalidRequestException", "another partition", copy,
                     BackupId=arn.rpartition("/")[2], DestinationRegion="us-east-1")


class AccountTest(ArnCase):
    def test_account_id_can_be_set_and_changed(self):
        self.estate.lab_command("set", "account-id", "--id", SECOND)
        key, arn = self.make()
        backup = self.make_backup("us-east-1")
        group = self.client("cloudhsm").create_hapg(Label="group")["HapgArn"]
        self.kms.create_alias(AliasName="alias/account", TargetKeyId=key)
        self.kms.create_grant(KeyId=key, GranteePrincipal=f"arn:aws:iam::{SECOND}:role/app", Operations=["Decrypt"])
        for shown in (backup, group, self.kms.describe_key(KeyId=key), self.kms.list_keys(), self.kms.list_aliases(),
                      self.kms.list_grants(KeyId=key), self.kms.get_key_policy(KeyId=key, PolicyName="default"),
                      self.client("sts").get_caller_identity(), self.estate.lab_command("api-log").data):
            self.assertIn(SECOND, json.dumps(shown, default=str))
            self.assertNotIn(FIRST, json.dumps(shown, default=str))
        # The default account ID was changed before any resources existed, so ARNs that contain it are rejected.
        self.refused("AccessDeniedException", SECOND, self.kms.describe_key, KeyId=arn.replace(SECOND, FIRST))

        self.estate.lab_command("set", "account-id", "--id", THIRD)
        self.assertEqual(arn.replace(SECOND, THIRD), self.kms.describe_key(KeyId=arn)["KeyMetadata"]["Arn"])
        self.assertBackupFound("us-east-1", backup)
        self.assertBackupFound("us-east-1", backup.replace(SECOND, THIRD))
        self.assertEqual(group, self.client("cloudhsm").describe_hapg(HapgArn=group)["HapgArn"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
