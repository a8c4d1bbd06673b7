#!/usr/bin/python3
"""Tests answers that aws/aws-emulator-evaluation-suite recorded on AWS, in each operation that has the same check."""

import base64
import hashlib
import http.client
import json
import time
import unittest

from botocore.exceptions import ClientError

import lab
from endpoint_case import ARN, EndpointTest

INVALID, UNSUPPORTED = "ValidationException", "UnsupportedOperationException"
NO_KEY, NO_STORE = "00000000-0000-4000-8000-000000000000", "cks-0123456789abcdef0"
ACCOUNT = "111122223333"
LISTS = ("ListAliases", "ListGrants", "ListKeyPolicies", "ListKeyRotations", "ListKeys", "ListResourceTags",
         "ListRetirableGrants", "DescribeCustomKeyStores")


def violation(value, member, constraint):
    return f"Value '{value}' at '{member}' failed to satisfy constraint: Member must {constraint}"


class AnswerCase(EndpointTest):
    def fails(self, name, text, operation, **members):
        with self.subTest(operation, **members):
            self.refused(name, text, self.call, operation=operation, **members)


class ValidationTest(AnswerCase):
    def test_patterns_are_checked_before_any_lookup(self):
        def mismatch(operation, member, value, pattern, **members):
            text = violation(value, member[0].lower() + member[1:], "satisfy regular expression pattern: " + pattern)
            self.fails(INVALID, text, operation, **{**members, member: value})

        for operation in LISTS:
            for marker in "a\u001f", "a\u0100":
                mismatch(operation, "Marker", marker, r"[\u0020-\u00FF]*", KeyId=NO_KEY, RetiringPrincipal=ACCOUNT)
        self.fails("InvalidMarkerException", "", "ListKeys", Marker=" \u007f\u0085\u00ff")
        mismatch("DescribeKey", "KeyId", "alias/caf\u00e9", r"^\p{ASCII}+$")
        mismatch("ConnectCustomKeyStore", "CustomKeyStoreId", "cks-\u00e9", r"^\p{ASCII}+$")
        mismatch("PutKeyPolicy", "Policy", "not JSON\u0100", r"[\u0009\u000A\u000D\u0020-\u00FF]+", KeyId=NO_KEY)
        mismatch("CreateKey", "XksKeyId", "a/b", "^[a-zA-Z0-9-_.]+$")
        mismatch("ListGrants", "GranteeServicePrincipal", "s3", "^(", KeyId=NO_KEY)
        for operation, name in ("Create", "CustomKeyStoreName"), ("Update", "NewCustomKeyStoreName"):
            store = {"CustomKeyStoreId": NO_STORE, name: "store"}
            for member, value, pattern in [(name, "caf\u00e9", "[ -~]+"),
                                           ("XksProxyUriEndpoint", "http://example.com", "^https://"),
                                           ("XksProxyUriPath", "/kms/xks/v100", "^(/"),
                                           ("XksProxyVpcEndpointServiceName", "com.example.vpce.service", "^(com|eu)"),
                                           ("XksProxyVpcEndpointServiceOwner", "x" * 12, "[0-9]{12}")]:
                mismatch(operation + "CustomKeyStore", member, value, pattern, **store)
        self.fails("CustomKeyStoreNotFoundException", "", "UpdateCustomKeyStore", CustomKeyStoreId=NO_STORE,
                   XksProxyUriPath="/kms/xks/v1")

    def test_an_invalid_list_is_shown_whole(self):
        eleven = list("abcdefghijk")
        self.fails(INVALID, violation(f"[{', '.join(eleven)}]", "grantTokens", "have length less than or equal to 10"),
                   "DescribeKey", KeyId=NO_KEY, GrantTokens=eleven)
        limits = "satisfy constraint: [Member must have length less than or equal to {}, Member must have length " \
                 "greater than or equal to 1]"
        self.fails(INVALID, "1 validation error detected: " + violation("[, a, ]", "grantTokens", limits.format(8192)),
                   "DescribeKey", KeyId=NO_KEY, GrantTokens=["", "a", ""])
        self.fails(INVALID, violation("[a, ]", "tagKeys", limits.format(128)), "UntagResource", KeyId=NO_KEY,
                   TagKeys=["a", ""])
        self.fails(INVALID, violation("[Sign, Fly]", "operations", "satisfy constraint: [Member must satisfy enum"),
                   "CreateGrant", KeyId=NO_KEY, Operations=["Sign", "Fly"])

    def test_enumerations_are_listed_as_on_aws(self):
        for operation, member, listing in [
            ("CreateKey", "KeyUsage", "[SIGN_VERIFY, ENCRYPT_DECRYPT, GENERATE_VERIFY_MAC, KEY_AGREEMENT]"),
            ("CreateKey", "KeySpec", "SM2, ML_DSA_44, ML_DSA_65, ML_DSA_87]"),
            ("GenerateDataKeyPair", "KeyPairSpec", "[RSA_2048, ECC_NIST_P384, ML_KEM_512, "),
            ("GetParametersForImport", "WrappingAlgorithm", "RSA_AES_KEY_WRAP_SHA_1, RSA_AES_KEY_WRAP_SHA_256]"),
            ("GetParametersForImport", "WrappingKeySpec", "[RSA_2048, RSA_3072, RSA_4096]"),
            ("ImportKeyMaterial", "ExpirationModel", "[KEY_MATERIAL_DOES_NOT_EXPIRE, KEY_MATERIAL_EXPIRES]"),
            ("CreateCustomKeyStore", "CustomKeyStoreType", "[EXTERNAL_KEY_STORE, AWS_CLOUDHSM]"),
            ("UpdateCustomKeyStore", "XksProxyConnectivity", "[VPC_ENDPOINT_SERVICE, PUBLIC_ENDPOINT]"),
            ("Encapsulate", "EncapsulationAlgorithm", "[ML_KEM]"),
        ]:
            self.fails(INVALID, listing, operation, **{member: "x"})
        result = self.estate.run("localhsm", "kms", "generate-data-key", "--key-id", NO_KEY, "--key-spec", "RSA_2048",
                                 env={"LOCALHSM_ERROR_DETAIL": "1"})
        self.assertRegex(result.stderr, r"(?s)value set: \[RSA_2048, .*must be AES_256 or AES_128")

    def test_origin_must_suit_the_other_parameters(self):
        store, external = {"CustomKeyStoreId": NO_STORE}, {"Origin": "EXTERNAL_KEY_STORE", "XksKeyId": "a-b_c.1"}
        hmac = {"KeySpec": "HMAC_256", "KeyUsage": "GENERATE_VERIFY_MAC"}
        for members, text in [
            ({"Origin": "EXTERNAL_KEY_STORE"}, "An XksKeyId is required to create a KMS key in an external key store."),
            ({"XksKeyId": "a"}, "If you specify an XksKeyId, the value of Origin must be EXTERNAL_KEY_STORE"),
            (external, "Please specify Custom Key Store ID"),
            (store, "If you specify a CustomKeyStoreId, the value of Origin must be AWS_CLOUDHSM or"),
            ({**store, **external, **hmac}, "KeySpec HMAC_256 is not supported for Origin EXTERNAL_KEY_STORE"),
            ({**store, **hmac, "Origin": "AWS_CLOUDHSM"}, "KeySpec HMAC_256 is not supported for Origin AWS_CLOUDHSM"),
            ({"Origin": "EXTERNAL", "KeySpec": "ML_DSA_65", "KeyUsage": "SIGN_VERIFY"},
             "KeySpec ML_DSA_65 is not supported for Origin EXTERNAL"),
        ]:
            self.fails(INVALID, text, "CreateKey", **members)
        self.fails("CustomKeyStoreNotFoundException", NO_STORE, "CreateKey", **store, **external)

    def test_the_message_for_an_unsuitable_key_usage_has_no_final_period(self):
        for usage in "ENCRYPT_DECRYPT", "GENERATE_VERIFY_MAC":
            with self.assertRaisesRegex(ClientError, f"KeyUsage {usage} is not compatible with KeySpec ECC_NIST_P256$"):
                self.kms.create_key(KeySpec="ECC_NIST_P256", KeyUsage=usage)

    def test_only_the_wrong_part_of_an_arn_is_named(self):
        for name, part in (f"arn:aws:iam::{ACCOUNT}:root", "iam"), (ARN.replace("aws", "aws-cn") + "key/a", "aws-cn"):
            self.fails("NotFoundException", "Invalid arn " + part, "DescribeKey", KeyId=name)


class KeyTest(AnswerCase):
    def setUp(self):
        self.key, self.arn = self.make()

    def test_the_reserved_alias_prefix_ignores_case(self):
        for name in "alias/AWS/a", "alias/aWs/a":
            self.fails("NotAuthorizedException", "alias/aws/", "CreateAlias", AliasName=name, TargetKeyId=self.key)
        self.call("CreateAlias", AliasName="alias/AWSome", TargetKeyId=self.key)

    def test_list_aliases_accepts_any_marker(self):
        self.call("CreateAlias", AliasName="alias/marked", TargetKeyId=self.key)
        self.assertEqual([1, 0], [len(self.call("ListAliases", KeyId=self.key, Marker=marker)["Aliases"])
                                  for marker in ("a", "b")])

    def test_tags_of_any_script_can_be_paged(self):
        names = ["a", "\u65e5\u672c", "\U00020000" * 128, "\U00020001"]
        self.call("TagResource", KeyId=self.key, Tags=[{"TagKey": name, "TagValue": ""} for name in names])
        listed, marker = [], None
        for _ in names:
            page = self.call("ListResourceTags", KeyId=self.key, Limit=1, Marker=marker)
            listed, marker = listed + [tag["TagKey"] for tag in page["Tags"]], page.get("NextMarker")
        self.assertEqual((names, None), (listed, marker))
        self.fails("InvalidMarkerException", "Invalid NextMarker: x", "ListResourceTags", KeyId=self.key, Marker="x")

    def test_decryption_errors(self):
        blob = self.call("Encrypt", KeyId=self.key, Plaintext=b"a", EncryptionContext={"a": "b"})["CiphertextBlob"]
        for operation, source in ("Decrypt", ""), ("ReEncrypt", "Source"):
            request = {"CiphertextBlob": blob, "DestinationKeyId": self.key, source + "EncryptionContext": {"a": "b"}}
            rsa = {source + "EncryptionAlgorithm": "RSAES_OAEP_SHA_256"}
            for change, name, text in [
                ({source + "KeyId": NO_KEY}, "IncorrectKeyException", "does not identify"),
                ({source + "KeyId": f"{ARN}key/{NO_KEY}"}, "IncorrectKeyException", "does not identify"),
                ({source + "KeyId": "alias/missing"}, "NotFoundException", "is not found"),
                ({source + "KeyId": NO_KEY, "CiphertextBlob": b"x" * 256, **rsa}, "NotFoundException", "not exist"),
                (rsa, INVALID, "KeyId must not be null"),
                ({source + "EncryptionContext": {"a": ""}}, INVALID, "Invalid EncryptionContext"),
                ({"DryRunModifiers": ["IGNORE_CIPHERTEXT"]}, INVALID, "can only be specified when DryRun is true"),
            ]:
                self.fails(name, text, operation, **{**request, **change})
            self.call(operation, **request)

    def test_grant_without_a_name_has_an_empty_name(self):
        self.call("CreateGrant", KeyId=self.key, GranteePrincipal=ACCOUNT, RetiringPrincipal=ACCOUNT,
                  Operations=["Encrypt"])
        for operation in "ListGrants", "ListRetirableGrants":
            grant, = self.call(operation, KeyId=self.key, RetiringPrincipal=ACCOUNT)["Grants"]
            self.assertEqual("", grant["Name"])

    def test_grant_errors(self):
        signer, _ = self.make(KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")
        self.fails(INVALID, "Operations [Decrypt, VerifyMac] are not supported when creating a grant for an asymmetric "
                   "KMS key with key usage SIGN_VERIFY. Valid operations are [CreateGrant, RetireGrant, DescribeKey, "
                   "GetPublicKey, Sign, Verify]", "CreateGrant", KeyId=signer, GranteePrincipal=ACCOUNT,
                   Operations=["Decrypt", "Sign", "VerifyMac"])
        self.fails("InvalidArnException", "ARN is not valid", "CreateGrant", KeyId=self.key, Operations=["Encrypt"],
                   GranteePrincipal=f"arn:aws:sts::{ACCOUNT}:assumed-role/app")
        for operation in "RevokeGrant", "RetireGrant":
            self.fails("InvalidGrantIdException", "64 hexadecimal", operation, KeyId=self.arn, GrantId="grant")

    def test_grants_can_be_listed_for_a_principal_that_a_new_grant_cannot_have(self):
        for principal in f"arn:aws:sts::{ACCOUNT}:assumed-role/app", f"arn:aws-cn:iam::{ACCOUNT}:role/app":
            self.assertEqual([], self.call("ListRetirableGrants", RetiringPrincipal=principal)["Grants"])

    def test_specs_that_depend_on_the_region_or_on_openssl(self):
        self.fails(UNSUPPORTED, "KeySpec SM2 is not supported in this Region", "CreateKey", KeySpec="SM2")
        for operation in "GenerateDataKeyPair", "GenerateDataKeyPairWithoutPlaintext":
            self.fails(UNSUPPORTED, "DataKeyPairSpec SM2 is not supported in this Region", operation, KeyId=self.key,
                       KeyPairSpec="SM2")
            self.fails(UNSUPPORTED, "does not simulate ML-KEM", operation, KeyId=self.key, KeyPairSpec="ML_KEM_768")
        request = {"KeyId": self.key, "KeyPairSpec": "ML_DSA_87"}
        if lab.openssl_version() < (3, 5):
            self.fails(UNSUPPORTED, "needs OpenSSL 3.5", "GenerateDataKeyPair", **request)
            return
        pair = self.call("GenerateDataKeyPair", **request)
        self.assertEqual(pair["PrivateKeyPlaintext"],
                         self.call("Decrypt", CiphertextBlob=pair["PrivateKeyCiphertextBlob"])["Plaintext"])


class Ed25519phTest(AnswerCase):
    DIGEST = hashlib.sha512(b"message").digest()

    def request(self, region="us-east-1"):
        made = self.call("CreateKey", region, KeySpec="ECC_NIST_EDWARDS25519", KeyUsage="SIGN_VERIFY")
        return {"region": region, "KeyId": made["KeyMetadata"]["KeyId"], "SigningAlgorithm": "ED25519_PH_SHA_512"}

    def test_invalid_message_types(self):
        request, chinese = self.request(), self.request("cn-north-1")
        for operation in "Sign", "Verify":
            for members, text in [
                ({**chinese, "MessageType": "RAW"}, "Message type RAW is incompatible"),
                ({**chinese, "MessageType": "PRE_HASH"}, "Message type PRE_HASH is incompatible"),
                ({**request, "MessageType": "PRE_HASH", "SigningAlgorithm": "ED25519_SHA_512"}, "is incompatible"),
                ({**request, "MessageType": "PRE_HASH", "Message": b"short"}, "is invalid length"),
            ]:
                self.fails(INVALID, text, operation, **{"Message": self.DIGEST, "Signature": b"x", **members})

    def test_a_message_and_its_digest_have_the_same_signature(self):
        if lab.openssl_version() < (3, 4):
            self.skipTest("Ed25519ph of a digest needs OpenSSL 3.4")
        request = self.request()
        raw, prehashed, hashed_twice = (
            self.call("Sign", **request, MessageType=kind, Message=message)["Signature"]
            for kind, message in (("RAW", b"message"), ("PRE_HASH", self.DIGEST), ("DIGEST", self.DIGEST)))
        self.assertEqual(raw, prehashed)
        self.assertNotEqual(raw, hashed_twice)
        self.call("Verify", **request, MessageType="PRE_HASH", Message=self.DIGEST, Signature=base64.b64decode(raw))


class ControlPlaneTest(AnswerCase):
    def invalid(self, text, operation, **members):
        self.fails("CloudHsmInvalidRequestException", text, operation, service="cloudhsmv2", **members)

    def test_cluster_errors(self):
        subnet = "subnet-0000000000000001a"
        request = {"HsmType": "hsm2m.medium", "Mode": "FIPS", "SubnetIds": [subnet]}
        cluster = self.call("CreateCluster", service="cloudhsmv2", **request)["Cluster"]["ClusterId"]
        for operation in "CreateCluster", "TagResource":
            self.invalid("The request is malformed because of invalid patterns in tag keys or values.", operation,
                         **request, ResourceId=cluster, TagList=[{"Key": "aws:a", "Value": "b"}])
        for subnets, constraint in ([subnet] * 11, "have length less"), ([subnet, "x"], "satisfy constraint: ["):
            self.invalid(violation(f"[{', '.join(subnets)}]", "subnetIds", constraint), "CreateCluster",
                         **{**request, "SubnetIds": subnets})
        self.invalid(f"Cluster {cluster} is in state UNINITIALIZED and cannot be modified.", "ModifyCluster",
                     ClusterId=cluster, HsmType="hsm1.medium")

    def test_resource_policy_operations_need_their_optional_parameters(self):
        for verb in "Get", "Put", "Delete":
            self.invalid("ResourceArn must not be null.", verb + "ResourcePolicy")
        self.invalid("Policy must not be null.", "PutResourcePolicy", ResourceArn="x")


class ConnectionTest(EndpointTest):
    def test_a_connection_answers_after_a_minute_without_requests(self):
        # Unlike boto3, this client doesn't reconnect if the server has closed the connection.
        connection = http.client.HTTPConnection("127.0.0.1", self.port)
        self.addCleanup(connection.close)
        for pause in 0, 65:
            time.sleep(pause)
            connection.request("GET", "/health")
            self.assertEqual({"status": "ok"}, json.load(connection.getresponse()))


if __name__ == "__main__":
    unittest.main(verbosity=2)
