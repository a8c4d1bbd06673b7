"""Helpers that run 'localhsm check' on a simulated cluster or on its inventory, and compare the two reports."""

import json
import pathlib
import shutil

import recipes
from lab import PASSWORD, CommandFailed

COLLECT = str(pathlib.Path(__file__).resolve().parents[3] / "scripts/collect")
AES = "key generate-symmetric aes --key-length-bytes 32 --label"
# Six wrong passwords lock a user on one HSM. The attempts are spread over up to three HSMs.
ATTEMPTS = 3 * 6


def role_of(name):
    return "admin" if name.startswith(("admin", "officer")) else "crypto-user"


def login(name, password=PASSWORD):
    return f"login --username {name} --role {role_of(name)} --password {password}"


def session(estate, name, *lines):
    """Runs the command lines as user 'name', and returns each response's data. Raises an error if any fails."""
    result = estate.session(login(name), *lines)
    if [answer["error_code"] for answer in result.answers] != [0] * (1 + len(lines)):
        raise CommandFailed(str(result))
    return [answer["data"] for answer in result.answers[1:]]


def lock(estate, name):
    estate.session(*[login(name, "Wrong-Passw0rd")] * ATTEMPTS)


def describe(estate):
    return estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]


def hsms(estate):
    return [hsm["HsmId"] for hsm in describe(estate)["Hsms"] if hsm["State"] == "ACTIVE"]


class Away:
    """A context manager that makes the given HSMs unreachable, so that they miss all changes."""

    def __init__(self, estate, *ids):
        self.estate, self.ids = estate, ids

    def __enter__(self):
        for hsm in self.ids:
            self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "unreachable")

    def __exit__(self, *unused):
        self.estate.lab_command("fault", "clear")


def recipe_three(estate):
    """Creates a three-HSM cluster in which three admins, alice, bob, and carol have signing keys, but dave doesn't."""
    recipes.fast(estate)
    estate.up("source", "--hsms", "3")
    estate.make_users("alice", "bob", "carol", "dave")
    recipes.make_admins(estate, *recipes.OFFICERS)
    recipes.register_all(estate, ("admin", *recipes.OFFICERS), ("alice", "bob"))
    estate.shell("for half in key pub; do cp alice.$half carol.$half; cp alice.$half dave.$half; done")
    with recipes.Registering(estate) as users:
        users.quorum("carol", "crypto-user")


recipes.RECIPES["three"] = recipe_three


def check(estate, *words):
    result = estate.run("localhsm", "check", "--output", "json", *words)
    data = json.loads(result.stdout or "{}").get("data")
    if not isinstance(data, dict) or result.status != (data["counts"]["critical"] > 0):
        raise CommandFailed(str(result))
    return data


def collect(estate, *names, regions=()):
    """Collects an inventory into the directory 'lists' with these users' credentials. It may be incomplete."""
    shutil.rmtree(estate.path("lists"), ignore_errors=True)
    estate.write("people", "".join(f"{role_of(name)} {name}:{PASSWORD}\n" for name in names))
    estate.run("sh", COLLECT, "--credentials", "people", *(word for each in regions for word in ("--region", each)),
               "lists", env={"XDG_STATE_HOME": estate.path("state")})


def repair_of(finding):
    """Returns a finding's repair command, whether it is for a shell or for a session, or "" if there is none."""
    return finding.get("command") or finding.get("session-command", "")


def facts(report):
    """Returns the report's findings about the cluster, without those about missing or outdated inventory files."""
    return {(each["rule"], each["severity"], each["subject"]) for each in report["findings"]
            if not each["rule"].endswith("-list")}


def unchecked(report):
    """Returns the rules that the report says weren't checked. None represents a note that applies to all rules."""
    return {each.get("rule") for each in report["not-checked"]}
