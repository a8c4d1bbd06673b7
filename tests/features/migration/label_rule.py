#!/usr/bin/env python3
"""Compares the preflight's rule for labels with a brute-force search, on many small estates. No cluster is needed.

alice migrates. bob is another team on the source, and maybe on the destination. carol is only on the destination. A
search has a user, a label, and a class or none. The preflight must stop exactly if one of these is true:

- The final check would fail.
- Another team's search finds one key on the destination, which isn't ours, and finds several after the migration. A
  search without a class is exempt if that key has a namesake on the source, because nobody can be using that search.

localhsm-runbook(7) lists the cases that the rule misses. The functions of KNOWN_GAPS recognize them.
"""

import os
import pathlib
import random
import sys
import unittest
from types import SimpleNamespace
from typing import NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "scripts" / "migrate"))

from runbook import accounts, destination_checks, keys, labels  # noqa: E402

PUBLIC, PRIVATE, SECRET = CLASSES = "public-key", "private-key", "secret-key"
ON_SOURCE = "source", "both", "moves"
SEED = int(os.environ.get("LOCALHSM_TEST_SEED", "1"))
ESTATES = 4000


class Item(NamedTuple):
    """A key. Its place is 'source', 'destination', 'both', or 'moves' if the migration copies it."""

    owner: str
    key_class: str
    label: str
    sharee: str
    place: str

    def is_visible_to(self, user):
        return self.key_class == PUBLIC or user in (self.owner, self.sharee)


class Estate(NamedTuple):
    items: tuple
    is_clone: bool
    has_alice: bool  # True if alice already exists on the destination.

    def at(self, *places):
        return [item for item in self.items if item.place in places]

    def source(self):
        return self.at(*ON_SOURCE)

    def today(self):
        return self.at("both", "destination")

    def afterward(self):
        return self.at("both", "destination", "moves")


def generate_keys(chance, names, owner, partner, counts, places):
    for _ in range(chance.choice(counts)):
        label, place = chance.choice(names), chance.choice(places)
        sharee = partner if chance.random() < 0.15 else ""
        for key_class in chance.choice(([PUBLIC], [PUBLIC], [PRIVATE], [SECRET], [PUBLIC, PRIVATE])):
            yield Item(owner, key_class, label, "" if key_class == PUBLIC else sharee, place)


def generate_estates():
    chance, found = random.Random(SEED), {}
    while len(found) < ESTATES:
        names, is_clone = "abc"[:chance.choice((1, 1, 1, 2, 3))], chance.random() < 0.3
        teams = [("alice", "bob", (1, 1, 2), ("moves", "moves", "moves", "both", "source")),
                 ("alice", "", (0, 0, 0, 0, 1), ("destination",)),
                 ("bob", "alice", (0, 1, 1, 2, 3), ("source", "both", "both", "destination")),
                 ("carol", "", (0,) if is_clone else (0, 0, 1), ("destination",))]
        items = tuple(sorted(item for team in teams for item in generate_keys(chance, names, *team)))
        estate = Estate(items, is_clone, chance.random() < 0.5)
        if any("alice" in (item.owner, item.sharee) for item in estate.today()):
            estate = estate._replace(has_alice=True)
        if any(item.owner == "alice" for item in estate.at("moves", "both")):
            found[estate] = None
    return list(found)


def search(items, user, label, key_class):
    return [item for item in items if item.is_visible_to(user) and item.label == label
            and key_class in ("", item.key_class)]


def broken_searches(estate):
    """Returns the key that each broken search of another team finds today, and the keys that it finds afterward."""
    broken = []
    for user in {item.owner for item in estate.today()} - {"alice"}:
        for label in {item.label for item in estate.items}:
            for key_class in *CLASSES, "":
                before, today, afterward = (search(items, user, label, key_class)
                                            for items in (estate.source(), estate.today(), estate.afterward()))
                if len(today) != 1 or len(afterward) < 2 or today[0].owner == "alice":
                    continue
                is_unusable = len(before) > 1 and any(item[:2] == today[0][:2] for item in before)
                if key_class or not is_unusable:
                    broken.append((today[0], afterward))
    return broken


def finds_only_keys_that_we_share(estate, key, afterward):
    return all(item.key_class != PUBLIC for item in afterward if item.owner == "alice")


def has_label_that_two_teams_share(estate, key, afterward):
    """The admin's list doesn't name owners, so the key looks like the namesake that the source already has."""
    return key.key_class != PUBLIC and any(item.owner == "bob" and item.key_class != PUBLIC and item.label == key.label
                                           for item in estate.source())


KNOWN_GAPS = finds_only_keys_that_we_share, has_label_that_two_teams_share


def has_several_secrets_with_our_label(estate):
    """One user's search is already ambiguous, but the admin's list doesn't show that the keys have one owner."""
    ours = {item.label for item in estate.at("moves") if item.key_class == PUBLIC or item.sharee}
    return any(sum(item.key_class != PUBLIC for item in search(estate.today(), user, label, "")) > 1
               for user in ("bob", "carol") for label in ours)


class Admin(accounts.Account):
    """Lists the labels of a fixed set of keys."""

    def __init__(self, listed, has_filter):
        self.listed, self.has_filter = listed, has_filter

    def list_labels(self, *options):
        if options and not self.has_filter:
            raise accounts.Failure("An admin can't filter by class.")
        return {reference: key.label for reference, key in self.listed.items()
                if not options or options[1].endswith(key.key_class)}


class Migration:
    """Presents an estate to the runbook's own checks."""

    def __init__(self, estate):
        self.estate, self.copies, planned = estate, {}, {}
        for number, item in enumerate(estate.items):
            if item.place == "destination":
                continue
            key, copy = self.key(number, "s"), self.key(number, "d").reference
            is_migrated = item.owner == "alice" and item.place != "source"
            if is_migrated or estate.is_clone:
                self.copies[key.reference] = copy
            planned[key.reference] = SimpleNamespace(
                key=key if item.is_visible_to("alice") else keys.key_with_label_only(key.reference, key.label),
                new_label="", is_migrated=is_migrated, label_taken_by=(),
                known_copy=copy if is_migrated and item.place == "both" else "")
        self.plan = SimpleNamespace(keys=planned, owners=["alice"], excluded_users={"bob"})

    def key(self, number, side):
        item = self.estate.items[number]
        return keys.Key(f"{'' if self.estate.is_clone else side}{number}", item.label, item.owner,
                        "aes" if item.key_class == SECRET else "ec", item.key_class, {"check-value": str(number)},
                        {"shared-users": (item.sharee,) if item.sharee else ()}, {})

    def listed(self, side, places, *users):
        found = [self.key(number, side) for number, item in enumerate(self.estate.items)
                 if item.place in places and (not users or any(map(item.is_visible_to, users)))]
        return {key.reference: key for key in found}

    def preflight_stops(self, has_filter=True, users=("alice",)):
        """The credentials file has the passwords of 'users'."""
        has_alice, findings, places = self.estate.has_alice, [], ("both", "destination")
        alice = SimpleNamespace(password="known", can_log_in=has_alice)
        admin = Admin(self.listed("d", places), has_filter)
        seen, present = self.listed("s", ON_SOURCE, *users), [user for user in users if has_alice or user != "alice"]
        source = SimpleNamespace(
            visible_keys=lambda: seen, account=lambda name: alice,
            listed_keys=lambda: {reference: key for reference, key in seen.items() if key.owner in users})
        destination = SimpleNamespace(visible_keys=lambda: self.listed("d", places, *present) if present else {},
                                      admin=lambda: admin, account=lambda name: alice,
                                      accounts=lambda role: [SimpleNamespace(can_log_in=bool(present))])
        check = SimpleNamespace(source=source, destination=destination, plan=self.plan,
                                users=SimpleNamespace(is_missing=lambda name: not has_alice))
        found = destination_checks.DestinationCheck._keys_that_searches_find(check)
        labels.check_planned_labels(self.plan, source, found, {},
                                    SimpleNamespace(finding=lambda *words: findings.append(words)))
        return bool(findings)

    def final_check_fails(self, users=("alice",)):
        failures = []
        labels.check_labels(self.plan, self.listed("s", ON_SOURCE, *users),
                            self.listed("d", ("both", "destination", "moves"), *users),
                            self.copies, SimpleNamespace(fail=lambda *words: failures.append(words)))
        return bool(failures)


class LabelRuleTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.harmful, cls.harmless = [], []
        for estate in generate_estates():
            broken = broken_searches(estate)
            if Migration(estate).final_check_fails() or any(not any(is_gap(estate, *each) for is_gap in KNOWN_GAPS)
                                                            for each in broken):
                cls.harmful.append(estate)
            elif not broken:
                cls.harmless.append(estate)

    def assertNone(self, estates):
        self.assertEqual(sorted(estates, key=lambda estate: len(estate.items))[:3], [], f"The seed is {SEED}.")

    def test_preflight_stops_every_harmful_migration(self):
        self.assertGreater(len(self.harmful), ESTATES / 10)
        self.assertNone(estate for estate in self.harmful if not Migration(estate).preflight_stops())

    def test_preflight_stops_them_too_if_an_admin_cannot_filter_by_class(self):
        self.assertNone(estate for estate in self.harmful if not Migration(estate).preflight_stops(has_filter=False))

    def test_preflight_allows_every_harmless_migration(self):
        self.assertGreater(len(self.harmless), ESTATES / 10)
        self.assertNone(estate for estate in self.harmless
                        if Migration(estate).preflight_stops() and not has_several_secrets_with_our_label(estate))

    def test_rule_is_the_same_if_the_credentials_file_has_the_excluded_teams_password(self):
        users = "alice", "bob"
        self.assertNone(estate for estate in self.harmful if not Migration(estate).preflight_stops(users=users))
        self.assertNone(estate for estate in self.harmless if Migration(estate).preflight_stops(users=users)
                        and not has_several_secrets_with_our_label(estate)
                        and not Migration(estate).final_check_fails(users))


if __name__ == "__main__":
    unittest.main(verbosity=2)
