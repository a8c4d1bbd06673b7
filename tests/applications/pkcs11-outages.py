#!/usr/bin/env python3
"""Tests what a running PKCS #11 application notices when HSMs are deleted, become unreachable, and return."""

import os
import unittest

import cryptoki as ck
from lab import ALICE, PASSWORD, Lab

AES_KEY_GEN, AES_ECB = 0x1080, ck.Mechanism(0x1081)
KEY = {ck.VALUE_LEN: 32, ck.ENCRYPT: True}


class OutageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.module = ck.Module(os.environ["LOCALHSM_TEST_PKCS11"])

    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        cluster = self.estate.lab_command("status").data["clusters"][0]
        self.cluster, self.hsms = cluster["cluster-id"], [hsm["hsm-id"] for hsm in cluster["hsms"]]
        os.environ.update(LOCALHSM_HOME=self.estate.home, LOCALHSM_CLIENT=self.estate.client)
        self.addCleanup(self.module.ask, "C_Finalize", None)
        self.start()
        self.key = self.generate(token=True)

    def start(self):
        self.module.call("C_Initialize", None)
        self.session = self.module.open()
        self.session.login(f"alice:{PASSWORD}")

    def generate(self, token):
        return self.session.generate(AES_KEY_GEN, {**KEY, ck.TOKEN: token, ck.LABEL: "key"})

    def encrypt(self, key):
        try:
            self.session.run("Encrypt", AES_ECB, key, bytes(16))
        except ck.Refused as refusal:
            return refusal.code
        return ck.OK

    def disconnect(self, *hsms):
        for hsm in hsms:
            self.estate.lab_command("fault", "set", "--kind", "unreachable", "--hsm-id", hsm)

    def reconnect(self):
        self.estate.lab_command("fault", "clear")

    def delete(self, hsm):
        self.estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", self.cluster, "--hsm-id", hsm)

    def test_one_hsm_serves_only_the_keys_that_the_process_has_used(self):
        unused = self.generate(token=True)
        self.assertEqual(ck.OK, self.encrypt(self.key))
        self.delete(self.hsms[1])
        self.assertEqual([ck.OK, ck.FUNCTION_FAILED], [self.encrypt(self.key), self.encrypt(unused)])
        with self.assertRaises(ck.Refused):
            self.generate(token=True)
        self.module.call("C_Finalize", None)
        self.start()
        self.assertEqual([ck.FUNCTION_FAILED] * 2, [self.encrypt(key) for key in self.session.find({ck.LABEL: "key"})])

    def test_cloudhsm_cli_checks_a_key_at_every_use(self):
        self.estate.ask("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label", "public",
                        "--private-label", "signer", "--private-attributes", "sign=true", as_user=ALICE)
        sign = "crypto sign ecdsa --key-filter attr.label=signer --hash-function sha256 --data eA=="
        self.estate.write("session.sh", f"""
            rm -f commands answers; mkfifo commands answers
            cloudhsm-cli interactive <commands >answers & exec 3>commands 4<answers
            ask() {{ echo "$1" >&3; sed -u '/^}}/q' <&4 | grep error_code; }}
            ask 'login --username alice --role crypto-user --password {PASSWORD}'; ask '{sign}'
            localhsm cloudhsmv2 delete-hsm --cluster-id {self.cluster} --hsm-id {self.hsms[1]} >/dev/null
            ask '{sign}'""")
        self.assertEqual(["0,", "0,", "1,"], self.estate.run("bash", "session.sh").stdout.split()[1::2])

    def test_idle_application_loses_its_login_and_session_keys_in_an_outage(self):
        session_key = self.generate(token=False)
        self.disconnect(*self.hsms)
        self.reconnect()
        self.assertEqual(ck.USER_NOT_LOGGED_IN, self.encrypt(self.key))
        self.session.login(f"alice:{PASSWORD}")
        self.assertEqual([ck.OK, ck.KEY_HANDLE_INVALID], [self.encrypt(self.key), self.encrypt(session_key)])

    def test_deleting_the_only_reachable_hsm_is_an_outage(self):
        self.disconnect(self.hsms[0])
        self.delete(self.hsms[1])
        self.reconnect()
        self.assertEqual(ck.USER_NOT_LOGGED_IN, self.encrypt(self.key))

    def test_hsms_that_fail_in_turn_lose_only_the_session_keys(self):
        for is_idle in True, False:
            session_key = self.generate(token=False)
            for hsm in self.hsms:
                self.disconnect(hsm)
                if not is_idle:
                    self.assertEqual(ck.OK, self.encrypt(self.key))
                self.reconnect()
            self.assertEqual([ck.OK, ck.KEY_HANDLE_INVALID], [self.encrypt(self.key), self.encrypt(session_key)])

    def test_unreachable_hsm_receives_a_missing_key_only_after_it_returns(self):
        def coverage_after_an_hour():
            self.estate.lab_command("clock", "advance", "--by", "1h")
            self.reconnect()
            keys = self.estate.ask("key", "list", "--verbose", "--filter", "attr.label=late", as_user=ALICE)
            return keys["matched_keys"][0]["key-info"]["cluster-coverage"]

        self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
        self.disconnect(self.hsms[0])
        self.estate.ask("key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label", "late",
                        as_user=ALICE)
        self.assertEqual(["inconsistent", "full"], [coverage_after_an_hour(), coverage_after_an_hour()])


if __name__ == "__main__":
    unittest.main()
