#!/usr/bin/env python3
"""Checks that estates and snapshots from earlier releases still open, and produce the same output as before.

Each archive has one directory per estate, which contains:
- the estate's files, and a snapshot of them in estate.snapshot;
- client-etc, the client's configuration directory;
- work, the operator's working directory;
- answers.json, a list of commands and the output that the release produced.

CLIENT and ESTATE are placeholders for directories. The commands run in order on a fresh copy, because some of them
change the estate. From schema 10 on, an archive also has a PostgreSQL dump of each estate, which shared.py tests.
record.py writes the archive of a new release.
"""

import glob
import json
import os
import re
import shutil
import tarfile
import time

import auditing
import clock
import lab
import signing
from lab import ADMIN, ALICE, BOB, PASSWORD, Estate, LabTest
from signing import KeyPair, Member

HERE = os.path.dirname(os.path.abspath(__file__))
FILES = ("estate.db", "estate.db-wal", "estate.key")
# The default time if answers.json doesn't specify one: 30 minutes after the schema-4 archive was written. The time
# matters because backups and tokens are created and expire automatically.
THEN = 1797543000
# Paths of the libraries that Meson built. The OpenSSL engine and the JCE provider are optional.
PKCS11, ENGINE, PROVIDER, JAR = (os.environ.get(f"LOCALHSM_TEST_{name}")
                                 for name in ("PKCS11", "ENGINE", "PROVIDER", "JAR"))
LIBRARY_BY_WORD = {"$MODULE": PKCS11, "templates.py": PKCS11, "-engine": ENGINE, "-provider": PROVIDER, "$JAR": JAR}
# The number of recorded commands in each archive. From version 0.9.0 on, the estates are the scenarios of record.py.
WITH_KILLED_RUNBOOKS = {
    "version-0.16.1": 28,
    "version-0.16.0": 28,
    "version-0.15.0": 28,
    "version-0.14.0": 28,
    "version-0.13.2": 28,
    "version-0.13.1": 28,
    "version-0.13.0": 28,
    "version-0.12.0": 28,
    "version-0.11.0": 28,
    "version-0.10.0": 28,
    "version-0.9.0": 28,
    "version-0.8.0": 27,  # Adds an HSM that is still being created.
    "version-0.7.0": 24,  # Adds saved terms, an approved digest, and a snapshot with signing keys.
    "version-0.6.0": 27,  # Adds a key policy, and named clusters in two Regions.
    "version-0.5.0": 20,  # Has the first Python runbook, and declared key material.
    "version-0.4.0": 9,  # Has a Bash runbook, and a key with a 128-byte ID.
}
ANSWERS = {
    **WITH_KILLED_RUNBOOKS,
    "lenient-0.13.2": 13,  # Has data that today's checks reject as input, such as a malformed key policy.
    "version-0.3.0": 13,  # Has quorum, MFA, a network, inventories, plans, and a probe's recording.
    "schema-10": 22,  # Has KMS keys in several Regions, and a half-finished migration.
    "schema-9": 132,
    "schema-4": 46,
}
HASHED = ("--data-type", "raw", "--hash-function", "sha256")


class StoredPair(KeyPair):
    """A key pair that is read from existing files instead of being generated."""

    def __init__(self, folder, name):
        self.private = os.path.join(folder, f"{name}.key")
        self.public = os.path.join(folder, f"{name}.pub")


class ReleasedEstate(Estate):
    """An estate from a release archive. Its programs run with the clock set back to when the archive was written."""

    def __init__(self, laboratory, stored, name):
        super().__init__(laboratory, name)
        with open(os.path.join(stored, "answers.json"), encoding="utf-8") as file:
            released = json.load(file)
        self.clusters, self.answers = released.get("clusters", {}), released["answers"]
        seconds = released.get("time", THEN) - int(time.time())
        self.clock = {"LD_PRELOAD": clock.library(), "FAKETIME": f"{seconds:+d}", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                      "FAKETIME_SHARED": clock.shared_state()}
        # A JVM busy-loops if its monotonic clock is faked, so exempt that clock only for Java. With the exemption,
        # libfaketime 0.9.10 adds the clock offset to a client's retry delay.
        self.variables = {**self.clock, "FAKETIME_DONT_FAKE_MONOTONIC": "1" if "$JAR" in str(self.answers) else None,
                          "FAKETIME_FORCE_MONOTONIC_FIX": "0", "FAKETIME_CACHE_DURATION": "3600",
                          "TZ": "UTC", "MODULE": PKCS11, "JAR": JAR,
                          "OPENSSL_ENGINES": self.link(ENGINE, "engines"),
                          "OPENSSL_MODULES": self.link(PROVIDER, "modules")}
        os.rmdir(self.work)
        shutil.copytree(os.path.join(stored, "work"), self.work)
        self.restore_client(stored)
        if os.path.basename(stored) == "twin_sdk3_luna":
            # This client counts as configured by hand, so the OpenSSL engine needs its own configuration.
            shutil.copy(*(os.path.join(self.client, "etc", f"cloudhsm-{name}.cfg") for name in ("cli", "dyn")))

    def restore_client(self, stored):
        """Copies the client's configuration from the archive, and replaces its placeholders."""
        shutil.copytree(os.path.join(stored, "client-etc"), os.path.join(self.client, "etc"), dirs_exist_ok=True)
        for path in glob.glob(os.path.join(self.client, "etc", "*.cfg")):
            with open(path, encoding="utf-8") as file:
                text = file.read().replace("CLIENT/", self.client + "/").replace("ESTATE/", self.dir + "/")
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)

    def link(self, library, name):
        """Creates and returns a directory that contains 'library' as cloudhsm.so, for OpenSSL to load."""
        folder = os.path.join(self.dir, name)
        os.mkdir(folder)
        if library:
            os.symlink(library, os.path.join(folder, "cloudhsm.so"))
        return folder

    def environment(self, *more):
        return super().environment(self.variables, *more)


def upgraded(words, name):
    """Applies the steps of docs/upgrading.md to a command that was recorded in the estate 'name'."""
    command = words[-1].replace("--lists ", "--inventory ")
    if name.startswith("killed_") and name != "killed_clone" and "--leave-key" not in command:
        # The key 'root' isn't extractable, so the plan must exclude it.
        command = command.replace("--runbook move ", "--runbook move --leave-key root ")
    return [*words[:-1], command]


def corrected(words, text):
    """Updates an earlier release's recorded output to reflect the bugs that have been fixed since that release."""
    # The firmware version of hsm2m.medium isn't stored, and is now known to be 10.23.
    text = text.replace('"firmware-version-minor": "2"', '"firmware-version-minor": "23"')
    text = text.replace("-FW-10.02-", "-FW-10.23-")
    if words[:2] == ["cloudhsmv2", "describe-clusters"]:
        # An initialized cluster now reports only the cluster certificate.
        answer = json.loads(text)
        for cluster in answer["Clusters"]:
            cluster["Certificates"] = {"ClusterCertificate": cluster["Certificates"]["ClusterCertificate"]}
        return json.dumps(answer, indent=4) + text[len(text.rstrip()):]
    if words[-1] == "localhsm kms list-aliases --query 'Aliases[?TargetKeyId]'":
        # Strict mode now sorts aliases by name.
        return json.dumps(sorted(json.loads(text), key=lambda alias: alias["AliasName"]), indent=4) + "\n"
    if words[:2] == ["kms", "list-keys"] and text.startswith("{"):
        # KMS sorts keys by ID.
        return json.dumps({"Keys": sorted(json.loads(text)["Keys"], key=lambda key: key["KeyId"])}, indent=4) + "\n"
    if "localhsm verify --plan rest/plan.json" in words[-1]:
        # A key that can't be migrated stays on the source, and this plan doesn't exclude it.
        return re.sub(r"true\n$", "false\n", text)
    if "move/result-rehearsal.csv" in words[-1]:
        # upgraded() excludes this key from the new plan.
        return text.replace('"root","alice","rotate","left"\n', '"root","alice","stays","left"\n')
    if "localhsm report" in words[-1]:
        # The report no longer counts key wrapping as a change to an HSM.
        return re.sub(r'("what": "key wrapped"[^}]*?),\s*"hsms": 1', r"\1", text)
    return text


def stored_aliases(text):
    """Returns the aliases of a ListAliases response by name, without the predefined aliases that have no key."""
    return {alias["AliasName"]: alias for alias in json.loads(text)["Aliases"] if "TargetKeyId" in alias}


class Archive:
    """A mixin with the tests that every release archive must pass."""

    ARCHIVE = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.lab.cache_runbook_bytecode()
        cls.stored = os.path.join(cls.lab.dir, "stored")
        with tarfile.open(os.path.join(HERE, f"{cls.ARCHIVE}.tar.xz")) as archive:
            archive.extractall(cls.stored)
        cls.names = sorted(os.listdir(cls.stored))

    def without_estate(self, name, label):
        return ReleasedEstate(self.lab, os.path.join(self.stored, name), f"{self.id()}-{label}-{name}")

    def of_files(self, name, label="files"):
        estate = self.without_estate(name, label)
        os.makedirs(estate.home, mode=0o700)
        for file in FILES:
            shutil.copy2(os.path.join(self.stored, name, file), estate.home)
        return estate

    def of_snapshot(self, name):
        estate = self.without_estate(name, "snapshot")
        estate.lab_command("snapshot", "load", os.path.join(self.stored, name, "estate.snapshot"))
        return estate

    def check_rows(self, estate, name):
        """Verifies the MAC of every row, by loading a snapshot into an empty estate. Saving one verifies nothing."""
        snapshot = os.path.join(estate.dir, "checked.snapshot")
        estate.lab_command("snapshot", "save", snapshot)
        self.without_estate(name, "checked").lab_command("snapshot", "load", snapshot)

    def compare(self, estate, asked):
        if any(word in " ".join(asked["words"]) for word, library in LIBRARY_BY_WORD.items() if not library):
            self.skipTest("the library was not built")
        result = estate.run(asked["program"], *asked["words"], env=asked["env"], stdin=asked.get("stdin", ""))
        text = result.stdout.replace(estate.client + "/", "CLIENT/").replace(estate.dir + "/", "ESTATE/")
        if estate.schema:
            text = estate.schema.as_if_local(text)
        expected = corrected(asked["words"], asked["stdout"])
        if asked["words"][:2] == ["kms", "list-aliases"] and text.startswith("{"):
            text, expected = stored_aliases(text), stored_aliases(expected)
        self.assertEqual(text, expected, result.stderr)
        self.assertEqual(result.status, asked["status"], result.stderr)

    def compare_all(self, opened, finish=()):
        """Opens every estate, and compares the output of its recorded commands.

        Finishing an interrupted migration takes too long to repeat in every test. For such an estate, only the first
        command runs, which changes nothing, unless 'finish' names that estate.
        """
        count = 0
        for name in self.names:
            estate = opened(name)
            count += len(estate.answers)
            for asked in estate.answers[:1] if name.startswith("killed_") and name not in finish else estate.answers:
                with self.subTest(estate=name, words=asked["words"], env=asked["env"]):
                    self.compare(estate, {**asked, "words": upgraded(asked["words"], name)})
        self.assertEqual(count, ANSWERS[self.ARCHIVE])

    def test_files_answer_as_they_did(self):
        self.compare_all(self.of_files)

    def test_snapshots_produce_the_recorded_output(self):
        self.compare_all(self.of_snapshot)


class KilledArchive(Archive):
    """A mixin for archives with interrupted migrations.

    The recorded commands plan again into the runbook's directory. The current runbook must then finish each migration
    without a duplicate key, a leftover temporary key, or a second new cluster.
    """

    def test_current_runbook_finishes_the_migrations(self):
        self.compare_all(lambda name: self.of_files(name, "finished"), finish=self.names)


class OlderKilledArchive(KilledArchive):
    """Finishing the migrations is slow, so .ci/run does it only for the latest release and for the Bash runbook."""

    @lab.exhaustive
    def test_current_runbook_finishes_the_migrations(self):
        super().test_current_runbook_finishes_the_migrations()


def define_tests(namespace, archives, *mixins):
    """Adds a test class to 'namespace' for each archive. The class for version-0.4.0 is named Version040Test."""
    for archive in archives:
        name = re.sub(r"\W", "", archive).capitalize() + "Test"
        namespace[name] = type(name, (*mixins, LabTest), {"ARCHIVE": archive, "__module__": namespace["__name__"]})


LATEST, *OLDER, WITH_BASH_RUNBOOK = WITH_KILLED_RUNBOOKS
define_tests(globals(), [LATEST, WITH_BASH_RUNBOOK], KilledArchive)
define_tests(globals(), OLDER, OlderKilledArchive)
define_tests(globals(), ["version-0.3.0", "schema-10", "lenient-0.13.2"], Archive)


class Schema9Test(Archive, LabTest):
    """Covers KMS, the libraries' keys and files, a twin, Client SDK 3, and Luna appliances."""

    ARCHIVE = "schema-9"

    def test_stored_grant_is_listed_once_and_can_be_revoked(self):
        """The estate also has a row that indexes the grant, which must not be listed or damage a snapshot."""
        estate = self.of_files("kms")
        key = estate.lab_command("kms", "describe-key", "--key-id", "alias/rotated").answer["KeyMetadata"]["KeyId"]
        stored, = estate.lab_command("kms", "list-grants", "--key-id", key).answer["Grants"]
        estate.lab_command("kms", "revoke-grant", "--key-id", key, "--grant-id", stored["GrantId"])
        self.assertEqual(estate.lab_command("kms", "list-grants", "--key-id", key).answer["Grants"], [])
        self.check_rows(estate, "kms")

    def test_old_keys_coexist_with_multi_region_keys(self):
        estate = self.of_files("kms")
        key = estate.lab_command("kms", "create-key", "--multi-region").answer["KeyMetadata"]["KeyId"]
        estate.lab_command("kms", "replicate-key", "--key-id", key, "--replica-region", "eu-west-1")
        old = estate.lab_command("kms", "describe-key", "--key-id", "alias/rotated").answer["KeyMetadata"]
        self.assertEqual((old["MultiRegion"], old["KeyManager"]), (False, "CUSTOMER"))
        self.check_rows(estate, "kms")


class Schema4Test(Archive, LabTest):
    """Covers users, keys, quorum, MFA, mutual TLS, and backups."""

    ARCHIVE = "schema-4"

    def test_existing_users_get_stable_ids(self):
        def ids_after(estate, *lines):
            answer = estate.run("cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg", check=True,
                                stdin="\n".join([f"loginHSM CO admin {PASSWORD}", *lines, "listUsers"])).stdout
            return [" ".join(row) for row in re.findall(r"^ +(\d+) +\w+ +(\w+)", answer, re.M)]

        for estate in self.of_files("hsm1_clones"), self.of_snapshot("hsm1_clones"):
            estate.run("configure", "--cmu", "10.0.1.4", check=True)
            self.assertEqual(ids_after(estate), ["1 admin", "2 app_user", "3 alice", "4 bob"] * 2)
            self.assertEqual(ids_after(estate, "changePswd CU alice password", "y", "createUser CU carol password", "y",
                                       "deleteUser CU bob"), ["1 admin", "2 app_user", "3 alice", "5 carol"] * 2)

    def test_stored_keys_still_verify_and_unwrap(self):
        """The stored keys must still verify the signatures and unwrap the keys that the earlier release produced."""
        estate = self.of_files("nonfips_registered")
        for mechanism, key, signature, *more in (
                ("rsa-pkcs", "rsa-pub", "message.rsa", *HASHED),
                ("ecdsa", "sign-pub", "message.ecdsa", *HASHED),
                ("ed25519", "ed-pub", "message.ed25519")):
            with self.subTest(mechanism=mechanism):
                answer = estate.ask("crypto", "verify", mechanism, "--key-filter", f"attr.label={key}", "--data-path",
                                    "message.txt", "--signature-path", signature, *more, as_user=ALICE)
                self.assertEqual(answer["message"], "Signature verified successfully")
        for mechanism, key, data, *more in (
                ("rsa-oaep", "unwrapping", "wrapped-oaep.bin", "--hash-function", "sha256", "--mgf", "mgf1-sha256"),
                ("aes-zero-pad", "kek", "wrapped-zero-pad.bin")):
            with self.subTest(mechanism=mechanism):
                answer = estate.ask("key", "unwrap", mechanism, "--filter", f"attr.label={key}", "--data-path", data,
                                    "--key-type-class", "aes", "--label", f"by-{mechanism}", *more, as_user=ALICE)
                self.assertEqual(answer["key"]["attributes"]["key-type"], "aes")
        # The unwrapped key must have the same key check value as the original key.
        keys = estate.ask("key", "list", "--verbose", "--max-items", "1000", as_user=ALICE)["matched_keys"]
        values = {key["attributes"]["label"]: key["attributes"]["check-value"] for key in keys}
        self.assertEqual(values["by-rsa-oaep"], values["data"])

    def test_mfa_login_still_works(self):
        estate = self.of_files("mfa")
        pair = StoredPair(estate.work, "alice")
        self.assertRefused(estate.cli("key", "list", as_user=ALICE), signing.NEEDS_MFA)
        with Member(estate, "alice", signing.USER_ROLE) as alice:
            self.assertEqual(alice.login_mfa(pair)["error_code"], 0)
            self.assertEqual(alice.data("key", "list")["total_key_count"], 0)

    def test_registered_quorum_keys_still_approve_tokens(self):
        estate = self.of_files("mtls_quorum")
        with Member(estate, "admin") as admin:
            admin.enter()
            admin.data("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2")
            create = ("user", "create", "--username", "dora", "--role", "crypto-user", "--password", PASSWORD)
            self.assertEqual(admin.answer(*create)["data"], signing.NEEDS_QUORUM)
            token = admin.token("user", "dora.token")
            signing.approve(token, *(signing.entry(token, name, signing.ADMIN_ROLE, StoredPair(estate.work, name))
                                     for name in ("admin", "officer1")))
            self.assertEqual(admin.data(*create, "--approval", token)["username"], "dora")

    def test_audit_logs_still_verify_and_accept_new_entries(self):
        """Audit log entries from the earlier release must still verify, and new entries must be appended after them."""
        for name in self.names:
            estate = self.of_files(name)
            for cluster in estate.clusters:
                with self.subTest(estate=name, cluster=cluster):
                    self.assertGreater(sum(map(len, auditing.events_of(estate, cluster).values())), 0)
        estate = self.of_files("mtls_quorum", "again")
        before = auditing.events_of(estate)
        estate.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2", as_user=ADMIN)
        for hsm, events in auditing.events_of(estate).items():
            old, new = events[:len(before[hsm])], events[len(before[hsm]):]
            self.assertEqual([event.fields for event in old], [event.fields for event in before[hsm]])
            self.assertFalse([event.fields for event in old if "LOCALHSM_QUORUM_SERVICE" in event.fields])
            self.assertEqual([event.fields["LOCALHSM_QUORUM_VALUE"] for event in new
                              if event.opcode == "CN_SET_M_VALUE"], ["2"])

    def test_every_stored_backup_can_create_a_cluster(self):
        """Every stored backup must restore to a cluster that contains the admin user."""
        estate = self.of_files("hsm1_clones")
        backups = estate.lab_command("cloudhsmv2", "describe-backups").answer["Backups"]
        self.assertEqual(len(backups), 6)
        for quota in ("quota-hsms", "quota-clusters"):
            estate.lab_command("set", quota, "--number", "20")
        for backup in backups:
            with self.subTest(backup=backup["BackupId"]):
                made = estate.lab_command("up", "--source-backup-id", backup["BackupId"], "--hsm-type",
                                          "hsm2m.medium").data["cluster-id"]
                users = estate.ask("user", "list", "--cluster-id", made)["users"]
                self.assertIn("admin", [user["username"] for user in users])

    def test_backup_pending_deletion_can_be_restored(self):
        estate = self.of_files("pending")
        backups = estate.lab_command("cloudhsmv2", "describe-backups").answer["Backups"]
        deleted = [backup["BackupId"] for backup in backups if backup["BackupState"] == "PENDING_DELETION"]
        self.assertEqual(len(deleted), 1)
        restored = estate.lab_command("cloudhsmv2", "restore-backup", "--backup-id", deleted[0]).answer["Backup"]
        self.assertEqual(restored["BackupState"], "READY")

    def test_existing_crypto_user_can_create_keys(self):
        estate = self.of_snapshot("nonfips_registered")
        before = estate.ask("key", "list", as_user=BOB)["total_key_count"]
        estate.ask("key", "generate-symmetric", "aes", "--label", "new", "--key-length-bytes", "32", as_user=BOB)
        self.assertEqual(estate.ask("key", "list", as_user=BOB)["total_key_count"], before + 1)
        self.assertGreater(len(estate.ask("user", "list", as_user=ADMIN)["users"]), 3)


if __name__ == "__main__":
    lab.main()
