#!/usr/bin/env python3
"""Runs each call in the table of docs/softhsm.md against SoftHSM and localhsm, and compares the results with the page.

SoftHSM must accept every call. localhsm must return the code in the Error column in both cluster modes, with and
without strict mode, except in the rows that say otherwise.
"""

import collections
import contextlib
import os
import pathlib
import re
import subprocess
import tempfile
from unittest import mock

import cryptoki as ck
import lab
import pkcs11
import pkcs11_case as case
from cryptoki import Mechanism

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs" / "softhsm.md"
HEADING = "## Calls that SoftHSM accepts and CloudHSM rejects"
ACCEPTED = "Accepted"
FIPS_ONLY = "In FIPS mode"

CKM_RSA_PKCS, CKM_DES3_CBC, CKM_AES_KEY_WRAP = 0x1, 0x133, 0x2109
CKO_DATA, CKD_NULL = 0, 1

Row = collections.namedtuple("Row", "results is_bold")


class Calls:
    """Has one method for each call in the table. Each call is valid for both libraries, except for the one difference
    that it tests.
    """

    def __init__(self, session):
        self.session = session
        self.aes = self.generate_aes({ck.ENCRYPT: True, ck.WRAP: True, ck.EXTRACTABLE: True})
        self.rsa_public, self.rsa_private = self.generate_rsa(2048)

    def generate_aes(self, attributes):
        return self.session.generate(case.AES_GEN, {ck.VALUE_LEN: 32, **attributes})

    def generate_rsa(self, bits):
        public = {ck.MODULUS_BITS: bits, ck.PUBLIC_EXPONENT: b"\1\0\1", ck.ENCRYPT: True}
        return self.session.generate_pair(case.RSA_GEN, public, {ck.SIGN: True})

    def generate_ec(self, attributes):
        return self.session.generate_pair(case.EC_GEN, {ck.EC_PARAMS: case.P256}, attributes)

    def non_private_key(self):
        self.generate_aes({ck.PRIVATE: False})

    def readable_key(self):
        self.session.get(self.generate_aes({ck.SENSITIVE: False, ck.EXTRACTABLE: True}), ck.VALUE)

    def sign_without_attribute(self):
        _, private = self.generate_ec({})
        self.session.run("Sign", Mechanism(case.ECDSA), private, bytes(32))

    def caller_iv(self):
        self.session.run("Encrypt", case.gcm(iv=os.urandom(12), iv_bits=96), self.aes, bytes(16))

    def long_cbc(self):
        self.session.run("Encrypt", Mechanism(case.CBC, bytes(16)), self.aes, bytes(20000))

    def aes_key_wrap(self):
        self.session.wrap(Mechanism(CKM_AES_KEY_WRAP), self.aes, self.generate_aes({ck.EXTRACTABLE: True}))

    def rsa_1024(self):
        self.generate_rsa(1024)

    def rsa_pkcs_encryption(self):
        self.session.run("Encrypt", Mechanism(CKM_RSA_PKCS), self.rsa_public, bytes(16))

    def des3_encryption(self):
        key = self.session.create({ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.DES3, ck.ENCRYPT: True,
                                   ck.VALUE: bytes.fromhex("0123456789abcdef23456789abcdef01456789abcdef0123")})
        self.session.run("Encrypt", Mechanism(CKM_DES3_CBC, bytes(8)), key, bytes(16))

    def raw_ecdh(self):
        public, private = self.generate_ec({ck.DERIVE: True})
        point = self.session.get(public, ck.EC_POINT)[2:]
        parameters = ck.structure(CKD_NULL, 0, None, len(point), ck.buffer(point))
        self.session.derive(Mechanism(case.ECDH, parameters), private, {**case.AES_KEY, ck.VALUE_LEN: 32})

    def change_label(self):
        key = self.generate_aes({ck.LABEL: "old"})
        self.session.call("C_SetAttributeValue", key, ck.template({ck.LABEL: "new"}), 1)

    def read_only_session(self):
        self.session.module.open(ck.SERIAL_SESSION).generate(case.AES_GEN, {ck.VALUE_LEN: 32, ck.TOKEN: False})

    def data_object(self):
        self.session.create({ck.CLASS: CKO_DATA, ck.VALUE: b"data"})


# Maps the text in the table's first column to the method that makes the call.
CALLS = {
    "Create a key with `CKA_PRIVATE=false`": Calls.non_private_key,
    "Create a readable AES key (`CKA_SENSITIVE=false`)": Calls.readable_key,
    "Sign with a private key created without `CKA_SIGN`": Calls.sign_without_attribute,
    "Encrypt with `CKM_AES_GCM` and your own IV": Calls.caller_iv,
    "Encrypt 20,000 bytes with `CKM_AES_CBC` in one call": Calls.long_cbc,
    "Wrap with `CKM_AES_KEY_WRAP`": Calls.aes_key_wrap,
    "Generate a 1024-bit RSA key": Calls.rsa_1024,
    "Encrypt with PKCS #1 v1.5 (`CKM_RSA_PKCS`)": Calls.rsa_pkcs_encryption,
    "Encrypt with 3DES": Calls.des3_encryption,
    "Derive an ECDH key with `CKD_NULL`": Calls.raw_ecdh,
    "Change a key's `CKA_LABEL`": Calls.change_label,
    "Create a session key in a read-only session": Calls.read_only_session,
    "Create a data object (`CKO_DATA`)": Calls.data_object,
}


def results_by_mode(cell):
    """Returns the result that a cell of the Error column documents for each cluster mode."""
    code = re.search(r"`CKR_\w+`", cell)[0]
    return {"FIPS": code, "NON_FIPS": ACCEPTED if cell.startswith(FIPS_ONLY) else code}


def read_table():
    """Returns the rows of the page's table, by the text of their first column."""
    section = PAGE.read_text(encoding="utf-8").split(HEADING)[1].split("\n## ")[0]
    rows = [[cell.strip() for cell in line.strip("|").split("|")] for line in re.findall(r"(?m)^\|.*", section)]
    return {call.strip("*"): Row(results_by_mode(result), is_bold=call.startswith("**"))
            for call, result, _ in rows[2:]}


def return_code(cell):
    return ck.OK if cell == ACCEPTED else getattr(ck, cell.strip("`").removeprefix("CKR_"))


def run_calls(path, pin, environment):
    """Returns the return code of each call, each in a new session so that no operation is left active."""
    module, results = ck.Module(path), {}
    with mock.patch.dict(os.environ, environment), contextlib.ExitStack() as stack:
        module.call("C_Initialize", None)
        stack.callback(module.call, "C_Finalize", None)
        first = module.open()
        first.login(pin)
        calls = Calls(first)
        for name, call in CALLS.items():
            calls.session = module.open()
            try:
                call(calls)
                results[name] = hex(ck.OK)
            except ck.Refused as error:
                results[name] = hex(error.code)
    return results


class TableTest(lab.LabTest):
    def test_rows_that_depend_on_the_mode_are_bold(self):
        for call, row in read_table().items():
            self.assertEqual(row.is_bold, row.results["FIPS"] != row.results["NON_FIPS"], call)

    def test_softhsm_accepts_every_call(self):
        with tempfile.TemporaryDirectory() as directory:
            environment = {"SOFTHSM2_CONF": pkcs11.write_softhsm_config(directory)}
            subprocess.run(["softhsm2-util", "--init-token", "--free", "--label", "test", "--pin", "1234",
                            "--so-pin", "1234"], env=os.environ | environment, check=True, capture_output=True)
            results = run_calls(pkcs11.softhsm_module(), "1234", environment)
        self.assertEqual(results, dict.fromkeys(read_table(), hex(ck.OK)))

    def test_localhsm_returns_the_documented_codes(self):
        for mode in ("FIPS", "NON_FIPS"):
            estate = self.lab.estate("none")
            estate.up(mode, "--mode", mode, "--crypto-user", case.PIN)
            environment = {"LOCALHSM_HOME": estate.home, "LOCALHSM_CLIENT": estate.client}
            for strict in ("off", "on"):
                with self.subTest(mode=mode, strict=strict):
                    estate.lab_command("set", "strict", strict)
                    expected = {call: hex(return_code(row.results[mode])) for call, row in read_table().items()}
                    self.assertEqual(run_calls(os.environ["LOCALHSM_TEST_PKCS11"], case.PIN, environment), expected)


if __name__ == "__main__":
    lab.main()
