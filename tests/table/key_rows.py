#!/usr/bin/env python3
"""Checks that every hand-written list of key types, curves, or attributes covers all entries of key-table.h.

It also checks that the numeric values that are stored in estates haven't changed.
"""

import importlib
import json
import pathlib
import re
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
JAVA = "libraries/java/src/**/"
KEY_TABLE = "include/localhsm/key-table.h"


def find(pattern, files):
    return [found for path in ROOT.glob(files) for found in re.findall(pattern, path.read_text("utf-8"), re.M)]


def rows(prefix):
    """Returns a dict from constant to name for the key-table.h entries with 'prefix', ordered by stored value."""
    found = find(rf'^\tX\(({prefix}\w+), +(\d*),? *"(.*?)"', KEY_TABLE)
    return {constant: name for constant, _, name in sorted(found, key=lambda row: int(row[1] or 0))}


def java_constants(name):
    return [constant.lower().replace("_", "-") for constant in find(r"^    ([A-Z0-9_]+)\(", JAVA + name)]


TYPES, CURVES, ATTRIBUTES = rows("KEY_"), rows("CURVE_"), rows("ATTR_")


class KeyRowsTest(unittest.TestCase):
    def assert_covers(self, table, words, absent=""):
        """Asserts that 'words' has each entry's constant or name, except for the 'absent' ones that AWS's tool lacks.
        """
        known = {word.lower() for word in words}
        missing = [name for constant, name in table.items() if not {constant.lower(), name.lower()} & known]
        self.assertCountEqual(missing, absent.split())

    def test_stored_numeric_values_are_unchanged(self):
        for table, released in [
            (TYPES, "aes des3 generic-secret rsa ec ml-dsa dsa"),
            (CURVES, "secp224r1 secp256r1 secp384r1 secp256k1 secp521r1 ed25519"),
            (rows("MLDSA_"), "ML-DSA-44 ML-DSA-65 ML-DSA-87"),
            (ATTRIBUTES, "key-type label id check-value class encrypt decrypt token always-sensitive derive "
             "destroyable extractable local modifiable never-extractable private sensitive sign trusted unwrap verify "
             "wrap wrap-with-trusted key-length-bytes ec-point curve public-exponent modulus modulus-size-bits "
             "wrap-template unwrap-template mldsa-algorithm"),
        ]:
            self.assertEqual(list(table.values())[:len(released.split())], released.split())

    def test_policy(self):
        self.assert_covers(TYPES, find(r"\[(KEY_\w+)\] = POLICY_", "src/partition/rules/policy.c"))

    def test_cloudhsm_cli(self):
        commands = "commands/cloudhsm-cli/key/*.c"
        self.assert_covers(TYPES, find(r'"key generate-[\w-]+ ([\w-]+)"', commands), absent="des3 dsa")
        self.assert_covers(CURVES, find(r'\.value = "(\w+)"', commands))
        terms = find(r'^ +"([a-z, -]+)\\t', "commands/cloudhsm-cli/manual.c")
        self.assert_covers(ATTRIBUTES, ", ".join(terms).split(", "))

    def test_apply(self):
        schema = json.loads((ROOT / "share/estate.schema.json").read_text("utf-8"))
        self.assert_covers(CURVES, schema["$defs"]["ec-pair"]["properties"]["curve"]["enum"])
        self.assert_covers(TYPES, find(r"\[(KEY_\w+)\] =", "src/lab/apply/read-key.c"), absent="ml-dsa dsa")

    def test_pkcs11(self):
        self.assert_covers(TYPES, find(r"(?:KIND|BOTH)\((KEY_\w+)", "libraries/pkcs11/attribute.c"), absent="dsa")
        self.assert_covers(TYPES, find(r"\*type = (KEY_\w+)", "libraries/pkcs11/make.c"), absent="dsa")

    def test_sdk3(self):
        self.assert_covers(CURVES, find(r"CURVE_\w+", "commands/sdk3/key_mgmt_util/generate.c"), absent="ed25519")
        self.assert_covers(ATTRIBUTES, find(r"ATTR_\w+", "src/key/sdk3-numbers.c"),
                           absent="modifiable ec-point curve mldsa-algorithm")

    def test_java(self):
        self.assert_covers(TYPES, find(r'"([\w-]+)"', JAVA + "Kind.java"), absent="dsa")
        self.assert_covers(CURVES, java_constants("Curve.java") + java_constants("Kind.java"))
        renamed = find(r'"([a-z-]+)="', JAVA + "Attributes.java")
        self.assert_covers(ATTRIBUTES, java_constants("KeyAttribute.java") + renamed,
                           absent="check-value wrap-template unwrap-template")

    def test_kms(self):
        constants = find(r"\b(?:KEY|CURVE)_\w+", "src/**/kms/spec.c")
        self.assert_covers(TYPES, constants, absent="des3 dsa")
        self.assert_covers(CURVES, constants, absent="secp224r1")


class RunbookListsTest(unittest.TestCase):
    """The runbook silently ignores an attribute that its lists lack, even when it copies a real key."""

    @classmethod
    def setUpClass(cls):
        sys.dont_write_bytecode = True
        sys.path.insert(0, str(ROOT / "scripts" / "migrate"))
        cls.der, cls.keys, cls.transfer = (importlib.import_module(f"runbook.{name}")
                                           for name in ("der", "keys", "transfer"))

    def attributes_in(self, definition, file):
        """Returns the names of the attributes in a C definition, which ends with a semicolon or at the next macro."""
        text, = find(rf"{definition}([^;#]*)", file)
        return [ATTRIBUTES[constant] for constant in re.findall(r"\bATTR_\w+", text)]

    def test_boolean_attributes(self):
        flags = find(r'"([\w-]+)", +BOOL,', KEY_TABLE)
        # The runbook sees and creates only token keys.
        self.assertCountEqual([*self.keys.FLAGS, *self.keys.ORIGIN_FLAGS, "token"], flags)
        self.assertCountEqual(self.keys.ORIGIN_FLAGS, self.attributes_in("#define ORIGIN_FACTS", "include/lab/key.h"))

    def test_defaults(self):
        # The table doesn't mark 'sensitive', because it is false for a public key.
        defaults = find(r'"([\w-]+)", +BOOL,.*TRUE_BY_DEFAULT', KEY_TABLE)
        self.assertCountEqual(self.transfer.TRUE_BY_DEFAULT, [*defaults, "sensitive"])

    def test_comparison_with_a_copy(self):
        record = "src/lab/key/record.c"
        self.assertEqual(self.keys.STRICTER_VALUES, {**dict.fromkeys(self.attributes_in("if_true =", record), True),
                                                     **dict.fromkeys(self.attributes_in("if_false =", record), False)})
        self.assertCountEqual(self.keys.PAIR_FLAGS, self.attributes_in("pair_facts =", record))

    def test_curves(self):
        lengths, identifiers = {}, {}
        row = r'^\tX\(CURVE_\w+, +"(\w+)", +(?:NULL|"(\w+)"), +\d+, +(\d+), +\d+, "(.*?)"'
        for name, alias, size, der in find(row, KEY_TABLE):
            # An uncompressed point has a prefix byte and two coordinates. An Ed25519 point has one coordinate.
            lengths[alias or name] = int(size) if name == "ed25519" else 1 + 2 * int(size)
            identifiers[alias or name] = "".join(der.split("\\x")[3:])  # The runbook omits the tag and the length.
        self.assertEqual(len(lengths), len(CURVES))
        self.assertEqual(self.keys.POINT_LENGTHS, lengths)
        self.assertEqual({**self.der.CURVE_IDENTIFIERS, "ed25519": self.der.ED25519}, identifiers)


if __name__ == "__main__":
    unittest.main()
