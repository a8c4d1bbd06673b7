#!/usr/bin/env python3
"""Tests how 'localhsm run' summarizes PKCS #11 errors, and how 'localhsm report' counts them."""

import re

import lab
from run_case import LOAD, PIN, RunCase

NOT_PRIVATE = "with rejected: aes({ck.PRIVATE: False})\n"
TEMPORARY = ("--crypto-user", PIN)
INITIALIZE = 'module.call("C_Initialize", None)'


class RunErrorsTest(RunCase):
    def test_each_error_is_shown_once_with_its_count_cause_and_fix(self):
        said = self.summary(NOT_PRIVATE + """
for _ in range(3):
    with rejected: session.run("Decrypt", ck.Mechanism(p.ECB), aes({}), bytes(16))
key = aes({})
with rejected: session.get(key, ck.VALUE)
with rejected: session.get(key, ck.MODULUS)
session.call("C_EncryptInit", ctypes.byref(gcm := p.gcm(b"1" * 12)), key)
""" + NOT_PRIVATE + """
with rejected: session.call("C_Encrypt", b"data", 4, ck.buffer(bytes(64)), ctypes.byref(ck.ULONG(64)))
""", *TEMPORARY)
        headline, *errors = said.split("\n\n")
        self.assertIn("returned 6 errors", headline)
        self.assertEqual(3, len(errors), said)
        for error, pattern in zip(errors, (
                r"C_Encrypt returned CKR_MECHANISM_PARAM_INVALID .*1 time.*\n  Cause: .*own IV.*\n  Fix: .*zeros",
                r"C_DecryptInit returned CKR_KEY_FUNCTION_NOT_PERMITTED \(PKCS #11, 3 times\).\n"
                r"  Cause: .*CKA_DECRYPT is false.\n  Fix: .*CKA_DECRYPT true",
                r"C_GenerateKey returned CKR_ATTRIBUTE_VALUE_INVALID .*2 times.*\n"
                r"  Cause: .*CKA_PRIVATE.*\n  Fix: .*--private")):
            self.assertRegex(error, pattern)

    def test_strict_mode_rejects_a_search_before_the_login(self):
        search = "session = module.open()\nwith rejected: session.find({ck.CLASS: ck.PRIVATE_KEY})\n"
        self.assertIn("[doubtful-request]", self.summary(search, prelude=LOAD))
        self.estate.lab_command("set", "strict", "on")
        self.assertRegex(self.summary(search, prelude=LOAD),
                         r"Error 1 of 1: C_FindObjectsInit returned CKR_USER_NOT_LOGGED_IN.*\n"
                         r"  Cause: Strict mode.*\n  Fix: Call C_Login")
        with self.subTest("The application recovers, as libp11 does."):
            recover = "session.login(PIN)\nsession.find({})"
            self.assertEqual("", self.summary(search * 2 + recover, prelude=LOAD))
            self.assertEqual("", self.summary(search + recover, "--fail-on", "any", status=0, prelude=LOAD))
        with self.subTest("The second search isn't for keys."):
            for template in "{ck.CLASS: 0}", "{ck.CLASS: 1}", "{ck.KEY_TYPE: 0x7fff}":
                again = f"session.login(PIN)\nsession.find({template})"
                self.assertEqual("", self.summary(search + again, "--fail-on", "any", status=0, prelude=LOAD))
        with self.subTest("Another process searches in between, and only its own recovery counts."):
            for ending, expected in (recover, r"\A\Z"), ("", r"Error 1 of 1: C_FindObjectsInit .*, 1 time\)"):
                other = f"import subprocess\nsubprocess.run({self.application(search + recover, 0, LOAD)!r})\n"
                self.assertRegex(self.summary(search + other + ending, prelude=LOAD), expected)
        with self.subTest("The application ends the failed search, as OpenSSH does."):
            end = '\nwith rejected: session.call("C_FindObjectsFinal")\n'
            self.assertEqual("", self.summary(search + end + recover, prelude=LOAD))
            self.assertIn("Error 1 of 1: C_FindObjectsFinal", self.summary(search + recover + end, prelude=LOAD))
        with self.subTest("The login fails."):
            self.assertIn("Error 1 of 2: C_Login",
                          self.summary(search + 'with rejected: session.login("alice:wrong-pass")', prelude=LOAD))
        with self.subTest("Certificate storage allows the search."):
            self.estate.run("configure-pkcs11", "--enable-certificate-storage", check=True)
            self.assertEqual("", self.summary(search, prelude=LOAD))

    def test_a_carriage_return_in_the_pin_is_named_without_the_password(self):
        self.estate.lab_command("set", "journal", "on")
        said = self.summary(f'session.call("C_Logout")\nwith rejected: session.login({PIN!r} + "\\r")')
        log = self.estate.shell('cat "$LOCALHSM_CLIENT"/run/*.log*').stdout
        for text in said, log, self.estate.run("localhsm", "report").stdout:
            self.assertIn("The password ends with a carriage return", text)
            self.assertNotIn(PIN.split(":")[1], text)

    def test_a_fix_shows_the_name_of_the_cluster(self):
        cluster = self.estate.clusters["source"]
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", cluster, "--tag-list",
                                "Key=Name,Value=blue")
        self.estate.lab_command("fault", "set", "blue", "--kind", "unreachable")
        said = self.summary(f"with rejected: {INITIALIZE}", prelude=LOAD.replace(INITIALIZE, ""))
        self.assertIn(f"Fix: All HSMs in cluster {cluster} (blue) are unreachable", said)

    def test_follow_on_errors_are_listed_last_and_survive_truncation(self):
        said = self.summary(NOT_PRIVATE + f"""
for _ in range(5):
    with rejected: session.login({PIN!r})
for number in range(1, 21):
    with rejected: aes({{int("a" * (number % 4 + 3) + "bcdef"[number % 5], 16): b""}})
module.call("C_Finalize", None)
with rejected: module.call("C_Finalize", None)
""", *TEMPORARY)
        self.assertRegex(said, r"(?s)Error 2 of .*CKA_PRIVATE.*Fix the problems above first.\n\n"
                               r"Error 15 of \d+: C_Login returned CKR_USER_ALREADY_LOGGED_IN .*5 times.*earlier test")
        self.assertNotIn("C_Finalize", said)

    def test_a_call_that_was_retried_successfully_is_listed_after_the_notes(self):
        said = self.summary(NOT_PRIVATE + 'aes({ck.LABEL: b"orders"}); session.find({ck.LABEL: b"Orders"})')
        self.assertRegex(said, r"(?s)1 error.\n\nNote: No key was found.*above first.\n\nError 1 of 1: .*CKA_PRIVATE")

    def test_the_last_error_comes_before_the_notes(self):
        error, older, newer = 'with rejected: session.call("C_SeedRandom", None, 0)\n', *(
            f'aes({{ck.LABEL: b"{label}"}}); session.find({{ck.LABEL: b"{label.upper()}"}})\n' for label in "ab")
        for code in error + older + newer, older + newer + error:
            said = self.summary(code)
            self.assertEqual(["Error", "B", "A"], re.findall(r'(?m)^(?:Note: [^"]*")?(Error|A|B)\b', said))

    def test_a_search_that_succeeded_later_leaves_no_note(self):
        find = 'session.find({ck.LABEL: b"orders"})\n'
        self.assertEqual("", self.summary(f'aes({{ck.LABEL: b"Orders"}})\n{find}aes({{ck.LABEL: b"orders"}})\n{find}'))
        logged_out = f'aes({{ck.LABEL: b"orders", ck.TOKEN: True}})\nsession.call("C_Logout")\n{find}'
        self.assertIn("Log in before you search", self.summary(logged_out))
        self.assertEqual("", self.summary(f"{logged_out}session.login(PIN)\n{find}"))

    def test_a_note_explains_the_label_only_if_no_session_was_opened(self):
        read = 'module.call("C_GetTokenInfo", module.slots()[0], ck.buffer(bytes(512)))\n'
        self.assertRegex(self.summary(read, prelude=LOAD), r'Note: .* label, which is "hsm1".*\n  Fix: .*"cavium"')
        self.assertEqual("", self.summary(read + "module.open()\n" + read, prelude=LOAD))

    def test_the_fix_for_a_strict_mode_error_is_to_change_the_application(self):
        said = self.summary("with rejected: session.generate(p.SECRET_GEN, {ck.VALUE_LEN: 32, ck.ENCRYPT: True})",
                            "--strict", *TEMPORARY)
        self.assertRegex(said, "Cause: Strict mode .*\n  Fix: Change the application")

    def test_the_count_is_a_minimum_after_an_incomplete_write(self):
        said = self.summary(NOT_PRIVATE + """
import os
with open(os.environ["LOCALHSM_RUN_DIAGNOSTICS"], "a") as file: file.write("error\\tPKCS")
""")
        self.assertIn("returned at least 1 error.", said)

    def test_summary_requires_a_failed_command_and_library_errors(self):
        self.assertEqual("", self.summary(NOT_PRIVATE, status=0))
        self.assertEqual("", self.summary("with rejected: session.get(aes({}), ck.VALUE)"))

    def test_summary_covers_only_this_run_at_any_log_level(self):
        self.estate.run(*self.application(NOT_PRIVATE))
        self.estate.run("configure-pkcs11", "--cluster-id", self.estate.clusters["source"], "--log-level", "error",
                        "--log-file", "/dev/null/log", check=True)
        said = self.summary('aes({ck.LABEL: b"orders"}); session.find({ck.LABEL: b"Orders"})')
        self.assertRegex(said, r'no errors.*\n\nNote: No key was found.*"Orders".*"orders"')
        self.assertNotIn("CKA_PRIVATE", said)

    def test_summary_survives_a_cleared_environment_in_a_temporary_estate(self):
        self.assertIn("CKA_PRIVATE", self.summary(NOT_PRIVATE, *TEMPORARY, prefix=("env", "-i")))

    def test_summary_is_truncated_escaped_and_omits_passwords(self):
        said = self.summary("""
for size in range(100, 400):
    with rejected: aes({ck.VALUE_LEN: size})
for number in range(50):
    aes({ck.LABEL: b"\\x1b[2J\\n\\t" + b"x" * number, ck.ENCRYPT: False})
aes({ck.LABEL: b"orders"})
session.find({ck.LABEL: b"Orders", ck.TOKEN: False})
for attribute in ck.LOCAL, ck.MODULUS, ck.EC_POINT, ck.EC_PARAMS, ck.VALUE, ck.MODULUS_BITS, ck.PUBLIC_EXPONENT:
    with rejected: aes({attribute: b"1"})
for number in range(0xaaa, 0xab0):
    with rejected: aes({number: b""})
session.call("C_Logout")
for pin in "Secret-one", "Secret-one:alice", "alice:Secret-one":
    for _ in range(2):
        with rejected: session.login(pin)
""", *TEMPORARY)
        self.assertIn("returned 319 errors", said)
        self.assertIn("C_Login returned CKR_PIN_INCORRECT", said)
        self.assertEqual((15, 4), (len(re.findall("(?m)^Error ", said)), len(re.findall("(?m)^Note: ", said))))
        self.assertIn(said.count("CKA_VALUE_LEN is"), (1, 2, 3))
        self.assertRegex(said, 'No key was found.*"Orders".*"orders"')
        self.assertIn("omits 300 more distinct errors and 47 more notes", said)
        self.assertIn(r"\u{1b}[2J\n", said)
        self.assertNotRegex(said, "(?i)secret-one|[\x1b\t]")

    def test_report_counts_errors_but_not_attribute_reads(self):
        self.estate.lab_command("set", "journal", "on")
        self.estate.run(*self.application(NOT_PRIVATE * 2 + "with rejected: session.get(aes({}), ck.VALUE)"))
        self.assertEqual(2, self.estate.lab_command("report").data["refused"])
        self.assertRegex(self.estate.lab_command("report", "--output", "text").stdout,
                         r"(?s)\n2 library calls failed\..*pkcs11 C_GenerateKey.*CKA_PRIVATE"
                         r".*C_GenerateKey returned CKR_")


if __name__ == "__main__":
    lab.main()
