#!/usr/bin/env python3
"""Checks with nm what each static library calls: the engine touches time, chance, the environment and
the terminal only where it may, and each foreign library is called from one layer.

usage: symbols.py LIBRARY.a...
"""

import re
import subprocess
import sys

import tree

# Symbols of foreign libraries, and the layers that may call them.
FOREIGN = [
    (r"sqlite3_\w+", {"sqlite-driver"}),
    (r"cJSON_\w+", {"json"}),
    (r"(MHD|cbor)_\w+", {"server"}),
    (r"seccomp_\w+", {"drill"}),
    (r"yaml_(emitter_\w+|\w+_event_initialize)", {"commands-localhsm"}),
    (r"(el|history|tok)_\w+|readline|add_history", {"cli"}),
    (r"(EVP|BIO|PEM|X509|X509V3|RSA|EC|EC_\w+|BN|OSSL|OPENSSL|CRYPTO|RAND|ASN1|HMAC|ERR|OBJ|PKCS8|"
     r"d2i|i2d)_\w+", {"crypto"}),
]

# What no layer of the engine calls, and what the commands leave to the shell. Fortified builds call
# __printf_chk and the like.
ENGINE_FORBIDDEN = {
    "the environment": r"getenv|secure_getenv|setenv|putenv|environ",
    "the end of the process": r"exit|_exit|quick_exit|abort",
    "the terminal": r"stdout|stderr|stdin|(__)?v?printf(_chk)?|puts|putchar|perror",
    "signals": r"sigaction|signal|sigprocmask|pthread_sigmask|alarm|setitimer",
    "time": r"time|clock_gettime|gettimeofday|clock|ftime",
    "chance": r"rand|random|rand_r|srand|drand48|getrandom|getentropy|arc4random\w*",
    "unbounded text": r"gets|strcpy|strcat|sprintf|vsprintf|strtok",
}
COMMANDS_FORBIDDEN = {name: ENGINE_FORBIDDEN[name] for name in ("the terminal", "chance",
                                                               "unbounded text")}

# The host reads them for all other layers.
HOST_FORBIDDEN = {name: pattern for name, pattern in ENGINE_FORBIDDEN.items()
                  if name not in ("the environment", "time")}
# A wait for a lock and the age of a file or an answer are measured in real time, whatever clock the ports have.
ALLOWED = {("base", "real-time", "clock_gettime"), ("sqlite-driver", "open", "clock_gettime"),
           ("server", "server", "clock_gettime"),
           # Only on request, by LOCALHSM_ERROR_DETAIL: a library that cannot connect says why.
           ("host", "application", "stderr"),
           # It does libpq's work on libpq's variables.
           ("postgres-driver", "options", "getenv"), ("postgres-driver", "options", "environ"),
           # run --guess and a drill's trial reach every layer, also those that have no ports.
           ("base", "sandbox", "secure_getenv"), ("base", "sandbox", "environ"),
           # The summary of 'run' hides the passwords of the credential variables in every program.
           ("base", "redact", "getenv"),
           # The drill starts processes, and limits their real time.
           *(("drill", "isolation_process", name) for name in ("_exit", "setenv", "sigaction", "sigprocmask")),
           *(("drill", "isolation_isolation", name) for name in ("_exit", "environ", "setenv")),
           # The drill compares the real time with the times of the files that a trial wrote.
           ("drill", "isolation_isolation", "time"),
           *(("drill", "run", name) for name in ("_exit", "clock_gettime", "sigaction")),
           ("drill", "service_keeper", "_exit"), ("drill", "service_request", "_exit"),
           # A child process tests whether the kernel supports a listener, because a filter can't be removed.
           ("drill", "isolation_listener", "_exit"),
           # A service's supervisor learns its scenario from the environment.
           ("drill", "service_trials", "setenv"), ("drill", "service_supervisor", "getenv"),
           ("drill", "service_supervisor", "sigprocmask"),
           # run is the parent of the user's command, and passes signals on.
           *(("run", "child", name) for name in ("_exit", "sigaction", "sigprocmask", "pthread_sigmask")),
           ("run", "network", "_exit"),
           # run looks for the files that AWS's clients would read from HOME.
           ("run", "aws-files", "getenv"),
           # Its threads leave all signals to the program's own.
           ("server", "server", "pthread_sigmask")}


def undefined_symbols(library):
    """(object, symbol) of everything that the library calls elsewhere."""
    listing = subprocess.run(["nm", "-A", "-u", library], check=True, capture_output=True,
                             encoding="utf-8").stdout
    for line in listing.splitlines():
        place, _, symbol = line.rpartition(" ")
        member = re.search(r"([\w-]+)\.c\.o", place)
        yield (member[1] if member else place), symbol.split("@")[0]


def faults_of(library):
    layer = re.search(r"lib([\w-]+)\.a$", library)[1]
    forbidden = COMMANDS_FORBIDDEN if layer.startswith("commands-") else ENGINE_FORBIDDEN
    if layer == "host":
        forbidden = HOST_FORBIDDEN
    if layer == "cli":
        forbidden = {name: ENGINE_FORBIDDEN[name] for name in ("chance", "unbounded text")}
    for member, symbol in undefined_symbols(library):
        for pattern, owners in FOREIGN:
            if re.fullmatch(pattern, symbol) and layer not in owners:
                yield f"{layer}: {member}.c calls {symbol}, which belongs to {', '.join(owners)}"
        for what, pattern in forbidden.items():
            if re.fullmatch(pattern, symbol) and (layer, member, symbol) not in ALLOWED:
                yield f"{layer}: {member}.c touches {what}: {symbol}"


def main(libraries):
    return tree.report([fault for library in libraries for fault in faults_of(library)])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
