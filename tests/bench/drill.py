#!/usr/bin/env python3
"""Benchmarks 'localhsm drill', which reruns a script with injected faults. Prints median times.

usage: drill.py [ROUNDS]

The first benchmark runs a default drill on two processors. Its script makes ten changes, which create users, keys, and
a KMS key with an alias. The second benchmark measures the drill's overhead per trial. It tests a command that creates
ten KMS keys while a cluster has 1,000 keys. The command's own time is measured separately and subtracted.
The third benchmark shows how the cost of masking passwords grows. It drills a script that prints a password for each of
its logins and then fails, so that the drill consists of one run and its masked output.
"""

import os
import resource
import sys
import time

import bench
import lab
import recipes

KEYS, CHANGES = 1000, 10
COMMAND = ["sh", "-c", f"for i in $(seq {CHANGES}); do localhsm kms create-key || exit; done"]
SCRIPT = f"""set -euo pipefail
admin() {{ CLOUDHSM_ROLE=admin CLOUDHSM_PIN='admin:{lab.PASSWORD}' cloudhsm-cli "$@"; }}
ann() {{ CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='ann:{lab.PASSWORD}' cloudhsm-cli "$@"; }}
for name in ann ben cat; do
    coverage=$(admin user list | jq -r --arg name $name '.data.users[] | select(.username == $name)."cluster-coverage"')
    [ "$coverage" = full ] || admin user create --username $name --role crypto-user --password '{lab.PASSWORD}'
done
for label in orders invoices backups; do
    count=$(ann key list --filter attr.label=$label | jq -e .data.total_key_count)
    [ "$count" != 0 ] || ann key generate-symmetric aes --label $label --key-length-bytes 32
done
ann key set-attribute --filter attr.label=orders --name decrypt --value true
ann key share --filter attr.label=orders --username ben --role crypto-user
key=$(localhsm kms list-keys --query 'Keys[0].KeyId' --output text)
[ "$key" != None ] || key=$(localhsm kms create-key --query KeyMetadata.KeyId --output text)
aliases=$(localhsm kms list-aliases --key-id "$key" --query 'length(Aliases)')
[ "$aliases" != 0 ] || localhsm kms create-alias --alias-name alias/orders --target-key-id "$key"
"""


def timed(estate, *words):
    began = time.monotonic()
    result = estate.run(*words, timeout=600)
    return time.monotonic() - began, result


def busy_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def ten_changes(made, rounds):
    estate = lab.Estate(made, "ten")
    estate.up("source", "--hsms", "3")
    estate.write("script.sh", SCRIPT)
    processors = ",".join(map(str, sorted(os.sched_getaffinity(0))[:2]))
    figures = []
    for _ in range(rounds):
        before = busy_seconds()
        whole, result = timed(estate, "taskset", "-c", processors, "localhsm", "drill", "--", "bash", "script.sh")
        assert result.answer["error_code"] == 0 and result.data["changes"] == CHANGES, str(result)
        figures.append((whole, busy_seconds() - before))
    bench.title("Default drill of ten changes", "Time", "Processor time", "Goal")
    whole, busy = (bench.median(column) for column in zip(*figures))
    print(f"| {len(result.data['trials'])} trials on two processors | {whole:.1f} s | {busy:.1f} s | 60 s |")


def masking(made, rounds):
    estate = lab.Estate(made, "masking")
    recipes.fast(estate)
    estate.up("source")
    bench.title("Masking the passwords of a failed baseline", "Processor time", "Ratio", "Goal")
    earlier = None
    for logins in 100, 1000, 10000:
        estate.write("lines", f"login --username admin --role admin --password {lab.PASSWORD}\nlogout\n" * logins)
        figures = []
        for _ in range(rounds):
            before = busy_seconds()
            _, result = timed(estate, "localhsm", "drill", "--only", "baseline", "--", "sh", "-c",
                              "cloudhsm-cli interactive <lines; cat lines; exit 1")
            figures.append(busy_seconds() - before)
            assert "--password ..." in result.stderr and lab.PASSWORD not in result.stderr, str(result)
        busy = bench.median(figures)
        print(f"| {logins:,} logins | {busy:.3f} s | " + (f"{busy / earlier:.1f} | 12 |" if earlier else "| |"))
        earlier = busy


def count_calls(trial):
    """Counts the KMS calls of a trial. A fault stops the first run at the call whose number is in the trial's name,
    and the second run makes all the calls. The trial of a guess has no such number, and its runs don't stop early."""
    number = trial["trial"].split(":")[1]
    return int(number) + CHANGES if number.isdigit() else CHANGES * len(trial["runs"])


def main(rounds="5"):
    with lab.Lab() as made:
        ten_changes(made, int(rounds))
        side = bench.Bench(made)
        side.generate(KEYS)
        figures = []
        for _ in range(int(rounds)):
            whole, result = timed(side.estate, "localhsm", "drill", "--all", "--jobs", "1", "--", *COMMAND)
            trials = result.data["trials"]
            calls = sum(map(count_calls, trials)) + 2 * CHANGES
            call = timed(side.estate, *COMMAND)[0] / CHANGES
            figures.append((whole / len(trials), (whole - calls * call) / len(trials)))
        bench.title(f"Drill on {KEYS:,} keys", "A trial of two runs", "The drill's own work", "Goal")
        whole, own = (bench.median(column) for column in zip(*figures))
        print(f"| {len(trials)} trials, one at a time | {whole:.3f} s | {own:.3f} s | 0.3 s |")
        masking(made, int(rounds))


if __name__ == "__main__":
    main(*sys.argv[1:])
