#!/usr/bin/python3
"""Tests that no request parameter of the KMS or cloudhsmv2 API is silently ignored.

For each parameter, a test value (a "probe") must change the result of the call. The parameter names come from
localhsm's tables and from the installed botocore, so a new parameter fails this test until you add a probe for it.
"""

import base64
import json
import os
import subprocess
import time
import unittest

from botocore import xform_name
from botocore.exceptions import ClientError

from endpoint_case import REGION, EndpointTest

NO_KEY, NO_CLUSTER, NO_BACKUP = "00000000-0000-4000-8000-000000000000", "cluster-aaaaaaaaaaa", "backup-aaaaaaaaaaa"
ROLE, SERVICE = "arn:aws:iam::111122223333:role/r", "s3.amazonaws.com"
CONTEXT = {"a": "b"}
LOCKED_OUT = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Principal": {"AWS": "111122223333"}, "Action": "kms:Encrypt", "Resource": "*"}]})

# Each entry maps a request parameter to a test value and a string. The response or error must contain the string only
# when the test value is passed.
KMS_PROBES = {
    **dict.fromkeys(["KeyId", "TargetKeyId", "DestinationKeyId"], (NO_KEY, "NotFoundException")),
    "XksKeyId": ("x", "must be EXTERNAL_KEY_STORE"),
    "XksProxyConnectivity": ("PUBLIC_ENDPOINT", "not simulate"),
    "XksProxyUriEndpoint": ("https://proxy.example.com", "not simulate"),
    "XksProxyUriPath": ("/team/kms/xks/v1", "not simulate"),
    "XksProxyVpcEndpointServiceName": ("com.amazonaws.vpce.us-east-1.vpce-svc-0a", "not simulate"),
    "XksProxyVpcEndpointServiceOwner": ("111122223333", "not simulate"),
    **dict.fromkeys(["EncryptionAlgorithm", "SourceEncryptionAlgorithm", "DestinationEncryptionAlgorithm"],
                    ("RSAES_OAEP_SHA_1", "InvalidKeyUsage")),
    "XksProxyAuthenticationCredential": ({"AccessKeyId": "A" * 20, "RawSecretAccessKey": "a" * 43}, "not simulate"),
    "CiphertextBlob": (b"x", "InvalidCiphertext"),
    "CloudHsmClusterId": (NO_CLUSTER, "CloudHsmClusterNotFound"),
    "CustomKeyStoreId": ("cks-0123456789abcdef0", "CustomKeyStoreNotFound"),
    "Description": ("described", "described"),
    "DryRun": (True, "DryRunOperation"),
    "GrantTokens": (["x"] * 11, "grantTokens"),
    "KeyMaterialId": ("0" * 64, "Exception"),
    "Limit": (1, "NextMarker"),
    "Marker": ("x", "InvalidMarker"),
    "Policy": ("{", "MalformedPolicyDocument"),
    "PolicyName": ("other", "ValidationException"),
    "Recipient": ({"KeyEncryptionAlgorithm": "RSAES_OAEP_SHA_256"}, "not simulate"),
    "Tags": ([{"TagKey": "aws:a", "TagValue": ""}], "TagException"),
}
CLOUDHSM_PROBES = {
    **dict.fromkeys(["ClusterId", "ResourceId"], (NO_CLUSTER, "Exception")),
    **dict.fromkeys(["BackupId", "SourceBackupId"], (NO_BACKUP, "Exception")),
    "BackupRetentionPolicy": ({"Type": "DAYS", "Value": "123"}, '"Value": "123"'),
    "HsmType": ("hsm9.large", "Exception"),
    "MaxResults": (1, "NextToken"),
    "NextToken": ("x", "Exception"),
    "ResourceArn": (f"arn:aws:cloudhsm:{REGION}:111122223333:backup/{NO_BACKUP}", "Exception"),
    "TagList": ([{"Key": "AWS:a", "Value": ""}], "invalid patterns"),
}


class ParametersCase(EndpointTest):
    recipe = "hsm2m"
    service, probes = None, None

    def setUp(self):
        self.model, self.probed = self.client(self.service).meta.service_model, set()

    def do(self, operation, **members):
        return self.call(operation, service=self.service, **members)

    def outcome(self, operation, members, then):
        try:
            answer = self.do(operation, **members)
            return json.dumps(then(answer) if then else answer)
        except ClientError as error:
            return str(error)

    def members(self, operation):
        skeleton = self.estate.run("localhsm", self.service, xform_name(operation, "-"), "--generate-cli-skeleton",
                                   check=True).stdout
        known = operation in self.model.operation_names
        return {*json.loads(skeleton), *(self.model.operation_model(operation).input_shape.members if known else ())}

    def probe(self, operation, base, then=None, **probes):
        """Checks that each request parameter affects the operation, and returns the response to the 'base' request.

        Each test value is added to 'base' in turn. If 'then' is given, then(response) must return data that shows the
        effect of the call. A test value's tuple can have a third element with other parameters that it requires. The
        result is then compared with that of a call that adds only those other parameters.
        """
        self.probed.add(operation)
        texts = {}
        for member in sorted(self.members(operation) | set(probes)):
            with self.subTest(operation=operation, member=member):
                value, text, *needs = probes.get(member) or self.probes[member]
                around = {**base, **needs[0]} if needs else base
                self.assertIn(text, self.outcome(operation, {**around, member: value}, then))
                if needs:
                    self.assertNotIn(text, self.outcome(operation, around, then))
                else:
                    texts[member] = text
        answer = self.do(operation, **base)
        shown = json.dumps(then(answer) if then else answer)
        self.assertEqual([], [member for member, text in texts.items() if text in shown], operation)
        return answer

    def assert_all_probed(self):
        commands = set(self.estate.run("localhsm", "__complete", self.service, "", check=True).stdout.split())
        commands |= {xform_name(operation, "-") for operation in self.model.operation_names}
        self.assertEqual(commands - {"help"}, {xform_name(operation, "-") for operation in self.probed})


class KmsTest(ParametersCase):
    service, probes = "kms", KMS_PROBES

    def key(self, **members):
        return {"KeyId": self.do("CreateKey", **members)["KeyMetadata"]["KeyId"]}

    def test_every_request_parameter(self):
        self.estate.lab_command("set", "strict", "on")
        for part in (self.keys, self.policies, self.names, self.rotation, self.regions, self.encryption,
                     self.data_keys, self.signatures, self.imports, self.grants, self.key_stores):
            part()
        for operation in "GetKeyLastUsage", "Encapsulate", "Decapsulate":
            self.refused("UnsupportedOperationException", "not simulate", self.call, operation=operation, **self.key(),
                         EncapsulationAlgorithm="ML_KEM", SharedSecretCiphertextBlob=b"x")
            self.probed.add(operation)
        self.assert_all_probed()

    def keys(self):
        self.probe("CreateKey", {}, KeySpec=("HMAC_256", "KeyUsage value"), KeyUsage=("SIGN_VERIFY", "compatible"),
                   CustomerMasterKeySpec=("HMAC_256", "KeyUsage value"),
                   Origin=("EXTERNAL", "PendingImport"), MultiRegion=(True, "mrk-"),
                   CustomKeyStoreId=(*KMS_PROBES["CustomKeyStoreId"], {"Origin": "AWS_CLOUDHSM"}),
                   BypassPolicyLockoutSafetyCheck=(True, "KeyMetadata", {"Policy": LOCKED_OUT}))
        key = self.key()
        for operation in "DescribeKey", "DisableKey", "EnableKey":
            self.probe(operation, key)
        self.probe("ListKeys", {})
        self.probe("UpdateKeyDescription", {**key, "Description": ""}, lambda _: self.do("DescribeKey", **key))
        self.probe("ScheduleKeyDeletion", key, PendingWindowInDays=(6, "between 7 and 30"))
        self.probe("CancelKeyDeletion", key)

    def policies(self):
        key = self.key()
        policy = self.probe("GetKeyPolicy", key)["Policy"]
        self.probe("PutKeyPolicy", {**key, "Policy": policy},
                   BypassPolicyLockoutSafetyCheck=(True, "{}", {"Policy": LOCKED_OUT, **self.key()}))
        self.probe("ListKeyPolicies", key, Limit=(1001, "ValidationException"))

    def names(self):
        key = self.key()
        for name in "alias/a", "alias/b":
            self.probe("CreateAlias", {"AliasName": name, "TargetKeyId": key["KeyId"]},
                       AliasName=("a", "ValidationException"))
        missing = "alias/missing", "NotFoundException"
        self.probe("UpdateAlias", {"AliasName": "alias/a", "TargetKeyId": key["KeyId"]}, AliasName=missing)
        self.probe("ListAliases", key, Marker=("x", '"Aliases": []'))
        self.probe("DeleteAlias", {"AliasName": "alias/a"}, AliasName=missing)
        self.probe("TagResource", {**key, "Tags": [{"TagKey": name, "TagValue": ""} for name in "ab"]})
        self.probe("ListResourceTags", key)
        self.probe("UntagResource", {**key, "TagKeys": ["b"]}, lambda _: self.do("ListResourceTags", **key),
                   TagKeys=(["a"], '"TagKey": "b"'))

    def rotation(self):
        key = self.key()
        self.probe("EnableKeyRotation", key, lambda _: self.do("GetKeyRotationStatus", **key),
                   RotationPeriodInDays=(100, 'Days": 100'))
        for operation in "GetKeyRotationStatus", "DisableKeyRotation", "RotateKeyOnDemand":
            self.probe(operation, key)
        self.do("RotateKeyOnDemand", **key)
        self.probe("ListKeyRotations", key, IncludeKeyMaterial=("ALL_KEY_MATERIAL", '"NON_CURRENT"}'))

    def regions(self):
        key = self.key(MultiRegion=True)
        self.probe("ReplicateKey", {**key, "ReplicaRegion": "eu-west-1"}, ReplicaRegion=(REGION, "Exception"),
                   Description=("described", "described", {"ReplicaRegion": "eu-west-2"}),
                   BypassPolicyLockoutSafetyCheck=(True, "ReplicaKeyMetadata",
                                                   {"Policy": LOCKED_OUT, "ReplicaRegion": "eu-west-3"}))
        self.pass_time("1h")
        self.probe("UpdatePrimaryRegion", {**key, "PrimaryRegion": "eu-west-1"},
                   PrimaryRegion=("eu-north-1", "Exception"))

    def opened(self, member):
        """Returns a function that decrypts the named field of a response, using no encryption context."""
        return lambda answer: self.do("Decrypt", CiphertextBlob=answer[member])

    def encryption(self):
        key, bound = self.key(), (CONTEXT, "InvalidCiphertext")
        blob = self.probe("Encrypt", {**key, "Plaintext": b"text"}, self.opened("CiphertextBlob"),
                          Plaintext=(b"other", "b3RoZXI="), EncryptionContext=bound)["CiphertextBlob"]
        modifiers = ["IGNORE_CIPHERTEXT"], "DryRunOperation", {"DryRun": True, "CiphertextBlob": b"x"}
        self.probe("Decrypt", {**key, "CiphertextBlob": blob}, EncryptionContext=bound, DryRunModifiers=modifiers,
                   KeyId=(NO_KEY, "IncorrectKey"))
        self.probe("ReEncrypt", {"CiphertextBlob": blob, "SourceKeyId": key["KeyId"], "DestinationKeyId": key["KeyId"]},
                   self.opened("CiphertextBlob"), SourceEncryptionContext=bound, DestinationEncryptionContext=bound,
                   DryRunModifiers=modifiers, SourceKeyId=(NO_KEY, "IncorrectKey"))

    def data_keys(self):
        key, bound = self.key(), (CONTEXT, "InvalidCiphertext")

        def size(answer):
            return f"{len(base64.b64decode(self.opened('CiphertextBlob')(answer)['Plaintext']))} bytes"

        for blind in "", "WithoutPlaintext":
            self.probe(f"GenerateDataKey{blind}", {**key, "NumberOfBytes": 8}, size, EncryptionContext=bound,
                       NumberOfBytes=(9, "9 bytes"), KeySpec=("AES_128", "16 bytes", {"NumberOfBytes": None}))
            self.probe(f"GenerateDataKeyPair{blind}", {**key, "KeyPairSpec": "ECC_NIST_P256"},
                       self.opened("PrivateKeyCiphertextBlob"), EncryptionContext=bound,
                       KeyPairSpec=("ML_KEM_768", "not simulate"))
        self.probe("GenerateRandom", {"NumberOfBytes": 3}, NumberOfBytes=(1, "=="))

    def signatures(self):
        key = self.key(KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")
        base = {**key, "Message": b"m", "SigningAlgorithm": "ECDSA_SHA_256"}
        probes = {"Message": (b"n", "KMSInvalidSignature"), "MessageType": ("DIGEST", "invalid length"),
                  "SigningAlgorithm": ("ECDSA_SHA_384", "incompatible")}
        signed = self.probe("Sign", base, lambda answer: self.do("Verify", **base, Signature=answer["Signature"]),
                            **probes)
        self.probe("Verify", {**base, "Signature": signed["Signature"]}, Signature=probes["Message"], **probes)
        public = self.probe("GetPublicKey", key)["PublicKey"]
        self.probe("DeriveSharedSecret", {**self.key(KeySpec="ECC_NIST_P256", KeyUsage="KEY_AGREEMENT"),
                                          "KeyAgreementAlgorithm": "ECDH", "PublicKey": public},
                   KeyAgreementAlgorithm=("DH", "ValidationException"), PublicKey=(b"x", "ValidationException"))
        hmac = {**self.key(KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC"), "Message": b"m",
                "MacAlgorithm": "HMAC_SHA_256"}
        probes = {"Message": (b"n", "KMSInvalidMac"), "MacAlgorithm": ("HMAC_SHA_512", "incompatible")}
        made = self.probe("GenerateMac", hmac, lambda answer: self.do("VerifyMac", **hmac, Mac=answer["Mac"]), **probes)
        self.probe("VerifyMac", {**hmac, "Mac": made["Mac"]}, Mac=probes["Message"], **probes)

    def imports(self):
        def import_with(given):
            self.estate.write("wrapping", base64.b64decode(given["PublicKey"]))
            wrapped = subprocess.run(
                "openssl pkeyutl -encrypt -pubin -keyform DER -inkey wrapping -pkeyopt rsa_padding_mode:oaep".split(),
                input=material, stdout=subprocess.PIPE, cwd=self.estate.work, check=True).stdout
            return {**key, "ImportToken": given["ImportToken"], "EncryptedKeyMaterial": wrapped,
                    "ExpirationModel": "KEY_MATERIAL_DOES_NOT_EXPIRE"}

        key, material = self.key(Origin="EXTERNAL"), os.urandom(32)
        asked = {**key, "WrappingAlgorithm": "RSAES_OAEP_SHA_1", "WrappingKeySpec": "RSA_2048"}
        self.do("ImportKeyMaterial", **import_with(self.probe(
            "GetParametersForImport", asked, WrappingAlgorithm=("RSAES_PKCS1_V1_5", "not supported"),
            WrappingKeySpec=("SM2", "not simulate"))))
        # Test the ImportKeyMaterial parameters by importing the same material again, with a new token.
        base = import_with(self.do("GetParametersForImport", **asked))
        self.probe("ImportKeyMaterial", base, ImportToken=(b"x", "InvalidImportToken"),
                   EncryptedKeyMaterial=(b"x", "InvalidCiphertext"), ValidTo=(time.time(), "must not be set"),
                   ExpirationModel=("KEY_MATERIAL_EXPIRES", "must be set"),
                   ImportType=("NEW_KEY_MATERIAL", "already associated"), KeyMaterialDescription=("<>", "pattern"))
        self.probe("DeleteImportedKeyMaterial", key)

    def grants(self):
        key = self.key()
        base = {**key, "GranteePrincipal": ROLE, "RetiringPrincipal": ROLE, "Operations": ["Encrypt"]}
        made = self.probe("CreateGrant", base,
                          lambda answer: self.do("ListGrants", **key, GrantId=answer["GrantId"]),
                          GranteePrincipal=(ROLE + "x", ROLE + "x"), RetiringPrincipal=(ROLE + "y", ROLE + "y"),
                          Operations=(["Decrypt"], "Decrypt"), Name=("named", "named"),
                          Constraints=({"EncryptionContextSubset": CONTEXT}, "Subset"),
                          GranteeServicePrincipal=(SERVICE, "not both"), RetiringServicePrincipal=(SERVICE, "not both"))
        nothing, denied, missing = '"Grants": []', (SERVICE, "AccessDenied"), ("0" * 64, "NotFoundException")
        self.probe("ListGrants", key, GrantId=("0" * 64, nothing), GranteePrincipal=(ROLE + "z", nothing),
                   GranteeServicePrincipal=denied)
        self.probe("ListRetirableGrants", {"RetiringPrincipal": ROLE}, RetiringPrincipal=(ROLE + "z", nothing),
                   RetiringServicePrincipal=denied)
        self.probe("RevokeGrant", {**key, "GrantId": made["GrantId"]}, GrantId=missing)
        arn = self.do("DescribeKey", **key)["KeyMetadata"]["Arn"]
        self.probe("RetireGrant", {"KeyId": arn, "GrantId": self.do("CreateGrant", **base)["GrantId"]},
                   GrantId=(missing[0], "AccessDenied"), GrantToken=("x", "InvalidGrantToken"))

    def key_stores(self):
        with open(os.path.join(self.estate.client, "etc", "customerCA.crt"), encoding="utf-8") as file:
            base = {"CustomKeyStoreName": "store", "CloudHsmClusterId": self.estate.clusters["source"],
                    "TrustAnchorCertificate": file.read(), "KeyStorePassword": "Passw0rd1"}
        store = self.do("CreateCustomKeyStore", **base)
        self.probe("CreateCustomKeyStore", base, CustomKeyStoreName=("other", "CloudHsmClusterInUse"),
                   TrustAnchorCertificate=("x", "IncorrectTrustAnchor"), KeyStorePassword=("Passw0rd2", "NameInUse"),
                   CustomKeyStoreType=("EXTERNAL_KEY_STORE", "not simulate"))
        self.probe("DescribeCustomKeyStores", {}, CustomKeyStoreName=("other", "CustomKeyStoreNotFound"),
                   Limit=(1001, "ValidationException"))
        self.probe("UpdateCustomKeyStore", {**store, "NewCustomKeyStoreName": "store"},
                   lambda _: self.do("DescribeCustomKeyStores"), NewCustomKeyStoreName=("renamed", "renamed"),
                   KeyStorePassword=("short", "ValidationException"))
        for verb in "Connect", "Disconnect", "Delete":
            self.probe(f"{verb}CustomKeyStore", store)


class CloudHsmTest(ParametersCase):
    recipe = "signed"
    service, probes = "cloudhsmv2", CLOUDHSM_PROBES

    def test_every_request_parameter(self):
        self.cluster = {"ClusterId": self.estate.clusters["source"]}
        for part in self.clusters, self.hsms, self.backups, self.tags:
            part()
        self.assert_all_probed()

    def clusters(self):
        base = {"HsmType": "hsm2m.medium", "Mode": "FIPS", "SubnetIds": ["subnet-0000000000000001a"]}
        self.probe("CreateCluster", base, lambda made: self.do("DeleteCluster", ClusterId=made["Cluster"]["ClusterId"]),
                   Mode=("NON_FIPS", "NON_FIPS"), NetworkType=("DUALSTACK", "DUALSTACK"),
                   SubnetIds=(["subnet-0000000000000001b"], "us-east-1b"))
        made = self.do("CreateCluster", **base)
        self.probe("DescribeClusters", {}, Filters=({"states": ["DEGRADED"]}, '"Clusters": []'))
        self.probe("DeleteCluster", {"ClusterId": made["Cluster"]["ClusterId"]})
        signed, anchor = (self.estate.read(name).decode() for name in ("cluster.crt", "customerCA.crt"))
        self.probe("InitializeCluster", {**self.cluster, "SignedCert": signed, "TrustAnchor": anchor},
                   SignedCert=(anchor, "Exception"), TrustAnchor=(signed, "Exception"))
        self.estate.run("configure-cli", "--cluster-id", self.cluster["ClusterId"], "--hsm-ca-cert", "customerCA.crt",
                        check=True)
        self.estate.cli("cluster", "activate", "--password", "Passw0rd!", check=True)
        self.probe("ModifyCluster", {**self.cluster, "BackupRetentionPolicy": {"Type": "DAYS", "Value": "30"}})

    def hsms(self):
        hsm = self.probe("CreateHsm", {**self.cluster, "AvailabilityZone": "us-east-1a"},
                         AvailabilityZone=("us-east-1c", "Exception"), IpAddress=("10.0.1.77", "10.0.1.77"))["Hsm"]
        self.probe("DeleteHsm", {**self.cluster, "HsmId": hsm["HsmId"]}, HsmId=("hsm-aaaaaaaaaaa", "Exception"),
                   EniId=("eni-00000000", "eni-00000000", {"HsmId": None}),
                   EniIp=("10.0.1.77", '"HsmId"', {"HsmId": None}))

    def backups(self):
        self.pass_time("2d")
        listed = self.do("DescribeBackups")["Backups"]
        backup, arn = {"BackupId": listed[-1]["BackupId"]}, {"ResourceArn": listed[-1]["BackupArn"]}
        nothing = '"Backups": []'
        self.probe("DescribeBackups", {}, Filters=({"states": ["DELETED"]}, nothing), Shared=(True, nothing),
                   SortAscending=(True, backup["BackupId"], {"MaxResults": 1}))
        for word, expected in ("True", []), ("False", listed):
            self.assertEqual(expected, self.do("DescribeBackups", Filters={"neverExpires": [word]})["Backups"])
        self.probe("CopyBackupToRegion", {**backup, "DestinationRegion": "eu-west-1"},
                   DestinationRegion=(REGION, "Exception"))
        self.probe("ModifyBackupAttributes", {**backup, "NeverExpires": False},
                   NeverExpires=(True, '"NeverExpires": true'))
        policy = json.dumps({"Version": "2012-10-17", "Statement": [{
            "Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::444455556666:root"},
            "Action": "cloudhsm:DescribeBackups", "Resource": arn["ResourceArn"]}]})
        self.probe("PutResourcePolicy", {**arn, "Policy": policy}, Policy=("{", "Exception"))
        for operation, base in [("GetResourcePolicy", arn), ("DeleteResourcePolicy", arn), ("DeleteBackup", backup),
                                ("RestoreBackup", backup)]:
            self.probe(operation, base)

    def tags(self):
        resource = {"ResourceId": self.cluster["ClusterId"]}
        self.probe("TagResource", {**resource, "TagList": [{"Key": name, "Value": ""} for name in "ab"]})
        self.probe("ListTags", resource)
        self.probe("UntagResource", {**resource, "TagKeyList": ["b"]}, lambda _: self.do("ListTags", **resource),
                   TagKeyList=(["a"], '"Key": "b"'))


if __name__ == "__main__":
    unittest.main(verbosity=2)
