#!/usr/bin/python3
"""Tests that HTTP API calls are recorded in the journal like the equivalent localhsm commands."""

import contextlib
import shlex
import signal
import unittest

from endpoint_case import EndpointTest

from botocore.exceptions import ClientError
from guess_list import GUESSES


class JournalTest(EndpointTest):
    recipe = "hsm1"

    def setUp(self):
        """Makes one call before turning the journal on, so that the running server has to notice the change."""
        self.estate.lab_command("set", "journal", "off")
        self.kms.list_keys()
        self.estate.lab_command("set", "journal", "on")
        self.clusters, self.cluster_id = self.client("cloudhsmv2"), self.estate.clusters["source"]

    def commands(self):
        return self.estate.lab_command("report").data["commands"][1:]

    def test_entries_stay_in_order_and_survive_a_killed_server(self):
        key = self.kms.create_key(Description="it's mine")["KeyMetadata"]["KeyId"]
        self.estate.ask("user", "list")
        hsm = self.clusters.create_hsm(ClusterId=self.cluster_id, AvailabilityZone="us-east-1a")["Hsm"]["HsmId"]
        self.stop(signal.SIGKILL)
        self.start(self.port)
        commands = self.commands()
        self.assertEqual([(each["program"], shlex.split(each["line"])[:4], each["seconds"]) for each in commands], [
            ("endpoint", ["kms", "create-key", "--description", "it's mine"], 1),
            ("cloudhsm-cli", ["user", "list"], 1),
            ("endpoint", ["cloudhsmv2", "create-hsm", "--cluster-id", self.cluster_id], 313)])
        self.assertEqual([[(change["what"], change["name"]) for change in each["changes"]] for each in commands],
                         [[("CreateKey", key)], [], [("CreateHsm", hsm)]])

    def test_replaying_a_recorded_command_creates_the_same_entry(self):
        key = self.kms.create_key()["KeyMetadata"]["KeyId"]
        classic, tags = self.client("cloudhsm"), [{"Key": "a", "Value": "b"}]
        for call in (lambda: self.clusters.delete_cluster(ClusterId=self.cluster_id),
                     lambda: self.clusters.tag_resource(ResourceId=self.cluster_id, TagList=tags),
                     lambda: self.kms.disable_key(KeyId=key),
                     lambda: self.kms.describe_key(KeyId="alias/none"),
                     lambda: classic.delete_hapg(HapgArn="arn:aws:cloudhsm:us-east-1:111122223333:hapg-00000000")):
            with contextlib.suppress(ClientError):
                call()
            self.estate.run("localhsm", *shlex.split(self.commands()[-1]["line"]))
            served, typed = ({**each, "program": "", "time": ""} for each in self.commands()[-2:])
            self.assertEqual(served, typed)
        self.assertEqual(served["guesses"], [GUESSES["CLASSIC_REFUSALS"].text])
        self.kms.list_keys()
        self.assertEqual(self.commands()[-1]["guesses"], [])

    def test_classic_create_hsm_records_its_duration(self):
        arn = self.client("cloudhsm").create_hsm(
            SubnetId="subnet-0000001c", SshKey="ssh-rsa AAAA", IamRoleArn="arn:aws:iam::111122223333:role/hsm",
            SubscriptionType="PRODUCTION")["HsmArn"]
        command, = self.commands()
        self.assertEqual((command["changes"], command["seconds"]), ([{"what": "CreateHsm", "name": arn}], 900))

    def test_unknown_operation_and_region(self):
        self.assertRaises(ClientError, self.call, "Teleport")
        self.assertRaises(ClientError, self.client("kms", "xx-north-9").list_keys)
        self.assertEqual([(each["line"], each["status"]) for each in self.commands()],
                         [("kms ...", 254), ("kms list-keys --region xx-north-9", 255)])

    def test_no_plaintext_is_recorded(self):
        key = self.kms.create_key()["KeyMetadata"]["KeyId"]
        blob = self.kms.encrypt(KeyId=key, Plaintext=b"payroll")["CiphertextBlob"]
        self.kms.decrypt(CiphertextBlob=blob)
        self.kms.generate_random(NumberOfBytes=8)
        self.assertEqual([(each["line"].removesuffix(" --region us-east-1"), each["answer"])
                          for each in self.commands()[1:]],
                         [(f"kms encrypt --key-id {key}", ""), ("kms decrypt", ""),
                          ("kms generate-random --number-of-bytes 8", "")])

    def test_nothing_is_recorded_while_the_journal_is_off(self):
        self.estate.lab_command("set", "journal", "off")
        self.kms.create_key()
        self.assertEqual(self.commands(), [])
        self.assertEqual(self.estate.sql("SELECT count(*) FROM journal_note"), [(0,)])


if __name__ == "__main__":
    unittest.main()
