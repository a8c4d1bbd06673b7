"""Command prefixes that run a command as a different kind of user, or as if the system didn't allow namespaces."""

import os
import pathlib
import subprocess

import sanitizers

AS_ROOT = ["unshare", "--user", "--map-root-user"]
AS_USER = ["unshare", "--user", "--map-user=1234", "--map-group=4321"]
AS_CONTAINER = ["setpriv", "--bounding-set=-sys_admin", "--inh-caps=-sys_admin"]
# This prefix disables mount and network namespaces. The limits apply only inside the new user namespace.
REFUSING = [*AS_ROOT, "sh", "-ec", 'for kind in mnt net; do echo 0 >/proc/sys/user/max_${kind}_namespaces; done; '
            'exec "$@"', "sh"]

HAS_NAMESPACES = subprocess.run([*AS_USER, *AS_ROOT, "--net", "true"], check=False).returncode == 0
IS_REAL_ROOT = os.geteuid() == 0 and "4294967295" in pathlib.Path("/proc/self/uid_map").read_text(encoding="ascii")

# Maps a scenario name to its command prefix. Under ThreadSanitizer, the tests use the host as it is, because the
# sanitizer starts a thread and the kernel doesn't let a multithreaded process create a user namespace.
WITH_MOUNTS = {"root": AS_ROOT, "user": AS_USER, "container": [*AS_ROOT, *AS_CONTAINER]}
WITHOUT_MOUNTS = {"refused root": REFUSING, "refused user": [*REFUSING, *AS_USER]}
if not HAS_NAMESPACES or sanitizers.IS_TSAN:
    WITH_MOUNTS, WITHOUT_MOUNTS = {}, {}
    MAY_MOUNT = subprocess.run(["unshare", "--mount", "true"], stderr=subprocess.DEVNULL, check=False).returncode == 0
    (WITH_MOUNTS if MAY_MOUNT else WITHOUT_MOUNTS)["this machine"] = ["env"]
MACHINES = WITH_MOUNTS | WITHOUT_MOUNTS


def all_of(test, *groups):
    """Returns the command prefixes in these groups of machines.

    If a group is empty on this system, reports a skipped subtest, so that the test isn't reported as a complete pass.
    """
    if not all(groups):
        with test.subTest("unavailable machines"):
            test.skipTest("it needs namespaces or overlay mounts that aren't available here")
    return [machine for group in groups for machine in group.values()]


def one_of(test, *groups):
    """Works like all_of(), but returns only the last command prefix of each group."""
    return all_of(test, *(dict(list(group.items())[-1:]) for group in groups))
