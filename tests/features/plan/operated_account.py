"""The clusters, the key store, and the application that steps.py operates on."""

import base64
import collections
import csv
import json
import os
import re
import shutil

import lab
import recipes
import signing
from lab import ADMIN, PASSWORD

OTHER_PASSWORD = "0ther-Passw"
KMS = "kms"  # Takes the place of a cluster's ID if the destination is KMS.
# One of the application's keys. 'ciphertext' is from a KMS key of the same age, if there is a key store.
Key = collections.namedtuple("Key", "owner id label ciphertext")


class Outage(AssertionError):
    pass


class Application:
    """An application on its own client host. Its settings are alice's password, and one key reference."""

    def __init__(self, estate):
        self.estate, self.keys, self.is_running = estate, [], True
        self.directory, self.backup = estate.path("application"), estate.path("application-backup")
        os.makedirs(self.path(""))

    def path(self, name):
        return os.path.join(self.directory, "etc", name)

    def run(self, *command, env=None):
        return self.estate.run(*command, env={"LOCALHSM_CLIENT": self.directory, **(env or {})}, check=True)

    def configure(self, *options):
        for tool in "configure-pkcs11", "configure-cli":
            self.run(tool, "--region", "us-east-1", *options)

    def write_settings(self, settings):
        signing.write_json(self.path("settings.json"), settings)

    def back_up(self):
        shutil.copytree(self.directory, self.backup, dirs_exist_ok=True)

    def restore(self):
        shutil.rmtree(self.directory)
        shutil.copytree(self.backup, self.directory)

    def pkcs11_tool(self, key, *options):
        password = signing.read_json(self.path("settings.json"))["password"] if key.owner == "alice" else PASSWORD
        self.run("pkcs11-tool", "--module", os.environ["LOCALHSM_TEST_PKCS11"], "--login", "--pin",
                 f"{key.owner}:{password}", "--id", key.id, *options)

    def decrypt_with_key_store(self):
        for key in self.keys:
            if key.ciphertext:
                self.run("localhsm", "kms", "decrypt", "--ciphertext-blob", key.ciphertext)


class Signer(Application):
    problem = "The application can't sign"

    @staticmethod
    def key_commands(key):
        return (f"key generate-asymmetric-pair ec --curve secp256r1 --private-label {key.label} --public-label "
                f"{key.label}-public --public-attributes id=0x{key.id} --private-attributes id=0x{key.id} sign=true",
                f"key generate-file --encoding pem --filter attr.label={key.label}-public --path {key.label}.pem")

    def work(self):
        """Signs with each key in a new PKCS #11 process, and then with the key reference in the settings."""
        settings = signing.read_json(self.path("settings.json"))
        for key in self.keys:
            self.pkcs11_tool(key, "--sign", "--mechanism", "ECDSA-SHA256", "--signature-format", "openssl",
                             "--input-file", "message", "--output-file", "signature")
            self.run("openssl", "dgst", "-sha256", "-verify", f"{key.label}.pem", "-signature", "signature", "message")
        self.run("cloudhsm-cli", "crypto", "sign", "ecdsa", "--hash-function", "sha256", "--data-path", "message",
                 "--key-filter", f"key-reference={settings['reference']}",
                 env=signing.pin("alice", password=settings["password"]))

    def expect_to_use_only(self, cluster):
        with open(self.path("cloudhsm-pkcs11.cfg"), encoding="utf-8") as file:
            assert cluster in file.read(), f"The application doesn't use {cluster}."


class RecordKeeper(Application):
    """Keeps AES-encrypted records. 'writer' is the service that encrypts them, which is a cluster or KMS. To read a
    record, the application tries each service in 'readers'.
    """

    problem = "The application can't read its records"

    def __init__(self, estate):
        super().__init__(estate)
        self.writer, self.readers, self.arns = None, set(), {}
        self.records = {}  # The key and the ciphertext for each plaintext.

    @staticmethod
    def key_commands(key):
        return (f"key generate-symmetric aes --key-length-bytes 32 --label {key.label} --attributes id=0x{key.id} "
                "encrypt=true decrypt=true",)

    def deploy(self, service, arns=None):
        self.writer, self.readers, self.arns = service, {service}, arns or self.arns

    def transform(self, verb, service, key, data):
        path = self.estate.write("input", data)
        if service != KMS:
            self.pkcs11_tool(key, f"--{verb}", "--mechanism", "AES-CBC-PAD", "--iv", "01" * 16, "--input-file", path,
                             "--output-file", "output")
            return self.estate.read("output")
        option, member = ("--plaintext", "CiphertextBlob") if verb == "encrypt" else ("--ciphertext-blob", "Plaintext")
        answer = self.run("localhsm", "kms", verb, "--key-id", self.arns[key.label], option, f"fileb://{path}").answer
        return base64.b64decode(answer[member])

    def can_read(self, service, plaintext):
        key, ciphertext = self.records[plaintext]
        try:
            return ((service != KMS or key.label in self.arns)
                    and self.transform("decrypt", service, key, ciphertext) == plaintext)
        except lab.CommandFailed:
            return False

    def write(self, service, key, plaintext):
        self.records[plaintext] = key, self.transform("encrypt", service, key, plaintext)

    def reencrypt(self, origin, target):
        for plaintext, (key, _) in self.records.items():
            if self.can_read(origin, plaintext):
                self.write(target, key, plaintext)

    def work(self):
        """Writes a record with the newest key, and then reads all records."""
        self.write(self.writer, self.keys[-1], f"Record {len(self.records)}".encode())
        for plaintext in self.records:
            if not any(self.can_read(service, plaintext) for service in self.readers):
                raise lab.CommandFailed(f"None of {self.readers} can decrypt {plaintext}.")

    def expect_to_use_only(self, service):
        assert self.writer == service, f"The application doesn't encrypt with {service}."
        self.deploy(service)


class Account:
    """An estate in strict mode. Its own client host is the operator's, which also runs the runbook."""

    def __init__(self, estate, application_class):
        self.estate, self.application = estate, application_class(estate)
        self.unrelated_cluster = self.key_store = None
        self.users = {"admin": "admin", "alice": "crypto-user"}  # The users whose passwords the operator has.
        self.kms_may_fail = False
        self.tried_id = None  # The ID that the operator has migrated to find out whether keys may share an ID.
        self.n_keys = 0
        recipes.fast(estate)
        estate.lab_command("set", "strict", "on")
        estate.write("message", "Pay 100 to bob")

    def probe(self, when):
        application = self.application
        checks = [(application.problem, application.work)] if application.is_running else []
        checks += [] if self.kms_may_fail else [("KMS can't decrypt", application.decrypt_with_key_store)]
        for problem, check in checks:
            try:
                check()
            except lab.CommandFailed as failure:
                raise Outage(f"{problem} {when}\n{failure}") from None

    def expect_application_on(self, cluster):
        """Checks the end of a cutover or a rollback, when every outage must be over."""
        assert self.application.is_running, "No step restarted the application."
        self.application.expect_to_use_only(cluster)
        if self.key_store:
            assert self.describe_key_store()["CloudHsmClusterId"] == cluster, "The key store didn't move."
        self.kms_may_fail = False
        self.probe("at the end of the section")

    # Setup

    def create_source(self, *options, has_key_store=False):
        kmsuser = ["--crypto-user", "kmsuser:kmsPassw0rd"] if has_key_store else []
        source = self.estate.up("source", "--crypto-user", f"alice:{PASSWORD}", *kmsuser, *options)["cluster-id"]
        users = self.estate.ask("user", "list")["users"]
        self.users.update((user["username"], "admin") for user in users if user["role"] == "admin")
        shutil.copy(self.ca_file(source), self.application.path("customerCA.crt"))
        self.application.configure("--cluster-id", source)
        if has_key_store:
            self.key_store = self.kms("create-custom-key-store", "--custom-key-store-name", "store",
                                      "--cloud-hsm-cluster-id", source, "--key-store-password", "kmsPassw0rd",
                                      "--trust-anchor-certificate", f"file://{self.ca_file(source)}")[
                                          "CustomKeyStoreId"]
            self.key_store_command("connect")
        return source

    def require_mtls_and_quorums(self, source):
        self.estate.shell(recipes.CERTIFICATES)
        self.as_admin(source, "cluster mtls register-trust-anchor --path root.crt")
        self.estate.run("configure-cli", *self.certificate_options(), check=True)
        self.application.configure("--cluster-id", source, *self.certificate_options())
        self.as_admin(source, "cluster mtls set-enforcement --level cluster")
        self.register_signing_keys(source, [name for name, role in self.users.items() if role == "admin"])
        for service in "user", "cluster", "quorum":
            self.as_admin(source, f"quorum token-sign set-quorum-value --service {service} --value 2")

    def create_unrelated_destination(self):
        self.unrelated_cluster = self.estate.up("destination", "--mode", "NON_FIPS")["cluster-id"]
        return self.unrelated_cluster

    # HSMs

    def describe(self, cluster):
        return self.estate.lab_command("cloudhsmv2", "describe-clusters", "--filters",
                                       f"clusterIds={cluster}").answer["Clusters"][0]

    def list_zones(self, cluster):
        return {hsm["AvailabilityZone"] for hsm in self.describe(cluster)["Hsms"]}

    def add_hsm(self, cluster, zone=None):
        """By default, chooses an Availability Zone that has no HSM yet."""
        zone = zone or min(self.describe(cluster)["SubnetMapping"].keys() - self.list_zones(cluster))
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", cluster, "--availability-zone", zone)

    def adopt_clone(self, directory):
        """Returns the clone that a runbook created, after moving its HSMs into one Availability Zone."""
        clone = re.search(r"cluster-\w+", self.estate.read(f"{directory}/destination-rehearsal.txt").decode())[0]
        first, second = self.describe(clone)["Hsms"]
        self.add_hsm(clone, first["AvailabilityZone"])
        self.estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", clone, "--hsm-id", second["HsmId"])
        return clone

    # The operator's client host

    def ca_file(self, cluster):
        entries = (entry["cluster"] for entry in self.estate.config()["clusters"])
        return next(entry["hsm_ca_file"] for entry in entries if entry["cluster_id"] == cluster)

    def certificate_options(self):
        return ["--client-cert-hsm-tls-file", self.estate.path("ssl-client.pem"),
                "--client-key-hsm-tls-file", self.estate.path("ssl-client.key")]

    def install_operator_certificate(self, cluster):
        ca_file = shutil.copy(self.ca_file(cluster), self.estate.path(f"{cluster}.crt"))
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", cluster, check=True)
        self.estate.run("configure-cli", "add-cluster", "--cluster-id", cluster, "--hsm-ca-cert", ca_file,
                        *self.certificate_options(), check=True)

    def password(self, cluster, name):
        """On the unrelated cluster, alice has another password."""
        return OTHER_PASSWORD if (cluster, name) == (self.unrelated_cluster, "alice") else PASSWORD

    def write_credentials(self, cluster):
        lines = (f"{role} {name}:{self.password(cluster, name)}\n" for name, role in self.users.items())
        return self.estate.write(f"{cluster}.credentials", "".join(lines))

    def plan(self, source, destination, directory, *options):
        """Collects a new inventory, writes a runbook, and returns the plan's steps by section."""
        shutil.rmtree(self.estate.path("inventory"), ignore_errors=True)
        for cluster in sorted({source, destination} - {None, KMS}):
            # The script exits with status 1 if a connected key store hides the details of its keys.
            self.estate.run("localhsm", "run", "--", "sh", str(lab.ROOT / "scripts/collect"), "--region", "us-east-1",
                            "--cluster-id", cluster, "--credentials", self.write_credentials(cluster), "inventory")
        self.estate.lab_command("plan", "--source-cluster-id", source, *options, "--inventory", "inventory",
                                "--runbook", directory)
        return json.loads(self.estate.read(f"{directory}/plan.json"))["verdict"]

    def run_runbook(self, source, destination, directory, status, *options):
        """Returns the runbook's output."""
        if self.unrelated_cluster:
            options += "--destination-credentials", self.write_credentials(destination)
        result = self.estate.run("localhsm", "run", "--", "bash", f"{directory}/migrate.sh", "--rehearsal",
                                 "--credentials", self.write_credentials(source), *options)
        assert result.status == status, f"The plan predicts the status {status}.\n{result}"
        return result.stdout

    def read_key_arns(self, directory):
        rows = csv.DictReader(self.estate.read(f"{directory}/result-rehearsal.csv").decode().splitlines())
        return {row["label"]: row["new-reference"] for row in rows}

    # Users

    def as_admin(self, cluster, command, quorum=None):
        """Runs a command. It may need approvals only if 'quorum' names the service that grants them."""
        with lab.LiveSession(self.estate, "--cluster-id", cluster) as session:
            session.must(lab.LOGIN_ADMIN)
            if quorum and session.must("quorum token-sign list-quorum-values")[quorum] > 1:
                session.must(f"quorum token-sign generate --service {quorum} --token approval.json")
                self.estate.lab_command("approve", "approval.json")
                command += " --approval approval.json"
            return session.must(command)

    def as_user(self, cluster, name, command):
        user = signing.pin(name, password=self.password(cluster, name))
        return self.estate.ask(*command.split(), "--cluster-id", cluster, as_user=user)

    def register_signing_keys(self, cluster, names):
        self.estate.lab_command("approve", "--cluster-id", cluster,
                                *(f"--register={name}:{self.password(cluster, name)}" for name in names))

    def create_user(self, cluster, name):
        self.as_admin(cluster, f"user create --username {name} --role crypto-user --password {PASSWORD}", "user")
        self.users[name] = "crypto-user"

    def forget_user(self, name):
        self.users.pop(name, None)
        self.application.keys = [key for key in self.application.keys if key.owner != name]

    # Keys

    def list_keys(self, cluster):
        """Returns the labels of all keys, by key reference."""
        keys = self.as_admin(cluster, "key list --max-items 100")["matched_keys"]
        return {key["key-reference"]: key["attributes"]["label"] for key in keys}

    def settings_for(self, cluster):
        references = {label: reference for reference, label in self.list_keys(cluster).items()}
        return {"password": self.password(cluster, "alice"), "reference": references[self.application.keys[0].label]}

    def create_keys(self, cluster, owner):
        """Gives the application a new key, and a new KMS key if there is a key store."""
        self.n_keys += 1
        key = Key(owner, f"{self.n_keys:02}", f"key{self.n_keys}", None)
        for command in self.application.key_commands(key):
            self.as_user(cluster, owner, command)
        if self.key_store:
            kms_key = self.kms("create-key", "--origin", "AWS_CLOUDHSM", "--custom-key-store-id", self.key_store)
            encrypted = self.kms("encrypt", "--key-id", kms_key["KeyMetadata"]["KeyId"], "--plaintext", "aGk=")
            key = key._replace(ciphertext=encrypted["CiphertextBlob"])
        self.application.keys.append(key)
        self.application.write_settings(self.settings_for(cluster))
        self.probe(f"after it created {key.label}")

    def replicate_keys(self, origin, target, references):
        for reference in references:
            self.estate.ask("key", "replicate", "--filter", f"key-reference={reference}", "--source-cluster-id", origin,
                            "--destination-cluster-id", target, as_user=ADMIN,
                            env={f"DESTINATION_{name}": value for name, value in ADMIN.items()})

    # The key store

    def kms(self, *words):
        try:
            return json.loads(self.estate.lab_command("kms", *words).stdout or "{}")
        except lab.CommandFailed as failure:
            raise Outage(f"KMS rejects a request about the key store.\n{failure}") from None

    def key_store_command(self, verb, *options):
        self.kms(f"{verb}-custom-key-store", "--custom-key-store-id", self.key_store, *options)

    def describe_key_store(self):
        return self.kms("describe-custom-key-stores")["CustomKeyStores"][0]

    def is_key_store_connected(self):
        return self.describe_key_store()["ConnectionState"] == "CONNECTED"
