#!/usr/bin/env python3
"""Limits the number of database round trips for common operations, because they dominate latency on a network."""

import unittest

import lab
import pg_trace
import postgres
import sanitizers


class RoundTripsTest(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.server = server = cls.keep(postgres.Server({"autovacuum": "off"}))
        proxy = cls.keep(pg_trace.Proxy(server))
        first = cls.lab.estate("hsm2m")
        first.lab_command("share", "--database", server.url, "--invitation", "team.json")
        host = pg_trace.join(first.path("team.json"), cls.lab, "counted", proxy.url)
        cls.counter = pg_trace.Counter(proxy, host, first)

    @classmethod
    def keep(cls, manager):
        kept = manager.__enter__()
        cls.addClassCleanup(manager.__exit__)
        return kept

    def assertAtMost(self, trips, most):
        listed = "".join(f"\n{number}: " + "\n    ".join(trip) for number, trip in enumerate(trips, 1))
        self.assertIn(len(trips), range(1, most + 1), listed)

    def test_crypto_sign(self):
        self.assertAtMost(self.counter.command(pg_trace.SIGN), 25)

    def test_signing_with_an_open_key(self):
        self.assertAtMost(self.counter.signing(), 1)

    def test_signing_while_others_log_in(self):
        self.assertAtMost(self.counter.signing(self.counter.log_in_elsewhere), 1)

    def test_session_keys_need_no_extra_queries_if_not_logged(self):
        def requests(trips):
            """Returns the distinct requests, ignoring the periodic query for the database's settings."""
            return {tuple(text for text in trip if "pg_db_role_setting" not in text) for trip in trips}

        counter, application = self.counter, self.counter.application
        counter.other.lab_command("set", "logs", "changes")
        self.addCleanup(counter.other.lab_command, "set", "logs", "full")
        signing = counter.signing()[0]
        for way, make in application.session_key_ways().items():
            def once(make=make):
                application.destroy(make())

            once()
            # Choose the run with the fewest distinct requests. A run that refills a cache can have the fewest round
            # trips, if the other runs poll the 'head' table more often.
            trips = counter.proxy.of(once, counter.log_in_elsewhere, lambda trips: (len(requests(trips)), len(trips)))
            with self.subTest(way):
                self.assertEqual(requests(trips), requests([signing]))
                # Expect one round trip per call. Key pairs and sanitizer builds are exempt, because a call that
                # computes for a millisecond reads the 'head' table again.
                if way != "pair" and not sanitizers.RUNTIME:
                    self.assertAtMost(trips, 2)

    def test_kms_encrypt(self):
        self.assertAtMost(self.counter.encrypting(), 3)

    @unittest.skipIf(sanitizers.IS_TSAN, "ThreadSanitizer turns vfork into fork, which waits for the library's call")
    def test_write_lock_is_held_briefly_while_others_create_keys(self):
        trips = self.counter.making_key()
        self.assertTrue(any("INSERT INTO key " in statement for trip in trips for statement in trip), trips)
        self.assertAtMost(trips, 6)

    def test_analyze_runs_when_a_large_estate_is_shared(self):
        """'localhsm share' must create planner statistics, or each query of 'key list' would scan all keys."""
        estate = self.lab.estate("nonfips")
        estate.session(lab.LOGIN_ALICE, *[" ".join(pg_trace.GENERATE)] * 500, check=True)
        estate.lab_command("share", "--database", self.server.url, "--invitation", "team.json", "--name", "large")
        self.assertEqual(self.server.sql("SELECT n_distinct FROM pg_stats WHERE schemaname = 'localhsm_large'"
                                         " AND tablename = 'key' AND attname = 'partition'"), "2")


if __name__ == "__main__":
    lab.main()
