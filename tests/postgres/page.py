#!/usr/bin/env python3
"""Tests the commands in docs/sharing.md.

The commands run as the PostgreSQL role that the page's SQL creates, with the password in ~/.pgpass.

usage: page.py PAGE BLOCKS_NOT_RUN
"""

import os
import shlex
import sys

import postgres

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), os.pardir, "docs"))

import chain  # noqa: E402
import markdown  # noqa: E402
import run  # noqa: E402

URL_OF_THE_PAGE = "postgresql://lab@db.example.com/lab"
PROLOGUE = "echo '*:*:lab:lab:change-me' >~/.pgpass; chmod 600 ~/.pgpass\n"


def main(page, not_run):
    with postgres.Server() as server:
        server.sql("\n".join(next(block for block in markdown.blocks(page) if block.language == "sql").lines))
        server.set_access(f"local all {postgres.USER} trust", "local all all scram-sha-256")
        server.stop()
        server.start()
        url = shlex.quote(f"postgresql://lab@/lab?host={server.dir}")
        script = run.script

        def script_for_this_server(blocks):
            text = script(blocks).replace(URL_OF_THE_PAGE, url)
            if "example.com" in text:
                sys.exit(f"{page}: a command has another address than {URL_OF_THE_PAGE}")
            return text

        run.script = script_for_this_server
        return chain.main([page, not_run], PROLOGUE)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
