"""Tests shared databases with unusual libpq environment variables, server settings, roles, and encodings."""

import fcntl
import os
import pathlib
import socket
import struct
import subprocess
import sys
import tempfile
import threading

import lab
import postgres
import sanitizers
from hosts import Endpoint, SharedTest, Team, keys_of, make_key, said, together
from lab import ADMIN, ALICE, LOGIN_ALICE, LiveSession

SECRET = "it's a \\ s3cr3t"
# This script imitates a web server. It loads the library, forks, and removes the libpq variables in the worker.
WORKER = """
import ctypes, os, sys
library = ctypes.CDLL(sys.argv[1])
if os.fork() != 0:
    sys.exit(os.waitstatus_to_exitcode(os.wait()[1]))
for name in [name for name in os.environ if name.startswith("PG") or name == "HOME"]:
    del os.environ[name]
count = ctypes.c_ulong()
print(library.C_Initialize(None), library.C_GetSlotList(1, None, ctypes.byref(count)), count.value)
"""


class EnvironmentTest(SharedTest):
    """The role 'lab' owns the database 'lab', and 'ann' and 'bob' are members. Only 'guarded' needs a password."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.server.set_access("local all guarded scram-sha-256", "local all all trust")
        cls.server.stop()
        cls.server.start()
        cls.server.sql(f"""CREATE ROLE lab LOGIN; CREATE DATABASE lab OWNER lab; CREATE ROLE guest LOGIN;
                           CREATE ROLE ann LOGIN IN ROLE lab; CREATE ROLE bob LOGIN IN ROLE lab;
                           SET password_encryption = 'scram-sha-256';
                           CREATE ROLE guarded LOGIN IN ROLE lab PASSWORD $${SECRET}$$""")

    def address(self, user="lab", database="lab"):
        return f"host={self.server.dir} dbname={database} user={user}"

    def sql(self, text, database="lab"):
        return postgres.psql(self.address(postgres.USER, database), text)

    def findings(self, host, env=None):
        result = host.run("localhsm", "doctor", env=env)
        self.assertNotIn("s3cr3t", said(result))
        return "\n".join(f"{check['result']}: {check['message']}" for check in result.data["checks"]
                         if check["check"].startswith("database-"))

    def exercise(self, host):
        host.ask(*make_key("käy"), as_user=ALICE)
        host.lab_command("snapshot", "save", "copy.snapshot")
        host.lab_command("snapshot", "load", "copy.snapshot", "--replace")
        self.assertEqual(keys_of(host, "--filter", "attr.label=käy"), [("käy", "full")])

    def refuses(self, text, result):
        self.assertEqual(result.status, 1, str(result))
        self.assertIn(text, said(result))

    # Tests for libpq environment variables

    def test_libpq_variables_meant_for_the_application_are_ignored(self):
        host = self.team.share(f"host={self.server.dir} user=lab", self.snapshot)
        host.write("services", f"[app]\nhost={host.work}\nport=1\ndbname=app\noptions=-crole=app\nkeepalives=0\n")
        for env in ({"PGPORT": "1"}, {"PGHOSTADDR": "no-address"}, {"PGDATABASE": "postgres"},
                    {"PGOPTIONS": "-c default_transaction_read_only=on"}, {"PGTARGETSESSIONATTRS": "standby"},
                    {"PGSERVICE": "app", "PGSERVICEFILE": host.path("services")}):
            with self.subTest(env):
                host.ask("key", "list", as_user=ALICE, env=env)
                self.assertIn(f"when it connects to the database: {min(env)}",
                              self.findings(host, env))
                other = self.team.host()
                joined = other.run("localhsm", "join", self.team.invitation, env=env)
                self.assertEqual(joined.status, 0, str(joined))
                other.ask("key", "list", as_user=ALICE)

    def test_share_saves_connection_settings_from_libpq_variables(self):
        host = self.team.host(self.snapshot)
        self.assertEqual(host.run("localhsm", *self.team.share_words(f"host={self.server.dir}"),
                                  env={"PGUSER": "ann", "PGDATABASE": "lab"}).status, 0)
        host.ask("user", "list")
        host.ask("user", "list", env={"PGUSER": "app", "PGDATABASE": "app"})
        # Remove the saved connection settings, to simulate a file that an earlier release wrote.
        file = pathlib.Path(host.home, "estate.shared")
        file.write_text(file.read_text().partition("\0")[0])
        env = {"PGUSER": "bob", "PGDATABASE": "lab"}
        host.ask("user", "list", env=env)
        self.assertIn("warning: The database connection depends on environment variables (PGUSER, PGDATABASE",
                      self.findings(host, env))

    def test_forked_worker_connects_after_clearing_libpq_variables(self):
        self.team.share(self.address(), self.snapshot)
        host = self.team.host()
        host.write(".pgpass", "*:*:*:guarded:" + SECRET.replace("\\", "\\\\") + "\n")
        os.chmod(host.path(".pgpass"), 0o600)
        host.write("services", "[hsm]\n" + self.address("guarded").replace(" ", "\n") + f"\npassword={SECRET}\n")
        for address, env in ((self.address("guarded"), {"PGPASSWORD": SECRET}),
                             (self.address("guarded"), {"PGPASSFILE": host.path(".pgpass")}),
                             (self.address("guarded"), {"HOME": host.work, "PGPASSWORD": "of-the-application"}),
                             ("service=hsm", {"PGSERVICEFILE": host.path("services")})):
            with self.subTest(env):
                joined = host.run("localhsm", "join", self.team.invitation, "--database", address, env=env)
                self.assertEqual(joined.status, 0, str(joined))
                self.assertEqual("comes from PGPASSWORD" in self.findings(host, env), "PGPASSWORD" in env)
                worker = subprocess.run([sys.executable, "-c", WORKER, os.environ["LOCALHSM_TEST_PKCS11"]],
                                        env=host.environment(env, sanitizers.for_host(detect_leaks=0)), check=True,
                                        capture_output=True, text=True)
                self.assertEqual(worker.stdout, "0 0 1\n", worker.stderr)

    def test_user_connection_settings_override_localhsm_defaults(self):
        self.team.share(self.address(), self.snapshot)
        host = self.team.join(self.address("bob"))
        self.sql("ALTER ROLE bob SET default_transaction_read_only = on")
        self.addCleanup(self.sql, "ALTER ROLE bob RESET ALL")
        self.refuses("session is read-only", host.cli("user", "list"))
        # With this variable, libpq accepts the read-only server, so localhsm itself must reject it.
        self.refuses(": the server is read-only", host.cli("user", "list", env={"PGTARGETSESSIONATTRS": "any"}))
        self.refuses("connect_timeout", host.cli("user", "list", env={"PGCONNECT_TIMEOUT": "soon"}))
        host.write(".pg_service.conf",
                   "[hsm]\n# A comment\ntarget_session_attrs=read-only\n" + self.address("bob").replace(" ", "\n"))
        joined = host.run("localhsm", "join", self.team.invitation, "--database", "service=hsm",
                          env={"HOME": host.work, "PGSERVICE": "undefined"})
        self.assertEqual(joined.status, 0, str(joined))

    # Tests for the configuration of the PostgreSQL server

    def test_only_harmless_role_settings_stay_in_effect(self):
        settings = {
            "statement_timeout": "7min", "lock_timeout": "7min", "idle_session_timeout": "7min",
            "idle_in_transaction_session_timeout": "7min", "transaction_timeout": "7min", "exit_on_error": "on",
            "default_transaction_isolation": "serializable", "default_transaction_deferrable": "on",
            "search_path": "absent", "bytea_output": "escape", "standard_conforming_strings": "off",
            "DateStyle": "German", "IntervalStyle": "sql_standard", "TimeZone": "ODD-5:45",
            "extra_float_digits": "-15", "client_min_messages": "debug5", "client_encoding": "SJIS",
            "synchronous_commit": "off", "row_security": "on", "session_replication_role": "local",
            "default_tablespace": "pg_default", "quote_all_identifiers": "on", "plan_cache_mode": "force_custom_plan",
            "transform_null_equals": "on", "array_nulls": "off", "enable_indexscan": "off"}
        known = self.sql("SELECT name FROM pg_settings").split()
        self.sql("CREATE ROLE odd LOGIN IN ROLE lab;" + "".join(
            f"ALTER ROLE odd SET {name} = '{value}';" for name, value in settings.items() if name in known))
        host = self.team.share(self.address("odd"), self.snapshot)
        schema = self.team.schema
        self.sql(f"""CREATE TABLE public.seen (name text); GRANT INSERT ON public.seen TO lab;
                     CREATE FUNCTION {schema}.look() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                     INSERT INTO public.seen SELECT name FROM pg_settings WHERE source = 'user'; RETURN NULL; END $$;
                     CREATE TRIGGER look AFTER INSERT ON {schema}.key EXECUTE FUNCTION {schema}.look()""")
        self.exercise(host)
        harmless = {"default_transaction_deferrable", "bytea_output", "DateStyle", "IntervalStyle", "TimeZone",
                    "extra_float_digits", "session_replication_role", "default_tablespace", "quote_all_identifiers",
                    "transform_null_equals", "array_nulls", "enable_indexscan"}
        self.assertEqual(set(self.sql("SELECT name FROM public.seen").split()), harmless)

    def test_replica_session_role_is_overridden_or_rejected(self):
        host = self.team.share(self.address(), self.snapshot)
        self.sql("ALTER DATABASE lab SET session_replication_role = replica")
        self.addCleanup(self.sql, "ALTER DATABASE lab RESET ALL")
        self.refuses("session_replication_role", host.cli("user", "list"))
        self.exercise(self.team.join(self.address(postgres.USER)))

    def test_encodings(self):
        """Checks how labels are stored in each database encoding. UTF8 keeps the format of earlier releases."""
        for encoding, stored in (("UTF8", "6bc383c2a479"), ("LATIN1", "6bc3a479"), ("SQL_ASCII", "6bc3a479"),
                                 ("WIN1251", "6bc3a479"), ("EUC_JP", None)):
            with self.subTest(encoding):
                name, team = encoding.lower(), Team(self.lab)
                provider = "LOCALE_PROVIDER libc" if int(self.sql("SHOW server_version_num")) >= 150000 else ""
                self.sql(f"CREATE DATABASE {name} OWNER lab TEMPLATE template0 ENCODING {encoding} "
                         f"LC_CTYPE 'C' LC_COLLATE 'C' {provider}")
                host = team.host(self.snapshot)
                result = host.run("localhsm", *team.share_words(self.address(database=name)))
                if not stored:
                    self.refuses("uses the EUC_JP encoding", result)
                    continue
                self.exercise(host)
                self.assertEqual(self.sql("SELECT DISTINCT encode(convert_to(label, getdatabaseencoding()), 'hex') "
                                          f"FROM {team.schema}.key", name), stored)

    def test_non_ascii_server_error_is_shown_intact(self):
        host = self.team.share(self.address(), self.snapshot)
        self.sql(f"""CREATE FUNCTION {self.team.schema}.refuse() RETURNS trigger LANGUAGE plpgsql AS
                     $$ BEGIN RAISE 'нет места' USING ERRCODE = '53100'; END $$;
                     CREATE TRIGGER refuse BEFORE INSERT ON {self.team.schema}.key
                     EXECUTE FUNCTION {self.team.schema}.refuse()""")
        result = host.cli(*make_key("key"), as_user=ALICE)
        self.refuses("нет места", result)
        self.assertNotIn("rejected a request", said(result))

    def stand_in(self, answer):
        """Starts a mock PostgreSQL server that replies with the given messages, and returns its connection string."""
        folder = self.keep(tempfile.TemporaryDirectory())
        listener = self.keep(socket.create_server(os.path.join(folder, ".s.PGSQL.5432"), family=socket.AF_UNIX))
        packets = b"".join(kind + struct.pack("!I", len(body) + 4) + body for kind, body in answer)

        def serve():
            while True:
                try:
                    with listener.accept()[0] as client:
                        client.recv(4096)
                        client.sendall(packets)
                        client.recv(4096)
                except OSError:
                    return

        threading.Thread(target=serve, daemon=True).start()
        return f"host={folder} user=lab target_session_attrs=any"

    def test_postgresql_11_is_rejected(self):
        address = self.stand_in([(b"R", bytes(4)), (b"S", b"server_version\x0011.22\0"), (b"Z", b"I")])
        self.refuses("runs on PostgreSQL 11, which is too old. Use PostgreSQL 12 or later",
                     self.team.host().run("localhsm", *self.team.share_words(address)))

    def test_too_many_connections_is_recognized_in_any_language(self):
        address = self.stand_in([(b"E", "SВАЖНО\0C53300\0Mслишком много клиентов\0\0".encode())])
        self.refuses("has too many connections", self.team.host().run("localhsm", *self.team.share_words(address)))

    def test_serve_needs_at_most_four_connections(self):
        self.server.sql("CREATE ROLE frugal LOGIN CONNECTION LIMIT 5 IN ROLE lab")
        host = self.team.share(self.address("frugal"), self.snapshot)
        endpoint = self.keep(Endpoint(host))
        key = endpoint.kms("CreateKey")[1]["KeyMetadata"]["KeyId"]
        # A trigger slows the writes down, so that the requests overlap.
        self.sql(f"""CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql
                         AS 'BEGIN PERFORM pg_sleep(0.1); RETURN NULL; END';
                     CREATE TRIGGER pause AFTER UPDATE ON {self.team.schema}.kms EXECUTE FUNCTION pause()""")
        requests = [lambda: endpoint.kms("RotateKeyOnDemand", KeyId=key), lambda: endpoint.kms("CreateKey")] * 6
        self.assertEqual({200}, {status for status, _ in together(*requests)})
        host.lab_command("status")

    def test_socket_directory_can_contain_an_at_sign(self):
        directory = os.path.join(self.keep(tempfile.TemporaryDirectory()), "job@2")
        os.symlink(self.server.dir, directory)
        self.team.share(f"host={directory} dbname=lab user=lab", self.snapshot)
        for url in None, f"postgresql://lab@/lab?host=/nonexistent@1,{directory}":
            self.team.join(url).ask("user", "list")
        self.refuses("not a PostgreSQL connection string", self.team.host().run(
            "localhsm", "join", self.team.invitation, "--database", f"host={directory},word@localhost"))

    def test_copies_of_a_snapshot_have_no_logins(self):
        original = self.team.share(self.address(), self.snapshot)
        self.keep(LiveSession(original)).must(LOGIN_ALICE)
        original.lab_command("snapshot", "save", "busy")
        shared = Team(self.lab).share(self.address(), original.path("busy"))
        shared.lab_command("snapshot", "save", "again")
        local = self.team.host(shared.path("again"))
        # An open session keeps the log in use. Otherwise, the next command would wait for the lock to recover it.
        self.keep(LiveSession(local)).must("user list")
        with open(local.database(), "r+b") as database:
            # Every writer locks this byte, whose offset is also the slot of an ended login.
            fcntl.lockf(database, fcntl.LOCK_EX, 1, 1 << 49)
            metrics = local.run("localhsm", "metrics", check=True).stdout
        self.assertEqual({line.split()[-1] for line in metrics.splitlines() if line.startswith("HsmSessionCount")},
                         {"0"})
        original.lab_command("snapshot", "load", "busy", "--replace")
        for host in shared, local, original:
            host.ask("user", "delete", "--username", "alice", "--role", "crypto-user", as_user=ADMIN)

    def test_missing_replica_identity_is_reported_and_repaired(self):
        host = self.team.share(self.address(), self.snapshot)
        as_released = "".join(f"ALTER TABLE {self.team.schema}.{table} REPLICA IDENTITY DEFAULT;"
                              for table in ("head", "receipt", "fault", "cluster_subnet"))
        self.assertEqual(self.findings(host), "")
        self.sql(as_released)
        self.assertIn("no replica identity", self.findings(host))
        host.lab_command("upgrade")
        self.assertEqual(self.findings(host), "")
        self.sql(as_released + "CREATE PUBLICATION everything FOR ALL TABLES")
        self.addCleanup(self.sql, "DROP PUBLICATION everything")
        self.exercise(host)
        self.assertEqual(self.findings(host), "")

    def test_a_publication_that_is_newer_than_a_session(self):
        host = self.team.share(self.address(), self.snapshot)
        self.sql(f"ALTER TABLE {self.team.schema}.head REPLICA IDENTITY DEFAULT")
        with lab.LiveSession(host, env={"LOCALHSM_ERROR_DETAIL": "1"}) as session:
            session.must(lab.LOGIN_ALICE)
            self.sql("CREATE PUBLICATION later FOR ALL TABLES")
            self.addCleanup(self.sql, "DROP PUBLICATION later")
            self.assertIn("run 'localhsm upgrade'", "".join(session.watch(" ".join(make_key("k")))))
            host.lab_command("upgrade")
            self.assertIn('"error_code": 0', "".join(session.watch(" ".join(make_key("k")))))

    def test_upgrade_by_one_member_keeps_access_for_the_others(self):
        schema = self.team.schema
        ann = self.team.share(self.address("ann"), self.snapshot)
        bob = self.team.join(self.address("bob"))
        self.sql(f"GRANT USAGE ON SCHEMA {schema} TO guest; GRANT SELECT ON ALL TABLES IN SCHEMA {schema} TO guest;"
                 f"UPDATE {schema}.head SET version = version - 1")
        ann.lab_command("upgrade")
        self.exercise(bob)
        self.team.join(self.address("guest")).lab_command("status")
        self.assertEqual(self.sql(f"SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = '{schema}'"), "lab")
        self.sql(f"ALTER TABLE {schema}.key OWNER TO ann")
        self.assertIn("aren't owned by the PostgreSQL role", self.findings(bob))
        ann.lab_command("upgrade")
        self.assertEqual(len(keys_of(bob)), 1)
        bob.lab_command("destroy", "--yes", "--name", self.team.name)
        self.assertEqual(self.sql(f"SELECT to_regnamespace('{schema}')"), "")


if __name__ == "__main__":
    lab.main()
