#!/usr/bin/env python3
"""Tests how long PKCS #11 object handles stay valid.

In strict mode, a handle is valid only until C_Finalize. By default, a handle from an earlier run still works, but its
use is noted in the log and in 'localhsm report'.
"""

import os
import pathlib
import random
import unittest

import cryptoki as ck
import pkcs11_case as p
from cryptoki import Mechanism
from lab import ALICE, Lab
from leniency_list import LENIENCIES

STORED = LENIENCIES["PKCS11_STORED_HANDLE"]
WRAP, CMAC, ECB = Mechanism(p.NO_PAD), Mechanism(p.CMAC), Mechanism(p.ECB)
KEY = {ck.VALUE_LEN: 32, ck.TOKEN: True, ck.LABEL: "key", **p.USES}
CERTIFICATE_CLASS, CERTIFICATE_TYPE, SUBJECT = 1, 0x80, 0x101
CERTIFICATE = {ck.CLASS: CERTIFICATE_CLASS, CERTIFICATE_TYPE: 0, SUBJECT: b"name", ck.VALUE: b"bytes",
               ck.LABEL: "certificate"}


class HandleTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.module = ck.Module(os.environ["LOCALHSM_TEST_PKCS11"])

    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.estate.run("configure-pkcs11", "--enable-certificate-storage", check=True)
        os.environ.update(LOCALHSM_HOME=self.estate.home, LOCALHSM_CLIENT=self.estate.client)
        self.addCleanup(self.module.ask, "C_Finalize", None)
        self.start()
        self.key = self.session.generate(p.AES_GEN, KEY)
        self.certificate = self.session.create(CERTIFICATE)

    def start(self):
        self.module.call("C_Initialize", None)
        self.session = self.module.open()
        self.session.login(p.PIN)

    def run_again(self):
        self.module.call("C_Finalize", None)
        self.start()

    def strict(self, value):
        self.estate.lab_command("set", "strict", value)

    def find(self, label):
        handle, = self.session.find({ck.LABEL: label})
        return handle

    def sign(self, key):
        return self.session.run("Sign", CMAC, key, b"data")

    def log(self):
        return "".join(path.read_text() for path in pathlib.Path(self.estate.client, "run").glob("cloudhsm-pkcs11.*"))

    def refuses(self, code, function, *args):
        with self.assertRaises(ck.Refused) as caught:
            function(*args)
        self.assertEqual(hex(code), hex(caught.exception.code))

    def assert_is_no_object(self, handle):
        session = self.session
        self.refuses(ck.OBJECT_HANDLE_INVALID, session.get, handle, ck.LABEL)
        self.refuses(ck.OBJECT_HANDLE_INVALID, session.call, "C_SetAttributeValue", handle,
                     ck.template({ck.LABEL: "other"}), 1)
        self.refuses(ck.OBJECT_HANDLE_INVALID, session.call, "C_DestroyObject", handle)

    def assert_is_no_key(self, handle):
        session, good = self.session, self.find("key")
        self.assert_is_no_object(handle)
        for operation, mechanism in ("Sign", CMAC), ("Verify", CMAC), ("Encrypt", ECB), ("Decrypt", ECB):
            self.refuses(ck.KEY_HANDLE_INVALID, session.run, operation, mechanism, handle, bytes(16))
        self.refuses(ck.KEY_HANDLE_INVALID, session.wrap, WRAP, good, handle)
        self.refuses(ck.WRAPPING_KEY_HANDLE_INVALID, session.wrap, WRAP, handle, good)
        self.refuses(ck.UNWRAPPING_KEY_HANDLE_INVALID, session.unwrap, WRAP, handle, session.wrap(WRAP, good, good),
                     p.AES_KEY)
        self.refuses(ck.KEY_HANDLE_INVALID, session.derive, p.kdf((1, p.words(32))), handle,
                     {**p.AES_KEY, ck.VALUE_LEN: 32})

    def test_default_handle_is_the_key_reference_and_survives_finalize(self):
        # This test must run first, because the library logs each warning only once per process.
        self.estate.lab_command("set", "journal", "on")
        listed, = self.estate.ask("key", "list", as_user=ALICE)["matched_keys"]
        self.assertEqual(int(listed["key-reference"], 16), self.key)
        code = self.sign(self.key)
        self.run_again()
        self.assertEqual(code, self.sign(self.find("key")))
        self.refuses(ck.KEY_HANDLE_INVALID, self.sign, self.key + 1)
        self.assertNotIn(STORED.what, self.log() + self.estate.lab_command("report").stdout)
        self.run_again()
        self.assertEqual(code, self.sign(self.key))
        self.assertEqual(b"certificate", self.session.get(self.certificate, ck.LABEL))
        self.assertIn(STORED.what, self.log())
        self.assertIn(STORED.what, self.estate.lab_command("report").stdout)

    def test_strict_mode_rejects_key_references_and_stale_handles(self):
        self.strict("on")
        self.run_again()
        earlier = self.find("key"), self.find("certificate")
        self.run_again()
        for key, certificate in (self.key, self.certificate), earlier:
            self.assertEqual(b"certificate", self.session.get(self.find("certificate"), ck.LABEL))
            self.assert_is_no_key(key)
            self.assert_is_no_object(certificate)
        self.assertIn(STORED.aws, self.log())

    def test_handle_stays_valid_across_sessions_and_logins(self):
        self.strict("on")
        key = self.session.generate(p.AES_GEN, {**KEY, ck.LABEL: "made"})
        code = self.sign(key)
        self.module.call("C_CloseAllSessions", self.module.slots()[0])
        self.session = self.module.open()
        self.session.login(p.PIN)
        self.assertEqual((code, key), (self.sign(key), self.find("made")))
        self.session.call("C_DestroyObject", key)
        self.assert_is_no_key(key)

    def test_strict_mode_change_keeps_handles_returned_by_a_search(self):
        self.run_again()
        code, certificate = self.sign(self.key), self.find("certificate")
        self.strict("on")
        self.refuses(ck.KEY_HANDLE_INVALID, self.sign, self.key)
        key = self.find("key")
        for mode in "on", "off":
            self.strict(mode)
            self.assertEqual((key, certificate), (self.find("key"), self.find("certificate")))
            self.assertEqual((code, b"certificate"), (self.sign(key), self.session.get(certificate, ck.LABEL)))

    def test_parent_handles_are_invalid_in_a_forked_child(self):
        self.strict("on")
        self.run_again()
        key = self.find("key")
        child = os.fork()
        if child == 0:
            status = 1
            try:
                self.start()
                self.assert_is_no_key(key)
                status = 0
            finally:
                os._exit(status)
        self.assertEqual(0, os.waitpid(child, 0)[1])
        self.assertEqual(16, len(self.sign(key)))

    def test_handles_stay_correct_after_many_keys_are_destroyed(self):
        self.strict("on")
        labels = {self.session.generate(p.AES_GEN, {ck.VALUE_LEN: 16, ck.LABEL: str(i)}): str(i) for i in range(300)}
        gone = random.Random(1).sample(list(labels), 150)
        for key in gone:
            self.session.call("C_DestroyObject", key)
        for key, label in labels.items():
            if key in gone:
                self.refuses(ck.OBJECT_HANDLE_INVALID, self.session.get, key, ck.LABEL)
            else:
                self.assertEqual(label.encode(), self.session.get(key, ck.LABEL))


if __name__ == "__main__":
    unittest.main(verbosity=2)
