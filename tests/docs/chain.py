#!/usr/bin/env python3
"""Runs pages like run.py, but one after the other in one shell and home, for a reader who has begun with README.md.

usage: chain.py SHELL PAGE BLOCKS_NOT_RUN [PAGE BLOCKS_NOT_RUN]...

Each page begins with the credentials of the README in the environment. After each, the README's key must still work,
and its estate and the shell must be as they were. A page may change the directory, extend PATH, and unset the
credentials.

If the first page is README.md, all of it runs, in a home whose earlier estate was destroyed. Otherwise only its first
commands do, which make the cluster and the key. After all of README.md, aws is localhsm, which starts faster: each
page also runs alone, with AWS CLI.
"""

import os
import sys

import lab
import markdown
import run

README = "README.md"
CREDENTIALS = "CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=alice:Passw0rd"
EARLIER_SESSION = """(
localhsm set password-cost fast
localhsm up --hsm-type hsm1.medium --hsms 1 --admin-password Earlier-1
for library in pkcs11 jce dyn openssl-provider; do "configure-$library" --log-level info; done
configure -a 10.0.1.4
localhsm destroy --yes
)"""
REMEMBER = """readers_state() {
  env | grep -Ev '^(_|PATH|PWD|OLDPWD|CLOUDHSM_ROLE|CLOUDHSM_PIN)=' | sort
  alias
  umask
  for program_name in aws cloudhsm-cli configure-cli localhsm openssl; do command -v $program_name || :; done
  localhsm status | jq '.data | {clusters, kms, clock, settings, appliances}'
}
readers_state >"$TMPDIR/readers-state\""""
PROOF = f"""$ export {CREDENTIALS}
$ readers_state | diff "$TMPDIR/readers-state" -
$ cloudhsm-cli key set-attribute --filter attr.label=data --name encrypt --value true | jq -c .data
{{"message":"Attribute set successfully"}}"""


def block(page, where, language, text):
    made = markdown.Block(page, where, language, None)
    made.lines = text.split("\n")
    return made


def main(shell, arguments, prologue=""):
    pages = dict(zip(arguments[::2], arguments[1::2]))
    faults = [fault for page, not_run in pages.items() for fault in run.markup_faults(page, not_run)]
    start = run.runnable(README)
    if README in pages:
        programs = [*lab.built("LOCALHSM_TEST_PROGRAMS", "{}"), os.path.join(lab.TOOLS, "aws")]
        os.environ["LOCALHSM_TEST_PROGRAMS"] = ":".join(programs)
    blocks = [block(README, "before", "sh", EARLIER_SESSION), *start] if README in pages else start[:1]
    blocks.append(block(README, "after", "sh", REMEMBER))
    for page in pages:
        if page != README and run.runnable(page):
            blocks += [*run.runnable(page), block(page, "after", "console", PROOF)]
    return run.check(shell, blocks, faults, prologue)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]))
