"""Runs the runbook's Python code with cached bytecode. Lab.cache_runbook_bytecode() installs it.

usage: runbook_bytecode.py DIRECTORY CODE ARGUMENT...

The launcher forbids bytecode files, so every run would compile the whole package. Python's own cache wouldn't help,
because each test case writes the package to a new directory. This script runs CODE as 'python3 -c' does, but keeps the
bytecode in DIRECTORY under the hash of its source, so a module that a test has edited is compiled again.
"""

import contextlib
import marshal
import os
import sys
from importlib.machinery import SourceFileLoader
from importlib.util import source_hash


def source_to_code(_loader, source, path):
    entry = os.path.join(DIRECTORY, source_hash(source).hex())
    with contextlib.suppress(OSError), open(entry, "rb") as file:
        return marshal.loads(file.read())
    code = compile(source, path, "exec", dont_inherit=True)
    # Rename the finished file into place, because tests kill the runbook, and start several runs at once.
    draft = f"{entry}.{os.urandom(8).hex()}"
    with contextlib.suppress(OSError):
        with open(draft, "wb") as file:
            marshal.dump(code, file)
        os.rename(draft, entry)
    return code


DIRECTORY, CODE = sys.argv[1:3]
sys.argv[:3] = ["-c"]
SourceFileLoader.source_to_code = source_to_code
exec(CODE, {"__name__": "__main__"})
