"""Encodes public keys and ECDSA signatures in DER, the format that openssl and AWS KMS use."""

from __future__ import annotations

from .errors import Failure
from .keys import Key

INTEGER, BIT_STRING, NULL, OBJECT_IDENTIFIER, SEQUENCE = 0x02, 0x03, 0x05, 0x06, 0x30
RSA_ENCRYPTION, EC_PUBLIC_KEY, ED25519 = "2a864886f70d010101", "2a8648ce3d0201", "2b6570"
CURVE_IDENTIFIERS = {"secp224r1": "2b81040021", "prime256v1": "2a8648ce3d030107", "secp256k1": "2b8104000a",
                     "secp384r1": "2b81040022", "secp521r1": "2b81040023"}


def element(tag: int, *parts: bytes) -> bytes:
    body = b"".join(parts)
    if len(body) < 128:
        return bytes([tag, len(body)]) + body
    length = len(body).to_bytes((len(body).bit_length() + 7) // 8, "big")
    return bytes([tag, 0x80 + len(length)]) + length + body


def integer(number: int) -> bytes:
    return element(INTEGER, number.to_bytes(number.bit_length() // 8 + 1, "big"))


def identifier(hexadecimal: str) -> bytes:
    return element(OBJECT_IDENTIFIER, bytes.fromhex(hexadecimal))


def public_key_der(key: Key) -> bytes:
    """Returns a SubjectPublicKeyInfo, as defined in RFC 3279 (RSA), RFC 5480 (EC), and RFC 8410 (Ed25519)."""
    try:
        if key.key_type == "rsa":
            algorithm = [identifier(RSA_ENCRYPTION), element(NULL)]
            numbers = [int(str(key.material[name]), 16) for name in ("modulus", "public-exponent")]
            bits = element(SEQUENCE, *map(integer, numbers))
        else:
            algorithm = ([identifier(ED25519)] if key.curve == "ed25519" else
                         [identifier(EC_PUBLIC_KEY), identifier(CURVE_IDENTIFIERS[key.curve])])
            bits = bytes.fromhex(str(key.material["ec-point"]))
    except (KeyError, ValueError):
        raise Failure(f"Can't read the public key from the attributes of key {key}. A value is missing or invalid, or "
                      "the curve is not supported.") from None
    return element(SEQUENCE, element(SEQUENCE, *algorithm), element(BIT_STRING, b"\0", bits))


def ecdsa_signature_der(signature: bytes) -> bytes:
    """Converts the concatenated r and s that cloudhsm-cli returns."""
    halves = signature[:len(signature) // 2], signature[len(signature) // 2:]
    return element(SEQUENCE, *(integer(int.from_bytes(half, "big")) for half in halves))
