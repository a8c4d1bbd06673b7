#!/usr/bin/env python3
"""Passes NULL for each pointer in the PKCS #11 API, including pointers in templates and mechanism parameters."""

import ctypes
import os

import cryptoki as ck
import lab
from cryptoki import Mechanism, structure

PIN = lab.ALICE["CLOUDHSM_PIN"].encode()
P256 = bytes.fromhex("06082a8648ce3d030107")
WRAP_TEMPLATE, UNWRAP_TEMPLATE, SUBJECT, CERTIFICATE_TYPE = 0x40000211, 0x40000212, 0x101, 0x80
SECRET = {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.AES}
CERTIFICATE = {ck.CLASS: 1, CERTIFICATE_TYPE: 0, SUBJECT: b"subject", ck.VALUE: b"value"}
# These ranges cover every standard attribute of keys and certificates.
ATTRIBUTES = [*range(4), 0x11, *range(0x80, 0x91), *range(0x100, 0x129), *range(0x160, 0x173), 0x180, 0x181, 0x210,
              WRAP_TEMPLATE, UNWRAP_TEMPLATE]

# Each entry lists a function and its arguments. A session handle is passed first, unless the arguments begin with "-".
# An uppercase word is a pointer that must not be NULL, and "out" is a pointer that can be NULL. "in:X" means that
# C_XInit is called first.
FUNCTIONS = """
GetInfo - OUT; GetFunctionList - OUT; GetSlotList - 1 out LEN; GetSlotInfo - slot OUT; GetTokenInfo - slot OUT
GetMechanismList - slot out LEN; GetMechanismInfo - slot 4225 OUT; OpenSession - slot 6 0 0 OUT; GetSessionInfo OUT
InitToken - slot DATA 16 DATA; InitPIN DATA 16; SetPIN DATA 16 DATA 16; WaitForSlotEvent - 1 OUT 0; Login 1 DATA 16
GetOperationState out LEN; SetOperationState DATA 16 key key; SeedRandom DATA 16; GenerateRandom OUT 16
CreateObject TEMPLATE 3 OUT; CopyObject key TEMPLATE 3 OUT; GetObjectSize key OUT; GetAttributeValue key TEMPLATE 3
SetAttributeValue key TEMPLATE 3; FindObjectsInit TEMPLATE 3; FindObjects in:FindObjects out 1 LEN
EncryptInit ECB key; Encrypt in:Encrypt DATA 16 out LEN; EncryptUpdate in:Encrypt DATA 16 out LEN
DecryptInit ECB key; Decrypt in:Decrypt DATA 16 out LEN; DecryptUpdate in:Decrypt DATA 16 out LEN
EncryptFinal in:Encrypt out LEN; DecryptFinal in:Decrypt out LEN
DigestInit SHA; Digest in:Digest DATA 16 out LEN; DigestUpdate in:Digest DATA 16; DigestFinal in:Digest out LEN
SignInit CMAC key; Sign in:Sign DATA 16 out LEN; SignUpdate in:Sign DATA 16; SignFinal in:Sign out LEN
VerifyInit CMAC key; Verify in:Verify DATA 16 DATA 16; VerifyUpdate in:Verify DATA 16; VerifyFinal in:Verify DATA 16
SignRecoverInit CMAC key; SignRecover DATA 16 out LEN; VerifyRecoverInit CMAC key; VerifyRecover DATA 16 out LEN
DigestEncryptUpdate DATA 16 out LEN; DecryptDigestUpdate DATA 16 out LEN; SignEncryptUpdate DATA 16 out LEN
DecryptVerifyUpdate DATA 16 out LEN; GenerateKey GENERATE TEMPLATE 3 OUT
GenerateKeyPair PAIR TEMPLATE 3 TEMPLATE 3 OUT OUT; WrapKey WRAP key key out LEN
UnwrapKey WRAP key DATA 24 TEMPLATE 3 OUT; DeriveKey KDF key TEMPLATE 3 OUT
"""
# These functions either have no pointer arguments or accept NULL.
OTHERS = """Initialize Finalize CloseSession CloseAllSessions Logout DestroyObject FindObjectsFinal DigestKey
GetFunctionStatus CancelFunction""".split()
MECHANISMS = {"ECB": 0x1081, "SHA": 0x250, "CMAC": 0x108a, "GENERATE": 0x1080, "PAIR": 0x1040, "WRAP": 0x8000216f,
              "KDF": 0x80000001}
STARTS = {"Encrypt": "ECB key", "Decrypt": "ECB key", "Sign": "CMAC key", "Verify": "CMAC key", "Digest": "SHA",
          "FindObjects": "0 0"}


def with_null(attributes, type_, length):
    """Returns a template and its attribute count. The last attribute has the given length and a NULL value."""
    others = {key: value for key, value in attributes.items() if key != type_}
    made = ck.template({**others, type_: bytes(length)})
    made[len(others)].value = None
    return made, len(others) + 1


class NullTest(lab.LabTest):
    def setUp(self):
        estate = self.lab.estate("hsm2m")
        estate.run("configure-pkcs11", "--enable-certificate-storage", check=True)
        os.environ.update(LOCALHSM_HOME=estate.home, LOCALHSM_CLIENT=estate.client)
        self.module = ck.Module(os.environ["LOCALHSM_TEST_PKCS11"])
        self.module.call("C_Initialize", None)
        self.addCleanup(self.module.call, "C_Finalize", None)
        self.session = self.module.open()
        self.session.login(PIN.decode())
        uses = dict.fromkeys((ck.ENCRYPT, ck.DECRYPT, ck.SIGN, ck.VERIFY, ck.WRAP, ck.UNWRAP, ck.DERIVE), True)
        self.key = self.session.generate(0x1080, {ck.VALUE_LEN: 16, ck.LABEL: "k", ck.ID: b"i", **uses})
        self.out = ck.buffer(bytes(4096))

    def argument(self, word):
        if word in MECHANISMS:
            return ctypes.pointer(Mechanism(MECHANISMS[word]))
        return int(word) if word.isdigit() else {
            "slot": self.module.slots()[0], "key": self.key, "out": self.out, "OUT": self.out, "DATA": bytes(32),
            "LEN": ctypes.pointer(ck.ULONG(256)), "TEMPLATE": ck.template({**SECRET, ck.VALUE_LEN: 16})}[word]

    def ask_with_null(self, name, words, place):
        session, arguments = self.module.open(), []
        for index, word in enumerate(words):
            if word.startswith("in:"):
                session.call(f"C_{word[3:]}Init", *map(self.argument, STARTS[word[3:]].split()))
            elif word != "-":
                arguments.append(None if index == place else self.argument(word))
        if name == "Login":
            session.call("C_Logout")
        return (self.module if words[0] == "-" else session).ask("C_" + name, *arguments)

    def test_arguments(self):
        rows = [row.split() for row in FUNCTIONS.strip().replace("\n", ";").split(";")]
        self.assertEqual(68, len({row[0] for row in rows} | set(OTHERS)), "PKCS #11 2.40 has so many functions")
        for name, *words in sorted(rows, key=lambda row: row[0] == "Login"):
            for place, word in enumerate(words):
                if word.isupper() or word == "out":
                    with self.subTest(name, place=place):
                        self.assertIn(self.ask_with_null(name, words, place),
                                      (ck.OK if word == "out" else ck.ARGUMENTS_BAD, ck.FUNCTION_NOT_SUPPORTED))

    def test_templates(self):
        ask, key, out, new = self.session.ask, self.key, self.out, {**SECRET, ck.VALUE_LEN: 16}
        generate, pair, wrap, kdf = (self.argument(word) for word in ("GENERATE", "PAIR", "WRAP", "KDF"))
        wrapped, certificate = self.session.wrap(wrap.contents, key, key), self.session.create(CERTIFICATE)
        curve = {ck.EC_PARAMS: P256}
        calls = {
            "find": ({}, lambda *given: ask("C_FindObjectsInit", *given)),
            "change a key": ({}, lambda *given: ask("C_SetAttributeValue", key, *given)),
            "change a certificate": ({}, lambda *given: ask("C_SetAttributeValue", certificate, *given)),
            "create a key": ({**SECRET, ck.VALUE: bytes(16)}, lambda *given: ask("C_CreateObject", *given, out)),
            "create a certificate": (CERTIFICATE, lambda *given: ask("C_CreateObject", *given, out)),
            "generate": (new, lambda *given: ask("C_GenerateKey", generate, *given, out)),
            "public": (curve, lambda *given: ask("C_GenerateKeyPair", pair, *given, None, 0, out, out)),
            "private": ({}, lambda *given: ask("C_GenerateKeyPair", pair, ck.template(curve), 1, *given, out, out)),
            "unwrap": (SECRET, lambda *given: ask("C_UnwrapKey", wrap, key, wrapped, len(wrapped), *given, out)),
            "derive": (new, lambda *given: ask("C_DeriveKey", kdf, key, *given, out)),
        }
        for type_ in ATTRIBUTES:
            for length in (1, 8, ctypes.sizeof(ck.Attribute)):
                for name, (attributes, call) in calls.items():
                    self.assertNotEqual(ck.OK, call(*with_null(attributes, type_, length)), (name, type_, length))
                inner, _ = with_null({}, type_, length)
                for outer in (WRAP_TEMPLATE, UNWRAP_TEMPLATE):
                    self.assertNotEqual(ck.OK, calls["generate"][1](ck.template({**new, outer: inner}), 4), type_)
                # For C_GetAttributeValue, a NULL value is valid and requests the attribute's length.
                self.assertIn(ask("C_GetAttributeValue", key, inner, 1),
                              (ck.OK, ck.ATTRIBUTE_TYPE_INVALID, ck.ATTRIBUTE_SENSITIVE))
        self.assertEqual(ck.ATTRIBUTE_VALUE_INVALID, ask("C_FindObjectsInit", *with_null({}, ck.LABEL, 1)))
        self.assertEqual([key], self.session.find({ck.LABEL: "k"}))

    def uses(self, mechanism, key):
        """Passes the mechanism to each function that accepts one, and returns the list of return codes."""
        session, given, out, new = self.module.open(), ctypes.byref(mechanism), self.out, self.argument("TEMPLATE")
        codes = [session.ask(f"C_{name}Init", given, key) for name in ("Encrypt", "Decrypt", "Sign", "Verify")] + [
            session.ask("C_DigestInit", given),
            session.ask("C_GenerateKey", given, new, 3, out),
            session.ask("C_GenerateKeyPair", given, None, 0, None, 0, out, out),
            session.ask("C_WrapKey", given, key, self.key, out, self.argument("LEN")),
            session.ask("C_UnwrapKey", given, key, bytes(32), 32, new, 2, out),
            session.ask("C_DeriveKey", given, key, new, 3, out)]
        session.call("C_CloseSession")
        return codes

    def test_parameters(self):
        rsa = self.session.generate_pair(
            0, {ck.MODULUS_BITS: 2048, ck.PUBLIC_EXPONENT: b"\1\0\1", ck.ENCRYPT: True, ck.WRAP: True},
            {ck.SIGN: True, ck.DECRYPT: True, ck.UNWRAP: True})
        ec = self.session.generate_pair(0x1040, {ck.EC_PARAMS: P256}, {ck.SIGN: True, ck.DERIVE: True})[1]
        listed, count = (ck.ULONG * 256)(), ck.ULONG(256)
        self.module.call("C_GetMechanismList", self.module.slots()[0], listed, ctypes.byref(count))
        # Mechanisms that need no parameter ignore the NULL pointer, so check only that these calls don't crash.
        for number in listed[:count.value]:
            for length in (8, 16, 24, 40, 48):
                mechanism = Mechanism(number)
                mechanism.len = length
                for key in (self.key, *rsa, ec):
                    self.uses(mechanism, key)

        data, cmac, sha256, mgf = ck.buffer(bytes(12)), 0x108a, 0x250, 2
        point = ck.buffer(self.session.get(ec, ck.EC_POINT))
        for name, number, key, members in (
                ("pIv", 0x1087, self.key, (None, 12, 96, None, 0, 128)),
                ("pAAD", 0x1087, self.key, (data, 12, 96, None, 4, 128)),
                ("pAAD of CloudHSM's GCM", 0x80001087, self.key, (None, 0, 0, None, 4, 128)),
                ("pSourceData", 0x9, rsa[0], (sha256, mgf, 1, None, 4)),
                ("pOAEPParams", 0x1054, rsa[0], (256, None)),
                ("nested pSourceData", 0x1054, rsa[0], (256, structure(sha256, mgf, 1, None, 4))),
                ("pSharedData", 0x1050, ec, (0x80000006, 4, None, len(point), point)),
                ("pPublicData", 0x1050, ec, (0x80000006, 0, None, 65, None)),
                ("pDataParams", 0x80000001, self.key, (cmac, 2, None)),
                *((f"field {type_}", 0x80000001, self.key, (cmac, 1, structure(type_, None, length)))
                  for type_ in (1, 2, 3, 4, 8) for length in (8, 16, 24))):
            with self.subTest(name):
                codes = self.uses(Mechanism(number, structure(*members)), key)
                self.assertNotIn(ck.OK, codes)
                self.assertIn(ck.MECHANISM_PARAM_INVALID, codes)


if __name__ == "__main__":
    lab.main()
