"""Tests that a script can loop over all Regions, and that no client gets one of AWS's hosts."""

import json
import os
import sys
import unittest

from endpoint_case import EndpointTest
from lab import PASSWORD

LISTS = """import boto3, json
session = boto3.Session()
found = {name: session.get_available_regions(name) for name in ("cloudhsm", "cloudhsmv2", "ec2", "kms", "sts")}
found["government"] = session.get_available_regions("kms", "aws-us-gov")
found["partitions"] = [session.get_partition_for_region(name) for name in ("eu-west-1", "us-gov-west-1", "cn-north-1")]
print(json.dumps(found))
"""
# The arguments are a service, its operation that lists resources, the reply's field, and the Regions to skip.
AUDIT = """import boto3, sys
service, operation, field, *skipped = sys.argv[1:]
session = boto3.Session()
regions = [region for region in session.get_available_regions(service) if region not in skipped]
found = [getattr(session.client(service, region_name=region), operation)()[field] for region in regions]
print(len(regions), sum(map(len, found)))
"""
# This script sends no request. Without the variables, a client of any version has only the endpoint table.
ADDRESSES = """import boto3, itertools, os
from botocore.config import Config
from botocore.exceptions import BotoCoreError
for name in [name for name in os.environ if name.startswith("AWS_ENDPOINT_URL")]:
    del os.environ[name]
session = boto3.Session()
regions = ("us-east-1", "us-gov-west-1", "cn-north-1", "eusc-de-east-1", "us-iso-east-1", "us-isob-east-9",
           "eu-isoe-west-1", "us-isof-east-1", "xx-new-1", "aws-global")
services = "kms", "cloudhsm", "sts", "ec2", "iam"
for service, region, fips, dual in itertools.product(services, regions, (False, True), (False, True)):
    try:
        config = Config(use_fips_endpoint=fips, use_dualstack_endpoint=dual)
        print(service, session.client(service, region_name=region, config=config).meta.endpoint_url)
    except BotoCoreError:
        pass
"""
PRINT_ENV = 'export TMPDIR=$PWD AWS_ENDPOINT_URL=http://127.0.0.1:5000; eval "$(localhsm serve --print-env)"; '
DESCRIBE = "/usr/bin/aws ec2 describe-regions"

needs_aws_cli = unittest.skipUnless(os.path.exists("/usr/bin/aws"), "it needs Debian's AWS CLI")


class RegionLoopTest(EndpointTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate.lab_command("up", "--admin-password", PASSWORD, "--region", "us-east-1")

    def python(self, source, *words):
        return " ".join([sys.executable, self.estate.write("script.py", source), *words])

    def launch(self, script, *options, tool="run", status=0, region="us-east-1"):
        done = self.estate.run("localhsm", tool, "--network", *options, "--", "sh", "-ec", script,
                               env={"AWS_REGION": region}, timeout=280)
        self.assertEqual(status, done.status, done)
        return done

    def test_boto3_lists_the_regions_of_each_service(self):
        for done in self.launch(self.python(LISTS)), self.estate.shell(PRINT_ENV + self.python(LISTS)):
            found = json.loads(done.stdout)
            self.assertEqual(34, len(found["kms"]))
            self.assertEqual([found["kms"]] * 3, [found["cloudhsmv2"], found["ec2"], found["sts"]])
            self.assertIn("eu-west-1", found["cloudhsm"])
            self.assertLess(set(found["cloudhsm"]), set(found["kms"]) - {"sa-east-1"})
            self.assertEqual(["us-gov-east-1", "us-gov-west-1"], found["government"])
            self.assertEqual(["aws", "aws-us-gov", "aws-cn"], found["partitions"])

    def test_loop_finds_the_cluster_under_run_and_under_the_drill(self):
        audit = self.python(AUDIT, "cloudhsmv2 describe_clusters Clusters")
        self.assertEqual("34 1\n", self.launch(audit).stdout)
        trial, = self.launch(audit, "--only", "DescribeClusters:34:throttled", tool="drill").data["trials"]
        self.assertEqual(("recovered", "34 1\n"), (trial["verdict"], trial["runs"][1]["output"]))

    def test_audit_of_all_other_regions_passes(self):
        for words in "cloudhsmv2 describe_clusters Clusters", "cloudhsm list_hsms HsmList":
            self.assertEqual("", self.launch(self.python(AUDIT, words, "us-east-1")).stderr)

    def test_search_in_a_few_other_regions_still_fails(self):
        script = """for each in us-east-2 us-west-1 us-west-2 ca-central-1 eu-central-1 eu-west-1; do
            localhsm cloudhsmv2 describe-clusters --region $each; done"""
        self.assertIn("looked for resources only in", self.launch(script, status=1).stderr)

    def test_no_client_gets_one_of_the_hosts_of_aws(self):
        show = self.python(ADDRESSES)
        url, *lines = self.launch(f"echo $AWS_ENDPOINT_URL; {show}").stdout.splitlines()
        self.assertGreaterEqual(len(lines), 50)
        self.assertEqual({url}, {line.split()[1] for line in lines})
        ours, other = "http://127.0.0.1:4577", "http://127.0.0.1:5000"
        self.assertEqual({f"kms {ours}", f"cloudhsm {ours}", f"sts {other}", f"ec2 {other}", f"iam {other}"},
                         set(self.estate.shell(PRINT_ENV + show).stdout.splitlines()))

    def test_describe_regions_lists_the_callers_partition_and_accepts_only_the_filter_for_enabled_regions(self):
        ec2 = self.client("ec2")
        regions = ec2.describe_regions()["Regions"]
        self.assertEqual(34, len(regions))
        self.assertNotIn("amazonaws", str(regions))
        enabled = {"Name": "opt-in-status", "Values": ["opted-in", "opt-in-not-required"]}
        for parameters in {"AllRegions": True}, {"Filters": [enabled]}:
            self.assertEqual(regions, ec2.describe_regions(**parameters)["Regions"])
        named = {"Name": "region-name", "Values": ["eu-*"]}
        for parameters in ({"RegionNames": ["eu-west-1"]}, {"Filters": [named]}, {"Filters": [enabled, named]},
                           {"Filters": [{**enabled, "Values": ["not-opted-in"]}]}):
            self.refused("InvalidAction", "does not simulate ec2:DescribeRegions.", ec2.describe_regions, **parameters)
        in_china = self.client("ec2", "cn-north-1").describe_regions()["Regions"]
        self.assertEqual(["cn-north-1", "cn-northwest-1"], [each["RegionName"] for each in in_china])

    @needs_aws_cli
    def test_shell_loop_gets_the_regions_or_fails_the_run(self):
        loop = "for region in $({}); do echo $region; done"
        self.assertIn("eu-west-1", self.launch(loop.format(f"{DESCRIBE} --output text | cut -f4")).stdout.split())
        done = self.launch(loop.format(f"{DESCRIBE} --filters Name=region-name,Values=eu-*"), status=1)
        self.assertIn("probably has a mistake", done.stderr)

    def test_other_unsimulated_call_with_a_fallback_passes(self):
        script = self.python("import boto3; boto3.client('ec2').describe_vpcs()")
        self.assertEqual("", self.launch(f"{script} 2>/dev/null || true").stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
