#!/usr/bin/env python3
"""Tests migrate.sh, collect, and probe on hosts with unusual tool versions or configurations.

Each script must behave as it does on an ordinary host, or report what the host is missing. The unusual programs are
simulated, mostly by awkward-host.sh. These environment variables change the test:
- LOCALHSM_TEST_REAL="jq-1.8=DIR old-aws=DIR" uses the real programs in each DIR instead.
- LOCALHSM_TEST_HOSTS selects entries of HOSTS.
- LOCALHSM_TEST_FULL_SIZE=1 also runs level 2 of the probe.
"""

import collections
import json
import os
import pathlib
import pty
import random
import re
import select
import termios

import lab
import signing
from lab import PASSWORD
from runbook_case import REGION, REGISTERED, ROOT, SOURCE, Inventory, RunbookTest

STAND_IN = pathlib.Path(__file__).with_name("awkward-host.sh")
REAL = dict(pair.split("=") for pair in os.environ.get("LOCALHSM_TEST_REAL", "").split())
PHRASE = "it's a $phrase"
TAG = {"Key": "équipe", "Value": "鍵"}

# These definitions go in ~/.jq, which jq loads at startup. JQ_1_5 disables the functions that were added after jq 1.5,
# and JQ_1_8 imitates the stricter functions of jq 1.8.
JQ_1_5 = "".join(f'def {name}: error("jq 1.5 lacks {name}");\n' for name in (
    "IN(a)", "IN(a; b)", "INDEX(a)", "INDEX(a; b)", "walk(a)", "isempty(a)", "halt", "halt_error", "halt_error(a)",
    "utf8bytelength", "round", "pick(a)", "abs", "toarray", "trim", "add(a)"))
JQ_1_8 = """def ltrimstr($left): if startswith($left) then .[$left | length:] else . end;
def rtrimstr($right): if endswith($right) then .[:length - ($right | length)] else . end;
def leaf_paths: error("jq 1.8 lacks leaf_paths"); def recurse_down: error("jq 1.8 lacks recurse_down");
"""
AWS_CONFIGURATION = ("[default]\ncli_pager = false\ncli_auto_prompt = on\noutput = table\ncli_error_format = json\n"
                     "cli_timestamp_format = wire\n")

# 'route' contains the options for 'localhsm plan', or None to migrate to the second cluster. 'stop' is a pattern for
# the error that the preflight checks of migrate.sh must report.
Host = collections.namedtuple("Host", "quirks files variables route stop", defaults=("", {}, {}, None, None))
TO_KMS = "--to", "kms", "--filter", "attr.label=two words"
TO_NEW_CLONE = "--to", "cluster", "--region", "us-west-2"
HOSTS = {
    "jq-1.5": Host(files={".jq": JQ_1_5}),
    "jq-1.8": Host(files={".jq": JQ_1_8}),
    "old-aws": Host("old-aws throttled", route=TO_KMS,
                    stop=r"Stop: The AWS CLI is too old.*\n +kms create-key: aws reported: Unknown"),
    "new-aws": Host("new-aws throttled", {"aws-config": AWS_CONFIGURATION}, route=TO_KMS),
    "aws-configuration": Host("small-pages strict-locale", {"aws-config": AWS_CONFIGURATION}, route=TO_NEW_CLONE),
    "log-lines": Host("log-lines"),
    "pass-phrases": Host(variables={"SIGNING_KEY_PASS_PHRASE": f"another\n{PHRASE}"}),
}


def answer_of(text):
    """Returns the JSON response in a probe step's output. If there is none, returns whether it has a usage error."""
    start = re.search(r'\{\s*"error_code"', text)
    return json.JSONDecoder().raw_decode(text, start.start())[0] if start else "error:" in text


class Case(RunbookTest):
    """Provides a tagged source cluster in which user0 owns the keys.

    Because user1 uses MFA, the collect script must log in through an interactive session.
    """

    frozen = None

    def setUp(self):
        if not Case.frozen or Case.frozen[0].lab is not self.lab:
            inventory = Inventory(random.Random(6), 2, "hsm2m.medium")
            inventory.users[2]["mfa"] = REGISTERED
            inventory.add("two words")
            inventory.add("2026-01-02T03:04:05.000Z INFO [7] {")
            inventory.add_pair("wallet", "secp256k1")
            inventory.add_pair("pair", "secp521r1")
            self.make_estate(inventory)
            self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", SOURCE, "--region", REGION,
                                    "--tag-list", json.dumps([TAG]))
            other = self.add_cluster()
            self.estate.lab_command("set", "quota-hsms", "--number", "9")
            self.estate.write("people", self.credentials)
            self.estate.freeze()
            Case.frozen = self.estate, other, self.credentials
        self.estate, self.other, self.credentials = Case.frozen
        self.estate.restore()
        self.keys_directory = pathlib.Path(self.estate.home, "user-keys")

    def become(self, host, real=None):
        """Installs the programs and files that simulate 'host', and sets self.variables to its environment."""
        os.mkdir(self.estate.path("host"))
        for program in "aws", "cloudhsm-cli", "openssl":
            if host.quirks and not (real and os.path.exists(os.path.join(real, program))):
                os.chmod(self.estate.write(f"host/{program}", STAND_IN.read_text()), 0o700)
        for name, text in {"aws-config": "", **host.files}.items():
            if not (real and name == ".jq"):
                self.estate.write(name, text)
        if "SIGNING_KEY_PASS_PHRASE" in host.variables:
            for key in self.keys_directory.rglob("*.pem"):
                key.write_bytes(signing.openssl("pkey", "-aes256", "-passout", f"pass:{PHRASE}", data=key.read_bytes()))
        self.variables = {"QUIRKS": host.quirks, "HOME": self.estate.work, **host.variables}
        # 'localhsm run' overwrites PATH and AWS_CONFIG_FILE, so set them in the command that it runs.
        self.prefix = (f'env PATH="$PWD/host:{real + ":" if real else ""}$PATH" AWS_CONFIG_FILE="$PWD/aws-config"')

    def run_script(self, command, *run_options, **variables):
        return self.estate.run("localhsm", "run", *run_options, "--", "sh", "-c", f"exec {self.prefix} {command}",
                               env={**self.variables, **variables}, timeout=3600)

    def run_runbook(self, *options, status=0, route=None):
        if not os.path.exists(self.estate.path("the user's runbook")):
            self.make_plan(*route or ("--destination-cluster-id", self.other, "--leave-setting", "mfa"))
            # A plan omits attributes whose values are unknown, so the runbook must handle a missing attribute.
            del self.plan["keys"][0]["attributes"]["id"]
            (self.book / "plan.json").write_text(json.dumps(self.plan))
        result = self.run_script(f'bash "{self.book}/migrate.sh" --rehearsal --credentials people {" ".join(options)}',
                                 THROTTLED="create-key")
        self.assertEqual(result.status, status, str(result))
        return result.stdout + result.stderr

    def collect(self, status=0):
        """Runs the collect script. Returns the saved inventory, or the error output if 'status' is nonzero."""
        result = self.run_script(f"sh '{ROOT}/scripts/collect' --cluster-id {SOURCE} --region {REGION} --credentials "
                                 f"people --signing-keys '{self.keys_directory}' collected",
                                 THROTTLED="describe-backups")
        self.assertEqual(result.status, status, str(result))
        top = pathlib.Path(self.estate.path("collected"))
        lists = {str(path.relative_to(top)): json.loads(path.read_text()) for path in top.rglob("*.json")}
        # Compare only IDs and tags, because AWS CLI versions format times differently and old ones omit fields.
        lists["clusters.json"] = [(each["ClusterId"], each.get("TagList") or [])
                                  for each in lists["clusters.json"]["Clusters"]]
        lists["backups.json"] = [each["BackupId"] for each in lists["backups.json"]["Backups"]]
        del lists[f"{SOURCE}/origin.json"]
        return result.stderr if status else lists

    def probe(self):
        """Runs the probe script, and returns each step's response. At level 2, returns only the error codes."""
        is_full_size = os.environ.get("LOCALHSM_TEST_FULL_SIZE")
        self.estate.write("admin", f"admin admin:{PASSWORD}\n")
        result = self.run_script(f"bash '{ROOT}/scripts/probe' " + (
            f"--throw-away {self.other} --credentials admin" if is_full_size else f"--cluster-id {SOURCE}"),
            "--fail-on", "never")  # The probe makes usage errors on purpose.
        self.assertEqual(result.status, 0, result.stderr)
        answers = {record["step"]: answer_of(record["out"] + record["err"])
                   for record in map(json.loads, result.stdout.splitlines()) if "step" in record}
        return {step: answer["error_code"] if is_full_size and isinstance(answer, dict) else answer
                for step, answer in answers.items()}

    def proofs(self):
        return {row["label"]: row["proof"] for row in self.rows().values() if row["route"] == "wrap"}


class HostMatrixTest(Case):
    @lab.exhaustive
    def test_each_script_with_a_client_that_prints_its_log(self):
        self.check_hosts(["log-lines"])

    @lab.exhaustive
    def test_each_script_on_each_host(self):
        self.check_hosts(os.environ.get("LOCALHSM_TEST_HOSTS", " ".join(HOSTS)).split())

    def check_hosts(self, names):
        self.become(Host())
        lists, answers = self.collect(), self.probe()
        self.assertIn((SOURCE, [TAG]), lists["clusters.json"])
        for name in names:
            host = HOSTS[name]
            self.setUp()
            self.become(host, REAL.get(name))
            with self.subTest(host=name, script="collect"):
                self.assertEqual(self.collect(), lists)
            with self.subTest(host=name, script="probe"):
                self.assertEqual(self.probe(), answers)
            with self.subTest(host=name, script="migrate.sh"):
                output = self.run_runbook(status=1 if host.stop else 0, route=host.route)
                if host.stop:
                    self.assertRegex(output, host.stop + "(?s:.*)has not changed any cluster")
                    continue
                self.assertNotRegex(output, "log in separately|Not checked|must register|incomplete")
                self.assertNotIn(PHRASE, output + "".join(log.read_text() for log in self.book.glob("*.log")))
                self.assertMigrated()
                if host.route == TO_NEW_CLONE:
                    self.assertIn(TAG, self.aws("cloudhsmv2", "list-tags", "--resource-id", self.new_cluster(),
                                                region="us-west-2")["TagList"])


class HostLimitationTest(Case):
    def test_passwords_are_not_written_to_the_cli_history(self):
        self.become(Host("history"))
        self.assertRegex(self.collect(status=1), r"user1: the MFA login was skipped.*\.cloudhsm_history")
        self.assertRegex(self.run_runbook("--preflight", status=1), r"including passwords, .*\.cloudhsm_history")
        self.assertNotIn(b"login", self.estate.read(".cloudhsm_history"))

    @lab.exhaustive
    def test_wrong_signing_key_passphrase_is_reported(self):
        self.become(Host(variables={"SIGNING_KEY_PASS_PHRASE": "wrong"}))
        self.assertIn("user1: the user's private key requires a passphrase", self.collect(status=1))
        output = self.run_runbook("--preflight", status=1)
        self.assertRegex(output, r"user1 can't log in to the source. .*user1.pem requires a passphrase")
        self.assertRegex(output, r"can't use them to sign quorum approvals.\n.*user0.pem requires a passphrase")

    @lab.exhaustive
    def test_passphrase_prompt_repeats_only_after_a_wrong_entry(self):
        self.become(Host(variables={"SIGNING_KEY_PASS_PHRASE": ""}))
        self.make_plan("--to", "kms")
        for command in (f'bash "{self.book}/migrate.sh" --preflight --credentials people',
                        f"sh '{ROOT}/scripts/collect' --cluster-id {SOURCE} --region {REGION} --credentials people "
                        f"--signing-keys '{self.keys_directory}' collected"):
            ours, theirs = pty.openpty()
            self.addCleanup(os.close, ours)
            self.addCleanup(os.close, theirs)
            os.write(ours, f"wrong\n{PHRASE}\n{PHRASE}\n".encode())
            result = self.run_script(f"setsid -w -c {command} <{os.ttyname(theirs)}")
            self.assertEqual(result.status, 0, str(result))
            shown = b""
            while select.select([ours], [], [], 0)[0]:
                shown += os.read(ours, 9999)
            self.assertEqual(shown.count(b"user1.pem: "), 2)

    def test_the_passphrase_prompt_has_a_time_limit(self):
        self.become(Host(variables={"SIGNING_KEY_PASS_PHRASE": ""}))
        self.make_plan("--destination-cluster-id", self.other)
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        result = self.run_script(f'setsid -w -c bash "{self.book}/migrate.sh" --preflight --credentials people '
                                 f"--approval-timeout 0 <{os.ttyname(theirs)}")
        self.assertIn("user1.pem requires a passphrase", result.stdout)
        self.assertIn(b"user1.pem: ", os.read(ours, 9999))
        self.assertTrue(termios.tcgetattr(theirs)[3] & termios.ECHO)

    @lab.exhaustive
    def test_check_that_the_host_cannot_run_is_not_a_failure(self):
        self.become(Host("no-secp256k1 no-verification"))
        output = self.run_runbook()
        self.assertRegex(output, r"Not checked: .* doesn't support these curves.*\n +secp256k1\n")
        self.assertIn("check the signature. openssl reported: Error setting context", output)
        self.assertEqual([self.proofs()[label] for label in ("wallet", "pair")], ["public key"] * 2)
        self.setUp()
        self.become(Host("broken-aws"))
        self.assertIn("Not checked: Can't tell whether the AWS CLI", self.run_runbook("--preflight", route=TO_KMS))

    @lab.exhaustive
    def test_a_wrong_signature_fails_only_its_key(self):
        self.become(Host("wrong-signature"))
        output = self.run_runbook(status=1)
        self.assertEqual(output.count("couldn't be verified. The migrated key signed a test message"), 1)
        self.assertRegex(output, r"These migrated keys couldn't be verified\.\n +0x.*the signature is not valid.*\n\S")
        self.assertCountEqual([self.proofs()[label] for label in ("wallet", "pair")], ["", "public key and signature"])

    @lab.exhaustive
    def test_client_version_must_support_the_planned_keys(self):
        self.become(Host("version", variables={"CLIENT_VERSION": "cloudhsm-cli 5.14.0"}))
        self.assertIn("older than 5.15", self.run_runbook("--preflight", status=1))
        wallet = next(key for key in self.plan["keys"] if key["label"] == "wallet")
        wallet["attributes"]["curve"] = "ed25519"
        (self.book / "plan.json").write_text(json.dumps(self.plan))
        self.variables["CLIENT_VERSION"] = "cloudhsm-cli 5.16.2"
        self.assertRegex(self.run_runbook("--preflight", status=1), r"require cloudhsm-cli 5.17 or later.*\n.*wallet")
        self.variables["CLIENT_VERSION"] = "unknown"
        self.assertIn("assumes that cloudhsm-cli is version 5.15 or later", self.run_runbook("--preflight"))


if __name__ == "__main__":
    lab.main()
