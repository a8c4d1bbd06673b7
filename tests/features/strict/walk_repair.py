"""Repairs inconsistent HSMs as docs/troubleshooting.md describes, with the commands that 'localhsm status' prints."""

import re
import shlex

from lab import PASSWORD
from signing import ADMIN_ROLE, USER_ROLE
from walk_cluster import ADMINS, PASSWORDS, SERVICES

MOST_STEPS = 40
# 'localhsm status' prints advice instead of a command if the user must sign a token, or if the operator has a choice.
REGISTER_ADVICE = "register a signing key again"
RESTORE_ADVICE = "restore the account by running 'user create' again"
CHOICE_ADVICE = "find the inconsistent attributes"


def command_words(item):
    """Returns the cloudhsm-cli arguments that repair a user, or [] if 'localhsm status' prints only advice."""
    return shlex.split(item.get("session-command") or item.get("command", "").removeprefix("cloudhsm-cli "))


def can_repair_user(item):
    """Returns False if the user's repair has to wait for another repair."""
    return bool(command_words(item)) or REGISTER_ADVICE in item["advice"] or RESTORE_ADVICE in item["advice"]


def choose_values(session, reference):
    """Turns off each inconsistent attribute of a key, and removes each inconsistent shared user."""
    selection = "--filter", f"key-reference={reference}"
    key, = session.data("key", "list", "--verbose", *selection)["matched_keys"]
    for user in key["key-info"]["shared-users"]:
        if user["key-coverage"] == "inconsistent":
            session.run("key", "unshare", *selection, "--username", user["username"], "--role", USER_ROLE)
    for name, value in key["attributes"].items():
        if value == "inconsistent":
            session.run("key", "set-attribute", *selection, "--name", name, "--value", "false")


class Repair:
    def __init__(self, cluster):
        self.cluster, self.has_replaced = cluster, False

    def best_login(self):
        """Finds the admin login that the most HSMs accept.

        Returns the username, the password, and the IDs of the HSMs that reject them, or None if no admin can log in.
        """
        logins = []
        for name in ADMINS:
            with self.cluster.session(name, ADMIN_ROLE) as session:
                for password in PASSWORDS:
                    if not session.try_login(password):
                        continue
                    if not session.refused_by:
                        return name, password, set()
                    logins.append((name, password, session.refused_by))
                    session.run("logout")
        return min(logins, key=lambda login: len(login[2]), default=None)

    def replace(self, wrong):
        """Replaces the 'wrong' HSMs. Deletes them all first, so that no new HSM is copied from one of them."""
        self.has_replaced = True
        for hsm_id in sorted(wrong):
            self.cluster.delete_hsm(hsm_id)
            self.cluster.control("clock", "advance", "--by", "20m")
        for _ in wrong:
            self.cluster.create_hsm()
            self.cluster.control("clock", "advance", "--by", "20m")

    def as_admin(self, login, service, words):
        """Runs an admin command, trying each HSM's set of registered approvers until the command succeeds."""
        with self.cluster.session(login[0], ADMIN_ROLE) as session:
            session.try_login(login[1])
            sets = {hsm.approvers for hsm in self.cluster.hsms() if hsm.quorum[service] > 1}
            for approvers in sorted(sets) or [()]:
                if session.run(*words, *session.approval(service, approvers)):
                    return

    def register(self, admin):
        with self.cluster.login(admin, ADMIN_ROLE) as session:
            session.register()

    def repair_user(self, login, item):
        name = item["username"]
        if words := command_words(item):
            self.as_admin(login, "user", words + ([] if "delete" in words else ["--password", PASSWORD]))
            if name in ADMINS and "--deregister-quorum" in words:
                self.register(name)
        elif REGISTER_ADVICE in item["advice"]:
            self.register(name)
        else:
            self.as_admin(login, "user", ("user", "create", "--username", name, "--role", USER_ROLE,
                                          "--password", PASSWORD))

    def repair_quorum_values(self, login):
        """Sets each quorum value to the lowest that any HSM has, so that every HSM can meet it.

        The value for the 'user' service can't exceed the value for the 'quorum' service, unless the latter is 1.
        """
        hsms = self.cluster.hsms()
        values = {service: min(hsm.quorum[service] for hsm in hsms) for service in SERVICES}
        if values["quorum"] > 1:
            values["user"] = min(values["user"], values["quorum"])
        for service, value in values.items():
            self.as_admin(login, "quorum", ("quorum", "token-sign", "set-quorum-value", "--service", service,
                                            "--value", str(value)))

    def repair_key(self, login, item):
        if "command" not in item and CHOICE_ADVICE not in item["advice"]:
            self.replace(re.findall(r"hsm-\w+", item["advice"]))
            return
        with self.cluster.login(item["owner"], USER_ROLE) as session:
            if not session:
                self.as_admin(login, "user", ("user", "change-password", "--username", item["owner"], "--role",
                                              USER_ROLE, "--password", PASSWORD))
                return
            if "command" not in item:
                choose_values(session, item["key-reference"])
                return
            for step in item["command"].partition(" || ")[0].split(" && "):
                words = shlex.split(step.removeprefix("cloudhsm-cli "))
                if words[0] == "key":
                    session.run(*words)
                else:
                    self.cluster.estate.run(*words, check=True)

    def step(self, state, items, login):
        hsms = self.cluster.hsms()
        stuck = {hsm.id for hsm in hsms if not hsm.can_approve}
        users = sorted((item for item in items if "username" in item and can_repair_user(item)),
                       key=lambda item: item["username"] not in ADMINS)
        if login[2]:
            self.replace(login[2])
        elif stuck:
            # If no HSM can meet its quorum, keep the first one and replace the rest, so that they at least agree.
            self.replace(stuck - {hsms[0].id} if len(stuck) == len(hsms) else stuck)
        elif users:
            self.repair_user(login, users[0])
        elif state["inconsistent-policies"]:
            self.repair_quorum_values(login)
        else:
            assert "username" not in items[0], f"no user can be repaired: {items}"
            self.repair_key(login, items[0])

    def run(self):
        """Repairs the cluster, and returns a string that says which kind of repair was needed."""
        self.cluster.control("fault", "clear")
        self.cluster.control("clock", "advance", "--by", "1h")
        for steps in range(MOST_STEPS):
            state, items = self.cluster.status()
            self.cluster.log.append(f"{state['health']}: {items[:2]}")
            login = self.best_login()
            if not login:
                return "no admin"
            if state["health"] in ("ok", "one-hsm", "locked-out"):  # In these states, the HSMs are consistent.
                return "by new HSMs" if self.has_replaced else "by commands" if steps else "nothing"
            self.step(state, items, login)
        raise AssertionError(f"still {state['health']}: {items}")
