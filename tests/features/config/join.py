#!/usr/bin/env python3
"""Tests that 'localhsm join' configures a second client host without overwriting the user's own files."""

import json
import os
import pathlib
import re
import shutil

import lab
from lab import LabTest


class JoinTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.cluster = self.estate.clusters["source"]
        self.host = pathlib.Path(self.estate.path("host"))
        self.config = self.host / "etc/cloudhsm-cli.cfg"

    def there(self, *command, check=True, **variables):
        return self.estate.run(*command, env={"LOCALHSM_CLIENT": str(self.host), **variables}, check=check)

    def join(self, *words, **more):
        return self.there("localhsm", "join", *words, **more)

    def use(self, *words, **more):
        return self.there("cloudhsm-cli", "user", "list", *words, **more)

    def files(self):
        return {path.name: (path.read_text(), path.stat().st_ino) for path in self.host.glob("etc/*")}

    def edit(self, change):
        config = json.loads(self.config.read_text())
        change(config["clusters"][0]["cluster"])
        self.config.write_text(json.dumps(config))

    def assertKept(self, text, *words):
        before = self.files()
        self.assertRefused(self.join(*words, check=False), re.compile(text))
        self.assertEqual(self.files(), before)

    def test_new_host(self):
        self.assertIn("run 'localhsm join'", self.use(check=False).stderr)
        self.assertEqual(self.join().data, {
            "estate": self.estate.home, "config": str(self.config), "changed": True,
            "clusters": [{"cluster-id": self.cluster, "ca-file": f"{self.host}/etc/customerCA.crt"}]})
        self.use()
        before = self.files()
        self.assertFalse(self.join().data["changed"])
        self.assertEqual(self.files(), before)

    def test_strict_mode(self):
        self.estate.lab_command("set", "strict", "on")
        self.join()
        self.there("configure-pkcs11", "--log-level", "warn")
        library = json.loads((self.host / "etc/cloudhsm-pkcs11.cfg").read_text())
        self.assertEqual(library["clusters"][0]["cluster"]["cluster_id"], self.cluster)

    def test_several_clusters(self):
        other = self.estate.up("other", "--region", "eu-west-1")["cluster-id"]
        bare = self.estate.lab_command("cloudhsmv2", "create-cluster", "--hsm-type", "hsm2m.medium", "--mode", "FIPS",
                                       "--subnet-ids", "subnet-12345678").answer["Cluster"]["ClusterId"]
        self.assertKept(f"cannot use these clusters yet: {bare}", "--cluster-id", bare)
        self.assertEqual(len(self.join("--cluster-id", other).data["clusters"]), 1)
        self.use()
        self.assertRegex(self.join().stderr, f"Skipped.*{bare}")
        for cluster in (self.cluster, other):
            self.use("--cluster-id", cluster)

    def test_repairs_keep_the_settings(self):
        self.there("configure-cli", "--cluster-id", self.cluster, "--disable-key-availability-check")
        for damage in (lambda: None, lambda: (self.host / "etc/customerCA.crt").write_text("mine"),
                       lambda: self.edit(lambda cluster: cluster.update(servers=[{"hostname": "10.9.9.9"}]))):
            damage()
            self.assertTrue(self.join().data["changed"])
            self.use()
        self.assertIn('"disable_key_availability_check": true', self.config.read_text())
        self.assertEqual((self.host / "etc/customerCA.crt").read_text(), "mine")

    def test_configuration_for_cloudhsm_cli_is_extended_to_the_libraries(self):
        self.there("configure-cli", "-a", "10.0.1.4", "--hsm-ca-cert", f"{self.estate.client}/etc/customerCA.crt")
        self.there("configure-jce", "--log-level", "warn")
        self.assertTrue(self.join().data["changed"])
        results = {check["check"]: check["result"] for check in self.there("localhsm", "doctor").data["checks"]}
        self.assertEqual([results[name] for name in ("cli", "pkcs11", "jce", "dyn")], ["ok"] * 4)
        before = self.files()
        self.assertFalse(self.join().data["changed"])
        self.assertEqual(self.files(), before)

    def test_unknown_or_invalid_configuration_is_not_overwritten(self):
        self.there("configure-cli", "-a", "172.16.0.9")
        self.assertKept(r"refers to a cluster \(172.16.0.9\) that is not in this estate")
        self.edit(lambda cluster: cluster.update(servers=[]))
        self.assertKept(r"refers to a cluster \(no ID or address\)")
        self.edit(lambda cluster: cluster.update(cluster_id="cluster-aaaaaaaaaaa"))
        self.assertKept(r"refers to a cluster \(cluster-aaaaaaaaaaa\)")
        self.config.write_text("not JSON")
        self.assertIn("is not valid", self.join(check=False).stderr)
        self.assertEqual(self.config.read_text(), "not JSON")

    def test_real_client_sdk_installation_is_not_modified(self):
        (self.host / "bin").mkdir(parents=True)
        (self.host / "bin/configure-pkcs11").touch()
        self.assertKept("contains a real AWS Client SDK installation")

    def test_join_updates_the_configuration_for_a_recreated_estate(self):
        self.join()
        self.there("configure-pkcs11", "--log-level", "warn")
        shutil.rmtree(self.estate.home)
        self.assertKept("There is no estate")
        self.estate.lab_command("set", "password-cost", "fast")
        self.assertKept("has no cluster")
        shutil.rmtree(self.estate.client)
        new = self.estate.up("new")["cluster-id"]
        self.assertIn("a different estate", self.join().stderr)
        self.use()
        self.assertIn(new, (self.host / "etc/cloudhsm-pkcs11.cfg").read_text())

    def test_failed_join_leaves_no_files_behind(self):
        other = self.estate.up("other")["cluster-id"]
        os.makedirs(self.host / f"etc/customerCA-{other}.crt")
        self.assertEqual(self.join(check=False).status, 1)
        self.assertEqual(os.listdir(self.host / "etc"), [f"customerCA-{other}.crt"])


if __name__ == "__main__":
    lab.main()
