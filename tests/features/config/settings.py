#!/usr/bin/env python3
"""Tests which settings a configuration keeps after a move, in a library's copy, and in an open session."""

import json
import os
import pathlib
import shutil

import lab
from lab import LabTest


class PathTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("sdk3")
        self.client = self.estate.client
        self.estate.shell("mkdir -p app/etc app/run; openssl req -x509 -newkey ed25519 -nodes -keyout wrong.key "
                          "-subj /CN=wrong -out app/etc/customerCA.crt")

    def run_client(self, *words, **more):
        return self.estate.run(*words, env={"LOCALHSM_CLIENT": self.client}, **more)

    def move(self, name, how=shutil.move):
        self.client = how(self.client, self.estate.path(name))

    def saved_paths(self, as_earlier_release):
        """Saves the configuration again, and returns the paths of its CA file and its log."""
        self.run_client("configure-cli", "--log-level", "debug", check=True)
        file = pathlib.Path(self.client, "etc/cloudhsm-cli.cfg")
        config = json.loads(file.read_bytes())
        if as_earlier_release:
            del config["localhsm_client_dir"]
            file.write_text(json.dumps(config), "utf-8")
        return config["clusters"][0]["cluster"]["hsm_ca_file"], config["logging"]["log_file"]

    def test_outside_paths_are_never_replaced(self):
        cases = (("app", "app/hsm.log", True), ("app", "app/run/cloudhsm-cli.log", True),
                 ("unmounted", "unmounted/run/cloudhsm-cli.log", False))
        for number, (directory, log, is_old) in enumerate(cases):
            paths = self.estate.path(directory, "etc/customerCA.crt"), self.estate.path(log)
            self.run_client("configure-cli", "--hsm-ca-cert", paths[0], "--log-file", paths[1], check=True)
            for turn in range(2):
                self.assertEqual(self.saved_paths(is_old), paths)
                self.assertEqual(self.run_client("cloudhsm-cli", "user", "list").status, 1)
                self.move(f"moved-{number}-{turn}")

    def test_path_that_only_passes_through_the_directory_does_not_follow_a_copy(self):
        self.move("app/client")
        paths = f"{self.client}/../etc/customerCA.crt", f"{self.client}/../hsm.log"
        self.run_client("configure-cli", "--hsm-ca-cert", paths[0], "--log-file", paths[1], check=True)
        shutil.copytree(f"{self.client}/etc", self.estate.path("other/etc"))
        self.move("other/client", shutil.copytree)
        self.assertEqual(self.saved_paths(False), paths)

    def test_inside_paths_follow_each_move_and_copy(self):
        for is_old in False, True:
            self.saved_paths(is_old)
            for how in shutil.move, shutil.copytree:
                self.move(f"{how.__name__}-{is_old}", how)
                self.assertEqual(self.saved_paths(is_old),
                                 (f"{self.client}/etc/customerCA.crt", f"{self.client}/run/cloudhsm-cli.log"))

    def test_paths_follow_a_move_after_an_earlier_release_has_updated_them(self):
        for name in "elsewhere", None:
            self.saved_paths(False)
            first = self.client
            self.move("mounted")
            file = pathlib.Path(self.client, "etc/cloudhsm-cli.cfg")
            file.write_text(file.read_text("utf-8").replace(f"{first}/", f"{self.client}/"), "utf-8")
            self.move(name or first)
            self.assertEqual(self.saved_paths(False),
                             (f"{self.client}/etc/customerCA.crt", f"{self.client}/run/cloudhsm-cli.log"))

    def test_ca_file_follows_without_the_log(self):
        log = self.estate.path("app/run/cloudhsm-cli.log")
        shutil.copy(f"{self.client}/etc/customerCA.crt", f"{self.client}/own.pem")
        for name, is_old in ("etc/customerCA.crt", True), ("own.pem", False):
            self.run_client("configure-cli", "--hsm-ca-cert", f"{self.client}/{name}", "--log-file", log, check=True)
            self.saved_paths(is_old)
            self.move(f"moved-{is_old}")
            self.assertEqual(self.saved_paths(is_old), (f"{self.client}/{name}", log))

    def test_sdk3_keeps_an_outside_ca_file(self):
        file = pathlib.Path(self.client, "etc/cloudhsm_client.cfg")
        config = json.loads(file.read_bytes())
        config["ssl"]["owner_cert_path"] = self.estate.path("app/etc/customerCA.crt")
        file.write_text(json.dumps(config), "utf-8")
        self.run_client("configure", "-a", "10.0.1.4", check=True)
        self.assertEqual(json.loads(file.read_bytes())["ssl"], config["ssl"])


class FirstLibraryFileTest(LabTest):
    """cloudhsm-cli has two clusters with different CAs, and the libraries have no files yet."""

    def setUp(self):
        self.estate = self.lab.estate("empty_strangers")
        self.clusters = [entry["cluster"] for entry in self.estate.config()["clusters"]]

    def file(self, library):
        return pathlib.Path(self.estate.client, f"etc/cloudhsm-{library}.cfg")

    def configure(self, library, *words):
        self.estate.run(f"configure-{library}", *words, check=True)
        return [entry["cluster"] for entry in json.loads(self.file(library).read_bytes())["clusters"]]

    def test_named_cluster_is_kept_with_its_ca(self):
        for library in "pkcs11", "jce":
            for cluster in self.clusters:
                for words in ("--cluster-id", cluster["cluster_id"]), ("-a", cluster["servers"][0]["hostname"]):
                    self.assertEqual([kept["hsm_ca_file"] for kept in self.configure(library, *words)],
                                     [cluster["hsm_ca_file"]])
                    os.remove(self.file(library))

    def test_settings_can_come_before_the_cluster(self):
        expected = [{**cluster, "options": {"disable_key_availability_check": True}} for cluster in self.clusters]
        for library in "pkcs11", "jce":
            self.configure(library, "--log-level", "debug")
            self.assertEqual(self.configure(library, "--disable-key-availability-check"), expected)
            self.assertEqual(self.configure(library, "--cluster-id", expected[0]["cluster_id"]), expected[:1])

    def test_fields_that_localhsm_writes_are_not_unknown_fields(self):
        self.configure("pkcs11", "--log-level", "debug")
        for command in "cloudhsm-cli user list", "configure-pkcs11":
            result = self.estate.run("localhsm", "run", "--guess", "CONFIG_MEMBERS", "--", *command.split(),
                                     "--cluster-id", self.clusters[0]["cluster_id"])
            self.assertEqual(result.status, 0, result)

    def test_added_clusters_are_the_librarys_own(self):
        for count, cluster in enumerate(self.clusters, 1):
            words = "--cluster-id", cluster["cluster_id"]
            self.assertEqual(self.configure("pkcs11", "add-cluster", *words), self.clusters[:count])
        self.assertIn("already", self.estate.run("configure-pkcs11", "add-cluster", *words).stderr)
        self.assertIn("several clusters", self.estate.run("configure-pkcs11", *words).stderr)


class SessionTest(LabTest):
    def test_hint_to_change_a_setting_asks_for_a_new_session(self):
        estate, detail = self.lab.estate("single"), {"LOCALHSM_ERROR_DETAIL": "1"}
        estate.run("configure-cli", "--enable-key-availability-check", check=True)
        hint = estate.session(lab.LOGIN_ALICE, "key list", env=detail).answers[-1]["error"]["hint"]
        self.assertRegex(hint, "configure-cli --disable-key-availability-check.*start a new session")
        self.assertNotIn("session", estate.cli("key", "list", env=lab.ALICE | detail).answer["error"]["hint"])
        estate.run("configure-cli", "--disable-key-availability-check", check=True)
        self.assertEqual(estate.session(lab.LOGIN_ALICE, "key list").answers[-1]["error_code"], 0)


if __name__ == "__main__":
    lab.main()
