#!/usr/bin/env python3
"""Checks that every command that is quoted in the help, the messages, and the man pages is free of usage errors.

Each command goes through the real parser, after its placeholders are replaced with valid values. A text can mention a
command without its required arguments, but not if the text tells the reader to run that command.

usage: quoted_commands.py MAN_DIRECTORY
"""

import functools
import html
import pathlib
import re
import shlex
import subprocess
import sys
import unittest
from collections import defaultdict, namedtuple

import advice
import lab
import tables

MAN_DIRECTORY = ""
Quote = namedtuple("Quote", "place program line is_advice")

# Matches <CLUSTER ID>, %s, {}, and [...]. Uppercase words such as FILE are recognized separately.
PLACEHOLDER = re.compile(r"<[A-Za-z][^<>]*>|%[.*\d]*(?:z|ll?)?[sdu]|\{[a-z-]*\}|\[\.\.\.\]")
BLANK = "BLANK"
IMPERATIVE = re.compile(r"(?:^|[.,:;(] ?|\b(?:and|or|then) )(?:run|try) $", re.I)
SHELL_OPERATOR = re.compile(r"\s(?:\||&&?|;|\d?>|<[\s<]|#)")


@functools.lru_cache(maxsize=None)
def programs():
    return {name: commands for name, (commands, _) in tables.programs().items()}


def quote_of(place, before, text, after):
    """Returns a list that contains the Quote for 'text', or an empty list if 'text' isn't one of our commands."""
    program, _, line = re.sub(r"^(?:\$ |sudo |[A-Z_]+=\S+ |/opt/cloudhsm/bin/)+", "", text).partition(" ")
    if program not in programs() or not line:
        return []
    # In "run 'localhsm plan' again" and "run 'localhsm plan' with --to", the rest of the command is implied.
    is_advice = bool(IMPERATIVE.search(before)) and not re.match(r" (again|with|without|for|on)\b", after)
    return [Quote(place, program, line, is_advice)]


def quotes_in(place, text):
    return [quote for found in advice.QUOTED.finditer(text)
            for quote in quote_of(place, text[:found.start()], found[1], text[found.end():])]


def quotes_in_sources():
    quotes = [quote for file, text in advice.texts() for quote in quotes_in(file, text.replace("\\n", " "))]
    # A hint for cloudhsm-cli can omit the program's name.
    hints = [(key, hint, reader) for key, (reader, hint) in advice.hints().items()]
    hints += [(file, hint, None) for file, hint in advice.situational_hints()]
    return quotes + [Quote(place, program, line, False) for place, hint, reader in hints
                     for program, line in advice.commands_in(hint, reader) if program in programs() and line]


def plain(markup):
    return html.unescape(re.sub(r"<[^>]*>", "", markup)).replace("\xa0", " ").replace("\u2019", "'")


def quotes_in_page(path):
    """Returns the commands in a man page's displays, and those that are in bold, literal, or quoted text."""
    page = subprocess.run(["mandoc", "-T", "html", "-O", "fragment", path], check=True, capture_output=True,
                          encoding="utf-8").stdout
    quotes = [quote for display in re.findall(r"(?s)<pre>(.*?)</pre>", page)
              for line in re.sub(r"\\\n", "", plain(display)).splitlines()
              for quote in quote_of(path.name, "Run ", " ".join(line.split()), "")]
    page = " ".join(re.sub(r"(?s)<pre>.*?</pre>", "", page).split())
    # mandoc closes and reopens bold text at the end of each source line.
    page = page.replace("</b> <b>", " ")
    # The class Ic marks the headings in a list of subcommands, which omit the program's name.
    for found in re.finditer(r"<(b|code)\b(?! class=.Ic.)[^>]*>(.*?)</\1>", page):
        quotes += quote_of(path.name, plain(page[max(found.start() - 40, 0):found.start()]), plain(found[2]),
                           page[found.end():found.end() + 40])
    return quotes + quotes_in(path.name, plain(page))


def sample_for(program, words, flag):
    """Returns a valid value for the option 'flag' of the command that 'words' names."""
    named = [command for command in programs()[program] if command.words == words[:len(command.words)]]
    options = max(named, key=lambda command: len(command.words)).options if named else []
    return next((option["sample"] for option in options if flag.lstrip("-") in (option["name"], option["short"])), "1")


def typed(quote):
    """Returns the arguments as a reader would type them, or None if a placeholder stands for the command's name."""
    # A placeholder that is joined to the next option stands for optional words.
    line = re.sub(rf"{BLANK}(?=--)", "", PLACEHOLDER.sub(BLANK, quote.line))
    words = shlex.split(SHELL_OPERATOR.split(line)[0])
    for i, word in enumerate(words):
        if not re.fullmatch(rf"{BLANK}|[A-Z][A-Z_]*|\$\w+", word):
            continue
        if i > 0 and words[i - 1].startswith("-") and words[i - 1] != "--":
            words[i] = sample_for(quote.program, words, words[i - 1]) if is_free(quote, word) else word
        elif any(len(command.words) > i and command.words[:i] == words[:i] for command in programs()[quote.program]):
            return None
    return shlex.join(words)


def is_free(quote, word):
    """Returns True if an uppercase word is a placeholder, and not a literal value such as FIPS."""
    return word == BLANK or not any(word in option["choices"] for command in programs()[quote.program]
                                    for option in command.options)


def faults_of(quotes):
    """Parses the quoted commands, and returns a message for each one that has a usage error."""
    cases, faults = defaultdict(list), set()
    for quote in set(quotes):
        if (line := typed(quote)) is not None:
            cases[quote.program].append((quote, line))
    for program, pairs in cases.items():
        [parser] = [path for path in lab.built("LOCALHSM_TEST_PARSERS", "tests/table/table-parse-{}")
                    if path.endswith(f"table-parse-{program}")]
        answers = subprocess.run([parser, "--errors"], input="".join(f"{line}\n" for _, line in pairs), check=True,
                                 capture_output=True, encoding="utf-8").stdout.splitlines()
        assert len(answers) == len(pairs), answers
        faults |= {f"{quote.place}: '{program} {quote.line}' is {answer}" for (quote, _), answer in zip(pairs, answers)
                   if answer.startswith("invalid") or answer != "ok" and quote.is_advice}
    return sorted(faults)


class QuotedCommandTest(unittest.TestCase):
    def check(self, quotes):
        self.assertGreater(len(quotes), 300)
        faults = faults_of(quotes)
        self.assertEqual(len(faults), 0, "\n" + "\n".join(faults))

    def test_commands_in_help_and_messages_parse(self):
        self.check(quotes_in_sources())

    def test_commands_in_man_pages_parse(self):
        pages = [path for path in pathlib.Path(MAN_DIRECTORY).rglob("*.[157]") if path.is_file()]
        self.check([quote for path in pages for quote in quotes_in_page(path)])

    def test_man_pages_that_hints_name_exist(self):
        pages = {path.name: path for path in pathlib.Path(MAN_DIRECTORY).rglob("*.[157]")}
        for key, (_, hint) in advice.hints().items():
            for name, section in re.findall(r"([\w-]+)\((\d)\)", hint):
                self.assertIn(f"{name}.{section}", pages, key)
                if key == "APPROVAL_FILE":
                    self.assertIn("Multi Token File Path", pages[f"{name}.{section}"].read_text(encoding="utf-8"))

    def test_usage_errors_are_detected(self):
        for text, count in (("To list them, run 'localhsm status --region'.", 1),
                            ("To list them, run 'localhsm status --region <REGION NAME>'.", 0),
                            ("Use 'localhsm status --output yaml' or 'localhsm kms list-key'.", 2),
                            ("Run 'cloudhsm-cli user create --username %s'.", 1),
                            ("The 'cloudhsm-cli user create' command adds a user.", 0)):
            self.assertEqual(len(faults_of(quotes_in("test", text))), count, text)


if __name__ == "__main__":
    MAN_DIRECTORY = sys.argv.pop(1)
    unittest.main(verbosity=2)
