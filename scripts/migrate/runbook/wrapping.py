"""Wraps keys, and runs the other commands that a key's quorum value can require approvals for."""

from __future__ import annotations

from typing import Sequence

from .accounts import Account
from .approvals import Approvals, registered_approvers
from .cluster import Cluster
from .errors import Failure
from .gate import Precondition
from .keys import Key
from .ledger import key_item
from .plan import REPLAN
from .temporary import TemporaryKey, TemporaryKeys
from .text import shell_command
from .values import Json

OAEP = ("--hash-function", "sha256", "--mgf", "mgf1-sha256")


def possible_approvers(cluster: Cluster, key: Key) -> list[Account]:
    return [cluster.account(name) for name in (key.owner, *key.shared_users)]


def check_wrappable(source: Cluster, key: Key) -> None:
    """Fails for the problems that can be detected before anything is created for the key."""
    if not key.has("extractable"):
        raise Failure(f"The key is not extractable. {REPLAN}")
    if key.has("wrap-with-trusted"):
        source.admin()
    if key.needs_approval:
        registered_approvers(possible_approvers(source, key), key.manage_quorum)


def wrapped_data(response: Json | None, reference: str) -> str:
    """Returns the base64 data from the response to "key wrap", or a placeholder in a dry run."""
    if response is None:
        return "DATA"
    if response["payload-key-reference"].text_or(reference) != reference:
        raise Failure("cloudhsm-cli wrapped a different key than the one that the runbook requested.")
    return response["wrapped-key-data"].text()


def describe_transport_key(key: TemporaryKey, destination: str, role: str = "Wrapping key") -> list[str]:
    """Tells approvers who will be able to unwrap a key that is wrapped with this public key."""
    return [f"{role}: {key.reference}. This is a temporary public key, and its private key is stored in {destination}.",
            f"Fingerprint of the temporary public key: SHA-256 {key.fingerprint}",
            f"To check the fingerprint, export key {key.reference} from the source with 'key generate-file --encoding "
            "pem', and run: openssl pkey -pubin -in FILE -outform DER | sha256sum"]


class Wrapper:
    def __init__(self, approvals: Approvals, temporary: TemporaryKeys) -> None:
        self._approvals = approvals
        self._temporary = temporary

    def manage(self, cluster: Cluster, key: Key, words: Sequence[str], only_if: Precondition,
               approval_option: str = "--approval", details: Sequence[str] = ()) -> Json | None:
        """Runs a command as the key's owner, with approvals if the key requires them."""
        owner = cluster.account(key.owner)
        if not key.needs_approval:
            return owner.change(*words, only_if=only_if)
        token = self._approvals.obtain(
            owner, possible_approvers(cluster, key), key.manage_quorum,
            purpose=f"Quorum approval is required to run '{' '.join(words[:2])}' on key {key.reference}. The key "
                    f"belongs to user {key.owner} on the {cluster.side} cluster.",
            details=[f"Key: {key} of {key.owner}, in {cluster.title}",
                     f"Command: {shell_command(['cloudhsm-cli', *words, *cluster.selector])}", *details],
            token_options=["--service", "key-management", "--filter", key.filter], only_if=only_if)
        return owner.change(*words, approval_option, token, only_if=only_if)

    def wrap(self, key: Key, original: Key, wrapping_key: TemporaryKey, mechanism: Sequence[str],
             details: Sequence[str]) -> str:
        """Wraps a key of the source or its copy, and returns base64. Approvers see the details of the wrapping key."""
        if key.has("wrap-with-trusted"):
            wrapping_key.cluster.admin()
            try:
                self._temporary.set_flag(wrapping_key, "trusted")
            except Failure as failure:
                raise Failure("This key can be exported only with a trusted wrapping key (wrap-with-trusted=true). "
                              f"The runbook couldn't mark its temporary key as trusted. {failure} If the next run "
                              f"reports the same error, migrate key {key.reference} to a clone instead, or replace it "
                              "with a new key.") from None
        words = ["key", "wrap", *mechanism, "--payload-filter", key.filter, "--wrapping-filter", wrapping_key.filter]
        only_if = wrapping_key.cluster.account(key.owner).key_is_unchanged(key, key_item(original.reference))
        response = self.manage(wrapping_key.cluster, key, words,
                               only_if.along_with(self._temporary.still_exists(wrapping_key)), "--payload-approval",
                               details)
        return wrapped_data(response, key.reference)
