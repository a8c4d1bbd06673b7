"""Initializes and activates a new cluster that isn't a clone, and creates its certificate authority (CA) if necessary.

Initialization can't be undone, and no client can connect without the CA certificate. The CA is therefore flushed to
disk first. It is stored outside of DIR/state, which the operator may delete.
"""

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
from .users import Users
from .waiting import Waiter

ACTIVATION_COMMANDS = ["cloudhsmv2 initialize-cluster --cluster-id ID --signed-cert PEM --trust-anchor PEM"]
VALID_DAYS = "3652"
FIRST_ADMIN = "admin"  # The name of the user that activates every cluster.
PASSWORD_OWNER = "activated-as"  # A saved record of the name of the admin whose password activated the cluster.
UNACTIVATED_STATES = ("", "CREATE_IN_PROGRESS", "UNINITIALIZED", "INITIALIZE_IN_PROGRESS", "INITIALIZED")


def is_complete_pem(path: Path) -> bool:
    return bool(re.search("-----END [A-Z ]+-----", read_possibly_truncated(path)))


def is_initialized(cluster: Cluster) -> bool:
    return cluster.description.state not in ("", "CREATE_IN_PROGRESS", "UNINITIALIZED")


class CertificateAuthority:
    def __init__(self, runbook_directory: Path, state_directory: Path, options: Options, host: Host, signer: Signer,
                 report: Report) -> None:
        self._directory = runbook_directory / f"ca-{options.mode}"
        self._identity_directory = runbook_directory / f"identity-{options.mode}"
        self.certificate = options.ca_cert or self._directory / "customerCA.crt"
        self.key = options.ca_key or self._directory / "customerCA.key"
        self._drafts = state_directory
        self._options = options
        self._host = host
        self._signer = signer
        self._report = report

    def check_given_files(self) -> None:
        """Without this check, a wrong file would be noticed only after the cluster and its first HSM were created."""
        if not self._options.ca_cert:
            return
        if not self._options.ca_key:
            raise UsageError("--ca-cert requires --ca-key, because the runbook needs the CA's private key to sign the "
                             "new cluster's certificate. The key is never saved, so pass it to each run until the "
                             "cluster is initialized.")
        option = "--ca-key"
        try:
            from_key = self._signer.public_key(self.key)
            option = "--ca-cert"
            from_certificate = self._host.output("openssl", "x509", "-in", str(self.certificate), "-noout", "-pubkey")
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
            request = self._signer.openssl(self.key, "req", "-new", "-key", str(self.key), "-subj", subject)
            self._host.output("openssl", "verify", "-CAfile", str(self.certificate), str(self._issue(request)))
        except Failure as failure:
            self._report.finding(Level.STOP, f"The CA in --ca-cert can't issue a valid certificate. {failure} Specify "
                                 "a self-signed CA certificate that hasn't expired.")

    def provide(self, cluster: Cluster) -> Path | None:
        """Creates or repairs the CA. Returns its certificate, or None if an earlier run used another CA."""
        if self._options.ca_cert:
            return self.certificate
        if is_initialized(cluster) and not self.certificate.exists():
            return None
        if self._options.dry_run:
            self._report.say(f"Create a certificate authority (CA) in the directory {self._directory}, if it doesn't "
                             "already contain one.")
            return self.certificate
        self._report.note(f"The new cluster's CA is in {self._directory}. Every client needs customerCA.crt. The "
                          "private key customerCA.key isn't encrypted. Move it to secure storage before you copy this "
                          "directory anywhere, and don't lose it.")
        try:
            if not is_initialized(cluster):
                self._provide_key()
            elif not is_complete_pem(self.key) and not is_complete_pem(self.certificate):
                self._report_lost_ca(cluster)
                return None
            elif self.key.exists() and not is_complete_pem(self.key):
                self._report.note(f"The CA's private key {self.key} is damaged. The cluster works without that key, "
                                  "but you can't use it to issue certificates.")
            # A new certificate with the same key and name also validates an existing cluster certificate.
            if not is_complete_pem(self.certificate):
                self._create(self.certificate, "ca.crt", ["req", "-x509", "-new", "-key", str(self.key), "-sha256",
                                                          "-days", VALID_DAYS, "-subj", "/CN=CloudHSM customer CA"])
        except (Failure, OSError) as error:
            raise Fatal(f"Can't create a CA in {self._directory}. {error}") from None
        return self.certificate

    def _provide_key(self) -> None:
        if is_complete_pem(self.key):
            return
        if not self.key.exists() and is_complete_pem(self.certificate):
            raise Failure("The CA directory contains a certificate, but the private key is missing. Restore "
                          "customerCA.key to that directory. To have the next run create a new CA instead, rename the "
                          "directory.")
        for path in self.key, self.certificate:  # A crash left these files, and this cluster doesn't use them yet.
            if path.exists():
                path.rename(path.with_name(f"{path.name}.damaged-{secrets.token_hex(4)}"))
        self._create(self.key, "ca.key", ["genrsa"], str(self._options.rsa_bits))

    def _create(self, path: Path, draft_name: str, command: list[str], *operands: str) -> None:
        draft = self._drafts / draft_name
        make_directory(self._directory)
        self._host.output("openssl", *command, "-out", str(draft), *operands)
        flush(draft)
        draft.replace(path)
        flush(self._directory)

    def _report_lost_ca(self, cluster: Cluster) -> None:
        problem = (f"The CA files in {self._directory} are damaged. Cluster {cluster.id} depends on that CA, which "
                   "signed the cluster's certificate.")
        configuration = cluster.configuration()
        if not configuration:
            raise Fatal(f"{problem} No client can connect without the CA certificate. Restore the CA files from a "
                        f"backup. If you have no backup, delete cluster {cluster.id}, and the next run will create a "
                        "new cluster.")
        self._report.note(f"{problem} Don't delete the file {configuration.ca_file}, because it may be the only intact "
                          "copy of the CA certificate.")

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
            self._report.say(f"Sign the cluster's certificate signing request with the CA's private key {self.key}.")
            return self._host.scratch / "cluster.crt"
        for path in self.key, self.certificate:  # The operator or an earlier version may have just written them.
            with contextlib.suppress(OSError):
                flush(path)
        return self._issue(request)

    def _issue(self, request: str) -> Path:
        request_file, certificate = self._host.scratch / "cluster.csr", self._host.scratch / "cluster.crt"
        request_file.write_text(request)
        self._signer.openssl(self.key, "x509", "-req", "-in", str(request_file), "-CA", str(self.certificate),
                             "-CAkey", str(self.key), "-sha256", "-days", VALID_DAYS,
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
        anchor = certificate.with_name("trust-anchor.crt")
        anchor.write_text("".join(certificates_in(read_possibly_truncated(authority.certificate))))
        aws.change(cluster.region, "cloudhsmv2", "initialize-cluster", "--cluster-id", cluster.id,
                   "--signed-cert", f"file://{certificate}", "--trust-anchor", f"file://{anchor}",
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
