#!/usr/bin/env python3
"""Compares PostgreSQL with SQLite storage, and prints the "Shared estates" tables of docs/design/performance.md.

usage: shared.py [targets] [load] [estates] [large]

All configurations start from the same snapshot, and alternate in each round. The results are medians. Use a build
without sanitizers, on an idle machine.
"""

import collections
import contextlib
import copy
import functools
import os
import socket
import statistics
import struct
import subprocess
import sys
import time

import lab
import pg_trace
import postgres
import serving
from bench import GENERATE, PAIRS, Bench, shown, title
from endpoint import microseconds, request

DELAY = 0.001
HOSTS = 10
ROUNDS = 5
LOAD_ROUNDS, LOAD_SECONDS = 3, 0.5
ESTATES = (1, 10, 100)
LARGE = 16_000
SIGN = "cloudhsm-cli crypto sign ecdsa --key-filter attr.label=ec --hash-function sha256 --data bQ=="
# Credentials for a user whose password is hashed at the standard cost instead of the fast one.
CAROL = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"carol:{lab.PASSWORD}"}
ENCRYPT = {"KeyId": "alias/bench", "Plaintext": "A" * 1364}
SIDES = ("SQLite", "PostgreSQL", "With delay")

Sides = collections.namedtuple("Sides", "sqlite near far")


def row(*cells):
    print(f"| {' | '.join(map(str, cells))} |", flush=True)


def rounded(rate):
    return f"{float(f'{rate:.3g}'):,.0f}"


def medians(measure, sides, rounds=ROUNDS):
    return [statistics.median(figures) for figures in zip(*([measure(side) for side in sides] for _ in range(rounds)))]


def round_trip(directory):
    """Returns the median round-trip time in seconds to the PostgreSQL socket in 'directory'."""
    def ask(message):
        begin, answer = time.perf_counter(), b""
        end.sendall(message)
        while not answer.endswith(b"Z\0\0\0\5I"):
            answer += end.recv(4096) or sys.exit(f"the server has closed the connection: {answer}")
        return time.perf_counter() - begin

    start = f"user\0{postgres.USER}\0database\0{postgres.DATABASE}\0\0".encode()
    with socket.socket(socket.AF_UNIX) as end:
        end.connect(os.path.join(directory, pg_trace.SOCKET))
        ask(struct.pack("!IHH", 8 + len(start), 3, 0) + start)
        return statistics.median(ask(b"S\0\0\0\4") for _ in range(200))


class World:
    """The benchmark environment: a PostgreSQL server, a proxy that adds latency, and a snapshot with 100 keys."""

    def __init__(self, stack):
        self.count = 0
        self.lab = stack.enter_context(lab.Lab())
        self.bench = Bench(self.lab)
        self.snapshot = self.prepare(self.bench)
        # 128 MB is PostgreSQL's default for shared_buffers.
        self.server = stack.enter_context(postgres.Server({"shared_buffers": "128MB"}))
        self.far_dir = self.lab.dir
        self.far_url = self.server.url.replace(self.server.dir, self.far_dir)
        sockets = [os.path.join(directory, pg_trace.SOCKET) for directory in (self.far_dir, self.server.dir)]
        stack.enter_context(subprocess.Popen([os.environ["LOCALHSM_TEST_DELAY"], *sockets, str(int(DELAY * 1e6))],
                                             stdin=subprocess.PIPE, stdout=subprocess.PIPE)).stdout.readline()

    @staticmethod
    def prepare(bench):
        estate = bench.estate
        estate.lab_command("set", "password-cost", "standard")
        estate.make_users("carol")
        estate.lab_command("set", "password-cost", "fast")
        bench.session([f"{PAIRS[0]} --share-crypto-users carol", *[f"{GENERATE} other"] * 98])
        key = estate.lab_command("kms", "create-key").answer["KeyMetadata"]["KeyId"]
        estate.lab_command("kms", "create-alias", "--alias-name", ENCRYPT["KeyId"], "--target-key-id", key)
        estate.lab_command("snapshot", "save", "start")
        return estate.path("start")

    def name(self):
        self.count += 1
        return f"n{self.count}"

    def on(self, estate):
        """Returns a copy of the Bench object that runs its programs against 'estate'."""
        host = copy.copy(self.bench)
        host.estate = estate
        return host

    def local(self, snapshot=None):
        estate = lab.Estate(self.lab, self.name())
        estate.lab_command("snapshot", "load", snapshot or self.snapshot)
        estate.lab_command("join")
        return self.on(estate)

    def share(self, host):
        """Moves a host's data to PostgreSQL with 'localhsm share', and returns the elapsed seconds."""
        return host.cost("localhsm", "share", "--database", self.server.url, "--invitation", "team.json", "--name",
                         self.name()).seconds

    def shared(self):
        host = self.local()
        self.share(host)
        return host

    def join(self, first, url):
        return self.on(pg_trace.join(first.estate.path("team.json"), self.lab, self.name(), url))

    def sides(self):
        """Returns three independent hosts, which use SQLite, PostgreSQL, and PostgreSQL with added latency."""
        return Sides(self.local(), self.shared(), self.join(self.shared(), self.far_url))


# The following helpers measure the time of one operation on a host, in seconds.

def command(line, user=lab.ALICE):
    return lambda host: statistics.median(host.cost(*line.split(), user=user).seconds for _ in range(3))


def library(operation, count):
    return lambda host: host.stranger(host.library, operation, count, 0)


def encrypt(host):
    with serving.serve(host.estate) as server:
        return microseconds(request(server.port, "Encrypt", 100, **ENCRYPT)) / 1e6


SIGNING, MAKING = library("ecdsa", 500), library("generate", 20)


# The following helpers measure the combined operations per second of several hosts.

def library_rate(operation, hosts):
    env = {"BESIDE_PIN": lab.ALICE["CLOUDHSM_PIN"]}
    workers = [subprocess.Popen([host.beside, "rate", host.library, operation, str(int(LOAD_SECONDS * 1000))],
                                env=host.estate.environment(env), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
               for host in hosts]
    for worker in workers:
        worker.stdout.readline()
    for worker in workers:
        worker.stdin.close()
    if any([worker.wait() for worker in workers]):
        raise SystemExit(f"{operation} failed")
    return sum(float(worker.stdout.read()) for worker in workers)


def encrypt_rate(hosts):
    """Returns the total KMS Encrypt calls per second, with one server and one client on each host."""
    def run(count):
        begin = time.perf_counter()
        for client in [request(server.port, "Encrypt", count, **ENCRYPT) for server in servers]:
            microseconds(client)
        return count * len(servers) / (time.perf_counter() - begin)

    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(serving.serve(host.estate)) for host in hosts]
        run(1)
        return run(1 + int(run(10) * LOAD_SECONDS / len(servers)))


KEY_RATE = functools.partial(library_rate, "generate")


# The following functions print the result tables.

def print_times(world):
    sides = world.sides()
    title("Work", *SIDES[:2], "Ratio", "Target", SIDES[2])
    for what, measure, target in (
            ("A single `crypto sign`, standard password cost", command(SIGN, CAROL), 1.5),
            ("A single `crypto sign`, fast passwords", command(SIGN), 2.5),
            ("A single `key list`, fast passwords", command("cloudhsm-cli key list"), 2.5),
            ("A single `key generate-symmetric`, fast passwords", command(f"cloudhsm-cli {GENERATE} new"), 2.5),
            ("`C_Sign` with an open key, P-256", SIGNING, 2),
            ("`C_Sign` with an open key, RSA-2048", library("rsa", 100), 2),
            ("`C_GenerateKey`, an AES token key", MAKING, "-"),
            ("KMS `Encrypt`, 1 KiB", encrypt, "-")):
        sqlite, near, far = medians(measure, sides)
        row(what, shown(sqlite), shown(near), f"{near / sqlite:.1f}", target, shown(far))


def print_round_trips(world):
    first = world.shared()
    with pg_trace.Proxy(world.server) as proxy, \
            pg_trace.Counter(proxy, world.join(first, proxy.url).estate, first.estate) as counter:
        title("Work", "Round trips", "Target")
        row("A single `crypto sign`, after connecting", len(counter.command(pg_trace.SIGN)), 25)
        row("`C_Sign` with an open key", len(counter.signing()), 1)
        row("The same call, after another host logs in", len(counter.signing(counter.log_in_elsewhere)), 1)
        row("KMS `Encrypt`", len(counter.encrypting()), 3)
        row("Creating a key after another host has created one (only the round trips under the write lock)",
            len(counter.making_key()), 6)


def print_targets(world):
    near, far = medians(round_trip, (world.server.dir, world.far_dir), 1)
    print(f"\nAn empty round trip took {shown(near)}, and {shown(far)} with the delay.")
    print_times(world)
    print_round_trips(world)


def print_load(world):
    def crowds():
        """Yields a group of one host and a group of ten hosts for each storage configuration.

        With SQLite, the hosts are processes that share one directory.
        """
        yield from ([world.local()] * count for count in (1, HOSTS))
        for url in (world.server.url, world.far_url):
            for count in (1, HOSTS):
                first = world.shared()
                yield [world.join(first, url) for _ in range(count)]

    hosts = list(crowds())
    title("Per second", *(f"{side}, {count}" for side in SIDES for count in ("1 host", f"{HOSTS} hosts")))
    rates = {}
    for what, measure in (("Signatures, P-256", functools.partial(library_rate, "ecdsa")),
                          ("KMS `Encrypt`", encrypt_rate),
                          ("Logins with logout, fast passwords", functools.partial(library_rate, "login")),
                          ("AES token keys", KEY_RATE)):
        rates[measure] = medians(measure, hosts, LOAD_ROUNDS)
        row(what, *map(rounded, rates[measure]))
    for logs in ("changes", "full"):
        for crowd in hosts:
            crowd[0].estate.lab_command("set", "logs", logs)
        for way in ("generate", "unwrap", "derive"):
            row(f"Session keys, {way} and destroy, `logs {logs}`",
                *map(rounded, medians(functools.partial(library_rate, f"session-{way}"), hosts, LOAD_ROUNDS)))
    _, _, near, near_many, far, far_many = rates[KEY_RATE]
    print(f"\nTen hosts make {near_many / near:.2f} times the keys of one host, and {far_many / far:.2f} times with the"
          " delay. The target is 1.")


def print_estates(world):
    """Prints timings as more estates share one database.

    Each row is compared with a new SQLite measurement, because the machine's speed varies over time.
    """
    title("Estates", "Database", "`share`", "A single `crypto sign`", "`C_Sign`", "KMS `Encrypt`", "`C_GenerateKey`",
          "Keys per second, with delay")
    firsts = []
    for count in ESTATES:
        added = [world.local() for _ in range(count - len(firsts))]
        sharing = statistics.median(map(world.share, added))
        firsts += added
        size = int(world.server.sql("SELECT pg_database_size(current_database())"))
        sides = world.local(), firsts[-1]
        times = [medians(measure, sides) for measure in (command(SIGN), SIGNING, encrypt, MAKING)]
        hosts = [world.join(firsts[-1 - number % count], world.far_url) for number in range(HOSTS)]
        row(count, f"{size / 1e6:.0f} MB", shown(sharing),
            *(f"{shown(near)} ({near / sqlite:.1f})" for sqlite, near in times),
            f"{medians(KEY_RATE, [hosts], LOAD_ROUNDS)[0]:,.0f}")


def print_large(world):
    sqlite = world.local()
    sqlite.session([f"{GENERATE} key-{number}" for number in range(LARGE - sqlite.held)])
    sqlite.estate.lab_command("snapshot", "save", "large")
    snapshot = sqlite.estate.path("large")
    near = world.local(snapshot)
    sharing = world.share(near)
    sides = Sides(sqlite, near, world.join(near, world.far_url))
    title(f"With {LARGE:,} keys", *SIDES)
    row("`share`", "-", shown(sharing), "-")

    def once(line):
        return lambda host: host.cost(*line.format(world.name()).split(), user=lab.ALICE).seconds

    for what, measure, rounds in (
            ("A single `crypto sign`", command(SIGN), 3),
            ("A single `key generate-symmetric`", command(f"cloudhsm-cli {GENERATE} new"), 3),
            ("A single `key list`", command("cloudhsm-cli key list"), 3),
            ("`key list --verbose`, all keys", once(f"cloudhsm-cli key list --verbose --max-items {LARGE}"), 1),
            ("`snapshot save`", once("localhsm snapshot save {}"), 1),
            ("`snapshot load`", once(f"localhsm snapshot load --replace {snapshot}"), 1)):
        row(what, *map(shown, medians(measure, sides, rounds)))


PARTS = {"targets": print_targets, "load": print_load, "estates": print_estates, "large": print_large}


def main(names):
    if not set(names) <= set(PARTS):
        raise SystemExit(__doc__)
    for name in names or PARTS:
        with contextlib.ExitStack() as stack:
            PARTS[name](World(stack))


if __name__ == "__main__":
    main(sys.argv[1:])
