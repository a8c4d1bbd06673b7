/*
 * This module keeps an HSM's records of logins in step with the clients' connections. A client
 * looks at its cluster only when it sends a request. The process that drops a connection, or makes
 * a new one possible, must therefore update the records on behalf of idle clients.
 *
 * A login's audit entry describes its connection. An entry from an earlier release doesn't, so such
 * a login is never extended to another HSM, and only its own client applies the mutual TLS rules.
 *
 * All functions that take a partition require a write transaction.
 */
#ifndef LOCALHSM_PARTITION_USER_LOGIN_RECORD_H
#define LOCALHSM_PARTITION_USER_LOGIN_RECORD_H

#include "partition/partition.h"

/* Writes the audit entry of a successful login. */
MUST_CHECK int partition_audit_login(
    const struct partition *partition, const struct partition_session *session, struct error *err);
/* Deletes a login that ended without a logout, including its quorum tokens, and logs that. */
MUST_CHECK int partition_close_login(
    const struct partition *partition, const struct login_row *login, struct error *err);

/* Ends all logins, because the HSM has lost its connections. */
MUST_CHECK int partition_end_logins(const struct partition *partition, struct error *err);
/* Ends this process's logins as the given user. */
MUST_CHECK int partition_end_own_logins(
    const struct partition *partition, const char *username, struct error *err);
/* Ends the logins whose connections the HSM's mutual TLS settings no longer allow. */
MUST_CHECK int partition_end_dropped_logins(const struct partition *partition, struct error *err);

/*
 * Call this when the HSM 'to', which is one of the cluster's 'members', has become reachable. It
 * ends the HSM's earlier logins, and logs in each client of the cluster that is known to succeed.
 */
MUST_CHECK int partition_extend_logins(
    const struct partition *members, size_t count, const struct partition *to, struct error *err);
/*
 * Gives 'session' the login that partition_extend_logins() created for this process, provided that
 * the password is correct. Otherwise, the session stays logged out, and no failure is counted.
 */
MUST_CHECK int partition_claim_login(const struct partition *partition, const char *username,
    enum user_role role, const struct password_verifier *offered, struct partition_session *session,
    struct error *err);

#endif
