#!/usr/bin/python3
"""Tests KMS signing, encryption, MACs, key agreement, and key import, and verifies the results with OpenSSL."""

import base64
import calendar
import os
import subprocess
import tempfile
import time
import unittest

from endpoint_case import EndpointTest

CURVES = {"ECC_NIST_P256": ("prime256v1", 256), "ECC_NIST_P384": ("secp384r1", 384),
          "ECC_NIST_P521": ("secp521r1", 512), "ECC_SECG_P256K1": ("secp256k1", 256)}
FOREVER = {"ExpirationModel": "KEY_MATERIAL_DOES_NOT_EXPIRE"}


class CryptoTest(EndpointTest):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def openssl(self, *words, **files):
        """Runs openssl, and returns its output.

        Each keyword argument is written to a temporary file, which the command line can refer to as "@name".
        """
        for name, data in files.items():
            with open(os.path.join(self.folder, name), "wb") as file:
                file.write(data)
        done = subprocess.run(["openssl", *(word.replace("@", self.folder + "/") for word in words)], check=False,
                              capture_output=True)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def public(self, key):
        return self.kms.get_public_key(KeyId=key)["PublicKey"]

    def digest(self, size, message):
        return self.openssl("dgst", f"-sha{size}", "-binary", "@m", m=message)

    # Tests for signing and verification

    def check(self, key, algorithm, size, *options):
        message = b"a message"
        digest = self.digest(size, message)
        both = {"KeyId": key, "SigningAlgorithm": algorithm}
        raw = self.kms.sign(Message=message, **both)["Signature"]
        of_digest = self.kms.sign(Message=digest, MessageType="DIGEST", **both)["Signature"]
        for signature in (raw, of_digest):
            self.openssl("dgst", f"-sha{size}", "-verify", "@p", "-keyform", "DER", *options, "-signature", "@s", "@m",
                         p=self.public(key), s=signature, m=message)
        self.assertTrue(self.kms.verify(Message=digest, MessageType="DIGEST", Signature=raw, **both)["SignatureValid"])
        self.assertTrue(self.kms.verify(Message=message, Signature=of_digest, **both)["SignatureValid"])
        self.refused("KMSInvalidSignatureException", None, self.kms.verify, Message=b"x", Signature=raw, **both)
        self.refused("KMSInvalidSignatureException", None, self.kms.verify, Message=message, Signature=b"x", **both)
        self.refused("ValidationException", f"Digest is invalid length for algorithm {algorithm}.", self.kms.sign,
                     Message=b"short", MessageType="DIGEST", **both)

    def test_ecdsa(self):
        for spec, (_, size) in CURVES.items():
            with self.subTest(spec=spec):
                self.check(self.make(KeySpec=spec, KeyUsage="SIGN_VERIFY")[0], f"ECDSA_SHA_{size}", size)

    def test_rsa(self):
        key, _ = self.make(KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")
        for size in (256, 384, 512):
            self.check(key, f"RSASSA_PKCS1_V1_5_SHA_{size}", size)
            self.check(key, f"RSASSA_PSS_SHA_{size}", size, "-sigopt", "rsa_padding_mode:pss",
                       "-sigopt", "rsa_pss_saltlen:digest")
        self.refused("InvalidKeyUsageException", "Algorithm ECDSA_SHA_256 is incompatible with key spec RSA_2048.",
                     self.kms.sign, KeyId=key, Message=b"m", SigningAlgorithm="ECDSA_SHA_256")

    def test_wrong_usage(self):
        key, arn = self.make()
        self.refused("InvalidKeyUsageException", f"{arn} key usage is ENCRYPT_DECRYPT which is not valid for Sign.",
                     self.kms.sign, KeyId=key, Message=b"m", SigningAlgorithm="ECDSA_SHA_256")

    # Tests for encryption and data keys

    def test_encryption_context(self):
        key, arn = self.make()
        blob = self.kms.encrypt(KeyId=key, Plaintext=b"text", EncryptionContext={"a": "1", "b": "2"})["CiphertextBlob"]
        again = self.kms.encrypt(KeyId=key, Plaintext=b"text", EncryptionContext={"a": "1", "b": "2"})["CiphertextBlob"]
        self.assertNotEqual(blob, again)
        self.assertEqual(bytes.fromhex("0102020078"), blob[:5])
        answer = self.kms.decrypt(CiphertextBlob=blob, EncryptionContext={"b": "2", "a": "1"})
        self.assertEqual((b"text", arn), (answer["Plaintext"], answer["KeyId"]))
        decrypt = self.kms.decrypt
        for context in ({"a": "1"}, {}, {"a": "1b2"}):
            self.refused("InvalidCiphertextException", None, decrypt, CiphertextBlob=blob, EncryptionContext=context)
        for place in (0, 40, 60, len(blob) - 1):
            damaged = bytes(byte ^ (i == place) for i, byte in enumerate(blob))
            self.refused("InvalidCiphertextException", None, decrypt, CiphertextBlob=damaged,
                         EncryptionContext={"a": "1", "b": "2"})
        unknown = blob[:5] + bytes(32) + blob[37:]
        denied = "is not authorized to perform: kms:{} on the resource associated with this ciphertext because the"
        self.refused("AccessDeniedException", denied.format("Decrypt"), decrypt, CiphertextBlob=unknown)
        self.refused("AccessDeniedException", denied.format("ReEncryptFrom"), self.kms.re_encrypt,
                     CiphertextBlob=unknown, DestinationKeyId=self.make()[0])
        self.refused("IncorrectKeyException", "does not identify a CMK that can perform this operation.", decrypt,
                     CiphertextBlob=blob, KeyId=self.make()[0])

    def test_plaintext_size_limit(self):
        key, _ = self.make()
        text = os.urandom(4096)
        self.assertEqual(text, self.kms.decrypt(
            CiphertextBlob=self.kms.encrypt(KeyId=key, Plaintext=text)["CiphertextBlob"])["Plaintext"])
        self.refused("ValidationException", "1 validation error detected: Value at 'plaintext' failed to satisfy "
                     "constraint: Member must have length less than or equal to 4096", self.kms.encrypt, KeyId=key,
                     Plaintext=bytes(4097))

    def test_ciphertext_format_matches_published_examples(self):
        key, _ = self.make()
        # The lengths come from published KMS ciphertexts, except the last, which is calculated from the DER rules.
        for size, length in (8, 160), (16, 168), (32, 184), (35, 187), (56, 212), (96, 252), (4096, 4258):
            blob = self.kms.encrypt(KeyId=key, Plaintext=bytes(size))["CiphertextBlob"]
            self.assertEqual(length, len(blob), size)
            parsed = subprocess.run(["openssl", "asn1parse", "-inform", "DER"], input=blob[58:], check=True,
                                    capture_output=True).stdout
            self.assertIn(b"aes-256-gcm", parsed)

    def test_rsa_encryption(self):
        key, _ = self.make(KeySpec="RSA_2048", KeyUsage="ENCRYPT_DECRYPT")
        for name, size, most in (("RSAES_OAEP_SHA_1", 1, 214), ("RSAES_OAEP_SHA_256", 256, 190)):
            both = {"KeyId": key, "EncryptionAlgorithm": name}
            made = self.openssl("pkeyutl", "-encrypt", "-pubin", "-keyform", "DER", "-inkey", "@p", "-in", "@t",
                                "-pkeyopt", "rsa_padding_mode:oaep", "-pkeyopt", f"rsa_oaep_md:sha{size}",
                                p=self.public(key), t=b"text")
            self.assertEqual(b"text", self.kms.decrypt(CiphertextBlob=made, **both)["Plaintext"])
            self.kms.encrypt(Plaintext=bytes(most), **both)
            self.refused("ValidationException", f"Algorithm {name} and key spec RSA_2048 cannot encrypt data larger "
                         f"than {most} bytes.", self.kms.encrypt, Plaintext=bytes(most + 1), **both)

    def test_decryption_in_another_region(self):
        def ciphertext(kms, arn):
            return kms.encrypt(KeyId=arn, Plaintext=b"text")["CiphertextBlob"]

        west = self.client("kms", "us-west-2")
        western = west.create_key()["KeyMetadata"]["Arn"]
        (key, single), (_, other), (_, multi) = self.make(), self.make(), self.make(MultiRegion=True)
        self.kms.create_alias(AliasName="alias/eastern", TargetKeyId=key)
        blob = ciphertext(self.kms, single)
        self.refused("AccessDeniedException", "kms:Decrypt on the resource associated with this ciphertext",
                     west.decrypt, KeyId=single, CiphertextBlob=blob)
        for arn, given in ((other, blob), (single.replace(f"key/{key}", "alias/eastern"), blob), (single, b"text"),
                           (single, ciphertext(west, western)), (multi, ciphertext(self.kms, multi))):
            self.refused("NotFoundException", "Invalid arn us-east-1", west.decrypt, KeyId=arn, CiphertextBlob=given)
        self.refused("NotFoundException", "Invalid arn us-east-1", west.re_encrypt, SourceKeyId=single,
                     CiphertextBlob=blob, DestinationKeyId=western)

    def test_reencrypt(self):
        (one, first), (two, second) = self.make(), self.make()
        blob = self.kms.encrypt(KeyId=one, Plaintext=b"text")["CiphertextBlob"]
        answer = self.kms.re_encrypt(CiphertextBlob=blob, DestinationKeyId=two, DestinationEncryptionContext={"a": "b"})
        self.assertEqual((first, second), (answer["SourceKeyId"], answer["KeyId"]))
        self.assertEqual(b"text", self.kms.decrypt(CiphertextBlob=answer["CiphertextBlob"], KeyId=two,
                                                   EncryptionContext={"a": "b"})["Plaintext"])

    def test_data_keys(self):
        key, _ = self.make()
        made = self.kms.generate_data_key(KeyId=key, KeySpec="AES_256", EncryptionContext={"a": "b"})
        self.assertEqual(32, len(made["Plaintext"]))
        self.assertEqual(made["Plaintext"], self.kms.decrypt(CiphertextBlob=made["CiphertextBlob"],
                                                             EncryptionContext={"a": "b"})["Plaintext"])
        self.assertNotIn("Plaintext", self.kms.generate_data_key_without_plaintext(KeyId=key, NumberOfBytes=5))
        self.refused("ValidationException", "Please specify either number of bytes or key spec.",
                     self.kms.generate_data_key, KeyId=key)
        pair = self.kms.generate_data_key_pair(KeyId=key, KeyPairSpec="ECC_NIST_P256")
        self.assertEqual(pair["PublicKey"], self.openssl("pkey", "-inform", "DER", "-in", "@k", "-pubout", "-outform",
                                                         "DER", k=pair["PrivateKeyPlaintext"]))
        self.assertEqual(pair["PrivateKeyPlaintext"],
                         self.kms.decrypt(CiphertextBlob=pair["PrivateKeyCiphertextBlob"])["Plaintext"])

    # Tests for MACs, random bytes, shared secrets, and Ed25519

    def test_hmac(self):
        key, _ = self.make(KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC")
        both = {"KeyId": key, "MacAlgorithm": "HMAC_SHA_256"}
        mac = self.kms.generate_mac(Message=b"m", **both)["Mac"]
        self.assertEqual(32, len(mac))
        self.assertTrue(self.kms.verify_mac(Message=b"m", Mac=mac, **both)["MacValid"])
        self.refused("KMSInvalidMacException", None, self.kms.verify_mac, Message=b"n", Mac=mac, **both)
        self.refused("InvalidKeyUsageException", "Algorithm HMAC_SHA_512 is incompatible with key spec HMAC_256.",
                     self.kms.generate_mac, KeyId=key, Message=b"m", MacAlgorithm="HMAC_SHA_512")

    def test_random(self):
        self.assertEqual(1024, len(self.kms.generate_random(NumberOfBytes=1024)["Plaintext"]))
        self.refused("ValidationException", "NumberOfBytes is required.", self.kms.generate_random)
        self.refused("ValidationException", "Value '1025' at 'numberOfBytes' failed to satisfy constraint: Member must "
                     "have value less than or equal to 1024", self.kms.generate_random, NumberOfBytes=1025)

    def test_recipient_parameter_is_unsupported(self):
        key, _ = self.make(KeySpec="ECC_NIST_P256", KeyUsage="KEY_AGREEMENT")
        for words in (("generate-random", "--number-of-bytes", "1"),
                      ("derive-shared-secret", "--key-id", key, "--key-agreement-algorithm", "ECDH",
                       "--public-key", "AA==")):
            self.assertIn("UnsupportedOperationException",
                          self.estate.run("localhsm", "kms", *words, "--recipient", "{}").stderr)

    def test_shared_secrets(self):
        key, _ = self.make(KeySpec="ECC_NIST_P384", KeyUsage="KEY_AGREEMENT")

        def derive(peer):
            public = self.openssl("pkey", "-inform", "DER", "-in", "@k", "-pubout", "-outform", "DER", k=peer)
            return self.call("DeriveSharedSecret", KeyId=key, KeyAgreementAlgorithm="ECDH", PublicKey=public)
        peer = self.private_key("EC", "ec_paramgen_curve:secp384r1")
        self.assertEqual(self.openssl("pkeyutl", "-derive", "-keyform", "DER", "-inkey", "@k", "-peerform", "DER",
                                      "-peerkey", "@p", k=peer, p=self.public(key)),
                         base64.b64decode(derive(peer)["SharedSecret"]))
        self.refused("ValidationException", "", derive, peer=self.private_key("EC", "ec_paramgen_curve:prime256v1"))

    def test_ed25519(self):
        key, _ = self.make(KeySpec="ECC_NIST_EDWARDS25519", KeyUsage="SIGN_VERIFY")
        signature = self.kms.sign(KeyId=key, Message=b"m", SigningAlgorithm="ED25519_SHA_512")["Signature"]
        self.assertIn(b"Successfully", self.openssl(
            "pkeyutl", "-verify", "-rawin", "-pubin", "-keyform", "DER", "-inkey", "@p", "-in", "@m", "-sigfile", "@s",
            p=self.public(key), m=b"m", s=signature))

    # Tests for importing key material

    def private_key(self, kind, option):
        made = self.openssl("genpkey", "-algorithm", kind, "-pkeyopt", option)
        return self.openssl("pkcs8", "-topk8", "-nocrypt", "-in", "@k", "-outform", "DER", k=made)

    def parameters(self, key, algorithm="RSAES_OAEP_SHA_256", spec="RSA_2048"):
        return self.kms.get_parameters_for_import(KeyId=key, WrappingAlgorithm=algorithm, WrappingKeySpec=spec)

    def wrap(self, parameters, material, algorithm="RSAES_OAEP_SHA_256"):
        """Wraps key material for import with the openssl program, as a KMS user would."""
        size = algorithm.rpartition("_")[2]
        in_two = "KEY_WRAP" in algorithm
        aes = os.urandom(32)
        block = self.openssl("pkeyutl", "-encrypt", "-pubin", "-keyform", "DER", "-inkey", "@p", "-in", "@t",
                             "-pkeyopt", "rsa_padding_mode:oaep", "-pkeyopt", f"rsa_oaep_md:sha{size}",
                             "-pkeyopt", f"rsa_mgf1_md:sha{size}", p=parameters["PublicKey"],
                             t=aes if in_two else material)
        return block + (self.openssl("enc", "-id-aes256-wrap-pad", "-K", aes.hex(), "-iv", "A65959A6", "-in", "@k",
                                     k=material) if in_two else b"")

    def bring(self, key, material, algorithm="RSAES_OAEP_SHA_256", spec="RSA_2048", **more):
        parameters = self.parameters(key, algorithm, spec)
        return self.kms.import_key_material(KeyId=key, ImportToken=parameters["ImportToken"],
                                            EncryptedKeyMaterial=self.wrap(parameters, material, algorithm),
                                            **(more or FOREVER))

    def test_import_of_each_key_type(self):
        rsa, two = self.private_key("RSA", "rsa_keygen_bits:2048"), "RSA_AES_KEY_WRAP_SHA_"
        for spec, usage, material, algorithm, wrapping in (
                ("RSA_2048", "SIGN_VERIFY", rsa, two + "256", "RSA_3072"),
                ("RSA_2048", "ENCRYPT_DECRYPT", rsa, two + "1", "RSA_2048"),
                *((spec, "SIGN_VERIFY", self.private_key("EC", f"ec_paramgen_curve:{curve}"), "RSAES_OAEP_SHA_256",
                   "RSA_3072") for spec, (curve, _) in CURVES.items()),
                ("SYMMETRIC_DEFAULT", "ENCRYPT_DECRYPT", os.urandom(32), "RSAES_OAEP_SHA_1", "RSA_2048"),
                ("HMAC_384", "GENERATE_VERIFY_MAC", os.urandom(48), "RSAES_OAEP_SHA_256", "RSA_2048")):
            with self.subTest(spec=spec, algorithm=algorithm):
                key, _ = self.make(Origin="EXTERNAL", KeySpec=spec, KeyUsage=usage)
                self.assertEqual("PendingImport", self.state(key))
                self.bring(key, material, algorithm, wrapping)
                self.assertEqual("Enabled", self.state(key))
                if len(material) > 100:
                    self.assertEqual(self.public(key), self.openssl("pkey", "-inform", "DER", "-in", "@k", "-pubout",
                                                                    "-outform", "DER", k=material))
                self.kms.delete_imported_key_material(KeyId=key)
                self.assertEqual("PendingImport", self.state(key))
                self.bring(key, material, algorithm, wrapping)

    def test_an_imported_hmac_key(self):
        key, _ = self.make(Origin="EXTERNAL", KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC")
        material = os.urandom(32)
        self.bring(key, material)
        mac = self.openssl("dgst", "-sha256", "-mac", "HMAC", "-macopt", f"hexkey:{material.hex()}", "-binary", "@m",
                           m=b"m")
        self.assertEqual(mac, self.kms.generate_mac(KeyId=key, Message=b"m", MacAlgorithm="HMAC_SHA_256")["Mac"])

    def test_a_short_rsa_key_is_reported_with_its_size(self):
        key, _ = self.make(Origin="EXTERNAL", KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")
        self.refused("IncorrectKeyMaterialException", "is a 1024-bit RSA key", self.bring, key=key,
                     material=self.private_key("RSA", "rsa_keygen_bits:1024"), algorithm="RSA_AES_KEY_WRAP_SHA_256")

    def test_invalid_imports_are_rejected(self):
        p256 = {"Origin": "EXTERNAL", "KeySpec": "ECC_NIST_P256", "KeyUsage": "SIGN_VERIFY"}
        (key, _), (other, _) = self.make(**p256), self.make(**p256)
        own, arn = self.make()
        material = self.private_key("EC", "ec_paramgen_curve:prime256v1")
        bring = self.kms.import_key_material
        self.refused("UnsupportedOperationException", f"{arn} origin is AWS_KMS which is not valid for this operation.",
                     self.parameters, key=own)
        parameters = self.parameters(key)
        wrapped = self.wrap(parameters, material)
        both = {"ImportToken": parameters["ImportToken"], "EncryptedKeyMaterial": wrapped}
        self.refused("ValidationException", "A validTo date must be set if the ExpirationModel is KEY_MATERIAL_EXPIRES",
                     bring, KeyId=key, **both)
        self.refused("InvalidImportTokenException", "a different KMS key", bring, KeyId=other, **both, **FOREVER)
        self.refused("InvalidImportTokenException", "", bring, KeyId=key, ImportToken=b"x",
                     EncryptedKeyMaterial=wrapped, **FOREVER)
        damaged = bytes([wrapped[0] ^ 1]) + wrapped[1:]
        self.refused("InvalidCiphertextException", "", bring, KeyId=key, ImportToken=parameters["ImportToken"],
                     EncryptedKeyMaterial=damaged, **FOREVER)
        for wrong in (self.private_key("EC", "ec_paramgen_curve:secp384r1"), b"no key", os.urandom(32)):
            self.refused("IncorrectKeyMaterialException", "", self.bring, key=key, material=wrong)
        self.assertEqual("PendingImport", self.state(key))
        bring(KeyId=key, **both, **FOREVER)
        self.refused("IncorrectKeyMaterialException", "not the same", self.bring, key=key,
                     material=self.private_key("EC", "ec_paramgen_curve:prime256v1"))
        self.assertEqual("Enabled", self.state(key))
        for algorithm, spec, text in ("RSAES_PKCS1_V1_5", "RSA_2048", "supported"), ("SM2PKE", "SM2", "simulate"):
            self.refused("UnsupportedOperationException", "not " + text, self.parameters, key=key,
                         algorithm=algorithm, spec=spec)
        rsa, _ = self.make(Origin="EXTERNAL", KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")
        self.refused("UnsupportedOperationException", "cannot be used for KeySpec RSA_2048", self.parameters, key=rsa)
        self.refused("ValidationException", "Wrapping algorithm RSA_AES_KEY_WRAP_SHA_256 and wrapping key spec "
                     "RSA_3072 cannot be used to import a SYMMETRIC_DEFAULT key.", self.parameters,
                     key=self.make(Origin="EXTERNAL")[0], algorithm="RSA_AES_KEY_WRAP_SHA_256", spec="RSA_3072")
        self.pass_time("24h1s")
        self.refused("ExpiredImportTokenException", "24 hours", bring, KeyId=key, **both, **FOREVER)

    def test_an_import_token_can_be_reused_in_strict_mode(self):
        """An import token can be used more than once, even in strict mode.

        The source for this behavior is AWS's aws-emulator-evaluation-suite, in the tests
        import_key_material_token_single_use_rejected and concurrent_import_key_material_race.
        """
        self.estate.lab_command("set", "strict", "on")
        self.addCleanup(self.estate.lab_command, "set", "strict", "off")
        key, _ = self.make(Origin="EXTERNAL")
        first, second = ({"KeyId": key, "ImportToken": given["ImportToken"], **FOREVER,
                          "EncryptedKeyMaterial": self.wrap(given, os.urandom(32))}
                         for given in (self.parameters(key), self.parameters(key)))
        self.kms.import_key_material(**first)
        self.kms.import_key_material(**first)
        self.kms.delete_imported_key_material(KeyId=key)
        self.kms.import_key_material(**first)
        self.assertEqual("Enabled", self.state(key))
        as_new = {"operation": "ImportKeyMaterial", "ImportType": "NEW_KEY_MATERIAL", **second}
        self.call(**as_new)
        self.refused("IncorrectKeyMaterialException", "is already associated with KMS key", self.call, **as_new)

    def test_imported_key_material_expires(self):
        key, _ = self.make(Origin="EXTERNAL")
        ahead = self.estate.lab_command("clock", "show").data["seconds-ahead"]
        material, day = os.urandom(32), time.time() + ahead + 86400
        self.bring(key, material, ValidTo=day)
        metadata = self.kms.describe_key(KeyId=key)["KeyMetadata"]
        self.assertEqual("KEY_MATERIAL_EXPIRES", metadata["ExpirationModel"])
        self.assertAlmostEqual(day, metadata["ValidTo"].timestamp(), delta=1)
        blob = self.kms.encrypt(KeyId=key, Plaintext=b"text")["CiphertextBlob"]
        self.pass_time("25h")
        metadata = self.kms.describe_key(KeyId=key)["KeyMetadata"]
        self.assertEqual("PendingImport", metadata["KeyState"])
        self.assertNotIn("ValidTo", metadata)
        record, = self.estate.lab_command("api-log", "--event-name", "DeleteExpiredKeyMaterial").data["Records"]
        self.assertEqual(("AwsServiceEvent", key), (record["eventType"], record["serviceEventDetails"]["keyId"]))
        self.assertAlmostEqual(day, calendar.timegm(time.strptime(record["eventTime"], "%Y-%m-%dT%H:%M:%SZ")), delta=5)
        self.bring(key, material)
        self.assertEqual(b"text", self.kms.decrypt(CiphertextBlob=blob)["Plaintext"])

    def test_valid_to_is_the_earliest_expiry_of_the_permanent_material(self):
        key, _ = self.make(Origin="EXTERNAL")
        parameters = self.parameters(key)
        now = time.time() + self.estate.lab_command("clock", "show").data["seconds-ahead"]

        def days_left():
            metadata = self.call("DescribeKey", KeyId=key)["KeyMetadata"]
            self.assertEqual("ValidTo" in metadata, metadata["ExpirationModel"] == "KEY_MATERIAL_EXPIRES")
            return round((metadata["ValidTo"] - now) / 86400) if "ValidTo" in metadata else None

        self.bring(key, os.urandom(32))
        for days, before, after in (200, None, 200), (300, 200, 200), (None, 200, 200), (100, 200, 100):
            self.call("ImportKeyMaterial", KeyId=key, ImportToken=parameters["ImportToken"],
                      ImportType="NEW_KEY_MATERIAL", EncryptedKeyMaterial=self.wrap(parameters, os.urandom(32)),
                      **({"ValidTo": now + days * 86400} if days else FOREVER))
            self.assertEqual(before, days_left())
            self.call("RotateKeyOnDemand", KeyId=key)
            self.assertEqual(after, days_left())

    def test_canceling_a_deletion_disables_only_a_key_that_has_material(self):
        (key, _), material = self.make(Origin="EXTERNAL"), os.urandom(32)
        for canceled, imported in ("PendingImport", "Enabled"), ("Disabled", "Disabled"):
            self.kms.schedule_key_deletion(KeyId=key)
            self.kms.cancel_key_deletion(KeyId=key)
            self.assertEqual(canceled, self.state(key))
            self.bring(key, material)
            self.assertEqual(imported, self.state(key))

    def test_rotation_to_imported_material(self):
        key, arn = self.make(Origin="EXTERNAL")
        parameters = self.parameters(key)
        old, dropped, new = (os.urandom(32) for _ in range(3))

        def bring(material, **more):
            return self.call("ImportKeyMaterial", KeyId=key, ImportToken=parameters["ImportToken"], **FOREVER,
                             EncryptedKeyMaterial=self.wrap(parameters, material), **more)["KeyMaterialId"]

        def listed(*members, include="ALL_KEY_MATERIAL"):
            answer = self.call("ListKeyRotations", KeyId=key, IncludeKeyMaterial=include)
            return [tuple(map(entry.get, members)) for entry in answer["Rotations"]]

        def rotate():
            self.call("RotateKeyOnDemand", KeyId=key)

        as_new = {"ImportType": "NEW_KEY_MATERIAL"}
        self.refused("KMSInvalidStateException", f"{arn} is pending import.", rotate)
        first = bring(old, KeyMaterialDescription="first")
        blob = self.kms.encrypt(KeyId=key, Plaintext=b"text")["CiphertextBlob"]
        self.refused("KMSInvalidStateException", f"No available key material pending rotation for the key: {arn}.",
                     rotate)
        self.refused("IncorrectKeyMaterialException", f"expected identifier ({first}).", bring, material=new)
        self.refused("IncorrectKeyMaterialException", f"Key material (id: {first}) being imported as "
                     "NEW_KEY_MATERIAL is already associated with KMS key arn:", bring, material=old, **as_new)
        self.refused("ValidationException", "KeyMaterialId", bring, material=new, KeyMaterialId=first, **as_new)

        pending = bring(dropped, **as_new)
        self.assertEqual([("CURRENT",), ("PENDING_ROTATION",)], listed("KeyMaterialState"))
        self.refused("KMSInvalidStateException", f") cannot be imported into KMS key {arn}, because another key "
                     f"material (id: {pending}) is pending rotation.", bring, material=new, **as_new)
        self.call("DeleteImportedKeyMaterial", KeyId=key, KeyMaterialId=pending)
        self.assertEqual("Enabled", self.state(key))

        second = bring(new, **as_new)
        rotate()
        self.assertEqual([(second, "ON_DEMAND")], listed("KeyMaterialId", "RotationType", include="ROTATIONS_ONLY"))
        self.refused("NotFoundException", first, self.call, operation="DeleteImportedKeyMaterial",
                     KeyId=self.make(Origin="EXTERNAL")[0], KeyMaterialId=first)

        # The key is usable only if all versions of its key material are imported. Reimporting an old version doesn't
        # make that version current.
        self.call("DeleteImportedKeyMaterial", KeyId=key, KeyMaterialId=first)
        bring(new)
        self.assertEqual("PendingImport", self.state(key))
        self.assertEqual([("PENDING_IMPORT",), ("IMPORTED",)], listed("ImportState"))
        bring(old)
        self.assertEqual([("NON_CURRENT", "first"), ("CURRENT", None)],
                         listed("KeyMaterialState", "KeyMaterialDescription"))
        self.assertEqual(b"text", self.kms.decrypt(CiphertextBlob=blob)["Plaintext"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
