"""Generates small clusters with random problems for worlds.py.

A "world" is a cluster that starts out healthy, together with what its users know. A "mishap" is a random disruption,
such as a locked user or a deleted backup. Each mishap is a method of World, and uses only public commands.
"""

import contextlib
import copy
import random
import time

import recipes
from checking import AES, role_of
from lab import PASSWORD
from oracle import values_of_each_hsm
from people import FIRST_KEY, OTHER_KEY, Key, Knowledge, Person, Session, State

FAR_REGION = "eu-west-1"
SYNC_SECONDS = 300  # The interval at which HSMs copy missing keys from each other.
CRYPTO_USERS = ("alice", "bob", "carol")
PAIR = "key generate-asymmetric-pair ec --curve secp256r1 --private-attributes sign=true extractable=false"
# The client certificate expires after eight days, and the second trust anchor after five.
CERTIFICATES = """set -e
new() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -keyout "$1.key" "${@:2}"; }
new root -x509 -days 3650 -out root.crt
new second -x509 -days 5 -out second.crt
new client -out client.csr
openssl x509 -req -in client.csr -CA root.crt -CAkey root.key -days 8 -out client.crt \\
    -extfile <(echo basicConstraints=CA:FALSE)
"""
# Each healthy starting configuration has an HSM count, an admin count, a quorum value, and an optional feature.
SOUND_WORLDS = {
    "pair": (2, 2, 1, ""), "solo": (3, 1, 1, "store"), "board": (3, 3, 2, "store"), "full house": (3, 3, 3, ""),
    "guarded": (3, 3, 1, "mtls"),
}
MADE = {}  # Maps each configuration that has been built to its users' knowledge and the time it was ready.


class World:
    """Applies disruptions to a cluster. The cluster may reject one, so self.known records only what succeeded."""

    def __init__(self, estate, known):
        self.estate, self.known, self.story = estate, known, []
        self.cluster = estate.clusters["source"]
        self.chance = random.Random(0)
        self.broken = set()  # The HSMs that have a permanent fault.

    def pick(self, choices):
        return self.chance.choice(sorted(choices))

    def localhsm(self, line):
        result = self.estate.run("localhsm", *line.split())
        self.story.append(f"localhsm {line}" + " (refused)" * (result.status != 0))
        return result.status == 0 and (result.answer if result.stdout else True)

    def hsms(self):
        cluster, = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
        return [hsm["HsmId"] for hsm in cluster["Hsms"] if hsm["State"] == "ACTIVE"]

    def act(self, names, what, action):
        """Runs action(session) as the first user in 'names' who can log in."""
        with Session(self.estate, self.known) as session:
            data = any(session.login(name) for name in names) and action(session)
            self.story.append(f"{session.name}: {what}" + " (refused)" * (not data))
        return data

    def admin(self, line, service="user"):
        return self.act(self.known.of_role("admin"), line, lambda session: session.as_admin(line, service))

    def owner(self, reference, command, options=""):
        line = f"key {command} --filter key-reference={reference} {options}"
        return self.act([self.known.keys[reference].owner], line,
                        lambda session: session.on_key(line, "key-management", reference))

    def on_user(self, command, name, options=""):
        return self.admin(f"user {command} --username {name} --role {role_of(name)} {options}")

    def somebody(self):
        return self.pick(set(self.known.of_role(self.pick(("admin", "crypto-user")))) or {"admin"})

    def new_password_of(self, name):
        return f"Passw0rd-{len(self.known.people[name].passwords)}"

    @contextlib.contextmanager
    def missed(self):
        """Makes up to two HSMs miss the changes in the 'with' block.

        At least one HSM always gets the change. A change that no HSM stored would be impossible to detect.
        """
        hsms = [hsm for hsm in self.hsms() if hsm not in self.broken]
        kind = self.chance.choice(("unreachable", "unreachable", "lost-write"))
        missing = self.chance.sample(hsms, max(0, min(len(hsms) - 1, self.chance.choice((1, 1, 2)))))
        for hsm in missing:
            self.localhsm(f"fault set --hsm-id {hsm} --kind {kind}")
        yield
        for hsm in missing:
            self.localhsm(f"fault clear --hsm-id {hsm} --kind {kind}")

    # These disruptions affect users.

    def new_user(self, name=None):
        name = name or self.pick(("officer8", "officer9", "erin"))
        if name not in self.known.people and self.on_user("create", name, f"--password {PASSWORD}"):
            self.known.people[name] = Person()

    def delete_user(self, name=None):
        name = name or self.somebody()
        others = [admin for admin in self.known.of_role("admin") if admin != name]
        line = f"user delete --username {name} --role {role_of(name)}"
        was_whole = self.is_whole(name)
        # The command can report failure and still delete the user from some HSMs, if one HSM has lost the token.
        if self.act(others, line, lambda session: session.as_admin(line, "user")) or was_whole > self.is_whole(name):
            self.known.people[name].is_wanted = False

    def is_whole(self, name):
        result = self.estate.cli("user", "list")
        return result.status == 0 and any((user["username"], user["cluster-coverage"]) == (name, "full")
                                          for user in result.data["users"])

    def new_admin_takes_over(self):
        self.new_user("officer7")
        self.delete_user("admin")

    def password_hashes(self, name):
        return set(self.estate.sql("SELECT hash FROM user WHERE name = ?", name))

    def new_password(self, name=None, options=""):
        name = name or self.somebody()
        password = self.pick([self.new_password_of(name)] * 2 + self.known.people[name].passwords[:1])
        before = self.password_hashes(name)
        # An HSM with the 'lost-write' fault doesn't store the quorum token, so it rejects the change. The command then
        # reports failure, although the other HSMs have the new password.
        succeeded = self.on_user("change-password", name, f"--password {password} {options}")
        if succeeded or self.password_hashes(name) - before:
            passwords = self.known.people[name].passwords
            passwords[:] = dict.fromkeys((password, *passwords))
            return password
        return None

    def deregister(self):
        self.new_password(options=f"--deregister-{self.pick(('mfa', 'quorum'))} true")

    def lock(self, name=None):
        name = name or self.somebody()
        self.story.append(f"lock {name}")
        self.estate.session(*[f"login --username {name} --role {role_of(name)} --password Wrong-Passw0rd"] * 24)

    def lock_admin(self):
        self.lock(self.pick(self.known.of_role("admin")))

    def register(self, name=None, key=None):
        name, key = name or self.somebody(), key or self.pick((FIRST_KEY, OTHER_KEY))
        if self.act([name], f"register the key {key}", lambda session: session.register(key)):
            keys = self.known.people[name].keys
            keys[:] = dict.fromkeys((key, *keys))

    def second_factor(self):
        name = self.somebody()
        person, password = self.known.people[name], self.new_password_of(name)
        key = (person.keys or [FIRST_KEY])[0]
        line = f"user change-mfa token-sign --username {name} --role {role_of(name)} --change-password {password}"
        if self.act([name], line, lambda session: session.challenged(line, key, f"{key}.pub")):
            person.passwords.insert(0, password)
            person.keys, person.has_had_mfa = person.keys or [key], True

    def set_quorum(self, service=None, value=None):
        service, value = service or self.pick(("user", "quorum", "cluster")), value or self.pick((1, 2, 2, 3))
        line = f"quorum token-sign set-quorum-value --service {service} --value {value}"
        before = self.count_hsms_with(service, value)
        # In strict mode, a change that misses an HSM reports failure, but it is still the admins' latest intent.
        if self.admin(line, "quorum") or self.count_hsms_with(service, value) > before:
            self.known.quorum[service] = value

    def count_hsms_with(self, service, value):
        return sum(values.get(service) == value for values in values_of_each_hsm(State(self.estate)))

    def shrink_board(self):
        for service in "user", "quorum":
            self.set_quorum(service, 2)
        self.delete_user(self.known.of_role("admin")[-1])

    def replace_approver(self):
        """Replaces an admin with one who has no signing key, and then requires that admin's approval."""
        with self.missed():
            self.shrink_board()
            self.new_user("officer6")
            self.set_quorum("quorum", 3)

    # These disruptions affect keys.

    def new_key(self, owner=None, sharees=None):
        owner = owner or self.pick(self.known.of_role("crypto-user"))
        if sharees is None:
            sharees = self.chance.sample(sorted(set(CRYPTO_USERS) - {owner}), self.pick((0, 1, 2)))
        label = f"key{len(self.known.keys)}"
        line = f"{PAIR} --public-label {label} --private-label {label}"
        if sharees:
            line += (f" --share-crypto-users {' '.join(sharees)} --manage-private-key-quorum-value 2"
                     " --use-private-key-quorum-value 2")
        if data := self.act([owner], line, lambda session: session.ask(line)):
            reference = data["private_key"]["key-reference"]
            # The command succeeds without storing the key if every HSM that accepts the owner's login has the
            # 'lost-write' fault. Don't record such a key, because 'localhsm check' can't know about it.
            if self.estate.sql("SELECT 1 FROM key WHERE handle = ?", int(reference, 16)):
                self.known.keys[reference] = Key(owner, {owner, *sharees}, bool(sharees))

    def new_user_with_key(self):
        self.new_user("erin")
        if "erin" in self.known.people:
            self.new_key("erin", [])

    def delete_key(self):
        if self.owner(reference := self.pick(self.known.keys), "delete"):
            self.known.keys[reference].is_wanted = False

    def change_key(self):
        reference = self.pick(self.known.keys)
        name, value = self.pick((("derive", True), ("derive", False), ("label", "renamed"), ("modifiable", False)))
        if self.owner(reference, "set-attribute", f"--name {name} --value {str(value).lower()}"):
            self.known.keys[reference].wanted[name] = value

    def share_key(self):
        key = self.known.keys[reference := self.pick(self.known.keys)]
        name = self.pick(set(CRYPTO_USERS) - {key.owner})
        shares = not key.wanted.get(name, name in key.users)
        if self.owner(reference, "share" if shares else "unshare", f"--username {name} --role crypto-user"):
            key.wanted[name] = shares
            key.users.add(name)

    def careless_key(self):
        label = f"kek{self.chance.randrange(1000)}"
        line = self.pick((f"{AES} {label} --attributes wrap=true decrypt=true", f"{AES} {label}"))
        owner = self.pick(CRYPTO_USERS)
        if not self.act([owner], line, lambda session: session.ask(line)):
            return
        if self.pick((0, 1)):
            self.admin(f"key set-attribute --filter attr.label={label} --name trusted --value true")
        self.new_export(owner, label)

    def new_export(self, owner, wrapping):
        """Creates a key that its owner needs to export under the 'wrapping' key. The oracle tests that export."""
        line = f"{AES} for-{wrapping}"
        if self.act([owner], line, lambda session: session.ask(line)):
            self.known.exports.append((owner, f"for-{wrapping}", wrapping))

    # These disruptions affect mutual TLS.

    def add_anchor(self):
        self.admin("cluster mtls register-trust-anchor --path second.crt", "cluster")

    def drop_anchor(self):
        self.admin("cluster mtls deregister-trust-anchor --certificate-reference 0x01", "cluster")

    def enforce(self):
        self.admin("cluster mtls set-enforcement --level cluster", "cluster")

    # These disruptions affect the KMS custom key store.

    def store(self, command, options=""):
        return self.localhsm(f"kms {command}-custom-key-store --custom-key-store-id {self.known.store} {options}")

    def disconnect_store(self):
        self.store("disconnect")

    def lock_kmsuser(self):
        self.lock("kmsuser")

    def new_kms_password(self):
        self.new_password("kmsuser")

    def fail_store(self):
        self.store("disconnect")
        self.chance.choice((self.new_kms_password, self.lock_kmsuser))()
        self.store("connect")

    def delete_key_of_kms(self):
        self.store("disconnect")
        if password := self.new_password("kmsuser"):
            self.act(["kmsuser"], "delete its key", lambda session: session.ask(
                "key delete --filter attr.class=secret-key attr.encrypt=true"))
            self.store("update", f"--key-store-password {password}")
        self.store("connect")

    # These disruptions affect HSMs, backups, the clock, and settings.

    def update_client(self):
        """Replaces the client's stale HSM addresses, which 'localhsm doctor' reports and 'localhsm check' doesn't."""
        self.localhsm("join")

    def delete_hsms(self, count=None):
        hsms = self.hsms()
        for hsm in self.chance.sample(hsms, min(len(hsms), count or self.pick((1, 1, 2)))):
            self.localhsm(f"cloudhsmv2 delete-hsm --cluster-id {self.cluster} --hsm-id {hsm}")
            self.known.has_deleted_hsms = True
        self.update_client()

    def delete_all_hsms(self):
        self.delete_hsms(9)
        if self.pick((0, 1)):
            self.delete_backups()

    def add_hsm(self):
        self.localhsm(f"cloudhsmv2 create-hsm --cluster-id {self.cluster} --availability-zone us-east-1a")
        self.update_client()

    def backups(self):
        backups = self.estate.lab_command("cloudhsmv2", "describe-backups").answer["Backups"]
        return [each["BackupId"] for each in sorted(backups, key=lambda each: each["CreateTimestamp"], reverse=True)]

    def delete_backups(self):
        for backup in self.backups()[:self.pick((1, 99, 99))]:
            self.localhsm(f"cloudhsmv2 delete-backup --backup-id {backup}")

    def copy_backup(self):
        for backup in self.backups()[:1]:
            self.localhsm(f"cloudhsmv2 copy-backup-to-region --backup-id {backup} --destination-region {FAR_REGION}")

    def keep_briefly(self):
        self.localhsm(f"cloudhsmv2 modify-cluster --cluster-id {self.cluster} "
                      "--backup-retention-policy Type=DAYS,Value=7")

    def break_hsm(self):
        for hsm in self.chance.sample(hsms := self.hsms(), min(1, len(hsms))):
            kind = self.pick(("unreachable", "tamper"))
            self.localhsm(f"fault set --hsm-id {hsm} --kind {kind}")
            self.known.has_deleted_hsms |= kind == "tamper"
            self.broken.add(hsm)

    def wait(self):
        self.localhsm(f"clock advance --by {self.pick(('10m', '6d', '10d'))}")

    def be_strict(self):
        self.localhsm("set strict on")

    def allow_one_hsm(self):
        self.story.append("configure-cli --disable-key-availability-check")
        self.estate.run("configure-cli", "--disable-key-availability-check", check=True)

    def suffer(self, mishap):
        """Applies one (method name, seed) disruption. Separate seeds keep the disruptions independent."""
        kind, number = mishap
        self.chance.seed(number)
        with self.missed() if kind in MISSABLE and self.chance.random() < 0.7 else contextlib.nullcontext():
            getattr(self, kind)()


# These two tables map each disruption to its random weight. An HSM can miss the changes in MISSABLE.
MISSABLE = {"new_user": 2, "delete_user": 3, "new_admin_takes_over": 1, "new_password": 3, "deregister": 2, "lock": 3,
            "lock_admin": 4, "register": 2, "second_factor": 3, "set_quorum": 5, "shrink_board": 1, "new_key": 2,
            "new_user_with_key": 2, "delete_key": 2, "change_key": 3, "share_key": 3, "careless_key": 2,
            "add_anchor": 5, "drop_anchor": 2, "enforce": 6, "lock_kmsuser": 2, "new_kms_password": 2,
            "fail_store": 2, "delete_key_of_kms": 2}
OTHERS = {"disconnect_store": 2, "delete_hsms": 2, "delete_all_hsms": 1, "add_hsm": 2, "delete_backups": 2,
          "copy_backup": 1, "keep_briefly": 1, "break_hsm": 2, "wait": 3, "be_strict": 2, "allow_one_hsm": 2}
NEEDS = {"mtls": ("add_anchor", "drop_anchor", "enforce"),
         "store": ("lock_kmsuser", "new_kms_password", "fail_store", "delete_key_of_kms", "disconnect_store")}


def draw(seed):
    """Returns the name of a healthy configuration and two to six disruptions, all chosen by 'seed'."""
    chance = random.Random(seed)
    name = chance.choice(sorted(SOUND_WORLDS))
    barred = {kind for need, kinds in NEEDS.items() if need != SOUND_WORLDS[name][-1] for kind in kinds}
    weights = {kind: weight for kind, weight in {**MISSABLE, **OTHERS}.items() if kind not in barred}
    kinds = chance.choices(list(weights), list(weights.values()), k=chance.randint(2, 6))
    numbers = [chance.randrange(1 << 32) for _ in kinds]
    # A weight in the tables would change the disruptions of every seed, including the fixed seeds in worlds.py.
    if name == "full house" and numbers[0] % 4 == 0:
        kinds[0] = "replace_approver"
    return name, list(zip(kinds, numbers))


def add_key_store(world):
    world.new_user("kmsuser")
    anchor = world.estate.config()["clusters"][0]["cluster"]["hsm_ca_file"]
    world.known.store = world.localhsm(
        f"kms create-custom-key-store --custom-key-store-name store --cloud-hsm-cluster-id {world.cluster} "
        f"--key-store-password {PASSWORD} --trust-anchor-certificate file://{anchor}")["CustomKeyStoreId"]
    world.store("connect")
    world.known.kms_key = world.localhsm(
        f"kms create-key --origin AWS_CLOUDHSM --custom-key-store-id {world.known.store}")["KeyMetadata"]["KeyId"]


def make_sound(name, estate):
    hsms, admins, quorum, extra = SOUND_WORLDS[name]
    recipes.fast(estate)
    estate.up("source", "--hsms", str(hsms))
    recipes.make_user_keys(estate, FIRST_KEY, OTHER_KEY)
    estate.shell(CERTIFICATES)
    world = World(estate, Knowledge({"admin": Person()}))
    for person in *recipes.OFFICERS[:admins - 1], *CRYPTO_USERS:
        world.new_user(person)
    for person in world.known.people:
        world.register(person, FIRST_KEY)
    world.new_key("alice", [])
    world.new_key("bob", ["alice", "carol"])
    world.act(["alice"], "create a wrapping key", lambda session: session.ask(
        f"{AES} escrow --attributes wrap=true decrypt=true"))
    world.new_export("alice", "escrow")
    if extra == "store":
        add_key_store(world)
    if extra == "mtls":
        world.admin("cluster mtls register-trust-anchor --path root.crt")
        estate.run("configure-cli", "--client-cert-hsm-tls-file", "client.crt", "--client-key-hsm-tls-file",
                   "client.key", check=True)
    for service in ("user", "quorum") if quorum > 1 else ():
        world.set_quorum(service, quorum)
    assert "(refused)" not in str(world.story), world.story
    MADE[name] = world.known, time.time()


recipes.RECIPES.update({name: lambda estate, name=name: make_sound(name, estate) for name in SOUND_WORLDS})


def make_world(lab, name, mishaps):
    estate = lab.estate(name)
    known, ready = MADE[name]
    # Advance to the start of a key synchronization interval, so that no keys are copied while the test runs.
    estate.lab_command("clock", "advance", "--by", f"{SYNC_SECONDS - int(time.time() - ready) % SYNC_SECONDS}s")
    world = World(estate, copy.deepcopy(known))
    for mishap in mishaps:
        world.suffer(mishap)
    return world
