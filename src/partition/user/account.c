/*
 * This file implements the user management requests of Client SDK 3, which set a user's password
 * and MFA key together.
 */
#include "partition/private.h"

static int check_role(enum user_role role, const struct mfa_request *request, struct error *err)
{
	if (role == ROLE_APPLIANCE_USER)
		return error_raise(err, ERR_USER_TYPE);
	return request->public_key && role != ROLE_ADMIN ? error_raise(err, ERR_MFA_ROLE) : 0;
}

int partition_account_create(struct partition *partition, struct partition_session *session,
    const char *name, enum user_role role, const struct mfa_request *request,
    const struct quorum_approval *approval, struct error *err)
{
	struct user_row row;
	int rc = check_role(role, request, err);

	if (rc == 0 && role == ROLE_UNACTIVATED_ADMIN)
		rc = error_raise(err, ERR_USER_TYPE);
	if (rc == 0)
		rc = partition_user_create(
		    partition, session, name, role, request->verifier, approval, err);
	if (rc != 0 || !request->public_key)
		return rc;
	rc = partition_user_find(partition, name, role, &row, err);
	if (rc == 0)
		rc = partition_register_mfa(session, &row, request, err);
	if (rc == 0)
		rc = store_user_update(partition->store, partition->row.id, &row, err);
	return rc != 0 ? rc : partition_audit_mfa(partition, session, &row, err);
}

int partition_account_change(struct partition *partition, struct partition_session *session,
    const char *name, enum user_role role, const struct mfa_request *request,
    const struct quorum_approval *approval, struct error *err)
{
	const struct password_change plain = {request->verifier, .deregister_mfa = true};
	bool is_self = partition_is_self(session, name, role);
	/*
	 * Users don't need quorum approval to change their own password, so don't consume their
	 * quorum token.
	 */
	const struct quorum_approval *used = is_self ? NULL : approval;
	struct mfa_request with_key = *request;
	struct user_row row;
	int rc = check_role(role, request, err);

	if (rc != 0)
		return rc;
	if (is_self && role == ROLE_UNACTIVATED_ADMIN)
		return partition_activate(partition, request->verifier, err);
	if (!request->public_key)
		return partition_user_change_password(
		    partition, session, name, role, &plain, used, err);
	rc = partition_user_find(partition, name, role, &row, err);
	if (rc != 0)
		return rc;
	/*
	 * Allow the user's registered public key to be replaced only if it is an MFA key. A key
	 * that is registered only for quorum authentication can't be replaced.
	 */
	with_key.change_quorum = row.mfa;
	return partition_user_change_mfa(partition, session, name, role, &with_key, used, err);
}

int partition_account_may_register(const struct partition *partition,
    const struct partition_session *session, const char *name, enum user_role role,
    struct error *err)
{
	struct user_row row = {0};
	int rc = partition_permit_role(session, PERMIT_USER_REGISTER, err);

	if (rc == 0 && !partition_is_self(session, name, role))
		rc = error_raise(err, ERR_USER_NOT_SELF);
	if (rc == 0)
		rc = partition_user_find(partition, name, role, &row, err);
	return rc == 0 && row.mfa ? error_raise(err, ERR_REGISTRATION_MFA) : rc;
}
