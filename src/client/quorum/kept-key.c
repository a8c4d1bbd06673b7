/*
 * This file stores users' signing keys, and uses them to register for quorum authentication and to
 * log in with MFA.
 */
#include "localhsm/kept-key.h"

#include "base/files.h"
#include "client/private.h"
#include "client/quorum/token-file.h"
#include "localhsm/mfa.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KEY_BITS 2048
#define PEM_MAX ((size_t)64 * 1024)

/*
 * Lists the matching key files. 'cluster_id' and 'name' can be "*". Free the result with
 * globfree().
 */
static glob_t list_files(
    const char *home, const char *cluster_id, const char *name, const char *suffix)
{
	glob_t found = {.gl_pathc = 0};
	struct bytes pattern = BYTES_INIT;

	for (const char *at = home; *at; at++)
		bytes_append_format(&pattern, strchr("\\*?[", *at) ? "\\%c" : "%c", *at);
	bytes_append_format(&pattern, "/" KEPT_KEYS_DIRECTORY "/%s/%s%s", cluster_id, name, suffix);
	if (!bytes_failed(&pattern))
		(void)glob(bytes_text(&pattern), 0, NULL, &found);
	bytes_done(&pattern);
	return found;
}

/*
 * Searches the key files of all clusters, because a clone has the same users as its source cluster.
 */
void kept_key_find(const char *home, const struct user_row *user, struct secret *key)
{
	glob_t files = list_files(home, "*", user->name, ".pem*");

	for (size_t i = 0; key->len == 0 && i < files.gl_pathc; i++) {
		const char *path = files.gl_pathv[i];
		struct error ignored = ERROR_INIT;
		struct secret pem = SECRET_INIT;
		struct bytes spki = BYTES_INIT;
		struct pem_key kind;

		if (file_read_secret(path, PEM_MAX, &pem, &ignored) != 0 ||
		    crypto_key_from_pem(path, &pem, KEY_CLASS_PRIVATE, &kind, key, &ignored) != 0 ||
		    crypto_public_of_private(key, &spki, &ignored) != 0 ||
		    spki.len != user->public_key_len ||
		    memcmp(spki.data, user->public_key, spki.len) != 0)
			secret_done(key);
		secret_done(&pem);
		bytes_done(&spki);
	}
	globfree(&files);
}

/*
 * Loads the user's signing key from its local file. If 'only_mfa' is true, the key is loaded only
 * if the user has MFA. Leaves 'key' empty if no file matches the public key that is registered on
 * the HSM, because signing with the wrong key would count as a failed login.
 */
static int find_key(struct connection *connection, const char *home, const char *username,
    bool only_mfa, struct secret *key, struct error *err)
{
	struct user_row user;
	bool found = false;
	int rc = connection_begin_read(connection, err);

	if (rc != 0)
		return rc;
	rc = store_user_get(connection->client->store, connection->links[0].hsm.partition, username,
	    &user, &found, err);
	connection_end_read(connection);
	if (rc == 0 && found && (user.mfa || (user.quorum && !only_mfa)))
		kept_key_find(home, &user, key);
	return rc;
}

/* Writes "<path>.<number>" to 'copy_path', and returns true if that file exists. */
static bool has_numbered_copy(const char *path, unsigned number, char copy_path[PATH_MAX])
{
	const int length = snprintf(copy_path, PATH_MAX, "%s.%u", path, number);

	return length < PATH_MAX && access(copy_path, F_OK) == 0;
}

static unsigned count_numbered_copies(const char *path)
{
	char copy_path[PATH_MAX];
	unsigned count = 0;

	while (has_numbered_copy(path, count + 1, copy_path))
		count++;
	return count;
}

/*
 * Keeps a numbered copy of a signing key file before the new key 'pem' overwrites it. The user
 * might need the old key again after restoring a snapshot or a backup.
 */
static int save_numbered_copy(
    const char *path, const struct secret *pem, const struct file_owner *owner, struct error *err)
{
	struct secret old = SECRET_INIT;
	char copy_path[PATH_MAX];
	int rc = access(path, F_OK) == 0 ? file_read_secret(path, PEM_MAX, &old, err) : 0;

	if (rc == 0 && old.len > 0 &&
	    (old.len != pem->len || memcmp(old.data, pem->data, old.len) != 0)) {
		(void)has_numbered_copy(path, count_numbered_copies(path) + 1, copy_path);
		rc = file_write(copy_path, old.data, old.len, 0600, owner, err);
	}
	secret_done(&old);
	return rc;
}

int kept_key_write(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err)
{
	struct secret pem = SECRET_INIT;
	struct bytes path = BYTES_INIT;
	int rc;

	bytes_append_format(&path, "%s/" KEPT_KEYS_DIRECTORY "/%s", home, cluster_id);
	rc = directory_make(bytes_text(&path), owner, err);
	bytes_append_format(&path, "/%s.pem", username);
	if (rc == 0)
		rc = bytes_failed(&path) ? error_raise(err, ERR_MEMORY)
					 : crypto_private_to_pem(key, &pem, err);
	if (rc == 0)
		rc = save_numbered_copy(bytes_text(&path), &pem, owner, err);
	if (rc == 0)
		rc = file_write(bytes_text(&path), pem.data, pem.len, 0600, owner, err);
	secret_done(&pem);
	bytes_done(&path);
	return rc;
}

void kept_keys_each(const char *home, void (*visit)(void *context, const char *path), void *context)
{
	glob_t files = list_files(home, "*", "*", ".pem*");

	for (size_t i = 0; i < files.gl_pathc; i++)
		visit(context, files.gl_pathv[i]);
	globfree(&files);
}

void kept_keys_remove(const char *home, const char *cluster_id, const char *username)
{
	char path[PATH_MAX];
	glob_t files = list_files(home, cluster_id, username ? username : "*", ".pem");

	for (size_t i = 0; i < files.gl_pathc; i++) {
		const char *file = files.gl_pathv[i];

		if (has_numbered_copy(file, count_numbered_copies(file), path))
			(void)rename(path, file);
		else
			(void)unlink(file);
	}
	globfree(&files);
	(void)snprintf(path, sizeof(path), "%s/" KEPT_KEYS_DIRECTORY "/%s", home, cluster_id);
	(void)rmdir(path);
	path[file_directory_length(path)] = '\0';
	(void)rmdir(path);
}

/* Gets a challenge from each HSM, and signs it with the key. */
static int sign_challenges(struct connection *connection, const struct secret *key,
    struct token_proofs *proofs, struct error *err)
{
	const struct sign_parameters parameters = {
	    SIGN_RSA_PKCS, SIGN_DATA_HASH, .hash = HASH_SHA256};
	int rc = 0;

	proofs->proofs = calloc(connection->n_links, sizeof(*proofs->proofs));
	if (!proofs->proofs)
		return error_raise(err, ERR_MEMORY);
	while (rc == 0 && proofs->count < connection->n_links) {
		struct hsm_link *link = &connection->links[proofs->count];
		struct token_proof *proof = &proofs->proofs[proofs->count++];

		rc = partition_ask(&link->partition, &link->session, proof->digest, err);
		if (rc == 0)
			rc = crypto_sign(&parameters, key, proof->digest, sizeof(proof->digest),
			    &proof->signature, err);
	}
	return rc;
}

int signing_key_register(struct connection *connection, const struct secret *key,
    const struct mfa_change *mfa, struct error *err)
{
	struct token_proofs proofs = {NULL, 0};
	struct bytes spki = BYTES_INIT;
	int rc = crypto_public_of_private(key, &spki, err);

	if (rc == 0)
		rc = sign_challenges(connection, key, &proofs, err);
	if (rc == 0)
		rc = mfa ? connection_change_mfa(connection, mfa, &spki, &proofs, err)
			 : connection_register(connection, &spki, &proofs, err);
	token_proofs_done(&proofs);
	bytes_done(&spki);
	return rc == 0 ? client_logout(connection, err) : rc;
}

int kept_key_register(struct connection *connection, const char *home,
    const struct file_owner *owner, const char *username, enum user_role role,
    const struct secret *password, bool is_mfa, struct error *err)
{
	const struct mfa_change mfa = {.username = username, .role = role, .password = password};
	struct secret key = SECRET_INIT;
	int rc = kept_key_login(connection, home, username, role, password, err);

	if (rc == 0)
		rc = find_key(connection, home, username, false, &key, err);
	if (rc == 0 && key.len == 0)
		rc = crypto_generate_plain_rsa(KEY_BITS, &key, err);
	if (rc == 0)
		rc = signing_key_register(connection, &key, is_mfa ? &mfa : NULL, err);
	if (rc == 0)
		rc = kept_key_write(home, connection->cluster_id, username, &key, owner, err);
	secret_done(&key);
	return rc;
}

int kept_key_login(struct connection *connection, const char *home, const char *username,
    enum user_role role, const struct secret *password, struct error *err)
{
	struct token_proofs proofs = {NULL, 0};
	struct secret key = SECRET_INIT;
	int rc = find_key(connection, home, username, true, &key, err);

	if (rc == 0 && key.len > 0)
		rc = sign_challenges(connection, &key, &proofs, err);
	if (rc == 0)
		rc = connection_login(
		    connection, username, role, password, key.len > 0 ? &proofs : NULL, err);
	token_proofs_done(&proofs);
	secret_done(&key);
	return rc;
}
