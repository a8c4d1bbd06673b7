#!/usr/bin/env python3
"""Tests that a PKCS #11 object handle is valid only until C_Finalize, as on AWS."""

import os
import pathlib
import random
import unittest

import cryptoki as ck
import pkcs11_case as p
from cryptoki import Mechanism
from lab import ALICE, Lab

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

    def test_key_references_and_handles_from_an_earlier_run_are_rejected(self):
        listed, = self.estate.ask("key", "list", as_user=ALICE)["matched_keys"]
        reference, code = int(listed["key-reference"], 16), self.sign(self.key)
        self.run_again()
        self.assertEqual(code, self.sign(self.find("key")))
        self.assertEqual(b"certificate", self.session.get(self.find("certificate"), ck.LABEL))
        self.assert_is_no_object(self.certificate)
        for handle in reference, self.key:
            self.assert_is_no_key(handle)
            self.assertRegex(self.log(), f"The handle {handle:#x} .*get handles from C_FindObjects")

    def test_handle_stays_valid_across_sessions_and_logins(self):
        key = self.session.generate(p.AES_GEN, {**KEY, ck.LABEL: "made"})
        code = self.sign(key)
        self.module.call("C_CloseAllSessions", self.module.slots()[0])
        self.session = self.module.open()
        self.session.login(p.PIN)
        self.assertEqual((code, key), (self.sign(key), self.find("made")))
        self.session.call("C_DestroyObject", key)
        self.assert_is_no_key(key)

    def test_parent_handles_are_invalid_in_a_forked_child(self):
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
