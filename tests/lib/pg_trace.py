"""Counts a client host's round trips to PostgreSQL, using a proxy that parses the client's protocol messages.

A round trip is a list of statements followed by a message that requests their results: Sync, Flush, or a simple Query.
The COMMIT of a read-only transaction isn't counted, because the driver doesn't wait for its result.
"""

import contextlib
import ctypes
import os
import socket
import struct
import tempfile
import threading
import time

import cryptoki as ck
import lab
import serving
import sql_trace

SOCKET = ".s.PGSQL.5432"
AES_KEY_GEN = 0x1080
SIGN = "crypto sign ecdsa --key-filter attr.label=signer --hash-function sha256 --data bQ==".split()
GENERATE = "key generate-symmetric aes --key-length-bytes 32 --label new".split()
WRITERS_LOCK = "advisory_xact_lock"


def messages(stream):
    """Yields (type, body, raw bytes) for each protocol message. The startup message has an empty type."""
    size = 4
    while len(head := stream.read(size)) == size:
        body = stream.read(struct.unpack("!I", head[-4:])[0] - 4)
        yield head[:-4], body, head + body
        size = 5


class Proxy:
    """A context manager that listens at 'url' and forwards connections to a postgres.Server.

    'trips' lists the round trips so far. If the 'before' callback is set, it is called with each round trip before the
    server receives it.
    """

    def __init__(self, server):
        self.target = os.path.join(server.dir, SOCKET)
        self.dir = tempfile.TemporaryDirectory()
        self.url = server.url.replace(server.dir, self.dir.name)
        self.trips, self.before = [], None
        self.listener = socket.socket(socket.AF_UNIX)

    def __enter__(self):
        self.listener.bind(os.path.join(self.dir.name, SOCKET))
        self.listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()
        return self

    def __exit__(self, *unused):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
        self.dir.cleanup()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.relay, args=self.listener.accept()[:1], daemon=True).start()

    def relay(self, client):
        with client, client.makefile("rb") as stream, socket.socket(socket.AF_UNIX) as server:
            server.connect(self.target)
            answers = threading.Thread(target=self.pass_answers, args=(server, client), daemon=True)
            answers.start()
            with contextlib.suppress(OSError):
                self.pass_requests(stream, server)
                server.shutdown(socket.SHUT_WR)
            answers.join()

    @staticmethod
    def pass_answers(server, client):
        with contextlib.suppress(OSError):
            while data := server.recv(65536):
                client.sendall(data)
            client.shutdown(socket.SHUT_RDWR)

    def pass_requests(self, stream, server):
        prepared, trip, held, is_reading = {}, [], b"", False
        for kind, body, whole in messages(stream):
            words = body.decode("latin-1").split("\0")
            held += whole
            if kind == b"P":
                prepared[words[0]] = words[1]
            elif kind in (b"B", b"Q"):
                trip.append(prepared[words[1]] if kind == b"B" else words[0])
            if kind in (b"P", b"B", b"D", b"E", b"C"):
                continue
            if kind in (b"S", b"H", b"Q"):
                if not is_reading or trip != ["COMMIT"]:
                    self.note(trip)
                for statement in trip:
                    if statement.startswith("BEGIN"):
                        is_reading = statement.endswith("READ ONLY")
                trip = []
            server.sendall(held)
            held = b""

    def note(self, trip):
        self.trips.append(trip)
        if self.before:
            self.before(trip)

    def of(self, work, other=lambda: None, size=len):
        """Runs work() several times, and returns the round trips of the run that had the fewest.

        other() is called before each run, and its round trips aren't counted.
        """
        def once():
            other()
            self.trips = []
            work()
            return list(self.trips)

        return min((once() for _ in range(sql_trace.TRIES)), key=size)


def join(invitation, made, name, url):
    """Creates a client host in the lab.Lab 'made', and joins it to a shared estate through the database at 'url'."""
    host = lab.Estate(made, name)
    host.lab_command("join", invitation, "--database", url)
    return host


def takes_lock(trip):
    return any(WRITERS_LOCK in statement for statement in trip)


class Counter:
    """A context manager that measures the round trips of a host that is logged in through the PKCS #11 library.

    'other' is a second host that shares the same estate, but doesn't use the proxy.
    """

    def __init__(self, proxy, host, other):
        self.proxy, self.host, self.other = proxy, host, other
        self.application = sql_trace.Application(host)

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        self.host.ask("key", "delete", "--filter", "attr.label=signer", as_user=lab.ALICE)
        self.application.__exit__()

    def log_in_elsewhere(self):
        self.other.ask("key", "list", as_user=lab.BOB)

    def command(self, words):
        return self.proxy.of(lambda: self.host.ask(*words, as_user=lab.ALICE))

    def signing(self, other=lambda: time.sleep(0.001)):
        """Returns the round trips of C_SignInit and C_Sign together, after the lease on cached data has expired."""
        def sign():
            session = self.application.session
            session.call("C_SignInit", ctypes.byref(ck.Mechanism(sql_trace.ECDSA)), self.application.key)
            session.call("C_Sign", ck.buffer(bytes(32)), 32, ck.buffer(bytes(64)), ctypes.byref(ck.ULONG(64)))

        return self.proxy.of(sign, other)

    def encrypting(self):
        with serving.serve(self.host) as server:
            key = serving.kms(server.port, "CreateKey")["KeyMetadata"]["KeyId"]
            with contextlib.closing(serving.connect(server.port)) as end:
                return self.proxy.of(lambda: serving.call(end, "Encrypt", KeyId=key, Plaintext="bQ=="))

    def making_key(self):
        """Returns the round trips of C_GenerateKey, from its request for the write lock until COMMIT.

        Another host generates a key just before the lock is requested.
        """
        def overtake(trip):
            if takes_lock(trip):
                self.other.ask(*GENERATE, as_user=lab.BOB)

        self.proxy.before = overtake
        trips = self.proxy.of(lambda: self.application.session.generate(AES_KEY_GEN,
                                                                        {ck.VALUE_LEN: 32, ck.TOKEN: True}))
        self.proxy.before = None
        first = min(i for i, trip in enumerate(trips) if takes_lock(trip))
        last = max(i for i, trip in enumerate(trips) if "COMMIT" in trip)
        return trips[first:last + 1]
