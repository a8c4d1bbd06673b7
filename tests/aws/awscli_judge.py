"""Runs the real AWS CLI inside the test process, so that tests can compare its output with localhsm's.

Each HTTP request is intercepted and passed to the api-call program, which calls the simulated API. Any attempt to open
a network connection fails the test.
"""

import contextlib
import io
import json
import os
import socket
import subprocess
import sys

import awscli.clidriver
from botocore.awsrequest import AWSResponse

# This HTTP header names the operation, for example "BaldrApiService.CreateHsm".
TARGET = "X-Amz-Target"

# AWS added these fields to the API after Debian's version of the AWS CLI was released. Each tuple contains the
# structure, the field name, the field type, and the name of the preceding field.
SINCE = [
    ("Hsm", "EniIpV6", "String", "EniIp"),
    ("Hsm", "HsmType", "String", "HsmId"),
    ("Cluster", "HsmTypeRollbackExpiration", "Timestamp", "HsmType"),
    ("Cluster", "NetworkType", "String", "VpcId"),
    ("Cluster", "Mode", "String", "TagList"),
    ("Backup", "BackupArn", "String", "BackupId"),
    ("Backup", "HsmType", "String", "TagList"),
    ("Backup", "Mode", "String", "HsmType"),
    ("CreateClusterRequest", "NetworkType", "String", "SubnetIds"),
    ("CreateClusterRequest", "Mode", "String", "TagList"),
    ("DescribeBackupsRequest", "Shared", "Boolean", "Filters"),
]


def complete(model):
    """Adds the newer API fields to the AWS CLI's cloudhsmv2 model, in the order that AWS uses."""
    for structure, member, type_name, before in SINCE:
        members = model["shapes"][structure]["members"]
        if member in members:
            continue
        items = list(members.items())
        items.insert(list(members).index(before) + 1, (member, {"shape": type_name}))
        members.clear()
        members.update(items)
    model["shapes"]["HsmType"].pop("pattern", None)
    return model


class SocketOpened(BaseException):
    """Reports a connection attempt. It derives from BaseException so that the AWS CLI doesn't catch it and retry."""


def refuse(*unused, **also_unused):
    raise SocketOpened("AWS CLI opened a connection")


def close_the_net():
    for name in ("connect", "connect_ex", "bind", "sendto"):
        setattr(socket.socket, name, refuse)
    socket.create_connection = socket.getaddrinfo = refuse


class Raw(io.BytesIO):
    """An HTTP response body with the stream() method that urllib3 responses have."""

    def stream(self, **unused):
        return iter(lambda: self.read(65536), b"")


def answer_of(status, body):
    headers = {"Content-Type": "application/x-amz-json-1.1", "Content-Length": str(len(body))}
    return AWSResponse("https://localhost/", status, headers, Raw(body))


class Judge:
    """Runs AWS CLI commands against the estate in the directory 'home'.

    The 'program' argument is the path of the api-call executable.
    """

    def __init__(self, program, home):
        self.program, self.home = program, home
        self.create = awscli.clidriver.create_clidriver
        close_the_net()

    def serve(self, request, **unused):
        target = request.headers[TARGET]
        operation = (target.decode() if isinstance(target, bytes) else target).removeprefix("BaldrApiService.")
        region = request.url.split("//")[1].split(".")[1]
        done = subprocess.run([self.program, self.home, region, operation], input=request.body,
                              capture_output=True, check=False)
        if done.returncode == 0:
            return answer_of(200, done.stdout)
        name, _, message = done.stdout.decode().rstrip("\n").partition("\n")
        return answer_of(400, json.dumps({"__type": name, "Message": message}).encode())

    def driver(self, *args):
        driver = self.create(*args)
        loader = driver.session.get_component("data_loader")
        load = loader.load_service_model

        def load_completed(service_name, type_name, *more):
            model = load(service_name, type_name, *more)
            return complete(model) if (service_name, type_name) == ("cloudhsmv2", "service-2") else model

        loader.load_service_model = load_completed
        driver.session.register("before-send.cloudhsm-v2", self.serve)
        driver.session.register("before-send.cloudhsm", self.serve)
        driver.session.register("before-send.kms", self.serve)
        return driver

    def run(self, words, environment, directory):
        """Runs an AWS CLI command, and returns its exit status, standard output, and standard error."""
        out, err = io.StringIO(), io.StringIO()
        before, here = dict(os.environ), os.getcwd()
        awscli.clidriver.create_clidriver = self.driver
        try:
            os.environ.clear()
            # Keep AWS_DATA_PATH, which the AWS CLI sets on import so that it can find its data files.
            os.environ.update({"AWS_DATA_PATH": before["AWS_DATA_PATH"], **environment})
            os.chdir(directory)
            sys.argv = ["aws", *words]
            with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
                status = awscli.clidriver.main()
        finally:
            os.chdir(here)
            os.environ.clear()
            os.environ.update(before)
        return status, out.getvalue(), err.getvalue()
