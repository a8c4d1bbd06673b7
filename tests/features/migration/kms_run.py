#!/usr/bin/env python3
"""A runbook in a new directory recognizes the KMS keys that an earlier runbook created."""

import shutil

import lab
from runbook_case import REGION, SmallEstate

ONE_KEY = "--to", "kms", "--filter", "attr.label=data"


class ExistingKmsKeyTest(SmallEstate):
    def test_a_key_with_an_edited_description_is_found_by_its_tags(self):
        self.make_plan(*ONE_KEY)
        self.migrate()
        row, = self.rows().values()
        self.estate.lab_command("kms", "update-key-description", "--key-id", row["new-reference"], "--description",
                                "Payments", "--region", REGION)
        # Create a decoy KMS key that is tagged with the same key reference, but with a different cluster ID.
        self.aws("kms", "create-key", "--origin", "EXTERNAL", "--tags", "TagKey=cloudhsm-cluster-id,TagValue=other",
                 f"TagKey=cloudhsm-key-reference,TagValue={row['old-reference']}")
        shutil.rmtree(self.book)
        self.make_plan(*ONE_KEY)
        self.verify(self.migrate())
        self.assertEqual(list(self.rows().values()), [row])
        self.assertEqual((self.count_calls("create-key"), self.count_calls("list-resource-tags")), (0, 2))


if __name__ == "__main__":
    lab.main()
