"""A proxy for PostgreSQL that shows each request of a client to a function, which may break the connection there."""

import contextlib
import os
import shutil
import socket
import struct
import tempfile
import threading
import time

import postgres

# The messages after which a client may wait: Sync, Query, Flush, CopyDone, Terminate.
LAST_OF_REQUEST = b"SQHcX"
NEW_KEY = "INTO key_version"


def shut(end, how=socket.SHUT_RDWR):
    with contextlib.suppress(OSError):
        end.shutdown(how)


class Request:
    """What a client sends in one round trip."""

    def __init__(self):
        self.data = b""
        self.statements = []

    @property
    def commits(self):
        return any("COMMIT" in text.replace("COMMITTED", "") for text in self.statements)


def commit_of(text):
    """Selects the first COMMIT with or after a statement that has this text."""
    seen = []

    def counts(request):
        seen.extend(statement for statement in request.statements if text in statement)
        return bool(seen) and request.commits
    return counts


def statement_with(text):
    return lambda request: any(text in statement for statement in request.statements)


class Link:
    """One client's connection. Each request gets one call of forward or of a function that cuts."""

    def __init__(self, client, server):
        self.client, self.server = client, server
        self.prepared = {}
        self.is_muted = False
        self.answering = threading.Thread(target=self.pass_answers, daemon=True)

    def pass_answers(self):
        with contextlib.suppress(OSError):
            while data := self.server.recv(65536):
                if not self.is_muted:
                    self.client.sendall(data)
        shut(self.client)

    def requests(self, stream):
        length = stream.read(4)
        if len(length) == 4:
            self.server.sendall(length + stream.read(struct.unpack("!I", length)[0] - 4))
        request = Request()
        while len(head := stream.read(5)) == 5:
            kind, body = head[:1], stream.read(struct.unpack("!I", head[1:])[0] - 4)
            request.data += head + body
            first, second, *_ = [field.decode("latin-1") for field in body.split(b"\0", 2)[:2]] + [""]
            if kind == b"P":
                self.prepared[first] = second
            elif kind in b"BQ":
                request.statements.append(self.prepared.get(second, "") if kind == b"B" else first)
            if kind in LAST_OF_REQUEST:
                yield request
                request = Request()

    def run(self, decide):
        self.answering.start()
        with self.client, self.server, self.client.makefile("rb") as stream:
            with contextlib.suppress(OSError):
                for request in self.requests(stream):
                    decide(self, request)
            shut(self.server)
            self.answering.join()

    def forward(self, request):
        self.server.sendall(request.data)

    def lose_request(self, _request):
        shut(self.server)
        shut(self.client)

    def lose_answer(self, request):
        """The server does all that was asked before the client learns of the break."""
        self.is_muted = True
        self.forward(request)
        shut(self.server, socket.SHUT_WR)
        self.answering.join()

    def deliver_late(self, request):
        """The request arrives when the client has had time to connect again, and to look for its result."""
        shut(self.client)
        time.sleep(1)
        self.lose_answer(request)


class Cutter:
    """A context manager. Clients connect to url. decide(link, request) replaces Link.forward. While is_down, it
    hangs up on new clients."""

    def __init__(self, server):
        self.target = os.path.join(server.dir, f".s.PGSQL.{server.port}")
        self.decide = Link.forward
        self.is_down = False
        self.dir = tempfile.mkdtemp(prefix="cut")
        self.url = f"postgresql://{postgres.USER}@/{postgres.DATABASE}?host={self.dir}"
        self.listener = socket.create_server(os.path.join(self.dir, ".s.PGSQL.5432"), family=socket.AF_UNIX)
        self.accepting = threading.Thread(target=self.accept, daemon=True)

    def __enter__(self):
        self.accepting.start()
        return self

    def __exit__(self, *unused):
        shut(self.listener)
        self.accepting.join()
        self.listener.close()
        shutil.rmtree(self.dir)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                if self.is_down:
                    client.close()
                    continue
                server = socket.socket(socket.AF_UNIX)
                server.connect(self.target)
                threading.Thread(target=Link(client, server).run, daemon=True,
                                 args=[lambda link, request: self.decide(link, request)]).start()
