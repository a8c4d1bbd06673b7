#!/usr/bin/env python3
"""Tests that 'localhsm compare' safely quotes key labels in the commands that it suggests.

The labels are random strings of shell metacharacters and control characters. The commands must have only their intended
effect in bash, in zsh, and in an interactive cloudhsm-cli session. Set LOCALHSM_TEST_SEED to get different labels.
"""

import os
import random
import shutil

import lab
from lab import ADMIN, LOGIN_ALICE, PASSWORD, LabTest

ADMIN_LINE = f"user create --username mallory --role admin --password {PASSWORD}"
PIECES = ("\n", "\r\n", "\t", " ", "'", '"', "\\", "\\n", "$'", "$(touch pwned)", "`touch pwned`", ";touch pwned;",
          "| touch pwned", "> pwned", "--value", "=", "-", "--", "!!", "#", "~", "*", "{a,b}", "%s", "\x1b[2J", "\x7f",
          "\x9b", "\u202e", "\u200b", "\u2028", "\ufeff", "\u00ad", "\U000e0041", "\u00fc", "\u6f22", "\U0001f600",
          "quit", "x", "1", f"\n{ADMIN_LINE}\n", f"'\n{ADMIN_LINE}\n'", "\\\n")
CREDENTIALS = {f"{prefix}CLOUDHSM_{name}": value for prefix in ("", "DESTINATION_")
               for name, value in (("ROLE", "crypto-user"), ("PIN", f"alice:{PASSWORD}"))}
KEYS = 12


class HostileTextTest(LabTest):
    def setUp(self):
        seed = lab.SEED
        print(f"LOCALHSM_TEST_SEED={seed}", flush=True)
        self.random = random.Random(seed)
        self.estate = self.lab.estate("clones")
        self.source, self.destination = (self.estate.clusters[name] for name in ("source", "destination"))
        logins = [f"{LOGIN_ALICE} --cluster-id {cluster}" for cluster in (self.source, self.destination)]
        self.estate.session(*logins, *self.commands(), words=["--cluster-id", self.source])
        self.users = [self.names(cluster) for cluster in (self.source, self.destination)]

    def names(self, cluster):
        return [user["username"] for user in self.estate.ask("user", "list", "--cluster-id", cluster)["users"]]

    def commands(self):
        differences = self.estate.lab_verdict("compare", "--source-cluster-id", self.source, "--destination-cluster-id",
                                              self.destination).data["differences"]
        return list(dict.fromkeys(each["command"] for each in differences if "command" in each))

    def text(self):
        """Returns a random label. Labels are limited to 127 characters."""
        text = "".join(self.random.choices(PIECES, k=self.random.randint(1, 6)))[:127]
        return text.encode("utf-8", "ignore").decode()

    def labels(self, cluster):
        keys = self.estate.ask("key", "list", "--max-items", "100", "--cluster-id", cluster, as_user=lab.ALICE)
        return {key["key-reference"]: key["attributes"]["label"] for key in keys["matched_keys"]}

    def rename_all(self):
        """Gives the source cluster's keys random labels without using a shell. Returns the labels by key reference."""
        wanted = {}
        for reference in list(self.labels(self.source))[:KEYS]:
            wanted[reference] = self.text()
            self.estate.ask("key", "set-attribute", "--filter", f"key-reference={reference}", "--name", "label",
                            f"--value={wanted[reference]}", "--cluster-id", self.source, as_user=lab.ALICE)
        return wanted

    def expect(self, wanted):
        """Asserts that the destination's keys have the 'wanted' labels, and that the commands had no side effects."""
        self.assertEqual(wanted, {key: label for key, label in self.labels(self.destination).items() if key in wanted})
        self.assertEqual(self.users, [self.names(cluster) for cluster in (self.source, self.destination)])
        self.assertFalse(os.path.exists(self.estate.path("pwned")))
        self.assertEqual([], self.commands())

    def check_printable(self, commands):
        for line in commands:
            self.assertTrue(line.isprintable(), repr(line))

    def run_by(self, shell, locale):
        commands = self.commands()
        self.check_printable(commands)
        self.estate.write("commands", "".join(f"cloudhsm-cli {line} || exit\n" for line in commands).encode())
        result = self.estate.run("bash", "-c", f"LC_ALL={locale} {shell} <commands", env=CREDENTIALS, timeout=600)
        self.assertEqual(result.status, 0, str(result))

    def test_labels_cannot_inject_commands_into_a_shell(self):
        for shell, locale in (("bash", "C"), ("bash", "C.UTF-8"), ("zsh", "C"), ("zsh", "C.UTF-8")):
            with self.subTest(shell=shell, locale=locale):
                if not shutil.which(shell):
                    self.skipTest(f"there is no {shell}")
                wanted = self.rename_all()
                self.run_by(shell, locale)
                self.expect(wanted)

    def test_labels_cannot_inject_commands_into_an_interactive_session(self):
        for _ in range(4):
            wanted = self.rename_all()
            commands = self.commands()
            self.check_printable(commands)
            result = self.estate.session(f"{LOGIN_ALICE} --cluster-id {self.destination}", *commands,
                                         words=["--cluster-id", self.destination], timeout=600)
            codes = [answer["error_code"] for answer in result.answers]
            self.assertEqual([0] * (1 + len(commands)), codes, str(result))
            self.expect(wanted)

    def test_usernames_with_special_characters_are_rejected(self):
        for piece in PIECES:
            if piece in ("quit", "x", "1"):
                continue
            result = self.estate.cli("user", "create", f"--username=x{piece}", "--role", "crypto-user", "--password",
                                     PASSWORD, "--cluster-id", self.source, as_user=ADMIN)
            self.assertNotEqual(result.status, 0, repr(piece))
        self.assertEqual(self.users[0], self.names(self.source))


if __name__ == "__main__":
    lab.main()
