/*
 * Manages the private keys that localhsm stores for HSM users, who need them for quorum
 * authentication and MFA. Each key is stored as user-keys/<cluster ID>/<username>.pem in the
 * estate's directory. Deleting a cluster doesn't delete these files, because a cluster that is
 * restored from a backup still needs them.
 */
#ifndef LOCALHSM_KEPT_KEY_H
#define LOCALHSM_KEPT_KEY_H

#include "localhsm/user.h"

struct file_owner;
struct mfa_change;
struct user_row;

#define KEPT_KEYS_DIRECTORY "user-keys"

/*
 * Registers the public half of the private key 'key' for the logged-in user, and logs out. Also
 * enables MFA, unless 'mfa' is NULL. The key isn't stored.
 */
MUST_CHECK int signing_key_register(struct connection *connection, const struct secret *key,
    const struct mfa_change *mfa, struct error *err);
/*
 * Logs in as the user, registers a signing key for quorum authentication, and logs out. If 'is_mfa'
 * is true, also enables MFA. A new key pair is generated, unless the user has already registered a
 * key and localhsm has its private key.
 *
 * The private key is saved to a file only after the registration. Call estate_bundle_begin() first
 * if you want to roll back the registration when the file can't be saved.
 */
MUST_CHECK int kept_key_register(struct connection *connection, const char *home,
    const struct file_owner *owner, const char *username, enum user_role role,
    const struct secret *password, bool is_mfa, struct error *err);
/*
 * Logs in like client_login(). If the user has MFA enabled and localhsm stores the user's signing
 * key, this function also signs the MFA challenge.
 */
MUST_CHECK int kept_key_login(struct connection *connection, const char *home, const char *username,
    enum user_role role, const struct secret *password, struct error *err);

/*
 * Loads the private key that matches the user's registered public key. 'key' must be empty, and
 * remains empty if no stored key matches. A symbolic link leads to a key that the user supplied.
 */
void kept_key_find(
    const char *home, const struct user_row *user, bool follows_links, struct secret *key);
/* Like kept_key_write(), but never changes a file. If the name is taken, the key is numbered. */
MUST_CHECK int kept_key_add(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err);
/*
 * Writes a user's signing key to a file. If the file already contains a different key, the old key
 * is first saved under a numbered name, such as <username>.pem.1. kept_key_find() also searches the
 * numbered files.
 */
MUST_CHECK int kept_key_write(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err);
/*
 * Calls 'visit' with the path of each stored signing key, in sorted order. The keys of all clusters
 * are included.
 */
void kept_keys_each(
    const char *home, void (*visit)(void *context, const char *path), void *context);
/*
 * Undoes kept_key_write() for one user, or for all of the cluster's users if 'username' is NULL.
 * Call this function to clean up when a cluster couldn't be created.
 */
void kept_keys_remove(const char *home, const char *cluster_id, const char *username);

#endif
