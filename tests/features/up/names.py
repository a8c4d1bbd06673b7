#!/usr/bin/env python3
"""Tests everyday work with named clusters: cloning, 'localhsm env', names in text, and setting up a quorum."""

import os
import pathlib
import re
import shutil

import lab
from lab import ADMIN, ALICE, LOGIN_ADMIN, PASSWORD, LabTest
from terminal import Terminal


class NamesTest(LabTest):
    """Each test starts with the cluster blue, which has the crypto user alice."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = lab.Estate(cls.lab, "names")
        cls.estate.lab_command("set", "password-cost", "fast")
        cls.blue = cls.estate.up("source", "--name", "blue", "--hsm-type", "hsm1.medium", "--crypto-user",
                                 f"alice:{PASSWORD}")["cluster-id"]
        cls.estate.freeze()

    def setUp(self):
        self.estate.restore()

    def localhsm(self, *words):
        return self.estate.lab_command(*words)

    def clone(self, *options):
        return self.localhsm("up", "--clone-of", "blue", "--name", "green", *options).data["cluster-id"]

    def rename(self, cluster, name):
        self.localhsm("cloudhsmv2", "tag-resource", "--resource-id", cluster, "--tag-list", f"Key=Name,Value={name}")

    def make_key(self, label):
        self.estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "32",
                        "--cluster-id", self.blue, as_user=ALICE)

    def labels(self, cluster):
        keys = self.estate.cli("key", "list", "--cluster-id", cluster, as_user=ALICE, check=True).data["matched_keys"]
        return sorted(key["attributes"]["label"] for key in keys)

    def terminal(self, program, *words, env=None):
        return Terminal([self.lab.program(program), *words], self.estate.environment(env or {}), self.estate.work,
                        columns=400)

    def screen(self, program, *words, env=None):
        with self.terminal(program, *words, env=env) as terminal:
            terminal.wait()
        return terminal.everything

    def test_clone_has_the_current_keys_and_the_shape_of_its_source(self):
        self.localhsm("set", "lag", "realistic")
        self.make_key("new")
        result = self.localhsm("up", "--clone-of", "blue", "--name", "green", "--region", "eu-west-1", "--hsms", "3")
        self.assertNotIn("differences", result.stderr)
        self.assertEqual(self.labels(result.data["cluster-id"]), ["new"])
        second = self.localhsm("up", "--clone-of", "green").data
        self.assertEqual((second["hsm-type"], [hsm["availability-zone"][:-1] for hsm in second["hsms"]]),
                         ("hsm1.medium", ["eu-west-1"] * 3))
        self.assertEqual(self.labels(self.localhsm("up", "--clone-of", self.blue, "--hsm-type",
                                                   "hsm2m.medium").data["cluster-id"]), ["new"])

    def test_cluster_without_hsms_can_be_cloned(self):
        self.make_key("last")
        for address in "10.0.1.4", "10.0.2.4":
            self.localhsm("cloudhsmv2", "delete-hsm", "--cluster-id", self.blue, "--eni-ip", address)
        self.assertEqual(self.labels(self.clone()), ["last"])

    def test_failed_clone_leaves_no_backup(self):
        before = self.localhsm("cloudhsmv2", "describe-backups").stdout
        self.assertRefused(self.estate.run("localhsm", "up", "--clone-of", "blue", "--mode", "NON_FIPS"),
                           re.compile("Can't clone cluster"))
        self.assertEqual(self.localhsm("cloudhsmv2", "describe-backups").stdout, before)

    def test_restoring_a_backup_warns_only_if_the_source_has_changed(self):
        backup = self.localhsm("up", "--clone-of", "blue", "--hsms", "1").data["source-backup-id"]
        self.assertNotIn("has changed", self.localhsm("up", "--source-backup-id", backup, "--hsms", "1").stderr)
        self.estate.ask("user", "change-password", "--username", "alice", "--role", "crypto-user", "--password",
                        "An0ther-pass", "--cluster-id", self.blue, as_user=ADMIN)
        warning = self.localhsm("up", "--source-backup-id", backup, "--hsms", "1", "--name", "old").stderr
        self.assertIn(f"Cluster {self.blue} (blue) has changed since backup {backup}", warning)
        self.assertIn("'localhsm compare blue old'", warning)

    def test_positional_arguments_select_the_same_clusters_as_options(self):
        green = self.clone("--region", "eu-west-1")
        for words in (["blue", "green"], ["--source-cluster-id", "blue", "green"],
                      ["--destination-cluster-id", "green", "blue"]):
            compared = self.localhsm("compare", *words).data
            self.assertEqual((compared["source-cluster-id"], compared["destination-cluster-id"]), (self.blue, green))
        self.assertEqual(self.localhsm("plan", "blue", "green").data["destination"]["cluster-id"], green)
        for command in "status", "check":
            for name, cluster in ("blue", self.blue), ("green", green):
                self.assertEqual([each["cluster-id"] for each in self.localhsm(command, name).data["clusters"]],
                                 [cluster])
        self.assertEqual(self.localhsm("fault", "set", "green", "--kind", "slow").data["cluster-id"], green)
        self.assertEqual(self.localhsm("fault").data, self.localhsm("fault", "list").data)
        self.assertEqual(self.localhsm("down", "green", "--yes").data["cluster-id"], green)

    def variables(self, script):
        """Runs the script in a strict shell. Returns the resulting cluster variables, and standard error."""
        shell = self.estate.shell(f"set -eu; {script}; env")
        return dict(re.findall(r"(?m)^(LOCALHSM_CLUSTER_\w+)=(.*)", shell.stdout)), shell.stderr

    def test_env_quotes_the_library_paths_of_run(self):
        prefix = pathlib.Path(self.estate.path("it's $(here)"))
        for folder in "bin", "lib":
            (prefix / folder).mkdir(parents=True)
        module = prefix / "lib/libcloudhsm_pkcs11.so"
        module.touch()
        program = shutil.copy(self.lab.program("localhsm"), prefix / "bin")
        show = "printenv LOCALHSM_PKCS11_MODULE"
        shell = self.estate.run("sh", "-c", f'"$0" run --network -- {show}; eval "$("$0" env)"; {show}', program)
        self.assertEqual(shell.stdout.splitlines(), [str(module)] * 2)

    def test_env_exports_the_ids_of_named_clusters(self):
        green = self.clone()
        self.rename(green, "far green.2")
        found, _ = self.variables('eval "$(localhsm env)"')
        self.assertEqual(found, {"LOCALHSM_CLUSTER_BLUE": self.blue, "LOCALHSM_CLUSTER_FAR_GREEN_2": green})
        for line in self.localhsm("env").stdout.splitlines():
            self.assertRegex(line, r"^export LOCALHSM_\w+='[^']+'$")

    def test_env_says_how_to_name_a_cluster(self):
        other = self.estate.up("other", "--region", "eu-west-1")["cluster-id"]
        command = self.localhsm("env").stderr.splitlines()[-1].replace("<NAME>", "far")
        found, _ = self.variables(f'{command}; eval "$(localhsm env)"')
        self.assertEqual(found, {"LOCALHSM_CLUSTER_BLUE": self.blue, "LOCALHSM_CLUSTER_FAR": other})

    def test_env_unsets_deleted_and_colliding_names(self):
        self.clone()
        found, _ = self.variables('eval "$(localhsm env)"; localhsm down green --yes >&2; eval "$(localhsm env)"')
        self.assertEqual(found, {"LOCALHSM_CLUSTER_BLUE": self.blue})
        green = self.clone()
        self.rename(self.blue, "a-b")
        self.rename(green, "A_b")
        found, warning = self.variables(f'export LOCALHSM_CLUSTER_A_B={green}; eval "$(localhsm env)"')
        self.assertEqual(found, {})
        self.assertEqual(warning.count("LOCALHSM_CLUSTER_A_B is not set"), 1)
        self.assertIn(f"{self.blue} (a-b), {green} (A_b)", warning)

    def test_reports_show_names_but_commands_do_not(self):
        green = self.clone()
        self.make_key("late")
        for command in "compare", "plan":
            text = self.estate.lab_verdict(command, "blue", "green", "--output", "text").stdout
            self.assertRegex(text, rf"{self.blue}\s+\(blue[,)]")
            self.assertRegex(text, rf"{green}\s+\(green[,)]")
            self.assertNotRegex(text, r"--\S+ cluster-\w+\s+\(")
        self.rename(green, "_x_ www.example.com")
        self.assertIn("(`_x_ www.example.com`", self.localhsm("plan", "blue", green, "--output", "markdown").stdout)

    def test_migration_report_shows_names_in_its_diagram(self):
        green = self.clone()
        self.make_key("late")
        self.localhsm("set", "journal", "on")
        self.estate.cli("key", "replicate", "--filter", "attr.label=late", "--source-cluster-id", self.blue,
                        "--destination-cluster-id", green, check=True,
                        env={**ALICE, **{f"DESTINATION_{name}": value for name, value in ALICE.items()}})
        figure = re.search(r"(?s)<figure.*</figure>", self.localhsm("report", "--output", "html").stdout)[0]
        self.assertIn(f"<span>{self.blue} (blue)</span>", figure)
        self.assertIn(f"<span>{green} (green)</span>", figure)

    def test_aws_commands_reject_a_name_and_give_the_id(self):
        self.clone()
        for words in (["cloudhsm-cli", "user", "list"], ["configure-cli", "add-cluster"],
                      ["localhsm", "cloudhsmv2", "delete-cluster"]):
            result = self.estate.run(*words, "--cluster-id", "blue", env={"LOCALHSM_ERROR_DETAIL": "1"})
            self.assertNotEqual(result.status, 0)
            self.assertIn(f"{self.blue} (blue)", result.stderr)
            self.assertNotIn("no cluster", result.stderr)

    def test_session_shows_names_in_completions_but_not_in_the_prompt(self):
        green = self.clone()
        with self.terminal("cloudhsm-cli", "interactive", "--cluster-id", green) as terminal:
            terminal.expect("aws-cloudhsm > ")
            terminal.line(LOGIN_ADMIN)
            terminal.expect(f"admin@{green} > ")
            terminal.send("user list --cluster-id cluster-\t\t")
            terminal.expect(rf"{self.blue} \(blue\)")
        self.assertIn(f"{green}\tgreen\n", self.estate.cli("__describe", "user", "list", "--cluster-id", "").stdout)

    def test_open_session_says_that_it_is_out_of_date(self):
        for setup in "true", 'rm "$LOCALHSM_CLIENT/etc/cloudhsm-cli.cfg"; configure-cli -a 10.0.1.4':
            self.estate.restore()
            self.estate.shell(setup)
            with self.subTest(setup), self.terminal("cloudhsm-cli", "interactive") as terminal:
                terminal.expect("aws-cloudhsm > ")
                terminal.line("user list --cluster-id blue")
                terminal.expect(rf"as you would on AWS: {self.blue}")
                green = self.clone()
                terminal.line(f"user list --cluster-id {green}")
                terminal.expect(rf"{green} \(green\) was added to the configuration file after this session started")

    def test_summaries_appear_only_on_a_terminal(self):
        self.assertRegex(self.screen("localhsm", "up", "--clone-of", "blue", "--name", "green"),
                         rf"Created cluster-\w+ \(green\) in us-east-1 with 2 HSMs, as a clone of {self.blue} \(blue\)")
        self.assertRegex(self.screen("localhsm", "compare", "blue", "green"), r"\}\s+Compared .* The clusters match")
        self.assertEqual(self.localhsm("compare", "blue", "green").stderr, "")
        self.estate.write("kms.json", '{"kms": {"keys": [{"aliases": ["alias/data"]}]}}')
        self.assertIn("Created 1 resource, changed 0", self.screen("localhsm", "apply", "kms.json"))
        self.assertIn("already matches the file", self.screen("localhsm", "apply", "kms.json"))

    def test_quorum_hint_leads_to_a_working_quorum(self):
        for name in "second", "third":
            self.estate.ask("user", "create", "--username", name, "--role", "admin", "--password", PASSWORD,
                            as_user=ADMIN)
        login = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"admin:{PASSWORD}"}
        raise_value = "cloudhsm-cli quorum token-sign set-quorum-value --service user --value 2".split()
        advice = re.search(r"  (localhsm approve .*)\r", self.screen(*raise_value, env=login))[1]
        with self.terminal(*advice.split()) as terminal:
            for name in "admin", "second", "third":
                terminal.expect(rf"(?s)password of user {name}.*Enter password:")
                terminal.line(PASSWORD)
            terminal.expect("Registered 3 signing keys")
        self.assertNotIn("Hint", self.screen(*raise_value, env=login))
        first, second = (os.path.join(self.estate.home, "user-keys", self.blue, f"{name}.pem")
                         for name in ("second", "third"))
        with lab.LiveSession(self.estate) as session:
            session.must(LOGIN_ADMIN)
            for user, signers in ("bob", []), ("carol", ["--as", "third", "--as", "second"]):
                session.must("quorum token-sign generate --service user --token user.token")
                signed = self.localhsm("approve", "user.token", "--key", first, "--key", second, *signers).data
                self.assertEqual((sorted(signed["signed-by"]), signed["still-needed"]), (["second", "third"], 0))
                session.must(f"user create --username {user} --role crypto-user --password {PASSWORD} "
                             "--approval user.token")

    def test_users_register_their_own_keys(self):
        self.estate.ask("user", "create", "--username", "second", "--role", "admin", "--password", PASSWORD,
                        as_user=ADMIN)
        self.estate.shell("openssl genrsa -out admin.key 2048 && openssl genrsa -out second.key 2048")
        admin, second = (["--register", f"{name}:{PASSWORD}"] for name in ("admin", "second"))
        self.assertRefused(self.estate.run("localhsm", "approve", *admin, *second, "--key", "admin.key",
                                           "--key", "missing.key"), re.compile("missing.key"))
        # The failed command registered nothing. The key that this command generates is then replaced.
        self.assertEqual(self.localhsm("approve", *admin).data["registered"], ["admin"])
        keys = ["--key", "admin.key", "--key", "second.key"]
        self.assertEqual(self.localhsm("approve", *admin, *second, *keys).data["registered"], ["admin", "second"])
        self.assertEqual(os.listdir(os.path.join(self.estate.home, "user-keys", self.blue)), ["admin.pem"])
        with lab.LiveSession(self.estate) as session:
            session.must(LOGIN_ADMIN)
            session.must("quorum token-sign set-quorum-value --service user --value 2")
            session.must("quorum token-sign generate --service user --token user.token")
            self.assertEqual(self.localhsm("approve", "user.token", *keys).data["signed-by"], ["admin", "second"])
            session.must(f"user create --username bob --role crypto-user --password {PASSWORD} --approval user.token")

    def collect(self, *options):
        self.estate.write("people", f"admin admin:{PASSWORD}\ncrypto-user alice:{PASSWORD}\n")
        script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../scripts/collect")
        self.localhsm("run", "--", "sh", script, "--credentials", "people", *options, "inventory")

    def test_messages_show_the_names_in_an_inventory(self):
        green = self.clone()
        self.collect("--cluster-id", self.blue, "--cluster-id", green)
        os.remove(self.estate.path(f"inventory/{self.blue}/keys.json"))
        # Only the inventory knows the names now.
        self.rename(self.blue, "other")
        self.rename(green, "another")
        inventory = ["--inventory", "inventory"]
        self.assertIn(f"Warning: {self.blue} (blue): user alice",
                      self.localhsm("plan", "blue", "green", *inventory, "--runbook", "runbook").stderr)
        for words in ["check", "red"], ["plan", "blue", "red"]:
            self.assertIn(f"{self.blue} (blue), {green} (green).", self.estate.run("localhsm", *words, *inventory).data)
        report = self.estate.run("localhsm", "verify", "--plan", "runbook/plan.json", *inventory, "--output", "text")
        self.assertRegex(report.stdout, rf"Destination +{green} \(green,")

    def make_twin(self):
        """Creates a twin of blue in another estate that uses the same client. Returns its environment and warnings."""
        self.collect()
        other = {"LOCALHSM_HOME": self.estate.path("twin")}
        self.estate.lab_command("set", "password-cost", "fast", env=other)
        return other, self.estate.lab_command("twin", "inventory", "--credentials", "people", env=other).stderr

    def test_twin_keeps_an_entry_with_a_custom_ca_file(self):
        self.estate.shell('cp "$LOCALHSM_CLIENT/etc/customerCA.crt" own.crt; '
                          'configure-cli --hsm-ca-cert "$PWD/own.crt"')
        other, warnings = self.make_twin()
        self.assertIn("Set LOCALHSM_CLIENT to an empty directory, and then run 'localhsm join'", warnings)
        self.estate.cli("user", "list", check=True)
        other["LOCALHSM_CLIENT"] = self.estate.path("twin-client")
        self.estate.lab_command("join", env=other)
        self.estate.cli("user", "list", env=other, check=True)

    def test_twin_replaces_the_entries_of_the_original_cluster(self):
        self.estate.shell("configure-pkcs11 -a 10.0.1.4")
        other, warnings = self.make_twin()
        self.assertIn(f"now refer to the twins: {self.blue} (blue)", warnings)
        self.estate.cli("user", "list", env=other, check=True)
        cli, library = (re.findall(r'"hsm_ca_file": ".*"', pathlib.Path(self.estate.client, "etc", name).read_text())
                        for name in ("cloudhsm-cli.cfg", "cloudhsm-pkcs11.cfg"))
        self.assertEqual((len(cli), library), (1, cli))
        # Follow the warning's advice for the original estate.
        own = {"LOCALHSM_CLIENT": self.estate.path("own-client")}
        self.estate.lab_command("join", env=own)
        self.estate.cli("user", "list", env=own, check=True)


if __name__ == "__main__":
    lab.main()
