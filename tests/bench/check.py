#!/usr/bin/env python3
"""Benchmarks 'localhsm check' and 'localhsm status' on a full cluster, against 'key list --verbose'.

Prints median times, ratios, and peak memory use.

usage: check.py [ROUNDS]
"""

import sys

import bench
import lab
from plan import COLLECT

LIST = ["cloudhsm-cli", "key", "list", "--verbose", "--max-items", str(bench.FULL)]
COMMANDS = (*(f"check --output {form}" for form in ("json", "text", "html")), "check --inventory lists --output json",
            "status --output json")


def main(rounds="7"):
    with lab.Lab() as made:
        side = bench.Bench(made)
        # Every key is extractable, so 'localhsm check' reports a finding for each one.
        side.session([f"{bench.GENERATE} key-{number}" for number in range(bench.FULL)])
        side.estate.write("people", f"admin admin:{lab.PASSWORD}\ncrypto-user alice:{lab.PASSWORD}\n")
        side.estate.lab_command("run", "--", "sh", COLLECT, "--credentials", "people", "lists")
        bench.title(f"With {bench.FULL:,} keys", "Time", "`key list --verbose`", "Ratio", "Memory")
        for command in COMMANDS:
            costs = [(side.cost("localhsm", *command.split()), side.cost(*LIST, user=lab.ALICE))
                     for _ in range(int(rounds))]
            ours, listed = (bench.median(cost.busy for cost in column) for column in zip(*costs))
            print(f"| `{command}` | {bench.shown(ours)} | {bench.shown(listed)} | {ours / listed:.2f} | "
                  f"{max(cost.megabytes for cost, _ in costs):.0f} MB |", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
