#!/usr/bin/env python3
"""Follows the PKCS #11 library's advice about code. Each case makes a mistake, checks the advice, and applies it.

The cases run in strict mode, so that no advice depends on a leniency.
"""

import ctypes
import os
import subprocess
import unittest

import cryptoki as ck
import pkcs11_case as p
import sanitizers
from cryptoki import Mechanism, buffer, structure
from lab import ALICE, PASSWORD, openssl_version

LONG = bytes(range(250)) * 160  # 40,000 bytes
RSA = {ck.MODULUS_BITS: 2048, ck.PUBLIC_EXPONENT: b"\1\0\1"}
DESTROYABLE, TRUSTED, CHECK_VALUE, WRAP_TEMPLATE, UNWRAP_TEMPLATE = 0x172, 0x86, 0x90, 0x40000211, 0x40000212
CERTIFICATE_TYPE, CERTIFICATE_CATEGORY, SUBJECT, START_DATE = 0x80, 0x87, 0x101, 0x110
# The types of the counter KDF's input fields, for the custom layout and then for the fixed layout.
ITERATION_VARIABLE, DKM_LENGTH, BYTE_ARRAY, COUNTER_FORMAT, DKM_FORMAT = 1, 2, 3, 4, 7
X963_SHA256, SUM_OF_KEYS, PARAMETER_SET = 0x80000006, 1, 0x8000061d
OR_ZERO = "Pass a valid pointer, or set the length to 0"
REMOVE = "Remove the attribute from the template"


def ecdh(point, kdf=X963_SHA256, shared=None, shared_len=0):
    return Mechanism(p.ECDH, structure(kdf, shared_len, shared, len(point), buffer(point) if point else None))


class AdviceCase(p.Pkcs11Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate.lab_command("set", "strict", "on")

    def follow(self, call, *cases):
        """For each (mistake, advice, fix), asserts that call(mistake) logs the advice and that call(fix) succeeds."""
        for mistake, advice, fix in cases:
            with self.subTest(advice):
                self.assertRaises(ck.Refused, call, mistake)
                self.assertIn(advice, self.log()[-2])
                call(fix)

    def ec_pair(self, curve=p.P256):
        return self.session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: curve, ck.VERIFY: True},
                                          {ck.SIGN: True, ck.DERIVE: True})

    def verify(self, mechanism, key, data, signature):
        self.session.call("C_VerifyInit", ctypes.byref(mechanism), key)
        self.session.call("C_Verify", data, len(data), signature, len(signature))

    def instead(self, mistake, advice):
        """Asserts that mistake() fails and logs the advice, which the caller then follows with other calls."""
        self.assertRaises(ck.Refused, mistake)
        self.assertIn(advice, self.log()[-2])


class AdviceTest(AdviceCase):
    def test_sessions(self):
        slot, out = self.module.slots()[0], ctypes.byref(ck.ULONG())
        self.follow(lambda arguments: self.module.call("C_OpenSession", *arguments, None, out),
                    ((0, 4, None), "Get slot IDs from C_GetSlotList", (slot, 4, None)),
                    ((slot, 0, None), "Include CKF_SERIAL_SESSION", (slot, 4, None)),
                    ((slot, 4, out), "Pass NULL for pApplication and Notify", (slot, 4, None)))
        self.follow(lambda flags: self.module.open(flags).generate(p.AES_GEN, {ck.VALUE_LEN: 16}),
                    (ck.SERIAL_SESSION, "Open it with CKF_RW_SESSION", ck.SERIAL_SESSION | ck.RW_SESSION))

    def test_templates(self):
        self.follow(self.aes,
                    ({ck.PRIVATE: False}, "Set CKA_PRIVATE to true, or omit it", {ck.PRIVATE: True}),
                    ({ck.LOCAL: True}, REMOVE, {}),
                    ({TRUSTED: True}, REMOVE, {}),
                    ({ck.LABEL: b"key\0"}, "with strlen, not sizeof", {ck.LABEL: b"key"}),
                    ({ck.LABEL: "k" * 128}, "127 characters. Set CKA_LABEL to text of that", {ck.LABEL: "k" * 127}),
                    ({ck.LABEL: "k" * 1000}, "Use a shorter label", {ck.LABEL: "k" * 127}),
                    ({ck.TOKEN: 0}, "Correct the attribute's pValue and ulValueLen", {ck.TOKEN: False}),
                    ({ck.KEY_TYPE: ck.DES3}, "Correct the attribute, or remove it", {ck.KEY_TYPE: ck.AES}),
                    ({ck.SENSITIVE: False}, REMOVE, {}),
                    ({ck.MODULUS_BITS: 256}, "Remove the attribute from", {}),
                    ({0x80001234: True}, REMOVE, {}),
                    ({ck.VALUE_LEN: 256}, "Request a supported key size", {ck.VALUE_LEN: 32}))
        self.follow(lambda more: self.session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: p.P256, **more[0]}, more[1]),
                    (({ck.EXTRACTABLE: False}, {}), "only in the private key's template",
                     ({}, {ck.EXTRACTABLE: False})),
                    (({ck.SIGN: False}, {}), "from this template, even if its value is false", ({}, {})),
                    (({}, {ck.SENSITIVE: False}), "Set it to true, or omit it", ({}, {ck.SENSITIVE: True})))
        good = {**p.AES_KEY, ck.VALUE: bytes(32)}
        self.follow(lambda more: self.session.create({**good, **more}),
                    ({ck.CLASS: 6}, "Use CKO_SECRET_KEY", {}),
                    ({ck.CLASS: ck.PRIVATE_KEY}, "Correct CKA_CLASS or CKA_KEY_TYPE", {}),
                    ({ck.VALUE: b""}, "Set it to the key's value", {}),
                    ({ck.VALUE: bytes(10)}, "a supported", {}))
        twice = ck.template({ck.VALUE_LEN: 32, ck.ENCRYPT: True, ck.DECRYPT: False})
        twice[2].type = ck.ENCRYPT
        self.follow(lambda count: self.session.call("C_GenerateKey", ctypes.byref(Mechanism(p.AES_GEN)), twice, count,
                                                    ctypes.byref(ck.ULONG())),
                    (3, "Remove the duplicate", 2))
        self.follow(lambda more: self.session.generate_pair(p.RSA_GEN, {**RSA, **more}, {}),
                    *(({ck.PUBLIC_EXPONENT: wrong}, "such as 01 00 01", {ck.PUBLIC_EXPONENT: bytes.fromhex("01 00 01")})
                      for wrong in (b"\3", b"")))
        self.follow(self.ec_pair, (b"\x13\x0aprime256v1", "Pass the DER-encoded OID of secp224r1, secp256r1", p.P256))
        self.follow(lambda type_: self.session.create({**p.AES_KEY, ck.KEY_TYPE: type_, ck.VALUE: bytes(32)}),
                    (0x2b, "For HMAC keys, use CKK_GENERIC_SECRET", ck.GENERIC_SECRET))

    def test_key_attributes(self):
        session, wrap = self.session, Mechanism(p.NO_PAD)
        self.follow(lambda more: session.run("Encrypt", Mechanism(p.ECB), self.aes(more), bytes(16)),
                    ({}, "Create the key with CKA_ENCRYPT true", {ck.ENCRYPT: True}))
        self.follow(lambda more: session.wrap(wrap, self.aes(more), self.key),
                    ({}, "Create the key with CKA_WRAP true", {ck.WRAP: True}))
        self.follow(lambda more: session.wrap(wrap, self.key, self.aes(more)),
                    ({ck.EXTRACTABLE: False}, "with CKA_EXTRACTABLE true", {ck.EXTRACTABLE: True}))
        self.follow(lambda more: session.call("C_DestroyObject", self.aes(more)),
                    ({DESTROYABLE: False}, "with CKA_DESTROYABLE true", {DESTROYABLE: True}))

    def test_data_objects(self):
        session = self.session
        self.instead(lambda: session.create({ck.CLASS: 0, ck.VALUE: b"secret"}), "encrypt it with an HSM key")
        stored = session.run("Encrypt", used := p.gcm(), self.key, b"secret")
        self.assertEqual(b"secret", session.run("Decrypt", p.gcm(used.iv.raw), self.key, stored))

    def test_encryption_parameters(self):
        zeros = "pIv points to 12 bytes of zeros"
        self.follow(lambda mechanism: self.session.run("Encrypt", mechanism, self.key, bytes(16)),
                    (Mechanism(p.GCM), zeros, p.gcm()),
                    (p.gcm(b"1" * 12), zeros, p.gcm()),
                    (p.gcm(bytes(16)), zeros, p.gcm()),
                    (p.gcm(iv_bits=12), "Set it to 0 or 96", p.gcm(iv_bits=96)),
                    (p.gcm(tag_bits=16), "Use a multiple of 8 from 64 to 128", p.gcm(tag_bits=64)),
                    (Mechanism(p.CLOUDHSM_GCM, p.gcm().kept), "Set ulIvLen to 0", p.gcm(b"")),
                    (Mechanism(p.CBC), "Set pParameter to an IV (16 bytes)", Mechanism(p.CBC, bytes(16))),
                    (Mechanism(p.CTR, p.words(0) + bytes(16)), "Use a value from 1 to 128",
                     Mechanism(p.CTR, p.words(128) + bytes(16))))
        self.follow(lambda mechanism: self.session.run("Encrypt", mechanism, self.key, b"short"),
                    (Mechanism(p.ECB), "use CKM_AES_CBC_PAD", Mechanism(p.CBC_PAD, bytes(16))))
        self.follow(lambda mechanism: self.session.run("Encrypt", mechanism, self.rsa_public, b"text"),
                    (Mechanism(p.OAEP), "Set pParameter to a CK_RSA_PKCS_OAEP_PARAMS", p.oaep()),
                    (p.oaep(mgf=1), "CKG_MGF1 constant for the same hash function", p.oaep()),
                    (p.oaep(label=buffer(b"l"), length=1), "pSourceData to NULL and ulSourceDataLen to 0", p.oaep()))
        self.follow(lambda data: self.session.run("Encrypt", p.oaep(), self.rsa_public, data),
                    (bytes(256), "plaintext that fits in the RSA modulus along with its padding", bytes(190)))
        sealed = self.session.run("Encrypt", p.oaep(), self.rsa_public, b"text")
        self.follow(lambda data: self.session.run("Decrypt", p.oaep(), self.rsa, data),
                    (sealed[1:], "ciphertext that is exactly as long as the modulus", sealed))
        sealed = self.session.run("Encrypt", used := p.gcm(), self.key, b"text")
        self.follow(lambda key: self.session.run("Decrypt", p.gcm(used.iv.raw), key, sealed),
                    (self.aes({ck.DECRYPT: True}), "Decrypt with the matching key", self.key))

    def test_decryption_needs_the_generated_iv(self):
        session, advice = self.session, "the IV is all zeros"
        sealed = session.run("Encrypt", used := p.gcm(), self.key, b"text")
        self.follow(lambda iv: self.assertEqual(b"text", session.run("Decrypt", p.gcm(iv), self.key, sealed)),
                    (bytes(12), advice, used.iv.raw))
        wrapped = session.wrap(used := p.gcm(), self.key, self.aes())
        self.follow(lambda iv: session.unwrap(p.gcm(iv), self.key, wrapped, p.AES_KEY),
                    (bytes(12), advice, used.iv.raw))

    def test_size_limits(self):
        session, cbc = self.session, Mechanism(p.CBC_PAD, bytes(16))

        def run(operation, mechanism, key, data, size):
            return (session.run_in_pieces(operation, mechanism, key, data, size) if size
                    else session.run(operation, mechanism, key, data))

        for operation, data in ("Encrypt", LONG), ("Decrypt", run("Encrypt", cbc, self.key, LONG, 16000)):
            self.follow(lambda size: run(operation, cbc, self.key, data, size),
                        (None, "several Update calls of at most 16,000 bytes each", 16000),
                        (20000, "Pass at most 16,000 bytes in each Update call", 16000))
        self.follow(lambda size: [session.run("Encrypt", p.gcm(), self.key, LONG[at:at + size])
                                  for at in range(0, len(LONG), size)],
                    (len(LONG), "Split the plaintext into messages of at most 16,000 bytes", 16000))
        self.follow(lambda size: run("Encrypt", p.gcm(), self.key, bytes(32), size),
                    (16, "Pass all the data in one call", None))
        secret = session.generate(p.SECRET_GEN, {ck.VALUE_LEN: 32, ck.SIGN: True})
        session.call("C_DigestInit", ctypes.byref(Mechanism(p.SHA256)))
        self.follow(lambda data: session.run("Sign", Mechanism(p.SHA256_HMAC), secret, data),
                    (LONG, "Hash the data first", session.output("C_Digest", buffer(LONG), len(LONG))))

    def test_signatures(self):
        session, (public, private), ecdsa = self.session, self.ec_pair(), Mechanism(p.ECDSA)
        signature = session.run("Sign", ecdsa, private, bytes(32))
        der = b"\x30\x44\x02\x20" + signature[:32] + b"\x02\x20" + signature[32:]
        self.follow(lambda given: self.verify(ecdsa, public, bytes(32), given),
                    (der, "r followed by s, not DER", signature),
                    (signature[::-1], "Use the same key pair, mechanism, and data", signature))
        self.follow(lambda data: session.run("Sign", Mechanism(0xd, p.words(p.SHA256, 2, 32)), self.rsa, data),
                    (b"text", "a hash, not the message", bytes(32)))
        self.follow(lambda data: session.run("Sign", Mechanism(0x3), self.rsa, data),
                    (b"\xff" * 256, "it is less than the modulus", b"\0" + b"\xff" * 255))
        self.follow(lambda key: session.run("Sign", ecdsa, key, bytes(32)),
                    (self.rsa, "Use a key whose type and class match", private))
        self.follow(lambda type_: session.run("Sign", Mechanism(type_), private, b"text"),
                    (0x1042, "Use a stronger hash function", 0x1044))
        self.follow(lambda parameter: session.run("Sign", Mechanism(0x43, parameter), self.rsa, b"text"),
                    (None, "Set pParameter to a CK_RSA_PKCS_PSS_PARAMS", p.words(p.SHA256, 2, 32)),
                    (p.words(0x260, 3, 32), "Set hashAlg to the mechanism's hash function", p.words(p.SHA256, 2, 32)),
                    (p.words(p.SHA256, 2, 256), "Change sLen", p.words(p.SHA256, 2, 32)))

    def test_wrapping(self):
        session, odd = self.session, self.session.generate(p.SECRET_GEN, {ck.VALUE_LEN: 21})
        self.follow(lambda type_: session.wrap(Mechanism(type_), self.key, self.key),
                    (0x2109, "Use CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD (0x80002109)", 0x80002109),
                    (0x210a, "Use CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD (0x8000216f)", 0x8000216f))
        self.follow(lambda type_: session.wrap(Mechanism(type_), self.key, odd),
                    (p.NO_PAD, "Use CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD (0x8000216f)", 0x8000216f))
        large = session.generate(p.SECRET_GEN, {ck.VALUE_LEN: 400})
        self.follow(lambda mechanism: session.wrap(mechanism, self.rsa_public, large),
                    (p.oaep(), "Use CKM_RSA_AES_KEY_WRAP", Mechanism(p.RSA_AES, structure(256, p.oaep().kept))))

        self.follow(lambda bits: session.wrap(Mechanism(p.RSA_AES, structure(bits, p.oaep().kept)), self.rsa_public,
                                              large),
                    (32, "Use 128, 192, or 256", 128))
        self.instead(lambda: session.wrap(Mechanism(p.ZERO_PAD), self.key, self.rsa_public), "C_GetAttributeValue")
        public = {ck.CLASS: ck.PUBLIC_KEY, ck.KEY_TYPE: ck.RSA}
        numbers = {type_: session.get(self.rsa_public, type_) for type_ in (ck.MODULUS, ck.PUBLIC_EXPONENT)}
        self.instead(lambda: session.unwrap(Mechanism(p.ZERO_PAD), self.key, bytes(40), public), "use C_CreateObject")
        session.create({**public, **numbers})

    def test_unwrapping(self):
        session, padded = self.session, Mechanism(p.ZERO_PAD)
        wrapped = session.wrap(padded, self.key, self.aes())
        self.follow(lambda type_: session.unwrap(Mechanism(type_), self.key, wrapped, p.AES_KEY),
                    (p.NO_PAD, "the same mechanism and parameters that were used for wrapping", p.ZERO_PAD))
        self.follow(lambda more: session.unwrap(padded, self.key, wrapped, {**p.AES_KEY, **more}),
                    ({ck.VALUE_LEN: 32}, REMOVE, {}))

    def test_wrap_and_unwrap_templates(self):
        session, padded, inner = self.session, Mechanism(p.ZERO_PAD), ck.template({ck.ENCRYPT: True})
        self.follow(lambda value: self.aes({ck.WRAP: True, WRAP_TEMPLATE: value}),
                    (ck.template({ck.MODULUS: b"1"}), "CKA_VALUE_LEN, and Boolean attributes", inner),
                    (bytes(inner)[:1], "set ulValueLen to its size in bytes", inner))
        wrapping = self.aes({ck.WRAP: True, ck.UNWRAP: True, WRAP_TEMPLATE: inner, UNWRAP_TEMPLATE: inner})
        self.follow(lambda more: session.wrap(padded, wrapping, self.aes(more)),
                    ({}, "Wrap only keys that match every attribute", {ck.ENCRYPT: True}))
        wrapped = session.wrap(padded, wrapping, self.key)
        self.follow(lambda more: session.unwrap(padded, wrapping, wrapped, {**p.AES_KEY, **more}),
                    ({ck.ENCRYPT: False}, "Omit the attributes that the unwrapping key's", {}))

    def test_ecdh(self):
        public, private = self.ec_pair()
        point = self.session.get(public, ck.EC_POINT)
        self.follow(lambda mechanism: self.derive(mechanism, private),
                    (ecdh(point, 1), "Set kdf to CKD_CLOUDHSM_X963_SHA256_KDF", ecdh(point)),
                    *((ecdh(point, 6), "CKD_CLOUDHSM_X963_SHA1_KDF through CKD_CLOUDHSM_X963_SHA512_KDF",
                       ecdh(point, 0x80000000 + number)) for number in (2, 5, 6, 7, 8)),
                    (Mechanism(p.ECDH), "Set pParameter to a CK_ECDH1_DERIVE_PARAMS", ecdh(point)),
                    (ecdh(b""), "Set it to the peer's public point", ecdh(point)),
                    (ecdh(point, shared_len=4), OR_ZERO, ecdh(point, shared=buffer(b"info"), shared_len=4)),
                    (ecdh(point, shared_len=4), OR_ZERO, ecdh(point)))
        self.follow(lambda template: self.session.derive(ecdh(point), private, template),
                    ({ck.CLASS: ck.PRIVATE_KEY, ck.KEY_TYPE: ck.AES, ck.VALUE_LEN: 32},
                     "Set CKA_CLASS to CKO_SECRET_KEY", {**p.AES_KEY, ck.VALUE_LEN: 32}),
                    (p.AES_KEY, "Add the attribute to the template", {**p.AES_KEY, ck.VALUE_LEN: 32}))

    def test_counter_kdf(self):
        counter, fixed_counter = (ITERATION_VARIABLE, p.words(32)), (COUNTER_FORMAT, p.words(32))
        good, length = p.kdf(counter), p.words(SUM_OF_KEYS, 32)

        def with_bytes(pointer, size):
            fields = structure(ITERATION_VARIABLE, buffer(p.words(32)), len(p.words(32)), BYTE_ARRAY, pointer, size)
            return Mechanism(p.COUNTER_KDF, structure(p.SHA256_HMAC, 2, fields))

        self.follow(self.derive,
                    (Mechanism(p.COUNTER_KDF), "Set pParameter to CloudHSM's CK_SP800_108_KDF_PARAMS", good),
                    (Mechanism(p.COUNTER_KDF, structure(p.SHA256_HMAC, 1, None)), "Pass the array of fields", good),
                    *((p.kdf(counter, prf=p.SHA256), "CKM_AES_CMAC, or one of CKM_SHA_1_HMAC through CKM_SHA512_HMAC",
                       p.kdf(counter, prf=prf)) for prf in (p.CMAC, 0x221, 0x256, p.SHA256_HMAC, 0x261, 0x271)),
                    *((p.kdf((ITERATION_VARIABLE, p.words(4))), "ulWidthInBits to 16 or 32",
                       p.kdf((ITERATION_VARIABLE, p.words(bits)))) for bits in (16, 32)),
                    (p.kdf((ITERATION_VARIABLE, b"\x20")), f"COUNTER_FORMAT of {len(p.words(32))} bytes", good),
                    (p.kdf(counter, counter), "Remove the extra counters", good),
                    *((p.kdf(counter, (DKM_LENGTH, p.words(32))),
                       "SUM_OF_KEYS, and its ulWidthInBits to 8, 16, 32, or 64",
                       p.kdf(counter, (DKM_LENGTH, p.words(SUM_OF_KEYS, bits)))) for bits in (8, 16, 32, 64)),
                    (p.kdf(counter, (DKM_FORMAT, length)),
                     "use only CK_SP800_108_DKM_LENGTH and CK_SP800_108_BYTE_ARRAY",
                     p.kdf(counter, (DKM_LENGTH, length), (BYTE_ARRAY, b"label"))),
                    (p.kdf(fixed_counter), "include both SP800_108_COUNTER_FORMAT and SP800_108_DKM_FORMAT",
                     p.kdf(fixed_counter, (DKM_FORMAT, length))),
                    (p.kdf((BYTE_ARRAY, b"label")), "For a custom layout, include CK_SP800_108_ITERATION_VARIABLE",
                     p.kdf((BYTE_ARRAY, b"label"), counter)),
                    (with_bytes(None, 5), OR_ZERO, with_bytes(buffer(b"label"), 5)),
                    (with_bytes(None, 5), OR_ZERO, with_bytes(None, 0)))

    def test_null_pointers(self):
        session = self.session
        self.follow(lambda out: session.call("C_GenerateRandom", out, 16),
                    (None, "Pass a valid pointer", buffer(bytes(16))))

        def search(value, length):
            session.call("C_FindObjectsInit", ctypes.byref(structure(ck.LABEL, value, length)), 1)
            session.call("C_FindObjectsFinal")

        def generate(type_, value, length):
            template = structure(ck.VALUE_LEN, buffer(p.words(32)), len(p.words(32)), type_, value, length)
            session.call("C_GenerateKey", ctypes.byref(Mechanism(p.AES_GEN)), ctypes.byref(template), 2,
                         ctypes.byref(ck.ULONG()))

        point, empty = "Point pValue at the value", "For an empty label or ID, set ulValueLen to 0"
        self.follow(lambda given: search(*given), ((None, 1), point, (buffer(b"a"), 1)), ((None, 1), empty, (None, 0)))
        self.follow(lambda given: generate(*given),
                    ((ck.ENCRYPT, None, 1), "Point pValue at a CK_BBOOL", (ck.ENCRYPT, buffer(b"\1"), 1)),
                    *(((type_, None, 1), empty, (type_, None, 0)) for type_ in (ck.LABEL, ck.ID)))
        self.follow(lambda aad: session.run("Encrypt", Mechanism(p.GCM, structure(buffer(bytes(12)), 12, 0, *aad, 128)),
                                            self.key, b"text"),
                    ((None, 3), OR_ZERO, (buffer(b"aad"), 3)), ((None, 3), OR_ZERO, (None, 0)))
        self.follow(lambda oaep: session.wrap(Mechanism(p.RSA_AES, structure(256, oaep)), self.rsa_public, self.key),
                    (None, "Pass a CK_RSA_PKCS_OAEP_PARAMS", p.oaep().kept))

    def test_certificates(self):
        der = subprocess.run(["openssl", "x509", "-outform", "DER", "-in", f"{self.estate.client}/etc/customerCA.crt"],
                             check=True, capture_output=True).stdout
        good = {ck.CLASS: 1, CERTIFICATE_TYPE: 0, SUBJECT: b"\x30\0", ck.VALUE: der}
        self.follow(lambda more: self.session.create({**good, **more}),
                    *(({type_: value}, REMOVE, {}) for type_, value in (
                        (ck.TOKEN, False), (ck.PRIVATE, True), (CERTIFICATE_CATEGORY, 2), (ck.SIGN, True),
                        (CHECK_VALUE, b"123"))),
                    ({ck.VALUE: b""}, "Set it to the DER-encoded certificate", {ck.VALUE: der}),
                    ({START_DATE: b"2030"}, "Set it to a CK_DATE", {START_DATE: b"20300131"}),
                    ({START_DATE: b"2030"}, "or leave it empty", {START_DATE: b""}),
                    ({CERTIFICATE_TYPE: 2}, "Set CKA_CERTIFICATE_TYPE to CKC_X_509", {CERTIFICATE_TYPE: 0}),
                    ({ck.ID: bytes(200)}, "Use a shorter value", {ck.ID: bytes(20)}))
        self.follow(self.session.create, ({ck.CLASS: 1, CERTIFICATE_TYPE: 0, ck.VALUE: der}, "Add the attribute", good))
        certificate = self.session.create(good)
        self.follow(lambda given: self.session.call("C_SetAttributeValue", certificate, ck.template(given), len(given)),
                    ({ck.VALUE: der}, "You can change only CKA_LABEL and CKA_ID", {ck.LABEL: "new", ck.ID: b"\1"}))

    def test_order_of_calls(self):
        session, ecb = self.module.open(), Mechanism(p.ECB)

        def start():
            session.call("C_EncryptInit", ctypes.byref(ecb), self.key)

        def encrypt(size=16):
            session.call("C_Encrypt", bytes(16), 16, buffer(bytes(size)), ctypes.byref(ck.ULONG(size)))

        self.instead(encrypt, "Call the operation's Init function first")
        start()
        self.instead(start, "Finish the active operation first")
        self.instead(lambda: encrypt(8), "Call the function with a NULL buffer first")
        session.output("C_Encrypt", bytes(16), 16)
        start()
        session.output("C_EncryptUpdate", bytes(16), 16)
        self.instead(encrypt, "Finish the operation with its Final function")
        session.output("C_EncryptFinal")

        session.call("C_FindObjectsInit", None, 0)
        self.instead(lambda: session.find({}), "Finish it with C_FindObjectsFinal")
        session.call("C_FindObjectsFinal")
        self.follow(lambda key: session.get(key, ck.LABEL), (5, "get handles from C_FindObjects", session.find({})[0]))
        session.call("C_CloseSession")
        self.follow(lambda used: used.find({}), (session, "Open a new session with C_OpenSession", self.module.open()))

    def test_unsupported_functions(self):
        session, out, padded = self.session, ctypes.byref(ck.ULONG()), Mechanism(p.ZERO_PAD)
        self.instead(lambda: session.call("C_CopyObject", self.key, None, 0, out), "wrap it and then unwrap it")
        copy = session.unwrap(padded, self.key, session.wrap(padded, self.key, self.key), {**p.AES_KEY, ck.LABEL: "c"})
        self.instead(lambda: session.call("C_DigestKey", copy), "To compare keys, read CKA_CHECK_VALUE")
        self.assertEqual(session.get(self.key, CHECK_VALUE), session.get(copy, CHECK_VALUE))
        public, private = self.ec_pair()
        self.instead(lambda: session.call("C_GetObjectSize", copy, out),
                     "a secret key's CKA_VALUE_LEN, an RSA key's CKA_MODULUS, or an EC key's CKA_EC_PARAMS")
        self.assertEqual(p.words(32), session.get(copy, ck.VALUE_LEN))
        self.assertEqual([256] * 2, [len(session.get(key, ck.MODULUS)) for key in (self.rsa_public, self.rsa)])
        self.assertEqual([p.P256] * 2, [session.get(key, ck.EC_PARAMS) for key in (public, private)])
        self.instead(lambda: session.call("C_SetAttributeValue", copy, ck.template({ck.ENCRYPT: True}), 1),
                     "Set the attribute when you create the key")
        self.assertEqual(b"\1", session.get(self.aes({ck.ENCRYPT: True}), ck.ENCRYPT))
        self.instead(lambda: session.call("C_SeedRandom", b"seed", 4), "C_GenerateRandom doesn't need a seed")
        session.call("C_GenerateRandom", buffer(bytes(4)), 4)
        slot = self.module.slots()[0]
        self.instead(lambda: self.module.call("C_WaitForSlotEvent", 0, out, None), "every slot always has a token")
        self.instead(lambda: self.module.call("C_InitToken", slot, b"pin", 3, b" " * 32), "Remove the call")
        self.assertIn(self.key, self.module.open().find({}))
        for function in "C_GetFunctionStatus", "C_CancelFunction":
            self.instead(lambda: session.call(function), "no function runs in the background")
        self.assertEqual(16, len(session.run("Encrypt", Mechanism(p.ECB), self.key, bytes(16))))

        self.instead(lambda: session.call("C_SignRecoverInit", None, private), "Use C_Sign and C_Verify")
        self.verify(Mechanism(p.ECDSA), public, bytes(32), session.run("Sign", Mechanism(p.ECDSA), private, bytes(32)))
        self.instead(lambda: session.call("C_SignEncryptUpdate", None, 0, None, out), "with separate calls")
        session.run_in_pieces("Sign", Mechanism(p.CMAC), self.key, bytes(32), 16)
        session.run_in_pieces("Encrypt", Mechanism(p.ECB), self.key, bytes(32), 16)
        self.instead(lambda: session.call("C_GetOperationState", None, out), "a separate session for each operation")
        for other in self.module.open(), self.module.open():
            other.call("C_EncryptInit", ctypes.byref(Mechanism(p.ECB)), self.key)

    def test_notes(self):
        session = self.session
        key = self.aes({ck.LABEL: b"idle"})
        self.assertIn("Set the attributes that you need in the key's template", self.log()[-1])
        session.run("Encrypt", Mechanism(p.ECB), self.aes({ck.ENCRYPT: True}), bytes(16))
        self.assertEqual([], session.find({ck.LABEL: b"idle\0"}))
        self.assertIn("with strlen, not sizeof", self.log()[-1])
        self.assertEqual([key], session.find({ck.LABEL: b"idle"}))
        self.instead(lambda: session.get(key, ck.VALUE), "wrap it with C_WrapKey")
        session.wrap(Mechanism(p.NO_PAD), self.key, key)


class NonFipsTest(AdviceCase):
    RECIPE = "nonfips"

    def test_eddsa(self):
        session = self.session
        self.follow(lambda type_: session.generate_pair(type_, {ck.EC_PARAMS: p.ED25519}, {ck.SIGN: True}),
                    (0x1055, "Use CKM_EC_KEY_PAIR_GEN with the OID of Ed25519", p.EC_GEN))
        _, private = session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: p.ED25519}, {ck.SIGN: True})
        self.follow(lambda mechanism: session.run("Sign", mechanism, private, b"text"),
                    (Mechanism(0x1057), "Use CKM_CLOUDHSM_EDDSA (0x80001057)", Mechanism(0x80001057)),
                    (Mechanism(0x80001057, b"1"), "Set pParameter to NULL", Mechanism(0x80001057)),
                    (Mechanism(0x80001057, structure(0, 1, buffer(b"c"))), "Set ulContextDataLen to 0",
                     Mechanism(0x80001057, structure(0, 0, buffer(b"c")))))

    def test_triple_des(self):
        key = self.session.generate(p.DES3_GEN, {ck.ENCRYPT: True})
        self.follow(lambda type_: self.session.run("Encrypt", Mechanism(type_, bytes(8)), key, b"short"),
                    (0x133, "use CKM_DES3_CBC_PAD", 0x136))

    @unittest.skipIf(openssl_version() < (3, 5), "ML-DSA needs OpenSSL 3.5")
    def test_ml_dsa(self):
        def generate(sets):
            self.session.generate_pair(0x8000001c, *({PARAMETER_SET: number} if number else {} for number in sets))

        self.follow(generate, ((1, None), "Add it to both templates", (1, 1)), ((1, 2), "same value in both", (2, 2)),
                    ((9, 9), "or CKP_CLOUDHSM_ML_DSA_87", (3, 3)))


class LoginTest(AdviceCase):
    """This class is separate because its tests end the login that the other tests share."""

    def restart(self, arguments=None):
        self.module.ask("C_Finalize", None)
        self.module.call("C_Initialize", arguments)
        self.session = self.module.open()

    def test_initialization(self):
        callback, os_locking = buffer(b"never called"), 2

        def arguments(*members):
            return ctypes.byref(structure(*members))

        self.follow(self.restart,
                    (arguments(*[None] * 4, 0, callback), "Set it to NULL", arguments(*[None] * 4, 0, None)),
                    (arguments(callback, *[None] * 3, 0, None), "or none of them", arguments(*[None] * 4, 0, None)),
                    (arguments(*[callback] * 4, 0, None), "Set CKF_OS_LOCKING_OK",
                     arguments(*[callback] * 4, os_locking, None)))
        self.instead(lambda: self.module.call("C_Initialize", None), "You can also ignore this return code")
        self.session.login(p.PIN)
        self.follow(lambda reserved: self.module.call("C_Finalize", reserved), (callback, "Set it to NULL", None))
        self.restart()

    def test_login(self):
        self.restart()
        session, pin = self.session, p.PIN.encode()
        self.instead(self.aes, "Call C_Login before you create an object")
        self.follow(lambda type_: session.call("C_Login", type_, pin, len(pin)), (0, "with CKU_USER", ck.USER))
        self.aes()
        self.instead(lambda: session.login(p.PIN), "or call C_Logout first")
        session.call("C_Logout")
        self.follow(session.login, (PASSWORD, "a PIN of the form <username>:<password>", p.PIN))

    def test_a_search_may_need_a_login(self):
        def search(*options):
            preload = sanitizers.assignments(sanitizers.for_host(detect_leaks=0))
            return self.estate.run("localhsm", "run", "--guess", "PKCS11_SEARCH_BEFORE_LOGIN", "--", "env", *preload,
                                   "pkcs11-tool", "--module", os.environ["LOCALHSM_TEST_PKCS11"], "--list-objects",
                                   *options)

        self.estate.run("configure-pkcs11", "--disable-certificate-storage", check=True)
        self.addCleanup(self.estate.run, "configure-pkcs11", "--enable-certificate-storage", check=True)
        self.assertIn("Call C_Login before you search", search().stderr)
        self.assertEqual(0, search("--login", "--pin", p.PIN).status)

    def test_only_the_owner_can_destroy_a_key(self):
        self.estate.ask("key", "generate-symmetric", "aes", "--label", "shared", "--key-length-bytes", "16",
                        "--share-crypto-users", "bob", as_user=ALICE)

        def destroy(user):
            self.restart()
            self.session.login(f"{user}:{PASSWORD}")
            self.session.call("C_DestroyObject", *self.session.find({ck.LABEL: "shared"}))

        self.follow(destroy, ("bob", "Log in as the key's owner", "alice"))

    def test_only_a_token_key_outlives_the_program(self):
        self.restart()
        self.session.login(p.PIN)
        for more in {}, {ck.TOKEN: True}:
            self.aes({ck.LABEL: "kept", **more})
        self.restart()
        self.session.login(p.PIN)
        self.assertEqual([b"\1"], [self.session.get(key, ck.TOKEN) for key in self.session.find({ck.LABEL: "kept"})])

    def test_too_many_sessions(self):
        self.restart()
        self.instead(lambda: [self.module.open() for _ in range(2000)], "Close unused sessions with C_CloseSession")
        self.session.call("C_CloseSession")
        self.module.open()


if __name__ == "__main__":
    unittest.main(verbosity=2)
