#!/usr/bin/env python3
"""Checks that the documentation of the guesses is up to date.

The figure in README.md must match errors.def, and those in docs/fidelity.md must match tests/parity.
localhsm-fidelity(7) must list every guess, and every request that localhsm accepts although AWS may reject it.

usage: guesses.py MAN_PAGE
       guesses.py --update    rewrites the figures in docs/fidelity.md
"""

import glob
import os
import re
import sys

import guess_list
import markdown
from leniency_list import LENIENCIES

PAGE = "docs/fidelity.md"
PROBE_LINE = "If you have a real cluster, the [probe script](parity.md) can measure how closely localhsm matches it.\n"
NO_RECORDING = "Nobody has contributed measurements from a real cluster yet.\n"
# The hundreds digits of the client's error numbers.
AREAS = {1, 3, 4, 5, 6, 7}
# Error numbers in these areas that only Client SDK 3, the libraries, or localhsm report. cloudhsm-cli never does.
OF_OTHER_PROGRAMS = {*range(360, 366), 426, 534, *range(440, 500), *range(550, 600), *range(616, 619), *range(630, 700),
                     *range(741, 800)}
# Error numbers that concern the simulator itself, such as its estate. They can't occur on AWS, so counting them would
# understate the share of guesses.
OF_THE_SIMULATOR = {100, 105, 108, *range(307, 314), 318, 324, *range(327, 330), 333, 335, *range(338, 360),
                    *range(370, 400), 600, 612}
SHARES = {"a tenth": 1 / 10, "a fifth": 1 / 5, "a third": 1 / 3, "two-fifths": 2 / 5, "half": 1 / 2,
          "three-fifths": 3 / 5, "two-thirds": 2 / 3, "three-quarters": 3 / 4}


def cli_kinds():
    """Returns "ERROR" (known wording) or "GUESS" for each of the client's errors."""
    errors = re.findall(r"(?m)^(ERROR|GUESS)\((\d+),", markdown.read("include/base/errors.def"))
    return [kind for kind, number in errors
            if int(number) // 100 in AREAS and int(number) not in OF_OTHER_PROGRAMS | OF_THE_SIMULATOR]


def share():
    """Returns the fraction of cloudhsm-cli errors that have guessed wording, as words such as "two-thirds"."""
    kinds = cli_kinds()
    return min(SHARES, key=lambda words: abs(SHARES[words] - kinds.count("GUESS") / len(kinds)))


def figures(folder=os.path.join(markdown.ROOT, "tests", "parity")):
    """Returns the first line of each .known file as a Markdown list.

    The test features/parity/recordings verifies those lines.
    """
    lines = [markdown.read(path).partition("\n")[0] for path in sorted(glob.glob(f"{folder}/*.known"))]
    return "".join(["\n", *(f"* {line}\n" for line in lines)]) if lines else NO_RECORDING


def updated(page):
    return re.sub(re.escape(PROBE_LINE) + r"(\n(\* .*\n)+|.+\n)", lambda _: PROBE_LINE + figures(), page)


def letters(text):
    """Returns only the letters and digits of 'text', so that comparisons ignore markup."""
    return re.sub(r"[^A-Za-z0-9]", "", text)


def faults(man_page):
    page = markdown.read(PAGE)
    if page != updated(page):
        yield f"{PAGE} is out of date: run tests/docs/guesses.py --update"
    if f"About {share()} of `cloudhsm-cli` error messages" not in " ".join(markdown.read("README.md").split()):
        yield f"README.md must say that about {share()} of cloudhsm-cli error messages have guessed wording"
    printed = letters(markdown.read(os.path.abspath(man_page)))
    texts = [text for guess in guess_list.GUESSES.values() for text in (guess.text, guess.other) if text]
    texts += [f"{each.what} {each.aws}" for each in LENIENCIES.values()]
    yield from (f"{man_page} lacks: {text}" for text in texts if letters(text) not in printed)


def main(argument):
    if argument != "--update":
        return "\n".join(faults(argument)) or 0
    page = updated(markdown.read(PAGE))
    with open(os.path.join(markdown.ROOT, PAGE), "w", encoding="utf-8") as file:
        file.write(page)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
