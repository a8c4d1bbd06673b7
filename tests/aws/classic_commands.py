#!/usr/bin/python3
"""Tests that 'localhsm cloudhsm' commands produce the same output as the AWS CLI."""

import shlex
import unittest

from compare import API_CALL, CREDENTIALS, Judge, lab
from recipes import with_classic_arns

SAME = [
    "list-available-zones --output text",
    "list-available-zones --generate-cli-skeleton",
    "list-hsms --output table",
    "list-hsms --max-items 1",
    "list-hsms --max-items 1 --output text",
    "list-hsms --max-items 1 --starting-token eyJOZXh0VG9rZW4iOiBudWxsLCAiYm90b190cnVuY2F0ZV9hbW91bnQiOiAxfQ==",
    """list-hsms --max-items 1 --cli-input-json '{"Unknown": 1}'""",
    "list-hapgs --next-token abc",
    "list-luna-clients --region eu-west-1",
    "describe-hsm --hsm-arn <HSM_ARN>",
    "describe-hsm --hsm-serial-number 150002 --output yaml",
    "describe-hapg --hapg-arn <HAPG_ARN>",
    "describe-luna-client --client-arn <CLIENT_ARN>",
    "get-config --client-arn <CLIENT_ARN> --client-version 5.1 --hapg-list <HAPG_ARN> <OTHER_HAPG_ARN>",
    "modify-hapg --hapg-arn <HAPG_ARN> --partition-serial-list 150001001 150002001",
    "modify-luna-client --client-arn <CLIENT_ARN> --certificate file://app.pem",
    "create-luna-client --certificate short",
    "create-hsm --generate-cli-skeleton",
    "create-hapg --label 'a b'",
    "delete-hsm --hsm-arn <HSM_ARN>",
    "add-tags-to-resource --resource-arn <HSM_ARN> --tag-list Key=a,Value=1 Key=b,Value=2",
    "add-tags-to-resource --resource-arn <HSM_ARN> --tag-list Key=a",
    "list-tags-for-resource --resource-arn <HSM_ARN>",
]


class CommandsTest(lab.LabTest):
    maxDiff = None

    def test_same_as_aws_cli(self):
        estate = self.lab.estate("classic")
        judge = Judge(API_CALL, estate.home)
        env = {**CREDENTIALS, "AWS_PAGER": "", "HOME": estate.work, "AWS_DEFAULT_REGION": "us-east-1"}
        for line in with_classic_arns(estate, "\n".join(SAME)).split("\n"):
            with self.subTest(line):
                words = ["cloudhsm", *shlex.split(line)]
                ours = estate.run("localhsm", *words, env=env)
                status, stdout, stderr = judge.run(words, env, estate.work)
                self.assertEqual((status, stdout), (ours.status, ours.stdout), ours.stderr)
                self.assertIn(stderr.strip(), ours.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")
