/*
 * This header manages the quorum and MFA signing keys that localhsm stores on behalf of users. Each
 * key is in <home>/user-keys/<cluster ID>/<username>.pem, where <home> is the estate's directory.
 * The files aren't deleted with their cluster, because its backups still need them.
 */
#ifndef LOCALHSM_KEPT_KEY_H
#define LOCALHSM_KEPT_KEY_H

#include "localhsm/user.h"

struct file_owner;
struct user_row;

#define KEPT_KEYS_DIRECTORY "user-keys"

/*
 * Logs in as the user, registers a signing key for quorum authentication, and logs out. If 'is_mfa'
 * is set, also enables MFA. Generates a key unless the user's registered key is already stored. The
 * key file is written last, so call this function inside estate_bundle_begin() to be able to undo
 * the registration if that write fails.
 */
MUST_CHECK int kept_key_register(struct connection *connection, const char *home,
    const struct file_owner *owner, const char *username, enum user_role role,
    const struct secret *password, bool is_mfa, struct error *err);
/*
 * Logs in like client_login(). If the user has MFA and the signing key is stored, also signs the
 * MFA challenge.
 */
MUST_CHECK int kept_key_login(struct connection *connection, const char *home, const char *username,
    enum user_role role, const struct secret *password, struct error *err);

/*
 * Loads the private key that matches the user's registered public key. 'key' must be empty, and
 * remains empty if no stored key matches.
 */
void kept_key_find(const char *home, const struct user_row *user, struct secret *key);
/*
 * Writes a user's key file. If the file already contains a different key, that key is saved as
 * <username>.pem.1, .2, and so on, where kept_key_find() still finds it.
 */
MUST_CHECK int kept_key_write(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err);
/* Calls 'visit' with the path of each key file of every cluster, in sorted order. */
void kept_keys_each(
    const char *home, void (*visit)(void *context, const char *path), void *context);
/*
 * Undoes kept_key_write() after the creation of a cluster has failed. If 'username' is NULL, does
 * so for all users of the cluster.
 */
void kept_keys_remove(const char *home, const char *cluster_id, const char *username);

#endif
