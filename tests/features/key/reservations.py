#!/usr/bin/env python3
"""Tests session keys after 'localhsm set logs changes'.

With that setting, session keys aren't written to the audit log, and each login reserves key capacity in blocks.
"""

import re
import time
from concurrent.futures import ThreadPoolExecutor

import lab
from asker import Asker
from lab import LOGIN_ALICE, LOGIN_BOB, LabTest

BLOCK = 64
KEYS, ASYMMETRIC = 16666, 3333
FULL = {"error_code": 1, "data": "HSM limit reached"}
TOKEN = ("key", "generate-symmetric", "aes", "--label", "aes", "--key-length-bytes", "16")
AES = (*TOKEN, "--session")
PAIR = ("key", "generate-asymmetric-pair", "ec", "--public-label", "pair", "--private-label", "pair",
        "--curve", "secp256r1", "--session")


class ReservationsTest(LabTest):
    """Tests capacity reservations in a cluster that has one HSM."""

    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
        cluster = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]
        self.estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", cluster["ClusterId"], "--hsm-id",
                                cluster["Hsms"][-1]["HsmId"])
        self.set_logs("changes")

    def set_logs(self, value):
        self.estate.lab_command("set", "logs", value)

    def asker(self, login=LOGIN_ALICE):
        asker = Asker(self.estate)
        self.addCleanup(asker.__exit__)
        asker.data(*login.split())
        return asker

    def leave_room(self, room, asymmetric=ASYMMETRIC):
        """Leaves capacity for 'room' keys. Bob's login reserves the rest, which is faster than creating keys."""
        self.asker(LOGIN_BOB)
        self.estate.sql("UPDATE login SET keys = ?, asymmetric_keys = ? WHERE username = 'bob'", KEYS - room,
                        ASYMMETRIC - asymmetric)

    def reserved(self):
        return [keys for keys, in self.estate.sql("SELECT keys FROM login WHERE username = 'alice' ORDER BY id")]

    def logged(self):
        return self.estate.sql("SELECT count(*) FROM audit")[0][0]

    def make(self, asker, words=AES):
        return asker.data(*words)["key"]["key-reference"]

    def delete(self, asker, reference):
        asker.data("key", "delete", "--filter", f"key-reference={reference}")

    def fill(self, asker, words=AES):
        """Repeats the command until the HSM is full, and returns the number of successes."""
        count = 0
        while (answer := asker.answer(*words))["error_code"] == 0:
            count += 1
        self.assertEqual(answer, FULL)
        return count

    def race(self, askers):
        """Creates keys in all sessions concurrently until the HSM is full. Returns the count for each session."""
        with ThreadPoolExecutor(len(askers)) as pool:
            return list(pool.map(self.fill, askers))

    def test_ten_processes_at_the_limit(self):
        room = 200
        self.leave_room(room)
        idle, *busy = (self.asker() for _ in range(10))
        self.make(idle)
        unused = self.reserved()[0] - 1
        self.assertIn(unused, range(1, room // 16 + 1))
        made = 1 + sum(self.race(busy))
        # The busy sessions used up their reservations, so only the idle session's reservation is still unused.
        self.assertEqual((made, sum(self.reserved())), (room - unused, room))
        idle.process.kill()
        idle.end()
        self.assertEqual(self.fill_after_kill(busy[0], 1 + unused), 1 + unused)

    def fill_after_kill(self, asker, expected):
        """Retries fill() for up to 10 seconds, because a database server is slow to notice a killed client."""
        count = self.fill(asker)
        for _ in range(200):
            if count >= expected:
                break
            time.sleep(0.05)
            count += self.fill(asker)
        return count

    def test_key_limit_is_exact_with_full_logging(self):
        self.set_logs("full")
        self.leave_room(60)
        idle, *busy = (self.asker() for _ in range(10))
        self.make(idle)
        self.assertEqual(sum(self.race(busy)), 59)

    def test_asymmetric_keys_have_their_own_limit(self):
        self.leave_room(5000, asymmetric=100)
        secret, idle, busy = (self.asker() for _ in range(3))
        self.make(secret)
        idle.data(*PAIR)
        pairs = self.fill(busy, PAIR)
        self.assertIn(2 * pairs, range(98 - 100 // 16 - 1, 98))
        self.assertEqual(len(busy.selected("attr.token=false")), 2 * pairs)
        self.make(busy)
        idle.data("logout")
        self.assertEqual(pairs + self.fill(busy, PAIR), 50)

    def test_deleting_keys_releases_reserved_capacity(self):
        alice = self.asker()
        before = self.logged()
        keys = [self.make(alice) for _ in range(2 * BLOCK)]
        self.assertIn(self.reserved()[0], range(2 * BLOCK, 3 * BLOCK + 1))
        for key in keys:
            self.delete(alice, key)
        self.assertIn(self.reserved()[0], range(1, BLOCK + 1))
        self.assertEqual(self.logged(), before)
        self.assertRegex(self.estate.run("localhsm", "metrics", check=True).stdout,
                         re.compile("^# HELP HsmKeysSessionOccupied .*reserved", re.MULTILINE))

    def test_token_keys_can_use_capacity_reserved_by_the_same_login(self):
        self.leave_room(40)
        alice = self.asker()
        self.make(alice)
        self.assertGreater(self.reserved()[0], 1)
        self.assertEqual(self.fill(alice, TOKEN), 39)
        self.assertEqual((alice.answer(*AES), self.reserved()), (FULL, [1]))

    def test_a_session_key_becomes_a_token_key(self):
        alice, other = self.asker(), self.asker()
        key, before = self.make(alice), self.logged()
        alice.data("key", "set-attribute", "--filter", f"key-reference={key}", "--name", "token", "--value", "true")
        self.assertGreater(self.logged(), before)
        self.assertLess(int(key, 16), 1 << 32, "earlier PKCS #11 libraries would take it for a certificate")
        self.assertEqual(len({key, self.make(alice), self.make(other)}), 3)
        self.assertEqual(other.selected(f"key-reference={key}"), [key])
        self.delete(other, key)
        self.assertEqual(alice.selected(f"key-reference={key}"), [])

    def test_changing_the_log_setting_while_session_keys_exist(self):
        alice = self.asker()
        first = self.make(alice)
        self.set_logs("full")
        self.assertEqual((alice.selected("attr.token=false"), self.reserved()), ([first], [1]))
        before = self.logged()
        second = self.make(alice)
        self.delete(alice, first)
        self.assertEqual((self.logged(), self.reserved()), (before + 2, [1]))
        self.set_logs("changes")
        self.delete(alice, second)
        self.make(alice)
        self.assertEqual(self.logged(), before + 2)

    def test_terminated_login_cannot_create_keys(self):
        alice = self.asker()
        self.make(alice)
        self.estate.sql("DELETE FROM login")
        self.assertEqual(alice.answer(*AES)["error_code"], 1)


if __name__ == "__main__":
    lab.main()
