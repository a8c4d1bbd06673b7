#!/usr/bin/env python3
"""Tests containers that share an estate through a volume.

Each container is simulated by a set of Linux namespaces with its own user and mount path.
"""

import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import sqlite3
import subprocess
import sys
import time

import lab
from lab import PASSWORD, LabTest

SKIPPED = 77
TREE = pathlib.Path(__file__).resolve().parents[3]
PAGE = (TREE / "docs/containers.md").read_text()
OWNER, MEMBER, STRANGER = "1000:54321", "1001:54321", "1002:1002"
NAMESPACES = ["unshare", "--mount", "--pid", "--mount-proc", "--kill-child"]
# This shell code mounts the volume in the container, hides the volume's original path, and runs a command.
ENTER = 'mount --bind -o "$3" "$1" "$2" && mount -t tmpfs none "${1%/*}" && shift 3 && exec "$@"'
# Options for nsenter. Without --root, entering a mount namespace would escape from a chroot.
JOIN = ["--mount", "--pid", "--root", "--wd"]
USE = "cloudhsm-cli user list"
CHANGE = (f"CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:{PASSWORD} "
          f"cloudhsm-cli user change-password --username admin --role admin --password {PASSWORD}")


def service(name):
    """Returns the user, command, and environment of a service in the Compose file in docs/containers.md."""
    text = re.search(rf"(?m)^  {name}:\n((?:    .*\n)+)", PAGE)[1]
    user, command = (json.loads(re.search(rf"(?m)^    {key}: (.*)", text)[1]) for key in ("user", "command"))
    return user, command[-1], dict(re.findall(r"(?m)^      ([A-Z_0-9]+): (.*)", text))


class VolumeTest(LabTest):
    def setUp(self):
        self.estate = lab.Estate(self.lab, self.id().split(".")[-1])
        self.root = self.estate.work
        shutil.copy(TREE / "scripts/health-check", self.lab.bin)
        self.estate.shell(f"mkdir engine data hsm && mkdir -m 1777 engine/volume tmp && chmod -R a+rX {self.lab.dir}")

    def command(self, user, place, script, mode="rw"):
        uid, gid = user.split(":")
        return [*NAMESPACES, "sh", "-c", ENTER, "sh", f"{self.root}/engine/volume", f"{self.root}/{place}", mode,
                "setpriv", "--reuid", uid, "--regid", gid, "--clear-groups", "--pdeathsig", "KILL", "sh", "-ec", script]

    def places(self, place):
        return {"LOCALHSM_HOME": f"{self.root}/{place}/estate", "LOCALHSM_CLIENT": f"{self.root}/{place}/client"}

    def container(self, user, place, script, check=True, mode="rw", **variables):
        return self.estate.run(*self.command(user, place, script, mode), check=check,
                               env={**self.places(place), **variables})

    def make_cluster(self):
        self.container(OWNER, "data", "localhsm set access --group 54321; localhsm set password-cost fast; "
                       f"localhsm up --hsm-type hsm1.medium --admin-password {PASSWORD}")

    def test_another_mount_path(self):
        self.make_cluster()
        self.container(OWNER, "data", "configure-pkcs11 --log-level warn; configure -a 10.0.1.4")
        self.assertEqual(self.container(MEMBER, "hsm", USE).stderr, "")
        self.container(MEMBER, "hsm", f"key_mgmt_util singlecmd getHSMInfo; test ! -e {self.root}/data/client")
        # Changing the configuration through the second mount path must not break clients that use the first.
        self.container(MEMBER, "hsm", "configure-cli --log-level debug; configure-pkcs11 --log-level info")
        self.container(OWNER, "data", USE)
        library = json.loads(pathlib.Path(self.root, "engine/volume/client/etc/cloudhsm-pkcs11.cfg").read_text())
        self.assertEqual(library["clusters"][0]["cluster"]["hsm_ca_file"], f"{self.root}/hsm/client/etc/customerCA.crt")
        self.assertIn("belongs to user 1000, but you are running as user 1002, "
                      "who is not in the directory's group 54321",
                      self.container(STRANGER, "hsm", USE, check=False).stderr)

    def test_a_read_only_client_host(self):
        self.make_cluster()
        home = f"{self.root}/tmp/estate"
        self.estate.shell(f"mv engine/volume/estate {home}")
        used = self.container(MEMBER, "hsm", f"{USE} >&2; localhsm join", mode="ro", LOCALHSM_HOME=home)
        self.assertFalse(used.data["changed"])

    def test_a_read_only_estate_whose_path_starts_with_two_slashes(self):
        self.make_cluster()
        # Without a write-ahead log, the database is opened through a URI.
        with contextlib.closing(sqlite3.connect(f"{self.root}/engine/volume/estate/estate.db")) as database:
            database.execute("PRAGMA wal_checkpoint")
        self.container(OWNER, "hsm", "test ! -e hsm/estate/estate.db-wal; localhsm status; localhsm kms list-keys",
                       mode="ro", LOCALHSM_HOME=f"/{self.root}/hsm/estate")

    def repair(self, user, cause, **more):
        """Returns the command that 'localhsm doctor' suggests when the user can't access the estate."""
        self.assertNotEqual(self.container(user, "hsm", CHANGE, check=False, **more).status, 0)
        finding = self.container(user, "hsm", "localhsm doctor", check=False, **more).data["checks"][0]
        self.assertEqual((finding["check"], finding["result"]), ("rights", "broken"))
        self.assertIn(cause, finding["message"])
        return finding["command"]

    def test_doctor_suggests_a_working_copy_of_a_read_only_estate(self):
        self.make_cluster()
        more = {"mode": "ro", "HOME": f"{self.root}/tmp"}
        for user, access in (MEMBER, "--group 54321"), (OWNER, "--owner-only"):
            with self.subTest(access):
                self.container(OWNER, "data", f"localhsm set access {access}")
                command = self.repair(user, "Read-only file system", **more)
                self.container(user, "hsm", f"{command}; {CHANGE}; localhsm doctor", **more)

    def sudo_arguments(self, user, command):
        """Returns the arguments that sudo would receive after the user's shell has expanded the command."""
        return self.container(user, "hsm", f'sudo() {{ printf "%s\\n" "$@"; }}; {command}').stdout.splitlines()

    def test_doctor_suggests_sharing_the_estate_of_another_user(self):
        self.make_cluster()
        # The second user is in the group that the first repair sets.
        for damage, user in (("localhsm set access --owner-only", STRANGER),
                             ("chmod g= data/estate/estate.db", "1003:1002")):
            with self.subTest(damage):
                self.container(OWNER, "data", damage)
                words = self.sudo_arguments(user, self.repair(user, "owned by another user"))
                # Like sudo, reset the environment, so that localhsm is not in PATH.
                self.container("0:0", "hsm", shlex.join(["env", "PATH=/nonexistent", *words]),
                               LOCALHSM_HOME=None, LOCALHSM_CLIENT=None)
                for each in user, STRANGER, OWNER:
                    self.container(each, "hsm", f"{CHANGE}; localhsm doctor")

    def test_doctor_does_not_suggest_locking_out_the_group_of_an_estate(self):
        self.make_cluster()
        nobody = "65534:65534"
        self.assertEqual(self.sudo_arguments(nobody, self.repair(nobody, "log in again")),
                         ["usermod", "-a", "-G", "54321", "nobody"])
        self.container("65534:54321", "hsm", f"{CHANGE}; localhsm doctor")

    def test_numeric_group_ids(self):
        for group in ("54321", "+54321"):
            self.container(OWNER, "data", f"localhsm set access --owner-only; localhsm set access --group {group}")
            self.assertEqual(os.stat(f"{self.root}/engine/volume/estate/estate.key").st_mode & 0o777, 0o660)
        for group in ("4294967295", "99999999999", "12x", "+", "+root"):
            refused = self.container(OWNER, "data", f"localhsm set access --group {group}", check=False)
            self.assertRefused(refused, re.compile("^There is no group"))

    def start(self, user, script, variables):
        """Starts a container, and returns a function that runs the image's health check in it."""
        server = subprocess.Popen(self.command(user, "data", script), cwd=self.root, stdout=subprocess.DEVNULL,
                                  env=self.estate.environment(self.places("data"), variables))
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def is_healthy():
            self.assertIsNone(server.poll())
            first = self.estate.run("pgrep", "-P", str(server.pid), "-f", "^(sh -ec|localhsm) ").stdout.strip()
            return bool(first) and self.estate.run("nsenter", "-t", first, *JOIN, "health-check").status == 0
        return is_healthy

    def wait_for(self, condition):
        for _ in range(600):
            if condition():
                return
            time.sleep(0.2)
        self.fail("it did not happen")

    def test_documented_compose_file_works(self):
        self.estate.write("estate.json", re.search(r"(?s)<<'END'\n(.*?)END", PAGE)[1])
        os.chmod(self.estate.path("estate.json"), 0o644)
        user, script, variables = service("hsm")
        is_healthy = self.start(user, script.replace(" /", f" {self.root}/"), variables)
        self.wait_for(is_healthy)
        user, script, variables = service("app")
        variables = {name: re.sub("^/", f"{self.root}/", value) for name, value in variables.items()}
        joined, made = self.container(user, "hsm", script, **variables).answers
        self.assertTrue(joined["data"]["changed"])
        self.assertEqual(made["data"]["key"]["attributes"]["label"], "data")

    def test_health_check_script(self):
        self.container(OWNER, "data", "health-check")
        early = self.container(OWNER, "data", "health-check; localhsm serve --port 4599", check=False)
        self.assertIn("4599", early.stderr)
        self.assertNotEqual(early.status, 0)
        for options in ("--listen 127.0.0.2 --port=4600", "--listen=127.0.0.1:4601"):
            self.wait_for(self.start(OWNER, f"exec localhsm serve {options}", {}))

    def test_a_container_is_not_healthy_while_its_command_replaces_its_program(self):
        # During execve(2), the kernel briefly shows an empty command line.
        done = self.container("0:0", "data", "mount --bind /dev/null /proc/1/cmdline; health-check", check=False)
        self.assertEqual((done.status, done.stderr), (1, "The container's command is still starting.\n"))


if __name__ == "__main__":
    TRIAL = subprocess.run([*NAMESPACES, "--net", "true"], check=False, capture_output=True, encoding="utf-8")
    if os.geteuid() != 0 or TRIAL.returncode != 0:
        print("needs root, the right to make namespaces, and a / that is a mount point.", TRIAL.stderr.strip())
        sys.exit(SKIPPED)
    if "LOCALHSM_TEST_ISOLATED" in os.environ:
        lab.main()
    os.environ["LOCALHSM_TEST_ISOLATED"] = "1"
    os.execvp("unshare", ["unshare", "--net", "/usr/bin/python3", str(TREE / "tests/aws/loopback.py"), sys.executable,
                          *sys.argv])
