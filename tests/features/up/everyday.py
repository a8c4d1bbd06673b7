#!/usr/bin/env python3
"""Tests 'up --crypto-user', 'down', 'apply -', and the use of a cluster name, or no value, for --cluster-id."""

import json
import pathlib
import re

import lab
from lab import PASSWORD, LabTest
from terminal import Terminal

DOCUMENT = json.dumps({"clusters": [{"name": "piped", "admin-password": PASSWORD}]})


class EverydayTest(LabTest):
    """Each test starts with one cluster that cloudhsm-cli, the PKCS #11 library, and Client SDK 3 are set up for."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = estate = lab.Estate(cls.lab, "everyday")
        cls.etc = pathlib.Path(estate.client, "etc")
        estate.lab_command("set", "password-cost", "fast")
        estate.lab_command("set", "journal", "on")
        cls.first = estate.up("source", "--hsm-type", "hsm1.medium", "--crypto-user", "Alice:first-secret",
                              "--crypto-user=kmsuser:second-secret")["cluster-id"]
        estate.shell("configure-pkcs11 -a 10.0.1.4 && configure -a 10.0.1.4 && configure -m")
        estate.freeze()

    def setUp(self):
        self.estate.restore()

    def localhsm(self, *words, **more):
        return self.estate.run("localhsm", *words, **more)

    def terminal(self, *words):
        return Terminal([self.lab.program("localhsm"), *words], self.estate.environment(), self.estate.work)

    def files(self):
        return {path.name: path.read_text() for path in self.etc.iterdir()}

    def assertDownRefused(self, text):
        files, clusters = self.files(), self.localhsm("cloudhsmv2", "describe-clusters").stdout
        result = self.localhsm("down", "--yes")
        self.assertEqual(result.status, 1, str(result))
        self.assertIn(text, result.stdout + result.stderr)
        self.assertEqual(self.files(), files)
        self.assertEqual(self.localhsm("cloudhsmv2", "describe-clusters").stdout, clusters)

    def test_users_are_on_all_hsms_and_their_passwords_are_not_kept(self):
        users = self.estate.cli("user", "list").data["users"]
        self.assertEqual([(user["username"], user["cluster-coverage"]) for user in users
                          if user["role"] == "crypto-user"], [("alice", "full"), ("kmsuser", "full")])
        self.estate.run("cloudhsm-cli", "key", "list", check=True,
                        env={"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": "alice:first-secret"})
        for words in (["lost-secret"], ["a:one-secret", "stray-secret"], ["swapped-secret:bob"],
                      ["a:one-secret", "--crypto-user", "A:two-secret"]):
            result = self.localhsm("up", "--admin-password", PASSWORD, "--crypto-user", *words)
            self.assertNotEqual(result.status, 0)
            self.assertNotIn("-secret", result.stdout + result.stderr)
        journal = self.estate.lab_command("report").stdout
        self.assertIn("--crypto-user number 2", journal)
        self.assertNotIn("-secret", journal)
        self.assertEqual(len(self.estate.config()["clusters"]), 1)

    def test_down_then_up_from_the_backup(self):
        removed = self.estate.lab_command("down", "--yes").data
        self.assertEqual(len(removed["changed-configs"]), 4)
        self.assertEqual(removed["removed-ca-files"], [str(self.etc / "customerCA.crt")])
        self.assertNotRegex("".join(self.files().values()), self.first + r"|10\.0\.")
        self.estate.lab_command("up", "--source-backup-id", removed["kept-backups"][0])
        self.assertIn("alice", self.estate.cli("user", "list").stdout)
        self.assertNotIn("%%", "".join(self.files().values()))

    def test_down_leaves_other_clusters_working(self):
        clone = self.estate.lab_command("up", "--source-backup-id", self.estate.newest_backup()).data["cluster-id"]
        far = self.estate.up("far", "--region", "eu-west-1")["cluster-id"]
        for words in (["down", "--yes"], ["audit-log"], ["plan", "--to", "kms"], ["compare"],
                      ["fault", "set", "--kind", "unreachable"]):
            self.assertUsage(self.localhsm(*words), self.first, clone, far)
        self.estate.lab_command("fault", "set", "--kind", "slow")
        self.assertEqual(self.estate.lab_command("fault", "clear", "--cluster-id", far).data["cleared"], 2)
        self.assertEqual(self.estate.lab_command("fault", "clear").data["cleared"], 4)
        removed = self.estate.lab_command("down", "--cluster-id", far, "--yes").data
        self.assertEqual(removed["removed-ca-files"], [str(self.etc / f"customerCA-{far}.crt")])
        # The CA file must be kept, because the clone uses the same CA.
        removed = self.estate.lab_command("down", "--cluster-id", self.first, "--yes").data
        self.assertEqual(removed["removed-ca-files"], [])
        self.estate.ask("user", "list")

    def test_down_cleans_another_host(self):
        other = {"LOCALHSM_CLIENT": self.estate.path("other")}
        self.estate.lab_command("down", "--yes", env=other)
        self.assertUsage(self.localhsm("down", "--cluster-id", self.first), "only removes it from this host")
        self.estate.lab_command("down", "--cluster-id", self.first, "--yes")
        self.assertNotIn(self.first, self.files()["cloudhsm-cli.cfg"])

    def test_down_asks_for_confirmation(self):
        for answer, status in (("", 1), ("no", 1), ("y", 0)):
            with self.terminal("down") as terminal:
                terminal.expect(self.first + r"(?s:.*)\[y/N\]")
                terminal.line(answer)
                self.assertEqual(terminal.wait(), status)

    def test_down_rejects_a_cluster_with_a_connected_key_store(self):
        store = json.loads(self.estate.lab_command(
            "kms", "create-custom-key-store", "--custom-key-store-name", "store", "--cloud-hsm-cluster-id", self.first,
            "--key-store-password", "second-secret", "--trust-anchor-certificate", f"file://{self.etc}/customerCA.crt",
        ).stdout)["CustomKeyStoreId"]
        self.estate.lab_command("kms", "connect-custom-key-store", "--custom-key-store-id", store)
        self.assertDownRefused(f"disconnect-custom-key-store --custom-key-store-id {store}")
        self.estate.lab_command("kms", "disconnect-custom-key-store", "--custom-key-store-id", store)
        self.assertIn(store, self.estate.lab_command("down", "--yes").stderr)

    def test_down_rejects_a_cluster_that_is_changing_its_hsm_type(self):
        self.estate.lab_command("set", "lag", "realistic")
        self.estate.lab_command("cloudhsmv2", "modify-cluster", "--cluster-id", self.first,
                                "--hsm-type", "hsm2m.medium")
        self.assertDownRefused("is changing its HSM type")
        self.estate.lab_command("clock", "advance", "--by", "1d")
        self.assertNotEqual(self.estate.lab_command("down", "--yes").data["kept-backups"], [])

    def test_down_changes_nothing_if_a_configuration_is_invalid(self):
        (self.etc / "cloudhsm-jce.cfg").write_text("{")
        self.assertDownRefused("cloudhsm-jce.cfg")

    def test_the_only_cluster_is_the_default(self):
        self.assertIn(self.first, self.estate.lab_command("plan", "--to", "kms").stdout)
        self.assertNotEqual(self.estate.lab_command("audit-log").data["events"], [])
        self.estate.lab_command("snapshot", "save", "before")
        self.assertTrue(self.estate.lab_command("compare", "--source-snapshot", "before").data["equal"])
        self.assertUsage(self.localhsm("compare"), "--source-snapshot")
        fault = self.estate.lab_command("fault", "set", "--kind", "unreachable").data
        self.assertEqual(fault["cluster-id"], self.first)

    def name(self, cluster, name, region="us-east-1"):
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--region", region, "--resource-id", cluster,
                                "--tag-list", json.dumps([{"Key": "Name", "Value": name}]))

    def test_cluster_name_can_be_used_instead_of_its_id(self):
        other = self.estate.up("other", "--region", "eu-west-1")["cluster-id"]
        self.name(self.first, "blue")
        self.name(other, "far green", "eu-west-1")
        ids = {"blue": self.first, "far green": other}
        both = ["--source-cluster-id", "blue", "--destination-cluster-id", "far green"]
        for words in (["audit-log", "--cluster-id", "far green"], ["plan", *both],
                      ["check", "--cluster-id", "far green", "--output", "csv"], ["join", "--cluster-id", "blue"]):
            by_name, by_id = (re.sub(r'"date": ".*"', "", self.estate.lab_command(*given).stdout)
                              for given in (words, [ids.get(word, word) for word in words]))
            self.assertEqual(by_name, by_id)
        self.assertEqual(self.estate.lab_verdict("compare", *both).data,
                         self.estate.lab_verdict("compare", self.first, other).data)
        for kind in "unreachable", "throttled":
            fault = self.estate.lab_command("fault", "set", "--kind", kind, "--cluster-id", "far green").data
            self.assertEqual(fault["cluster-id"], other)
            self.assertEqual(self.estate.lab_command("fault", "clear", "--cluster-id", "blue").data["cleared"], 0)
            self.assertGreater(self.localhsm("fault", "clear", "--cluster-id", "far green").data["cleared"], 0)
        for command in "compare", "plan":
            self.assertUsage(self.localhsm(command, *both[:3], self.first), "name the same cluster")
        self.assertEqual(set(self.localhsm("__complete", "check", "--cluster-id", "").stdout.splitlines()),
                         {*ids, *ids.values()})
        self.assertEqual(self.localhsm("down", "--yes", "--cluster-id", "far green").data["cluster-id"], other)

    def test_aws_compatible_commands_do_not_accept_cluster_names(self):
        self.name(self.first, "blue")
        self.assertNotEqual(self.localhsm("cloudhsmv2", "list-tags", "--resource-id", "blue").status, 0)
        self.assertNotEqual(self.estate.cli("user", "list", "--cluster-id", "blue").status, 0)
        self.assertEqual(self.localhsm("__complete", "cloudhsmv2", "delete-cluster", "--cluster-id", "").stdout.split(),
                         [self.first])

    def test_cluster_name_must_be_unambiguous(self):
        other = self.estate.up("other")["cluster-id"]
        self.name(other, self.first)
        self.assertEqual(self.estate.lab_command("fault", "set", "--kind", "throttled", "--cluster-id",
                                                 self.first).data["cluster-id"], self.first)
        self.estate.lab_command("fault", "clear")
        self.name(other, "blue")
        self.name(self.first, "blue")
        self.assertUsage(self.localhsm("down", "--yes", "--cluster-id", "blue"), self.first, other)
        self.estate.lab_command("down", "--yes", "--cluster-id", other)
        self.assertEqual(self.localhsm("down", "--yes", "--cluster-id", "blue").data["cluster-id"], self.first)

    def test_standard_input(self):
        self.assertEqual(self.estate.lab_command("apply", "-", stdin=DOCUMENT).data["created"], 1)
        self.assertIn("piped", self.estate.lab_command("run", "--network", "--apply", "-", "--", "localhsm", "status",
                                                       stdin=DOCUMENT).stdout)
        self.assertIn("standard input: line 2", self.localhsm("apply", "-", stdin='{\n"clusters": 1}').stdout)
        for words in (["apply", "-"], ["serve", "--port", "0", "--apply", "-"]):
            result = self.localhsm(*words)
            self.assertIn("Standard input is empty", result.stdout + result.stderr)
        with self.terminal("apply", "-") as terminal:
            terminal.expect("Standard input is a terminal")


if __name__ == "__main__":
    lab.main()
