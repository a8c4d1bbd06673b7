#!/usr/bin/env python3
"""Tests that 'localhsm apply' converges, whatever has happened to the estate since its last run.

Each round starts from the estate that DECLARED describes, causes a few mishaps through the public commands, and applies
the file again. A run may fail only after a mishap that 'apply' can't repair. After a success, the test uses everything
that the file declares. LOCALHSM_TEST_ROUNDS sets the number of random rounds.
"""

import collections
import contextlib
import json
import os
import pathlib
import random
import re

import lab
from lab import ADMIN, ALICE, PASSWORD, LabTest

ROUNDS = int(os.environ.get("LOCALHSM_TEST_ROUNDS") or 8)
OTHER_PASSWORD = "0ther-Passw0rd"
ROLES = {"admin": "admin", "admin2": "admin", "alice": "crypto-user", "bob": "crypto-user"}
CONTENTS = {
    "admin-password": PASSWORD,
    "users": [{"username": name, "role": ROLES[name], "password": PASSWORD} for name in ("admin2", "alice", "bob")],
    "keys": [{"key-type": "aes", "key-length-bytes": 32, "label": "data", "owner": "alice", "shared-with": ["bob"],
              "attributes": {"encrypt": True}}],
    "quorum-values": {"cluster": 2}}
DECLARED = {
    "clusters": [{"name": "blue", "hsms": 2, "certificate-storage": True, **CONTENTS},
                 {"name": "green", "hsms": 3, "source": "blue", **CONTENTS}],
    "kms": {"key-stores": [{"name": "store", "cluster": "green", "password": PASSWORD}],
            "keys": [{"aliases": ["alias/cards"], "key-store": "store", "enabled": True}]}}
DATA = "--filter attr.label=data"
MISHAPS = []
# These mishaps are chosen less often, because they usually end a round with a refusal or a warning.
RARE = {"delete_cluster", "restore_cluster", "rotate_admin_password", "replace_key"}


def mishap(method):
    MISHAPS.extend([method.__name__] * (1 if method.__name__ in RARE else 2))
    return method


class World:
    """An estate and its mishaps. An earlier mishap can make a later one fail, so their commands aren't checked."""

    def __init__(self, estate, chance):
        self.estate, self.chance = estate, chance
        self.declared = json.loads(json.dumps(DECLARED))
        self.admin_passwords = {}
        # Patterns for the errors and warnings that the mishaps justify.
        self.excuses = set()
        self.has_fault = False

    def localhsm(self, line):
        return self.estate.run("localhsm", *line.split())

    def cli(self, cluster, line, user=ADMIN):
        return self.estate.cli(*line.split(), "--cluster-id", cluster["ClusterId"], as_user=user)

    def clusters(self):
        found = self.localhsm("cloudhsmv2 describe-clusters").answer["Clusters"]
        return {each["TagList"][0]["Value"]: each for each in found if each["State"] != "DELETED"}

    def apply(self):
        return self.estate.run("localhsm", "apply", "-", stdin=json.dumps(self.declared))

    def key_store(self, operation):
        for store in self.localhsm("kms describe-custom-key-stores").answer["CustomKeyStores"]:
            self.localhsm(f"kms {operation}-custom-key-store --custom-key-store-id {store['CustomKeyStoreId']}")

    def some_hsm(self, cluster):
        return self.chance.choice(cluster["Hsms"])["HsmId"] if cluster["Hsms"] else "none"

    @contextlib.contextmanager
    def missed_by_one_hsm(self, cluster):
        self.localhsm(f"fault set --kind lost-write --hsm-id {self.some_hsm(cluster)}")
        yield
        self.localhsm("fault clear --kind lost-write")

    def change_password(self, cluster, name):
        return self.cli(cluster, f"user change-password --username {name} --role {ROLES.get(name, 'crypto-user')} "
                                 f"--password {OTHER_PASSWORD}")

    def create_key(self, cluster, label):
        self.cli(cluster, f"key generate-symmetric aes --key-length-bytes 32 --label {label}", ALICE)

    @mishap
    def delete_hsm(self, cluster):
        self.localhsm(f"cloudhsmv2 delete-hsm --cluster-id {cluster['ClusterId']} --hsm-id {self.some_hsm(cluster)}")

    @mishap
    def delete_all_hsms(self, cluster):
        for hsm in cluster["Hsms"]:
            self.delete_hsm({**cluster, "Hsms": [hsm]})

    @mishap
    def replace_hsms(self, cluster):
        for hsm in cluster["Hsms"]:
            self.localhsm(f"cloudhsmv2 create-hsm --cluster-id {cluster['ClusterId']} "
                          f"--availability-zone {hsm['AvailabilityZone']}")
            self.delete_hsm({**cluster, "Hsms": [hsm]})

    @mishap
    def delete_cluster(self, cluster):
        self.excuses.add("wouldn't have the same key|isn't a clone|uses a different cluster|doesn't list cluster")
        self.key_store("disconnect")
        return self.localhsm(f"down {cluster['ClusterId']} --yes")

    @mishap
    def restore_cluster(self, cluster):
        deleted = self.delete_cluster(cluster)
        if deleted.status == 0 and deleted.data["kept-backups"]:
            self.localhsm(f"cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS --source-backup-id "
                          f"{deleted.data['kept-backups'][0]} --tag-list Key=Name,Value={name_of(cluster)} "
                          f"--subnet-ids {' '.join(cluster['SubnetMapping'].values())}")

    @mishap
    def start_outage(self, cluster):
        self.has_fault = True
        self.localhsm(f"fault set --kind unreachable --hsm-id {self.some_hsm(cluster)}")

    @mishap
    def delete_user(self, cluster):
        self.cli(cluster, "user delete --username bob --role crypto-user")

    @mishap
    def rotate_password(self, cluster):
        self.change_password(cluster, self.chance.choice(["admin2", "alice", "bob"]))

    @mishap
    def rotate_admin_password(self, cluster):
        if not self.has_fault and self.change_password(cluster, "admin").status == 0:
            self.excuses.add("admin-password")
            self.admin_passwords[cluster["ClusterId"]] = OTHER_PASSWORD

    @mishap
    def lock_user(self, cluster):
        name = self.chance.choice(["alice", "bob", "kmsuser"])
        self.estate.session(*[f"login --username {name} --role crypto-user --password incorrect"] * 18,
                            words=["--cluster-id", cluster["ClusterId"]])

    @mishap
    def delete_key(self, cluster):
        if name_of(cluster) == "blue":
            self.excuses.add("would differ from the copy")
        if self.has_fault:
            self.excuses.add("lacks (it|this key)|more than one key")
        self.cli(cluster, f"key delete {DATA}", ALICE)

    @mishap
    def replace_key(self, cluster):
        self.excuses.add("differs from the key|more than one key")
        self.delete_key(cluster)
        self.create_key(cluster, "data")

    @mishap
    def change_key(self, cluster):
        self.cli(cluster, self.chance.choice([f"key unshare {DATA} --username bob --role crypto-user",
                                              f"key set-attribute {DATA} --name encrypt --value false"]), ALICE)

    @mishap
    def lower_quorum(self, cluster):
        self.cli(cluster, "quorum token-sign set-quorum-value --service cluster --value 1")

    @mishap
    def miss_change(self, cluster):
        with self.missed_by_one_hsm(cluster):
            self.chance.choice([self.delete_user, self.rotate_password, self.change_key, self.lower_quorum])(cluster)

    @mishap
    def declare_key(self, unused):
        label = f"key{len(self.declared['clusters'][0]['keys'])}"
        for declared in self.declared["clusters"]:
            declared["keys"].append({**CONTENTS["keys"][0], "label": label})
        return label

    @mishap
    def miss_new_key(self, cluster):
        if name_of(cluster) == "blue":
            with self.missed_by_one_hsm(cluster):
                self.create_key(cluster, self.declare_key(cluster))

    @mishap
    def declare_user(self, cluster):
        users = self.declared["clusters"][name_of(cluster) == "green"]["users"]
        users.append({"username": f"user{len(users)}", "role": "crypto-user", "password": PASSWORD})

    @mishap
    def disconnect_key_store(self, unused):
        self.key_store("disconnect")

    @mishap
    def rotate_kms_password(self, cluster):
        self.change_password(cluster, "kmsuser")

    @mishap
    def configure_library(self, unused):
        config = pathlib.Path(self.estate.config_path())
        if config.exists():
            config.with_name("cloudhsm-pkcs11.cfg").write_bytes(config.read_bytes())

    @mishap
    def lose_client_file(self, unused):
        files = sorted(pathlib.Path(self.estate.client, "etc").glob("c*.c*"))
        if files:
            self.chance.choice(files).unlink()

    @mishap
    def turn_on_strict_mode(self, unused):
        self.localhsm("set strict on")


def name_of(cluster):
    return cluster["TagList"][0]["Value"]


class WalkTest(LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = lab.Estate(cls.lab, "walk")
        cls.estate.lab_command("set", "password-cost", "fast")
        cls.estate.lab_command("apply", "-", stdin=json.dumps(DECLARED))
        world = World(cls.estate, None)
        for cluster in world.clusters().values():
            cls.estate.make_users("undeclared", cluster=cluster["ClusterId"])
            world.create_key(cluster, "undeclared")
        encrypted = world.localhsm("kms encrypt --key-id alias/cards --plaintext c2VjcmV0")
        cls.ciphertext = encrypted.answer["CiphertextBlob"]
        cls.estate.shell("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test "
                         "-keyout certificate.key -outform DER -out certificate.der")
        cls.estate.freeze()

    def start(self, seed=0):
        self.estate.restore()
        self.world = World(self.estate, random.Random(seed))
        return self.world

    def contents(self):
        """Returns the clusters, and each user and key that an admin can list."""
        found = set()
        for cluster in self.world.clusters().values():
            cluster_id = cluster["ClusterId"]
            password = self.world.admin_passwords.get(cluster_id, PASSWORD)
            listing = self.estate.session("user list", f"login --username admin --role admin --password {password}",
                                          "key list", words=["--cluster-id", cluster_id]).stdout
            found.add((cluster_id, None))
            found.update((cluster_id, each) for each in re.findall(r'"(?:username|key-reference)": "(\w+)"', listing))
        return found

    def apply(self):
        """Applies the file, and returns the problems that the command reports."""
        world = self.world
        before = self.contents()
        result = world.apply()
        problems = re.findall(r"line \d+, .*", result.stdout + result.stderr)
        self.assertEqual(set(), before - self.contents(), result)
        self.assertTrue(result.status == 0 or problems, result)
        for problem in problems:
            excuses = [*world.excuses, *["localhsm fault clear"] * world.has_fault]
            self.assertTrue(any(re.search(excuse, problem) for excuse in excuses), result)
        if result.status == 0:
            again = world.apply()
            self.assertEqual(0, again.status, again)
            self.assertEqual((0, 0), (again.data["created"], again.data["changed"]), again)
        return problems

    def use_cluster(self, declared, cluster):
        """Uses the cluster's users, keys, and quorum. Returns the check value of each declared key."""
        zones = [hsm["AvailabilityZone"] for hsm in cluster["Hsms"] if hsm["State"] == "ACTIVE"]
        self.assertEqual([declared["hsms"]] * 2, [len(zones), len(set(zones))])
        lines = []
        for user in declared["users"]:
            lines += [f"login --username {user['username']} --role {user['role']} --password {PASSWORD}", "logout"]
        where = ["--cluster-id", cluster["ClusterId"]]
        result = self.estate.session(lab.LOGIN_BOB, "key list --verbose", "logout", *lines, words=where)
        # A login that an HSM rejects causes a warning.
        self.assertEqual(({0}, ""), ({answer["error_code"] for answer in result.answers}, result.stderr), result)
        self.assertNotIn("inconsistent", result.stdout)
        with lab.LiveSession(self.estate, *where) as session:
            session.must(lab.LOGIN_ADMIN)
            self.assertEqual(2, session.must("quorum token-sign list-quorum-values")["cluster"])
            session.must("quorum token-sign generate --service cluster --token token")
            self.estate.lab_command("approve", "token", "--as", "admin", "--as", "admin2")
        keys = [key["attributes"] for key in result.answers[1]["data"]["matched_keys"]]
        self.assertCountEqual([(key["label"], True) for key in declared["keys"]],
                              [(key["label"], key["encrypt"]) for key in keys])
        return {key["label"]: key["check-value"] for key in keys}

    def store_certificate(self, cluster):
        own = pathlib.Path(self.estate.client, "etc/cloudhsm-pkcs11.cfg")
        config = json.loads(own.read_text()) if own.exists() else self.estate.config()
        slot = [each["cluster"]["cluster_id"] for each in config["clusters"]].index(cluster["ClusterId"])
        self.estate.run("pkcs11-tool", "--module", os.environ["LOCALHSM_TEST_PKCS11"], "--slot-index", str(slot),
                        "--login", "--pin", ALICE["CLOUDHSM_PIN"], "--write-object", "certificate.der",
                        "--type", "cert", check=True)

    def use_everything(self):
        clusters = self.world.clusters()
        blue, green = (self.use_cluster(each, clusters[each["name"]]) for each in self.world.declared["clusters"])
        self.assertEqual(blue, green)
        self.assertEqual(["ok"] * 2, [each["health"] for each in self.world.localhsm("status").data["clusters"]])
        self.store_certificate(clusters["blue"])
        if "kms" in self.world.declared:
            decrypted = self.estate.lab_command("kms", "decrypt", "--ciphertext-blob", self.ciphertext)
            self.assertEqual("c2VjcmV0", decrypted.answer["Plaintext"])

    def cause(self, *steps):
        for step in steps:
            name, cluster_name = step.split()
            if cluster := self.world.clusters().get(cluster_name):
                getattr(self.world, name)(cluster)

    def converge(self):
        """Applies the file, and again after any outage has ended. Returns the problems that remain."""
        if self.world.has_fault:
            self.apply()
            self.world.localhsm("fault clear")
            self.world.has_fault = False
        problems = self.apply()
        if not problems:
            self.use_everything()
        return problems

    def follow(self, problem):
        self.estate.shell(re.search("[Rr]un '(.*?)'", problem)[1])

    def test_random_mishaps(self):
        outcomes = collections.Counter()
        for seed in range(lab.SEED, lab.SEED + ROUNDS):
            chance = self.start(seed).chance
            steps = [f"{chance.choice(MISHAPS)} {chance.choice(['blue', 'green'])}"
                     for _ in range(chance.randint(2, 4))]
            with self.subTest(seed=seed, steps=steps):
                self.cause(*steps)
                outcomes["reported" if self.converge() else "converged"] += 1
        print(dict(outcomes))

    def test_repairable_mishaps(self):
        for steps in (["configure_library blue", "delete_all_hsms blue", "delete_hsm green",
                       "rotate_kms_password green"],
                      ["restore_cluster blue", "miss_change green"],
                      ["miss_new_key blue", "start_outage green"]):
            with self.subTest(steps):
                self.start()
                self.cause(*steps)
                self.assertEqual([], self.converge())

    def test_missing_ca_file_is_restored_for_the_library_too(self):
        green = self.start().clusters()["green"]["ClusterId"]
        self.cause("configure_library green")
        os.remove(f"{self.estate.client}/etc/customerCA-{green}.crt")
        self.assertEqual([], self.converge())

    def test_restored_cluster_is_kept_while_it_is_being_created(self):
        world = self.start()
        world.localhsm("set lag realistic")
        self.cause("restore_cluster blue")
        self.assertRefused(world.apply(), re.compile("CREATE_IN_PROGRESS"))
        self.estate.lab_command("clock", "advance", "--by", "1h")
        self.assertEqual([], self.converge())

    def test_outage_blocks_only_the_changes_that_an_hsm_would_miss(self):
        world = self.start()
        self.cause("start_outage green", "declare_user blue", "declare_key blue")
        self.assertEqual(3, world.apply().data["created"])
        self.cause("declare_user blue", "declare_user green")
        before = self.contents()
        refused = world.apply()
        self.assertRefused(refused, re.compile("would miss this change"))
        self.assertEqual(before, self.contents())
        self.follow(refused.data)
        self.assertEqual([], self.converge())

    def assert_only_warns(self, *warnings):
        result = self.world.apply()
        self.assertEqual(0, result.status, result)
        self.assertEqual((0, 0), (result.data["created"], result.data["changed"]), result)
        for warning in warnings:
            self.assertIn(warning, result.stderr)
        return result.stderr

    def test_repairs_that_a_fault_prevents_get_warnings(self):
        world = self.start()
        green = world.clusters()["green"]
        world.localhsm(f"fault set --kind lost-write --hsm-id {green['Hsms'][0]['HsmId']}")
        self.cause("lower_quorum green", "rotate_kms_password green")
        world.change_password(green, "alice")
        world.localhsm(f"fault set --kind lost-write --hsm-id {green['Hsms'][1]['HsmId']}")
        warnings = self.assert_only_warns("user alice differs", "different quorum value", "KMS's login")
        self.cause("declare_key green")
        self.assertRefused(world.apply(), re.compile("would miss this change"))
        self.follow(warnings)
        self.assertEqual([], self.converge())

    def test_repairs_that_need_approval_get_warnings(self):
        world = self.start()
        blue = world.clusters()["blue"]
        with world.missed_by_one_hsm(blue):
            world.lower_quorum(blue)
            world.change_password(blue, "bob")
        for service in "user", "quorum":
            world.cli(blue, f"quorum token-sign set-quorum-value --service {service} --value 2")
        self.assert_only_warns("user bob differs", "different quorum value", "approval from 2 admins")
        world.declared["clusters"][0]["users"][2]["password"] = "Th1rd-Passw0rd"
        self.assertRefused(world.apply(), re.compile("requires approval"))

    def test_key_that_an_hsm_does_not_get_back_gets_a_warning(self):
        world = self.start()
        with world.missed_by_one_hsm(world.clusters()["blue"]):
            self.cause("delete_key blue")
        self.assert_only_warns("clients can't use this key")

    def test_hsm_that_is_still_being_created_is_reported(self):
        world = self.start()
        self.cause("delete_hsm blue")
        world.localhsm("set lag realistic")
        blue = world.clusters()["blue"]["ClusterId"]
        world.localhsm(f"cloudhsmv2 create-hsm --cluster-id {blue} --availability-zone us-east-1c")
        self.assertIn("still being created", world.apply().stderr)
        self.cause("declare_key blue")
        self.assertRefused(world.apply(), re.compile("still being created"))
        self.estate.lab_command("clock", "advance", "--by", "1h")
        self.assertEqual(2, world.apply().data["created"])

    def test_new_clone_gets_its_key_although_the_source_has_an_outage(self):
        world = self.start()
        del world.declared["kms"]
        self.cause("delete_cluster green", "start_outage blue")
        result = world.apply()
        self.assertEqual(0, result.status, result)
        self.assertIn(("green", "key", "created"),
                      [(item["cluster"], item["kind"], item["action"]) for item in result.data["items"]])

    def test_locked_admin_and_wrong_ca_file_are_reported(self):
        world = self.start()
        self.estate.session(*["login --username admin --role admin --password incorrect"] * 18,
                            words=["--cluster-id", world.clusters()["green"]["ClusterId"]])
        self.assertRefused(world.apply(), re.compile("cluster green is locked out"))
        pathlib.Path(self.estate.client, "etc/customerCA.crt").write_text("damaged")
        self.assertRefused(world.apply(), re.compile("can't connect to cluster blue"))

    def test_key_on_an_unreachable_hsm_is_not_created_again(self):
        world = self.start()
        self.cause("start_outage green", "delete_key green")
        self.assertRefused(world.apply(), re.compile("would be a duplicate"))

    def test_old_admin_password_changes_nothing_and_locks_nobody_out(self):
        world = self.start()
        self.cause("rotate_admin_password blue", "delete_hsm blue", "delete_all_hsms green")
        # Let the deletions finish, so that any later change to the clusters is caused by 'apply'.
        self.estate.lab_command("clock", "advance", "--by", "1m")
        before = world.clusters()
        for _ in range(7):
            self.assertRefused(world.apply(), re.compile("admin-password"))
        self.assertEqual(before, world.clusters())
        blue = world.declared["clusters"][0]
        del blue["admin-password"]
        blue["admin-password-env"] = "LOCALHSM_ADMIN_PASSWORD"
        self.estate.lab_command("apply", "-", stdin=json.dumps(world.declared),
                                env={"LOCALHSM_ADMIN_PASSWORD": OTHER_PASSWORD})

    def test_deleted_source_is_restored_by_following_the_advice(self):
        self.start()
        self.cause("configure_library blue", "delete_cluster blue")
        for _ in "cluster", "library":
            self.follow(*self.apply())
        self.assertEqual([], self.converge())

    def test_deleted_original_can_be_copied_back(self):
        ids = {name: cluster["ClusterId"] for name, cluster in self.start().clusters().items()}
        self.cause("delete_key blue")
        self.assertRefused(self.world.apply(), re.compile("key replicate"))
        self.estate.ask("key", "replicate", *DATA.split(), "--source-cluster-id", ids["green"],
                        "--destination-cluster-id", ids["blue"], as_user=ALICE,
                        env={f"DESTINATION_{name}": value for name, value in ALICE.items()})
        self.assertEqual([], self.converge())

    def test_key_store_can_be_moved_to_the_restored_cluster(self):
        world = self.start()
        store = world.apply().data["kms"]["key-stores"][0]["key-store-id"]
        self.cause("restore_cluster green")
        self.assertRefused(world.apply(), re.compile("update-custom-key-store"))
        self.estate.lab_command("apply", "-", stdin=json.dumps({"clusters": DECLARED["clusters"]}))
        self.estate.lab_command("kms", "update-custom-key-store", "--custom-key-store-id", store,
                                "--cloud-hsm-cluster-id", world.clusters()["green"]["ClusterId"])
        self.assertEqual([], self.converge())

    def test_different_copy_gets_a_warning_and_a_new_clone_gets_the_current_key(self):
        world = self.start()
        self.cause("replace_hsms blue")
        self.apply()
        self.cause("replace_key blue")
        result = world.apply()
        self.assertEqual(0, result.status, result)
        self.assertIn("differs from the key", result.stderr)
        self.cause("delete_cluster green")
        del world.declared["kms"]
        self.assertEqual([], self.converge())

    def test_certificate_storage_survives_the_deletion_of_every_cluster(self):
        del self.start().declared["kms"]
        self.cause("configure_library blue", "delete_cluster green", "delete_cluster blue")
        self.assertEqual([], self.converge())

    def test_kms_key_without_material_gets_a_warning(self):
        world = self.start()
        self.cause("rotate_kms_password green")
        world.cli(world.clusters()["green"], "key delete --filter attr.class=secret-key",
                  {**ALICE, "CLOUDHSM_PIN": f"kmsuser:{OTHER_PASSWORD}"})
        world.excuses.add("no longer has its key material")
        self.assertEqual(1, len(self.apply()))


if __name__ == "__main__":
    lab.main()
