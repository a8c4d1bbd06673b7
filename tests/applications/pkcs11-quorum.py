#!/usr/bin/env python3
"""Tests that PKCS #11 can't use a key that has a usage quorum, because the API has no way to pass an approval.

Each test also uses a key that differs only in having no quorum, to show that the quorum causes the failure.
"""

import unittest

import cryptoki as ck
import pkcs11_case as p
from cryptoki import Mechanism, buffer, structure
from lab import ALICE

BLOCK = bytes(16)
ECDSA_SHA256, RSA_SHA256, X963_SHA256_KDF = 0x1044, 0x40, 0x80000006


class QuorumTest(p.Pkcs11Case):
    RECIPE = "quorum"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in "plain", "quorum":
            for command in (
                    f"generate-symmetric aes --label {name}-aes --key-length-bytes 32 --attributes encrypt=true "
                    "decrypt=true sign=true verify=true derive=true wrap=true unwrap=true",
                    f"generate-asymmetric-pair ec --curve secp256r1 --public-label {name}-ec-public "
                    f"--private-label {name}-ec --private-attributes sign=true derive=true",
                    "generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 "
                    f"--public-label {name}-rsa-public --public-attributes encrypt=true --private-label {name}-rsa "
                    "--private-attributes sign=true decrypt=true"):
                key = "private-key" if "pair" in command else "key"
                quorum = f"--manage-{key}-quorum-value 2 --use-{key}-quorum-value 2" if name == "quorum" else ""
                cls.estate.ask("key", *f"{command} --share-crypto-users bob {quorum}".split(), as_user=ALICE)

    def find(self, label):
        key, = self.session.find({ck.LABEL: label.encode()})
        return key

    def assert_needs_approval(self, key_type, use):
        """Asserts that use() accepts the key without a quorum, and rejects the key with one. Returns use()'s result."""
        result = use(self.find(f"plain-{key_type}"))
        # The library caches the keys that it has used, so check that a second attempt fails too.
        for _ in range(2):
            self.refuses(ck.FUNCTION_FAILED, "can't submit a quorum approval",
                         lambda: use(self.find(f"quorum-{key_type}")))
        return result

    def test_signing(self):
        for key_type, mechanism, length in (("ec", ECDSA_SHA256, 64), ("rsa", RSA_SHA256, 256), ("aes", p.CMAC, 16),
                                            ("aes", p.SHA256_HMAC, 32)):
            with self.subTest(key_type=key_type, mechanism=hex(mechanism)):
                signature = self.assert_needs_approval(
                    key_type, lambda key, number=mechanism: self.session.run("Sign", Mechanism(number), key, BLOCK))
                self.assertEqual(length, len(signature))

    def test_aes_encryption_and_decryption(self):
        ecb = Mechanism(p.ECB)
        ciphertext = self.assert_needs_approval("aes", lambda key: self.session.run("Encrypt", ecb, key, BLOCK))
        plaintext = self.assert_needs_approval("aes", lambda key: self.session.run("Decrypt", ecb, key, ciphertext))
        self.assertEqual(BLOCK, plaintext)

    def test_rsa_decryption_needs_approval_but_encryption_does_not(self):
        ciphertexts = {
            self.find(f"{name}-rsa"): self.session.run("Encrypt", p.oaep(), self.find(f"{name}-rsa-public"), BLOCK)
            for name in ("plain", "quorum")}
        plaintext = self.assert_needs_approval(
            "rsa", lambda key: self.session.run("Decrypt", p.oaep(), key, ciphertexts[key]))
        self.assertEqual(BLOCK, plaintext)

    def test_derivation(self):
        point = self.session.get(self.find("plain-ec-public"), ck.EC_POINT)
        ecdh = Mechanism(p.ECDH, structure(X963_SHA256_KDF, 0, None, len(point), buffer(point)))
        self.assert_needs_approval("ec", lambda key: self.derive(ecdh, key))
        self.assert_needs_approval("aes", lambda key: self.derive(p.kdf((1, p.words(32))), key))

    def test_wrapping_and_unwrapping(self):
        mechanism, payload = Mechanism(p.ZERO_PAD), self.aes({ck.EXTRACTABLE: True})
        self.assert_needs_approval("aes", lambda key: self.session.wrap(mechanism, self.key, key))
        wrapped = self.assert_needs_approval("aes", lambda key: self.session.wrap(mechanism, key, payload))
        self.assert_needs_approval("aes", lambda key: self.session.unwrap(mechanism, key, wrapped, p.AES_KEY))


if __name__ == "__main__":
    unittest.main(verbosity=2)
