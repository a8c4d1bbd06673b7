#!/usr/bin/env python3
"""Runs a page like run.py, for a reader who has configured every tool for a cluster and then destroyed the estate."""

import sys

import run

EARLIER_SESSION = """(
set -e
localhsm set password-cost fast
localhsm up --hsm-type hsm1.medium --hsms 1 --admin-password Earlier-1
for library in pkcs11 jce dyn openssl-provider; do "configure-$library" --log-level info; done
configure -a 10.0.1.4
localhsm destroy --yes
) >earlier.log 2>&1
[ $? = 0 ] || { cat earlier.log; exit 1; }
rm earlier.log
"""

if __name__ == "__main__":
    sys.exit(run.main(*sys.argv[1:], prologue=EARLIER_SESSION))
