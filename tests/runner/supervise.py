"""Runs one test, and then kills its remaining processes and removes its temporary files, however the test ended.

usage: supervise.py COMMAND...

Meson starts every test through this program. If LOCALHSM_TEST_PATH names a directory from restrict_path.py, that
directory becomes the test's PATH, and the test fails if it calls one of the stubs there. If
LOCALHSM_TEST_STUBS names a directory from stub_packages.py, the test is skipped as soon as it uses one of those stubs.

A test also fails if a sanitizer reports an error in any of its processes. The reports are written to files, because a
test may ignore the exit status and output of a child or a daemon.

For summary.py, the last line of standard error reports the CPU time of all the test's processes.
"""

import contextlib
import ctypes
import fnmatch
import glob
import os
import pwd
import re
import shutil
import signal
import site
import sys
import tempfile

PR_SET_CHILD_SUBREAPER = 36
SKIPPED = 77
STOP_SIGNALS = {signal.SIGHUP, signal.SIGINT, signal.SIGTERM}
SIGNALS = STOP_SIGNALS | {signal.SIGCHLD}
# Python, nohup, or a shell's job control may have set these signals to be ignored. The test must start with their
# default actions.
OFTEN_IGNORED = {signal.SIGPIPE, signal.SIGXFSZ, signal.SIGHUP, signal.SIGINT, signal.SIGQUIT}
# A test inherits only the variables that match these patterns. Meson's `env` arrives in the same environment as the
# user's settings, so a new variable in a meson.build file must match too.
KEPT_VARIABLES = (
    "LOCALHSM_TEST_*",
    "PATH", "LD_LIBRARY_PATH", "PYTHONPATH", "PYTHONDONTWRITEBYTECODE",
    # These variables configure Check, glibc's allocator, gcov, and the sanitizers.
    "CK_*", "MALLOC_PERTURB_", "GCOV_*", "ASAN_*", "LSAN_*", "MSAN_*", "TSAN_*", "UBSAN_*",
)
HERE = os.path.dirname(os.path.abspath(__file__))
SANITIZER_OPTIONS = {
    "ASAN_OPTIONS": "detect_stack_use_after_return=1:strict_string_checks=1",
    "LSAN_OPTIONS": f"print_suppressions=0:suppressions='{HERE}/lsan-suppressions.txt'",
    "UBSAN_OPTIONS": "halt_on_error=1:print_stacktrace=1",
    # By default, ThreadSanitizer sleeps for a second at exit, and forbids new threads after a multithreaded fork.
    "TSAN_OPTIONS": "atexit_sleep_ms=0:die_after_fork=0:second_deadlock_stack=1:"
                    f"suppressions='{HERE}/tsan-suppressions.txt'",
}
# Matches real sanitizer errors. The log files also contain harmless notices, for example if a process is killed during
# its leak check.
FINDING = re.compile("ERROR: |FATAL: |WARNING: ThreadSanitizer|runtime error: |CHECK failed")


def ignore_user_settings(scratch):
    """Gives the test a standard environment and umask, and an empty home directory in 'scratch'."""
    # Python must still find the modules that 'pip install --user' put in the real home directory.
    user_base = site.getuserbase()
    for name in list(os.environ):
        if not any(fnmatch.fnmatchcase(name, pattern) for pattern in KEPT_VARIABLES):
            del os.environ[name]
    os.umask(0o022)
    home = os.path.join(scratch, "home")
    os.mkdir(home)
    os.environ.update(HOME=home, TMPDIR=scratch, PYTHONUSERBASE=user_base, LC_ALL="C.UTF-8",
                      AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull)


def has_aws_files():
    """Returns whether 'localhsm run' might refuse to start without isolation, despite the test's own home directory.

    Some tests become root in a user namespace, so root's home directory counts too.
    """
    paths = ["/opt/cloudhsm/bin/cloudhsm-cli"]
    for user in os.geteuid(), 0:
        with contextlib.suppress(KeyError):
            paths += [os.path.join(pwd.getpwuid(user).pw_dir, ".aws", name) for name in ("credentials", "config")]
    return any(map(os.path.exists, paths))


def ignore_aws_files():
    """Replaces localhsm with its variant from clean-machine.c if this machine needs that."""
    if "LOCALHSM_TEST_PROGRAMS" not in os.environ or not has_aws_files():
        return
    variant = os.path.join(os.environ.get("LOCALHSM_TEST_BUILD", ""), "tests", "runner", "localhsm")
    if os.path.exists(variant):
        os.environ["LOCALHSM_TEST_PROGRAMS"] = ":".join(variant if os.path.basename(path) == "localhsm" else path
                                                        for path in os.environ["LOCALHSM_TEST_PROGRAMS"].split(":"))


def adopt_orphans():
    """Makes this process the parent of orphaned descendants, so that it can kill daemons that left the test's session.
    """
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1)) != 0:
        raise OSError(ctypes.get_errno(), "prctl")


def children():
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/stat", "rb") as file:
            if int(file.read().rpartition(b")")[2].split()[1]) == os.getpid():
                yield int(pid)


def kill_descendants():
    """Kills all descendants, one generation at a time. The children of each killed process are reparented to us."""
    while generation := list(children()):
        for pid in generation:
            os.kill(pid, signal.SIGKILL)
        for pid in generation:
            os.waitpid(pid, 0)


def skip_reasons():
    """Returns the reasons that the stubs of unavailable packages have recorded."""
    if not (stubs := os.environ.get("LOCALHSM_TEST_STUBS")):
        return []
    with open(stubs + ".calls", encoding="utf-8") as calls:
        return sorted(set(calls.read().splitlines()))


def wait_for(test):
    """Waits for the test and returns its exit status as a shell would report it. Also reaps orphans that exit.

    It stops waiting if the test uses an unavailable package, because the test might be waiting for a missing server.
    """
    while not skip_reasons():
        received = signal.sigtimedwait(SIGNALS, 1)
        if received and received.si_signo in STOP_SIGNALS:
            return 128 + received.si_signo
        while ended := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG):
            if ended.si_pid == test:
                return ended.si_status + (0 if ended.si_code == os.CLD_EXITED else 128)
    return SKIPPED


def run(command):
    if stubs := os.environ.get("LOCALHSM_TEST_STUBS"):
        for name in "PATH", "PYTHONPATH":
            os.environ[name] = os.pathsep.join(filter(None, (stubs, os.environ.get(name))))
    test = os.posix_spawnp(command[0], command, os.environ, setsigmask=(), setsigdef=OFTEN_IGNORED)
    try:
        return wait_for(test)
    finally:
        kill_descendants()


def run_restricted(command, programs, scratch):
    """Runs a test with the restricted PATH, and fails it if it called a stub for an undeclared program.

    Stubs record calls next to the PATH directory, so each test gets its own symbolic link to that directory.
    """
    link = os.environ["PATH"] = os.path.join(scratch, "path")
    os.symlink(programs, link)
    with open(link + ".calls", "w+", encoding="utf-8") as calls:
        os.fchmod(calls.fileno(), 0o666)
        status = run(command)
        undeclared = sorted(set(calls.read().split()))
    for name in undeclared:
        print(f"FAILED: the test called {name}, which scripts/deps does not install: add its package", file=sys.stderr)
    return 1 if undeclared else status


def copy_stubs(scratch):
    """Gives the test its own copy of the stubs of unavailable packages, which record calls next to that copy.

    A link wouldn't do, because a test may switch to a user who can't read the build directory.
    """
    if stubs := os.environ.get("LOCALHSM_TEST_STUBS"):
        copy = os.environ["LOCALHSM_TEST_STUBS"] = shutil.copytree(stubs, os.path.join(scratch, "stubs"))
        with open(copy + ".calls", "w", encoding="utf-8") as calls:
            os.fchmod(calls.fileno(), 0o666)


def set_sanitizer_options(log):
    """Sets the sanitizer options, letting the caller's environment override the defaults.

    Exit status 99 distinguishes a sanitizer error from an ordinary command failure.
    """
    for name, options in SANITIZER_OPTIONS.items():
        os.environ[name] = f"{options}:{os.environ.get(name, '')}:exitcode=99:log_path='{log}'"


def reports(log):
    for path in sorted(glob.glob(glob.escape(log) + ".*")):
        with open(path, encoding="utf-8", errors="replace") as file:
            yield file.read()


def main(command):
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
    adopt_orphans()
    scratch = tempfile.mkdtemp(prefix="t")
    try:
        # Make the directory world-writable, because some tests run as several users.
        os.chmod(scratch, 0o1777)
        ignore_user_settings(scratch)
        ignore_aws_files()
        programs = os.environ.pop("LOCALHSM_TEST_PATH", None)
        log = os.path.join(scratch, "sanitizer")
        set_sanitizer_options(log)
        copy_stubs(scratch)
        status = run_restricted(command, programs, scratch) if programs else run(command)
        if reasons := skip_reasons():
            # summary.py shows the last line of a skipped test as the reason.
            print("\n" + "; ".join(reasons), file=sys.stderr)
            return SKIPPED
        for report in reports(log):
            if FINDING.search(report):
                print(f"FAILED: a sanitizer reports:\n{report}", file=sys.stderr)
                status = 1
            elif status != 0:
                # The sanitizer itself can fail, and then its notice is the only explanation.
                print(f"A sanitizer also wrote:\n{report}", file=sys.stderr)
        return status
    finally:
        shutil.rmtree(scratch, ignore_errors=True)
        print(f"Processor time: {sum(os.times()[:4]):.2f} s", file=sys.stderr)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
