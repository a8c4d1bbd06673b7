#!/usr/bin/python3
"""Tests 'localhsm serve' with OpenTofu or Terraform.

Each terraform*.tf file is applied, checked for an empty plan, and destroyed. The test is optional, because the AWS
provider's fixed delays take minutes and Debian packages neither program. It runs only if tofu or terraform is on the
PATH and LOCALHSM_TEST_TERRAFORM_PLUGINS names a directory that contains the AWS provider, as written by `terraform
providers mirror`. Two of the configurations also need moto_server.
"""

import base64
import glob
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import time
import unittest

from endpoint_case import TESTS, EndpointTest, raise_loopback

TERRAFORM = shutil.which("tofu") or shutil.which("terraform")
MOTO = shutil.which("moto_server")
MOTO_PORT = 5000  # A fixed port is safe because the test has its own network namespace.
PLUGINS = os.environ.get("LOCALHSM_TEST_TERRAFORM_PLUGINS")
SKIPPED = 77


class TerraformCase(EndpointTest):
    def terraform(self, command, *words, **inputs):
        env = {"HOME": self.estate.work, "CHECKPOINT_DISABLE": "1", "AWS_EC2_METADATA_DISABLED": "true",
               **self.variables, **{f"TF_VAR_{name}": value for name, value in inputs.items()}}
        return self.estate.run(TERRAFORM, command, "-no-color", *words, env=env, timeout=600, check=True).stdout

    def init(self, configuration):
        settings = self.estate.lab_command("serve", "--print-env", "--port", str(self.port)).stdout
        source, = glob.glob("*/hashicorp/aws", root_dir=PLUGINS)
        self.estate.write("provider.tf", re.sub(r"(?m)^# ", "", settings.split("# Terraform:\n")[1]) +
                          f'terraform {{\n  required_providers {{\n    aws = {{ source = "{source}" }}\n  }}\n}}\n')
        shutil.copy(os.path.join(TESTS, "aws", configuration), self.estate.work)
        self.terraform("init", "-plugin-dir", PLUGINS)

    def apply(self, summary, **inputs):
        self.assertIn(summary, self.terraform("apply", "-auto-approve", **inputs))
        self.assertIn("No changes.", self.terraform("plan", **inputs))
        return json.loads(self.terraform("output", "-json", "made"))

    def destroy(self, count, **inputs):
        self.assertIn(f"Resources: {count} destroyed", self.terraform("destroy", "-auto-approve", **inputs))

    def clusters(self):
        return [cluster["ClusterId"] for cluster in self.client("cloudhsmv2").describe_clusters()["Clusters"]]


class KeysTest(TerraformCase):
    def test_apply_change_and_destroy(self):
        self.init("terraform.tf")
        made = self.apply("8 added, 0 changed, 0 destroyed", stage="test")
        opened = self.kms.decrypt(CiphertextBlob=base64.b64decode(made["ciphertext"]))
        self.assertEqual(b"a secret", opened["Plaintext"])
        self.assertIn("BEGIN PUBLIC KEY", made["public_key"])
        self.assertIn("BEGIN CERTIFICATE REQUEST", made["request"])

        self.assertEqual(made, self.apply("0 added, 4 changed, 0 destroyed", stage="production"))
        self.assertEqual(made["imported"], self.kms.describe_key(KeyId="alias/data")["KeyMetadata"]["KeyId"])
        self.assertEqual([{"TagKey": "production", "TagValue": "yes"}],
                         self.kms.list_resource_tags(KeyId=made["data"])["Tags"])

        self.destroy(8, stage="production")
        self.assertEqual(["PendingDeletion"] * 3, [self.state(key["KeyId"]) for key in self.kms.list_keys()["Keys"]])
        self.assertEqual([], self.clusters())


class BackupTest(TerraformCase):
    recipe = "hsm2m"

    def test_a_cluster_from_a_backup(self):
        self.init("terraform-backup.tf")
        before, backup = self.clusters(), self.client("cloudhsmv2").describe_backups()["Backups"][0]["BackupId"]
        made = self.apply("2 added", backup=backup)
        self.assertEqual("ACTIVE", made["state"])
        self.assertCountEqual([*before, made["cluster"]], self.clusters())
        self.destroy(2, backup=backup)
        self.assertEqual(before, self.clusters())


@unittest.skipUnless(MOTO, "it needs moto_server")
class MotoCase(TerraformCase):
    variables = {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{MOTO_PORT}"}

    @classmethod
    def setUpClass(cls):
        raise_loopback()
        moto = subprocess.Popen([MOTO, "--port", str(MOTO_PORT)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                env={**os.environ, "MOTO_ACCOUNT_ID": "111122223333"})
        cls.addClassCleanup(moto.wait)
        cls.addClassCleanup(moto.terminate)
        while not cls.is_listening():
            if moto.poll() is not None:
                raise AssertionError("moto_server has exited")
            time.sleep(0.2)
        super().setUpClass()
        cls.estate.lab_command("set", "strict", "on")

    @staticmethod
    def is_listening():
        with socket.socket() as end:
            return end.connect_ex(("127.0.0.1", MOTO_PORT)) == 0


class NetworkTest(MotoCase):
    def test_cluster_and_hsm_use_subnets_from_moto(self):
        self.init("terraform-network.tf")
        made = self.apply("5 added")
        self.assertEqual(made["in_moto"], made["in_localhsm"])
        self.destroy(5)
        self.assertEqual([], self.clusters())


class CallerTest(MotoCase):
    def test_a_policy_that_names_only_the_caller(self):
        self.init("terraform-caller.tf")
        moto, role = "arn:aws:sts::111122223333:user/moto", "arn:aws:iam::111122223333:role/deploy"
        for caller, inputs in (moto, {}), (role, {"role": role}):
            self.estate.lab_command("set", "caller", "--arn", caller)
            self.assertEqual(caller, self.apply("1 added", **inputs))
            self.destroy(1, **inputs)


if __name__ == "__main__":
    if not PLUGINS or not TERRAFORM:
        print("It needs OpenTofu or Terraform, and the AWS provider: see tests/aws/terraform.py.")
        sys.exit(SKIPPED)
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        print("Terraform runs only in a network namespace without other devices than loopback: see alone.sh.")
        sys.exit(SKIPPED)
    unittest.main(verbosity=2)
