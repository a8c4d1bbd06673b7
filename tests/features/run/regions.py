#!/usr/bin/env python3
"""Tests what 'localhsm run' and the drill say about a command that looks only in the wrong Region."""

import re

import lab
import unavailable
from lab import PASSWORD, LabTest

DESCRIBE = "localhsm cloudhsmv2 describe-clusters"
NOTE = r"looked for resources only in eu-west-1, .* resources are in us-east-1\. .* AWS_REGION .* to us-east-1"
LIST_KEYS = """curl -fsS -d {} -H 'X-Amz-Target: TrentService.ListKeys' "$AWS_ENDPOINT_URL" \\
    -H 'Authorization: AWS4-HMAC-SHA256 Credential=a/20260101/eu-west-1/kms/aws4_request'"""
RANDOM = "localhsm kms generate-random --number-of-bytes 16"
CREATE = "localhsm cloudhsmv2 create-cluster --hsm-type hsm2m.medium --subnet-ids subnet-0123abcd"
UP = f"localhsm up --name abroad --admin-password {PASSWORD}"


class RegionsTest(LabTest):
    """The estate's only cluster is in us-east-1, and the user's Region is eu-west-1."""

    def setUp(self):
        unavailable.need_endpoint()
        self.estate = self.lab.estate("hsm2m")

    def start(self, tool, script, *options, status=0, region="eu-west-1"):
        done = self.estate.run("localhsm", tool, "--network", *options, "--", "sh", "-ec", script,
                               env={"AWS_REGION": region})
        self.assertEqual(status, done.status, str(done))
        return done

    def summary(self, script, **more):
        return self.start("run", "exec >/dev/null 2>&1\n" + script, "--fail-on", "warning", **more).stderr

    def test_both_regions_are_named_after_a_success_or_a_failure(self):
        self.estate.lab_command("set", "logs", "changes")
        self.assertRegex(self.summary(DESCRIBE, status=1), NOTE)
        self.assertRegex(self.summary("localhsm kms describe-key --key-id alias/app", status=254), NOTE)

    def test_the_run_fails_by_default_and_its_advice_works(self):
        self.assertRegex(self.start("run", DESCRIBE, status=1).stderr, NOTE + ".*\n.*add '--fail-on never'")
        said = self.start("run", DESCRIBE, "--fail-on", "never").stderr
        self.assertRegex(said, NOTE)
        self.assertNotIn("--fail-on", said)

    def test_requests_decide_instead_of_the_environment(self):
        self.assertRegex(self.summary(f"{DESCRIBE} --region eu-west-1", region="us-east-1", status=1), NOTE)
        self.assertEqual("", self.summary(f"{DESCRIBE} --region us-east-1"))
        self.assertEqual("", self.summary("cloudhsm-cli user list"))

    def test_requests_to_the_endpoint_count(self):
        unavailable.need_package("curl")
        self.assertRegex(self.summary(LIST_KEYS, region="us-east-1", status=1), NOTE)

    def test_scan_is_quiet(self):
        self.assertEqual("", self.summary(f"{DESCRIBE}; {DESCRIBE} --region us-east-1; {DESCRIBE} --region sa-east-1"))

    def test_empty_estate_is_quiet(self):
        self.assertEqual("", self.start("run", DESCRIBE, "--fresh").stderr)

    def test_creating_and_using_the_first_resource_is_quiet(self):
        for region, command in (("eu-west-1", "localhsm kms create-key"), ("eu-west-2", UP),
                                ("us-west-2", "localhsm cloudhsm create-hapg --label group")):
            self.assertEqual("", self.summary(f"{DESCRIBE}; {command}", region=region))
            self.assertEqual("", self.summary(DESCRIBE, region=region))

    def test_requests_that_look_for_nothing_are_ignored(self):
        self.assertEqual("", self.summary(f"{RANDOM}; localhsm cloudhsm list-available-zones"))
        self.assertRegex(self.summary(f"{RANDOM}; {RANDOM} --region us-east-1; {DESCRIBE}", status=1), NOTE)
        self.assertRegex(self.summary(f"{RANDOM} --custom-key-store-id cks-1234567890abcdef0", status=254), NOTE)

    def test_rejected_creation_does_not_blame_the_region(self):
        restore = f"{CREATE} --mode FIPS --source-backup-id backup-aaaaaaaaaaa"
        for script in f"{DESCRIBE}; {CREATE}", "localhsm kms create-key --key-spec RSA_2048", restore:
            self.assertNotIn("us-east-1", self.summary(script, status=254))
        self.assertRegex(self.summary(f"localhsm cloudhsmv2 describe-backups; {restore}", status=254), NOTE)

    def test_advice_moves_the_temporary_cluster_to_the_region_of_the_script(self):
        run = f"localhsm run --network --crypto-user ci:{PASSWORD} -- {DESCRIBE} --region sa-east-1"
        advice = r"set AWS_REGION to (\S+) before you start 'localhsm run'"
        region = re.search(advice, self.estate.shell(run, check=False).stderr)[1]
        done = self.estate.shell(run, env={"AWS_REGION": region})
        self.assertEqual((1, ""), (len(done.answer["Clusters"]), done.stderr))

    def test_deleting_the_last_resource_is_quiet(self):
        arn = self.estate.lab_command("cloudhsm", "create-hapg", "--label", "group",
                                      "--region", "eu-west-1").answer["HapgArn"]
        self.assertEqual("", self.summary(f"localhsm cloudhsm delete-hapg --hapg-arn {arn}; {DESCRIBE}"))
        self.assertRegex(self.summary(DESCRIBE, status=1), NOTE)

    def test_drill_fails_only_in_the_wrong_region(self):
        result = self.start("drill", DESCRIBE, status=1).data
        self.assertFalse(result["passed"])
        self.assertRegex(result["summary"], NOTE)
        self.assertTrue(self.start("drill", DESCRIBE, region="us-east-1").data["passed"])
        self.assertTrue(self.start("drill", RANDOM).data["passed"])

    def test_drill_only_warns_if_the_command_used_an_hsm(self):
        done = self.start("drill", f"{DESCRIBE}; cloudhsm-cli user list")
        self.assertTrue(done.data["passed"])
        self.assertRegex(done.stderr, NOTE)


if __name__ == "__main__":
    lab.main()
