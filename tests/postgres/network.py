"""Simulates client hosts with network namespaces.

The hosts connect only to the test's own namespace, so they can't reach the machine's real network.
"""

import ctypes
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

CLONE_NEWNET = 0x40000000
ISOLATED = "LOCALHSM_TEST_ISOLATED"
NO_NAMESPACES = "network namespaces cannot be made here"
# Database servers listen on these addresses, which every simulated host can reach.
SERVERS = ("10.9.0.1", "10.9.0.2")


def isolate():
    """Restarts this program in a new network namespace.

    Returns true in the restarted program, or false if the kernel doesn't allow namespaces.
    """
    if ISOLATED in os.environ:
        ip("link set lo up", *(f"address add {address}/32 dev lo" for address in SERVERS))
        return True
    for words in (["unshare", "--user", "--map-root-user", "--net"], ["unshare", "--net"]):
        trial = subprocess.run([*words, "ip", "link", "add", "type", "veth"], check=False, capture_output=True)
        if trial.returncode == 0:
            os.execvpe(words[0], [*words, sys.executable, *sys.argv], {**os.environ, ISOLATED: "1"})
    return False


def isolate_or_skip():
    if not isolate():
        print(NO_NAMESPACES)
        sys.exit(77)


def ip(*commands):
    """Runs 'ip' commands in the network namespace of the calling thread."""
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands) + "\n", check=True, encoding="ascii")


def unshare_network():
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


class Host:
    """A network namespace that is connected to the test's namespace by a veth pair. Call isolate() first."""

    def __init__(self, number):
        self.device, self.address, self.gateway = f"host{number}", f"10.9.{number}.2", f"10.9.{number}.1"
        with ThreadPoolExecutor(1) as thread:
            self.namespace = thread.submit(unshare_network).result()
        ip(f"link add {self.device} type veth peer name eth0 netns /proc/{os.getpid()}/fd/{self.namespace}",
           f"address add {self.gateway}/24 dev {self.device}", f"link set {self.device} up")
        self.call(ip, "link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up",
                  f"route add default via {self.gateway}")

    def enter(self):
        """Moves the calling thread into this namespace. The thread's new sockets and processes inherit it."""
        if ctypes.CDLL(None, use_errno=True).setns(self.namespace, CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")

    def call(self, function, *arguments):
        with ThreadPoolExecutor(1, initializer=self.enter) as thread:
            return thread.submit(function, *arguments).result()

    def cut_off(self):
        """Drops all traffic silently by sending it to an unused MAC address, so that neither side gets an error."""
        nobody = "lladdr 02:00:00:00:00:01 nud permanent"
        ip(f"neighbour replace {self.address} dev {self.device} {nobody}")
        self.call(ip, f"neighbour replace {self.gateway} dev eth0 {nobody}")

    def reconnect(self):
        ip(f"neighbour delete {self.address} dev {self.device}")
        self.call(ip, f"neighbour delete {self.gateway} dev eth0")
