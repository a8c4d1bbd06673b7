#!/usr/bin/env python3
"""Runs the README's commands in order, including the inline commands in its prose. After each inline command, the test
checks that the README's key is still usable.

Prose before the first block is skipped, because the reader hasn't installed the programs yet. The test uses zsh, and a
home directory in which an earlier estate was destroyed. chain.py runs the README's blocks in a new home directory.

It also checks the README's figures against the lists that the tests behind those figures run.
"""

import glob
import re
import sys

import markdown
import run

README = "README.md"
BLOCKS_NOT_RUN = 3
EARLIER_SESSION = """(
localhsm set password-cost fast
localhsm up --hsm-type hsm1.medium --hsms 1 --admin-password Earlier-1
for library in pkcs11 jce dyn openssl-provider; do "configure-$library" --log-level info; done
configure -a 10.0.1.4
localhsm destroy --yes
)"""
STILL_WORKS = "cloudhsm-cli key list --filter attr.label=data | jq -e '.data.total_key_count == 1'"


def commands():
    """Returns the README's code blocks, and a block for each inline command."""
    blocks = run.runnable(README)
    prose = [block for block in markdown.prose_commands(README) if block.number > blocks[0].number]
    for block in prose:
        block.lines = [block.lines[0], STILL_WORKS]
    return blocks, prose


def figure_faults():
    examples = (" ".join(markdown.read(path).replace("#", "").split())
                for path in glob.glob(f"{markdown.ROOT}/scripts/runbooks/*.sh"))
    mechanisms = set(re.findall(r"(?m)^wrap\.py \| ([\w-]+) \|", markdown.read("tests/interop/expected.txt")))
    figures = ((README, f"run {sum('The example is based on' in text for text in examples)} [procedures]"),
               (README, f"All {len(mechanisms)} key wrapping"))
    return [f"{page} must say '{words}'" for page, words in figures if words not in markdown.read(page)]


def main():
    blocks, prose = commands()
    faults = run.markup_faults(README, BLOCKS_NOT_RUN) + ([] if prose else ["no command was found in the prose"])
    faults += figure_faults()
    earlier = markdown.Block.of(README, "before", "sh", EARLIER_SESSION)
    return run.check("zsh", [earlier, *sorted(blocks + prose, key=lambda block: block.number)], faults)


if __name__ == "__main__":
    sys.exit(main())
