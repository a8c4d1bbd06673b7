"""Defines the scaling benchmarks that growth.py runs for the PKCS #11, OpenSSL, and JCE libraries."""

import contextlib
import ctypes
import functools
import glob
import os
import pathlib
import random
import subprocess
import sys
import time

import cryptoki as ck
from commands import session as run_session
from lab import PASSWORD
from meter import Meter, Series
from pkcs11 import MODULES
from pkcs11_case import AES_GEN, AES_KEY, EC_GEN, ECB, ECDSA, P256, PIN, USES, ZERO_PAD

LIBRARY = os.environ["LOCALHSM_TEST_PKCS11"]
HSM_KEYS = 16666
WIPE_LIMIT = "It wipes each key once, at most 16,666 for each HSM"
SEARCH_LIMIT = "It sorts the keys, at most 16,666"
PAGES_LIMIT = "Each deletion reads and writes more database pages, for at most 16,666 keys"
ALIASES_LIMIT = "It sorts the labels, at most 16,666"
AES_KEY_WRAP_PAD = 0x210a  # SoftHSM's equivalent of CloudHSM's ZERO_PAD key wrap mechanism.
SOFTHSM_PIN = "123456"
OPENSSL = {
    "engine": "engines = all\n[all]\ncloudhsm = hsm\n[hsm]\ndynamic_path = {}\ndefault_algorithms = ALL\n",
    "provider": "providers = all\n[all]\ndefault = on\ncloudhsm = hsm\n[on]\nactivate = 1\n"
                "[hsm]\nmodule = {}\nactivate = 1\n",
}


@contextlib.contextmanager
def logged_in(path, pin, meter):
    """Loads a PKCS #11 module into this process, and yields a logged-in session."""
    module = ck.Module(path)
    module.call("C_Initialize", None)
    try:
        session = module.open()
        session.login(pin)
        meter.clock = time.process_time
        yield session
    finally:
        module.call("C_Finalize", None)


def ours(lab, meter, logs="full"):
    estate = lab.estate("hsm2m")
    estate.lab_command("set", "logs", logs)
    os.environ.update(LOCALHSM_HOME=estate.home, LOCALHSM_CLIENT=estate.client)
    return logged_in(LIBRARY, PIN, meter)


def calls(session, items, make):
    """Returns a function that makes a series of PKCS #11 calls in a session.

    make(item) returns the function names and arguments for each item. It is called in advance, so that it isn't timed.
    """
    library = session.module.library
    prepared = [(getattr(library, name), [ck.ULONG(arg) if isinstance(arg, int) else arg
                                          for arg in (session.handle, *args)])
                for item in items for name, *args in make(item)]

    def work():
        for function, args in prepared:
            if code := function(*args):
                raise ck.Refused(function.__name__, code)

    return work


def templates(size, type_, prefix):
    return [ck.template({type_: f"{prefix}-{number}"}) for number in range(size)]


def generating(session, size, token=False):
    """Returns a function that generates 'size' AES keys, and the list that will receive their handles."""
    keys, mechanism = [ck.ULONG() for _ in range(size)], ck.Mechanism(AES_GEN)

    def make(number):
        wanted = {ck.VALUE_LEN: 32, ck.TOKEN: token, ck.ENCRYPT: True, ck.EXTRACTABLE: True,
                  ck.LABEL: f"label-{number}", ck.ID: f"id-{number}"}
        return [("C_GenerateKey", ctypes.byref(mechanism), ck.template(wanted), len(wanted),
                 ctypes.byref(keys[number]))]

    return calls(session, range(size), make), keys


def finding(session, wanted, most=2):
    found, count = (ck.ULONG * most)(), ctypes.byref(ck.ULONG())
    return calls(session, wanted, lambda each: [("C_FindObjectsInit", each, 1), ("C_FindObjects", found, most, count),
                                                ("C_FindObjectsFinal",)])


def use_keys(session, keys, meter):
    ecb, block, out, length = ck.Mechanism(ECB), ck.buffer(bytes(16)), ck.buffer(bytes(16)), ck.ULONG(16)
    value = ck.template({ck.VALUE_LEN: 0})
    meter.row("C_GetAttributeValue", calls(session, keys, lambda key: [("C_GetAttributeValue", key, value, 1)]))
    meter.row("C_Encrypt", calls(session, keys, lambda key: [
        ("C_EncryptInit", ctypes.byref(ecb), key), ("C_Encrypt", block, 16, out, ctypes.byref(length))]))
    meter.read("C_FindObjects, all", finding(session, [ck.template({ck.CLASS: ck.SECRET_KEY})], len(keys)),
               SEARCH_LIMIT)


def wrap_keys(session, keys, meter, mechanism=ZERO_PAD, spare=0):
    """Times wrapping and unwrapping. If 'spare' is nonzero, destroys that many keys and times unwrapping again."""
    kek, wrap = session.generate(AES_GEN, {ck.VALUE_LEN: 32, **USES}), ctypes.byref(ck.Mechanism(mechanism))
    wrapped, length, made = ck.buffer(bytes(40)), ck.ULONG(40), ck.ULONG()
    wanted = ck.template(AES_KEY)
    meter.step("C_WrapKey", calls(session, keys, lambda key: [
        ("C_WrapKey", wrap, kek, key, wrapped, ctypes.byref(length))]))
    unwrap = calls(session, keys, lambda _: [
        ("C_UnwrapKey", wrap, kek, wrapped, length, wanted, len(AES_KEY), ctypes.byref(made)),
        ("C_DestroyObject", made)])
    meter.row("C_UnwrapKey and C_DestroyObject", unwrap)
    if spare:
        destroying(session, keys[:spare])()
        meter.row(f"The same, with {spare} more places free", unwrap)


def destroying(session, keys):
    """Returns a function that destroys the keys in random order, from a different session."""
    return calls(session.module.open(), random.Random(1).sample(keys, len(keys)),
                 lambda key: [("C_DestroyObject", key)])


def aes_keys(lab, size, meter, logs="full", token=False):
    with ours(lab, meter, logs) as session:
        generate, keys = generating(session, size, token)
        meter.step("C_GenerateKey", generate)
        use_keys(session, keys, meter)
        meter.row("C_FindObjects, each by label", finding(session, templates(size, ck.LABEL, "label")))
        meter.row("C_FindObjects, each by id", finding(session, templates(size, ck.ID, "id")))
        wrap_keys(session, keys, meter)
        meter.step("C_DestroyObject", destroying(session, keys), PAGES_LIMIT if token else None)
        for ending in () if token else ("C_CloseSession", "C_Logout"):
            other = session.module.open()
            if meter.wants(ending):
                generating(other, size)[0]()
                meter.row(ending, functools.partial(other.call, ending), WIPE_LIMIT)


def key_pairs(lab, size, meter):
    with ours(lab, meter, "changes") as session:
        pairs = meter.step("C_GenerateKeyPair", lambda: [
            session.generate_pair(EC_GEN, {ck.EC_PARAMS: P256}, {ck.SIGN: True}) for _ in range(size)])
        meter.row("C_Sign", lambda: [session.run("Sign", ck.Mechanism(ECDSA), key, bytes(32)) for _, key in pairs])


def sessions(lab, size, meter):
    with ours(lab, meter, "changes") as first:
        module, handles = first.module, [ck.ULONG() for _ in range(size)]
        # Wrap the slot ID in a Session object, because C_OpenSession takes a slot ID in place of a session handle.
        slot = ck.Session(module, module.slots()[0])
        meter.step("C_OpenSession", calls(slot, handles, lambda handle: [
            ("C_OpenSession", ck.SERIAL_SESSION | ck.RW_SESSION, None, None, ctypes.byref(handle))]))
        opened = [ck.Session(module, handle.value) for handle in handles]
        keys = meter.step("C_GenerateKey in each", lambda: [
            session.generate(AES_GEN, {ck.VALUE_LEN: 32}) for session in opened * 2])
        meter.step("C_DestroyObject through another", destroying(first, keys[:size]))
        meter.row("C_CloseSession", lambda: [session.call("C_CloseSession") for session in opened])


def refusals(lab, size, meter):
    """Times PKCS #11 calls that fail. Each failure writes two lines to the library's log."""
    with ours(lab, meter) as session:
        close = session.module.library.C_CloseSession
        assert all(meter.step("Calls that fail", lambda: [close(ck.ULONG(0)) for _ in range(size)]))
    log, = pathlib.Path(os.environ["LOCALHSM_CLIENT"], "run").glob("cloudhsm-pkcs11.log*")
    assert log.read_text(encoding="utf-8").count("C_CloseSession") >= size


def reference_files(lab, size, meter):
    estate = lab.estate("hsm2m")
    run_session(estate, [line for number in range(size) for line in (
        f"key generate-asymmetric-pair ec --curve secp256r1 --public-label p --private-label k{number}"
        " --private-attributes sign=true",
        f"key generate-file --encoding reference-pem --path {number}.key --filter attr.label=k{number}")])
    for way, text in OPENSSL.items():
        if path := os.environ.get(f"LOCALHSM_TEST_{way.upper()}"):
            env = {"CLOUDHSM_PIN": PIN,
                   "OPENSSL_CONF": estate.write("hsm.cnf", "openssl_conf = init\n[init]\n" + text.format(path))}
            done = estate.run(sys.executable, os.path.join(os.path.dirname(__file__), "sign_with_each.py"),
                              *(f"{number}.key" for number in range(size)), env=env, check=True)
            meter.record(f"Load and sign, {way}", float(done.stdout))


def java_keys(lab, size, meter):
    done = lab.estate("none").run(os.environ["LOCALHSM_TEST_JDK"] + "/bin/java", "-Dlocalhsm.jce.estate=memory", "-cp",
                                  os.environ["LOCALHSM_TEST_CLASSES"], "Growth", str(size), check=True,
                                  env={"HSM_USER": "alice", "HSM_PASSWORD": PASSWORD})
    for line in done.stdout.splitlines():
        operation, nanoseconds = line.split()
        meter.record(operation, int(nanoseconds) / 1e9, ALIASES_LIMIT if operation == "aliases" else None)


def softhsm(lab, meter):
    tokens = os.path.join(lab.dir, "tokens")
    os.mkdir(tokens)
    os.environ["SOFTHSM2_CONF"] = tokens + ".conf"
    with open(tokens + ".conf", "w", encoding="utf-8") as file:
        file.write(f"directories.tokendir = {tokens}\nobjectstore.backend = file\nlog.level = ERROR\n")
    subprocess.run(["softhsm2-util", "--init-token", "--free", "--label", "bench", "--so-pin", SOFTHSM_PIN, "--pin",
                    SOFTHSM_PIN], check=True, capture_output=True)
    return logged_in(next(path for pattern in MODULES for path in glob.glob(pattern)), SOFTHSM_PIN, meter)


def with_a_full_hsm(first, meter, wrap):
    """Times operations on a full HSM. Returns the call counts of the operations that don't run once per key."""
    size, searches = HSM_KEYS - 2, 10  # Leave space for a wrapping key and an unwrapped key.
    session = first.module.open()
    generate, keys = generating(session, size)
    meter.step("C_GenerateKey", generate)
    use_keys(session, keys, meter)
    meter.row("C_FindObjects, each by label", finding(session, templates(searches, ck.LABEL, "label")))
    wrap_keys(session, keys, meter, wrap, spare=100)
    meter.row("C_CloseSession", lambda: session.call("C_CloseSession"))
    return {"C_FindObjects, each by label": searches}


def compare_with_softhsm(lab, wanted):
    """Prints the time per key for localhsm and SoftHSM, with enough session keys to fill an HSM."""
    columns = []
    for start, wrap in ((functools.partial(ours, logs="full"), ZERO_PAD),
                        (functools.partial(ours, logs="changes"), ZERO_PAD), (softhsm, AES_KEY_WRAP_PAD)):
        meter = Meter(wanted)
        with start(lab, meter) as session:
            counts = with_a_full_hsm(session, meter, wrap)
        columns.append({name: seconds / counts.get(name, HSM_KEYS) for name, seconds in meter.seconds.items()})
    print("\n| For each key | `logs full` | `logs changes` | SoftHSM 2 |\n| --- | --- | --- | --- |")
    for name in columns[0]:
        print(f"| {name} |", *(f"{column[name] * 1e6:,.1f} µs |" for column in columns))


SERIES = {
    "pkcs11-session-keys": Series(1600, aes_keys),
    "pkcs11-unlogged-session-keys": Series(1600, functools.partial(aes_keys, logs="changes")),
    "pkcs11-token-keys": Series(1600, functools.partial(aes_keys, token=True)),
    "pkcs11-key-pairs": Series(160, key_pairs),
    "pkcs11-sessions": Series(100, sessions),
    "pkcs11-log-lines": Series(1000, refusals),
    "openssl-key-files": Series(100, reference_files),
    **({"java-session-keys": Series(1600, java_keys)} if "LOCALHSM_TEST_JDK" in os.environ else {}),
}
