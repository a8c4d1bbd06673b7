"""Reads the configuration file of cloudhsm-cli."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from .errors import Failure
from .values import Json


@dataclass(frozen=True)
class ConfiguredCluster:
    addresses: tuple[str, ...]
    ca_file: str
    tls_certificate: str  # The client certificate and key for mutual TLS.
    tls_key: str
    skips_availability_check: bool


def read_client_config(path: Path) -> dict[str, ConfiguredCluster]:
    """Returns the clusters by ID, or none if the file is unreadable. After "configure-cli -a", the ID is empty."""
    try:
        clusters = [entry["cluster"] for entry in Json.load(path)["clusters"].array_or_empty()]
        return {cluster["cluster_id"].text_or(""): ConfiguredCluster(
            addresses=tuple(server["hostname"].text_or("") for server in cluster["servers"].array_or_empty()),
            ca_file=cluster["hsm_ca_file"].text_or(""),
            tls_certificate=cluster["client_cert_hsm_tls_path"].text_or(""),
            tls_key=cluster["client_key_hsm_tls_path"].text_or(""),
            skips_availability_check=cluster["options"]["disable_key_availability_check"].is_set)
            for cluster in clusters}
    except Failure:
        return {}
