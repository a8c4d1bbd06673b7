"""The clusters, the key store, and the application that steps.py operates on."""

import collections
import json
import os
import re
import shutil

import lab
import recipes
import signing
from lab import ADMIN, PASSWORD

OTHER_PASSWORD = "0ther-Passw"
OAEP = "--hash-function sha256 --mgf mgf1-sha256"
# A key pair that the application signs with. 'ciphertext' is from a KMS key of the same age, if there is a key store.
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

    def sign(self):
        """Signs with each key in a new PKCS #11 process, and then with the key reference in the settings."""
        settings = signing.read_json(self.path("settings.json"))
        for key in self.keys:
            pin = f"{key.owner}:{settings['password'] if key.owner == 'alice' else PASSWORD}"
            self.run("pkcs11-tool", "--module", os.environ["LOCALHSM_TEST_PKCS11"], "--login", "--pin", pin, "--sign",
                     "--mechanism", "ECDSA-SHA256", "--signature-format", "openssl", "--id", key.id,
                     "--input-file", "message", "--output-file", "signature")
            self.run("openssl", "dgst", "-sha256", "-verify", f"{key.label}.pem", "-signature", "signature", "message")
        self.run("cloudhsm-cli", "crypto", "sign", "ecdsa", "--hash-function", "sha256", "--data-path", "message",
                 "--key-filter", f"key-reference={settings['reference']}",
                 env=signing.pin("alice", password=settings["password"]))

    def decrypt(self):
        for key in self.keys:
            if key.ciphertext:
                self.run("localhsm", "kms", "decrypt", "--ciphertext-blob", key.ciphertext)


class Account:
    """An estate in strict mode. Its own client host is the operator's, which also runs the runbook."""

    def __init__(self, estate):
        self.estate, self.application = estate, Application(estate)
        self.source = self.destination = self.key_store = None
        self.users = {"admin": "admin", "alice": "crypto-user"}  # The users whose passwords the operator has.
        self.is_unrelated = self.kms_may_fail = False
        self.n_keys = 0
        recipes.fast(estate)
        estate.lab_command("set", "strict", "on")
        estate.write("message", "Pay 100 to bob")

    @property
    def is_in_place(self):
        return self.source == self.destination

    def probe(self, when):
        checks = [("The application can't sign", self.application.sign)] if self.application.is_running else []
        checks += [] if self.kms_may_fail else [("KMS can't decrypt", self.application.decrypt)]
        for problem, check in checks:
            try:
                check()
            except lab.CommandFailed as failure:
                raise Outage(f"{problem} {when}\n{failure}") from None

    def expect_application_on(self, cluster):
        """Checks the end of a cutover or a rollback, when every outage must be over."""
        assert self.application.is_running, "No step restarted the application."
        with open(self.application.path("cloudhsm-pkcs11.cfg"), encoding="utf-8") as file:
            assert cluster in file.read(), f"The application doesn't use {cluster}."
        if self.key_store:
            assert self.describe_key_store()["CloudHsmClusterId"] == cluster, "The key store didn't move."
        self.kms_may_fail = False
        self.probe("at the end of the section")

    # Setup

    def create_source(self, *options, has_key_store=False):
        kmsuser = ["--crypto-user", "kmsuser:kmsPassw0rd"] if has_key_store else []
        self.source = self.estate.up("source", "--crypto-user", f"alice:{PASSWORD}", *kmsuser, *options)["cluster-id"]
        users = self.estate.ask("user", "list")["users"]
        self.users.update((user["username"], "admin") for user in users if user["role"] == "admin")
        shutil.copy(self.ca_file(self.source), self.application.path("customerCA.crt"))
        self.application.configure("--cluster-id", self.source)
        if has_key_store:
            self.key_store = self.kms("create-custom-key-store", "--custom-key-store-name", "store",
                                      "--cloud-hsm-cluster-id", self.source, "--key-store-password", "kmsPassw0rd",
                                      "--trust-anchor-certificate", f"file://{self.ca_file(self.source)}")[
                                          "CustomKeyStoreId"]
            self.key_store_command("connect")

    def require_mtls_and_quorums(self):
        self.estate.shell(recipes.CERTIFICATES)
        self.as_admin(self.source, "cluster mtls register-trust-anchor --path root.crt")
        self.estate.run("configure-cli", *self.certificate_options(), check=True)
        self.application.configure("--cluster-id", self.source, *self.certificate_options())
        self.as_admin(self.source, "cluster mtls set-enforcement --level cluster")
        self.register_admins(self.source)
        for service in "user", "cluster", "quorum":
            self.as_admin(self.source, f"quorum token-sign set-quorum-value --service {service} --value 2")

    def create_unrelated_destination(self):
        self.destination, self.is_unrelated = self.estate.up("destination", "--mode", "NON_FIPS")["cluster-id"], True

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
        """On an unrelated destination, alice has another password."""
        return OTHER_PASSWORD if (self.is_unrelated, cluster, name) == (True, self.destination, "alice") else PASSWORD

    def write_credentials(self, cluster):
        lines = (f"{role} {name}:{self.password(cluster, name)}\n" for name, role in self.users.items())
        return self.estate.write(f"{cluster}.credentials", "".join(lines))

    def plan(self, *options):
        """Collects a new inventory, writes a runbook, and returns the plan's steps by section."""
        shutil.rmtree(self.estate.path("inventory"), ignore_errors=True)
        for cluster in dict.fromkeys([self.source, self.destination or self.source]):
            # The script exits with status 1 if a connected key store hides the details of its keys.
            self.estate.run("localhsm", "run", "--", "sh", str(lab.ROOT / "scripts/collect"), "--region", "us-east-1",
                            "--cluster-id", cluster, "--credentials", self.write_credentials(cluster), "inventory")
        self.estate.lab_command("plan", "--source-cluster-id", self.source, *options, "--inventory", "inventory",
                                "--runbook", "move")
        return json.loads(self.estate.read("move/plan.json"))["verdict"]

    def run_runbook(self, *options):
        """Returns the runbook's output."""
        if self.is_unrelated:
            options += "--destination-credentials", self.write_credentials(self.destination)
        output = self.estate.lab_command("run", "--", "bash", "move/migrate.sh", "--rehearsal", "--credentials",
                                         self.write_credentials(self.source), *options).stdout
        if not self.destination:
            self.destination = re.search(r"cluster-\w+", self.estate.read("move/destination-rehearsal.txt").decode())[0]
        return output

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

    def register_admins(self, cluster):
        options = [f"--register={name}:{PASSWORD}" for name, role in self.users.items() if role == "admin"]
        self.estate.lab_command("approve", "--cluster-id", cluster, *options)

    def list_users(self, cluster):
        return {user["username"] for user in self.as_admin(cluster, "user list")["users"]}

    def create_user(self, cluster, name):
        self.as_admin(cluster, f"user create --username {name} --role crypto-user --password {PASSWORD}", "user")
        self.users[name] = "crypto-user"

    def forget_user(self, name):
        del self.users[name]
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
        """Gives the application a new key pair, and a new KMS key if there is a key store."""
        self.n_keys += 1
        key = Key(owner, f"{self.n_keys:02}", f"signer{self.n_keys}", None)
        self.as_user(cluster, owner, f"key generate-asymmetric-pair ec --curve secp256r1 --private-label {key.label} "
                                     f"--public-label {key.label}-public --public-attributes id=0x{key.id} "
                                     f"--private-attributes id=0x{key.id} sign=true")
        self.as_user(cluster, owner,
                     f"key generate-file --encoding pem --filter attr.label={key.label}-public --path {key.label}.pem")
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

    def wrap_key(self, origin, target, key):
        for cluster, command in (
                (target, "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 "
                         "--public-label wrapping --private-label unwrapping --private-attributes unwrap=true"),
                (target, "key generate-file --encoding pem --filter attr.label=wrapping --path wrapping.pem"),
                (origin, "key import pem --path wrapping.pem --key-type-class rsa-public --label wrapping "
                         "--attributes wrap=true"),
                (origin, f"key wrap rsa-aes {OAEP} --payload-filter attr.label={key.label} "
                         "--wrapping-filter attr.label=wrapping --path wrapped"),
                (target, f"key unwrap rsa-aes {OAEP} --filter attr.label=unwrapping --data-path wrapped "
                         f"--key-type-class ec-private --label {key.label} --attributes id=0x{key.id} sign=true"),
                (origin, "key delete --filter attr.label=wrapping"),
                (target, "key delete --filter attr.label=wrapping"),
                (target, "key delete --filter attr.label=unwrapping")):
            self.as_user(cluster, key.owner, command)

    # The key store

    def kms(self, *words):
        return json.loads(self.estate.lab_command("kms", *words).stdout or "{}")

    def key_store_command(self, verb, *options):
        self.kms(f"{verb}-custom-key-store", "--custom-key-store-id", self.key_store, *options)

    def describe_key_store(self):
        return self.kms("describe-custom-key-stores")["CustomKeyStores"][0]

    def is_key_store_connected(self):
        return self.describe_key_store()["ConnectionState"] == "CONNECTED"
