#!/usr/bin/env python3
"""A whole run of migrate.sh to an unrelated cluster, side by side with the same wraps and unwraps in two bare sessions.

usage: runbook.py [ROUNDS [KEYS...]]

The keys are AES keys of 10 users. The run includes its preflight, proofs and final lists. The bare sessions make the
same transport pair for each user, and check nothing. Memory is the greatest sum of the proportional set sizes of all
processes of the run. Measure a build without sanitizers, on an idle machine.
"""

import concurrent.futures
import os
import re
import shutil
import statistics
import sys
import time

import lab
from lab import PASSWORD

USERS = [f"user{number}" for number in range(10)]
OAEP = "--hash-function sha256 --mgf mgf1-sha256"


def session(estate, cluster, user, lines):
    text = "\n".join([f"login --username {user} --role crypto-user --password {PASSWORD}", *lines, ""])
    output = estate.run("cloudhsm-cli", "interactive", "--cluster-id", cluster, stdin=text, timeout=3600,
                        check=True).stdout
    if output.count('"error_code": 0') != 1 + len(lines):
        raise SystemExit(f"a line failed, such as {lines[0]}")
    return output


def prepare(made, keys):
    """Returns the estate, its two clusters, and the references of each user's keys."""
    estate = lab.Estate(made, f"keys{keys}")
    estate.lab_command("set", "password-cost", "fast")
    source, destination = (estate.lab_command("up", "--admin-password", PASSWORD).data["cluster-id"] for _ in "12")
    references = {}
    for cluster in source, destination:
        estate.make_users(*USERS, cluster=cluster)
    for user in USERS:
        references[user] = re.findall(r'"key-reference": "(\w+)"', session(estate, source, user, [
            f"key generate-symmetric aes --label {user}-{number} --key-length-bytes 32"
            for number in range(keys // len(USERS))]))
    estate.write("people", f"admin admin:{PASSWORD}\n" + "".join(f"crypto-user {user}:{PASSWORD}\n" for user in USERS))
    estate.lab_command("plan", "--source-cluster-id", source, "--destination-cluster-id", destination, "--runbook",
                       "move")
    estate.freeze()
    return estate, source, destination, references


def bare(estate, source, destination, references):
    """Seconds."""
    begin = time.perf_counter()
    for user in USERS:
        session(estate, destination, user, [
            "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 --public-label "
            f"out-{user} --private-label in --private-attributes unwrap=true",
            f"key generate-file --encoding pem --path out.pem --filter attr.label=out-{user}"])
        session(estate, source, user, [
            f"key import pem --path out.pem --label out-{user} --key-type-class rsa-public --attributes wrap=true"])
        wrapped = re.findall(r'"wrapped.key.data": "(.+)"', session(estate, source, user, [
            f"key wrap rsa-aes {OAEP} --payload-filter key-reference={reference} "
            f"--wrapping-filter attr.label=out-{user}" for reference in references[user]]))
        session(estate, destination, user, [
            f"key unwrap rsa-aes {OAEP} --filter attr.label=in --key-type-class aes --label {user}-{number} "
            f"--data {data}" for number, data in enumerate(wrapped)])
    return time.perf_counter() - begin


def kilobytes(pid):
    """Of the process and its descendants."""
    try:
        with open(f"/proc/{pid}/smaps_rollup", encoding="ascii") as file:
            own = sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
        with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as file:
            return own + sum(kilobytes(child) for child in file.read().split())
    except OSError:
        return 0


def runbook(estate):
    """Seconds and megabytes."""
    peak, begin = 0, time.perf_counter()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(estate.run, "localhsm", "run", "--", "sh", "-c",
                              "echo $$ >pid; exec bash move/migrate.sh --rehearsal --credentials people",
                              timeout=3600, check=True)
        while not concurrent.futures.wait([running], 0.1).done:
            if os.path.exists(estate.path("pid")):
                peak = max(peak, kilobytes(estate.read("pid").decode().strip() or "none"))
        running.result()
    seconds = time.perf_counter() - begin
    shutil.rmtree(estate.path("move", "state"))
    return seconds, peak / 1e3


def main(rounds="3", *sizes):
    print("| Keys | `migrate.sh` | Per key | Bare sessions | Ratio | Memory |\n|" + " --- |" * 6, flush=True)
    with lab.Lab() as made:
        for keys in map(int, sizes or (400, 4000, 16600)):
            estate, *clusters = prepare(made, keys)
            ours, theirs = [], []
            for _ in range(int(rounds)):
                estate.restore()
                ours.append(runbook(estate))
                estate.restore()
                theirs.append(bare(estate, *clusters))
            our, their = statistics.median(seconds for seconds, _ in ours), statistics.median(theirs)
            print(f"| {keys:,} | {our:.1f} s | {1000 * our / keys:.1f} ms | {their:.1f} s | {our / their:.1f} | "
                  f"{max(megabytes for _, megabytes in ours):.0f} MB |", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
