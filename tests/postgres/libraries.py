"""Tests long-running programs that use a shared PostgreSQL database.

The tests cover database restarts, applications that fork or close file descriptors, and TLS connections.
"""

import contextlib
import ctypes
import mmap
import os
import select
import shutil
import signal
import socket
import ssl
import threading
import unittest

import clock
import cryptoki as ck
import lab
import network
import postgres
import sanitizers
from cutter import Cutter
from host_process import AES_KEY_GEN, MODULE, application, finalize, in_child, log_in, make_key, repeating, start
from hosts import HERE, LOST, Application, Endpoint, Running, SharedTest, keys_of, said
from lab import ADMIN, ALICE, LOGIN_ALICE, PASSWORD, LiveSession

IS_ISOLATED = network.isolate()
OPENSSL_KINDS = [kind for kind in ("PROVIDER", "ENGINE") if "LOCALHSM_TEST_" + kind in os.environ]
SECTIONS = {
    "ENGINE": "engines=all\n[all]\ncloudhsm=hsm\n[hsm]\ndynamic_path={}\ndefault_algorithms=ALL\n",
    "PROVIDER": "providers=all\n[all]\ndefault=on\ncloudhsm=hsm\n[on]\nactivate=1\n[hsm]\nmodule={}\nactivate=1\n",
}
DELETE_ALICE = ("user", "delete", "--username", "alice", "--role", "crypto-user")


def make_signer(host):
    host.ask("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label", "public",
             "--private-label", "signer", "--private-attributes", "sign=true", as_user=ALICE)
    host.ask("key", "generate-file", "--encoding", "reference-pem", "--path", "signer.key", "--filter",
             "attr.label=signer", as_user=ALICE)


class TlsServer(Running):
    """Runs 'openssl s_server' with the HSM key that make_signer() created."""

    def __init__(self, host, kind, env=None):
        config = host.write(f"{kind}.cnf", "openssl_conf=init\n[req]\ndistinguished_name=dn\n[dn]\n[init]\n" +
                            SECTIONS[kind].format(os.environ["LOCALHSM_TEST_" + kind]))
        env = {**ALICE, "OPENSSL_CONF": config, **sanitizers.for_host(), **(env or {})}
        self.certificate, self.path = host.path(f"{kind}.crt"), host.path(f"{kind}.sock")
        host.run("openssl", "req", "-new", "-x509", "-key", "signer.key", "-subj", "/CN=localhost",
                 "-out", self.certificate, env=env, check=True)
        super().__init__(host, "openssl", "s_server", "-unix", f"{kind}.sock", "-key", "signer.key",
                         "-cert", self.certificate, "-www", env=env)
        postgres.wait_until(self.is_listening, "the server listens")

    def is_listening(self):
        with socket.socket(socket.AF_UNIX) as plain:
            return plain.connect_ex(self.path) == 0

    def shake_hands(self):
        context = ssl.create_default_context(cafile=self.certificate)
        with socket.socket(socket.AF_UNIX) as plain:
            plain.connect(self.path)
            plain.settimeout(postgres.PATIENCE)
            with context.wrap_socket(plain, server_hostname="localhost") as secure:
                secure.sendall(b"GET / HTTP/1.0\r\n\r\n")
                assert secure.recv(12) == b"HTTP/1.0 200"


class RestartTest(SharedTest):
    def setUp(self):
        super().setUp()
        self.host = self.team.share(self.server.url, self.snapshot)

    def restarts(self):
        """Restarts the database server twice: first after a clean shutdown, and then after a crash.

        Yields False while the server is down, and True when it is running again.
        """
        for stop in (self.server.stop, self.server.kill):
            stop()
            try:
                yield False
            finally:
                self.server.start()
            yield True

    def restart(self):
        self.server.stop()
        self.server.start()

    def test_pkcs11(self):
        program = self.keep(Application(self.host))
        self.assertEqual(program.ask("make key"), "made")
        for is_up in self.restarts():
            self.assertRegex(program.ask("count key"), "^1$" if is_up else f"^refused .* {ck.DEVICE_ERROR:#x}$")
        self.restart()
        self.assertRegex(program.ask("make key"), "^refused")
        self.assertEqual(program.ask("make key"), "made")
        self.assertEqual(program.ask("count key"), "2")

    def test_pkcs11_login_ends_while_the_database_is_down(self):
        program = self.keep(Application(self.host))
        for function, code in ("C_CloseAllSessions", 0), ("C_CloseSession", 0), ("C_Logout", ck.DEVICE_ERROR):
            self.assertEqual(program.ask("count key"), "0")
            self.server.stop()
            try:
                self.assertEqual(program.ask(f"end {function}"), f"{code:#x}, then C_Login {ck.DEVICE_ERROR:#x}")
            finally:
                self.server.start()
        self.assertEqual(program.ask("make key"), "made")
        self.assertIn("User is currently logged in", said(self.host.cli(*DELETE_ALICE, as_user=ADMIN)))

    def test_interactive_session(self):
        session = self.keep(LiveSession(self.host))
        session.must(LOGIN_ALICE)
        session.must("key generate-symmetric aes --label passing --key-length-bytes 16 --session")
        self.restart()
        self.assertIn(LOST, "".join(session.watch("key list")))
        self.assertIn("must be logged in", session.ask("key list")["data"])
        session.must(LOGIN_ALICE)
        self.assertEqual(session.must("key list")["total_key_count"], 0)
        self.assertIn("User is currently logged in", said(self.host.cli(*DELETE_ALICE, as_user=ADMIN)))
        self.restart()
        self.assertIn(LOST, "".join(session.watch(LOGIN_ALICE)))
        session.must(LOGIN_ALICE)
        session.must("logout")
        for is_up in self.restarts():
            self.assertIn("alice" if is_up else "the database", "".join(session.watch("user list")))

    def test_http_endpoint(self):
        endpoint = self.keep(Endpoint(self.host))
        key = endpoint.kms("CreateKey")[1]["KeyMetadata"]["KeyId"]
        for is_up in self.restarts():
            self.assertEqual(endpoint.kms("Encrypt", KeyId=key, Plaintext="AAAA")[0], 200 if is_up else 500)
            self.assertEqual(endpoint.request("GET", "/health")[0] == 200, is_up)
        self.restart()
        self.assertIn("KeyMetadata", endpoint.kms("CreateKey")[1])

    def test_provider_and_engine(self):
        make_signer(self.host)
        servers = [self.keep(TlsServer(self.host, kind)) for kind in OPENSSL_KINDS]
        for is_up in self.restarts():
            for server in servers:
                with contextlib.nullcontext() if is_up else self.assertRaises(ssl.SSLError):
                    server.shake_hands()
        self.restart()
        for server in servers:
            server.shake_hands()

    @unittest.skipUnless("LOCALHSM_TEST_JAR" in os.environ, "the JCE provider is not built")
    def test_java(self):
        self.host.ask("key", "generate-symmetric", "aes", "--label", "key", "--key-length-bytes", "16", as_user=ALICE)
        program = self.keep(Running(
            self.host, os.environ["LOCALHSM_TEST_JDK"] + "/bin/java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData", f"-Djava.io.tmpdir={self.host.work}", "-cp", os.environ["LOCALHSM_TEST_JAR"],
            os.path.join(HERE, "Counter.java"),
            env={"HSM_USER": "alice", "HSM_PASSWORD": PASSWORD, **sanitizers.for_java()}))
        self.assertEqual(program.ask(""), "1")
        for is_up in self.restarts():
            self.assertRegex(program.ask(""), "^1$" if is_up else "^refused .*connection was lost")
        self.restart()
        self.assertRegex(program.ask(""), "^1$|^refused .*connection was lost")
        self.assertEqual(program.ask(""), "1")


class BrokenConnectionTest(SharedTest):
    def test_disconnect_while_reconnecting_does_not_hide_keys(self):
        """Breaks the connection, and then breaks it again at each request that the library sends to reconnect."""
        def decide(link, request):
            (link.lose_request if cuts and cuts.pop(0) else link.forward)(request)

        self.team.share(self.server.url, self.snapshot)
        cutter, cuts = self.keep(Cutter(self.server)), []
        cutter.decide = decide
        program = self.keep(Application(self.team.join(cutter.url)))
        self.assertEqual(program.ask("make key"), "made")
        for between in range(12):
            for verb in "count", "borrow":
                cuts[:] = [True, *[False] * between, True]
                for _ in range(3):
                    self.assertRegex(program.ask(f"{verb} key"), "^1$|^refused", between)
                cuts.clear()
                self.assertIn("1", (program.ask("count key") for _ in range(5)))


class StaleCacheTest(SharedTest):
    """Tests that an application that only reads still notices when its key is deleted."""

    def reader(self, host, env=None):
        program = self.keep(Application(host, env))
        self.assertEqual([program.ask(line) for line in ("make key", "name key")], ["made", "key"])
        return program

    def delete_key(self, host):
        host.ask("key", "delete", "--filter", "attr.label=key", as_user=ALICE)

    @unittest.skipIf("LOCALHSM_TEST_SLOWNESS" in os.environ, "faketime cannot be loaded beside a sanitizer")
    def test_deleted_key_is_noticed_despite_a_wrong_clock(self):
        host = self.team.share(self.server.url, self.snapshot)
        for first, then in ("2030-01-01 00:00:00", None), ("+0 x0.00001", None), ("+0", "-3600"):
            with self.subTest(first):
                program = self.reader(host, clock.clock_of(host.write("clock", first)))
                self.delete_key(host)
                host.write("clock", then or first)
                self.assertRegex(program.ask("name key"), f"^refused .* {ck.OBJECT_HANDLE_INVALID:#x}$")

    def test_library_follows_a_switchover_to_the_new_primary(self):
        old = self.keep(postgres.Server({"fsync": "off"}))
        self.team.share(old.url, self.snapshot)
        new = self.keep(old.replica(synchronous=False))
        host = self.team.join(f"host={old.dir},{new.dir} user={postgres.USER} dbname={postgres.DATABASE}")
        program = self.reader(host)
        for wish in "standby", "prefer-standby":
            standby = self.team.join(f"{new.url}&target_session_attrs={wish}")
            standby.ask("user", "list")
        self.assertIn("the server is read-only", said(standby.run("localhsm", "doctor")))
        for url in new.url, new.url + "&target_session_attrs=any":
            self.assertIn("A read-only server might be missing", said(self.team.host().run(
                "localhsm", "join", self.team.invitation, "--database", url)))
        flushed = old.sql("CHECKPOINT; SELECT pg_current_wal_flush_lsn()")
        postgres.wait_until(lambda: new.sql(f"SELECT pg_last_wal_replay_lsn() >= '{flushed}'") == "t", "it has the key")
        old.sql("ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()")
        postgres.wait_until(lambda: old.sql("SHOW default_transaction_read_only") == "on", "it is read-only")
        new.promote()
        self.delete_key(host)
        self.assertRegex(program.ask("name key"), "^refused")
        self.assertEqual([program.ask(line) for line in ("count key", "make other")], ["0", "made"])

    def test_library_notices_that_the_database_became_read_only(self):
        self.server.sql("CREATE DATABASE old")
        host = self.team.share(self.server.url.replace(f"/{postgres.DATABASE}?", "/old?"), self.snapshot)
        program = self.reader(host)
        self.server.sql("ALTER DATABASE old SET default_transaction_read_only = on")
        postgres.wait_until(lambda: program.ask("name key").startswith("refused"), "the library leaves")
        self.assertRegex(said(host.run("localhsm", "doctor")), "is read-only.*default_transaction_read_only is off")


class ForkTest(SharedTest):
    def setUp(self):
        super().setUp()
        self.host = self.team.share(self.server.url, self.snapshot)
        os.environ.update(LOCALHSM_HOME=self.host.home, LOCALHSM_CLIENT=self.host.client)

    def assert_keys(self, count):
        self.assertEqual(keys_of(self.host), [("made", "full")] * count)

    @contextlib.contextmanager
    def own_sockets(self):
        """Closes the library's file descriptors and reuses their numbers for other sockets.

        When the block ends, checks that the library didn't read, write, or close those sockets.
        """
        os.closerange(3, 64)
        pairs = [socket.socketpair() for _ in range(8)]
        for left, right in pairs:
            left.send(b"left")
            right.send(b"right")
        yield
        for left, right in pairs:
            with left, right:
                unread = [end.recv(99, socket.MSG_DONTWAIT | socket.MSG_PEEK) for end in (left, right)]
                self.assertEqual(unread, [b"right", b"left"])

    @application
    def test_children_and_a_parent_thread_create_keys_concurrently(self):
        def child():
            own = log_in()
            make_key(own)
            finalize(own)

        session, made = log_in(), []
        with repeating(lambda: made.append(make_key(session))):
            children = [start(child) for _ in range(5)]
        self.assertEqual([os.waitpid(pid, 0)[1] for pid in children], [0] * 5)
        make_key(session)
        self.assert_keys(6 + len(made))

    @application
    def test_daemon_closes_all_descriptors_after_fork(self):
        def daemon():
            with self.own_sockets():
                own = log_in()
                make_key(own)
                finalize(own)

        session = log_in()
        in_child(daemon)
        make_key(session)
        self.assert_keys(2)

    @application
    def test_daemon_closes_all_descriptors_before_fork(self):
        def daemon():
            make_key(log_in())
            sockets.close()

        log_in()
        with contextlib.ExitStack() as sockets:
            sockets.enter_context(self.own_sockets())
            in_child(daemon)
        self.assert_keys(1)

    @application
    def test_closing_all_descriptors_without_a_fork_ends_the_login(self):
        session = log_in()
        with self.own_sockets():
            self.assertRaises(ck.Refused, make_key, session)
            finalize(session)
            make_key(log_in())
        self.assert_keys(1)

    @application
    def test_fork_without_handlers_keeps_the_parent_connection_intact(self):
        def child():
            self.assertRaises(ck.Refused, make_key, session)
            finalize(session)

        session = log_in()
        in_child(child, ctypes.PyDLL(None)._Fork)
        make_key(session)
        self.assert_keys(1)

    @application
    def test_the_connection_does_not_become_standard_output(self):
        errors = os.dup(2)
        os.closerange(0, 3)
        session = log_in()
        taken = [number for number in range(3) if "socket:" in os.path.realpath(f"/proc/self/fd/{number}")]
        os.dup2(errors, 2)
        self.assertEqual(taken, [])
        make_key(session)

    def test_login_ends_when_the_parent_dies_despite_an_idle_child(self):
        def idle():
            os.write(ready, b"%d" % os.getpid())
            signal.pause()

        def parent():
            log_in(MODULE)
            start(idle)
            signal.pause()

        waiting, ready = os.pipe()
        killed = start(parent)
        os.close(ready)
        self.addCleanup(os.kill, int(os.read(waiting, 32)), signal.SIGKILL)
        self.assertIn("User is currently logged in", said(self.host.cli(*DELETE_ALICE, as_user=ADMIN)))
        os.kill(killed, signal.SIGKILL)
        os.waitpid(killed, 0)
        postgres.wait_until(lambda: self.host.cli(*DELETE_ALICE, as_user=ADMIN).status == 0, "the login ends")


@unittest.skipUnless(IS_ISOLATED, network.NO_NAMESPACES)
class LeaseTest(SharedTest):
    CHANGES = 200

    @application
    def test_a_busy_application_sees_each_acknowledged_change(self):
        """The reader polls so often that its cache lease is still valid when the writer commits each change."""
        def watch():
            own = log_in()
            key, = own.find({ck.LABEL: "000"})
            is_watching.value = True
            while (least := acknowledged.value) < self.CHANGES:
                if int(own.get(key, ck.LABEL)) < least:
                    missed.value += 1

        host = self.team.share(self.server.url, self.snapshot)
        os.environ.update(LOCALHSM_HOME=host.home, LOCALHSM_CLIENT=host.client)
        memory = mmap.mmap(-1, 12)
        is_watching, acknowledged, missed = (ctypes.c_int32.from_buffer(memory, at) for at in (0, 4, 8))
        log_in().generate(AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.TOKEN: True, ck.LABEL: "000"})
        watcher = start(watch)
        postgres.wait_until(lambda: is_watching.value, "the watcher has the key")
        writer = self.keep(LiveSession(host))
        writer.must(LOGIN_ALICE)
        for number in range(1, self.CHANGES + 1):
            writer.must(f"key set-attribute --filter attr.label={number - 1:03} --name label --value {number:03}")
            acknowledged.value = number
        self.assertEqual((os.waitpid(watcher, 0)[1], missed.value), (0, 0))


class TlsTest(SharedTest):
    """Tests TLS connections to PostgreSQL, including a role that needs SCRAM and has its password only in .pgpass."""

    server_options = {"address": network.SERVERS[0]}

    def make_certificate(self, host):
        host.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                 "-subj", "/CN=database", "-addext", f"subjectAltName=IP:{self.server.address}",
                 "-keyout", "server.key", "-out", "server.crt", check=True)

    def require_tls(self, host):
        self.make_certificate(host)
        owner = os.stat(self.server.data)
        for name in ("server.key", "server.crt"):
            os.chown(shutil.copy(host.path(name), self.server.data), owner.st_uid, owner.st_gid)
        self.server.sql(f"CREATE ROLE team LOGIN PASSWORD 'pass word';"
                        f"GRANT CREATE ON DATABASE {postgres.DATABASE} TO team")
        self.server.set_access(f"local all {postgres.USER} trust", "hostssl all team all scram-sha-256")
        self.server.settings["ssl"] = "on"
        self.server.stop()
        self.server.start()

    def test_all_data_in_a_final_full_tls_record_is_read(self):
        """Tests responses that end with a full 16 KiB TLS record, which libpq reads only partly in each call."""
        def relay(plain):
            with contextlib.suppress(OSError), plain, socket.socket(socket.AF_UNIX) as server:
                plain.recv(8)
                plain.sendall(b"S")
                server.connect(os.path.join(self.server.dir, f".s.PGSQL.{self.server.port}"))
                with context.wrap_socket(plain, server_side=True) as client:
                    while data := (end := select.select([client, server], [], [])[0][0]).recv(1 << 20):
                        if end is client:
                            server.sendall(data)
                            continue
                        while len(data) > 4000 and data[-6:-1] != b"Z\0\0\0\5":
                            data += server.recv(1 << 20)
                        for record in filter(None, (data[:-16384], data[-16384:])):
                            client.sendall(record)

        def accept():
            with contextlib.suppress(OSError):
                while True:
                    threading.Thread(target=relay, args=[listener.accept()[0]], daemon=True).start()

        host = self.team.share(self.server.url, self.snapshot)
        with Application(host) as program:
            for _ in range(100):
                self.assertEqual(program.ask("make key"), "made")
        self.make_certificate(host)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(host.path("server.crt"), host.path("server.key"))
        listener = self.keep(socket.create_server(("127.0.0.1", 0)))
        threading.Thread(target=accept, daemon=True).start()
        behind = self.team.join(f"postgresql://{postgres.USER}@127.0.0.1:{listener.getsockname()[1]}"
                                f"/{postgres.DATABASE}?sslmode=require&gssencmode=disable")
        behind.lab_command("snapshot", "save", "copy")
        self.assertEqual(len(keys_of(self.team.host(behind.path("copy")))), 100)

    def test_commands_and_libraries(self):
        host = self.team.host(self.snapshot)
        self.require_tls(host)
        os.chmod(host.write(".pgpass", "*:*:*:team:pass word\n"), 0o600)
        home = {"HOME": host.work}
        words = self.team.share_words(f"postgresql://team@{self.server.address}/{postgres.DATABASE}?sslmode=verify-full"
                                      f"&sslrootcert={host.path('server.crt')}&channel_binding=require")
        self.assertIn("no password supplied", said(host.run("localhsm", *words, env={"HOME": host.dir})))
        make_signer(host)
        host.lab_command(*words, env=home)
        self.assertEqual(self.keep(Application(host, home)).ask("make key"), "made")
        servers = [self.keep(TlsServer(host, kind, home)) for kind in OPENSSL_KINDS]
        for _ in range(2):
            for server in servers:
                server.shake_hands()
            # Restart the database, so that the libraries must reconnect during the application's own TLS handshake.
            self.server.stop()
            self.server.start()


if __name__ == "__main__":
    lab.main()
