"""A test oracle that finds out which operations work on a cluster by trying them.

To stay independent of 'localhsm check', it knows nothing about the rules and never reads the text of a message.
"""

import dataclasses

from checking import role_of
from lab import PASSWORD
from people import Session

MIXED = "inconsistent"


@dataclasses.dataclass
class Truth:
    can: set = dataclasses.field(default_factory=set)
    # For each change that users requested, the state that the list commands show: True, False, a value, or MIXED.
    seen: dict = dataclasses.field(default_factory=dict)


def works(estate, *words):
    return estate.run("localhsm", *words).status == 0


def look_at_users(session, truth):
    users = session.ask("user list")
    if users:
        coverage = {user["username"]: user["cluster-coverage"] for user in users["users"]}
        truth.seen.update({("user", name): name in coverage and (coverage[name] == "full" or MIXED)
                           for name in session.known.people})
        truth.seen.update({("quorum", service): value for service, value in
                           (session.ask("quorum token-sign list-quorum-values") or {}).items()})
    return bool(users)


def values_of_each_hsm(state):
    """Yields each HSM's quorum values, by listing them while all other HSMs are unreachable."""
    estate = state.estate
    cluster, = estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
    hsms = [hsm["HsmId"] for hsm in cluster["Hsms"]]
    for alone in hsms:
        state.restore()
        for hsm in set(hsms) - {alone}:
            works(estate, "fault", "set", "--hsm-id", hsm, "--kind", "unreachable")
        result = estate.cli("quorum", "token-sign", "list-quorum-values")
        yield result.data if result.status == 0 else {}
    state.restore()


def look_for_hidden_values(state, known, truth):
    """Detects quorum values that differ between HSMs. The list-quorum-values command shows only the highest one."""
    hidden = {service: value for service, value in known.quorum.items()
              if truth.seen.get(("quorum", service), value) != value}
    for values in values_of_each_hsm(state) if hidden else ():
        truth.seen.update({("quorum", service): MIXED for service in hidden if values.get(service) == hidden[service]})


def look_for_lost_deletions(state, known, truth):
    """Detects deleted users who are still on all HSMs. An unreachable HSM makes every user appear inconsistent."""
    unclear = [("user", name) for name, person in known.people.items()
               if not person.is_wanted and truth.seen.get(("user", name)) == MIXED]
    if not unclear:
        return
    without_faults = Truth()
    state.restore()
    state.estate.lab_command("fault", "clear")
    with Session(state.estate, known) as session:
        look_at_users(session, without_faults)
    truth.seen.update({user: True for user in unclear if without_faults.seen.get(user) is True})


def look_at_keys(session, truth):
    answer = session.ask("key list --verbose") or {}
    listed = {key["key-reference"]: key for key in answer.get("matched_keys", [])}
    for reference, key in session.known.keys.items():
        if key.owner == session.name and answer and reference not in listed:
            truth.seen["key", reference] = False
        if key.owner != session.name or reference not in listed:
            continue
        info = listed[reference]["key-info"]
        shares = {user["username"]: user["key-coverage"] == "full" or MIXED for user in info["shared-users"]}
        truth.can.add(("list", reference))
        truth.seen["key", reference] = info["cluster-coverage"] == "full" or MIXED
        for what in key.wanted:
            truth.seen["key", reference, what] = listed[reference]["attributes"].get(what, shares.get(what, False))


def try_keys(session, truth, name):
    for reference, key in session.known.keys.items():
        selector = f"key-reference={reference}"
        if name in key.users and session.on_key(f"crypto sign ecdsa --key-filter {selector} --data aGk= "
                                                "--hash-function sha256", "key-usage", reference):
            truth.can.add(("use", reference, name))
        # Try a change only if the key is listed as consistent. Otherwise, this session might change only some HSMs.
        if name == key.owner and key.has_quorum and truth.seen.get(("key", reference)) is True and session.on_key(
                f"key set-attribute --filter {selector} --name destroyable --value true", "key-management", reference):
            truth.can.add(("change", reference))


def try_exports(session, truth, name):
    for owner, payload, wrapping in session.known.exports:
        if owner == name and session.ask(f"key wrap aes-no-pad --payload-filter attr.label={payload} "
                                         f"--wrapping-filter attr.label={wrapping}"):
            truth.can.add(("export", owner, payload))


def try_admin(session, truth, probe):
    """Returns whether the admin can create a user on all HSMs with one command. If so, also tries other services."""
    session.as_admin(f"user create --username {probe}_TEAM --role crypto-user --password {PASSWORD}", "user")
    if not any((user["username"].partition("_")[0], user["cluster-coverage"]) == (probe, "full")
               for user in (session.ask("user list") or {}).get("users", [])):
        return False
    truth.can.add(("service", "user"))
    if session.as_admin("quorum token-sign set-quorum-value --service user --value 1", "quorum"):
        truth.can.add(("service", "quorum"))
    # Try the trust anchor commands last, because they can lock the client out.
    if (session.as_admin("cluster mtls register-trust-anchor --path root.crt", "cluster") or
            session.as_admin("cluster mtls deregister-trust-anchor --certificate-reference 0x01", "cluster")):
        truth.can.add(("service", "cluster"))
    return True


def try_people(session, truth):
    known = session.known
    for name in known.of_role("crypto-user"):
        if any(name in key.users for key in known.keys.values()) and session.login(name):
            look_at_keys(session, truth)
            try_keys(session, truth, name)
            try_exports(session, truth, name)
    for name, person in known.people.items():
        if len(person.passwords) > 1 and name != "kmsuser" and session.login_with(name, person.passwords[0]):
            truth.can.add(("newest password", name))
    attempts = ((name, password) for name in known.people if role_of(name) == "admin"
                for password in known.people[name].passwords)
    for number, (name, password) in enumerate(attempts):
        if session.login_with(name, password) and try_admin(session, truth, f"probe{number}"):
            break


def can_restore(estate, cluster):
    """Returns whether a backup can be restored: by adding an HSM if the cluster has none, or else as a clone."""
    if not cluster["Hsms"]:
        return works(estate, "cloudhsmv2", "create-hsm", "--cluster-id", cluster["ClusterId"], "--availability-zone",
                     min(cluster["SubnetMapping"]))
    backups = estate.lab_command("cloudhsmv2", "describe-backups").answer["Backups"]
    return any(works(estate, "cloudhsmv2", "create-cluster", "--hsm-type", "hsm2m.medium", "--mode", "FIPS",
                     "--subnet-ids", *cluster["SubnetMapping"].values(), "--source-backup-id", backup["BackupId"])
               for backup in backups)


def try_backups(state, truth):
    estate = state.estate
    cluster, = estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
    for when in "now", "next week":
        state.restore()
        if when == "next week":
            estate.lab_command("clock", "advance", "--by", "7d")
        if can_restore(estate, cluster):
            truth.can.add(("restore", when))


def find_truth(state, known, with_backups):
    """Tries every operation on the saved 'state', and returns a Truth. Restores 'state' afterward."""
    estate, truth = state.estate, Truth()
    state.restore()
    if known.kms_key and works(estate, "kms", "encrypt", "--key-id", known.kms_key, "--plaintext", "aGk="):
        truth.can.add(("kms",))
    with Session(estate, known) as session:
        if look_at_users(session, truth):
            try_people(session, truth)
    look_for_hidden_values(state, known, truth)
    look_for_lost_deletions(state, known, truth)
    if with_backups:
        try_backups(state, truth)
    state.restore()
    return truth
