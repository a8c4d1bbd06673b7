#!/usr/bin/env python3
"""What localhsm apply takes, and what the JSON Schema beside it says of that, are the same: an independent validator
judges the same documents. What a schema cannot say is refused by the command alone, by its place."""

import copy
import json
import os
import re

from jsonschema import Draft202012Validator

import lab
from lab import LabTest
from recipes import DECLARED, DECLARED_KMS, DECLARED_NETWORK, DECLARED_QUORUM

SCHEMA = os.path.join(os.path.dirname(DECLARED), "estate.schema.json")
MANUAL = os.path.join(os.path.dirname(DECLARED), os.pardir, "docs/man/localhsm-estate.5.md")
GONE = object()

# A member of the example by its place, what it becomes, and the place that the refusal names.
BOTH_REFUSE = (
    ("clusters", GONE, "clusters"),
    ("clusters", {}, "clusters"),
    ("cluster", [], "cluster"),
    ("clusters.0", "blue", "clusters[0]"),
    ("clusters.0.colour", "blue", "clusters[0].colour"),
    ("clusters.0.name", GONE, "clusters[0].name"),
    ("clusters.0.name", "", "clusters[0].name"),
    ("clusters.0.name", "a b", "clusters[0].name"),
    ("clusters.0.name", "x" * 65, "clusters[0].name"),
    ("clusters.0.name", 1, "clusters[0].name"),
    ("clusters.0.hsm-type", "hsm3", "clusters[0].hsm-type"),
    ("clusters.0.hsm-type", None, "clusters[0].hsm-type"),
    ("clusters.0.mode", "fips", "clusters[0].mode"),
    ("clusters.0.mode", "NON_FIPS", "clusters[0].mode"),
    ("clusters.0.hsms", 0, "clusters[0].hsms"),
    ("clusters.0.hsms", 29, "clusters[0].hsms"),
    ("clusters.0.hsms", 1.5, "clusters[0].hsms"),
    ("clusters.0.hsms", -1, "clusters[0].hsms"),
    ("clusters.0.hsms", 1e300, "clusters[0].hsms"),
    ("clusters.0.hsms", "2", "clusters[0].hsms"),
    ("clusters.0.admin-password", GONE, "clusters[0].admin-password"),
    ("clusters.0.admin-password", "short", "clusters[0].admin-password"),
    ("clusters.0.admin-password", "a:colon:in:it", "clusters[0].admin-password"),
    ("clusters.0.admin-password", "é" * 33, "clusters[0].admin-password"),
    ("clusters.0.admin-password-env", "PATH", "clusters[0]"),
    ("clusters.0.source", 7, "clusters[0].source"),
    ("clusters.0.quorum-values", 2, "clusters[0].quorum-values"),
    ("clusters.0.quorum-values.user", 9, "clusters[0].quorum-values.user"),
    ("clusters.0.quorum-values.users", 1, "clusters[0].quorum-values.users"),
    ("clusters.0.quorum-values.cluster", 1, "clusters[0].quorum-values.cluster"),
    ("clusters.0.users", "alice", "clusters[0].users"),
    ("clusters.0.users.1", None, "clusters[0].users[1]"),
    ("clusters.0.users.1.username", GONE, "clusters[0].users[1].username"),
    ("clusters.0.users.1.username", "a-b", "clusters[0].users[1].username"),
    ("clusters.0.users.1.username", "", "clusters[0].users[1].username"),
    ("clusters.0.users.1.username", "x" * 32, "clusters[0].users[1].username"),
    ("clusters.0.users.1.username", "Admin", "clusters[0].users[1].username"),
    ("clusters.0.users.1.username", "app_user", "clusters[0].users[1].username"),
    ("clusters.0.users.1.role", GONE, "clusters[0].users[1].role"),
    ("clusters.0.users.1.role", "crypto_user", "clusters[0].users[1].role"),
    ("clusters.0.users.1.password", GONE, "clusters[0].users[1].password"),
    ("clusters.0.users.1.password", True, "clusters[0].users[1].password"),
    ("clusters.0.users.1.locked", False, "clusters[0].users[1].locked"),
    ("clusters.0.users.1.quorum", 2, "clusters[0].users[1].quorum"),
    ("clusters.0.users.1.mfa", "token-sign", "clusters[0].users[1].mfa"),
    ("clusters.0.admin-mfa", 1, "clusters[0].admin-mfa"),
    ("clusters.0.keys", True, "clusters[0].keys"),
    ("clusters.0.keys.0", [], "clusters[0].keys[0]"),
    ("clusters.0.keys.0.key-type", GONE, "clusters[0].keys[0].key-type"),
    ("clusters.0.keys.0.key-type", "dsa", "clusters[0].keys[0].key-type"),
    ("clusters.0.keys.0.key-type", "AES", "clusters[0].keys[0].key-type"),
    ("clusters.0.keys.0.key-type", 1, "clusters[0].keys[0].key-type"),
    ("clusters.0.keys.0.key-type", "rsa", "clusters[0].keys[0]"),
    ("clusters.0.keys.0.label", GONE, "clusters[0].keys[0].label"),
    ("clusters.0.keys.0.label", "", "clusters[0].keys[0].label"),
    ("clusters.0.keys.0.label", "é" * 128, "clusters[0].keys[0].label"),
    ("clusters.0.keys.0.owner", GONE, "clusters[0].keys[0].owner"),
    ("clusters.0.keys.0.owner", "a-b", "clusters[0].keys[0].owner"),
    ("clusters.0.keys.0.key-length-bytes", GONE, "clusters[0].keys[0].key-length-bytes"),
    ("clusters.0.keys.0.key-length-bytes", 17, "clusters[0].keys[0].key-length-bytes"),
    ("clusters.1.keys.1.key-length-bytes", 0, "clusters[1].keys[1].key-length-bytes"),
    ("clusters.1.keys.1.key-length-bytes", 801, "clusters[1].keys[1].key-length-bytes"),
    ("clusters.0.keys.0.attributes.wrapp", True, "clusters[0].keys[0].attributes.wrapp"),
    ("clusters.0.keys.0.attributes.trusted", True, "clusters[0].keys[0].attributes.trusted"),
    ("clusters.0.keys.0.attributes.wrap", "true", "clusters[0].keys[0].attributes.wrap"),
    ("clusters.0.keys.0.attributes.sensitive", False, "clusters[0].keys[0].attributes.sensitive"),
    ("clusters.0.keys.0.attributes.id", "01", "clusters[0].keys[0].attributes.id"),
    ("clusters.0.keys.0.attributes.id", "0x1", "clusters[0].keys[0].attributes.id"),
    ("clusters.0.keys.0.attributes.id", "0x" + 129 * "00", "clusters[0].keys[0].attributes.id"),
    ("clusters.0.keys.0.shared-with", "bob", "clusters[0].keys[0].shared-with"),
    ("clusters.0.keys.0.shared-with.0", 1, "clusters[0].keys[0].shared-with[0]"),
    ("clusters.0.keys.0.shared-with", ["bob", "bob"], "clusters[0].keys[0].shared-with[1]"),
    ("clusters.0.keys.0.key-quorum-values.use-key-quorum-value", GONE,
     "clusters[0].keys[0].key-quorum-values.use-key-quorum-value"),
    ("clusters.0.keys.0.key-quorum-values.use-key-quorum-value", 1,
     "clusters[0].keys[0].key-quorum-values.use-key-quorum-value"),
    ("clusters.0.keys.1.modulus-size-bits", 2049, "clusters[0].keys[1].modulus-size-bits"),
    ("clusters.0.keys.1.modulus-size-bits", 1792, "clusters[0].keys[1].modulus-size-bits"),
    ("clusters.0.keys.1.public-exponent", 65538, "clusters[0].keys[1].public-exponent"),
    ("clusters.0.keys.1.public-exponent", 3, "clusters[0].keys[1].public-exponent"),
    ("clusters.0.keys.1.public-exponent", 2 ** 53 + 1, "clusters[0].keys[1].public-exponent"),
    ("clusters.0.keys.1.label", "x", "clusters[0].keys[1].label"),
    ("clusters.0.keys.1.public-label", GONE, "clusters[0].keys[1].public-label"),
    ("clusters.0.keys.1.private-attributes.wrap", True, "clusters[0].keys[1].private-attributes.wrap"),
    ("clusters.0.keys.1.public-attributes.unwrap", True, "clusters[0].keys[1].public-attributes.unwrap"),
    ("clusters.0.keys.1.public-attributes.sensitive", True,
     "clusters[0].keys[1].public-attributes.sensitive"),
    ("clusters.0.keys.2.curve", "prime256v1", "clusters[0].keys[2].curve"),
    ("clusters.0.keys.2.curve", GONE, "clusters[0].keys[2].curve"),
    ("clusters.0.keys.1.modulus-size-bits", GONE, "clusters[0].keys[1].modulus-size-bits"),
    ("clusters.0.keys.0.material", 1, "clusters[0].keys[0].material"),
    ("clusters.0.certificate-storage", True, "clusters[0].certificate-storage"),
    ("clusters.1.certificate-storage", "on", "clusters[1].certificate-storage"),
)

COMMAND_REFUSES = (
    ("clusters.1.name", "blue", "clusters[1].name"),
    ("clusters.1.source", "red", "clusters[1].source"),
    ("clusters.1.source", "green", "clusters[1].source"),
    ("clusters.1.mode", "NON_FIPS", "clusters[1].mode"),
    ("clusters.0.hsms", 1, "clusters[0].hsms"),
    ("clusters.0.quorum-values.user", 3, "clusters[0].quorum-values.user"),
    ("clusters.0.users.1.username", "OFFICER", "clusters[0].users[1].username"),
    ("clusters.0.keys.0.owner", "dave", "clusters[0].keys[0].owner"),
    ("clusters.0.keys.0.owner", "officer", "clusters[0].keys[0].owner"),
    ("clusters.0.keys.0.owner", "bob", "clusters[0].keys[0].shared-with[0]"),
    ("clusters.0.keys.0.shared-with", ["bob", "BOB"], "clusters[0].keys[0].shared-with[1]"),
    ("clusters.0.keys.0.key-quorum-values.use-key-quorum-value", 3,
     "clusters[0].keys[0].key-quorum-values.use-key-quorum-value"),
    ("clusters.0.keys.2.curve", "ed25519", "clusters[0].keys[2].curve"),
    ("clusters.1.keys.1", {"key-type": "aes", "label": "data", "owner": "ALICE", "key-length-bytes": 16},
     "clusters[1].keys[1].label"),
    ("clusters.1.admin-password", "OtherPassw0rd", "clusters[1].admin-password"),
    ("clusters.0.keys.0.key-length-bytes", 16, "clusters[1].keys[0].key-length-bytes"),
    ("clusters.1.keys.0.key-length-bytes", 24, "clusters[1].keys[0].key-length-bytes"),
    ("clusters.1.keys.0.key-type", "generic-secret", "clusters[1].keys[0].key-type"),
    ("clusters.0.keys.0.key-quorum-values", GONE, "clusters[1].keys[0].key-quorum-values"),
    ("clusters.1.keys.0.material", "A" * 43 + "=", "clusters[1].keys[0].material"),
    ("clusters.1.keys.0.attributes.wrap", True, "clusters[1].keys[0].attributes.wrap"),
    ("clusters.1.keys.0.attributes.id", "0x02", "clusters[1].keys[0].attributes.id"),
    ("clusters.1.keys.0.shared-with", ["bob", "carol"], "clusters[1].keys[0].shared-with"),
    ("clusters.0.admin-password", {"admin-password-env": "NONE_OF_THIS_NAME"}, "clusters[0]"),
)

# The same for the example with a network.
NETWORK_BOTH_REFUSE = (
    ("networks", {}, "networks"),
    ("networks", [{}] * 17, "networks"),
    *(("networks.0.vpc-id", value, "networks[0].vpc-id")
      for value in (GONE, "", "vpc-1234567", "vpc-" + "1" * 18, "vpc-12345678 x", "sg-12345678")),
    ("networks.0.security-group", "default", "networks[0].security-group"),
    ("region", 1, "region"),
    ("networks.0.region", "us-east-1", "networks[0].region"),
    *(("networks.0.subnets", value, "networks[0].subnets") for value in (GONE, [], [{}] * 201)),
    ("networks.0.subnets.1", "subnet-12345678", "networks[0].subnets[1]"),
    *(("networks.0.subnets.1.subnet-id", value, "networks[0].subnets[1].subnet-id") for value in (GONE, "subnet-x")),
    *(("networks.0.subnets.0.availability-zone", value, "networks[0].subnets[0].availability-zone")
      for value in (GONE, "", "us-east-1", "us-east-1A", "use1-az1", "a" * 99)),
)

NETWORK_COMMAND_REFUSES = (
    ("networks.0.subnets.0.availability-zone", "us-north-9a", "networks[0].subnets[0].availability-zone"),
    ("networks.0.subnets.0.availability-zone", "us-east-1g", "networks[0].subnets[0].availability-zone"),
    ("networks.0.subnets.1.availability-zone", "eu-west-1a", "networks[0].subnets[1].availability-zone"),
    ("networks.0.subnets.1.subnet-id", "subnet-0b7e4c19a2d53f860", "networks[0].subnets[1].subnet-id"),
    ("networks", [{"vpc-id": "vpc-12345678",
                   "subnets": [{"subnet-id": f"subnet-1234567{n}", "availability-zone": "us-east-1a"}]}
                  for n in range(2)], "networks[1].vpc-id"),
)

# The same for the example with KMS.
KMS_BOTH_REFUSE = (
    ("kms", [], "kms"),
    ("kms.key-stores", [{}] * 11, "kms.key-stores"),
    ("kms.key-stores.0.password", GONE, "kms.key-stores[0].password"),
    ("kms.key-stores.0.password", "short", "kms.key-stores[0].password"),
    ("kms.keys.0.aliases", GONE, "kms.keys[0].aliases"),
    ("kms.keys.0.aliases", [], "kms.keys[0].aliases"),
    ("kms.keys.0.aliases.1", 1, "kms.keys[0].aliases[1]"),
    ("kms.keys.0.aliases.1", "orders", "kms.keys[0].aliases[1]"),
    ("kms.keys.0.aliases.1", "alias/orders", "kms.keys[0].aliases[1]"),
    ("kms.keys.0.tags.team", 1, "kms.keys[0].tags.team"),
    *(("kms.keys.0.key-id", text, "kms.keys[0].key-id")
      for text in (1, "", "alias/orders", "0B1C2D3E-4F50-4172-8394-A5B6C7D8E9F0", "mrk-0123")),
    ("kms.keys.0.multi-region", "yes", "kms.keys[0].multi-region"),
    ("kms.keys.0.enabled", "no", "kms.keys[0].enabled"),
    ("kms.keys.0.rotation", False, "kms.keys[0].rotation-period-in-days"),
    ("kms.keys.3.key-store", "store", "kms.keys[3]"),
)

KMS_COMMAND_REFUSES = (
    ("clusters", GONE, "kms.key-stores[0].cluster"),
    ("clusters.0.hsms", 1, "clusters[0].hsms"),
    ("clusters.0.users", [{"username": "kmsuser", "role": "admin", "password": lab.PASSWORD}],
     "clusters[0].users[0].username"),
    ("kms.key-stores", [{"name": name, "cluster": "vault", "password": lab.PASSWORD} for name in "ab"],
     "kms.key-stores[1].cluster"),
    ("kms", {"key-stores": [{"name": "", "cluster": "vault", "password": lab.PASSWORD}]}, "kms.key-stores[0].name"),
    ("kms.keys.0.aliases.1", "alias/aws/s3", "kms.keys[0].aliases[1]"),
    ("kms.keys.0.description", "x" * 8193, "kms.keys[0].description"),
    ("kms.keys.0.tags.aws:a", "", "kms.keys[0].tags.aws:a"),
    ("kms.keys.0.rotation-period-in-days", 89, "kms.keys[0].rotation-period-in-days"),
    ("kms.keys.1.aliases.0", "alias/orders", "kms.keys[1].aliases[0]"),
    ("kms.keys.1.key-usage", "ENCRYPT_DECRYPT", "kms.keys[1].key-spec"),
    ("kms.keys.1.key-store", "store", "kms.keys[1].key-spec"),
    ("kms.keys.1.rotation", True, "kms.keys[1].rotation"),
    ("kms.keys.1.material-env", "NONE_OF_THIS_NAME", "kms.keys[1].material-env"),
    ("kms.keys.1.material-file", "absent", "kms.keys[1].material-file"),
    ("kms.keys.1.material-file", "wrong.json", "kms.keys[1].material-file"),
    ("kms.keys.2.aliases.0", "alias/a b", "kms.keys[2].aliases[0]"),
    ("kms.keys.2.key-store", "other", "kms.keys[2].key-store"),
    ("kms.keys.0.region", "moon", "kms.keys[0].region"),
    ("kms.keys.2.region", "eu-west-1", "kms.keys[2].region"),
    ("kms.keys.2.rotation", True, "kms.keys[2].rotation"),
    *(("kms.keys.3.material", text, "kms.keys[3].material") for text in ("", "?", "AAAA", "AAAA" * 100)),
)


def edited(document, place, value):
    """A copy in which the member at a place is another, or (GONE) not there; {name: value} in its stead."""
    document = copy.deepcopy(document)
    *way, last = place.split(".")
    parent = document
    for step in way:
        parent = parent[int(step) if isinstance(parent, list) else step]
    last = int(last) if isinstance(parent, list) else last
    if value is GONE:
        del parent[last]
    elif last == "admin-password" and isinstance(value, dict):
        del parent[last]
        parent.update(value)
    else:
        parent[last] = value
    return document


def field_names(schema):
    """Yields the name of every field that a part of the schema declares, at any depth."""
    if isinstance(schema, dict):
        yield from schema.get("properties", ())
        schema = list(schema.values())
    if isinstance(schema, list):
        for part in schema:
            yield from field_names(part)


class DeclaredTest(LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        with open(SCHEMA, encoding="utf-8") as file:
            schema = json.load(file)
        Draft202012Validator.check_schema(schema)
        cls.validator = Draft202012Validator(schema)
        with open(DECLARED, encoding="utf-8") as file:
            cls.example = json.load(file)

    def refused(self, estate, document):
        """What the command says of a document that it must refuse before there is an estate."""
        text = document if isinstance(document, (str, bytes)) else json.dumps(document)
        estate.write("wrong.json", text)
        result = estate.run("localhsm", "apply", "wrong.json")
        self.assertEqual((result.status, result.stderr), (1, ""), str(result))
        self.assertTrue(result.data.startswith("wrong.json: "), str(result))
        said = result.data.removeprefix("wrong.json: ")
        if isinstance(document, (str, bytes)):
            return said
        self.assertTrue(said.startswith("line 1"), said)
        return said[len("line 1, "):]

    def test_man_page_names_every_field(self):
        with open(MANUAL, encoding="utf-8") as file:
            named = {name for span in re.findall(r"`([^`\n]+)`", file.read()) for name in span.split(".")}
        fields = set(field_names(self.validator.schema))
        self.assertIn("use-key-quorum-value", fields)
        self.assertEqual(fields - named, set())

    def test_man_page_example_with_quorums_can_be_applied(self):
        with open(MANUAL, encoding="utf-8") as file:
            example = re.search(r"(?s)## CLUSTERS.*?```text\n(.*?)```", file.read())[1]
        self.validator.validate(json.loads(example))
        estate = self.lab.estate("none")
        estate.write("example.json", example)
        data = estate.lab_command("apply", "example.json").data
        self.assertEqual((data["created"], data["changed"]), (5, 2))

    def test_what_the_schema_refuses_the_command_refuses(self):
        estate = self.lab.estate("none")
        for place, value, named in BOTH_REFUSE:
            with self.subTest(place=place, value=value):
                document = edited(self.example, place, value)
                self.assertFalse(self.validator.is_valid(document))
                said = self.refused(estate, document)
                self.assertTrue(said.startswith(named), said)
                if place.endswith("password") and isinstance(value, str):
                    self.assertNotIn(value, said)
        self.assertFalse(os.path.exists(os.path.join(estate.home, "estate.db")))

    def test_unknown_field_lists_the_fields_of_the_schema(self):
        estate, schema = self.lab.estate("none"), self.validator.schema
        for place, described in ("", schema), ("clusters.0.", schema["$defs"]["cluster"]):
            said = self.refused(estate, edited(self.example, place + "backup-retention", 30))
            self.assertCountEqual(said.rpartition(": ")[2].split(", "), described["properties"])

    def test_what_no_schema_can_say(self):
        estate = self.lab.estate("none")
        for place, value, named in COMMAND_REFUSES:
            with self.subTest(place=place, value=value):
                document = edited(self.example, place, value)
                self.assertTrue(self.validator.is_valid(document))
                said = self.refused(estate, document)
                self.assertTrue(said.startswith(f"{named}: ") or said.startswith(f"{named}."), said)

    def check_edits(self, estate, path, both_refuse, command_refuses):
        with open(path, encoding="utf-8") as file:
            example = json.load(file)
        self.assertEqual(list(self.validator.iter_errors(example)), [])
        for is_valid, cases in ((False, both_refuse), (True, command_refuses)):
            for place, value, named in cases:
                with self.subTest(place=place, value=value):
                    document = edited(example, place, value)
                    self.assertEqual(self.validator.is_valid(document), is_valid)
                    said = self.refused(estate, document)
                    self.assertTrue(said.startswith(f"{named}: "), said)

    def test_networks_are_refused_before_there_is_an_estate(self):
        estate = self.lab.estate("none")
        self.check_edits(estate, DECLARED_NETWORK, NETWORK_BOTH_REFUSE, NETWORK_COMMAND_REFUSES)
        self.assertFalse(os.path.exists(os.path.join(estate.home, "estate.db")))

    def test_quorum_needs_its_admins(self):
        self.check_edits(self.lab.estate("none"), DECLARED_QUORUM, (),
                         [("clusters.0.quorum-values.cluster", 4, "clusters[0].quorum-values.cluster")])

    def test_kms_is_refused_before_any_change(self):
        estate = self.lab.estate("none")
        self.check_edits(estate, DECLARED_KMS, KMS_BOTH_REFUSE, KMS_COMMAND_REFUSES)
        data = estate.lab_command("apply", DECLARED_KMS).data
        self.assertEqual((data["created"], data["changed"], data["unchanged"]), (7, 0, 0))

    def test_schema_has_the_words_of_kms(self):
        estate = self.lab.estate("none")
        for member in ("key-spec", "key-usage"):
            *words, last = self.validator.schema["$defs"]["kms-key"]["properties"][member]["enum"]
            self.assertEqual(self.refused(estate, {"kms": {"keys": [{member: "other"}]}}),
                             f"kms.keys[0].{member}: the value must be {', '.join(words)} or {last}")

    def test_what_no_copy_can_be(self):
        estate = self.lab.estate("none")
        pair, ec = self.example["clusters"][0]["keys"][1:]
        place, copied = "clusters[1].keys[2]", "key will be copied from cluster blue"
        differs = (f"this {copied}, and the copy inherits the original key's attributes. "
                   "This attribute can't be changed to")
        must, why = "this field must be set to", f"because the {copied}"
        for key, changes, source_changes, said in (
                (pair, {"public-label": "other"}, {}, f"{place}.public-label: {must} wrapping, {why}"),
                (pair, {"modulus-size-bits": 3072}, {}, f"{place}.modulus-size-bits: {must} 2048, {why}"),
                (pair, {"public-exponent": 65539}, {}, f"{place}.public-exponent: {must} 65537, {why}"),
                (pair, {"private-attributes": {"extractable": True}}, {"private-attributes": {"extractable": False}},
                 f"{place}.private-attributes.extractable: {differs} true after the key is copied"),
                (pair, {"public-attributes": {"encrypt": True}}, {"public-attributes": {"modifiable": False}},
                 f"{place}.public-attributes.encrypt: {differs} true after the key is copied"),
                (pair, {"private-attributes": {"private": False}}, {},
                 f"{place}.private-attributes.private: {differs} false after the key is copied"),
                (pair, {}, {"shared-with": ["bob"]},
                 f"{place}: this {copied}, where it is shared with user bob. "
                 "Add that user to this cluster as a crypto user"),
                (ec, {"curve": "secp384r1"}, {}, f"{place}.curve: {must} secp256r1, {why}")):
            with self.subTest(said=said):
                document = copy.deepcopy(self.example)
                source, clone = document["clusters"]
                source["keys"][source["keys"].index(key)].update(source_changes)
                clone["keys"].append({**key, **changes})
                if "bob" in said:
                    del source["keys"][0], clone["keys"][0], clone["users"][1]
                self.assertTrue(self.validator.is_valid(document))
                self.assertEqual(self.refused(estate, document), said if "bob" not in said
                                 else said.replace("keys[2]", "keys[1]"))

    def test_copies_are_as_the_clone_declares_them(self):
        estate = self.lab.estate("declared")
        document = copy.deepcopy(self.example)
        source, clone = document["clusters"]
        clone["keys"].append({**source["keys"][1], "public-attributes": {"wrap": True, "verify": True},
                              "private-attributes": {"unwrap": False, "extractable": False}, "shared-with": ["carol"]})
        clone["users"][0]["password"] = "N3wPassw0rd"
        estate.write("clone.json", json.dumps(document))
        for expected in ((14, 0, 1), (0, 0, 15)):
            data = estate.lab_command("apply", "clone.json").data
            self.assertEqual((data["created"], data["changed"], data["unchanged"]), expected)

    def test_no_json(self):
        estate = self.lab.estate("none")
        for text, part in (("", "the input is empty"), ("[]", "must be an object"), ("{", "is never closed"),
                           ("{} {}", "line 1"), ('{"clusters": [], "clusters": []}', "is already defined"),
                           ("[" * 100 + "]" * 100, "line 1"), (b'{"clusters": []}\0', "there is a NUL byte here"),
                           (b'{"\xff": 1}', "line 1"), (" " * (1024 * 1024 + 1), "too large")):
            with self.subTest(text=text[:20]):
                self.assertIn(part, self.refused(estate, text))

    def test_too_many(self):
        estate = self.lab.estate("none")
        for name, most in (("users", 1024), ("keys", 4096)):
            document = edited(self.example, f"clusters.0.{name}", [{}] * (most + 1))
            self.assertFalse(self.validator.is_valid(document))
            self.assertEqual(self.refused(estate, document),
                             f"clusters[0].{name}: the number of items in this array can't exceed {most}")
        document = {"clusters": [{}] * 17}
        self.assertFalse(self.validator.is_valid(document))
        self.assertEqual(self.refused(estate, document), "clusters: the number of items in this array can't exceed 16")

    def test_more_than_the_hsms_hold(self):
        estate = self.lab.estate("none")
        users = [{"username": f"user{i}", "role": "crypto-user", "password": lab.PASSWORD} for i in range(249)]
        keys = [{"key-type": "ec", "curve": "secp256r1", "owner": "user0", "private-label": f"{i}",
                 "public-label": f"{i}"} for i in range(1667)]
        for hsm_type, contents, said in (
                ("hsm1.medium", {"users": users}, "users: the cluster would have 251 users, including admin and "
                 "app_user, but the limit for HSM type hsm1.medium is 250"),
                ("hsm1.medium", {"users": users[:1], "keys": keys}, "keys: the cluster would have 3334 keys, but the "
                 "limit for HSM type hsm1.medium is 3300. A key pair counts as two keys"),
                ("hsm2m.medium", {"users": users[:1], "keys": keys}, "keys: the cluster would have 3334 public and "
                 "private keys, but the limit for HSM type hsm2m.medium is 3333")):
            with self.subTest(said=said):
                document = {"clusters": [{"name": "full", "hsm-type": hsm_type, "admin-password": lab.PASSWORD,
                                          **contents}]}
                self.assertTrue(self.validator.is_valid(document))
                self.assertEqual(self.refused(estate, document), f"clusters[0].{said}")

    def test_example_is_valid_and_made_once(self):
        self.assertEqual(list(self.validator.iter_errors(self.example)), [])
        estate = self.lab.estate("declared")
        first = estate.lab_command("apply", "estate.json").data
        self.assertEqual((first["created"], first["changed"]), (13, 0))
        before = estate.lab_command("cloudhsmv2", "describe-clusters").stdout
        second = estate.lab_command("apply", "estate.json").data
        self.assertEqual((second["created"], second["changed"], second["unchanged"]), (0, 0, 14))
        self.assertEqual(estate.lab_command("cloudhsmv2", "describe-clusters").stdout, before)

    def test_what_stands_at_the_bounds_is_taken(self):
        estate = self.lab.estate("declared")
        document = {"clusters": [{
            "name": "x" * 64, "hsms": 2.0, "admin-password": "é" * 32,
            "users": [{"username": "A" * 31, "role": "crypto-user", "password": "pass wrd"}],
            "keys": [
                {"key-type": "generic-secret", "label": "é" * 127, "owner": "a" * 31,
                 "key-length-bytes": 800, "attributes": {"id": "0x" + 128 * "ab", "private": True}},
                {"key-type": "aes", "label": "it's \"data\"\n", "owner": "A" * 31, "key-length-bytes": 16,
                 "attributes": {"modifiable": False, "extractable": False}, "shared-with": []}]}]}
        self.assertEqual(list(self.validator.iter_errors(document)), [])
        estate.write("bounds.json", json.dumps(document))
        for expected in ((4, 0), (0, 4)):
            data = estate.lab_command("apply", "bounds.json").data
            self.assertEqual((data["created"], data["unchanged"]), expected)

    def test_what_is_not_in_the_file_is_left_alone(self):
        estate = self.lab.estate("declared")
        clusters = estate.lab_command("apply", "estate.json").data["clusters"]
        ids = [cluster["cluster-id"] for cluster in clusters]
        estate.write("less.json", json.dumps({"clusters": [
            {"name": "blue", "hsm-type": "hsm1.medium", "admin-password": lab.PASSWORD}]}))
        data = estate.lab_command("apply", "less.json").data
        self.assertEqual((data["created"], data["changed"], data["unchanged"]), (0, 0, 1))
        users = estate.ask("user", "list", "--cluster-id", ids[0])["users"]
        self.assertEqual(len(users), 5)
        keys = estate.ask("key", "list", "--cluster-id", ids[0], as_user=lab.ALICE)
        self.assertEqual(keys["total_key_count"], 5)

    def test_a_clone_differs_only_in_what_it_declares_itself(self):
        estate = self.lab.estate("declared")
        clusters = estate.lab_command("apply", "estate.json").data["clusters"]
        data = estate.lab_verdict("compare", "--source-cluster-id", clusters[0]["cluster-id"],
                                  "--destination-cluster-id", clusters[1]["cluster-id"]).data
        self.assertTrue(data["clones"])
        told = {(difference["kind"], difference.get("label", difference["name"]))
                for difference in data["differences"]}
        self.assertEqual(told, {("user", "carol"), ("key", "seed")})


if __name__ == "__main__":
    lab.main()
