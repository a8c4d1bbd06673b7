#!/usr/bin/env python3
"""Tests the drill's faults in cryptographic operations, and the findings 'no-recovery' and 'ignored-error'."""

import os
import sys
import textwrap

import lab
from drill_case import DrillCase
from lab import ALICE

PRELUDE = """
import ctypes, os, sys
import cryptoki as ck
module = ck.Module(os.environ["PKCS11_MODULE"])
module.call("C_Initialize", None)
session = module.open()

def connect(is_token_key=False):
    session.ask("C_Logout")
    session.login(os.environ["CLOUDHSM_PIN"])
    return session.generate(0x1080, {ck.VALUE_LEN: 32, ck.ENCRYPT: True, ck.TOKEN: is_token_key})

def works(key, session=session):
    return (session.ask("C_EncryptInit", ctypes.byref(ck.Mechanism(0x1081)), key) or session.ask(
        "C_Encrypt", ck.buffer(bytes(16)), 16, ck.buffer(bytes(16)), ctypes.byref(ck.ULONG(16)))) == 0

key = connect()
"""
KEEPS_ITS_KEY = "results = [works(key) for _ in range(10)]"
NEVER_RECOVERS = "key = connect(True); " + KEEPS_ITS_KEY
RECOVERS = "for _ in range(10):\n    key = key if works(key) else connect()"
OUTAGE, THROTTLING = "encrypt:1:unreachable", "encrypt:1:throttled"
LOGIN_GUESS = "PKCS11_LOGIN_AFTER_OUTAGE"


class ApplicationTest(DrillCase):
    def run_application(self, code, *options):
        self.estate.write("application.py", PRELUDE + textwrap.dedent(code))
        return self.estate.run("localhsm", "drill", *options, "--", sys.executable, "application.py", env={
            **ALICE, "PKCS11_MODULE": os.environ["LOCALHSM_TEST_PKCS11"],
            "PYTHONPATH": os.path.dirname(lab.__file__), "PYTHONDONTWRITEBYTECODE": "1"})

    def outcomes(self, code, trials, *options):
        """Returns the exit status, and the result, reason, and number of runs of each trial."""
        result = self.run_application(code, "--only", ",".join(trials), *options)
        self.assertEqual(0, result.answer["error_code"], result)
        self.findings, self.summary = result.data["findings"], result.data["summary"]
        self.recoveries = [(each.get("recovery-tested"), each.get("failed-calls")) for each in result.data["trials"]]
        return result.status, *((each["verdict"], each.get("reason"), len(each["runs"]))
                                for each in result.data["trials"])

    def test_process_that_never_logs_in_again_is_tried_with_both_behaviors(self):
        both = ("stuck", "no-recovery", 1), ("same", None, 1)
        self.assertEqual((0, *both), self.outcomes(NEVER_RECOVERS, [OUTAGE], "--allow-failed-requests"))
        self.assertEqual([("no-login", LOGIN_GUESS, False)],
                         [(each["cause"], each["guess"], each["fails"]) for each in self.findings])
        self.assertRegex(self.summary, f"^Drill passed with a warning.*{LOGIN_GUESS}")
        self.assertEqual((1, *both),
                         self.outcomes(NEVER_RECOVERS, [OUTAGE], "--allow-failed-requests", "--fail-on", "stuck"))

    def test_process_that_insists_on_a_new_login_fails_and_names_the_error(self):
        result = self.run_application("""
            is_lost = False
            for _ in range(10):
                if is_lost:
                    pin = os.environ["CLOUDHSM_PIN"].encode()
                    is_lost = session.ask("C_Login", 1, ck.buffer(pin), len(pin)) != 0
                is_lost = is_lost or not works(key)
            """, "--allow-failed-requests", "--only", f"{OUTAGE}+{LOGIN_GUESS}", "--output", "text")
        self.assertEqual(1, result.status, result)
        self.assertRegex(" ".join(result.stdout.split()),
                         r"logged in again by itself.*CKR_USER_ALREADY_LOGGED_IN from C_Login \(9 calls\)")

    def test_each_finding_has_its_own_option(self):
        self.assertEqual((1, ("same", None, 1), ("silent", "ignored-error", 1)),
                         self.outcomes(NEVER_RECOVERS, [OUTAGE, THROTTLING], "--allow-no-recovery"))

    def test_recovery_is_untested_if_the_process_sends_no_more_requests(self):
        stops = "all(works(key) for _ in range(10))"
        self.assertEqual((0, ("same", None, 1), ("same", None, 1)),
                         self.outcomes(stops, [THROTTLING, "encrypt:10:throttled"], "--allow-failed-requests"))
        self.assertEqual([(False, 0), (None, None)], self.recoveries)
        self.assertRegex(self.summary, rf"Recovery wasn't tested in the trial {THROTTLING}, [^.]*\. To test.*--request")

    def test_report_counts_only_calls_that_failed_after_the_fault(self):
        for code, outcome in (("sys.exit(not all(works(key) for _ in range(10)))", r"again\. Its recovery"),
                              (KEEPS_ITS_KEY + "; sys.exit(not all(results))", r"again\. After the fault, 9 of its")):
            result = self.run_application(code, "--only", OUTAGE, "--output", "text")
            self.assertRegex(" ".join(result.stdout.split()), "didn't work " + outcome)

    def test_recovery_is_untested_if_the_command_fails(self):
        self.assertEqual((0, ("recovered", None, 2)),
                         self.outcomes(KEEPS_ITS_KEY + "; sys.exit(not all(results))", [OUTAGE]))
        self.assertEqual([(False, 9)], self.recoveries)
        self.assertIn("9 calls failed after the fault", self.summary)

    def test_library_that_does_not_report_its_version_stops_the_drill(self):
        result = self.run_application(r'''
            with open(os.environ["LOCALHSM_TRIAL"] + "events", "a") as log:
                log.write("+\t1\t1\tjava\tsign\n")''', "--only", "login:1:throttled")
        self.assertRefused(result)
        self.assertIn("from another version", result.data)

    def test_calls_that_also_fail_in_the_baseline_are_not_counted(self):
        self.assertEqual((0, ("recovered", None, 2)), self.outcomes(
            "result = works(key); [works(12345) for _ in range(5)]; sys.exit(not result)", [THROTTLING]))

    def test_lost_session_key_does_not_depend_on_a_guess(self):
        self.assertEqual((1, ("stuck", "no-recovery", 1), ("stuck", "no-recovery", 1)),
                         self.outcomes(KEEPS_ITS_KEY, [OUTAGE]))
        self.assertEqual([("no-recovery", None, "")],
                         [(each["cause"], each.get("guess"), each["example"]) for each in self.findings])
        self.assertIn("C_CloseAllSessions", self.findings[0]["advice"])

    def test_varying_number_of_operations_is_not_an_ignored_error(self):
        counter = self.shared_file("counter")
        self.assertEqual((0, ("same", None, 1)), self.outcomes(f"""
            with open({counter!r}, "a") as runs:
                runs.write(".")
                [works(key) for _ in range(10 - runs.tell())]""", [THROTTLING]))

    def test_passing_service_is_sampled_and_lists_the_untested_requests(self):
        result = self.run_application(
            RECOVERS.replace("10", "1000") + "\nsession.get(key, ck.LABEL); session.call('C_DestroyObject', key)",
            "--allow-failed-requests")
        self.assertEqual((0, ["C_DestroyObject", "C_GetAttributeValue"]),
                         (result.status, result.data["untested-requests"]), result)
        self.assertEqual({"login:1", "session-key-generate:1", "encrypt:1", "encrypt:501", "encrypt:1000"},
                         {each["trial"].rpartition(":")[0] for each in result.data["trials"] if "change" in each})

    def test_script_that_ignores_a_failed_signature_fails(self):
        self.estate.ask("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label", "public",
                        "--private-label", "signer", "--private-attributes", "sign=true", as_user=ALICE)
        sign = "alice crypto sign ecdsa --key-filter attr.label=signer --hash-function sha256 --data eA=="
        self.assertEqual("ignored-error", self.trial(sign + " | tee log", "sign:1:throttled", status=1)["reason"])
        self.assertEqual("same", self.trial(f"{sign} || {sign}", "sign:1:throttled")["verdict"])
        data = self.run_drill(f"if alice key list | grep signer; then {sign}; fi", "--only", "login:1:unreachable").data
        self.assertEqual((data["summary"], data["trials"][0]["reason"]),
                         ("Drill failed: the command skipped an operation in 1 of 1 trial.", "ignored-error"))

    def test_script_that_ignores_a_failed_verification_fails(self):
        self.estate.ask("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label", "verifier",
                        "--private-label", "signer", "--public-attributes", "verify=true", "--private-attributes",
                        "sign=true", as_user=ALICE)
        options = "--hash-function sha256 --data eA== --key-filter"
        signature = self.estate.ask("crypto", "sign", "ecdsa", *options.split(), "attr.label=signer",
                                    as_user=ALICE)["signature"]
        verify = f"alice crypto verify ecdsa --signature {signature} {options} attr.label=verifier"
        self.assertEqual("ignored-error", self.trial(verify + " | tee log", "verify:1:throttled", status=1)["reason"])
        self.assertEqual("same", self.trial(f"{verify} || {verify}", "verify:1:throttled")["verdict"])

    def test_report_names_the_process_and_repeats_the_options(self):
        text = " ".join(self.run_application(NEVER_RECOVERS, "--only", OUTAGE, "--output", "text").stdout.split())
        self.assertRegex(text, r"python3\S* didn't work again\. After the fault, 9 of its calls failed: "
                               r"CKR_USER_NOT_LOGGED_IN.*the guess PKCS11_LOGIN_AFTER_OUTAGE")
        result = self.run_application(RECOVERS, "--only", OUTAGE, "--allow-failed-requests")
        self.assertIn(f"drill --allow-failed-requests --only {OUTAGE} --", result.data["trials"][0]["repeat"])


if __name__ == "__main__":
    lab.main()
