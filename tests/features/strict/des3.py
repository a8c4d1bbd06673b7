"""Generates a 3DES key, and runs each STEP in the same PKCS #11 session.

usage: des3.py MODULE PIN STEP...

A step is 'encrypt', 'decrypt', 'on', or 'off'. The last two turn strict mode on or off.
"""

import subprocess
import sys

import PyKCS11

ECB = PyKCS11.Mechanism(PyKCS11.CKM_DES3_ECB)

library = PyKCS11.PyKCS11Lib()
library.load(sys.argv[1])
session = library.openSession(library.getSlotList(True)[0], PyKCS11.CKF_SERIAL_SESSION | PyKCS11.CKF_RW_SESSION)
session.login(sys.argv[2])
key = session.generateKey([(PyKCS11.CKA_ENCRYPT, True), (PyKCS11.CKA_DECRYPT, True)],
                          PyKCS11.Mechanism(PyKCS11.CKM_DES3_KEY_GEN))
for step in sys.argv[3:]:
    if step in ("on", "off"):
        subprocess.run(["localhsm", "set", "strict", step], check=True, stdout=subprocess.DEVNULL)
        continue
    try:
        getattr(session, step)(key, bytes(8), ECB)
        print("works")
    except PyKCS11.PyKCS11Error:
        print("refused")
