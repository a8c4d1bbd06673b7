"""Stores the tests' estates in PostgreSQL when LOCALHSM_TEST_DATABASE is set to a database URL.

tests/postgres/over.py sets that variable, and the programs never read it. Instead, lab.Estate runs `localhsm share` on
each new estate, as a user would. share-first.sh does the same for the Bash tests.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest
import uuid

import postgres

DATABASE = os.environ.get("LOCALHSM_TEST_DATABASE")
# Updates the change counters, so that running programs discard their caches after a test edits the database.
ANNOUNCE_CHANGE = "UPDATE head SET commit_mark = commit_mark + 1, data_mark = data_mark + 1, table_marks = ''"


def local_only(reason):
    """Returns a decorator that skips a test or class when the tests run on PostgreSQL."""
    return unittest.skipIf(DATABASE, f"not on PostgreSQL: {reason}")


def literal(value):
    return str(value) if isinstance(value, int) else "'" + value.replace("'", "''") + "'"


class Schema:
    """The PostgreSQL schema that stores one estate."""

    def __init__(self, url):
        self.url, self.name = url, uuid.uuid4().hex

    def share(self, estate):
        """Moves an estate into this schema. If the estate doesn't exist yet, an empty one is created."""
        estate.lab_command("share", "--database", self.url, "--name", self.name,
                           "--invitation", os.path.join(estate.lab.dir, f"{self.name}.invitation"))
        self.check(estate)

    def load(self, estate, snapshot):
        """Restores an estate from a snapshot, even if it was destroyed. Returns its invitations by path."""
        paths = [pathlib.Path(estate.home, name) for name in ("estate.key", "estate.shared")]
        if not all(path.exists() for path in paths):
            shutil.rmtree(estate.home, ignore_errors=True)
            self.name = uuid.uuid4().hex
            self.share(estate)
        estate.lab_command("snapshot", "load", snapshot, "--replace")
        return {path: path.read_bytes() for path in paths}

    def check(self, estate):
        """Fails if the estate has a SQLite file, because the test would then not be exercising PostgreSQL."""
        if os.path.exists(estate.database()):
            raise AssertionError(f"{estate.home} has fallen back to SQLite")

    def as_if_local(self, answers):
        """Removes the fields that `localhsm status` and `localhsm join` print only for a shared estate."""
        in_json = rf',\n +"shared": true,\n +"name": "{self.name}",\n +"database": "[^"]+"'
        in_table = rf"\nshared: true\nname: {self.name}\ndatabase: .+"
        return re.sub(f"{in_json}|{in_table}", "", answers)

    @contextlib.contextmanager
    def writers_lock(self):
        """Holds the write lock that src/store/postgres/transaction.c uses. Its key is an FNV-1a hash of the name."""
        number = 2166136261
        for byte in self.name.encode():
            number = (number ^ byte) * 16777619 % 2**32
        with subprocess.Popen(postgres.psql_command(self.url), env=postgres.environment(), encoding="utf-8",
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as psql:
            print(f"SELECT pg_advisory_lock({0x6c68736d}, {number >> 1});", file=psql.stdin, flush=True)
            psql.stdout.readline()
            yield

    def sql(self, statement, *values):
        """Runs one SQL statement, replacing each ? with a value. Returns the rows as tuples, with blobs as text."""
        first, *parts = statement.split("?")
        text = first + "".join(literal(value) + part for value, part in zip(values, parts, strict=True))
        path = f'SET search_path = "localhsm_{self.name}"'
        if not text.startswith("SELECT"):
            postgres.psql(self.url, f"{path}; BEGIN; {text}; {ANNOUNCE_CHANGE}; COMMIT")
            return []
        rows = postgres.psql(self.url, f"{path}; SELECT json_agg(found) FROM ({text}) AS found")
        return json.loads(rows or "[]", object_pairs_hook=lambda pairs: tuple(value for _, value in pairs))

    def dump(self):
        """Returns a dump of all rows. Printable bytes in blobs aren't encoded, so that tests can search for them."""
        return postgres.run(["env", "PGOPTIONS=-c bytea_output=escape", postgres.program("pg_dump"), "--data-only",
                             f"--schema=localhsm_{self.name}", self.url]).encode(errors="surrogateescape")
