"""Runs `localhsm serve` on a free loopback port, and sends KMS requests to it without an AWS SDK."""

import contextlib
import http.client
import json
import subprocess

import unavailable

HEADERS = {"Authorization": "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/kms/aws4_request"}


@contextlib.contextmanager
def serve(estate):
    """Starts the server and yields its process, whose 'port' attribute is the port that it listens on."""
    unavailable.need_endpoint()
    with subprocess.Popen([estate.lab.program("localhsm"), "serve", "--port", "0"], env=estate.environment(),
                          stdout=subprocess.PIPE, encoding="utf-8") as server:
        try:
            server.port = int(server.stdout.readline().rpartition(":")[2])
            yield server
        finally:
            server.terminate()


def connect(port):
    return http.client.HTTPConnection("127.0.0.1", port)


def call(end, operation, **members):
    """Sends a KMS request over the HTTP connection 'end', and returns the response. Raises an exception on failure."""
    end.request("POST", "/", json.dumps(members), {**HEADERS, "X-Amz-Target": f"TrentService.{operation}"})
    response = end.getresponse()
    answer = json.loads(response.read())
    if response.status != 200:
        raise RuntimeError(f"{operation}: {answer}")
    return answer


def kms(port, operation, **members):
    """Sends one KMS request over a new connection, and returns the response."""
    with contextlib.closing(connect(port)) as end:
        return call(end, operation, **members)
