"""Counts the SQL statements that the programs and the PKCS #11 library run, using tests/robust/tracer.c."""

import os
import sys

import cryptoki as ck
import lab

TRACER = os.environ.get("LOCALHSM_TEST_TRACER")  # Optional. The Application class also works without the tracer.
EC_KEY_PAIR_GEN, ECDSA = 0x1040, 0x1041
AES, AES_KEY_GEN, AES_KEY_WRAP_ZERO_PAD = 0x1f, 0x1080, 0x8000216f
P256 = bytes.fromhex("06082a8648ce3d030107")
# Once a minute, a write also stores the current time, which invalidates every process's cache. Measure several times
# and use the lowest count, to exclude that effect.
TRIES = 3


def preload():
    """Restarts this program with the SQL tracer preloaded, unless it is already loaded."""
    if os.environ.get("LD_PRELOAD") != TRACER:
        os.execve(sys.executable, [sys.executable, *sys.argv], {**os.environ, "LD_PRELOAD": TRACER})


def traced(path, work):
    """Returns the SQL statements that are written to the trace file 'path' while work() runs."""
    with open(path, "w+", encoding="utf-8") as file:
        work()
        return file.read().splitlines()


def of_command(estate, *words, env=None):
    path = estate.path("command.sql")
    env = {**(env or {}), "LD_PRELOAD": TRACER, "TRACE_SQL": path}
    return traced(path, lambda: estate.ask(*words, as_user=lab.ALICE, env=env))


def of_key_list(estate, *words):
    return min((of_command(estate, "key", "list", *words) for _ in range(TRIES)), key=len)


def of_key_replicate(estate):
    """Returns the SQL statements for replicating a new key. 'estate' must come from recipes.clones()."""
    source, destination = estate.clusters["source"], estate.clusters["destination"]
    env = {"DESTINATION_" + name: value for name, value in lab.ALICE.items()}

    def once(label):
        estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "32",
                   "--cluster-id", source, as_user=lab.ALICE)
        return of_command(estate, "key", "replicate", "--filter", f"attr.label={label}", "--source-cluster-id", source,
                          "--destination-cluster-id", destination, env=env)

    return min((once(f"counted-{number}") for number in range(TRIES)), key=len)


class Application:
    """A context manager that loads the PKCS #11 library, logs in, and signs once with a new token key."""

    def __init__(self, estate):
        self.estate, self.path = estate, estate.path("library.sql")
        os.environ.update(LOCALHSM_HOME=estate.home, LOCALHSM_CLIENT=estate.client, TRACE_SQL=self.path)
        self.module = ck.Module(os.environ["LOCALHSM_TEST_TRACED" if TRACER else "LOCALHSM_TEST_PKCS11"])
        self.module.call("C_Initialize", None)
        self.session = self.module.open()
        self.session.login(lab.ALICE["CLOUDHSM_PIN"])
        _, self.key = self.session.generate_pair(EC_KEY_PAIR_GEN, {ck.EC_PARAMS: P256, ck.TOKEN: True},
                                                 {ck.TOKEN: True, ck.SIGN: True, ck.LABEL: "signer"})
        del os.environ["TRACE_SQL"]
        self.sign()

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        self.module.call("C_Finalize", None)

    def sign(self):
        self.session.run("Sign", ck.Mechanism(ECDSA), self.key, bytes(32))

    def session_key_ways(self):
        """Returns a dict of functions that each create session keys in a different way, and return their handles."""
        session, secret = self.session, {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: AES}
        kek = session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32, ck.TOKEN: True, ck.WRAP: True, ck.UNWRAP: True})
        payload = session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32, ck.EXTRACTABLE: True})
        wrapped = session.wrap(ck.Mechanism(AES_KEY_WRAP_ZERO_PAD), kek, payload)
        return {
            "generate": lambda: [session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32})],
            "unwrap": lambda: [session.unwrap(ck.Mechanism(AES_KEY_WRAP_ZERO_PAD), kek, wrapped, secret)],
            "pair": lambda: session.generate_pair(EC_KEY_PAIR_GEN, {ck.EC_PARAMS: P256}, {ck.SIGN: True}),
        }

    def destroy(self, keys):
        for key in keys:
            self.session.call("C_DestroyObject", key)

    def log_in_elsewhere(self):
        self.estate.ask("key", "list", as_user=lab.BOB)

    def of_signing_after(self, other):
        def once():
            other()
            return traced(self.path, self.sign)

        return min((once() for _ in range(TRIES)), key=len)
