#!/usr/bin/env python3
"""Help, for every program, group and command: it is printed without touching any state, fits 80 columns, and
speaks of the options that the table has; the man page speaks of the same ones.

usage: help.py MAN_DIRECTORY
"""

import glob
import os
import re
import subprocess
import sys
import unittest

import advice
import tables
from lab import PASSWORD, LabTest

MAN_DIRECTORY = ""
COLUMNS = 80
OVERVIEW_LINES, DESCRIPTION_LINES = 40, 25
# What the programs that stand in for those of the service say of themselves.
NOTICE = re.compile(r"This is localhsm \d+\.\d+\.\d+, a simulation of AWS CloudHSM on this machine: "
                    r"no real HSM is reached\n")


def options_in(text):
    """The long options that stand at the beginning of a line, as help and pages list them: indented, which the
    prose of a help is not, and less than the help of a value."""
    return set(re.findall(r"^ {1,16}(?:-\w,? ?)?--([a-z][a-z0-9_-]*)", text, re.M)) - {"help", "version"}


def section(text, title):
    """What stands under a title of a page, whose prose is indented, too."""
    return re.search(rf"^{title}\n(.*?)(?=^\S)", text, re.M | re.S)[1]


class HelpTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("none")

    def help_of(self, program, *words):
        """The full help, which must be printed in any of its spellings, with no estate there."""
        result = self.estate.run(program, *words, "--help")
        self.assertEqual(result.status, 0, str(result))
        if words or program == "localhsm":
            self.assertEqual(result.stderr, "")
        else:
            self.assertRegex(result.stderr, NOTICE)
        self.assertTrue(result.stdout.endswith("\n"))
        self.assertFalse(os.path.exists(self.estate.home), "help touched the state")
        self.assertFalse(os.path.exists(self.estate.client), "help touched the state")
        for line in result.stdout.splitlines():
            self.assertLessEqual(len(line), COLUMNS, line)
            self.assertEqual(line, line.rstrip(), repr(line))
        return result.stdout

    def test_every_command_has_help(self):
        for command in tables.commands():
            with self.subTest(command=command.name):
                text = self.help_of(command.program, *command.words)
                self.assertIn("Usage: ", text)
                if command.program == "localhsm":
                    self.assertLessEqual(text.split("Usage: ")[0].count("\n"), DESCRIPTION_LINES)
                for page in re.findall(r"For more details, run 'man (\S+)'", text):
                    self.assertEqual(page, command.page)
                shown = options_in(text)
                self.assertLessEqual(command.option_names(), shown)
                self.assertLessEqual(shown, command.option_names() | tables.SHELL_OPTIONS)
                for metavar in command.positionals():
                    self.assertRegex(text, rf"(?s)Usage: [^\n]*<{metavar}>.*\nArguments:\n.*  <{metavar}>\n")
                short = self.estate.run(command.program, *command.words, "-h")
                self.assertEqual(short.status, 0)
                for line in short.stdout.splitlines():
                    self.assertLessEqual(len(line), COLUMNS, line)

    def test_every_group_lists_its_commands(self):
        for name, (commands, groups) in tables.programs().items():
            for group in ["", *groups]:
                with self.subTest(group=f"{name} {group}"):
                    words = group.split()
                    text = self.help_of(name, *words)
                    if (name, group) == ("localhsm", ""):
                        text = self.estate.run(name, "help", "--all").stdout
                    below = {command.words[len(words)] for command in commands
                             if command.words[:len(words)] == words
                             and len(command.words) > len(words)}
                    for word in below:
                        self.assertRegex(text, rf"(?m)^ +{re.escape(word)}\b")

    def test_the_overview_is_short_and_says_how_to_list_all_commands(self):
        text = self.help_of("localhsm")
        self.assertLessEqual(text.count("\n"), OVERVIEW_LINES)
        everything = self.estate.shell(re.search(r"Run '(localhsm .*?)' to list", text)[1]).stdout
        self.assertEqual(everything, self.estate.run("localhsm", "help", "-a").stdout)
        self.assertEqual([bool(re.search(rf"(?m)^  {name} ", each)) for each in (text, everything)
                          for name in ("check", "twin")], [True, False, True, True])

    def test_guesses_are_listed_on_request(self):
        text = self.help_of("localhsm", "run")
        names = self.estate.run("localhsm", "__complete", "run", "--guess", "").stdout.split()
        self.assertEqual([name for name in names if name in text], [])
        listed = self.estate.shell(re.search(r"To list the names, run '(.*?)'", " ".join(text.split()))[1]).stdout
        self.assertEqual(sorted(re.findall(r"(?m)^  (\w+)\n      \S", listed)), names)
        self.assertLessEqual(set(names), set(section(ManTest.text_of("localhsm-run"), "GUESSES").split()))

    def test_details_are_only_in_the_man_page(self):
        self.assertNotIn("1 MiB", self.help_of("localhsm", "apply"))
        self.assertIn("1 MiB", " ".join(ManTest.text_of("localhsm-apply").split()))

    def test_what_the_help_begins_with_works(self):
        begin = re.search(r"(?ms)^To begin:\n(.*?)\n\nUsage", self.help_of("localhsm"))[1]
        commands = re.findall(r"(?m)^  (\S+(?: \S+)*)  ", begin)
        self.assertEqual(len(commands), len(begin.splitlines()))
        for command in commands:
            result = self.estate.shell(command, env={"LOCALHSM_ADMIN_PASSWORD": PASSWORD})
            self.assertEqual(result.stderr, "", command)
        self.assertIn(begin, self.estate.run("localhsm").stderr)

    def test_examples_of_the_cloudhsm_cli_page_work(self):
        examples = section(ManTest.text_of("cloudhsm-cli"), "EXAMPLES")
        result = self.estate.shell("\n".join(re.findall(r"(?m)^ {10,}(.*)", examples)))
        self.assertEqual(re.findall(r'"error_code": (\d)', result.stdout), ["0"] * 6, str(result))

    def test_help_as_a_word(self):
        for words in (["help"], ["help", "key"], ["help", "key", "wrap", "rsa-aes"],
                      ["key", "help", "list"], ["key", "help"]):
            result = self.estate.run("cloudhsm-cli", *words)
            self.assertEqual(result.status, 0, str(result))
            self.assertIn("Usage:", result.stdout)
        same = self.estate.run("cloudhsm-cli", "help", "key", "list").stdout
        self.assertEqual(same, self.help_of("cloudhsm-cli", "key", "list"))

    def test_versions(self):
        for name in tables.programs():
            result = self.estate.run(name, "--version")
            self.assertEqual(result.status, 0)
            self.assertRegex(result.stdout, rf"^{name} \d+\.\d+\.\d+\n$")
        for name in ("cloudhsm-cli", "configure-cli"):
            result = self.estate.run(name, "--version")
            self.assertEqual(result.stdout, f"{name} 5.18.1\n")
            self.assertRegex(result.stderr, rf"^{NOTICE.pattern}$")


class ExitStatusTest(LabTest):
    def assert_listed(self, estate, page, *words):
        """Runs a command that fails, and asserts that the page lists its status. Returns the status."""
        status = estate.run(*words).status
        with open(os.path.join(MAN_DIRECTORY, f"{page}.1"), encoding="utf-8") as source:
            listed = re.findall(r"(?m)^\.It (\d+)$", source.read().partition(".Sh EXIT STATUS")[2].partition(".Sh")[0])
        self.assertIn(str(status), listed, f"{page}(1): {words}")
        self.assertNotEqual(status, 0, words)
        return status

    def test_every_page_lists_the_status_of_a_usage_error(self):
        estate = self.lab.estate("none")
        for program in *tables.programs(), *tables.programs(with_look=True):
            self.assert_listed(estate, program, program, "--no-such-option")
        for command in tables.commands():
            self.assert_listed(estate, command.page, command.program, *command.words, "--no-such-option")

    def test_pages_list_the_statuses_of_run_and_of_the_aws_commands(self):
        estate = self.lab.estate("hsm2m")
        cases = ((125, "localhsm-run", "run --apply absent.json -- true"),
                 (126, "localhsm-run", "run -- /dev/null"),
                 (127, "localhsm-run", "run -- ./absent"),
                 (254, "localhsm-cloudhsmv2-list-tags", "cloudhsmv2 list-tags --resource-id cluster-22222222222"),
                 (254, "localhsm-kms", "kms describe-key --key-id alias/absent"),
                 (1, "localhsm-down", "down cluster-22222222222 --yes"))
        for status, page, line in cases:
            for name in page, "localhsm":
                self.assertEqual(self.assert_listed(estate, name, "localhsm", *line.split()), status, line)


class ManTest(unittest.TestCase):
    def setUp(self):
        self.commands = list(tables.commands())

    @staticmethod
    def text_of(page):
        path = os.path.join(MAN_DIRECTORY, f"{page}.1")
        rendered = subprocess.run(["mandoc", "-T", "utf8", "-O", "width=100", path], check=True,
                                  capture_output=True, encoding="utf-8").stdout
        return re.sub(r".\x08", "", rendered)

    def test_every_command_has_a_page_with_its_options(self):
        for command in self.commands:
            with self.subTest(command=command.name):
                text = self.text_of(command.page)
                self.assertIn(command.summary.split()[0], text)
                shown = options_in(section(text, "OPTIONS"))
                self.assertLessEqual(command.option_names(), shown)
                self.assertLessEqual(shown, command.option_names() | tables.SHELL_OPTIONS)
                for metavar in command.positionals():
                    self.assertRegex(section(text, "SYNOPSIS"), rf"\b{metavar}\b")
                    self.assertRegex(section(text, "OPTIONS"), rf"(?m)^ +{metavar}\b")

    def test_every_page_turns_off_hyphenation(self):
        """mandoc never hyphenates, so this test looks for the requests that groff needs."""
        paths = glob.glob(f"{MAN_DIRECTORY}/*.1") + glob.glob(f"{MAN_DIRECTORY}/../*.[57]")
        self.assertTrue(paths)
        for path in paths:
            with self.subTest(path=path), open(path, encoding="utf-8") as page:
                self.assertIn("\n.hlm 0\n.cflags 0 -\n", page.read().partition(".Sh NAME")[0])

    def test_check_page_lists_every_rule_once_under_its_area(self):
        text = section(self.text_of("localhsm-check"), "RULES")
        rules = re.findall(r'(?m)^RULE\(\w+, \w+, "([a-z-]+)"', advice.read("include/lab/check-rules.def"))
        self.assertEqual(re.findall(r"(?m)^ +([a-z-]+) \((?:critical|warning|advice)\)", text), rules)
        areas = re.findall(r"(?m)^ +([A-Z][\w -]*):$", text)
        self.assertGreater(len(areas), 1)
        self.assertEqual(len(areas), len(set(areas)))

    def test_drill_page_explains_results_and_names_only_real_options(self):
        text = self.text_of("localhsm-drill")
        details = " ".join(section(text, "DETAILS").split())
        self.assertEqual(re.findall(r"The result '(\w+)' means", details),
                         ["same", "recovered", "stuck", "silent", "lost"])
        self.assertLessEqual(set(re.findall(r" --([a-z-]+)", details)), options_in(section(text, "OPTIONS")))

    def test_every_page_is_of_a_program_or_command(self):
        known = {command.page for command in self.commands} | set(tables.programs())
        known |= {"localhsm-cloudhsm", "localhsm-kms"}
        known |= set(tables.programs(with_look=True))
        pages = {name[:-2] for name in os.listdir(MAN_DIRECTORY) if name.endswith(".1")}
        self.assertEqual(pages - known, set())
        self.assertEqual(known - pages, set())

    def test_every_page_shows_its_examples(self):
        for command in self.commands:
            text = re.sub(r"\s+", " ", self.text_of(command.page))
            for example in command.examples:
                with self.subTest(example=example["command"]):
                    for word in example["command"].split():
                        self.assertIn(word, text)


if __name__ == "__main__":
    MAN_DIRECTORY = sys.argv.pop(1)
    unittest.main(verbosity=2)
