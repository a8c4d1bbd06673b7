"""Generates and runs random migration scenarios for verdicts.py.

This file uses these terms:
- A world is an estate with a small source cluster and its possible destinations.
- A mishap is a disruption, such as a deleted key or a mistyped password. If the cluster rejects it, it has no effect.
- A story is the list of steps that tell() generates from a seed. Each step names a method of World.
- An excuse is a reason why verification may fail even though the migration did no damage.

All steps use only public commands.
"""

import collections
import contextlib
import json
import os
import pathlib
import random
import re
import shutil
import time

import cryptoki as ck
import lab
import oracle
import people
from lab import PASSWORD

SHIM = pathlib.Path(__file__).resolve().parents[1] / "migration" / "runbook-shim.sh"
COLLECT = str(pathlib.Path(__file__).resolve().parents[3] / "scripts" / "collect")
COLLECT_STATE = "collect-state"  # The directory in which collect records the rejected logins.
ROUTES = ("cluster", "clone", "in-place", "kms", "new-cluster", "new-clone")
USERS = {"admin": "admin", "officer": "admin", "alice": "crypto-user", "bob": "crypto-user", "carol": "crypto-user"}
# The commands that generate test keys. KEYS maps the label of each key that a disruption can affect to its owner and
# command. Both keys of a pair have the same label.
AES = "generate-symmetric aes --key-length-bytes 32 --attributes encrypt=true decrypt=true"
HMAC = "generate-symmetric generic-secret --key-length-bytes 32 --attributes sign=true"
EC = "generate-asymmetric-pair ec --curve secp256r1 --private-attributes sign=true"
RSA = ("generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 "
       "--public-attributes encrypt=true wrap=true --private-attributes decrypt=true unwrap=true")
KEYS = {"orders": ("alice", AES), "mac": ("alice", HMAC), "root": ("alice", AES), "inconsistent": ("alice", AES),
        "shared": ("bob", AES), "signer": ("bob", EC), "envelope": ("bob", RSA)}
MAX_RERUNS = 2  # One for the printed steps, and one for those that depend on them.
STALE = "the source has changed since the plan"
CHANGES = " (create|delete|modify|import|unwrap|wrap |generate-[as]|replicate)"

# The source's type is "plain", "store" if it has a KMS key store, or "guarded" if it uses quorums and mutual TLS.
Story = collections.namedtuple("Story", "route source steps")
# The result of one verification, together with the damage ('harm') that the oracle found. 'run' is the exit status of
# migrate.sh, or None if the user collected the inventory and ran 'localhsm verify' separately. 'is_dead_end' is true if
# the printed steps didn't lead to status 0. 'harmful_advice' lists the printed steps that would do needless damage.
Verdict = collections.namedtuple("Verdict", "step run complete harm is_fair output counts_agree is_dead_end "
                                            "harmful_advice", defaults=[True, False, ()])


def secret(label, owner="alice", **more):
    return {"key-type": "aes", "label": label, "owner": owner, "key-length-bytes": 32,
            "attributes": {"encrypt": True, "decrypt": True}, **more}


def add_guards(estate):
    """Registers signing keys and a trust anchor, and creates a key that requires two approvals."""
    with people.Session(estate, estate.clusters["source"]) as session:
        for name in people.KEY_NAMES:
            assert session.login(name, USERS[name]) and session.register(name)
            assert name != "admin" or session.attempt("cluster mtls register-trust-anchor --path first.crt")
            session.attempt("logout")
        assert session.login("bob", "crypto-user") and session.attempt(
            "key generate-asymmetric-pair ec --curve secp256r1 --public-label vault-public --private-label vault "
            "--private-attributes sign=true --share-crypto-users alice --manage-private-key-quorum-value 2 "
            "--use-private-key-quorum-value 2")


def create_source(estate, declaration, has_store):
    """Creates the source cluster, which is declared as for 'localhsm apply', and the users' files."""
    people.create_files(estate)
    source = {"name": "source", "admin-password": PASSWORD, **declaration}
    kms = {"key-stores": [{"name": "store", "cluster": "source", "password": PASSWORD}],
           "keys": [{"aliases": ["alias/volumes"], "key-store": "store"}]}
    estate.lab_command("set", "password-cost", "fast")
    estate.lab_command("set", "lag", "none")
    estate.lab_command("set", "quota-hsms", "--number", "12")
    estate.write("estate.json", json.dumps({"clusters": [source], **({"kms": kms} if has_store else {})}))
    estate.clusters["source"] = estate.lab_command("apply", "estate.json").data["clusters"][0]["cluster-id"]


def prepare(laboratory, source_type):
    """Creates an estate with a source cluster, a clone of it, and a cluster that isn't a clone."""
    estate = lab.Estate(laboratory, source_type)
    source = {"hsm-type": "hsm2m.medium" if source_type == "guarded" else "hsm1.medium",
              "users": [{"username": name, "role": role, "password": PASSWORD} for name, role in USERS.items()
                        if name != "admin"],
              "keys": [secret("orders"), secret("inconsistent"), secret("spare"),
                       secret("mac", **{"key-type": "generic-secret", "attributes": {"sign": True}}),
                       secret("root", attributes={"encrypt": True, "decrypt": True, "extractable": False}),
                       secret("shared", "bob", **{"shared-with": ["alice"]}),
                       {"key-type": "ec", "curve": "secp256r1", "owner": "bob", "private-label": "signer",
                        "public-label": "signer", "private-attributes": {"sign": True},
                        "public-attributes": {"verify": True}},
                       {"key-type": "rsa", "modulus-size-bits": 2048, "owner": "bob", "private-label": "envelope",
                        "public-label": "envelope", "private-attributes": {"decrypt": True, "unwrap": True},
                        "public-attributes": {"encrypt": True, "wrap": True}}]}
    create_source(estate, source, has_store=source_type == "store")
    estate.ask("key", *AES.split(), "--label", "spare", as_user=lab.ALICE)
    if source_type == "guarded":
        add_guards(estate)
    estate.up("clone", "--hsm-type", "hsm2m.medium", "--source-backup-id", estate.newest_backup())
    estate.up("cluster", "--hsm-type", "hsm2m.medium", "--mode", "NON_FIPS")
    os.mkdir(estate.path("shims"))
    for program in ("aws", "cloudhsm-cli"):
        os.chmod(estate.write(f"shims/{program}", SHIM.read_text()), 0o700)
    estate.freeze()
    return estate


def suggested_options(result):
    advice = re.findall(r"--repair (?:cluster|(?:key|user):\w+)|--adopt (?:cluster-|hsm-|0x|arn:)[\w:/-]+",
                        result.stdout + result.stderr)
    return [option.replace(" ", "=") for option in advice]


class World:
    prepare = staticmethod(prepare)

    def __init__(self, estate, story):
        estate.restore()
        self.estate, self.route, self.source = estate, story.route, estate.clusters["source"]
        self.store = story.source == "store" and self.aws(
            "kms", "describe-custom-key-stores")["CustomKeyStores"][0]["CustomKeyStoreId"]
        self.ciphertexts = {}
        if self.store:
            self.encrypt(self.aws("kms", "describe-key", "--key-id", "alias/volumes")["KeyMetadata"]["Arn"])
        self.roles = dict(USERS)
        self.passwords = dict.fromkeys(USERS, PASSWORD)
        # The passwords in the user's credentials file, which may be wrong or missing.
        self.lines = dict(self.passwords)
        self.signing_keys = people.SIGNING_KEYS
        self.options, self.allows_new, self.users_there, self.brings_all_users = (), False, set(), False
        # self.late has the keys and users created after the plan. self.excuses has reasons why verification may fail.
        self.late, self.excuses = set(), set()
        self.undecided = set()    # The labels of the keys for which the plan found no migration method.
        self.created_there = set()    # The users that other people created on the destination.
        self.left = {}    # The labels, by reference, of the keys that the user excluded on the runbook's advice.
        self.last_plan = None    # The arguments of the last successful call of write_plan().
        self.repeats_first_plan = False
        self.planned_mfa = set()    # The users who had MFA on the source when it was last planned.
        self.verified_lists = None    # The inventory of the last 'verify' step.
        self.guards_before, self.mtls_change, self.lost_evidence = None, None, set()
        self.count, self.before, self.lists, self.plans_lists, self.verdicts = 0, None, None, None, []

    @staticmethod
    def can_play(names):
        """Returns true if a story with these steps has a plan before the first step that needs one."""
        return "plan" in names and {"run", "finish", "kill_run", "verify", "collect_again"}.isdisjoint(
            names[:names.index("plan")])

    def take_step(self, name, *arguments):
        getattr(self, name)(*arguments)
        if name != "verify" and (name, *arguments[:1]) != ("plan", "lists"):
            self.lists = None

    def aws(self, *words):
        return json.loads(self.estate.run("localhsm", *words).stdout or "{}")

    def encrypt(self, key):
        self.ciphertexts[key] = self.aws("kms", "encrypt", "--key-id", key, "--plaintext", "YQ==")["CiphertextBlob"]

    def cluster(self, side):
        """Returns the ID of the source or destination cluster, or None if there is no destination cluster."""
        if side == "source" or self.route == "in-place":
            return self.source
        return self.estate.clusters.get(self.route) or self.created_cluster()

    def created_cluster(self):
        record = pathlib.Path(self.estate.path("book", "destination-rehearsal.txt"))
        return record.read_text().strip() if record.exists() else None

    def has_migrated(self):
        return self.route == "in-place" and self.describe(self.source)["HsmType"] != "hsm1.medium"

    def describe(self, cluster):
        return self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={cluster}")["Clusters"][0]

    def list_users(self, cluster):
        """Returns no users if the client can't reach the cluster."""
        result = self.estate.cli("user", "list", "--cluster-id", cluster)
        return result.data["users"] if result.status == 0 else []

    def cli(self, side, user, line, password=None):
        """Runs a cloudhsm-cli command on the source or destination, and returns a true value if it succeeds."""
        cluster = self.cluster(side)
        if cluster == self.source and not self.has_migrated():
            self.excuses.add(STALE)
        login = {"CLOUDHSM_ROLE": self.roles[user], "CLOUDHSM_PIN": f"{user}:{password or PASSWORD}"}
        return cluster and self.estate.cli(*line.split(), "--cluster-id", cluster, as_user=login).status == 0

    @contextlib.contextmanager
    def session(self, side, user):
        """Yields a logged-in session, or None if the user can't log in.

        Except for an in-place migration, changes to users or policies don't make the plan outdated.
        """
        cluster = self.cluster(side)
        if self.route == "in-place" and not self.has_migrated():
            self.excuses.add(STALE)
        if not cluster or self.estate.cli("user", "list", "--cluster-id", cluster).status != 0:
            yield None
            return
        with people.Session(self.estate, cluster) as session:
            yield session if session.login(user, self.roles[user]) else None

    def as_admin(self, side, service, *lines):
        with self.session(side, "admin") as session:
            return session and all(session.as_admin(line, service) for line in lines)

    def lose_evidence(self, what):
        """Records a loss of evidence. A secret can't be verified once it is unextractable and the progress is lost."""
        self.lost_evidence.add(what)
        if len(self.lost_evidence) > 1:
            self.excuses.add("a secret can't be compared")

    def number(self, word):
        self.count += 1
        return f"{word}{self.count}"

    def generate(self, side, user, label, like):
        command = KEYS[like][1]
        labels = f"--public-label {label} --private-label {label}" if command in (EC, RSA) else f"--label {label}"
        return self.cli(side, user, f"key {command} {labels}")

    def on_key(self, side, label, command, half="private"):
        # After you repair a key that the plan couldn't decide on, both the run and verify ask for a new plan.
        if label in self.undecided:
            self.excuses.add(STALE)
        # They also do if the original of a clone's key is deleted before any run has verified that key.
        if (side, command) == ("source", "delete") and "clone" in self.route and not any(
                verdict.step == "run" for verdict in self.verdicts):
            self.excuses.add(STALE)
        only = f" attr.class={half}-key" if KEYS[label][1] in (EC, RSA) else ""
        return self.cli(side, KEYS[label][0], f"key {command} --filter attr.label={label}{only}")

    def create_user(self, side, name, role):
        is_created = self.cli(side, "admin", f"user create --username {name} --role {role} --password {PASSWORD}")
        if is_created and side == "destination":
            self.created_there.add(name)
        return is_created

    def add_user(self, side, name, role):
        if self.create_user(side, name, role):
            self.roles[name], self.passwords[name], self.lines[name] = role, PASSWORD, PASSWORD

    # The following methods are the disruptions that a scenario can contain.

    def delete_key(self, side, label):
        self.on_key(side, label, "delete")

    def swap_key(self, side, label):
        is_swapped = self.on_key(side, label, "delete") and self.generate(side, KEYS[label][0], label, label)
        if is_swapped and side == "source":
            self.late.add(label)

    def disable_key(self, side, label):
        name = {AES: "encrypt", RSA: "unwrap"}.get(KEYS[label][1], "sign")
        self.on_key(side, label, f"set-attribute --name {name} --value false")

    def restrict_pair(self, side, *names):
        """Turns off attributes of the RSA key pair. Only 'wrap' belongs to the public key."""
        for name in names:
            self.on_key(side, "envelope", f"set-attribute --name {name} --value false",
                        "public" if name == "wrap" else "private")

    def seal_key(self, side, label):
        if self.on_key(side, label, "set-attribute --name extractable --value false") and label == "mac":
            self.lose_evidence("export")

    def harden_key(self, side, label):
        self.on_key(side, label, "set-attribute --name destroyable --value false")

    def rename_key(self, side, label):
        self.on_key(side, label, f"set-attribute --name label --value {self.number('renamed')}")

    def rotate_key(self, side, label):
        """Renames a key, and gives its label to a new key."""
        is_rotated = (self.on_key(side, label, f"set-attribute --name label --value {self.number('retired')}")
                      and self.generate(side, KEYS[label][0], label, label))
        if is_rotated and side == "source":
            self.late.add(label)

    def share_key(self, side, label):
        self.on_key(side, label, "share --username carol --role crypto-user")

    def unshare_key(self, side):
        self.on_key(side, "shared", "unshare --username alice --role crypto-user")

    def make_namesake(self, user, label):
        self.create_user("destination", user, "crypto-user")
        self.generate("destination", user, label, label)

    def make_key(self, side, user):
        label = self.number("late")
        if self.generate(side, user, label, "orders") and side == "source":
            self.late.add(label)

    def make_user(self, side, role):
        name = self.number("user")
        self.add_user(side, name, role)
        if side == "source":
            self.late.add(name)

    def delete_user(self, side, user):
        self.cli(side, "admin", f"user delete --username {user} --role {USERS[user]}")

    def lock_user(self, side, user):
        for _ in range(12):
            self.cli(side, user, "key list", "Wr0ng-pass")
        if side == "source":
            self.excuses.add("a user of the source is locked")

    def change_password(self, user):
        self.cli("destination", "admin",
                 f"user change-password --username {user} --role {USERS[user]} --password 0ther-pass")

    def take_name(self, user):
        self.create_user("destination", user, "admin")

    def miss_change(self, side, label):
        """Changes a key attribute on all HSMs but one."""
        if not self.cluster(side):
            return
        hsm = self.describe(self.cluster(side))["Hsms"][-1]["HsmId"]
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "lost-write")
        if self.on_key(side, label, "set-attribute --name derive --value true"):
            self.excuses.add("the HSMs disagree")
        self.estate.lab_command("fault", "clear")

    def forget_line(self, user):
        self.lines.pop(user, None)

    def mistype_line(self, user):
        if user in self.passwords:
            self.lines[user] = "Typ0-pass"

    def make_store_key(self):
        key = self.store and self.aws("kms", "create-key", "--origin", "AWS_CLOUDHSM", "--custom-key-store-id",
                                      self.store)["KeyMetadata"]["Arn"]
        if key:
            self.encrypt(key)
            self.late.add(key)
            if not self.has_migrated():
                self.excuses.add(STALE)

    def delete_store_key(self):
        """Deletes the oldest key of the KMS custom key store from the destination cluster."""
        cluster, where = self.cluster("destination"), ("--custom-key-store-id", self.store)
        if not (self.store and cluster) or self.route == "in-place" and not self.has_migrated():
            return
        if cluster == self.source:
            self.aws("kms", "disconnect-custom-key-store", *where)
        self.cli("destination", "admin",
                 f"user change-password --username kmsuser --role crypto-user --password {PASSWORD}")
        self.estate.cli("key", "delete", "--filter", f"attr.label={next(iter(self.ciphertexts))}", "--cluster-id",
                        cluster, as_user={"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"kmsuser:{PASSWORD}"})
        if cluster == self.source:
            self.aws("kms", "update-custom-key-store", *where, "--key-store-password", PASSWORD)
            self.aws("kms", "connect-custom-key-store", *where)

    def harm_kms_key(self, label, *operation):
        for key in self.aws("kms", "list-keys")["Keys"]:
            where = "--key-id", key["KeyId"]
            if self.aws("kms", "describe-key", *where)["KeyMetadata"]["Description"].endswith(f": {label}"):
                self.aws("kms", *operation, *where)

    def lose_progress(self):
        shutil.rmtree(self.estate.path("book", "state"), ignore_errors=True)
        self.lose_evidence("progress")

    def register(self, side, user):
        with self.session(side, user) as session:
            if session:
                session.register(user)

    def enable_mfa(self, side):
        with self.session(side, "officer") as session:
            if session:
                session.enable_mfa("officer")

    def disable_mfa(self):
        self.as_admin("source", "user", "user change-password --username officer --role admin "
                      f"--password {PASSWORD} --deregister-mfa true")

    def raise_quorum(self, side):
        for name in people.ADMINS:
            self.register(side, name)
        self.as_admin(side, "quorum", *(f"quorum token-sign set-quorum-value --service {service} --value 2"
                                        for service in ("quorum", "user")))

    def deregister(self, side, user):
        """Deregisters a user's signing key as an admin, without changing the user's password."""
        is_reset = self.as_admin(side, "user", f"user change-password --username {user} --role {USERS[user]} "
                                 f"--password {PASSWORD} --deregister-quorum true")
        if is_reset and side == "source" and user != "officer":
            self.excuses.add("a key of the source has too few approvers")

    def dismiss_officer(self, side):
        self.as_admin(side, "user", "user delete --username officer --role admin")

    def change_anchors(self, side, action):
        add, drop = ("cluster mtls register-trust-anchor --path second.crt",
                     "cluster mtls deregister-trust-anchor --certificate-reference 0x01")
        if self.mtls_change != "enforcement":
            self.mtls_change = "anchors"
            self.as_admin(side, "cluster", *{"add": [add], "drop": [drop], "replace": [add, drop]}[action])

    def enforce_mtls(self, side):
        """Enforces mutual TLS, after giving the operator's client a certificate so that it can still connect."""
        if self.mtls_change == "anchors" or not self.cluster(side) or self.route == "in-place":
            return
        if self.describe(self.cluster(side))["HsmType"] == "hsm1.medium":
            return
        self.mtls_change, config = "enforcement", self.estate.config()
        config["clusters"] = [people.with_certificate(entry, self.estate.work, "first")
                              if entry["cluster"].get("cluster_id") == self.cluster(side) else entry
                              for entry in config["clusters"]]
        pathlib.Path(self.estate.config_path()).write_text(json.dumps(config))
        self.as_admin(side, "cluster", "cluster mtls register-trust-anchor --path first.crt")
        self.as_admin(side, "cluster", "cluster mtls set-enforcement --level cluster")

    def remove_hsm(self):
        cluster = self.cluster("destination")
        hsms = self.describe(cluster)["Hsms"] if cluster and (cluster != self.source or self.has_migrated()) else []
        if len(hsms) > 1:
            self.aws("cloudhsmv2", "delete-hsm", "--cluster-id", cluster, "--hsm-id", hsms[-1]["HsmId"])
            self.excuses.add("the destination has one HSM")

    # The following methods are the steps of the person who performs the migration.

    def restore_lines(self):
        shutil.rmtree(self.estate.path(COLLECT_STATE), ignore_errors=True)
        self.lines = dict(self.passwords)

    def replicate_store_keys(self):
        """Replicates the KMS key store's keys to a clone, as migrate.sh and 'localhsm verify' advise."""
        for key in self.ciphertexts if "clone" in self.route and self.cluster("destination") else []:
            self.estate.cli("key", "replicate", "--filter", f"attr.label={key}", "--source-cluster-id", self.source,
                            "--destination-cluster-id", self.cluster("destination"), as_user=lab.ADMIN,
                            env={f"DESTINATION_{name}": value for name, value in lab.ADMIN.items()})

    def allow_new_keys(self):
        self.allows_new = True

    def credentials(self):
        """Returns each (name, role, password) to log in with. Omits excluded users, whose failed logins would make the
        inventory incomplete.
        """
        return [(name, self.roles[name], password) for name, password in self.lines.items() if name not in self.options]

    def write_lines(self):
        self.estate.write("people", "".join(f"{role} {name}:{password}\n"
                                            for name, role, password in self.credentials()))

    def collect(self):
        """Collects an inventory and returns its directory. Reuses the last inventory if nothing has changed since."""
        if not self.lists:
            self.lists = self.number("lists")
            self.collect_into(self.lists)
        return self.lists

    def collect_into(self, directory, forgets_kms=False):
        clusters = {self.source, self.cluster("destination")} - {None}
        self.write_lines()
        result = self.estate.run("localhsm", "run", "--", "sh", COLLECT,
                                 *(word for cluster in sorted(clusters) for word in ("--cluster-id", cluster)),
                                 *(["--kms", "us-east-1"] if self.route == "kms" and not forgets_kms else []),
                                 "--signing-keys", self.signing_keys, "--credentials", "people", directory,
                                 env={"XDG_STATE_HOME": self.estate.path(COLLECT_STATE)})
        # Inventories are dated in whole seconds. Wait for the next second, so that a later inventory has a later date.
        time.sleep(1 - time.time() % 1)
        return result

    def new_destination(self):
        """Returns the options of 'localhsm plan' for a destination that isn't an existing second cluster."""
        return {"in-place": ["--to", "cluster"], "kms": ["--to", "kms"],
                "new-cluster": ["--to", "cluster", "--mode", "NON_FIPS"],
                "new-clone": ["--to", "cluster", "--region", "us-east-1"]}.get(self.route)

    def plan_again(self, basis, *options):
        """Repeats the first plan's command, as the runbook advises. A plan for a new cluster can't see the copies."""
        self.repeats_first_plan = self.route.startswith("new-")
        self.plan(basis, *options)
        self.repeats_first_plan = False

    def plan(self, basis, *options):
        """Runs 'localhsm plan'. After an in-place migration, reuses the earlier inventory, which shows the old source.
        """
        target = self.new_destination()
        if not target or self.cluster("destination") not in (None, self.source) and not self.repeats_first_plan:
            target = ["--destination-cluster-id", self.cluster("destination")]
        if self.has_migrated():
            if not self.plans_lists:
                return
        else:
            self.plans_lists = self.collect() if basis == "lists" else None
            self.late = set()
            self.note_users_there()
            self.note_mfa()
            self.excuses -= {STALE, "the plan lacked a password"}
            if self.plans_lists and self.lines != self.passwords:
                self.excuses.add("the plan lacked a password")
            if self.route == "in-place":
                with oracle.Oracle(self.estate) as truth:
                    self.guards_before = truth.guards(self.source)
                    self.before = truth.view(self.source, self.passwords, unlock=True)
        self.left = {reference: label for reference, label in self.source_labels().items() if reference in self.left}
        self.write_plan(*target, *(["--inventory", self.plans_lists] if self.plans_lists else []), options=options)

    def write_plan(self, *arguments, options):
        result = self.estate.run("localhsm", "plan", "--source-cluster-id", self.source, *arguments, *options,
                                 *(["--leave-key", *self.left] if self.left else []), "--runbook", "book")
        if result.status == 0:
            self.last_plan, self.options = arguments, options
            if "--inventory" not in arguments:
                self.note_mfa()
            self.undecided = {key["label"] for key in json.loads(self.estate.read("book/plan.json"))["keys"]
                              if key["route"] == "undecided"}
        else:
            self.excuses.add(STALE)

    def note_mfa(self):
        self.planned_mfa = {user["username"] for user in self.list_users(self.source) if user["mfa"]}

    def source_labels(self):
        answer = self.estate.cli("key", "list", "--max-items", "999", "--cluster-id", self.source, as_user=lab.ADMIN)
        return {key["key-reference"]: key["attributes"]["label"] for key in answer.data["matched_keys"]}

    def leave_keys(self, output):
        """Plans again with the exclusion that a run suggests, unless that names a key that could be migrated."""
        advice = re.search("^ +--leave-key (0x.*)", output, re.M)
        if not advice:
            return False
        labels = self.source_labels()
        named = {reference: labels[reference] for reference in advice[1].split()}
        with oracle.Oracle(self.estate) as truth:
            view = truth.view(self.source, self.passwords, unlock=True)
        stuck = oracle.stuck_keys(view)
        movable = {use.reference for uses in view.keys.values() for use in uses or []
                   if use.reference not in stuck and use.label not in self.undecided
                   and not (self.route == "kms" and use.kind == ck.PUBLIC_KEY)}
        if movable.intersection(named):
            return False
        self.left.update(named)
        self.write_plan(*self.last_plan, options=self.options)
        return True

    def register_anchor(self):
        """Registers the source's first trust anchor on an unrelated destination, as migrate.sh advises."""
        self.as_admin("destination", "cluster", "cluster mtls register-trust-anchor --path first.crt")

    def note_users_there(self):
        """Records which users the destination has or will get anyway. A key filter doesn't exclude those users."""
        cluster = None if self.repeats_first_plan else self.cluster("destination")
        answer = cluster and self.estate.cli("user", "list", "--cluster-id", cluster).answer
        self.brings_all_users = self.route == "new-clone" and not cluster
        self.users_there = ({user["username"] for user in answer["data"]["users"]}
                            if answer and not answer["error_code"] else {"admin"})

    def migrate(self, *options, **env):
        self.write_lines()
        if json.loads(self.estate.read("book/plan.json"))["destination"]["kind"] == "new-cluster":
            options += "--ca-cert", "cluster-ca.crt", "--ca-key", f"{people.SIGNING_KEYS}/admin.pem"
        script = 'export RUNBOOK=$$ PATH="$PWD/shims:$PATH"; exec bash "$@"' if env else 'exec bash "$@"'
        return self.estate.run("localhsm", "run", "--", "sh", "-c", f"sh -c '{script}' sh \"$@\"; exit $?", "sh",
                               "book/migrate.sh", "--rehearsal", "--credentials", "people",
                               "--signing-keys", self.signing_keys,
                               *["--allow-new-keys"] * self.allows_new, *options,
                               env={"HOME": self.estate.path("home"), **env}, timeout=1200)

    def run(self):
        """Runs the runbook. If it stops or declines a change, runs it again with the options that it suggests."""
        rejected = self.rejected_logins()
        result, options = self.migrate(), []
        if self.leave_keys(result.stderr):
            result = self.migrate()
        while set(suggested_options(result)) - set(options):
            options += suggested_options(result)
            result = self.migrate(*options)
        self.judge_run(result, rejected)

    def finish(self):
        """Like run(), but if the preflight passes, follows the printed steps until the migration is complete."""
        rejected = self.rejected_logins()
        result = self.migrate("--preflight")
        if self.leave_keys(result.stdout):
            result = self.migrate("--preflight")
        if result.status != 0:
            self.run()
            return
        result, options, outputs = self.migrate(), [], []
        while result.status != 0 and len(outputs) < MAX_RERUNS:
            outputs.append(str(result))
            options += sorted(set(suggested_options(result)) - set(options))
            self.follow_steps(result.stdout + result.stderr)
            result = self.migrate(*options)
        self.judge_run(result, rejected)
        verdict = self.verdicts[-1]
        self.verdicts[-1] = verdict._replace(is_dead_end=result.status != 0,
                                             output="\n".join([*outputs[:1], verdict.output]))

    def follow_steps(self, output):
        """Does what a run asks the destination's users to do. A quorum comes last, as it does in the summary."""
        if "missing some of the source's mutual TLS trust anchors" in output:
            self.copy_anchors()
        if "The source enforces mutual TLS, but" in output:
            self.enforce_mtls("destination")
        if "User officer has MFA" in output:
            self.enable_mfa("destination")
        for names in re.findall(r"User (\w+) must register a|token-sign register': (.*)", output):
            for name in sorted(people.KEY_NAMES.keys() & re.findall(r"\w+", "".join(names))):
                self.register("destination", name)
        for names in re.findall(r"Delete them from the clone\.((?:\n    \w+)+)", output):
            for name in names.split():
                self.as_admin("destination", "user", f"user delete --username {name} --role {self.roles[name]}")
        for line in re.findall(r"quorum token-sign set-quorum-value --service \w+ --value \d+", output):
            self.as_admin("destination", "quorum", line)

    def copy_anchors(self):
        """Replaces the destination's own trust anchors if there is no room for the source's."""
        def list_anchors(side):
            answer = self.estate.ask("cluster", "mtls", "list-trust-anchors", "--cluster-id", self.cluster(side))
            return {anchor["certificate"]: anchor["certificate-reference"] for anchor in answer["trust_anchors"]}

        wanted, actual = list_anchors("source"), list_anchors("destination")
        for certificate in sorted(wanted.keys() - actual.keys()):
            register = f"cluster mtls register-trust-anchor --path {self.estate.write('anchor.crt', certificate)}"
            extra = sorted(actual.keys() - wanted.keys())
            if not self.as_admin("destination", "cluster", register) and extra:
                deregister = f"cluster mtls deregister-trust-anchor --certificate-reference {actual.pop(extra[0])}"
                self.as_admin("destination", "cluster", deregister, register)

    def judge_run(self, result, rejected):
        command = re.search("^To verify the migration, run this command: (.*)", result.stdout, re.M)
        if command:
            self.excuses.discard("a run was killed")
            self.judge("run", result, self.estate.shell(command[1], check=False), rejected)
        else:
            # The runbook stopped without an inventory. That is valid only if the plan is outdated or an input is
            # missing, or if the destination has a defect that would outlast the migration. A password that only the
            # destination rejects is no reason to stop.
            is_fair = self.is_fair() and not rejected[self.source] and not self.has_lasting_defect()
            self.verdicts.append(Verdict("stop", result.status, False, [], is_fair, str(result)))

    def has_lasting_defect(self):
        """Returns true if the destination has a locked user, or another key with the label of a source key."""
        cluster = self.cluster("destination")
        if cluster in (None, self.source):
            return False
        if any(user["locked"] == "true" for user in self.list_users(cluster)):
            return True
        with oracle.Oracle(self.estate) as truth:
            before, after = (truth.view(each, self.passwords) for each in (self.source, cluster))
        return oracle.has_label_conflict(before, after)

    def kill_run(self, number):
        self.leave_keys(self.migrate("--dry-run").stderr)
        self.migrate(CALLS=self.estate.write("calls", ""), KILL_PATTERN=CHANGES, KILL_AFTER=str(number))
        self.excuses.add("a run was killed")

    def let_aws_migrate(self):
        self.aws("cloudhsmv2", "modify-cluster", "--cluster-id", self.source, "--hsm-type", "hsm2m.medium")

    def verify(self):
        rejected = self.rejected_logins()
        self.verified_lists = self.collect()
        self.verify_inventory(self.verified_lists, rejected)

    def collect_again(self, way):
        """Updates a copy of the last verified inventory, and verifies it. Only the way "over" replaces every file."""
        rejected, lists = self.rejected_logins(), self.number("lists")
        if self.verified_lists:
            shutil.copytree(self.estate.path(self.verified_lists), self.estate.path(lists))
        self.collect_into(f"{lists}/newer" if way == "beside" else lists, forgets_kms=way == "without-kms")
        self.verify_inventory(lists, rejected)
        if way != "over":
            self.verdicts[-1] = self.verdicts[-1]._replace(is_fair=False)

    def verify_inventory(self, lists, rejected):
        self.judge("verify", None, self.estate.run("localhsm", "verify", "--plan", "book/plan.json", "--inventory",
                                                   lists, *["--allow-new-keys"] * self.allows_new), rejected)

    # The following methods use the oracle to determine the correct verification result.

    def is_wanted(self, use):
        """Returns whether the key should be migrated, given the options that the user passed to plan and verify."""
        if "--leave-key" in self.options and use.label == "spare" or use.reference in self.left:
            return False
        return self.route == "in-place" or not ("--filter" in self.options and use.type != ck.AES
                                                or self.allows_new and use.label in self.late)

    def wanted_users(self, before):
        users = set(before.roles) - {"officer"} if "--leave-user" in self.options else set(before.roles)
        if self.route == "in-place":
            return users
        if "--filter" in self.options and not self.brings_all_users:
            stuck = set() if "clone" in self.route else oracle.stuck_keys(before)
            users = {name for name in users if name in self.users_there or any(
                self.is_wanted(use) and use.reference not in stuck for use in before.keys.get(name) or [])}
        return users - self.late if self.allows_new else users

    def find_harm(self):
        in_place, takes_all = self.route == "in-place", "clone" in self.route or self.route == "in-place"
        with oracle.Oracle(self.estate) as truth:
            guards = [] if self.route == "kms" else [self.guards_before if in_place else truth.guards(self.source),
                                                     truth.guards(self.cluster("destination"))]
            if guards and guards[0]:
                guards[0] = guards[0]._replace(has_mfa=guards[0].has_mfa | self.planned_mfa)
            before = self.before if in_place else truth.view(self.source, self.passwords, unlock=True)
            if self.route == "kms":
                return oracle.harm_in_kms(truth, before, self.is_wanted) + self.store_harm(self.ciphertexts)
            # Skip admins without a correct password in the credentials file, because no tool could test their logins.
            known = {name: password for name, password in self.passwords.items()
                     if self.lines.get(name) == password or self.roles[name] != "admin"}
            after = truth.view(self.cluster("destination"), known)
            before = before._replace(logs_in={name: before.logs_in.get(name) and name in self.lines for name in known})
            harm = oracle.harm_on_cluster(before, after, self.is_wanted, self.wanted_users(before),
                                          may_have_more=in_place)
            harm += oracle.harm_to_guards(*guards, self.wanted_users(before), keeps_signing_keys=takes_all,
                                          wants_vault="--filter" not in self.options
                                          and "vault" not in self.left.values(), excluded=self.options)
            if self.route == "new-clone":
                harm += [f"the clone inherited {name}, whom the source no longer has" for name in sorted(
                    after.roles.keys() - before.roles.keys() - self.created_there - set(self.options))]
            if in_place and truth.hsm_type(self.source) != "hsm2m.medium":
                harm.append("the cluster has the old HSMs")
            if self.store and takes_all and after.roles:
                return harm + self.store_harm(truth.lost_store_keys(self.store, self.cluster("destination"),
                                                                    self.ciphertexts))
            return harm + self.store_harm(self.ciphertexts)

    def store_harm(self, lost_keys):
        """Only a clone, or the source itself, can have the keys of the KMS key store."""
        return [f"the destination lacks the key store's key {key}" for key in lost_keys
                if key not in self.left.values() and not (self.allows_new and key in self.late)]

    def rejected_logins(self):
        """Maps each cluster to the users in the credentials file whose logins it rejects.

        A rejected login is missing data, so a tool is right not to pass. Call this before the tool runs, so that a tool
        that locks a user out can't provide its own excuse.
        """
        with oracle.Oracle(self.estate) as truth:
            return {cluster: truth.rejected_logins(cluster, self.credentials())
                    for cluster in {self.source, self.cluster("destination")} - {None}}

    def is_fair(self):
        return not self.excuses and self.lines == self.passwords

    def judge(self, step, run, verification, rejected):
        counts = run and run.status == verification.status == 0 and re.search(r"^\d+ of \d+ keys? .*", run.stdout, re.M)
        counts_agree = not counts or verification.data["summary"].endswith(": " + counts[0].replace(". ", "; "))
        is_fair = self.is_fair() and not any(rejected.values())
        self.verdicts.append(Verdict(step, run and run.status, verification.status == 0, self.find_harm(),
                                     is_fair, f"{run or ''}\n{verification}", counts_agree))


def choose_guard_mishap(chance, side):
    """Returns a change to signing keys, MFA, quorum values, mutual TLS, or the users who approve."""
    return chance.choice([
        ("register", side, chance.choice(sorted(people.KEY_NAMES))), ("enable_mfa", side), ("raise_quorum", side),
        ("dismiss_officer", side), ("enforce_mtls", side),
        *[("deregister", side, chance.choice(["alice", "bob", "officer"]))] * 2,
        *[("change_anchors", side, chance.choice(["add", "drop", "replace"]))] * 2])


def choose_mishap(chance, route, side):
    label, user = chance.choice(sorted(KEYS)), chance.choice(["alice", "bob", "carol", "officer"])
    mishaps = [("forget_line", user), ("mistype_line", user), ("lose_progress",)]
    if route == "kms" and side == "destination":
        operation = chance.choice(["disable-key", "delete-imported-key-material", "schedule-key-deletion"])
        return chance.choice([("harm_kms_key", label, operation)] * 4 + mishaps)
    mishaps += [(name, side, label) for name in ("delete_key", "swap_key", "disable_key", "seal_key", "rename_key",
                                                 "rotate_key", "share_key", "share_key", "miss_change", "harden_key")]
    mishaps += [("unshare_key", side), ("make_key", side, chance.choice(["alice", "carol"])), ("lock_user", side, user),
                ("make_user", side, chance.choice(["admin", "crypto-user"])),
                ("delete_user", side, chance.choice(["carol", "officer"]))]
    restriction = chance.choice([["wrap"], ["decrypt"], ["wrap", "decrypt"], ["decrypt", "modifiable"]])
    mishaps += [("restrict_pair", side, *restriction)] * 3
    if side == "source":
        return chance.choice(mishaps + [("make_key", side, "bob"), ("delete_user", side, "officer")])
    return chance.choice(mishaps + [("make_namesake", chance.choice(["alice", "alice", "bob"]), label)] * 3 +
                         [("change_password", user), ("take_name", "carol"), ("remove_hsm",)])


def tell(seed):
    """Generates the scenario for a seed: plan, run, verify, plan again, and verify, with random disruptions between.

    Some scenarios then plan a third time after a key has changed, or collect into a directory that has an inventory.
    In some, the user follows the steps that the first run prints.
    """
    chance, route = random.Random(seed), ROUTES[seed % len(ROUTES)]
    has_store = chance.random() < (0.6 if "clone" in route else 0.3)
    is_guarded = not has_store and route not in ("in-place", "kms") and chance.random() < 0.7

    def mishap(side):
        if has_store and chance.random() < 0.3:
            return chance.choice([("make_store_key",), ("delete_store_key",)])
        # The oracle needs a single admin to test a key store, so scenarios with a key store never get a quorum.
        if not has_store and chance.random() < (0.7 if is_guarded else 0.35):
            return choose_guard_mishap(chance, side)
        return choose_mishap(chance, route, side)

    def mishaps(odds, *sides):
        return [mishap(chance.choice(sides)) for _ in range(2) if chance.random() < odds]

    def maybe(odds, *step):
        return [step] * (chance.random() < odds)

    def plan():
        return "plan", chance.choice(["lists", "lists", "estate"]), *options

    options = chance.choice([(), (), (), ("--filter", "attr.key-type=aes"), ("--leave-key", "spare"),
                             ("--leave-user", "officer"),
                             ("--leave-setting", "quorum", "mfa", "mtls") if route != "kms" else ()])
    sides = ("source", "destination") if route in ("cluster", "clone") else ("source",)
    by_aws = route == "in-place" and (has_store or chance.random() < 0.3)
    steps = [*mishaps(0.4, *sides), plan(), *maybe(0.3, "restore_lines"), *mishaps(0.15, *sides),
             *maybe(0.2, "allow_new_keys"), *maybe(0.1, "kill_run", chance.randint(1, 12)),
             *([("let_aws_migrate",), ("verify",)] if by_aws else [("run",)]),
             *maybe(0.8 * (is_guarded and route.endswith("cluster")), "register_anchor"),
             *mishaps(0.55, "source", "destination", "destination"), ("verify",),
             *maybe(0.7, "restore_lines"), *maybe(0.5 * has_store, "replicate_store_keys"),
             plan(), ("verify",), *maybe(0.5, "run")]
    label = chance.choice(sorted(KEYS))
    if chance.random() < 0.6:
        steps += [(chance.choice(["seal_key", "seal_key", "delete_key", "swap_key"]), "source", label),
                  *maybe(0.5, "seal_key", "destination", label), ("plan_again", *plan()[1:]),
                  *maybe(0.3, "delete_key", "destination", label), *maybe(0.7 * (not by_aws), "run"), ("verify",)]
    if chance.random() < 0.6:
        steps += [mishap("destination"),
                  ("collect_again", chance.choice(["over", "beside", *["without-kms"] * (route == "kms")]))]
    if route not in ("in-place", "kms") and not has_store and chance.random() < 0.2:
        at = next(index for index, step in enumerate(steps) if step[0] == "plan")
        steps[at:at + 1] = ("enable_mfa", "source"), steps[at], ("disable_mfa",)
    if not by_aws and chance.random() < 0.6:
        steps[steps.index(("run",))] = ("finish",)
    return Story(route, "store" if has_store else "guarded" if is_guarded else "plain", tuple(steps))
