"""Puts the estates of the tests into PostgreSQL, when LOCALHSM_TEST_DATABASE has the URL of a database.

tests/postgres/over.py sets that variable. The programs know nothing of it: lab.Estate shares each new estate as a user
would, and share-first.sh does the same for tests in bash.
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
# Running programs keep their caches until these marks move.
ANNOUNCE_CHANGE = "UPDATE head SET commit_mark = commit_mark + 1, data_mark = data_mark + 1, table_marks = ''"


def local_only(reason):
    """A decorator for a test or class that has no meaning on a shared estate."""
    return unittest.skipIf(DATABASE, f"not on PostgreSQL: {reason}")


def literal(value):
    return str(value) if isinstance(value, int) else "'" + value.replace("'", "''") + "'"


class Schema:
    """The place of one estate in a database."""

    def __init__(self, url):
        self.url, self.name = url, uuid.uuid4().hex

    def share(self, estate):
        """Moves the estate here. If it has no files yet, it is shared empty."""
        estate.lab_command("share", "--database", self.url, "--name", self.name,
                           "--invitation", os.path.join(estate.lab.dir, f"{self.name}.invitation"))
        self.check(estate)

    def load(self, estate, snapshot):
        """Also after the estate was destroyed. Returns the files that lead to it now, with their contents."""
        paths = [pathlib.Path(estate.home, name) for name in ("estate.key", "estate.shared")]
        if not all(path.exists() for path in paths):
            shutil.rmtree(estate.home, ignore_errors=True)
            self.name = uuid.uuid4().hex
            self.share(estate)
        estate.lab_command("snapshot", "load", snapshot, "--replace")
        return {path: path.read_bytes() for path in paths}

    def check(self, estate):
        """An estate that has SQLite's file is local, and a test of it would prove nothing."""
        if os.path.exists(estate.database()):
            raise AssertionError(f"{estate.home} has fallen back to SQLite")

    def as_if_local(self, answers):
        """Without the members in which status and join say that the estate is shared."""
        in_json = rf',\n +"shared": true,\n +"name": "{self.name}",\n +"database": "[^"]+"'
        in_table = rf"\nshared: true\nname: {self.name}\ndatabase: .+"
        return re.sub(f"{in_json}|{in_table}", "", answers)

    @contextlib.contextmanager
    def writers_lock(self):
        """The lock of src/store/postgres/transaction.c, whose number is the FNV-1a of the name."""
        number = 2166136261
        for byte in self.name.encode():
            number = (number ^ byte) * 16777619 % 2**32
        with subprocess.Popen(postgres.psql_command(self.url), env=postgres.environment(), encoding="utf-8",
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as psql:
            print(f"SELECT pg_advisory_lock({0x6c68736d}, {number >> 1});", file=psql.stdin, flush=True)
            psql.stdout.readline()
            yield

    def sql(self, statement, *values):
        """One statement, with a ? for each value. Returns its rows as tuples, with blobs as text."""
        first, *parts = statement.split("?")
        text = first + "".join(literal(value) + part for value, part in zip(values, parts, strict=True))
        path = f'SET search_path = "localhsm_{self.name}"'
        if not text.startswith("SELECT"):
            postgres.psql(self.url, f"{path}; BEGIN; {text}; {ANNOUNCE_CHANGE}; COMMIT")
            return []
        rows = postgres.psql(self.url, f"{path}; SELECT json_agg(found) FROM ({text}) AS found")
        return json.loads(rows or "[]", object_pairs_hook=lambda pairs: tuple(value for _, value in pairs))

    def dump(self):
        """All rows, with the printable bytes of blobs as they are."""
        return postgres.run(["env", "PGOPTIONS=-c bytea_output=escape", postgres.program("pg_dump"), "--data-only",
                             f"--schema=localhsm_{self.name}", self.url]).encode(errors="surrogateescape")
