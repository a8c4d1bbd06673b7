#!/usr/bin/python3
"""Tests KMS key states, aliases, tags, policies, rotation, and deletion, using boto3 as the client."""

import json
import unittest

from endpoint_case import ARN, EndpointTest

MISSING = "00000000-0000-4000-8000-000000000000"
EC = {"KeySpec": "ECC_NIST_P256", "KeyUsage": "SIGN_VERIFY"}
SIGN = {"Message": b"m", "SigningAlgorithm": "ECDSA_SHA_256"}


class KeyTest(EndpointTest):
    def test_metadata(self):
        key = self.kms.create_key(Description="ä key")["KeyMetadata"]
        self.assertEqual(f"{ARN}key/{key['KeyId']}", key["Arn"])
        for name, value in {"AWSAccountId": "111122223333", "Enabled": True, "Description": "ä key",
                            "KeyUsage": "ENCRYPT_DECRYPT", "KeyState": "Enabled", "Origin": "AWS_KMS",
                            "KeyManager": "CUSTOMER", "CustomerMasterKeySpec": "SYMMETRIC_DEFAULT",
                            "KeySpec": "SYMMETRIC_DEFAULT", "EncryptionAlgorithms": ["SYMMETRIC_DEFAULT"],
                            "MultiRegion": False}.items():
            self.assertEqual(value, key[name], name)
        self.assertEqual(key, self.kms.describe_key(KeyId=key["Arn"])["KeyMetadata"])

    def test_specs(self):
        rsa = [f"RSASSA_{scheme}_SHA_{size}" for scheme in ("PKCS1_V1_5", "PSS") for size in (256, 384, 512)]
        for spec, usage, member, algorithms in (
                ("RSA_2048", "SIGN_VERIFY", "SigningAlgorithms", rsa),
                ("RSA_2048", "ENCRYPT_DECRYPT", "EncryptionAlgorithms", ["RSAES_OAEP_SHA_1", "RSAES_OAEP_SHA_256"]),
                ("ECC_NIST_P384", "SIGN_VERIFY", "SigningAlgorithms", ["ECDSA_SHA_384"]),
                ("ECC_NIST_P521", "SIGN_VERIFY", "SigningAlgorithms", ["ECDSA_SHA_512"]),
                ("ECC_SECG_P256K1", "SIGN_VERIFY", "SigningAlgorithms", ["ECDSA_SHA_256"]),
                ("HMAC_512", "GENERATE_VERIFY_MAC", "MacAlgorithms", ["HMAC_SHA_512"])):
            with self.subTest(spec=spec, usage=usage):
                key = self.kms.create_key(KeySpec=spec, KeyUsage=usage)["KeyMetadata"]
                self.assertEqual(algorithms, key[member])

    def test_invalid_create_key_parameters_are_rejected(self):
        create = self.kms.create_key
        self.refused("ValidationException", "You must specify a KeyUsage value for all KMS keys except for symmetric "
                     "encryption keys.", create, KeySpec="RSA_2048")
        self.refused("ValidationException", "KeyUsage SIGN_VERIFY is not compatible with KeySpec SYMMETRIC_DEFAULT",
                     create, KeyUsage="SIGN_VERIFY")
        self.refused("ValidationException", "You cannot specify KeySpec and CustomerMasterKeySpec in the same request. "
                     "CustomerMasterKeySpec is deprecated.", create, CustomerMasterKeySpec="RSA_2048", **EC)
        self.refused("ValidationException", "1 validation error detected: Value 'X' at 'keySpec' failed to satisfy "
                     "constraint: Member must satisfy enum value set: [RSA_2048, ", create, KeySpec="X")
        self.refused("ValidationException", "2 validation errors detected: Value 'X' at 'keyUsage'", create,
                     KeySpec="X", KeyUsage="X")
        self.refused("ValidationException", "Please specify Custom Key Store ID", create, Origin="AWS_CLOUDHSM")
        self.refused("UnsupportedOperationException", "not simulate", self.client("kms", "cn-north-1").create_key,
                     KeySpec="SM2", KeyUsage="SIGN_VERIFY")

    def test_lookup_by_id_arn_or_alias(self):
        key, arn = self.make(**EC)
        self.kms.create_alias(AliasName="alias/names", TargetKeyId=arn)
        for name in (key, arn, "alias/names", f"{ARN}alias/names"):
            self.assertEqual(arn, self.kms.sign(KeyId=name, **SIGN)["KeyId"])
        describe = self.kms.describe_key
        self.refused("NotFoundException", f"Key '{ARN}key/{MISSING}' does not exist", describe, KeyId=MISSING)
        self.refused("NotFoundException", "Invalid keyId 'fake-key-id'", describe, KeyId="fake-key-id")
        self.refused("NotFoundException", f"Alias {ARN}alias/none is not found.", describe, KeyId="alias/none")
        self.refused("NotFoundException", "Invalid arn eu-west-1", describe,
                     KeyId=arn.replace("us-east-1", "eu-west-1"))
        self.refused("NotFoundException", f"Key 'arn:aws:kms:eu-west-1:111122223333:key/{key}' does not exist",
                     self.client("kms", "eu-west-1").describe_key, KeyId=key)

    def test_list_keys_pagination(self):
        made = {self.make()[0] for _ in range(7)}
        found = [key["KeyId"] for page in self.kms.get_paginator("list_keys").paginate(PaginationConfig={"PageSize": 3})
                 for key in page["Keys"]]
        self.assertEqual(len(found), len(set(found)))
        self.assertLessEqual(made, set(found))
        self.refused("InvalidMarkerException", "Invalid marker", self.kms.list_keys, Marker="x")

    def test_list_keys_by_resource_owner(self):
        self.make()
        own = self.call("ListKeys")
        self.assertTrue(own["Keys"])
        for owners in [], ["SELF"], ["OTHER_ACCOUNTS_VIA_RAM", "SELF"]:
            self.assertEqual(own, self.call("ListKeys", ResourceOwners=owners))
        self.assertEqual({"Keys": [], "Truncated": False},
                         self.call("ListKeys", ResourceOwners=["OTHER_ACCOUNTS_VIA_RAM"], Limit=1))
        self.refused("ValidationException", "resourceOwners", self.call, operation="ListKeys", ResourceOwners=["self"])

    # Tests for key states

    def in_state(self, state):
        """Creates a signing key and an encryption key in the given state, and returns the ID and ARN of each."""
        origin = {"Origin": "EXTERNAL"} if state == "PendingImport" else {}
        keys = [self.make(**origin, **EC), self.make(**origin)]
        for key, _ in keys:
            if state == "Disabled":
                self.kms.disable_key(KeyId=key)
            if state == "PendingDeletion":
                self.kms.schedule_key_deletion(KeyId=key)
            self.assertEqual(state, self.state(key))
        return keys

    def test_every_operation_in_every_state(self):
        kms = self.kms
        use = {"Disabled": ("DisabledException", "is disabled."),
               "PendingDeletion": ("KMSInvalidStateException", "is pending deletion."),
               "PendingImport": ("KMSInvalidStateException", "is pending import.")}
        switch = {state: use[state] for state in ("PendingDeletion", "PendingImport")}
        change = {"PendingDeletion": use["PendingDeletion"]}
        keep = {state: ("KMSInvalidStateException", "is not pending deletion.")
                for state in ("Enabled", "Disabled", "PendingImport")}
        signing = [(kms.sign, SIGN, use), (kms.get_public_key, {}, switch),
                   (kms.verify, {"Signature": b"s", **SIGN}, {**use, "Enabled": ("KMSInvalidSignatureException", "")})]
        encrypting = [(kms.encrypt, {"Plaintext": b"p"}, use), (kms.generate_data_key, {"KeySpec": "AES_256"}, use)]
        both = [(kms.describe_key, {}, {}), (kms.get_key_policy, {"PolicyName": "default"}, {}),
                (kms.list_resource_tags, {}, {}), (kms.get_key_rotation_status, {}, {}),
                (kms.update_key_description, {"Description": "d"}, change),
                (kms.tag_resource, {"Tags": [{"TagKey": "a", "TagValue": "b"}]}, change),
                (kms.untag_resource, {"TagKeys": ["a"]}, change), (kms.cancel_key_deletion, {}, keep),
                (kms.enable_key, {}, switch), (kms.disable_key, {}, switch),
                (kms.schedule_key_deletion, {}, change)]
        for state in ("Enabled", "Disabled", "PendingDeletion", "PendingImport"):
            for operations in (signing, encrypting, both):
                for function, arguments, refusals in operations:
                    key, arn = self.in_state(state)[operations is encrypting]
                    with self.subTest(state=state, operation=function.__name__):
                        if state not in refusals:
                            function(KeyId=key, **arguments)
                            continue
                        name, text = refusals[state]
                        self.refused(name, f"{arn} {text}" if text else None, function, KeyId=key, **arguments)

    def test_deletion(self):
        key, arn = self.make(Tags=[{"TagKey": "a", "TagValue": "b"}])
        self.kms.create_alias(AliasName="alias/goes", TargetKeyId=key)
        self.refused("ValidationException", "between 7 and 30", self.kms.schedule_key_deletion, KeyId=key,
                     PendingWindowInDays=6)
        answer = self.kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
        self.assertEqual((arn, "PendingDeletion", 7),
                         (answer["KeyId"], answer["KeyState"], answer["PendingWindowInDays"]))
        self.kms.cancel_key_deletion(KeyId=key)
        self.assertEqual("Disabled", self.state(key))
        self.kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
        self.pass_time("6d")
        self.assertEqual("PendingDeletion", self.state(key))
        self.pass_time("2d")
        self.refused("NotFoundException", f"Key '{arn}' does not exist", self.kms.describe_key, KeyId=key)
        self.refused("NotFoundException", "alias/goes is not found.", self.kms.describe_key, KeyId="alias/goes")

    # Tests for aliases, tags, policies, and rotation

    def test_rotating_a_disabled_asymmetric_key_reports_disabled(self):
        key, arn = self.make(**EC)
        self.kms.disable_key(KeyId=key)
        self.refused("DisabledException", f"{arn} is disabled.", self.call, operation="RotateKeyOnDemand", KeyId=key)

    def test_aliases(self):
        (key, _), (other, _), (signing, _) = self.make(), self.make(), self.make(**EC)
        create, name = self.kms.create_alias, "alias/a/b_c-1"
        self.refused("ValidationException", 'Alias must start with the prefix "alias/". Please see ', create,
                     AliasName="x", TargetKeyId=key)
        self.refused("ValidationException", "^[a-zA-Z0-9:/_-]+$", create, AliasName="alias/ä", TargetKeyId=key)
        create(AliasName=name, TargetKeyId=key)
        self.refused("AlreadyExistsException", f"An alias with the name {ARN}{name} already exists", create,
                     AliasName=name, TargetKeyId=other)
        self.kms.update_alias(AliasName=name, TargetKeyId=other)
        listed, = self.kms.list_aliases(KeyId=other)["Aliases"]
        self.assertEqual((name, f"{ARN}{name}", other),
                         (listed["AliasName"], listed["AliasArn"], listed["TargetKeyId"]))
        self.refused("ValidationException", "cannot be changed from a CMK with key usage ENCRYPT_DECRYPT to a CMK with "
                     "key usage SIGN_VERIFY", self.kms.update_alias, AliasName=name, TargetKeyId=signing)
        rsa, _ = self.make(KeySpec="RSA_2048", KeyUsage="ENCRYPT_DECRYPT")
        self.refused("ValidationException", "from a CMK that is symmetric to a CMK that is asymmetric",
                     self.kms.update_alias, AliasName=name, TargetKeyId=rsa)
        self.kms.delete_alias(AliasName=name)
        self.refused("NotFoundException", f"Alias {ARN}{name} is not found.", self.kms.delete_alias, AliasName=name)

    def test_key_gets_at_most_50_aliases(self):
        (full, _), (other, _) = self.make(), self.make()
        for number in range(50):
            self.kms.create_alias(AliasName=f"alias/full-{number}", TargetKeyId=full)
        self.refused("LimitExceededException", "50", self.kms.create_alias, AliasName="alias/spare", TargetKeyId=full)
        self.kms.create_alias(AliasName="alias/spare", TargetKeyId=other)
        self.refused("LimitExceededException", "50", self.kms.update_alias, AliasName="alias/spare", TargetKeyId=full)
        self.kms.update_alias(AliasName="alias/full-0", TargetKeyId=full)
        self.kms.delete_alias(AliasName="alias/full-0")
        self.kms.update_alias(AliasName="alias/spare", TargetKeyId=full)

    def test_tag_length_limits_count_characters_not_bytes(self):
        name, value = "鍵" * 128, "値" * 256
        key = self.kms.create_key(Tags=[{"TagKey": name, "TagValue": value}])["KeyMetadata"]["KeyId"]
        self.assertEqual([{"TagKey": name, "TagValue": value}], self.kms.list_resource_tags(KeyId=key)["Tags"])

        hsm = self.client("cloudhsmv2")
        tags = [{"Key": first + name[1:], "Value": value} for first in "ab"]
        cluster = self.call("CreateCluster", service="cloudhsmv2", HsmType="hsm2m.medium", Mode="FIPS",
                            SubnetIds=["subnet-0123abcd"], TagList=tags)["Cluster"]["ClusterId"]
        pages = hsm.get_paginator("list_tags").paginate(ResourceId=cluster, PaginationConfig={"PageSize": 1})
        self.assertEqual(tags, pages.build_full_result()["TagList"])
        with self.assertRaisesRegex(Exception, "length less than or equal to 128"):
            hsm.tag_resource(ResourceId=cluster, TagList=[{"Key": name + "鍵", "Value": ""}])

    def test_tags(self):
        key, _ = self.make()
        tags = [{"TagKey": f"k{i}", "TagValue": str(i)} for i in range(50)]
        self.kms.tag_resource(KeyId=key, Tags=tags)
        listed = [tag for page in self.kms.get_paginator("list_resource_tags").paginate(
            KeyId=key, PaginationConfig={"PageSize": 20}) for tag in page["Tags"]]
        self.assertEqual(sorted(tags, key=lambda tag: tag["TagKey"]), listed)
        one = {"TagKey": "x", "TagValue": ""}
        self.refused("TagException", "Too many tags", self.kms.tag_resource, KeyId=key, Tags=[one])
        self.refused("TagException", "Duplicate tag keys", self.kms.create_key, Tags=[one, one])
        self.refused("TagException", "Tags beginning with aws: are reserved", self.kms.create_key,
                     Tags=[{"TagKey": "aws:x", "TagValue": ""}])
        self.kms.untag_resource(KeyId=key, TagKeys=["k0"])
        self.assertEqual(49, len(self.kms.list_resource_tags(KeyId=key)["Tags"]))

    def test_policies(self):
        key, _ = self.make()
        policy = json.loads(self.kms.get_key_policy(KeyId=key, PolicyName="default")["Policy"])
        self.assertEqual("arn:aws:iam::111122223333:root", policy["Statement"][0]["Principal"]["AWS"])
        text = '{ "Version":"2012-10-17",\n "Statement" : ' + json.dumps(policy["Statement"]) + " }"
        self.kms.put_key_policy(KeyId=key, PolicyName="default", Policy=text)
        self.assertEqual(text, self.kms.get_key_policy(KeyId=key, PolicyName="default")["Policy"])
        get, put = self.kms.get_key_policy, self.kms.put_key_policy
        self.refused("ValidationException", "Invalid policy name", get, KeyId=key, PolicyName="x")
        self.refused("ValidationException", "Invalid policy name", put, KeyId=key, PolicyName="x", Policy=text)
        self.refused("NotFoundException", "No such policy exists", get, KeyId=key, PolicyName="AWS_RAM")
        self.refused("ValidationException", "only be managed by the RAM service", put, KeyId=key, PolicyName="AWS_RAM",
                     Policy=text)
        self.refused("MalformedPolicyDocumentException", None, put, KeyId=key, PolicyName="default", Policy="{")
        self.assertEqual(["default"], self.kms.list_key_policies(KeyId=key)["PolicyNames"])

    def test_rotation(self):
        key, _ = self.make()
        status = self.kms.get_key_rotation_status
        self.assertFalse(status(KeyId=key)["KeyRotationEnabled"])
        blob = self.kms.encrypt(KeyId=key, Plaintext=b"before")["CiphertextBlob"]
        self.kms.enable_key_rotation(KeyId=key)
        self.assertTrue(status(KeyId=key)["KeyRotationEnabled"])
        self.pass_time("366d")
        later = self.kms.encrypt(KeyId=key, Plaintext=b"after")["CiphertextBlob"]
        self.assertNotEqual(blob[5:37], later[5:37])
        for text, encrypted in ((b"before", blob), (b"after", later)):
            self.assertEqual(text, self.kms.decrypt(CiphertextBlob=encrypted)["Plaintext"])
        self.kms.disable_key_rotation(KeyId=key)
        self.assertFalse(status(KeyId=key)["KeyRotationEnabled"])
        self.refused("UnsupportedOperationException", None, self.kms.enable_key_rotation, KeyId=self.make(**EC)[0])

    def test_unsimulated_operation_is_reported_as_unsupported(self):
        self.refused("UnsupportedOperationException", "not simulate", self.call, operation="GetKeyLastUsage",
                     KeyId=self.make()[0])


if __name__ == "__main__":
    unittest.main(verbosity=2)
