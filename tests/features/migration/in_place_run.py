#!/usr/bin/env python3
"""The runbook's in-place migration: rollback, lost keys, and failures of AWS calls while it waits."""

import os
import random
import re

import lab
import lists
from runbook_case import REGION, SOURCE, Inventory, RunbookTest, login

ROLLBACK = f"aws cloudhsmv2 modify-cluster --cluster-id {SOURCE} --hsm-type hsm1.medium --region {REGION}"
# After modify-cluster, this aws fails the first $FAILURES describe-clusters calls. $MODIFY replaces modify-cluster.
FAILING_AWS = """#!/bin/sh
PATH=${PATH#*:}
case $* in
*--generate-cli-skeleton*) ;;
*modify-cluster*) : >modified; eval "$MODIFY" ;;
*describe-clusters*)
    if [ -e modified ] && [ "$(wc -l <modified)" -lt "${FAILURES:-0}" ]; then
        echo >>modified
        echo 'An error occurred (InternalFailure) when calling the DescribeClusters operation' >&2
        exit 254
    fi ;;
esac
exec aws "$@"
"""


class InPlaceTest(RunbookTest):
    frozen = None

    def setUp(self):
        if not self.frozen:
            inventory = Inventory(random.Random(7), users=1)
            inventory.add("orders")
            inventory.add("ledger")
            self.make_estate(inventory)
            self.estate.freeze()
            type(self).frozen = self.estate, self.credentials
        self.estate, self.credentials = self.frozen
        self.estate.restore()
        self.make_plan("--to", "cluster")

    def cluster(self):
        return self.aws("cloudhsmv2", "describe-clusters")["Clusters"][0]

    def migrate_with(self, status, **variables):
        os.chmod(self.estate.write("shims/aws", FAILING_AWS), 0o700)
        return self.migrate(status=status, env=variables)

    def test_the_printed_rollback_works_and_the_next_run_notices_it(self):
        self.estate.lab_command("set", "lag", "realistic")
        output = self.migrate().stdout
        log, = self.book.glob("*.log")
        before, after = log.read_text().split("Change 1:")
        self.assertRegex(before, rf"24 hours .* until about \d{{4}}-.*\n.*{ROLLBACK}")
        self.assertIn(ROLLBACK, after.partition("Waiting until")[0])
        summary = output.partition("Migration complete.")[2]
        self.assertIn(f"The rollback deadline is {self.cluster()['HsmTypeRollbackExpiration'][:19]}", summary)
        self.estate.shell(re.search(f"localhsm run -- {ROLLBACK}", summary)[0])
        self.estate.lab_command("clock", "advance", "--by", "3h")
        self.assertEqual(self.cluster()["HsmType"], "hsm1.medium")
        self.assertIn("The cluster was rolled back", self.migrate("--preflight").stdout)
        self.assertIn("- The cluster was rolled back", self.migrate().stdout)
        self.assertEqual(self.cluster()["HsmType"], "hsm2m.medium")

    def test_the_advice_for_a_lost_key_keeps_its_record(self):
        self.aws("cloudhsmv2", "modify-cluster", "--cluster-id", SOURCE, "--hsm-type", "hsm2m.medium")
        self.estate.ask("key", "delete", "--filter", "attr.label=ledger", as_user=login("user0"))
        result = self.migrate(status=1)
        self.assertRegex(result.stderr, '"ledger" failed.*roll back.*--leave-key.*Don\'t overwrite the old inventory')
        self.assertNotIn("'collect'", result.stdout + result.stderr)
        self.assertIn(ROLLBACK, result.stdout)
        self.estate.lab_command("plan", "--lists", "lists", "--to", "cluster", "--leave-key", "ledger", "--runbook",
                                str(self.book))
        self.migrate()
        self.assertEqual(len(self.aws("cloudhsmv2", "describe-clusters")["Clusters"]), 1)

    def test_failed_status_checks_do_not_end_the_wait(self):
        self.estate.lab_command("set", "lag", "realistic")
        self.assertIn("will be retried", self.migrate_with(0, FAILURES="3").stderr)
        self.assertMigrated()

    def test_an_interrupted_run_says_that_aws_is_still_working(self):
        self.estate.lab_command("set", "lag", "realistic")
        output = self.migrate_with(130, MODIFY='kill -TERM "$RUNBOOK"').stdout
        self.assertRegex(output, f"interrupted(?s:.*)AWS is still working on {SOURCE}(?s:.*){ROLLBACK}")
        self.assertIn("AWS is already changing the HSM type", self.migrate_with(0, MODIFY="exit 9").stdout)

    def test_a_lost_response_is_not_taken_for_a_rejection(self):
        self.assertIn("but AWS has accepted it", self.migrate_with(0, MODIFY='aws "$@" >/dev/null; exit 255').stderr)
        self.assertMigrated()

    def test_a_rejected_request_is_not_taken_for_a_rollback(self):
        result = self.migrate_with(1, MODIFY="echo 'An error occurred (AccessDeniedException)' >&2; exit 254")
        self.assertRegex(result.stderr, f"AccessDeniedException.*{SOURCE} is ACTIVE, with hsm1.medium HSMs")
        self.assertNotIn("rolled", self.migrate("--preflight").stdout)

    def test_a_migration_that_aws_reverts_shows_the_reason(self):
        self.estate.lab_command("set", "lag", "realistic")
        fault = f"localhsm fault set --hsm-id {lists.hsm(1)['HsmId']} --kind unreachable >/dev/null"
        result = self.migrate_with(1, MODIFY=f'aws "$@"; {fault}; exit')
        self.assertRegex(result.stderr, "AWS reverted it.*with hsm1.medium HSMs.*an HSM does not answer")
        self.assertIn("AWS has no operation in progress", result.stdout)


if __name__ == "__main__":
    lab.main()
