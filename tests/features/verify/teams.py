"""Extends the scenarios of worlds.py to clusters that several teams share.

One or two teams migrate in turn. Each team's operator does only what the tools print (follower.py), and never has a
password of the other team. A slip is an ordinary mistake or change that happens while the operator works.
"""

import collections
import contextlib
import os
import random

import cryptoki as ck
import follower
import lab
import oracle
import people
import worlds
from lab import PASSWORD

# The crypto users whom each team can have. The third team uses only the destination.
TEAMS = {"ours": ("alice", "carol", "newcomer"), "theirs": ("bob", "zoe", "visitor"), "third": ("dave",)}
CRYPTO_USERS = [name for names in TEAMS.values() for name in names]
SOURCES = "hsm1.medium", "hsm1.medium with a store", "hsm2m.medium", "hsm2m.medium with a store"
ROUTES = "in-place", "cluster", "kms", "clone", "cluster", "new-cluster", "in-place", "cluster", "new-clone"
KINDS = {"aes": worlds.AES, "mac": f"{worlds.HMAC} verify=true", "ec": worlds.EC}


def found_by_label(view):
    """Returns the keys that each user finds with each label."""
    found = collections.defaultdict(list)
    for name, uses in view.keys.items():
        for use in uses or []:
            found[name, use.label].append(use)
    return found


def identities(uses):
    return collections.Counter((use.kind, use.material) for use in uses)


class World(worlds.World):
    def __init__(self, estate, story):
        super().__init__(estate, story)
        self.roles.update(dict.fromkeys(CRYPTO_USERS, "crypto-user"))
        self.destination = self.source if self.route == "in-place" else None
        self.slips = collections.defaultdict(list)    # By the number of the preflight that they precede.
        self.slipped_labels = set()    # The labels of the keys that a slip deleted or changed.

    @staticmethod
    def prepare(laboratory, source_type):
        estate = lab.Estate(laboratory, source_type.replace(" ", "-"))
        worlds.create_source(estate, {"hsm-type": source_type.split()[0], "users": [
            {"username": "alice", "role": "crypto-user", "password": PASSWORD}]}, has_store="store" in source_type)
        os.mkdir(estate.path(follower.NO_KEYS))
        estate.freeze()
        return estate

    @staticmethod
    def can_play(names):
        return "create_destination" in names

    def cluster(self, side):
        return self.source if side == "source" else self.destination

    def users(self, side):
        return {user["username"]: user for user in self.list_users(self.cluster(side))} if self.cluster(side) else {}

    def quorum(self, side):
        return int(self.estate.ask("quorum", "token-sign", "list-quorum-values", "--cluster-id",
                                   self.cluster(side))["user"])

    @contextlib.contextmanager
    def session(self, side, user):
        listed = self.users(side).get(user)
        if not listed:
            yield None
            return
        with people.Session(self.estate, self.cluster(side)) as session:
            yield session if session.login(user, self.roles[user], with_mfa=bool(listed["mfa"])) else None

    def as_user(self, side, user, line):
        with self.session(side, user) as session:
            return session and session.attempt(line)

    def create_user(self, side, name, role):
        return self.as_admin(side, "user", f"user create --username {name} --role {role} --password {PASSWORD}")

    def replicate_user(self, name):
        with self.session("source", "admin") as session:
            has_mfa = bool(self.users("destination")["admin"]["mfa"])
            return (session and session.login("admin", "admin", with_mfa=has_mfa, cluster=self.destination)
                    and session.attempt(f"user replicate --username {name} --role crypto-user --source-cluster-id "
                                        f"{self.source} --destination-cluster-id {self.destination}"))

    def own_keys(self, user):
        """Returns the labels of a user's keys on the source, by reference."""
        listed = self.as_user("source", user, "key list --verbose --max-items 99") or {"matched_keys": []}
        return {key["key-reference"]: key["attributes"]["label"] for key in listed["matched_keys"]
                if key["key-info"]["key-owners"][0]["username"] == user}

    # The following methods are the steps that build the clusters.

    def join(self, side, name):
        self.create_user(side, name, self.roles[name])

    def add_key(self, side, owner, kind, label, sharee="", is_extractable=True):
        labels = f"--private-label {label} --public-label {label}-public" if kind == "ec" else f"--label {label}"
        self.as_user(side, owner, f"key {KINDS[kind]} extractable={str(is_extractable).lower()} {labels}"
                     + f" --share-crypto-users {sharee}" * bool(sharee))

    def give_mfa(self, side, user):
        with self.session(side, user) as session:
            return session and session.enable_mfa(user, self.roles[user])

    def create_destination(self):
        if self.route == "clone":
            options = "--source-backup-id", self.estate.newest_backup()
        elif self.route == "cluster":
            options = "--mode", "NON_FIPS"
        else:
            return
        self.destination = self.estate.up("destination", "--hsm-type", "hsm2m.medium", *options)["cluster-id"]

    def slip(self, moment, *step):
        """Schedules a step for the next operator's turn. The moment -1 is before the first inventory."""
        self.slips[moment].append(step)

    # The following methods are slips. Operator has the ones that affect the operator's own files.

    def drop_key(self, owner):
        """Deletes the user's last key or key pair, unless the user has no other."""
        keys = {reference: label.removesuffix("-public") for reference, label in self.own_keys(owner).items()}
        if len(set(keys.values())) > 1:
            self.edit_keys(owner, "delete", max(keys.values()))

    def change_key(self, owner):
        labels = [label.removesuffix("-public") for label in self.own_keys(owner).values()]
        if labels:
            self.edit_keys(owner, "set-attribute --name derive --value true", max(labels))

    def edit_keys(self, owner, command, stem):
        for reference, label in self.own_keys(owner).items():
            if label.removesuffix("-public") == stem:
                self.slipped_labels.add(label)
                self.as_user("source", owner, f"key {command} --filter key-reference={reference}")

    def dismiss(self, name):
        self.slipped_labels.update(self.own_keys(name).values())
        self.as_admin("source", "user", f"user delete --username {name} --role {self.roles[name]}")

    def reset_password(self, name, more=""):
        return self.as_admin("source", "user", f"user change-password --username {name} --role {self.roles[name]} "
                             f"--password {PASSWORD} {more}")

    def lose_mfa(self, name):
        if self.users("source")[name]["mfa"]:
            self.reset_password(name, "--deregister-mfa true")

    def lock_out(self, name):
        self.estate.session(*[f"login --username {name} --role {self.roles[name]} --password Wr0ng-pass"] * 12,
                            words=["--cluster-id", self.source])

    # The following methods run a team's migration, and judge it with the oracle.

    def views(self, truth):
        passwords = dict.fromkeys(CRYPTO_USERS, PASSWORD)
        return {side: truth.view(self.cluster(side), passwords, unlock=True)
                for side in ("source", "destination") if self.cluster(side)}

    def migrate_team(self, team, *traits):
        with oracle.Oracle(self.estate) as truth:
            before = self.views(truth)
        needs_mfa = {name for name, user in self.users("source").items()
                     if user["mfa"] and name in ("admin", *TEAMS[team])}
        operator = follower.Operator(self, TEAMS[team], traits)
        is_finished = operator.work()
        with oracle.Oracle(self.estate) as truth:
            after = self.views(truth)
            harm = self.harm_to_neighbors(TEAMS[team], before, after)
            if is_finished:
                harm += self.lost_keys(truth, operator, after) + self.lost_protection(needs_mfa)
        self.verdicts.append(worlds.Verdict(
            "run", int(not is_finished), is_finished and operator.verify(), harm, is_finished,
            "\n".join(operator.transcript), is_dead_end=not is_finished, harmful_advice=operator.harmful_advice))
        if is_finished:
            os.rename(self.estate.path("book"), self.estate.path(f"book-{team}"))

    def harm_to_neighbors(self, team, before, after):
        """Another team's labels must find the same keys, or at worst the same keys as on the source."""
        harm, on_source = [], found_by_label(before["source"])
        for side in before:
            now = found_by_label(after[side])
            for (name, label), uses in found_by_label(before[side]).items():
                if (name in team or name not in after[side].roles or label in self.slipped_labels
                        or any(use.owner in team for use in uses)):
                    continue
                if identities(now[name, label]) not in (identities(uses), identities(on_source[name, label])):
                    harm.append(f"{name} finds other keys as {label} on the {side}")
        return harm

    def lost_keys(self, truth, operator, after):
        def is_wanted(use):
            return (use.owner in operator.team and (use.can_leave or "clone" in self.route or self.route == "in-place")
                    and not ("late" in use.label and "--allow-new-keys" in operator.flags))

        if self.route == "kms":
            return oracle.harm_in_kms(truth, after["source"], lambda use: is_wanted(use) and use.kind != ck.PUBLIC_KEY)
        copies = found_by_label(after["destination"])
        return [f"{name} cannot use {label}" for (name, label), uses in found_by_label(after["source"]).items()
                if name in operator.team for use in uses
                if is_wanted(use) and oracle.behavior(use) not in map(oracle.behavior, copies[name, label])]

    def lost_protection(self, needs_mfa):
        if self.route == "kms":
            return []
        users = self.users("destination")
        return ([f"{name} has lost MFA" for name in sorted(needs_mfa) if not users[name]["mfa"]]
                + ["one admin can create users"] * (self.quorum("destination") < self.quorum("source")))


def choose_keys(chance, owners, main_kind):
    """Both teams can name a key "main". The users carol and zoe often own no keys."""
    steps = []
    for owner in owners:
        for number in range(chance.choice((1, 1, 2) if owner in ("alice", "bob") else (0, 0, 1))):
            is_main = number == 0 and owner in ("alice", "bob") and chance.random() < 0.5
            kind = main_kind if is_main else chance.choice(sorted(KINDS))
            sharee = chance.choice([""] * 3 + [name for name in ("alice", "bob") if name in owners and name != owner])
            steps.append(("add_key", "source", owner, kind, "main" if is_main else f"{owner}{number}", sharee,
                          chance.random() > 0.12))
    return steps


def choose_slips(chance, route, users, mfa_user, has_officer):
    owner = chance.choice([name for name in ("alice", "bob") if name in users])
    newcomer = chance.choice(["newcomer", "visitor"])
    early = [[("mistype", chance.choice(["admin", "alice", "alice"]))]] * 3 + [[("forget_keys",)]] * 3 * bool(mfa_user)
    late = [[("add_key", "source", owner, chance.choice(sorted(KINDS)), "late")], [("drop_key", owner)],
            [("join", "source", newcomer)], [("dismiss", chance.choice(["carol", "zoe"]))],
            [("join", "source", newcomer), ("add_key", "source", newcomer, "aes", "later")]]
    late += [[("lose_mfa", mfa_user)]] * 4 * bool(mfa_user)
    # A clone keeps the old attributes, and only its owner can change a key to match.
    late += [[("change_key", owner)]] * (route != "clone")
    late += [[("add_key", "destination", "dave", "aes", "newer")]] * (route == "cluster")
    late += [[("lock_out", "officer")], [("drop_key", owner)]] * 2 * (route == "in-place" and has_officer)
    steps = []
    for slip in chance.sample(early + late, chance.choice((0, 1, 1, 2, 2))):
        moment = chance.choice((-1, 0, 0, 1) if slip in early else (0, 0, 1))
        steps += [("slip", moment, *step) for step in slip]
    return list(dict.fromkeys(steps))


def tell(seed):
    """Generates the scenario for a seed: build the clusters, and let one or two teams migrate."""
    chance, route = random.Random(seed), ROUTES[seed % len(ROUTES)]
    is_old = route in ("in-place", "new-clone") or chance.random() < 0.5
    source = SOURCES[2 * (not is_old) + (chance.random() < 0.4)]
    users = ["alice", *(name for name, odds in (("bob", 0.8), ("carol", 0.4), ("zoe", 0.3)) if chance.random() < odds)]
    has_quorum = chance.random() < 0.25
    has_officer = has_quorum or chance.random() < 0.3
    mfa_user = chance.choice(["", "", "", "alice", "" if has_quorum else "admin"])
    in_turn = "bob" in users and route != "in-place" and chance.random() < 0.45
    main_kind = chance.choice(["ec", "ec", "aes"])

    steps = [("join", "source", name) for name in users[1:] + ["officer"] * has_officer]
    steps += choose_keys(chance, users, main_kind)
    steps += [("raise_quorum", "source")] * has_quorum + [("give_mfa", "source", mfa_user)] * bool(mfa_user)
    steps.append(("create_destination",))
    if route == "clone":
        steps += [("add_key", "source", name, chance.choice(sorted(KINDS)), f"{name}-newer")
                  for name in users if chance.random() < 0.4]
    elif route == "cluster" and chance.random() < 0.6:
        steps += [("join", "destination", "dave"),
                  ("add_key", "destination", "dave", main_kind, chance.choice(["main", "main", "dave0"]))]
    for team in ["theirs"] * in_turn + ["ours"]:
        # Creating a user on a destination that has a quorum needs the second admin.
        odds = {"hasty": 0.4, "careless": 0.3, "alone": 0 if in_turn or route == "clone" else 0.5}
        steps += choose_slips(chance, route, users, mfa_user, has_officer) * (team == "ours")
        steps.append(("migrate_team", team, *(trait for trait in odds if chance.random() < odds[trait])))
    return worlds.Story(route, source, tuple(steps))
