#!/usr/bin/env python3
"""Benchmarks 'localhsm plan' on a full cluster, against 'key list --verbose'.

Prints median times, ratios, and peak memory use.

usage: plan.py [ROUNDS]
"""

import os
import sys

import bench
import lab

COLLECT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../scripts/collect")

# Leave space for the transport keys, so that the plan can choose a migration method for every key.
KEYS = bench.FULL - 3
LIST = ["cloudhsm-cli", "key", "list", "--verbose", "--max-items", str(KEYS)]


def main(rounds="7"):
    with lab.Lab() as made:
        side = bench.Bench(made)
        estate = side.estate
        side.generate(KEYS)
        source = estate.clusters["source"]
        clone = estate.lab_command("up", "--source-backup-id", estate.newest_backup()).data["cluster-id"]
        other = estate.up("other")["cluster-id"]
        targets = {"KMS": ["--to", "kms"], "A new clone": ["--to", "cluster"],
                   "An existing clone": ["--destination-cluster-id", clone],
                   "An unrelated cluster": ["--destination-cluster-id", other]}
        plans = {**targets, **{f"The same as {form}": [*targets["An unrelated cluster"], "--output", form]
                               for form in ("text", "html", "csv")}}
        estate.write("people", "".join(f"{user}:{lab.PASSWORD}\n"
                                       for user in ("admin admin", "crypto-user alice", "crypto-user bob")))
        estate.lab_command("run", "--", "sh", COLLECT, "--cluster-id", source, "--credentials", "people", "lists")
        plans["KMS, with `--inventory`"] = ["--inventory", "lists", *targets["KMS"]]
        bench.title(f"Plan for {KEYS:,} keys", "Time", "`key list --verbose`", "Ratio", "Memory")
        for name, words in plans.items():
            costs = [(side.cost("localhsm", "plan", "--source-cluster-id", source, *words),
                      side.cost(*LIST, "--cluster-id", source, user=lab.ALICE)) for _ in range(int(rounds))]
            ours, listed = (bench.median(cost.busy for cost in column) for column in zip(*costs))
            print(f"| {name} | {bench.shown(ours)} | {bench.shown(listed)} | {ours / listed:.2f} | "
                  f"{max(plan.megabytes for plan, _ in costs):.0f} MB |", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
