#!/usr/bin/env python3
"""Runs the whole README and then several guides in one interactive bash, and checks that no guide harms the reader.

usage: chain.py PAGE BLOCKS_NOT_RUN [PAGE BLOCKS_NOT_RUN]...

Nothing is cleaned up between the guides. Each must begin with markdown.OPENING, and must leave the README's estate,
client configuration, and files unchanged. A guide may extend PATH and no_proxy, but may change no other environment
variable or shell setting that the opening doesn't reset, because that could break a guide that isn't in this chain.

With LOCALHSM_TEST_FULL_SIZE=1, the guides also run in reverse order, in zsh, and without the README.
"""

import os
import re
import sys

import markdown
import run

README = "README.md"
CLEANUP = re.compile(r"(?:^|[;&|] *)(?:cd|export|unalias|unset)\s|\blocalhsm (?:destroy|down|leave)\b")
REMEMBER = """readers_directory=$PWD
readers_state() {
  env | grep -Ev -e '^(_|PATH|PWD|OLDPWD|no_proxy|NO_PROXY|AWS_REGION|HSM_USER|HSM_PASSWORD)=' \\
    -e '^(LOCALHSM|CLOUDHSM|DESTINATION_CLOUDHSM)_' | sort
  alias
  umask
  set +o
  jobs -r
  for program_name in aws cloudhsm-cli configure-cli localhsm openssl; do command -v $program_name || :; done
  cksum "$readers_directory"/* "$XDG_STATE_HOME"/localhsm/client/etc/*
  as_reader localhsm status | jq '.data | {clusters, kms, clock, settings, appliances}'
}
as_reader() {
  env -u LOCALHSM_HOME -u LOCALHSM_CLIENT -u AWS_REGION CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='alice:Passw0rd!' "$@"
}
readers_state >"$TMPDIR/state-before\""""
COMPARE = """readers_state >"$TMPDIR/state-after"
diff "$TMPDIR/state-before" "$TMPDIR/state-after"
as_reader cloudhsm-cli key set-attribute --filter attr.label=data --name encrypt --value true"""


def isolation_faults(blocks):
    if blocks and "\n".join(blocks[0].lines) != markdown.OPENING:
        yield f"{blocks[0].place}: a guide's first block must be:\n{markdown.OPENING}"
    for block in blocks:
        if block.is_hidden and CLEANUP.search(block.lines[0]):
            yield f"{block.place}: a hidden command may not prepare or clean up the reader's shell or estate"


def after_readme(guides):
    """Returns the blocks of the README and the guides, with a comparison of the reader's state after each guide."""
    blocks = [*run.runnable(README), markdown.Block.of(README, "after", "sh", REMEMBER)]
    for guide in guides:
        blocks += [*guide, markdown.Block.of(guide[0].page, "after", "sh", COMPARE)]
    return blocks


def main(arguments, prologue=""):
    faults, guides = [], []
    for page, not_run in zip(arguments[::2], arguments[1::2], strict=True):
        blocks = run.runnable(page)
        faults += [*run.markup_faults(page, not_run), *isolation_faults(blocks)]
        if blocks:
            guides.append(blocks)
    runs = [("bash", after_readme(guides))]
    if os.environ.get("LOCALHSM_TEST_FULL_SIZE") == "1":
        runs.append(("zsh", [block for guide in reversed(guides) for block in guide]))
    return max(run.check(shell, blocks, faults, prologue) for shell, blocks in runs)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if len(sys.argv) > 1 else __doc__)
