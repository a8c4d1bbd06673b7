#!/usr/bin/env python3
"""Tests how 'localhsm run' handles arguments, streams, exit statuses, signals, PATH, accounts, and cleanup."""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time

import lab
import namespaces
import sanitizers
from lab import ALICE, PASSWORD, PROGRAMS, LabTest
from sharing import local_only
from terminal import Terminal

# This program prints the name of each signal that it receives, and exits with status 7 on SIGTERM.
CATCHER = """import os, signal
caught = {signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGUSR1, signal.SIGWINCH}
signal.pthread_sigmask(signal.SIG_BLOCK, caught)
print("ready", os.getpid(), os.environ["AWS_ENDPOINT_URL"], os.environ["LOCALHSM_HOME"], flush=True)
while (number := signal.sigwait(caught)) != signal.SIGTERM:
    print(signal.Signals(number).name, flush=True)
raise SystemExit(7)
"""
# This policy locks out the simulated caller, which only strict mode rejects.
DOUBTFUL = "localhsm kms create-key --policy '%s'" % json.dumps({"Statement": {
    "Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::111122223333:role/other"},
    "Action": "kms:*", "Resource": "*"}})


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def process_status(pid):
    """Returns the fields of /proc/PID/stat, starting with the process state and the parent's PID."""
    with open(f"/proc/{pid}/stat", encoding="ascii") as file:
        return file.read().rpartition(")")[2].split()


class RunTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("keys")
        self.temporary = self.estate.path("tmp dir's")
        os.mkdir(self.temporary)
        self.env = {"TMPDIR": self.temporary}
        self.localhsm = self.lab.program("localhsm")

    def tearDown(self):
        self.assertEqual([], os.listdir(self.temporary))

    def run_it(self, *words, env=None, **more):
        return self.estate.run("localhsm", "run", "--network", *words, env={**self.env, **(env or {})}, **more)

    def script(self, text, *options, **more):
        return self.run_it(*options, "--", "/bin/sh", "-ec", text, check=True, **more).stdout

    @contextlib.contextmanager
    def catcher(self, *options):
        with subprocess.Popen([self.localhsm, "run", "--network", *options, "--", sys.executable, "-c", CATCHER],
                              env=self.estate.environment(self.env), stdout=subprocess.PIPE, encoding="utf-8",
                              start_new_session=True) as process:
            try:
                yield process, process.stdout.readline().rstrip("\n").split(" ", 3)
            finally:
                process.kill()


class CommandTest(RunTest):
    def test_arguments_streams_and_exit_status_are_passed_through(self):
        words = ["--help", "--fresh", "", "a b", "--", "help", "\udcff"]
        done = self.run_it("--", "sh", "-c", 'printf "[%s]" "$@"; cat; echo e >&2; exit 42', "sh", *words, stdin="in")
        self.assertEqual((42, "".join(f"[{word}]" for word in words) + "in", "e\n"),
                         (done.status, done.stdout, done.stderr))

    def test_command_arguments_are_not_recorded_in_the_journal(self):
        self.estate.lab_command("set", "journal", "on")
        self.run_it("--", "false", "Hidden-word")
        self.run_it("--", "Hidden-word")
        self.assertUsage(self.run_it("--frsh", "--", "true", "Hidden-word"), "--fresh")
        report = self.estate.lab_command("report", "--output", "json").stdout
        self.assertIn("run --network", report)
        self.assertNotIn("Hidden-word", report)

    def test_startup_failures_use_the_same_exit_statuses_as_env(self):
        self.estate.write("text", "")
        for words, status, text in (
                (["--", "missing"], 127, "Cannot run 'missing': No such file"),
                (["--", "./text"], 126, "Cannot run './text': Permission denied"),
                (["--apply", "missing", "--", "echo"], 125, "missing: No such file"),
                (["--snapshot", "text", "--", "echo"], 125, "text")):
            done = self.run_it(*words)
            self.assertEqual((status, ""), (done.status, done.stdout))
            self.assertRegex(done.stderr, "^localhsm run: .*" + text)
        self.assertUsage(self.run_it("--"), "<COMMAND>")

    def test_lost_diagnostics_fail_the_run(self):
        clean = ("sh", "-c", 'rm -rf "$TMPDIR"/*; exit $0')
        done = self.run_it("--", *clean, "0")
        self.assertEqual(125, done.status, done)
        self.assertRegex(done.stderr, "(?s)Can't show the errors.*-- env TMPDIR=")
        self.assertEqual(7, self.run_it("--", *clean, "7").status)
        self.assertEqual("", self.run_it("--fail-on", "never", "--", *clean, "0", check=True).stderr)
        os.mkdir(own := self.estate.path("own"))
        self.assertEqual("", self.run_it("--", "env", f"TMPDIR={own}", *clean, "0", check=True).stderr)

    def test_a_full_temporary_directory_does_not_hide_a_mistake(self):
        if not namespaces.WITH_MOUNTS.get("root"):
            self.skipTest("user namespaces cannot be created here")
        outer = (*namespaces.WITH_MOUNTS["root"], "unshare", "--mount", "sh", "-ec",
                 'mount -t tmpfs -o size=1m none "$TMPDIR"; exec localhsm run --network -- sh -c "$0"')
        fill = 'cat /dev/zero >"$TMPDIR/fill"; '
        many = "seq -f 'key delete --filter attr.label=%g' 1000 | cloudhsm-cli interactive | wc"
        for script, status, text in ("cloudhsm-cli key lsit; true", 1, "Cause: .*'lsit'"), (many, 125, "is full"):
            done = self.estate.run(*outer, fill + script, env=self.env)
            self.assertEqual(status, done.status, done)
            self.assertRegex(done.stderr, text)

    def test_a_mistake_still_counts_after_very_many_errors(self):
        # A few long lines fill the record much faster than real errors would.
        fill = r"""for _ in $(seq 64); do printf '%s\tcloudhsm-cli\t%1048576s\t\t\n' "$0" ''; done \
            >>"$LOCALHSM_RUN_DIAGNOSTICS"; cloudhsm-cli key $1 >/dev/null 2>&1; true"""
        for threshold, kind, command, status, text in (("mistake", "error", "list", 0, "^$"),
                                                       ("mistake", "error", "lsit", 1, "Cause: .*'lsit'"),
                                                       ("any", "withdrawal", "list", 125, "might be missing")):
            done = self.run_it("--fail-on", threshold, "--", "sh", "-c", fill, kind, command)
            self.assertEqual(status, done.status, done)
            self.assertRegex(done.stderr, text)

    def test_command_inherits_signal_state_limits_and_descriptors(self):
        show = "grep -hE '^(SigIgn|SigBlk|Max core)' /proc/self/status /proc/self/limits; ls /proc/self/fd"
        # Stop the sanitizers from lowering the core dump limit before main() starts.
        env = self.env | sanitizers.with_options(disable_coredump=0)
        for before in ("", "trap '' HUP PIPE; ulimit -Sc $(ulimit -Hc);"):
            direct, under_run = (self.estate.shell(f'{before} {run} bash -c "{show}"', env=env).stdout
                                 for run in ("", "localhsm run --network --"))
            # Ignore signals above 32 in the comparison, because glibc claims signal 33 when a thread starts.
            self.assertEqual(*(re.sub(r"(?m)(?<=^SigIgn:\t)\w{8}", "", text) for text in (direct, under_run)))

    def test_only_localhsm_programs_take_precedence_on_path(self):
        os.mkdir(other := self.estate.path("other"))
        for name in PROGRAMS:
            os.symlink("/bin/false", os.path.join(other, name))
        os.symlink("/bin/true", os.path.join(other, "tool"))
        os.symlink("/bin/false", self.lab.program("tool"))
        self.addCleanup(os.remove, self.lab.program("tool"))
        found = self.script(f'for name in {" ".join(PROGRAMS)} tool; do /bin/readlink "$(command -v $name)"; done',
                            env={"PATH": other})
        self.assertEqual([*map(self.lab.program, PROGRAMS), "/bin/true"], found.splitlines())


class SignalTest(RunTest):
    def test_signals_are_passed_on(self):
        with self.catcher("--fresh") as (process, _):
            for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGWINCH):
                process.send_signal(number)
                self.assertEqual(number.name + "\n", process.stdout.readline())
            process.terminate()
            self.assertEqual(7, process.wait())

    def test_run_exits_with_the_signal_that_killed_the_command(self):
        for number in (signal.SIGTERM, signal.SIGKILL):
            done = subprocess.run([self.localhsm, "run", "--network", "--fresh", "sh", "-c", f"kill -{number:d} $$"],
                                  env=self.estate.environment(self.env), check=False)
            self.assertEqual(-number, done.returncode)

    def test_signal_during_setup_terminates_run(self):
        users = [{"username": f"u{i}", "role": "crypto-user", "password": PASSWORD} for i in range(200)]
        plan = self.estate.write("plan", json.dumps({"clusters": [
            {"name": "large", "admin-password": PASSWORD, "users": users}]}))
        with subprocess.Popen([self.localhsm, "run", "--network", "--apply", plan, "sleep", "600"],
                              env=self.estate.environment(self.env), stderr=subprocess.DEVNULL) as process:
            # Wait for the temporary directory of 'localhsm run', ignoring ThreadSanitizer's short-lived file.
            wait_until(lambda: any(not name.startswith("tsan.") for name in os.listdir(self.temporary)))
            process.terminate()
            self.assertEqual(-signal.SIGTERM, process.wait())

    def test_without_a_terminal_either_process_can_be_stopped_and_continued(self):
        # SIGTSTP doesn't stop a session leader's process group, so start 'localhsm run' in a new group.
        job = "import subprocess, os, sys; sys.exit(subprocess.call(sys.argv[1:], preexec_fn=os.setpgrp))"
        for target in ("$$", "$PPID"):
            with subprocess.Popen([sys.executable, "-c", job, self.localhsm, "run", "--network", "sh", "-c",
                                   f"echo $$ {target}; read line; exit 7"], env=self.estate.environment(self.env),
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as process:
                command, receiver = map(int, process.stdout.readline().split())
                os.kill(receiver, signal.SIGTSTP)
                wait_until(lambda: process_status(command)[0] == "T")
                os.kill(receiver, signal.SIGCONT)
                process.communicate(timeout=120)
                self.assertEqual(7, process.returncode)

    def test_nothing_survives_sigkill(self):
        os.mkdir(lookalike := os.path.join(self.temporary, "localhsm-run-output"))
        with self.catcher("--fresh") as (process, (_, _, url, home)):
            self.script("true")
            self.assertTrue(os.path.exists(os.path.join(home, "estate.db")))
            process.kill()
            # The pipe reaches end of file only after the child command has also exited.
            self.assertEqual("", process.stdout.read())
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", int(url.rpartition(":")[2])))
        self.script("true")
        os.rmdir(lookalike)

    def test_destroy_removes_the_copy_of_a_killed_run_but_not_of_a_live_one(self):
        with self.catcher("--strict") as (live, (_, _, _, live_home)):
            with self.catcher("--strict") as (killed, (_, _, _, home)):
                killed.kill()
                killed.communicate()
            self.assertTrue(os.path.exists(os.path.join(home, "estate.key")))
            self.estate.lab_command("destroy", "--yes", env=self.env)
            self.assertEqual((False, True), (os.path.exists(home), os.path.exists(live_home)))
            live.terminate()
            live.communicate()

    def test_terminal_signals_arrive_once_and_job_control_works(self):
        self.estate.write("catcher.py", CATCHER)
        with Terminal(["bash", "--norc", "-i"], self.estate.environment(self.env, {"PS1": "P> ", "HISTFILE": ""}),
                      self.estate.work) as terminal:
            terminal.line(f"localhsm run --network -- {sys.executable} catcher.py")
            command = int(terminal.expect(r"ready (\d+) ")[1])
            parent = int(process_status(command)[1])
            for key, name in ("\x03", "SIGINT"), ("\x1c", "SIGQUIT"):
                terminal.send(key)
                terminal.expect(name)
            terminal.send("\x1a")
            terminal.expect("Stopped.*P> ")
            terminal.line('fg; echo "status $?."')
            # 'localhsm run' forwards lower-numbered signals first, so a duplicate SIGINT would precede SIGUSR1.
            os.kill(parent, signal.SIGUSR1)
            terminal.expect("SIGUSR1")
            os.kill(parent, signal.SIGTERM)
            terminal.expect(r"status 7\.")
            self.assertEqual([1, 1], [terminal.everything.count(name) for name in ("SIGINT", "SIGQUIT")])


class EstateTest(RunTest):
    COUNT = "localhsm status --output json | jq '.data.clusters | length'\n"

    def test_relative_estate_path_works_after_changing_directory(self):
        relative = {"LOCALHSM_HOME": "../home", "LOCALHSM_CLIENT": "../client", **ALICE}
        self.assertIn('"label": "data"', self.script("cd /; cloudhsm-cli key list", env=relative))

    def test_the_command_can_replace_and_destroy_the_estate(self):
        call = """curl -sf --aws-sigv4 aws:amz:us-east-1:kms --user a:b -H 'X-Amz-Target: TrentService.ListKeys' \
            -d {} "$AWS_ENDPOINT_URL"\n"""
        self.script(f"{call} localhsm snapshot save s; localhsm snapshot load s --replace; {call}"
                    "localhsm destroy --yes")
        self.assertFalse(os.path.exists(self.estate.database()))

    def test_fresh_is_empty_and_leaves_the_users_estate_alone(self):
        shutil.rmtree(self.estate.home)
        config = self.estate.config()
        said = self.script(self.COUNT + "localhsm up >/dev/null; cloudhsm-cli user list >/dev/null\n" + self.COUNT,
                           "--fresh", env={"LOCALHSM_ADMIN_PASSWORD": PASSWORD,
                                           "CLOUDHSM_CONFIG_FILENAME": self.estate.config_path()})
        self.assertEqual("0\n1\n", said)
        self.assertEqual((False, config), (os.path.exists(self.estate.home), self.estate.config()))

    def test_strict_or_lag_alone_uses_a_copy_of_the_estate(self):
        change = "cloudhsm-cli key delete --filter attr.label=data; configure-cli --log-level debug"
        config = self.estate.config()
        for option in "--strict", "--lag=realistic":
            self.script(change, option, env=ALICE)
            self.assertIn("add --fresh", self.run_it(option, "--", "false").stderr)
            self.assertEqual("0\n", self.script(self.COUNT, option, "--fresh"))
            self.assertEqual("", self.run_it(option, "--fresh", "--", "false").stderr)
        self.assertEqual(config, self.estate.config())
        self.assertEqual(1, self.estate.ask("key", "list", "--filter", "attr.label=data",
                                            as_user=ALICE)["total_key_count"])

    def test_a_copy_of_a_missing_estate_is_empty(self):
        shutil.rmtree(self.estate.home)
        done = self.run_it("--strict", "--", "sh", "-c", self.COUNT + "false")
        self.assertEqual(("0\n", "", False), (done.stdout, done.stderr, os.path.exists(self.estate.home)))

    def test_a_copy_of_an_unconfigured_client_stays_unconfigured(self):
        os.remove(self.estate.config_path())
        self.assertNotEqual(0, self.run_it("--strict", "--", "cloudhsm-cli", "user", "list").status)

    def test_strict_option_turns_the_lag_on_unless_a_lag_is_given(self):
        show = "localhsm set | jq -r .data.lag"
        self.estate.lab_command("snapshot", "save", "saved")
        for options, lag in (((), "none"), (("--strict",), "short"), (("--strict", "--lag", "none"), "none"),
                             (("--snapshot", "saved"), "none"), (("--strict", "--snapshot", "saved"), "short")):
            self.assertEqual(lag + "\n", self.script(show, *options), options)
        self.estate.lab_command("set", "lag", "realistic")
        self.assertEqual("realistic\n", self.script(show, "--strict"))

    def test_lag_none_finishes_the_operations_of_the_copy(self):
        self.estate.lab_command("set", "lag", "short")
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.estate.clusters["source"],
                                "--availability-zone", self.estate.zone())
        states = "localhsm cloudhsmv2 describe-clusters --query 'Clusters[].Hsms[].State' --output text"
        self.assertEqual({"ACTIVE"}, set(self.script(states, "--lag", "none").split()))

    # Prints whether a request that only strict mode rejects is accepted, and the effective setting.
    PROBE = (f"{DOUBTFUL} >/dev/null 2>&1 && echo accepted || echo rejected;"
             "localhsm set | jq -r .data.strict")

    @local_only("the command makes local estates")
    def test_strict_mode_is_the_default_of_every_estate_that_the_command_opens(self):
        self.estate.lab_command("snapshot", "save", "saved")
        self.estate.write("probe.sh", self.PROBE)
        unset = "unset $(env | grep -o '^LOCALHSM_[A-Z_]*');"
        other = 'LOCALHSM_HOME="$PWD/other" LOCALHSM_CLIENT="$PWD/other/client"'
        for prefix in ("localhsm snapshot load --replace saved >/dev/null;", "localhsm destroy --yes >/dev/null;",
                       other, unset + other, "localhsm run --network --fresh --",
                       unset + "localhsm run --network --fresh -- env -u LOCALHSM_RUN_STRICT"):
            with self.subTest(prefix):
                self.assertEqual("rejected\non\n", self.script(f"{prefix} sh probe.sh", "--strict", "--fresh"))
                self.assertEqual("accepted\noff\n", self.script(f"{prefix} sh probe.sh", "--fresh"))
        self.assertEqual("on\n", self.script(f"{other} localhsm status | jq -r .data.strict", "--strict", "--fresh"))

    def test_stored_setting_overrides_the_default_of_a_strict_run(self):
        for reset in "true", "localhsm destroy --yes":
            script = f"{{ {reset}; localhsm set strict off; }} >/dev/null; {self.PROBE}"
            self.assertEqual("accepted\noff\n", self.script(script, "--strict", "--fresh"))

    def test_a_doubtful_request_is_reported_once(self):
        for option, script, count, fix in (("--strict", f"{self.PROBE}; {self.PROBE}", 1, "the setting 'strict off'"),
                                           ("--strict", "true", 0, ""), ("--lag=none", self.PROBE, 1, "add --strict")):
            done = self.run_it(option, "--fresh", "--", "/bin/sh", "-ec", f"localhsm set strict off; {script}")
            self.assertEqual((done.status, done.stderr.count("[doubtful-request]")), (0, count), str(done))
            self.assertIn(fix, done.stderr)

    def test_a_doubtful_request_fails_the_run_like_any_warning(self):
        for options, status in ((), 1), (("--no-warn", "doubtful-request"), 0):
            self.assertEqual(status, self.run_it("--fail-on", "warning", *options, "--", "sh", "-c", self.PROBE).status)

    def test_a_strict_run_does_not_advise_a_setting_that_it_ignores(self):
        for request in DOUBTFUL, "cloudhsm-cli key list --filter attr.id=0x123":
            done = self.run_it("--strict", "--", "sh", "-c", request, env={**ALICE, "LOCALHSM_ERROR_DETAIL": "1"})
            self.assertIn("Strict mode rejects this", done.stderr)
            self.assertNotIn("set strict", done.stdout + done.stderr)

    def flushed_files(self, text, *options):
        """Runs a script under 'localhsm run', and returns the paths of the files that were flushed."""
        self.estate.run("strace", "-fy", "-o", "trace", "-e", "trace=fsync,fdatasync", "localhsm", "run", "--network",
                        *options, "--", "/bin/sh", "-ec", text, check=True, env={**self.env, **sanitizers.for_strace()})
        return set(re.findall(r"sync\(\d+<([^>]*)>", self.estate.read("trace").decode()))

    def test_only_the_database_of_a_temporary_estate_is_not_flushed(self):
        work = os.path.realpath(self.estate.work)
        os.mkdir(self.estate.path("snapshots"))
        flushed = self.flushed_files("""
            localhsm kms create-key
            localhsm snapshot save snapshots/saved
            LOCALHSM_HOME=$PWD/other localhsm kms create-key
            LOCALHSM_HOME=$PWD/localhsm-run-unmark/estate localhsm kms create-key
            mkdir linked
            ln -s "$PWD/linked" "$LOCALHSM_HOME/../link"
            LOCALHSM_HOME=$LOCALHSM_HOME/../link localhsm kms create-key""", "--fresh")
        self.assertEqual({f"{work}/{name}/estate.db-wal" for name in ("other", "localhsm-run-unmark/estate", "linked")},
                         {path for path in flushed if path.endswith("-wal")})
        self.assertTrue(any(path.startswith(f"{work}/snapshots/") for path in flushed), flushed)

    @local_only("it traces the flushes of SQLite's files")
    def test_permanent_estate_is_flushed(self):
        wal = os.path.realpath(os.path.join(self.estate.home, "estate.db-wal"))
        self.assertIn(wal, self.flushed_files("localhsm kms create-key"))

    def test_fresh_needs_no_home(self):
        self.assertEqual("0\n", self.script(self.COUNT, "--fresh", env={"LOCALHSM_HOME": None}))

    def test_the_advice_for_a_quota_of_the_temporary_estate_works(self):
        self.estate.write("many.json", json.dumps({"clusters": [
            {"name": f"c{i}", "admin-password": PASSWORD, "hsms": 1} for i in range(5)]}))
        self.assertIn("add --snapshot FILE", self.run_it("--apply", "many.json", "--", "true").stderr)
        self.script("localhsm set quota-clusters --number 5; localhsm snapshot save saved", "--fresh")
        self.assertEqual("5\n", self.script(self.COUNT, "--snapshot", "saved", "--apply", "many.json"))

    def test_snapshot_and_apply(self):
        self.estate.lab_command("snapshot", "save", "saved")
        self.estate.write("more.json",
                          '{"clusters": [{"name": "more", "admin-password-env": "LOCALHSM_ADMIN_PASSWORD"}]}')
        self.script("cloudhsm-cli key delete --filter attr.label=data", "--fresh", "--snapshot", "saved", env=ALICE)
        self.assertEqual("2\n", self.script(self.COUNT, "--snapshot", "saved", "--apply", "more.json",
                                            env={"LOCALHSM_ADMIN_PASSWORD": PASSWORD}))
        self.assertEqual(1, self.estate.ask("key", "list", "--filter", "attr.label=data",
                                            as_user=ALICE)["total_key_count"])
        self.assertEqual("1\n", self.estate.shell(self.COUNT).stdout)


class CryptoUserTest(RunTest):
    USER = ("--crypto-user", "carol:Car0l-pass!")
    MODE = "localhsm status --output json | jq -r '.data.clusters[].mode'\n"

    def test_one_user_is_ready_to_log_in(self):
        said = self.script('echo "$CLOUDHSM_ROLE $CLOUDHSM_PIN"\n' + self.MODE +
                           "cloudhsm-cli key generate-symmetric aes --label k --key-length-bytes 32 | jq .error_code\n"
                           'CLOUDHSM_ROLE=admin CLOUDHSM_PIN="admin:$LOCALHSM_ADMIN_PASSWORD" cloudhsm-cli key list |'
                           " jq .error_code", "--strict", *self.USER, env=ALICE)
        self.assertEqual(["crypto-user carol:Car0l-pass!", "FIPS", "0", "0"], said.splitlines())

    def test_several_users_and_a_mode(self):
        said = self.script('echo "${CLOUDHSM_PIN-unset}"\n' + self.MODE +
                           "cloudhsm-cli user list | jq -r '.data.users[] | select(.role == \"crypto-user\").username'",
                           *self.USER, "--crypto-user", "dave:" + PASSWORD, "--mode", "NON_FIPS")
        self.assertEqual(["unset", "NON_FIPS", "carol", "dave"], said.splitlines())

    def test_invalid_options_are_rejected_without_showing_the_password(self):
        self.assertUsage(self.run_it("--mode", "FIPS", "--", "true"), "--crypto-user")
        self.assertUsage(self.run_it(*self.USER, "--apply", "file", "--", "true"), "--apply")
        self.assertUsage(self.run_it(*self.USER, "--snapshot", "file", "--", "true"), "--snapshot")
        self.assertUsage(self.run_it("--crypto-user", "carol:Car0l", "with-a-space", "--", "true"), "quotes")
        self.assertUsage(self.run_it(*self.USER, "true"), "put '--' before the command")
        for value in "Car0l-pass!", "carol:Car0l", "admin:Car0l-pass!":
            done = self.run_it("--crypto-user", value, "--", "echo", "started")
            self.assertEqual((125, ""), (done.status, done.stdout))
            self.assertIn("--crypto-user", done.stderr)
            self.assertNotIn("Car0l", done.stderr)

    def test_the_libraries_are_found_beside_the_programs(self):
        files = {"PKCS11_MODULE": "lib/libcloudhsm_pkcs11.so", "JCE_JAR": "java/cloudhsm-jce-5.18.1.jar",
                 "OPENSSL_ENGINE": "lib/libcloudhsm_openssl_engine.so",
                 "OPENSSL_PROVIDER": "lib/libcloudhsm_openssl_provider.so"}
        for name in "lib", "java":
            os.makedirs(directory := os.path.join(self.lab.prefix, name))
            self.addCleanup(shutil.rmtree, directory)
        paths = [shutil.copy(os.devnull, os.path.join(self.lab.prefix, file)) for file in files.values()]
        # These variables would hide the system's OpenSSL modules, or break an explicit login in Java.
        script = ("printenv OPENSSL_ENGINES OPENSSL_MODULES HSM_USER || :\n"
                  "printenv " + " ".join(f"LOCALHSM_{name}" for name in files))
        self.estate.lab_command("snapshot", "save", "saved")
        self.estate.write("empty.json", '{"clusters": []}')
        for options in (), ("--fresh",), ("--strict",), ("--snapshot", "saved"), ("--apply", "empty.json"), self.USER:
            self.assertEqual(paths, self.script(script, *options).splitlines())


if __name__ == "__main__":
    lab.main()
