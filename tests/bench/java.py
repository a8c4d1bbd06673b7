#!/usr/bin/env python3
"""Compares operation times in the JCE provider and the PKCS #11 library. See docs/design/performance.md."""

import os
import statistics

from lab import PASSWORD, Lab

JDK, CLASSES, BESIDE, PKCS11 = (os.environ["LOCALHSM_TEST_" + name] for name in ("JDK", "CLASSES", "BESIDE", "PKCS11"))
# Each entry is an operation's name, its repeat count, and its title. The counts make a PKCS #11 run take about as long
# as one round of Timing.java.
OPERATIONS = (("ecdsa", 1000, "Sign, P-256"), ("rsa", 60, "Sign, RSA-2048"),
              ("gcm", 3000, "Encrypt 1 KiB, AES-GCM"))
USER = {"HSM_USER": "alice", "HSM_PASSWORD": PASSWORD, "BESIDE_PIN": f"alice:{PASSWORD}"}
ROUNDS = 3


def main():
    with Lab() as lab:
        estate = lab.estate("hsm2m")

        def times(*words):
            return [float(word) for word in estate.run(*words, env=USER, check=True).stdout.split()]

        starts = []
        print("| Operation | Java | PKCS #11 |\n| --- | --- | --- |")
        for name, count, title in OPERATIONS:
            java, c = [], []
            for _ in range(ROUNDS):
                start, took = times(f"{JDK}/bin/java", "-Dlocalhsm.jce.estate=memory", "-cp", CLASSES, "Timing", name)
                starts.append(start / 1000)
                java.append(took)
                c += min(times(BESIDE, PKCS11, name, str(count), "0") for _ in range(20))
            print(f"| {title} | {statistics.median(java):.0f} µs | {statistics.median(c):.0f} µs |", flush=True)
        print(f"The first provider, with its estate: {statistics.median(starts):.0f} ms, at most {max(starts):.0f} ms")


if __name__ == "__main__":
    main()
