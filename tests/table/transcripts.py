#!/usr/bin/env python3
"""Compares the tables with the transcripts: every command has one that succeeds, one that is refused and one
with a usage error, and every option stands in one that succeeds."""

import itertools
import os
import unittest

import tables

HERE = os.path.dirname(os.path.abspath(__file__))
FOLDER = os.path.join(HERE, os.pardir, "transcripts")

import transcript

# Commands that no answer of error_code 1 can come from.
NEVER_REFUSED = {"cloudhsm-cli interactive", "localhsm status", "localhsm upgrade", "cloudhsm version"}


def blocks():
    """(program, words, block) of every command in every transcript."""
    for path, _, names in os.walk(FOLDER):
        for name in sorted(names):
            if not name.endswith(".out"):
                continue
            for block in transcript.read_out(os.path.join(path, name))[0]:
                if block.command.startswith("$ "):
                    continue
                try:
                    words = transcript.words_of(block.command)
                except ValueError:
                    continue
                program = "cloudhsm-cli"
                if words and words[0] in transcript.PROGRAMS:
                    program, words = words[0], words[1:]
                yield program, words, block


def path_of(words, paths):
    """The longest command path that the words begin with; a command of a command may stand behind its options."""
    plain = list(itertools.takewhile(lambda word: not word.startswith("-"), words))
    for length in range(len(plain), -1, -1):
        path = " ".join(plain[:length])
        if path in paths:
            return next((f"{path} {word}" for word in words[length:] if f"{path} {word}" in paths), path)
    return None


FAMILIES = ("localhsm cloudhsmv2 ", "cloudhsm ")

# Options that need what not every user has: tests/applications/access.sh has them.
ELSEWHERE = {"localhsm set access": {"group"}}
# tests/sdk3/translate.py compares its answer with the page.
ELSEWHERE["localhsm translate"] = {"table"}
# These need a server that runs: tests/aws/endpoint_access.py has them.
ELSEWHERE["localhsm serve"] = {"allow-host", "apply", "no-auth", "secret-file"}
# These succeed only with a database: tests/postgres/commands.py has them.
NEED_DATABASE = {"localhsm share", "localhsm leave"}
ELSEWHERE["localhsm share"] = {"database", "invitation", "name", "replace"}
ELSEWHERE["localhsm leave"] = {"yes"}
ELSEWHERE["localhsm join"] = {"database"}
ELSEWHERE["localhsm destroy"] = {"name"}
# Its answer depends on the machine: tests/features/config/doctor.py has it.
ELSEWHERE["localhsm doctor"] = {"output"}
NEVER_REFUSED.add("localhsm doctor")
# The output of env contains this machine's paths. tests/features/up/names.py tests it.
DEPEND_ON_HOST = {"localhsm doctor", "localhsm env"}
ELSEWHERE["localhsm status"] = {"cluster-id"}  # tests/features/up/names.py passes it as an argument.
# These options need an application or a link: tests/features/drill has them.
ELSEWHERE["localhsm drill"] = {"allow-failed-requests", "allow-no-recovery", "use-original", "recover-within",
                               "request", "requests", "network"}
# The commands share one implementation of --save, which tests/features/document/verdicts.py tests.
for tool in "check compare doctor drill parity plan report status twin verify".split():
    ELSEWHERE.setdefault(f"localhsm {tool}", set()).add("save")


class CoverageTest(unittest.TestCase):
    def setUp(self):
        self.commands = {command.name: command for command in tables.commands()}
        self.seen = {name: {"0": 0, "1": 0, "2": 0, "options": set(), "succeeded": set()}
                     for name in self.commands}
        for program, words, block in blocks():
            paths = {command.path for command in self.commands.values()
                     if command.program == program}
            path = path_of(words, paths)
            if path is None:
                continue
            seen = self.seen[f"{program} {path}".strip()]
            status = {"254": "1", "252": "2"}.get(block.status, block.status)
            seen[status] = seen.get(status, 0) + 1
            options = {word[2:].split("=")[0] for word in words if word.startswith("--")}
            seen["options"] |= options
            if status == "0":
                seen["succeeded"] |= options

    def test_every_command_has_its_three(self):
        for name, seen in self.seen.items():
            with self.subTest(command=name):
                self.assertTrue(seen["0"] or name in NEED_DATABASE | DEPEND_ON_HOST, "no transcript in which it succeeds")
                self.assertTrue(seen["2"], "no transcript of a usage error")
                if name not in NEVER_REFUSED:
                    self.assertTrue(seen["1"], "no transcript in which it is refused")

    def test_every_command_of_the_old_tools_is_run_and_misused(self):
        for tool, (commands, _) in tables.programs(with_look=True).items():
            ours = [block for program, _, block in blocks() if program == tool]
            typed = " ".join(word for block in ours for word in block.command.split()) + " "
            said = " ".join(line for block in ours for line in block.stderr).replace(f" {tool} ", " ") + " "
            for command in commands:
                with self.subTest(command=command.name):
                    # The usage error of help shows no syntax.
                    misused = (typed.count(" help surplus ") if command.path == "help"
                               else said.count(f"Syntax: {command.path} "))
                    self.assertTrue(misused, "no transcript of a usage error")
                    self.assertGreater(typed.count(f" {command.path} "), misused, "no transcript in which it runs")

    def shared(self, family):
        """Options that every command of a family has: one transcript is enough for each."""
        groups = [command.option_names() for name, command in self.commands.items()
                  if name.startswith(family) and name != "cloudhsm version"]
        return set.intersection(*groups)

    def unused(self, name):
        """Options that stand in no success; of those that are not simulated, in nothing at all."""
        command, seen = self.commands[name], self.seen[name]
        later = command.later_names()
        return (command.option_names() - later - seen["succeeded"]) | (later - seen["options"])

    def test_every_option_is_used(self):
        shared = {family: self.shared(family) for family in FAMILIES}
        for name in self.commands:
            with self.subTest(command=name):
                allowed = next((shared[family] for family in FAMILIES if name.startswith(family)), set())
                self.assertEqual(self.unused(name) - allowed - ELSEWHERE.get(name, set()), set())

    def test_every_shared_option_is_used_once(self):
        for family in FAMILIES:
            used = set().union(*(command.option_names() - self.unused(name)
                                 for name, command in self.commands.items() if name.startswith(family)))
            self.assertEqual(self.shared(family) - used, set())


if __name__ == "__main__":
    unittest.main(verbosity=2)
