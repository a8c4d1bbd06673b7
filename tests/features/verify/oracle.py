"""A test oracle that determines whether a migration really worked by using the clusters.

It connects clients, logs users in, uses keys, and approves requests, all in a copy of the estate. To stay independent
of the code under test, it never reads a plan, an inventory, a results CSV, or the text of a message.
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
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils

import cryptoki as ck
import lab
import people

MESSAGE = b"sixteen bytes..."
AES_KEY_GEN, AES_ECB, SHA256_HMAC, ECDSA_SHA256, PADDED_WRAP = 0x1080, 0x1081, 0x251, 0x1044, 0x8000210a
RSA_OAEP, SHA256, MGF1_SHA256, DESTROYABLE, CHECK_VALUE = 0x9, 0x250, 2, 0x172, 0x90
STORE_PASSWORD = "St0re-pass!"
CLASSES = {ck.PUBLIC_KEY: "public-key", ck.PRIVATE_KEY: "private-key", ck.SECRET_KEY: "secret-key"}

# Describes what one user can do with one key. 'material' identifies the key's value, such as by a test ciphertext.
# 'results' contains the outcomes of test operations, and 'can_leave' is True if the key can be exported.
# 'purposes' is the set of the operations "decrypt" and "wrap" that work.
Use = collections.namedtuple("Use", "label kind type reference owner material results purposes can_leave "
                                    "can_be_deleted can_be_changed")
# Describes a cluster as applications see it: each user's role, whether the user can log in, and the user's keys.
View = collections.namedtuple("View", "roles logs_in keys")
# Describes a cluster's protections, and whether people can still work with them. 'clients' contains the CAs whose
# client certificates are accepted, plus None if no certificate is needed. The other sets contain usernames.
Guards = collections.namedtuple("Guards", "clients has_mfa is_registered needs_approval manages_users uses_vault")


def attempt(function, *arguments):
    """Calls a PKCS #11 function, and returns its result, or None if it fails."""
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


def encrypt_for(modulus):
    public = rsa.RSAPublicNumbers(65537, int.from_bytes(modulus, "big")).public_key()
    return public.encrypt(MESSAGE, padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None))


def try_rsa_key(session, key, kind, payload):
    """Returns the key's material, the outcomes of its other operations, and whether it decrypts and wraps."""
    modulus, oaep = session.get(key, ck.MODULUS), ck.Mechanism(RSA_OAEP, ck.structure(SHA256, MGF1_SHA256, 1, None, 0))
    if kind == ck.PUBLIC_KEY:
        encrypts = attempt(session.run, "Encrypt", oaep, key, MESSAGE) is not None
        return modulus, (encrypts,), False, attempt(session.wrap, oaep, key, payload) is not None
    ciphertext = encrypt_for(modulus)
    unwraps = attempt(session.unwrap, oaep, key, ciphertext,
                      {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.AES, ck.TOKEN: False}) is not None
    return modulus, (unwraps,), attempt(session.run, "Decrypt", oaep, key, ciphertext) == MESSAGE, False


def find_entry(session, key, listed):
    """A handle is valid only in one process, so this finds the key in the output of 'key list --verbose'."""
    label, kind = session.get(key, ck.LABEL).decode(), int.from_bytes(session.get(key, ck.CLASS), "little")
    check_value = attempt(session.get, key, CHECK_VALUE) or b""
    return next(each for each in listed
                if (each["attributes"]["label"], each["attributes"]["class"]) == (label, CLASSES[kind])
                and each["attributes"].get("check-value", "").endswith(check_value.hex()))


def try_key(session, key, wrapping, listed):
    kind, its_type = (int.from_bytes(session.get(key, name), "little") for name in (ck.CLASS, ck.KEY_TYPE))
    decrypts = wraps = False

    def run(operation, mechanism):
        return attempt(session.run, operation, ck.Mechanism(mechanism), key, MESSAGE)

    if its_type == ck.EC:
        material = session.get(key, ck.EC_POINT)[-65:]
        raw = run("Sign", ECDSA_SHA256)
        results = (raw and is_signed_by(material, utils.encode_dss_signature(
            int.from_bytes(raw[:32], "big"), int.from_bytes(raw[32:], "big"))),)
    elif its_type == ck.RSA:
        material, results, decrypts, wraps = try_rsa_key(session, key, kind, wrapping)
    elif its_type == ck.AES:
        encrypted, decrypted = run("Encrypt", AES_ECB), run("Decrypt", AES_ECB)
        decrypts, wraps = bool(decrypted), attempt(session.wrap, ck.Mechanism(PADDED_WRAP), key, wrapping) is not None
        material, results = encrypted or decrypted, (encrypted,)
    else:
        results = (run("Sign", SHA256_HMAC),)
        material = results[0]
    entry = find_entry(session, key, listed)
    return Use(session.get(key, ck.LABEL).decode(), kind, its_type, entry["key-reference"],
               entry["key-info"]["key-owners"][0]["username"], material, results,
               frozenset(["decrypt"] * decrypts + ["wrap"] * wraps),
               kind == ck.PUBLIC_KEY or attempt(session.wrap, ck.Mechanism(PADDED_WRAP), wrapping, key) is not None,
               # Read these attributes instead of trying a change, because other users' tests still need the key.
               any(session.get(key, DESTROYABLE)), any(session.get(key, ck.MODIFIABLE)))


def behavior(use):
    return use.material, use.results


def keeps_a_purpose(use, original, view):
    """Allowing both decrypt and wrap is a security risk, so a copy may lose one of them if it keeps the other.

    An RSA key pair counts as one key. Losing decrypt must be reversible, or existing ciphertexts would be lost.
    """
    lost = original.purposes - use.purposes
    has_other = any(each.purposes and each.material == use.material
                    for uses in view.keys.values() for each in uses or [])
    return use.purposes <= original.purposes and (not lost or has_other and (lost == {"wrap"} or use.can_be_changed))


def is_like(use, originals, view):
    """A copy may be stricter than its original, but it must not be easier to export or to delete."""
    return any(behavior(use) == behavior(each) and keeps_a_purpose(use, each, view)
               and (each.can_leave or not use.can_leave) and (each.can_be_deleted or not use.can_be_deleted)
               for each in originals)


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
        """Runs an AWS command through localhsm, and returns the parsed response, or None if the command fails."""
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

    def list_keys(self, name, password):
        """Lists a user's keys, even if the key availability check would keep the client from using them."""
        with open(self.copy.config_path(), encoding="utf-8") as file:
            original = file.read()
        self.copy.run("configure-cli", "--disable-key-availability-check", check=True)
        listed = self.copy.ask("key", "list", "--verbose", "--max-items", "999", as_user={
            "CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"{name}:{password}"})["matched_keys"]
        with open(self.copy.config_path(), "w", encoding="utf-8") as file:
            file.write(original)
        return listed

    def keys_of(self, name, password):
        """Logs in as a user and tries each token key. Returns a list of Use tuples, or None if the login fails."""
        with self.session() as session:
            try:
                session.login(f"{name}:{password}")
            except ck.Refused:
                return None
            keys = session.find({ck.TOKEN: True})
            wrapping = session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32, ck.TOKEN: False, ck.WRAP: True})
            listed = self.list_keys(name, password)
            return [try_key(session, key, wrapping, listed) for key in keys]

    def use_cluster(self, cluster, adjust=lambda entry: entry):
        """Configures the client for only this cluster. Returns False if the cluster was never configured."""
        entries = [adjust(each) for each in self.config["clusters"] if each["cluster"].get("cluster_id") == cluster]
        with open(self.copy.config_path(), "w", encoding="utf-8") as file:
            json.dump({**self.config, "clusters": entries}, file)
        return bool(entries)

    def view(self, cluster, passwords, unlock=False):
        """Returns a View of the cluster. If 'unlock' is set, an admin resets the crypto users who can't log in."""
        answer = self.use_cluster(cluster) and self.copy.cli("user", "list").answer
        if not answer or answer["error_code"]:
            return View({}, {}, {})
        roles = {user["username"]: user["role"] for user in answer["data"]["users"]
                 if user["role"] in ("admin", "crypto-user") and user["username"] != "kmsuser"}
        has_mfa = {user["username"] for user in answer["data"]["users"] if user["mfa"]}
        logs_in, keys = {}, {}
        for name in sorted(roles.keys() & passwords.keys()):
            if roles[name] == "admin":
                logs_in[name] = self.logs_in(cluster, name, "admin", passwords[name])
                continue
            keys[name] = self.keys_of(name, passwords[name])
            logs_in[name] = keys[name] is not None
            if not logs_in[name] and unlock:
                self.reset_password(cluster, name, name in has_mfa)
                keys[name] = self.keys_of(name, lab.PASSWORD)
        return View(roles, logs_in, keys)

    def reset_password(self, cluster, name, has_mfa):
        """Lets a crypto user log in with a password, with the admins' approvals if the cluster requires a quorum."""
        line = (f"user change-password --username {name} --role crypto-user --password {lab.PASSWORD}"
                + " --deregister-mfa true" * has_mfa)
        with people.Session(self.copy, cluster) as session:
            assert session.login("admin", "admin") and session.as_admin(line, "user"), line

    def logs_in(self, cluster, name, role, password):
        with people.Session(self.copy, cluster) as session:
            return bool(session.login(name, role, password)
                        or name in people.KEY_NAMES and session.login(name, role, password, with_mfa=True))

    def rejected_logins(self, cluster, credentials):
        """Tries each (name, role, password) whose user exists on the cluster, and returns the rejected names."""
        answer = self.use_cluster(cluster) and self.copy.cli("user", "list").answer
        if not answer or answer["error_code"]:
            return set()
        users = {(user["username"], user["role"]) for user in answer["data"]["users"]}
        return {name for name, role, password in credentials
                if (name, role) in users and not self.logs_in(cluster, name, role, password)}

    def connects(self, cluster, authority):
        self.use_cluster(cluster, lambda entry: people.with_certificate(entry, self.certificates, authority))
        return self.copy.cli("user", "list").status == 0

    def guards(self, cluster):
        """Returns the cluster's Guards, or None if it is unreachable. Call this before view(), which resets passwords.
        """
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
        """Moves the KMS key store to the cluster, and returns the KMS keys that can no longer decrypt their data."""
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
        """Returns the IDs of the KMS keys, grouped by the CloudHSM key reference in their tags."""
        found = collections.defaultdict(list)
        for key in self.ask("kms", "list-keys")["Keys"]:
            for tag in self.ask("kms", "list-resource-tags", "--key-id", key["KeyId"])["Tags"]:
                if tag["TagKey"] == "cloudhsm-key-reference":
                    found[tag["TagValue"]].append(key["KeyId"])
        return found

    def works_in_kms(self, use, key):
        message = base64.b64encode(MESSAGE).decode()
        if use.type == ck.AES:
            return self.ask("kms", "encrypt", "--key-id", key, "--plaintext", message) is not None
        if use.type == ck.EC:
            answer = self.ask("kms", "sign", "--key-id", key, "--message", message, "--signing-algorithm",
                              "ECDSA_SHA_256")
            return answer is not None and is_signed_by(use.material, base64.b64decode(answer["Signature"]))
        if use.type == ck.RSA:
            answer = self.ask("kms", "decrypt", "--key-id", key, "--encryption-algorithm", "RSAES_OAEP_SHA_256",
                              "--ciphertext-blob", base64.b64encode(encrypt_for(use.material)).decode())
            return answer is not None and answer["Plaintext"] == message
        answer = self.ask("kms", "generate-mac", "--key-id", key, "--message", message, "--mac-algorithm",
                          "HMAC_SHA_256")
        return answer is not None and use.material in (None, base64.b64decode(answer["Mac"]))


def stuck_keys(view):
    """Returns the references of the keys that no user can export."""
    uses = [use for each in view.keys.values() for use in each or []]
    return {use.reference for use in uses} - {use.reference for use in uses if use.can_leave}


def has_label_conflict(before, after):
    """Returns true if a search that finds a key on the source finds a different key on the destination."""
    def found(view):
        materials = collections.defaultdict(set)
        for name, uses in view.keys.items():
            for use in uses or []:
                materials[use.label, use.kind, None if use.kind == ck.PUBLIC_KEY else name].add(use.material)
        return materials

    there = found(after)
    return any(there[search] - materials for search, materials in found(before).items())


def harm_in_kms(oracle, before, is_wanted):
    """KMS has a public key only as part of its key pair, so the test of the private key covers both keys."""
    keys = oracle.kms_keys()
    uses = {use.reference: use for each in before.keys.values() for use in each or [] if is_wanted(use)}
    private = {use.material for use in uses.values() if use.kind == ck.PRIVATE_KEY}
    every_key = [key for each in keys.values() for key in each]
    return [f"KMS does not do the work of {use.label}" for use in uses.values()
            if not (use.kind == ck.PUBLIC_KEY and use.material in private)
            and not any(oracle.works_in_kms(use, key)
                        for key in (every_key if use.kind == ck.PUBLIC_KEY else keys[use.reference]))]


def harm_to_guards(before, after, users, *, wants_vault, keeps_signing_keys, excluded):
    """Returns descriptions of the problems with the destination's quorums, MFA, and mutual TLS.

    Set 'keeps_signing_keys' if the destination is a clone or the same cluster. 'excluded' contains the settings that
    the user chose to leave behind.
    """
    if not before or not after:
        return []
    harm = [] if after.manages_users else ["nobody can create a user"]
    if wants_vault and before.uses_vault and not after.uses_vault:
        harm.append("nobody can approve the use of vault")
    # A cluster without trust anchors accepts any certificate, so its clients don't need one.
    uses_mtls = bool(before.clients - {None}) and "stranger" not in before.clients
    if uses_mtls and "mtls" not in excluded:
        harm += [f"a client of the CA {name} can't connect" for name in before.clients - after.clients - {None}]
        if {None, "stranger"} & after.clients - before.clients:
            harm.append("a client that the source rejects can connect")
    if "mfa" not in excluded:
        harm += [f"{name} has lost MFA" for name in users & before.has_mfa - after.has_mfa]
    if "quorum" not in excluded:
        if keeps_signing_keys:
            harm += [f"{name} has lost a signing key" for name in users & before.is_registered - after.is_registered]
        if before.needs_approval and not after.needs_approval:
            harm.append("one admin can create users")
    return harm


def harm_on_cluster(before, after, is_wanted, users, *, may_have_more):
    """Returns descriptions of the problems that 'users' would have with their logins and keys on the destination."""
    harm = []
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
            owed = collections.Counter(behavior(use) for use in had if is_wanted(use))
            if name in users and owed - collections.Counter(map(behavior, found)):
                harm.append(f"{name} cannot use {search[0]} as before")
            elif name in users and owed and len(found) > len(had) and not may_have_more:
                harm.append(f"{name} finds another key as {search[0]}")
            elif any(use.material and use.material == each.material and not is_like(use, had, after)
                     for use in found for each in wanted):
                harm.append(f"{name} can do more or less with {search[0]} than before")
    secrets = {use.material for use in wanted if use.material and use.kind != ck.PUBLIC_KEY}
    harm += [f"{name}, whom the source lacks, can use {use.label}"
             for name in sorted(after.keys.keys() - set(before.roles))
             for use in after.keys[name] or [] if use.kind != ck.PUBLIC_KEY and use.material in secrets]
    return harm
