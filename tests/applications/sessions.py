#!/usr/bin/env python3
"""Tests PKCS #11 sessions, logins, and objects, including what happens when another process changes the cluster."""

import ctypes
import hashlib
import os
import signal
import subprocess
import threading
import time
import unittest

import cryptoki as ck
from cryptoki import Mechanism
from lab import ALICE, PASSWORD, Lab
from sharing import local_only

MODULE = os.environ["LOCALHSM_TEST_PKCS11"]
ALICE_PIN, BOB_PIN = f"alice:{PASSWORD}", f"bob:{PASSWORD}"
ECDSA, AES_KEY_GEN = Mechanism(0x1041), 0x1080
P256 = bytes.fromhex("06082a8648ce3d030107")
LOGINS_BEFORE_LOCK = 20


class SessionTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.module = ck.Module(MODULE)

    def start(self, recipe="hsm2m", **environment):
        """Creates the test cluster that 'recipe' names, and initializes the library for it."""
        self.estate = self.lab.estate(recipe)
        os.environ.update(LOCALHSM_HOME=self.estate.home, LOCALHSM_CLIENT=self.estate.client, **environment)
        self.module.call("C_Initialize", None)
        self.addCleanup(self.module.ask, "C_Finalize", None)

    def user(self, pin=ALICE_PIN):
        session = self.module.open()
        session.login(pin)
        return session

    def refuses(self, code, function, *args):
        with self.assertRaises(ck.Refused) as caught:
            function(*args)
        self.assertEqual(hex(code), hex(caught.exception.code))

    def pair(self, session, **attributes):
        return session.generate_pair(
            0x1040, {ck.EC_PARAMS: P256, ck.TOKEN: True, ck.LABEL: "pair", ck.VERIFY: True},
            {ck.TOKEN: True, ck.LABEL: "pair", ck.SIGN: True})

    def log(self):
        text = ""
        run = os.path.join(self.estate.client, "run")
        for name in os.listdir(run):
            if name.startswith("cloudhsm-pkcs11.log"):
                with open(os.path.join(run, name), encoding="utf-8") as file:
                    text += file.read()
        return text

    # Tests for library initialization and exported symbols

    def test_calls_fail_before_initialize(self):
        count = ck.ULONG()
        self.assertEqual(ck.CRYPTOKI_NOT_INITIALIZED,
                         self.module.ask("C_GetSlotList", ctypes.c_ubyte(0), None, ctypes.byref(count)))
        self.assertEqual(ck.CRYPTOKI_NOT_INITIALIZED, self.module.ask("C_Finalize", None))

    def test_initialize_twice(self):
        self.start()
        self.assertEqual(ck.CRYPTOKI_ALREADY_INITIALIZED, self.module.ask("C_Initialize", None))

    def test_invalid_initialize_arguments_are_logged(self):
        self.start()
        self.module.call("C_Finalize", None)
        self.assertEqual(0xa, self.module.ask("C_Initialize", ctypes.byref(ck.structure(1, 1, 1, 1, 0, None))))
        self.assertRegex(self.log(), "Set CKF_OS_LOCKING_OK\n.* C_Initialize failed, returning 0x0000000a\n$")
        self.module.call("C_Initialize", ctypes.byref(ck.structure(1, 1, 1, 1, 2, None)))

    def test_initialize_fails_without_an_estate(self):
        os.environ.update(LOCALHSM_HOME="/nonexistent", LOCALHSM_CLIENT="/nonexistent")
        self.assertEqual(0x5, self.module.ask("C_Initialize", None))

    def test_initialize_fails_if_no_hsm_is_reachable(self):
        self.start()
        self.module.call("C_Finalize", None)
        for hsm in self.estate.lab_command("status").data["clusters"][0]["hsms"]:
            self.estate.lab_command("fault", "set", "--hsm-id", hsm["hsm-id"], "--kind", "unreachable")
        self.assertEqual(0x5, self.module.ask("C_Initialize", None))
        self.assertIn("C_Initialize failed, returning 0x00000005", self.log())

    def test_exports(self):
        listing = subprocess.run(["nm", "--dynamic", "--defined-only", "--extern-only", "-j", MODULE],
                                 check=True, capture_output=True, encoding="utf-8").stdout.split()
        self.assertEqual(68, len(listing))
        self.assertEqual([], [name for name in listing if not name.startswith("C_")])

    # Tests for changes that happen while an operation is active

    def begin(self, session, key):
        """Calls C_SignInit, and returns a function that calls C_Sign and returns the result code."""
        session.call("C_SignInit", ctypes.byref(Mechanism(0x1044)), key)
        data, signature, size = ck.buffer(b"a"), ck.buffer(bytes(64)), ck.ULONG(64)
        return lambda: session.ask("C_Sign", data, 1, signature, ctypes.byref(size))

    def test_active_sign_operation_fails_after_logout(self):
        self.start()
        user = self.user()
        _, private = self.pair(user)
        sign = self.begin(user, private)
        user.call("C_Logout")
        self.assertEqual(ck.USER_NOT_LOGGED_IN, sign())
        user.login(ALICE_PIN)
        sign = self.begin(user, private)
        user.call("C_Logout")
        user.login(BOB_PIN)
        self.assertEqual(ck.FUNCTION_FAILED, sign())

    def test_active_sign_operation_fails_after_the_key_is_destroyed(self):
        self.start()
        user, other = self.user(), self.module.open()
        _, private = self.pair(user)
        sign = self.begin(user, private)
        other.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16})
        self.assertEqual(0, sign())
        sign = self.begin(user, private)
        other.call("C_DestroyObject", private)
        self.assertEqual(ck.FUNCTION_FAILED, sign())

    def test_active_sign_operation_fails_if_no_hsm_is_reachable(self):
        self.start()
        user = self.user()
        _, private = self.pair(user)
        sign = self.begin(user, private)
        self.assertEqual(0, user.ask("C_GenerateRandom", ck.buffer(bytes(8)), 8))
        for hsm in self.estate.lab_command("status").data["clusters"][0]["hsms"]:
            self.estate.lab_command("fault", "set", "--hsm-id", hsm["hsm-id"], "--kind", "unreachable")
        self.assertEqual(0x30, sign())
        self.assertEqual(0x30, user.ask("C_GenerateRandom", ck.buffer(bytes(8)), 8))

    # Tests for attribute templates

    def test_invalid_templates_are_rejected(self):
        self.start()
        user = self.user()
        self.refuses(0xd0, user.generate_pair, 0, {ck.MODULUS_BITS: 2048}, {})
        self.refuses(0x13, user.generate_pair, 0x1040, {ck.EC_PARAMS: P256}, {ck.SENSITIVE: False})
        twice = ck.template({ck.VALUE_LEN: 16, ck.LABEL: 32})
        twice[1].type = ck.VALUE_LEN
        self.assertEqual(0xd1, user.ask("C_GenerateKey", ctypes.byref(Mechanism(AES_KEY_GEN)), twice, 2,
                                        ctypes.byref(ck.ULONG())))

    def test_read_only_session_can_destroy_only_session_keys(self):
        self.start()
        user, reader = self.user(), self.module.open(ck.SERIAL_SESSION)
        passing = user.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16})
        kept = user.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.TOKEN: True})
        self.assertEqual(0xb5, reader.ask("C_DestroyObject", kept))
        reader.call("C_DestroyObject", passing)
        self.assertEqual(0x82, user.ask("C_DestroyObject", passing))

    def test_aes_key_wrap_mapping_option(self):
        self.start()
        program = os.path.join(os.path.dirname(MODULE), "..", "..", "configure-pkcs11")
        user = self.user()
        keys = {ck.VALUE_LEN: 32, ck.TOKEN: True, ck.WRAP: True, ck.EXTRACTABLE: True}
        wrapping, payload = user.generate(AES_KEY_GEN, keys), user.generate(AES_KEY_GEN, keys)
        self.refuses(0x70, user.wrap, Mechanism(0x2109), wrapping, payload)
        self.module.call("C_Finalize", None)
        subprocess.run([program, "--aes-key-wrap-mapping", "zero-pad"], check=True)
        self.module.call("C_Initialize", None)
        user = self.user()
        wrapping, payload = user.find({ck.WRAP: True})
        self.assertEqual(user.wrap(Mechanism(0x8000216f), wrapping, payload),
                         user.wrap(Mechanism(0x2109), wrapping, payload))

    def test_second_cluster_adds_a_slot(self):
        self.start()
        self.module.call("C_Finalize", None)
        program = os.path.join(os.path.dirname(MODULE), "..", "..", "configure-pkcs11")
        subprocess.run([program, "--log-level", "info"], check=True)
        second = self.estate.lab_command("up", "--admin-password", PASSWORD).data["cluster-id"]
        subprocess.run([program, "add-cluster", "--cluster-id", second], check=True)
        self.module.call("C_Initialize", None)
        self.assertEqual(2, len(self.module.slots()))

    # Tests for sessions and logins

    def test_sessions(self):
        self.start()
        self.refuses(ck.SESSION_PARALLEL_NOT_SUPPORTED, self.module.open, 0)
        slot, handle = self.module.slots()[0], ck.ULONG()
        self.assertEqual(ck.ARGUMENTS_BAD, self.module.ask("C_OpenSession", slot, 4, ctypes.c_void_p(1), None,
                                                           ctypes.byref(handle)))
        sessions = [self.module.open(ck.SERIAL_SESSION) for _ in range(1024)]
        self.refuses(ck.SESSION_COUNT, self.module.open)
        sessions[0].call("C_CloseSession")
        self.refuses(ck.SESSION_HANDLE_INVALID, sessions[0].call, "C_CloseSession")
        self.assertNotEqual(sessions[0].handle, self.module.open().handle)
        self.module.call("C_CloseAllSessions", slot)
        self.refuses(ck.SESSION_HANDLE_INVALID, sessions[1].call, "C_CloseSession")

    def test_logins(self):
        self.start()
        session, other = self.module.open(), self.module.open()
        for pin in ("alice:wrong-one", "alice", PASSWORD, ":" + PASSWORD, "nobody:" + PASSWORD, ""):
            with self.subTest(pin):
                self.refuses(ck.PIN_INCORRECT, session.login, pin)
        self.assertEqual(ck.USER_TYPE_INVALID, session.ask("C_Login", 0, ALICE_PIN.encode(), len(ALICE_PIN)))
        self.assertEqual(ck.USER_NOT_LOGGED_IN, session.ask("C_Logout"))
        session.login(ALICE_PIN)
        # All sessions on a slot share one login.
        self.refuses(ck.USER_ALREADY_LOGGED_IN, other.login, BOB_PIN)
        session.call("C_CloseSession")
        self.refuses(ck.USER_ALREADY_LOGGED_IN, other.login, ALICE_PIN)
        other.call("C_CloseSession")
        self.module.open().login(BOB_PIN)

    def test_keys_are_hidden_after_logout(self):
        self.start()
        session = self.user()
        _, private = self.pair(session)
        session.call("C_Logout")
        self.assertEqual([], session.find({}))
        self.refuses(ck.OBJECT_HANDLE_INVALID, session.get, private, ck.LABEL)
        self.assertIn(session.ask("C_SignInit", ctypes.byref(ECDSA), private),
                      (ck.USER_NOT_LOGGED_IN, ck.KEY_HANDLE_INVALID))

    def test_read_only_session_can_use_keys_but_not_create_them(self):
        self.start()
        _, private = self.pair(self.user())
        reader = self.module.open(ck.SERIAL_SESSION)
        self.assertEqual(64, len(reader.run("Sign", ECDSA, private, bytes(32))))
        self.refuses(ck.SESSION_READ_ONLY, reader.generate, AES_KEY_GEN, {ck.VALUE_LEN: 16})
        self.assertEqual(ck.SESSION_READ_ONLY, reader.ask("C_DestroyObject", private))

    # Tests for keys and certificates

    def test_closing_a_session_destroys_its_session_keys(self):
        self.start()
        session, other = self.user(), self.module.open()
        key = session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.LABEL: "passing"})
        self.assertEqual(b"\0", other.get(key, ck.TOKEN))
        self.assertEqual([key], other.find({ck.LABEL: "passing"}))
        self.assertEqual([], self.estate.ask("key", "list", as_user=ALICE)["matched_keys"])
        session.call("C_CloseSession")
        self.assertEqual([], other.find({ck.LABEL: "passing"}))
        self.assertEqual(ck.KEY_HANDLE_INVALID, other.ask("C_EncryptInit", ctypes.byref(Mechanism(0x1081)), key))

    def test_closing_a_session_destroys_a_non_destroyable_key_in_use(self):
        self.start()
        session, other = self.user(), self.module.open()
        key = session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.ENCRYPT: True, 0x172: False})
        other.run("Encrypt", Mechanism(0x1081), key, bytes(16))
        session.call("C_CloseSession")
        self.refuses(ck.KEY_HANDLE_INVALID, other.run, "Encrypt", Mechanism(0x1081), key, bytes(16))
        self.assertEqual([], other.find({}))

    def test_closing_a_session_destroys_only_its_remaining_keys(self):
        self.start()
        session, other = self.user(), self.module.open()
        keys = [session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16}) for _ in range(4)]
        kept = other.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16})
        session.call("C_DestroyObject", keys[0])
        other.call("C_DestroyObject", keys[2])
        session.call("C_CloseSession")
        self.assertEqual([kept], other.find({}))

    def test_attributes(self):
        self.start()
        session = self.user()
        public, private = self.pair(session)
        listed = self.estate.ask("key", "list", "--verbose", "--filter", "attr.class=private-key", as_user=ALICE)
        self.assertEqual(listed["matched_keys"][0]["attributes"]["label"], session.get(private, ck.LABEL).decode())
        self.assertEqual(b"\1", session.get(public, ck.PRIVATE))
        self.refuses(ck.ATTRIBUTE_SENSITIVE, session.get, private, ck.VALUE)
        self.refuses(ck.ATTRIBUTE_TYPE_INVALID, session.get, private, ck.MODULUS)
        # Even though the call fails, it still returns the length of each readable attribute.
        wanted = (ck.Attribute * 3)(*(ck.Attribute(type_, None, 0) for type_ in (ck.MODULUS, ck.LABEL, ck.VALUE)))
        self.assertIn(session.ask("C_GetAttributeValue", private, wanted, 3),
                      (ck.ATTRIBUTE_TYPE_INVALID, ck.ATTRIBUTE_SENSITIVE))
        self.assertEqual([ck.UNAVAILABLE, 4, ck.UNAVAILABLE], [each.len for each in wanted])

    def test_templates(self):
        self.start()
        session = self.user()
        for code, more in ((ck.TEMPLATE_INCOMPLETE, {ck.VALUE_LEN: None}), (ck.ATTRIBUTE_VALUE_INVALID,
                                                                            {ck.PRIVATE: False}),
                           (ck.ATTRIBUTE_VALUE_INVALID, {ck.VALUE_LEN: 17}), (ck.ATTRIBUTE_READ_ONLY, {ck.LOCAL: True}),
                           (ck.TEMPLATE_INCONSISTENT, {ck.MODULUS: b"1"}), (ck.TEMPLATE_INCONSISTENT,
                                                                            {ck.KEY_TYPE: ck.RSA}),
                           (ck.ATTRIBUTE_TYPE_INVALID, {0x40000600: b""}), (ck.ATTRIBUTE_VALUE_INVALID,
                                                                            {ck.LABEL: b"a\0b"}),
                           (ck.ATTRIBUTE_VALUE_INVALID, {ck.ID: bytes(129)}),
                           (ck.ATTRIBUTE_VALUE_INVALID, {ck.TOKEN: b"12"})):
            with self.subTest(more):
                template = {type_: value for type_, value in {ck.VALUE_LEN: 16, **more}.items() if value is not None}
                self.refuses(code, session.generate, AES_KEY_GEN, template)
        self.assertEqual([], session.find({}))

    def test_only_cloudhsm_cli_can_change_a_key(self):
        self.start()
        session = self.user()
        key = session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.LABEL: "before", ck.TOKEN: True})
        for change in {ck.LABEL: "other"}, {ck.ID: b"\7"}, {ck.SIGN: False}:
            self.assertEqual(ck.FUNCTION_NOT_SUPPORTED, session.ask("C_SetAttributeValue", key, ck.template(change), 1))
            self.assertIn("cloudhsm-cli key set-attribute", self.log().splitlines()[-2])
        self.estate.ask("key", "set-attribute", "--filter", "attr.label=before", "--name", "label", "--value", "after",
                        as_user=ALICE)
        self.assertEqual(b"after", session.get(key, ck.LABEL))

    def test_certificates(self):
        template = {ck.CLASS: 1, 0x80: 0, 0x101: b"subject", ck.VALUE: b"a certificate", ck.LABEL: "c"}
        self.start()
        session = self.module.open()
        # Certificates can't be stored until certificate storage is enabled in the client configuration.
        self.refuses(ck.USER_NOT_LOGGED_IN, session.create, template)
        session.login(ALICE_PIN)
        self.refuses(ck.FUNCTION_FAILED, session.create, template)
        self.assertIn("configure-pkcs11 --enable-certificate-storage", self.log())
        self.module.call("C_Finalize", None)
        self.estate.run("configure-pkcs11", "--enable-certificate-storage", check=True)
        self.module.call("C_Initialize", None)
        session = self.module.open()
        made = session.create(template)
        self.assertEqual([made], session.find({ck.LABEL: "c"}))
        self.assertEqual((b"a certificate", b"\0", b"\1"),
                         tuple(session.get(made, type_) for type_ in (ck.VALUE, ck.PRIVATE, ck.TOKEN)))
        self.assertEqual(hashlib.sha1(b"a certificate").digest()[:3], session.get(made, 0x90))
        session.call("C_SetAttributeValue", made, ck.template({ck.LABEL: "other"}), 1)
        self.assertEqual([], session.find({ck.LABEL: "c"}))
        self.assertEqual(ck.ATTRIBUTE_READ_ONLY,
                         session.ask("C_SetAttributeValue", made, ck.template({ck.VALUE: b"x"}), 1))
        for code, more in ((ck.TEMPLATE_INCOMPLETE, {0x101: None}), (ck.ATTRIBUTE_VALUE_INVALID, {ck.PRIVATE: True}),
                           (ck.ATTRIBUTE_VALUE_INVALID, {ck.VALUE: bytes(32769)}),
                           (ck.ATTRIBUTE_TYPE_INVALID, {ck.SIGN: True})):
            self.refuses(code, session.create,
                         {type_: value for type_, value in {**template, **more}.items() if value is not None})
        for _ in range(59):
            session.create(template)
        self.refuses(ck.FUNCTION_FAILED, session.create, template)
        # Changing a certificate replaces it, which must still work at the limit.
        session.call("C_SetAttributeValue", made, ck.template({ck.LABEL: "last"}), 1)
        self.assertEqual([made], session.find({ck.LABEL: "last"}))
        session.call("C_DestroyObject", made)
        self.refuses(ck.OBJECT_HANDLE_INVALID, session.get, made, ck.VALUE)

    def test_certificate_storage_rate_limits(self):
        template = {ck.CLASS: 1, 0x80: 0, 0x101: b"subject", ck.VALUE: b"a certificate"}
        self.start()
        self.module.call("C_Finalize", None)
        self.estate.run("configure-pkcs11", "--enable-certificate-storage", check=True)
        self.module.call("C_Initialize", None)
        session = self.user()
        made = session.create(template)
        self.estate.lab_command("set", "lag", "realistic")
        label = ck.template({ck.LABEL: "label"})
        for served, call in (
                (2, lambda: session.call("C_SetAttributeValue", made, label, 1)),
                (20, lambda: session.call("C_GetAttributeValue", made, label, 1)),
                (20, lambda: session.find({ck.CLASS: 1}))):
            self.estate.lab_command("clock", "advance", "--by", "1s")
            for _ in range(served):
                call()
            # The rate limit resets every second, so a busy machine might be too slow to reach it. If all 500 calls
            # succeed, check that they took long enough to stay within the limit.
            begin = time.monotonic()
            try:
                for _ in range(500):
                    call()
                self.assertLessEqual(500, served * (time.monotonic() - begin + 2))
            except ck.Refused as refusal:
                self.assertEqual(hex(ck.FUNCTION_FAILED), hex(refusal.code))
        self.assertEqual([], session.find({ck.CLASS: 3, ck.LABEL: "keys do not count"}))
        self.assertIn("Too many requests to the certificate storage",
                      self.estate.shell('cat "$LOCALHSM_CLIENT"/run/cloudhsm-pkcs11.log*').stdout)

        # The retries last 350 ms, so a throttled call in the last 300 ms of a second succeeds in the next second.
        self.estate.lab_command("clock", "advance", "--by", "1s")
        for pause in 0, 0, 0.7:
            time.sleep(pause)
            session.call("C_SetAttributeValue", made, label, 1)

    # Tests for changes that other processes make

    def test_change_by_another_process_takes_effect_immediately(self):
        self.start()
        session = self.user()
        _, private = self.pair(session)
        chosen = ("--filter", "attr.label=pair", "attr.class=private-key")
        session.run("Sign", ECDSA, private, bytes(32))
        self.estate.ask("key", "set-attribute", *chosen, "--name", "sign", "--value", "false", as_user=ALICE)
        self.refuses(ck.KEY_FUNCTION_NOT_PERMITTED, session.run, "Sign", ECDSA, private, bytes(32))
        self.assertEqual(b"\0", session.get(private, ck.SIGN))
        self.estate.ask("key", "set-attribute", *chosen, "--name", "sign", "--value", "true", as_user=ALICE)
        session.run("Sign", ECDSA, private, bytes(32))
        self.estate.ask("key", "delete", *chosen, as_user=ALICE)
        self.refuses(ck.KEY_HANDLE_INVALID, session.run, "Sign", ECDSA, private, bytes(32))

    def test_shared_user_can_use_a_key_until_it_is_unshared(self):
        self.start()
        _, private = self.pair(self.user())
        self.module.call("C_CloseAllSessions", self.module.slots()[0])
        session = self.user(BOB_PIN)
        self.assertEqual(1, len(session.find({ck.LABEL: "pair"})))
        words = ("--filter", "attr.label=pair", "attr.class=private-key", "--username", "bob", "--role", "crypto-user")
        self.estate.ask("key", "share", *words, as_user=ALICE)
        self.assertEqual(2, len(session.find({ck.LABEL: "pair"})))
        session.run("Sign", ECDSA, private, bytes(32))
        self.assertEqual(ck.FUNCTION_FAILED, session.ask("C_DestroyObject", private))
        self.estate.ask("key", "unshare", *words, as_user=ALICE)
        self.refuses(ck.KEY_HANDLE_INVALID, session.run, "Sign", ECDSA, private, bytes(32))

    def test_failed_logins_lock_the_user(self):
        self.start()
        session = self.module.open()
        for _ in range(LOGINS_BEFORE_LOCK):
            self.refuses(ck.PIN_INCORRECT, session.login, "bob:wrong-one")
        self.refuses(ck.PIN_INCORRECT, session.login, BOB_PIN)
        session.login(ALICE_PIN)

    def test_unreachable_hsms_block_key_use_and_end_the_login(self):
        self.start()
        session = self.user()
        _, private = self.pair(session)
        hsms = [hsm["hsm-id"] for hsm in self.estate.lab_command("status").data["clusters"][0]["hsms"]]
        self.estate.lab_command("fault", "set", "--hsm-id", hsms[0], "--kind", "unreachable")
        # A token key can't be used while only one HSM is reachable.
        self.refuses(ck.FUNCTION_FAILED, session.run, "Sign", ECDSA, private, bytes(32))
        self.assertIn("at least 2 HSMs", self.log())
        self.estate.lab_command("fault", "set", "--hsm-id", hsms[1], "--kind", "unreachable")
        self.refuses(ck.DEVICE_ERROR, session.run, "Sign", ECDSA, private, bytes(32))
        for hsm in hsms:
            self.estate.lab_command("fault", "clear", "--hsm-id", hsm)
        # The login was lost when the last HSM became unreachable.
        self.refuses(ck.USER_NOT_LOGGED_IN, session.run, "Sign", ECDSA, private, bytes(32))
        # The calls must report the lost login, so that the application doesn't conclude that the key was deleted.
        self.refuses(ck.USER_NOT_LOGGED_IN, session.find, {})
        self.refuses(ck.USER_NOT_LOGGED_IN, session.get, private, ck.LABEL)
        self.refuses(ck.USER_NOT_LOGGED_IN, session.call, "C_DestroyObject", private)
        self.refuses(ck.USER_NOT_LOGGED_IN, session.call, "C_Logout")
        self.assertEqual([], session.find({}))
        session.login(ALICE_PIN)
        session.run("Sign", ECDSA, private, bytes(32))

    def idle(self, recipe, script):
        """Logs in, runs the shell script while the library is idle, and returns a function that signs."""
        self.module.ask("C_Finalize", None)
        self.start(recipe)
        session = self.user()
        _, private = self.pair(session)
        self.estate.shell(script)
        return lambda: session.run("Sign", ECDSA, private, bytes(32))

    def test_idle_login_survives_hsm_replacement(self):
        for recipe, script in (("hsm2m", "replace-hsms; replace-hsms"), ("hsm2m", "replace-hsms --broken"),
                               ("hsm1", "replace-hsms --migrate; replace-hsms")):
            with self.subTest(script):
                self.assertEqual(64, len(self.idle(recipe, script)()))

    def test_an_idle_login_ends_if_the_cluster_had_no_hsm(self):
        for script in "replace-hsms --delete-first; replace-hsms", "replace-hsms --all-broken":
            with self.subTest(script):
                sign = self.idle("hsm2m", script)
                self.refuses(ck.USER_NOT_LOGGED_IN, sign)
        # The earlier outage must not invalidate a new login.
        self.user()
        self.estate.shell("replace-hsms")
        self.assertEqual(64, len(sign()))

    def test_snapshot_load_ends_sessions_and_new_ones_work(self):
        self.start()
        session = self.user()
        public, private = self.pair(session)
        self.estate.lab_command("snapshot", "save", "saved")
        session.call("C_DestroyObject", private)
        self.estate.lab_command("snapshot", "load", "saved", "--replace")
        self.refuses(ck.SESSION_HANDLE_INVALID, session.find, {})
        # Until the application closes the old session, it might assume that new sessions are logged in. A search
        # therefore reports the lost login instead of finding nothing.
        new = self.module.open()
        self.refuses(ck.USER_NOT_LOGGED_IN, new.find, {})
        self.refuses(ck.SESSION_HANDLE_INVALID, session.call, "C_CloseSession")
        self.assertEqual([], new.find({}))
        user = self.user()
        restored, = user.find({ck.SIGN: True})
        signature = user.run("Sign", ECDSA, restored, bytes(32))
        # Load the snapshot again. This time, the first call after the load opens a new session.
        self.estate.lab_command("snapshot", "load", "saved", "--replace")
        self.assertEqual(ck.OK, self.user().verify(ECDSA, public, bytes(32), signature))

    @local_only("after destroy, snapshot load makes a local estate")
    def test_destroyed_estate_returns_device_error_until_restored(self):
        self.start()
        session = self.user()
        keys = self.pair(session)
        self.estate.lab_command("snapshot", "save", "saved")
        self.estate.lab_command("destroy", "--yes")
        self.refuses(ck.DEVICE_ERROR, session.find, {})
        self.refuses(ck.DEVICE_ERROR, self.module.open)
        self.estate.lab_command("snapshot", "load", "saved")
        self.assertCountEqual(keys, self.user().find({ck.LABEL: "pair"}))

    def test_snapshot_load_while_threads_sign(self):
        def sign(session):
            try:
                while not done.wait(0.001):
                    session.run("Sign", ECDSA, private, bytes(32))
                session.find({})
            except ck.Refused:
                codes.append(session.ask("C_Logout"))

        self.start()
        _, private = self.pair(self.user())
        self.estate.lab_command("snapshot", "save", "saved")
        done, codes = threading.Event(), []
        threads = [threading.Thread(target=sign, args=[self.module.open()]) for _ in range(4)]
        for thread in threads:
            thread.start()
        try:
            self.estate.lab_command("snapshot", "load", "saved", "--replace")
        finally:
            done.set()
            for thread in threads:
                thread.join()
        self.assertEqual([ck.SESSION_HANDLE_INVALID] * 4, codes)
        self.assertEqual(64, len(self.user().run("Sign", ECDSA, private, bytes(32))))

    def test_slow_hsm_delays_signing(self):
        self.start()
        session = self.user()
        _, private = self.pair(session)
        hsm = self.estate.lab_command("status").data["clusters"][0]["hsms"][0]["hsm-id"]
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "slow")
        for _ in range(2):
            begin = time.monotonic()
            session.run("Sign", ECDSA, private, bytes(32))
            self.assertGreaterEqual(time.monotonic() - begin, 1)

    def test_single_hsm_cluster_allows_only_session_keys(self):
        self.start("single")
        session = self.user()
        self.refuses(ck.FUNCTION_FAILED, session.generate, AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.TOKEN: True})
        session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16})

    # Tests with multiple processes and threads

    def test_forked_child_must_initialize_again(self):
        self.start()
        session = self.user()
        _, private = self.pair(session)
        session.run("Sign", ECDSA, private, bytes(32))
        child = os.fork()
        if child == 0:
            status = 1
            try:
                if session.ask("C_CloseSession") == ck.CRYPTOKI_NOT_INITIALIZED:
                    self.module.call("C_Initialize", None)
                    mine = self.user()
                    mine.run("Sign", ECDSA, mine.find({ck.SIGN: True})[0], bytes(32))
                    self.module.call("C_Finalize", None)
                    status = 0
            finally:
                os._exit(status)
        self.assertEqual(0, os.waitpid(child, 0)[1])
        session.run("Sign", ECDSA, private, bytes(32))

    def test_library_works_after_another_process_is_killed(self):
        self.start()
        child = os.fork()
        if child == 0:
            self.module.ask("C_Initialize", None)
            session = self.user()
            while True:
                session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.TOKEN: True})
        threading.Event().wait(0.3)
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)
        session = self.user()
        for key in session.find({})[:5]:
            self.assertEqual(b"\1", session.get(key, ck.TOKEN))
        self.pair(session)

    def test_threads(self):
        self.start()
        login = self.user()
        public, private = self.pair(login)
        failures = []

        def work():
            try:
                session = self.module.open()
                for _ in range(50):
                    signature = session.run("Sign", ECDSA, private, bytes(32))
                    if session.verify(ECDSA, public, bytes(32), signature) != ck.OK:
                        failures.append("a signature that does not verify")
                session.call("C_CloseSession")
            except ck.Refused as refusal:
                failures.append(str(refusal))

        threads = [threading.Thread(target=work) for _ in range(8)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual([], failures)

    def test_environment_variable_selects_the_configuration_file(self):
        self.start()
        self.module.call("C_Finalize", None)
        self.estate.run("configure-pkcs11", "--log-level", "debug", check=True)
        other = os.path.join(self.estate.client, "other.cfg")
        os.rename(os.path.join(self.estate.client, "etc", "cloudhsm-pkcs11.cfg"), other)
        os.environ["CLOUDHSM_CONFIG_FILENAME"] = other
        self.addCleanup(os.environ.pop, "CLOUDHSM_CONFIG_FILENAME")
        self.module.call("C_Initialize", None)
        self.user()


if __name__ == "__main__":
    unittest.main(verbosity=2)
