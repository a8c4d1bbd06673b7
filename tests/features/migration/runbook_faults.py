#!/usr/bin/env python3
"""Tests that migrate.sh reports success only after it has confirmed the final state on every HSM.

The tests cover both interactive cloudhsm-cli sessions and single commands.
"""

import pathlib
import random
import re

import lab
from lab import PASSWORD
from runbook_case import SOURCE, Inventory, RunbookTest, login

CLEAR = "localhsm fault clear >&2"
# In a session without quoting, the runbook's test of quoting is a usage error.
WITHOUT_QUOTING = {"env": {"PIPE": "literally"}, "run_options": ("--fail-on", "never")}


class Estate(RunbookTest):
    """Provides a source cluster with one key owner, and a three-HSM destination that isn't a clone."""

    frozen = None

    def setUp(self):
        if not self.frozen:
            inventory = Inventory(random.Random(9), 1, "hsm2m.medium")
            inventory.add("root", trusted=True, wrap=True, destroyable=False, modifiable=False)
            inventory.add("two words")
            for number in range(5):
                inventory.add(f"key-{number}")
            self.make_estate(inventory)
            other = self.add_cluster("--hsms", "3")
            self.estate.freeze()
            type(self).frozen = self.estate, other, self.credentials
        self.estate, self.other, self.credentials = self.frozen
        self.estate.restore()
        self.make_plan("--destination-cluster-id", self.other)


class FaultTest(Estate):
    def migrate_with(self, pattern, kind, *, lasts=False, status=0):
        """Runs migrate.sh, and injects a fault into one destination HSM at the first command that matches 'pattern'."""
        hsm = self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={self.other}", "--query",
                       "Clusters[0].Hsms[0].HsmId")
        return self.migrate(status=status, env={"HOOK_PATTERN": pattern, "AFTER": ":" if lasts else CLEAR,
                                                "BEFORE": f"localhsm fault set --hsm-id {hsm} --kind {kind}"})

    @lab.exhaustive
    def test_change_that_fails_on_one_hsm_is_retried_if_needed(self):
        for pattern, kind in (("user create", "unreachable"), ("token-sign register", "lost-write"),
                              ("generate-asymmetric-pair", "lost-write"), ("--name trusted", "lost-write"),
                              ("--name destroyable", "lost-answer")):
            with self.subTest(pattern=pattern):
                self.setUp()
                self.verify(self.migrate_with(pattern, kind))
                self.assertMigrated()
                self.assertEqual(self.count_calls(pattern), 1 if kind == "lost-answer" or "pair" in pattern else 2)

    @lab.exhaustive
    def test_fault_during_unwrap_creates_no_duplicate_key(self):
        for kind in "lost-write", "lost-answer", "throttled":
            with self.subTest(kind=kind):
                self.setUp()
                self.migrate_with("key unwrap.*key-2", kind)
                self.assertMigrated()
                self.assertEqual(self.count_calls("--label=key-2"), 2 if kind == "throttled" else 1)

    @lab.exhaustive
    def test_transport_key_left_on_one_hsm_fails_the_run(self):
        result = self.migrate_with("key delete", "lost-write", lasts=True, status=1)
        self.assertIn("may remain on the destination", result.stdout)
        self.verify(result, status=1)
        self.estate.lab_command("fault", "clear")
        advice = re.search("check, add '(.*?)'", result.stdout)[1]
        config = pathlib.Path(self.estate.config_path())
        config.write_text(re.sub('"cluster_id": *"[^"]*"', rf"\g<0>, {advice}", config.read_text()))
        self.verify(self.migrate())

    @lab.exhaustive
    def test_no_key_is_verified_or_locked_while_an_hsm_is_unreachable(self):
        result = self.migrate_with("key unwrap.*key-2", "unreachable", lasts=True, status=1)
        self.assertEqual((self.count_calls("--name modifiable"), result.stdout.count(" -> ")), (0, 0))
        self.estate.lab_command("fault", "clear")
        self.migrate()
        self.assertMigrated()

    def test_transport_keys_are_deleted_after_a_signal(self):
        signal = 'grep -q "key unwrap.*key-4" "$CALLS" && mkdir signalled && kill "$RUNBOOK"'
        output = self.migrate(status=130, env={"HOOK_PATTERN": "key list", "HOOK_TIMES": "99", "BEFORE": signal}).stdout
        self.assertIn("7 keys haven't been migrated yet", output)
        self.assertEqual((self.keys(SOURCE), len(self.keys(self.other))), (self.before, 7))

    @lab.exhaustive
    def test_a_signal_waits_for_the_result_of_the_current_change(self):
        self.migrate(status=130, env={"HOOK_PATTERN": "key unwrap.*key-1", "BEFORE": 'kill "$RUNBOOK"'})
        log, = self.book.glob("rehearsal-*.log")
        self.assertRegex(log.read_text(), r"Change (\d+).*--label=key-1.*\n\S+ Result \1: done: 0x")
        self.assertEqual(self.count_calls("--label=key-2"), 0)

    @lab.exhaustive
    def test_stray_error_line_does_not_mix_up_responses(self):
        self.migrate(env={"HOOK_PATTERN": "key unwrap.*key-1", "AFTER": "echo Error: noise"})
        self.assertMigrated()

    @lab.exhaustive
    def test_outage_does_not_mark_a_working_password_as_rejected(self):
        away = f"localhsm fault set --kind unreachable --cluster-id {SOURCE}"
        self.estate.write("outage.sh", f"""case $(grep -c 'user list --cluster-id {SOURCE}' "$CALLS") in
            2) {away} ;; 4) {CLEAR} ;; esac""")
        output = self.migrate(env={"HOOK_PATTERN": f"key wrap|user list --cluster-id {SOURCE}", "HOOK_TIMES": "99",
                                   "BEFORE": '! grep -q "key wrap" "$CALLS" || sh outage.sh'})
        self.assertEqual(output.stderr, "")
        self.assertMigrated()


class OutputTest(Estate):
    def filter_output(self, cluster, script):
        """Passes the output of every interactive session with a cluster through sed."""
        self.estate.write("filter.sed", script)
        self.estate.write("shims/cloudhsm-cli", f"""#!/bin/sh
            PATH=${{PATH#*:}}
            case $* in interactive*{cluster}*) ;; *) exec cloudhsm-cli "$@" ;; esac
            cloudhsm-cli "$@" | sed -u -E -f filter.sed""")

    @lab.exhaustive
    def test_a_check_value_of_zeros_is_not_used_for_verification(self):
        self.filter_output("", 's/("check-value": "0x)[0-9a-f]+/\\1000000/')
        self.migrate()
        self.assertEqual({row["proof"] for row in self.rows().values()}, {"witness"})

    @lab.exhaustive
    def test_an_unverified_copy_is_not_locked(self):
        self.filter_output(self.other, 's/("check-value": "0x)[0-9a-f]+/\\1123456/')
        self.migrate(status=1)
        self.assertEqual({row["result"] for row in self.rows().values()}, {"unproved"})
        root, = (key["attributes"] for key in self.keys(self.other).values() if key["attributes"]["label"] == "root")
        self.assertEqual((root["trusted"], root["destroyable"], root["modifiable"]), (False, True, True))

    @lab.exhaustive
    def test_a_response_in_an_unexpected_format_fails_only_its_key(self):
        self.filter_output(SOURCE, '0,/"wrapped.key.data": / s/("wrapped.key.data": )".*"/\\1[]/')
        self.assertIn("unexpected format", self.migrate(status=1).stderr)
        self.assertEqual([row["result"] for row in self.rows().values()], ["failed"] + ["moved"] * 6)

    def test_a_read_that_hangs_is_stopped(self):
        self.estate.write("shims/aws", """#!/bin/sh
            PATH=${PATH#*:}
            [ "$2" != describe-backups ] || exec sleep 3000
            exec aws "$@" """)
        # A low limit for every command would make the other commands fail on a busy machine.
        self.edit_module("host", "stdin), seconds or self.time_limit)",
                         "stdin), 1 if 'describe-backups' in process.args else self.time_limit)")
        self.assertRegex(self.migrate("--preflight", "--command-timeout", "900", status=1).stdout,
                         "aws did not finish within 900 seconds.*--command-timeout")

    @lab.exhaustive
    def test_temporary_keys_are_deleted_after_an_internal_error(self):
        self.edit_module("transfer", "row.proof = CHECK_VALUE", "row.proof = 1 / 0")
        result = self.estate.run("localhsm", "run", "--", "bash", str(self.book / "migrate.sh"), "--rehearsal",
                                 "--credentials", "/dev/stdin", stdin=self.credentials)
        self.assertEqual(result.status, 1, str(result))
        self.assertIn("Migration stopped", result.stdout)
        self.assertEqual((self.keys(SOURCE), len(self.keys(self.other))), (self.before, 7))


class SessionTest(Estate):
    def single_commands(self):
        return [call.split()[2] for call in self.calls if "# as " in call and " key list " not in call and
                "mtls" not in call]

    @lab.exhaustive
    def test_label_with_spaces_bypasses_a_session_without_quoting(self):
        self.migrate(**WITHOUT_QUOTING)
        self.assertMigrated()
        self.assertEqual(self.single_commands(), ["unwrap"])
        self.setUp()
        self.migrate()
        self.assertMigrated()
        self.assertEqual(self.single_commands(), [])
        ids = [word for call in self.calls for word in call.split() if word.startswith("id=0x")]
        self.assertEqual((len(ids), len(set(ids))), (3, 3))

    @lab.exhaustive
    def test_client_that_buffers_output_falls_back_to_single_commands(self):
        self.assertIn("doesn't respond to commands that are piped", self.migrate(env={"PIPE": "holds"}).stdout)
        self.assertMigrated()
        self.assertEqual(self.single_commands().count("unwrap"), 7)

    def test_preflight_detects_a_client_without_piped_sessions(self):
        output = self.migrate("--preflight", status=1, env={"PIPE": "fails"}, wrapper="setsid -w").stdout
        self.assertIn("user0: cloudhsm-cli must prompt for the new password", output)

    @lab.exhaustive
    def test_password_with_spaces_bypasses_a_session_without_quoting(self):
        self.estate.make_users("user0", cluster=self.other)
        self.estate.ask("user", "change-password", "--username", "user0", "--role", "crypto-user", "--password",
                        "two words", "--cluster-id", SOURCE, as_user=login("admin"))
        self.estate.write("there", f"crypto-user user0:{PASSWORD}\n")
        self.migrate("--destination-credentials", "there", **WITHOUT_QUOTING,
                     credentials=self.credentials.replace(f"user0:{PASSWORD}", "user0:two words"))
        self.assertEqual(self.single_commands().count("wrap"), 7)

    def test_a_password_with_a_quotation_mark_is_passed_in_the_environment(self):
        self.estate.ask("user", "change-password", "--username", "user0", "--role", "crypto-user", "--password",
                        "it's-a-secret", "--cluster-id", SOURCE, as_user=login("admin"))
        self.migrate("--preflight", credentials=self.credentials.replace(f"user0:{PASSWORD}", "user0:it's-a-secret"))
        self.assertEqual(self.count_calls("--username user0"), 0)

    def test_a_parser_error_after_a_login_is_not_shown(self):
        result = self.migrate("--preflight", status=1, env={"HOOK_PATTERN": "login.*user0",
                                                            "AFTER": "echo \"error: unexpected argument 'w0rd'\""})
        self.assertIn("may contain part of a password", result.stdout)
        self.assertNotIn("w0rd", result.stdout + result.stderr)

    @lab.exhaustive
    def test_single_commands_option_starts_no_interactive_session(self):
        self.assertIn("on a terminal", self.migrate("--single-commands", status=1, wrapper="setsid -w").stderr)
        self.estate.make_users("user0", cluster=self.other)
        self.migrate("--single-commands")
        self.assertMigrated()
        self.assertEqual(self.count_calls("interactive"), 0)


if __name__ == "__main__":
    lab.main()
