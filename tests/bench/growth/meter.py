"""Measures CPU time for the scaling benchmarks of growth.py."""

import collections
import fnmatch
import resource
import time

# A Series is one scaling benchmark. Its run(lab, size, meter) function sets up a fresh simulation and times the
# operations with 'size' items. 'n' is the smaller of the two sizes.
Series = collections.namedtuple("Series", "n run")
READS = 3


def children_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def clock_of(process):
    """Returns a function that reads a running process's total CPU time, using the clock of clock_getcpuclockid(3)."""
    return lambda: time.clock_gettime(~process.pid << 3 | 2)


class Meter:
    """Records the CPU time of named operations.

    The 'clock' attribute selects whose time is measured. By default, it measures child processes that have exited.
    """

    def __init__(self, wanted):
        self.wanted, self.clock = wanted, children_seconds
        self.seconds, self.limits = {}, {}

    def wants(self, operation):
        return fnmatch.fnmatch(operation, self.wanted)

    def record(self, operation, seconds, limit=None):
        """Records a time. For an operation that may grow faster than linearly, 'limit' says what bounds its size."""
        if self.wants(operation):
            self.seconds[operation] = min(seconds, self.seconds.get(operation, seconds))
        if limit:
            self.limits[operation] = limit

    def step(self, operation, work, limit=None):
        """Times work() and returns its result. It runs even if the operation isn't selected, as later steps need it."""
        before = self.clock()
        result = work()
        self.record(operation, self.clock() - before, limit)
        return result

    def row(self, operation, work, limit=None):
        """Times work() if the operation is selected. Use step() instead if a later operation depends on the work."""
        if self.wants(operation):
            self.step(operation, work, limit)

    def read(self, operation, work, limit=None):
        """Times a short, repeatable operation several times, and records the fastest run."""
        for _ in range(READS):
            self.row(operation, work, limit)
