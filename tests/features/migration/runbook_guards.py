#!/usr/bin/env python3
"""migrate.sh keeps rehearsal and production apart, changes nothing in a dry run, and works with an old AWS CLI."""

import json
import os
import random
import re
import subprocess

import lab
from lab import PASSWORD
from runbook_case import SOURCE, Inventory, RunbookTest, SmallEstate

NAMESPACE = ("unshare", "--user", "--map-root-user", "--net")


class GuardTest(SmallEstate):
    """Tests the checks for --real and --rehearsal.

    No AWS program runs here. Stubs pose as AWS's programs, and forward their commands to the simulator.
    """

    def stub(self, name, text):
        os.makedirs(self.estate.path("stubs"), exist_ok=True)
        os.chmod(self.estate.write(f"stubs/{name}", f'#!/bin/sh\necho "{name} $*" >>called\n{text}\n'), 0o700)

    def disguise(self, account="444455556666", user="AIDAOTHER", hsms=6):
        quotas = json.dumps({"Quotas": [{"QuotaName": "HSMs per AWS Region and AWS account", "Value": float(hsms)}]})
        self.stub("cloudhsm-cli",
                  f'[ "$1" != --version ] || exec echo cloudhsm-cli 5.18.1\nexec {self.lab.bin}/cloudhsm-cli "$@"')
        self.stub("aws", f'case $* in --version) exec echo aws-cli/2.30.0 ;; \n'
                         f'sts*) exec echo {account} {user} arn:aws:sts::{account}:assumed-role/Mover/x ;;\n'
                         f'iam*) exec echo "$DENIED" ;; service-quotas*) exec echo \'{quotas}\' ;; esac\n'
                         'exec localhsm "$@"')

    def start(self, *options, **variables):
        alone = NAMESPACE if subprocess.run([*NAMESPACE, "true"], check=False,
                                            capture_output=True).returncode == 0 else ()
        path = f"{self.estate.path('stubs')}:{self.estate.environment()['PATH']}"
        self.estate.write("called", "")
        return self.estate.run(*alone, "bash", str(self.book / "migrate.sh"), "--credentials", "/dev/stdin", *options,
                               stdin=self.credentials, env={"PATH": path, **variables})

    def assertStopped(self, text, *options, status=1, **variables):
        result = self.start(*options, **variables)
        self.assertEqual(result.status, status, str(result))
        self.assertIn(text, result.stderr)
        self.assertEqual([call for call in self.estate.read("called").decode().splitlines() if "--version" not in call],
                         [])
        self.assertEqual(self.runbook_files(), self.planned_files)

    @lab.exhaustive
    def test_rehearsal_requires_localhsm_run_and_the_simulated_client(self):
        self.plan_to_other()
        self.assertStopped("Specify --rehearsal or --real", status=2)
        self.assertStopped("only one of", "--real", "--rehearsal", status=2)
        self.assertStopped("must start a rehearsal with", "--rehearsal")
        self.assertStopped("must start a rehearsal with", "--rehearsal", LOCALHSM_RUN="1")
        self.disguise()
        self.assertStopped("not part of localhsm", "--rehearsal", LOCALHSM_RUN="1",
                           AWS_ENDPOINT_URL="http://127.0.0.1:1")

    def test_real_run_rejects_the_simulator(self):
        self.plan_to_other()
        self.assertStopped("simulated client", "--real")
        self.disguise()
        self.assertStopped("can't pass --real", "--real", LOCALHSM_RUN="1")
        self.assertStopped("AWS_ENDPOINT_URL_KMS", "--real", AWS_ENDPOINT_URL_KMS="http://localhost:1")
        config = self.estate.write("config",
                                   "[default]\nendpoint_url = http://127.0.0.1:1\n[profile lab]\nservices = s\n"
                                   "[services s]\nkms =\n  endpoint_url = http://localhost:1\n")
        self.assertStopped("endpoint_url", "--real", AWS_CONFIG_FILE=config)
        self.assertStopped("endpoint_url", "--real", AWS_CONFIG_FILE=config, AWS_PROFILE="lab")
        os.remove(self.estate.path("stubs", "aws"))
        self.assertStopped("substitute for the AWS CLI", "--real", AWS_CONFIG_FILE=config, AWS_PROFILE="production")
        self.disguise("111122223333")
        self.assertIn("connected to the localhsm simulator", self.start("--real").stderr)
        self.disguise(user="AIDACKCEVSQ6C2EXAMPLE")
        self.assertIn("connected to the localhsm simulator", self.start("--real").stderr)
        self.assertEqual(self.keys(self.other), {})

    @lab.exhaustive
    def test_real_run_with_stubs_for_the_aws_programs(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.disguise(hsms=2)
        self.assertIn("with --subnet-ids", self.start("--real").stderr)
        output = self.start("--preflight", DENIED="cloudhsm:DeleteHsm").stdout
        self.assertRegex(output, r"Stop: The IAM policy simulator reports .*\n +cloudhsm:DeleteHsm")
        self.assertIn("Stop: The migration needs a quota of 5 HSMs in Region eu-west-1, but your quota is 2", output)
        self.assertIn("has changed (key material)", output)
        self.assertIn("--policy-source-arn arn:aws:iam::444455556666:role/Mover ", self.estate.read("called").decode())
        self.disguise()
        # Copy the twin's key attributes into the plan, so that the twin passes as the real cluster.
        for key in self.plan["keys"]:
            key["attributes"] = self.before[key["key-reference"]]["attributes"]
        (self.book / "plan.json").write_text(json.dumps(self.plan))
        result = self.start("--real", "--subnet-ids", ",".join(self.plan["destination"]["rehearsal-subnet-ids"]))
        self.assertEqual(result.status, 0, str(result))
        self.assertMigrated()
        self.assertNotIn("--endpoint-url", self.estate.read("called").decode())
        self.assertTrue((self.book / "result-real.csv").exists())
        self.disguise("777788889999")
        refused = self.start("--real", "--approve", re.search(r"pass --approve (\w+)", result.stdout)[1])
        self.assertEqual(refused.status, 1, str(refused))
        self.assertRegex(refused.stdout, r"\+ Account +777788889999")

    def test_shell_code_in_a_plan_is_rejected_and_not_executed(self):
        self.plan_to_other()
        plan = self.book / "plan.json"
        plan.write_text(plan.read_text().replace('"user0"', '"a[$(touch pwned)]"'))
        self.assertIn("invalid name", self.migrate(status=1).stderr)
        self.assertFalse(os.path.exists(self.estate.path("pwned")))


class DryRunTest(SmallEstate):
    def everything(self):
        return ([self.aws("cloudhsmv2", f"describe-{what}") for what in ("clusters", "backups")],
                self.aws("kms", "list-keys"),
                self.keys(SOURCE), self.estate.ask("user", "list", "--cluster-id", self.other), self.estate.config(),
                self.runbook_files())

    @lab.exhaustive
    def test_dry_run_prints_commands_and_changes_nothing(self):
        for destination, commands in (
                (["--destination-cluster-id", self.other], ["user create", "key unwrap rsa-aes", "--payload-approval"]),
                (["--to", "cluster", "--mode", "NON_FIPS"],
                 ["initialize-cluster", "cluster activate", "key unwrap aes-zero-pad"]),
                (["--to", "cluster", "--region", "us-west-2"], ["delete-hsm", "copy-backup-to-region", "add-cluster"]),
                (["--to", "kms"], ["kms create-key", "import-key-material", "--name trusted"])):
            self.make_plan(*destination)
            before = self.everything()
            output = self.migrate("--dry-run").stdout
            self.assertEqual(self.everything(), before)
            self.assertNotIn(PASSWORD[:-1], output)
            self.assertNotIn("--repair", output)
            for command in commands:
                self.assertIn(command, output)


class DryRunWithQuorumTest(RunbookTest):
    @lab.exhaustive
    def test_dry_run_assumes_that_planned_signing_keys_are_registered(self):
        inventory = Inventory(random.Random(10), users=2)
        inventory.add("root", sharees=["user1"], quorum=2, trusted=True, wrap=True, modifiable=False)
        self.make_estate(inventory)
        self.make_plan("--destination-cluster-id", self.add_cluster())
        self.assertRegex(self.migrate("--dry-run").stdout, "--name modifiable --value false --approval ")


class AwsCliTest(SmallEstate):
    """Runs the migration with Debian's AWS CLI, which predates hsm2m.medium, instead of localhsm's substitute."""

    def migrate_with_aws_cli(self):
        path = self.estate.environment()["PATH"].replace(f"{lab.TOOLS}:", "")
        self.migrate(env={"PATH": path})
        self.assertMigrated()
        # Ignore the calls of the collect script, which gets its endpoint from 'localhsm run'. Only that script puts
        # --region after --output.
        own = [call for call in self.calls if "--output json --region" not in call]
        self.assertEqual([call for call in own if call.startswith("aws") and "--endpoint-url" not in call], [])

    @lab.exhaustive
    def test_clone(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.migrate_with_aws_cli()

    @lab.exhaustive
    def test_kms(self):
        self.make_plan("--to", "kms", "--filter", "attr.label=mac")
        self.migrate_with_aws_cli()


if __name__ == "__main__":
    lab.main()
