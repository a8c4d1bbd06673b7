#!/usr/bin/env python3
"""Tests that a resource's dates are correct when first shown, and that later clock changes don't alter them."""

import datetime
import re
import time

import lab
from clock import clock_of, set_clock

DAY = 86400


class DatesTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm1")

    def ask(self, line, **more):
        return self.estate.lab_command(*line.split(), **more).stdout.strip()

    def dates(self, line, **more):
        return dict(re.findall(r'"(\w+)": "(\d{4}-\d\d-\d\dT[^"]+)"', self.ask(line, **more)))

    def wrong_clock(self, seconds):
        path = self.estate.path(f"clock{seconds}")
        set_clock(path, seconds)
        return clock_of(path)

    def make_resources(self):
        """Creates resources that have dates, and returns the commands that show those dates.

        The result maps each command to its date fields, and each field to the expected number of days from now.
        """
        key, doomed = (self.ask("kms create-key --query KeyMetadata.KeyId --output text") for _ in range(2))
        cluster = self.estate.up("source", "--hsm-type", "hsm1.medium")["cluster-id"]
        self.ask(f"cloudhsmv2 modify-cluster --cluster-id {cluster} --hsm-type hsm2m.medium")
        backup = self.ask("cloudhsmv2 describe-backups --query Backups[0].BackupId --output text")
        for line in (f"kms create-alias --alias-name alias/a --target-key-id {key}",
                     f"kms create-grant --key-id {key} --grantee-principal arn:aws:iam::111122223333:role/r "
                     "--operations Encrypt",
                     f"kms enable-key-rotation --key-id {key}",
                     f"kms rotate-key-on-demand --key-id {key}",
                     f"kms schedule-key-deletion --key-id {doomed}",
                     f"cloudhsmv2 copy-backup-to-region --backup-id {backup} --destination-region eu-west-1",
                     f"cloudhsmv2 delete-backup --backup-id {backup}"):
            self.ask(line)
        return {
            f"kms describe-key --key-id {doomed}": {"CreationDate": 0, "DeletionDate": 30},
            f"kms list-aliases --key-id {key}": {"CreationDate": 0, "LastUpdatedDate": 0},
            f"kms list-grants --key-id {key}": {"CreationDate": 0},
            f"kms get-key-rotation-status --key-id {key}": {"NextRotationDate": 365},
            f"kms list-key-rotations --key-id {key}": {"RotationDate": 0},
            f"cloudhsmv2 describe-clusters --filters clusterIds={cluster}":
                {"CreateTimestamp": 0, "HsmTypeRollbackExpiration": 1},
            f"cloudhsmv2 describe-backups --filters backupIds={backup}": {"CreateTimestamp": 0, "DeleteTimestamp": 7},
            "cloudhsmv2 describe-backups --region eu-west-1": {"CreateTimestamp": 0, "CopyTimestamp": 0},
        }

    def check_dates(self):
        began = time.time()
        expected = self.make_resources()
        shown = {line: self.dates(line) for line in expected}
        for line, members in expected.items():
            for member, days in members.items():
                made = datetime.datetime.fromisoformat(shown[line][member]).timestamp() - days * DAY
                self.assertTrue(began - 1 <= made <= time.time(), (line, member, shown[line]))
        for env in self.wrong_clock(7200), self.wrong_clock(-DAY), {}:
            self.assertEqual({line: self.dates(line, env=env) for line in shown}, shown)
        for line in ("clock advance --by 1h", "clock reset", "clock set --time 2020-01-01", "snapshot save saved",
                     "snapshot load --replace saved"):
            self.ask(line)
        self.assertEqual({line: self.dates(line) for line in shown}, shown)

    def test_dates_are_correct_and_stable_in_a_new_estate(self):
        self.check_dates()

    def test_dates_are_correct_and_stable_after_the_clock_is_set_back(self):
        self.ask("clock advance --by 3h", env=self.wrong_clock(3600))
        self.ask("clock reset")
        self.check_dates()

    def test_dates_are_correct_and_stable_after_an_old_snapshot_is_loaded(self):
        self.ask("snapshot save fixture")
        self.ask("snapshot load --replace fixture", env=self.wrong_clock(100 * DAY))
        self.ask("snapshot save --replace fixture", env=self.wrong_clock(100 * DAY))
        self.ask("snapshot load --replace fixture")
        self.check_dates()

    def test_nothing_ages_inside_a_snapshot(self):
        later = self.wrong_clock(100 * DAY)
        key = self.ask("kms create-key --query KeyMetadata.KeyId --output text")
        self.ask(f"kms schedule-key-deletion --key-id {key} --pending-window-in-days 7")
        backups = "cloudhsmv2 describe-backups --query Backups[].[BackupId,BackupState,CreateTimestamp] --output text"
        saved = self.ask(backups)
        self.ask("snapshot save fixture")
        self.ask("snapshot load --replace fixture", env=later)
        self.assertEqual(self.ask(backups, env=later), saved)
        self.assertNotIn("backup-age", self.estate.run("localhsm", "check", env=later).stdout)
        for days, exists in (6, True), (2, False):
            self.ask(f"clock advance --by {days}d", env=later)
            self.assertEqual(key in self.ask("kms list-keys --output text", env=later), exists)

    def test_backups_expire_normally_after_an_old_snapshot_is_loaded(self):
        later = self.wrong_clock(DAY)
        self.ask("snapshot save fixture")
        self.ask("snapshot load --replace fixture", env=later)
        self.ask("clock advance --by 100d", env=later)
        states = "cloudhsmv2 describe-backups --query Backups[].BackupState --output text"
        self.assertIn("PENDING_DELETION", self.ask(states, env=later))
        self.assertEqual(self.estate.run("localhsm", "status", env=later).data["in-progress"], [])


if __name__ == "__main__":
    lab.main()
