#!/usr/bin/env python3
"""Tests where the reports of 'localhsm drill' show a command's logs, and that they mask its passwords."""

import re
import shlex
import sys

import lab
import sanitizers
from drill_case import PRELUDE, DrillCase
from lab import PASSWORD
from namespaces import WITH_MOUNTS, WITHOUT_MOUNTS, one_of
from service_case import REQUEST, SERVICE, ServiceCase
from terminal import Terminal

TRIAL = "user-create:1:throttled"
ONE_TRIAL = "--only", TRIAL
TEXT = "--output", "text"
SAVED = "report.html", "report.md", "report.xml"
SAVE_ALL = tuple(word for name in SAVED for word in ("--save", name))
# The script has only two requests, so a whole drill is short. Its rerun fails.
LOGGING = """exec >>job.log 2>&1; echo a private line
    [ ! -e failed ] && localhsm kms list-keys || { touch failed; exit 1; }"""
# The first login has no username, and the second one is for a security officer.
MALFORMED_LOGINS = """import ctypes as c, sys
library, slot, count, session = c.CDLL(sys.argv[1]), c.c_ulong(), c.c_ulong(1), c.c_ulong()
library.C_Initialize(None), library.C_GetSlotList(1, c.byref(slot), c.byref(count))
library.C_OpenSession(slot, c.c_ulong(6), None, None, c.byref(session))
for user_type, pin in (1, b"N0-username"), (0, b"admin:S0-secret"):
    library.C_Login(session, c.c_ulong(user_type), pin, c.c_ulong(len(pin)))
"""


def logs_in(report):
    """Returns the name and the lines of each log that a text report shows."""
    found = re.findall(r"added lines to\s+\S*?([\w.]+),\s+which\s+end\s+with:\n+((?:[ |]+\| .*\n)+)", report)
    return [(name, re.findall(r"\| (.*)", lines)) for name, lines in found]


class LogTest(DrillCase):
    def on_terminal(self, script, *options):
        self.estate.write("script.sh", PRELUDE + script)
        command = ["sh", "-c", 'exec "$@" </dev/null', "sh", "localhsm", "drill", *options, "--", "bash", "script.sh"]
        with Terminal(command, self.estate.environment(), self.estate.work, columns=200) as terminal:
            terminal.wait(280)
            return terminal.everything

    def test_each_run_shows_only_the_lines_that_it_added_to_its_logs(self):
        self.estate.write("job.log", "an older line\n")
        report = self.run_drill("""echo secret >>passwords; echo begun >last.log; echo printed | tee -a tee.log
            carol >/dev/null && echo done >>job.log || { echo failed >>job.log; exit 1; }""", *ONE_TRIAL, *TEXT).stdout
        logs = logs_in(report)
        self.assertCountEqual(logs[:2], [("job.log", ["failed"]), ("last.log", ["begun"])], report)
        self.assertCountEqual(logs[2:], [("job.log", ["done"]), ("last.log", ["begun"])])
        self.assertNotRegex(report, "older|secret")

    def test_long_output_does_not_hide_a_log_and_a_binary_log_is_omitted(self):
        script = r"""printf 'zip\0ped' >old.log; seq 100 130
            [ ! -e begun ] && touch begun && localhsm kms list-keys >/dev/null && exit
            seq 200 230 >>job.log; exit 4"""
        screen = self.on_terminal(script, "--fail-on", "stuck")
        self.assertRegex(screen, r"(?s)lines:\W+123\W.*130\W.*job\.log\W+which end with:\W+223\W.*230\W")
        self.assertNotIn("old.log", screen)

    def test_log_of_a_failed_baseline_is_shortened_and_escaped_like_other_output(self):
        screen = self.on_terminal(r"exec >job.log; seq 10000 19999; printf 'no \033[31mluck'; exit 3")
        self.assertRegex(screen, r"(?s)job\.log.*19999.*luck")
        self.assertNotRegex(screen, "\033.31mluck|19000")

    @lab.exhaustive
    def test_redirected_and_saved_reports_only_name_a_log_and_their_advice_shows_it(self):
        for output in "json", "text", "markdown", "html", "junit":
            with self.subTest(output):
                result = self.run_drill(LOGGING, "--fail-on", "stuck", "--output", output)
                self.assertIn("job.log", result.stdout)
                self.assertNotIn("private line", result.stdout + result.stderr)
        run = self.run_drill(LOGGING).data["trials"][0]["runs"][0]
        self.assertEqual((run["output"], run["logs"]), ("", [self.estate.path("job.log")]))
        options = re.search("'(.*)'", run["logs-advice"])[1].split()
        self.assertIn("private line", self.run_drill(LOGGING, *options, "--fail-on", "stuck", *SAVE_ALL).stdout)
        self.assertSavedReportsOnlyNameTheLog()

    def assertSavedReportsOnlyNameTheLog(self):
        for name in SAVED:
            self.assertIn(b"job.log", self.estate.read(name), name)
            self.assertNotIn(b"private line", self.estate.read(name), name)

    def test_terminal_shows_a_log_only_in_the_text_report(self):
        self.assertIn("private line", self.on_terminal(LOGGING, "--fail-on", "stuck", *SAVE_ALL))
        self.assertSavedReportsOnlyNameTheLog()
        for script in LOGGING, "touch failed\n" + LOGGING:
            self.assertNotIn("private line", self.on_terminal(script, "--output", "json"))

    @lab.exhaustive
    def test_failed_baseline_names_its_log_and_the_advice_shows_it(self):
        script = "touch failed\n" + LOGGING
        for options in (), TEXT, ("--only", "baseline"):
            result = self.run_drill(script, *options)
            self.assertIn("job.log", result.stderr)
            self.assertNotIn("private line", result.stdout + result.stderr)
        options = re.search("run the drill with '(.*)'", result.stderr)[1].split()
        self.assertIn("private line", self.run_drill(script, *options).stderr)

    def test_five_newest_logs_are_kept(self):
        script = """for i in 5 2 8 0 9 3 7 1 6 4; do echo "key $i" >$i.log; touch -d "$i minutes" $i.log; done; carol"""
        report = self.run_drill(script, *ONE_TRIAL, *TEXT).stdout
        self.assertEqual(logs_in(report), [(f"{i}.log", [f"key {i}"]) for i in (9, 8, 7, 6, 5)] * 2)
        self.assertEqual(report.count("omits 5 older logs"), 2)

    def test_line_that_looks_like_a_heading_can_be_the_last_message(self):
        result = self.run_drill("echo starting; echo '==> The label is missing'; exit 3")
        self.assertIn('last message was "==> The label is missing"', result.data)


class PasswordTest(DrillCase):
    def error_of(self, script):
        result = self.run_drill(script + "\nexit 3")
        self.assertRefused(result)
        return result.stdout + result.stderr

    def test_no_format_shows_a_traced_password(self):
        script = """set -ex; alice key list
            admin user create --username dave --role crypto-user --password "$(cat new)" """
        self.estate.write("new", "N3w-secret!")
        for machine in one_of(self, WITH_MOUNTS, WITHOUT_MOUNTS):
            for redirection in "", "exec 2>>job.log\n":
                self.estate.write("script.sh", PRELUDE + redirection + script)
                report = self.estate.run(*machine, "localhsm", "drill", "--only", "user-create:1:lost-answer", *TEXT,
                                         *SAVE_ALL, "--", "bash", "script.sh").stdout
                self.assertIn("--password '...'", report)
                for text in report, *(self.estate.read(name).decode() for name in SAVED):
                    self.assertNotRegex(text, f"N3w-secret|{PASSWORD.rstrip('!')}")

    def test_password_is_masked_in_a_trial_that_never_uses_it(self):
        script = """echo "the spare is Sp4re-secret"
            carol && exit; CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:Sp4re-secret cloudhsm-cli user list; exit 1"""
        trials = self.drill(script, "--jobs", "1", "--fail-on", "never", "--only", f"user-create:1:lost-write,{TRIAL}")
        run, = trials["user-create:1:lost-write"]["runs"]
        self.assertRegex(run["output"], r"^the spare is \.\.\.\n")

    def test_rejected_and_overlapping_passwords_are_masked(self):
        too_long = "L0ng-" * 16
        text = self.error_of(f"""try() {{ CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=nobody:$1 cloudhsm-cli key list; }}
            {{ try Sh0rt-pw; try Sh0rt-pw-and-more; try $'From-a-file\\r'; try key
            admin user create --username dave --role crypto-user --password {too_long}; }} >/dev/null 2>&1
            echo "one Sh0rt-pw two Sh0rt-pw-and-more three {too_long} four key"; printf 'five From-a-file\\r\\n'""")
        self.assertIn("one ... two ... three ... four key\ndrill: five ...\n", text)

    def test_luna_passwords_are_masked(self):
        text = self.error_of("""localhsm up --hsm-type luna --admin-password So-secret1 >/dev/null 2>&1
            lunash hsm login -password Wr0ng-secret >/dev/null 2>&1; echo one So-secret1 two Wr0ng-secret""")
        self.assertIn("one ... two ...\n", text)

    def test_pin_is_masked_without_a_login(self):
        self.estate.write("lines", r"""+ CLOUDHSM_PIN=alice:Secret-1 cloudhsm-cli key lst
+ export 'CLOUDHSM_PIN=alice:Secret 2' CLOUDHSM_ROLE=admin
+ DESTINATION_CLOUDHSM_PIN='alice:It'\''s Secret:3' true
declare -x CLOUDHSM_PIN="alice:A \" Secret-4"
CLOUDHSM_PIN=Secret-5
Set CLOUDHSM_PIN=<USERNAME>:<PASSWORD> first.
""")
        self.assertEqual(re.findall("drill: (.*CLOUDHSM_PIN.*)", self.error_of("cat lines")), [
            "+ CLOUDHSM_PIN=alice:... cloudhsm-cli key lst", "+ export 'CLOUDHSM_PIN=alice:... CLOUDHSM_ROLE=admin",
            "+ DESTINATION_CLOUDHSM_PIN='alice:... true", 'declare -x CLOUDHSM_PIN="alice:...', "CLOUDHSM_PIN=...",
            "Set CLOUDHSM_PIN=<USERNAME>:<PASSWORD> first."])

    def test_pin_is_masked_in_the_variable_that_it_came_from(self):
        text = self.error_of("""set -x; first=Secret-1 second='Secret 2'
            CLOUDHSM_PIN=alice:$first cloudhsm-cli key lst; export CLOUDHSM_PIN="alice:$second" """)
        self.assertIn("+ first=...\n", text)
        self.assertNotIn("Secret", text)

    def test_new_password_is_masked_if_the_admin_cannot_log_in(self):
        text = self.error_of("""export CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:Wr0ng-password
            cloudhsm-cli user create --username dave --role crypto-user --password N3w-secret; echo one N3w-secret""")
        self.assertIn("one ...\n", text)

    def test_password_of_a_malformed_pkcs11_login_is_masked(self):
        self.estate.write("login.py", MALFORMED_LOGINS)
        login = [*sanitizers.assignments(sanitizers.for_python()), sys.executable, "login.py",
                 lab.built("LOCALHSM_TEST_PKCS11", "libcloudhsm_pkcs11.so")[0]]
        text = self.error_of(f"{shlex.join(login)}; echo one N0-username two S0-secret")
        self.assertIn("one ... two ...\n", text)

    def test_password_that_the_length_limit_cuts_is_masked(self):
        text = self.error_of(f"alice key list >/dev/null; printf '%s%1993s' '{PASSWORD}' end")
        self.assertRegex(text, r"drill: \.\.\. +end")

    def test_printed_password_still_counts_as_saved(self):
        data = self.run_drill("""new=Pw-$RANDOM$RANDOM-$$; echo "the ceremony sets $new"
            admin user change-password --username alice --role crypto-user --password "$new" """,
                              "--only", "user-change-password:1:lost-answer").data
        self.assertEqual((data["passed"], data["limits"]), (True, []))
        self.assertIn("the ceremony sets ", data["trials"][0]["runs"][0]["output"])

    def test_crypto_users_login_does_not_hide_a_lost_admin_password(self):
        trial = self.trial("""admin user change-password --username admin --role admin --password Pw-$RANDOM$RANDOM-$$
            status=$?; alice key list; exit $status""", "user-change-password:1:lost-answer", status=1)
        self.assertEqual([found["kind"] for found in trial["differences"]], ["locked-out"])


class ServiceTest(ServiceCase):
    def drill_service(self, bugs, *options):
        self.estate.write("service.py", SERVICE)
        script = f'echo "starting with {PASSWORD}"; exec {sys.executable} service.py {bugs} >>service.log 2>&1'
        self.estate.write("service.sh", script)
        self.estate.write("request.sh", f'echo "sending {PASSWORD}"; {REQUEST}')
        result = self.estate.run("localhsm", "drill", "--only", "idle-outage", "--recover-within", "1s", *options,
                                 "--request", "sh request.sh", "--", "sh", "service.sh", env=self.environment(),
                                 timeout=280)
        self.assertNotIn(PASSWORD, result.stdout + result.stderr)
        return result

    @lab.exhaustive
    def test_log_of_a_service_that_stays_down_is_shown_only_in_text(self):
        report = self.drill_service("one-key", *TEXT, *SAVE_ALL).stdout
        self.assertRegex(report, r"(?s)starting with \.\.\..*service\.log.*\| C_\w+ returned.*sending \.\.\.")
        for name in SAVED:
            self.assertNotRegex(self.estate.read(name).decode(), rf"\| C_\w+ returned|{PASSWORD}")
        run, = self.drill_service("one-key").data["trials"][0]["runs"]
        self.assertEqual((run["output"], run["logs"]), ("starting with ...\n", [self.estate.path("service.log")]))

    def test_service_that_cannot_start_has_its_log_named(self):
        # The service logs in, and then can't bind to this port.
        result = self.drill_service("99999")
        self.assertRegex(result.stderr, r"(?s)starting with \.\.\..*service\.log.*--only idle-outage --output text")
        self.assertNotIn("Traceback", result.stdout + result.stderr)
        self.assertIn("Traceback", self.drill_service("99999", *TEXT).stderr)


if __name__ == "__main__":
    lab.main()
