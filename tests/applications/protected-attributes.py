#!/usr/bin/env python3
"""Tests that a crypto user can't set 'trusted', 'local', 'never-extractable', or 'always-sensitive' in any way.

Only an admin can set 'trusted' (CloudHSM User Guide, key_attribute_background), and the other three attributes are
read-only (pkcs11-attributes-interpreting). The Java provider is tested by protectedAttribute() in
tests/java/src/Generation.java. The OpenSSL libraries have no way to specify an attribute.
"""

import pathlib
import unittest

import cryptoki as ck
import pkcs11_case as p
from cryptoki import Mechanism
from lab import ALICE, PASSWORD

PROTECTED = {"trusted": 0x86, "local": 0x163, "never-extractable": 0x164, "always-sensitive": 0x165}
WRAP_TEMPLATE, UNWRAP_TEMPLATE = 0x40000211, 0x40000212
PADDED = Mechanism(p.ZERO_PAD)
KMU_HEADER_FLAGS = slice(16, 24)


class ProtectedAttributesTest(p.Pkcs11Case):
    RECIPE = "sdk3"

    def wrapping_key(self, label, more=None):
        return self.aes({ck.LABEL: label, ck.TOKEN: True, ck.WRAP: True, ck.UNWRAP: True, **(more or {})})

    def cli(self, line):
        return self.estate.cli(*line.split(), as_user=ALICE)

    def kmu(self, line, **options):
        return self.estate.run("key_mgmt_util", "singlecmd", "loginHSM", "-u", "CU", "-s", "alice", "-p", PASSWORD,
                               *line.split(), **options)

    def reference(self, label):
        key, = self.cli(f"key list --filter attr.label={label}").data["matched_keys"]
        return int(key["key-reference"], 16)

    def assertUnprotected(self, key):
        self.assertEqual([], [name for name, type_ in PROTECTED.items() if self.session.get(key, type_) != b"\0"])

    def test_pkcs11_templates(self):
        session, wrapped = self.session, self.session.wrap(PADDED, self.key, self.key)
        ways = {
            "generate": self.aes,
            "generate a public key": lambda more: session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: p.P256, **more}, {}),
            "generate a private key": lambda more: session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: p.P256}, more),
            "import": lambda more: session.create({**p.AES_KEY, ck.VALUE: bytes(32), **more}),
            "unwrap": lambda more: session.unwrap(PADDED, self.key, wrapped, {**p.AES_KEY, **more}),
            "derive": lambda more: self.derive(p.kdf((1, p.words(32))), more=more),
            "change": lambda more: more and session.call("C_SetAttributeValue", self.key, ck.template(more), 1),
        }
        for way, attempt in ways.items():
            attempt({})
            for name, type_ in PROTECTED.items():
                with self.subTest(way, name=name):
                    self.assertRaises(ck.Refused, attempt, {type_: True})

    def test_cloudhsm_cli_options(self):
        self.wrapping_key("cli")
        self.session.generate_pair(p.EC_GEN, {ck.EC_PARAMS: p.P256, ck.TOKEN: True, ck.LABEL: "public"}, {})
        self.cli("key generate-file --encoding pem --path public.pem --filter attr.label=public")
        self.cli("key wrap aes-zero-pad --payload-filter attr.label=cli --wrapping-filter attr.label=cli --path cli")
        pair = "generate-asymmetric-pair ec --curve secp256r1 --public-label new --private-label new"
        for line in (
                "generate-symmetric aes --label new --key-length-bytes 32 --attributes {}=true",
                pair + " --public-attributes {}=true", pair + " --private-attributes {}=true",
                "import pem --path public.pem --label new --key-type-class ec-public --attributes {}=true",
                "unwrap aes-zero-pad --filter attr.label=cli --data-path cli --key-type-class aes --label new "
                "--attributes {}=true",
                "set-attribute --filter attr.label=cli --name {} --value true"):
            for name in PROTECTED:
                with self.subTest(line, name=name):
                    self.assertIn(f"Attribute {name} cannot be set", self.cli(f"key {line.format(name)}").stdout)

    def test_sdk3_tools(self):
        self.wrapping_key("kmu")
        self.session.create({**p.AES_KEY, ck.VALUE: bytes(32), ck.TOKEN: True, ck.LABEL: "imported"})
        wrapping, imported = self.reference("kmu"), self.reference("imported")
        self.assertEqual(0, self.kmu(f"wrapKey -k {imported} -w {wrapping} -m 4 -out kmu").status)
        path = pathlib.Path(self.estate.path("kmu"))
        wrapped = bytearray(path.read_bytes())
        wrapped[KMU_HEADER_FLAGS] = b"\xff" * 8
        path.write_bytes(wrapped)
        self.assertEqual(0, self.kmu(f"unWrapKey -f kmu -w {wrapping} -m 4").status)
        for type_ in PROTECTED.values():
            self.assertNotEqual(0, self.kmu(f"setAttribute -o {imported} -a {type_}", stdin="1\n").status)
        lines = "".join(f"setAttribute {imported} {type_} 1\ny\n" for type_ in PROTECTED.values())
        self.estate.run("cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg",
                        stdin=f"loginHSM CU alice {PASSWORD}\n{lines}quit\n")
        original, copy = self.session.find({**p.AES_KEY, ck.LABEL: "imported"})
        self.assertUnprotected(original)
        self.assertUnprotected(copy)

    def test_unwrap_template_cannot_set_them_in_any_front_end(self):
        for name, type_ in PROTECTED.items():
            with self.subTest(name):
                inner = ck.template({type_: True})
                key = self.wrapping_key(name, {UNWRAP_TEMPLATE: inner})
                wrapped = self.session.wrap(PADDED, key, self.key)
                self.refuses(ck.ATTRIBUTE_VALUE_INVALID, f"{name} cannot be set.*unwrap template",
                             lambda key=key, wrapped=wrapped: self.session.unwrap(PADDED, key, wrapped, p.AES_KEY))
                self.estate.write("wrapped", wrapped)
                result = self.cli(f"key unwrap aes-zero-pad --filter attr.label={name} --data-path wrapped "
                                  "--key-type-class aes --label unwrapped")
                self.assertIn(f"Attribute {name} cannot be set", result.stdout)
                reference = self.reference(name)
                self.assertEqual(0, self.kmu(f"wrapKey -k {reference} -w {reference} -m 4 -out wrapped").status)
                self.assertNotEqual(0, self.kmu(f"unWrapKey -f wrapped -w {reference} -m 4").status)
                self.assertEqual([key], self.session.find({**p.AES_KEY, ck.LABEL: name}))

    def test_unwrap_template_cannot_make_a_secret_key_readable(self):
        inner = ck.template({ck.SENSITIVE: False})
        key = self.wrapping_key("readable", {UNWRAP_TEMPLATE: inner})
        wrapped = self.session.wrap(PADDED, key, self.key)
        self.refuses(ck.ATTRIBUTE_VALUE_INVALID, "sensitive",
                     lambda: self.session.unwrap(PADDED, key, wrapped, p.AES_KEY))

    def test_templates_can_require_false_and_can_match_true(self):
        wraps = ck.template({PROTECTED["local"]: True, PROTECTED["always-sensitive"]: True})
        unwraps = ck.template(dict.fromkeys(PROTECTED.values(), False))
        key = self.wrapping_key("matching", {WRAP_TEMPLATE: wraps, UNWRAP_TEMPLATE: unwraps})
        copy = self.session.unwrap(PADDED, key, self.session.wrap(PADDED, key, self.key), p.AES_KEY)
        self.assertUnprotected(copy)
        self.assertRaises(ck.Refused, self.session.wrap, PADDED, key, copy)

    def test_unwrap_template_supplies_the_label_and_id_and_checks_the_length(self):
        inner = ck.template({ck.LABEL: "given", ck.ID: b"\0\1", ck.VALUE_LEN: 32})
        key = self.wrapping_key("naming", {UNWRAP_TEMPLATE: inner})

        def unwrap(payload, more):
            return self.session.unwrap(PADDED, key, self.session.wrap(PADDED, key, payload), {**p.AES_KEY, **more})

        for more in {}, {ck.LABEL: "given"}, {ck.ID: b"\0\1"}:
            copy = unwrap(self.key, more)
            self.assertEqual([b"given", b"\0\1"], [self.session.get(copy, type_) for type_ in (ck.LABEL, ck.ID)])
        short = self.aes({ck.VALUE_LEN: 16})
        for payload, more in (self.key, {ck.LABEL: "other"}), (self.key, {ck.ID: b"\2"}), (short, {}):
            self.refuses(ck.TEMPLATE_INCONSISTENT, "unwrap template", lambda: unwrap(payload, more))


if __name__ == "__main__":
    unittest.main(verbosity=2)
