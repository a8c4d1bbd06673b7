"""A PostgreSQL proxy that passes each client request to a callback, which can forward it or break the connection."""

import contextlib
import os
import shutil
import socket
import struct
import tempfile
import threading
import time

import postgres

# These message types end a request, because the client might then wait: Sync, Query, Flush, CopyDone, and Terminate.
LAST_OF_REQUEST = b"SQHcX"
NEW_KEY = "INTO key_version"


def shut(end, how=socket.SHUT_RDWR):
    with contextlib.suppress(OSError):
        end.shutdown(how)


class Request:
    """The bytes and SQL statements that a client sends in one round trip."""

    def __init__(self):
        self.data = b""
        self.statements = []

    @property
    def commits(self):
        return any("COMMIT" in text.replace("COMMITTED", "") for text in self.statements)


def commit_of(text):
    """Returns a predicate that matches COMMIT requests once a statement that contains 'text' has been seen."""
    seen = []

    def counts(request):
        seen.extend(statement for statement in request.statements if text in statement)
        return bool(seen) and request.commits
    return counts


def statement_with(text):
    return lambda request: any(text in statement for statement in request.statements)


class Link:
    """One client's connection through the proxy.

    Each request must be passed to exactly one of forward(), lose_request(), lose_answer(), or deliver_late().
    """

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
        """Lets the server finish the request, but closes the connection without forwarding the response."""
        self.is_muted = True
        self.forward(request)
        shut(self.server, socket.SHUT_WR)
        self.answering.join()

    def deliver_late(self, request):
        """Disconnects the client, and delivers the request after the client has had time to check for its result."""
        shut(self.client)
        time.sleep(1)
        self.lose_answer(request)


class Cutter:
    """A context manager that runs the proxy. Clients connect to its 'url' attribute.

    Set 'decide' to a function that handles each request in place of Link.forward(). While 'is_down' is true, the proxy
    closes new connections immediately.
    """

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
