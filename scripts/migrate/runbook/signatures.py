"""Has the copy of a private key sign a message, and verifies the signature with the original's public key."""

from __future__ import annotations

from typing import Iterable

from .accounts import Account
from .der import ecdsa_signature_der, public_key_der
from .errors import Failure
from .host import Host
from .keys import Key
from .ledger import key_item
from .report import Level, Report
from .results import Row


class SignatureTest:
    def __init__(self, host: Host, marker: str, report: Report) -> None:
        self._host = host
        self._report = report
        self._message = host.scratch / "message"
        self._message.write_text(f"migrate.sh signs this sample text to test a migrated key. Migration ID: {marker}\n")
        self._unsupported_curves: set[str] = set()

    def check_curves(self, keys: Iterable[Key]) -> None:
        """Finds the curves that this host's openssl doesn't support. In FIPS mode, it omits some."""
        key_file, signature = str(self._host.scratch / "curve.pem"), str(self._host.scratch / "signature")
        for curve in sorted({key.curve for key in keys if key.key_class == "private-key"} - {"", "ed25519"}):
            try:
                self._host.output("openssl", "ecparam", "-name", curve, "-genkey", "-noout", "-out", key_file)
                self._host.output("openssl", "dgst", "-sha512", "-sign", key_file, "-out", signature, key_file)
                self._host.output("openssl", "dgst", "-sha512", "-prverify", key_file, "-signature", signature,
                                  key_file)
            except Failure:
                self._unsupported_curves.add(curve)
                self._report.finding(Level.NOT_CHECKED, "This host's openssl doesn't support these curves. For keys on "
                                     "these curves, the runbook will compare the public keys, but won't test a "
                                     "signature.", curve)

    def passes(self, row: Row, original: Key, copy: Key, owner: Account) -> bool:
        """Returns false if the test can't be run. Fails only if openssl reports that the signature is wrong."""
        if (not original.has("sign") or original.settings["use-quorum"] != 0 or not original.has_public_key
                or original.curve == "ed25519"):
            return False
        if original.curve in self._unsupported_curves:
            return self._skip(row, f"This host's openssl doesn't support the curve {original.curve}.")
        try:
            response = owner.change("crypto", "sign", "ecdsa" if original.curve else "rsa-pkcs", "--key-filter",
                                    copy.filter, "--hash-function", "sha512", "--data-path", str(self._message),
                                    only_if=owner.key_is_unchanged(copy, key_item(row.reference)))
        except Failure as failure:
            return self._skip(row, f"The destination failed to sign a test message with the migrated key. {failure}")
        if response is None:
            return False
        signature = response["signature"].binary()
        try:
            is_valid = self._verify(original, signature)
        except Failure as failure:
            return self._skip(row, f"openssl couldn't check the signature. {failure}")
        if not is_valid:
            raise Failure("The migrated key signed a test message, but the signature is not valid for the original "
                          "public key.")
        return True

    def _skip(self, row: Row, reason: str) -> bool:
        row.detail = f"The runbook couldn't test the migrated key by signing a message. {reason}"
        self._report.note("The runbook verified these keys by comparing their public keys, but didn't test them by "
                          f"signing a message. {reason}", str(row))
        return False

    def _verify(self, key: Key, signature: bytes) -> bool:
        key_file, signature_file = self._host.scratch / "public.der", self._host.scratch / "signature"
        key_file.write_bytes(public_key_der(key))
        signature_file.write_bytes(ecdsa_signature_der(signature) if key.curve else signature)
        outcome = self._host.run(["openssl", "dgst", "-sha512", "-verify", str(key_file), "-keyform", "DER",
                                  "-signature", str(signature_file), str(self._message)])
        if outcome.status != 0 and not outcome.stdout.lower().startswith("verification failure"):
            raise Failure(outcome.error_message())
        return outcome.status == 0
