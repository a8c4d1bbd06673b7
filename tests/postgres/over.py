"""Runs the tests that normally use SQLite against PostgreSQL instead.

usage: over.py server COMMAND...     Runs the command with one database server that all of its tests share.
       over.py test COMMAND...       Runs one test in its own database, as `meson test --setup postgres` does.
       over.py names BUILD WORD...   Prints the names of the tests that have one of these keywords in existing.txt.
       over.py left-out BUILD        Prints a line in Meson's testlog.json format for each test that can't run.
"""

import contextlib
import fnmatch
import json
import os
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lib"))
sys.dont_write_bytecode = True

import postgres  # noqa: E402

SERVER = "LOCALHSM_TEST_SERVER"
SKIPPED = 77
# Durability is off because no test kills this server. Some tests start 100 processes, so allow many connections.
SETTINGS = {"fsync": "off", "full_page_writes": "off", "autovacuum": "off", "max_connections": 300,
            "shared_buffers": "128MB"}


@contextlib.contextmanager
def server_url():
    if SERVER in os.environ:
        yield os.environ[SERVER]
    else:
        with postgres.Server(SETTINGS) as server:
            yield server.url


def run_beside_server(*command):
    with server_url() as url:
        return subprocess.call(command, env={**os.environ, SERVER: url})


def run_test(*command):
    with server_url() as server:
        name = f"test_{os.getpid()}"
        url = server.replace(f"/{postgres.DATABASE}?", f"/{name}?")
        postgres.psql(server, f"CREATE DATABASE {name}")
        status = subprocess.call(command, env={**os.environ, "LOCALHSM_TEST_DATABASE": url})
        estates = postgres.psql(url, r"SELECT count(*) FROM pg_namespace WHERE nspname LIKE 'localhsm\_%'")
        postgres.psql(server, f"DROP DATABASE {name} WITH (FORCE)")
    if status != SKIPPED and estates == "0":
        return "FAILED: the test has put no estate into PostgreSQL"
    return status


def table(build):
    """Yields (test name, first word of the row, reason) for each test that existing.txt lists.

    Patterns that match nothing are ignored, because a build might omit some tests, such as the Java tests. The test
    runner/names reports them if the build has all tests.
    """
    tests = json.loads(pathlib.Path(build, "meson-info", "intro-tests.json").read_text())
    names = sorted(test["name"] for test in tests)
    for line in (HERE / "existing.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            words, _, reason = line.partition(": ")
            when, *patterns = words.split()
            for pattern in patterns:
                yield from ((name, when, reason) for name in fnmatch.filter(names, pattern))


def print_names(build, *keywords):
    wanted = {*keywords, "extra", "full"} if os.environ.get("LOCALHSM_TEST_FULL_SIZE") else keywords
    print(*sorted({name for name, when, _ in table(build) if when in wanted}))


def print_left_out(build):
    for name, when, reason in table(build):
        if when == "never":
            print(json.dumps({"name": name, "result": "SKIP", "stdout": f"not on PostgreSQL: {reason}"}))


if __name__ == "__main__":
    ACTIONS = {"server": run_beside_server, "test": run_test, "names": print_names, "left-out": print_left_out}
    sys.exit(ACTIONS[sys.argv[1]](*sys.argv[2:]) if len(sys.argv) > 2 and sys.argv[1] in ACTIONS else __doc__)
