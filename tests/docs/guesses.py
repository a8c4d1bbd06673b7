#!/usr/bin/env python3
"""Prints the number of guessed messages in errors.def as a table, and fails if docs/fidelity.md shows another."""

import re
import sys

import markdown

# By the hundreds of an error's number.
AREAS = {4: "Users and login", 5: "Keys", 7: "Quorum, MFA and mutual TLS"}


def row(title, kinds):
    return f"| {title} | {len(kinds)} | {kinds.count('GUESS')} |"


def table():
    errors = re.findall(r"(?m)^(ERROR|GUESS)\((\d+),", markdown.read("include/base/errors.def"))
    areas = {title: [kind for kind, number in errors if int(number) // 100 == hundreds]
             for hundreds, title in AREAS.items()}
    areas["Total"] = sum(areas.values(), [])
    return "\n".join(["| Area | Messages | Guessed |", "| --- | --- | --- |", *map(row, areas, areas.values())])


if __name__ == "__main__":
    print(table())
    if table() not in markdown.read("docs/fidelity.md"):
        sys.exit("docs/fidelity.md is out of date: copy this table into it, and check the share that README.md states")
