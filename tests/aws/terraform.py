#!/usr/bin/python3
"""Terraform applies terraform.tf to the endpoint, changes it, and destroys it. Its fixed waits take minutes.

Debian has no Terraform. The test runs if terraform is on the PATH, and LOCALHSM_TEST_TERRAFORM_PLUGINS names a
directory with the AWS provider, as `terraform providers mirror` writes it.
"""

import base64
import json
import os
import re
import shutil
import socket
import sys
import unittest

from endpoint_case import TESTS, EndpointTest

TERRAFORM = shutil.which("terraform")
PLUGINS = os.environ.get("LOCALHSM_TEST_TERRAFORM_PLUGINS")
SKIPPED = 77


class TerraformTest(EndpointTest):
    def terraform(self, *words, stage="test"):
        env = {"HOME": self.estate.work, "CHECKPOINT_DISABLE": "1", "AWS_EC2_METADATA_DISABLED": "true",
               "TF_VAR_stage": stage}
        return self.estate.run(TERRAFORM, words[0], "-no-color", *words[1:], env=env, timeout=600, check=True).stdout

    def apply(self, stage, summary):
        self.assertIn(summary, self.terraform("apply", "-auto-approve", stage=stage))
        self.assertIn("No changes.", self.terraform("plan", stage=stage))
        return json.loads(self.terraform("output", "-json", "made"))

    def test_apply_change_and_destroy(self):
        settings = self.estate.lab_command("serve", "--print-env", "--port", str(self.port)).stdout
        self.estate.write("provider.tf", re.sub(r"(?m)^# ", "", settings.split("# Terraform:\n")[1]))
        shutil.copy(os.path.join(TESTS, "aws", "terraform.tf"), self.estate.work)
        self.terraform("init", "-plugin-dir", PLUGINS)

        made = self.apply("test", "8 added, 0 changed, 0 destroyed")
        opened = self.kms.decrypt(CiphertextBlob=base64.b64decode(made["ciphertext"]))
        self.assertEqual(b"a secret", opened["Plaintext"])
        self.assertIn("BEGIN PUBLIC KEY", made["public_key"])
        self.assertIn("BEGIN CERTIFICATE REQUEST", made["request"])

        self.assertEqual(made, self.apply("production", "0 added, 4 changed, 0 destroyed"))
        self.assertEqual(made["imported"], self.kms.describe_key(KeyId="alias/data")["KeyMetadata"]["KeyId"])
        self.assertEqual([{"TagKey": "production", "TagValue": "yes"}],
                         self.kms.list_resource_tags(KeyId=made["data"])["Tags"])

        self.assertIn("8 destroyed", self.terraform("destroy", "-auto-approve", stage="production"))
        self.assertEqual(["PendingDeletion"] * 3, [self.state(key["KeyId"]) for key in self.kms.list_keys()["Keys"]])
        self.assertEqual([], self.client("cloudhsmv2").describe_clusters()["Clusters"])


if __name__ == "__main__":
    if not PLUGINS or not TERRAFORM:
        print("It needs Terraform and its AWS provider: see tests/aws/terraform.py.")
        sys.exit(SKIPPED)
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        print("Terraform runs only in a network namespace without other devices than loopback: see alone.sh.")
        sys.exit(SKIPPED)
    unittest.main(verbosity=2)
