#!/usr/bin/env python3
"""Tests that a new cluster takes over the client configuration of a deleted one, but never the user's own files."""

import json
import os
import pathlib

import lab
import lists
from lab import PASSWORD, LabTest

LIBRARIES = ("pkcs11", "jce", "dyn", "openssl-provider")


class RenewalTest(LabTest):
    """Each test starts with all clients configured for one cluster, and a snapshot of another estate."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = estate = lab.Estate(cls.lab, "used")
        estate.client = os.path.join(estate.home, "client")
        cls.etc = pathlib.Path(estate.client, "etc")
        estate.up("saved", "--hsm-type", "hsm1.medium")
        estate.shell('localhsm snapshot save saved && rm -r "$LOCALHSM_HOME"')
        estate.up("old", "--hsm-type", "hsm1.medium", "--hsms", "1")
        estate.lab_command("set", "lag", "none")
        for library in LIBRARIES:
            estate.run(f"configure-{library}", "--disable-key-availability-check", check=True)
        estate.shell("configure -a 10.0.1.4 && configure-dyn -a 10.0.1.4")
        estate.freeze()

    def setUp(self):
        self.estate.restore()
        self.old_ca = (self.etc / "customerCA.crt").read_text()

    def load(self, name):
        return json.loads((self.etc / name).read_text())

    def cluster_of(self, program):
        entry, = self.load(f"cloudhsm-{program}.cfg")["clusters"]
        return entry["cluster"]

    def assertRenewed(self):
        self.estate.ask("user", "list")
        cluster = self.cluster_of("cli")
        self.assertNotEqual(cluster["cluster_id"], self.estate.clusters["old"])
        self.assertEqual(cluster["hsm_ca_file"], str(self.etc / "customerCA.crt"))
        self.assertEqual((self.etc / "customerCA-previous.crt").read_text(), self.old_ca)
        for library in LIBRARIES:
            self.assertEqual(self.cluster_of(library), {**cluster, "options": {"disable_key_availability_check": True}})
        addresses = [server["hostname"] for server in cluster["servers"]]
        self.assertEqual([server["hostname"] for server in self.load("cloudhsm_mgmt_util.cfg")["servers"]], addresses)
        self.assertEqual(self.load("cloudhsm_client.cfg")["server"]["hostname"], addresses[0])

    def test_destroy_then_twin(self):
        lists.write(self.estate.path("lists"), {"clusters.json": lists.clusters(hsms=2)})
        self.estate.lab_command("destroy", "--yes")
        self.estate.run("localhsm", "twin", "lists", "--password", PASSWORD)
        self.assertRenewed()
        # A second twin of the same cluster has the same ID, but a different CA.
        self.old_ca = (self.etc / "customerCA.crt").read_text()
        self.estate.shell(f"localhsm twin lists --password '{PASSWORD}'; localhsm snapshot save twin",
                          env={"LOCALHSM_HOME": self.estate.path("other"), "LOCALHSM_CLIENT": None})
        self.estate.lab_command("snapshot", "load", "--replace", "twin")
        self.assertRenewed()

    def test_destroy_then_failed_up_then_load(self):
        self.estate.lab_command("destroy", "--yes")
        self.assertRefused(self.estate.run("localhsm", "up", "--source-backup-id", "backup-aaaaaaaaaaa"))
        self.estate.lab_command("snapshot", "load", "--replace", "saved")
        self.assertRenewed()

    def test_killed_destroy_then_apply(self):
        os.remove(self.estate.database())
        self.estate.write("estate.json", json.dumps({"clusters": [{"name": "new", "admin-password": PASSWORD}]}))
        self.estate.lab_command("apply", "estate.json")
        self.assertRenewed()

    def test_delete_cluster_then_up(self):
        where = ("--cluster-id", self.estate.clusters["old"])
        self.estate.lab_command("cloudhsmv2", "delete-hsm", *where, "--eni-ip", "10.0.1.4")
        self.estate.lab_command("cloudhsmv2", "delete-cluster", *where)
        self.estate.run("configure-cli", "remove-cluster", *where, check=True)
        self.estate.up("new")
        self.assertRenewed()

    def test_configuration_of_an_existing_cluster_is_kept(self):
        before = self.cluster_of("pkcs11")
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", before["cluster_id"], check=True)
        new = self.estate.up("new")["cluster-id"]
        self.assertEqual((self.cluster_of("pkcs11"), (self.etc / "customerCA.crt").read_text()), (before, self.old_ca))
        for cluster_id in (new, before["cluster_id"]):
            self.estate.run("configure-pkcs11", "--cluster-id", cluster_id, check=True)
            self.estate.ask("user", "list", env={"CLOUDHSM_CONFIG_FILENAME": str(self.etc / "cloudhsm-pkcs11.cfg")})

    def test_configure_cli_replaces_a_cluster_that_no_longer_exists(self):
        loaded = self.estate.lab_command("snapshot", "load", "--replace", "saved")
        self.assertIn("wasn't changed", loaded.stderr)
        self.estate.run("configure-cli", "--cluster-id", self.estate.clusters["saved"], check=True)
        self.estate.ask("user", "list")

    def test_load_suggests_commands_that_update_stale_addresses(self):
        where = ("--cluster-id", self.estate.clusters["old"])
        self.estate.lab_command("snapshot", "save", "before")
        self.estate.lab_command("cloudhsmv2", "create-hsm", *where, "--availability-zone", "us-east-1b")
        self.estate.lab_command("cloudhsmv2", "delete-hsm", *where, "--eni-ip", "10.0.1.4")
        self.estate.run("configure-cli", *where, "--disable-key-availability-check", check=True)
        self.estate.up("later", "--hsms", "1")
        warning = self.estate.lab_command("snapshot", "load", "--replace", "before").stderr
        self.assertNotEqual(self.estate.cli("user", "list", *where).status, 0)
        self.estate.shell(" && ".join(warning.partition("these commands:")[2].strip().splitlines()))
        self.estate.ask("user", "list")
        self.assertTrue(self.cluster_of("cli")["options"]["disable_key_availability_check"])
        self.assertEqual(self.estate.lab_command("snapshot", "load", "--replace", "before").stderr, "")

    def test_files_edited_by_the_user_are_not_overwritten(self):
        for edit in ("openssl req -x509 -newkey ed25519 -nodes -keyout ca.key -subj /CN=ours -out customerCA.crt",
                     "echo a note >>customerCA.crt", "mv customerCA.crt ours; ln -s ours customerCA.crt"):
            with self.subTest(edit=edit):
                self.estate.restore()
                self.estate.shell(edit, cwd=self.etc)
                before = {path: path.read_text() for path in self.etc.iterdir() if path.name != "cloudhsm-cli.cfg"}
                self.estate.shell("localhsm destroy --yes && localhsm snapshot load saved && cloudhsm-cli user list")
                self.assertEqual({path: path.read_text() for path in before}, before)


if __name__ == "__main__":
    lab.main()
