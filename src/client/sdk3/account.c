/* This file manages logins, passwords, and public keys for the Client SDK 3 tools. */
#include "base/files.h"
#include "base/stray.h"
#include "base/utf8.h"
#include "client/private.h"
#include "client/sdk3/authdata.h"
#include "localhsm/held-token.h"

#include <stdlib.h>
#include <string.h>

#define REGISTRATION_TOKEN_MAX 245
#define FILE_MAX ((size_t)64 * 1024)

/*
 * Chooses the error for a failed login. Unlike cloudhsm-cli, the Client SDK 3 tools report
 * different errors for an unknown user and a wrong password.
 */
static int refuse_login(
    struct connection *connection, const char *name, enum user_role role, struct error *err)
{
	struct error ignored = ERROR_INIT;
	struct hsm_user user;
	int rc = hsm_user_by_name(connection, name, &user, &ignored);

	if (rc == ERR_USER_UNKNOWN || (rc == 0 && user.role != role)) {
		error_raise(err, ERR_LOGIN_UNKNOWN);
		stray_advise_login(name, &(struct secret)SECRET_INIT, err);
	}
	return (int)err->code;
}

int hsm_login(struct connection *connection, const char *name, enum user_role role,
    const struct secret *password, const struct authdata *authdata, struct error *err)
{
	int rc = connection_login(
	    connection, name, role, password, authdata ? &authdata->proofs : NULL, err);

	return rc == ERR_CREDENTIALS ? refuse_login(connection, name, role, err) : rc;
}

struct hsm_account {
	char name[USERNAME_MAX + 1];
	enum user_role role;
	struct password_verifier verifier;
};

int hsm_account_new(struct client *client, const char *name, enum user_role role,
    const struct secret *password, struct hsm_account **account, struct error *err)
{
	size_t characters = utf8_count(secret_text(password), password->len);
	struct hsm_account *made = calloc(1, sizeof(*made));
	int rc;

	if (!made)
		return error_raise(err, ERR_MEMORY);
	made->role = role;
	ports_offer_password(client->ports, password);
	rc = user_name_normalise(name, made->name, err);
	if (rc == 0 && (characters < HSM_PASSWORD_MIN || characters > PASSWORD_MAX))
		rc = error_raise(err, ERR_HSM_PASSWORD_LENGTH);
	if (rc == 0)
		rc = client_verifier(client, password, &made->verifier, err);
	if (rc == 0)
		*account = made;
	else
		hsm_account_free(made);
	return rc;
}

void hsm_account_free(struct hsm_account *account)
{
	if (account)
		secret_wipe(account, sizeof(*account));
	free(account);
}

struct change {
	const struct hsm_account *account;
	const struct authdata *authdata;
	partition_account_fn *apply;
	struct quorum_approval *approval;
};

static int change_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct change *change = context;
	const struct authdata *authdata = change->authdata;
	struct mfa_request request = {.verifier = &change->account->verifier};
	char name[USERNAME_MAX + 1];
	int rc;

	memcpy(name, change->account->name, sizeof(name));
	rc = partition_user_spelling(&link->partition, change->account->name, name, err);
	if (rc != 0)
		return rc;
	if (authdata) {
		request.public_key = authdata->public_key.data;
		request.public_key_len = authdata->public_key.len;
		request.signature = token_proof_for(&authdata->proofs, link->session.challenge);
	}
	return change->apply(&link->partition, &link->session, name, change->account->role,
	    &request, change->approval, err);
}

static int send_change(struct connection *connection, struct change *change, struct error *err)
{
	struct fan_out fan_out = {.kind = "user-change", .each = change_each, .context = change};
	int rc = held_approval(connection, QUORUM_USER, 0, &change->approval, err);

	if (rc == 0)
		rc = connection_fan_out(connection, &fan_out, err);
	quorum_approval_free(change->approval);
	return rc;
}

int hsm_user_create(struct connection *connection, const struct hsm_account *account,
    const struct authdata *authdata, struct error *err)
{
	struct change change = {account, authdata, partition_account_create, NULL};

	return send_change(connection, &change, err);
}

int hsm_user_change_password(struct connection *connection, const struct hsm_account *account,
    const struct authdata *authdata, struct error *err)
{
	struct change change = {account, authdata, partition_account_change, NULL};

	return send_change(connection, &change, err);
}

int hsm_user_delete(
    struct connection *connection, const char *name, enum user_role role, struct error *err)
{
	struct quorum_approval *approval = NULL;
	int rc = held_approval(connection, QUORUM_USER, 0, &approval, err);

	if (rc == 0)
		rc = user_delete(connection, name, role, approval, err);
	quorum_approval_free(approval);
	return rc;
}

struct hsm_registration {
	unsigned char digest[CRYPTO_SHA256_LEN];
	struct bytes signature, public_key;
};

int hsm_registration_read(const char *token_path, const char *signature_path,
    const char *public_key_path, struct hsm_registration **registration, struct error *err)
{
	struct hsm_registration *made = calloc(1, sizeof(*made));
	struct bytes token = BYTES_INIT;
	int rc = made ? file_read(token_path, FILE_MAX, &token, err) : error_raise(err, ERR_MEMORY);

	if (rc == 0 && (token.len == 0 || token.len > REGISTRATION_TOKEN_MAX))
		rc = error_raise(err, ERR_REGISTRATION_TOKEN, token_path);
	if (rc == 0)
		rc = crypto_sha256(token.data, token.len, made->digest, err);
	if (rc == 0)
		rc = file_read(signature_path, FILE_MAX, &made->signature, err);
	if (rc == 0)
		rc = token_key_read(public_key_path, &made->public_key, err);
	bytes_done(&token);
	if (rc == 0)
		*registration = made;
	else
		hsm_registration_free(made);
	return rc;
}

void hsm_registration_free(struct hsm_registration *registration)
{
	if (!registration)
		return;
	bytes_done(&registration->signature);
	bytes_done(&registration->public_key);
	free(registration);
}

struct registrant {
	char name[USERNAME_MAX + 1];
	enum user_role role;
	const struct hsm_registration *registration;
};

static int register_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct registrant *registrant = context;
	const struct hsm_registration *given = registrant->registration;
	int rc = partition_account_may_register(
	    &link->partition, &link->session, registrant->name, registrant->role, err);

	if (rc != 0)
		return rc;
	return partition_user_register(&link->partition, &link->session, given->public_key.data,
	    given->public_key.len, given->digest, &given->signature, err);
}

int hsm_user_register(struct connection *connection, const char *name, enum user_role role,
    const struct hsm_registration *registration, struct error *err)
{
	struct registrant registrant = {.role = role, .registration = registration};
	struct fan_out fan_out = {
	    .kind = "user-register", .each = register_each, .context = &registrant};
	int rc = connection_stored_name(connection, name, registrant.name, err);

	return rc != 0 ? rc : connection_fan_out(connection, &fan_out, err);
}
