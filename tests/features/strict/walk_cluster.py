"""Helpers for walk.py that log every command and read each HSM's contents from the database."""

import contextlib
import json
import re

import signing
from lab import PASSWORD
from signing import ADMIN_ROLE

ADMINS, OWNERS = ("admin", "second", "third"), ("alice", "bob")
PASSWORDS = (PASSWORD, "0therPassw0rd!")
SERVICES = ("user", "quorum", "cluster")
ACTIVE = 1  # The database's value for an HSM in the ACTIVE state.


class Hsm:
    def __init__(self, estate, hsm_id, partition):
        values, = estate.sql("SELECT quorum_user, quorum_quorum, quorum_cluster FROM partition WHERE id = ?", partition)
        users = estate.sql("SELECT name, role, hash, quorum FROM user WHERE partition = ? ORDER BY name", partition)
        self.id, self.content = hsm_id, (values, users)
        self.quorum = dict(zip(SERVICES, values))
        self.approvers = tuple(name for name, _, _, is_registered in users if name in ADMINS and is_registered)
        self.can_approve = max(values) <= max(len(self.approvers), 1)


class Session(signing.Member):
    def __init__(self, cluster, name, role):
        super().__init__(cluster.estate, name, role)
        self.cluster, self.warning, self.refused_by = cluster, "", set()

    def run(self, *words):
        """Runs and logs a command, and returns True if it succeeded."""
        out, self.warning = self.watch(self.typed(words))
        answer = json.loads(out) if out else {"error_code": 2, "data": ""}
        self.cluster.log.append(f"{self.name}: {' '.join(words)}\n    {str(answer['data'])[:120]} {self.warning[:200]}")
        return answer["error_code"] == 0

    def try_login(self, password):
        is_in = self.run("login", "--username", self.name, "--role", self.role, "--password", password)
        self.refused_by = set(re.findall(r"(hsm-\w+) refused the login", self.warning))
        return is_in

    def approval(self, service, approvers):
        """Returns the --approval option for a new token signed by 'approvers', or () if there is no such token."""
        path = self.estate.path("token")
        if not approvers:
            return ()
        self.run("quorum", "token-sign", "delete", "--scope", "user")
        if not self.run("quorum", "token-sign", "generate", "--service", service, "--token", path):
            return ()
        ring = signing.ring_of(self.estate.lab)
        signing.approve(path, *(signing.entry(path, name, ADMIN_ROLE, ring.of(name)) for name in approvers))
        return "--approval", path

    def register(self, pair=None):
        path = self.estate.path("registration")
        if self.run("quorum", "token-sign", "generate", "--service", "registration", "--token", path):
            signing.sign_tokens(path, self.pair)
            self.run("user", "change-quorum", "token-sign", "register", "--public-key", self.pair.public,
                     "--signed-token", path)


class Cluster:
    def __init__(self, estate, cluster_id):
        self.estate, self.id, self.log = estate, cluster_id, []

    def control(self, *words):
        result = self.estate.run("localhsm", *words)
        self.log.append(" ".join(("localhsm", *words, *result.stderr[:200].split())))

    def create_hsm(self):
        self.control("cloudhsmv2", "create-hsm", "--cluster-id", self.id, "--availability-zone", "us-east-1a")

    def delete_hsm(self, hsm_id):
        self.control("cloudhsmv2", "delete-hsm", "--cluster-id", self.id, "--hsm-id", hsm_id)

    def hsms(self):
        """Returns the cluster's active HSMs, oldest first."""
        return [Hsm(self.estate, *row) for row in self.estate.sql(
            "SELECT hsm_id, partition FROM hsm WHERE cluster_id = ? AND state = ? ORDER BY number", self.id, ACTIVE)]

    def status(self):
        data = self.estate.lab_command("status", "--all").data
        return data["clusters"][0], data["inconsistent"]["items"]

    @contextlib.contextmanager
    def session(self, name, role):
        """Yields a new session, or None if no HSM is reachable. Refreshes the HSM addresses first."""
        self.estate.run("configure-cli", "--cluster-id", self.id)
        if self.estate.cli("user", "list").status != 0:
            yield None
            return
        with Session(self, name, role) as session:
            yield session

    @contextlib.contextmanager
    def login(self, name, role):
        """Yields a session that is logged in with any of the known passwords, or None if they all fail."""
        with self.session(name, role) as session:
            yield session if session and any(session.try_login(password) for password in PASSWORDS) else None
