"""Prints the names of the tests that belong to FEATURE. Without FEATURE, checks that every test belongs to a feature.

usage: features.py BUILD_DIRECTORY [FEATURE]
"""

import fnmatch
import json
import pathlib
import sys

TABLE = pathlib.Path(__file__).resolve().parents[1] / "features.txt"


def select(names, feature):
    rows = [line.split() for line in TABLE.read_text().splitlines() if line and not line.startswith("#")]
    patterns = [pattern for row in rows if feature in (None, row[0]) for pattern in row[1:]]
    return {name for pattern in patterns for name in fnmatch.filter(names, pattern)}


def main(build, feature=None):
    tests = json.loads(pathlib.Path(build, "meson-info", "intro-tests.json").read_text())
    names = {test["name"] for test in tests if "localhsm:static" not in test["suite"]}
    selected = select(names, feature)
    if feature:
        print(*sorted(selected))
        return 0 if selected else f"This build has no test of {feature}"
    return 0 if selected == names else f"Add these tests to {TABLE}: {' '.join(sorted(names - selected))}"


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
