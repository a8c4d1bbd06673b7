#!/usr/bin/env python3
"""Tests the hints for errors about configurations, clusters, and estates.

Each test triggers an error, runs the suggested commands exactly as printed, and checks that the original command then
succeeds.
"""

import json
import os
import re
import shlex
import shutil
import subprocess

import lab
from lab import PASSWORD, CommandFailed, LabTest, Result

LIST = ("cloudhsm-cli", "user", "list")
NO_CLUSTER = "cluster-aaaaaaaaaaa"


class NextStepTest(LabTest):
    def on_terminal(self, *command, env=None):
        """Runs a command with standard error connected to a terminal, so that the command shows hints."""
        ours, theirs = os.openpty()
        with open(ours, "rb", buffering=0) as screen:
            done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=theirs,
                                  env=self.estate.environment({"LOCALHSM_ADMIN_PASSWORD": PASSWORD}, env or {}),
                                  executable=shutil.which(command[0], path=self.estate.environment()["PATH"]),
                                  cwd=self.estate.work, timeout=120, check=False)
            os.close(theirs)
            said = b""
            try:
                while part := screen.read(4096):
                    said += part
            except OSError:
                pass  # Reading a pseudoterminal fails once its other end is closed.
        return Result(command, done.returncode, done.stdout.decode(), said.decode().replace("\r\n", "\n"))

    def steps_of(self, result, values):
        """Returns the commands that an error message suggests, with their placeholders replaced by 'values'."""
        steps = []
        for step in re.findall(r"'((?:localhsm|configure-cli|cloudhsm-cli)(?: [^']*)?)'", result.stderr):
            for name, value in values.items():
                step = step.replace(name, value)
            self.assertNotIn("<", step, str(result))
            steps.append(shlex.split(step))
        return steps

    def follow(self, *command, text, values=None, alternatives=False, env=None):
        """Checks that 'command' fails with 'text', runs the suggested commands, and returns the result of a retry.

        If 'alternatives' is true, each suggested command must fix the error by itself, starting from the same state.
        """
        refusal = self.on_terminal(*command, env=env)
        self.assertEqual((refusal.status, refusal.stdout), (1, ""), str(refusal))
        self.assertIn(text, refusal.stderr)
        steps = self.steps_of(refusal, values or {})
        self.assertGreater(len(steps), 0, str(refusal))
        if not alternatives:
            return self.take(steps, command, env)
        kept = self.estate.dir + ".kept"
        shutil.rmtree(kept, ignore_errors=True)
        shutil.copytree(self.estate.dir, kept)
        for step in steps:
            shutil.rmtree(self.estate.dir)
            shutil.copytree(kept, self.estate.dir)
            result = self.take([step], command, env)
        shutil.rmtree(kept)
        return result

    def take(self, steps, command, env):
        for step in steps:
            done = self.on_terminal(*step, env=env)
            if done.status != 0:
                raise CommandFailed(f"this was advised: {done}")
        result = self.on_terminal(*command, env=env)
        self.assertEqual(result.status, 0, f"after {steps}: {result}")
        return result

    def begin(self, recipe):
        self.estate = self.lab.estate(recipe)
        return self.estate.clusters.get("source")

    def test_nothing_is_configured(self):
        self.begin("hsm2m")
        shutil.rmtree(os.path.join(self.estate.client, "etc"))
        ca = os.path.join(self.estate.client, "etc", "customerCA.crt")
        refusal = self.on_terminal(*LIST)
        self.assertIn("Could not read configuration file at location", refusal.stderr)
        self.assertEqual([["localhsm", "up"], ["configure-cli", "-a", "10.0.1.4"], ["localhsm", "join"]],
                         self.steps_of(refusal, {"<HSM IP>": "10.0.1.4"}))
        self.take([["localhsm", "up"]], LIST, None)
        self.assertTrue(os.path.exists(ca))

    def test_configuration_has_a_placeholder_hostname(self):
        cluster = self.begin("hsm2m")
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", cluster, check=True)
        self.follow(*LIST, text="Config key hostname has invalid value", values={"<HSM IP>": "10.0.1.4"},
                    alternatives=True)

    def test_no_estate(self):
        self.begin("none")
        self.estate.run("configure-cli", "-a", "10.0.1.77", check=True)
        self.follow(*LIST, text="There is no estate at")

    def test_configuration_belongs_to_another_estate(self):
        self.begin("hsm2m")
        other = {"LOCALHSM_HOME": os.path.join(self.estate.dir, "other")}
        self.estate.run("localhsm", "up", "--region", "eu-west-1", "--admin-password", PASSWORD, check=True,
                        env={**other, "LOCALHSM_CLIENT": os.path.join(self.estate.dir, "other-client")})
        shutil.copy(os.path.join(self.estate.dir, "other-client", "etc", "customerCA.crt"),
                    os.path.join(self.estate.client, "etc", "customerCA.crt"))
        self.follow(*LIST, text="HSM is disconnected", env=other)
        self.estate.run("configure-cli", "-a", "10.0.1.177", check=True, env=other)
        self.follow(*LIST, text="HSM is disconnected", env=other)

    def test_the_estate_has_no_cluster(self):
        self.begin("hsm2m")
        empty = {"LOCALHSM_HOME": os.path.join(self.estate.dir, "empty")}
        self.estate.run("localhsm", "set", "password-cost", "fast", check=True, env=empty)
        self.follow(*LIST, text="HSM is disconnected", env=empty)

    def test_the_client_directory_of_another_estate(self):
        cluster = self.begin("hsm2m")
        other = {"LOCALHSM_HOME": os.path.join(self.estate.dir, "other")}
        for command in ("localhsm", "up"), LIST, (*LIST, "--cluster-id", cluster), ("localhsm", "doctor"):
            result = self.on_terminal(*command, env=other)
            self.assertIn("correct LOCALHSM_CLIENT or LOCALHSM_HOME", result.stdout + result.stderr)
        self.take([["localhsm", "join"]], LIST, other | {"LOCALHSM_CLIENT": None})

    def test_no_hsm(self):
        cluster = self.begin("hsm2m")
        status = self.estate.lab_command("status", "--output", "json").data["clusters"][0]
        for hsm in status["hsms"]:
            self.estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", cluster, "--hsm-id", hsm["hsm-id"])
        result = self.on_terminal(*LIST)
        self.assertIn(f"Cluster {cluster} has no HSM that is ACTIVE", result.stderr)
        self.take(self.steps_of(result, {"<ZONE>": "us-east-1a"}), ("localhsm", "status"), None)
        # The new HSM's address may differ from all the configured addresses.
        if self.on_terminal(*LIST).status != 0:
            self.follow(*LIST, text="HSM is disconnected")
        self.estate.run("configure-cli", "--cluster-id", cluster, check=True)

    def test_configuring_a_cluster_without_hsms(self):
        self.begin("bare")
        cluster = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]["ClusterId"]
        self.follow("configure-cli", "--cluster-id", cluster, text=f"Cluster {cluster} has no HSM",
                    values={"<ZONE>": self.estate.zone()})
        result = self.on_terminal(*LIST)
        self.assertIn(f"Cluster {cluster} is not initialized", result.stderr)

    def test_addresses_that_are_no_longer_those(self):
        cluster = self.begin("hsm2m")
        self.estate.run("configure-cli", "--cluster-id", cluster, check=True)
        path = self.estate.config_path()
        with open(path, encoding="utf-8") as file:
            text = re.sub(r"10\.0\.\d\.\d+", "10.0.1.99", file.read())
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        self.follow(*LIST, text="None of the IP addresses in the configuration file belongs to")

    def test_hsms_that_cannot_be_reached(self):
        self.begin("hsm2m")
        for hsm in self.estate.lab_command("status", "--output", "json").data["clusters"][0]["hsms"]:
            self.estate.lab_command("fault", "set", "--hsm-id", hsm["hsm-id"], "--kind", "unreachable")
        self.follow(*LIST, text="HSM is disconnected")

    def test_several_clusters(self):
        self.begin("clones")
        ids = [entry["cluster"]["cluster_id"] for entry in self.estate.config()["clusters"]]
        result = self.on_terminal(*LIST)
        self.assertIn("multiple clusters provided in configuration file. Please specify `cluster-id`", result.stderr)
        self.assertIn(f"Hint: Add --cluster-id with one of {ids[0]}, {ids[1]}.\n", result.stderr)
        for cluster in ids:
            self.assertEqual(self.on_terminal(*LIST, "--cluster-id", cluster).status, 0)
        self.assertIn("Hint: Specify the cluster ID", self.on_terminal(*LIST, "--cluster-id", "source").stderr)
        # The hint must list a configured cluster separately if that cluster no longer exists.
        with open(self.estate.config_path(), encoding="utf-8") as file:
            text = file.read().replace(ids[1], NO_CLUSTER)
        with open(self.estate.config_path(), "w", encoding="utf-8") as file:
            file.write(text)
        result = self.on_terminal(*LIST)
        self.assertIn(f"with one of {ids[0]}. The configuration file also lists", result.stderr)
        self.assertIn(f": {NO_CLUSTER}. Remove", result.stderr)
        self.follow(*LIST, "--cluster-id", ids[1], text="is not in the configuration file")
        result = self.on_terminal(*LIST, "--cluster-id", NO_CLUSTER)
        self.assertIn("HSM is disconnected", result.stderr)
        self.take(self.steps_of(result, {}), ("cloudhsm-cli", "user", "list", "--cluster-id", ids[0]), None)
        self.assertNotIn(NO_CLUSTER, str(self.estate.config()))

    def test_file_name_without_the_file_prefix(self):
        self.begin("hsm2m")
        self.estate.write("input.json", "{}")
        call = ("localhsm", "cloudhsmv2", "describe-clusters", "--cli-input-json")
        self.assertIn("--cli-input-json is a file name. To pass the file's contents, put file:// before the name.",
                      self.on_terminal(*call, "input.json").stderr)
        self.assertEqual(self.on_terminal(*call, "file://input.json").status, 0)
        self.assertNotIn("file://", self.on_terminal(*call, "{").stderr)

    def test_ca_certificate_of_another_cluster(self):
        """When the CA certificates of two clusters are both present, the hint must name the correct one."""
        first = self.begin("hsm2m")
        self.estate.up("second")
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", first, check=True)
        for cluster in first, self.estate.clusters["second"]:
            self.estate.run("configure-cli", "--cluster-id", cluster, check=True)
            self.follow(*LIST, text="HSM is disconnected")

    def test_the_certificate_of_the_ca(self):
        cluster = self.begin("hsm2m")
        ca = os.path.join(self.estate.client, "etc", "customerCA.crt")
        kept = shutil.move(ca, self.estate.path("ca.pem"))
        self.follow(*LIST, text="Could not read configuration-referenced file hsm_ca_file",
                    values={"<FILE>": kept})
        self.estate.shell("openssl req -x509 -newkey rsa:2048 -nodes -keyout k.pem -out c.pem -subj /CN=x 2>/dev/null")
        self.estate.run("configure-cli", "--hsm-ca-cert", "c.pem", check=True)
        self.follow(*LIST, text="HSM is disconnected", values={"<FILE>": kept})
        # The hint must also work with two clusters, where configure-cli can't set the CA file of just one.
        self.estate.up("second")
        self.estate.shell("cat c.pem >ca.pem.wrong; cp ca.pem right.pem; cp c.pem ca.pem")
        self.follow(*LIST, "--cluster-id", cluster, text="HSM is disconnected",
                    values={"<FILE>": self.estate.path("right.pem")})

    def test_cluster_configured_only_by_ip_address(self):
        cluster = self.begin("hsm2m")
        self.estate.run("configure-cli", "-a", "10.0.1.4", check=True)
        self.follow(*LIST, "--cluster-id", cluster, text="has no cluster_id", values={"<CLUSTER ID>": cluster})
        # A second cluster can be added to a configuration that identifies the first cluster only by IP address.
        self.estate.run("configure-cli", "-a", "10.0.1.4", check=True)
        second = self.estate.up("second")["cluster-id"]
        self.assertEqual([cluster, second],
                         [entry["cluster"]["cluster_id"] for entry in self.estate.config()["clusters"]])

    def test_cluster_id_cannot_inject_shell_commands(self):
        """A cluster ID in someone else's configuration file must not inject shell commands through the hint.

        The suggested command must be harmless whether the user copies it with or without the surrounding quotes.
        """
        self.begin("clones")
        config = self.estate.config()
        config["clusters"][1]["cluster"]["cluster_id"] = text = "it's $(touch pwned)\n`touch pwned`;touch pwned"
        with open(self.estate.config_path(), "w", encoding="utf-8") as file:
            json.dump(config, file)
        refusal = self.on_terminal(*LIST, "--cluster-id", text)
        advice = re.search(r"'configure-cli remove-cluster --cluster-id .*'(?=\.)", refusal.stderr)
        self.assertTrue(advice, str(refusal))
        self.estate.shell(advice[0] + " 2>/dev/null || :")
        self.assertEqual(len(self.estate.config()["clusters"]), 2)
        self.estate.shell(advice[0][1:-1])
        self.assertEqual(len(self.estate.config()["clusters"]), 1)
        self.assertFalse(os.path.exists(self.estate.path("pwned")))

    def test_invalid_configuration_file(self):
        cluster = self.begin("hsm2m")
        with open(self.estate.config_path(), "w", encoding="utf-8") as file:
            file.write("{}")
        result = self.on_terminal(*LIST)
        self.assertIn("is not valid: clusters is missing. Fix the file, or rename it", result.stderr)
        os.remove(self.estate.config_path())
        self.take(self.steps_of(result, {"<CLUSTER ID>": cluster}), LIST, None)

    def test_removing_an_unconfigured_cluster(self):
        cluster = self.begin("hsm2m")
        result = self.on_terminal("configure-cli", "remove-cluster", "--cluster-id", NO_CLUSTER)
        self.assertIn(f"Hint: The configuration file lists these clusters: {cluster}.\n", result.stderr)


if __name__ == "__main__":
    lab.main()
