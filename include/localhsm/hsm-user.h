/*
 * Declares the user management functions for the Client SDK 3 tools. These tools identify users by
 * numeric IDs, which each HSM assigns independently.
 */
#ifndef LOCALHSM_HSM_USER_H
#define LOCALHSM_HSM_USER_H

#include "base/attributes.h"
#include "localhsm/user.h"

#include <stddef.h>
#include <stdint.h>

struct client;

#define HSM_PASSWORD_MIN 7

struct hsm_user {
	unsigned id; /* The user ID. The first user has ID 1. */
	char name[USERNAME_MAX + 1];
	enum user_role role;
	bool quorum, mfa;
	unsigned failures;
};
/* Lists the users of the connection's first HSM, sorted by ID. The caller frees *users. */
MUST_CHECK int hsm_user_list(
    struct connection *connection, struct hsm_user **users, size_t *count, struct error *err);
/* These two functions look up one user, and return ERR_USER_UNKNOWN if there is no match. */
MUST_CHECK int hsm_user_by_id(
    struct connection *connection, uint64_t id, struct hsm_user *user, struct error *err);
MUST_CHECK int hsm_user_by_name(
    struct connection *connection, const char *name, struct hsm_user *user, struct error *err);

/*
 * The contents of a Client SDK 3 MFA file, which the SDK calls "authdata". The file contains one
 * challenge from each HSM, which the user must sign.
 */
struct authdata;
/*
 * Requests a new MFA challenge from every HSM in 'connections', and writes the challenges to the
 * file at 'path'. Returns ERR_FILE_WRITE if the file can't be written.
 */
MUST_CHECK int authdata_write(
    struct connection *const *connections, size_t count, const char *path, struct error *err);
/*
 * Reads a signed MFA file. If 'with_key' is set, the file must also contain a public key. Errors
 * are ERR_FILE_READ, ERR_AUTHDATA, and ERR_PUBLIC_KEY_KIND.
 */
MUST_CHECK int authdata_read(
    const char *path, bool with_key, struct authdata **authdata, struct error *err);
void authdata_free(struct authdata *authdata); /* Accepts NULL. */

/*
 * Logs in like client_login(), with optional MFA. 'authdata' is NULL for a password-only login.
 * Returns ERR_LOGIN_UNKNOWN if there is no user with this name and role.
 */
MUST_CHECK int hsm_login(struct connection *connection, const char *name, enum user_role role,
    const struct secret *password, const struct authdata *authdata, struct error *err);

/*
 * The name, role, and new password of an HSM user. The password is hashed only once, so that every
 * HSM stores the same hash.
 *
 * hsm_account_new() returns ERR_HSM_PASSWORD_LENGTH if the password is too short or too long. For
 * an invalid name, it returns the error from user_name_normalise().
 */
struct hsm_account;
MUST_CHECK int hsm_account_new(struct client *client, const char *name, enum user_role role,
    const struct secret *password, struct hsm_account **account, struct error *err);
void hsm_account_free(struct hsm_account *account); /* Accepts NULL. */

/*
 * The next three functions create a user, change a user's password, and delete a user. If the
 * operation requires quorum approval, it consumes an approved quorum token (see held-token.h).
 *
 * To enable MFA for the user, pass a signed MFA file in 'authdata'. To disable MFA, pass NULL. Only
 * admins can use MFA, so enabling it for another user fails with ERR_MFA_ROLE.
 *
 * On a new HSM, changing the initial admin's password activates the HSM.
 */
MUST_CHECK int hsm_user_create(struct connection *connection, const struct hsm_account *account,
    const struct authdata *authdata, struct error *err);
MUST_CHECK int hsm_user_change_password(struct connection *connection,
    const struct hsm_account *account, const struct authdata *authdata, struct error *err);
MUST_CHECK int hsm_user_delete(
    struct connection *connection, const char *name, enum user_role role, struct error *err);

/*
 * A public key for quorum authentication, with a signed token that proves possession of the private
 * key.
 */
struct hsm_registration;
/*
 * Reads the three files that are needed to register a public key for quorum authentication: the
 * token, its signature, and the key. Errors are ERR_FILE_READ, ERR_PEM_INVALID,
 * ERR_PUBLIC_KEY_KIND, and ERR_REGISTRATION_TOKEN.
 */
MUST_CHECK int hsm_registration_read(const char *token_path, const char *signature_path,
    const char *public_key_path, struct hsm_registration **registration, struct error *err);
void hsm_registration_free(struct hsm_registration *registration); /* Accepts NULL. */
/*
 * Registers the logged-in user's public key for quorum authentication. Errors are
 * ERR_USER_NOT_SELF, ERR_REGISTRATION_MFA, and ERR_QUORUM_PROOF.
 */
MUST_CHECK int hsm_user_register(struct connection *connection, const char *name,
    enum user_role role, const struct hsm_registration *registration, struct error *err);

/*
 * Copies a user from one HSM to another. Works like user_replicate(), but preserves the user ID.
 * Returns ERR_USER_ID_TAKEN if a different user on the destination HSM already has the ID or the
 * name.
 */
MUST_CHECK int hsm_user_copy(
    struct connection *source, struct connection *destination, uint64_t id, struct error *err);

#endif
