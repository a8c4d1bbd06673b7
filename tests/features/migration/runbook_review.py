#!/usr/bin/env python3
"""What a reviewer relies on: each route has a script of its own parts, and only one function changes anything."""

import os
import pathlib
import random
import re

import lab
from runbook_case import SOURCE, Inventory, RunbookTest

WHOLE = pathlib.Path(os.environ.get("LOCALHSM_TEST_BUILD", lab.BUILD), "scripts", "migrate", "migrate.sh")
ROUTES = {"in-place": ["--to", "cluster"], "kms": ["--to", "kms"],
          "clone": ["--to", "cluster", "--region", "us-west-2"], "cluster": ["--to", "cluster", "--mode", "NON_FIPS"]}
# The functions that a route's script names but lacks. Add one only if a condition keeps that route from calling it.
TO_CLUSTERS = {"check_added_destination", "check_destination", "check_destination_again", "check_labels",
               "check_planned_users", "has_same_copies", "is_in_clone", "migrate_to_cluster"}
IN_PLACE = {"await_migration", "check_in_place_end", "check_plan_in_place", "choose_levels_in_place", "guard_keys_of",
            "migrate_in_place"}
NEVER_CALLED = {
    "in-place": TO_CLUSTERS | {"ask_parser", "check_approvals", "check_key_types", "check_kms_keys_again",
                               "check_unsettled", "clear_approval", "drop_other_keys", "flush", "leave_key_store",
                               "migrate_to_kms", "remove_temporary_keys", "start_batch", "warn_of_undecided"},
    "kms": TO_CLUSTERS | IN_PLACE | {"check_unseen_on_clone", "take_copy"},
    "clone": IN_PLACE | {"activate_cluster", "check_ca", "check_first_admin", "check_kms_keys_again",
                         "initialize_cluster", "make_ca", "migrate_to_kms"},
    "cluster": IN_PLACE | {"check_kms_keys_again", "check_unseen_on_clone", "clone_keys_of_owner", "find_extra_hsm",
                           "find_source_certificates", "migrate_to_kms", "provide_backup", "remove_extra_hsm"}}


def functions(script):
    return set(re.findall(r"^(\w+)\(\) ", script, re.M))


def words(script):
    """Those that may be calls: comments, messages and the names of variables are left out."""
    return set(re.findall(r"(?<![-$\w{])\w+(?![-=\[\w])", re.sub(r"(?m)(^|\s)#.*|'[^'\n]*'|\"[^\"\n]*\"", " ", script)))


class ReviewTest(RunbookTest):
    def setUp(self):
        inventory = Inventory(random.Random(1), 1)
        inventory.users[1]["quorum"] = []
        inventory.add("data")
        self.make_estate(inventory)

    def test_a_route_has_the_functions_that_it_calls(self):
        whole = WHOLE.read_text()
        for route, options in ROUTES.items():
            with self.subTest(route=route):
                self.make_plan(*options)
                script = (self.book / "migrate.sh").read_text()
                self.assertEqual(re.findall(r"^routes\+=\((.*)\)", script, re.M), [route])
                self.assertEqual((functions(whole) - functions(script)) & words(script), NEVER_CALLED[route])
                if route == "in-place":
                    self.assertEqual(re.findall(r"^\t+(?:aws|hsm)_change \w+ \w+ (\S+)", script, re.M),
                                     ["modify-cluster"])

    def test_the_script_of_another_route_refuses_and_the_whole_one_works(self):
        self.make_plan(*ROUTES["in-place"])
        script = (self.book / "migrate.sh").read_text()
        self.make_plan(*ROUTES["kms"])
        (self.book / "migrate.sh").write_text(script)
        self.assertIn("this script is for: in-place", self.migrate(status=1).stderr)
        (self.book / "migrate.sh").write_text(WHOLE.read_text())
        self.assertIn("kms create-key", self.migrate("--dry-run").stdout)

    def test_a_preflight_that_tries_a_change_ends(self):
        self.make_plan(*ROUTES["kms"])
        script = (self.book / "migrate.sh").read_text()
        call, command = f"source cloudhsmv2 delete-cluster --cluster-id {SOURCE}", "source key delete"
        for line in f"aws_change {call}", f"call_aws {call}", f"hsm_change {command}", f"run_cli {command}":
            with self.subTest(line=line):
                (self.book / "migrate.sh").write_text(script.replace("\npreflight() {", f"\npreflight() {{\n{line}"))
                self.assertRegex(self.migrate(status=1).stderr, "a bug: .* was not run")
                self.assertEqual(self.count_calls("delete"), 0)


if __name__ == "__main__":
    lab.main()
