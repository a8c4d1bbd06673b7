#!/usr/bin/env python3
"""Kills processes at random while they use the same database through the PKCS #11 library, cloudhsm-cli, or sqlite3. No
request may fail, and no key may be lost after its creation was acknowledged.
"""

import argparse
import glob
import itertools
import multiprocessing
import os
import random
import signal
import subprocess
import time

import cryptoki as ck
import lab
from host_process import AES_KEY_GEN, MODULE, log_in


def labels(estate):
    """Yields random key labels. Each label is recorded as acknowledged when the caller requests the next label."""
    record = os.open(estate.path("acknowledged"), os.O_WRONLY | os.O_APPEND | os.O_CREAT)
    while True:
        # Each line is 16 bytes with its newline, so a write never crosses a page boundary.
        label = os.urandom(8).hex()[1:]
        yield label
        os.write(record, f"{label}\n".encode())


def use_libraries(estate, *paths):
    for session, label in zip(itertools.cycle([log_in(path) for path in paths]), labels(estate)):
        session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 16, ck.TOKEN: True, ck.LABEL: label})
        time.sleep(0.005)


def use_program(estate, path):
    for label in labels(estate):
        subprocess.check_output([path, "key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes=16"])


def use_sqlite3(estate):
    while True:
        subprocess.check_output(["sqlite3", estate.database(), ".timeout 60000", "SELECT count(*) FROM key_version"])


class Worker(multiprocessing.get_context("fork").Process):
    def __init__(self, estate, job):
        super().__init__(target=job[0], args=(estate, *job[1:]))
        self.job = job
        self.start()
        os.setpgid(self.pid, self.pid)

    def run(self):
        os.setpgrp()
        super().run()

    def end(self):
        assert self.is_alive(), f"{self.job} failed"
        os.killpg(self.pid, signal.SIGKILL)
        self.join()


def jobs(estate, release):
    yield from [(use_libraries, MODULE), (use_program, estate.lab.program("cloudhsm-cli")), (use_sqlite3,)]
    if release:
        module = glob.glob(f"{release}/**/libcloudhsm_pkcs11.so", recursive=True)[0]
        yield from [(use_libraries, module), (use_libraries, module, MODULE),
                    (use_program, f"{release}/bin/cloudhsm-cli")]


def wait_for_a_key(estate, workers):
    before = estate.read("acknowledged")
    while estate.read("acknowledged") == before and all(worker.is_alive() for worker in workers):
        time.sleep(0.01)


def kill_writers(estate, kills, release):
    """Repeatedly kills and restarts a random worker.

    Every tenth round kills all workers, so that a new worker has to recover SQLite's write-ahead log.
    """
    chance = random.Random(lab.SEED)
    workers = [Worker(estate, job) for job in jobs(estate, release)]
    try:
        for count in range(kills):
            wait_for_a_key(estate, workers)
            time.sleep(chance.uniform(0, 0.1))
            victims = chance.sample(workers, len(workers) if count % 10 == 9 else 1)
            for victim in victims:
                victim.end()
            workers = [Worker(estate, worker.job) if worker in victims else worker for worker in workers]
    finally:
        for worker in filter(Worker.is_alive, workers):
            worker.end()
    assert all(worker.exitcode == -signal.SIGKILL for worker in workers)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--kills", type=int, default=25)
    parser.add_argument("--beside", metavar="PREFIX", help="an installed release with the same schema, to run too")
    args = parser.parse_args()
    with lab.Lab() as place:
        estate = place.estate("hsm2m")
        estate.write("acknowledged", "")
        os.environ.update(estate.environment(lab.ALICE))
        kill_writers(estate, args.kills, args.beside)
        keys = estate.ask("key", "list", "--max-items", "16666", as_user=lab.ALICE)["matched_keys"]
        acknowledged = set(estate.read("acknowledged").decode().split())
        lost = acknowledged - {key["attributes"]["label"] for key in keys}
        print(f"{args.kills} kills: {len(lost)} of {len(acknowledged)} acknowledged keys are lost")
        assert not lost and len(acknowledged) >= args.kills
        assert estate.run("sqlite3", estate.database(), "PRAGMA integrity_check").stdout == "ok\n"


if __name__ == "__main__":
    main()
