"""What the tests of the endpoint share: a server over an estate of its own, and clients that know no other address."""

import base64
import contextlib
import fcntl
import http.client
import json
import os
import signal
import socket
import struct
import subprocess
import unittest
import warnings

TESTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..")

# Before boto3 is loaded: it looks for settings of the user who runs the tests.
for name in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[name]
os.environ.update(AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE=os.devnull, HOME=os.devnull,
                  AWS_SHARED_CREDENTIALS_FILE=os.devnull, AWS_MAX_ATTEMPTS="1")

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

from lab import Lab

REGION = "us-east-1"
ARN = f"arn:aws:kms:{REGION}:111122223333:"
TARGETS = {"kms": "TrentService", "cloudhsmv2": "BaldrApiService"}
SIOCGIFFLAGS, SIOCSIFFLAGS, IFF_UP = 0x8913, 0x8914, 0x1


def raise_loopback():
    """A new network namespace has only a loopback device, and that is down."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as end:
        request = struct.pack("16sh14x", b"lo", 0)
        flags, = struct.unpack("16xh14x", fcntl.ioctl(end, SIOCGIFFLAGS, request))
        if not flags & IFF_UP:
            fcntl.ioctl(end, SIOCSIFFLAGS, struct.pack("16sh14x", b"lo", flags | IFF_UP))


class EndpointTest(unittest.TestCase):
    recipe = None
    secret = ""  # that the server verifies signatures with
    variables = {}  # of the server's environment

    @classmethod
    def setUpClass(cls):
        # Clients close their connections when they feel like it.
        warnings.simplefilter("ignore", ResourceWarning)
        raise_loopback()
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.estate = cls.lab.estate(cls.recipe or "none")
        cls.start()
        cls.addClassCleanup(lambda: cls.stop())
        cls.kms = cls.client("kms")

    @classmethod
    def start(cls, port=0):
        cls.server = subprocess.Popen(
            [os.path.join(cls.lab.bin, "localhsm"), "serve", "--port", str(port)],
            env=cls.estate.environment({"LOCALHSM_SECRET_ACCESS_KEY": cls.secret}, cls.variables),
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, encoding="utf-8")
        cls.url = cls.server.stdout.readline().strip()
        if not cls.url:
            raise AssertionError(cls.server.stderr.read())
        if not (said := cls.server.stderr.readline()).startswith("Status page: "):
            raise AssertionError(said)
        cls.port = int(cls.url.rpartition(":")[2])

    @classmethod
    def stop(cls, how=signal.SIGTERM):
        cls.server.send_signal(how)
        said = cls.server.communicate(timeout=60)
        if how != signal.SIGKILL and (cls.server.returncode != 0 or said != ("", "")):
            raise AssertionError(f"{cls.server.returncode} {said}")

    @classmethod
    def client(cls, service, region=REGION, secret=None):
        return boto3.client(service, endpoint_url=cls.url, region_name=region, aws_access_key_id="test",
                            aws_secret_access_key=secret or cls.secret or "test",
                            config=Config(retries={"max_attempts": 0}))

    def call(self, operation, region=REGION, service="kms", **members):
        """Calls a service with what is newer than Debian's boto3. Blobs of the answer stay base64."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port)) as connection:
            connection.request("POST", "/", json.dumps(members, default=lambda blob: base64.b64encode(blob).decode()), {
                "X-Amz-Target": f"{TARGETS[service]}.{operation}",
                "Authorization": f"AWS4-HMAC-SHA256 Credential=test/20260101/{region}/{service}/aws4_request, "
                                 "SignedHeaders=host, Signature=0"})
            answer = json.load(connection.getresponse())
        if "__type" in answer:
            message = answer.get("message", answer.get("Message", ""))
            raise ClientError({"Error": {"Code": answer["__type"], "Message": message}}, operation)
        return answer

    def refused(self, name, text, function, /, **arguments):
        """The exception, and the whole text or a part of it."""
        with self.assertRaises(ClientError) as caught:
            function(**arguments)
        error = caught.exception.response["Error"]
        self.assertEqual(name, error["Code"])
        if text is None:
            self.assertEqual("", error.get("Message", ""))
        else:
            self.assertIn(text, error["Message"])

    def make(self, **arguments):
        """The id and the ARN of a new key."""
        metadata = self.kms.create_key(**arguments)["KeyMetadata"]
        return metadata["KeyId"], metadata["Arn"]

    def state(self, key):
        return self.kms.describe_key(KeyId=key)["KeyMetadata"]["KeyState"]

    def pass_time(self, span):
        self.estate.lab_command("clock", "advance", "--by", span)
