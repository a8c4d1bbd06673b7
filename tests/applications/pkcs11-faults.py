#!/usr/bin/env python3
"""Tests the PKCS #11 library with throttled or slow HSMs, lost responses, and unreadable configuration files."""

import ctypes
import os
import pathlib
import ssl
import sys
import time
import unittest

import cryptoki as ck
import sanitizers
from cryptoki import Mechanism
from lab import ALICE, PASSWORD, Lab

MODULE = os.environ["LOCALHSM_TEST_PKCS11"]
AES_KEY_GEN, AES_ECB, AES_CMAC = 0x1080, Mechanism(0x1081), Mechanism(0x108a)
RSA_KEY_GEN, RSA_PKCS = 0x0, Mechanism(0x1)
CERTIFICATE, CERTIFICATE_TYPE, SUBJECT = 1, 0x80, 0x101
KEY = {ck.VALUE_LEN: 32, ck.TOKEN: True, ck.LABEL: "key", ck.ENCRYPT: True, ck.SIGN: True}
INITIALIZE = "import ctypes, sys; print(ctypes.CDLL(sys.argv[1]).C_Initialize(None))"


class FaultTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.module = ck.Module(MODULE)

    def setUp(self):
        self.estate = self.lab.estate("hsm2m")

    def start(self):
        os.environ.update(LOCALHSM_HOME=self.estate.home, LOCALHSM_CLIENT=self.estate.client)
        self.module.call("C_Initialize", None)
        self.addCleanup(self.module.ask, "C_Finalize", None)
        session = self.module.open()
        session.login(f"alice:{PASSWORD}")
        return session

    def fault(self, kind, *options):
        self.estate.lab_command("fault", "set", "--kind", kind, *options)

    def left(self):
        return {fault["requests"] for fault in self.estate.lab_command("fault", "list").data["faults"]}

    def log(self):
        return "".join(path.read_text() for path in pathlib.Path(self.estate.client, "run").glob("cloudhsm-pkcs11.*"))

    def refuses(self, code, function, *args):
        with self.assertRaises(ck.Refused) as caught:
            function(*args)
        self.assertEqual(hex(code), hex(caught.exception.code))

    def test_inconsistent_key_is_not_pinned_to_one_hsm(self):
        session = self.start()
        key = session.generate(AES_KEY_GEN, KEY)
        hsm = self.estate.lab_command("status").data["clusters"][0]["hsms"][0]["hsm-id"]
        self.fault("refuses", "--hsm-id", hsm, "--requests", "2")
        self.refuses(ck.FUNCTION_FAILED, session.generate, AES_KEY_GEN, {**KEY, ck.LABEL: "partial"})
        self.estate.cli("key", "set-attribute", "--filter", "attr.label=key", "--name", "sign", "--value", "false",
                        as_user=ALICE)
        codes = set()
        for _ in range(50):
            codes.add(session.ask("C_SignInit", ctypes.byref(AES_CMAC), key))
            session.ask("C_Sign", ck.buffer(b"data"), 4, ck.buffer(bytes(16)), ctypes.byref(ck.ULONG(16)))
        self.assertEqual({0, ck.KEY_FUNCTION_NOT_PERMITTED}, codes)

    def test_throttled_signing_is_retried_three_times(self):
        session = self.start()
        key = session.generate(AES_KEY_GEN, KEY)
        code = session.run("Sign", AES_CMAC, key, b"data")
        self.fault("throttled", "--requests", "7")
        size, out = ck.ULONG(), ck.buffer(bytes(16))
        session.call("C_SignInit", ctypes.byref(AES_CMAC), key)
        session.call("C_Sign", ck.buffer(b"data"), 4, None, ctypes.byref(size))
        self.assertEqual({7}, self.left())
        for expected in (ck.FUNCTION_FAILED, ck.OPERATION_NOT_INITIALIZED):
            self.assertEqual(expected, session.ask("C_Sign", ck.buffer(b"data"), 4, out, ctypes.byref(size)))
            self.assertEqual({3}, self.left())
        self.assertEqual(code, session.run("Sign", AES_CMAC, key, b"data"))
        self.assertEqual(set(), self.left())
        self.assertEqual(7, self.log().count("Failed to prepare E2E response"))
        self.assertEqual(1, self.log().count("Internal error code: 0x000000BB"))

    def test_each_request_type_fails_when_throttled_without_retries(self):
        self.estate.run("configure-pkcs11", "--default-retry-mode", "off", check=True)
        self.fault("throttled", "--requests", "1")
        session = self.start()
        self.refuses(ck.FUNCTION_FAILED, session.generate, AES_KEY_GEN, KEY)
        self.assertEqual([], session.find({}))
        key = session.generate(AES_KEY_GEN, KEY)
        for function, *args in ((session.find, {}), (session.get, key, ck.LABEL),
                                (session.run, "Encrypt", AES_ECB, key, bytes(16)),
                                (session.call, "C_GenerateRandom", ck.buffer(bytes(8)), 8),
                                (session.call, "C_DestroyObject", key)):
            self.fault("throttled", "--requests", "1")
            self.refuses(ck.FUNCTION_FAILED, function, *args)
            function(*args)

    def test_certificate_calls_are_requests_without_a_login(self):
        self.estate.run("configure-pkcs11", "--enable-certificate-storage", "--default-retry-mode", "off", check=True)
        session = self.start()
        session.call("C_Logout")
        der = ssl.PEM_cert_to_DER_cert(pathlib.Path(self.estate.client, "etc", "customerCA.crt").read_text())
        certificate = {ck.CLASS: CERTIFICATE, CERTIFICATE_TYPE: 0, SUBJECT: b"\x30\0", ck.VALUE: der}
        stored = session.create(certificate)
        for function, *args in ((session.create, certificate), (session.find, {ck.CLASS: CERTIFICATE}),
                                (session.call, "C_SetAttributeValue", stored, ck.template({ck.LABEL: "web"}), 1),
                                (session.call, "C_DestroyObject", stored)):
            self.fault("throttled", "--requests", "1")
            self.refuses(ck.FUNCTION_FAILED, function, *args)
            function(*args)

    def test_search_without_a_login_or_certificate_storage_is_no_request(self):
        session = self.start()
        session.call("C_Logout")
        self.fault("throttled", "--requests", "1")
        session.ask("C_FindObjectsInit", ck.template({}), 0)
        self.assertEqual({1}, self.left())

    def test_retry_after_a_lost_response_creates_a_duplicate_key(self):
        session = self.start()
        self.fault("lost-answer", "--requests", "1")
        session.call("C_DestroyObject", session.generate(AES_KEY_GEN, {**KEY, ck.TOKEN: False}))
        self.refuses(ck.DEVICE_ERROR, session.generate, AES_KEY_GEN, KEY)
        session.generate(AES_KEY_GEN, KEY)
        self.assertEqual(2, len(session.find({ck.LABEL: "key"})))

    def test_outage_is_not_reported_as_invalid_ciphertext(self):
        self.estate = self.lab.estate("nonfips")
        session = self.start()
        public, private = session.generate_pair(
            RSA_KEY_GEN, {ck.MODULUS_BITS: 2048, ck.PUBLIC_EXPONENT: b"\1\0\1", ck.ENCRYPT: True, ck.TOKEN: True},
            {ck.DECRYPT: True, ck.TOKEN: True})
        sealed = session.run("Encrypt", RSA_PKCS, public, b"data")
        self.refuses(ck.DATA_LEN_RANGE, session.run, "Encrypt", RSA_PKCS, public, bytes(246))
        self.assertIn("the data has 246 bytes, but the limit is 245", self.log())
        hsm = self.estate.lab_command("status").data["clusters"][0]["hsms"][1]["hsm-id"]
        for code, *fault in ((ck.FUNCTION_FAILED, "unreachable", "--hsm-id", hsm), (ck.FUNCTION_FAILED, "throttled"),
                             (ck.DEVICE_ERROR, "unreachable")):
            self.fault(*fault)
            self.refuses(code, session.run, "Decrypt", RSA_PKCS, private, sealed)
            self.estate.lab_command("fault", "clear")
        self.refuses(ck.USER_NOT_LOGGED_IN, session.run, "Decrypt", RSA_PKCS, private, sealed)
        session.login(f"alice:{PASSWORD}")
        self.assertEqual(b"data", session.run("Decrypt", RSA_PKCS, private, sealed))

    def test_slow_hsm_also_delays_a_cached_key(self):
        session = self.start()
        key = session.generate(AES_KEY_GEN, KEY)
        self.fault("slow", "--delay", "50ms")
        for _ in range(2):
            begun = time.monotonic()
            session.run("Sign", AES_CMAC, key, b"data")
            self.assertGreaterEqual(time.monotonic() - begun, 0.05)

    def initialize(self, **environment):
        """Calls C_Initialize in a new process, asserts that the call fails, and returns the standard error output."""
        done = self.estate.run(sys.executable, "-c", INITIALIZE, MODULE, env={**sanitizers.for_python(), **environment})
        self.assertEqual("5\n", done.stdout)
        return done.stderr

    def test_bad_configuration_file_is_reported_in_the_default_log(self):
        self.estate.write("broken.cfg", "{")
        for name in ("broken.cfg", "absent.cfg"):
            self.assertEqual("", self.initialize(CLOUDHSM_CONFIG_FILENAME=name))
            self.assertIn(name, self.log())
        self.assertIn("No configure tool edits broken.cfg.", self.log())

    def test_log_recommends_configure_pkcs11(self):
        def advice():
            self.initialize()
            return self.log().splitlines()[-2]

        own = pathlib.Path(self.estate.client, "etc", "cloudhsm-pkcs11.cfg")
        self.estate.run("configure-cli", "-a", "10.9.9.9", check=True)
        self.assertIn("run 'configure-pkcs11 --cluster-id", advice())
        self.estate.run("configure-pkcs11", "-a", "10.9.9.8", check=True)
        self.assertIn("run 'configure-pkcs11 --cluster-id", advice())
        own.write_text(own.read_text().replace("10.9.9.8", "%%HSM_IP_ADDRESS%%"))
        self.assertIn("Run 'localhsm doctor'", advice())
        self.estate.run("configure-pkcs11", "--cluster-id", self.estate.clusters["source"], check=True)
        own.write_text(own.read_text().replace("customerCA", "absent"))
        self.assertIn("'configure-pkcs11 --hsm-ca-cert", advice())

    def test_without_a_log_the_cause_goes_to_standard_error(self):
        nowhere = self.estate.path("nowhere")
        self.assertIn(nowhere, self.initialize(LOCALHSM_CLIENT=nowhere))
        self.assertFalse(os.path.exists(nowhere))
        self.estate.write("file", "")
        self.estate.run("configure-pkcs11", "--log-file", "file/log", check=True)
        self.assertIn(nowhere, self.initialize(LOCALHSM_HOME=nowhere))


if __name__ == "__main__":
    unittest.main()
