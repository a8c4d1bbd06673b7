"""Checks that every HSM of a cluster has a key, and compares keys that keep their references."""

from __future__ import annotations

from typing import Callable

from .accounts import Account
from .errors import Failure
from .keys import UNRELIABLE_FLAG, Key, differences, setting_differences
from .text import listing
from .waiting import Waiter


def refresh_from_every_hsm(account: Account) -> None:
    account.refresh_keys()
    account.require_every_hsm()


def await_synchronization(account: Account, waiter: Waiter, ignore: Callable[[Key], bool] = lambda _: False) -> None:
    """Refreshes the user's keys, and waits while AWS copies new keys to the HSMs that don't have them.

    This function fails only if an HSM is unreachable. A key that remains on only some HSMs fails later, on its own.
    """
    def check() -> None:
        refresh_from_every_hsm(account)
        for key in account.keys.values():
            if not key.is_on_every_hsm and not ignore(key):
                raise Failure(f"Key {key} is not on every HSM in the {account.cluster.side} cluster.")

    try:
        waiter.for_hsms("Waiting for AWS to synchronize the keys", check)
    except Failure:
        refresh_from_every_hsm(account)


def key_on_every_hsm(account: Account, reference: str) -> Key:
    """Looks up a key in the user's most recent list."""
    key, side = account.keys.get(reference), account.cluster.side
    if not key:
        raise Failure(f"The {side} cluster doesn't have key {reference}.")
    if not key.is_on_every_hsm:
        raise Failure(f"Key {reference} is not on every HSM in the {side} cluster. When all HSMs are reachable, run "
                      "the same command again.")
    return key


def copy_differences(original: Key, copy: Key) -> list[str]:
    """Names everything that a key list shows to differ between a key and its copy."""
    found = setting_differences(original, copy)
    found += [] if original.has_same_type(copy) else ["type"]
    found += [] if original.label == copy.label else ["label"]
    return found + (["key material"] if original.has_other_material(copy) else [])


def replica_differences(original: Key, replica: Key) -> str:
    """Names everything that differs between two keys that should be identical. Returns "" if nothing does."""
    origin = [name for name in differences(original.origin, replica.origin) if name != UNRELIABLE_FLAG]
    return listing(copy_differences(original, replica) + origin)
