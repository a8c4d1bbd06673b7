#!/usr/bin/python3
"""Makes the usual AES-GCM mistakes with PyKCS11, and runs the code that the library's log recommends."""

import os
import pathlib
import re

import PyKCS11

library = PyKCS11.PyKCS11Lib()
library.load(os.environ["MODULE"])
session = library.openSession(library.getSlotList()[0], PyKCS11.CKF_SERIAL_SESSION | PyKCS11.CKF_RW_SESSION)
session.login(os.environ["PIN"])
key = session.generateKey([(PyKCS11.CKA_VALUE_LEN, 32), (PyKCS11.CKA_ENCRYPT, True), (PyKCS11.CKA_DECRYPT, True)])


def gcm(iv):
    return PyKCS11.AES_GCM_Mechanism(iv, b"", 128)


def advice_for(mistake):
    try:
        mistake()
    except PyKCS11.PyKCS11Error:
        log = max(pathlib.Path(os.environ["LOCALHSM_HOME"], "client", "run").glob("cloudhsm-pkcs11.log*"))
        return log.read_text(encoding="utf-8").splitlines()[-2]
    raise AssertionError("the mistake was accepted")


for mistake in (lambda: session.encrypt(key, b"text", gcm(os.urandom(12))),
                lambda: session.encrypt(key, b"text", PyKCS11.Mechanism(PyKCS11.CKM_AES_GCM)),
                lambda: session.decrypt(key, session.encrypt(key, b"text", gcm(bytes(12))), gcm(bytes(12)))):
    create, read_iv, for_decryption = re.findall(r" '([^']+)'", advice_for(mistake))
    names = {"PyKCS11": PyKCS11}
    exec(create, names)
    ciphertext = session.encrypt(key, b"text", names["mechanism"])
    exec(read_iv, names)
    assert bytes(session.decrypt(key, ciphertext, eval(for_decryption, names))) == b"text"
