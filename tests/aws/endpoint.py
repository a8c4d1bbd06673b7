#!/usr/bin/python3
"""Tests the HTTP server of 'localhsm serve', including invalid requests, timeouts, shutdown, and the API call log."""

import concurrent.futures
import contextlib
import json
import os
import select
import signal
import socket
import time
import unittest

from endpoint_case import EndpointTest
from terminal import Terminal

SIGNED = ("Authorization: AWS4-HMAC-SHA256 Credential=test/20261222/us-east-1/kms/aws4_request, "
          "SignedHeaders=host, Signature=00")
RANDOM = "X-Amz-Target: TrentService.GenerateRandom"
BODY = b'{"NumberOfBytes": 8}'
TIMEOUT = 5


class ServerTest(EndpointTest):
    recipe = "hsm2m"

    def setUp(self):
        # After each test, check that the server still responds to a normal request.
        self.addCleanup(self.works)

    def works(self):
        self.assertEqual(8, len(self.kms.generate_random(NumberOfBytes=8)["Plaintext"]))

    def connect(self):
        end = socket.create_connection(("127.0.0.1", self.port), timeout=120)
        self.addCleanup(end.close)
        return end

    def send(self, *headers, body=BODY, line="POST / HTTP/1.1", length=None):
        """Sends a raw HTTP request, and returns the status code and body of the response."""
        end = self.connect()
        head = [line, "Host: localhost", f"Content-Length: {len(body) if length is None else length}",
                "Connection: close", *headers]
        end.sendall("\r\n".join(head).encode() + b"\r\n\r\n" + body)
        return self.read(end)

    @staticmethod
    def read(end):
        data = b""
        while part := end.recv(65536):
            data += part
        head, _, body = data.partition(b"\r\n\r\n")
        return int(head.split()[1]) if head else None, body

    def answers(self, status, kind, *headers, **more):
        found, body = self.send(*headers, **more)
        self.assertEqual((status, kind), (found, json.loads(body)["__type"]))

    # Tests for HTTP request handling

    def test_valid_raw_http_request_succeeds(self):
        status, body = self.send(RANDOM, SIGNED)
        self.assertEqual((200, ["Plaintext"]), (status, list(json.loads(body))))

    def test_invalid_method_target_or_headers_are_rejected(self):
        self.answers(405, "UnknownOperationException", line="GET / HTTP/1.1", body=b"")
        self.answers(404, "UnknownOperationException", SIGNED)
        self.answers(403, "AccessDeniedException", RANDOM, SIGNED, "Origin: http://example.com")
        self.answers(400, "UnknownOperationException", "X-Amz-Target: DynamoDB_20120810.ListTables", SIGNED)
        self.answers(400, "UnknownOperationException", "X-Amz-Target: TrentService.MakeTea", SIGNED)
        self.answers(400, "MissingAuthenticationTokenException", RANDOM)
        self.answers(400, "IncompleteSignatureException", RANDOM, "Authorization: Basic dGVzdA==")
        self.answers(415, "SerializationException", RANDOM, SIGNED, "Content-Encoding: gzip")

    def test_malformed_or_oversized_bodies_are_rejected(self):
        self.answers(400, "SerializationException", RANDOM, SIGNED, body=b"{")
        self.answers(400, "SerializationException", RANDOM, SIGNED, body=b"[]")
        self.answers(400, "SerializationException", RANDOM, SIGNED, body=b'{"NumberOfBytes": "x"}')
        self.answers(400, "SerializationException", RANDOM, SIGNED, body=b'{"NumberOfBytes": 8}\0')
        self.answers(400, "SerializationException", "X-Amz-Target: TrentService.Decrypt", SIGNED,
                     body=b'{"CiphertextBlob": "%%%%"}')
        self.answers(413, "RequestEntityTooLargeException", RANDOM, SIGNED, body=bytes(2 << 20))

    def test_dry_run(self):
        key, _ = self.make()
        self.refused("DryRunOperationException", "The request would have succeeded, but the DryRun option is set.",
                     self.call, operation="Encrypt", KeyId=key, Plaintext=b"text", DryRun=True)

    def test_long_headers(self):
        status, _ = self.send(RANDOM, SIGNED, "X-Long: " + "x" * 40000)
        self.assertEqual(431, status)

    def test_non_http_data_is_rejected(self):
        end = self.connect()
        end.sendall(bytes.fromhex("16030100c8010000c40303") + bytes(200) + b"\r\n\r\n")
        status, _ = self.read(end)
        self.assertIn(status, (None, 400))

    def test_incomplete_request_times_out(self):
        for begun in (b"POST / HT", b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 20\r\n\r\n{"):
            end = self.connect()
            end.sendall(begun)
            self.assertEqual(b"", end.recv(1))

    def test_request_sent_byte_by_byte_times_out(self):
        end, start = self.connect(), time.monotonic()
        with self.assertRaises(OSError):
            for _ in range(600):
                end.sendall(b"P")
                time.sleep(0.2)
        self.assertGreater(time.monotonic() - start, TIMEOUT - 1)

    def test_many_idle_connections_do_not_block_the_server(self):
        crowd = [self.connect() for _ in range(200)]
        self.works()
        for end in crowd:
            self.assertEqual(b"", end.recv(1))

    def test_many_concurrent_clients(self):
        key, _ = self.make()

        def work(number):
            client, text = self.client("kms"), str(number).encode()
            for _ in range(5):
                blob = client.encrypt(KeyId=key, Plaintext=text)["CiphertextBlob"]
                self.assertEqual(text, client.decrypt(CiphertextBlob=blob)["Plaintext"])

        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            list(pool.map(work, range(32)))

    @contextlib.contextmanager
    def blocked(self, count):
        """Yields connections whose CreateKey requests are blocked on the database write lock.

        The test holds the lock until the 'with' block ends.
        """
        with self.estate.writers_lock():
            ends = [self.connect() for _ in range(count)]
            for end in ends:
                end.sendall(f"POST / HTTP/1.1\r\nHost: x\r\nX-Amz-Target: TrentService.CreateKey\r\n{SIGNED}\r\n"
                            "Connection: close\r\nContent-Length: 2\r\n\r\n{}".encode())
            # The server accepts connections in order, so it has read the earlier requests once it responds here.
            self.assertEqual(200, self.send(line="GET /health HTTP/1.1", body=b"")[0])
            yield ends

    def test_slow_requests_do_not_block_other_requests(self):
        # Block more requests than the server has worker threads, and then disconnect one of the clients.
        with self.blocked(30) as ends:
            ends.pop(0).close()
            self.works()
            self.assertEqual([], select.select(ends, [], [], 0)[0])
        keys = {json.loads(self.read(end)[1])["KeyMetadata"]["KeyId"] for end in ends}
        self.assertEqual(len(ends), len(keys))

    # Tests that use the HTTP API together with localhsm commands

    def test_clusters(self):
        clusters = self.client("cloudhsmv2").describe_clusters()["Clusters"]
        shown = json.loads(self.estate.run("localhsm", "cloudhsmv2", "describe-clusters", check=True).stdout)
        self.assertEqual([cluster["ClusterId"] for cluster in shown["Clusters"]],
                         [cluster["ClusterId"] for cluster in clusters])
        self.assertEqual([], self.client("cloudhsmv2", "eu-west-1").describe_clusters()["Clusters"])
        self.refused("CloudHsmResourceNotFoundException", "", self.client("cloudhsmv2").delete_cluster,
                     ClusterId="cluster-aaaaaaaaaaa")
        self.refused("UnrecognizedClientException", "", self.client("kms", "mars-1").list_keys)

    def test_api_log_records_calls_without_plaintext(self):
        key, arn = self.make(Description="recorded")
        self.kms.encrypt(KeyId=key, Plaintext=b"nobody writes this down")
        records = self.estate.lab_command("api-log", "--limit", "2").data["Records"]
        self.assertEqual(["CreateKey", "Encrypt"], [record["eventName"] for record in records])
        self.assertEqual(arn, records[0]["responseElements"]["keyMetadata"]["arn"])
        self.assertEqual({"keyId": key}, records[1]["requestParameters"])
        self.assertEqual((None, True), (records[1]["responseElements"], records[1]["readOnly"]))

    def test_api_log_preserves_the_case_of_encryption_context_keys(self):
        key, context = self.make()[0], {"Team": "a", "team": "b"}
        self.kms.create_grant(KeyId=key, GranteePrincipal="arn:aws:iam::111122223333:root", Operations=["Encrypt"],
                              Constraints={"EncryptionContextEquals": {"Team": "a"}})
        self.kms.encrypt(KeyId=key, Plaintext=b"text", EncryptionContext=context)
        grant, use = (record["requestParameters"] for record in self.estate.lab_command(
            "api-log", "--limit", "2").data["Records"])
        self.assertEqual({"encryptionContextEquals": {"Team": "a"}}, grant["constraints"])
        self.assertEqual(context, use["encryptionContext"])

    def test_server_uses_the_new_state_after_snapshot_load(self):
        key, _ = self.make()
        saved = self.estate.path("saved")
        self.estate.lab_command("snapshot", "save", saved)
        other, _ = self.make()
        self.estate.lab_command("snapshot", "load", saved, "--replace")
        self.assertEqual("Enabled", self.state(key))
        self.refused("NotFoundException", other, self.kms.describe_key, KeyId=other)

    def test_metrics(self):
        status, body = self.send(line="GET /metrics HTTP/1.1", body=b"")
        shown = self.estate.run("localhsm", "metrics", check=True).stdout
        self.assertEqual((200, shown), (status, body.decode()))
        hsm = self.estate.lab_command("status").data["clusters"][0]["hsms"][0]["hsm-id"]
        values = {line.partition("{")[0]: int(line.rpartition(" ")[2]) for line in shown.splitlines() if hsm in line}
        self.assertEqual(10, len(values))
        self.assertEqual((0, 1024), (values["HsmUnhealthy"], values["HsmUsersMax"]))
        self.assertTrue(shown.endswith("# EOF\n"))

    def test_metrics_after_snapshot_load(self):
        saved = self.estate.path("metrics.snapshot")
        self.estate.lab_command("snapshot", "save", saved)
        self.estate.lab_command("snapshot", "load", saved, "--replace")
        self.test_metrics()

    # Tests for server startup and shutdown

    def test_keys_survive_a_killed_server(self):
        key, _ = self.make()
        self.kms.create_alias(AliasName="alias/killed", TargetKeyId=key)
        self.stop(signal.SIGKILL)
        type(self).start(self.port)
        self.assertEqual("Enabled", self.state("alias/killed"))

    def test_sigterm_completes_or_rejects_pending_requests(self):
        self.addCleanup(type(self).start, self.port)
        with self.blocked(12) as ends:
            self.server.terminate()
        statuses = [self.read(end)[0] for end in ends]
        self.assertEqual((("", ""), 0), (self.server.communicate(timeout=60), self.server.returncode))
        self.assertEqual(200, statuses[0])
        self.assertLessEqual(set(statuses), {200, 503})

    def test_port_in_use_is_reported(self):
        done = self.estate.run("localhsm", "serve", "--port", str(self.port))
        self.assertEqual(1, done.status)
        self.assertIn(f"Cannot listen on port {self.port} of 127.0.0.1", done.stderr)

    def test_only_a_server_needs_libmicrohttpd(self):
        self.estate.write("libmicrohttpd.so.12", "")
        env = {"LD_LIBRARY_PATH": self.estate.work}
        self.estate.lab_command("status", env=env)
        for words in (("serve", "--port", "0"), ("run", "--", "touch", "ran")):
            done = self.estate.run("localhsm", *words, env=env)
            self.assertNotEqual(0, done.status)
            self.assertRegex(done.stderr, r"needs libmicrohttpd: .*/libmicrohttpd.so.12: .*\. Install it")
        self.assertFalse(os.path.exists(self.estate.path("ran")))


class RetentionTest(EndpointTest):
    def test_records_are_kept_for_90_days(self):
        self.make()
        for span, count in ("2159h", 1), ("2h", 0):
            self.pass_time(span)
            self.assertEqual(count, len(self.estate.lab_command("api-log").data["Records"]))
        # The expired record is only hidden so far. Later API calls must also delete it from the database.
        for _ in range(100):
            self.kms.list_keys()
        names = [json.loads(record)["eventName"] for record, in self.estate.sql("SELECT record FROM api_call")]
        self.assertEqual(["ListKeys"] * 100, names)


class LogsTest(EndpointTest):
    recipe = "hsm2m"

    def data(self, *words):
        return self.estate.lab_command(*words).data

    def names(self, count):
        return [record["eventName"] for record in self.data("api-log", "--limit", str(count))["Records"]]

    def shown(self, *words):
        with Terminal(["localhsm", *words], self.estate.environment(), self.estate.work, columns=200) as terminal:
            self.assertEqual(0, terminal.wait())
            return " ".join(terminal.everything.split())

    def test_read_only_calls_are_not_logged_with_logs_changes(self):
        key, _ = self.make()
        self.data("set", "logs", "changes")
        self.addCleanup(self.data, "set", "logs", "full")
        with self.estate.writers_lock():
            # These read-only calls must not wait for the write lock. GenerateRandom uses no transaction, and the first
            # Encrypt call is rejected before it starts one.
            self.call("GenerateRandom", NumberOfBytes=1)
            self.refused("ValidationException", "", self.call, operation="Encrypt")
            self.call("Encrypt", KeyId=key, Plaintext=b"text")
            self.call("DescribeClusters", service="cloudhsmv2")
        self.call("Encrypt", KeyId=key, Plaintext=b"text")
        self.refused("NotFoundException", "", self.kms.describe_key, KeyId="alias/none")
        self.estate.lab_command("kms", "list-keys")
        self.kms.disable_key(KeyId=key)
        self.refused("ValidationException", "", self.call, operation="EnableKey")
        self.data("set", "logs", "full")
        self.call("GenerateRandom", NumberOfBytes=1)
        self.assertEqual(["CreateKey", "DisableKey", "EnableKey", "GenerateRandom"], self.names(4))

    def test_logs_and_report_warn_about_missing_records(self):
        views = ["api-log", "--limit", "1"], ["audit-log"], ["report", "--output", "json"]
        self.data("set", "journal", "on")
        for view in views:
            self.assertNotIn("logs", self.data(*view))
        self.data("set", "logs", "changes")
        self.kms.list_aliases()
        self.assertIn("kms list-aliases", self.data(*views[2])["commands"][-1]["line"])
        for view in views:
            data = self.data(*view)
            self.assertEqual(("changes", None), (data["logs"], data.get("logs-until")))
        for view in views[0], views[1], ["report", "--output", "text"]:
            self.assertIn("not logged, because the 'logs' setting is 'changes'", self.shown(*view))
        self.data("set", "logs", "full")
        until, = {self.data(*view)["logs-until"] for view in views}
        self.assertIn(f"setting was 'changes'. Full logging resumed at {until}", self.shown(*views[0]))
        # Output that covers only the time after full logging resumed must not warn about missing records.
        self.pass_time("2d")
        self.data("set", "logs", "full")
        self.data("set", "journal", "off")
        self.data("set", "journal", "on")
        report = self.data(*views[2])
        self.assertNotIn("logs", report)
        self.assertNotIn("logs", self.data("api-log", "--since", report["began"]))
        self.assertEqual(until, self.data("api-log")["logs-until"])


class ApiLogSizeLimitTest(EndpointTest):
    def numbers(self):
        return [number for number, in self.estate.sql("SELECT number FROM api_call ORDER BY number")]

    def copy_first(self, first, last):
        """Copies the oldest API call record to the row numbers 'first' through 'last'.

        A row's MAC doesn't cover its number, so a few rows with high numbers can simulate a full log.
        """
        self.estate.sql("INSERT INTO api_call (number, at, region, record, mac) WITH RECURSIVE wanted (n) AS"
                        " (SELECT ? UNION ALL SELECT n + 1 FROM wanted WHERE n < ?) SELECT n, at, region, record, mac"
                        " FROM wanted, api_call WHERE number = (SELECT min(number) FROM api_call)", first, last)
        if self.estate.schema:
            self.estate.sql("SELECT setval(pg_get_serial_sequence('api_call', 'number'), ?)", last)

    def test_the_oldest_calls_are_dropped(self):
        self.kms.list_keys()
        self.copy_first(2, 1500)
        self.copy_first(99999, 99999)
        self.kms.list_keys()
        self.assertEqual(["Records"], list(self.estate.lab_command("api-log", "--limit", "1").data))
        self.kms.list_keys()
        self.assertEqual([*range(101, 1501), 99999, 100000, 100001], self.numbers())
        data = self.estate.lab_command("api-log").data
        self.assertEqual((1403, 100000, data["Records"][0]["eventTime"]),
                         (len(data["Records"]), data["cap"], data["dropped-before"]))
        self.assertEqual({"Records": []}, self.estate.lab_command("api-log", "--since", "2200-01-01").data)
        done = self.estate.shell("localhsm api-log | head -n 1")
        self.assertEqual(("{\n", ""), (done.stdout, done.stderr))
        self.assertEqual(1, self.estate.shell("localhsm api-log >/dev/full", check=False).status)
        # Simulate a log that is far over the size limit, as an earlier release might have left it. Reading the log
        # deletes nothing, but each API call deletes one batch of old records.
        self.copy_first(150000, 150000)
        self.assertEqual(1404, len(self.estate.lab_command("api-log").data["Records"]))
        self.kms.list_keys()
        self.assertEqual(1101, self.numbers()[0])


if __name__ == "__main__":
    unittest.main(verbosity=2)
