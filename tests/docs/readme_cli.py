#!/usr/bin/env python3
"""Runs the README's commands up to the end of the section about cloudhsm-cli, which must work in every build."""

import sys

import markdown
import run

README = "README.md"


def main():
    lines = markdown.read(README).splitlines()
    start = lines.index("## Use `cloudhsm-cli`")
    end = next(number for number, line in enumerate(lines) if number > start and line.startswith("## "))
    blocks = [block for block in run.runnable(README) if block.number < end]
    return run.check("bash", blocks, [] if blocks[-1].number > start else ["the section has no commands"])


if __name__ == "__main__":
    sys.exit(main())
