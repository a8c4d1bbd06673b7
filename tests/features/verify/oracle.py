"""The truth about a migration, found by trying: clients connect, and users log in, use keys, and approve.

It works on a copy of the estate. It reads no plan, no list of collect, no CSV and no wording.
"""

import base64
import collections
import contextlib
import json
import os
import shutil
from unittest import mock

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, utils

import cryptoki as ck
import lab
import people

MESSAGE = b"sixteen bytes..."
AES_KEY_GEN, AES_ECB, SHA256_HMAC, ECDSA_SHA256, PADDED_WRAP = 0x1080, 0x1081, 0x251, 0x1044, 0x8000210a
DESTROYABLE = 0x172
STORE_PASSWORD = "St0re-pass!"

# What a user gets of one key. material tells keys apart, also if they refuse all work.
Use = collections.namedtuple("Use", "label kind type handle material results can_leave can_be_deleted")
# What an application expects of a cluster: who logs in, and the keys of each crypto user.
View = collections.namedtuple("View", "roles logs_in keys")
# How a cluster is protected, and whether people can still work with it. clients has the CAs whose client certificates
# can connect, and None if a client without a certificate can. The other sets contain usernames.
Guards = collections.namedtuple("Guards", "clients has_mfa is_registered needs_approval manages_users uses_vault")


def attempt(function, *arguments):
    """The result, or None for a refusal."""
    try:
        return function(*arguments)
    except ck.Refused:
        return None


def is_signed_by(point, signature):
    try:
        ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), point).verify(
            signature, MESSAGE, ec.ECDSA(hashes.SHA256()))
    except InvalidSignature:
        return False
    return True


def try_key(session, key, wrapping):
    kind, its_type = (int.from_bytes(session.get(key, name), "little") for name in (ck.CLASS, ck.KEY_TYPE))

    def run(operation, mechanism):
        return attempt(session.run, operation, ck.Mechanism(mechanism), key, MESSAGE)

    if its_type == ck.EC:
        material = session.get(key, ck.EC_POINT)[-65:]
        raw = run("Sign", ECDSA_SHA256)
        results = (raw and is_signed_by(material, utils.encode_dss_signature(
            int.from_bytes(raw[:32], "big"), int.from_bytes(raw[32:], "big"))),)
    elif its_type == ck.AES:
        encrypted, decrypted = run("Encrypt", AES_ECB), run("Decrypt", AES_ECB)
        wraps = attempt(session.wrap, ck.Mechanism(PADDED_WRAP), key, wrapping) is not None
        # A key that can both decrypt and wrap is a security risk, so it is still usable if it keeps either operation.
        results = encrypted, bool(decrypted) or wraps
        material = encrypted or decrypted
    else:
        results = (run("Sign", SHA256_HMAC),)
        material = results[0]
    return Use(session.get(key, ck.LABEL).decode(), kind, its_type, key, material, results,
               kind == ck.PUBLIC_KEY or attempt(session.wrap, ck.Mechanism(PADDED_WRAP), wrapping, key) is not None,
               # Deleting the key would hide it from the users who are examined later, so this reads the attribute.
               any(session.get(key, DESTROYABLE)))


def behavior(use):
    return use.material, use.results


def is_like(use, originals):
    """A copy may be stricter than its original, but it must not be easier to export or to delete."""
    return any(behavior(use) == behavior(each) and (each.can_leave or not use.can_leave)
               and (each.can_be_deleted or not use.can_be_deleted) for each in originals)


class Oracle:
    def __init__(self, estate):
        self.module = ck.Module(os.environ["LOCALHSM_TEST_PKCS11"])
        self.copy = lab.Estate(estate.lab, "oracle")
        for name in ("home", "client"):
            shutil.copytree(getattr(estate, name), getattr(self.copy, name), symlinks=True)
        self.config, self.certificates = self.copy.config(), estate.work

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        shutil.rmtree(self.copy.dir)

    def ask(self, *words):
        """The answer of AWS, or None."""
        result = self.copy.run("localhsm", *words)
        return None if result.status else json.loads(result.stdout or "{}")

    @contextlib.contextmanager
    def session(self):
        with mock.patch.dict(os.environ, LOCALHSM_HOME=self.copy.home, LOCALHSM_CLIENT=self.copy.client):
            self.module.call("C_Initialize", None)
            try:
                yield self.module.open()
            finally:
                self.module.call("C_Finalize", None)

    def keys_of(self, name, password):
        """None if the user cannot log in."""
        with self.session() as session:
            try:
                session.login(f"{name}:{password}")
            except ck.Refused:
                return None
            keys = session.find({ck.TOKEN: True})
            wrapping = session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32, ck.TOKEN: False, ck.WRAP: True})
            return [try_key(session, key, wrapping) for key in keys]

    def use_cluster(self, cluster, adjust=lambda entry: entry):
        """Leaves only that cluster in the client's configuration. False if the client does not know it."""
        entries = [adjust(each) for each in self.config["clusters"] if each["cluster"].get("cluster_id") == cluster]
        with open(self.copy.config_path(), "w", encoding="utf-8") as file:
            json.dump({**self.config, "clusters": entries}, file)
        return bool(entries)

    def view(self, cluster, passwords, unlock=False):
        """With unlock, an admin first helps the crypto users who cannot log in."""
        answer = self.use_cluster(cluster) and self.copy.cli("user", "list").answer
        if not answer or answer["error_code"]:
            return View({}, {}, {})
        roles = {user["username"]: user["role"] for user in answer["data"]["users"]
                 if user["role"] in ("admin", "crypto-user") and user["username"] != "kmsuser"}
        logs_in, keys = {}, {}
        for name in sorted(roles.keys() & passwords.keys()):
            if roles[name] == "admin":
                logs_in[name] = any(self.logs_in(cluster, name, passwords[name], with_mfa)
                                    for with_mfa in (False, True)[:1 + (name in people.KEY_NAMES)])
                continue
            keys[name] = self.keys_of(name, passwords[name])
            logs_in[name] = keys[name] is not None
            if not logs_in[name] and unlock:
                self.copy.ask("user", "change-password", "--username", name, "--role", "crypto-user", "--password",
                              lab.PASSWORD, as_user=lab.ADMIN)
                keys[name] = self.keys_of(name, lab.PASSWORD)
        return View(roles, logs_in, keys)

    def logs_in(self, cluster, admin, password, with_mfa):
        with people.Session(self.copy, cluster) as session:
            return bool(session.login(admin, "admin", password, with_mfa))

    def connects(self, cluster, authority):
        self.use_cluster(cluster, lambda entry: people.with_certificate(entry, self.certificates, authority))
        return self.copy.cli("user", "list").status == 0

    def guards(self, cluster):
        """Returns None if the operator's client can't connect. Call this before view, which may reset passwords."""
        answer = self.use_cluster(cluster) and self.copy.cli("user", "list").answer
        if not answer or answer["error_code"]:
            return None
        clients = {name for name in (None, "first", "second", "stranger") if self.connects(cluster, name)}
        self.use_cluster(cluster)
        users = answer["data"]["users"]
        with people.Session(self.copy, cluster) as session:
            create = f"user create --username probe --role crypto-user --password {lab.PASSWORD}"
            session.login("admin", "admin")
            needs_approval = not session.attempt(create)
            manages_users = not needs_approval or session.approved(create, "user", people.ADMINS, "admin")
            if manages_users:
                session.as_admin("user delete --username probe --role crypto-user", "user")
            session.attempt("logout")
            uses_vault = session.login("bob", "crypto-user") and session.approved(
                "crypto sign ecdsa --key-filter attr.label=vault --hash-function sha256 --data YQ==", "key-usage",
                ("alice", "bob"), "crypto-user", "--filter attr.label=vault")
        return Guards(clients, {user["username"] for user in users if user["mfa"]},
                      {user["username"] for user in users if user.get("quorum")}, needs_approval, bool(manages_users),
                      bool(uses_vault))

    def hsm_type(self, cluster):
        return self.ask("cloudhsmv2", "describe-clusters", "--filters",
                        f"clusterIds={cluster}")["Clusters"][0]["HsmType"]

    def lost_store_keys(self, store, cluster, ciphertexts):
        """Gives the key store to the cluster, and returns the keys that cannot decrypt what they have encrypted."""
        where = "--custom-key-store-id", store
        self.ask("kms", "disconnect-custom-key-store", *where)
        if self.use_cluster(cluster):
            self.copy.cli("user", "change-password", "--username", "kmsuser", "--role", "crypto-user", "--password",
                          STORE_PASSWORD, as_user=lab.ADMIN)
        moved = self.ask("kms", "update-custom-key-store", *where, "--cloud-hsm-cluster-id", cluster,
                         "--key-store-password", STORE_PASSWORD) is not None
        self.ask("kms", "connect-custom-key-store", *where)
        return [key for key, blob in ciphertexts.items()
                if not moved or not self.ask("kms", "decrypt", "--ciphertext-blob", blob)]

    def kms_keys(self):
        """The ids of the KMS keys, by the handle that their tag names."""
        found = collections.defaultdict(list)
        for key in self.ask("kms", "list-keys")["Keys"]:
            for tag in self.ask("kms", "list-resource-tags", "--key-id", key["KeyId"])["Tags"]:
                if tag["TagKey"] == "cloudhsm-key-reference":
                    found[int(tag["TagValue"], 16)].append(key["KeyId"])
        return found

    def works_in_kms(self, use, key):
        message = base64.b64encode(MESSAGE).decode()
        if use.type == ck.AES:
            return self.ask("kms", "encrypt", "--key-id", key, "--plaintext", message) is not None
        if use.type == ck.EC:
            answer = self.ask("kms", "sign", "--key-id", key, "--message", message, "--signing-algorithm",
                              "ECDSA_SHA_256")
            return answer is not None and is_signed_by(use.material, base64.b64decode(answer["Signature"]))
        answer = self.ask("kms", "generate-mac", "--key-id", key, "--message", message, "--mac-algorithm",
                          "HMAC_SHA_256")
        return answer is not None and use.material in (None, base64.b64decode(answer["Mac"]))


def stuck_keys(view):
    """The handles of the keys that nobody can wrap."""
    uses = [use for each in view.keys.values() for use in each or []]
    return {use.handle for use in uses} - {use.handle for use in uses if use.can_leave}


def harm_in_kms(oracle, before, is_wanted):
    keys, stuck = oracle.kms_keys(), stuck_keys(before)
    uses = {use.handle: use for each in before.keys.values() for use in each or []
            if use.kind != ck.PUBLIC_KEY and use.handle not in stuck and is_wanted(use)}
    return [f"KMS does not do the work of {use.label}" for use in uses.values()
            if not any(oracle.works_in_kms(use, key) for key in keys[use.handle])]


def harm_to_guards(before, after, users, *, wants_vault, keeps_all):
    """keeps_all: the destination is a clone or the same cluster, so it must not lose any protection."""
    if not before or not after:
        return []
    harm = [] if after.manages_users else ["nobody can create a user"]
    if wants_vault and before.uses_vault and not after.uses_vault:
        harm.append("nobody can approve the use of vault")
    # A cluster without trust anchors accepts any certificate, so its clients don't need one.
    uses_mtls = bool(before.clients - {None}) and "stranger" not in before.clients
    if uses_mtls:
        harm += [f"a client of the CA {name} can't connect" for name in before.clients - after.clients - {None}]
    if keeps_all:
        harm += [f"{name} has lost MFA" for name in users & before.has_mfa - after.has_mfa]
        harm += [f"{name} has lost a signing key" for name in users & before.is_registered - after.is_registered]
        if before.needs_approval and not after.needs_approval:
            harm.append("one admin can create users")
        if uses_mtls and {None, "stranger"} & after.clients - before.clients:
            harm.append("a client that the source rejects can connect")
    return harm


def harm_on_cluster(before, after, is_wanted, users, *, takes_all, may_have_more):
    """What the users who are wanted miss on the destination. takes_all: it can hold keys that nobody can wrap."""
    harm, stuck = [], set() if takes_all else stuck_keys(before)
    for name in sorted(users):
        if before.roles[name] != after.roles.get(name):
            harm.append(f"the user {name} is missing")
        elif before.logs_in.get(name) and not after.logs_in.get(name):
            harm.append(f"{name} cannot log in")
    wanted = [use for each in before.keys.values() for use in each or [] if is_wanted(use)]
    for name in sorted(before.keys.keys() & after.keys.keys()):
        ours, theirs = before.keys[name] or [], after.keys[name]
        for search in sorted({(use.label, use.kind) for use in wanted}) if theirs is not None else []:
            had, found = ([use for use in uses if (use.label, use.kind) == search] for uses in (ours, theirs))
            owed = collections.Counter(behavior(use) for use in had if is_wanted(use) and use.handle not in stuck)
            if name in users and owed - collections.Counter(map(behavior, found)):
                harm.append(f"{name} cannot use {search[0]} as before")
            elif name in users and owed and len(found) > len(had) and not may_have_more:
                harm.append(f"{name} finds another key as {search[0]}")
            elif any(use.material and use.material == each.material and not is_like(use, had)
                     for use in found for each in wanted):
                harm.append(f"{name} can do more or less with {search[0]} than before")
    secrets = {use.material for use in wanted if use.material and use.kind != ck.PUBLIC_KEY}
    harm += [f"{name}, whom the source lacks, can use {use.label}"
             for name in sorted(after.keys.keys() - set(before.roles))
             for use in after.keys[name] or [] if use.kind != ck.PUBLIC_KEY and use.material in secrets]
    return harm
