"""A key as "key list" or the plan describes it, and the comparison of a key with its copy."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from typing import Dict, Mapping, Tuple, Union

from .errors import Failure
from .text import quoted
from .values import Json, Scalar

TAG = "localhsm-migrate"  # Begins the labels of temporary keys, and names the tag on new clusters and backups.

# The Boolean attributes that a copy must keep.
FLAGS = ("encrypt", "decrypt", "sign", "verify", "wrap", "unwrap", "derive", "extractable", "private", "sensitive",
         "wrap-with-trusted", "trusted", "destroyable", "modifiable")
# The Boolean attributes that record a key's history. A clone keeps them, but an unwrapped copy can't.
ORIGIN_FLAGS = ("local", "always-sensitive", "never-extractable")
UNRELIABLE_FLAG = "never-extractable"  # AWS's example of "key replicate" shows it as true for an extractable key.
# These values only protect a key from export or change, so a copy that has them still works for applications.
STRICTER_VALUES = {"extractable": False, "wrap-with-trusted": True, "destroyable": False, "modifiable": False}
# These attributes describe an RSA key pair as a whole, although only one of its two keys has them.
PAIR_FLAGS = ("wrap", "decrypt", "trusted")
# The length of a public point in bytes.
POINT_LENGTHS = {"secp224r1": 57, "prime256v1": 65, "secp256k1": 65, "secp384r1": 97, "secp521r1": 133, "ed25519": 32}
INCONSISTENT = "inconsistent"  # cloudhsm-cli prints this instead of a value that differs between HSMs.

Value = Union[Scalar, Tuple[str, ...]]
Values = Dict[str, Value]


@dataclass(frozen=True)
class Key:
    """In the three dictionaries, None means that the value is unknown."""

    reference: str
    label: str
    owner: str  # In lowercase. Empty if unknown, as are the next two fields.
    key_type: str
    key_class: str
    material: Values  # The public key, or else the key check value (KCV) and the length.
    settings: Values  # FLAGS, "shared-users", "manage-quorum", "use-quorum", and "id".
    origin: Values  # ORIGIN_FLAGS.
    is_on_every_hsm: bool = True
    has_conflicts: bool = False  # True if the HSMs disagree about the key's attributes or users.
    paired_flags: frozenset[str] = frozenset()  # The PAIR_FLAGS that are true for the other key of an RSA key pair.

    def __str__(self) -> str:
        return f"{self.reference} {quoted(self.label)}"

    @property
    def filter(self) -> str:
        return f"key-reference={self.reference}"

    @property
    def is_consistent(self) -> bool:
        return self.is_on_every_hsm and not self.has_conflicts

    def has(self, flag: str) -> bool:
        return self.settings[flag] is True

    @property
    def shared_users(self) -> tuple[str, ...]:
        users = self.settings["shared-users"]
        return users if isinstance(users, tuple) else ()

    @property
    def id(self) -> str:
        return str(self.settings["id"] or "")

    @property
    def curve(self) -> str:
        return str(self.material.get("curve") or "")

    @property
    def has_check_value(self) -> bool:
        return self.material.get("check-value") is not None

    @property
    def has_public_key(self) -> bool:
        return "modulus" in self.material or "ec-point" in self.material

    @property
    def has_fingerprint(self) -> bool:
        """True if a key list shows something that identifies the key material."""
        return self.has_public_key or self.has_check_value

    @property
    def was_never_wrapped(self) -> bool:
        return self.origin["local"] is True and self.origin["never-extractable"] is True

    @property
    def highest_quorum(self) -> int:
        values = self.settings["manage-quorum"], self.settings["use-quorum"]
        return max(value if isinstance(value, int) else 0 for value in values)

    @property
    def needs_approval(self) -> bool:
        """True if wrapping or changing the key requires quorum approval."""
        return self.settings["manage-quorum"] not in (0, 1)

    @property
    def manage_quorum(self) -> int:
        value = self.settings["manage-quorum"]
        if not isinstance(value, int):
            raise Failure(f"The quorum value of key {self} differs between the HSMs.")
        return value

    def has_same_type(self, other: Key) -> bool:
        return (self.key_type, self.key_class) == (other.key_type, other.key_class)

    def has_other_material(self, other: Key) -> bool:
        """Returns true if a value that is known for both keys differs. False doesn't show that the keys are equal."""
        if self.material and other.material and self.material.keys() != other.material.keys():
            return True
        return any(value is not None and other.material.get(name) not in (None, value)
                   for name, value in self.material.items())


def is_another_key(planned: Key, current: Key, compares_material: bool) -> bool:
    """Returns true if a planned key's reference appears to have been reused. "localhsm verify" has the same rule.

    Without a public key or a key check value, only the label can distinguish two keys of one owner and type.
    """
    if planned.key_type and current.key_type and (
            not planned.has_same_type(current) or planned.owner != current.owner
            or compares_material and planned.has_other_material(current)):
        return True
    return not (planned.key_type and current.has_fingerprint) and planned.label != current.label


def differences(expected: Mapping[str, Value], actual: Mapping[str, Value]) -> list[str]:
    """Returns the names of the expected values that are known and that the actual values don't match."""
    return [name for name, value in expected.items() if value is not None and actual.get(name) != value]


def link_pairs(keys: Mapping[str, Key]) -> dict[str, Key]:
    """Returns the keys with paired_flags set. The two keys of an RSA key pair have the same modulus and owner."""
    rsa_keys = [key for key in keys.values() if "modulus" in key.material]
    flags: dict[tuple[Value, str, str], frozenset[str]] = {}
    for key in rsa_keys:
        pair = key.material["modulus"], key.owner, key.key_class
        flags[pair] = flags.get(pair, frozenset()).union(filter(key.has, PAIR_FLAGS))
    linked = dict(keys)
    for key in rsa_keys:
        other_class = "private-key" if key.key_class == "public-key" else "public-key"
        paired_flags = flags.get((key.material["modulus"], key.owner, other_class), frozenset())
        linked[key.reference] = replace(key, paired_flags=paired_flags)
    return linked


def optional_usage(copy: Key) -> list[str]:
    """Returns the operations that a copy may lose, because "localhsm check" advises turning them off.

    "localhsm verify" applies the same rules. A key must keep one purpose, and may lose "decrypt" only if it is trusted
    or if the change can be undone. An RSA key pair counts as one key. KMS relies on all attributes of its own keys.
    """
    is_for_wrapping, is_for_data, is_trusted = (copy.has(flag) or flag in copy.paired_flags
                                                for flag in ("wrap", "decrypt", "trusted"))
    rules = {"wrap": is_for_data,
             "decrypt": is_for_wrapping and (copy.has("modifiable") or is_trusted),
             "unwrap": (is_for_wrapping or is_for_data) and is_trusted}
    return [name for name, is_optional in rules.items() if is_optional and copy.owner != "kmsuser"]


def stricter_settings(expected: Key, copy: Key) -> list[str]:
    accepted = {**STRICTER_VALUES, **dict.fromkeys(optional_usage(copy), False)}
    return [name for name in differences(expected.settings, copy.settings)
            if name in accepted and copy.settings[name] is accepted[name]]


def setting_differences(expected: Key, copy: Key) -> list[str]:
    """Names the settings that differ, except for those that are stricter on the copy."""
    stricter = stricter_settings(expected, copy)
    found = [name for name in differences(expected.settings, copy.settings) if name not in stricter]
    return found + ([] if copy.is_consistent else ["cluster coverage"])


def differences_from_plan(planned: Key, copy: Key) -> list[str]:
    """Compares a copy with the plan. A key that has no label on the source can have any label on the destination."""
    return setting_differences(planned, copy) + (["label"] if planned.label not in ("", copy.label) else [])


def read_material(attributes: Mapping[str, Scalar]) -> Values:
    if attributes.get("modulus"):
        return {"modulus": attributes["modulus"], "public-exponent": attributes.get("public-exponent")}
    if attributes.get("ec-point"):
        # hsm1.medium prints the bare point, and hsm2m.medium adds a DER header.
        curve = "prime256v1" if attributes.get("curve") == "secp256r1" else attributes.get("curve")
        return {"ec-point": str(attributes["ec-point"])[-2 * POINT_LENGTHS.get(str(curve), 65):], "curve": curve}
    # A KCV of zeros can mean that the HSM didn't compute one, so it says nothing about the key.
    check_value = attributes.get("check-value")
    is_known = check_value is not None and not re.fullmatch("(0x)?0*", str(check_value))
    return {"check-value": check_value if is_known else None, "key-length-bytes": attributes.get("key-length-bytes")}


def read_settings(attributes: Mapping[str, Scalar], shared_users: list[str] | None, manage_quorum: Scalar,
                  use_quorum: Scalar) -> Values:
    settings: Values = {name: attributes.get(name) for name in FLAGS}
    settings["shared-users"] = None if shared_users is None else tuple(sorted(map(str.lower, shared_users)))
    for name, value in ("manage-quorum", manage_quorum), ("use-quorum", use_quorum):
        settings[name] = int(value) if isinstance(value, str) and value.isdecimal() else value
    settings["id"] = None if attributes.get("id") is None else re.sub("^0x", "", str(attributes["id"]))
    return settings


def read_reference(entry: Json) -> str:
    reference = entry["key-reference"].text()
    if not re.fullmatch("0x[0-9a-f]+", reference):
        raise Failure(f"{quoted(reference)} is not a valid key reference.")
    return reference


def owners_of(entry: Json) -> list[str]:
    return [user["username"].text().lower() for user in entry["key-info"]["key-owners"].array_or_empty()]


def key_from_list(entry: Json, owner: str) -> Key:
    """Parses an entry of "key list --verbose"."""
    attributes, info = entry["attributes"].scalars(), entry["key-info"]
    attributes.setdefault("id", "")
    shared_users, quorum = info["shared-users"].array_or_empty(), info["key-quorum-values"]
    settings = read_settings(attributes, [user["username"].text() for user in shared_users],
                             quorum["manage-key-quorum-value"].scalar() or 0,
                             quorum["use-key-quorum-value"].scalar() or 0)
    coverage = [user["key-coverage"].scalar() for user in info["key-owners"].array() + shared_users]
    return Key(
        reference=read_reference(entry),
        label=entry["attributes"]["label"].text_or(""),
        owner=owner,
        key_type=entry["attributes"]["key-type"].text(),
        key_class=entry["attributes"]["class"].text(),
        material=read_material(attributes),
        settings=settings,
        origin={name: attributes.get(name) for name in ORIGIN_FLAGS},
        is_on_every_hsm=info["cluster-coverage"].scalar() == "full",
        has_conflicts=INCONSISTENT in settings.values() or INCONSISTENT in coverage)


def key_from_inventory(entry: Json) -> Key:
    """Parses an entry that collect saved. If only an admin listed the key, it has just a reference and a label."""
    if entry["key-info"].exists and entry["attributes"]["key-type"].exists:
        return key_from_list(entry, next(iter(owners_of(entry)), ""))
    return key_with_label_only(read_reference(entry), entry["attributes"]["label"].text_or(""))


def key_with_label_only(reference: str, label: str) -> Key:
    return Key(reference, label, owner="", key_type="", key_class="", material={},
               settings=read_settings({}, None, None, None), origin=dict.fromkeys(ORIGIN_FLAGS))


def key_from_plan(entry: Json) -> Key:
    attributes, key_class = entry["attributes"].scalars(), entry["class"].text_or("")
    has_material = key_class == "secret-key" or attributes.get("modulus") or attributes.get("ec-point")
    shared_users = [name.text() for name in entry["sharees"].array()] if entry["sharees"].exists else None
    return Key(
        reference=read_reference(entry),
        label=entry["label"].text_or(""),
        owner=entry["owner"].text_or("").lower(),
        key_type=entry["key-type"].text_or(""),
        key_class=key_class,
        material=read_material(attributes) if has_material else {},
        settings=read_settings(attributes, shared_users, entry["manage-quorum"].scalar(), entry["use-quorum"].scalar()),
        origin={name: attributes.get(name) for name in ORIGIN_FLAGS})
