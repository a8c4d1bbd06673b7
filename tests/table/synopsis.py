#!/usr/bin/env python3
"""Checks that each command's man page SYNOPSIS, usage line, and syntax line can be typed in the order shown.

The parser must find the right command, and assign each argument to the intended option.

usage: synopsis.py MAN_DIRECTORY
"""

import os
import re
import subprocess
import sys
import unittest

import lab
import tables
from lab import LabTest

MAN_DIRECTORY = ""


def name_of(option):
    return option["name"] or option["short"] or option["metavar"]


def is_positional(option):
    return not option["name"] and not option["short"]


def shown_options(command):
    return [option for option in command.options if not option["hidden"] and not option["later"]]


def read_form(form, command):
    """Parses a usage line. Returns (command word or option, is required) pairs in the order in which they appear."""
    form, places = " ".join(form.split()), []

    def take(pattern, item, is_required):
        nonlocal form
        found = re.search(pattern, form)
        if found:
            places.append((found.start(), len(places), item, is_required))
            form = form[:found.start()] + " " * len(found[0]) + form[found.end():]
        return found

    for word in command.words:
        assert take(rf"(?<!\S){re.escape(word)}(?!\S)", word, True), f"{word} is not in the form"
    take(r"\[--\]", "--", True)
    others = form.find("[OPTIONS]")
    for option in sorted(shown_options(command), key=is_positional):
        value = rf"\[?<?{re.escape(option['placeholder'])}>?" if option["sample"] else ""
        flag = "" if is_positional(option) else rf"--?{re.escape(name_of(option))}(?![\w-]) ?"
        if not take(rf"(?<![\w-]){flag}{value}", option, option["required"] or is_positional(option)):
            assert others >= 0 and not is_positional(option), f"{name_of(option)} is not in the form"
            places.append((others, len(places), option, False))
    return [place[2:] for place in sorted(places)]


def typed(item, dashes):
    if isinstance(item, str):
        return item
    flag = dashes + item["name"] if item["name"] else "-" + item["short"] if item["short"] else ""
    return f"{flag} {item['sample']}"


def lines_of(form, command, dashes):
    """Yields (command line, its options): first with only required arguments, and then with each optional one added."""
    items = read_form(form, command)
    for extra in [None, *(item for item, is_required in items if not is_required)]:
        rival = extra and extra["one_of"]
        chosen = [item for item, is_required in items
                  if item is extra or is_required and (isinstance(item, str) or not rival or item["one_of"] != rival)]
        yield " ".join(typed(item, dashes) for item in chosen), [item for item in chosen if not isinstance(item, str)]


def page(name):
    rendered = subprocess.run(["mandoc", "-T", "ascii", "-O", "width=1000", os.path.join(MAN_DIRECTORY, f"{name}.1")],
                              check=True, capture_output=True, encoding="utf-8").stdout
    return re.sub(r".\x08", "", rendered)


class SynopsisTest(LabTest):
    def misread(self, program, forms, dashes="--"):
        """Returns the command lines that the parser misreads. 'forms' is a list of (command, usage line) pairs."""
        cases = [(command, *case) for command, form in forms for case in lines_of(form, command, dashes)]
        [parser] = [path for path in lab.built("LOCALHSM_TEST_PARSERS", "tests/table/table-parse-{}")
                    if path.endswith(f"table-parse-{program}")]
        answers = subprocess.run([parser], input="".join(f"{line}\n" for _, line, _ in cases), check=True,
                                 capture_output=True, encoding="utf-8").stdout.splitlines()
        self.assertEqual(len(answers), len(cases))
        return [f"{program} {line}: {answer}" for (command, line, options), answer in zip(cases, answers)
                if sorted(answer.split("\t")) != sorted([command.path, *(f"{name_of(each)}=1" for each in options)])]

    def check(self, form_of, with_look=False):
        faults = []
        for program, (commands, _) in tables.programs(with_look).items():
            forms = [(command, form_of(command)) for command in commands if command.path != "help"]
            faults += self.misread(program, forms, "-" if with_look else "--")
        self.assertFalse(faults, "\n" + "\n".join(faults))

    def test_man_page_synopses_parse_correctly(self):
        self.check(lambda command: re.search(rf"(?m)^SYNOPSIS\n +{command.program}(.*)", page(command.page))[1])

    def test_help_usage_lines_parse_correctly(self):
        estate = self.lab.estate("none")
        self.check(lambda command: re.search(rf"(?s)Usage: {command.program}(.*?)\n\n",
                                             estate.run(command.program, *command.words, "-h").stdout)[1])

    def test_legacy_tool_syntax_lines_parse_correctly(self):
        pages = {program: page(program) for program in tables.programs(with_look=True)}
        self.check(lambda command: re.search(rf"(?s)Syntax: ({re.escape(command.path)}(?!\S).*?)\n\n",
                                             pages[command.program])[1], with_look=True)

    def test_synopsis_with_misplaced_options_is_detected(self):
        [run] = [command for command in tables.programs()["localhsm"][0] if command.path == "run"]
        options = " ".join(f"[--{option['name']} {option['placeholder']}]" for option in run.options if option["name"])
        self.assertTrue(self.misread("localhsm", [(run, f"run COMMAND {options}")]))


if __name__ == "__main__":
    MAN_DIRECTORY = sys.argv.pop(1)
    unittest.main(verbosity=2)
