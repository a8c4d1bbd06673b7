"""Shares the RSA keys that OpenSSL generates for the tests, because one key can take several seconds.

A test never gets the same key twice, but different tests get the same keys. The keys are stored in the directory that
LOCALHSM_TEST_CACHE names. If that variable is unset, every key is new.
"""

import collections
import os
import pathlib
import shutil
import subprocess

_counts = collections.Counter()


def _generate(path, bits):
    subprocess.run(["openssl", "genpkey", "-algorithm", "RSA", "-pkeyopt", f"rsa_keygen_bits:{bits}", "-out", path],
                   check=True, capture_output=True, env={"PATH": os.environ["PATH"]})


def write(path, bits):
    """Writes a private key to a PEM file."""
    directory = os.environ.get("LOCALHSM_TEST_CACHE")
    if not directory or not os.access(directory, os.W_OK):
        _generate(path, bits)
        return
    _counts[bits] += 1
    entry = pathlib.Path(directory, f"rsa-{bits}-{_counts[bits]}.pem")
    if not entry.exists():
        draft = entry.with_suffix(f".{os.getpid()}")
        _generate(draft, bits)
        draft.rename(entry)
    shutil.copy(entry, path)
