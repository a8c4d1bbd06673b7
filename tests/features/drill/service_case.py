"""Shared fixtures for the tests of 'localhsm drill --request': a small service with selectable bugs."""

import os
import sys

import lab
from drill_case import DrillCase
from lab import ALICE

# The arguments are the names of the service's bugs, the paths of libraries to load, and a TCP port to use instead of a
# Unix socket. A service without bugs reconnects after an error, unless its PIN was rejected.
SERVICE = """
import ctypes, os, socket, sys, time
import cryptoki as ck
bugs = sys.argv[1:]
libraries = [ctypes.CDLL(path) for path in bugs if path.endswith(".so")]
module = ck.Module(os.environ["PKCS11_MODULE"])
session = key = rejection = None

def connect():
    global session, key, rejection
    if rejection and "retries-pin" not in bugs:
        raise rejection
    if session is None:
        module.ask("C_Initialize", None)
        session = module.open()
    if "insists" not in bugs:
        session.ask("C_Logout")
    try:
        session.login(os.environ["CLOUDHSM_PIN"])
    except ck.Refused as error:
        rejection = error if error.code == 0xA0 else None  # CKR_PIN_INCORRECT
        raise
    if key is None or "one-key" not in bugs:
        key = session.generate(0x1080, {ck.VALUE_LEN: 32, ck.ENCRYPT: True, ck.TOKEN: "logs-in-once" in bugs})

def attempt(step):
    try:
        step()
        return True
    except Exception as error:
        print(error, flush=True)
        if "links-after-error" in bugs:
            os.system("ln service.py outside/linked")
        return False

def encrypt():
    session.call("C_EncryptInit", ctypes.byref(ck.Mechanism(0x1081)), key)
    session.call("C_Encrypt", ck.buffer(bytes(16)), 16, ck.buffer(bytes(16)), ctypes.byref(ck.ULONG(16)))

is_working = has_started = attempt(connect)
if "exits" in bugs and not has_started:
    sys.exit(3)
if os.path.exists("socket"):
    os.unlink("socket")
port = next(filter(str.isdigit, bugs), None)
server = socket.socket(socket.AF_INET if port else socket.AF_UNIX)
server.bind(("127.0.0.1", int(port)) if port else "socket")
server.listen()
errors = []
for count in range(1, 10 ** 6):
    with server.accept()[0] as caller:
        caller.recv(1000)
        if "verbose" in bugs:
            print("Received request", count, flush=True)
        may_connect = "logs-in-once" not in bugs and (has_started or "no-second-start" not in bugs)
        is_working = (is_working or may_connect and attempt(connect)) and attempt(encrypt)
        if "exits" in bugs and not is_working:
            sys.exit(3)
        errors += [] if is_working else [count]
        is_good = is_working and not ("flaky" in bugs and count == 3)
        if "dead-workers" in bugs:  # 16 workers take turns, and an error disables one for good.
            is_good = all((count - error) % 16 for error in errors)
        if "dead-neighbor" in bugs and errors:  # 16 workers take turns, and an error disables the next but one.
            is_good = is_good and (count - errors[-1]) % 16 != 2
        if "stale-workers" in bugs and errors:  # 32 workers take turns, and each fails once after an error.
            is_good = count >= errors[-1] + 32
        if "slow-worker" in bugs and errors and count == errors[-1] + 3:
            time.sleep(2)
        caller.sendall(b"HTTP/1.0 %d -\\r\\n\\r\\n" % (200 if is_good else 500))
"""
REQUEST = "curl -fsS --unix-socket socket http://localhost/"
LOGIN_GUESS = "PKCS11_LOGIN_AFTER_OUTAGE"


class ServiceCase(DrillCase):
    def command(self, bugs, *options, request=REQUEST):
        self.estate.write("service.py", SERVICE)
        options += () if "--requests" in options else ("--requests", "10")
        return ["localhsm", "drill", *options, "--request", request, "--", sys.executable, "service.py", *bugs.split()]

    def environment(self):
        return {**ALICE, "PKCS11_MODULE": os.environ["LOCALHSM_TEST_PKCS11"], "PYTHONDONTWRITEBYTECODE": "1",
                "PYTHONPATH": os.path.dirname(lab.__file__)}

    def run_service(self, bugs, *options, prefix=(), **more):
        return self.estate.run(*prefix, *self.command(bugs, *options, **more), env=self.environment(), timeout=280)

    def scenarios(self, bugs, *options, status, **more):
        """Drills the service, checks the exit status, and returns the trials by name."""
        result = self.run_service(bugs, *options, **more)
        self.assertEqual((status, 0), (result.status, result.answer["error_code"]), result)
        self.report = result.data
        return {trial["trial"]: trial for trial in result.data["trials"]}

    def causes(self):
        return [finding["cause"] for finding in self.report["findings"]]
