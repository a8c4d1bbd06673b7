"""Obtains quorum approvals, from the keys in --signing-keys or from people who sign the token in DIR/approval.

The printed command uses file names that contain the request's ID, so a late approver can't sign the next request by
mistake. Scripts can use the fixed names token.bin and USERNAME.sig, which always belong to the current request.
"""

from __future__ import annotations

import base64
import contextlib
import re
import time
from pathlib import Path
from typing import Sequence

from .accounts import Account
from .client import Client
from .errors import Failure
from .files import OWNERSHIP_MARK, choose_directory, remove
from .gate import Precondition
from .host import sleep
from .options import Options
from .report import Report
from .signing import Signer
from .text import listing, plural, shell_word
from .values import Json

TOKEN_LIFETIME = 600  # Seconds.
SIGNATURE_BYTES = 256  # A shorter file is an RSA-2048 signature that is still being written.
REQUEST_SUFFIX = re.compile(r"-[0-9a-f]{16}(?=\.(bin|sig)$)")


def request_id(token: bytes) -> str:
    return token.hex()[:16]


def registered_approvers(candidates: Sequence[Account], required: int) -> list[Account]:
    """Returns the candidates who have registered a signing key, or fails if there are too few."""
    approvers = [account for account in candidates if account.user.is_registered]
    if len(approvers) < required:
        raise Failure(f"This step requires {required} approvals on the {candidates[0].cluster.side} cluster, but only "
                      f"{len(approvers)} of the eligible approvers have registered a signing key. These users are "
                      f"eligible: {listing(each.name for each in candidates)}. Each user who has no signing key can "
                      "register one with 'user change-quorum token-sign register'. Then run the same command again.")
    return approvers


class Approvals:
    def __init__(self, runbook_directory: Path, scratch: Path, options: Options, client: Client, signer: Signer,
                 report: Report) -> None:
        self._runbook_directory = runbook_directory
        self._scratch = scratch
        self._is_dry_run = options.dry_run
        self._seconds = options.approval_timeout
        self._client = client
        self._signer = signer
        self._report = report
        self._directory: Path | None = None
        self._signature_names: set[str] = set()

    def obtain(self, requester: Account, candidates: Sequence[Account], required: int, purpose: str,
               details: Sequence[str], token_options: Sequence[str], only_if: Precondition) -> str:
        """Has a new token signed, and returns the path of the signed token file.

        The purpose is a sentence that tells the approvers what they are approving. The token is valid for one command,
        and only in the requester's current session. only_if is the precondition of that command.
        """
        approvers = registered_approvers(candidates, required)
        self._signature_names.update(f"{name}.sig" for name in requester.cluster.users)
        token_file, signed_file = self._scratch / "token.json", self._scratch / "approved.json"
        names, deadline = listing(approver.name for approver in approvers), time.monotonic() + self._seconds
        can_test_login = True
        while True:
            requester.change("quorum", "token-sign", "generate", "--token", str(token_file), *token_options,
                             only_if=only_if)
            if self._is_dry_run:
                self._report.say(f"Wait until {required} of these users have signed the token: {names}.")
                return str(signed_file)
            if can_test_login and not self._client.is_logged_in([requester.require_login()]):
                # The test itself may be at fault. According to AWS's release notes, 'quorum token-sign list' fails
                # with three or more tokens before version 5.16.2. Start again without the test, before anyone signs.
                can_test_login = False
                self._client.close_sessions()
                continue
            document = Json.load(token_file)
            token = document["token"].binary()
            request = "\n  ".join([
                purpose, *details,
                f"Token: {token.hex()}",
                "The token can be used once. Sign it only if you trust the requester, because the HSM would also "
                "accept it as approval for a different command."])
            directory = self._publish(token_file, token, request)
            self._sign_with_own_keys(directory, approvers, required, token)
            signatures = self._await_signatures(directory, approvers, required, token, request, deadline)
            if len(signatures) >= required:
                if not can_test_login or self._client.is_logged_in([requester.require_login()]):
                    break
                self._report.say(f"The session of user {requester.name} has lost its login, and the token was valid "
                                 "only for that login.")
            self._client.close_sessions()  # Logging out discards the unused token.
            if time.monotonic() >= deadline:
                self._seconds = 0  # Nobody is responding, so don't wait for later approvals.
                raise Failure(f"The runbook timed out waiting for {required} approvals from these users: {names}. Run "
                              "the same command again when the approvers are available, or pass --signing-keys.")
            self._report.say("The token has expired. The runbook will generate a new token, and the approvers must "
                             "sign again.")
        self._report.log(f"{request}\n  Signed by: {' '.join(signature['username'] for signature in signatures)}")
        signed_file.write_text(document.dump(signatures=signatures))
        return str(signed_file)

    def _publish(self, token_file: Path, token: bytes, request: str) -> Path:
        directory = self._directory = choose_directory(self._runbook_directory / "approval")
        try:
            self.remove_files()
            directory.mkdir(exist_ok=True)
            (directory / OWNERSHIP_MARK).touch()
            (directory / "token.json").write_bytes(token_file.read_bytes())
            (directory / "request.txt").write_text(f"{request}\n")
            (directory / f"token-{request_id(token)}.bin").write_bytes(token)
            (directory / "token.bin").write_bytes(token)
        except OSError as error:
            raise Failure(f"Can't write the approval request to {directory}: {error.strerror}.") from None
        return directory

    def _sign_with_own_keys(self, directory: Path, approvers: Sequence[Account], required: int, token: bytes) -> None:
        keys: dict[str, Path] = {}
        for approver in approvers:
            if len(keys) < required:
                with contextlib.suppress(Failure):
                    keys[approver.name] = self._signer.usable_key(approver.cluster.id, approver.name)
        for name, key in keys.items():
            (directory / f"{name}.sig").write_bytes(self._signer.sign(key, token))

    @staticmethod
    def _read_signatures(directory: Path, approvers: Sequence[Account], token: bytes) -> list[dict[str, str]]:
        signatures = []
        for approver in approvers:
            for name in f"{approver.name}-{request_id(token)}.sig", f"{approver.name}.sig":
                try:
                    signature = (directory / name).read_bytes()
                except OSError:
                    continue
                if b"PRIVATE KEY" in signature:
                    raise Failure(f"The file {name} contains a private key instead of a signature, so the runbook "
                                  "didn't send it. Sign the token with the command that the runbook prints.")
                if len(signature) >= SIGNATURE_BYTES:
                    signatures.append({"username": approver.name, "role": approver.user.role,
                                       "signature": base64.b64encode(signature).decode()})
                    break
        return signatures

    def _await_signatures(self, directory: Path, approvers: Sequence[Account], required: int, token: bytes,
                          request: str, deadline: float) -> list[dict[str, str]]:
        """Waits until there are enough signatures, the token expires, or the deadline passes."""
        signatures = self._read_signatures(directory, approvers, token)
        deadline = min(deadline, time.monotonic() + TOKEN_LIFETIME)
        if len(signatures) < required and time.monotonic() < deadline:
            self._report.say(
                f"{request}\n"
                f"The token needs signatures from {required} of these users: "
                f"{listing(approver.name for approver in approvers)}. The runbook will wait up to "
                f"{plural(round(deadline - time.monotonic()), 'second')} for the signatures. To sign the token, run:\n"
                "  openssl pkeyutl -sign -inkey PRIVATE_KEY -pkeyopt digest:sha256 -in "
                f"{shell_word(str(directory))}/token-{request_id(token)}.bin -out "
                f"{shell_word(str(directory))}/USERNAME-{request_id(token)}.sig\n"
                "That command signs only this request. It fails if the runbook has moved on to another request.")
        while len(signatures) < required and time.monotonic() < deadline:
            sleep(1)
            signatures = self._read_signatures(directory, approvers, token)
        return signatures

    def remove_files(self) -> None:
        """Removes the request and its signatures, but not other files that approvers have put in the directory."""
        if not self._directory or not (self._directory / OWNERSHIP_MARK).is_file():
            return
        # The token is removed first, so that no script signs it again after its signature has been removed.
        for names in {"request.txt", "token.json", "token.bin"}, self._signature_names:
            for path in self._directory.iterdir():
                if REQUEST_SUFFIX.sub("", path.name) in names:
                    remove(path)
        if [path.name for path in self._directory.iterdir()] == [OWNERSHIP_MARK]:
            remove(self._directory / OWNERSHIP_MARK)
            self._directory.rmdir()
