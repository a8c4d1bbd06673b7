#!/usr/bin/env python3
"""Tests how 'localhsm drill --request' supervises and judges services that misbehave."""

import contextlib
import glob
import os
import pathlib
import signal
import socket
import subprocess
import sys

import lab
import signing
from namespaces import WITH_MOUNTS, WITHOUT_MOUNTS, one_of
from service_case import LOGIN_GUESS, REQUEST, ServiceCase

SOON = ("--recover-within", "1s")
WORKERS = """
import socket, subprocess
server = socket.socket(socket.AF_UNIX)
server.bind("socket")
server.listen()
while True:
    with server.accept()[0] as caller:
        caller.recv(1000)
        status = subprocess.call("cloudhsm-cli key wrap aes-no-pad --payload-filter attr.label=data "
                                 "--wrapping-filter attr.label=kek".split())
        caller.sendall(b"HTTP/1.0 %d -\\r\\n\\r\\n" % (500 if status else 200))
"""


def processes_with(argument):
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            found += [path] if argument.encode() in path.read_bytes() else []
    return found


def unused_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return str(server.getsockname()[1])


class SupervisionTest(ServiceCase):
    @lab.exhaustive
    def test_lost_login_alone_is_a_warning(self):
        trials = self.scenarios("logs-in-once", "--only", "idle-outage", *SOON, status=0)
        self.assertEqual(["stuck", "same"], [trial["verdict"] for trial in trials.values()])
        self.assertRegex(self.report["summary"], f"^Drill passed with a warning.*{LOGIN_GUESS}")

    @lab.exhaustive
    def test_operation_that_the_drill_blocks_in_a_later_scenario_prevents_a_pass(self):
        os.makedirs(self.shared_file("service/state"))
        os.symlink(self.shared_file("service/state"), self.estate.path("outside"))
        for machine in one_of(self, WITH_MOUNTS):
            result = self.run_service("links-after-error", "--only", "load,throttle", prefix=machine)
            self.assertEqual(result.status, 1)
            self.assertRegex(result.data["summary"], "^Drill failed: the service was not fully tested")
            for text in result.data["summary"], result.data["limits"][0]["reason"]:
                self.assertRegex(text, "trial 'throttle' .* hard link failed")

    @lab.exhaustive
    def test_fail_fast_still_tries_both_login_behaviors(self):
        trials = self.scenarios("logs-in-once", "--only", "idle-outage", "--fail-on", "stuck", "--fail-fast", *SOON,
                                status=1)
        self.assertEqual(["stuck", "same"], [trial["verdict"] for trial in trials.values()])
        self.assertEqual([True], [finding["depends-on-guess"] for finding in self.report["findings"]])

    @lab.exhaustive
    def test_advice_depends_on_the_libraries_that_the_service_loaded(self):
        for pattern, advice, example in (("/usr/lib/*/engines-3/pkcs11.so", "uses libp11", ""),
                                         ("/usr/lib/python3/*/PyKCS11/*.so", "C_CloseAllSessions", "PyKCS11"),
                                         ("/usr/lib/jvm/*/lib/libj2pkcs11.so", "uses SunPKCS11", "load")):
            with self.subTest(pattern):
                library = next(glob.iglob(pattern), None) or self.skipTest("the library isn't installed")
                self.scenarios(f"logs-in-once {library}", "--only", "idle-outage", *SOON, status=0)
                finding, = self.report["findings"]
                self.assertIn(advice, finding["advice"])
                self.assertRegex(finding["example"], example or "^$")

    @lab.exhaustive
    def test_service_that_stays_down_if_its_login_survives_fails(self):
        trials = self.scenarios("insists", "--only", "idle-outage+" + LOGIN_GUESS, *SOON, status=1)
        self.assertIn("CKR_USER_ALREADY_LOGGED_IN", trials["idle-outage+" + LOGIN_GUESS]["errors"])

    @lab.exhaustive
    def test_service_that_ignores_a_failed_start_fails(self):
        trial = self.scenarios("no-second-start", "--only", "start-in-outage", "--recover-within", "3s",
                               status=1)["start-in-outage"]
        self.assertEqual((["start-in-outage"], "stuck", True),
                         (self.causes(), trial["verdict"], trial["restart-helped"]))

    def test_service_that_exits_is_restarted(self):
        trial = self.scenarios("exits", "--only", "start-in-outage", status=0)["start-in-outage"]
        self.assertEqual("recovered", trial["verdict"])
        self.assertEqual(trial["exits"] + 1, trial["restarts"])
        self.assertIn("The service exited in 1 scenario: start-in-outage.", self.report["summary"])

    def test_lockout_by_many_workers_is_a_warning(self):
        # Each worker is a new process, which tries the PIN once.
        self.estate.write("workers.py", WORKERS)
        result = self.estate.run("localhsm", "drill", "--only", "password", "--request", REQUEST, "--", sys.executable,
                                 "workers.py", env=self.environment(), timeout=280)
        trial, = result.data["trials"]
        self.assertEqual((0, "same", "alice"), (result.status, trial["verdict"], trial["locked-user"]))

    @lab.exhaustive
    def test_dead_workers_fail_although_most_requests_succeed(self):
        result = self.run_service("dead-workers", "--only", "throttle", "--requests", "16", *SOON, "--output", "text",
                                  "--save", "drill.html")
        self.assertEqual(1, result.status, result)
        self.assertIn("requires 60 consecutive successes, and saw at most 13", " ".join(result.stdout.split()))
        self.assertIn(b'<mark class="bad">STAYED DOWN', self.estate.read("drill.html"))

    @lab.exhaustive
    def test_small_sample_is_not_repeated_until_it_misses_the_dead_workers(self):
        trial = self.scenarios("dead-neighbor", "--only", "throttle", "--requests", "10", *SOON, status=1)["throttle"]
        self.assertEqual(("stuck", "no-recovery"), (trial["verdict"], trial["reason"]))
        self.assertRegex(self.report["findings"][0]["advice"], "^Look for the cause in the service's log")

    @lab.exhaustive
    def test_workers_that_each_fail_once_pass(self):
        trial = self.scenarios("stale-workers", "--only", "throttle", "--requests", "1", status=0)["throttle"]
        self.assertEqual(["succeeded"] + ["failed"] * 34 + ["succeeded"] * 10,
                         [each["result"] for each in trial["requests"]])

    @lab.exhaustive
    def test_sample_has_at_most_100_requests(self):
        trial = self.scenarios("", "--only", "throttle", "--requests", "5000", status=0)["throttle"]
        self.assertEqual(4 + 3 + 100, len(trial["requests"]))

    @lab.exhaustive
    def test_recovery_includes_the_wait_for_an_answer(self):
        trial = self.scenarios("slow-worker", "--only", "throttle", status=0)["throttle"]
        self.assertRegex(trial["outcome"], "^Back after")
        self.assertGreater(trial["recovery-ms"], 1000)
        trial = self.scenarios("slow-worker", "--only", "throttle", *SOON, status=1)["throttle"]
        self.assertRegex(trial["outcome"], "^Back too late")

    def test_fix_precedes_the_guess_and_carriage_returns_are_hidden(self):
        result = self.run_service("insists", "--only", "idle-outage+" + LOGIN_GUESS, *SOON, "--output", "text",
                                  request=f"printf 'one\\r\\ntwo\\rthree\\r\\n'; {REQUEST}")
        self.assertRegex(result.stdout, r"(?s)\n +Fix .*\n +Guess ")
        self.assertRegex(result.stdout, r"one\n.*two\n.*three\n")

    def test_network_option_reaches_a_database(self):
        with socket.create_server(("127.0.0.1", 0)) as database:
            connect = ("bash", "-c", f': </dev/tcp/127.0.0.1/{database.getsockname()[1]} && exec "$@"', "-")
            command = self.command("", "--only", "load")
            command[command.index("--") + 1:0] = connect
            result = self.estate.run(*command[:2], "--network", *command[2:], env=self.environment())
            self.assertEqual(0, result.status, result)
            self.assertIn("--network", result.data["trials"][0]["repeat"])
            result = self.estate.run(*command, env=self.environment())
        if "can reach the network" not in result.stderr:
            self.assertRegex(result.data, "exited with status 1.*private network.*--network")

    def test_another_instance_receives_only_one_request(self):
        log = pathlib.Path(self.shared_file("requests"))
        for prefix, options in (*((each, ["--network"]) for each in ((), *one_of(self, WITH_MOUNTS))),
                                *((each, []) for each in one_of(self, WITHOUT_MOUNTS))):
            with self.subTest(prefix):
                log.write_text("")
                result = self.run_service("", *options, prefix=prefix, request=f"echo request >>{log}")
                self.assertIn("succeeded before the drill started the service", result.data)
                self.assertEqual("request\n", log.read_text())

    @lab.exhaustive
    def test_port_in_time_wait_is_named(self):
        port = unused_port()
        result = self.run_service(port, "--network", "--only", "load,replace", request=f"curl -fsS 127.0.0.1:{port}")
        self.assertRegex(result.data, f"scenario 'replace'.*Port {port} .*TIME_WAIT.*SO_REUSEADDR")
        port = unused_port()
        self.scenarios(port, "--only", "start-in-outage", *SOON, request=f"curl -fsS 127.0.0.1:{port}", status=1)
        self.assertEqual(["closing-port"], self.causes())

    @lab.exhaustive
    def test_successes_without_an_hsm_are_not_a_recovery(self):
        trial = self.scenarios("one-key", "--only", "replace", *SOON, request=REQUEST.replace("-fsS", "-sS"),
                               status=1)["replace"]
        self.assertEqual((["replace"], {"succeeded"}), (self.causes(), {each["result"] for each in trial["requests"]}))

    def test_request_that_succeeds_during_an_outage_is_a_warning(self):
        self.scenarios("", "--only", "outage+" + LOGIN_GUESS, request=REQUEST.replace("-fsS", "-sS"), status=0)
        self.assertRegex(self.report["summary"], "^Drill passed with a warning.*might not detect failures")

    def test_replacement_does_not_wait_for_simulated_delays(self):
        self.estate.lab_command("set", "lag", "realistic")
        self.scenarios("", "--only", "replace", status=0)

    def test_one_failed_request_fails_the_load(self):
        trial = self.scenarios("flaky", "--only", "load", "--requests", "4", status=1)["load"]
        self.assertEqual((["load"], 1), (self.causes(), [each["result"] for each in trial["requests"]].count("failed")))
        self.assertEqual({"operations": 1, "logins": 0, "searches": 0, "sessions": 0, "session-keys": 0},
                         trial["calls-per-request"])

    def test_hanging_request_is_killed_with_its_children(self):
        request = f"{REQUEST} && echo >>count && if [ $(wc -l <count) = 3 ]; then sleep 987654 | cat; fi"
        trial = self.scenarios("", "--only", "load", "--requests", "3", "--timeout", "3", request=request,
                               status=1)["load"]
        self.assertEqual("timed-out", trial["requests"][1]["result"])
        self.assertEqual([], processes_with("sleep\x00987654"))

    def test_service_that_cannot_start_is_an_error_with_both_outputs(self):
        result = self.estate.run("localhsm", "drill", "--fail-on", "never", "--request", "echo refused; false", "--",
                                 "setsid", "-f", "sh", "-c", "echo no configuration; exit 7")
        self.assertEqual(1, result.status)
        self.assertIn("exited with status 7", result.data)
        self.assertRegex(result.stderr, r"(?s)no configuration.*refused")

    def test_request_that_never_succeeds_is_explained(self):
        result = self.estate.run("localhsm", "drill", "--request", "exit 22", "--", "sh", "-c",
                                 '"$@"; seq 2000', "-", *self.command("exits")[-3:],
                                 env={**self.environment(), "CLOUDHSM_PIN": "alice:incorrect"})
        self.assertIn("The last request exited with status 22.", result.data)
        self.assertRegex(result.stderr, r"(?s)Error 1 of .*CKR_PIN_INCORRECT.*Cause")

    @lab.exhaustive
    def test_works_without_root_and_without_namespaces(self):
        for prefix in one_of(self, {"user": WITH_MOUNTS["user"]} if "user" in WITH_MOUNTS else {}, WITHOUT_MOUNTS):
            with self.subTest(prefix):
                self.scenarios("", "--only", "load,replace", "--requests", "2", prefix=prefix, status=0)

    def test_ctrl_c_stops_a_daemon_and_the_request(self):
        started = pathlib.Path(self.shared_file("started"))
        expected_files = {*os.listdir(started.parent), "started"}
        command = ["drill", "--timeout", "200", "--request", f"touch {started}; sleep 876543", "--",
                   "setsid", "-f", "sh", "-c", "trap '' TERM; sleep 876543"]
        with subprocess.Popen([self.lab.program("localhsm"), *command], cwd=self.estate.work, stdout=subprocess.DEVNULL,
                              env=self.estate.environment({"TMPDIR": os.path.dirname(started)}),
                              preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as drill:
            signing.wait_for(started)
            drill.send_signal(signal.SIGINT)
        self.assertEqual((-signal.SIGINT, [], expected_files),
                         (drill.returncode, processes_with("sleep\x00876543"), set(os.listdir(started.parent))))


if __name__ == "__main__":
    lab.main()
