#!/usr/bin/env python3
"""Tests the invariants that the runbook package's docstring promises to someone who reviews its code.

The invariants about passwords and about reading changes back are tested in runbook_safety.py and runbook_faults.py.
"""

import ast
import random
import re
import unittest

import lab
from runbook_case import REGION, ROOT, SOURCE, Inventory, RunbookTest

PACKAGE = ROOT / "scripts" / "migrate" / "runbook"
KEY_TABLE = (ROOT / "include" / "localhsm" / "key-table.h").read_text()
TO_KMS, IN_PLACE = ("--to", "kms"), ("--to", "cluster")


def modules_matching(pattern, directory=PACKAGE):
    return {path.stem for path in directory.glob("*.py") if re.search(pattern, path.read_text())}


def constant(module, name):
    """Reads a constant without importing the module, which would write bytecode into the source tree."""
    statements = ast.parse((PACKAGE / f"{module}.py").read_text()).body
    value, = (statement.value for statement in statements
              if isinstance(statement, ast.Assign) and getattr(statement.targets[0], "id", None) == name)
    return ast.literal_eval(value)


class SourceTest(unittest.TestCase):
    def test_only_one_module_starts_processes(self):
        self.assertEqual(modules_matching(r"subprocess|os\.(system|popen|exec|spawn|posix_spawn|fork)|import pty"),
                         {"host"})

    def test_few_modules_run_aws_and_cloudhsm_cli_commands(self):
        # guards.py and main.py only check the version, and summary.py and in_place.py only print a command.
        self.assertEqual(modules_matching(r'[\[(,] ?"aws", "?[^"]'), {"aws", "guards", "main", "summary", "in_place"})
        self.assertEqual(modules_matching(r"self\._cli\b|\[cli, |\(cli, "),
                         {"client", "password_commands", "guards", "main"})

    def test_only_one_module_deletes_keys_and_one_deletes_hsms(self):
        self.assertEqual(modules_matching(r'"delete"'), {"temporary"})
        self.assertEqual(modules_matching(r'"delete-|-deletion"'), {"backup"})

    def test_every_boolean_attribute_of_the_simulator_is_compared(self):
        """Session keys aren't migrated, so 'token' is always true."""
        attributes = re.findall(r'X\(ATTR_\w+, +\d+, +"([\w-]+)", +BOOL,', KEY_TABLE)
        self.assertCountEqual([*constant("keys", "FLAGS"), *constant("keys", "ORIGIN_FLAGS"), "token"], attributes)

    def test_the_defaults_match_the_simulator(self):
        """The default of 'sensitive' depends on the key's class, so the table doesn't have it."""
        attributes = re.findall(r'X\(ATTR_\w+, +\d+, +"([\w-]+)", +BOOL,.*TRUE_BY_DEFAULT', KEY_TABLE)
        self.assertCountEqual(constant("transfer", "TRUE_BY_DEFAULT"), [*attributes, "sensitive"])

    def test_every_curve_of_the_simulator_is_known(self):
        curves = {alias or name: (int(size), oid.replace("\\x", "")[4:]) for name, alias, size, oid in re.findall(
            r'X\(CURVE_\w+, +"(\w+)", +(?:NULL|"(\w+)"), +\d+, +(\d+), +\d+, +"(.*)"\)', KEY_TABLE)}
        self.assertEqual(constant("keys", "POINT_LENGTHS"),
                         {name: size if name == "ed25519" else 2 * size + 1 for name, (size, _) in curves.items()})
        self.assertEqual(constant("der", "CURVE_IDENTIFIERS"),
                         {name: oid for name, (_, oid) in curves.items() if name != "ed25519"})


class GateTest(RunbookTest):
    def setUp(self):
        inventory = Inventory(random.Random(1), 1)
        inventory.users[1]["quorum"] = []
        inventory.add("data")
        self.make_estate(inventory)

    def test_the_in_place_package_has_one_change_and_rejects_other_plans(self):
        self.make_plan(*TO_KMS)
        other_plan = (self.book / "plan.json").read_text()
        self.make_plan(*IN_PLACE)
        package = self.book / "runbook"
        # Only in_place.py starts a change. The other three modules just forward changes to gate.py.
        self.assertEqual(modules_matching(r"\.change\w*\(", package), {"in_place", "accounts", "aws", "client"})
        self.assertEqual(re.findall(r'\.change\w*\([^"]*"(\S+)", "(\S+)"', (package / "in_place.py").read_text()),
                         [("cloudhsmv2", "modify-cluster")])
        (self.book / "plan.json").write_text(other_plan)
        self.assertIn("type 'kms', but the runbook was generated for a different", self.migrate(status=1).stderr)

    def test_a_change_during_the_preflight_or_outside_the_gate_stops_the_run(self):
        self.make_plan(*TO_KMS)
        aws = f"'{REGION}', 'cloudhsmv2', 'delete-cluster', '--cluster-id', '{SOURCE}'"
        last_step = "self._check_files()"
        for call in (f"self.aws.change({aws}, only_if=None)", f"self.aws.read({aws})", f"self.aws.read_words({aws})",
                     "self.source.admin().change('key', 'delete', only_if=None)",
                     "self.source.admin().read('key', 'delete')"):
            with self.subTest(call=call):
                self.edit_module("route", last_step, call)
                last_step = call
                self.assertRegex(self.migrate("--single-commands", status=1).stderr,
                                 "Internal error: .* was (blocked|not run)")
                self.assertEqual(self.count_calls("delete"), 0)


if __name__ == "__main__":
    lab.main()
