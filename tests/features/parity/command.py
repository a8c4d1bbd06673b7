#!/usr/bin/env python3
"""Tests 'localhsm parity' with level 1 probe recordings that are intact, reformatted, damaged, or malicious."""

import gzip
import json
import os
import shutil
import signal
import subprocess

import lab
import probing
import sanitizers
from lab import ALICE, LabTest
from probing import Recording, guesses, parity, verdicts

# The probe script calls jq before its first step. This jq wrapper then notifies the test and waits to be interrupted.
WAITING_JQ = """#!/bin/bash
if [[ $* == *serial-number* && -p {0}/began ]]; then
    exec 3>{0}/began
    rm {0}/began
    readlink /proc/self/ns/net >&3
    exec sleep 120 3>&-
fi
exec {1} "$@"
"""


class ParityTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("probed")
        self.text = self.estate.read("recording.jsonl").decode()
        self.recording = Recording(self.text)
        self.count = len(self.recording.steps)

    @lab.exhaustive
    def test_self_check_leaves_the_users_estate_alone(self):
        estate = self.lab.estate("keys")
        estate.lab_command("set", "journal", "on")
        os.mkdir(estate.path("tmp"))
        before = estate.stored(), estate.log()
        result = parity(estate, self.text, "--output", "text", env={
            **ALICE, "TMPDIR": estate.path("tmp"), "PROBE_TIMEOUT": "never", "LOCALHSM_GUESS": "SESSION_PROMPTS",
            "LOCALHSM_ERROR_DETAIL": "1"})
        self.assertEqual((result.status, result.stderr), (0, ""), str(result))
        self.assertEqual(result.stdout.partition("\n")[0],
                         f"Self-check passed: {self.count} of {self.count} steps had the same outcome on both clusters")
        self.assertIn(f"{self.recording.header['date']}, with {self.recording.header['client']}", result.stdout)
        self.assertIn("don't show how AWS behaves", " ".join(result.stdout.split()))
        self.assertNotIn("confirmed", result.stdout)
        self.assertEqual((estate.stored(), estate.log()), before)
        self.assertEqual(os.listdir(estate.path("tmp")), [])

    @lab.exhaustive
    def test_local_cluster_matches_the_recorded_type_and_size(self):
        made = probing.record(self.estate, 1, up="--hsm-type hsm1.medium --mode FIPS --hsms 3",
                              env={"LOCALHSM_ERROR_DETAIL": "1"})
        report = parity(self.estate, made.stdout).data
        self.assertEqual((report["hsm-type"], report["hsms"], verdicts(report), report["findings"]),
                         ("hsm1.medium", 3, {}, []))

    def test_each_type_of_difference_is_classified(self):
        recording, steps = self.recording, self.recording.steps
        recording.header["simulated"] = False
        hsms = recording.data("hsm-info")["hsms"]
        vendor = hsms[0].pop("vendor")
        hsms[1]["colour"] = "blue"
        recording.answer("hsm-info", {"hsms": hsms})
        recording.answer("user-list", {"users": recording.data("user-list")["users"][::-1]})
        inverted = {name: recording.invert(name) for name in ("empty-variables", "half-credentials")}
        steps["needs-admin"].update(out="", err="error: log in first\n\nUsage: x\n", status=2)
        steps["needs-user"]["words"] = "0" * 16
        steps["later"] = {**steps.pop("logout"), "step": "later"}
        usual_status = steps["usage-error"]["status"]
        steps["usage-error"]["status"] = 64
        result = parity(self.estate, recording)
        report = result.data
        self.assertEqual(result.status, 1)
        self.assertEqual(verdicts(report), {
            "hsm-info": "fields", **inverted,
            "needs-admin": "wording", "needs-user": "changed since the recording", "logout": "not recorded",
            "later": "unknown to this version"})
        self.assertEqual(report["summary"], f"Comparison failed: 2 of {self.count - 2} steps succeeded on one cluster "
                                            "but failed on the other. The output also differed in 2 of the remaining "
                                            "steps (3 not compared)")
        self.assertEqual(next(step for step in report["steps"] if step["step"] == "hsm-info")["differences"], [
            {"path": "data.hsms[0].vendor", "here": json.dumps(vendor)},
            {"path": "data.hsms[1].colour", "there": '"blue"'}])
        self.assertEqual([(each["step"], each["here"], each["there"]) for each in report["findings"]],
                         [("usage-error", str(usual_status), "64")])
        refuted = guesses(report, "refuted")
        self.assertLessEqual({"EMPTY_VARIABLE", "HALF_CREDENTIALS", "ADMIN_REQUIRED", "CLI_EXIT_STATUS"}, set(refuted))
        self.assertEqual([guess for guess in refuted.values() if "line" in guess], [])
        # A different vendor field must not refute the guess about the HSM model name.
        self.assertIn("HSM2M_MODEL", guesses(report, "open"))
        self.assertIn("SESSION_ANSWERS", guesses(report, "confirmed"))
        self.assertEqual("CREDENTIALS" in guesses(report, "confirmed"), probing.is_judged("text", "CREDENTIALS"))

    @lab.exhaustive
    def test_guess_is_judged_only_by_steps_that_tested_it(self):
        self.recording.header["simulated"] = False
        self.recording.refuse("hsm-info", "Rejected")
        del self.recording.steps["session"]
        self.assertLessEqual({"HSM2M_MODEL", "SESSION_PROMPTS"},
                             set(guesses(parity(self.estate, self.recording).data, "open")))

    @lab.exhaustive
    def test_admin_mfa_quorum_and_lock_state_are_not_compared(self):
        def differences(change):
            recording = Recording(self.text)
            for name, step in recording.steps.items():
                if name in ("user-list", "empty-variables") and '"users"' in step["out"]:
                    users = recording.data(name)["users"]
                    recording.answer(name, {"users": [user for user in map(change, users) if user]})
            return {each["path"] for step in parity(self.estate, recording).data["steps"]
                    for each in step.get("differences", [])}

        key = [{"strategy": "token-sign", "status": "enabled"}]
        state = {"quorum": key, "mfa": key, "locked": "true", "colour": "blue"}
        self.assertEqual(differences(lambda user: {**user, **state}),
                         {"data.users[admin].colour", *(f"data.users[app_user].{name}" for name in (
                             "quorum[0]", "mfa[0]", "locked", "colour"))})
        self.assertEqual(differences(lambda user: user["username"] != "admin" and user), set())

    @lab.exhaustive
    def test_reformatted_and_truncated_recording_is_accepted(self):
        lines = ["probe: a message", *(json.dumps(json.loads(line), indent=2) for line in self.text.splitlines()[:-1])]
        text = "\n\n".join([*lines, '{"end":tr']).replace("\n", "\r\n")
        result = parity(self.estate, text.encode("utf-16"))
        self.assertEqual((result.status, verdicts(result.data)), (0, {}))
        _, cut, incomplete, skipped = result.data["notes"]
        self.assertIn(f"partial record on line {text.count(chr(10)) + 1} ", cut)
        self.assertIn("missing its final record", incomplete)
        self.assertIn("Line 1 of the input file was ignored", skipped)

    @lab.exhaustive
    def test_leftover_test_users_and_keys_are_reported(self):
        notes = parity(self.estate, self.text + '{"end":true,"left":["user lhprobe_a"]}\n').data["notes"]
        self.assertIn("couldn't delete 1 of the test users and keys", notes[-1])

    @lab.exhaustive
    def test_invalid_recordings_are_rejected(self):
        header, first, *rest = self.text.splitlines(keepends=True)
        many = "".join(f'{{"step":"{number}","words":"","out":"","err":""}}\n' for number in range(4001))
        for content, message in [
                ("", "doesn't contain output from"), (header[:50], "doesn't contain output from"),
                (header, "no results, because"), (first, "line 1: The file doesn't start with the header"),
                (gzip.compress(self.text.encode()), "Save the file as UTF-8"),
                (header + first[:90] + "\n" + rest[0], "line 2: The JSON record on this line is incomplete"),
                (header + "{step}", "line 2: A record in the file isn't valid JSON"),
                (header + first + first, "line 3: The file contains two results"),
                (self.text * 2, "more than one run of the probe"), (header + many, "more than 4000 commands"),
                (header + " " * 2 ** 24, "too large"), (header + '{"step":"a"}', "missing the required field 'words'"),
                (self.text.replace('"format":1', '"format":2'), "uses format version 2"),
                (self.text.replace('"simulated":true,', ""), "missing the required field 'simulated'"),
                (self.text.replace('"hsms":2', '"hsms":29'), "'hsms' has an invalid value"),
                (self.text.replace('"mode":"FIPS"', '"mode":"$(touch ran)"'), "'mode' has an invalid value"),
                (self.text.replace('"words":"', '"words":"0'), "contains no results that can be compared")]:
            with self.subTest(message=message):
                result = parity(self.estate, content)
                self.assertRefused(result)
                self.assertIn(message, result.data)

    def test_missing_program_is_named(self):
        os.mkdir(self.estate.path("bin"))
        os.symlink(shutil.which("bash"), self.estate.path("bin/bash"))
        result = self.estate.run("env", "PATH=bin", self.lab.program("localhsm"), "parity", "recording.jsonl")
        self.assertRefused(result, "The probe script requires jq, which isn't on your PATH. Install it and try again")

    def test_failed_probe_is_reported_with_its_status_and_last_message(self):
        os.mkdir(self.estate.path("bin"))
        os.chmod(self.estate.write("bin/jq", "#!/bin/sh\necho starting >&2; echo 'jq: broken' >&2; exit 7\n"), 0o755)
        result = parity(self.estate, self.text,
                        env={"PATH": f"{self.estate.path('bin')}:{self.estate.environment()['PATH']}"})
        self.assertRefused(result, "Can't rerun the recorded commands on a temporary localhsm cluster. The probe "
                                   "script exited with status 7. Its last message was: jq: broken")

    def test_failed_setup_is_reported_with_its_reason(self):
        os.mkdir(self.estate.path("bin"))
        wrapper = f'#!/bin/sh\nLOCALHSM_HOME=/dev/null/estate exec {shutil.which("bash")} "$@"\n'
        os.chmod(self.estate.write("bin/bash", wrapper), 0o755)
        result = parity(self.estate, self.text,
                        env={"PATH": f"{self.estate.path('bin')}:{self.estate.environment()['PATH']}"})
        self.assertRegex(result.data, "Its last message was: .*/dev/null/estate")

    @lab.exhaustive
    def test_recorded_text_is_escaped_and_truncated(self):
        odd = "\x1b[2J\x9b\u202e`|\n# $(touch ran)"
        recording = self.recording
        recording.header.update(client=odd, probe=odd)
        # Use less text with AddressSanitizer, whose strspn() scans the whole string on every call.
        recording.refuse("needs-user", odd + "x" * 10 ** 6 + "=" * 10 ** (3 if sanitizers.RUNTIME else 7))
        recording.answer("user-list", {odd: odd, "users": [{"username": "a"}] * 10 ** 4})
        recording.steps["logout"]["out"] = odd + '{"error_code"' * 10 ** 4
        recording.steps[odd] = {**recording.steps["logout"], "step": odd, "needs": [odd]}
        for output in ("text", "markdown", "json"):
            result = parity(self.estate, recording, "--output", output)
            self.assertEqual(result.status, 0, str(result))
            self.assertNotRegex(result.stdout, r"[\x1b\x9b]|\n# \$" + ("" if output == "json" else "|\u202e"))
            self.assertIn("[2J", result.stdout)
            self.assertLess(len(result.stdout), 20000)
        self.assertFalse(os.path.exists(self.estate.path("ran")))

    def test_interrupt_removes_the_estate(self):
        estate = self.estate
        for name in ("tmp", "bin"):
            os.mkdir(estate.path(name))
        os.mkfifo(estate.path("began"))
        os.chmod(estate.write("bin/jq", WAITING_JQ.format(estate.work, shutil.which("jq"))), 0o755)
        env = estate.environment({"TMPDIR": estate.path("tmp")})
        env["PATH"] = f"{estate.path('bin')}:{env['PATH']}"
        network = estate.run("localhsm", "run", "--fresh", "--", "readlink", "/proc/self/ns/net").stdout
        with subprocess.Popen([estate.lab.program("localhsm"), "parity", "recording.jsonl"], cwd=estate.work, env=env,
                              start_new_session=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            seen, ours = estate.read("began").decode(), os.readlink("/proc/self/ns/net") + "\n"
            os.killpg(process.pid, signal.SIGINT)
            self.assertIn(b"Interrupted", process.communicate(timeout=120)[0])
            self.assertEqual(process.returncode, -signal.SIGINT)
        self.assertEqual(os.listdir(estate.path("tmp")), [])
        self.assertEqual(seen == ours, network == ours, "parity is cut off wherever run can be")


if __name__ == "__main__":
    lab.main()
