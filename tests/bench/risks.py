#!/usr/bin/env python3
"""Measures what the production warnings of 'localhsm run' cost an application that runs without it.

Callgrind counts the instructions of each function, in two runs that differ only in the number of operations. The
difference excludes startup. The result is an upper bound, because call_leave() does other work too.
"""

import collections
import pathlib
import re

import bench
import lab

OPERATIONS = {"ecdsa": "C_Sign, P-256", "cbc": "C_Encrypt, AES-CBC, 1 KiB", "gcm": "C_Encrypt, AES-GCM, 1 KiB"}
COUNT = 200
LIMIT = 0.02
# The functions that implement the warnings, and those into which their checks are inlined.
COUNTING = re.compile(r"risk_\w+|watch_\w+|begin_counting|call_leave\w*")


def profile(side, operation, count):
    """Returns the instructions that each function executed, not including the functions that it called."""
    output = pathlib.Path(side.estate.work, "callgrind.out")
    side.cost("valgrind", "--quiet", "--tool=callgrind", "--compress-strings=no", f"--callgrind-out-file={output}",
              side.beside, side.library, operation, str(count), "1",
              user={"BESIDE_PIN": lab.ALICE["CLOUDHSM_PIN"]})
    costs, function, lines = collections.Counter(), None, iter(output.read_text(encoding="utf-8").splitlines())
    for line in lines:
        if line.startswith("fn="):
            function = line[3:]
        elif line.startswith("calls="):
            next(lines)  # The cost of the called function.
        elif cost := re.fullmatch(r"[-+*\d]\S* (\d+)", line):
            costs[function] += int(cost[1])
    return costs


def main():
    bench.title("Operation", "Instructions", "For the warnings", "Share")
    shares = []
    with lab.Lab() as made:
        side = bench.Bench(made)
        for operation, title in OPERATIONS.items():
            profile(side, operation, 1)  # Creates the keys.
            costs = profile(side, operation, 2 * COUNT)
            costs.subtract(profile(side, operation, COUNT))
            total = sum(costs.values())
            counting = sum(cost for function, cost in costs.items() if COUNTING.match(function))
            shares.append(counting / total)
            print(f"| {title} | {total // COUNT:,} | {counting // COUNT:,} | {shares[-1]:.2%} |", flush=True)
    if not 0 < min(shares) <= max(shares) < LIMIT:
        raise SystemExit(f"Each share must be below {LIMIT:.0%}. A share of 0 means that the library has no symbols.")


if __name__ == "__main__":
    main()
