#!/usr/bin/env python3
"""Follows the PKCS #11 library's advice about code. Each case makes a mistake, checks the advice, and applies it."""

import ctypes
import unittest

import cryptoki as ck
import pkcs11_case as p
from cryptoki import Mechanism, buffer, structure

LONG = bytes(range(250)) * 160  # 40,000 bytes
RSA = {ck.MODULUS_BITS: 2048, ck.PUBLIC_EXPONENT: b"\1\0\1"}
DESTROYABLE, TRUSTED = 0x172, 0x86


class AdviceTest(p.Pkcs11Case):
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
                    ({ck.LOCAL: True}, "Remove the attribute from the template", {}),
                    ({TRUSTED: True}, "Remove the attribute from the template", {}),
                    ({ck.LABEL: b"key\0"}, "with strlen, not sizeof", {ck.LABEL: b"key"}),
                    ({ck.VALUE_LEN: 256}, "Request a supported key size", {ck.VALUE_LEN: 32}))
        self.follow(lambda more: self.session.generate_pair(p.RSA_GEN, {**RSA, **more}, {}),
                    ({ck.PUBLIC_EXPONENT: b"\3"}, "such as 01 00 01", {ck.PUBLIC_EXPONENT: bytes.fromhex("01 00 01")}))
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
                    (p.oaep(mgf=1), "CKG_MGF1 constant for the same hash function", p.oaep()),
                    (p.oaep(label=buffer(b"l"), length=1), "pSourceData to NULL and ulSourceDataLen to 0", p.oaep()))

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

        def verify(given):
            session.call("C_VerifyInit", ctypes.byref(ecdsa), public)
            session.call("C_Verify", bytes(32), 32, given, len(given))

        der = b"\x30\x44\x02\x20" + signature[:32] + b"\x02\x20" + signature[32:]
        self.follow(verify, (der, "r followed by s, not DER", signature))
        self.follow(lambda type_: session.run("Sign", Mechanism(type_), private, b"text"),
                    (0x1042, "Use a stronger hash function", 0x1044))
        self.follow(lambda parameter: session.run("Sign", Mechanism(0x43, parameter), self.rsa, b"text"),
                    (None, "Set pParameter to a CK_RSA_PKCS_PSS_PARAMS", p.words(p.SHA256, 2, 32)),
                    (p.words(0x260, 3, 32), "Set hashAlg to the mechanism's hash function", p.words(p.SHA256, 2, 32)))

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

    def test_derivation(self):
        public, private = self.ec_pair()
        point = self.session.get(public, ck.EC_POINT)
        self.follow(lambda kdf: self.derive(Mechanism(p.ECDH, structure(kdf, 0, None, len(point), buffer(point))),
                                            private),
                    (1, "Set kdf to CKD_CLOUDHSM_X963_SHA256_KDF", 0x80000006),
                    (6, "through CKD_CLOUDHSM_X963_SHA512_KDF", 0x80000008))
        self.follow(self.derive,
                    (p.kdf((1, p.words(4))), "ulWidthInBits to 16 or 32", p.kdf((1, p.words(16)))),
                    (p.kdf((1, p.words(32)), prf=p.SHA256), "Use CKM_AES_CMAC", p.kdf((1, p.words(32)), prf=p.CMAC)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
