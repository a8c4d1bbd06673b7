#!/usr/bin/env python3
"""Prints the tables of docs/design/performance.md: what commands cost, side by side with what does the same work alone.

usage: bench.py [ROUNDS]

Every row is a median over the rounds, in which localhsm and what it is compared with take turns. Commands of a session
are timed many at a time, less a session that only logs in. Measure a build without sanitizers, on an idle machine.
"""

import collections
import glob
import os
import shutil
import sqlite3
import statistics
import subprocess
import sys
import time

import lab
from lab import ALICE, LOGIN_ALICE, NOBODY
from pkcs11 import MODULES

FULL = 16_666  # keys that an hsm2m.medium HSM holds
GENERATED = 80  # keys in each round
GENERATE = "key generate-symmetric aes --key-length-bytes 32 --label"
PAIRS = ("key generate-asymmetric-pair ec --curve secp256r1 --public-label p --private-label ec"
         " --private-attributes sign=true",
         "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 --public-label p"
         " --private-label rsa --private-attributes sign=true")
SIGN = "--hash-function sha256 --data MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE="
# What is compared with libcrypto and with SoftHSM: its name there, how often in a round, the command.
OPERATIONS = (("ecdsa", 1000, f"crypto sign ecdsa --key-filter attr.label=ec {SIGN}"),
              ("rsa", 300, f"crypto sign rsa-pkcs --key-filter attr.label=rsa {SIGN}"),
              ("wrap", 1000, "key wrap aes-zero-pad --payload-filter attr.label=x --wrapping-filter attr.label=kek"))
# The same through the PKCS #11 library.
CALLS = (("C_Sign, RSA-2048", "rsa", 500, "1.1 times"), ("C_Sign, P-256", "ecdsa", 3000, "15 µs more"),
         ("C_Encrypt, AES-CBC, 1 KiB", "cbc", 5000, "15 µs more"), ("C_Encrypt, AES-GCM, 1 KiB", "gcm", 5000,
                                                                    "15 µs more"),
         ("C_Sign, HMAC, 1 KiB", "hmac", 5000, "15 µs more"),
         ("C_Sign, P-256, 100 times by each of 8 threads", "threads", 10, "1.8 times one thread"))
GOALS = {"ecdsa": "80 µs more", "rsa": "1.3 times", "wrap": "80 µs more"}

Cost = collections.namedtuple("Cost", "seconds busy megabytes")


def median(values):
    return statistics.median(values)


def shown(seconds):
    for unit, size in (("s", 1), ("ms", 1e-3)):
        if seconds >= size:
            return f"{seconds / size:.3g} {unit}"
    return f"{seconds * 1e6:.0f} µs"


def title(*names):
    print(f"\n| {' | '.join(names)} |\n|{' --- |' * len(names)}", flush=True)


def row(what, ours, beside, theirs, goal, softhsm="-"):
    print(f"| {what} | {shown(ours)} | {beside}, {shown(theirs)} | {ours / theirs:.2f} times | {goal} | {softhsm} |",
          flush=True)


class Bench:
    def __init__(self, made):
        self.estate = made.estate("hsm2m")
        self.beside = os.environ.get("LOCALHSM_TEST_BESIDE") or os.path.join(lab.BUILD, "tests", "bench", "beside")
        self.library = os.environ["LOCALHSM_TEST_PKCS11"]
        self.output = os.path.join(made.dir, "output")
        self.softhsm = os.path.join(made.dir, "softhsm2.conf")
        self.module = next(path for pattern in MODULES for path in glob.glob(pattern))
        os.mkdir(os.path.join(made.dir, "tokens"))
        with open(self.softhsm, "w", encoding="utf-8") as file:
            file.write(f"directories.tokendir = {made.dir}/tokens\nobjectstore.backend = file\nlog.level = ERROR\n")
        subprocess.run(["softhsm2-util", "--init-token", "--free", "--label", "bench", "--so-pin", "123456", "--pin",
                        "123456"], env={**os.environ, "SOFTHSM2_CONF": self.softhsm}, check=True, capture_output=True)

    def cost(self, *words, user=NOBODY, stdin=""):
        """What one process costs, whose output goes to a file."""
        path = self.estate.write("stdin", stdin)
        with open(path, encoding="utf-8") as file:
            done = subprocess.run([self.beside, "run", self.output, *words], env=self.estate.environment(user),
                                  cwd=self.estate.work, stdin=file, stdout=subprocess.PIPE, check=True)
        elapsed, busy, kilobytes = map(int, done.stdout.split())
        return Cost(elapsed / 1e6, busy / 1e6, kilobytes / 1e3)

    def session(self, lines):
        """Seconds for a session of alice's; every line must succeed."""
        cost = self.cost("cloudhsm-cli", "interactive", stdin="\n".join([LOGIN_ALICE, *lines, ""]))
        with open(self.output, encoding="utf-8") as file:
            if file.read().count('"error_code": 0') != 1 + len(lines):
                raise SystemExit(f"a line failed, such as {lines[0]}")
        return cost.seconds

    def each(self, lines):
        """Seconds for each line of a session."""
        return (self.session(lines) - self.session([])) / len(lines)

    def stranger(self, *words):
        """Seconds for one operation by beside.c."""
        env = self.estate.environment({"SOFTHSM2_CONF": self.softhsm})
        if words[0] == self.library:
            env["BESIDE_PIN"] = ALICE["CLOUDHSM_PIN"]
        done = subprocess.run([self.beside, *map(str, words)], env=env, stdout=subprocess.PIPE, check=True)
        return float(done.stdout) / 1e6

    @property
    def held(self):
        """How many keys each HSM holds."""
        return self.estate.ask("key", "list", as_user=ALICE)["total_key_count"]

    def generate(self, count, label="other"):
        return self.each([f"{GENERATE} {label}"] * count)

    def commit(self, count):
        """Seconds for SQLite to commit one row, as durably as an estate's rows are."""
        database = sqlite3.connect(os.path.join(self.estate.home, "bare.db"), isolation_level=None)
        for line in ("PRAGMA journal_mode = WAL", "PRAGMA synchronous = FULL",
                     "CREATE TABLE IF NOT EXISTS bare (number INTEGER PRIMARY KEY, data BLOB)"):
            database.execute(line)
        begin = time.perf_counter()
        for _ in range(count):
            database.execute("INSERT INTO bare (data) VALUES (?)", (bytes(500),))
        seconds = time.perf_counter() - begin
        database.close()
        return seconds / count

    # The rows.

    def operations(self, rounds):
        for name, count, line in OPERATIONS:
            ours, bare, softhsm = [], [], []
            for _ in range(rounds):
                ours.append(self.each([line] * count))
                bare.append(self.stranger("evp", name, count))
                softhsm.append(self.stranger(self.module, name, count, 1))
            row(f"`{' '.join(line.split()[:3])}`", median(ours), "OpenSSL alone", median(bare), GOALS[name],
                shown(median(softhsm)))

    def calls(self, rounds):
        """Of the PKCS #11 library."""
        for what, name, count, goal in CALLS:
            softhsm = []
            ours, bare = [], []
            for _ in range(rounds):
                ours.append(self.stranger(self.library, name, count, 1))
                bare.append(self.stranger("evp", name, count))
                if name != "threads":
                    softhsm.append(self.stranger(self.module, name, count, 1))
            row(what, median(ours), "OpenSSL alone", median(bare), goal, shown(median(softhsm)) if softhsm else "-")

    def objects(self, rounds):
        """The same, of what needs no cryptography; each beside SoftHSM alone."""
        for what, name, count, theirs, goal in (
                ("C_GetAttributeValue, one attribute", "attribute", 20000, 2000, "10 µs"),
                ("C_GenerateKey, a token object", "generate", 100, 20, "2 commits of SQLite"),
                ("Initialize and log in", "start", 20, 20, "15 ms")):
            ours = median(self.stranger(self.library, name, count, 1) for _ in range(rounds))
            softhsm = self.stranger(self.module, name, theirs, 1)
            print(f"| {what} | {shown(ours)} | - | - | {goal} | {shown(softhsm)} |", flush=True)

    def finding_object(self, rounds, compare):
        ours = median(self.stranger(self.library, "find", 500, 1) for _ in range(rounds))
        softhsm = shown(self.stranger(self.module, "find", 20, self.held)) if compare else "-"
        print(f"| Find by label, {self.held:,} keys in the HSM | {shown(ours)} | - | - | the same as with 100 |"
              f" {softhsm} |", flush=True)

    def generation(self, rounds, compare):
        """The time for a key that stays, with the keys that the HSMs hold."""
        held, ours, bare, softhsm = self.held, [], [], ["-"]
        for _ in range(rounds):
            ours.append(self.generate(GENERATED))
            bare.append(self.commit(GENERATED))
        if compare:
            softhsm = [shown(self.stranger(self.module, "generate", 20, held))]
        row(f"`key generate-symmetric aes`, {held:,} keys in the HSM", median(ours), "one SQLite commit", median(bare),
            "2 times", softhsm[0])

    def finding(self, rounds):
        find = median(self.each(["key list --filter attr.label=x"] * 500) for _ in range(rounds))
        theirs = self.stranger(self.module, "find", 20, self.held)
        print(f"| `key list --filter attr.label=x`, {self.held:,} keys in the HSM | {shown(find)} | - | - | - |"
              f" {shown(theirs)} |", flush=True)

    def listing_again(self):
        """The same command before and after 1,000 others."""
        runs = [self.cost("cloudhsm-cli", "key", "list", user=ALICE).seconds for _ in range(1_050)]
        row("`key list` after 1,000 single commands", median(runs[-50:]), "the first ones", median(runs[:50]),
            "the same")

    def snapshot(self, rounds):
        """Beside a copy of the database that is flushed to the disk, as a snapshot is."""
        saved, loaded, copied = [], [], []
        for number in range(rounds):
            name, copy = f"{number}.snapshot", self.estate.path("copy")
            saved.append(self.cost("localhsm", "snapshot", "save", name).seconds)
            begin = time.perf_counter()
            shutil.copyfile(self.estate.path(name), copy)
            with open(copy, "rb") as file:
                os.fsync(file.fileno())
            copied.append(time.perf_counter() - begin)
            loaded.append(self.cost("localhsm", "snapshot", "load", "--replace", name).seconds)
        for what, seconds in (("save", saved), ("load", loaded)):
            row(f"`snapshot {what}`, {self.held:,} keys", median(seconds), "a copy of the file", median(copied),
                "3 times")

    def whole(self, rounds):
        costs = [self.cost("cloudhsm-cli", "key", "list", "--verbose", "--max-items", str(FULL), user=ALICE)
                 for _ in range(rounds)]
        print(f"| `key list --verbose` of {self.held:,} keys | {shown(median(cost.seconds for cost in costs))},"
              f" {median(cost.megabytes for cost in costs):.0f} MB | - | - | 0.3 s, 20 MB | - |", flush=True)

    def single(self, runs, note=""):
        """Single commands beside a program that does nothing else than start with libcrypto."""
        commands = {"openssl version": NOBODY, "cloudhsm-cli user list": NOBODY,
                    "cloudhsm-cli key list --filter attr.label=x": ALICE}
        costs = {line: [] for line in commands}
        for _ in range(runs):
            for line, user in commands.items():
                costs[line].append(self.cost(*line.split(), user=user))
        base = median(cost.seconds for cost in costs["openssl version"])
        for line, found in costs.items():
            elapsed = median(cost.seconds for cost in found)
            print(f"| `{line}`{note} | {shown(elapsed)} | {elapsed / base:.1f} times |"
                  f" {shown(median(cost.busy for cost in found))} |", flush=True)

    def standard_passwords(self):
        """A verifier keeps the cost that it was made with."""
        self.estate.lab_command("set", "password-cost", "standard")
        for name, role in (("admin", "admin"), ("alice", "crypto-user")):
            self.estate.ask("user", "change-password", "--username", name, "--role", role, "--password", lab.PASSWORD,
                            as_user=lab.ADMIN)


def main(rounds):
    with lab.Lab() as made:
        bench = Bench(made)
        bench.session([*PAIRS, f"{GENERATE} kek --attributes wrap=true", f"{GENERATE} x"])
        title("Command", "localhsm", "Compared with", "Ratio", "Goal: at most", "SoftHSM 2")
        bench.listing_again()
        bench.operations(rounds)
        bench.calls(rounds)
        bench.generate(100 - bench.held)
        bench.finding_object(rounds, True)
        bench.generation(rounds, True)
        bench.finding(rounds)
        bench.objects(rounds)
        bench.generate(FULL - GENERATED * rounds - bench.held)
        bench.generation(rounds, False)
        bench.finding_object(rounds, False)
        bench.whole(rounds)
        bench.snapshot(rounds)
        title("Single command", "Elapsed", "Compared with `openssl version`", "Processor time")
        bench.single(10 * rounds, ", fast passwords")
        bench.standard_passwords()
        bench.single(10 * rounds)


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 5)
