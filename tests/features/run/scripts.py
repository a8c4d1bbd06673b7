#!/usr/bin/env python3
"""Tests how 'localhsm run' explains the failures of admin scripts, and how it tests their waits."""

import json
import os
import sys

import lab
from lab import ALICE, LOGIN_ALICE, PASSWORD, LabTest

GENERATE = "key generate-symmetric aes --key-length-bytes 32 --label"
NEW_KEY = f"cloudhsm-cli {GENERATE}"
WRONG_LOGIN = LOGIN_ALICE.replace(PASSWORD, "Wrong-secret")
AS_ADMIN = f"CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:{PASSWORD}"
ROTATE = "localhsm kms rotate-key-on-demand --key-id $(localhsm kms create-key | jq -r .KeyMetadata.KeyId)"
CREATE_CLUSTER = ("cluster=$(localhsm cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS "
                  "--subnet-ids subnet-0123abcd --query Cluster.ClusterId --output text)")
CREATE_HSM = """
cluster=$(localhsm cloudhsmv2 describe-clusters --query 'Clusters[0].ClusterId' --output text)
localhsm cloudhsmv2 create-hsm --cluster-id "$cluster" --availability-zone us-east-1c
"""
WAIT = "localhsm clock advance --by 1h\n"
IMPORT = "cloudhsm-cli key import pem --label a --key-type-class rsa-public --path"
TEMPORARY = ("--crypto-user", f"alice:{PASSWORD}")
# This program sends its arguments, an operation and a JSON request, to the KMS endpoint.
KMS_CLIENT = """import http.client, os, sys
client = http.client.HTTPConnection(os.environ["AWS_ENDPOINT_URL"].split("//")[1])
client.request("POST", "/", sys.argv[2], {"X-Amz-Target": "TrentService." + sys.argv[1],
               "Authorization": "AWS4-HMAC-SHA256 Credential=a/20260101/us-east-1/kms/aws4_request"})
sys.exit(client.getresponse().status != 200)
"""


def session(*lines):
    return "cloudhsm-cli interactive <<'END'\n" + "\n".join(lines) + "\nEND\n"


def change_user(verb, name):
    password = "" if verb == "delete" else f"--password {PASSWORD}"
    return f"{AS_ADMIN} cloudhsm-cli user {verb} --username {name} --role crypto-user {password}\n"


class ScriptsTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")

    def summary(self, script, *options, status=1):
        """Returns what 'localhsm run' says about a script that discards all output and exits with 'status'."""
        done = self.estate.run("localhsm", "run", "--network", "--fail-on", "warning", *options, "--", "sh", "-c",
                               f"exec >/dev/null 2>&1\n{script}\nexit {status}",
                               env={**ALICE, "LOCALHSM_ADMIN_PASSWORD": PASSWORD})
        self.assertEqual((status, ""), (done.status, done.stdout), done.stderr)
        return done.stderr

    def mistakes(self, script):
        """Returns what 'localhsm run' says by default about a script that succeeds despite its mistakes."""
        done = self.estate.run("localhsm", "run", "--network", "--", "sh", "-c",
                               f"exec >/dev/null 2>&1\n{script}\nexit 0", env=ALICE)
        self.assertEqual(1, done.status, done.stderr)
        self.assertRegex(done.stderr, "^localhsm run: .*probably has a mistake.*'--fail-on never'")
        return done.stderr

    def test_every_threshold_but_never_fails_a_mistake(self):
        stray = change_user("create", "carol").rstrip() + "'\r'"
        for threshold, status in ("never", 0), ("mistake", 1), ("warning", 1), ("any", 1):
            for script in "cloudhsm-cli key lsit; true", stray:
                self.estate = self.lab.estate("hsm2m")
                done = self.estate.run("localhsm", "run", "--network", "--fail-on", threshold, "--", "sh", "-c", script)
                self.assertEqual((status, True), (done.status, "localhsm run: " in done.stderr), done)

    def test_a_retry_excuses_nothing_if_the_session_is_the_command(self):
        delete = "key delete --filter attr.label=a"
        lines = "\n".join([LOGIN_ALICE, delete, f"{GENERATE} a", delete])
        for words, status in ((["--", "cloudhsm-cli", "interactive"], 1),
                              (["--fail-on", "never", "--", "cloudhsm-cli", "interactive"], 0),
                              (["--", "sh", "-c", "cloudhsm-cli interactive; true"], 0)):
            done = self.estate.run("localhsm", "run", "--network", *words, stdin=lines)
            self.assertEqual(status, done.status, done)
            if status != 0:
                self.assertRegex(done.stderr, r"(?s)command in it failed.*'--fail-on never'.*'key delete' failed")
        done = self.estate.run("localhsm", "run", "--network", "--", "sh", "-c",
                               f"cloudhsm-cli {delete}; exec cloudhsm-cli interactive", stdin=LOGIN_ALICE, env=ALICE)
        self.assertEqual(0, done.status, done)

    def test_a_piped_session_of_key_mgmt_util_fails(self):
        login = f"loginHSM -u CU -s alice -p {PASSWORD}\n"
        for command, status in ("findKey", 0), ("deleteKey -k 999", 1):
            done = self.lab.estate("sdk3").run("localhsm", "run", "--network", "--", "key_mgmt_util",
                                               stdin=f"{login}{command}\nexit\n")
            self.assertEqual(status, done.status, done)

    def fail_on_any(self, script, *options):
        return self.estate.run("localhsm", "run", "--network", "--fail-on", "any", *options, "--", "sh", "-c",
                               f"exec >/dev/null 2>&1\n{script}", env={**ALICE, "LOCALHSM_ADMIN_PASSWORD": PASSWORD})

    def test_fail_on_any_fails_a_success_that_had_an_error_or_a_warning(self):
        for script, cause in ((session(LOGIN_ALICE, "key delete --filter attr.label=missing"), "matched 0 keys"),
                              (session(WRONG_LOGIN, LOGIN_ALICE), "'login' failed"),
                              (session("key lsit"), "'lsit'"),
                              (session("key list --filter 'a"), "unclosed quote"),
                              ("localhsm kms describe-key --key-id alias/missing || true", "NotFoundException")):
            done = self.fail_on_any(script)
            self.assertEqual(1, done.status, script)
            self.assertRegex(done.stderr, f"(?s)exited with status 0.*returned 1 error.*{cause}")
        done = self.fail_on_any(CREATE_HSM + change_user("create", "carol"), *TEMPORARY)
        self.assertEqual(1, done.status)
        self.assertIn("[change-during-join]", done.stderr)

    def test_fail_on_any_ignores_notes_and_keeps_the_status_of_a_failure(self):
        search = "cloudhsm-cli key list --filter attr.label=Orders\n"
        done = self.fail_on_any(f"{NEW_KEY} orders\n{search}")
        self.assertEqual((0, ""), (done.status, done.stderr))
        self.assertIn("Note about 'key list'", self.fail_on_any(search + session("key lsit")).stderr)
        self.assertEqual(7, self.fail_on_any("cloudhsm-cli key lsit; exit 7").status)

    def test_the_summary_repeats_the_note_about_an_unusual_character(self):
        said = self.summary("cloudhsm-cli key delete --filter 'attr.label=data\r'\n" +
                            session("key list \u2013verbose", "key lsit", "key list --filter 'a\r"))
        self.assertRegex(said, r"Cause: .*matched 0 keys.*word 4 contains U\+000D \(carriage return\)")
        self.assertRegex(said, r"Cause: .*word 3 contains U\+2013")
        self.assertEqual(2, said.count("Note:"), said)

    def test_a_script_in_utf16_is_blamed_on_its_encoding(self):
        said = self.mistakes(f"for form in UTF-16 UTF-16BE; do printf '%s\\r\\n' '{LOGIN_ALICE}' 'key list' | "
                             "iconv -t $form | cloudhsm-cli interactive; done")
        self.assertRegex(said, r"Error 1 of 1: .*\n  Cause: .*UTF-16")
        self.assertNotIn(PASSWORD, said)

    def test_only_the_first_byte_order_mark_of_a_script_is_skipped(self):
        done = self.fail_on_any(session(f"\ufeff{LOGIN_ALICE}\r", f"{GENERATE} a\r", "\ufeffkey list"))
        self.assertRegex(done.stderr, r"(?s)returned 1 error.*byte order mark")

    def test_stray_characters_are_named_without_revealing_the_password(self):
        self.estate.lab_command("set", "journal", "on")
        secret = "Xyzzy-plugh"
        causes = {f"alice:{secret}\r": "password ends with a carriage return",
                  f"alice:\ufeff{secret}\n": "password starts with a byte order mark.*ends with a line feed",
                  f"\ufeffalice:{secret}\r\n": "username starts with a byte order mark.*carriage return and a line",
                  f"alice\r:{secret}": "username ends with a carriage return",
                  f"admin:\n{secret}": "password starts with a line feed.*has the role admin"}
        said = self.summary("".join(f"CLOUDHSM_PIN='{pin}' cloudhsm-cli key list\n" for pin in causes) +
                            session(LOGIN_ALICE.replace(PASSWORD, f"{secret}\uff21")) +
                            f"{AS_ADMIN} cloudhsm-cli user create --username carol --role crypto-user "
                            f"--password '{secret}\r' && "
                            f"CLOUDHSM_PIN='carol:{secret}\r' cloudhsm-cli key list || exit 9")
        for cause in causes.values():
            self.assertRegex(said, f"Fix: The {cause}")
        self.assertIn("Note about 'user create': The password ends with a carriage return", said)
        self.assertIn("a secret value contains", said)
        stored = self.estate.shell('localhsm report && cat "$LOCALHSM_CLIENT"/run/*.log*').stdout
        self.assertIn("Login of alice refused", stored)
        self.assertIn("user create", stored)
        self.assertNotRegex(said + stored, "(?i)xyzzy|plugh|U.FF21")

    def test_variables_from_windows_files_get_their_true_cause(self):
        said = self.summary("CLOUDHSM_ROLE='crypto-user\r' cloudhsm-cli key list\n"
                            f"CLOUDHSM_PIN=alice:$(printf '\\377\\376{PASSWORD}') cloudhsm-cli key list")
        self.assertIn("Fix: The role contains a carriage return", said)
        self.assertIn("Fix: The password starts with a UTF-16 byte order mark", said)
        self.assertNotIn(PASSWORD, said)

    def test_key_mgmt_util_explains_a_stray_character_once(self):
        done = self.lab.estate("sdk3").run("localhsm", "run", "--", "key_mgmt_util", "singlecmd", "loginHSM",
                                           "-u", "CU", "-s", "alice\r", "-p", PASSWORD, "findKey")
        self.assertEqual(done.stderr.partition("Fix:")[2].count("username ends with a carriage return"), 1, str(done))

    def test_a_temporary_user_keeps_a_stray_character_and_gets_a_hint(self):
        done = self.fail_on_any("cloudhsm-cli key list", "--crypto-user", f"alice:{PASSWORD}\r")
        self.assertEqual(0, done.status)
        self.assertRegex(done.stderr, "user alice.*ends with a carriage return")
        self.assertNotIn(PASSWORD, done.stderr)

    def test_a_failed_command_is_an_error_with_the_hint_of_a_terminal(self):
        said = self.summary(f"{NEW_KEY} orders\n" + "cloudhsm-cli key delete --filter attr.label=ordrs\n" * 2 +
                            "cloudhsm-cli key list --filter attr.label=Orders")
        self.assertRegex(said, r"Error 1 of 1: 'key delete' failed \(cloudhsm-cli, 2 times\).\n"
                               r'  Cause: .*matched 0 keys.*\n  Fix: .*Did you mean the label "orders"')
        self.assertRegex(said, r"Note about 'key list': .*Labels must match exactly")

    def test_the_output_of_a_command_is_the_same_as_outside_run(self):
        command = ("cloudhsm-cli", "key", "delete", "--filter", "attr.label=missing")
        outside = self.estate.run(*command, env=ALICE)
        inside = self.estate.run("localhsm", "run", "--network", "--", "sh", "-c", '"$@" 2>&1', "sh", *command,
                                 env=ALICE)
        self.assertEqual((outside.status, outside.stdout + outside.stderr), (inside.status, inside.stdout))

    def test_a_success_is_quiet_about_errors_that_scripts_cause_on_purpose(self):
        self.assertEqual("", self.summary(
            "cloudhsm-cli key delete --filter attr.label=missing\nlocalhsm kms describe-key --key-id alias/missing\n"
            "cloudhsm-cli quorum token-sign generate --service registration --token token.json\n" +
            "replies=$(" + session(WRONG_LOGIN, LOGIN_ALICE, "logout", "logout") + ")", status=0))
        script = "replies=$(" + session(WRONG_LOGIN, LOGIN_ALICE, "logout", f"{GENERATE} a") + ")"
        self.assertRegex(self.summary(script, status=0), r"^Note from localhsm run: 'key generate-symmetric aes' .*\n$")

    def test_a_success_reports_commands_that_are_invalid_on_any_cluster(self):
        said = self.mistakes(f"cloudhsm-cli key lsit\n{AS_ADMIN} cloudhsm-cli user create --username a-b --role admin "
                             f"--password {PASSWORD}\n" + session("quit now", "key list --filter 'a"))
        for pattern in ("Fix: .*similar subcommand exists: 'list'",
                        "Fix: A username can contain only", "takes no arguments", "unclosed quote"):
            self.assertRegex(said, pattern)

    def test_a_success_reports_a_command_that_lacked_its_login(self):
        self.assertRegex(self.mistakes("replies=$(" + session(WRONG_LOGIN, f"{GENERATE} a") + ")"),
                         r"Error 1 of 1: 'key generate-symmetric aes' failed .*\n"
                         r"  Cause: .*login had failed: Incorrect .*\n  Fix: .*Check the password")

    def test_an_unanswered_retry_prompt_does_not_hide_the_error(self):
        def create_user(password, name):
            return (f"printf '%s\\n' 'loginHSM CO admin {password}' 'createUser CU {name} {PASSWORD}' y quit | "
                    'cloudhsm_mgmt_util "$LOCALHSM_CLIENT/etc/cloudhsm_mgmt_util.cfg"')

        self.estate = self.lab.estate("sdk3")
        self.assertRegex(self.summary(create_user(PASSWORD, "alice")), "Fix: .*an HSM returned .*already exists")
        self.assertRegex(self.mistakes(create_user("Wrong-secret", "carol")), "login had failed: Incorrect")

    def test_an_unknown_option_or_subcommand_is_named(self):
        said = self.summary("""
            cloudhsm-cli key list --label topsecret
            cloudhsm-cli key list --user=topsecret
            cloudhsm-cli key export topsecret
            localhsm kms list-keys --key topsecret
            cloudhsm-cli topsecret
            cloudhsm-cli login topsecret
            cloudhsm-cli user change-password topsecret
            cloudhsm-cli login --username alice --role admin --password my --topsecret
            """)
        for name in ("'--label'", "'--user'", "'export'", "--key"):
            self.assertRegex(said, f"Cause: .*{name}")
        self.assertNotIn("topsecret", said)

    def test_a_success_reports_a_token_that_no_session_can_use(self):
        self.estate = self.lab.estate("quorum")
        said = self.mistakes(f"{AS_ADMIN} cloudhsm-cli quorum token-sign generate --service user --token t")
        self.assertRegex(said, "Note about 'quorum token-sign generate': .*one interactive session")

    def test_a_command_that_succeeded_later_is_not_blamed(self):
        search, delete = (f"cloudhsm-cli key {verb} --filter attr.label=Orders\n" for verb in ("list", "delete"))
        said = self.summary(f"{NEW_KEY} orders\n{search}cloudhsm-cli key lsit\n{delete}{NEW_KEY} Orders\n"
                            f"{search}{delete}")
        self.assertRegex(said, r"(?s)Error 1 of 2: 'key' failed.*successful call.*Error 2 of 2: 'key delete'")
        self.assertNotIn("Note", said)

    def test_a_search_before_the_creation_of_its_key_is_not_blamed(self):
        said = self.summary(f"{NEW_KEY} orders\ncloudhsm-cli key list --filter attr.label=Orders\n{NEW_KEY} Orders\n"
                            "cloudhsm-cli key lsit")
        self.assertNotIn("Note", said)

    def test_the_values_of_a_command_without_secrets_are_shown_but_not_stored(self):
        client = f"{os.path.realpath(sys.executable)} {self.estate.write('kms.py', KMS_CLIENT)}"
        mistakes = {
            f"{IMPORT} keys/mistake": "keys/mistake: No such file",
            f"{NEW_KEY} a --attributes extractable=mistake": "extractable must be true or false, not 'mistake'",
            change_user("delete", "a-mistake"): "invalid character '-'",
            "configure-cli --log-level mistake": "invalid value 'mistake'",
            "localhsm kms generate-data-key --key-id mistake --key-spec AES_256": "Invalid keyId 'mistake'",
            "localhsm kms create-key --policy file://missing.json": "paramfile file://missing.json",
            "localhsm apply missing.json": "missing.json: No such file",
            f"""{client} CreateKey '{{"KeySpec": "mistake"}}'""": "Value 'mistake' at 'keySpec'",
        }
        said = self.summary("\n".join(mistakes))
        for cause in mistakes.values():
            self.assertIn(cause, said)
        for command in ("report", "api-log"):
            self.assertNotIn("mistake", self.estate.run("localhsm", command).stdout)

    def test_the_fixed_words_of_a_message_are_kept(self):
        said = self.summary("""
            cloudhsm-cli key list found
            cloudhsm-cli user create --username carol --password required
            cloudhsm-cli login --username alice --role crypto-user --password Password1
            localhsm up --crypto-user password
            """)
        for text in ("unexpected argument '...' found", "the following required arguments", "role are correct",
                     "username and password in the form NAME:PASSWORD"):
            self.assertIn(text, said)

    def test_no_secret_is_shown(self):
        said = self.summary(f"""
            CLOUDHSM_ROLE=alice:Top-secret cloudhsm-cli key list
            CLOUDHSM_PIN=Top-secret:alice cloudhsm-cli key list
            cloudhsm-cli login --username Top-secret --role admin --password alice
            cloudhsm-cli login --username alice --role admin Top-secret
            cloudhsm-cli key list Top-secret
            {IMPORT} 'first line\nTop-secret'
            cloudhsm-cli key delete --filter 'attr.label=a\nTop-secret'
            CLOUDHSM_PIN=alice:Top-secret cloudhsm-cli key list --filter Top-secret
            CLOUDHSM_PIN=alice:Top-secret cloudhsm_mgmt_util Top-secret
            LOCALHSM_ADMIN_PASSWORD=Top-secret localhsm kms describe-key --key-id alias/Top-secret
            localhsm apply '{{"clusters": [{{"admin-password": "Top-secret"}}]}}'
            localhsm kms encrypt --key-id alias/a --plaintext fileb://Top-secret
            localhsm kms encrypt --key-id alias/a --plaintext "fileb://Top-secret$(seq 300)Top-secret"
            localhsm kms create-key --policy 'file://Top-secret\nsecond line'
            echo Top-secret >input.json; localhsm kms create-key --cli-input-json file://input.json
            """ + session("Top-secret"))
        self.assertIn("CLOUDHSM_ROLE has invalid value '...'", said)
        self.assertIn("Fix: Check that the file exists", said)
        self.assertNotRegex(said, "(?i)top-secret")

    def test_the_queries_for_a_hint_are_not_in_the_audit_log(self):
        def count_events(*prefix):
            self.estate = self.lab.estate("keys")
            cluster = self.estate.clusters["source"]
            self.estate.run(*prefix, "cloudhsm-cli", "key", "delete", "--filter", "attr.label=missing", env=ALICE)
            return len(self.estate.lab_command("audit-log", "--cluster-id", cluster).data["events"])

        self.assertEqual(count_events(), count_events("localhsm", "run", "--network", "--"))

    def test_the_queries_for_a_hint_are_not_requests_of_a_drill(self):
        self.estate = self.lab.estate("keys")
        done = self.estate.run("localhsm", "drill", "--only", "key-list:1:throttled", "--", "sh", "-c",
                               f"cloudhsm-cli key delete --filter attr.label=missing; {NEW_KEY} a", env=ALICE)
        self.assertRegex(done.stdout + done.stderr, "no trial named")

    def test_a_withheld_message_is_not_said_to_be_on_standard_error(self):
        self.estate.write("typo.json", '{"clusters": [{"admin-pasword": "Top-secret"}]}')
        done = self.estate.run("localhsm", "run", "--network", "--", "localhsm", "apply", "typo.json")
        self.assertIn("admin-pasword", done.stdout)
        self.assertRegex(done.stderr, "Cause: .*read the command's own output")

    def test_the_fix_for_a_missing_mode_works(self):
        create = "cloudhsmv2 create-cluster --hsm-type hsm2m.medium --subnet-ids subnet-0123abcd"
        self.assertRegex(self.summary(f"localhsm {create}"),
                         "Cause: Mode is a required.*\n  Fix: .*Debian 12.*Upgrade.*'localhsm cloudhsmv2'")
        self.estate.lab_command(*create.split(), "--mode", "FIPS")

    def test_an_exception_without_a_message_is_explained(self):
        client = f"{os.path.realpath(sys.executable)} {self.estate.write('kms.py', KMS_CLIENT)}"
        lockout = {"Statement": {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::111122223333:role/other"},
                                 "Action": "kms:*", "Resource": "*"}}
        said = self.summary(f"""
            key=$(localhsm kms create-key --query KeyMetadata.KeyId --output text)
            {client} Decrypt '{{"CiphertextBlob": "VG9wLXNlY3JldA=="}}'
            {client} PutKeyPolicy '{{"KeyId": "'$key'", "Policy": {json.dumps(json.dumps(lockout))}}}'
            {client} PutKeyPolicy '{{"KeyId": "'$key'", "Policy": "{{}}"}}'
            {client} Top-secret '{{}}'
            """, "--strict", "--fresh")
        self.assertRegex(said, r"kms:Decrypt returned InvalidCiphertextException \(AWS API, 1 time\).\n  Cause: \w")
        self.assertRegex(said, "kms:PutKeyPolicy .*\n  Cause: .*\n  Fix: Strict mode .*Change the application")
        self.assertNotRegex(said, "VG9w|Top-secret|strict off")

    def test_a_failure_lists_the_operations_in_progress(self):
        self.assertRegex(self.summary(CREATE_HSM, *TEMPORARY),
                         r"before these operations finished.\n  In progress: CreateHsm: .*\n  Hint: If the step")
        self.assertEqual("", self.summary(CREATE_HSM, "--lag", "none", *TEMPORARY))

    def test_a_missing_wait_is_explained_once(self):
        describe = "localhsm cloudhsmv2 describe-clusters; "
        create_hsm = 'localhsm cloudhsmv2 create-hsm --cluster-id "$cluster" --availability-zone us-east-1a'
        # After two polls, the rejected call itself finishes the creation of the cluster.
        for early in (create_hsm, describe * 2 + create_hsm,
                      'localhsm cloudhsmv2 delete-cluster --cluster-id "$cluster"'):
            said = self.summary(f"{ROTATE}\n{CREATE_CLUSTER}\n{early}", "--fresh")
            self.assertRegex(said, "Fix: .*is still being created. To wait, repeat describe-clusters")
            self.assertEqual(1, said.count("is still being"), said)

    def test_a_wait_by_retrying_does_not_hide_a_later_missing_wait(self):
        said = self.summary(f"""{CREATE_CLUSTER}
            until localhsm cloudhsmv2 create-hsm --cluster-id "$cluster" --availability-zone us-east-1a; do :; done
            """, "--fresh")
        self.assertIn("In progress: CreateHsm", said)

    def test_only_a_pending_rotation_gets_the_hint_about_rotations(self):
        self.assertIn("get-key-rotation-status", self.summary(ROTATE, "--fresh"))
        self.assertNotIn("rotation", self.summary(CREATE_HSM, *TEMPORARY))

    def test_a_change_that_a_joining_hsm_missed_fails_the_run(self):
        script = (CREATE_HSM + change_user("create", "carol") + change_user("create", "dave") +
                  change_user("change-password", "alice") + WAIT + change_user("create", "dave"))
        done = self.estate.run("localhsm", "run", "--network", "--fail-on", "warning", *TEMPORARY,
                               "--", "sh", "-ec", script, env={"LOCALHSM_ADMIN_PASSWORD": PASSWORD})
        self.assertEqual(1, done.status)
        self.assertRegex(done.stderr, r"(?s)The command succeeded.*"
                                      r"1 of 2 \[change-during-join\]: HSM \S+ missed the creation of user carol.*"
                                      r"2 of 2 .* missed the password change for user alice")

    def test_creating_a_user_again_does_not_repair_a_missed_deletion(self):
        script = CREATE_HSM + change_user("delete", "alice") + WAIT + change_user("create", "alice")
        self.assertIn("missed the deletion of user alice", self.summary(script, *TEMPORARY))

    def test_a_change_that_is_repeated_undone_or_synchronized_is_quiet(self):
        create = change_user("create", "carol")
        script = (f"set -e{CREATE_HSM}{NEW_KEY} a\n" + create + change_user("change-password", "carol") +
                  change_user("create", "dave") + WAIT + create + change_user("delete", "dave"))
        self.assertEqual("", self.summary(script, *TEMPORARY, status=0))

    def test_an_interruption_is_not_blamed_on_a_missing_wait(self):
        self.assertEqual("", self.summary(CREATE_HSM + "kill $PPID; sleep 0.2", *TEMPORARY))

    def test_ctrl_c_hides_routine_notes_but_not_errors(self):
        self.estate.cli(*GENERATE.split(), "orders", as_user=ALICE)
        script = "cloudhsm-cli key list --filter attr.label=Orders; cloudhsm-cli key delete --filter attr.label=none\n"
        for name, has_note in ("INT", False), ("TERM", True):
            summary = self.summary(f"trap : {name}; {script}kill -{name} $PPID; sleep 0.2")
            self.assertEqual(("key delete" in summary, "Orders" in summary), (True, has_note), summary)


if __name__ == "__main__":
    lab.main()
