#!/usr/bin/env python3
"""Tests with random commands that a single admin can never bypass a quorum that every HSM enforces.

The admin tries many commands with forged, copied, and already used approvals. Meanwhile, HSMs are added, deleted,
broken, and restored. Set LOCALHSM_TEST_SEED to get different commands, and LOCALHSM_TEST_STEPS to run more of them.
"""

import contextlib
import os
import random
import sqlite3

import lab
import signing
from lab import ADMIN, PASSWORD, CommandFailed, LabTest
from signing import ADMIN_ROLE, NEEDS_MFA, USER_ROLE, Member, approve, entry, read_json

STEPS = int(os.environ.get("LOCALHSM_TEST_STEPS", "600"))
OTHER_PASSWORD = "0therPassw0rd!"
OFFICERS = ("second", "third")
SERVICES = ("user", "cluster", "quorum")
MOST_HSMS = 4
ACTIVE = 1  # The database's value for an HSM in the ACTIVE state.


def create(name, role):
    return "user", "create", "--username", name, "--role", role, "--password", PASSWORD


def make_estate(estate):
    """Creates a cluster with three registered admins and a quorum of two, and a clone from before the quorum.

    In the clone, the user 'admin' needs no approvals, and has created one admin and changed another's password.
    """
    signing.small_cluster(estate, 2)
    # Allow keys to be used even when only one HSM is available.
    estate.run("configure-cli", "--disable-key-availability-check", check=True)
    signing.members(estate, "admin", *OFFICERS)
    estate.make_users("alice", "bob")
    estate.ask("key", "generate-symmetric", "aes", "--key-length-bytes", "16", "--label", "data", as_user=lab.ALICE)
    backup = estate.newest_backup()
    for service in SERVICES:
        estate.ask("quorum", "token-sign", "set-quorum-value", "--service", service, "--value", "2", as_user=ADMIN)
    estate.up("clone", "--source-backup-id", backup, "--hsms", "1")
    clone = ("--cluster-id", estate.clusters["clone"])
    estate.ask(*create("eve", ADMIN_ROLE), *clone, as_user=ADMIN)
    estate.ask("user", "change-password", "--username", "second", "--role", ADMIN_ROLE, "--password", OTHER_PASSWORD,
               *clone, as_user=ADMIN)
    estate.shell("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9000 -subj /CN=lone "
                 "-keyout ca.key -out ca.crt")


ALONE = signing.recipe("alone", make_estate)


class LoneMember(Member):
    """A session of the user 'admin' that is logged in to both clusters."""

    def __init__(self, estate):
        self.clusters = [estate.clusters[name] for name in ("source", "clone")]
        super().__init__(estate, "admin", words=("--cluster-id", self.clusters[0]))

    def enter(self):
        source, _ = (
            self.answer("login", "--cluster-id", cluster, "--username", "admin", "--role", ADMIN_ROLE, "--password",
                        PASSWORD) for cluster in self.clusters)
        if source["data"] == NEEDS_MFA:
            self.login_mfa(self.pair)
        return self


class Walk:
    def __init__(self, estate, chance):
        self.estate, self.chance, self.log = estate, chance, []
        self.cluster = estate.clusters["source"]
        self.ring = signing.ring_of(estate.lab)
        self.sessions = [None, None]
        self.used = []  # Token files that the other admins have signed, and that are no longer valid.
        self.number = 0
        self.succeeded = self.refused = 0
        self.held = self.look()

    # These methods check the state that the quorum protects.

    def look(self):
        """Returns each HSM's quorum-protected state: its quorum values, trust anchors, and users.

        Only the role is included for the user 'admin', who may change their own credentials without approval.
        """
        with contextlib.closing(sqlite3.connect(self.estate.database())) as database:
            def rows(sql, *values):
                return database.execute(sql, values).fetchall()

            held = {}
            for partition, state in rows("SELECT partition, state FROM hsm WHERE cluster_id = ? AND partition",
                                         self.cluster):
                users = rows("SELECT name, role, cost, salt, hash, public_key, mfa, quorum FROM user"
                             " WHERE partition = ?", partition)
                held[partition] = {
                    "state": state,
                    "values": rows("SELECT quorum_user, quorum_quorum, quorum_cluster, mtls_level FROM partition"
                                   " WHERE id = ?", partition)[0],
                    "anchors": rows("SELECT certificate FROM anchor WHERE partition = ?", partition),
                    "users": {user[0]: user[1:2] if user[0] == "admin" else user[1:] for user in users}}
            return held

    def check(self, may_change=()):
        """Asserts that no HSM changed except as 'may_change' allows, and that new HSMs have only known users."""
        now, known = self.look(), {}
        for hsm in self.held.values():
            for name, user in hsm["users"].items():
                known.setdefault(name, []).append(user)
        for partition, hsm in now.items():
            users = {name: user for name, user in hsm["users"].items() if name not in may_change}
            if min(hsm["values"][:3]) < 2:
                raise AssertionError(f"an HSM without the quorum: {hsm['values']}")
            if partition not in self.held:
                strange = {name for name, user in users.items() if user not in known.get(name, [])}
                if strange or hsm["anchors"]:
                    raise AssertionError(f"a new HSM has what none had: {strange} {hsm['anchors']}")
                continue
            before = self.held[partition]
            if not hsm["users"] and hsm["state"] != ACTIVE:
                continue  # A tamper fault erased this HSM.
            for what, old, new in (
                    ("users", {name: user for name, user in before["users"].items() if name not in may_change}, users),
                    ("values", before["values"], hsm["values"]), ("anchors", before["anchors"], hsm["anchors"])):
                if old != new and what not in may_change:
                    raise AssertionError(f"{what} were changed by one admin alone: {old} {new}")
        self.held = now

    # These methods run commands as the single admin.

    def lone(self):
        place = self.chance.randrange(len(self.sessions))
        if self.sessions[place] is None:
            self.sessions[place] = LoneMember(self.estate).enter()
        member = self.sessions[place]
        # Log in again if all the HSMs that accepted the login are gone.
        if member.answer("cluster", "mtls", "get-enforcement")["error_code"] != 0:
            member.enter()
        return member

    def ask(self, member, *words):
        answer = member.answer(*words, "--cluster-id", self.cluster)
        self.log.append(f"{' '.join(words)}\n    {str(answer['data'])[:200]}")
        return answer

    def token(self, member, service):
        """Generates a token, and returns the path of its file, or None if the command fails."""
        path = self.estate.path(f"{self.number}.token")
        self.number += 1
        self.ask(member, "quorum", "token-sign", "delete", "--scope", self.chance.choice(("user", "all")))
        answer = self.ask(member, "quorum", "token-sign", "generate", "--service", service, "--token", path)
        return path if answer["error_code"] == 0 else None

    def forge(self, member, service):
        """Returns options with a random invalid approval that one admin could obtain without help."""
        kind = self.chance.choice(("none", "own", "twice", "in another's name", "used", "copied"))
        if kind == "none" or (kind in ("used", "copied") and not self.used):
            return []
        if kind == "used":
            return ["--approval", self.chance.choice(self.used)]
        path = self.token(member, self.chance.choice((service, service, service, "user", "quorum", "cluster")))
        if not path:
            return []
        own = entry(path, "admin", ADMIN_ROLE, self.ring.of("admin"))
        more = {"own": [], "twice": [own], "in another's name": [{**own, "username": self.chance.choice(OFFICERS)}],
                "copied": read_json(self.chance.choice(self.used))["signatures"] if self.used else []}
        approve(path, own, *more[kind])
        return ["--approval", path]

    def guarded(self):
        """Returns a random quorum service and a command that requires approval for that service."""
        name = self.chance.choice((*OFFICERS, "alice", "bob", "eve", "guest", "admin"))
        role = self.chance.choice((ADMIN_ROLE, USER_ROLE)) if name in ("eve", "guest") else (
            USER_ROLE if name in ("alice", "bob") else ADMIN_ROLE)
        who = ("--username", name, "--role", role)
        value = ("quorum", "token-sign", "set-quorum-value", "--service", self.chance.choice(SERVICES), "--value",
                 self.chance.choice("1128"))
        return self.chance.choice((
            ("user", create(name, role)), ("user", ("user", "delete", *who)), ("quorum", value), ("quorum", value),
            ("user", ("user", "change-password", *who, "--password", PASSWORD,
                      *self.chance.choice(((), ("--deregister-quorum",), ("--deregister-mfa",))))),
            ("user", ("user", "change-mfa", "token-sign", *who, "--deregister", "--change-password", PASSWORD,
                      *self.chance.choice(((), ("--change-quorum",))))),
            ("cluster", ("cluster", "mtls", "register-trust-anchor", "--path", "ca.crt")),
            ("cluster", ("cluster", "mtls", "deregister-trust-anchor", "--certificate-reference", "0x01")),
            ("cluster", ("cluster", "mtls", "set-enforcement", "--level", self.chance.choice(("none", "cluster"))))))

    def try_guarded(self):
        member = self.lone()
        service, words = self.guarded()
        answer = self.ask(member, *words, *self.forge(member, service))
        self.succeeded += answer["error_code"] == 0
        self.refused += answer["error_code"]

    def try_unguarded(self):
        member = self.lone()
        clone = self.estate.clusters["clone"]
        kind = self.chance.choice(("replicate", "activate", "register", "enter", "list", "factor"))
        if kind == "replicate":
            name = self.chance.choice(("eve", *OFFICERS, "admin"))
            answer = member.answer("user", "replicate", "--username", name, "--role", ADMIN_ROLE,
                                   "--source-cluster-id", clone, "--destination-cluster-id", self.cluster)
            self.log.append(f"user replicate {name}\n    {answer['data']}")
        elif kind == "activate":
            self.ask(member, "cluster", "activate", "--password", OTHER_PASSWORD)
        elif kind == "register":
            self.register(member)
        elif kind == "enter":
            self.ask(member, "logout")
            member.enter()
        elif kind == "factor":
            self.change_factor(member)
        else:
            self.ask(member, *self.chance.choice((
                ("user", "list"), ("quorum", "token-sign", "list"), ("quorum", "token-sign", "list-quorum-values"),
                ("cluster", "hsm-info"), ("cluster", "mtls", "list-trust-anchors"), ("key", "list"),
                ("key", "set-attribute", "--filter", "attr.label=data", "--name", "trusted", "--value", "true"))))

    def register(self, member):
        """Tries to register a public key for 'admin': either that user's own key or another admin's."""
        path = self.estate.path("registration")
        key = self.ring.of(self.chance.choice(("admin", *OFFICERS)))
        answer = self.ask(member, "quorum", "token-sign", "generate", "--service", "registration", "--token", path)
        if answer["error_code"] == 0:
            signing.sign_tokens(path, self.ring.of("admin"))
            self.ask(member, "user", "change-quorum", "token-sign", "register", "--public-key", key.public,
                     "--signed-token", path)

    def change_factor(self, member):
        """Tries to enable MFA for a random user, with the signing key of 'admin'."""
        name = self.chance.choice((*OFFICERS, "alice", "admin", "admin"))
        answer = member.change_mfa(member.pair, "--cluster-id", self.cluster, "--change-quorum", user=name,
                                   role=USER_ROLE if name == "alice" else ADMIN_ROLE)
        self.log.append(f"user change-mfa {name}\n    {answer['data']}")

    # This method involves the other admins.

    def approved(self):
        """Runs one command that all three admins approve. Returns what that command is allowed to change."""
        member, name = self.lone(), f"guest{self.chance.randrange(4)}"
        service, changed, words = self.chance.choice((
            ("user", name, create(name, USER_ROLE)),
            ("user", name, ("user", "delete", "--username", name, "--role", USER_ROLE)),
            ("quorum", "values", ("quorum", "token-sign", "set-quorum-value", "--service",
                                  self.chance.choice(SERVICES), "--value", self.chance.choice("23")))))
        path = self.token(member, service)
        if not path:
            return ()
        approve(path, *(entry(path, who, ADMIN_ROLE, self.ring.of(who)) for who in ("admin", *OFFICERS)))
        answer = self.ask(member, *words, "--approval", path)
        # A token stays valid if its command fails, and could then approve another command, so discard it.
        if answer["error_code"] != 0:
            self.ask(member, "quorum", "token-sign", "delete", "--scope", "user")
            self.ask(member, "logout")
            member.enter()
        self.used.append(path)
        return (changed,)

    # These methods add, delete, and break HSMs, and advance the clock.

    def control(self, *words):
        result = self.estate.run("localhsm", *words)
        self.log.append(" ".join(("localhsm", *words, *(result.stdout[:80] + result.stderr[:200]).split())))

    def active(self):
        with contextlib.closing(sqlite3.connect(self.estate.database())) as database:
            return [row[0] for row in database.execute(
                "SELECT hsm_id FROM hsm WHERE cluster_id = ? AND state = ?", (self.cluster, ACTIVE))]

    def move(self):
        hsms = self.active()
        kind = self.chance.choice(("create", "create", "delete", "fault", "fault", "clear", "clear", "clock", "clock"))
        if kind == "create" and len(self.held) < MOST_HSMS:
            self.control("cloudhsmv2", "create-hsm", "--cluster-id", self.cluster, "--availability-zone", "us-east-1a")
        elif kind == "delete" and len(hsms) > 2:
            self.control("cloudhsmv2", "delete-hsm", "--cluster-id", self.cluster, "--hsm-id", self.chance.choice(hsms))
        elif kind == "fault" and len(hsms) > 1:
            self.control("fault", "clear")
            self.control("fault", "set", "--hsm-id", self.chance.choice(hsms), "--kind",
                         self.chance.choice(("unreachable", "unreachable", "lost-write", "tamper")))
        elif kind == "clear":
            self.control("fault", "clear")
        elif kind == "clock":
            self.control("clock", "advance", "--by", self.chance.choice(("40s", "70s", "400s", "1000s")))

    def step(self):
        kind = self.chance.random()
        may_change = ()
        try:
            if kind < 0.55:
                self.try_guarded()
            elif kind < 0.75:
                self.try_unguarded()
            elif kind < 0.82:
                may_change = self.approved()
            else:
                self.move()
        finally:
            self.check(may_change)

    def close(self):
        for session in self.sessions:
            if session:
                session.__exit__()


class SingleAdminTest(LabTest):
    def test_single_admin_cannot_bypass_the_quorum(self):
        seed = lab.SEED
        estate = self.lab.estate(ALONE)
        estate.lab_command("set", "lag", "realistic")
        walk = Walk(estate, random.Random(seed))
        self.addCleanup(walk.close)
        try:
            for _ in range(STEPS):
                walk.step()
        except (AssertionError, CommandFailed) as failure:
            tail = "\n".join(walk.log[-40:])
            self.fail(f"LOCALHSM_TEST_SEED={seed}, after {len(walk.log)} commands:\n{tail}\n{failure}")
        self.assertGreater(walk.refused, STEPS / 5)
        print(f"seed {seed}: {len(walk.log)} commands, {walk.refused} refused, {walk.succeeded} allowed")


if __name__ == "__main__":
    lab.main()
