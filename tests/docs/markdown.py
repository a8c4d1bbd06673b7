"""Parses the manual's pages into the blocks that the tests run, and the prose around them.

The word after a block's opening fence says how the block is tested:

  sh       Commands as the reader types them. Each must succeed, and its output isn't compared.
           A block that starts with "#!/bin/sh" is a file, which the test runs with sh.
  console  Commands after a "$ " prompt ("> " for continuation lines), each followed by its complete output.
           A line that contains only "..." matches any number of lines.

Any other block, and any block that a test can't run, must follow a comment that gives the reason:

  <!-- not run: REASON -->

A command that only the test needs goes into a comment, which runs like an sh block. It may assert a result, or stand in
for a terminal or a server. It may not clean up, because the reader doesn't run it.

  <!-- test: COMMAND -->

A guide's first sh or console block that runs must be OPENING, which docs/concepts.md explains.

In the README, the tests also run each inline code span after the first block that is a command with arguments.
"""

import os
import re

ROOT = os.path.realpath(os.path.join(os.path.dirname(os.path.abspath(__file__)), os.pardir, os.pardir))
FENCE = re.compile(r"^( *)```(\w*)$")
NOT_RUN = re.compile(r"^<!-- not run: (\S.*) -->$")
HIDDEN = re.compile(r"^<!-- test: (\S.*) -->$")
COMMAND = re.compile(r"(\w+=\S+ )*(localhsm|cloudhsm-cli|configure-\S+) ")
OPENING = r"""cd "$(mktemp -d -t localhsm-guide.XXXXXX)"
unset HSM_USER HSM_PASSWORD $(env | grep -Eo '^(LOCALHSM|CLOUDHSM|DESTINATION_CLOUDHSM)_\w+')
export LOCALHSM_HOME=$PWD/estate LOCALHSM_CLIENT=$PWD/client AWS_REGION=us-east-1"""


class Block:
    """A fenced code block of a manual page, with its language, its lines, and the number of its first line."""

    def __init__(self, page, number, language, not_run):
        self.page, self.place, self.language, self.not_run = page, f"{page}:{number}", language, not_run
        self.number, self.lines, self.is_hidden = number, [], False

    @classmethod
    def of(cls, page, place, language, text):
        """Returns a block that a test adds to those of the page."""
        block = cls(page, place, language, None)
        block.lines = text.split("\n")
        return block

    @property
    def is_file(self):
        """True if the block is a script that the reader saves to a file instead of typing it."""
        return self.lines[:1] == ["#!/bin/sh"]

    @property
    def commands(self):
        """Returns a (command, expected output lines) pair for each command in a console block."""
        found = []
        for line in self.lines:
            if line.startswith("$ "):
                found.append(([line[2:]], []))
            elif not found:
                raise SystemExit(f"{self.place}: a console block begins with a command, after '$ '")
            elif not found[-1][1] and line.startswith("> "):
                found[-1][0].append(line[2:])
            else:
                found[-1][1].append(line)
        return [("\n".join(command), output) for command, output in found]


def pages():
    """Returns the paths of README.md and the pages in docs/, relative to the repository root."""
    return ["README.md"] + sorted("docs/" + name for name in os.listdir(os.path.join(ROOT, "docs"))
                                  if name.endswith(".md"))


def read(page):
    with open(os.path.join(ROOT, page), encoding="utf-8") as file:
        return file.read()


def blocks(page):
    """Returns all code blocks of a page, in order, including the hidden test commands."""
    found, block, indent, before = [], None, "", ""
    for number, line in enumerate(read(page).split("\n"), 1):
        fence = FENCE.match(line)
        if block is not None:
            if fence and fence[2] == "":
                found.append(block)
                block = None
            else:
                block.lines.append(line.removeprefix(indent))
        elif hidden := HIDDEN.match(line.strip()):
            found.append(Block.of(page, number, "sh", hidden[1]))
            found[-1].is_hidden = True
        elif fence:
            mark = NOT_RUN.match(before.strip())
            indent = fence[1]
            block = Block(page, number + 1, fence[2], mark and mark[1])
        before = line
    if block is not None:
        raise SystemExit(f"{block.place}: the block does not end")
    return found


def prose(page):
    """Yields (line number, line) for each line that is outside the code blocks."""
    inside = False
    for number, line in enumerate(read(page).split("\n"), 1):
        if FENCE.match(line):
            inside = not inside
        elif not inside:
            yield number, line


def prose_commands(page):
    """Yields a Block for each inline code span that contains a command. A span may continue on the next line."""
    lines = dict(prose(page))
    text = "\n".join(lines.get(number, "") for number in range(1, max(lines) + 1))
    for span in re.finditer(r"`([^`]+)`", text):
        command = " ".join(span[1].split())
        if COMMAND.match(command):
            block = Block(page, text.count("\n", 0, span.start()) + 1, "sh", None)
            block.lines = [command]
            yield block
