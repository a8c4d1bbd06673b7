"""A base class for tests that run a small PKCS #11 application under 'localhsm run'."""

import os
import sys

import sanitizers
from lab import PASSWORD, LabTest

PIN = f"alice:{PASSWORD}"
LOAD = f"""
import contextlib, ctypes, os, sys, threading, time
sys.path[:] = {sys.path!r}
import cryptoki as ck, pkcs11_case as p
PIN = {PIN!r}
module = ck.Module({os.environ["LOCALHSM_TEST_PKCS11"]!r})
module.call("C_Initialize", None)
rejected = contextlib.suppress(ck.Refused)
"""
PRELUDE = LOAD + """
session = module.open()
session.login(PIN)
def aes(more):
    return session.generate(p.AES_GEN, {ck.VALUE_LEN: 32, ck.ENCRYPT: True, **more})
"""


class RunCase(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")

    def application(self, code, status=3, prelude=PRELUDE):
        """Returns a command line that runs the Python code as a PKCS #11 application.

        The command sets the environment variables that it needs, so it also works after 'env -i'.
        """
        return ["env", *sanitizers.assignments(sanitizers.for_python()),
                sys.executable, "-c", f"{prelude}{code}\nsys.exit({status})"]

    def summary(self, code, *options, status=3, prefix=(), suffix=(), prelude=PRELUDE):
        done = self.estate.run("localhsm", "run", "--network", *options, "--", *prefix,
                               *self.application(code, status, prelude), *suffix)
        self.assertEqual((status, ""), (done.status, done.stdout), done.stderr)
        return done.stderr
