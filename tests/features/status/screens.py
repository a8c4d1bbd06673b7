#!/usr/bin/env python3
"""Tests the line width, order, and colors of the terminal output of status, doctor, check, drill, and audit-log."""

import os
import re
import unicodedata

import lab
from lab import ADMIN, ALICE, PASSWORD, LabTest
from terminal import Terminal

LONG_USER = "u" * 31
LONG_LABEL = "\u6f22\u5b57 " * 8 + "x" * 60
# Only lines that contain a command or a path may be wider than 80 columns.
COMMAND = re.compile(r" +(((Reproduce|Request|\w+ run|Then) +)?\S*(localhsm|cloudhsm-cli) |sh script.sh |/\S+$)")
COLOUR = re.compile(r"\x1b\[[\d;]*m")


def width(line):
    return sum(2 if unicodedata.east_asian_width(character) == "W" else 1 for character in line)


class ScreenTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.cluster = self.estate.clusters["source"]
        self.hsms = [hsm["hsm-id"] for hsm in self.estate.lab_command("status").data["clusters"][0]["hsms"]]

    def raw(self, *words, **env):
        """Returns a localhsm command's terminal output. Discards standard error, which contains progress messages."""
        command = ["/bin/sh", "-c", 'exec "$@" 2>/dev/null', "sh", self.lab.program("localhsm"), *words]
        with Terminal(command, self.estate.environment({"TERM": "xterm"}, env), self.estate.work) as terminal:
            terminal.wait()
            return terminal.raw.decode().replace("\r\n", "\n")

    def screen(self, *words):
        text = COLOUR.sub("", self.raw(*words))
        self.assertTrue(text.replace("\n", "").isprintable(), repr(text))
        self.assertEqual([line for line in text.splitlines() if width(line) > 80 and not COMMAND.match(line)], [])
        return text

    def create_user(self, name):
        self.estate.ask("user", "create", "--username", name, "--role", "crypto-user", "--password", PASSWORD,
                        as_user=ADMIN)

    def make_trouble(self):
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", self.cluster, "--tag-list",
                                "Key=Name,Value=" + "n" * 200)
        self.estate.lab_command("cloudhsmv2", "create-cluster", "--hsm-type", "hsm2m.medium", "--mode", "NON_FIPS",
                                "--subnet-ids", "subnet-0000000000000001a")
        self.estate.lab_command("fault", "set", "--hsm-id", self.hsms[1], "--kind", "lost-write")
        self.create_user(LONG_USER)
        self.estate.ask("key", "generate-symmetric", "aes", "--label", LONG_LABEL, "--key-length-bytes", "16",
                        as_user=ALICE)
        for kind in "slow", "throttled":
            self.estate.lab_command("fault", "set", "--hsm-id", self.hsms[1], "--kind", kind)

    def test_problems_fit_in_80_columns_and_are_listed_last(self):
        self.make_trouble()
        status = self.screen("status")
        self.assertRegex(status, r"(?s)^CLUSTER-ID.*\nestate: .*\nFound [1-9] critical")
        self.assertIn("x" * 60, re.sub(r"\n +", "", status))
        self.assertIn("\nHint: These clusters aren't ready to use yet", status)
        for command, order in ("doctor", ["ok", "skipped", "warning", "broken"]), \
                ("check", ["advice", "warning", "critical"]):
            text = self.screen(command)
            found = re.findall(rf"(?m)^({'|'.join(order)})\b", text)
            self.assertEqual((found, found[-1]), (sorted(found, key=order.index), order[-1]))
            self.assertEqual(text.split("\n\n")[-1].split(),
                             self.estate.run("localhsm", command).data["verdict"].split())

    def test_color_and_terminal_order_apply_only_to_a_terminal(self):
        self.make_trouble()
        for command, form in ("status", "table"), ("doctor", "table"), ("check", "text"):
            self.assertIn("\x1b[1;31m", self.raw(command))
            self.assertNotIn("\x1b", self.raw(command, NO_COLOR="1") + self.raw(command, TERM="dumb"))
            piped = self.estate.run("localhsm", command, "--output", form).stdout
            self.assertTrue(piped.replace("\n", "").isprintable())
        self.assertRegex(self.estate.lab_command("status", "--output", "table").stdout,
                         r"(?s)^estate: .*ADDRESSES")

    def test_doctor_aligns_its_columns_and_never_splits_a_path_or_a_command(self):
        self.make_trouble()
        client = self.estate.path("a directory with a long name, " + "n" * 40)
        self.estate.run("localhsm", "join", env={"LOCALHSM_CLIENT": client}, check=True)
        os.remove(f"{client}/etc/cloudhsm-cli.cfg")
        for columns in "80", "44":
            text = COLOUR.sub("", self.raw("doctor", LOCALHSM_CLIENT=client, COLUMNS=columns))
            rows = re.findall(r"(?m)^(ok +|skipped +|warning +|broken +)(\S+ +)\S", text)
            self.assertEqual({(len(result), len(check)) for result, check in rows}, {(9, 18)})
            self.assertIn(f" {client}/etc/cloudhsm-cli.cfg", text)
            text = COLOUR.sub("", self.raw("doctor", COLUMNS=columns))
            self.assertIn("'localhsm check'", text)
            self.assertEqual(set(re.findall(r"cluster-\w+", text)) - {"cluster-id"}, {self.cluster})

    def test_no_line_ends_inside_a_quoted_command(self):
        self.make_trouble()
        for words, command in ((["check"], "'user change-mfa token-sign'"),
                               (["plan", self.cluster, "--to", "cluster", "--region", "eu-west-1"], "'localhsm "),
                               (["up", "--help"], "'cloudhsm-cli key replicate'")):
            for columns in "20", "47", "80":
                with self.subTest(words[0], columns=columns):
                    text = COLOUR.sub("", self.raw(*words, COLUMNS=columns))
                    self.assertIn(command, text)
                    self.assertEqual(re.findall(r"(?m)(?:^|[ (])'[^'\n]*$", text), [])

    def test_quorum_values_stay_on_one_line(self):
        self.estate.up("officers", "--admins", "2", "--quorum", "2")
        self.assertIn("\n  Quorum: user 2, quorum 2, cluster 2\n", self.screen("status"))
        self.assertIn("; quorum: user 2,", self.estate.lab_command("status", "--output", "table").stdout)

    def test_drill_output_ends_with_the_result(self):
        self.estate.write("script.sh", f"CLOUDHSM_ROLE=admin CLOUDHSM_PIN='admin:{PASSWORD}' cloudhsm-cli user create "
                          f"--username {LONG_USER} --role crypto-user --password '{PASSWORD}'\n")
        text = self.screen("drill", "--", "sh", "script.sh", "w" * 100)
        self.assertRegex(text, r"(?s)\nProblem 1 of .* \(stuck\)\n.* \(silent\)\n.*\nDrill failed: ")
        self.assertRegex(text, r"\n  Reproduce +localhsm drill --only \S+ -- sh script.sh w{100}\n")
        self.assertRegex(text, r"\n  Command:\s+sh script.sh w{100}\n")

    def test_the_audit_log_has_a_line_for_each_event(self):
        self.estate.lab_command("clock", "advance", "--by", "1h")
        self.create_user("carol")
        self.estate.session("login --username bob --role crypto-user --password wrong-passw0rd")
        rows = [re.split(" +", line, maxsplit=4)[2:] for line in self.screen("audit-log", "--since", "30m").splitlines()
                if "hsm-" in line]
        self.assertEqual(len(rows), len(self.events("--since", "30m")))
        self.assertEqual(sorted(hsm for hsm, user, rest in rows
                                if user == "admin" and rest.split() == ["ok", "user", "created", "carol"]),
                         sorted(self.hsms))
        self.assertEqual([rows[-1][1], *rows[-1][2].split()[:2]], ["bob", "failed", "login"])

    def events(self, *words):
        return self.estate.lab_command("audit-log", *words).data["events"]

    def test_audit_log_since_and_limit_use_the_estate_clock(self):
        self.estate.lab_command("clock", "advance", "--by", "3d")
        before = self.events()
        self.estate.lab_command("clock", "advance", "--by", "2h")
        self.create_user("carol")
        everything = self.events()
        recent = self.events("--since", "1h")
        self.assertEqual(recent, everything[len(everything) - len(recent):])
        self.assertEqual([event for event in recent if event in before], [])
        self.assertIn("carol", recent[-1]["message"])
        self.assertEqual(self.events("--since", "2020-01-01", "--limit", "3"), everything[-3:])
        self.assertEqual(self.events("--since", "1h", "--limit", "1000"), recent)
        self.assertEqual(self.events("--since", "2999-01-01T00:00:00Z"), [])


if __name__ == "__main__":
    lab.main()
