"""Provides environment variables for running programs in a sanitizer build.

tests/runner/supervise.py sets the sanitizer options and reads the reports.
"""

import atexit
import ctypes
import os
import sys

# Path of the sanitizer's shared runtime library. Don't preload it into our programs, which link their own copy and
# reject a second one.
RUNTIME = os.environ.get("LOCALHSM_TEST_SANITIZER")
IS_TSAN = "tsan" in os.path.basename(RUNTIME or "")
VARIABLES = ("ASAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS", "LOCALHSM_TEST_SANITIZER", "LOCALHSM_TEST_CRYPTO")


def inherited():
    """Returns the variables that must be passed on when a test builds an environment from scratch."""
    return {name: os.environ[name] for name in VARIABLES if name in os.environ}


def with_options(**options):
    more = "".join(f":{name}={value}" for name, value in options.items())
    return {name: os.environ.get(name, "") + more for name in ("ASAN_OPTIONS", "TSAN_OPTIONS")}


def for_strace():
    """Turns off leak detection for strace. The leak checker uses ptrace, and a process can have only one tracer."""
    return with_options(detect_leaks=0)


def for_host(**options):
    """Returns variables that preload the sanitizer into a third-party program, so that it can load our libraries."""
    return with_options(**options) | {"LD_PRELOAD": RUNTIME} if RUNTIME else {}


def for_python():
    """Makes Python use malloc, because the leak checker doesn't scan Python's own memory arenas for pointers."""
    return {**for_host(), "PYTHONMALLOC": "malloc"} if RUNTIME else {}


def for_java():
    """Returns variables for the JVM, which handles signals itself and hides pointers from the leak checker."""
    return for_host(handle_segv=0, handle_sigbus=0, handle_sigfpe=0, detect_leaks=0)


def assignments(variables):
    """Returns the variables as NAME=value words, for env(1) or a shell."""
    return [f"{name}={value}" for name, value in variables.items()]


def load_runtime():
    """Restarts this script with the sanitizer preloaded. Child processes don't inherit the preload."""
    if RUNTIME and os.environ.pop("LD_PRELOAD", None) != RUNTIME:
        os.execve(sys.executable, sys.orig_argv, {**os.environ, **for_python()})
    if RUNTIME and not IS_TSAN:
        # Check for leaks before the interpreter shuts down. The cryptography package never unloads its OpenSSL
        # providers, so they would be reported as leaks as soon as Python discards the package's pointers to them.
        atexit.register(ctypes.CDLL(RUNTIME)["__lsan_do_leak_check"])
