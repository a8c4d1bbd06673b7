"""The temporary keys that protect one owner's keys between two clusters. Each is created on first use.

The transport key is an RSA key pair whose private key never leaves the destination.

The witness key is an AES key that exists on both clusters. Wrapping with aes-zero-pad is deterministic, so two secret
keys have the same material exactly if the witness key wraps them to the same bytes.
"""

from __future__ import annotations

from pathlib import Path
from typing import Callable, Generic, TypeVar

from .cluster import Cluster
from .errors import Failure
from .keys import TAG, Key
from .ledger import key_item
from .temporary import TemporaryKey, TemporaryKeys
from .wrapping import OAEP, Wrapper, check_wrappable, describe_transport_key, wrapped_data

T = TypeVar("T")
RSA_AES = ("rsa-aes", *OAEP)
AES_ZERO_PAD = ("aes-zero-pad",)


class Once(Generic[T]):
    """Calls a function on first use. If it fails, every later use fails too, instead of creating more keys."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._value: T | None = None
        self._error = ""

    def get(self) -> T:
        if self._error:
            raise Failure(self._error)
        if self._value is None:
            try:
                self._value = self._create()
            except Failure as failure:
                self._error = str(failure)
                raise
        return self._value


class Transport:
    def __init__(self, source: Cluster, destination: Cluster, owner: str, temporary: TemporaryKeys, wrapper: Wrapper,
                 scratch: Path, rsa_bits: int) -> None:
        self._source = source
        self._destination = destination
        self._owner = owner
        self._temporary = temporary
        self._wrapper = wrapper
        self._scratch = scratch
        self._rsa_bits = rsa_bits
        self._transport_keys = Once(self._create_transport_keys)
        self._witness_keys = Once(self._create_witness_keys)
        self._witnessed: dict[tuple[Cluster, str], str] = {}

    def _create_transport_keys(self) -> dict[Cluster, TemporaryKey]:
        """Returns the public key on the source and the private key on the destination."""
        public, private = self._temporary.create_pair(self._destination, self._owner, [
            "key", "generate-asymmetric-pair", "rsa", "--modulus-size-bits", str(self._rsa_bits),
            "--public-exponent", "65537", "--private-attributes", "unwrap=true", "extractable=false"])
        pem = self._scratch / "transport.pem"
        self._destination.account(self._owner).change("key", "generate-file", "--encoding", "pem", "--path", str(pem),
                                                      "--filter", public.filter,
                                                      only_if=self._temporary.still_exists(public))
        return {self._source: self._temporary.import_wrapping_key(self._source, self._owner, pem),
                self._destination: private}

    def _create_witness_keys(self) -> dict[Cluster, TemporaryKey]:
        transport = self._transport_keys.get()
        original = self._temporary.create(self._source, self._owner, [
            "key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--attributes", "wrap=true"])
        response = self._source.account(self._owner).change(
            "key", "wrap", *RSA_AES, "--payload-filter", original.filter,
            "--wrapping-filter", transport[self._source].filter,
            only_if=self._temporary.still_exists(original).along_with(
                self._temporary.still_exists(transport[self._source])))
        copy = self._temporary.create(self._destination, self._owner, [
            "key", "unwrap", *RSA_AES, f"--data={wrapped_data(response, original.reference)}",
            "--key-type-class", "aes", "--filter", transport[self._destination].filter,
            "--attributes", "wrap=true", "unwrap=true", "extractable=false"])
        # From now on, the witness key must be protected as well as any key that it wraps.
        self._temporary.set_flag(original, "wrap-with-trusted")
        return {self._source: original, self._destination: copy}

    def _describe_transport_key(self, role: str) -> list[str]:
        return [*describe_transport_key(self._transport_keys.get()[self._source],
                                        f"{self._destination.title} in {self._destination.region}", role),
                f"The public key {TAG}-{self._owner} on the destination must have the same fingerprint."]

    def witness(self, cluster: Cluster, key: Key, original: Key) -> str:
        """Wraps a secret key of either cluster with the witness key. The result is cached to save approvals."""
        if (cluster, key.reference) not in self._witnessed:
            witness_key = self._witness_keys.get()[cluster]
            details = [f"Wrapping key: {witness_key.reference}. This is a temporary AES key that exists on both "
                       "clusters.",
                       *self._describe_transport_key("The temporary AES key was protected in transit by this RSA key")]
            self._witnessed[cluster, key.reference] = self._wrapper.wrap(key, original, witness_key, AES_ZERO_PAD,
                                                                         details)
        return self._witnessed[cluster, key.reference]

    def have_same_material(self, original: Key, copy: Key) -> bool:
        return self.witness(self._source, original, original) == self.witness(self._destination, copy, original)

    def export(self, key: Key) -> list[str]:
        """Exports a key from the source. Returns the beginning of the command that creates it on the destination."""
        if key.key_class == "public-key":
            path = str(self._scratch / f"{key.reference}.pem")
            owner = self._source.account(self._owner)
            owner.change("key", "generate-file", "--encoding", "pem", "--path", path, "--filter", key.filter,
                         only_if=owner.key_is_unchanged(key, key_item(key.reference)))
            return ["key", "import", "pem", "--path", path]
        check_wrappable(self._source, key)
        if key.key_type == "generic-secret":
            # Verification needs this wrap anyway, and one wrap needs fewer approvals than two.
            data = self.witness(self._source, key, key)
            return ["key", "unwrap", *AES_ZERO_PAD, f"--data={data}",
                    "--filter", self._witness_keys.get()[self._destination].filter]
        transport = self._transport_keys.get()
        data = self._wrapper.wrap(key, key, transport[self._source], RSA_AES,
                                  self._describe_transport_key("Wrapping key"))
        return ["key", "unwrap", *RSA_AES, f"--data={data}", "--filter", transport[self._destination].filter]
