"""Initializes a new cluster that isn't a clone with the operator's certificate authority (CA), and activates it."""

from __future__ import annotations

import contextlib
import re
import secrets
from pathlib import Path

from .aws import Aws
from .cluster import Cluster
from .connection import ADMIN
from .errors import Failure, Fatal, UsageError
from .files import certificates_in, flush, make_directory, read_possibly_truncated, write_durably
from .gate import Precondition
from .host import Host
from .ledger import CLUSTER
from .options import Options
from .report import Level, Report
from .signing import Signer
from .text import shell_command
from .users import Users
from .waiting import Waiter

ACTIVATION_COMMANDS = ["cloudhsmv2 initialize-cluster --cluster-id ID --signed-cert PEM --trust-anchor PEM"]
VALID_DAYS = "3652"
FIRST_ADMIN = "admin"  # The name of the user that activates every cluster.
PASSWORD_OWNER = "activated-as"  # A saved record of the name of the admin whose password activated the cluster.
UNACTIVATED_STATES = ("", "CREATE_IN_PROGRESS", "UNINITIALIZED", "INITIALIZE_IN_PROGRESS", "INITIALIZED")


def is_initialized(cluster: Cluster) -> bool:
    return cluster.description.state not in ("", "CREATE_IN_PROGRESS", "UNINITIALIZED")


class CertificateAuthority:
    def __init__(self, runbook_directory: Path, options: Options, host: Host, signer: Signer, report: Report) -> None:
        # Releases before 0.14.0 created a CA in this directory, and a cluster that they initialized depends on it.
        saved = runbook_directory / f"ca-{options.mode}"
        self._saved_certificate, self._saved_key = saved / "customerCA.crt", saved / "customerCA.key"
        self._identity_directory = runbook_directory / f"identity-{options.mode}"
        self.certificate = options.ca_cert  # A copy of --ca-cert that never contains a private key (kept_options.py).
        self._options = options
        self._host = host
        self._signer = signer
        self._report = report

    def check(self, cluster: Cluster) -> Path | None:
        """Runs the preflight checks. Returns the CA certificate, or None if only the client configuration has it."""
        certificate = self.certificate
        if self._saved_key.exists():
            self._report.note(f"The file {self._saved_key} contains a CA's unencrypted private key. Move it to secure "
                              "storage before you copy this directory anywhere, and don't lose it.")
        if certificate and (self._options.ca_key or not is_initialized(cluster)):  # Later, the key belongs in a safe.
            self._check_given_files()
        elif not is_initialized(cluster):
            self._report.finding(Level.STOP, "The new cluster needs a certificate authority (CA) to sign its "
                                 "certificate. Pass the CA's certificate with --ca-cert, and its private key with "
                                 f"--ca-key. {self._advise_creation()}")
        elif not certificate and certificates_in(read_possibly_truncated(self._saved_certificate)):
            return self._saved_certificate
        elif not certificate and not cluster.configuration():
            self._report.finding(Level.STOP, f"The client can't connect to cluster {cluster.id} without the "
                                 "certificate of the CA that initialized it. Pass that certificate with --ca-cert.")
        return certificate

    def _advise_creation(self) -> str:
        if self._saved_key.exists() and self._saved_certificate.exists():
            return "To use the CA that an earlier run created, pass these options:\n    " + shell_command(
                ["--ca-cert", str(self._saved_certificate), "--ca-key", str(self._saved_key)])
        if self._options.mode == "rehearsal":
            name, key_options = "rehearsal-ca", "rsa:2048 -nodes"
            advice = "Don't sign a simulated cluster with your real CA. To create a disposable CA, run:"
        else:
            name, key_options = "new-cluster-ca", "rsa:4096"
            advice = ("If you have no CA, run this command outside of the runbook's directory. It asks for a "
                      "passphrase that encrypts the key. Keep both files, because every client needs the certificate.")
        return (f"{advice}\n    openssl req -x509 -newkey {key_options} -sha256 -days {VALID_DAYS} -subj /CN={name} "
                f"-keyout {name}.key -out {name}.crt")

    def _check_given_files(self) -> None:
        """Without this check, a wrong file would be noticed only after the cluster and its first HSM were created."""
        certificate, key = str(self.certificate), self._options.ca_key
        if not key:
            raise UsageError("--ca-cert requires --ca-key, because the runbook needs the CA's private key to sign the "
                             "new cluster's certificate. The key is never saved, so pass it to each run until the "
                             "cluster is initialized.")
        option = "--ca-key"
        try:
            from_key = self._signer.public_key(key)
            option = "--ca-cert"
            from_certificate = self._host.output("openssl", "x509", "-in", certificate, "-noout", "-pubkey")
        except Failure as failure:
            self._report.finding(Level.STOP, f"Can't read the file that you passed to {option}. {failure}")
            return
        if from_key != from_certificate:
            self._report.finding(Level.STOP, "The key in --ca-key doesn't match the certificate in --ca-cert. Specify "
                                 "a certificate and a private key that belong to the same CA.")
            return
        # OpenSSL would treat a certificate that has the CA's own subject as self-signed, and reject it.
        subject = f"/CN=Test {secrets.token_hex(8)}"
        try:
            request = self._signer.openssl(key, "req", "-new", "-key", str(key), "-subj", subject)
            self._host.output("openssl", "verify", "-CAfile", certificate, str(self._issue(request)))
        except Failure as failure:
            self._report.finding(Level.STOP, f"The CA in --ca-cert can't issue a valid certificate. {failure} Specify "
                                 "a self-signed CA certificate that hasn't expired.")

    def save_identity_certificates(self, cluster: Cluster) -> None:
        """Uses the file names of "Verify the identity of your cluster's HSM" in the AWS CloudHSM User Guide."""
        if is_initialized(cluster) or self._options.dry_run:
            return
        make_directory(self._identity_directory)
        for name, text in cluster.description.identity_certificates:
            extension = "csr" if name == "ClusterCsr" else "crt"
            write_durably(self._identity_directory / f"{cluster.id}_{name}.{extension}", text)
        self._report.note("AWS no longer shows the certificates that prove the identity of the new cluster's first "
                          f"HSM. The runbook saved them in {self._identity_directory}, but didn't verify them.")

    def sign(self, request: str) -> Path:
        """Signs a cluster's certificate signing request, and returns the certificate file."""
        if self._options.dry_run:
            self._report.say("Sign the cluster's certificate signing request with the CA's private key "
                             f"{self._options.ca_key}.")
            return self._host.scratch / "cluster.crt"
        return self._issue(request)

    def _issue(self, request: str) -> Path:
        key = self._options.ca_key
        assert key  # The preflight requires the key for a cluster that isn't initialized.
        with contextlib.suppress(OSError):
            flush(key)  # The operator may have just created the key, and an initialization can't be undone.
        request_file, certificate = self._host.scratch / "cluster.csr", self._host.scratch / "cluster.crt"
        request_file.write_text(request)
        self._signer.openssl(key, "x509", "-req", "-in", str(request_file), "-CA", str(self.certificate),
                             "-CAkey", str(key), "-sha256", "-days", VALID_DAYS,
                             "-set_serial", f"0x{secrets.token_hex(16)}", "-out", str(certificate))
        return certificate


def initialize(cluster: Cluster, authority: CertificateAuthority, aws: Aws, waiter: Waiter) -> None:
    if is_initialized(cluster):
        return
    identity = cluster.description.identity_certificates
    only_if = Precondition(CLUSTER, f"Cluster {cluster.id} is uninitialized, and has the same first HSM.",
                           lambda: cluster.describe().identity_certificates == identity and not is_initialized(cluster))
    try:
        certificate = authority.sign(dict(identity).get("ClusterCsr", ""))
        aws.change(cluster.region, "cloudhsmv2", "initialize-cluster", "--cluster-id", cluster.id,
                   "--signed-cert", f"file://{certificate}", "--trust-anchor", f"file://{authority.certificate}",
                   only_if=only_if)
    except Failure as failure:
        raise Fatal(f"Can't initialize {cluster.id}. {failure}") from None
    waiter.for_aws(f"Waiting for {cluster.id} to be initialized", 60,
                   lambda: cluster.is_idle() and cluster.description.state == "INITIALIZED")


def is_activated(cluster: Cluster) -> bool:
    """AWS reports the state ACTIVE only some time after the activation."""
    return cluster.description.state not in UNACTIVATED_STATES or cluster.user(FIRST_ADMIN).role == ADMIN


def find_password_owner(cluster: Cluster, users: Users) -> str:
    """Returns the name of the admin whose password activated the cluster, or "" if that is unknown."""
    recorded = users.progress.read(PASSWORD_OWNER)
    if recorded:
        return recorded
    # Earlier releases saved no record, but the summary in the log mentions a borrowed password.
    for path in sorted(users.plan.path.parent.glob("re*-*Z*.log"), reverse=True):
        changes, _, summary = read_possibly_truncated(path).partition("Z Log: ")
        if re.search(f"cluster activate .*{cluster.id}", changes):
            borrowed = re.search(r"has the same password as (?:the admin user )?(\w+)", summary)
            return borrowed[1] if borrowed else FIRST_ADMIN if summary else ""
    return ""


def borrow_password(source: Cluster, cluster: Cluster, users: Users, report: Report) -> str:
    """Uses another admin's password for the first admin, and returns that admin's name, or "" if there is none.

    Once the cluster is activated, a wrong password counts toward a lockout, so only the admin whose password
    activated it qualifies. A killed run of an earlier release didn't name that admin, but chose as a first run does.
    """
    if cluster.configuration():
        with contextlib.suppress(Failure):
            cluster.list_users()
    admin = source.find_admin()
    recorded = find_password_owner(cluster, users) if is_activated(cluster) else ""
    owner = recorded or (admin.name if admin else "")
    if (owner, ADMIN) not in cluster.passwords:
        return ""
    cluster.passwords[FIRST_ADMIN, ADMIN] = cluster.passwords[owner, ADMIN]
    if recorded or not is_activated(cluster):
        report.note(f"The user {FIRST_ADMIN} on the new cluster has the same password as the admin user {owner}.")
    return owner


def choose_first_password(source: Cluster, cluster: Cluster, users: Users, report: Report) -> str:
    """Returns the name of the admin whose password the run uses for the first admin, or "" if there is none."""
    has_own = (FIRST_ADMIN, ADMIN) in cluster.passwords
    owner = FIRST_ADMIN if has_own else borrow_password(source, cluster, users, report)
    try:
        if owner or not is_activated(cluster):
            users.check_new_password(FIRST_ADMIN, ADMIN)
    except Failure as failure:
        report.finding(Level.STOP, f"The new cluster can't be activated. {failure}")
    return owner


def activate(cluster: Cluster, password_owner: str, users: Users, waiter: Waiter) -> None:
    def is_unactivated() -> bool:
        cluster.list_users()
        return cluster.user(FIRST_ADMIN).role != ADMIN

    if cluster.description.state == "ACTIVE":
        return
    if not is_activated(cluster):
        only_if = Precondition(CLUSTER, f"Cluster {cluster.id} has no admin.", is_unactivated,
                               lambda: users.progress.save(PASSWORD_OWNER, password_owner))
        try:
            users.run_with_new_password(None, ["cluster", "activate"], cluster.passwords[FIRST_ADMIN, ADMIN], only_if)
        except Failure as failure:
            with contextlib.suppress(Failure):
                cluster.list_users()  # The command may have worked anyway.
            if cluster.user(FIRST_ADMIN).role != ADMIN:
                raise Fatal(f"Can't activate {cluster.id}. {failure}") from None
        users.client.close_sessions()
    waiter.for_aws(f"Waiting for {cluster.id} to become active", 60,
                   lambda: cluster.is_idle() and cluster.description.state == "ACTIVE")
