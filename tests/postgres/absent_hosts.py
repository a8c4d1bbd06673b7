"""Tests that a client host that is suspended, is disconnected, or has a wrong clock doesn't affect other hosts.

An unresponsive program can hold the database write lock for 10 seconds, and a waiting writer gives up after 30 seconds.
A successful write therefore shows that the unresponsive programs didn't each get the lock in turn.
"""

import json
import os
import signal
import threading
import time
import unittest

import clock
import lab
import network
import postgres
from cutter import NEW_KEY, Cutter, Link, commit_of
from hosts import LOST, Running, SharedTest, Team, keys_of, make_key, said, together
from lab import ADMIN, ALICE, LOGIN_ALICE, LOGIN_BOB, PASSWORD, LiveSession

IS_ISOLATED = network.isolate()
DELETE_BOB = ("user", "delete", "--username", "bob", "--role", "crypto-user")
QUEUED = 4
# This trigger blocks any transaction that writes a key while another session holds the advisory lock (1, 1).
GATE = """
CREATE FUNCTION {0}.gate() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0
    AS 'BEGIN PERFORM pg_advisory_xact_lock_shared(1, 1); RETURN NEW; END';
CREATE TRIGGER gate BEFORE INSERT ON {0}.key_version FOR EACH ROW EXECUTE FUNCTION {0}.gate()"""

# These triggers record the timeout and TCP settings of the database session that last changed an HSM or a key.
LIMITS = """
CREATE TABLE {0}.limits (name text, setting bigint);
CREATE FUNCTION {0}.note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    DELETE FROM limits;
    INSERT INTO limits SELECT name, CAST(setting AS bigint) FROM pg_settings WHERE name ~ '^tcp_|_timeout$';
    RETURN NULL;
END $$;
CREATE TRIGGER note AFTER INSERT ON {0}.key_version EXECUTE FUNCTION {0}.note();
CREATE TRIGGER note AFTER INSERT OR DELETE ON {0}.hsm EXECUTE FUNCTION {0}.note()"""


class UnresponsiveHostTest(SharedTest):
    server_options = {"address": network.SERVERS[0]} if IS_ISOLATED else {}

    def session(self, host, login=LOGIN_ALICE):
        session = self.keep(LiveSession(host))
        session.must(login)
        return session

    def wait_for_queue(self, team, count):
        postgres.wait_until(lambda: int(self.server.sql(
            "SELECT count(*) FROM pg_locks JOIN pg_stat_activity USING (pid)"
            f" WHERE NOT granted AND application_name = '{team.name}'")) >= count, "writers queue")

    def write_beside(self, what, host):
        start = time.monotonic()
        host.ask(*make_key("beside"), as_user=ALICE)
        print(f"{what} held the others up for {time.monotonic() - start:.1f} s", flush=True)

    def stop_in_a_change(self, what, sent):
        """Suspends a program as it commits a key, and checks that another host can still write.

        The server receives only the bytes that sent(request) returns for the commit request.
        """
        def hold(link, request):
            if is_holding.is_set() or not is_commit(request):
                link.forward(request)
                return
            os.kill(holder.process.pid, signal.SIGSTOP)
            link.server.sendall(sent(request))
            is_holding.set()

        team, is_holding, is_commit = Team(self.lab), threading.Event(), commit_of(NEW_KEY)
        other = team.share(self.server.url, self.snapshot)
        cutter = self.keep(Cutter(self.server))
        host = team.join(f"{cutter.url}&application_name={team.name}")
        holder, *queued = [self.session(host) for _ in range(1 + QUEUED)]
        cutter.decide = hold
        holder.write(" ".join(make_key("held")))
        self.assertTrue(is_holding.wait(postgres.PATIENCE))
        for number, session in enumerate(queued):
            session.write(" ".join(make_key(f"queued{number}")))
        self.wait_for_queue(team, QUEUED)
        for session in queued:
            os.kill(session.process.pid, signal.SIGSTOP)
        self.write_beside(what, other)
        cutter.decide = Link.forward
        return other, holder, queued

    def stopped(self):
        other, holder, queued = self.stop_in_a_change("a stopped host", lambda request: b"")
        made = ["beside"]
        for session, label in zip([holder, *queued], ["held"] + [f"queued{number}" for number in range(QUEUED)]):
            os.kill(session.process.pid, signal.SIGCONT)
            text = "".join(session.watch(""))
            made += [label] if '"error_code": 0' in text else []
            self.assertRegex(text, f'"error_code": 0|{LOST}|is busy')
        self.assertNotIn("held", made)
        self.assertEqual(keys_of(other), [(label, "full") for label in made])

    def stopped_while_it_sends(self):
        other, _, _ = self.stop_in_a_change("a host that stopped in a request",
                                            lambda request: request.data[:len(request.data) // 2])
        self.assertEqual(keys_of(other), [("beside", "full")])

    def cut_off(self):
        team, place = Team(self.lab), network.Host(1)
        other = team.share(self.server.url, self.snapshot)
        host = place.call(team.join, f"{self.server.tcp_url}?application_name={team.name}")
        bob, *writers = [place.call(self.session, host, login) for login in [LOGIN_BOB] + [LOGIN_ALICE] * QUEUED]
        self.assertIn("User is currently logged in", said(other.cli(*DELETE_BOB, as_user=ADMIN)))
        self.server.sql(GATE.format(team.schema))
        with Running(other, postgres.program("psql"), "--no-psqlrc", "--tuples-only", self.server.url) as gate:
            gate.ask("SELECT pg_advisory_lock(1, 1);")
            for number, session in enumerate(writers):
                session.write(" ".join(make_key(f"away{number}")))
            self.wait_for_queue(team, QUEUED)
            place.cut_off()
        self.write_beside("a host that is cut off", other)
        postgres.wait_until(lambda: other.cli(*DELETE_BOB, as_user=ADMIN).status == 0 or time.sleep(1),
                            "the login ends")
        place.reconnect()
        self.assertIn(LOST, "".join(bob.watch("key list")))
        for number, session in enumerate(writers):
            text = "".join(session.watch(""))
            is_there = (f"away{number}", "full") in keys_of(other)
            self.assertRegex(text, '"error_code": 0|might have been saved' if is_there
                             else f"{LOST}|might have been saved")
        self.assertIn("Incorrect authentication credentials", "".join(bob.watch(LOGIN_BOB)))
        bob.must(LOGIN_ALICE)

    def test_unresponsive_host_does_not_block_other_writers(self):
        together(self.stopped, self.stopped_while_it_sends, *([self.cut_off] if IS_ISOLATED else []))
        if not IS_ISOLATED:
            self.skipTest(f"no host was cut off: {network.NO_NAMESPACES}")

    def test_database_sessions_use_the_documented_timeouts(self):
        def limits_of(*words, env=None):
            host.run(*words, env=env, check=True)
            rows = self.server.sql(f"DELETE FROM {self.team.schema}.limits RETURNING *")
            return {name: int(setting) for name, setting in (row.split("|") for row in rows.splitlines())}

        def assert_brief(limits):
            """Checks that the timeouts total at most 15 seconds.

            The lock timeout counts because a waiting writer might wait once more before it notices its own deadline.
            """
            self.assertIn(limits["idle_in_transaction_session_timeout"], range(1, 15001 - limits["lock_timeout"]))
            self.assertGreater(limits["lock_timeout"], 0)

        host = self.team.share(self.server.tcp_url or self.server.url, self.snapshot)
        self.server.sql(LIMITS.format(self.team.schema))
        limits = limits_of("cloudhsm-cli", *make_key("key"), env=ALICE)
        assert_brief(limits)
        if IS_ISOLATED:
            probes = limits["tcp_keepalives_count"] * limits["tcp_keepalives_interval"]
            self.assertIn(limits["tcp_keepalives_idle"] + probes, range(1, 16))
            self.assertIn(limits["tcp_user_timeout"], range(1, 15001))
        assert_brief(limits_of("localhsm", "down", "--yes"))
        host.write("estate.json", json.dumps({"clusters": [{"name": "vault", "admin-password": PASSWORD}], "kms": {
            "key-stores": [{"name": "store", "cluster": "vault", "password": PASSWORD}]}}))
        self.assertEqual(limits_of("localhsm", "apply", "estate.json")["idle_in_transaction_session_timeout"], 300000)
        store, = host.lab_command("kms", "describe-custom-key-stores").answer["CustomKeyStores"]
        assert_brief(limits_of("localhsm", "kms", "create-key", "--origin", "AWS_CLOUDHSM", "--custom-key-store-id",
                               store["CustomKeyStoreId"]))

    @unittest.skipIf("LOCALHSM_TEST_SLOWNESS" in os.environ, "faketime cannot be loaded beside a sanitizer")
    def test_fast_host_clock_does_not_affect_dates_or_backups(self):
        def key_date(key):
            return other.lab_command("kms", "describe-key", "--key-id", key).answer["KeyMetadata"]["CreationDate"]

        def make(env):
            return host.lab_command("kms", "create-key", env=env).answer["KeyMetadata"]["KeyId"]

        other = self.team.share(self.server.url, self.snapshot)
        host = self.team.join()
        clock.set_clock(host.path("clock"), 7200)
        fast = clock.clock_of(host.path("clock"))
        before = make({})
        date = key_date(before)
        host.ask(*make_key("key"), as_user=ALICE, env=fast)
        during = make(fast)
        after = make({})
        self.assertEqual(key_date(before), date)
        self.assertEqual(sorted([before, during, after], key=key_date), [before, during, after])
        self.assertEqual(other.lab_command("cloudhsmv2", "describe-backups").answer,
                         host.lab_command("cloudhsmv2", "describe-backups", env=fast).answer)


if __name__ == "__main__":
    lab.main()
