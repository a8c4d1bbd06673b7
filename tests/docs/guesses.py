#!/usr/bin/env python3
"""Checks that the documentation of the guesses is up to date.

The counts in docs/fidelity.md and README.md must match errors.def, the HTTP endpoint's errors, and tests/parity.
localhsm-fidelity(7) must list every guess, and every request that localhsm accepts although AWS may reject it.

usage: guesses.py MAN_PAGE
       guesses.py --update    rewrites the counts in docs/fidelity.md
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
# Maps the hundreds digit of an error number to the title of its area.
AREAS = {1: "Files and HSM failures", 3: "Configuration and connections", 4: "Users and login", 5: "Keys",
         6: "Cryptographic operations", 7: "Quorum, MFA and mutual TLS"}
# Error numbers in these areas that only Client SDK 3, the libraries, or localhsm report. cloudhsm-cli never does.
OF_OTHER_PROGRAMS = {*range(360, 366), 426, 534, *range(440, 500), *range(550, 600), *range(616, 619), *range(630, 700),
                     *range(741, 800)}
# Error numbers that concern the simulator itself, such as its estate. They can't occur on AWS, so counting them would
# understate the share of guesses.
OF_THE_SIMULATOR = {100, 105, 108, *range(307, 314), 318, 324, *range(327, 330), 333, 335, *range(338, 360),
                    *range(370, 400), 600, 612}
SHARES = {"a tenth": 1 / 10, "a fifth": 1 / 5, "a third": 1 / 3, "two-fifths": 2 / 5, "half": 1 / 2,
          "three-fifths": 3 / 5, "two-thirds": 2 / 3, "three-quarters": 3 / 4}
# Maps each API area to the source files that raise its errors. CloudHSM Classic is omitted because errors.def already
# marks its errors as guesses.
API_AREAS = {"cloudhsmv2": ["src/api/cloudhsmv2/*.c", "src/estate/**/*.c"], "KMS": ["src/api/kms/*.c", "src/kms/*.c"],
             "Malformed or incorrectly signed API requests": ["src/api/*.c", "src/server/*.c"]}
RAISE = re.compile(r"\berror_v?raise(f|_known|_advice)?\(\s*[\w>-]+,[^,;\"]*(?:\bERR_(?:API|KMS)_|\bcode\b)(?=([^;]*))")
HTTP_REFUSAL = re.compile(r"\s(?:answer_refuse|refuse_in_xml|refuse)\(\s*(?:answer|check),[^;]*\"[^;]* [^;]*\"[^;]*")


def row(title, kinds):
    return f"| {title} | {len(kinds)} messages | {kinds.count('GUESS')} with guessed wording |"


def api_kinds(patterns):
    """Returns "ERROR" (known wording) or "GUESS" for each distinct statement that rejects an API request."""
    found = {}
    for path in (path for pattern in patterns for path in glob.glob(f"{markdown.ROOT}/{pattern}", recursive=True)):
        code = markdown.read(path)
        for match in RAISE.finditer(code):
            found["".join((match[0] + match[2]).split())] = "ERROR" if match[1] in ("_known", "_advice") else "GUESS"
        found.update({"".join(text.split()): "GUESS" for text in HTTP_REFUSAL.findall(code)})
    return list(found.values())


def cli_kinds():
    """Maps each area's title to a list with "ERROR" (known wording) or "GUESS" for each of the client's errors."""
    errors = re.findall(r"(?m)^(ERROR|GUESS)\((\d+),", markdown.read("include/base/errors.def"))
    errors = [(kind, int(number)) for kind, number in errors if int(number) not in OF_OTHER_PROGRAMS | OF_THE_SIMULATOR]
    return {title: [kind for kind, number in errors if number // 100 == hundreds] for hundreds, title in AREAS.items()}


def share():
    """Returns the fraction of cloudhsm-cli errors that have guessed wording, as words such as "two-thirds"."""
    kinds = sum(cli_kinds().values(), [])
    return min(SHARES, key=lambda words: abs(SHARES[words] - kinds.count("GUESS") / len(kinds)))


def table():
    areas = cli_kinds()
    areas.update({title: api_kinds(patterns) for title, patterns in API_AREAS.items()})
    areas["Total"] = sum(areas.values(), [])
    return "\n".join(["| Area | Messages | Guessed |", "| --- | --- | --- |", *map(row, areas, areas.values())])


def figures(folder=os.path.join(markdown.ROOT, "tests", "parity")):
    """Returns the first line of each .known file as a Markdown list.

    The test features/parity/recordings verifies those lines.
    """
    lines = [markdown.read(path).partition("\n")[0] for path in sorted(glob.glob(f"{folder}/*.known"))]
    return "".join(["\n", *(f"* {line}\n" for line in lines)]) if lines else NO_RECORDING


def updated(page):
    page = re.sub(re.escape(PROBE_LINE) + r"(\n(\* .*\n)+|.+\n)", lambda _: PROBE_LINE + figures(), page)
    return re.sub(r"\| Area \| Messages \| Guessed \|\n(\|.*\n)+", table() + "\n", page)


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
