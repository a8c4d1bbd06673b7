#!/usr/bin/env python3
"""Compares localhsm with SoftHSM on an application's test suite, and on RSA-OAEP wraps.

usage: suite.py [OTHER_LOCALHSM]

OTHER_LOCALHSM is the 'localhsm' program of another build or release, which then runs the suite too. The figures are
medians over rounds in which the implementations alternate. Use an optimized build on an idle machine, and keep TMPDIR
on a disk.
"""

import os
import shlex
import sys
from statistics import median

import lab
from bench import Bench, shown, title

ROUNDS = 7
WRAPS = 20_000
SUITE = ("/usr/bin/python3", os.path.join(os.path.dirname(os.path.abspath(__file__)), "application_tests.py"))
PIN = lab.ALICE["CLOUDHSM_PIN"]


def compare(what, ours, others):
    """Prints a row for each entry of 'others', which maps a name to a function that returns seconds."""
    rounds = [[measure() for measure in (ours, *others.values())] for _ in range(ROUNDS)]
    our, *theirs = map(median, zip(*rounds))
    for name, their in zip(others, theirs):
        print(f"| {what} | {shown(our)} | {name}, {shown(their)} | {our / their:.2f} |", flush=True)


def suite_on_localhsm(bench, program):
    return bench.cost(program, "run", "--strict", "--no-warn", "repeated-login", "--crypto-user", PIN, "--", *SUITE,
                      user={"TMPDIR": bench.estate.work}).seconds


def suite_on_softhsm(bench):
    script = ("rm -rf tokens; mkdir tokens; softhsm2-util --init-token --free --label suite --pin 1234 --so-pin 1234; "
              + shlex.join(SUITE))
    configuration = bench.estate.write("suite.conf", f"directories.tokendir = {bench.estate.path('tokens')}\n")
    return bench.cost("sh", "-ec", script, user={"SOFTHSM2_CONF": configuration, "CLOUDHSM_PIN": "1234",
                                                 "LOCALHSM_PKCS11_MODULE": bench.module}).seconds


def wrap(bench, module, env):
    """Returns the processor time of one wrap. It includes a share of the setup."""
    return bench.cost(bench.beside, module, "oaep", str(WRAPS), "0", user=env).busy / WRAPS


def main(other=None):
    with lab.Lab() as made:
        bench = Bench(made)
        # Unlike the fixture's copy, the built program finds its libraries.
        program = next(path for path in lab.built("LOCALHSM_TEST_PROGRAMS", "{}") if path.endswith("/localhsm"))
        title("Work", "localhsm", "Compared with", "Ratio")
        others = {"SoftHSM 2": lambda: suite_on_softhsm(bench)}
        if other:
            others[other] = lambda: suite_on_localhsm(bench, os.path.abspath(other))
        compare("The suite, with its setup", lambda: suite_on_localhsm(bench, program), others)
        compare("An RSA-OAEP wrap, processor time", lambda: wrap(bench, bench.library, {"BESIDE_PIN": PIN}),
                {"SoftHSM 2": lambda: wrap(bench, bench.module, {"SOFTHSM2_CONF": bench.softhsm})})


if __name__ == "__main__":
    main(*sys.argv[1:])
