"""A program's own clock, by faketime: the machine's, and a number of seconds that may change meanwhile."""

import glob
import os
import sysconfig


def library():
    """The faketime program could tell, but it fails if an earlier process with its pid has left a semaphore."""
    folders = (f"/usr/lib/{sysconfig.get_config_var('MULTIARCH')}", "/usr/lib*", "/usr/local/lib")
    found = [path for folder in folders for path in glob.glob(f"{folder}/faketime/libfaketime.so.1")]
    assert found, "libfaketime is missing: run `sh scripts/deps test`"
    return found[0]


def clock_of(path):
    """Variables for a program whose clock goes by a file: see set_clock. Not for one with a sanitizer, which must be
    loaded first."""
    return {"LD_PRELOAD": library(), "FAKETIME_TIMESTAMP_FILE": os.path.abspath(path), "FAKETIME_NO_CACHE": "1"}


def set_clock(path, seconds):
    """Lets the clock be so many seconds ahead, or behind."""
    with open(path, "w", encoding="ascii") as file:
        file.write(f"{seconds:+d}\n")
