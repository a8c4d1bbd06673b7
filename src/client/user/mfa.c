/* A second factor over all HSMs of a cluster: each asks for a signature of its own. */
#include "client/private.h"

#include "base/bytes.h"
#include "client/quorum/token-file.h"
#include "localhsm/mfa.h"

static const char new_connection_hint[] =
    "The client connected to an HSM after it wrote the token file, so the file has no token for "
    "that connection. Run the command again, and sign the new file.";

int mfa_ask(struct connection *connection, const char *path, struct error *err)
{
	unsigned char challenge[MFA_CHALLENGE_LEN];
	struct bytes challenges = BYTES_INIT;
	/* The HSMs might have changed while the user was typing the password. */
	int rc = connection_begin_read(connection, err);

	if (rc)
		return rc;
	store_end_read(connection->client->store);
	for (size_t i = 0; !rc && i < connection->n_links; i++) {
		struct hsm_link *link = &connection->links[i];

		rc = partition_ask(&link->partition, &link->session, challenge, err);
		bytes_append(&challenges, challenge, sizeof(challenge));
	}
	if (!rc)
		rc = bytes_failed(&challenges) ? error_raise(err, ERR_MEMORY)
					       : token_file_write_mfa(path, &challenges, err);
	bytes_done(&challenges);
	return rc;
}

/* By chance the HSM that has its signature may be asked first: then one would be half logged in. */
static int check_all_signed(
    const struct connection *connection, const struct token_proofs *proofs, struct error *err)
{
	for (size_t i = 0; i < connection->n_links; i++) {
		const struct partition_session *session = &connection->links[i].session;

		if (session->is_asked && !token_proof_for(proofs, session->challenge))
			return error_raise(err, ERR_QUORUM_NO_SIGNATURES);
	}
	return 0;
}

static int find_mfa_user(const struct hsm_link *link, const char *username, struct user_row *user,
    bool *found, struct error *err)
{
	int rc =
	    store_user_get(link->partition.store, link->hsm.partition, username, user, found, err);

	*found = !rc && *found && user->mfa;
	return rc;
}

/*
 * Sets *is_wrong if the HSM requires a signature, and none of the user's MFA keys made this one.
 * If only another HSM has the matching key, the user is inconsistent, but the token is correct.
 */
static int check_signature(const struct connection *connection, const struct hsm_link *link,
    const char *username, const struct bytes *signature, bool *is_wrong, struct error *err)
{
	struct user_row user;
	int rc = find_mfa_user(link, username, &user, is_wrong, err);

	for (size_t i = 0; !rc && *is_wrong && i < connection->n_links; i++) {
		bool found = false;

		rc = find_mfa_user(&connection->links[i], username, &user, &found, err);
		*is_wrong = !found || !partition_signature_holds(&user, &link->session, signature);
	}
	return rc;
}

int mfa_choose_first(const struct connection *connection, const char *username,
    const struct token_proofs *proofs, size_t *first, struct error *err)
{
	const size_t start = *first;
	bool has_choice = false, is_wrong = false;
	int rc = 0;

	for (size_t i = 0; !rc && !is_wrong && i < connection->n_links; i++) {
		const size_t n = (start + i) % connection->n_links;
		const struct hsm_link *link = &connection->links[n];
		const struct bytes *signature = token_proof_for(proofs, link->session.challenge);

		if (!signature)
			continue;
		rc = check_signature(connection, link, username, signature, &is_wrong, err);
		if (is_wrong || !has_choice)
			*first = n;
		has_choice = true;
	}
	return rc;
}

int mfa_login(struct connection *connection, const char *username, enum user_role role,
    const struct secret *password, const char *path, struct error *err)
{
	struct token_proofs proofs;
	int rc = token_file_read_proofs(path, &proofs, err);

	if (rc)
		return rc;
	rc = check_all_signed(connection, &proofs, err);
	if (!rc)
		rc = connection_login(connection, username, role, password, &proofs, err);
	if (rc == ERR_MFA_REQUIRED)
		error_set_hint(err, new_connection_hint);
	token_proofs_done(&proofs);
	return rc;
}

struct change {
	struct user_request user;
	const struct mfa_change *wanted;
	const struct bytes *public_key;
	const struct token_proofs *proofs;
};

/* Rejects a registration before any HSM applies it, if one of the HSMs has sent no challenge. */
static int check_challenges(
    struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	const struct change *change = fan_out->context;

	for (size_t i = 0; change->public_key->data && i < connection->n_links; i++) {
		const struct partition_session *session = &connection->links[i].session;

		if (session->role == ROLE_NONE || session->is_asked)
			continue;
		error_raise(err, ERR_QUORUM_PROOF);
		error_set_hint(err, new_connection_hint);
		return ERR_QUORUM_PROOF;
	}
	return 0;
}

static int change_each(struct hsm_link *link, void *context, struct error *err)
{
	struct change *change = context;
	const struct mfa_request request = {
	    .verifier = &change->user.verifier,
	    .public_key = change->public_key->data,
	    .public_key_len = change->public_key->len,
	    .signature = token_proof_for(change->proofs, link->session.challenge),
	    .change_quorum = change->wanted->change_quorum,
	};

	return partition_user_change_mfa(&link->partition, &link->session, change->user.name,
	    change->user.role, &request, change->wanted->approval, err);
}

int connection_change_mfa(struct connection *connection, const struct mfa_change *wanted,
    const struct bytes *public_key, const struct token_proofs *proofs, struct error *err)
{
	struct change change = {.wanted = wanted, .public_key = public_key, .proofs = proofs};
	struct fan_out fan_out = {.kind = "user-change-mfa",
	    .item = change.user.name,
	    .before = check_challenges,
	    .each = change_each,
	    .context = &change,
	    .absent = ERR_USER_UNKNOWN,
	    .changes_user = true,
	    .approvals = {wanted->approval}};
	int rc = user_request_init(
	    connection, &change.user, wanted->username, wanted->role, wanted->password, err);

	fan_out.remedy = connection_password_remedy(connection, &change.user);
	if (!rc)
		rc = connection_fan_out(connection, &fan_out, err);
	if (!rc)
		rc = connection_adopt_password(
		    connection, change.user.name, wanted->role, wanted->password, err);
	secret_wipe(&change.user, sizeof(change.user));
	return rc;
}

int mfa_change(struct connection *connection, const struct mfa_change *wanted, struct error *err)
{
	struct bytes public_key = BYTES_INIT;
	struct token_proofs proofs = {NULL, 0};
	const char *path = wanted->public_key_path;
	int rc = path ? token_key_read(path, &public_key, err) : 0;

	if (!rc && path)
		rc = token_file_read_proofs(wanted->token_path, &proofs, err);
	if (!rc)
		rc = connection_change_mfa(connection, wanted, &public_key, &proofs, err);
	token_proofs_done(&proofs);
	bytes_done(&public_key);
	return rc;
}
