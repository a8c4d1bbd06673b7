#!/usr/bin/env python3
"""Tests the "late" output variant (dialect) of the Client SDK 3 tools, and switching back to the "early" one.

Also tests that findAllKeys lists the keys of all users. The late.in transcripts cover more of the late variant.
"""

import pathlib
import re

import lab
from lab import PASSWORD

CMU = "cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg"
DIALOGUE = pathlib.Path(__file__).resolve().with_name("dialogue.exp")


class DialectTest(lab.LabTest):
    def answers(self):
        cmu = self.estate.run(*CMU, stdin="listUsers\n")
        kmu = self.estate.run("key_mgmt_util", stdin=f"loginHSM -u CU -s alice -p {PASSWORD}\nfindKey\n")
        return cmu.stdout, kmu.stdout

    def test_expect_drives_both_tools(self):
        for terminal in "xterm", "dumb":
            with self.subTest(terminal):
                self.estate = self.lab.estate("sdk3")
                self.estate.lab_command("set", "sdk3-dialect", "late")
                result = self.estate.run("expect", str(DIALOGUE), PASSWORD, env={"TERM": terminal}, check=True)
                for hidden in PASSWORD, "Secret":
                    self.assertNotIn(hidden, result.stdout)

    def test_early_dialect_is_the_default(self):
        self.estate = self.lab.estate("sdk3")
        default = self.answers()
        self.estate.lab_command("set", "sdk3-dialect", "late")
        for late, early in zip(self.answers(), default):
            self.assertNotEqual(late, early)
        self.estate.lab_command("set", "sdk3-dialect", "early")
        self.assertEqual(self.answers(), default)

    def test_find_all_keys_for_user_0_lists_keys_of_all_users(self):
        self.estate = self.lab.estate("sdk3")
        made = "".join(self.estate.shell(f"key_mgmt_util singlecmd loginHSM -u CU -s {user} -p '{PASSWORD}' "
                                         f"genSymKey -t 31 -s 32 -l {user}").stdout for user in ("alice", "bob"))
        listed = self.estate.run(*CMU, stdin=f"loginHSM CO admin {PASSWORD}\nfindAllKeys 0 0\n").stdout
        self.assertEqual([sorted(line.split(",")) for line in re.findall(r"0::2\n(.*)", listed)],
                         [sorted(re.findall(r"Key Handle: (\d+)", made))] * 2)


if __name__ == "__main__":
    lab.main()
