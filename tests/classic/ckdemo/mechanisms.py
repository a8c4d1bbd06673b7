#!/usr/bin/env python3
"""Tests each cryptographic mechanism of ckdemo by comparing its results with OpenSSL's."""

import os

from demo import AES, ALL, DemoTest, lab, main

RSA_KEY = os.path.join(lab.TOOLS, os.pardir, "keys", "alice.key")
HASHES = ("sha1", "sha224", "sha256", "sha384", "sha512")
IV = b"1234567812345678".hex()
SECRET = bytes.fromhex("0123456789abcdef23456789abcdef01456789abcdef0123")
OAEP = "-pkeyopt rsa_padding_mode:oaep"
CURVES = {1: "2b81040021", 2: "2a8648ce3d030107", 3: "2b81040022", 4: "2b8104000a", 5: "2b81040023"}


def der(tag, content):
    return bytes([tag, 0x81, len(content)] if len(content) > 127 else [tag, len(content)]) + content


def integer(data):
    number = int.from_bytes(data, "big")
    return der(2, number.to_bytes(number.bit_length() // 8 + 1, "big"))


class MechanismTest(DemoTest):
    def setUp(self):
        super().setUp()
        self.kek, = self.make(AES)
        self.message = self.estate.read("message")

    def openssl(self, line):
        self.estate.shell(f"openssl {line} >judged")
        return self.estate.read("judged")

    def result(self, answers, name):
        self.demo(answers)
        return self.estate.read(name)

    def bring(self, material, kind):
        self.estate.write("material", material)
        return self.make(f"40 21 material {self.kek} 61 21 {self.kek} ENCRYPT.BIN {kind} {ALL}")[0]

    def value(self, key):
        return self.result(f"60 21 {self.kek} {key} 41 21 wrapped.key {self.kek}", "DECRYPT.TXT")

    def rsa(self):
        private = self.bring(self.openssl(f"pkcs8 -topk8 -nocrypt -outform DER -in {RSA_KEY}"), 7)
        modulus = self.attributes(private)["MODULUS"]
        public, = self.make(f"20 1 0 2 1 1 1 1 10 0 1 25 {modulus} 1 27 010001 1 14 1 1 16 1 1 20 1 0")
        return public, private

    def ec(self, curve):
        public, private = self.make(f"45 15 {curve} {ALL}")
        point = bytes.fromhex(self.attributes(public)["EC_POINT"])[3 if curve == 5 else 2:]
        algorithm = der(6, bytes.fromhex("2a8648ce3d0201")) + der(6, bytes.fromhex(CURVES[curve]))
        self.estate.write("public.der", der(0x30, der(0x30, algorithm) + der(3, b"\0" + point)))
        return public, private

    def test_block_ciphers(self):
        des, aes = self.bring(SECRET, 3), self.bring(SECRET, "16 24")
        payload = self.bring(self.message, "16 16")
        for number, key, cipher in (
                (3, des, "des-ede3 -nopad"), (4, des, f"des-ede3-cbc -nopad -iv {IV[:16]}"),
                (11, des, f"des-ede3-cbc -iv {IV[:16]}"), (19, aes, "aes-192-ecb -nopad"),
                (20, aes, f"aes-192-cbc -nopad -iv {IV}"), (21, aes, f"aes-192-cbc -iv {IV}")):
            expected = self.openssl(f"enc -{cipher} -K {SECRET.hex()} -in message")
            self.demo(f"40 {number} message {key} 41 {number} judged {key} 60 {number} {key} {payload}")
            self.assertEqual([self.estate.read(name) for name in ("ENCRYPT.BIN", "wrapped.key", "DECRYPT.TXT")],
                             [expected, expected, self.message])
        again, = self.make(f"60 19 {aes} {aes} 61 19 {aes} wrapped.key 16 24 {ALL}")
        self.assertEqual(self.value(again), SECRET)

    def test_rsa_wrapping(self):
        public, private = self.rsa()
        key = self.bring(SECRET, "16 24")
        for mechanism, options in (("9", ""), ("26 0", OAEP),
                                   ("26 message", f"{OAEP} -pkeyopt rsa_oaep_label:{self.message.hex()}")):
            self.demo(f"60 {mechanism} {public} {key}")
            self.assertEqual(self.openssl(f"pkeyutl -decrypt -inkey {RSA_KEY} {options} -in wrapped.key"), SECRET)
            self.openssl(f"pkeyutl -encrypt -inkey {RSA_KEY} {options} -in material")
            self.assertEqual(self.value(*self.make(f"61 {mechanism} {private} judged 16 24 {ALL}")), SECRET)
        self.demo(f"61 26 0 {private} judged 16 24 {ALL}", "WRAPPED_KEY_INVALID")
        self.demo(f"60 26 0 {public} {self.bring(bytes(512), '6 512')}", "KEY_SIZE_RANGE")

    def test_unwrapping_a_short_rsa_key_names_its_size(self):
        self.estate.write("material", self.openssl("genrsa 1024 | openssl pkcs8 -topk8 -nocrypt -outform DER"))
        self.demo(f"40 21 material {self.kek}")
        with self.terminal() as screen:
            self.log_in(screen, 1)
            screen.line("\r".join(f"61 21 {self.kek} ENCRYPT.BIN 7 {ALL}".split()))
            screen.expect("RSA key is 1024 bits long")

    def test_hashes_macs_and_rsa_signatures(self):
        pair, generic, aes = self.rsa(), self.bring(SECRET, "6 24"), self.bring(SECRET, "16 24")
        mac = f"mac -binary -in message -macopt hexkey:{SECRET.hex()}"
        cases = [(1, pair, f"pkeyutl -sign -inkey {RSA_KEY} -in message"),
                 (13, (aes, aes), f"{mac} -cipher aes-192-cbc CMAC")]
        for index, name in enumerate(HASHES):
            self.assertEqual(self.result(f"44 {index + 1} message", "DIGEST.HSH"),
                             self.openssl(f"dgst -{name} -binary message"))
            cases += [(2 + index, pair, f"dgst -{name} -sign {RSA_KEY} message"),
                      (14 + index, (generic, generic), f"{mac} -digest {name} HMAC")]
        for number, (public, private), judge in cases:
            data = f"{number} {self.message.decode()}"
            self.demo(f"42 {data} {private} 43 {data} {public} 43 {data}! {public}", "SIGNATURE_INVALID")
            self.assertEqual(self.estate.read("SIGN.BIN"), self.openssl(judge))

    def test_ecdsa(self):
        for number, curve, name in ((7, 2, None), *zip(range(8, 13), CURVES, HASHES)):
            public, private = self.ec(curve)
            data = f"{number} {self.message.decode()}"
            halves = self.result(f"42 {data} {private} 43 {data} {public}", "SIGN.BIN")
            width = len(halves) // 2
            self.estate.write("signature", der(0x30, integer(halves[:width]) + integer(halves[width:])))
            self.assertIn(b"Successfully", self.openssl(
                "pkeyutl -verify -pubin -keyform DER -inkey public.der -in message -sigfile signature"
                + (f" -rawin -digest {name}" if name else "")))

    def test_derivation(self):
        public, private = self.ec(2)
        self.openssl("ecparam -genkey -name prime256v1 -out peer.pem")
        point = self.openssl("pkey -in peer.pem -pubout -outform DER")[-65:].hex()
        self.assertEqual(self.value(*self.make(f"63 1 {private} {point} 16 32 {ALL}")),
                         self.openssl("pkeyutl -derive -inkey peer.pem -peerform DER -peerkey public.der"))
        self.demo(f"63 1 {public} {point} 16 32 {ALL}", "KEY_TYPE_INCONSISTENT")
        self.demo(f"63 1 {private} 0400 16 32 {ALL}", "MECHANISM_PARAM_INVALID")
        for number, kind, cipher in ((2, "3", "des-ede3"), (3, "16 24", "aes-192-ecb")):
            key, = self.make(f"63 {number} {self.bring(SECRET, kind)} {self.message.hex()} 16 16 {ALL}")
            self.assertEqual(self.value(key), self.openssl(f"enc -{cipher} -nopad -K {SECRET.hex()} -in message"))

    def test_generated_des3_key_has_odd_parity(self):
        self.assertEqual([bin(byte).count("1") % 2 for byte in self.value(*self.make(f"45 3 {ALL}"))], [1] * 24)


if __name__ == "__main__":
    main()
