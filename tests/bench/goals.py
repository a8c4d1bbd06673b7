#!/usr/bin/env python3
"""Compares the times of session key operations and short commands, and SQL statement counts, with their goals.

usage: goals.py [ROUNDS]

Times are medians over rounds in which localhsm and the reference implementation alternate. Use a build without
sanitizers, on an idle machine.
"""

import glob
import sys
from statistics import median

import lab
import sql_trace
from bench import GENERATE, OPERATIONS, PAIRS, Bench, title

SOFTOKN = ("/usr/lib/*/libsoftokn3.so", "/usr/lib/*/nss/libsoftokn3.so", "/usr/lib64/libsoftokn3.so")
SESSION_KEYS = 2000  # Keys per round. This is enough to trigger several WAL checkpoints.
COMMANDS = 3000


def compare(what, rounds, ours, beside, theirs, goal):
    pairs = [(ours(), theirs()) for _ in range(rounds)]
    our, their = (median(times) * 1e6 for times in zip(*pairs))
    goal = f"{goal} times" if goal else "-"
    print(f"| {what} | {our:.1f} µs | {beside}, {their:.1f} µs | {our / their:.1f} times | {goal} |", flush=True)


def count(what, statements, goal):
    print(f"| {what} | {len(statements)} statements | - | - | {goal} |", flush=True)


def session_keys(bench, rounds):
    for logs, goal in (("changes", 1), ("full", None)):
        bench.estate.lab_command("set", "logs", logs)
        for way in ("generate", "unwrap", "derive"):
            words = (f"session-{way}", SESSION_KEYS, 0)
            compare(f"{way.capitalize()} and destroy an AES session key, `logs {logs}`", rounds,
                    lambda words=words: bench.stranger(bench.library, *words),
                    "SoftHSM 2", lambda words=words: bench.stranger(bench.module, *words), goal)


def encryption(bench, rounds):
    softokn = next((path for pattern in SOFTOKN for path in glob.glob(pattern)), None)
    if not softokn:
        raise SystemExit("NSS's softokn is missing: install libnss3")
    compare("Encrypt 1 KiB, AES-CBC", rounds, lambda: bench.stranger(bench.library, "cbc", 50_000, 0),
            "NSS", lambda: bench.stranger(softokn, "cbc", 50_000, 0), 2)


def commands(bench, rounds):
    lines = {name: line for name, _, line in OPERATIONS}
    for name, goal in (("ecdsa", 3), ("wrap", 4)):
        compare(f"`{' '.join(lines[name].split()[:3])}` in a session", rounds,
                lambda name=name: bench.each([lines[name]] * COMMANDS),
                "a P-256 signature", lambda: bench.stranger("evp", "ecdsa", COMMANDS), goal)


def main(rounds):
    with lab.Lab() as made:
        bench = Bench(made)
        bench.session([PAIRS[0], f"{GENERATE} kek --attributes wrap=true", f"{GENERATE} x"])
        bench.generate(100 - bench.held)
        title("Work", "localhsm", "Compared with", "Ratio", "Goal: at most")
        session_keys(bench, rounds)
        encryption(bench, rounds)
        commands(bench, rounds)
        with sql_trace.Application(bench.estate) as application:
            statements = application.of_signing_after(application.log_in_elsewhere)
        count("`C_Sign` after another process logs in", statements, 2)
        count("A single `key list`", sql_trace.of_key_list(bench.estate), 40)
        count("A single `key replicate`", sql_trace.of_key_replicate(made.estate("clones")), 100)


if __name__ == "__main__":
    sql_trace.preload()
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 5)
