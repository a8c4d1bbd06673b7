"""A base class for PKCS #11 tests that share one estate and one login, and that check the library's log."""

import ctypes
import os
import pathlib
import unittest

import cryptoki as ck
from cryptoki import Mechanism, buffer, structure
from lab import PASSWORD, Lab

PIN = f"alice:{PASSWORD}"
RSA_GEN, EC_GEN, AES_GEN, SECRET_GEN, DES3_GEN = 0x0, 0x1040, 0x1080, 0x350, 0x131
ECB, CBC, CBC_PAD, CTR, GCM, CLOUDHSM_GCM = 0x1081, 0x1082, 0x1085, 0x1086, 0x1087, 0x80001087
NO_PAD, PKCS5_PAD, ZERO_PAD, OAEP, RSA_AES = 0x80002109, 0x8000210a, 0x8000216f, 0x9, 0x1054
SHA256, SHA256_HMAC, CMAC, ECDSA, ECDH, COUNTER_KDF = 0x250, 0x251, 0x108a, 0x1041, 0x1050, 0x80000001
P256, ED25519 = bytes.fromhex("06082a8648ce3d030107"), bytes.fromhex("06032b6570")
AES_KEY = {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.AES}
USES = dict.fromkeys([ck.ENCRYPT, ck.DECRYPT, ck.WRAP, ck.UNWRAP, ck.SIGN, ck.VERIFY, ck.DERIVE], True)


def gcm(iv=bytes(12), iv_bits=0, tag_bits=128):
    """Returns CKM_AES_GCM, or CKM_CLOUDHSM_AES_GCM if 'iv' is empty. The HSM writes the IV to the result's 'iv' buffer.
    """
    place = buffer(iv) if iv else None
    made = Mechanism(GCM if iv else CLOUDHSM_GCM, structure(place, len(iv), iv_bits, None, 0, tag_bits))
    made.iv = place
    return made


def oaep(mgf=2, label=None, length=0):
    return Mechanism(OAEP, structure(SHA256, mgf, 1, label, length))


def words(*numbers):
    return b"".join(map(ck.to_bytes, numbers))


def kdf(*fields, prf=SHA256_HMAC):
    """Returns a counter-mode KDF mechanism. Each field is a (type, bytes) pair.

    The fields are built as CK_ATTRIBUTE structures, which have the same layout as CK_PRF_DATA_PARAM.
    """
    kept = [buffer(value) for _, value in fields]
    array = (ck.Attribute * len(fields))(*(
        ck.Attribute(type_, ctypes.addressof(place), len(value)) for (type_, value), place in zip(fields, kept)))
    array.kept = kept
    return Mechanism(COUNTER_KDF, structure(prf, len(fields), array))


class Pkcs11Case(unittest.TestCase):
    RECIPE = "hsm2m"
    OPTIONS = []  # Additional options for configure-pkcs11.

    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.estate = cls.lab.estate(cls.RECIPE)
        cls.module = ck.Module(os.environ["LOCALHSM_TEST_PKCS11"])
        cls.estate.run("configure-pkcs11", "--enable-certificate-storage", *cls.OPTIONS, check=True)
        os.environ.update(LOCALHSM_HOME=cls.estate.home, LOCALHSM_CLIENT=cls.estate.client)
        cls.module.call("C_Initialize", None)
        cls.addClassCleanup(cls.module.call, "C_Finalize", None)
        cls.session = cls.module.open()
        cls.session.login(PIN)
        cls.key = cls.session.generate(AES_GEN, {ck.VALUE_LEN: 32, **USES})
        cls.rsa_public, cls.rsa = cls.session.generate_pair(
            RSA_GEN, {ck.MODULUS_BITS: 2048, ck.PUBLIC_EXPONENT: b"\1\0\1", ck.ENCRYPT: True, ck.WRAP: True},
            {ck.SIGN: True, ck.DECRYPT: True, ck.UNWRAP: True})

    def log(self):
        return [line for path in sorted(pathlib.Path(self.estate.client, "run").glob("cloudhsm-pkcs11.log*"))
                for line in path.read_text(encoding="utf-8").splitlines()]

    def aes(self, more=None):
        return self.session.generate(AES_GEN, {ck.VALUE_LEN: 32, **(more or {})})

    def derive(self, mechanism, base=None, more=None):
        return self.session.derive(mechanism, base or self.key, {**AES_KEY, ck.VALUE_LEN: 32, **(more or {})})

    def refuses(self, code, cause, call):
        """Asserts that call() fails with 'code', and logs a line that matches 'cause' followed by AWS's error line."""
        before = len(self.log())
        with self.assertRaises(ck.Refused) as caught:
            call()
        self.assertEqual(hex(code), hex(caught.exception.code))
        *_, said, last = self.log()[before:]
        self.assertRegex(said, f" ERROR .*{cause}")
        self.assertRegex(last, rf" ERROR .* C_\w+ failed, returning {code:#010x}$")
