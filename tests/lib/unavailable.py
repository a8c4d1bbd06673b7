"""Helps the runner to skip a test that needs an unavailable package. See tests/runner/stub_packages.py."""

import os
import subprocess

NEED_PACKAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "bin", "need-package")


def need_package(name):
    """Skips the whole test if the package is unavailable. Call it before you use a library or data file."""
    subprocess.run([NEED_PACKAGE, name], check=True)


def inherited():
    """Returns the variables with which Python finds the stub modules, for an environment that is built from scratch."""
    stubs = os.environ.get("LOCALHSM_TEST_STUBS")
    return {"PYTHONPATH": stubs} if stubs else {}


def need_endpoint():
    """Skips the whole test if the build has no endpoint, which the commands serve, run, and drill need."""
    need_package("libmicrohttpd-dev")


def skip_if_endpoint_was_needed(output):
    """Skips the whole test if the build has no endpoint, and the output shows that a command asked for it."""
    if "-Dendpoint=enabled" in output:
        need_endpoint()
