/*
 * This header declares user management for the Client SDK 3 tools. These tools identify users by
 * numeric IDs, which each HSM assigns independently.
 */
#ifndef LOCALHSM_HSM_USER_H
#define LOCALHSM_HSM_USER_H

#include "base/attributes.h"
#include "localhsm/user.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct client;

#define HSM_PASSWORD_MIN 7

struct hsm_user {
	unsigned id; /* IDs start at 1. */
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

/* An MFA file ("authdata"). It contains one digest from each HSM for the user to sign. */
struct authdata;
/*
 * Gets a new digest from each HSM of the connections, and writes the digests to 'path'. Returns
 * ERR_FILE_WRITE if the file can't be written.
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
 * A username, a role, and a new password. The password is hashed only once, so that every HSM
 * stores the same hash. hsm_account_new() returns ERR_HSM_PASSWORD_LENGTH or an error from
 * user_name_normalise() if the input is invalid.
 */
struct hsm_account;
MUST_CHECK int hsm_account_new(struct client *client, const char *name, enum user_role role,
    const struct secret *password, struct hsm_account **account, struct error *err);
void hsm_account_free(struct hsm_account *account); /* Accepts NULL. */

/*
 * The next three functions consume an approved quorum token if one is required (see held-token.h).
 * Passing 'authdata' enables MFA for the user, and passing NULL disables it. Only admins can use
 * MFA, so other roles get ERR_MFA_ROLE. Changing the password of the unactivated admin activates
 * the HSM.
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
 * Reads a registration from its three files. Errors are ERR_FILE_READ, ERR_PEM_INVALID,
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
 * Copies a user like user_replicate(), and preserves the user ID. Returns ERR_USER_ID_TAKEN if the
 * ID or the name belongs to a different user on the destination.
 */
MUST_CHECK int hsm_user_copy(
    struct connection *source, struct connection *destination, uint64_t id, struct error *err);

#endif
