"""What programs need in a build with a sanitizer. tests/runner/supervise.py sets the options, and reads the reports."""

import os
import sys

# The sanitizer as a shared library. Our programs have a copy of their own, and refuse a second one.
RUNTIME = os.environ.get("LOCALHSM_TEST_SANITIZER")
IS_TSAN = "tsan" in os.path.basename(RUNTIME or "")
VARIABLES = ("ASAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS", "LOCALHSM_TEST_SANITIZER", "LOCALHSM_TEST_CRYPTO")


def inherited():
    """For an environment that is made from nothing."""
    return {name: os.environ[name] for name in VARIABLES if name in os.environ}


def with_options(**options):
    more = "".join(f":{name}={value}" for name, value in options.items())
    return {name: os.environ.get(name, "") + more for name in ("ASAN_OPTIONS", "TSAN_OPTIONS")}


def for_strace():
    """The leak checker traces its own process, and a process can have only one tracer."""
    return with_options(detect_leaks=0)


def for_host(**options):
    """Variables for a foreign program that loads one of our libraries. It must load the sanitizer first."""
    return with_options(**options) | {"LD_PRELOAD": RUNTIME} if RUNTIME else {}


def for_python():
    """The leak checker does not look for pointers in the arenas of Python's own allocator."""
    return {**for_host(), "PYTHONMALLOC": "malloc"} if RUNTIME else {}


def for_java():
    """A JVM handles faults itself, and keeps pointers where the leak checker does not look."""
    return for_host(handle_segv=0, handle_sigbus=0, handle_sigfpe=0, detect_leaks=0)


def load_runtime():
    """Starts this script again with the sanitizer loaded. Its children do not inherit that."""
    if RUNTIME and os.environ.pop("LD_PRELOAD", None) != RUNTIME:
        os.execve(sys.executable, sys.orig_argv, {**os.environ, **for_python()})
