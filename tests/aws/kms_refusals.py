#!/usr/bin/python3
"""Tests that KMS errors match those recorded from AWS, and that dry runs perform the same checks as real calls."""

import unittest

from endpoint_case import ARN, EndpointTest

DRY = "DryRunOperationException"


class ErrorsTest(EndpointTest):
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
            ("RetireGrant", {**granted, "KeyId": f"{ARN}key/{self.aes}"}, {"KeyId": f"{ARN}key/{self.ec}"},
             "AccessDenied"),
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
                                 ({"DryRun": False, "CiphertextBlob": b"x"}, "ValidationException")]:
                with self.subTest(operation, **change):
                    self.fails(name, operation, **{**dry, **change})
        self.fails("InvalidKeyUsageException", "ReEncrypt", **{**dry, "DestinationKeyId": self.mac})

    def test_wrong_key_of_any_type_raises_incorrect_key(self):
        for key in self.make()[0], self.rsa, self.ec, self.mac:
            self.fails("IncorrectKeyException", "Decrypt", CiphertextBlob=self.blob, KeyId=key)
            self.fails("IncorrectKeyException", "ReEncrypt", CiphertextBlob=self.blob, SourceKeyId=key,
                       DestinationKeyId=self.aes)

    def test_alias_is_rejected_where_a_key_id_is_required(self):
        self.kms.create_alias(AliasName="alias/one", TargetKeyId=self.aes)
        for name in "alias/one", self.kms.list_aliases(KeyId=self.aes)["Aliases"][0]["AliasArn"]:
            for operation in "GetKeyPolicy", "DisableKey", "ListGrants", "ListResourceTags", "GetKeyRotationStatus":
                self.refused("InvalidArnException", "Key Aliases are not supported for this operation.", self.call,
                             operation=operation, KeyId=name)
            self.refused("ValidationException", "Aliases must refer to keys. Not aliases", self.kms.create_alias,
                         AliasName="alias/two", TargetKeyId=name)

    def test_alias_name_with_a_colon_is_rejected(self):
        self.refused("ValidationException", "invalid characters", self.kms.create_alias, AliasName="alias/a:b",
                     TargetKeyId=self.aes)

    def test_on_demand_rotation_conflicts_with_an_imminent_automatic_rotation(self):
        """The source is the description of ConflictException under RotateKeyOnDemand in the KMS API Reference."""
        key, _ = self.make()
        self.call("EnableKeyRotation", KeyId=key, RotationPeriodInDays=90)
        self.pass_time(f"{90 * 24 * 60 - 22}m")
        self.call("RotateKeyOnDemand", KeyId=key)
        self.pass_time("2m")
        self.refused("ConflictException", "20 minutes", self.call, operation="RotateKeyOnDemand", KeyId=key)
        self.pass_time("20m")
        self.call("RotateKeyOnDemand", KeyId=key)
        self.assertEqual(["ON_DEMAND", "AUTOMATIC", "ON_DEMAND"],
                         [each["RotationType"] for each in self.call("ListKeyRotations", KeyId=key)["Rotations"]])

    def test_on_demand_rotation_limit(self):
        key, arn = self.make()
        for _ in range(25):
            self.call("RotateKeyOnDemand", KeyId=key)
        self.refused("LimitExceededException", f"No more on-demand rotations can be performed for this key: {arn}",
                     self.call, operation="RotateKeyOnDemand", KeyId=key)

    def test_derive_shared_secret_rejects_an_invalid_public_key(self):
        self.refused("ValidationException", None, self.call, operation="DeriveSharedSecret", KeyId=self.ecdh,
                     KeyAgreementAlgorithm="ECDH", PublicKey=b"text")

    def test_customer_master_key_spec_rejects_newer_key_specs(self):
        self.fails("ValidationException", "CreateKey", CustomerMasterKeySpec="ECC_NIST_EDWARDS25519",
                   KeyUsage="SIGN_VERIFY")

    def test_reserved_tag_prefix_is_case_insensitive(self):
        for name in "aws:a", "AWS:a", "aWs:":
            tags = [{"TagKey": name, "TagValue": ""}]
            self.fails("TagException", "CreateKey", Tags=tags)
            self.fails("TagException", "TagResource", KeyId=self.aes, Tags=tags)

    def strict(self):
        self.estate.lab_command("set", "strict", "on")
        self.addCleanup(self.estate.lab_command, "set", "strict", "off")

    def new(self, spec, usage, **members):
        return self.make(KeySpec=spec, KeyUsage=usage, **members)[0]

    def test_validation_order_is_origin_usage_state_and_spec(self):
        key = self.new("HMAC_256", "GENERATE_VERIFY_MAC")
        self.kms.disable_key_rotation(KeyId=key)
        for operation in "EnableKeyRotation", "RotateKeyOnDemand":
            self.refused("UnsupportedOperationException", None, self.call, operation=operation, KeyId=key)
        for change, name in ("DisableKey", "DisabledException"), ("ScheduleKeyDeletion", "KMSInvalidStateException"):
            self.call(change, KeyId=key)
            self.fails("InvalidKeyUsageException", "Sign", KeyId=key, Message=b"m", SigningAlgorithm="ECDSA_SHA_256")
            self.fails(name, "GenerateMac", KeyId=key, Message=b"m", MacAlgorithm="HMAC_SHA_512")
            for operation in "EnableKeyRotation", "DisableKeyRotation", "RotateKeyOnDemand":
                self.fails(name, operation, KeyId=key)
        self.refused("UnsupportedOperationException", "origin is EXTERNAL", self.kms.enable_key_rotation,
                     KeyId=self.new("HMAC_256", "GENERATE_VERIFY_MAC", Origin="EXTERNAL"))

    def test_error_messages_match_those_recorded_from_aws(self):
        arn = self.kms.describe_key(KeyId=self.aes)["KeyMetadata"]["Arn"]
        ed25519 = {"KeyId": self.new("ECC_NIST_EDWARDS25519", "SIGN_VERIFY"), "Message": b"m"}
        for operation, members, name, text in [
            ("Decrypt", {"KeyId": self.rsa, "CiphertextBlob": b"x" * 256}, "InvalidCiphertext", None),
            ("Encrypt", {"KeyId": self.rsa, "Plaintext": b"x", "EncryptionAlgorithm": "RSAES_OAEP_SHA_1",
                         "EncryptionContext": {"a": "b"}}, "Validation", "decrypting with asymmetric CMKs."),
            ("GenerateDataKey", {"KeyId": self.rsa, "KeySpec": "AES_256"}, "InvalidKeyUsage", "with an asymmetric CMK"),
            ("GenerateDataKey", {"KeyId": self.mac}, "Validation", "either number of bytes or key spec."),
            ("GenerateDataKey", {"KeyId": "alias/none"}, "NotFound", "is not found."),
            ("DescribeKey", {"KeyId": arn[:-36] + "short"}, "NotFound", "Invalid keyId short"),
            ("Sign", {**ed25519, "SigningAlgorithm": "SYMMETRIC_DEFAULT"}, "InvalidKeyUsage", "incompatible with key"),
            ("Sign", {**ed25519, "SigningAlgorithm": "ED25519_SHA_512", "MessageType": "DIGEST"}, "Validation",
             "Message type DIGEST is incompatible with algorithm ED25519_SHA_512."),
            ("UpdatePrimaryRegion", {"KeyId": arn, "PrimaryRegion": "eu-west-1"}, "UnsupportedOperation",
             arn + " is not a multi-region key."),
            ("ImportKeyMaterial", {"KeyId": self.make(Origin="EXTERNAL")[0], "ImportToken": b"x", "ValidTo": 1,
                                   "EncryptedKeyMaterial": b"x"}, "Validation", "ValidTo must be in the future"),
            ("CreateKey", {"KeySpec": "ML_KEM_768", "KeyUsage": "ENCAPSULATE_DECAPSULATE"}, "UnsupportedOperation",
             "does not simulate ML-KEM keys"),
            ("CreateKey", {"KeySpec": "RSA_2048", "KeyUsage": "ENCAPSULATE_DECAPSULATE"}, "Validation", "RSA_2048"),
        ]:
            with self.subTest(operation, **members):
                self.refused(name + "Exception", text, self.call, operation=operation, **members)

    def test_list_operations_accept_a_limit_of_at_most_1000(self):
        for operation in ("ListAliases", "ListGrants", "ListKeyPolicies", "ListKeyRotations", "ListKeys",
                          "ListResourceTags", "ListRetirableGrants", "DescribeCustomKeyStores"):
            members = {"KeyId": self.aes, "RetiringPrincipal": "111122223333"}
            self.assertFalse(self.call(operation, **members, Limit=1000)["Truncated"])
            self.refused("ValidationException", "less than or equal to 1000", self.call, operation=operation,
                         **members, Limit=1001)

    def test_strict_mode_omits_explanations_from_error_messages(self):
        key, other = (self.make(Origin="EXTERNAL")[0] for _ in range(2))
        token = self.kms.get_parameters_for_import(KeyId=key, WrappingAlgorithm="RSAES_OAEP_SHA_256",
                                                   WrappingKeySpec="RSA_2048")["ImportToken"]
        load = {"ImportToken": token, "EncryptedKeyMaterial": b"x" * 256,
                "ExpirationModel": "KEY_MATERIAL_DOES_NOT_EXPIRE"}
        store = {"CustomKeyStoreName": "a", "CloudHsmClusterId": "cluster-abcdefghijk", "TrustAnchorCertificate": "a",
                 "KeyStorePassword": "password"}
        cases = [
            ("ImportKeyMaterial", {**load, "KeyId": key}, "InvalidCiphertext", "could not be decrypted"),
            ("ImportKeyMaterial", {**load, "KeyId": other}, "InvalidImportToken", "a different KMS key"),
            ("GetPublicKey", {"KeyId": self.aes}, "UnsupportedOperation", "no public key"),
            ("CreateCustomKeyStore", store, "CloudHsmClusterNotFound", "does not exist"),
            ("ConnectCustomKeyStore", {"CustomKeyStoreId": "a"}, "CustomKeyStoreNotFound", "does not exist"),
            ("DescribeCustomKeyStores", store, "CustomKeyStoreNotFound", "does not exist"),
            ("DescribeCustomKeyStores", {**store, "CustomKeyStoreId": "a"}, "Validation", "not both"),
            ("DescribeCustomKeyStores", {"Marker": "a"}, "InvalidMarker", "Invalid marker"),
            ("Forget", {}, "UnknownOperation", "no operation"),
        ]
        for operation, members, name, advice in cases:
            self.refused(name + "Exception", advice, self.call, operation=operation, **members)
        self.strict()
        for operation, members, name, _ in cases:
            self.refused(name + "Exception", None, self.call, operation=operation, **members)
        result = self.estate.run("localhsm", "kms", "get-public-key", "--key-id", self.aes,
                                 env={"LOCALHSM_ERROR_DETAIL": "1"})
        self.assertRegex(result.stderr, r"GetPublicKey operation: \n(.*\n)*.*has no public key")

    def test_only_a_refusal_gets_the_advice_to_wait(self):
        def encrypt(*options):
            return self.estate.run("localhsm", "kms", "encrypt", "--key-id", key, "--plaintext", "aGk=", *options,
                                   env={"LOCALHSM_ERROR_DETAIL": "1"}).stderr

        key = self.kms.create_key(MultiRegion=True)["KeyMetadata"]["KeyId"]
        self.estate.lab_command("set", "lag", "realistic")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        self.kms.replicate_key(KeyId=key, ReplicaRegion="eu-west-1")
        self.assertRegex(encrypt("--region", "eu-west-1"), f"{key} is still being created.* wait")
        dry_run = encrypt("--dry-run")
        self.assertIn("would have succeeded", dry_run)
        self.assertNotIn("wait", dry_run)

    def test_a_permanent_key_state_gets_no_advice_to_wait(self):
        def hint(*words):
            return self.estate.run("localhsm", "kms", *words, env={"LOCALHSM_ERROR_DETAIL": "1"}).stderr

        doomed, _ = self.make()
        self.estate.write("blob", self.kms.encrypt(KeyId=doomed, Plaintext=b"a")["CiphertextBlob"])
        self.kms.schedule_key_deletion(KeyId=doomed)
        key = self.estate.lab_command("kms", "create-key", "--multi-region", "--region",
                                      "eu-west-1").answer["KeyMetadata"]["KeyId"]
        self.estate.lab_command("set", "lag", "realistic")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        self.estate.lab_command("kms", "replicate-key", "--key-id", key, "--region", "eu-west-1",
                                "--replica-region", "us-east-1")
        self.assertIn("is still being created", hint("disable-key", "--key-id", key))
        for words in ("decrypt", "--ciphertext-blob", "fileb://blob"), ("cancel-key-deletion", "--key-id", key):
            refusal = hint(*words)
            self.assertIn("pending deletion", refusal)
            self.assertNotIn("wait", refusal)

    def test_invalid_contexts_tags_digests_and_principals(self):
        def tag(text):
            return {"KeyId": self.aes, "Tags": [{"TagKey": "a", "TagValue": text}]}

        def context(value):
            return {"KeyId": self.aes, "Plaintext": b"x", "KeySpec": "AES_128", "EncryptionContext": {"a": value}}

        cases = [(operation, context(value), "ValidationException", "Invalid EncryptionContext")
                 for operation in ("Encrypt", "GenerateDataKey") for value in ("", "v" * 8150)]
        cases += [("TagResource", tag(text), "TagException", "Invalid tag") for text in ("R & D", "a,b", "1\u20132")]
        cases += [("CreateKey", {"Tags": [{"TagKey": "*", "TagValue": ""}]}, "TagException", "Invalid tag")]
        for operation, members, name, text in cases:
            self.refused(name, text, self.call, operation=operation, **members)
        signer = self.new("ECC_NIST_EDWARDS25519", "SIGN_VERIFY")
        self.refused("ValidationException", "Digest is invalid length for algorithm ED25519_PH_SHA_512.", self.kms.sign,
                     KeyId=signer, Message=b"m", MessageType="DIGEST", SigningAlgorithm="ED25519_PH_SHA_512")
        refusal = self.estate.run("localhsm", "kms", "sign", "--key-id", signer, "--message", "bQ==", "--message-type",
                                  "DIGEST", "--signing-algorithm", "ED25519_PH_SHA_512",
                                  env={"LOCALHSM_ERROR_DETAIL": "1"})
        self.assertIn("Pass a digest of 64 bytes. The message has 1 byte.", refusal.stderr)
        self.refused("InvalidArnException", "ARN is not valid: arn:aws:iam::111122223333:a",
                     self.kms.list_retirable_grants, RetiringPrincipal="arn:aws:iam::111122223333:a")
        self.call("Encrypt", **context("v" * 8149))
        self.call("TagResource", **tag("\u00c9quipe \u65e5\u672c 1_.:/=+-@"))

    def test_strict_mode_has_no_rotation_status_for_an_imported_hmac_key(self):
        mac = self.new("HMAC_256", "GENERATE_VERIFY_MAC", Origin="EXTERNAL")
        self.kms.get_key_rotation_status(KeyId=mac)
        self.strict()
        self.refused("UnsupportedOperationException", "origin is EXTERNAL", self.kms.get_key_rotation_status, KeyId=mac)
        for key in self.ec, self.make(Origin="EXTERNAL")[0]:
            self.assertFalse(self.kms.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
