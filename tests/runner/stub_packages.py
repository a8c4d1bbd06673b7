"""Creates stubs for the optional packages that scripts/deps couldn't install, so that their tests are skipped.

usage: stub_packages.py DIRECTORY <PROBLEMS

PROBLEMS is the output of scripts/deps, in which each line begins with a package name. DIRECTORY gets a stub for each
program and Python module of those packages, and a program named unavailable-PACKAGE for tests/lib/bin/need-package.
supervise.py puts the directory first in PATH and PYTHONPATH, so the stubs also hide a version that is too old, or that
was installed in another way. A stub records the problem and fails, and supervise.py then reports the test as skipped.

On Debian 12 and 13, and in CI, every test must run, so this script fails instead. Debian has no Node.js 26, so the
Node.js test must run only in CI.
"""

import contextlib
import os
import pathlib
import platform
import shlex
import sys

# The programs and Python modules that the tests use from each package. The default is a program of the same name.
CONTENTS = {
    "apache2-bin": "apache2",
    "awscli": "aws awscli.py",
    "binutils": "nm objdump readelf strings",
    "default-jdk-headless": "jar jarsigner java javac keytool",
    "gcc-aarch64-linux-gnu": "aarch64-linux-gnu-gcc",
    "gnutls-bin": "certtool p11tool",
    "iproute2": "ip ss",
    "junit5": "",
    "libbcpkix-java": "",
    "libengine-pkcs11-openssl": "",
    "mount": "mount umount",
    "nginx-light": "nginx",
    "nodejs": "node",
    "opensc": "pkcs11-tool",
    "openssh-client": "ssh-add ssh-agent ssh-keygen",
    "procps": "pgrep ps",
    "python3-boto3": "boto3.py botocore.py",
    "python3-cbor2": "cbor2.py",
    "python3-cryptography": "cryptography.py",
    "python3-jsonschema": "jsonschema.py",
    "python3-pykcs11": "PyKCS11.py",
    "python3-pytest": "pytest pytest.py",
    "python3-yaml": "yaml.py",
    "qemu-user": "qemu-aarch64",
    "softhsm2": "softhsm2-util",
    "xz-utils": "xz",
}
PROGRAM = """#!/bin/sh
echo {reason} >>"${{0%/*}}.calls"
echo {reason} >&2
exit 127
"""
MODULE = """with open(__file__.rpartition("/")[0] + ".calls", "a", encoding="utf-8") as calls:
    print({reason!r}, file=calls)
raise ImportError({reason!r})
"""


def why_all_tests_must_run(environment, os_release, unavailable):
    """Returns the reason why no test may be skipped for the 'unavailable' packages, or None."""
    if environment.get("CI", "false") not in ("", "0", "false"):
        return "the variable CI is set"
    if os_release.get("ID") == "debian" and os_release.get("VERSION_ID") in ("12", "13") and unavailable != ["nodejs"]:
        return f"Debian {os_release['VERSION_ID']} has a package for every test except the Node.js test"
    return None


def fill(directory, problems):
    directory.mkdir()
    directory.chmod(0o755)
    for problem in problems:
        package, reason = problem.split()[0], f"the package {problem}"
        for name in f"unavailable-{package}", *CONTENTS.get(package, package).split():
            text = MODULE.format(reason=reason) if name.endswith(".py") else PROGRAM.format(reason=shlex.quote(reason))
            (directory / name).write_text(text, encoding="utf-8")
            (directory / name).chmod(0o755)


def main(directory):
    os_release = {}
    with contextlib.suppress(OSError):
        os_release = platform.freedesktop_os_release()
    problems = sys.stdin.read().splitlines()
    if reason := why_all_tests_must_run(os.environ, os_release, [problem.split()[0] for problem in problems]):
        return f"No test may be skipped here, because {reason}. Install the packages, and then run the tests again."
    fill(pathlib.Path(directory), problems)
    print("The tests that need these packages will be skipped.", file=sys.stderr)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
