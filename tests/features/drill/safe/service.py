"""Serves six requests through PKCS #11. Each result is encrypted with a session key, and saved in a file."""

import ctypes
import os
import pathlib

import cryptoki as ck

AES_KEY_GEN, AES_ECB = 0x1080, ck.Mechanism(0x1081)

module = ck.Module(os.environ["PKCS11_MODULE"])
module.call("C_Initialize", None)
session = module.open()


def log_in():
    session.ask("C_Logout")
    session.login(os.environ["CLOUDHSM_PIN"])


def generate():
    return session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32, ck.ENCRYPT: True})


def encrypt():
    result = ck.buffer(bytes(16))
    session.call("C_EncryptInit", ctypes.byref(AES_ECB), key)
    session.call("C_Encrypt", ck.buffer(bytes(16)), 16, result, ctypes.byref(ck.ULONG(16)))
    return result.raw


log_in()
key = generate()
for number in range(6):
    try:
        response = encrypt()
    except ck.Refused:
        log_in()
        key = generate()
        response = encrypt()
    pathlib.Path(f"response-{'abcdef'[number]}").write_bytes(response)
