#!/usr/bin/env python3
"""Runs a page for a reader who has typed the README's first commands, and checks that the page harms nothing.

usage: chain.py SHELL PAGE BLOCKS_NOT_RUN

The page starts with the README's credentials in the environment. Afterward, the test leaves the temporary estate as
docs/concepts.md describes. The README's key must then still work, and the reader's estate and shell must be unchanged.
A page may change the directory, extend PATH, and change the credentials.

With LOCALHSM_TEST_FULL_SIZE=1, the page also runs in zsh, and in an empty home without the README's commands.
"""

import os
import sys

import markdown
import run

README = "README.md"
CREDENTIALS = "CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='alice:Passw0rd!'"
# The variables of 'localhsm env' are left out, because localhsm's programs don't read them.
REMEMBER = """readers_state() {
  env | grep -Ev '^(_|PATH|PWD|OLDPWD|CLOUDHSM_ROLE|CLOUDHSM_PIN)=' |
    grep -Ev '^LOCALHSM_(CLUSTER_.*|PKCS11_MODULE|JCE_JAR|OPENSSL_ENGINE|OPENSSL_PROVIDER)=' | sort
  alias
  umask
  for program_name in aws cloudhsm-cli configure-cli localhsm openssl; do command -v $program_name || :; done
  localhsm status | jq '.data | {clusters, kms, clock, settings, appliances}'
}
readers_state >"$TMPDIR/readers-state\""""
PROOF = f"""$ unset LOCALHSM_HOME LOCALHSM_CLIENT
$ export {CREDENTIALS}
$ readers_state | diff "$TMPDIR/readers-state" -
$ cloudhsm-cli key set-attribute --filter attr.label=data --name encrypt --value true | jq -c .data
{{"message":"Attribute set successfully"}}"""


def main(shell, page, not_run, prologue=""):
    faults = run.markup_faults(page, not_run)
    blocks = run.runnable(page)
    if not blocks:
        return run.check(shell, [], faults)
    after_readme = [run.runnable(README)[0], markdown.Block.of(README, "after", "sh", REMEMBER), *blocks,
                    markdown.Block.of(page, "after", "console", PROOF)]
    runs = [(shell, after_readme)]
    if os.environ.get("LOCALHSM_TEST_FULL_SIZE") == "1" and not prologue:
        runs += [("zsh", after_readme), ("bash", blocks)]
    return max(run.check(*one_run, faults, prologue) for one_run in runs)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
