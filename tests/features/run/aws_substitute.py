#!/usr/bin/env python3
"""Tests the 'aws' command that 'localhsm run' and 'localhsm drill' supply if the AWS CLI isn't installed."""

import os
import shutil

import lab
from lab import PASSWORD, LabTest

NOTICE = "supplied a substitute 'aws' command"


class SubstituteTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("keys")
        # This directory has every program on PATH except aws.
        self.tools = os.path.join(self.lab.dir, "tools")
        if not os.path.isdir(self.tools):
            os.mkdir(self.tools)
            programs = {entry.name: entry.path for directory in reversed(os.get_exec_path())
                        if os.path.isdir(directory) for entry in os.scandir(directory)}
            for name in programs.keys() - {"aws"}:
                os.symlink(programs[name], os.path.join(self.tools, name))

    def localhsm(self, *words, **more):
        return self.estate.run("localhsm", *words, env={"PATH": self.tools}, **more)

    def script(self, text, *options):
        return self.localhsm("run", "--network", *options, "--", "sh", "-ec", text, check=True)

    def test_global_options_can_be_anywhere(self):
        done = self.script("""aws --region eu-west-1 kms create-key --query KeyMetadata.Arn --output text
            aws --no-cli-pager --deb --output=text --query 'length(Keys)' kms --region eu-west-1 list-keys
            aws kms list-keys --query 'length(Keys)' --endpoint-url "$AWS_ENDPOINT_URL"
            aws --query kms cloudhsm list-hsms
            aws kms --version""")
        self.assertRegex(done.stdout, r"\Aarn:aws:kms:eu-west-1:.*\n1\n0\nnull\naws-cli/2 .*localhsm \d.*\n\Z")

    def test_failures_have_the_statuses_of_the_aws_cli(self):
        for words, status, text in (("kms describe-key --key-id alias/none", 254, "(NotFoundException)"),
                                    ("--bogus=1 kms list-keys", 252, "Unknown options: --bogus"),
                                    ("kms list-keys --cli-auto-prompt", 255, "is not simulated"),
                                    ("--profile kms sts get-caller-identity", 252, "'sts' is not supported"),
                                    ("status", 252, "install the AWS CLI"),
                                    ("--region eu-west-1", 252, "required: command")):
            with self.subTest(words):
                done = self.localhsm("run", "--network", "aws", *words.split())
                self.assertEqual((done.status, done.stdout), (status, ""))
                self.assertIn(text, done.stderr)

    def test_notice_appears_once_and_only_after_a_call(self):
        self.assertEqual(self.script("command -v aws").stderr, "")
        done = self.script("aws kms list-keys 2>&1; localhsm run --network true; aws kms list-keys 2>&1", "--fresh")
        self.assertEqual((done.stdout.count(NOTICE), done.stderr.count(NOTICE)), (0, 1))

    def test_substitute_works_in_a_nested_run_and_without_path(self):
        done = self.script("""localhsm run --network --fresh -- aws cloudhsmv2 describe-clusters --query Clusters
            env PATH=/nowhere "$(command -v aws)" kms list-keys --query Keys""")
        self.assertEqual(done.stdout, "[]\n[]\n")

    def test_an_aws_cli_that_the_command_installs_is_not_hidden(self):
        os.mkdir(self.estate.path("later"))
        os.symlink(shutil.which("echo"), self.estate.path("later", "aws"))
        done = self.script("PATH=$PATH:$PWD/later; aws s3 ls")
        self.assertRegex(done.stdout + done.stderr, r"\A--endpoint-url http://127.0.0.1:\d+ s3 ls\n\Z")

    def test_drill_injects_faults_and_prints_one_notice(self):
        done = self.localhsm("drill", "--only", "CreateKey:1:throttled", "--", "sh", "-c", "aws kms create-key")
        trial, = done.data["trials"]
        self.assertIn("ThrottlingException", str(trial))
        self.assertEqual((done.stdout.count(NOTICE), done.stderr.count(NOTICE)), (0, 1))

    def test_rehearsal(self):
        self.localhsm("run", "--network", "--crypto-user", f"alice:{PASSWORD}", "--", "sh", "-ec", """
            cloudhsm-cli key generate-symmetric aes --label orders --key-length-bytes 32
            printf '%s\\n' "admin admin:$LOCALHSM_ADMIN_PASSWORD" "crypto-user $CLOUDHSM_PIN" >people
            localhsm plan --to kms --runbook move
            bash move/migrate.sh --rehearsal --credentials people
            test "$(aws kms list-keys --query 'length(Keys)')" = 1""", check=True)


if __name__ == "__main__":
    lab.main()
