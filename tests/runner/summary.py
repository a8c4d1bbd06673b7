"""Prints a summary of a test run: timings, skipped and failed tests, and totals.

The exit status is 1 if a test failed or no test ran. The summary repeats the last lines of each failed test's output,
because a CI service may keep only the end of a log.

usage: summary.py [TIMES [NOTE]] <RESULTS

Each line of RESULTS is a test result in the format of Meson's testlog.json. The results of each part of scripts/test
are preceded by {"part": NAME} and followed by {"seconds": N}. The summary shows only the slowest tests, and the file
TIMES receives the timings of all tests. NOTE is printed before the totals.
"""

import collections
import json
import pathlib
import re
import sys

OUTCOMES = {"OK": "passed", "EXPECTEDFAIL": "passed", "SKIP": "skipped"}
# Matches the report of a skipped case inside a test, in unittest's format or in that of our other tests.
SKIPPED_CASE = re.compile(r"(?:\.\.\. skipped|\bskipped:) ['\"]?(.*?)['\"]?$", re.M)
# Matches the CPU time that supervise.py prints after each test.
PROCESSOR_TIME = re.compile(r"Processor time: ([\d.]+) s\n\Z")
# Extracts the suites from a test name, which Meson writes as "localhsm:unit+long / name" or "unit+long -
# localhsm:name".
SUITES = re.compile(r"([\w+]+) [/-] ")
FAILURE_LINES = 30
SLOWEST = 10

Result = collections.namedtuple("Result", "name suites outcome output processor wall")


def result_of(logged):
    output = logged.get("stdout", "") + logged.get("stderr", "")
    processor, suites = PROCESSOR_TIME.search(output), SUITES.search(logged["name"])
    return Result(re.split(r" / |:", logged["name"])[-1], suites[1].split("+") if suites else [],
                  OUTCOMES.get(logged["result"], "failed"), PROCESSOR_TIME.sub("", output),
                  float(processor[1]) if processor else 0, logged.get("duration", 0))


def read_parts(lines):
    """Returns two dicts that map each part of the test run to its results, and to its duration including the build."""
    parts, seconds, part = collections.defaultdict(list), {}, "all"
    for logged in map(json.loads, lines):
        if "part" in logged:
            part = logged["part"]
        elif "seconds" in logged:
            seconds[part] = logged["seconds"]
        else:
            parts[part].append(result_of(logged))
    return parts, seconds


def time_rows(groups):
    """Formats a row of CPU and wall-clock time for each (name, results) pair, with the slowest first."""
    sums = [(sum(each.processor for each in results), sum(each.wall for each in results), name)
            for name, results in groups]
    return [f"{processor:9.1f} {wall:7.1f}  {name}" for processor, wall, name in sorted(sums, reverse=True)]


def times(parts, limit=None):
    """Yields the lines of the timing table.

    A test counts toward each of its suites. Tests run in parallel, so their wall-clock times add up to more than the
    duration of the run.
    """
    for part, results in parts.items():
        if any(result.wall for result in results):
            suites = {suite for result in results for suite in result.suites}
            yield f"processor    wall  seconds in the part {part}"
            yield from time_rows([("all tests", results)])
            yield from time_rows((f"suite {suite}", [result for result in results if suite in result.suites])
                                 for suite in suites)
            yield from time_rows((result.name, [result]) for result in results)[:limit]
            yield ""


def skips(results):
    for result in results:
        if result.outcome == "skipped":
            yield f"Skipped: {result.name}: " + result.output.strip().rpartition("\n")[2]
        for reason, count in collections.Counter(SKIPPED_CASE.findall(result.output)).items():
            yield f"Skipped in part: {result.name}: {count} case(s): {reason}"


def failures(results):
    for result in results:
        if result.outcome == "failed":
            yield f"Failed: {result.name}"
            yield from ("    " + line[:200] for line in result.output.splitlines()[-FAILURE_LINES:])


def minutes(seconds):
    if seconds:
        yield "Minutes: " + ", ".join(f"{part} {each / 60:.1f}" for part, each in seconds.items())


def main(times_path=None, *note):
    parts, seconds = read_parts(sys.stdin)
    results = [result for part in parts.values() for result in part]
    if times_path:
        pathlib.Path(times_path).write_text("\n".join(times(parts)), encoding="utf-8")
    for line in (*times(parts, SLOWEST), *skips(results), *failures(results), *minutes(seconds), *note):
        print(line)
    totals = collections.Counter(result.outcome for result in results)
    print(", ".join(f"{totals[outcome]} {outcome}" for outcome in ("passed", "failed", "skipped")))
    return 1 if totals["failed"] or not totals else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
