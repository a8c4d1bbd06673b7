#!/usr/bin/env python3
"""Tests that 'localhsm set logs changes' doesn't affect the results of PKCS #11 calls.

The same random sequence of calls and injected faults runs with each log setting, and the results must match. On
PostgreSQL, the results must also match those on SQLite.
"""

import contextlib
import os
import pathlib
import random
import unittest
from unittest import mock

import cryptoki as ck
import sharing
from asker import Asker
from cryptoki import Mechanism
from lab import LOGIN_BOB, SEED, Lab
from pkcs11_case import AES_GEN, AES_KEY, CMAC, EC_GEN, ECB, P256, PIN, USES, ZERO_PAD

STEPS = int(os.environ.get("LOCALHSM_TEST_STEPS") or 300)
HSM_KEYS = 16666
FAULTS = (["unreachable"], ["unreachable"], ["lost-write"], ["refuses", "--requests", "2"],
          ["throttled", "--requests", "4"], ["lost-answer", "--requests", "1"])


class Program:
    """A PKCS #11 application whose calls are determined by a random seed.

    Results identify keys by label, because handles differ from run to run.
    """

    def __init__(self, estate, seed):
        self.estate, self.random = estate, random.Random(seed)
        self.hsms = [hsm["hsm-id"] for hsm in estate.lab_command("status").data["clusters"][0]["hsms"]]
        self.keys, self.made = [], 0
        self.module = ck.Module(os.environ["LOCALHSM_TEST_PKCS11"])
        os.environ.update(LOCALHSM_HOME=estate.home, LOCALHSM_CLIENT=estate.client)
        self.module.call("C_Initialize", None)
        self.sessions = [self.module.open() for _ in range(3)]
        self.sessions[0].login(PIN)

    def close(self):
        self.module.call("C_Finalize", None)

    def session(self):
        return self.random.choice(self.sessions)

    def key(self):
        """Returns the handle of a recently created key. The key might have been destroyed."""
        return self.random.choice(self.keys[-12:] or [0])

    def template(self):
        self.made += 1
        return {ck.LABEL: f"key-{self.made}", ck.TOKEN: self.random.random() < 0.1}

    def generate(self):
        self.keys.append(self.session().generate(AES_GEN, {ck.VALUE_LEN: 32, **USES, **self.template()}))

    def generate_many(self):
        for _ in range(10):
            self.generate()

    def generate_pair(self):
        _, private = self.session().generate_pair(EC_GEN, {ck.EC_PARAMS: P256, **self.template()}, self.template())
        self.keys.append(private)

    def wrap(self):
        self.session().wrap(Mechanism(ZERO_PAD), self.key(), self.key())

    def unwrap(self):
        session, key = self.session(), self.key()
        wrapped = session.wrap(Mechanism(ZERO_PAD), key, key)
        self.keys.append(session.unwrap(Mechanism(ZERO_PAD), key, wrapped, {**AES_KEY, **USES, **self.template()}))

    def use(self):
        operation, mechanism = self.random.choice([("Encrypt", ECB), ("Sign", CMAC)])
        return len(self.session().run(operation, Mechanism(mechanism), self.key(), bytes(16)))

    def destroy(self):
        self.session().call("C_DestroyObject", self.key())

    def find(self):
        session = self.module.open()
        try:
            return sorted(session.get(key, ck.LABEL) for key in session.find({ck.TOKEN: False}))
        finally:
            session.call("C_CloseSession")

    def reopen(self):
        self.sessions.append(self.module.open())
        self.sessions.pop(0).call("C_CloseSession")

    def log_in(self):
        self.session().login(PIN)

    def fault(self):
        kind, *options = self.random.choice(FAULTS)
        self.clear()
        self.estate.lab_command("fault", "set", "--kind", kind, *options, "--hsm-id", self.random.choice(self.hsms))

    def clear(self):
        self.estate.lab_command("fault", "clear")

    def answers(self):
        weights = {self.generate: 20, self.generate_many: 4, self.generate_pair: 8, self.wrap: 25, self.unwrap: 8,
                   self.use: 8, self.destroy: 10, self.find: 2, self.reopen: 2, self.log_in: 3,
                   self.fault: 2, self.clear: 3}
        for step in self.random.choices(list(weights), list(weights.values()), k=STEPS):
            try:
                yield step.__name__, step()
            except ck.Refused as refused:
                yield step.__name__, str(refused)


class LogsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab, cls.local_lab = Lab(), Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.addClassCleanup(cls.local_lab.close)

    @staticmethod
    def answers(estate, logs, seed, room):
        """Runs the random application, and returns the result of each step.

        If 'room' is set, an idle login by the user bob fills each HSM until only that many more keys fit.
        """
        estate.lab_command("set", "logs", logs)
        estate.run("configure-pkcs11", "--disable-key-availability-check", check=True)
        with Asker(estate) as bob:
            if room:
                bob.data(*LOGIN_BOB.split())
                estate.sql("UPDATE login SET keys = ? WHERE username = 'bob'", HSM_KEYS - room)
            with contextlib.closing(Program(estate, seed)) as program:
                return list(program.answers())

    def compare(self, seed, room=None):
        runs = {f"logs {logs}": self.answers(self.lab.estate("hsm2m"), logs, seed, room)
                for logs in ("full", "changes")}
        if sharing.DATABASE:
            with mock.patch.object(sharing, "DATABASE", None):
                runs["SQLite"] = self.answers(self.local_lab.estate("hsm2m"), "full", seed, room)
        expected = runs.pop("logs full")
        for name, answers in runs.items():
            for step, (wanted, got) in enumerate(zip(expected, answers)):
                self.assertEqual(wanted, got, f"step {step} of seed {seed}, with {name}")
        self.assertEqual({True, False}, {answer is None for name, answer in expected if name == "wrap"},
                         "some wraps must work, and some fail")

    def test_log_setting_does_not_change_results_with_faults(self):
        self.compare(SEED)

    def test_log_setting_does_not_change_results_on_full_hsms(self):
        self.compare(SEED + 1, room=40)

    def test_new_session_keys_use_the_first_hsm_after_it_recovers(self):
        for logs in ("full", "changes"):
            estate = self.lab.estate("hsm2m")
            estate.lab_command("set", "logs", logs)
            with self.subTest(logs), contextlib.closing(Program(estate, SEED)) as program:
                session, aes = program.sessions[0], {ck.VALUE_LEN: 32, **USES}
                estate.lab_command("fault", "set", "--kind", "unreachable", "--hsm-id", program.hsms[0])
                older = session.generate(AES_GEN, aes)
                program.clear()
                newer = session.generate(AES_GEN, aes)
                _, private = session.generate_pair(EC_GEN, {ck.EC_PARAMS: P256}, {})
                session.wrap(Mechanism(ZERO_PAD), newer, private)
                self.assertRaises(ck.Refused, session.wrap, Mechanism(ZERO_PAD), older, newer)
                log = "".join(path.read_text() for path in pathlib.Path(estate.client, "run").glob("*pkcs11.log*"))
                self.assertIn("One session key is on {}, and the other on {}.".format(*program.hsms), log)
                self.assertNotIn("key share", log)


if __name__ == "__main__":
    unittest.main()
