"""Checks that PostgreSQL can prepare every SQL statement in src/store, including those that no other test runs.

The statements are extracted from the string literals in the preprocessed source files. The database drivers are
skipped.
"""

import ast
import itertools
import json
import os
import re
import shlex
import subprocess

import lab
import postgres
import sharing

SOURCE = re.compile(r"src/store/(rows/)?[\w-]+\.c$")
LITERAL = r'"(?:[^"\\\n]|\\.)*"'
# Matches adjacent C string literals, optionally followed by a string that lists the SQL parameter types.
TEXT = re.compile(rf"""'(?:[^'\\]|\\.)'|((?:{LITERAL}\s*)+)(?:,\s*"([itb]+)")?""")
STATEMENT = re.compile(r"(SELECT|INSERT|UPDATE|DELETE|WITH) ")
TYPES = {"i": "bigint", "t": "text", "b": "bytea"}


def preprocessed():
    with open(os.path.join(lab.BUILD, "compile_commands.json"), encoding="utf-8") as file:
        entries = {entry["file"]: entry for entry in json.load(file) if SOURCE.search(entry["file"])}
    for path, entry in entries.items():
        words = shlex.split(entry["command"])
        compiler = itertools.takewhile(lambda word: not word.startswith("-I"), words)
        options = [word for word in words if word.startswith(("-I", "-iquote", "-D", "-std"))]
        yield subprocess.check_output([*compiler, "-E", "-P", *options, path], cwd=lab.BUILD, encoding="utf-8")


def statements():
    for source in preprocessed():
        for literals, form in TEXT.findall(source):
            text = "".join(map(ast.literal_eval, re.findall(LITERAL, literals)))
            # Skip format strings, which copy.c completes with table names at run time.
            if STATEMENT.match(text) and "%s" not in text:
                yield text, form


def preparation(text, form):
    numbers = itertools.count(1)
    text = re.sub(r"\?(\d*)", lambda mark: f"${mark[1] or next(numbers)}", text).replace("instr(", "strpos(")
    types = f"({', '.join(TYPES[letter] for letter in form)})" if form else ""
    return f"PREPARE statement {types} AS {text}; DEALLOCATE statement;"


class StatementsTest(lab.LabTest):
    def test_postgresql_can_prepare_every_statement(self):
        found = sorted(set(statements()))
        self.assertGreater(len(found), 120)
        with postgres.Server({"fsync": "off"}) as server:
            schema = sharing.Schema(server.url)
            schema.share(lab.Estate(self.lab, "empty"))
            script = [f"SET search_path = localhsm_{schema.name};", r"\set ON_ERROR_STOP 0"]
            for text, form in found:
                script += [preparation(text, form)]
            server.sql("\n".join(script))
            self.assertEqual(re.findall(r"ERROR: .*\n(?:.*\n)*?.*STATEMENT: .*", server.log()), [])


if __name__ == "__main__":
    lab.main()
