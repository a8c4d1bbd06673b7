#!/usr/bin/env python3
"""Tests the libraries in applications that fork, close file descriptors, unload a library, or open the estate's files
directly.
"""

import _ctypes
import contextlib
import ctypes
import fcntl
import functools
import glob
import os
import pathlib
import shutil
import signal
import sqlite3
import struct
import subprocess
import threading
import time
import traceback
import unittest

import cryptoki as ck
import lab
from pkcs11_case import EC_GEN, P256
from sharing import local_only

MODULE = os.environ["LOCALHSM_TEST_PKCS11"]
AES_KEY_GEN, CMAC = 0x1080, 0x108a
SESSION_CLOSED = 0xb0
ROUNDS = int(os.environ.get("LOCALHSM_TEST_ROUNDS", "10"))
needs_engine = unittest.skipUnless("LOCALHSM_TEST_ENGINE" in os.environ, "the OpenSSL engine was not built")


def start(function, fork=os.fork):
    """Runs a function in a child process, and returns the child's process ID."""
    child = fork()
    if child == 0:
        try:
            function()
            os._exit(0)
        finally:
            traceback.print_exc()
            os._exit(1)
    return child


def in_child(function, fork=os.fork):
    status = os.waitpid(start(function, fork), 0)[1]
    assert status == 0, f"the child ended with {os.waitstatus_to_exitcode(status)}"


def application(test):
    """Decorates a test so that it runs in a separate process."""
    return functools.wraps(test)(lambda self: in_child(lambda: test(self)))


@contextlib.contextmanager
def repeating(function):
    """Calls the function repeatedly in another thread until the 'with' block ends."""
    done = threading.Event()

    def repeat():
        while not done.wait(0.0005):
            function()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
        assert thread.is_alive()
    finally:
        done.set()
        thread.join()


def log_in(path=MODULE):
    module = ck.Module(path)
    module.call("C_Initialize", None)
    session = module.open()
    session.login(lab.ALICE["CLOUDHSM_PIN"])
    return session


def finalize(session):
    session.module.call("C_Finalize", None)


def make_key(session):
    session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.TOKEN: True, ck.LABEL: "made"})


def is_locked(path):
    """Returns true if any byte of the file is locked.

    The calling process must not hold POSIX locks on the file, because closing the file would release them.
    """
    with open(path, "rb") as file:
        answer = fcntl.fcntl(file, fcntl.F_OFD_GETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0))
    return struct.unpack_from("h", answer)[0] != fcntl.F_UNLCK


class HostProcessTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.database = self.estate.database()
        os.environ.update(LOCALHSM_HOME=self.estate.home, LOCALHSM_CLIENT=self.estate.client)

    def read_with_sqlite3(self):
        """Checks the database with the sqlite3 program.

        This also tests the library's locks. On exit, sqlite3 deletes the write-ahead log unless another connection has
        the database locked.
        """
        if not self.estate.schema:
            self.assertEqual(self.estate.run("sqlite3", self.database, "PRAGMA integrity_check").stdout, "ok\n")

    def make_key_by_command(self):
        self.estate.ask("key", "generate-symmetric", "aes", "--label", "made", "--key-length-bytes", "16",
                        as_user=lab.ALICE)

    def assert_keys(self, count):
        self.read_with_sqlite3()
        found = self.estate.ask("key", "list", "--filter", "attr.label=made", as_user=lab.ALICE)
        self.assertEqual(found["total_key_count"], count)

    def assert_still_works(self, session, earlier_keys=0):
        self.read_with_sqlite3()
        make_key(session)
        self.make_key_by_command()
        self.assertEqual(len(session.find({ck.LABEL: "made"})), earlier_keys + 2)
        finalize(session)
        self.assert_keys(earlier_keys + 2)

    def open_files(self, numbers="*"):
        paths = map(os.path.realpath, glob.glob("/proc/self/fd/" + numbers))
        return sorted(path for path in paths if path.startswith((self.estate.home, self.estate.client)))

    @contextlib.contextmanager
    def own_files(self):
        """Closes the library's file descriptors and reuses their numbers for other files.

        When the block ends, checks that the library didn't write to, lock, or close those files.
        """
        os.closerange(3, 64)
        paths = [pathlib.Path(self.estate.path(f"own-{number}")) for number in range(16)]
        files = [os.open(path, os.O_RDWR | os.O_CREAT | os.O_TRUNC) for path in paths]
        yield
        for path, file in zip(paths, files):
            os.write(file, b"mine")
            self.assertEqual(path.read_bytes(), b"mine")
            self.assertFalse(is_locked(path))

    @application
    def test_daemon_closes_all_descriptors_after_fork(self):
        def daemon():
            self.assertEqual(self.open_files(), [])
            with self.own_files():
                self.assert_still_works(log_in())

        session = log_in()
        in_child(daemon)
        self.assert_still_works(session, 2)

    @application
    def test_daemon_closes_all_descriptors_before_fork(self):
        def daemon():
            self.assert_still_works(log_in())
            files.close()

        log_in()
        files = contextlib.ExitStack()
        files.enter_context(self.own_files())
        in_child(daemon)

    @application
    def test_closing_all_descriptors_without_fork_fails_and_logs_the_cause(self):
        session = log_in()
        with self.own_files():
            self.assertRaises(ck.Refused, make_key, session)
            finalize(session)
            self.assert_still_works(log_in())
        logs = pathlib.Path(self.estate.client, "run").glob("*pkcs11*")
        cause = "was lost" if self.estate.schema else "has closed the estate's database files"
        self.assertIn(cause, "".join(log.read_text() for log in logs))

    @application
    def test_login_does_not_lock_reused_file_descriptors(self):
        module = ck.Module(MODULE)
        module.call("C_Initialize", None)
        session = module.open()
        with self.own_files():
            if self.estate.schema:
                # No user was logged in when the PostgreSQL connection closed, so the library can reconnect.
                session.login(lab.ALICE["CLOUDHSM_PIN"])
            else:
                self.assertRaises(ck.Refused, session.login, lab.ALICE["CLOUDHSM_PIN"])

    @application
    def test_child_without_fork_handlers_does_not_release_parent_locks(self):
        def child():
            self.assertRaises(ck.Refused, make_key, session)
            finalize(session)

        session = log_in()
        in_child(child, ctypes.PyDLL(None)._Fork)
        self.assert_still_works(session)

    @application
    def test_library_files_do_not_use_descriptors_0_to_2(self):
        errors = os.dup(2)
        os.closerange(0, 3)
        session = log_in()
        taken = self.open_files("[012]")
        os.dup2(errors, 2)
        self.assertEqual(taken, [])
        make_key(session)

    @local_only("it is about SQLite's files")
    def test_idle_child_does_not_keep_locks_of_killed_parent(self):
        def idle():
            os.write(ready, b"%d" % os.getpid())
            signal.pause()

        def parent():
            session = log_in()
            start(idle)
            while True:
                make_key(session)

        waiting, ready = os.pipe()
        killed = start(parent)
        os.close(ready)
        self.addCleanup(os.kill, int(os.read(waiting, 32)), signal.SIGKILL)
        os.kill(killed, signal.SIGKILL)
        os.waitpid(killed, 0)
        self.assertFalse(is_locked(self.database))
        self.assertFalse(is_locked(self.database + "-shm"))
        self.make_key_by_command()

    @application
    def test_a_second_copy_of_the_library_is_loaded_and_unloaded(self):
        session = log_in()
        before = self.open_files()
        second = log_in(shutil.copy(MODULE, self.estate.path("second.so")))
        finalize(second)
        _ctypes.dlclose(second.module.library._handle)
        self.assertEqual(self.open_files(), before)
        # The unloaded library must not leave a fork handler or an SQLite VFS registered.
        in_child(lambda: self.assertRaises(sqlite3.Error, sqlite3.connect, "file:none?vfs=none", uri=True))
        self.assert_still_works(session)

    @application
    def test_library_can_be_reloaded_after_unload_without_finalize(self):
        path = shutil.copy(MODULE, self.estate.path("second.so"))
        _ctypes.dlclose(log_in(path).module.library._handle)
        self.assert_still_works(log_in(path))

    @application
    def test_thread_can_exit_after_finalize(self):
        def work():
            make_key(session)
            meeting.wait()
            meeting.wait()

        session, meeting, thread = log_in(), threading.Barrier(2), threading.Thread(target=work)
        thread.start()
        meeting.wait()
        finalize(session)
        meeting.wait()
        thread.join()
        self.assert_still_works(log_in(), 1)

    @application
    def test_application_sqlite_settings_do_not_affect_the_library(self):
        single_thread, library = 1, ctypes.CDLL("libsqlite3.so.0")
        refuse = ctypes.CFUNCTYPE(ctypes.c_int)(lambda: 1)
        session = log_in()
        self.assertEqual(library.sqlite3_shutdown(), 0)
        make_key(session)
        self.assertEqual(library.sqlite3_config(single_thread), 0)
        self.assertEqual(library.sqlite3_auto_extension(refuse), 0)
        library.sqlite3_vfs_find.restype = ctypes.c_void_p
        library.sqlite3_vfs_unregister(ctypes.c_void_p(library.sqlite3_vfs_find(b"unix")))
        library.sqlite3_hard_heap_limit64(ctypes.c_int64(1))
        make_key(session)
        finalize(session)
        self.assert_still_works(log_in(), 2)

    def go_on_beside(self, function):
        """Starts a thread that blocks in the function, and checks that other threads can still use the library."""
        thread = threading.Thread(target=function, daemon=True)
        thread.start()
        for _ in range(10):
            time.sleep(0.03)
            ck.Module(MODULE).open()
        self.assertTrue(thread.is_alive())
        return thread

    @application
    def test_waiting_for_a_slow_hsm_does_not_block_other_threads(self):
        session = log_in()
        self.estate.lab_command("fault", "set", "--kind", "slow", "--delay", "60s")
        self.go_on_beside(lambda: session.call("C_Logout"))

    @application
    def test_waiting_for_key_availability_does_not_block_other_threads(self):
        session, signatures = log_in(), []
        make_key(session)
        [key] = session.find({ck.LABEL: "made"})
        with self.waiting_for_an_hsm(lambda: signatures.append(session.run("Sign", ck.Mechanism(CMAC), key, b"a"))):
            self.assertEqual(signatures, [])
        self.assertEqual(len(signatures), 1)

    @contextlib.contextmanager
    def waiting_for_an_hsm(self, *functions):
        """Runs each function in a thread that waits for a second HSM. That HSM returns when the block ends."""
        hsm = self.estate.lab_command("status").data["clusters"][0]["hsms"][1]["hsm-id"]
        self.estate.lab_command("set", "lag", "realistic")
        self.estate.lab_command("fault", "set", "--kind", "unreachable", "--hsm-id", hsm)
        # Start the shell before the threads, because fork() would wait for a blocked thread. Python normally uses
        # vfork(), but ThreadSanitizer replaces it with fork().
        with subprocess.Popen(["sh", "-c", "read -r line; localhsm fault clear"], env=self.estate.environment({}),
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL):
            threads = [self.go_on_beside(function) for function in functions]
            yield
        for thread in threads:
            thread.join()

    @application
    def test_closing_a_waiting_session_does_not_affect_other_sessions(self):
        session = log_in()
        make_key(session)
        [key] = session.find({ck.LABEL: "made"})
        signer, generator = session.module.open(), session.module.open()
        with self.waiting_for_an_hsm(lambda: signer.ask("C_SignInit", ctypes.byref(ck.Mechanism(CMAC)), key),
                                     lambda: generator.generate_pair(EC_GEN, {ck.EC_PARAMS: P256}, {ck.TOKEN: True})):
            for closed in signer, generator:
                closed.call("C_CloseSession")
                self.assertEqual(closed.ask("C_CloseSession"), ck.SESSION_HANDLE_INVALID)
            successor = session.module.open()
        successor.run("Sign", ck.Mechanism(CMAC), key, b"a")
        self.assertEqual(session.find({ck.TOKEN: False}), [])

    @application
    def test_closing_all_sessions_logs_out_while_a_call_waits(self):
        session, codes = log_in(), []
        make_key(session)
        [key] = session.find({ck.LABEL: "made"})
        with self.waiting_for_an_hsm(
                lambda: codes.append(session.ask("C_SignInit", ctypes.byref(ck.Mechanism(CMAC)), key))):
            session.module.call("C_CloseAllSessions", session.module.slots()[0])
            successor = session.module.open()
        # On a busy machine, the call might not have started before the session was closed.
        self.assertIn(codes, ([SESSION_CLOSED], [ck.SESSION_HANDLE_INVALID]))
        successor.login(lab.ALICE["CLOUDHSM_PIN"])

    @local_only("it is about SQLite's files")
    @application
    def test_application_sqlite_connection_keeps_its_locks(self):
        own = sqlite3.connect(self.database)
        own.execute("SELECT count(*) FROM sqlite_schema").fetchall()
        finalize(log_in())
        kept = self.open_files()
        finalize(log_in())
        self.assertEqual(self.open_files(), kept)
        in_child(lambda: self.assertTrue(is_locked(self.database) and is_locked(self.database + "-shm")))
        session = log_in()
        own.close()
        self.assert_still_works(session)
        self.assertEqual(self.open_files(), [])

    @local_only("it is about SQLite's files")
    @application
    def test_reopening_database_files_during_checkpoints_loses_no_keys(self):
        def reopen():
            for suffix in ("", "-wal", "-shm"):
                os.close(os.open(self.database + suffix, os.O_RDONLY))

        session = log_in()
        commands = start(lambda: [self.make_key_by_command() for _ in range(ROUNDS)])
        with repeating(reopen):
            for _ in range(20 * ROUNDS):
                make_key(session)
            self.assertEqual(os.waitpid(commands, 0)[1], 0)
        self.assert_still_works(session, 21 * ROUNDS)

    @application
    def test_children_and_a_parent_thread_create_keys_concurrently(self):
        session, made = log_in(), []
        with repeating(lambda: made.append(make_key(session))):
            children = [start(lambda: make_key(log_in())) for _ in range(ROUNDS)]
        self.assertEqual([os.waitpid(child, 0)[1] for child in children], [0] * ROUNDS)
        self.assert_still_works(session, ROUNDS + len(made))

    @application
    def test_fork_returns_while_a_thread_uses_sqlite(self):
        def use_sqlite():
            with contextlib.closing(sqlite3.connect(self.estate.path("own.db"))) as own:
                own.execute("WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n LIMIT 2000) "
                            "SELECT max(hex(randomblob(2000))) FROM n").fetchall()

        session = log_in()
        with repeating(use_sqlite):
            for _ in range(ROUNDS):
                in_child(lambda: self.assertEqual(self.open_files(), []))
        self.assert_still_works(session)

    @local_only("it is about SQLite's files")
    def test_read_only_database_reports_permission_denied(self):
        os.chmod(self.database, 0o400)
        unprivileged = ("setpriv", "--bounding-set", "-dac_override") if os.geteuid() == 0 else ()
        done = self.estate.run(*unprivileged, "cloudhsm-cli", "key", "list", env=lab.ALICE)
        self.assertIn("Permission denied. Nothing was changed", done.stdout + done.stderr)

    def signer(self, kind):
        """Loads the OpenSSL engine or provider, and returns a function that signs with a key in the HSM."""
        library = os.environ["LOCALHSM_TEST_" + kind]
        sections = {"ENGINE": f"engines=all\n[all]\ncloudhsm=hsm\n[hsm]\ndynamic_path={library}\n"
                              "default_algorithms=ALL\n",
                    "PROVIDER": "providers=all\n[all]\ndefault=on\ncloudhsm=hsm\n[on]\nactivate=1\n"
                                f"[hsm]\nmodule={library}\nactivate=1\n"}
        config = self.estate.write("hsm.cnf", "openssl_conf=init\n[init]\n" + sections[kind])
        self.estate.ask("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label", "public",
                        "--private-label", "signer", "--private-attributes", "sign=true", as_user=lab.ALICE)
        for encoding in ("reference-pem", "pem"):
            self.estate.ask("key", "generate-file", "--encoding", encoding, "--path", encoding,
                            "--filter", "attr.label=signer", as_user=lab.ALICE)
        os.environ.update(lab.ALICE)
        crypto = ctypes.CDLL("libcrypto.so.3")

        def new(name, *args):
            function = getattr(crypto, name)
            function.restype = ctypes.c_void_p
            return ctypes.c_void_p(function(*args))

        def sign():
            context, signature, size = new("EVP_PKEY_CTX_new", key, None), ck.buffer(bytes(80)), ctypes.c_size_t(80)
            self.assertEqual(crypto.EVP_PKEY_sign_init(context), 1)
            self.assertEqual(crypto.EVP_PKEY_sign(context, signature, ctypes.byref(size), b"d" * 32, 32), 1)
            self.estate.run("openssl", "pkeyutl", "-verify", "-pubin", "-inkey", "pem", "-sigfile",
                            self.estate.write("signature", signature.raw[:size.value]), stdin="d" * 32, check=True)

        crypto.OPENSSL_load_builtin_modules()
        self.assertEqual(crypto.CONF_modules_load_file(config.encode(), None, 0), 1)
        pem = self.estate.read("reference-pem")
        key = new("PEM_read_bio_PrivateKey", new("BIO_new_mem_buf", pem, len(pem)), None, None, None)
        return sign

    def sign_in_a_daemon(self, kind):
        def daemon():
            with self.own_files():
                self.make_key_by_command()
                sign()

        sign = self.signer(kind)
        sign()
        in_child(daemon)
        daemon()
        self.assert_keys(2)

    def sign_after_a_replacement(self, kind):
        sign = self.signer(kind)
        sign()
        self.estate.shell("replace-hsms")
        # Remove the PIN, so that signing works only if the existing login is still valid.
        del os.environ["CLOUDHSM_PIN"]
        sign()

    def test_engine_and_provider_stay_logged_in_while_hsms_are_replaced(self):
        for kind in ("ENGINE", "PROVIDER"):
            if "LOCALHSM_TEST_" + kind in os.environ:
                with self.subTest(kind):
                    self.setUp()
                    in_child(functools.partial(self.sign_after_a_replacement, kind))

    def test_engine_and_provider_reconnect_after_descriptors_are_closed(self):
        for kind in ("ENGINE", "PROVIDER"):
            if "LOCALHSM_TEST_" + kind in os.environ:
                with self.subTest(kind):
                    self.setUp()
                    in_child(functools.partial(self.sign_in_a_daemon, kind))

    def sign_after_chdir(self, kind):
        os.chdir(self.estate.path())
        os.environ.update(LOCALHSM_HOME=os.path.relpath(self.estate.home),
                          LOCALHSM_CLIENT=os.path.relpath(self.estate.client),
                          CLOUDHSM_CONFIG_FILENAME=os.path.relpath(self.estate.config_path()))
        sign = self.signer(kind)
        os.chdir("/")
        sign()
        in_child(sign)

    def sign_after_setting_the_home(self, kind):
        os.chdir(self.estate.path())
        os.environ.update(LOCALHSM_HOME="missing")
        sign = self.signer(kind)
        os.environ.update(LOCALHSM_HOME=os.path.relpath(self.estate.home))
        sign()

    def sign_after_chdir_to_the_estate(self, kind):
        os.makedirs(self.estate.path("other/directory"))
        os.chdir(self.estate.path("other/directory"))
        os.environ.update(LOCALHSM_HOME=os.path.relpath(self.estate.home, self.estate.path()))
        sign = self.signer(kind)
        os.chdir(self.estate.path())
        sign()

    def test_relative_paths_are_resolved_again_only_if_necessary(self):
        for function, kind in ((self.sign_after_chdir, "ENGINE"), (self.sign_after_chdir, "PROVIDER"),
                               (self.sign_after_chdir_to_the_estate, "PROVIDER"),
                               (self.sign_after_setting_the_home, "PROVIDER")):
            if "LOCALHSM_TEST_" + kind in os.environ:
                with self.subTest(function.__name__, kind=kind):
                    self.setUp()
                    in_child(functools.partial(function, kind))

    def engine_initializer(self):
        """Loads the OpenSSL engine, and returns a function that calls ENGINE_init()."""
        os.symlink(os.environ["LOCALHSM_TEST_ENGINE"], self.estate.path("cloudhsm.so"))
        os.environ.update(OPENSSL_ENGINES=self.estate.path())
        crypto = ctypes.CDLL("libcrypto.so.3")
        crypto.ENGINE_by_id.restype = ctypes.c_void_p
        return functools.partial(crypto.ENGINE_init, ctypes.c_void_p(crypto.ENGINE_by_id(b"cloudhsm")))

    @needs_engine
    @application
    def test_engine_init_fails_until_an_outage_ends(self):
        self.estate.lab_command("fault", "set", "--kind", "unreachable")
        initialize = self.engine_initializer()
        self.assertEqual([initialize() for _ in range(3)], [0, 0, 0])
        self.estate.lab_command("fault", "clear")
        self.assertEqual(initialize(), 1)

    @needs_engine
    @application
    def test_engine_init_succeeds_after_the_configuration_is_restored(self):
        os.rename(self.estate.config_path(), self.estate.path("moved"))
        initialize = self.engine_initializer()
        self.assertEqual([initialize() for _ in range(3)], [0, 0, 0])
        os.rename(self.estate.path("moved"), self.estate.config_path())
        self.assertEqual(initialize(), 1)

    @needs_engine
    @application
    def test_engine_init_fails_until_the_estate_exists(self):
        home = os.environ["LOCALHSM_HOME"]
        os.environ["LOCALHSM_HOME"] = self.estate.path("later")
        initialize = self.engine_initializer()
        self.assertEqual([initialize() for _ in range(3)], [0, 0, 0])
        os.symlink(home, self.estate.path("later"))
        self.assertEqual(initialize(), 1)


if __name__ == "__main__":
    lab.main()
