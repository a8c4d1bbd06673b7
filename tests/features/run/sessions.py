#!/usr/bin/env python3
"""Tests which failed commands of a script's piped session make 'localhsm run' fail."""

import os
import re
import shlex
import sys

import lab
import sanitizers
import unavailable
from lab import ALICE, LOGIN_ALICE, PASSWORD, LabTest

LOGIN_ADMIN = f"login --username admin --role admin --password {PASSWORD}"
LOGIN_BOB = LOGIN_ALICE.replace("alice", "bob")
CREATE = f"user create --username carol --role crypto-user --password {PASSWORD}"
CHANGE = f"user change-password --username carol --role crypto-user --password {PASSWORD}"
GENERATE = "key generate-symmetric aes --key-length-bytes 32 --label data"
DELETE = "key delete --filter attr.label=data"
SHARE = "key share --filter attr.label=data --username bob --role crypto-user"
KMU_LOGIN = f"loginHSM -u CU -s alice -p {PASSWORD}"
CMU = 'cloudhsm_mgmt_util "$LOCALHSM_CLIENT/etc/cloudhsm_mgmt_util.cfg"'
UNKNOWN_USER = "'user change-password' failed .*\n  Cause: Specified user does not exist"
NOTE = re.compile(r"Note from localhsm run: '([\w -]+)' failed in a piped session, .*'--fail-on any'\.\n")
# The arguments are the admin's password, a command that asks for a confirmation, and the answers to the Retry prompt.
RETRY = r"""set answers [lassign $argv password command]
set timeout 120
spawn cloudhsm_mgmt_util $env(LOCALHSM_CLIENT)/etc/cloudhsm_mgmt_util.cfg
foreach line [list "loginHSM CO admin $password" $command] {
    expect "aws-cloudhsm>"
    send "$line\r"
}
expect "(y/n)?"
send "y\r"
expect "(R/I/A):" {} timeout {exit 2}
foreach answer $answers {
    send "$answer\r"
    expect "(R/I/A):" {} "aws-cloudhsm>" {}
}
"""


def session(*lines, program="cloudhsm-cli interactive"):
    return "printf '%s\\n' " + " ".join(f"'{line}'" for line in lines) + f" | {program}"


FAILING = session(LOGIN_ADMIN, CHANGE)


class SessionsTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")

    def start(self, script, *options):
        return self.estate.run("localhsm", "run", "--network", *options, "--", "bash", "-ec", script)

    def passes(self, script):
        done = self.start(script)
        self.assertEqual((0, False), (done.status, "localhsm run:" in done.stderr), done)

    def captures(self, script):
        done = self.start(script)
        self.assertEqual((0, ""), (done.status, NOTE.sub("", done.stderr)), done)

    def fails(self, script, error, *options):
        done = self.start(script, *options)
        self.assertEqual(1, done.status, done)
        self.assertRegex(done.stderr, "exited with status 0, but a command in a piped session failed.*"
                                      rf"negative test, capture .*\n\nError 1 of \d: {error}")

    def test_a_reply_that_is_printed_discarded_or_logged_is_not_handled(self):
        for ending in ("", ">&2", ">/dev/null", ">log", "| tee log", "| tee log >/dev/null", "| tee a | tee b >log",
                       "> >(tee log); wait $!"):
            self.fails(f"{FAILING} {ending}", UNKNOWN_USER)
        self.fails(FAILING, UNKNOWN_USER, "--guess", "SESSION_ANSWERS")
        self.assertEqual(0, self.start(FAILING, "--fail-on", "never").status)

    def test_it_does_not_matter_how_the_script_starts_the_session(self):
        program = self.lab.program("cloudhsm-cli")
        self.estate.write("lines", f"{LOGIN_ADMIN}\n{CHANGE}\n")
        from_python = "import subprocess, sys; subprocess.run(sys.argv[1:], input=open('lines').read(), text=True)"
        self.fails(shlex.join([sys.executable, "-Ic", from_python, program, "interactive"]), UNKNOWN_USER)
        cleared = ["env", "-i", *sanitizers.assignments(sanitizers.inherited()), program, "interactive"]
        self.fails(f"{shlex.join(cleared)} <lines", UNKNOWN_USER, "--strict")
        places = 'LOCALHSM_HOME="$LOCALHSM_HOME" LOCALHSM_CLIENT="$LOCALHSM_CLIENT"'
        own = f"env -i {places} {shlex.join(cleared[2:])} <lines"
        self.fails(own, UNKNOWN_USER)
        self.captures(f"replies=$({own}); [[ $replies = *'not exist'* ]]")
        self.passes(f"localhsm run --network --fail-on never -- {own} 2>/dev/null")
        self.fails(f"exec >log; cloudhsm-cli interactive <<END\n{LOGIN_ADMIN}\n{CHANGE}\nEND", UNKNOWN_USER)

    def test_the_output_of_run_can_go_through_tee(self):
        self.estate.write("script", FAILING)
        done = self.estate.shell("localhsm run --network -- bash script 2>&1 | tee log", check=False)
        self.assertEqual(1, done.status, done)
        self.assertRegex(done.stdout, UNKNOWN_USER)

    def test_a_captured_reply_is_handled(self):
        for script in (f"replies=$({FAILING})", f"replies=$({FAILING} | tee log)", f"{FAILING} | grep 'not exist'",
                       f"exec 3>deleted; rm deleted; {FAILING} >&3"):
            self.captures(script)

    def test_a_reply_that_only_passes_through_filters_is_not_handled(self):
        for ending in ("| cat", "| jq -c --arg e 1 .data | sed 's/^/hsm: /' | tr a-z A-Z | tail -n 5 >&2",
                       "| jq . >/dev/null", "| tee reply | jq .; grep 'not exist' reply"):
            self.fails(f"{FAILING} {ending}", UNKNOWN_USER)
        self.estate.write("script", f"{FAILING} | jq .")
        self.assertEqual(1, self.estate.shell("localhsm run --network -- bash script >log", check=False).status)

    def test_a_filter_that_is_still_starting_is_followed(self):
        # The second tee starts only after the session has printed its error.
        self.estate.write("first", "")
        busy = """until read -rd '' -u 3 text 3<first; [[ $text = *'not exist'* ]]; do :; done
            for ((i = 0; i < 500; i++)); do :; done"""
        self.fails(f"{FAILING} | tee first | {{ {busy}; exec tee second; }}", UNKNOWN_USER)

    def test_a_reply_can_be_captured_behind_a_filter(self):
        for ending in ("| jq -se 'any(.error_code == 1)'", "| jq --exit-status . | cat", "| sed p | grep 'not exist'",
                       "| cat >replies; grep 'not exist' replies"):
            self.captures(f"{FAILING} {ending}")

    def with_ts(self, script):
        """Defines a stand-in for ts(1), which 'localhsm run' recognizes only by its name."""
        os.chmod(self.estate.write("ts", f"#!{sys.executable} -I\nprint(open(0).read())"), 0o755)
        return f"PATH=$PWD:$PATH; rm -f replies; s() {{ {FAILING}; }}; {script}"

    def test_a_reply_that_a_filter_appends_to_a_log_is_not_handled(self):
        for script in ("exec >>log 2>&1; s | jq -c .", "{ s 2>&1 | sed p; } >>log 2>&1", "s | ts >>log",
                       "exec > >(ts >>log) 2>&1; s"):
            self.fails(self.with_ts(script), UNKNOWN_USER)
        self.assertRegex(self.start(self.with_ts("s | ts >>log")).stderr, "does a log.*standard error or ts")

    def test_a_test_can_collect_filtered_replies_in_a_file(self):
        for script in ("s | jq -c . >>replies", "s | cat >>replies 2>&1", "{ s | jq -c .; } >replies 2>&1",
                       "s | ts >replies", "exec >>log 2>&1; s | cat >>replies"):
            self.captures(self.with_ts(f"{script}; grep -q 'not exist' replies"))

    def test_a_note_names_the_last_command_whose_captured_error_is_excused(self):
        script = f"replies=$({session(LOGIN_ADMIN, SHARE, CHANGE)})"
        done = self.start(script)
        self.assertEqual((0, "user change-password"), (done.status, NOTE.fullmatch(done.stderr)[1]))
        self.assertEqual(1, self.start(script, "--fail-on", "any").status)

    def test_there_is_no_note_if_the_captured_error_has_another_excuse(self):
        self.assertEqual("", self.start(f"replies=$({FAILING})", "--fail-on", "never").stderr)
        self.passes(f"replies=$({session(LOGIN_ALICE, DELETE)})")
        self.passes(f"replies=$({session(LOGIN_ADMIN, CHANGE, CREATE, CHANGE)})")

    def test_a_captured_error_does_not_excuse_the_same_error_elsewhere(self):
        self.fails(f"replies=$({FAILING}); {FAILING}", UNKNOWN_USER)
        self.fails(f"{FAILING}; replies=$({FAILING})", UNKNOWN_USER)

    def test_a_loop_captures_a_reply_although_its_body_runs_a_filter(self):
        loop = 'while read -r line; do jq -n --arg line "$line" \'$line\'; done'
        self.captures(f"{FAILING} | {loop}")
        self.fails(f"{FAILING} | {{ sed -u p; true; }}", UNKNOWN_USER)

    def test_a_script_can_drain_the_pipe_after_it_has_checked_the_reply(self):
        for ending in ("{ grep -q 'not exist' && cat >/dev/null; }",
                       "{ grep -q 'not exist'; status=$?; cat >/dev/null; exit $status; }"):
            self.captures(f"set -o pipefail; {FAILING} | {ending}")
        self.fails(f"{FAILING} | cat >/dev/null", UNKNOWN_USER)

    def test_capturing_is_not_advised_for_a_command_that_is_always_invalid(self):
        done = self.start(session(LOGIN_ADMIN, CHANGE, "key lsit"))
        self.assertEqual(1, done.status)
        self.assertNotIn("capture", done.stderr)

    def test_a_session_that_does_not_start_is_judged_by_its_status(self):
        self.passes("if cloudhsm-cli interactive --cluster-id cluster-aaaaaaaaaaa; then exit 9; fi")

    def test_work_that_was_already_done_is_excused(self):
        unshare = SHARE.replace("share", "unshare")
        self.passes(session("logout", LOGIN_ADMIN, LOGIN_ADMIN, CREATE, CREATE,
                            "user delete --username dave --role crypto-user", "logout", "logout",
                            LOGIN_ALICE, GENERATE, SHARE, SHARE, unshare, unshare, DELETE, DELETE))

    def test_similar_errors_that_leave_work_undone_are_not_excused(self):
        for lines, error in (((LOGIN_ADMIN, CREATE.replace("crypto-user", "admin"), CREATE), "'user create'"),
                             ((LOGIN_ADMIN, "user delete --username alice --role admin"), "'user delete'"),
                             ((LOGIN_ADMIN, LOGIN_ALICE), "'login'"),
                             ((LOGIN_ALICE, SHARE), "'key share' .*\n.*matched 0 keys"),
                             ((LOGIN_ALICE, GENERATE, GENERATE, DELETE), "'key delete' .*\n.*matched 2 keys")):
            self.fails(session(*lines), error)

    def test_only_a_later_success_on_the_same_cluster_is_a_retry(self):
        self.estate = self.lab.estate("clones")
        source, destination = self.estate.clusters["source"], self.estate.clusters["destination"]

        def on(cluster, *lines):
            # Both sessions have the same command line, and a configuration that has no cluster ID.
            address = self.estate.lab_command("cloudhsmv2", "describe-clusters", "--filters",
                                              f"clusterIds={cluster}").answer["Clusters"][0]["Hsms"][0]["EniIp"]
            return (f'rm "$LOCALHSM_CLIENT/etc/cloudhsm-cli.cfg"; configure-cli -a {address}\n'
                    f"{session(LOGIN_ADMIN, *lines)}\n")

        self.fails(on(source, CHANGE) + on(destination, CREATE, CHANGE), UNKNOWN_USER)
        self.passes(on(source, CHANGE) + f"configure-cli --cluster-id {source}\n" +
                    session(LOGIN_ADMIN, CREATE, CHANGE, program=f"cloudhsm-cli interactive --cluster-id {source}"))

    def test_a_retry_can_add_an_approval_or_come_from_another_admin(self):
        self.estate = self.lab.estate("none")
        self.estate.up("source", "--admins", "2", "--quorum", "2")
        users = self.estate.cli("user", "list").data["users"]
        other = next(user["username"] for user in users if user["role"] == "admin" and user["username"] != "admin")

        def approved(admin, line):
            login = LOGIN_ADMIN.replace("--username admin", f"--username {admin}")
            return f"""rm -f token; {{
                printf '%s\\n' '{login}' 'quorum token-sign generate --service user --token token'
                for _ in $(seq 1200); do test -s token && break; sleep 0.1; done
                localhsm approve token >/dev/null
                echo '{line}'
            }} | cloudhsm-cli interactive"""

        refused = session(LOGIN_ADMIN, CREATE) + "\n"
        self.fails(refused + approved("admin", CREATE.replace("carol", "dave") + " --approval token"), "'user create'")
        self.passes(refused + approved("admin", f"{CREATE} --approval token"))
        self.passes(session(LOGIN_ADMIN, CHANGE) + "\n" + approved(other, f"{CHANGE} --approval=token"))

    def test_deleting_another_users_key_by_reference_is_not_already_done(self):
        reference = self.estate.cli(*GENERATE.split(), as_user=ALICE).data["key"]["key-reference"]
        by_reference = f"key delete --filter key-reference={reference}"
        self.fails(session(LOGIN_BOB, by_reference), "'key delete' .*\n.*\n  Fix: .*belongs to alice")
        self.passes(session(LOGIN_BOB, DELETE))
        for _ in range(2):
            self.passes(session(LOGIN_BOB, by_reference, "logout", LOGIN_ALICE, by_reference))

    def test_a_user_who_was_created_with_another_password_is_not_already_done(self):
        other = CREATE.replace(PASSWORD, "Other-passw0rd")
        self.passes(session(LOGIN_ADMIN, CREATE, CREATE))
        self.fails(session(LOGIN_ADMIN, other, CHANGE.replace("carol", "bob")), "'user create' .*\n.*already exists")
        self.passes(session(LOGIN_ADMIN, other, "user delete --username carol --role crypto-user", other))
        self.passes(session(LOGIN_ADMIN, CREATE, CHANGE.replace("carol", "Carol")))
        # Provisioning may run again after the initial password has been changed.
        self.passes(session(LOGIN_ADMIN, other))

    def test_a_success_with_another_users_own_key_is_not_a_retry(self):
        rename = "key set-attribute --filter attr.label=data --name id --value 0x01"
        as_alice = ("logout", LOGIN_ALICE, rename)
        self.fails(session(LOGIN_BOB, rename, "logout", LOGIN_ALICE, GENERATE, rename), "'key set-attribute'")
        self.passes(session(LOGIN_BOB, rename, *as_alice, "logout", LOGIN_BOB, GENERATE, rename, DELETE))
        # Once the key is shared, the error calls for its owner.
        self.passes(session(LOGIN_ALICE, SHARE, "logout", LOGIN_BOB, rename, *as_alice))

    def test_another_admins_registration_is_not_a_retry(self):
        self.estate.shell(session(LOGIN_ADMIN, CREATE.replace("crypto-user", "admin")))
        self.estate.shell("openssl genrsa 2048 | tee carol.key | openssl pkey -pubout -out carol.pub")
        generate = "quorum token-sign generate --service registration --token token"
        register = "user change-quorum token-sign register --public-key carol.pub --signed-token token"
        login = LOGIN_ADMIN.replace("--username admin", "--username carol")
        self.fails(f"{session(LOGIN_ADMIN, register)}\n{session(login, generate)}\nsign-token token carol\n" +
                   session(login, register), "'user change-quorum token-sign register'")

    def test_a_success_as_the_user_that_the_error_called_for_is_a_retry(self):
        trust = "key set-attribute --filter attr.label=data --name trusted --value true"
        change = CHANGE.replace("carol", "bob")
        generate = f"{GENERATE} --attributes wrap=true"
        # Each line fails as nobody or as the wrong user, and later succeeds.
        self.passes(session(generate, LOGIN_BOB, trust, LOGIN_ALICE, "logout", LOGIN_ALICE, generate, change,
                            "logout", LOGIN_ADMIN, trust, change))

    def test_client_sdk_3(self):
        self.estate = self.lab.estate("sdk3")
        login = f"loginHSM CO admin {PASSWORD}"
        self.fails(session(KMU_LOGIN, "wrapKey -k 99 -w 98 -out wrapped -m 4", program="key_mgmt_util"), "'wrapKey'")
        self.passes(session(KMU_LOGIN, "deleteKey -k 99", "logoutHSM", "logoutHSM", program="key_mgmt_util"))
        self.fails(session(login, f"changePswd CU carol {PASSWORD}", "y", "I", "I", "quit", program=CMU) +
                   " | tee log", "'changePswd'")
        self.fails(session(login, "deleteUser CO alice", "I", "I", "quit", program=CMU), "'deleteUser'")
        self.passes(session(login, "createUser CU alice Other-passw0rd", "y", "I", "I",
                            "deleteUser CU carol", "I", "I", "logoutHSM", "logoutHSM", "quit", program=CMU))

    def create_alice_with_expect(self, password, answers, *options):
        unavailable.need_package("expect")
        self.estate = self.lab.estate("sdk3")
        self.estate.write("retry.exp", RETRY)
        return self.start(f"expect retry.exp '{password}' 'createUser CU alice Other-passw0rd' {answers}", *options)

    def test_an_error_is_recorded_if_the_script_exits_at_the_retry_prompt(self):
        done = self.create_alice_with_expect("Wr0ng-pass", "")
        self.assertEqual(1, done.status)
        self.assertRegex(done.stderr, "'createUser' failed.*\n  Cause: .*login had failed")
        self.assertIn("returned 1 error", self.create_alice_with_expect(PASSWORD, "R", "--fail-on", "any").stderr)

    def test_a_later_success_excuses_an_exit_at_the_retry_prompt(self):
        unavailable.need_package("expect")
        self.estate = self.lab.estate("sdk3")
        self.estate.write("retry.exp", RETRY)
        create = "createUser CU carol Other-passw0rd"
        self.passes(f"expect retry.exp Wr0ng-pass '{create}'; " +
                    session(f"loginHSM CO admin {PASSWORD}", create, "y", "quit", program=CMU))

    def test_a_negative_test_may_exit_at_the_retry_prompt_and_an_answered_error_counts_once(self):
        for answers in "", "R A":
            done = self.create_alice_with_expect(PASSWORD, answers)
            self.assertEqual((0, ""), (done.status, done.stderr))
        self.assertIn("returned 1 error", self.create_alice_with_expect(PASSWORD, "R A", "--fail-on", "any").stderr)


if __name__ == "__main__":
    lab.main()
