"""`localhsm serve` on a free port of the loopback address, and plain KMS calls to it."""

import contextlib
import http.client
import json
import subprocess

HEADERS = {"Authorization": "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/kms/aws4_request"}


@contextlib.contextmanager
def serve(estate):
    """Gives the process. Its member port says where it listens."""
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
    """The answer of an operation that must succeed."""
    end.request("POST", "/", json.dumps(members), {**HEADERS, "X-Amz-Target": f"TrentService.{operation}"})
    response = end.getresponse()
    answer = json.loads(response.read())
    if response.status != 200:
        raise RuntimeError(f"{operation}: {answer}")
    return answer


def kms(port, operation, **members):
    """The same, over a connection of its own."""
    with contextlib.closing(connect(port)) as end:
        return call(end, operation, **members)
