"""Helpers for the tests of shared PostgreSQL databases: client hosts, long-running programs, and error checks."""

import contextlib
import enum
import http.client
import itertools
import json
import os
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import postgres
from lab import ALICE, Estate, Lab

HERE = os.path.dirname(os.path.abspath(__file__))
LOST = "was lost, so any logins and session keys were discarded. Try again. Nothing was changed"
DOUBT = "The change might have been saved despite this error"
NUMBERS = itertools.count(1)


class Outcome(enum.Enum):
    DONE = "done"
    NOT_DONE = "not done"
    UNKNOWN = "unknown"


def outcome_of(succeeded, text):
    """Classifies a command's result. An error means that nothing changed, unless it says the outcome is unknown."""
    return Outcome.DONE if succeeded else Outcome.UNKNOWN if DOUBT in text else Outcome.NOT_DONE


def said(result):
    return result.stdout + result.stderr


def make_key(label):
    return ["key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "16"]


def keys_of(host, *options):
    """Returns the label and cluster coverage of each key that the user alice can see."""
    listed = host.ask("key", "list", "--verbose", "--max-items", "10000", *options, as_user=ALICE)["matched_keys"]
    return sorted((key["attributes"]["label"], key["key-info"]["cluster-coverage"]) for key in listed)


def together(*functions):
    """Calls each function in its own thread, and returns the results."""
    with ThreadPoolExecutor(len(functions)) as threads:
        return [future.result() for future in [threads.submit(function) for function in functions]]


class Team:
    """Creates client hosts that share one estate in PostgreSQL."""

    def __init__(self, lab):
        self.lab = lab
        self.name = f"team{next(NUMBERS)}"
        self.schema = f"localhsm_{self.name}"
        self.invitation = os.path.join(lab.dir, f"{self.name}.json")

    def host(self, snapshot=None):
        """Creates a host that hasn't joined the shared account, and optionally loads a snapshot on it."""
        host = Estate(self.lab, f"host{next(NUMBERS)}")
        if snapshot:
            host.lab_command("snapshot", "load", snapshot)
        return host

    def share_words(self, url):
        return ["share", "--database", url, "--invitation", self.invitation, "--name", self.name]

    def share(self, url, snapshot=None):
        """Creates the first host, and runs 'localhsm share' on it."""
        host = self.host(snapshot)
        host.lab_command(*self.share_words(url))
        return host

    def join(self, url=None):
        host = self.host()
        host.lab_command("join", self.invitation, *(["--database", url] if url else []))
        return host


class SharedTest(unittest.TestCase):
    """Provides one PostgreSQL server per test class, and a snapshot of a cluster with the users alice and bob."""

    maxDiff = None
    server_options = {}

    @classmethod
    def setUpClass(cls):
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.lab = stack.enter_context(Lab())
        cls.server = stack.enter_context(postgres.Server({"fsync": "off"}, **cls.server_options))
        cls.snapshot = cls.lab.estate("saved").path("lab.snapshot")

    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.team = Team(self.lab)

    def keep(self, manager):
        """Enters the context manager, and exits it when the test ends."""
        return self.stack.enter_context(manager)


class Running:
    """Runs a program until the 'with' block ends. The test fails if the program exits earlier."""

    def __init__(self, host, *words, env=None):
        self.process = subprocess.Popen(words, env=host.environment(env or {}), cwd=host.work, encoding="utf-8",
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        status = self.process.poll()
        self.process.kill()
        self.process.communicate()
        assert status is None, f"{self.process.args} ended with status {status}"

    def read(self):
        line = self.process.stdout.readline()
        assert line, f"{self.process.args} ended with status {self.process.wait()}"
        return line.strip()

    def ask(self, line):
        print(line, file=self.process.stdin, flush=True)
        return self.read()


class Application(Running):
    """Runs application.py, a PKCS #11 application that reads commands from standard input."""

    def __init__(self, host, env=None):
        super().__init__(host, sys.executable, os.path.join(HERE, "application.py"), os.environ["LOCALHSM_TEST_PKCS11"],
                         env={**ALICE, "PYTHONPATH": os.environ["PYTHONPATH"], "PYTHONDONTWRITEBYTECODE": "1",
                              **(env or {})})


class Endpoint(Running):
    """Runs 'localhsm serve' on a free port."""

    def __init__(self, host):
        super().__init__(host, host.lab.program("localhsm"), "serve", "--port", "0")
        self.port = int(self.read().rpartition(":")[2])

    def request(self, *arguments):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)) as connection:
            connection.request(*arguments)
            response = connection.getresponse()
            return response.status, json.load(response)

    def kms(self, operation, **members):
        """Calls a KMS operation, and returns the HTTP status code and the parsed response."""
        return self.request("POST", "/", json.dumps(members), {
            "X-Amz-Target": f"TrentService.{operation}",
            "Authorization": "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/kms/aws4_request, "
                             "SignedHeaders=host, Signature=0"})
