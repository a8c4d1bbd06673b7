"""The migration to an unrelated cluster: one that is not a clone of the source.

If the plan has a new cluster, this method does the following:
- Creates the cluster and its HSMs (new_cluster.py).
- Initializes the cluster with the CA in --ca-cert and --ca-key, and activates it (activation.py).

On this host:
- Adds the destination, with its CA certificate, to the client configuration (configure.py).

On the destination:
- Creates the planned users, and registers their quorum signing keys (users.py).
- Unwraps or imports the planned keys, has each private key sign a test message, and sets the attributes 'trusted',
  'destroyable', and 'modifiable' on the copies (transfer.py).

On both clusters:
- Creates temporary keys, marks them as trusted if a key requires that, and deletes them (temporary.py, transport.py).
- Wraps planned keys with the temporary keys, exports public keys, and generates quorum tokens (wrapping.py).

It doesn't change or delete any existing user or key on the source.
"""

from __future__ import annotations

from .activation import (ACTIVATION_COMMANDS, FIRST_ADMIN, CertificateAuthority, activate, choose_first_password,
                         initialize)
from .between_clusters import TRANSFER_METHODS, ClusterRoute
from .connection import ADMIN
from .ledger import CLUSTER
from .route import Setup


class Route(ClusterRoute):
    key_methods = TRANSFER_METHODS
    setup_option, setup_commands = "--ca-key", ACTIVATION_COMMANDS
    steps = ("add the destination to this host's client configuration, create the users, and copy the keys by wrapping "
             "them with temporary keys, which the runbook creates on both clusters and then deletes")

    def __init__(self, setup: Setup) -> None:
        super().__init__(setup)
        self.authority = CertificateAuthority(self.directory, self.options, self.host, self.signer, self.report)
        self._password_owner = FIRST_ADMIN  # The admin whose password activates a new cluster.

    def destination_name(self) -> str:
        return self.destination.id or "a new cluster"

    def check_new_cluster(self) -> None:
        self.new_cluster.check(self.quotas, hsms_to_be_deleted=0)
        self.client_setup.ca_cert = self.authority.check(self.destination)
        self.destination_check.check_users_can_be_added(except_user=FIRST_ADMIN)

    def choose_passwords(self) -> None:
        self._password_owner = choose_first_password(self.source, self.destination, self.users, self.report)

    def migrate(self) -> None:
        self.remove_temporary_keys()  # A killed run may have left some.
        if self.creates_cluster:
            self._provide_cluster()
        if self.destination.is_assumed:
            self._assume_existing_users()
        self.provide_users()
        self.transfer_keys()

    def _provide_cluster(self) -> None:
        """Each step does nothing if an earlier run has completed it."""
        if not self.destination.id:
            self.new_cluster.create()
        self.new_cluster.await_creation()
        self.new_cluster.add_hsms(1)  # An uninitialized cluster can have only one HSM.
        self.authority.save_identity_certificates(self.destination)
        initialize(self.destination, self.authority, self.aws, self.waiter)
        self.client_setup.connect()
        activate(self.destination, self._password_owner, self.users, self.waiter)
        self.add_remaining_hsms()
        if not self.options.dry_run:
            self.client_setup.connect()
        self.ledger.finish(CLUSTER)

    def _assume_existing_users(self) -> None:
        """Lets a dry run continue with a destination that it can't list."""
        self.destination.assume_user(FIRST_ADMIN, ADMIN)
        for name, user in self.plan.users.items():
            if user.method == "exists":
                self.destination.assume_user(name, user.role)
