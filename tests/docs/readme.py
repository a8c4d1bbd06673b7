#!/usr/bin/env python3
"""The README works when it is typed in order, with the commands of its prose. After each, its key can still be used.

The prose before the first block describes programs that the reader has not installed yet.
"""

import sys

import markdown
import run

README = "README.md"
STILL_WORKS = "cloudhsm-cli key list --filter attr.label=data | jq -e '.data.total_key_count == 1'"
# The reader ends a server with Ctrl-C, once it has printed the page's address.
SERVE = """localhsm serve --port 0 >/dev/null 2>"$TMPDIR/said" &
until grep -qs '^Status page: http' "$TMPDIR/said"; do kill -0 $!; sleep 0.1; done
kill $!
wait $! || :"""


def main():
    blocks = run.runnable(README)
    prose = [block for block in markdown.prose_commands(README) if block.number > blocks[0].number]
    for block in prose:
        block.lines = [SERVE if block.lines == ["localhsm serve"] else block.lines[0], STILL_WORKS]
    faults = [] if prose else ["no command was found in the prose"]
    return run.check("bash", sorted(blocks + prose, key=lambda block: block.number), faults)


if __name__ == "__main__":
    sys.exit(main())
