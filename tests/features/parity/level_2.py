#!/usr/bin/env python3
"""Tests 'localhsm parity' with level 2 probe recordings. The probe is slow, so each test checks many things."""

import os

import lab
import probing
from lab import LabTest
from probing import Recording, guesses, parity, verdicts

HERE = os.path.dirname(os.path.abspath(__file__))
# This cloudhsm-cli wrapper inverts the exit status of errors, adds prompts and log lines, hangs once, and rejects one
# setup step.
#
# hang() sends SIGALRM to make timeout(1) expire early. It first waits until timeout(1) is sleeping, because before
# that, timeout(1) might not have recorded its child's PID, and would exit with status 143.
WRAPPER = r"""#!/bin/bash
hang() {
  until [[ $(</proc/$PPID/stat) == *'(timeout) S '* ]]; do sleep 0.01; done
  kill -ALRM $PPID && exec sleep 120
}
[[ $1 != --version ]] || exec echo cloudhsm-cli 0.0.0
[[ $1 != interactive ]] || { printf 'aws-cloudhsm > ' && exec "$REAL_CLI" "$@"; }
echo 'INFO {connection: 1} is up'
case " $* " in
*' --username lhprobe_nobody '*) [[ ! $CLOUDHSM_PIN ]] || hang ;;
*' --label lhprobe-guarded '*) exec echo '{"error_code": 1, "data": "No such attribute"}' ;;
esac
out=$("$REAL_CLI" "$@")
status=$?
printf '%s\nINFO {done}\n' "$out"
[[ $out != *'"error_code": 1'* ]] || exit $((!status))
exit $status
"""


def judged(pairs):
    return {(kind, name) for kind, name in pairs if probing.is_judged(kind, name)}


class LevelTwoTest(LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        estate = cls.lab.estate("none")
        cls.text = probing.record(estate, 2, "--wait").stdout
        cls.self_check = parity(estate, cls.text)
        cls.edited = parity(estate, cls.edit(Recording(cls.text))).data
        cls.steps = {step["step"]: step for step in cls.edited["steps"]}

    @staticmethod
    def edit(recording):
        """Adds differences to a recording. Also changes its mode to NON_FIPS, which exercises other guesses."""
        recording.header["mode"] = "NON_FIPS"
        wrap = recording.data("wrap")
        recording.answer("wrap", {"payload_key_reference": wrap["wrapping_key_reference"],
                                  "wrapping_key_reference": wrap["wrapping_key_reference"],
                                  "wrapped_key_data": "AAAA" + wrap["wrapped_key_data"]})
        pair = recording.data("prime256v1")
        pair["public_key"]["attributes"].update({"curve": "another", "key-length-bytes": 1})
        pair["private_key"]["attributes"]["key-length-bytes"] = 1
        recording.answer("prime256v1", pair)
        recording.steps["rsa"]["out"] = recording.steps["rsa"]["out"].replace("0x010001", "0x000003", 1)
        # Reuse the key reference of an earlier key, as a real HSM may do.
        key = recording.data("odd")
        old, new = key["key"]["key-reference"], recording.data("short")["key"]["key-reference"]
        recording.steps["odd"]["out"] = recording.steps["odd"]["out"].replace(old, new)
        for name in ("file-reference-rsa", "file-reference-ec"):
            recording.steps[name]["file"] = None
        recording.steps["token-user"]["file"] = "{}"
        recording.reword("wrong-password")
        recording.refuse("wrap-spelling", "No such function")
        return recording

    def differences(self, step):
        return {each["path"]: (each.get("here"), each.get("there")) for each in self.steps[step]["differences"]}

    def test_self_check_finds_no_differences(self):
        report, steps = self.self_check.data, Recording(self.text).steps
        self.assertEqual(verdicts(report),
                         {name: "blocked on both sides" for name, step in steps.items() if step.get("blocked")})
        self.assertEqual((self.self_check.status, report["findings"], guesses(report, "refuted")), (0, [], {}))
        self.assertRegex(report["summary"],
                         r"^Self-check passed: (\d{3}) of \1 steps had the same outcome on both clusters($| \()")

    def test_partially_tested_guess_stays_open(self):
        self.assertIn("KEY_LIMITS", guesses(self.self_check.data, "open"))

    def test_probe_covers_exactly_the_listed_guesses(self):
        with open(os.path.join(HERE, "reached.txt"), encoding="utf-8") as file:
            listed = [line.split() for line in file if not line.startswith("#")]
        reached = [(guess["kind"], guess["name"]) for guess in self.self_check.data["guesses"] + self.edited["guesses"]]
        self.assertEqual(judged(reached), judged(listed))

    def test_masks_hide_only_what_varies(self):
        wrap = self.differences("wrap")
        self.assertEqual(set(wrap), {"data.payload_key_reference", "data.wrapped_key_data"})
        self.assertEqual(wrap["data.wrapped_key_data"], ('"<40 bytes in base64>"', '"<43 bytes in base64>"'))
        curve = Recording(self.text).data("prime256v1")["public_key"]["attributes"]["curve"]
        self.assertEqual(self.differences("prime256v1"), {
            "data.public_key.attributes.key-length-bytes": ("65", "1"),
            "data.public_key.attributes.curve": (f'"{curve}"', '"another"')})
        self.assertEqual(set(self.differences("rsa")), {"data.public_key.attributes.public-exponent"})
        self.assertEqual(self.steps["odd"]["verdict"], "same")

    def test_guess_is_judged_only_by_relevant_differences(self):
        refuted = guesses(self.edited, "refuted")
        self.assertLessEqual({"PRIME256V1", "CREDENTIALS"}, set(refuted))
        self.assertEqual("SPELLING" in refuted, probing.is_judged("leniency", "SPELLING"))
        self.assertEqual(self.steps["token-user"]["verdict"], "fields")
        # REFERENCE_PEM is unresolved because its file is missing, and WRAP_RSA_FIELDS because its command failed.
        self.assertLessEqual({"REFERENCE_PEM", "WRAP_RSA_FIELDS"}, set(guesses(self.edited, "open")))
        self.assertIn("REFERENCE_PEM", guesses(self.self_check.data, "confirmed"))
        # No replacement message is suggested, because the step for an unknown user still has localhsm's wording.
        self.assertNotIn("line", refuted["CREDENTIALS"])

    def test_differences_injected_by_a_cli_wrapper_are_reported_exactly(self):
        estate = self.lab.estate("none")
        recording = Recording(probing.record(estate, 2, wrapper=WRAPPER).stdout)
        recording.reword("username-character")
        recording.reword("wrap-fixed")
        # No row can be suggested for a message that lacks an argument, or that names one of the probe's keys.
        has_argument = "{}" in probing.error_row("KEY_NOT_PERMITTED")
        recording.reword("wrap-not-permitted", "Forbidden" if has_argument else "lhprobe-data is forbidden")
        usual_status = Recording(self.text).steps["wrap-fixed"]["status"]
        result = parity(estate, recording)
        report = result.data
        self.assertEqual((result.status, report["self-check"]), (1, False), str(result))
        found = {name: verdict for name, verdict in verdicts(report).items() if verdict != "blocked on both sides"}
        followers = {name for name, step in recording.steps.items() if "guarded" in step["needs"]}
        self.assertIn("wrap-untrusted", followers)
        self.assertEqual(found, {
            "guarded": "lenient", "delete-unknown-user": "timed out", "username-character": "wording",
            "wrap-fixed": "wording", "wrap-not-permitted": "wording",
            **dict.fromkeys({*followers, "admin-key-list", "key-order"}, "needs a step with another outcome")})
        self.assertEqual([(each["text"], each.get("here"), each["there"]) for each in report["findings"]], [
            ("The exit status for failed commands differs between localhsm and the real cluster", str(usual_status),
             "0" if usual_status else "1"),
            ("The real cluster's output contains prompts or log lines that localhsm doesn't print", None,
             "INFO {connection: 1} is up")])
        self.assertEqual({name: guess.get("line") for name, guess in guesses(report, "refuted").items()}, {
            "USERNAME_CHARACTER": probing.reworded_row("USERNAME_CHARACTER"),
            "KEY_NOT_EXTRACTABLE": probing.reworded_row("KEY_NOT_EXTRACTABLE"),
            "KEY_NOT_PERMITTED": None, "CLI_EXIT_STATUS": None, "SESSION_PROMPTS": None})
        self.assertIn("WRAP_WITH_TRUSTED_STAYS", guesses(report, "open"))
        self.assertRegex(report["summary"], r"^Comparison failed: 1 of \d+ steps")


if __name__ == "__main__":
    lab.main()
