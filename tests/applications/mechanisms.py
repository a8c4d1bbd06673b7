#!/usr/bin/env python3
"""Tests every mechanism of the PKCS #11 library.

Results are verified with the openssl program or with Python. The tests also cover output length queries and invalid
input.
"""

import ctypes
import hashlib
import hmac
import os
import subprocess
import unittest

import cryptoki as ck
from cryptoki import Mechanism, buffer, structure
from lab import ADMIN, PASSWORD, Lab

MODULE = os.environ["LOCALHSM_TEST_PKCS11"]
PIN = f"alice:{PASSWORD}"
MESSAGE = b"what is signed, and longer than a block of any cipher here"
HASHES = {"sha1": 0x220, "sha224": 0x255, "sha256": 0x250, "sha384": 0x260, "sha512": 0x270}
MGF = {"sha1": 1, "sha256": 2, "sha384": 3, "sha512": 4, "sha224": 5}
# These tables map each hash name to the number of the mechanism that signs with that hash.
RSA_PKCS = {"sha1": 0x6, "sha224": 0x46, "sha256": 0x40, "sha384": 0x41, "sha512": 0x42}
RSA_PSS = {"sha1": 0xe, "sha224": 0x47, "sha256": 0x43, "sha384": 0x44, "sha512": 0x45}
ECDSA = {"sha1": 0x1042, "sha224": 0x1043, "sha256": 0x1044, "sha384": 0x1045, "sha512": 0x1046}
HMAC = {"sha1": 0x221, "sha224": 0x256, "sha256": 0x251, "sha384": 0x261, "sha512": 0x271}
CURVES = {"secp224r1": "06052b81040021", "secp256r1": "06082a8648ce3d030107", "secp384r1": "06052b81040022",
          "secp521r1": "06052b81040023", "secp256k1": "06052b8104000a"}
NO_PAD, PKCS5_PAD, ZERO_PAD = 0x80002109, 0x8000210a, 0x8000216f
RSA_AES, OAEP, GCM, CLOUDHSM_GCM = 0x1054, 0x9, 0x1087, 0x80001087
ECDH, COUNTER_KDF = 0x1050, 0x80000001
ALL = {ck.TOKEN: True}


def openssl(*words, data=b""):
    return subprocess.run(["openssl", *words], input=data, check=True, capture_output=True).stdout


def oaep(name):
    return structure(HASHES[name], MGF[name], 1, None, 0)


def gcm(iv=b"", tag_bits=128, aad=b""):
    """Returns a CK_GCM_PARAMS structure. Omit the IV for CKM_CLOUDHSM_AES_GCM."""
    place = buffer(iv) if iv else None
    made = structure(place, len(iv), 0, buffer(aad) if aad else None, len(aad), tag_bits)
    made.iv = place
    return made


class MechanismTest(unittest.TestCase):
    """Tests the mechanisms in NON_FIPS mode, which allows all of them."""

    MODE = "NON_FIPS"

    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.estate = cls.lab.estate("nonfips" if cls.MODE == "NON_FIPS" else "hsm2m")
        os.environ.update(LOCALHSM_HOME=cls.estate.home, LOCALHSM_CLIENT=cls.estate.client)
        cls.module = ck.Module(MODULE)
        cls.module.call("C_Initialize", None)
        cls.addClassCleanup(cls.module.call, "C_Finalize", None)
        cls.session = cls.module.open()
        cls.session.login(PIN)

    def refuses(self, code, function, *args, **more):
        with self.assertRaises(ck.Refused) as caught:
            function(*args, **more)
        self.assertEqual(hex(code), hex(caught.exception.code))

    def logs(self, text):
        """Asserts that the logged cause of the most recent error contains the text."""
        folder = os.path.join(self.estate.client, "run")
        name, = (name for name in os.listdir(folder) if name.startswith("cloudhsm-pkcs11.log"))
        with open(os.path.join(folder, name), encoding="utf-8") as file:
            self.assertIn(text, file.read().splitlines()[-2])

    def rsa_pair(self, **more):
        public = {ck.MODULUS_BITS: 2048, ck.PUBLIC_EXPONENT: b"\1\0\1", ck.VERIFY: True, ck.ENCRYPT: True,
                  ck.WRAP: True}
        return self.session.generate_pair(0x0, public, {ck.SIGN: True, ck.DECRYPT: True, ck.UNWRAP: True})

    def ec_pair(self, curve="secp256r1", **more):
        return self.session.generate_pair(0x1040, {ck.EC_PARAMS: bytes.fromhex(CURVES[curve]), ck.VERIFY: True},
                                          {ck.SIGN: True, ck.DERIVE: True})

    def aes(self, length=32, **more):
        return self.session.generate(0x1080, {ck.VALUE_LEN: length, ck.ENCRYPT: True, ck.DECRYPT: True, ck.WRAP: True,
                                              ck.UNWRAP: True})

    def known_secret(self, value, type_=ck.GENERIC_SECRET, **flags):
        return self.session.create({ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: type_, ck.VALUE: value,
                                    **(flags.get("more") or {ck.SIGN: True, ck.VERIFY: True})})

    def public_file(self, key, name="public.der"):
        """Builds a DER public key file from the key's PKCS #11 attributes, and returns the path."""
        if self.session.get(key, ck.KEY_TYPE) == bytes(ck.ULONG(ck.RSA)):
            modulus, exponent = (self.session.get(key, type_).hex() for type_ in (ck.MODULUS, ck.PUBLIC_EXPONENT))
            text = ("asn1=SEQUENCE:spki\n[spki]\na=SEQUENCE:algorithm\nb=BITWRAP,SEQUENCE:key\n"
                    "[algorithm]\na=OID:rsaEncryption\nb=NULL\n"
                    f"[key]\na=INTEGER:0x{modulus}\nb=INTEGER:0x{exponent}\n")
        else:
            point = self.session.get(key, ck.EC_POINT)
            curve = next(name for name, oid in CURVES.items()
                         if oid == self.session.get(key, ck.EC_PARAMS).hex())
            names = {"secp224r1": "secp224r1", "secp256r1": "prime256v1"}
            header = 3 if point[1] == 0x81 else 2
            text = ("asn1=SEQUENCE:spki\n[spki]\na=SEQUENCE:algorithm\n"
                    f"b=FORMAT:HEX,BITSTRING:{point[header:].hex()}\n"
                    f"[algorithm]\na=OID:id-ecPublicKey\nb=OID:{names.get(curve, curve)}\n")
        self.estate.write("key.cnf", text)
        openssl("asn1parse", "-genconf", self.estate.path("key.cnf"), "-noout", "-out", self.estate.path(name))
        return self.estate.path(name)

    def check_signature(self, key, name, signature, *options):
        self.estate.write("sig", signature)
        said = openssl("dgst", f"-{name}", "-verify", self.public_file(key), "-keyform", "DER", "-signature",
                       self.estate.path("sig"), *options, data=MESSAGE)
        self.assertEqual(b"Verified OK\n", said)

    def check_both_ways(self, mechanism, private, public, pieces=True):
        """Tests single-part and multi-part signing, and returns the single-part signature.

        Verification must succeed for the original data, and fail if the signature or the message is changed.
        """
        signature = self.session.run("Sign", mechanism, private, MESSAGE)
        if pieces:
            other = self.session.run_in_pieces("Sign", mechanism, private, MESSAGE, 20)
            self.assertEqual(ck.OK, self.session.verify(mechanism, public, MESSAGE, other))
        self.assertEqual(ck.OK, self.session.verify(mechanism, public, MESSAGE, signature))
        changed = bytes([signature[0] ^ 1]) + signature[1:]
        self.assertEqual(ck.SIGNATURE_INVALID, self.session.verify(mechanism, public, MESSAGE, changed))
        self.assertEqual(ck.SIGNATURE_INVALID, self.session.verify(mechanism, public, MESSAGE + b"!", signature))
        self.assertEqual(ck.SIGNATURE_LEN_RANGE, self.session.verify(mechanism, public, MESSAGE, signature[1:]))
        return signature

    # Tests for signatures, MACs, and digests

    def test_rsa_pkcs(self):
        public, private = self.rsa_pair()
        for name, number in RSA_PKCS.items():
            with self.subTest(name):
                self.check_signature(public, name, self.check_both_ways(Mechanism(number), private, public))

    def test_rsa_pss(self):
        public, private = self.rsa_pair()
        for name, number in RSA_PSS.items():
            with self.subTest(name):
                mechanism = Mechanism(number, structure(HASHES[name], MGF[name], 20))
                self.check_signature(public, name, self.check_both_ways(mechanism, private, public),
                                     "-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:20")
                self.refuses(ck.MECHANISM_PARAM_INVALID, self.session.run, "Sign", Mechanism(number), private, MESSAGE)

    def test_ecdsa(self):
        for curve in CURVES:
            public, private = self.ec_pair(curve)
            for name, number in ECDSA.items():
                with self.subTest(curve, hash=name):
                    signature = self.check_both_ways(Mechanism(number), private, public)
                    half = len(signature) // 2
                    numbers = [signature[:half], signature[half:]]
                    der = b"".join(self.integer(number) for number in numbers)
                    head = b"\x30" + (bytes([len(der)]) if len(der) < 128 else bytes([0x81, len(der)]))
                    self.check_signature(public, name, head + der)

    @staticmethod
    def integer(number):
        number = number.lstrip(b"\0") or b"\0"
        number = b"\0" + number if number[0] >= 128 else number
        return bytes([2, len(number)]) + number

    def test_signing_prehashed_data(self):
        public, private = self.rsa_pair()
        digest = hashlib.sha256(MESSAGE).digest()
        info = bytes.fromhex("3031300d060960864801650304020105000420") + digest
        self.check_signature(public, "sha256", self.session.run("Sign", Mechanism(0x1), private, info))
        pss = Mechanism(0xd, structure(HASHES["sha256"], MGF["sha256"], 32))
        self.check_signature(public, "sha256", self.session.run("Sign", pss, private, digest), "-sigopt",
                             "rsa_padding_mode:pss")
        self.refuses(ck.DATA_LEN_RANGE, self.session.run, "Sign", Mechanism(0x1), private, bytes(246))
        self.refuses(ck.DATA_LEN_RANGE, self.session.run, "Sign", pss, private, digest[1:])
        self.refuses(ck.FUNCTION_NOT_SUPPORTED, self.session.run_in_pieces, "Sign", Mechanism(0x1), private, info, 9)

    def test_raw_rsa(self):
        public, private = self.rsa_pair()
        block = b"\0" + os.urandom(255)
        for operation in ("Sign", "Decrypt"):
            made = self.session.run(operation, Mechanism(0x3), private, block)
            self.assertEqual(block, self.session.run("Encrypt", Mechanism(0x3), public, made))
        made = self.session.run("Sign", Mechanism(0x3), private, b"short")
        self.assertEqual(ck.OK, self.session.verify(Mechanism(0x3), public, b"short", made))
        self.assertEqual(ck.SIGNATURE_INVALID, self.session.verify(Mechanism(0x3), public, b"other", made))

    def test_eddsa(self):
        public, private = self.session.generate_pair(
            0x1040, {ck.EC_PARAMS: bytes.fromhex("06032b6570"), ck.VERIFY: True}, {ck.SIGN: True})
        signature = self.check_both_ways(Mechanism(0x80001057), private, public, pieces=False)
        self.estate.write("public.der", self.session.get(public, ck.EC_POINT))
        self.estate.write("sig", signature)
        self.estate.write("message", MESSAGE)
        said = openssl("pkeyutl", "-verify", "-pubin", "-keyform", "DER", "-inkey", self.estate.path("public.der"),
                       "-rawin",
                       "-sigfile", self.estate.path("sig"), "-in", self.estate.path("message"))
        self.assertEqual(b"Signature Verified Successfully\n", said)

    def test_cmac_and_hmac(self):
        secret = os.urandom(40)
        key = self.known_secret(secret)
        for name, number in HMAC.items():
            with self.subTest(name):
                code = self.check_both_ways(Mechanism(number), key, key)
                self.assertEqual(hmac.digest(secret, MESSAGE, name), code)
                self.refuses(ck.DATA_LEN_RANGE, self.session.run, "Sign", Mechanism(number), key, bytes(16289))
        value = os.urandom(16)
        key = self.known_secret(value, ck.AES)
        code = self.check_both_ways(Mechanism(0x108a), key, key)
        said = openssl("mac", "-cipher", "AES-128-CBC", "-macopt", f"hexkey:{value.hex()}", "CMAC", data=MESSAGE)
        self.assertEqual(said.decode().strip().lower(), code.hex())

    def test_digests(self):
        for name, number in HASHES.items():
            with self.subTest(name):
                wanted = hashlib.new(name, MESSAGE).digest()
                self.session.call("C_DigestInit", ctypes.byref(Mechanism(number)))
                self.assertEqual(wanted, self.session.output("C_Digest", buffer(MESSAGE), len(MESSAGE)))
                self.session.call("C_DigestInit", ctypes.byref(Mechanism(number)))
                for part in (MESSAGE[:7], MESSAGE[7:]):
                    self.session.call("C_DigestUpdate", buffer(part), len(part))
                self.assertEqual(wanted, self.session.output("C_DigestFinal"))

    # Tests for encryption and decryption

    def ciphers(self):
        """Yields a tuple for each AES mode: its OpenSSL name, its mechanism, and whether it uses padding."""
        iv = os.urandom(16)
        yield "ecb", Mechanism(0x1081), False
        yield "cbc", Mechanism(0x1082, iv), False
        yield "cbc", Mechanism(0x1085, iv), True
        counter = type("Counter", (ctypes.Structure,), {"_fields_": [("bits", ck.ULONG), ("block",
                                                                                          ctypes.c_ubyte * 16)]})
        yield "ctr", Mechanism(0x1086, counter(128, (ctypes.c_ubyte * 16)(*iv))), False

    def test_aes(self):
        for length in (16, 24, 32):
            value = os.urandom(length)
            key = self.known_secret(value, ck.AES, more={ck.ENCRYPT: True, ck.DECRYPT: True})
            for name, mechanism, pads in self.ciphers():
                with self.subTest(name, length=length, pads=pads):
                    data = MESSAGE if pads or name == "ctr" else MESSAGE[:48]
                    made = self.session.run("Encrypt", mechanism, key, data)
                    iv = [] if name == "ecb" else ["-iv", mechanism.kept.raw.hex() if name == "cbc"
                                                   else bytes(mechanism.kept.block).hex()]
                    wanted = openssl("enc", f"-aes-{8 * length}-{name}", "-K", value.hex(), *iv,
                                     *([] if pads else ["-nopad"]), data=data)
                    self.assertEqual(wanted, made)
                    self.assertEqual(data, self.session.run("Decrypt", mechanism, key, made))
                    for size in (1, 16, 17, 40):
                        self.assertEqual(made, self.session.run_in_pieces("Encrypt", mechanism, key, data, size))
                        self.assertEqual(data, self.session.run_in_pieces("Decrypt", mechanism, key, made, size))

    def test_invalid_aes_lengths_and_padding_are_rejected(self):
        key = self.aes()
        cbc, padded = Mechanism(0x1082, bytes(16)), Mechanism(0x1085, bytes(16))
        self.refuses(ck.DATA_LEN_RANGE, self.session.run, "Encrypt", cbc, key, bytes(17))
        self.refuses(ck.ENCRYPTED_DATA_LEN_RANGE, self.session.run, "Decrypt", cbc, key, bytes(17))
        unpadded = self.session.run("Encrypt", cbc, key, bytes(16))
        self.refuses(ck.ENCRYPTED_DATA_INVALID, self.session.run, "Decrypt", padded, key, unpadded)
        self.logs("Decryption failed")
        self.refuses(ck.DATA_LEN_RANGE, self.session.run, "Encrypt", cbc, key, bytes(16288))
        self.refuses(ck.MECHANISM_PARAM_INVALID, self.session.run, "Encrypt", Mechanism(0x1082, bytes(15)), key,
                     bytes(16))

    def test_decryption_needs_room_only_for_the_plaintext(self):
        def decrypt(data, size):
            out, length = buffer(bytes(size)), ck.ULONG(size)
            code = self.session.ask("C_Decrypt", buffer(data), len(data), out, ctypes.byref(length))
            return code, out.raw[:length.value] if code == ck.OK else length.value

        secret, padded = self.aes(), Mechanism(0x1085, bytes(16))
        for mechanism, (public, private) in (padded, (secret, secret)), (Mechanism(OAEP, oaep("sha256")),
                                                                         self.rsa_pair()):
            made = self.session.run("Encrypt", mechanism, public, MESSAGE)
            self.session.call("C_DecryptInit", ctypes.byref(mechanism), private)
            self.assertEqual((ck.BUFFER_TOO_SMALL, len(MESSAGE)), decrypt(made, len(MESSAGE) - 1))
            self.assertEqual((ck.OK, MESSAGE), decrypt(made, len(MESSAGE)))
            self.assertEqual(ck.OPERATION_NOT_INITIALIZED, decrypt(made, len(MESSAGE))[0])
        unpadded = self.session.run("Encrypt", Mechanism(0x1082, bytes(16)), secret, bytes(32))
        self.session.call("C_DecryptInit", ctypes.byref(padded), secret)
        self.assertEqual([ck.ENCRYPTED_DATA_INVALID, ck.OPERATION_NOT_INITIALIZED],
                         [decrypt(unpadded, 1)[0] for _ in range(2)])

    def test_gcm(self):
        key = self.aes()
        for tag_bits, aad in ((128, b""), (96, b"beside")):
            parameter = gcm(bytes(12), tag_bits, aad)
            made = self.session.run("Encrypt", Mechanism(GCM, parameter), key, MESSAGE)
            iv = parameter.iv.raw
            self.assertNotEqual(bytes(12), iv)
            self.assertEqual(MESSAGE, self.session.run("Decrypt", Mechanism(GCM, gcm(iv, tag_bits, aad)), key, made))
            self.refuses(ck.ENCRYPTED_DATA_INVALID, self.session.run, "Decrypt",
                         Mechanism(GCM, gcm(iv, tag_bits, aad + b"!")), key, made)
            own = self.session.run("Encrypt", Mechanism(CLOUDHSM_GCM, gcm(b"", tag_bits, aad)), key, MESSAGE)
            self.assertEqual(MESSAGE, self.session.run("Decrypt", Mechanism(CLOUDHSM_GCM, gcm(b"", tag_bits, aad)),
                                                       key, own))
            self.assertEqual(MESSAGE, self.session.run("Decrypt", Mechanism(GCM, gcm(own[:12], tag_bits, aad)), key,
                                                       own[12:]))
        # The HSM generates the IV, so an IV that the caller chose is rejected.
        self.refuses(ck.MECHANISM_PARAM_INVALID, self.session.run, "Encrypt", Mechanism(GCM, gcm(b"1" * 12)), key,
                     MESSAGE)
        self.refuses(ck.MECHANISM_INVALID, self.session.run_in_pieces, "Encrypt", Mechanism(GCM, gcm(bytes(12))), key,
                     MESSAGE, 10)

    def test_des3(self):
        value = os.urandom(24)
        key = self.known_secret(value, ck.DES3, more={ck.ENCRYPT: True, ck.DECRYPT: True})
        for number, name, iv in ((0x132, "des-ede3", b""), (0x133, "des-ede3-cbc", os.urandom(8)),
                                 (0x136, "des-ede3-cbc", os.urandom(8))):
            data = MESSAGE[:24]
            made = self.session.run("Encrypt", Mechanism(number, iv or None), key, data)
            wanted = openssl("enc", f"-{name}", "-K", value.hex(), *(["-iv", iv.hex()] if iv else []),
                             *([] if number == 0x136 else ["-nopad"]), data=data)
            self.assertEqual(wanted, made)
            self.assertEqual(data, self.session.run("Decrypt", Mechanism(number, iv or None), key, made))
        self.assertEqual(24, len(self.session.wrap(Mechanism(NO_PAD), self.aes(), self.session.generate(0x131,
                                                                                                        {}))) - 8)

    def test_rsa_encryption(self):
        public, private = self.rsa_pair()
        for name in HASHES:
            mechanism = Mechanism(OAEP, oaep(name))
            made = openssl("pkeyutl", "-encrypt", "-pubin", "-keyform", "DER", "-inkey", self.public_file(public),
                           "-pkeyopt",
                           "rsa_padding_mode:oaep", "-pkeyopt", f"rsa_oaep_md:{name}", data=MESSAGE)
            self.assertEqual(MESSAGE, self.session.run("Decrypt", mechanism, private, made))
            made = self.session.run("Encrypt", mechanism, public, MESSAGE)
            self.assertEqual(MESSAGE, self.session.run("Decrypt", mechanism, private, made))
        made = self.session.run("Encrypt", Mechanism(0x1), public, MESSAGE)
        self.assertEqual(MESSAGE, self.session.run("Decrypt", Mechanism(0x1), private, made))
        self.refuses(ck.DATA_LEN_RANGE, self.session.run, "Encrypt", Mechanism(0x1), public, bytes(250))
        self.refuses(ck.ENCRYPTED_DATA_LEN_RANGE, self.session.run, "Decrypt", Mechanism(0x1), private, bytes(250))

    # Tests for key wrapping and key derivation

    def test_wrapping(self):
        public, private = self.rsa_pair()
        wrapping, value = self.aes(), os.urandom(32)
        secret = {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.AES, ck.ENCRYPT: True}
        for name, mechanism, keys in (
                ("no pad", lambda: Mechanism(NO_PAD), (wrapping, wrapping)),
                ("pkcs5", lambda: Mechanism(PKCS5_PAD), (wrapping, wrapping)),
                ("zero pad", lambda: Mechanism(ZERO_PAD), (wrapping, wrapping)),
                ("gcm", lambda: Mechanism(CLOUDHSM_GCM, gcm()), (wrapping, wrapping)),
                ("oaep", lambda: Mechanism(OAEP, oaep("sha256")), (public, private)),
                ("rsa", lambda: Mechanism(0x1), (public, private)),
                ("rsa aes", lambda: Mechanism(RSA_AES, structure(256, oaep("sha1"))), (public, private))):
            with self.subTest(name):
                key = self.known_secret(value, ck.AES, more={ck.ENCRYPT: True})
                wrapped = self.session.wrap(mechanism(), keys[0], key)
                other = self.session.unwrap(mechanism(), keys[1], wrapped, secret)
                sealed = [self.session.run("Encrypt", Mechanism(0x1081), each, bytes(32)) for each in (key, other)]
                self.assertEqual(sealed[0], sealed[1])
                self.refuses(ck.WRAPPED_KEY_INVALID, self.session.unwrap, mechanism(), keys[1],
                             wrapped[:-1] + bytes([wrapped[-1] ^ 1]), secret)
                self.refuses(ck.ATTRIBUTE_TYPE_INVALID, self.session.unwrap, mechanism(), keys[1], wrapped,
                             {**secret, ck.VALUE_LEN: 32})
        _, ec_private = self.ec_pair()
        wrapped = self.session.wrap(Mechanism(ZERO_PAD), wrapping, ec_private)
        self.session.unwrap(Mechanism(ZERO_PAD), wrapping, wrapped, {ck.CLASS: ck.PRIVATE_KEY, ck.KEY_TYPE: ck.EC,
                                                                     ck.SIGN: True})

    def test_wrapping_errors(self):
        wrapping, key = self.aes(), self.aes()
        stays = self.session.generate(0x1080, {ck.VALUE_LEN: 16, ck.EXTRACTABLE: False})
        public, _ = self.rsa_pair()
        mechanism = Mechanism(ZERO_PAD)
        self.refuses(ck.KEY_UNEXTRACTABLE, self.session.wrap, mechanism, wrapping, stays)
        self.refuses(ck.KEY_HANDLE_INVALID, self.session.wrap, mechanism, wrapping, 1)
        self.refuses(ck.WRAPPING_KEY_HANDLE_INVALID, self.session.wrap, mechanism, 1, key)
        self.refuses(ck.WRAPPING_KEY_TYPE_INCONSISTENT, self.session.wrap, mechanism, public, key)
        self.refuses(ck.KEY_NOT_WRAPPABLE, self.session.wrap, mechanism, wrapping, public)
        # CKM_AES_KEY_WRAP (0x2109) appears in the mechanism list, but is rejected in the default configuration.
        self.refuses(ck.MECHANISM_INVALID, self.session.wrap, Mechanism(0x2109), wrapping, key)

    def test_template_attribute_can_be_read(self):
        """Reads a wrap template in three calls, as C applications do: the count, the lengths, and the values."""
        session = self.session
        given = {ck.KEY_TYPE: ck.AES, ck.LABEL: "data", ck.ID: b"\1", ck.ENCRYPT: True}
        template = ck.template(given)
        wrapping = session.generate(0x1080, {ck.VALUE_LEN: 32, ck.WRAP: True, 0x40000211: template})
        outer = (ck.Attribute * 1)()
        outer[0].type = 0x40000211
        session.call("C_GetAttributeValue", wrapping, outer, 1)
        size = ctypes.sizeof(ck.Attribute)
        self.assertEqual(len(given) * size, outer[0].len)
        inner = (ck.Attribute * len(given))()
        outer[0].value = ctypes.cast(inner, ctypes.c_void_p)
        session.call("C_GetAttributeValue", wrapping, outer, 1)
        places = [ck.buffer(bytes(element.len)) for element in inner]
        for element, place in zip(inner, places):
            element.value = ctypes.cast(place, ctypes.c_void_p)
        session.call("C_GetAttributeValue", wrapping, outer, 1)
        self.assertEqual({type_: ck.to_bytes(value) for type_, value in given.items()},
                         {element.type: place.raw for element, place in zip(inner, places)})
        outer[0].len = size
        self.assertEqual(0x150, session.ask("C_GetAttributeValue", wrapping, outer, 1))

    def test_templates_restrict_wrap_and_unwrap(self):
        """A wrap template restricts which keys can be wrapped. An unwrap template sets the new key's attributes."""
        zero_pad = Mechanism(ZERO_PAD)
        wraps = ck.template({ck.KEY_TYPE: ck.AES, ck.ENCRYPT: True})
        unwraps = ck.template({ck.EXTRACTABLE: False, ck.DECRYPT: True})
        attributes = {ck.VALUE_LEN: 32, ck.WRAP: True, ck.UNWRAP: True, 0x40000211: bytes(wraps),
                      0x40000212: bytes(unwraps)}
        wrapping = self.session.generate(0x1080, attributes)
        wrapped = self.session.wrap(zero_pad, wrapping, self.aes())
        for key in (self.session.generate(0x1080, {ck.VALUE_LEN: 32}), self.known_secret(bytes(32))):
            self.refuses(ck.KEY_HANDLE_INVALID, self.session.wrap, zero_pad, wrapping, key)
            self.logs("Key does not match the wrap template of the wrapping key")
        wanted = {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.AES}
        key = self.session.unwrap(zero_pad, wrapping, wrapped, wanted)
        self.assertEqual((b"\0", b"\1"), (self.session.get(key, ck.EXTRACTABLE), self.session.get(key, ck.DECRYPT)))
        self.refuses(ck.TEMPLATE_INCONSISTENT, self.session.unwrap, zero_pad, wrapping, wrapped,
                     {**wanted, ck.EXTRACTABLE: True})
        self.logs("Key attributes conflict with the unwrap template of the unwrapping key")

    def test_check_accepts_a_trusted_key_that_has_an_unwrap_template(self):
        template = ck.template({ck.EXTRACTABLE: False})
        for label, more in ("with-template", {0x40000212: bytes(template)}), ("without-template", {}):
            key = self.session.generate(0x1080, {ck.VALUE_LEN: 32, ck.TOKEN: True, ck.LABEL: label, ck.UNWRAP: True,
                                                 **more})
            self.addCleanup(self.session.call, "C_DestroyObject", key)
            self.estate.ask("key", "set-attribute", "--filter", f"attr.label={label}", "--name", "trusted",
                            "--value", "true", as_user=ADMIN)
        findings = self.estate.run("localhsm", "check").data["findings"]
        self.assertEqual([each["label"] for each in findings if each["rule"] == "trusted-unwrap"],
                         ["without-template"])

    def derived(self, mechanism, base, length=32):
        """Derives an AES key, and returns a block encrypted with it, because the key's value can't be read."""
        key = self.session.derive(mechanism, base, {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.AES, ck.VALUE_LEN: length,
                                                    ck.ENCRYPT: True})
        return self.session.run("Encrypt", Mechanism(0x1081), key, bytes(16))

    def sealed_with(self, value):
        return openssl("enc", f"-aes-{8 * len(value)}-ecb", "-K", value.hex(), "-nopad", data=bytes(16))

    def test_ecdh(self):
        for curve in ("secp256r1", "secp521r1"):
            public, private = self.ec_pair(curve)
            openssl("ecparam", "-genkey", "-name", {"secp256r1": "prime256v1"}.get(curve, curve), "-noout", "-out",
                    self.estate.path("peer.pem"))
            der = openssl("ec", "-in", self.estate.path("peer.pem"), "-pubout", "-outform", "DER")
            point = der[-(1 + 2 * ((int(curve[4:7]) + 7) // 8)):]
            shared = openssl("pkeyutl", "-derive", "-inkey", self.estate.path("peer.pem"), "-peerform", "DER",
                             "-peerkey",
                             self.public_file(public))
            wanted = hashlib.sha256(shared + b"\0\0\0\1" + b"info").digest()
            wrapped = b"\x04" + (b"\x81" if len(point) > 127 else b"") + bytes([len(point)]) + point
            for form in (point, wrapped):
                parameter = structure(0x80000006, 4, buffer(b"info"), len(form), buffer(form))
                self.assertEqual(self.sealed_with(wanted), self.derived(Mechanism(ECDH, parameter), private))
            # Points that aren't on the curve are rejected, and so is the point at infinity.
            for bad in (b"\4" + bytes(64), point[:-1] + bytes([point[-1] ^ 1]), b"\0"):
                self.refuses(ck.MECHANISM_PARAM_INVALID, self.derived,
                             Mechanism(ECDH, structure(0x80000006, 0, None, len(bad), buffer(bad))), private)
            self.logs("Key derivation failed")
            # ECDH without a key derivation function is rejected unless the client configuration enables it.
            self.refuses(ck.MECHANISM_PARAM_INVALID, self.derived,
                         Mechanism(ECDH, structure(1, 0, None, len(point), buffer(point))), private)

    def test_counter_kdf(self):
        secret = os.urandom(32)
        base = self.known_secret(secret, more={ck.DERIVE: True})
        label, context = b"label", b"context"

        def field(type_, value):
            return type_, ctypes.cast(ctypes.pointer(value), ctypes.c_void_p).value, ctypes.sizeof(value)

        def parameter(*fields):
            array = (ck.ULONG * (3 * len(fields)))(*(number for each in fields for number in each))
            made = structure(HMAC["sha256"], len(fields), array)
            made.more = fields
            return made

        kept = [structure(32), buffer(label), buffer(context), structure(1, 32)]
        old = parameter(*(field(type_, value) for type_, value in zip((4, 5, 6, 7), kept)))
        wanted = hmac.digest(secret, b"\0\0\0\1" + label + b"\0" + context + b"\0\0\1\0", "sha256")
        self.assertEqual(self.sealed_with(wanted), self.derived(Mechanism(COUNTER_KDF, old), base))
        new = parameter(field(3, kept[1]), field(1, kept[0]), field(3, kept[2]))
        wanted = hmac.digest(secret, label + b"\0\0\0\1" + context, "sha256")
        self.assertEqual(self.sealed_with(wanted), self.derived(Mechanism(COUNTER_KDF, new), base))

    def test_a_report_lists_imported_and_derived_keys(self):
        self.estate.lab_command("set", "journal", "on")
        self.addCleanup(self.estate.lab_command, "set", "journal", "off")
        self.known_secret(bytes(32))
        public, private = self.ec_pair()
        point = self.session.get(public, ck.EC_POINT)
        self.derived(Mechanism(ECDH, structure(0x80000006, 0, None, len(point), buffer(point))), private)
        changes = self.estate.lab_command("report").data["changes-without-command"]
        self.assertEqual([change["what"] for change in changes if "pair" not in change["what"]],
                         ["key imported in clear", "key derived"])

    # Tests for importing plaintext keys

    def test_plaintext_rsa_private_key_import(self):
        public, _ = self.rsa_pair()
        openssl("genrsa", "-out", self.estate.path("rsa.pem"), "2048")
        text = openssl("rsa", "-in", self.estate.path("rsa.pem"), "-noout", "-text").decode()
        numbers, name = {}, None
        for line in text.splitlines():
            if not line.startswith(" "):
                name = line.split(":")[0]
                numbers[name] = ""
            else:
                numbers[name] += line.strip().replace(":", "")
        numbers = {name: bytes.fromhex(number) for name, number in numbers.items() if number}
        needed = {ck.CLASS: ck.PRIVATE_KEY, ck.KEY_TYPE: ck.RSA, ck.SIGN: True, ck.MODULUS: numbers["modulus"],
                  ck.PUBLIC_EXPONENT: b"\1\0\1", ck.PRIVATE_EXPONENT: numbers["privateExponent"]}
        primes = {0x124: numbers["prime1"], 0x125: numbers["prime2"]}
        digest = hashlib.sha256(MESSAGE).digest()
        wanted = openssl("dgst", "-sha256", "-sign", self.estate.path("rsa.pem"), data=MESSAGE)
        for more in ({}, primes):
            key = self.session.create({**needed, **more})
            self.assertEqual(wanted, self.session.run("Sign", Mechanism(RSA_PKCS["sha256"]), key, MESSAGE))
        self.refuses(ck.FUNCTION_FAILED, self.session.create, {**needed, ck.PRIVATE_EXPONENT: digest})
        self.logs("Invalid key components")
        del needed[ck.PRIVATE_EXPONENT]
        self.refuses(ck.TEMPLATE_INCOMPLETE, self.session.create, needed)

    def test_ec_plaintext_key_import(self):
        public, private = self.ec_pair()
        attributes = {type_: self.session.get(public, type_) for type_ in (ck.EC_PARAMS, ck.EC_POINT)}
        copy = self.session.create({ck.CLASS: ck.PUBLIC_KEY, ck.KEY_TYPE: ck.EC, ck.VERIFY: True, **attributes})
        signature = self.session.run("Sign", Mechanism(ECDSA["sha256"]), private, MESSAGE)
        self.assertEqual(ck.OK, self.session.verify(Mechanism(ECDSA["sha256"]), copy, MESSAGE, signature))
        one = self.session.create({ck.CLASS: ck.PRIVATE_KEY, ck.KEY_TYPE: ck.EC, ck.SIGN: True, ck.VALUE: b"\1",
                                   ck.EC_PARAMS: bytes.fromhex(CURVES["secp256r1"])})
        self.assertEqual(64, len(self.session.run("Sign", Mechanism(ECDSA["sha256"]), one, MESSAGE)))
        self.refuses(ck.ATTRIBUTE_VALUE_INVALID, self.session.create,
                     {ck.CLASS: ck.PUBLIC_KEY, ck.KEY_TYPE: ck.EC, ck.EC_PARAMS: attributes[ck.EC_PARAMS],
                      ck.EC_POINT: attributes[ck.EC_POINT][:-32] + bytes(32)})


class FipsTest(MechanismTest):
    """Repeats the tests in FIPS mode, which rejects some mechanisms."""

    MODE = "FIPS"

    def test_eddsa(self):
        self.refuses(ck.ATTRIBUTE_VALUE_INVALID, self.session.generate_pair, 0x1040,
                     {ck.EC_PARAMS: bytes.fromhex("06032b6570")}, {})

    def test_des3(self):
        self.refuses(ck.FUNCTION_FAILED, self.session.generate, 0x131, {})

    def test_ecdsa(self):
        public, private = self.ec_pair("secp384r1")
        self.check_both_ways(Mechanism(ECDSA["sha384"]), private, public)
        self.refuses(ck.FUNCTION_FAILED, self.session.run, "Sign", Mechanism(ECDSA["sha256"]), private, MESSAGE)

    def test_rsa_encryption(self):
        public, private = self.rsa_pair()
        made = self.session.run("Encrypt", Mechanism(OAEP, oaep("sha256")), public, MESSAGE)
        self.assertEqual(MESSAGE, self.session.run("Decrypt", Mechanism(OAEP, oaep("sha256")), private, made))
        self.refuses(ck.FUNCTION_FAILED, self.session.run, "Encrypt", Mechanism(0x1), public, MESSAGE)
        self.refuses(ck.ENCRYPTED_DATA_INVALID, self.session.run, "Decrypt", Mechanism(0x1), private, made)

    def test_wrapping(self):
        wrapping, key = self.rsa_pair()[0], self.aes()
        self.refuses(ck.FUNCTION_FAILED, self.session.wrap, Mechanism(0x1), wrapping, key)


class DsaTest(unittest.TestCase):
    """Tests DSA keys, which only the key_mgmt_util program can create."""

    def test_dsa_keys_can_be_listed_and_deleted(self):
        with Lab() as lab:
            estate = lab.estate("sdk3")
            estate.shell(f"key_mgmt_util singlecmd loginHSM -u CU -s alice -p {PASSWORD} genDSAKeyPair -m 2048 -l old")
            os.environ.update(LOCALHSM_HOME=estate.home, LOCALHSM_CLIENT=estate.client)
            module = ck.Module(MODULE)
            module.call("C_Initialize", None)
            self.addCleanup(module.call, "C_Finalize", None)
            session = module.open()
            session.login(PIN)
            keys = session.find({ck.LABEL: b"old"})
            self.assertEqual([ck.to_bytes(1)] * 2, [session.get(key, ck.KEY_TYPE) for key in keys])
            session.call("C_DestroyObject", keys[0])
            self.assertEqual(keys[1:], session.find({ck.KEY_TYPE: 1}))


if __name__ == "__main__":
    unittest.main(verbosity=2)
