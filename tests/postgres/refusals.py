"""Tests that a host that can't use its shared database fails quickly, with an error that says what to do."""

import contextlib
import functools
import os
import shutil
import socket
import subprocess
import tempfile
import unittest

import lab
import network
import postgres
from hosts import Application, Endpoint, SharedTest, keys_of, make_key, said, together
from lab import ALICE, LOGIN_ALICE, LiveSession

IS_ISOLATED = network.isolate()
# Debian installs PgBouncer in this directory, which is normally only on root's PATH.
SERVER_PROGRAMS = "/usr/sbin"
CROWDED_JOINS = 20
SECRET = "s3cr3t-of-the-role"
CONNECT = "Cannot connect to the database .*{}.*Check that the server is running"
REPLACED = "was removed or replaced while it was open"
NO_ESTATE = "has no estate '{}' that this role may use. .*destroyed"


class RefusalTest(SharedTest):
    def refuses(self, pattern, result):
        self.assertEqual(result.status, 1, str(result))
        self.assertRegex(said(result), pattern)
        self.assertNotIn(SECRET, said(result))

    def refuses_address(self, pattern, url):
        """Checks that 'localhsm share' and 'localhsm join' both reject the URL and leave no files behind."""
        local, new = self.team.host(self.snapshot), self.team.host()
        words = ["share", "--database", url, "--invitation", "team.json"]
        for result in together(lambda: local.run("localhsm", *words),
                               lambda: new.run("localhsm", "join", self.team.invitation, "--database", url)):
            self.refuses(pattern, result)
        self.assertEqual(keys_of(local), [])
        self.assertTrue(os.path.exists(local.database()))
        self.assertEqual(os.listdir(local.work), [])
        self.assertEqual(os.listdir(new.home) if os.path.exists(new.home) else [], [])

    def url_of(self, role, database=postgres.DATABASE):
        return f"postgresql://{role}@/{database}?host={self.server.dir}"

    def setUp(self):
        super().setUp()
        self.host = self.team.share(self.server.url, self.snapshot)


class AddressTest(RefusalTest):
    def test_malformed_url(self):
        for url in (f"postgresql://team:{SECRET}@[::1/lab", f"postgresql://team:{SECRET}%zz@/lab",
                    f"postgresql://team:{SECRET}@/lab?colour=red", f"mysql://team:{SECRET}@/lab",
                    f"host=/nonexistent password={SECRET} lab"):
            with self.subTest(url):
                self.refuses_address("The database URL .* Use the format postgresql://", url)

    def test_no_server(self):
        self.refuses_address(CONNECT.format("No such file"), f"postgresql://team:{SECRET}@/lab?host=/nonexistent")

    @unittest.skipUnless(IS_ISOLATED, network.NO_NAMESPACES)
    def test_connection_refused(self):
        self.refuses_address(CONNECT.format("Connection refused"), f"postgresql://team:{SECRET}@127.0.0.1:5499/lab")

    def test_unresponsive_server_times_out(self):
        folder = self.keep(tempfile.TemporaryDirectory())
        self.keep(socket.create_server(os.path.join(folder, ".s.PGSQL.5432"), family=socket.AF_UNIX))
        self.refuses_address(CONNECT.format("timeout"), f"postgresql://team:{SECRET}@/lab?host={folder}")

    def test_wrong_password(self):
        self.server.sql("CREATE ROLE guarded LOGIN PASSWORD 'another'")
        self.server.set_access("local all guarded scram-sha-256", "local all all trust")
        self.server.stop()
        self.server.start()
        self.refuses_address(CONNECT.format("password authentication failed"), self.url_of(f"guarded:{SECRET}"))

    def test_no_such_database(self):
        self.refuses_address(CONNECT.format("absent.* does not exist"), self.url_of(postgres.USER, "absent"))

    def test_too_many_connections(self):
        full = "has too many connections. Each running program uses one"
        self.server.sql(f"CREATE ROLE limited LOGIN CONNECTION LIMIT 0 IN ROLE {postgres.USER}")
        self.refuses_address(full, self.url_of("limited"))
        with postgres.Server({"max_connections": 2, "superuser_reserved_connections": 0}) as small:
            host = self.team.host(self.snapshot)
            host.lab_command("share", "--database", small.url, "--invitation", "team.json")
            with LiveSession(host) as first, LiveSession(host) as second:
                for session in (first, second):
                    session.must(LOGIN_ALICE)
                self.refuses(full, host.cli("user", "list"))

    def test_role_without_privileges(self):
        self.server.sql("CREATE ROLE guest LOGIN")
        url, local = self.url_of("guest"), self.team.host(self.snapshot)
        self.refuses("rejected a request: permission denied for database.* Check the role.s privileges",
                     local.run("localhsm", "share", "--database", url, "--invitation", "team.json"))
        self.assertTrue(os.path.exists(local.database()))
        self.refuses(NO_ESTATE.format(self.team.name),
                     self.team.host().run("localhsm", "join", self.team.invitation, "--database", url))
        self.server.sql(f"GRANT USAGE ON SCHEMA {self.team.schema} TO guest;"
                        f"GRANT SELECT ON ALL TABLES IN SCHEMA {self.team.schema} TO guest")
        reader = self.team.join(url)
        self.refuses("rejected a request: permission denied.* Nothing was changed",
                     reader.cli(*make_key("key"), as_user=ALICE))
        self.assertEqual(keys_of(self.host), [])

    def test_libpq_is_loaded_only_for_a_shared_estate(self):
        for host, is_loaded in ((self.team.host(self.snapshot), False), (self.host, True)):
            with LiveSession(host) as session, Application(host) as application:
                session.must(LOGIN_ALICE)
                self.assertEqual(application.ask("make key"), "made")
                for process in (session.process, application.process):
                    with open(f"/proc/{process.pid}/maps", encoding="utf-8") as maps:
                        self.assertEqual("/libpq." in maps.read(), is_loaded)

    def test_no_libpq(self):
        """Replaces libpq with an empty file, and then with a library that is missing the required functions."""
        needs = "needs PostgreSQL's client library, version 14 or newer: .* Install it"
        env, local = {"LD_LIBRARY_PATH": self.host.work}, self.team.host(self.snapshot)
        self.host.write("libpq.so.5", "")
        self.refuses(needs, self.host.cli("user", "list", env=env))
        self.refuses(needs, local.run("localhsm", *self.team.share_words(self.server.url), env=env))
        local.ask("user", "list", env=env)
        shutil.copy(os.environ["LOCALHSM_TEST_PKCS11"], self.host.path("libpq.so.5"))
        self.refuses(needs, self.host.cli("user", "list", env=env))

    @contextlib.contextmanager
    def pooler(self, mode, more=""):
        """Starts PgBouncer in the given pool mode, and yields its connection URL."""
        with tempfile.TemporaryDirectory(prefix="pool") as folder:
            with open(os.path.join(folder, "pgbouncer.ini"), "w", encoding="utf-8") as file:
                file.write(f"[databases]\n{postgres.DATABASE} = host={self.server.dir} user={postgres.USER}\n"
                           f"[pgbouncer]\nunix_socket_dir = {folder}\nlisten_port = 5432\nauth_type = any\n"
                           f"pool_mode = {mode}\n{more}")
            program = shutil.which("pgbouncer", path=os.pathsep.join([*os.get_exec_path(), SERVER_PROGRAMS]))
            with subprocess.Popen([*postgres.give_away(folder), program, "--quiet", file.name]) as process:
                try:
                    postgres.wait_until(lambda: os.path.exists(os.path.join(folder, ".s.PGSQL.5432")), "it listens")
                    yield f"postgresql://{postgres.USER}@/{postgres.DATABASE}?host={folder}"
                finally:
                    process.kill()

    def test_transaction_pooling_is_rejected(self):
        with self.pooler("transaction") as url:
            for _ in range(2):
                self.refuses_address("through a pooler in transaction mode.* set pool_mode = session", url)
            self.assertEqual(self.server.sql("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"), "0")

    def test_transaction_pooling_is_rejected_with_concurrent_clients(self):
        """Transaction pooling must also be detected when concurrent clients affect which backend is assigned."""
        with self.pooler("transaction") as url:
            hosts = [self.team.host() for _ in range(3)]
            for _ in range(CROWDED_JOINS):
                for result in together(*(functools.partial(host.run, "localhsm", "join", self.team.invitation,
                                                           "--database", url) for host in hosts)):
                    self.refuses("through a pooler in transaction mode", result)

    def test_running_endpoint_recovers_when_the_pooler_returns_to_session_mode(self):
        with self.pooler("session", f"admin_users = {postgres.USER}\n") as url:
            def set_mode(mode):
                postgres.psql(url.replace(f"/{postgres.DATABASE}?", "/pgbouncer?"), f"SET pool_mode = '{mode}';")

            endpoint = self.keep(Endpoint(self.team.join(url)))
            self.assertEqual(endpoint.kms("CreateKey")[0], 200)
            set_mode("transaction")
            endpoint.kms("CreateKey")
            # Another client takes over the server session that the endpoint had.
            with subprocess.Popen(postgres.psql_command(url), env=postgres.environment(), text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE) as other:
                print("BEGIN; SELECT 1;", file=other.stdin, flush=True)
                self.assertEqual(other.stdout.readline(), "1\n")
                set_mode("session")
                endpoint.kms("CreateKey")
                status, response = endpoint.kms("CreateKey")
            self.assertEqual(status, 200, response)

    def test_read_only_server_does_not_cause_advice_that_the_url_already_follows(self):
        read_only = f"{self.server.url}&options=-cdefault_transaction_read_only%3Don&target_session_attrs="
        for target, is_advised in ("read-write", False), ("any", True):
            with self.subTest(target):
                result = self.team.host().run("localhsm", "join", self.team.invitation, "--database",
                                              read_only + target)
                self.refuses("A read-only server might be missing", result)
                self.assertEqual("target_session_attrs" in said(result), is_advised)

    def test_exhausted_connection_pool_is_reported(self):
        for more, cause in (("default_pool_size = 1\nquery_wait_timeout = 1\n",
                             "query_wait_timeout.*pool is full.*default_pool_size"),
                            ("max_client_conn = 1\n", "too many connections")):
            with self.subTest(more), self.pooler("session", more) as url:
                host = self.team.join()
                with open(os.path.join(host.home, "estate.shared"), "r+", encoding="utf-8") as file:
                    text = file.read().replace(self.server.dir, url.partition("host=")[2])
                    file.seek(0)
                    file.write(text)
                    file.truncate()
                with LiveSession(host) as session:
                    session.must(LOGIN_ALICE)
                    self.refuses(cause, host.cli("user", "list"))
                    self.assertIn("too many connections", said(host.run("localhsm", "doctor")))

    def test_unanswered_first_request_is_a_connection_failure(self):
        """A pooler that keeps its client waiting is indistinguishable from a network failure."""
        with self.pooler("session", "default_pool_size = 1\n") as url:
            host = self.team.join(url)
            with LiveSession(host) as session:
                session.must(LOGIN_ALICE)
                self.refuses(CONNECT.format("didn't respond.*network.*default_pool_size"), host.cli("user", "list"))

    def test_session_pooling_works(self):
        with self.pooler("session") as url:
            host = self.team.join(url)
            with LiveSession(host) as session:
                session.must(LOGIN_ALICE)
                for label in "ab":
                    host.ask(*make_key(label), as_user=ALICE)
                self.assertEqual(session.must("key list")["total_key_count"], 2)


class EstateTest(RefusalTest):
    """Tests running programs while their shared database is upgraded, destroyed, or replaced."""

    def setUp(self):
        super().setUp()
        self.other = self.team.join()
        self.session = self.keep(LiveSession(self.other))
        self.application = self.keep(Application(self.other))
        self.endpoint = self.keep(Endpoint(self.other))
        self.session.must(LOGIN_ALICE)
        self.assertEqual(self.application.ask("make before"), "made")
        self.assertEqual(self.endpoint.kms("CreateKey")[0], 200)

    def all_refuse(self, pattern, running=None):
        self.refuses(pattern, self.other.cli("user", "list"))
        self.assertRegex("".join(self.session.watch(" ".join(make_key("refused")))), running or pattern)
        self.assertRegex(self.application.ask("count before"), "^refused")
        status, answer = self.endpoint.kms("ListKeys")
        self.assertEqual(status, 500)
        self.assertRegex(str(answer), running or pattern)

    def all_work(self, keys):
        """Checks that all programs work again. The PKCS #11 application might fail once before it logs in again."""
        self.application.ask("count before")
        self.assertEqual(self.application.ask("count before"), str(keys))
        self.assertEqual(len(self.endpoint.kms("ListKeys")[1]["Keys"]), keys)
        self.assertEqual(len(keys_of(self.other)), keys)

    def add_to_version(self, step):
        return int(self.server.sql(f"UPDATE {self.team.schema}.head SET version = version + {step} RETURNING version"))

    def test_newer_schema_is_rejected(self):
        version = self.add_to_version(1)
        newer = f"has schema version {version}, but this version of localhsm uses schema version {version - 1}. .*newer"
        self.all_refuse(newer)
        self.refuses(newer, self.host.run("localhsm", "upgrade"))
        self.add_to_version(-1)
        self.all_work(1)

    def test_older_schema_is_rejected_until_upgraded(self):
        """An old database schema must stay unchanged until someone runs 'localhsm upgrade'."""
        self.server.sql(f"UPDATE {self.team.schema}.head SET version = 9")
        self.all_refuse("has schema version 9, but this version of localhsm uses schema version .* 'localhsm upgrade'")
        self.assertEqual(self.add_to_version(0), 9)
        self.host.lab_command("upgrade")
        self.assertGreater(self.add_to_version(0), 9)
        self.all_work(1)

    def test_programs_fail_after_the_estate_is_destroyed(self):
        self.host.lab_command("destroy", "--yes", "--name", self.team.name)
        gone = NO_ESTATE.format(self.team.name)
        self.all_refuse(gone, f"{gone}|{REPLACED}")
        self.other.lab_command("leave", "--yes")

    def test_programs_reject_a_recreated_estate_with_another_key(self):
        self.host.lab_command("destroy", "--yes", "--name", self.team.name)
        os.remove(self.team.invitation)
        new = self.team.share(self.server.url)
        self.all_refuse("key", f"key|{REPLACED}")
        self.assertEqual(new.lab_command("kms", "list-keys").answer["Keys"], [])

    def test_programs_recover_after_a_snapshot_replaces_the_estate(self):
        self.host.lab_command("snapshot", "load", "--replace", self.snapshot)
        self.assertIn(REPLACED, "".join(self.session.watch(" ".join(make_key("refused")))))
        self.all_work(0)


if __name__ == "__main__":
    lab.main()
