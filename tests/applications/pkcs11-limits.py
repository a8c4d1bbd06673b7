#!/usr/bin/env python3
"""Tests each size limit of the PKCS #11 library. The maximum size must work, and the next larger size must fail."""

import ctypes
import glob
import math
import subprocess
import unittest

import cryptoki as ck
import pkcs11_case as p
from cryptoki import Mechanism, buffer, structure

HMAC_LIMITS = {0x221: 16288, 0x256: 16256, 0x251: 16288, 0x261: 16224, 0x271: 16224}
CERTIFICATE_TYPE, SUBJECT = 0x80, 0x101
VALUE = ck.ATTRIBUTE_VALUE_INVALID


class LimitTest(p.Pkcs11Case):
    RECIPE = "nonfips"

    def there_and_back(self, mechanism, key, most, step=1, private=None):
        sealed = self.session.run("Encrypt", mechanism, key, bytes(most))
        self.assertEqual(bytes(most), self.session.run("Decrypt", mechanism, private or key, sealed))
        self.refuses(ck.ENCRYPTED_DATA_LEN_RANGE, str(len(sealed) + step),
                     lambda: self.session.run("Decrypt", mechanism, private or key, sealed + bytes(step)))
        if hasattr(mechanism, "iv") and mechanism.iv:
            mechanism.iv.raw = bytes(12)
        self.refuses(ck.DATA_LEN_RANGE, str(most + step),
                     lambda: self.session.run("Encrypt", mechanism, key, bytes(most + step)))

    def test_ciphers(self):
        des3 = self.session.generate(p.DES3_GEN, {ck.ENCRYPT: True, ck.DECRYPT: True})
        for mechanism, key, most, step in (
                (Mechanism(p.CBC, bytes(16)), self.key, 16272, 16),
                (Mechanism(p.CBC_PAD, bytes(16)), self.key, 16272, 1),
                (Mechanism(0x133, bytes(8)), des3, 16280, 8), (Mechanism(0x136, bytes(8)), des3, 16280, 1),
                (p.gcm(), self.key, 16224, 1), (p.gcm(tag_bits=64), self.key, 16224, 1),
                (p.gcm(b""), self.key, 16224, 1)):
            with self.subTest(hex(mechanism.type)):
                self.there_and_back(mechanism, key, most, step)

    def test_rsa(self):
        for mechanism, most in (p.oaep(), 190), (Mechanism(0x1), 245), (Mechanism(0x3), 256):
            with self.subTest(hex(mechanism.type)):
                self.there_and_back(mechanism, self.rsa_public, most, private=self.rsa)

    def test_operations_without_a_size_limit(self):
        data = bytes(100000)
        for mechanism in Mechanism(p.ECB), Mechanism(p.CTR, p.words(32) + bytes(16)):
            sealed = self.session.run("Encrypt", mechanism, self.key, data)
            self.assertEqual(data, self.session.run("Decrypt", mechanism, self.key, sealed))
        cbc = Mechanism(p.CBC_PAD, bytes(16))
        sealed = self.session.run_in_pieces("Encrypt", cbc, self.key, data, 16272)
        self.assertEqual(data, self.session.run_in_pieces("Decrypt", cbc, self.key, sealed, 16272))
        self.assertEqual(256, len(self.session.run("Sign", Mechanism(0x40), self.rsa, data)))

    def sign_and_verify(self, mechanism, private, public, most):
        signature = self.session.run("Sign", mechanism, private, bytes(most))
        self.assertEqual(ck.OK, self.session.verify(mechanism, public, bytes(most), signature))
        self.assertEqual(ck.DATA_LEN_RANGE, self.session.verify(mechanism, public, bytes(most + 1), signature))
        self.refuses(ck.DATA_LEN_RANGE, str(most),
                     lambda: self.session.run("Sign", mechanism, private, bytes(most + 1)))

    def test_signatures(self):
        for number, most in HMAC_LIMITS.items():
            with self.subTest(hex(number)):
                self.sign_and_verify(Mechanism(number), self.key, self.key, most)
        public, private = self.session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: p.ED25519, ck.VERIFY: True},
                                                     {ck.SIGN: True})
        self.sign_and_verify(Mechanism(0x80001057), private, public, 16000)

    def test_parameters(self):
        def encrypt(mechanism):
            return self.session.run("Encrypt", mechanism, self.key, bytes(16))

        for name, make, good, bad in (
                ("ulTagBits", lambda bits: p.gcm(tag_bits=bits), (64, 128), (56, 136, 100)),
                ("ulCounterBits", lambda bits: Mechanism(p.CTR, p.words(bits) + bytes(16)), (1, 128), (0, 129))):
            for bits in good:
                encrypt(make(bits))
            for bits in bad:
                self.refuses(ck.MECHANISM_PARAM_INVALID, name, lambda: encrypt(make(bits)))

    def test_keys(self):
        for mechanism, good, bad in (p.AES_GEN, (16, 24, 32), (8, 20, 40)), (p.SECRET_GEN, (1, 800), (801,)):
            for length in good:
                key = self.session.generate(mechanism, {ck.VALUE_LEN: length})
                self.assertEqual(ck.to_bytes(length), self.session.get(key, ck.VALUE_LEN))
            for length in bad:
                self.refuses(VALUE, f"CKA_VALUE_LEN is {length}",
                             lambda: self.session.generate(mechanism, {ck.VALUE_LEN: length}))
        for bits in 1792, 2056, 4352:
            self.refuses(VALUE, "2048", lambda: self.session.generate_pair(
                p.RSA_GEN, {ck.MODULUS_BITS: bits, ck.PUBLIC_EXPONENT: b"\1\0\1"}, {}))
        # Generating a 4096-bit key takes seconds, so import a modulus that is a product of Mersenne primes.
        modulus = math.prod(2 ** bits - 1 for bits in (3217, 521, 127, 107, 61, 31, 19, 13))
        key = self.session.create({ck.CLASS: ck.PUBLIC_KEY, ck.KEY_TYPE: ck.RSA, ck.PUBLIC_EXPONENT: b"\1\0\1",
                                   ck.MODULUS: modulus.to_bytes(512, "big")})
        self.assertEqual(ck.to_bytes(4096), self.session.get(key, ck.MODULUS_BITS))

    def test_longest_secret_can_be_derived_wrapped_and_unwrapped(self):
        secret = {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.GENERIC_SECRET}
        key = self.session.derive(p.kdf((1, p.words(32))), self.key, {**secret, ck.VALUE_LEN: 800})
        self.refuses(VALUE, "801",
                     lambda: self.session.derive(p.kdf((1, p.words(32))), self.key, {**secret, ck.VALUE_LEN: 801}))
        for mechanism in Mechanism(p.NO_PAD), Mechanism(p.PKCS5_PAD), Mechanism(p.ZERO_PAD), p.gcm(b""):
            copy = self.session.unwrap(mechanism, self.key, self.session.wrap(mechanism, self.key, key), secret)
            self.assertEqual(ck.to_bytes(800), self.session.get(copy, ck.VALUE_LEN))
        self.refuses(ck.KEY_SIZE_RANGE, "190.*CKM_RSA_AES_KEY_WRAP",
                     lambda: self.session.wrap(p.oaep(), self.rsa_public, key))
        self.session.wrap(Mechanism(p.RSA_AES, structure(256, p.oaep().kept)), self.rsa_public, key)

    def test_attributes(self):
        certificate = {ck.CLASS: 1, 0x80: 0, 0x101: b"subject", ck.VALUE: b"certificate"}
        for make, limits in (
                (self.aes, {ck.LABEL: 127, ck.ID: 128}),
                (lambda more: self.session.create({**certificate, **more}),
                 {ck.LABEL: 127, ck.ID: 128, ck.VALUE: 32768, 0x101: 16384, 0x81: 16384, 0x82: 128, 0x129: 16384})):
            for type_, most in limits.items():
                with self.subTest(hex(type_), most=most):
                    made = make({type_: b"x" * most})
                    self.assertEqual(b"x" * most, self.session.get(made, type_))
                    self.assertIn(made, self.session.find({type_: b"x" * most}))
                    self.refuses(VALUE, f" {most} (bytes|characters)", lambda: make({type_: b"x" * (most + 1)}))

    def test_wrap_template_accepts_every_attribute_and_the_longest_id(self):
        def wrapping(conditions, times=1):
            kept = ck.template(conditions)
            return self.aes({ck.WRAP: True, 0x40000211: bytes(kept) * times})

        key = self.aes({ck.LABEL: "data", ck.ID: b"x" * 128})
        flags = (0x1, 0x86, 0x103, 0x104, 0x105, 0x106, 0x107, 0x108, 0x10A, 0x10C, 0x162, 0x163, 0x164, 0x165, 0x170,
                 0x172, 0x210)
        every = {type_: self.session.get(key, type_)
                 for type_ in (ck.CLASS, ck.KEY_TYPE, ck.LABEL, ck.ID, ck.VALUE_LEN, *flags)}
        self.session.wrap(Mechanism(p.NO_PAD), wrapping(every), key)
        self.refuses(VALUE, "128 bytes", lambda: wrapping({ck.ID: bytes(600)}))
        wrapping({ck.TOKEN: False}, 32)
        self.refuses(VALUE, "at most 32", lambda: wrapping({ck.TOKEN: False}, 33))

    def test_find_objects_returns_a_count_without_a_buffer(self):
        keys, count, found = [self.aes({ck.LABEL: "three"}) for _ in range(3)], ck.ULONG(), (ck.ULONG * 5)()
        self.session.call("C_FindObjectsInit", ck.template({ck.LABEL: "three"}), 1)
        for most, counted in (0, 3), (2, 2), (5, 3):
            self.session.call("C_FindObjects", None, most, ctypes.byref(count))
            self.assertEqual(counted, count.value)
        self.session.call("C_FindObjects", found, 5, ctypes.byref(count))
        self.session.call("C_FindObjectsFinal")
        self.assertCountEqual(keys, found[:count.value])

    def test_certificates(self):
        """The limit and the return code are in the CloudHSM User Guide (pkcs11-certificate-storage-limits)."""
        der = subprocess.run(["openssl", "x509", "-outform", "DER", "-in", f"{self.estate.client}/etc/customerCA.crt"],
                             check=True, capture_output=True).stdout
        certificate = {ck.CLASS: 1, CERTIFICATE_TYPE: 0, SUBJECT: b"\x30\0", ck.VALUE: der}
        for _ in range(60 - len(self.session.find({ck.CLASS: 1}))):
            self.addCleanup(self.session.call, "C_DestroyObject", self.session.create(certificate))
        self.refuses(ck.FUNCTION_FAILED, "at most 60 certificates", lambda: self.session.create(certificate))

    def test_truncated_ciphertext_ends_the_operation_even_with_a_short_buffer(self):
        mechanism = Mechanism(p.CBC_PAD, bytes(16))
        sealed = self.session.run("Encrypt", mechanism, self.key, bytes(40))

        def decrypt(data):
            self.session.call("C_DecryptInit", ctypes.byref(mechanism), self.key)
            self.session.output("C_DecryptUpdate", buffer(data), len(data))
            length = ck.ULONG()
            self.session.call("C_DecryptFinal", None, ctypes.byref(length))
            self.assertEqual(16, length.value)
            return self.session.ask("C_DecryptFinal", buffer(bytes(16)), ctypes.byref(ck.ULONG(0)))

        self.assertEqual(ck.ENCRYPTED_DATA_LEN_RANGE, decrypt(sealed[:47]))
        self.assertEqual(ck.ENCRYPTED_DATA_LEN_RANGE, decrypt(sealed[:5]))
        self.assertEqual(ck.ENCRYPTED_DATA_INVALID, decrypt(b""))
        self.assertEqual(ck.BUFFER_TOO_SMALL, decrypt(sealed))
        self.assertEqual(bytes(8), self.session.output("C_DecryptFinal"))

    def test_other_callers_receive_the_iv_in_a_process_that_has_sunpkcs11(self):
        library = next(glob.iglob("/usr/lib/jvm/*/lib/libj2pkcs11.so"), None) or self.skipTest("Java isn't installed")
        ctypes.CDLL(library)
        mechanism = p.gcm()
        self.session.run("Encrypt", mechanism, self.key, b"text")
        self.assertTrue(any(bytes(mechanism.iv)))

    def test_empty_messages(self):
        for mechanism in p.gcm(), p.gcm(b""), Mechanism(p.CBC_PAD, bytes(16)):
            sealed = self.session.run("Encrypt", mechanism, self.key, b"")
            self.session.call("C_DecryptInit", ctypes.byref(mechanism), self.key)
            length = ck.ULONG(64)
            self.session.call("C_Decrypt", sealed, len(sealed), buffer(bytes(64)), ctypes.byref(length))
            self.assertEqual(0, length.value)


if __name__ == "__main__":
    unittest.main(verbosity=2)
