#!/usr/bin/env python3
"""Checks that an upgraded estate has the same schema as a new one.

Even the column order must match, because rows are copied between databases by column position.
"""

import os
import tarfile

import lab

RELEASED = os.path.join(os.path.dirname(os.path.abspath(__file__)), os.pardir, "released", "schema-4.tar.xz")


def describe(estate):
    tables = {}
    for name, definition in estate.sql("SELECT name, sql FROM sqlite_schema WHERE type = 'table'"):
        indexes = estate.sql('SELECT name, "unique" FROM pragma_index_list(?)', name)
        tables[name] = {
            "columns": estate.sql("SELECT * FROM pragma_table_info(?)", name),
            "references": estate.sql("SELECT * FROM pragma_foreign_key_list(?)", name),
            "indexes": {index: estate.sql("SELECT name FROM pragma_index_info(?)", index[0]) for index in indexes},
            "words": [word for word in ("AUTOINCREMENT", "STRICT") if word in definition],
        }
    return {**tables, "version": estate.sql("SELECT * FROM pragma_user_version, pragma_application_id")}


class SchemaTest(lab.LabTest):
    def test_upgraded_schema_matches_a_new_schema(self):
        self.maxDiff = None
        migrated, new = lab.Estate(self.lab, "migrated"), lab.Estate(self.lab, "new")
        with tarfile.open(RELEASED) as archive:
            migrated.write("old.snapshot", archive.extractfile("./mfa/estate.snapshot").read())
        migrated.lab_command("snapshot", "load", "old.snapshot")
        new.lab_command("kms", "create-key")
        self.assertIn("luna", describe(new))
        self.assertEqual(describe(migrated), describe(new))


if __name__ == "__main__":
    lab.main()
