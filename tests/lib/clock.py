"""Uses libfaketime to offset a program's clock from the system clock. The offset can change while the program runs."""

import atexit
import ctypes
import functools
import glob
import os
import sysconfig
import uuid

import unavailable


def library():
    """Returns the path of libfaketime.

    This doesn't ask the faketime program, which fails if an earlier process with the same PID left a semaphore behind.
    """
    unavailable.need_package("faketime")
    folders = (f"/usr/lib/{sysconfig.get_config_var('MULTIARCH')}", "/usr/lib*", "/usr/local/lib")
    found = [path for folder in folders for path in glob.glob(f"{folder}/faketime/libfaketime.so.1")]
    assert found, "libfaketime is missing: run `sh scripts/deps test`"
    return found[0]


@functools.cache
def shared_state():
    """Returns a value for FAKETIME_SHARED that names a semaphore and shared memory owned by this process.

    By default, each program creates its own and names them after its PID. In a pipeline, that fails if an earlier
    process left the same name behind.
    """
    libc, name = ctypes.CDLL(None), f"/localhsm-test-{uuid.uuid4().hex}"
    mask = os.umask(0)  # Programs that run as other users must be able to open the semaphore and the memory.
    libc.sem_open(name.encode(), os.O_CREAT | os.O_EXCL, 0o666, 1)
    memory = libc.shm_open(name.encode(), os.O_CREAT | os.O_EXCL | os.O_RDWR, 0o666)
    os.umask(mask)
    atexit.register(libc.sem_unlink, name.encode())
    atexit.register(libc.shm_unlink, name.encode())
    os.ftruncate(memory, 4096)
    os.close(memory)
    return f"{name} {name}"


def clock_of(path):
    """Returns environment variables that make a program read its clock offset from the file 'path' (see set_clock).

    They don't work for a program built with a sanitizer, because the sanitizer's runtime must be loaded first.
    """
    return {"LD_PRELOAD": library(), "FAKETIME_TIMESTAMP_FILE": os.path.abspath(path), "FAKETIME_NO_CACHE": "1"}


def set_clock(path, seconds):
    """Sets the clock offset in the file 'path'. A negative number of seconds puts the clock behind."""
    with open(path, "w", encoding="ascii") as file:
        file.write(f"{seconds:+d}\n")
