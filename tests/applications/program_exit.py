#!/usr/bin/env python3
"""Tests the SQLite database file, estate.db, after programs exit without calling C_Finalize.

The file must contain all changes without its write-ahead log. A write-ahead log that belongs to a different copy of the
database must be rejected.
"""

import _ctypes
import contextlib
import ctypes
import functools
import os
import pathlib
import re
import shutil
import sqlite3
import sys

import cryptoki as ck
import lab
from host_process import MODULE, in_child, log_in, make_key, start
from sharing import local_only

FOREIGN = "does not belong to estate.db"
LIBC = ctypes.CDLL(None)
# This script needs a new process. The test process has already initialized OpenSSL, whose exit handler would run while
# the threads are still working.
THREADS = """
import ctypes, os, sys, threading, cryptoki as ck

def work(session):
    key = {ck.VALUE_LEN: 16, ck.TOKEN: True}
    session.generate(0x1080, key)
    meeting.wait()
    while True:
        session.generate(0x1080, key)

module, meeting = ck.Module(sys.argv[1]), threading.Barrier(4)
module.call("C_Initialize", None)
module.open().login(os.environ["CLOUDHSM_PIN"])
for _ in range(3):
    threading.Thread(target=work, args=(module.open(),)).start()
meeting.wait(60)
ctypes.CDLL(None).exit(0)
"""


def program(function):
    """Runs a function in a child process, which then calls the C library's exit() so that exit handlers run."""
    in_child(lambda: (function(), LIBC.exit(0)))


def make_keys(count):
    session = log_in()
    for _ in range(count):
        make_key(session)
    return session


class ExitCase(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.database = pathlib.Path(self.estate.database())
        self.log = self.database.with_name("estate.db-wal")
        os.environ.update(LOCALHSM_HOME=self.estate.home, LOCALHSM_CLIENT=self.estate.client)

    def count_keys(self, **env):
        return self.estate.ask("key", "list", as_user=lab.ALICE, env=env)["total_key_count"]

    def keys_without_the_log(self):
        copy = pathlib.Path(self.estate.path("copy"))
        shutil.rmtree(copy, ignore_errors=True)
        copy.mkdir()
        for name in "estate.db", "estate.key":
            shutil.copy(self.database.with_name(name), copy)
        return self.count_keys(LOCALHSM_HOME=str(copy))


class ExitTest(ExitCase):
    @local_only("it is about SQLite's files")
    def test_database_copy_contains_all_keys_and_can_be_restored(self):
        program(lambda: make_keys(3))
        self.assertEqual(self.keys_without_the_log(), 3)
        copy = self.database.read_bytes()
        program(lambda: make_keys(10))
        self.database.write_bytes(copy)
        self.assertEqual(self.count_keys(), 3)

    @local_only("it is about SQLite's files")
    def test_exit_checkpoints_after_openssl_cleanup(self):
        program(lambda: (make_keys(1), ctypes.CDLL("libcrypto.so.3").OPENSSL_cleanup()))
        self.assertEqual(self.keys_without_the_log(), 1)

    @local_only("it is about SQLite's files")
    def test_unload_without_finalize_checkpoints(self):
        def unload():
            session = log_in(shutil.copy(MODULE, self.estate.path("second.so")))
            make_key(session)
            _ctypes.dlclose(session.module.library._handle)

        program(unload)
        self.assertEqual(self.keys_without_the_log(), 1)

    @local_only("it is about SQLite's files")
    def test_exit_checkpoints_while_threads_create_keys(self):
        done = self.estate.run(sys.executable, "-Bc", THREADS, MODULE, check=True,
                               env={**lab.ALICE, "PYTHONPATH": os.path.dirname(ck.__file__)})
        self.assertEqual(done.stderr, "")
        self.assertGreaterEqual(self.keys_without_the_log(), 3)

    def test_child_exit_does_not_affect_the_parent(self):
        def parent():
            session = make_keys(1)
            for fork in os.fork, ctypes.PyDLL(None)._Fork:
                in_child(lambda: LIBC.exit(0), fork)
            program(lambda: make_keys(1))
            make_key(session)
            self.assertEqual(len(session.find({ck.LABEL: "made"})), 3)

        program(parent)
        self.assertEqual(self.count_keys(), 3)

    @local_only("it is about SQLite's files")
    def test_last_process_completes_a_blocked_checkpoint(self):
        def last():
            log_in()
            os.write(tell, b".")
            os.read(go, 1)
            LIBC.exit(0)

        (told, tell), (go, let) = os.pipe(), os.pipe()
        child = start(last)
        os.close(tell)
        os.read(told, 1)
        with contextlib.closing(sqlite3.connect(self.database)) as reader:
            reader.executescript("BEGIN; SELECT count(*) FROM sqlite_schema")
            self.estate.ask("key", "generate-symmetric", "aes", "--label", "a", "--key-length-bytes", "16",
                            as_user=lab.ALICE)
        before = self.keys_without_the_log()
        os.write(let, b".")
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual((before, self.keys_without_the_log()), (0, 1))

    @local_only("it is about SQLite's files")
    def test_engine_checkpoints_on_exit(self):
        if "LOCALHSM_TEST_ENGINE" not in os.environ:
            self.skipTest("this OpenSSL has no engines")
        self.estate.run("openssl", "genrsa", "-engine", os.environ["LOCALHSM_TEST_ENGINE"], "2048",
                        env=lab.ALICE, check=True)
        self.assertEqual(self.keys_without_the_log(), 2)


class MismatchedWalTest(ExitCase):
    def put_back_beside(self, leave_log):
        copy = self.database.read_bytes()
        program(lambda: make_keys(30))
        leave_log()
        self.database.write_bytes(copy)

    def assert_named_and_harmless(self):
        files = self.database.read_bytes(), self.log.read_bytes()
        self.assertStartError(self.estate.cli("key", "list", as_user=lab.ALICE), re.compile(FOREIGN))
        self.assertIn(FOREIGN, self.estate.run("localhsm", "doctor").stdout)
        self.assertEqual(files, (self.database.read_bytes(), self.log.read_bytes()))
        for side in self.database.parent.glob("estate.db-*"):
            side.unlink()
        self.assertEqual(self.count_keys(), 0)

    @local_only("it is about SQLite's files")
    def test_mismatched_wal_from_a_killed_process_is_rejected(self):
        self.put_back_beside(functools.partial(in_child, lambda: make_keys(2)))
        self.assert_named_and_harmless()

    @local_only("it is about SQLite's files")
    def test_mismatched_wal_with_only_logins_is_rejected(self):
        self.put_back_beside(self.count_keys)
        self.assert_named_and_harmless()

    @local_only("it is about SQLite's files")
    def test_mismatched_wal_newer_than_the_database_is_rejected(self):
        self.put_back_beside(functools.partial(in_child, lambda: make_keys(2)))
        later = self.database.stat().st_ctime + 10
        os.utime(self.log, (later, later))
        self.assertIn(FOREIGN, str(self.estate.cli("key", "list", as_user=lab.ALICE)))

    @local_only("it is about SQLite's files")
    def test_matching_wal_of_a_copied_database_is_used(self):
        in_child(lambda: make_keys(2))
        self.database.write_bytes(self.database.read_bytes())
        self.assertEqual((self.keys_without_the_log(), self.count_keys()), (0, 2))


if __name__ == "__main__":
    lab.main()
