"""Creates the key labeled "root" through PKCS #11, unless it already exists."""

import os

import cryptoki as ck

AES_KEY_GEN = 0x1080

module = ck.Module(os.environ["PKCS11_MODULE"])
module.call("C_Initialize", None)
session = module.open()
session.login(os.environ["CLOUDHSM_PIN"])


def find():
    return session.find({ck.LABEL: "root"})


def generate():
    session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32, ck.TOKEN: True, ck.LABEL: "root"})


if not find():
    generate()
