#!/usr/bin/env python3
"""Checks that localhsm's own commands have consistent options and output.

The test cases are generated from the command tables, so new commands are covered automatically.
"""

import collections
import os
import re

import lab
import tables
from lab import PASSWORD, LabTest
from terminal import Terminal

COMMANDS = {command.path: command for command in tables.programs()["localhsm"][0] if not command.aws}
JUDGES = {"check", "doctor", "verify", "drill", "parity", "compare", "plan"}
# Arguments that make each command syntactically valid. The command then fails at once, because there is no estate and
# the named files don't exist.
WORDS = {
    "approve": ["absent"], "check": ["--inventory", "absent"], "clock advance": [], "down": ["--yes"],
    "drill": ["--apply", "absent", "--request", "true", "--", "true"],
    "fault set": ["--kind", "slow"], "parity": ["absent"],
    "plan": ["--to", "cluster"], "twin": ["absent"], "verify": ["--plan", "absent", "--inventory", "absent"],
}
# Options whose meaning or allowed values legitimately differ between commands, with the reason.
OWN_VALUES = {
    "output": "the formats", "fail-on": "the verdicts", "hsm-type": "only up makes a Luna",
    "number": "the bounds of each quota", "name": "a cluster's, or a shared estate's",
    "key": "an approver's key file, or a key in an HSM",
    "requests": "those that a fault affects, or those that a drill sends",
}
AS_TEXT = {"LOCALHSM_OUTPUT": "text"}
# Matches a suggested command. These lines are never wrapped, so that users can copy them.
TO_COPY = re.compile(r" +(Command +)?(localhsm|cloudhsm-cli) ")


def options(pattern):
    return [(command, option) for command in COMMANDS.values() for option in command.options
            if re.fullmatch(pattern, option["name"])]


def line(command, *words):
    return [*command.words, *words, *WORDS.get(command.path, [])]


class OwnCommandsTest(LabTest):
    def assertTaken(self, estate, command, *words):
        result = estate.run("localhsm", *line(command, *words))
        self.assertNotEqual(result.status, 2, str(result))

    def test_options_with_the_same_name_are_declared_consistently(self):
        shapes = collections.defaultdict(dict)
        for command, option in options(".+"):
            shapes[option["name"]][command.path] = (option["type"], option["min"], option["max"], *option["choices"])
        for name in shapes.keys() - OWN_VALUES.keys():
            self.assertEqual(len(set(shapes[name].values())), 1, f"--{name}: {shapes[name]}")

    def test_pass_fail_commands_have_consistent_fields_and_options(self):
        for command in COMMANDS.values():
            self.assertEqual("passed" in command.members, command.path in JUDGES, command.path)
        for path in JUDGES:
            self.assertEqual(COMMANDS[path].members[:2], ["passed", "summary"], path)
        for command, option in options("fail-on"):
            self.assertIn("never", option["choices"], command.path)
        self.assertEqual({command.path for command, _ in options("check")}, {"plan"})

    def test_output_formats(self):
        estate = self.lab.estate("none")
        formats = {command.path: option["choices"] for command, option in options("output")}
        self.assertLessEqual(JUDGES | {"status", "twin", "api-log", "audit-log", "report"}, formats.keys())
        self.assertEqual({path for path in formats if "junit" in formats[path]}, {"check", "doctor", "verify", "drill"})
        for path in formats:
            for value in "text", "table", "json":
                self.assertTaken(estate, COMMANDS[path], "--output", value)

    def test_duration_options(self):
        estate = self.lab.estate("none")
        for command, option in options(".+"):
            self.assertNotIn(option["metavar"], ("SECONDS", "DURATION"), command.path)
            if option["metavar"] == "SPAN" or option["name"] in ("since", "timeout"):
                for value in "10m", "1m30s", "2000ms":
                    self.assertTaken(estate, command, "--" + option["name"], value)
                self.assertUsage(estate.run("localhsm", *line(command, "--" + option["name"], "10x")), "'10x'")
        for command, _ in options("since"):
            self.assertTaken(estate, command, "--since", "2026-12-01")
        for command, _ in options("timeout"):
            self.assertTaken(estate, command, "--timeout", "600")
            for value in "0", "86401", "2d", "1500ms", "9" * 30, "":
                self.assertUsage(estate.run("localhsm", *line(command, "--timeout", value)))

    def test_errors_are_text_on_standard_error_unless_the_output_is_json(self):
        estate = self.lab.estate("none")
        # Skip doctor, which reports a missing estate as a finding instead of an error.
        for command, option in (pair for pair in options("output") if pair[0].path != "doctor"):
            for value in set(option["choices"]) - {"json"}:
                with self.subTest(command=command.path, output=value):
                    self.assertStartError(estate.run("localhsm", *line(command, "--output", value)))
        self.assertRefused(estate.run("localhsm", *line(COMMANDS["check"], "--output", "json")))
        self.assertStartError(estate.run("localhsm", "metrics"))
        self.assertStartError(estate.run("localhsm", "serve", "--port", "0", "--apply", "absent"))

    def test_cluster_id_options_accept_a_cluster_name(self):
        estate = self.lab.estate("saved")
        made = estate.lab_command("up", "--name", "blue", "--admin-password", PASSWORD).data
        names = {each["cluster-id"]: each.get("name") for each in estate.lab_command("status").data["clusters"]}
        self.assertEqual((made["name"], names[made["cluster-id"]]), ("blue", "blue"))
        self.assertRefused(estate.run("localhsm", "up", "--name", "blue", "--admin-password", PASSWORD),
                           re.compile(f"taken by {made['cluster-id']}"))
        other = estate.clusters["source"]
        rest = {("check", "cluster-id"): [], ("status", "cluster-id"): [],
                ("plan", "destination-cluster-id"): ["--source-cluster-id", other],
                ("compare", "destination-cluster-id"): ["--source-cluster-id", other],
                ("compare", "source-cluster-id"): ["--destination-cluster-id", other]}
        # Skip verify, which reads inventory files instead of an estate. Run down last, because it deletes the cluster.
        cases = sorted((pair for pair in options(".*cluster-id") if pair[0].path != "verify"),
                       key=lambda pair: pair[0].path == "down")
        for command, option in cases:
            def ask(cluster):
                words = rest.get((command.path, option["name"]), WORDS.get(command.path, []))
                return estate.run("localhsm", *command.words, "--" + option["name"], cluster, *words)

            with self.subTest(command=command.path, option=option["name"]):
                self.assertRefused(ask("green"),
                                   "There is no cluster green in this estate. Run 'localhsm status' to list the "
                                   "clusters")
                result = ask("blue")
                self.assertEqual(result.status, int(command.path in ("approve", "compare")), str(result))
                self.assertNotIn("There is no cluster", result.stdout)

    def test_set_without_a_value_shows_the_current_setting(self):
        estate = self.lab.estate("none")
        settings = {command.words[1] for command in COMMANDS.values() if command.path.startswith("set ")}
        for setting in settings:
            self.assertTrue(estate.lab_command("set", setting).data)
        self.assertEqual(estate.lab_command("set").data.keys(), settings)
        self.assertFalse(os.path.exists(estate.home), "showing a setting made an estate")
        # Run `set account-id` last, because the examples of other settings refer to the default account ID.
        for command in sorted(COMMANDS.values(), key=lambda command: command.path == "set account-id"):
            for example in command.examples if command.path.startswith("set ") else ():
                words = example["command"].replace("www-data", str(os.getgid())).split()
                answer = estate.lab_command(*words).data
                shown = estate.lab_command(*words[:2]).data
                if "--group" in words:
                    self.assertNotEqual(shown, {"access": "owner"})
                else:
                    self.assertEqual(shown, answer, example["command"])
                self.assertEqual(estate.lab_command("set").data[words[1]], shown.get("number", shown.get(words[1])))

    def screen(self, estate, columns, *words):
        """Returns the lines that localhsm prints to a terminal 'columns' wide. COLUMNS is unset, so it must query the
        size.
        """
        with Terminal(["env", "-u", "COLUMNS", "localhsm", *words], estate.environment({"NO_COLOR": "1"}), estate.work,
                      columns=columns, is_sized=True) as terminal:
            terminal.wait()
        # Discard progress messages, which are overwritten after a carriage return.
        return [text.rsplit("\r", 1)[-1] for text in terminal.everything.split("\r\n")]

    def test_text_is_wrapped_to_the_terminal_width(self):
        rehearsed, migrated = self.lab.estate("rehearsed"), self.lab.estate("migrated")
        rehearsed.lab_command("snapshot", "save", "before")
        rehearsed.make_users("carol")
        rehearsed.lab_command("cloudhsmv2", "describe-clusters")
        cases = [(rehearsed, words) for words in (
            "status", "check", "plan --to kms", "report", "audit-log", "api-log --output text", "check --help",
            "compare --source-snapshot before --output text", "check --cluster-id " + "x" * 30,
            "api-log --since yesterday", "status --region eu-west-1")]
        cases += [(migrated, "verify --plan runbook/plan.json --inventory runbook/lists-real")]
        for estate, words in cases:
            with self.subTest(words=words):
                lines = self.screen(estate, 60, *words.split())
                self.assertGreater(len(lines), 2)
                self.assertEqual([text for text in lines if len(text) > 60 and not TO_COPY.match(text)], [])
        self.assertIn(max(map(len, self.screen(rehearsed, 130, "plan", "--to", "kms"))), range(101, 131))

    def test_confirmation_prompt_is_wrapped_to_the_terminal_width(self):
        estate = self.lab.estate("hsm2m")
        with Terminal(["env", "-u", "COLUMNS", "localhsm", "down", "--cluster-id", estate.clusters["source"]],
                      estate.environment(), estate.work, columns=60, is_sized=True) as terminal:
            terminal.expect(r"\[y/N\]")
            self.assertLessEqual(max(map(len, terminal.everything.split("\r\n"))), 60)
            terminal.line("n")

    def test_default_formats_on_a_terminal(self):
        estate = self.lab.estate("saved")
        for words in ["api-log"], ["compare", "--source-snapshot", "lab.snapshot"], ["twin", "absent"]:
            self.assertEqual(self.screen(estate, 80, *words)[0], "{", words)

    def test_the_output_variable_selects_text_for_results_and_errors(self):
        estate = self.lab.estate("none")
        for command in (command for command in COMMANDS.values() if command.members):
            with self.subTest(command=command.path):
                result = estate.run("localhsm", *line(command), env=AS_TEXT)
                self.assertNotIn("error_code", result.stdout)
                self.assertTrue(result.stdout if result.status == 0 else result.stdout + result.stderr)

    def test_text_begins_with_what_the_command_did(self):
        estate = self.lab.estate("hsm2m")
        clone = r"cluster-\w+ \(green\)"
        for words, sentence in (
                (f"approve --register alice:{lab.PASSWORD}", "Registered 1 signing key in"),
                (f"up --clone-of {estate.clusters['source']} --name green", f"Created {clone}"),
                ("fault set --kind slow --cluster-id green", f"Injected the 'slow' fault into every HSM of {clone}"),
                ("join", "This host is already configured"), ("set lag none", "Set .*'lag' setting to 'none'"),
                ("set quota-hsms --number 9", "Set .* to 9"), ("set access --owner-only", "Restricted"),
                ("clock advance --by 1s", "Set the simulated clock to 20"), ("snapshot save s", "Saved"),
                ("fault clear", "Cleared 2 faults"), ("down green --yes", f"Deleted {clone}"),
                ("snapshot load s --replace", "Replaced the estate"), ("upgrade", "No upgrade")):
            with self.subTest(words):
                self.assertRegex(estate.lab_command(*words.split(), env=AS_TEXT).stdout,
                                 rf"\A{sentence}.*\.\n[a-z-]+: ")
        self.assertRegex(estate.lab_command("fault", "list", env=AS_TEXT).stdout, rf"\AHSM-ID.*\n.* {clone}  slow")
        self.assertRegex(estate.lab_command("destroy", "--yes", env=AS_TEXT).stdout, r"\ADeleted the estate at ")

    def test_the_output_option_overrides_the_variable(self):
        estate = self.lab.estate("hsm2m")
        for words in ["status"], ["api-log"], ["fault", "list"], ["snapshot", "save", "file", "--replace"]:
            text = estate.lab_command(*words, env=AS_TEXT).stdout
            self.assertNotIn("error_code", text)
            self.assertEqual(estate.lab_command(*words, "--output", "json", env=AS_TEXT).answer["error_code"], 0)
        self.assertEqual(estate.lab_command("set", "strict", "--output", "text").stdout, "strict: off\n")
        self.assertUsage(estate.run("localhsm", "fault", "list", env={"LOCALHSM_OUTPUT": "yaml"}), "LOCALHSM_OUTPUT")

    def test_the_output_variable_does_not_affect_imitations_or_child_processes(self):
        estate = self.lab.estate("hsm2m")
        for variables in AS_TEXT, {"LOCALHSM_OUTPUT": "yaml"}:
            self.assertIn("users", estate.cli("user", "list", env=variables).data)
            self.assertIn("Clusters", estate.lab_command("cloudhsmv2", "describe-clusters", env=variables).answer)
        self.assertEqual(estate.lab_command("run", "--", "localhsm", "fault", "list", env=AS_TEXT).data, {"faults": []})


if __name__ == "__main__":
    lab.main()
