"""Measures processor time for the series of growth.py."""

import collections
import fnmatch
import resource
import time

# run(lab, size, meter) does the operations with so many things, in an estate of its own.
Series = collections.namedtuple("Series", "n run")
READS = 3


def children_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def clock_of(process):
    """The processor time of all threads of a running process, as with clock_getcpuclockid(3)."""
    return lambda: time.clock_gettime(~process.pid << 3 | 2)


class Meter:
    """The member clock says whose time counts: by default, that of the programs that have ended."""

    def __init__(self, wanted):
        self.wanted, self.clock = wanted, children_seconds
        self.seconds, self.limits = {}, {}

    def wants(self, operation):
        return fnmatch.fnmatch(operation, self.wanted)

    def record(self, operation, seconds):
        if self.wants(operation):
            self.seconds[operation] = min(seconds, self.seconds.get(operation, seconds))

    def step(self, operation, work):
        """Work that later operations need, so it runs even if its row is not wanted. Returns its result."""
        before = self.clock()
        result = work()
        self.record(operation, self.clock() - before)
        return result

    def row(self, operation, work, limit=None):
        """Work that can be left out. limit says what bounds it, if it grows faster."""
        if self.wants(operation):
            self.step(operation, work)
        if limit:
            self.limits[operation] = limit

    def read(self, operation, work):
        """Short work that can be repeated. The fastest run counts."""
        for _ in range(READS):
            self.row(operation, work)
