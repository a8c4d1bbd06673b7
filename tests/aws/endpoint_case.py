"""Provides the base class for tests of 'localhsm serve'.

Each test class gets its own estate, its own server, and boto3 clients that connect only to that server.
"""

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

# Clear the AWS settings before importing boto3, so that it doesn't use the developer's configuration or credentials.
for name in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[name]
os.environ.update(AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE=os.devnull, HOME=os.devnull,
                  AWS_SHARED_CREDENTIALS_FILE=os.devnull, AWS_MAX_ATTEMPTS="1")

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

import unavailable
from lab import Lab

REGION = "us-east-1"
ARN = f"arn:aws:kms:{REGION}:111122223333:"
TARGETS = {"kms": "TrentService", "cloudhsmv2": "BaldrApiService"}
SIOCGIFFLAGS, SIOCSIFFLAGS, IFF_UP = 0x8913, 0x8914, 0x1


def raise_loopback():
    """Brings up the loopback interface, which is initially down in a new network namespace."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as end:
        request = struct.pack("16sh14x", b"lo", 0)
        flags, = struct.unpack("16xh14x", fcntl.ioctl(end, SIOCGIFFLAGS, request))
        if not flags & IFF_UP:
            fcntl.ioctl(end, SIOCSIFFLAGS, struct.pack("16sh14x", b"lo", flags | IFF_UP))


class EndpointTest(unittest.TestCase):
    recipe = None
    secret = ""  # The secret access key that the server uses to verify request signatures
    variables = {}  # Additional environment variables for the server

    @classmethod
    def setUpClass(cls):
        # boto3 clients leave their connections open, which would cause resource warnings.
        warnings.simplefilter("ignore", ResourceWarning)
        unavailable.need_endpoint()
        raise_loopback()
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.estate = cls.lab.estate(cls.recipe or "none")
        if not cls.recipe:
            cls.estate.lab_command("set", "lag", "none")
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
        """Calls an operation without boto3, so that tests can use API features that Debian's boto3 doesn't have.

        Binary fields in the response remain Base64-encoded.
        """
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
        """Asserts that the call fails with the error code 'name' and a message that contains 'text'.

        If 'text' is None, the message must be empty.
        """
        with self.assertRaises(ClientError) as caught:
            function(**arguments)
        error = caught.exception.response["Error"]
        self.assertEqual(name, error["Code"])
        if text is None:
            self.assertEqual("", error.get("Message", ""))
        else:
            self.assertIn(text, error["Message"])

    def make(self, **arguments):
        """Creates a KMS key, and returns its ID and ARN."""
        metadata = self.kms.create_key(**arguments)["KeyMetadata"]
        return metadata["KeyId"], metadata["Arn"]

    def state(self, key):
        return self.kms.describe_key(KeyId=key)["KeyMetadata"]["KeyState"]

    def pass_time(self, span):
        self.estate.lab_command("clock", "advance", "--by", span)
