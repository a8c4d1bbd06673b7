"""Simulates users who register signing keys, log in with MFA, and approve requests in generated migration scenarios."""

import base64
import functools
import itertools
import json
import os
import pathlib
import select
import shutil

import recipes
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, utils
from lab import PASSWORD, CommandFailed, LiveSession

# Each person always uses the same private key, from tests/lib/keys.
KEY_NAMES = {"admin": "admin", "officer": "officer1", "alice": "alice", "bob": "bob"}
ADMINS = ("admin", "officer")
SIGNING_KEYS = "signing-keys"
CERTIFICATES = """\
for name in first second stranger; do
    new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650"
    $new -subj /CN=$name -keyout $name.key -out $name.crt &&
    $new -subj /CN=client -CA $name.crt -CAkey $name.key -addext basicConstraints=CA:FALSE \\
        -keyout $name-client.key -out $name-client.crt || exit
done
openssl req -x509 -key signing-keys/admin.pem -subj /CN=cluster -days 3650 -out cluster-ca.crt
"""


@functools.cache
def private_key(name):
    return serialization.load_pem_private_key(pathlib.Path(recipes.KEYS, f"{KEY_NAMES[name]}.key").read_bytes(), None)


def sign(name, digest):
    signature = private_key(name).sign(base64.b64decode(digest), padding.PKCS1v15(), utils.Prehashed(hashes.SHA256()))
    return base64.b64encode(signature).decode()


def create_files(estate):
    """Creates the signing keys, a CA for new clusters, and three CAs for mutual TLS with a client certificate each."""
    os.mkdir(estate.path(SIGNING_KEYS))
    for name, key in KEY_NAMES.items():
        shutil.copy(os.path.join(recipes.KEYS, f"{key}.key"), estate.path(SIGNING_KEYS, f"{name}.pem"))
        estate.write(f"{name}.pub", private_key(name).public_key().public_bytes(
            serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo))
    estate.shell(CERTIFICATES)


def with_certificate(entry, directory, authority):
    """Returns a copy of a client configuration entry that uses a client certificate from 'authority', or none."""
    settings = {name: value for name, value in entry["cluster"].items() if not name.endswith("_hsm_tls_path")}
    if authority:
        settings["client_cert_hsm_tls_path"] = os.path.join(directory, f"{authority}-client.crt")
        settings["client_key_hsm_tls_path"] = os.path.join(directory, f"{authority}-client.key")
    return {**entry, "cluster": settings}


class Session(LiveSession):
    """An interactive session. Each method returns a false value if the cluster rejects the request."""

    def __init__(self, estate, cluster):
        super().__init__(estate, "--cluster-id", cluster)
        self.estate = estate

    def attempt(self, line):
        try:
            output, _ = self.watch(line)
        except CommandFailed:
            return None
        answer = json.loads(output or '{"error_code": 1}')
        return answer["data"] if answer["error_code"] == 0 else None

    def sign_challenges(self, name):
        document = json.loads(self.estate.read("challenges"))
        for token in document["tokens"]:
            token["signed"] = sign(name, token["unsigned"])
        self.estate.write("challenges", json.dumps(document))

    def answer_challenge(self, name, line, *replies):
        """Runs a command that prompts for signed tokens, signs them as user 'name', and then enters the 'replies'."""
        path = pathlib.Path(self.estate.path("challenges"))
        path.unlink(missing_ok=True)
        self.write(f"{line} --token challenges")
        while not path.exists():
            if select.select([self.process.stdout], [], [], 0.002)[0]:
                return self.attempt("")
        self.sign_challenges(name)
        return self.attempt("\n".join(("", *replies)))

    def login(self, name, role, password=PASSWORD, with_mfa=False, cluster=None):
        line = f"login --username {name} --role {role} --password {password}"
        line += f" --cluster-id {cluster}" if cluster else ""
        return self.answer_challenge(name, f"{line} mfa-token-sign") if with_mfa else self.attempt(line)

    def register(self, name):
        if not self.attempt("quorum token-sign generate --service registration --token challenges"):
            return None
        self.sign_challenges(name)
        return self.attempt(f"user change-quorum token-sign register --public-key {name}.pub --signed-token challenges")

    def enable_mfa(self, name, role="admin"):
        return self.answer_challenge(name, f"user change-mfa token-sign --username {name} --role {role} "
                                     f"--change-password {PASSWORD}", f"{name}.pub")

    def approved(self, line, service, approvers, role, key_filter=""):
        """Runs a command with the signatures of each possible group of approvers, until one group is accepted."""
        for size in range(len(approvers), 1, -1):
            for group in itertools.combinations(approvers, size):
                if not self.attempt(f"quorum token-sign generate --service {service} --token token {key_filter}"):
                    return None
                document = json.loads(self.estate.read("token"))
                document["signatures"] = [{"username": name, "role": role, "signature": sign(name, document["token"])}
                                          for name in group]
                self.estate.write("token", json.dumps(document))
                result = self.attempt(f"{line} --approval token")
                if result:
                    return result
        return None

    def as_admin(self, line, service):
        return self.attempt(line) or self.approved(line, service, ADMINS, "admin")
