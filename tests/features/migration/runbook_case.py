"""Shared fixtures for the tests of migrate.sh: clusters to migrate, a way to run the runbook, and outcome checks.

The outcome checks query the clusters and KMS directly. They never rely on the runbook's own results CSV.
"""

import base64
import collections
import contextlib
import csv
import hashlib
import hmac
import json
import os
import pathlib
import random
import re
import shutil

import lab
import lists
import recipes
import signing
from lab import PASSWORD, LabTest

ROOT = pathlib.Path(__file__).resolve().parents[3]
SOURCE, REGION = lists.CLUSTER, "eu-west-1"
MOVING = {"in-place", "restore", "replicate", "wrap", "trusted-wrap", "pem", "kms"}
ODD_LABELS = ["same", "same", "same", "", "-dash", "=1+1", "+a", "@b", "it's \"so\"", "$(touch pwned)`touch pwned`",
              "two\nlines\n", "\ttab", "\x1b[31mred\x9b", "schlüssel 鍵", "a|b,c %41 \\n *", "localhsm-migrate-user0",
              "\"next_token\": \"1\"", "file://plan.json"]
REGISTERED = [{"strategy": "token-sign", "status": "enabled"}]
# These attributes describe where a key was generated, so an unwrapped copy can't preserve them.
ORIGIN = ("local", "always-sensitive", "never-extractable")
OAEP = "--hash-function sha256 --mgf mgf1-sha256"
SHIM = ROOT / "tests" / "features" / "migration" / "runbook-shim.sh"


class Inventory:
    """Builds a cluster's users and keys as an inventory for 'localhsm twin'.

    The first three crypto users have registered signing keys, so they can approve quorum operations.
    """

    def __init__(self, chance, users=3, hsm_type="hsm1.medium", mode="FIPS"):
        self.chance, self.hsm_type, self.mode, self.keys = chance, hsm_type, mode, []
        self.names = [f"user{number}" for number in range(users)]
        self.users = [lists.user("admin", "admin")] + [lists.user(name, "crypto-user") for name in self.names]
        for user in self.users[1:4]:
            user["quorum"] = REGISTERED

    def hex(self, length):
        return self.chance.randbytes(length).hex()

    def add(self, label, owner="user0", sharees=(), quorum=0, **attributes):
        attributes = {"check_value": "0x" + self.hex(3), **attributes}
        key = lists.key(f"0x{0x40000 + len(self.keys):016x}", label, owner,
                        **{name.replace("_", "-"): value for name, value in attributes.items()})
        key["key-info"]["shared-users"] = [{"username": name, "key-coverage": "full"} for name in sharees]
        key["key-info"]["key-quorum-values"] = {"manage-key-quorum-value": quorum, "use-key-quorum-value": quorum}
        if key["attributes"]["key-type"] == "generic-secret":
            del key["attributes"]["check-value"]
        self.keys.append(key)

    def add_pair(self, label, curve=None, owner="user0", **more):
        shape = ({"key_type": "ec", "curve": curve, "ec_point": "0x04" + self.hex(64)} if curve else
                 {"key_type": "rsa", "modulus": "0xc" + self.hex(256)[1:], "modulus_size_bits": 2048,
                  "public_exponent": "0x010001"})
        shape.update(check_value="0x" + self.hex(3), encrypt=False, decrypt=False)
        self.add(label, owner, **{**shape, "class": "private-key", "sign": True, **more})
        self.add(label, owner, **{**shape, "class": "public-key", "sensitive": False, "verify": True})

    def add_random(self, kind):
        chance = self.chance
        owner = chance.choice(self.names)
        label = chance.choice(ODD_LABELS) if chance.random() < 0.5 else f"key {len(self.keys)}"
        more = {name: value for name, value, odds in (
            ("extractable", False, 0.12), ("wrap_with_trusted", True, 0.2), ("destroyable", False, 0.15),
            ("modifiable", False, 0.15), ("private", False, 0.1), ("id", "0x" + self.hex(4), 0.3))
                if chance.random() < odds}
        if chance.random() < 0.3:
            more["sharees"] = sorted(chance.sample([name for name in self.names if name != owner], 2))
            more["quorum"] = chance.choice([0, 2])
        if kind == "rsa":
            self.add_pair(label, None, owner, **more)
        elif kind == "ec":
            self.add_pair(label, chance.choice(["secp224r1", "secp256r1", "secp384r1", "secp521r1"]), owner, **more)
        else:
            length = chance.choice({"aes": [16, 32, 32], "des3": [24], "generic-secret": [20, 32, 32, 64]}[kind])
            more.update({name: chance.random() < 0.5 for name in ("sign", "verify", "encrypt", "unwrap")})
            if kind == "aes" and chance.random() < 0.15:
                more.update(trusted=True, wrap=True)
            self.add(label, owner, key_type=kind, key_length_bytes=length, **more)

    def fill(self, count):
        while len(self.keys) < count:
            self.add_random(self.chance.choices(["aes", "des3", "generic-secret", "ec", "rsa"], [8, 2, 6, 3, 1])[0])

    def credentials(self):
        return "".join(f"{user['role']} {user['username']}:{PASSWORD}\n" for user in self.users)

    def write(self, directory):
        clusters = lists.clusters()
        clusters["Clusters"][0].update(HsmType=self.hsm_type, Mode=self.mode)
        lists.write(directory, {
            "clusters.json": clusters,
            f"{SOURCE}/users.json": {"error_code": 0, "data": {"users": self.users}},
            f"{SOURCE}/quorum.json": {"error_code": 0, "data": {"user": 1, "quorum": 1}},
            f"{SOURCE}/keys.json": {"error_code": 0, "data": {
                "matched_keys": self.keys, "total_key_count": len(self.keys), "listed_by": self.names}}})


def login(name):
    return {"CLOUDHSM_ROLE": "admin" if name == "admin" else "crypto-user", "CLOUDHSM_PIN": f"{name}:{PASSWORD}"}


def owner_of(key):
    return key["key-info"]["key-owners"][0]["username"]


def ca_options(estate):
    """Returns the options of migrate.sh for a new, empty cluster, and creates the CA's certificate if necessary."""
    key, certificate = os.path.join(recipes.KEYS, "admin.key"), estate.path("test-ca.crt")
    if not os.path.exists(certificate):
        signing.openssl("req", "-x509", "-key", key, "-subj", "/CN=Test CA", "-days", "3650", "-out", certificate)
    return "--ca-cert", certificate, "--ca-key", key


def advised_exclusion(output):
    """Returns the words of the --leave-key option that a run of migrate.sh suggests, if any."""
    advice = re.search("^ +(--leave-key(?: 0x[0-9a-f]+)+)$", output.stdout + output.stderr, re.M)
    return advice[1].split() if advice else []


class RunbookTest(LabTest):
    strict, lag = "off", "none"
    plan = None
    other = None  # The ID of a preexisting second cluster that isn't a clone, if the test has one.

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.lab.cache_runbook_bytecode()

    def make_estate(self, inventory=None, directory=None):
        """Creates an estate with a twin of the cluster in 'inventory', or in the saved 'directory'."""
        self.estate = estate = lab.Estate(self.lab, f"estate{len(os.listdir(self.lab.dir))}")
        if inventory:
            inventory.write(estate.path("lists"))
            self.credentials = inventory.credentials()
        estate.lab_command("set", "password-cost", "fast")
        estate.lab_command("set", "strict", self.strict)
        estate.lab_command("twin", directory or "lists", "--password", PASSWORD)
        estate.lab_command("set", "lag", self.lag)
        os.mkdir(estate.path("shims"))
        for program in ("aws", "cloudhsm-cli"):
            os.chmod(estate.write(f"shims/{program}", SHIM.read_text()), 0o700)
        return estate

    def add_cluster(self, *options):
        return self.estate.lab_command("up", "--admin-password", PASSWORD, "--region", REGION,
                                       *options).data["cluster-id"]

    def make_plan(self, *options):
        """Writes the runbook to a directory whose name needs quoting, and saves the source's keys in self.before."""
        self.book = pathlib.Path(self.estate.path("the user's runbook"))
        self.estate.lab_command("plan", "--source-cluster-id", SOURCE, *options, "--runbook", str(self.book))
        self.plan = json.loads((self.book / "plan.json").read_text())
        self.planned_files = self.runbook_files()
        self.before = self.keys(SOURCE)

    def make_plan_that_leaves_unmovable_keys(self, *options):
        """Plans twice, so that the second plan excludes the keys that can't be migrated. Returns their entries."""
        self.make_plan(*options)
        unmovable = self.planned(False)
        if unmovable:
            self.make_plan(*options, "--leave-key", *(row["key-reference"] for row in unmovable))
        return unmovable

    def migrate(self, *options, status=0, credentials=None, env=None, wrapper="", adds_ca=True, run_options=()):
        """Runs migrate.sh under 'localhsm run', and saves the commands that runbook-shim.sh logged in self.calls.

        If the plan creates an empty cluster, and the options name neither a CA nor a cluster, this method adds a CA.
        """
        if (adds_ca and self.plan and self.plan["destination"]["kind"] == "new-cluster"
                and not {"--ca-cert", "--ca-key", "--destination-cluster-id"} & set(options)):
            options += ca_options(self.estate)
        calls = self.estate.write("calls", "")
        script = f'export RUNBOOK=$$ PATH="$PWD/shims:$PATH"; exec {wrapper} bash "$@"'
        # The outer shell converts a fatal signal into an ordinary exit status.
        result = self.estate.run(
            "localhsm", "run", *run_options, "--", "sh", "-c", f'sh -c \'{script}\' sh "$@"; exit $?', "sh",
            str(self.book / "migrate.sh"), "--rehearsal", "--credentials", "/dev/stdin", *options,
            stdin=credentials or self.credentials, timeout=3600,
            env={"CALLS": calls, "HOME": self.estate.path("home"), **(env or {})})
        self.calls = self.estate.read("calls").decode(errors="replace").split("\n")
        self.assertNotRegex(result.stderr, r"Traceback|\.py:\d+: \w+Warning", str(result))
        if status is not None:
            self.assertEqual(result.status, status, str(result))
        return result

    def verify(self, output, status=0):
        """Runs the verification command that migrate.sh printed in 'output', and returns the response data."""
        command = re.search("^To verify the migration, run this command: (.*)", output.stdout, re.M)[1]
        result = self.estate.shell(command, check=False)
        self.assertEqual(result.status, status, str(result))
        return result.data

    def edit_module(self, name, old, new):
        """Replaces text in one of the runbook's modules, for example to shorten a time limit."""
        path = self.book / "runbook" / f"{name}.py"
        text = path.read_text()
        self.assertIn(old, text)
        path.write_text(text.replace(old, new))

    def runbook_files(self):
        return sorted(str(path.relative_to(self.book)) for path in self.book.rglob("*"))

    def count_calls(self, text):
        return sum(text in call for call in self.calls)

    def rows(self):
        with open(self.book / "result-rehearsal.csv", encoding="utf-8", newline="") as file:
            return {row["old-reference"]: row for row in csv.DictReader(file)}

    def forget_progress(self):
        shutil.rmtree(self.book / "state", ignore_errors=True)

    def follow_advice(self, output, **more):
        """Runs the runbook again with the --repair and --adopt options that its last output suggests."""
        advice = re.findall(r"(--repair) (cluster|(?:key|user):\w+)|(--adopt) ((?:cluster-|hsm-|0x|arn:)[\w:/-]+)",
                            output.stdout + output.stderr)
        self.assertTrue(advice, str(output))
        return self.migrate(*(word for groups in advice for word in groups if word), **more)

    def aws(self, *words, region=REGION):
        return self.estate.lab_command(*words, "--region", region).answer

    def keys(self, cluster):
        """Returns the cluster's keys by key reference, as listed by their owners. Skips owners who use MFA."""
        users = self.estate.ask("user", "list", "--cluster-id", cluster)["users"]
        return {key["key-reference"]: key for user in users if user["role"] == "crypto-user" and not user["mfa"]
                for key in self.estate.ask("key", "list", "--verbose", "--max-items", "9999", "--cluster-id", cluster,
                                           as_user=login(user["username"]))["matched_keys"]
                if owner_of(key) == user["username"]}

    # The methods below check the outcome of a migration independently of the runbook.

    @contextlib.contextmanager
    def wrapping(self, cluster, public_key):
        """Yields a function that wraps a key under 'public_key', and returns None if the HSM rejects the request.

        The function imports the public key as a trusted key, and gets any quorum approvals that it needs.
        """
        sessions = {}

        def wrap(key, mechanism):
            owner = owner_of(key)
            if owner not in sessions:
                session = stack.enter_context(lab.LiveSession(self.estate, "--cluster-id", cluster))
                session.must(f"login --username {owner} --role crypto-user --password {PASSWORD}")
                made = session.must(f"key import pem --path {public_key} --label judge --key-type-class rsa-public "
                                    "--attributes wrap=true")["key"]["key-reference"]
                stack.callback(session.must, f"key delete --filter key-reference={made}")
                self.estate.ask("key", "set-attribute", "--filter", f"key-reference={made}", "--name", "trusted",
                                "--value", "true", "--cluster-id", cluster, as_user=login("admin"))
                sessions[owner] = session, made
            session, made = sessions[owner]
            answer = session.ask(f"key wrap {mechanism} {OAEP} --payload-filter key-reference={key['key-reference']} "
                                 f"--wrapping-filter key-reference={made} --path blob {self.approve(session, key)}")
            return None if answer["error_code"] else self.estate.read("blob")

        with contextlib.ExitStack() as stack:
            yield wrap

    def approve(self, session, key):
        if not key["key-info"]["key-quorum-values"]["manage-key-quorum-value"]:
            return ""
        session.must("quorum token-sign generate --service key-management --token token "
                     f"--filter key-reference={key['key-reference']}")
        for name in [owner_of(key)] + [user["username"] for user in key["key-info"]["shared-users"]]:
            private = os.path.join(self.estate.home, "user-keys", SOURCE, f"{name}.pem")
            if os.path.exists(private):
                token = signing.read_json(self.estate.path("token"))["token"]
                signature = signing.openssl("pkeyutl", "-sign", "-inkey", private, "-pkeyopt", "digest:sha256",
                                            data=base64.b64decode(token))
                signing.approve(self.estate.path("token"), {
                    "username": name, "role": "crypto-user", "signature": base64.b64encode(signature).decode()})
        return "--payload-approval token"

    def secrets(self, cluster, keys):
        """Returns the plaintext of each secret key that can be wrapped, by key reference."""
        pair = signing.ring_of(self.lab).of("judge")
        with self.wrapping(cluster, pair.public) as wrap:
            blobs = {key["key-reference"]: wrap(key, "rsa-oaep") for key in keys
                     if key["attributes"]["class"] == "secret-key"}
        return {reference: signing.openssl("pkeyutl", "-decrypt", "-inkey", pair.private, "-pkeyopt",
                                           "rsa_padding_mode:oaep",
                                           "-pkeyopt", "rsa_oaep_md:sha256", data=blob)
                for reference, blob in blobs.items() if blob}

    def portraits(self, cluster, keys, labels=None):
        """Returns a Counter of key descriptions. Each includes everything that a copy must preserve, even the secret.
        """
        secrets, found = self.secrets(cluster, keys), collections.Counter()
        for key in keys:
            attributes = {name: value for name, value in key["attributes"].items() if name not in ORIGIN}
            attributes["label"] = (labels or {}).get(key["key-reference"], attributes["label"])
            if attributes["class"] != "secret-key":
                del attributes["key-length-bytes"]
            found[json.dumps([attributes, key["key-info"], secrets.get(key["key-reference"], b"").hex()])] += 1
        return found

    def planned(self, moves):
        return [row for row in self.plan["keys"] if (row["route"] in MOVING) == moves]

    def new_cluster(self):
        """Asserts that the runbook created exactly one cluster, and returns its ID."""
        region = self.plan["destination"]["region"]
        made = [cluster for cluster in self.aws("cloudhsmv2", "describe-clusters", region=region)["Clusters"]
                if cluster["ClusterId"] not in (SOURCE, self.other)]
        self.assertEqual([(cluster["State"], len(cluster["Hsms"])) for cluster in made], [("ACTIVE", 2)])
        return made[0]["ClusterId"]

    def assertMigrated(self, others=()):
        """Asserts that the outcome matches the plan. 'others' lists the keys that the destination already had."""
        self.assertEqual(self.keys(SOURCE), self.before)
        source = self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={SOURCE}")["Clusters"][0]
        self.assertEqual({hsm["EniIp"] for hsm in source["Hsms"]}, {lists.hsm(number)["EniIp"] for number in range(2)})
        kind = self.plan["destination"]["kind"]
        if kind == "in-place":
            self.assertEqual((source["State"], source["HsmType"]), ("ACTIVE", "hsm2m.medium"))
        elif kind == "kms":
            self.assertInKms()
        else:
            destination = self.plan["destination"].get("cluster-id") or self.new_cluster()
            if kind.endswith("clone"):
                self.assertEqual(self.keys(destination), self.before)
            else:
                self.assertWrapped(destination, others)

    def assertWrapped(self, destination, others):
        labels = {row["key-reference"]: row["new-label"] for row in self.plan["keys"] if "new-label" in row}
        there = self.keys(destination)
        self.assertLessEqual(set(others), set(there))
        self.assertEqual(self.portraits(destination, [there[each] for each in there if each not in others]),
                         self.portraits(SOURCE, [self.before[row["key-reference"]] for row in self.planned(True)],
                                        labels))

    def kms_keys(self):
        region, found = self.plan["destination"]["region"], collections.defaultdict(list)
        for key in self.aws("kms", "list-keys", region=region)["Keys"]:
            tags = self.aws("kms", "list-resource-tags", "--key-id", key["KeyId"], region=region)["Tags"]
            found[{tag["TagKey"]: tag["TagValue"] for tag in tags}["cloudhsm-key-reference"]].append(key["KeyArn"])
        return found

    def assertInKms(self):
        rows = [row for row in self.planned(True) if "private-key" not in row]
        arns = self.kms_keys()
        self.assertEqual({reference: len(each) for reference, each in arns.items()},
                         {row["key-reference"]: 1 for row in rows})
        secrets = self.secrets(SOURCE, [self.before[row["key-reference"]] for row in rows])
        for row in rows:
            reference = row["key-reference"]
            attributes, key = self.before[reference]["attributes"], ("--key-id", arns[reference][0])
            self.assertEqual(self.aws("kms", "describe-key", *key)["KeyMetadata"]["KeyState"], "Enabled")
            if row["class"] == "private-key":
                public = base64.b64decode(self.aws("kms", "get-public-key", *key)["PublicKey"]).hex()
                self.assertIn(attributes.get("modulus", attributes.get("ec-point"))[-64:], public)
            elif row["key-type"] == "aes":
                self.assertTrue(self.kms_takes(key, secrets[reference]), reference)
            else:
                bits = row["key-spec"][-3:]
                mac = self.aws("kms", "generate-mac", *key, "--mac-algorithm", f"HMAC_SHA_{bits}", "--message",
                               "YQ==")["Mac"]
                self.assertEqual(base64.b64decode(mac),
                                 hmac.digest(secrets[reference], b"a", getattr(hashlib, f"sha{bits}")))

    def kms_parameters(self, key, algorithm):
        """Saves the KMS wrapping key as kms.pem, and returns the import token."""
        answer = self.aws("kms", "get-parameters-for-import", *key, "--wrapping-algorithm", algorithm,
                          "--wrapping-key-spec", "RSA_2048")
        self.estate.write("kms.pem", signing.openssl("pkey", "-pubin", "-inform", "DER",
                                                     data=base64.b64decode(answer["PublicKey"])))
        return answer["ImportToken"]

    def kms_imports(self, key, token, blob, *expiration):
        return self.estate.run("localhsm", "kms", "import-key-material", *key, "--import-token", token, "--region",
                               REGION,
                               "--encrypted-key-material", base64.b64encode(blob).decode(),
                               "--expiration-model", *(expiration or ["KEY_MATERIAL_DOES_NOT_EXPIRE"])).status == 0

    def kms_takes(self, key, secret, *expiration):
        token = self.kms_parameters(key, "RSAES_OAEP_SHA_256")
        return self.kms_imports(key, token, signing.openssl(
            "pkeyutl", "-encrypt", "-pubin", "-inkey", self.estate.path("kms.pem"), "-pkeyopt", "rsa_padding_mode:oaep",
            "-pkeyopt", "rsa_oaep_md:sha256", data=secret), *expiration)


class SmallEstate(RunbookTest):
    """Each test starts with a source cluster that has four keys, and a second cluster that isn't a clone."""

    frozen = None

    def setUp(self):
        if not self.frozen:
            inventory = Inventory(random.Random(2), 3, "hsm2m.medium")
            inventory.add("data")
            inventory.add("mac", key_type="generic-secret", wrap_with_trusted=True)
            inventory.add("shared", "user1", ["user2"])
            inventory.add("guarded", "user2", ["user0"], quorum=2)
            self.make_estate(inventory)
            other = self.add_cluster()
            self.estate.freeze()
            type(self).frozen = self.estate, other, self.credentials
        self.estate, self.other, self.credentials = self.frozen
        self.estate.restore()

    def plan_to_other(self, label=None):
        self.make_plan("--destination-cluster-id", self.other, *(["--filter", f"attr.label={label}"] if label else []))

    def results(self):
        return {row["label"]: row["result"] for row in self.rows().values()}

    def on_other(self, user, *words):
        return self.estate.ask(*words, "--cluster-id", self.other, as_user=login(user))
