"""Reads the information about a cluster that requires no login: its description, users, HSMs, and quorum values."""

from __future__ import annotations

import urllib.parse
from dataclasses import dataclass
from typing import Callable

from .aws import Aws, Description
from .client import Client
from .client_config import ConfiguredCluster, read_client_config
from .errors import Failure
from .keys import INCONSISTENT
from .plan import QUORUM_SERVICES, PlannedCluster
from .text import printable
from .values import Json

ADMIN, CRYPTO_USER = "admin", "crypto-user"
KMS_USER = "kmsuser"  # The crypto user that owns the keys of an AWS KMS custom key store.


@dataclass(frozen=True)
class User:
    """An entry of "user list". The defaults represent a user that doesn't exist."""

    role: str = ""
    is_locked: bool = False
    has_mfa: bool = False
    is_registered: bool = False  # True if the user has registered a signing key for quorum approvals.
    is_on_every_hsm: bool = False
    has_conflicts: bool = False  # True if the HSMs disagree about the user.
    is_assumed: bool = False  # True if a dry run has only printed the command that creates the user.


def read_user(entry: Json) -> User:
    is_on_every_hsm = entry["cluster-coverage"].scalar() == "full"
    conflicts = entry.count(INCONSISTENT) - entry["username"].count(INCONSISTENT)
    return User(
        role=entry["role"].text(),
        is_locked=entry["locked"].scalar() not in (False, "false"),
        has_mfa=entry["mfa"].is_set,
        is_registered=entry["quorum"].is_set and not entry["quorum"].count(INCONSISTENT),
        is_on_every_hsm=is_on_every_hsm,
        has_conflicts=conflicts > 0 or not is_on_every_hsm)


class Connection:
    def __init__(self, side: str, planned: PlannedCluster, aws: Aws, client: Client) -> None:
        self.side = side  # "source" or "destination"
        self.planned = planned
        self.id = planned.cluster_id  # Empty until a new cluster has been created.
        self.region = planned.region
        self.description = Description()  # From the last call of describe.
        self.users: dict[str, User] = {}  # From the last call of list_users, by lowercase name.
        self.is_default = False  # True if "configure-cli -a" configured the cluster, which leaves it without an ID.
        self.is_assumed = False  # True if a dry run has only printed the commands that make the cluster reachable.
        self._aws = aws
        self._client = client

    @property
    def selector(self) -> tuple[str, ...]:
        """The cloudhsm-cli arguments that select this cluster."""
        return () if self.is_default else ("--cluster-id", self.id)

    @property
    def title(self) -> str:
        """The cluster's ID for messages, followed by its name if it has one."""
        name = dict(self.description.tags).get("Name")
        return f"{self.id} ({printable(name)})" if name else self.id

    def configuration(self) -> ConfiguredCluster | None:
        """Returns the client's configuration for this cluster, if it has one."""
        clusters = read_client_config(self._client.config_path)
        return clusters.get("" if self.is_default else self.id) if self.id else None

    # AWS

    def describe(self) -> Description:
        self.description = self._aws.describe(self.region, self.id)
        return self.description

    def is_idle(self) -> bool:
        """Describes the cluster, and returns true if AWS is not changing it or any of its HSMs."""
        return not self.describe().operations_in_progress

    @property
    def supports_mtls(self) -> bool:
        return self.description.hsm_type != "hsm1.medium"

    def may_have_connected_key_store(self) -> bool:
        try:
            stores = self._aws.read(self.region, "kms", "describe-custom-key-stores")["CustomKeyStores"].array()
            return any(store["CloudHsmClusterId"].scalar() == self.id
                       and store["ConnectionState"].scalar() != "DISCONNECTED" for store in stores)
        except Failure:
            return True

    # cloudhsm-cli

    def read(self, *words: str) -> Json:
        """Runs a read-only command that doesn't require a login."""
        return self._client.read(self.selector, [], words)

    def list_users(self) -> None:
        # Names become parts of paths and messages. Encoding doesn't change a valid name.
        self.users = {urllib.parse.quote(entry["username"].text().lower(), safe="", errors="replace"): read_user(entry)
                      for entry in self.read("user", "list")["users"].array()}

    def user(self, name: str) -> User:
        return self.users.get(name, User())

    def require_every_hsm(self, read: Callable[..., Json] | None = None) -> None:
        """Fails unless the client reaches every active HSM. A list silently omits an HSM that doesn't respond.

        To check the connections of a user's session, pass that user's read method.
        """
        reached = (read or self.read)("cluster", "hsm-info").count("serial-number")
        if reached < self.description.active_hsms:
            self.describe()  # An HSM may have been deleted.
        if reached < self.description.active_hsms:
            self._client.close_sessions()  # A new session connects to the missing HSM again.
            raise Failure(f"The client can reach only {reached} of the {self.description.active_hsms} HSMs in the "
                          f"{self.side} cluster.")

    def quorum_values(self) -> dict[str, int]:
        """Returns the number of admins who must approve the operations of each service."""
        if self.is_assumed:
            return dict.fromkeys(QUORUM_SERVICES, 1)
        try:
            response = self.read("quorum", "token-sign", "list-quorum-values")
            values = {service: response[service].scalar() for service in QUORUM_SERVICES}
        except Failure as failure:
            raise Failure(f"Can't read the quorum values of the {self.side} cluster. {failure}") from None
        return {service: value if isinstance(value, int) else 1 for service, value in values.items()}

    def quorum_value(self, service: str) -> int:
        return self.quorum_values()[service]

    def trust_anchors(self) -> set[str]:
        """Returns the PEM text of each trust anchor for mutual TLS, without white space."""
        if self.is_assumed or not self.supports_mtls:
            return set()
        anchors = self.read("cluster", "mtls", "list-trust-anchors")["trust-anchors"].array_or_empty()
        return {"".join(anchor["certificate"].text().split()) for anchor in anchors}
