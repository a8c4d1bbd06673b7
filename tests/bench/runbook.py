#!/usr/bin/env python3
"""Benchmarks a full run of migrate.sh to an unrelated cluster, against the same wraps and unwraps in cloudhsm-cli.

usage: runbook.py [ROUNDS [KEYS...]]

The keys belong to 10 users. The "AES" workload has only AES keys. The "mixed" workload has equal numbers of AES keys
with spaces in their labels, HMAC keys, and EC key pairs. To run only one workload, set LOCALHSM_TEST_ESTATES to its
name.

The time for migrate.sh includes its preflight checks, key verification, and final inventory. The baseline uses plain
interactive sessions, which create the same transport key pair for each user but check nothing. Memory use is the peak
total proportional set size (PSS) of migrate.sh and its child processes.

Use a build without sanitizers, on an idle machine. On a busy machine, only the ratio of CPU times is meaningful.
"""

import concurrent.futures
import os
import re
import resource
import shutil
import statistics
import sys
import time

import lab
from lab import PASSWORD

USERS = [f"user{number}" for number in range(10)]
OAEP = "--hash-function sha256 --mgf mgf1-sha256"
# For each workload, the commands that are repeated to create its keys, and the key types that each command creates.
ESTATES = {
    "AES": {"key generate-symmetric aes --label {0} --key-length-bytes 32": ["aes"]},
    "mixed": {
        "key generate-symmetric aes --label 'data of {0}' --key-length-bytes 32": ["aes"],
        "key generate-symmetric generic-secret --label mac-{0} --key-length-bytes 32 --attributes sign=true":
            ["generic-secret"],
        "key generate-asymmetric-pair ec --curve secp256r1 --public-label public-{0} --private-label private-{0} "
        "--private-attributes sign=true": ["ec-public", "ec-private"]}}


def session(estate, cluster, user, lines):
    text = "\n".join([f"login --username {user} --role crypto-user --password {PASSWORD}", *lines, ""])
    output = estate.run("cloudhsm-cli", "interactive", "--cluster-id", cluster, stdin=text, timeout=3600,
                        check=True).stdout
    if output.count('"error_code": 0') != 1 + len(lines):
        raise SystemExit(f"a line failed, such as {lines[0]}")
    return output


def prepare(made, name, keys):
    """Sets up a workload. Returns the estate, both cluster IDs, and each user's key references and types."""
    estate = lab.Estate(made, f"{name}{keys}")
    types = [each for made_types in ESTATES[name].values() for each in made_types]
    repeats = keys // len(USERS) // len(types)
    estate.lab_command("set", "password-cost", "fast")
    source, destination = (estate.lab_command("up", "--admin-password", PASSWORD).data["cluster-id"] for _ in "12")
    references = {}
    for cluster in source, destination:
        estate.make_users(*USERS, cluster=cluster)
    for user in USERS:
        output = session(estate, source, user, [command.format(f"{user}-{number}") for number in range(repeats)
                                                for command in ESTATES[name]])
        references[user] = list(zip(re.findall(r'"key-reference": "(\w+)"', output), types * repeats))
    estate.write("people", f"admin admin:{PASSWORD}\n" + "".join(f"crypto-user {user}:{PASSWORD}\n" for user in USERS))
    estate.lab_command("plan", "--source-cluster-id", source, "--destination-cluster-id", destination, "--runbook",
                       "move")
    estate.freeze()
    return estate, source, destination, references


def timed(function, *arguments):
    """Calls the function, and returns the elapsed time and the CPU time of its child processes, in seconds."""
    begin, used = time.perf_counter(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    function(*arguments)
    return time.perf_counter() - begin, sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - used


def bare(estate, source, destination, references):
    for user in USERS:
        session(estate, destination, user, [
            "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 --public-label "
            f"out-{user} --private-label in --private-attributes unwrap=true",
            f"key generate-file --encoding pem --path out.pem --filter attr.label=out-{user}"])
        session(estate, source, user, [
            f"key import pem --path out.pem --label out-{user} --key-type-class rsa-public --attributes wrap=true"])
        wrapped = iter(re.findall(r'"wrapped.key.data": "(.+)"', session(estate, source, user, [
            f"key generate-file --encoding pem --path {reference}.pem --filter key-reference={reference}"
            if its_type == "ec-public" else
            f"key wrap rsa-aes {OAEP} --payload-filter key-reference={reference} "
            f"--wrapping-filter attr.label=out-{user}" for reference, its_type in references[user]])))
        session(estate, destination, user, [
            (f"key import pem --path {reference}.pem" if its_type == "ec-public" else
             f"key unwrap rsa-aes {OAEP} --filter attr.label=in --data {next(wrapped)}")
            + f" --key-type-class {its_type} --label {reference}" for reference, its_type in references[user]])


def kilobytes(pid):
    """Returns the proportional set size of a process and its descendants, in KiB."""
    try:
        with open(f"/proc/{pid}/smaps_rollup", encoding="ascii") as file:
            own = sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
        with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as file:
            return own + sum(kilobytes(child) for child in file.read().split())
    except OSError:
        return 0


def runbook(estate):
    estate.run("localhsm", "run", "--", "sh", "-c",
               "echo $$ >pid; exec bash move/migrate.sh --rehearsal --credentials people", timeout=3600, check=True)
    shutil.rmtree(estate.path("move", "state"))


def megabytes(estate):
    """Returns the peak memory use of migrate.sh in MB. This needs a separate run, because sampling slows the script."""
    peak = 0
    estate.restore()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(runbook, estate)
        while not concurrent.futures.wait([running], 0.1).done:
            if os.path.exists(estate.path("pid")):
                peak = max(peak, kilobytes(estate.read("pid").decode().strip() or "none"))
        running.result()
    return peak / 1e3


def compare(made, name, keys, rounds):
    estate, *clusters = prepare(made, name, keys)
    ours, theirs = [], []
    for _ in range(rounds):
        estate.restore()
        ours.append(timed(runbook, estate))
        estate.restore()
        theirs.append(timed(bare, estate, *clusters))
    our, our_work, their, their_work = (statistics.median(run[column] for run in runs)
                                        for runs in (ours, theirs) for column in (0, 1))
    print(f"| {keys:,} {name} | {our:.1f} s | {their:.1f} s | {our / their:.1f} | {our_work:.1f} s | "
          f"{their_work:.1f} s | {our_work / their_work:.1f} | {megabytes(estate):.0f} MB |", flush=True)


def main(rounds="3", *sizes):
    print("| Keys | `migrate.sh` | Bare sessions | Ratio | Processor | Bare sessions | Ratio | Memory |\n|"
          + " --- |" * 8, flush=True)
    with lab.Lab() as made:
        for name in os.environ.get("LOCALHSM_TEST_ESTATES", " ".join(ESTATES)).split():
            for keys in map(int, sizes or (400, 4000, 16600)):
                compare(made, name, keys, int(rounds))


if __name__ == "__main__":
    main(*sys.argv[1:])
