#!/usr/bin/python3
"""Tests the listening addresses and request authentication of 'localhsm serve'.

The tests connect only to loopback addresses and to addresses in their own network namespaces.
"""

import contextlib
import datetime
import grp
import http.client
import json
import os
import pwd
import select
import shutil
import signal
import socket
import subprocess
import sys
import unittest
import time
import urllib.parse
from unittest import mock

from endpoint_case import REGION, EndpointTest, raise_loopback

from botocore import auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

import sanitizers
from lab import Lab
from namespaces import IS_REAL_ROOT

SECRET = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"
VARIABLE = "LOCALHSM_SECRET_ACCESS_KEY"
MISMATCH = "The request signature we calculated does not match the signature you provided."
LIST_KEYS = {"X-Amz-Target": "TrentService.ListKeys", "Content-Type": "application/x-amz-json-1.1"}
IP = shutil.which("ip")

# This script runs in the client's network namespace. It calls CreateKey with each secret access key and prints the
# result. An empty secret sends an unsigned request.
CLIENT = """
import sys, boto3, botocore, botocore.config
for secret in sys.argv[2:]:
    config = botocore.config.Config(signature_version=None if secret else botocore.UNSIGNED)
    kms = boto3.client("kms", "us-east-1", endpoint_url=sys.argv[1], aws_access_key_id="any",
                       aws_secret_access_key=secret or "unused", config=config)
    try:
        print(kms.create_key()["KeyMetadata"]["KeyState"])
    except botocore.exceptions.ClientError as error:
        print(error.response["Error"]["Code"])
"""

# This script calls CreateKey at a host and port, and prints the response. With a third argument, it closes its socket
# instead of waiting for the response.
RAW_CLIENT = r"""
import socket, sys
with socket.create_connection((sys.argv[1], int(sys.argv[2]))) as end:
    end.sendall(b"POST / HTTP/1.0\r\nX-Amz-Target: TrentService.CreateKey\r\nContent-Length: 2\r\n"
                b"Authorization: AWS4-HMAC-SHA256 Credential=a/20260101/us-east-1/kms/aws4_request\r\n\r\n{}")
    print("" if sys.argv[3:] else end.makefile().read())
"""


def has_ipv6():
    with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
        return True
    return False


def fetch(url, method="GET", body=None, headers=None):
    """Sends an HTTP request, and returns the status code and body of the response."""
    parts = urllib.parse.urlsplit(url)
    with contextlib.closing(http.client.HTTPConnection(parts.netloc, timeout=60)) as connection:
        connection.request(method, url.partition(parts.netloc)[2] or "/", body, headers or {})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()


def clock_ahead(minutes):
    """Returns a context manager that shifts botocore's signing time by the given number of minutes."""
    then = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(minutes=minutes)
    if hasattr(auth, "get_current_datetime"):
        return mock.patch.object(auth, "get_current_datetime", return_value=then)
    return mock.patch.object(auth, "datetime", **{"datetime.utcnow.return_value": then})


class SignatureTest(EndpointTest):
    secret = SECRET

    def signed(self, method="POST", path="/", body="{}", headers=LIST_KEYS, service="kms", signer=auth.SigV4Auth):
        """Signs a request, and returns it as keyword arguments for fetch()."""
        request = AWSRequest(method, self.url + path, data=body, headers=headers)
        signer(Credentials("any", SECRET, "token"), service, REGION).add_auth(request)
        return {"url": request.url, "method": method, "body": body, "headers": dict(request.headers)}

    def answers(self, status, text, request, **changes):
        found, body = fetch(**{**request, **changes})
        self.assertEqual(status, found, body)
        self.assertIn(text, body)

    def test_each_service_rejects_a_wrong_secret_key(self):
        for service, operation, code in (("kms", "list_keys", "InvalidSignatureException"),
                                         ("cloudhsmv2", "describe_clusters", "InvalidSignatureException"),
                                         ("cloudhsm", "list_hsms", "InvalidSignatureException"),
                                         ("sts", "get_caller_identity", "SignatureDoesNotMatch")):
            getattr(self.client(service), operation)()
            self.refused(code, MISMATCH, getattr(self.client(service, secret="wrong"), operation))

    def test_body_path_and_target_are_signed(self):
        request = self.signed()
        self.answers(200, "Keys", request)
        self.answers(400, MISMATCH, request, body='{"Limit": 1}')
        self.answers(400, MISMATCH, request, url=self.url + "/other")
        self.answers(400, MISMATCH, request, url=self.url + "/?a=b")
        for change in {"X-Amz-Target": "TrentService.CreateKey"}, {"Host": "localhost"}:
            self.answers(400, MISMATCH, request, headers={**request["headers"], **change})
        request = self.signed(headers={})
        self.answers(400, "'X-Amz-Target' must be", request, headers={**request["headers"], **LIST_KEYS})
        self.answers(400, MISMATCH, self.signed(headers={**LIST_KEYS, "X-Amz-Content-SHA256": "UNSIGNED-PAYLOAD"}),
                     body='{"Limit": 1}')

    def test_request_canonicalization_matches_botocore(self):
        self.answers(200, "Keys", self.signed(path="/a%20b//c?z=1&a-b=%2F&a=2&a=1&a%3A=&e",
                                              headers={**LIST_KEYS, "X-Spaces": "a   b  c"}))
        self.answers(200, "Keys", self.signed(headers={**LIST_KEYS, "Date": "replaced by botocore"}))

    def test_incomplete_signatures(self):
        request = self.signed()
        whole = request["headers"]["Authorization"]
        elsewhere = "Credential=any/20260101/eu-west-1/kms/aws4_request"
        self.answers(400, "MissingAuthenticationTokenException", request, headers=LIST_KEYS)
        for name, value, text in (("Authorization", "Basic dGVzdA==", "Unsupported AWS 'algorithm'"),
                                  ("Authorization", whole.partition(", Signature")[0], "'Signature' parameter"),
                                  ("Authorization", whole.replace("/kms", ""), "exactly 5"),
                                  ("Authorization", whole.replace("host;", ""), "'Host' must be"),
                                  ("Authorization", whole.replace("host;", "host;Host;"), "each header once"),
                                  ("Authorization", whole.replace(" ", f" {elsewhere}, ", 1), "only one"),
                                  ("Authorization", whole[:-1], MISMATCH),
                                  ("Authorization", whole.replace("aws4_r", "r"), "valid terminator"),
                                  ("X-Amz-Date", "today", "ISO-8601"),
                                  ("X-Amz-Date", "20200101T000000Z", "Date in Credential scope")):
            self.answers(400, text, request, headers={**request["headers"], name: value})
        self.answers(400, "scoped to correct service: 'kms'", self.signed(service="s3"))

    def test_signature_expiry_uses_the_real_clock(self):
        self.pass_time("48h")
        for minutes, status, text in (-2, 200, "Keys"), (-20, 400, "Signature expired"), (20, 400, "not yet current"):
            with clock_ahead(minutes):
                request = self.signed()
            self.answers(status, text, request)

    def test_a_presigned_url(self):
        arguments = ("GET", "/?Action=GetCallerIdentity&Version=2011-06-15", None, {}, "sts", auth.SigV4QueryAuth)
        request = self.signed(*arguments)
        self.answers(200, "<Account>", request)
        self.answers(403, "SignatureDoesNotMatch", request, url=request["url"].replace("=3600", "=7200"))
        for minutes, status, text in (-30, 200, "<Account>"), (-90, 403, "Signature expired"):
            with clock_ahead(minutes):
                request = self.signed(*arguments)
            self.answers(status, text, request)

    def test_metrics_need_a_signature_and_health_does_not(self):
        self.assertEqual([403, 200], [fetch(self.url + path)[0] for path in ("/metrics", "/health")])
        self.answers(200, "# EOF", self.signed("GET", "/metrics", None, {}, "aps"))


class StartTest(unittest.TestCase):
    def setUp(self):
        raise_loopback()
        self.lab = Lab()
        self.addCleanup(self.lab.close)
        self.estate = self.lab.estate("none")

    def start(self, *options, env=None, before=()):
        return self.enter([*before, self.lab.program("localhsm"), "serve", "--port", "0", *options], env)

    def enter(self, words, env=None):
        """Starts a process that is terminated when the test ends."""
        process = subprocess.Popen(words, env=self.estate.environment(env or {}), stdin=subprocess.PIPE,
                                   stdout=subprocess.PIPE, encoding="utf-8")
        self.addCleanup(process.communicate)
        self.addCleanup(process.terminate)
        return process

    def serve(self, *options, **more):
        """Starts a server, and returns the first URL that it prints."""
        return self.start(*options, **more).stdout.readline().strip()

    def fails(self, text, *options):
        done = self.estate.run("localhsm", "serve", "--port", "0", *options, timeout=60)
        self.assertEqual(1, done.status, done)
        self.assertIn(text, done.stderr)

    def need_namespaces(self):
        if not IP or subprocess.run(["unshare", "--net", IP, "link", "add", "type", "veth"],
                                    capture_output=True, check=False).returncode != 0:
            self.skipTest("network namespaces with a veth pair cannot be made here")

    def test_ipv4_and_ipv6_loopback_use_the_same_port(self):
        if not has_ipv6():
            self.skipTest("this machine has no IPv6")
        url = self.serve()
        for address in url, url.replace("127.0.0.1", "[::1]"):
            self.assertEqual((200, '{"status":"ok"}\n'), fetch(address + "/health"))

    def create_key_as(self, user, host, url, *more):
        return subprocess.run(["setpriv", f"--reuid={user}", "--regid=4321", "--clear-groups", sys.executable, "-Ic",
                               RAW_CLIENT, host, url.rpartition(":")[2], *more],
                              check=True, capture_output=True, encoding="utf-8", cwd="/").stdout

    @unittest.skipUnless(IS_REAL_ROOT, "it needs root")
    def test_only_the_users_of_the_estate_are_answered(self):
        url, member = self.serve(), pwd.getpwuid(1)
        for host in ["127.0.0.1", "::1", "::ffff:127.0.0.1"] if has_ipv6() else ["127.0.0.1"]:
            self.assertIn("KeyMetadata", self.create_key_as(0, host, url))
            self.assertRegex(self.create_key_as(1, host, url), "AccessDeniedException.*--secret-file or --no-auth")
        self.assertIn("KeyMetadata", self.create_key_as(1, "127.0.0.1", self.serve("--no-auth")))
        self.estate.lab_command("set", "access", "--group", grp.getgrgid(member.pw_gid).gr_name)
        self.assertIn("KeyMetadata", self.create_key_as(1, "127.0.0.1", url))
        self.assertIn("AccessDeniedException", self.create_key_as(1234, "127.0.0.1", url))
        os.chown(self.estate.home, 1234, -1)
        self.assertIn("KeyMetadata", self.create_key_as(1234, "127.0.0.1", url))

    @unittest.skipUnless(IS_REAL_ROOT, "it needs root")
    def test_a_closed_socket_does_not_count_as_a_socket_of_root(self):
        server = self.start()
        url = server.stdout.readline().strip()
        server.send_signal(signal.SIGSTOP)
        try:
            self.create_key_as(1, "127.0.0.1", url, "close")
        finally:
            server.send_signal(signal.SIGCONT)
        self.create_key_as(0, "127.0.0.1", url)
        self.assertEqual(1, len(self.estate.lab_command("kms", "list-keys").answer["Keys"]))

    def test_the_server_does_not_start_if_the_kernel_cannot_identify_clients(self):
        done = self.estate.run("strace", "-o", os.devnull, "-e", "inject=sendto:error=ENOENT", "localhsm", "serve",
                               "--port", "0", env=sanitizers.for_strace(), timeout=60)
        self.assertEqual(1, done.status, done)
        self.assertRegex(done.stderr, "doesn't identify.*--secret-file.*--no-auth")

    def test_a_secret_file_has_no_mark_and_no_outer_blank(self):
        for content, text in ("\ufeffsecret\r\n", "byte order mark"), (" secret", "blank"), ("secret\t\n", "blank"):
            self.fails(text, "--secret-file", self.estate.write("secret", content))
        self.assertIn("http://", self.serve("--secret-file", self.estate.write("secret", "a secret\r\n")))

    def test_each_address_is_printed(self):
        server = self.start("--listen", "127.0.0.2", "--listen", "127.0.0.3:0")
        first, second = (server.stdout.readline().strip() for _ in range(2))
        self.assertEqual(first.replace(".0.2:", ".0.3:"), second)
        self.assertEqual([200, 200], [fetch(url + "/health")[0] for url in (first, second)])

    def test_without_ipv6(self):
        self.need_namespaces()
        script = f'echo 1 >/proc/sys/net/ipv6/conf/lo/disable_ipv6; {IP} link set lo up; exec "$@"'
        self.assertRegex(self.serve(before=["unshare", "--net", "sh", "-c", script, "sh"]), r"^http://127.0.0.1:\d+$")

    def test_non_loopback_address_requires_a_secret(self):
        self.fails(VARIABLE, "--listen", "0.0.0.0")
        self.fails("--no-auth", "--listen", "::1", "0.0.0.0")
        for content in "\n", "one\ntwo\n":
            self.fails("on one line", "--secret-file", self.estate.write("secret", content))
        self.assertFalse(os.path.exists(self.estate.database()))

    def test_authentication_from_another_network_namespace(self):
        self.need_namespaces()
        here, there = (self.enter(["unshare", "--net", "sh", "-c", "echo; read -r line"]) for _ in range(2))
        for process in here, there:
            process.stdout.readline()
        on_server, on_client = (["nsenter", "--net", "--target", str(process.pid)] for process in (here, there))
        subprocess.run([*on_server, IP, "link", "add", "wire", "type", "veth", "peer", "name", "wire", "netns",
                        str(there.pid)], check=True)
        for place, address in (on_server, "192.0.2.1/24"), (on_client, "192.0.2.2/24"):
            subprocess.run([*place, IP, "address", "add", address, "dev", "wire"], check=True)
            subprocess.run([*place, IP, "link", "set", "wire", "up"], check=True)
        checked = ["Enabled", "InvalidSignatureException", "MissingAuthenticationTokenException"]
        for options, env, expected in (
                (["0.0.0.0", "::"], {VARIABLE: SECRET}, checked),
                (["::", "--secret-file", self.estate.write("secret", SECRET + "\r\n")], {VARIABLE: "wrong"}, checked),
                (["192.0.2.1", "--no-auth"], {VARIABLE: SECRET}, ["Enabled", "Enabled", checked[2]])):
            port = self.serve("--listen", *options, env=env, before=on_server).rpartition(":")[2]
            said = subprocess.run([*on_client, sys.executable, "-c", CLIENT, f"http://192.0.2.1:{port}", SECRET,
                                   "wrong", ""], check=True, capture_output=True, encoding="utf-8").stdout
            self.assertEqual(expected, said.split())
        records = self.estate.lab_command("api-log").data["Records"]
        self.assertEqual(["192.0.2.2"] * 4, [record["sourceIPAddress"] for record in records])

    def test_origin_and_host_checks_and_head_requests(self):
        url = self.serve("--allow-host", "kms.internal")
        for path in "/health", "/metrics":
            self.assertEqual((200, ""), fetch(url + path, "HEAD"))
        self.assertEqual(403, fetch(url + "/health", headers={"Origin": "http://page.example"})[0])
        for host, status in ("kms.internal", 200), ("page.example", 403):
            self.assertEqual(status, fetch(url + "/metrics", headers={"Host": host})[0], host)
        for path, status in ("/health", 200), ("/", 403), ("/other", 403):
            self.assertEqual(status, fetch(url + path, headers={"Host": "page.example"})[0], path)
        scope = "AWS4-HMAC-SHA256 Credential=a/20260101/us-east-1/kms/aws4_request"
        self.assertEqual(200, fetch(url, "POST", "{}", {**LIST_KEYS, "Host": "other", "Authorization": scope})[0])
        for method in "GET", "HEAD":
            self.assertEqual(403, fetch(url + "/metrics", method, None, {"Host": "other", "Authorization": scope})[0])

    def connect(self, url):
        connection = http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc, timeout=60)
        self.addCleanup(connection.close)
        return connection

    def test_idle_connections_are_closed_at_the_connection_limit(self):
        # With a limit of 64 file descriptors, the server keeps at most 32 connections open.
        url = self.serve(before=["sh", "-c", 'ulimit -n 64; exec "$@"', "sh"])
        idle = [self.connect(url) for _ in range(32)]
        for connection in idle:
            connection.request("GET", "/health")
            connection.getresponse().read()
        newcomer = self.connect(url)
        newcomer.request("GET", "/health")
        # Send one byte per second on each idle connection. The server must still close one of them, which a simple
        # inactivity timeout would never do.
        for _ in range(50):
            if select.select([newcomer.sock], [], [], 1)[0]:
                break
            for connection in idle:
                with contextlib.suppress(OSError):
                    connection.sock.sendall(b"G")
        else:
            self.fail("the server made no room")
        self.assertEqual(200, newcomer.getresponse().status)

    def send_together(self, url, body, pause):
        connections = [self.connect(url) for _ in range(12)]
        for connection in connections:
            connection.request("GET", "/health", body[1:], {"Content-Length": str(len(body))})
        self.assertEqual(200, fetch(url + "/health", body="small")[0])
        time.sleep(pause)
        for connection in connections:
            connection.send(b" ")
        return {connection.getresponse().status for connection in connections}

    def test_large_bodies_share_a_limit(self):
        url, body = self.serve(), b" " * 1024 * 1024
        # A body counts toward the limit only after the server has read it, so retry with longer pauses.
        self.assertIn({200, 503}, (self.send_together(url, body, pause) for pause in (0.2, 1, 5, 20)))
        for _ in range(12):
            self.assertEqual(200, fetch(url + "/health", body=body)[0])

    def test_overlapping_listen_addresses_are_rejected(self):
        done = self.estate.run("localhsm", "serve", "--print-env", "--listen", "0.0.0.0", "127.0.0.1")
        self.assertIn("overlapping addresses", done.stderr)

    def test_health_check_fails_while_the_estate_is_missing(self):
        url, home = self.serve() + "/health", os.path.dirname(self.estate.database())
        self.assertEqual(200, fetch(url)[0])
        os.rename(home, home + ".away")
        status, body = fetch(url)
        os.rename(home + ".away", home)
        self.assertEqual((503, "unavailable", 200), (status, json.loads(body)["status"], fetch(url)[0]))
        self.assertNotIn(home, body)

    def test_apply_finishes_before_the_url_is_printed(self):
        plan = self.estate.write("plan.json", json.dumps({
            "clusters": [{"name": "one", "admin-password-env": "LOCALHSM_ADMIN_PASSWORD"}],
            "kms": {"keys": [{"aliases": ["alias/first"]}]}}))
        for _ in range(2):
            self.assertIn("http://", self.serve("--apply", plan, env={"LOCALHSM_ADMIN_PASSWORD": "Passw0rd!"}))
            self.assertEqual(1, len(self.estate.lab_command("kms", "list-keys").answer["Keys"]))
        # This command succeeds only if the running servers have released their lock on the client configuration.
        self.estate.run("configure-cli", "--log-level", "debug", check=True)
        self.fails("bad.json", "--apply", self.estate.write("bad.json", '{"clusters": 1}'))

    def test_print_env_shows_no_secret_and_creates_no_estate(self):
        self.estate.write("a secret", SECRET + "\n")
        for options, env in ("", {VARIABLE: SECRET}), ("--secret-file 'a secret'", {}):
            done = self.estate.shell(f"localhsm serve --print-env --listen 0.0.0.0:80 {options} >env; . ./env\n"
                                     "echo $AWS_SECRET_ACCESS_KEY $AWS_ENDPOINT_URL_KMS; cat env", env=env)
            first, _, printed = done.stdout.partition("\n")
            self.assertEqual(f"{SECRET} http://127.0.0.1:80", first)
            self.assertNotIn(SECRET, printed)
        self.assertFalse(os.path.exists(self.estate.database()))

    def test_signals_stop_the_server_as_pid_1(self):
        before = ["unshare", "--pid", "--fork", "--kill-child"]
        if subprocess.run([*before, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("a namespace of process ids cannot be made here")
        for number in signal.SIGTERM, signal.SIGINT:
            parent = self.start(before=["env", "--default-signal", *before])
            parent.stdout.readline()
            os.kill(int(subprocess.check_output(["ps", "-o", "pid=", "--ppid", str(parent.pid)])), number)
            self.assertEqual(0, parent.wait(60))


if __name__ == "__main__":
    unittest.main(verbosity=2)
