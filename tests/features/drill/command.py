#!/usr/bin/env python3
"""Tests that 'localhsm drill' preserves the user's files, stops its processes, and explains why it can't run a test."""

import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import time

import guess_list
import lab
import sanitizers
import signing
from drill_case import PRELUDE, DrillCase
from namespaces import MACHINES

ROOT = pathlib.Path(__file__).resolve().parents[3]
ONE_TRIAL = ("--only", "user-create:1:throttled")
TWO_JOBS = ("--jobs", "2", "--only", "user-create:1:throttled,user-create:1:lost-answer")
# Only strict mode rejects this request (the leniency KMS_IMPORTED_ROTATION_STATUS).
DOUBTFUL = """key=$(localhsm kms create-key --origin EXTERNAL --key-spec HMAC_256 --key-usage GENERATE_VERIFY_MAC \\
    --query KeyMetadata.KeyId --output text) && localhsm kms get-key-rotation-status --key-id $key"""


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


class CommandTest(DrillCase):
    def setUp(self):
        super().setUp()
        self.outside = pathlib.Path(self.lab.dir, self.id())
        (self.outside / "tmp").mkdir(parents=True)
        self.env = {"OUTSIDE": str(self.outside), "TMPDIR": str(self.outside / "tmp")}

    def assertCleanedUp(self):
        pids = (self.outside / "pids").read_text().split()
        self.assertEqual([pid for pid in pids if is_running(pid)], [])
        self.assertEqual(os.listdir(self.env["TMPDIR"]), [])

    def test_estate_client_host_and_working_directory_are_unchanged(self):
        self.estate.write("state", "old\n")
        for target, name in (self.estate.path("state"), "link"), (".", "here"), (self.estate.path("new"), "dangling"):
            os.symlink(target, self.estate.path(name))
        before = self.estate.tables(), self.estate.config(), self.estate.log()
        self.drill(f"""configure-cli --log-level debug; echo new >>link; echo new >>here/state; touch dangling
            [ "$(wc -l <state)" -le 5 ] && [ "$LOCALHSM_HOME" != {self.estate.home} ] && carol""", *ONE_TRIAL)
        self.assertEqual((self.estate.tables(), self.estate.config(), self.estate.log()), before)
        self.assertEqual(pathlib.Path(self.estate.path("state")).read_text(), "old\n")
        self.assertFalse(os.path.exists(self.estate.path("new")))

    def test_rerun_sees_the_files_of_the_failed_run(self):
        trial, = self.drill("[ ! -e began ] || exit 7; touch began; carol", *ONE_TRIAL).values()
        self.assertEqual((trial["verdict"], [run["status"] for run in trial["runs"]]), ("stuck", [1, 7]))

    def test_trials_run_one_at_a_time_if_they_compete_for_a_lock(self):
        # The third run keeps the lock until the fourth has missed it, so the two parallel trials always meet.
        script = """exec 9>"$OUTSIDE/lock"; flock -n 9 || { touch "$OUTSIDE/missed"; exit 0; }
            echo >>"$OUTSIDE/runs"
            [ "$(wc -l <"$OUTSIDE/runs")" != 3 ] || until [ -e "$OUTSIDE/missed" ]; do sleep 0.05; done
            cloudhsm-cli user list | grep -q carol || carol"""
        result = self.run_drill(script, *TWO_JOBS, env=self.env)
        self.assertEqual((result.status, [trial["fault-met"] for trial in result.data["trials"]]), (0, [True, True]))
        self.assertIn("one trial at a time", result.stderr)

    def test_passing_drill_repeats_no_trial_and_a_real_failure_remains(self):
        count = 'echo >>"$OUTSIDE/runs"\n'
        trials = self.drill(count + "cloudhsm-cli user list | grep -q carol || carol", *TWO_JOBS, env=self.env)
        self.assertEqual(len((self.outside / "runs").read_text()), 2 + sum(len(one["runs"]) for one in trials.values()))
        result = self.run_drill("carol || :", *TWO_JOBS)
        self.assertEqual((result.status, [trial["verdict"] for trial in result.data["trials"]]),
                         (1, ["silent", "same"]))
        self.assertNotIn("one trial at a time", result.stderr)

    def test_paths_in_arguments_resolve_correctly_in_the_private_copy(self):
        os.mkdir(self.estate.path("inner"))
        self.estate.write("outer.sh", 'cd /; touch "$1" "${2#*=}"')
        for machine in MACHINES.values():
            self.estate.run(*machine, "localhsm", "drill", "--fail-on", "never", "--", "sh", "../outer.sh",
                            self.estate.path("inner", "made"), "--log=" + self.estate.path("inner", "log"),
                            cwd=self.estate.path("inner"), check=True)
        self.assertEqual(os.listdir(self.estate.path("inner")), [])

    def test_drill_can_start_from_a_snapshot_or_an_empty_estate(self):
        self.estate.lab_command("snapshot", "save", "start")
        self.estate.lab_command("destroy", "--yes")
        self.drill("carol", "--snapshot", "start", *ONE_TRIAL)
        self.drill("localhsm kms create-key", "--only", "CreateKey:1:throttled")
        self.assertFalse(os.path.exists(self.estate.database()))

    def test_hung_trial_is_killed_with_all_its_processes(self):
        trial, = self.drill("""carol && exit
            setsid sleep 500 & echo $! $$ >>"$OUTSIDE/pids"; trap '' TERM; wait""", "--timeout", "4", *ONE_TRIAL,
                            env=self.env, status=1).values()
        self.assertEqual((trial["verdict"], trial["runs"][0]["timed-out"]), ("stuck", True))
        self.assertCleanedUp()

    def test_clock_advances_while_a_script_waits_for_key_sync(self):
        trial, = self.drill("""aes new; until [ "$(keys new)" = '["full"]' ]; do sleep 0.2; done""", "--timeout", "200",
                            "--only", "key-generate:1:lost-write").values()
        self.assertEqual((trial["verdict"], trial["runs"][0]["clock-advanced"]), ("same", True))

    def test_kill_fault_also_stops_other_process_groups(self):
        trial, = self.drill('''export -f carol admin; timeout 200 bash -c 'carol; echo went on' ''', "--only",
                            "user-create:1:killed").values()
        self.assertNotIn("went on", trial["runs"][0]["output"])

    def test_probe_is_suggested_only_for_guesses_that_it_covers(self):
        listed = (ROOT / "src/lab/drill/output/findings.c").read_text()
        reached = (ROOT / "tests/features/parity/reached.txt").read_text().split()
        for name, guess in guess_list.GUESSES.items():
            if guess.other and guess.area in ("HSM", "CLI") and name != "REFUSAL_TEXTS":
                self.assertNotEqual(f"GUESS_{name}" in listed, name in reached, name)

    def interrupt(self, number, *options):
        """Signals a drill when a run has failed, and returns its status and output. Standard error is a terminal."""
        self.estate.write("script.sh", PRELUDE + """carol && exit
            setsid sleep 500 & echo $! $$ >>"$OUTSIDE/pids"; wait""")
        terminal = os.openpty()
        for end in terminal:
            self.addCleanup(os.close, end)
        with subprocess.Popen([self.lab.program("localhsm"), "drill", "--timeout", "200", *options, "--", "bash",
                               "script.sh"], cwd=self.estate.work, env=self.estate.environment(self.env),
                              stdout=subprocess.PIPE, stderr=terminal[1],
                              preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as drill:
            signing.wait_for(self.outside / "pids")
            # Programs such as timeout(1) send their signal more than once.
            for _ in range(20):
                drill.send_signal(number)
                time.sleep(0.001)
            output = drill.communicate()[0]
            return drill.returncode, output

    def test_ctrl_c_cleans_up(self):
        self.estate.write("old.xml", "<testsuites/>")
        self.assertEqual(self.interrupt(signal.SIGINT, *ONE_TRIAL, "--save", "old.xml")[0], -signal.SIGINT)
        self.assertCleanedUp()
        self.assertFalse(os.path.exists(self.estate.path("old.xml")))

    def test_interrupted_drill_reports_its_finished_trials_and_never_passes(self):
        status, output = self.interrupt(signal.SIGTERM, "--jobs", "1", "--fail-on", "never", "--save", "drill.xml",
                                        "--only", "user-create:1:lost-write,user-create:1:throttled")
        data = json.loads(output)["data"]
        self.assertEqual((status, data["passed"], data["incomplete"]), (1, False, True))
        self.assertEqual([trial["trial"] for trial in data["trials"]], ["user-create:1:lost-write"])
        self.assertIn('<failure message="Drill incomplete', self.estate.read("drill.xml").decode())
        self.assertCleanedUp()

    def test_after_sigkill_trials_stop_and_the_next_drill_cleans_up(self):
        self.interrupt(signal.SIGKILL, *ONE_TRIAL)
        for _ in range(1200):
            self.drill("", env=self.env, status=1)
            if not os.listdir(self.env["TMPDIR"]):
                break
            time.sleep(0.1)
        self.assertCleanedUp()

    def test_command_that_fails_without_a_fault_is_rejected(self):
        result = self.run_drill(r"printf 'no \033[31mluck\n'; exit 3")
        self.assertRefused(result)
        self.assertRegex(result.data, "exit status 3 .* last message was .*luck")
        self.assertNotIn("strict", result.data)
        self.assertIn("luck", result.stderr)
        self.assertNotIn("\033", result.stderr)

    def test_failure_without_a_fault_shows_the_summary_of_run(self):
        result = self.run_drill("alice key delete --filter attr.label=none >/dev/null")
        self.assertRegex(result.stderr, "Cause: .*matched 0 keys")

    def test_error_explains_that_a_mounted_original_cannot_be_replaced(self):
        target = pathlib.Path(self.shared_file("application"), "password")
        target.parent.mkdir()
        target.write_text("old")
        os.symlink(target, self.estate.path("password"))
        script = 'file=$(readlink -f password); echo new >"$file.new" && mv "$file.new" "$file" && carol'
        result = self.run_drill(script, *ONE_TRIAL, "--use-original", "password")
        # Without mounts, the drill doesn't prevent the rename.
        if result.status != 0:
            self.assertIn("pass the file's directory to --use-original", result.data)
            self.drill(script, *ONE_TRIAL, "--use-original", str(target.parent))
        self.assertEqual(target.read_text(), "new\n")

    def test_error_mentions_strict_mode_if_the_command_works_without_it(self):
        self.estate.lab_command("snapshot", "save", "saved")
        for reset in "true", "localhsm snapshot load --replace saved", "localhsm destroy --yes":
            with self.subTest(reset):
                result = self.run_drill(f"{reset} && {DOUBTFUL}")
                self.assertRefused(result)
                self.assertIn("succeeds when strict mode is off", result.data)

    def test_library_of_another_version_stops_the_drill_in_any_run(self):
        self.estate.write("open.py", f"""import ctypes
ctypes.CDLL({os.environ["LOCALHSM_TEST_PKCS11"]!r}).C_Initialize(None)""")
        other = shlex.join(["env", *sanitizers.assignments(sanitizers.for_python()), "LOCALHSM_RUN_VERSION=0.12.0",
                            sys.executable, "open.py"])
        for script in f"{other}; carol", f"mkdir begun || {other}; carol":
            result = self.run_drill(script, *ONE_TRIAL, "--fail-on", "never")
            self.assertRefused(result)
            self.assertIn("0.12.0", result.data)

    def test_command_that_works_only_once_is_rejected(self):
        self.assertIn("but the second run failed", self.run_drill('mkdir "$OUTSIDE/once"', env=self.env).data)

    def test_nondeterministic_command_is_rejected(self):
        result = self.run_drill('aes key-$$; mkdir "$OUTSIDE/first" || aes key-again', env=self.env)
        self.assertRefused(result)
        self.assertIn("produced different results", result.data)
        self.assertIn("key-", result.stderr)

    def test_command_that_uses_its_own_estate_is_rejected(self):
        self.assertIn("estate that the drill provides",
                      self.run_drill("LOCALHSM_HOME=$(mktemp -d) localhsm kms create-key").data)

    def test_script_can_create_its_own_cluster_and_admin(self):
        result = self.estate.run("localhsm", "drill", "--only", "user-create:1:throttled", "--", "bash",
                                 str(ROOT / "scripts/runbooks/sdk3-sync-key.sh"),
                                 env={"LOCALHSM_HOME": str(self.outside / "none"), "MALLOC_PERTURB_": "165"})
        self.assertEqual(result.answer["error_code"], 0, str(result))
        self.assertTrue(result.data["trials"][0]["fault-met"])

    def test_only_option_accepts_several_trials_and_rejects_unknown_ones(self):
        names = ["user-create:1:throttled", "login:1:unreachable"]
        self.assertEqual(sorted(self.drill("carol", "--only", ",".join(names))), sorted(names))
        self.assertIn("no trial named 'login:2:throttled'",
                      self.run_drill("carol", "--only", names[0] + ",login:2:throttled").data)

    def test_directory_larger_than_max_copy_is_rejected(self):
        self.estate.write("large", "x" * 2_000_000)
        self.assertIn("larger than 1 MB", self.run_drill("", "--max-copy", "1").data)
        self.drill("", "--max-copy", "3", status=1)


if __name__ == "__main__":
    lab.main()
