"""A program's own clock, by faketime: the machine's, and a number of seconds that may change meanwhile."""

import atexit
import ctypes
import functools
import glob
import os
import sysconfig
import uuid


def library():
    """The faketime program could tell, but it fails if an earlier process with its pid has left a semaphore."""
    folders = (f"/usr/lib/{sysconfig.get_config_var('MULTIARCH')}", "/usr/lib*", "/usr/local/lib")
    found = [path for folder in folders for path in glob.glob(f"{folder}/faketime/libfaketime.so.1")]
    assert found, "libfaketime is missing: run `sh scripts/deps test`"
    return found[0]


@functools.cache
def shared_state():
    """The value of FAKETIME_SHARED: a semaphore and memory that last as long as this process.

    Otherwise each program makes its own, named by its pid. In a pipeline, that fails if the name was left behind.
    """
    libc, name = ctypes.CDLL(None), f"/localhsm-test-{uuid.uuid4().hex}"
    mask = os.umask(0)  # programs of other users open them, too
    libc.sem_open(name.encode(), os.O_CREAT | os.O_EXCL, 0o666, 1)
    memory = libc.shm_open(name.encode(), os.O_CREAT | os.O_EXCL | os.O_RDWR, 0o666)
    os.umask(mask)
    atexit.register(libc.sem_unlink, name.encode())
    atexit.register(libc.shm_unlink, name.encode())
    os.ftruncate(memory, 4096)
    os.close(memory)
    return f"{name} {name}"


def clock_of(path):
    """Variables for a program whose clock goes by a file: see set_clock. Not for one with a sanitizer, which must be
    loaded first."""
    return {"LD_PRELOAD": library(), "FAKETIME_TIMESTAMP_FILE": os.path.abspath(path), "FAKETIME_NO_CACHE": "1"}


def set_clock(path, seconds):
    """Lets the clock be so many seconds ahead, or behind."""
    with open(path, "w", encoding="ascii") as file:
        file.write(f"{seconds:+d}\n")
