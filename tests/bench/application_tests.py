"""Imitates an application's test suite, for the benchmark in suite.py.

usage: application_tests.py

Each test logs in, generates a token key pair and a session key, signs, encrypts, and cleans up. The module and the
PIN come from LOCALHSM_PKCS11_MODULE and CLOUDHSM_PIN.
"""

import os

import PyKCS11 as p11

TESTS, OPERATIONS = 200, 10
P256 = bytes.fromhex("06082a8648ce3d030107")


def sign(session, label):
    pair = session.generateKeyPair(
        [(p11.CKA_EC_PARAMS, P256), (p11.CKA_TOKEN, True), (p11.CKA_PRIVATE, True), (p11.CKA_VERIFY, True)],
        [(p11.CKA_LABEL, label), (p11.CKA_TOKEN, True), (p11.CKA_SIGN, True)], p11.MechanismECGENERATEKEYPAIR)
    (key,) = session.findObjects([(p11.CKA_LABEL, label)])
    for _ in range(OPERATIONS):
        session.sign(key, bytes(range(32)), p11.Mechanism(p11.CKM_ECDSA))
    for half in pair:
        session.destroyObject(half)


def encrypt(session):
    key = session.generateKey([(p11.CKA_VALUE_LEN, 32), (p11.CKA_TOKEN, False), (p11.CKA_ENCRYPT, True)])
    for _ in range(OPERATIONS):
        session.encrypt(key, bytes(1024), p11.Mechanism(p11.CKM_AES_CBC, bytes(16)))


def main():
    library = p11.PyKCS11Lib()
    library.load(os.environ["LOCALHSM_PKCS11_MODULE"])
    slot = library.getSlotList(tokenPresent=True)[0]
    for number in range(TESTS):
        session = library.openSession(slot, p11.CKF_SERIAL_SESSION | p11.CKF_RW_SESSION)
        session.login(os.environ["CLOUDHSM_PIN"])
        sign(session, f"test-{number}")
        encrypt(session)
        session.logout()
        session.closeSession()


if __name__ == "__main__":
    main()
