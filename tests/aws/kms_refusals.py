#!/usr/bin/python3
"""Dry runs make every check of the real call, and errors are those that were recorded from AWS."""

import unittest

from endpoint_case import EndpointTest

DRY = "DryRunOperationException"


class RefusalsTest(EndpointTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.aes, cls.rsa, cls.ec, cls.ecdh, cls.mac = (
            cls.kms.create_key(KeySpec=spec, KeyUsage=usage)["KeyMetadata"]["KeyId"] for spec, usage in (
                ("SYMMETRIC_DEFAULT", "ENCRYPT_DECRYPT"), ("RSA_2048", "ENCRYPT_DECRYPT"),
                ("ECC_NIST_P256", "SIGN_VERIFY"), ("ECC_NIST_P256", "KEY_AGREEMENT"),
                ("HMAC_256", "GENERATE_VERIFY_MAC")))
        cls.blob = cls.kms.encrypt(KeyId=cls.aes, Plaintext=b"x" * 300)["CiphertextBlob"]

    def fails(self, name, operation, **members):
        self.refused(name, "", self.call, operation=operation, **members)

    def test_a_dry_run_fails_as_the_real_call_does(self):
        oaep = {"KeyId": self.rsa, "EncryptionAlgorithm": "RSAES_OAEP_SHA_256"}
        signing = {"KeyId": self.ec, "Message": b"m", "SigningAlgorithm": "ECDSA_SHA_256"}
        hmac = {"KeyId": self.mac, "Message": b"m", "MacAlgorithm": "HMAC_SHA_256"}
        again = {"CiphertextBlob": self.blob, "DestinationKeyId": self.aes}
        grant = {"KeyId": self.aes, "GranteePrincipal": "111122223333", "Operations": ["Encrypt"]}
        granted = {"KeyId": self.aes, "GrantId": self.call("CreateGrant", **grant)["GrantId"]}
        for operation, good, bad, name in [
            ("Encrypt", {**oaep, "Plaintext": b"x"}, {"Plaintext": b"x" * 191}, "Validation"),
            ("Decrypt", {"CiphertextBlob": self.blob}, {"EncryptionContext": {"a": "b"}}, "InvalidCiphertext"),
            ("Decrypt", {**oaep, "CiphertextBlob": self.kms.encrypt(**oaep, Plaintext=b"x")["CiphertextBlob"]},
             {"CiphertextBlob": b"x" * 256}, "InvalidCiphertext"),
            ("ReEncrypt", again, {"DestinationKeyId": self.mac}, "InvalidKeyUsage"),
            ("ReEncrypt", again, {"DestinationKeyId": self.rsa, "DestinationEncryptionAlgorithm": "RSAES_OAEP_SHA_1"},
             "Validation"),
            ("Sign", signing, {"MessageType": "DIGEST"}, "Validation"),
            ("Verify", {**signing, "Signature": self.kms.sign(**signing)["Signature"]}, {"Message": b"n"},
             "KMSInvalidSignature"),
            ("GenerateMac", hmac, {"MacAlgorithm": "HMAC_SHA_512"}, "InvalidKeyUsage"),
            ("VerifyMac", {**hmac, "Mac": self.kms.generate_mac(**hmac)["Mac"]}, {"Message": b"n"}, "KMSInvalidMac"),
            ("DeriveSharedSecret", {"KeyId": self.ecdh, "KeyAgreementAlgorithm": "ECDH",
                                    "PublicKey": self.kms.get_public_key(KeyId=self.ec)["PublicKey"]},
             {"PublicKey": b"x"}, "Validation"),
            ("GenerateDataKey", {"KeyId": self.aes, "KeySpec": "AES_256"}, {"NumberOfBytes": 8}, "Validation"),
            ("GenerateDataKeyPair", {"KeyId": self.aes, "KeyPairSpec": "RSA_4096"}, {"KeyPairSpec": "SM2"},
             "UnsupportedOperation"),
            ("CreateGrant", grant, {"Operations": ["Sign"]}, "Validation"),
            ("RetireGrant", granted, {"KeyId": self.ec}, "NotFound"),
            ("RevokeGrant", granted, {"KeyId": self.ec}, "NotFound"),
        ]:
            with self.subTest(operation, **bad):
                self.fails(DRY, operation, **good, DryRun=True)
                for is_dry in False, True:
                    self.fails(name + "Exception", operation, **{**good, **bad}, DryRun=is_dry)
        kept, = self.kms.list_grants(KeyId=self.aes)["Grants"]
        self.assertEqual(granted["GrantId"], kept["GrantId"])

    def test_a_dry_run_can_ignore_the_ciphertext(self):
        for operation, key, more in [("Decrypt", "KeyId", {}),
                                     ("ReEncrypt", "SourceKeyId", {"DestinationKeyId": self.aes})]:
            dry = {"DryRun": True, "DryRunModifiers": ["IGNORE_CIPHERTEXT"], key: self.aes, **more}
            for change, name in [({}, DRY), ({"CiphertextBlob": b"x"}, DRY), ({key: None}, "ValidationException"),
                                 ({key: self.mac}, "InvalidKeyUsageException"),
                                 ({"DryRunModifiers": []}, "ValidationException"),
                                 ({"DryRun": False}, "ValidationException"),
                                 ({"DryRun": False, "CiphertextBlob": b"x"}, "InvalidCiphertextException")]:
                with self.subTest(operation, **change):
                    self.fails(name, operation, **{**dry, **change})
        self.fails("InvalidKeyUsageException", "ReEncrypt", **{**dry, "DestinationKeyId": self.mac})

    def test_another_key_is_incorrect_whatever_its_kind(self):
        for key in self.make()[0], self.rsa, self.ec, self.mac:
            self.fails("IncorrectKeyException", "Decrypt", CiphertextBlob=self.blob, KeyId=key)
            self.fails("IncorrectKeyException", "ReEncrypt", CiphertextBlob=self.blob, SourceKeyId=key,
                       DestinationKeyId=self.aes)

    def test_an_alias_where_an_id_is_needed(self):
        self.kms.create_alias(AliasName="alias/one", TargetKeyId=self.aes)
        for name in "alias/one", self.kms.list_aliases(KeyId=self.aes)["Aliases"][0]["AliasArn"]:
            for operation in "GetKeyPolicy", "DisableKey", "ListGrants", "ListResourceTags", "GetKeyRotationStatus":
                self.refused("InvalidArnException", "Key Aliases are not supported for this operation.", self.call,
                             operation=operation, KeyId=name)
            self.refused("ValidationException", "Aliases must refer to keys. Not aliases", self.kms.create_alias,
                         AliasName="alias/two", TargetKeyId=name)

    def test_a_colon_in_a_new_alias(self):
        self.refused("ValidationException", "invalid characters", self.kms.create_alias, AliasName="alias/a:b",
                     TargetKeyId=self.aes)

    def test_the_limit_of_rotations_on_demand(self):
        key, arn = self.make()
        for _ in range(25):
            self.call("RotateKeyOnDemand", KeyId=key)
        self.refused("LimitExceededException", f"No more on-demand rotations can be performed for this key: {arn}",
                     self.call, operation="RotateKeyOnDemand", KeyId=key)

    def test_a_public_key_that_is_none(self):
        self.refused("ValidationException", None, self.call, operation="DeriveSharedSecret", KeyId=self.ecdh,
                     KeyAgreementAlgorithm="ECDH", PublicKey=b"text")

    def test_the_deprecated_member_lacks_the_newer_key_specs(self):
        self.fails("ValidationException", "CreateKey", CustomerMasterKeySpec="ECC_NIST_EDWARDS25519",
                   KeyUsage="SIGN_VERIFY")

    def test_reserved_tags_in_any_case(self):
        for name in "aws:a", "AWS:a", "aWs:":
            tags = [{"TagKey": name, "TagValue": ""}]
            self.fails("TagException", "CreateKey", Tags=tags)
            self.fails("TagException", "TagResource", KeyId=self.aes, Tags=tags)


if __name__ == "__main__":
    unittest.main(verbosity=2)
