#!/usr/bin/env python3
"""Measures how many full TLS handshakes each of several nginx servers completes per second of CPU time.

Unlike elapsed time, the server's CPU time excludes the client and other load on the machine.

usage: handshakes.py DIRECTORY...

Each directory must contain a server's nginx.pid and s.sock. The first server is the baseline for comparison.
"""

import pathlib
import socket
import ssl
import statistics
import sys

ROUNDS, HANDSHAKES = 15, 40
# There is no RSA case for TLS 1.3, because nginx then prefers its EC key.
CASES = {
    "TLS 1.2, RSA-2048": (ssl.TLSVersion.TLSv1_2, "ECDHE-RSA-AES128-GCM-SHA256"),
    "TLS 1.2, P-256": (ssl.TLSVersion.TLSv1_2, "ECDHE-ECDSA-AES128-GCM-SHA256"),
    "TLS 1.3, P-256": (ssl.TLSVersion.TLSv1_3, "DEFAULT"),
}


def seconds_worked(server):
    master = (server / "nginx.pid").read_text().strip()
    workers = pathlib.Path(f"/proc/{master}/task/{master}/children").read_text().split()
    return sum(int(pathlib.Path(f"/proc/{worker}/schedstat").read_text().split()[0]) for worker in workers) / 1e9


def rate(server, context):
    before = seconds_worked(server)
    for _ in range(HANDSHAKES):
        with context.wrap_socket(socket.socket(socket.AF_UNIX), server_hostname="localhost") as connection:
            connection.connect(str(server / "s.sock"))
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            if b"200 OK" not in connection.recv(1024):
                sys.exit(f"{server.name} does not answer")
    return HANDSHAKES / (seconds_worked(server) - before)


def main(servers):
    for name, (version, ciphers) in CASES.items():
        context = ssl.create_default_context(cafile=servers[0] / "trusted.crt")
        context.maximum_version = version
        context.set_ciphers(ciphers)
        # Use a fast curve, because a slow key exchange would hide the cost of the signature.
        context.set_ecdh_curve("prime256v1")
        rounds = [[rate(server, context) for server in servers] for _ in range(ROUNDS)]
        rates = [statistics.median(column) for column in zip(*rounds)]
        print(f"{name}:", ", ".join(f"{server.name} {each:.0f}/s ({rates[0] / each:.2f} x)"
                                    for server, each in zip(servers, rates)))


if __name__ == "__main__":
    main([pathlib.Path(word) for word in sys.argv[1:]])
