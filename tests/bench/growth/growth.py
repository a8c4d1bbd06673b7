#!/usr/bin/env python3
"""Compares the CPU time of each operation with n items and with 10 n items. See docs/design/performance.md.

Fails if ten times the work takes more than 12 times as long, unless the operation has a documented size limit.
"""

import argparse
import fnmatch
import statistics

import commands
import endpoint
import libraries
from lab import Lab
from meter import Meter

RATIO_MAX = 12
TRIES = 3  # Maximum number of runs for a benchmark in which an operation scales badly.
SERIES = {**libraries.SERIES, **commands.SERIES, **endpoint.SERIES}


def measure(lab, series, size, wanted):
    meter = Meter(wanted)
    series.run(lab, size, meter)
    return meter


def median_times(tries, operation):
    """Returns the operation's median times with n items and with 10 n items."""
    return [statistics.median(meter.seconds[operation] for meter in meters) for meters in zip(*tries)]


def too_slow(tries):
    def fails(operation):
        small, large = median_times(tries, operation)
        return large > RATIO_MAX * small and operation not in tries[0][1].limits

    return list(filter(fails, tries[0][1].seconds))


def print_head(*names):
    print(f"\n| {' | '.join(names)} |\n|{' --- |' * len(names)}")


def print_row(*cells):
    print(f"| {' | '.join(cells)} |", flush=True)


def run(lab, name, wanted, n):
    """Runs one benchmark and prints its results. Returns its summary row and the operations that scale badly."""
    series, tries = SERIES[name]._replace(n=n or SERIES[name].n), []
    while not tries or (len(tries) < TRIES and too_slow(tries)):
        tries.append([measure(lab, series, size, wanted) for size in (series.n, 10 * series.n)])
    rows = {}
    for operation in tries[0][1].seconds:
        small, large = median_times(tries, operation)
        limit = tries[0][1].limits.get(operation)
        cells = [name, f"{series.n:,}", operation, f"{small * 1e3:,.2f} ms", f"{large * 1e3:,.1f} ms",
                 f"{large / small:.1f}"]
        print_row(*cells, limit or "-")
        rows[0 if limit else large / small] = cells
    return rows[max(rows)] if rows else None, [f"{name}: {operation}" for operation in too_slow(tries)]


def run_all(lab, names, wanted, n):
    """Runs the named benchmarks, prints a summary, and returns the operations that scale badly."""
    times = ("Time for n", "Time for 10 n", "Ratio")
    print_head("Series", "n", "Operation", *times, "Limit")
    results = [run(lab, name, wanted, n) for name in names]
    print_head("Series", "n", "Operation that grows fastest", *times)
    for row, _ in results:
        if row:
            print_row(*row)
    return [operation for _, failed in results for operation in failed]


def main():
    parser = argparse.ArgumentParser(description=__doc__, epilog="Series: softhsm " + " ".join(SERIES))
    parser.add_argument("series", nargs="?", default="*", help="a pattern of the shell, such as 'pkcs11-*'")
    parser.add_argument("operation", nargs="?", default="*", help="a pattern too, such as C_CloseSession")
    parser.add_argument("-n", type=int, help="the smaller number of items, instead of each series' own")
    args = parser.parse_args()
    names = fnmatch.filter(SERIES, args.series)
    compares = fnmatch.fnmatch("softhsm", args.series)
    if not names and not compares:
        parser.error(f"no series matches {args.series}: see --help")
    with Lab() as lab:
        failed = run_all(lab, names, args.operation, args.n) if names else []
        if compares:
            libraries.compare_with_softhsm(lab, args.operation)
    if failed:
        raise SystemExit("\n".join([f"More than {RATIO_MAX} times as long:", *failed]))


if __name__ == "__main__":
    main()
