#!/usr/bin/env python3
"""Tests that the PKCS #11 library logs the cause of each error that is typical of code written for another HSM."""

import ctypes
import os
import re
import subprocess
import sys
import unittest

import cryptoki as ck
import pkcs11_case as p
import sanitizers
from cryptoki import Mechanism, buffer, structure
from lab import ADMIN, ALICE, BOB, PASSWORD

VALUE, PARAMETER = ck.ATTRIBUTE_VALUE_INVALID, ck.MECHANISM_PARAM_INVALID
CERTIFICATE = 0x1
TRUSTED, WRAP_WITH_TRUSTED, ALLOWED_MECHANISMS, DESTROYABLE = 0x86, 0x210, 0x40000600, 0x172


class CauseTest(p.Pkcs11Case):
    def check(self, *mistakes):
        for code, cause, call in mistakes:
            with self.subTest(cause):
                self.refuses(code, cause, call)

    def ec_pair(self, curve=p.P256, more=None):
        return self.session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: curve, ck.VERIFY: True},
                                          {ck.SIGN: True, ck.DERIVE: True, **(more or {})})

    def test_sessions(self):
        module, session, out = self.module, self.session, ctypes.byref(ck.ULONG())
        slot, reader = module.slots()[0], module.open(ck.SERIAL_SESSION)
        self.check(
            (0x3, "No slot has the ID 0x0.*C_GetSlotList", lambda: module.call("C_OpenSession", 0, 4, None, None, out)),
            (ck.ARGUMENTS_BAD, "NULL for pApplication and Notify.*no-session-callbacks",
             lambda: module.call("C_OpenSession", slot, 4, out, None, out)),
            (ck.SESSION_PARALLEL_NOT_SUPPORTED, "CKF_SERIAL_SESSION", lambda: module.open(0)),
            (ck.SESSION_READ_ONLY, "CKF_RW_SESSION", lambda: reader.generate(p.AES_GEN, {ck.VALUE_LEN: 16})),
            (ck.SESSION_HANDLE_INVALID, "handle 0x7.*C_OpenSession", lambda: module.call("C_Logout", 7)),
            (ck.USER_TYPE_INVALID, "CKU_USER", lambda: session.call("C_Login", 0, b"pin", 3)),
            (ck.USER_ALREADY_LOGGED_IN, "share one login", lambda: reader.login(p.PIN)),
            (ck.CRYPTOKI_ALREADY_INITIALIZED, "once in each process", lambda: module.call("C_Initialize", None)),
            (ck.FUNCTION_NOT_SUPPORTED, "C_SetPIN.*user change-password",
             lambda: session.call("C_SetPIN", None, 0, None, 0)),
            (ck.FUNCTION_NOT_SUPPORTED, "does not support C_CopyObject",
             lambda: session.call("C_CopyObject", self.key, None, 0, out)),
            (ck.ARGUMENTS_BAD, "pMechanism must not be NULL", lambda: session.call("C_SignInit", None, self.key)))

    def test_a_search_logs_why_no_key_was_found(self):
        def causes(template, times=1):
            before = len(self.log())
            for _ in range(times):
                self.assertEqual(self.session.find(template), [])
            return [line.partition("No key was found. ")[2] for line in self.log()[before:]]

        named = {ck.LABEL: b"bobs", ck.CLASS: ck.PRIVATE_KEY}
        self.assertEqual(causes(named, times=50), [])
        for label in "bobs", "other":
            self.estate.ask("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label", label,
                            "--private-label", label, "--private-attributes", f"id=0x{label.encode().hex()}",
                            as_user=BOB)
        # Alice can see the public key that has this label, but its key type doesn't match the search.
        [cause] = causes({ck.LABEL: b"bobs", ck.KEY_TYPE: ck.AES}, times=50)
        self.assertIn("(bobs) has the requested label, but its CKA_KEY_TYPE doesn't match", cause)
        # A search for a certificate isn't expected to find a key, so nothing is logged.
        self.assertEqual(causes({**named, ck.CLASS: CERTIFICATE}), [])
        for template, label in ({**named, ck.ID: b"bobs", ck.TOKEN: True}, "bobs"), ({ck.ID: b"other"}, "other"):
            [cause] = causes(template, times=50)
            self.assertIn(f"({label}) belongs to bob, and is not shared with alice", cause)

    def logged_by(self, call):
        before = len(self.log())
        call()
        return "\n".join(self.log()[before:])

    def test_a_search_logs_a_near_match(self):
        self.aes({ck.LABEL: b"pay roll", ck.ENCRYPT: True})
        self.aes({ck.LABEL: b"Orders", ck.ID: b"\7", ck.ENCRYPT: True, ck.TOKEN: True})
        for template, cause in (
                ({ck.LABEL: b"Pay Roll"}, 'label "Pay Roll", but key .* has the label "pay roll"'),
                ({ck.LABEL: b" payroll  "}, 'label " payroll  ", but key .* has the label "pay roll"'),
                ({ck.LABEL: b"orders", ck.CLASS: ck.PRIVATE_KEY}, 'has the label "Orders".*class is .secret-key'),
                ({ck.LABEL: b"Orders", ck.CLASS: ck.PRIVATE_KEY}, "requested label, but its class is .secret-key"),
                ({ck.ID: b"\7", ck.CLASS: ck.PRIVATE_KEY}, "requested ID, but its class is .secret-key"),
                ({ck.LABEL: b"Orders", ck.ID: b"\6"}, "requested label, but .* different value for 'id'"),
                ({ck.LABEL: b"Orders", ck.DECRYPT: True}, "requested label, but its CKA_DECRYPT doesn't match"),
                ({ck.LABEL: b"Orders\0"}, "contains a NUL byte")):
            with self.subTest(cause):
                self.assertRegex(self.logged_by(lambda: self.assertEqual([], self.session.find(template))),
                                 f" WARN .*No key was found.*{cause}")
        self.assertEqual("", self.logged_by(lambda: self.session.find({ck.LABEL: b"Order"})))

    def test_a_key_that_permits_no_operation_logs_a_warning(self):
        def pair(label, private):
            return lambda: self.session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: p.P256}, {ck.LABEL: label, **private})

        self.assertRegex(self.logged_by(pair(b"idle", {})),
                         ' WARN .*EC private key "idle" permits no operation, .*: CKA_SIGN, CKA_DERIVE')
        self.assertRegex(self.logged_by(lambda: self.aes({ck.LABEL: b"plain"})),
                         'AES key "plain" permits no operation other than CMAC, .*CKA_ENCRYPT')
        for call in pair(b"idle", {}), pair(b"signer", {ck.SIGN: True}), lambda: self.aes({ck.SIGN: True}):
            self.assertEqual("", self.logged_by(call))
        self.estate.ask(*"key generate-symmetric aes --key-length-bytes 16 --label from-cli".split(), as_user=ALICE)
        [key] = self.session.find({ck.LABEL: b"from-cli"})
        self.assertEqual("", self.logged_by(lambda: self.session.get(key, ck.LABEL)))
        self.assertIn('"from-cli" permits no operation', self.logged_by(lambda: self.session.get(key, ck.ENCRYPT)))

    def test_reading_an_unavailable_attribute_is_not_an_error(self):
        _, private = self.ec_pair()
        for key, attribute, cause in ((self.key, ck.VALUE, "CKA_VALUE.*C_WrapKey"),
                                      (private, ck.VERIFY, "CKA_VERIFY.*attribute of the public key"),
                                      (private, ALLOWED_MECHANISMS, "CKA_ALLOWED_MECHANISMS")):
            logged = self.logged_by(lambda: self.assertRaises(ck.Refused, self.session.get, key, attribute))
            self.assertRegex(logged, f" INFO .*{cause}.*\n.* INFO .*C_GetAttributeValue failed")
            self.assertNotIn("ERROR", logged)

    def test_templates(self):
        session, rsa = self.session, {ck.MODULUS_BITS: 2048, ck.PUBLIC_EXPONENT: b"\1\0\1"}
        self.check(
            (VALUE, "CKA_PRIVATE to true.*--private", lambda: self.aes({ck.PRIVATE: False})),
            (VALUE, "sensitive cannot be set to the value false by", lambda: self.aes({ck.SENSITIVE: False})),
            (VALUE, "CKA_TOKEN must be a CK_BBOOL.* 1, not 4", lambda: self.aes({ck.TOKEN: bytes(4)})),
            (VALUE, "CKA_VALUE_LEN must be a CK_ULONG", lambda: self.aes({ck.VALUE_LEN: b"\x20"})),
            (VALUE, "16.* 32 bytes.*CKA_VALUE_LEN is 256", lambda: self.aes({ck.VALUE_LEN: 256})),
            (VALUE, "CKA_LABEL must not contain a NUL", lambda: self.aes({ck.LABEL: b"key\0"})),
            (VALUE, "CKA_TRUSTED must be false.*admin", lambda: self.aes({TRUSTED: True})),
            (ck.ATTRIBUTE_READ_ONLY, "CKA_LOCAL is read-only", lambda: self.aes({ck.LOCAL: True})),
            (ck.ATTRIBUTE_TYPE_INVALID, "have CKA_ALLOWED_MECHANISMS", lambda: self.aes({ALLOWED_MECHANISMS: b""})),
            (ck.ATTRIBUTE_TYPE_INVALID, "have attribute 0x80001234", lambda: self.aes({0x80001234: True})),
            (ck.TEMPLATE_INCONSISTENT, "CKA_KEY_TYPE must be 0x1f", lambda: self.aes({ck.KEY_TYPE: ck.DES3})),
            (ck.TEMPLATE_INCOMPLETE, "missing CKA_VALUE_LEN", lambda: session.generate(p.AES_GEN, {})),
            (ck.TEMPLATE_INCOMPLETE, "missing CKA_PUBLIC_EXPONENT",
             lambda: session.generate_pair(p.RSA_GEN, {ck.MODULUS_BITS: 2048}, {})),
            (VALUE, "2048.*CKA_MODULUS_BITS is 1024",
             lambda: session.generate_pair(p.RSA_GEN, {**rsa, ck.MODULUS_BITS: 1024}, {})),
            (VALUE, "65537.*CKA_PUBLIC_EXPONENT",
             lambda: session.generate_pair(p.RSA_GEN, {**rsa, ck.PUBLIC_EXPONENT: b"\3"}, {})),
            (ck.TEMPLATE_INCONSISTENT, "CKA_MODULUS_BITS is not allowed.*attribute of the public key",
             lambda: session.generate_pair(p.RSA_GEN, rsa, {ck.MODULUS_BITS: 2048})),
            (VALUE, "CKA_EC_PARAMS.*DER-encoded OID", lambda: self.ec_pair(b"\x13\x0aprime256v1")),
            (VALUE, "CKA_SENSITIVE", lambda: self.ec_pair(more={ck.SENSITIVE: False})),
            (VALUE, "Ed25519.* FIPS mode", lambda: self.ec_pair(p.ED25519)),
            (ck.FUNCTION_FAILED, "3DES.* FIPS mode", lambda: session.generate(p.DES3_GEN, {})),
            (VALUE, "CKA_KEY_TYPE.*CKK_GENERIC_SECRET",
             lambda: session.create({**p.AES_KEY, ck.KEY_TYPE: 0x2b, ck.VALUE: bytes(32)})),
            (ck.TEMPLATE_INCOMPLETE, "CKO_DATA", lambda: session.create({ck.CLASS: 0})),
            (ck.TEMPLATE_INCOMPLETE, "missing CKA_SUBJECT", lambda: session.create({ck.CLASS: 1, 0x80: 0})),
            (ck.ATTRIBUTE_TYPE_INVALID, "CKA_VALUE_LEN is not allowed in a template for unwrapping",
             lambda: session.unwrap(Mechanism(p.NO_PAD), self.key, bytes(40), {**p.AES_KEY, ck.VALUE_LEN: 32})))

    def test_objects(self):
        session, (_, private) = self.session, self.ec_pair()
        self.check(
            (ck.OBJECT_HANDLE_INVALID, "handle 0x5.*C_FindObjects", lambda: session.get(5, ck.LABEL)),
            (ck.FUNCTION_NOT_SUPPORTED, "CKA_SIGN.*key set-attribute",
             lambda: session.call("C_SetAttributeValue", private, ck.template({ck.SIGN: False}), 1)),
            (ck.FUNCTION_NOT_SUPPORTED, "CKA_SENSITIVE.*fixed when a key is created",
             lambda: session.call("C_SetAttributeValue", private, ck.template({ck.SENSITIVE: False}), 1)),
            (ck.ACTION_PROHIBITED, "CKA_DESTROYABLE",
             lambda: session.call("C_DestroyObject", self.aes({DESTROYABLE: False}))),
            (ck.KEY_FUNCTION_NOT_PERMITTED, "CKA_ENCRYPT true",
             lambda: session.run("Encrypt", Mechanism(p.ECB), self.aes(), bytes(16))),
            (ck.KEY_FUNCTION_NOT_PERMITTED, "CKA_WRAP true",
             lambda: session.wrap(Mechanism(p.NO_PAD), self.aes(), self.key)),
            (ck.KEY_FUNCTION_NOT_PERMITTED, "CKA_DERIVE true",
             lambda: self.derive(p.kdf((1, p.words(32))), self.aes())),
            (ck.KEY_UNEXTRACTABLE, "CKA_EXTRACTABLE",
             lambda: session.wrap(Mechanism(p.NO_PAD), self.key, self.aes({ck.EXTRACTABLE: False}))),
            (ck.KEY_NOT_WRAPPABLE, "CKA_TRUSTED",
             lambda: session.wrap(Mechanism(p.NO_PAD), self.key, self.aes({WRAP_WITH_TRUSTED: True}))),
            (ck.KEY_TYPE_INCONSISTENT, "must be an AES key",
             lambda: session.run("Encrypt", Mechanism(p.ECB), private, bytes(16))))

    def test_a_short_rsa_key_is_reported_with_its_size(self):
        def openssl(line, data=b""):
            return subprocess.run(["openssl", *line.split()], input=data, capture_output=True, check=True).stdout

        def unwrap(data):
            # Newer versions of OpenSSL wrap only a file, and not their standard input.
            path = self.estate.write("payload", data)
            wrapped = openssl(f"enc -id-aes256-wrap-pad -K {'00' * 32} -iv A65959A6 -in {path}")
            return lambda: self.session.unwrap(Mechanism(p.ZERO_PAD), wrapping, wrapped, kind)

        pem = openssl("genrsa -traditional 1024")
        der = openssl("pkcs8 -topk8 -nocrypt -outform DER", pem)
        _, modulus, exponent, secret, *_ = map(bytes.fromhex,
                                               re.findall(r"INTEGER +:(\w+)", openssl("asn1parse", pem).decode()))
        kind = {ck.CLASS: ck.PRIVATE_KEY, ck.KEY_TYPE: ck.RSA}
        public = {**kind, ck.MODULUS: modulus, ck.PUBLIC_EXPONENT: exponent}
        wrapping = self.session.create({**p.AES_KEY, ck.VALUE: bytes(32), ck.UNWRAP: True})
        cause = "the RSA key is 1024 bits long, but must be 2048"
        self.check(
            (ck.FUNCTION_FAILED, cause, lambda: self.session.create({**public, ck.PRIVATE_EXPONENT: secret})),
            (ck.ATTRIBUTE_VALUE_INVALID, cause, lambda: self.session.create({**public, ck.CLASS: ck.PUBLIC_KEY})),
            (ck.WRAPPED_KEY_INVALID, cause, unwrap(der)),
            (ck.WRAPPED_KEY_INVALID, "Unwrap with the matching key", unwrap(der[:-1] + bytes([der[-1] ^ 1]))))

    def test_mechanisms(self):
        session, (public, private) = self.session, self.ec_pair()
        point = session.get(public, ck.EC_POINT)

        def encrypt(mechanism, data=bytes(16), key=self.key):
            return lambda: session.run("Encrypt", mechanism, key, data)

        def ecdh(function):
            return lambda: self.derive(Mechanism(p.ECDH, structure(function, 0, None, len(point), buffer(point))),
                                       private)

        self.check(
            (PARAMETER, "the HSM generates the IV.*zeros", encrypt(p.gcm(b"1" * 12))),
            (PARAMETER, "12-byte IV.* 16 bytes", encrypt(p.gcm(bytes(16)))),
            (PARAMETER, "ulIvBits is 12.*0 or 96", encrypt(p.gcm(iv_bits=12))),
            (PARAMETER, "ulTagBits is 16.*64 to 128", encrypt(p.gcm(tag_bits=16))),
            (PARAMETER, "CK_GCM_PARAMS.*ulIvBits",
             encrypt(Mechanism(p.GCM, structure(buffer(bytes(12)), 12, None, 0, 128)))),
            (PARAMETER, "CKM_AES_CBC has 0 bytes.*an IV .16 bytes", encrypt(Mechanism(p.CBC))),
            (ck.DATA_LEN_RANGE, "blocks of 16 bytes.*CKM_AES_CBC_PAD", encrypt(Mechanism(p.ECB), b"short")),
            (ck.MECHANISM_INVALID, "CKM_AES_GCM supports only single-part",
             lambda: session.run_in_pieces("Encrypt", p.gcm(), self.key, bytes(32), 16)),
            (ck.MECHANISM_INVALID, "CKM_AES_CCM for encryption", encrypt(Mechanism(0x1088))),
            (ck.MECHANISM_INVALID, "CKM_AES_KEY_WRAP for wrapping.*--aes-key-wrap-mapping",
             lambda: session.wrap(Mechanism(0x2109), self.key, self.key)),
            (ck.MECHANISM_INVALID, "CKM_EDDSA.*CKM_CLOUDHSM_EDDSA",
             lambda: session.run("Sign", Mechanism(0x1057), private, b"")),
            (PARAMETER, "mgf .* same hash", encrypt(p.oaep(mgf=1), key=self.rsa_public)),
            (PARAMETER, "OAEP labels", encrypt(p.oaep(label=buffer(b"l"), length=1), key=self.rsa_public)),
            (ck.FUNCTION_FAILED, "FIPS mode", encrypt(Mechanism(0x1), key=self.rsa_public)),
            (PARAMETER, "CK_RSA_PKCS_PSS_PARAMS", lambda: session.run("Sign", Mechanism(0x43), self.rsa, b"")),
            (ck.FUNCTION_FAILED, "configure-pkcs11 --enable-ecdsa-with-weak-hash-function",
             lambda: session.run("Sign", Mechanism(0x1042), private, b"")),
            (PARAMETER, "CKD_NULL.*configure-pkcs11 --enable-ecdh-without-kdf", ecdh(1)),
            (PARAMETER, "0x6.*CKD_CLOUDHSM_X963_SHA1_KDF", ecdh(6)),
            (PARAMETER, "counter of 4 bits.*16 or 32", lambda: self.derive(p.kdf((1, p.words(4))))),
            (PARAMETER, "CKM_SHA256 as its prftype", lambda: self.derive(p.kdf((1, p.words(32)), prf=p.SHA256))))

    def test_order_of_calls(self):
        session, (public, private) = self.module.open(), self.ec_pair()
        ecdsa, size = ctypes.byref(Mechanism(p.ECDSA)), ck.ULONG(8)

        def sign():
            session.call("C_Sign", bytes(32), 32, buffer(bytes(64)), ctypes.byref(size))

        self.refuses(ck.OPERATION_NOT_INITIALIZED, "Init function", sign)
        session.call("C_SignInit", ecdsa, private)
        session.call("C_VerifyInit", ecdsa, public)
        session.call("C_FindObjectsInit", None, 0)
        self.check(
            (ck.OPERATION_ACTIVE, "CKM_ECDSA is still active", lambda: session.call("C_SignInit", ecdsa, private)),
            (ck.BUFFER_TOO_SMALL, "length of 64.* only 8", sign),
            (ck.SIGNATURE_LEN_RANGE, "64 bytes, not 71.*not DER",
             lambda: session.call("C_Verify", bytes(32), 32, bytes(71), 71)),
            (ck.OPERATION_ACTIVE, "C_FindObjectsFinal", lambda: session.find({})))

    def test_successful_calls_log_nothing(self):
        template = ck.template({ck.ENCRYPT: True})
        wrapping = self.aes({ck.WRAP: True, 0x40000211: template})
        before = self.log()
        self.assertEqual([], self.session.find({ck.MODULUS: b"1", ck.VALUE: b"1"}) + self.session.find({ck.VALUE: b""}))
        self.session.call("C_GetAttributeValue", wrapping, (ck.Attribute * 1)(ck.Attribute(0x40000211, None, 0)), 1)
        self.session.call("C_EncryptInit", ctypes.byref(Mechanism(p.ECB)), self.key)
        self.session.call("C_Encrypt", bytes(16), 16, buffer(bytes(16)), ctypes.byref(ck.ULONG(16)))
        self.assertEqual(before, self.log())

    def test_a_call_before_initialize_is_explained_on_standard_error(self):
        program = "import ctypes, sys; ctypes.CDLL(sys.argv[1]).C_GetInfo(None)"
        said = subprocess.run([sys.executable, "-c", program, os.environ["LOCALHSM_TEST_PKCS11"]], check=True,
                              env=os.environ | sanitizers.for_python(), capture_output=True, encoding="utf-8").stderr
        self.assertRegex(said, "Call C_Initialize.*\n.*C_GetInfo failed, returning 0x00000190\n$")

    def test_error_detail_explains_a_failed_start(self):
        host = {"LOCALHSM_CLIENT": self.estate.path("other-host")}
        self.estate.run("configure-pkcs11", "-a", "10.9.9.9", "--hsm-ca-cert",
                        f"{self.estate.client}/etc/customerCA.crt", env=host, check=True)
        program = "import ctypes, sys; ctypes.CDLL(sys.argv[1]).C_Initialize(None)"
        plain, detailed = (subprocess.run(
            [sys.executable, "-c", program, os.environ["LOCALHSM_TEST_PKCS11"]], check=True, capture_output=True,
            env={**os.environ, **sanitizers.for_python(), **host, "LOCALHSM_ERROR_DETAIL": value},
            encoding="utf-8").stderr for value in "01")
        self.assertEqual(plain, "")
        self.assertRegex(detailed, "^Error: HSM is disconnected\nDetail: code 300, name HSM_DISCONNECTED\n"
                                   "Hint: .*'configure-pkcs11 --cluster-id .*\n$")


class MissingLoginTest(p.Pkcs11Case):
    def causes(self, template):
        before = len(self.log())
        self.assertEqual(self.session.find(template), [])
        return [line.partition("No key was found. ")[2] for line in self.log()[before:] if "No key was" in line]

    def test_search_without_login_logs_the_cause(self):
        for label in "one", "other":
            self.estate.ask("key", "generate-symmetric", "aes", "--key-length-bytes", "16", "--label", label,
                            as_user=ALICE)
        self.session.call("C_Logout")
        # 'pkcs11-tool --list-objects' searches with an empty template.
        [cause] = self.causes({})
        self.assertIn("exists, but no user is logged in. Log in before you search.", cause)
        label = "other" if "(one)" in cause else "one"
        [cause] = self.causes({ck.LABEL: label.encode()})
        self.assertIn(f"({label}) exists, but no user is logged in", cause)
        self.assertEqual(self.causes({ck.LABEL: b"nowhere"}), [])
        self.session.login(f"bob:{PASSWORD}")
        self.assertEqual(self.causes({}), [])
        [cause] = self.causes({ck.LABEL: label.encode()})
        self.assertIn("belongs to alice, and is not shared with bob", cause)


class OneHsmTest(p.Pkcs11Case):
    RECIPE = "single"

    def test_availability_and_login(self):
        self.addCleanup(self.session.login, p.PIN)
        self.refuses(ck.FUNCTION_FAILED, "configure-pkcs11 --disable-key-availability-check",
                     lambda: self.aes({ck.TOKEN: True}))
        self.session.call("C_Logout")
        self.refuses(ck.USER_NOT_LOGGED_IN, "C_Login", self.aes)
        self.refuses(ck.PIN_INCORRECT, "<username>:<password>", lambda: self.session.login(PASSWORD))
        self.assertNotIn(PASSWORD, "".join(self.log()))

    def test_a_token_key_is_found_but_cannot_be_used(self):
        self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
        self.estate.ask(*"key generate-symmetric aes --key-length-bytes 16 --label alone".split(), as_user=ALICE)
        [key] = self.session.find({ck.LABEL: b"alone"})
        self.assertEqual([key], self.session.find({ck.LABEL: b"alone", ck.TOKEN: True}))
        self.refuses(ck.FUNCTION_FAILED, "at least 2 HSMs",
                     lambda: self.session.call("C_SignInit", ctypes.byref(Mechanism(p.CMAC)), key))


class AdviceTest(p.Pkcs11Case):
    """Tests that the advice in the log works. This class is separate because it changes the client configuration."""

    def restart(self, pin=p.PIN):
        self.module.call("C_Finalize", None)
        self.module.call("C_Initialize", None)
        self.session = self.module.open()
        self.session.login(pin)

    def user_with_pair(self):
        self.restart()
        return self.session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: p.P256}, {ck.SIGN: True, ck.DERIVE: True})

    def sign_with_sha1(self):
        _, private = self.user_with_pair()
        self.session.run("Sign", Mechanism(0x1042), private, b"text")

    def derive_without_kdf(self):
        public, private = self.user_with_pair()
        point = self.session.get(public, ck.EC_POINT)
        self.derive(Mechanism(p.ECDH, structure(1, 0, None, len(point), buffer(point))), private)

    def test_recommended_configure_options_fix_the_error(self):
        second = self.estate.up("second")["cluster-id"]
        self.estate.run("configure-pkcs11", "add-cluster", "--cluster-id", second, check=True)
        for call in self.sign_with_sha1, self.derive_without_kdf:
            self.assertRaises(ck.Refused, call)
            self.assertRegex(self.log()[-2], "configure-pkcs11 --enable.* several clusters are configured. Remove")
        self.estate.lab_command("down", "--cluster-id", second, "--yes")
        for call in self.sign_with_sha1, self.derive_without_kdf:
            self.assertRaises(ck.Refused, call)
            self.estate.run(*re.search(r"configure-pkcs11 --[\w-]+", self.log()[-2])[0].split(), check=True)
            call()

    def follow(self, call, command, *options, user=ALICE):
        """Asserts that the call fails and that the log recommends the cloudhsm-cli command. Then runs the command."""
        self.assertRaises(ck.Refused, call)
        self.assertIn(f"cloudhsm-cli {command}", self.log()[-2])
        self.estate.ask(*command.split(), *options, as_user=user)

    def test_recommended_attribute_changes_fix_the_error(self):
        self.restart()
        key = self.aes({ck.TOKEN: True, ck.LABEL: b"data", DESTROYABLE: False, WRAP_WITH_TRUSTED: True})
        wrapping = self.aes({ck.TOKEN: True, ck.LABEL: b"wrapping", ck.WRAP: True, ck.EXTRACTABLE: False})
        for label, name, user, call in (
                ("data", "encrypt", ALICE, lambda: self.session.run("Encrypt", Mechanism(p.ECB), key, bytes(16))),
                ("wrapping", "trusted", ADMIN, lambda: self.session.wrap(Mechanism(p.NO_PAD), wrapping, key)),
                ("data", "destroyable", ALICE, lambda: self.session.call("C_DestroyObject", key))):
            self.follow(call, "key set-attribute", "--filter", f"attr.label={label}", "--name", name, "--value",
                        "true", user=user)
            call()
        self.follow(lambda: self.session.call("C_SetAttributeValue", wrapping, ck.template({ck.SIGN: True}), 1),
                    "key set-attribute", "--filter", "attr.label=wrapping", "--name", "sign", "--value", "true")

    def test_recommended_user_commands_allow_login(self):
        self.restart()
        carol = ("--username", "carol", "--role", "crypto-user", "--password")
        self.follow(lambda: self.session.call("C_InitPIN", None, 0), "user create", *carol, PASSWORD, user=ADMIN)
        self.follow(lambda: self.session.call("C_SetPIN", None, 0, None, 0), "user change-password", *carol,
                    "another-one", user={**ALICE, "CLOUDHSM_PIN": f"carol:{PASSWORD}"})
        self.restart("carol:another-one")


if __name__ == "__main__":
    unittest.main(verbosity=2)
