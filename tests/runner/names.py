"""Looks up tests by name, and checks the names and the lists that refer to them.

usage: names.py tests BUILD FEATURE       Prints the names of a feature's tests.
       names.py targets BUILD TEST...     Prints the Ninja targets that the tests need.
       names.py check BUILD TEST...       Checks the names and the lists. The TESTs are the list 'unsanitized'.
       names.py check BUILD --partial     Checks only the names, for a build that omits some tests.

Both forms of 'check' also require each directory of transcripts to be a default test.
"""

import fnmatch
import json
import os
import pathlib
import re
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]
# The variables named *_tests in these scripts are lists of tests.
SCRIPTS = TESTS.parent / "scripts/test", TESTS / "runner/release.sh"
# The default tests are those that are in none of these suites.
OTHER_SUITES = {f"localhsm:{suite}" for suite in ("thorough", "exhaustive", "static", "postgres", "browser")}


def introspect(build, subject):
    return json.loads(pathlib.Path(build, "meson-info", f"intro-{subject}.json").read_text())


def functional_tests(build):
    return {test["name"] for test in introspect(build, "tests") if "localhsm:static" not in test["suite"]}


def rows(path):
    """Returns the words of each row of a table, without the reason that may follow a colon."""
    lines = (TESTS / path).read_text().splitlines()
    return [line.partition(": ")[0].split() for line in lines if line and not line.startswith("#")]


def features():
    """Returns a dict that maps each feature to its patterns."""
    patterns = {path.name: [] for path in (TESTS / "features").glob("[a-z]*") if path.is_dir()}
    for feature, *words in rows("features.txt"):
        patterns.setdefault(feature, []).extend(words)
    return patterns


def select(names, feature, patterns):
    selected = {name for name in names if feature in name.split("/")}
    selected.update(*(fnmatch.filter(names, pattern) for pattern in patterns))
    return {name for name in selected if "!" + name not in patterns}


def is_named_after_path(name):
    """Returns True if the name is a directory, or a file without its extension and optionally followed by a variant."""
    path = pathlib.PurePath(name)
    return (TESTS / path).is_dir() or any(any(TESTS.glob(f"{stem}.*")) for stem in (path, *list(path.parents)[:-2]))


def name_faults(build):
    names = [test["name"] for test in introspect(build, "tests")]
    for name in sorted(set(names)):
        if not is_named_after_path(name):
            yield f"The test {name} isn't named after its path. See tests/README.md."
        if names.count(name) > 1:
            yield f"Several tests are named {name}."
    functional = functional_tests(build)
    for name in sorted(functional.difference(*(select(functional, *row) for row in features().items()))):
        yield f"The test {name} belongs to no feature. Add it to tests/features.txt."


def transcript_faults(build):
    """The default tests must run every cloudhsm-cli command, so they must include every directory of transcripts."""
    default = {test["name"] for test in introspect(build, "tests") if OTHER_SUITES.isdisjoint(test["suite"])}
    for name in sorted({f"transcripts/{path.parent.name}" for path in TESTS.glob("transcripts/*/*.in")} - default):
        yield (f"The default tests don't run tests/{name}. Register it in tests/transcripts/meson.build, outside the "
               "suites 'thorough', 'exhaustive', 'static', 'postgres', and 'browser'.")


def listed_tests(unsanitized):
    """Yields (list, name or pattern) for each entry in the lists of tests, except for features.txt."""
    yield from (("The list 'unsanitized'", name) for name in unsanitized)
    yield from (("tests/postgres/existing.txt", word) for row in rows("postgres/existing.txt") for word in row[1:])
    for script in SCRIPTS:
        for variable, words in re.findall(r"(?m)^(\w+_tests)='([^']*)'", script.read_text()):
            yield from ((f"${variable} in {script.relative_to(TESTS.parent)}", word) for word in words.split())


def list_faults(build, unsanitized):
    names = [test["name"] for test in introspect(build, "tests")]
    for source, pattern in listed_tests(unsanitized):
        if not fnmatch.filter(names, pattern):
            yield f"{source} has '{pattern}', which matches no test."
    functional = functional_tests(build)
    for feature, patterns in features().items():
        selected = select(functional, feature, patterns)
        if not selected:
            yield f"The feature '{feature}' has no tests."
        for pattern in patterns:
            if select(functional, feature, [other for other in patterns if other != pattern]) == selected:
                yield f"tests/features.txt has '{pattern}' for '{feature}', which is redundant or matches no test."


def check(build, *unsanitized):
    faults = [*name_faults(build), *transcript_faults(build)]
    if unsanitized == ("--partial",):
        print("skipped: this build omits some tests, so the lists of tests can't be checked")
    else:
        faults += list_faults(build, unsanitized)
    return "\n".join(faults) or 0


def print_tests(build, feature):
    selected = select(functional_tests(build), feature, features()[feature])
    print(*sorted(selected))
    return 0 if selected else f"This build has no tests for the feature '{feature}'."


def print_targets(build, *names):
    tests = {test["name"]: test for test in introspect(build, "tests")}
    if unknown := [name for name in names if name not in tests]:
        return (f"There is no test named {', '.join(unknown)}. A test's name is its path under 'tests' without the "
                f"extension, such as unit/client/wait. To list the names, run 'meson test -C {build} "
                "--setup all --list'.")
    needed = {target for name in names for target in tests[name]["depends"]}
    paths = [path for target in introspect(build, "targets") if target["id"] in needed for path in target["filename"]]
    print(*(os.path.relpath(os.path.realpath(path), os.path.realpath(build)) for path in paths))
    return 0


if __name__ == "__main__":
    ACTIONS = {"tests": print_tests, "targets": print_targets, "check": check}
    sys.exit(ACTIONS[sys.argv[1]](*sys.argv[2:]) if len(sys.argv) > 2 and sys.argv[1] in ACTIONS else __doc__)
