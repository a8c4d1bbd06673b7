#!/usr/bin/python3
"""Signs and verifies data with PyKCS11, and saves the signature so that python.sh can verify it with OpenSSL."""

import os

import PyKCS11
from PyKCS11 import (CKA_CLASS, CKA_LABEL, CKF_RW_SESSION, CKF_SERIAL_SESSION, CKM_SHA256_RSA_PKCS, CKO_PRIVATE_KEY,
                     CKO_PUBLIC_KEY, Mechanism)


def main():
    library = PyKCS11.PyKCS11Lib()
    library.load(os.environ["MODULE"])
    slot = library.getSlotList(tokenPresent=True)[0]
    session = library.openSession(slot, CKF_SERIAL_SESSION | CKF_RW_SESSION)
    session.login(os.environ["PIN"])
    private, = session.findObjects([(CKA_CLASS, CKO_PRIVATE_KEY), (CKA_LABEL, "web")])
    public, = session.findObjects([(CKA_CLASS, CKO_PUBLIC_KEY), (CKA_LABEL, "web")])
    with open("data", "rb") as file:
        data = file.read()
    mechanism = Mechanism(CKM_SHA256_RSA_PKCS, None)
    signature = bytes(session.sign(private, data, mechanism))
    if not session.verify(public, data, signature, mechanism):
        raise SystemExit("the signature does not verify")
    with open("sig", "wb") as file:
        file.write(signature)
    session.logout()
    session.closeSession()


main()
