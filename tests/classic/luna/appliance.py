#!/usr/bin/env python3
"""Tests lunash, the Luna appliance shell: its commands, limits, concurrent sessions, and stored data."""

import concurrent.futures
import shlex

import tables
import lab
from terminal import Terminal

LOGIN = "hsm login -password so-password"
CREATE = "partition create -password web-password -domain web-domain -force -partition"
# Setup commands that must run before the help example of each of these commands can succeed.
BEFORE = {
    "audit changePwd": ["audit init -password audit-password -force"],
    "client assignPartition": ["client register -client web -hostname web"],
    "hsm update firmware": [f"{LOGIN} hsm firmware rollback -force",
                            "hsm init -label old -password so-password -domain example -force"],
}


class ApplianceTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("luna")

    def lunash(self, line, check=True):
        return self.estate.run("lunash", *shlex.split(line), check=check)

    def terminal(self):
        return Terminal([self.lab.program("lunash")], self.estate.environment(), self.estate.work)

    def at_once(self, lines):
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            return list(pool.map(lambda line: self.lunash(line, check=False), lines))

    def test_every_command_has_help_a_usage_error_and_an_example_that_works(self):
        for command in tables.programs(with_look=True)["lunash"][0]:
            with self.subTest(command=command.path):
                self.setUp()
                for line in BEFORE.get(command.path, []):
                    self.lunash(line)
                self.lunash(f"{LOGIN} {command.examples[0]['command']}")
                if command.path != "help":
                    self.assertIn(f"Syntax: {command.path}", self.lunash(f"{command.path} -h").stdout)
                    result = self.lunash(f"{command.path} -zz", check=False)
                    self.assertEqual(result.status, 2)
                    self.assertRegex(result.stderr, rf"(?s)^Error: unknown option.*\nSyntax: {command.path}")

    def test_twenty_partitions_at_most(self):
        results = self.at_once(f"{LOGIN} {CREATE} p{i}" for i in range(21))
        self.assertEqual(sum("licensed for 20 partitions" in result.stdout for result in results), 2)
        self.assertRegex(self.lunash("hsm show").stdout, r"Free Space Left \(Bytes\): +12\n")

    def test_concurrent_password_failures_count_toward_lockout(self):
        results = self.at_once(["partition clear -partition partition1 -password wrong-one -force"] * 12)
        self.assertEqual(sum("PIN_INCORRECT" in result.stdout for result in results), 10)
        self.assertEqual(sum("locked out" in result.stdout for result in results), 2)

    def test_login_ends_after_a_factory_reset_or_an_outage(self):
        for script in ("lunash hsm factoryReset -f && lunash hsm init -l new -p so-password -d example -f",
                       "localhsm fault set --hsm-id 150001 --kind unreachable && localhsm fault clear"):
            with self.subTest(script=script), self.terminal() as terminal:
                terminal.expect("lunash:>")
                terminal.line("hsm login")
                terminal.expect(r"password:\s+> ")
                terminal.line("so-password")
                terminal.expect("successful.*lunash:>")
                self.assertNotIn("so-password", terminal.everything)
                self.estate.shell(script)
                terminal.line(f"{CREATE} web")
                terminal.expect("is not logged in")

    def test_snapshot_restores_a_zeroized_hsm(self):
        before = self.lunash(f"{LOGIN} hsm show").stdout
        self.estate.lab_command("snapshot", "save", "luna.snapshot")
        self.lunash("hsm factoryReset -force")
        self.estate.lab_command("snapshot", "load", "luna.snapshot", "--replace")
        self.assertEqual(self.lunash(f"{LOGIN} hsm show").stdout, before)

    def test_tampered_database_rows_are_rejected(self):
        for change in "size = size + 1", "name = '150001002'", "number = 999", "sealed = NULL":
            with self.subTest(change=change):
                self.setUp()
                self.estate.sql(f"UPDATE luna SET {change} WHERE name = '150001001'")
                self.assertIn("the 'luna' table", self.lunash("partition list", check=False).stdout)
                result = self.estate.shell("localhsm snapshot save s && localhsm snapshot load s --replace",
                                           check=False)
                self.assertIn("had been altered from outside", result.stdout)

    def test_passwords_and_domains_are_not_stored_in_plaintext(self):
        self.estate.lab_command("set", "journal", "on")
        self.lunash(f"{LOGIN} par create -pas web-password -dom web-domain -f -par web-name")
        stored = self.estate.stored()
        for text, is_there in (b"web-name", True), (b"so-password", False), (b"web-pass", False), (b"web-dom", False):
            self.assertEqual(text in stored, is_there, text)

    def test_the_syslog_drops_its_oldest_lines(self):
        pair = "client register -c web -hostname web\nclient delete -c web -f\n"
        self.estate.run("lunash", stdin=pair * 1000, check=True)
        log = self.lunash("syslog tail -entries 5000").stdout
        self.assertEqual((log.count(" hsm-"), log.count("Client web")), (2000, 2000))


if __name__ == "__main__":
    lab.main()
