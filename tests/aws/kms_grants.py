#!/usr/bin/python3
"""Tests KMS grants, including their life cycle, grant tokens, and invalid grant parameters."""

import unittest

from endpoint_case import ARN, EndpointTest

ROLE, SERVICE = "arn:aws:iam::111122223333:role/r", "s3.amazonaws.com"
ENCRYPT = {"Encrypt", "Decrypt", "ReEncryptFrom", "ReEncryptTo"}
DATA_KEYS = {f"GenerateDataKey{pair}{blind}" for pair in ("", "Pair") for blind in ("", "WithoutPlaintext")}
OPERATIONS = {
    ("SYMMETRIC_DEFAULT", "ENCRYPT_DECRYPT"): ENCRYPT | DATA_KEYS,
    ("RSA_2048", "ENCRYPT_DECRYPT"): ENCRYPT | {"GetPublicKey"},
    ("ECC_NIST_P256", "SIGN_VERIFY"): {"Sign", "Verify", "GetPublicKey"},
    ("ECC_NIST_P256", "KEY_AGREEMENT"): {"DeriveSharedSecret", "GetPublicKey"},
    ("HMAC_256", "GENERATE_VERIFY_MAC"): {"GenerateMac", "VerifyMac"},
}


class GrantsTest(EndpointTest):
    def grant(self, key, **members):
        return self.call("CreateGrant", **{"KeyId": key, "GranteePrincipal": ROLE, "Operations": ["DescribeKey"],
                                           **members})

    def invalid(self, text, key, **members):
        self.refused("ValidationException", text, self.grant, key=key, **members)

    def test_named_grants_are_idempotent_but_unnamed_grants_are_not(self):
        key, other = (self.kms.create_key()["KeyMetadata"]["KeyId"] for _ in range(2))

        def grant(**members):
            terms = {"KeyId": key, "GranteePrincipal": ROLE, "Operations": ["Encrypt"], **members}
            return self.kms.create_grant(**terms)["GrantId"]

        ids = [grant(), grant(Name="a"), grant(), grant(Name="b"), grant(Name="a", Operations=["Decrypt"])]
        self.assertEqual([grant(Name="a"), grant(Name="b")], [ids[1], ids[3]])
        self.assertEqual([found["GrantId"] for found in self.kms.list_grants(KeyId=key)["Grants"]], sorted(ids))
        self.assertNotIn(grant(Name="a", KeyId=other), ids)
        page = self.kms.list_grants(KeyId=key, GrantId=ids[3], Limit=1)
        self.assertEqual(([found["Name"] for found in page["Grants"]], page["Truncated"]), (["b"], False))
        self.assertEqual(self.kms.list_grants(KeyId=other, GrantId=ids[3])["Grants"], [])
        self.refused("NotFoundException", "", self.kms.revoke_grant, KeyId=other, GrantId=ids[1])
        self.kms.revoke_grant(KeyId=key, GrantId=ids[1])
        self.assertEqual(grant(Name="a"), ids[1])
        self.kms.revoke_grant(KeyId=key, GrantId=ids[0])
        self.assertNotIn(grant(), ids)

    def test_named_grant_id_ignores_operation_and_context_order(self):
        key, _ = self.make()

        def grant(operations, context, kind="EncryptionContextEquals"):
            return self.grant(key, Name="n", Operations=operations, Constraints={kind: context})["GrantId"]

        first = grant(["Encrypt", "Decrypt"], {"a": "1", "b": "2"})
        self.assertEqual(grant(["Decrypt", "Encrypt", "Decrypt"], {"b": "2", "a": "1"}), first)
        others = {grant(["Encrypt"], {"a": "1", "b": "2"}), grant(["Encrypt", "Decrypt"], {"a": "2", "b": "1"}),
                  grant(["Encrypt", "Decrypt"], {"a": "1", "b": "2"}, "EncryptionContextSubset")}
        self.assertEqual((len(others - {first}), len(self.kms.list_grants(KeyId=key)["Grants"])), (3, 4))

    def test_retire_requires_an_existing_grant_and_an_arn(self):
        (key, arn), retire = self.make(), self.kms.retire_grant
        first, second = self.grant(key), self.grant(key)
        retire(KeyId=arn, GrantId=first["GrantId"])
        self.refused("AccessDeniedException", "not authorized to perform: kms:RetireGrant", retire, KeyId=arn,
                     GrantId=first["GrantId"])
        self.refused("NotFoundException", f"Invalid arn {key}", retire, KeyId=key, GrantId=second["GrantId"])
        retire(KeyId=arn, GrantId=second["GrantId"])
        self.assertEqual(self.kms.list_grants(KeyId=key)["Grants"], [])

    def test_grants(self):
        (key, arn), user = self.make(), "arn:aws:iam::111122223333:user/u"
        wanted = {"KeyId": key, "GranteePrincipal": user, "Operations": ["Encrypt", "Decrypt"], "Name": "n"}
        made = self.kms.create_grant(**wanted)
        self.assertEqual(made["GrantId"], self.kms.create_grant(**wanted)["GrantId"])
        other = self.kms.create_grant(KeyId=key, GranteePrincipal=user, RetiringPrincipal=user,
                                      Operations=["Encrypt"], Constraints={"EncryptionContextEquals": {"a": "b"}})
        listed = {grant["GrantId"]: grant for grant in self.kms.list_grants(KeyId=key)["Grants"]}
        first, second = listed[made["GrantId"]], listed[other["GrantId"]]
        self.assertEqual((arn, "n", ["Encrypt", "Decrypt"]), (first["KeyId"], first["Name"], first["Operations"]))
        self.assertEqual({"EncryptionContextEquals": {"a": "b"}}, second["Constraints"])
        found = [grant["GrantId"] for grant in self.kms.list_retirable_grants(RetiringPrincipal=user)["Grants"]]
        self.assertEqual([other["GrantId"]], found)
        self.kms.retire_grant(GrantToken=other["GrantToken"])
        self.kms.revoke_grant(KeyId=key, GrantId=made["GrantId"])
        self.assertEqual([], self.kms.list_grants(KeyId=key)["Grants"])
        self.refused("NotFoundException", "", self.kms.revoke_grant, KeyId=key, GrantId=made["GrantId"])

    def test_operations_must_be_valid_for_the_key_type(self):
        for (spec, usage), allowed in OPERATIONS.items():
            key, _ = self.make(KeySpec=spec, KeyUsage=usage)
            self.grant(key, Operations=[*allowed, "CreateGrant", "RetireGrant", "DescribeKey"])
            for operation in set().union(*OPERATIONS.values()) - allowed:
                self.invalid(f"Operations [{operation}] are not supported", key, Operations=["DescribeKey", operation])
        self.invalid("only the CreateGrant", key, Operations=["CreateGrant"])
        self.invalid("at least one", key, Operations=[])

    def test_constraints(self):
        (key, _), (mac, _) = self.make(), self.make(KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC")
        largest = dict.fromkeys("abcdefgh", "é" * 384)
        for name in "EncryptionContextEquals", "EncryptionContextSubset":
            self.grant(key, Constraints={name: largest})
            self.invalid("8 pairs", key, Constraints={name: {**largest, "i": "i"}})
            self.invalid("384 characters", key, Constraints={name: {"a": "x" * 385}})
            self.invalid("HMAC_256", mac, Constraints={name: {"a": "b"}})
        self.invalid("constraints.sourceArn", key, Constraints={"SourceArn": "this is long but no ARN"})

    def test_service_principals(self):
        key, arn = self.make()
        terms = {"GranteeServicePrincipal": SERVICE, "RetiringServicePrincipal": SERVICE,
                 "Constraints": {"SourceArn": arn}}
        self.grant(key, GranteePrincipal=None, **terms)
        listed, = self.call("ListGrants", KeyId=key)["Grants"]
        self.assertEqual(terms, {name: listed[name] for name in terms})
        self.invalid("not both", key, **terms)
        self.invalid("not both", key, RetiringPrincipal=ROLE, RetiringServicePrincipal=SERVICE)
        for name, text in zip(terms, ("GranteePrincipal", "RetiringPrincipal", "SourceArn")):
            self.invalid(text, key, **{**terms, "GranteePrincipal": None, name: None})
        self.refused("ValidationException", "RetiringPrincipal", self.call, operation="ListRetirableGrants")

    def test_principal_must_be_valid(self):
        key, _ = self.make()
        for good in ROLE, SERVICE, "111122223333", "arn:aws:sts::444455556666:assumed-role/a/b":
            self.grant(key, GranteePrincipal=good, RetiringPrincipal=good)
        for bad in "alice", ARN + "key/a", "arn:aws:iam::111122223333:group/g":
            for member in "GranteePrincipal", "RetiringPrincipal":
                self.refused("InvalidArnException", bad, self.grant, key=key, **{member: bad})

    def test_filter_is_applied_before_pagination(self):
        key, _ = self.make()
        made = [self.grant(key, GranteePrincipal=ROLE + suffix)["GrantId"] for suffix in "ababa"]
        first = self.kms.list_grants(KeyId=key, GranteePrincipal=ROLE + "b", Limit=1)
        last = self.kms.list_grants(KeyId=key, GranteePrincipal=ROLE + "b", Limit=1, Marker=first["NextMarker"])
        self.assertEqual(sorted(made[1::2]), [grant["GrantId"] for grant in first["Grants"] + last["Grants"]])
        self.assertFalse(last["Truncated"])

    def test_tokens(self):
        key, _ = self.make()
        first, second = self.grant(key), self.grant(key)
        token, retire = first["GrantToken"], self.kms.retire_grant
        for bad in "nonsense", first["GrantId"], token[:-4]:
            self.refused("InvalidGrantTokenException", "CreateGrant", retire, GrantToken=bad)
            blob = self.kms.encrypt(KeyId=key, Plaintext=b"x", GrantTokens=[token, bad])["CiphertextBlob"]
            self.assertEqual(b"x", self.kms.decrypt(CiphertextBlob=blob, GrantTokens=[bad])["Plaintext"])
        self.invalid("less than or equal to 10", key, GrantTokens=[token] * 11)
        self.refused("ValidationException", "different grants", retire, GrantToken=token, GrantId=second["GrantId"])
        self.refused("ValidationException", "KeyId and GrantId", retire, GrantId=first["GrantId"])
        retire(GrantToken=token)
        self.kms.encrypt(KeyId=key, Plaintext=b"x", GrantTokens=[token, second["GrantToken"]])


if __name__ == "__main__":
    unittest.main(verbosity=2)
