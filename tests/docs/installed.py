#!/usr/bin/env python3
"""Runs a manual page against an installed localhsm, and checks that the man pages that it mentions can be displayed.

usage: installed.py PAGE LAUNCHER...

LAUNCHER is a command that runs its remaining arguments on the system to test, such as 'docker run localhsm'.
"""

import re
import subprocess
import sys

import markdown
import readme
import run


def main(page, *launcher):
    fenced, inline = readme.commands() if page == readme.README else (run.runnable(page), [])
    blocks = sorted(fenced + inline, key=lambda block: block.number)
    for name in re.findall(r"`man ([\w-]+)`", markdown.read(page)):
        blocks.append(markdown.Block.of(page, f"man {name}", "sh", f"man {name} | grep -x NAME"))
    done = subprocess.run([*launcher, "bash", "-c", run.script(blocks)], stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", check=False)
    faults = list(run.faults_of(blocks, *run.split_output(done.stdout)))
    print(*faults, f"{len(blocks)} blocks run, {len(faults)} fault(s)", sep="\n")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
