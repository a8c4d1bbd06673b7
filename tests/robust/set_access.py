#!/usr/bin/env python3
"""Tests that `localhsm set access` changes nothing if it fails, and doesn't lock out the owner if it is killed.

usage: set_access.py BREAKER
"""

import grp
import json
import os
import shutil
import sys

import lab

BREAKER = sys.argv.pop(1)
SKIPPED = 77
OWNER, MEMBER = 1234, 1235
GROUP, OTHER_GROUP, FOREIGN_GROUP = (group.gr_name for group in grp.getgrall()[1:4])
OPEN, MOVE, CLOSE = (f"localhsm set access {words}"
                     for words in (f"--group {GROUP}", f"--group {OTHER_GROUP}", "--owner-only"))
USE = "cloudhsm-cli user list"


class SetAccessTest(lab.LabTest):

    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.estate.shell(f"{USE} && chmod -R a+rX {self.lab.prefix} && chmod a+rx . .. {self.lab.dir} && "
                          f"chown -R {OWNER}:{OWNER} ..")

    def run_as(self, user, command, check=True):
        groups = f"{GROUP},{OTHER_GROUP}" if user == OWNER else GROUP
        return self.estate.shell(f"setpriv --reuid {user} --regid {user} --groups {groups} env {command}; exit $?",
                                 check=check)

    def rights(self):
        """Lists the owner, group, and mode of the estate's and client's files, except for logs and SQLite's temporary
        files.
        """
        return self.estate.shell("find ../home ../client ! -name 'estate.db-*' ! -name 'cloudhsm-cli.log*' "
                                 "-printf '%p %U %G %m\\n' | sort").stdout

    def assertFailsWhole(self, command, path):
        before = self.rights()
        refused = self.run_as(OWNER, command, check=False)
        self.assertRegex(refused.data, f"^Cannot change the permissions of .*/{path}: ")
        self.assertIn(". You must own that path and belong to the group that is being given access. "
                      "Alternatively, run the command with sudo -E. Nothing was changed",
                      refused.data)
        self.assertEqual(self.rights(), before)
        self.run_as(OWNER, USE)

    def test_failure_to_grant_group_access_changes_nothing(self):
        self.estate.shell("touch ../client/run/roots.log")
        self.assertFailsWhole(OPEN, "roots.log")

    def test_failure_to_change_or_revoke_the_group_changes_nothing(self):
        self.run_as(OWNER, OPEN)
        self.estate.shell("chown 0 ../client/run")
        self.assertFailsWhole(MOVE, "run")
        self.assertFailsWhole(CLOSE, "run")
        self.run_as(MEMBER, USE)

    def test_owner_outside_the_group(self):
        self.estate.shell(f"chgrp -R {FOREIGN_GROUP} ..")
        self.assertFailsWhole(f"localhsm set access --group {FOREIGN_GROUP}", "etc")

    def test_owner_only_works_after_group_members_write_files(self):
        for closer, command in ((OWNER, "touch ../client/run/members.log"), (0, "configure-cli --log-level warn")):
            self.run_as(OWNER, OPEN)
            self.run_as(MEMBER, f"sh -c 'umask 007; {command}'")
            self.run_as(closer, CLOSE)
            self.run_as(OWNER, USE)
            self.assertEqual(self.run_as(MEMBER, USE, check=False).status, 1)

    def test_members_can_use_the_signing_keys_of_each_other(self):
        register = f"localhsm approve --register {{}}:{lab.PASSWORD}".format
        read_keys = "sh -c 'cat ../home/user-keys/*/alice.pem ../home/user-keys/*/bob.pem'"
        self.run_as(OWNER, register("alice"))
        self.assertEqual(self.run_as(OWNER, OPEN).stderr, "")
        self.run_as(MEMBER, register("bob"))
        for user in OWNER, MEMBER:
            self.run_as(user, read_keys)
        self.estate.shell("chmod g= ../home/user-keys")
        challenge = {"unsigned": "A" * 43 + "=", "signed": ""}
        self.estate.write("token", json.dumps({"version": "2.0", "tokens": [challenge]}))
        self.estate.shell("chmod a+r token")
        self.assertIn("don't have permission", self.run_as(MEMBER, "localhsm approve token --as bob", check=False).data)
        self.assertIn("set access --group", self.first_finding(MEMBER)["command"])
        self.run_as(OWNER, CLOSE)
        self.assertEqual(self.estate.shell(f"find ../home/user-keys -user {OWNER} -perm /go=rwx").stdout, "")

    def first_finding(self, user):
        return self.run_as(user, "localhsm doctor", check=False).data["checks"][0]

    def test_a_parent_directory_that_shuts_the_group_out_is_reported(self):
        self.estate.shell("chmod go= ..")
        command = f"chmod o+x {os.path.dirname(self.estate.home)}"
        self.assertIn(f"\n  {command}\n", self.run_as(OWNER, OPEN).stderr)
        self.assertEqual(self.first_finding(OWNER)["command"], command)
        self.assertEqual(self.first_finding(MEMBER)["command"], f"sudo {command}")
        self.run_as(OWNER, command)
        self.run_as(MEMBER, USE)

    def test_kill_at_each_step(self):
        breaker = f"LD_PRELOAD={shutil.copyfile(BREAKER, self.estate.path('breaker.so'))}"
        for before, command in ((CLOSE, OPEN), (OPEN, MOVE), (OPEN, CLOSE)):
            self.run_as(OWNER, before)
            self.run_as(OWNER, f"{breaker} BREAK_TRACE=trace {command}")
            wanted = self.rights()
            steps = [number for number, kind in enumerate(self.estate.read("trace").decode(), 1) if kind == "m"]
            self.assertGreater(len(steps), 8)
            for step in steps:
                with self.subTest(command=command, step=step):
                    self.run_as(OWNER, before)
                    killed = self.run_as(OWNER, f"{breaker} BREAK_WITH=kill BREAK_AT={step} {command}", check=False)
                    self.assertEqual(killed.status, 137)
                    self.run_as(OWNER, f"sh -c '{USE} && {command}'")
                    self.assertEqual(self.rights(), wanted)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("Only root can act as several users.")
        sys.exit(SKIPPED)
    lab.main()
