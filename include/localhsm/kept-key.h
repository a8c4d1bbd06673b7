/*
 * Signing keys that localhsm keeps for users: <home>/user-keys/<cluster id>/<username>.pem, where
 * home is the estate's directory. They outlive their cluster, whose backups still need them.
 */
#ifndef LOCALHSM_KEPT_KEY_H
#define LOCALHSM_KEPT_KEY_H

#include "localhsm/user.h"

struct file_owner;
struct user_row;

#define KEPT_KEYS_DIRECTORY "user-keys"

/*
 * Registers the user for the quorum, and with is_mfa for a second factor, too, in a login of its
 * own. Makes a key unless one is kept. The file is written last, so call this in a bundle.
 */
MUST_CHECK int kept_key_register(struct connection *connection, const char *home,
    const struct file_owner *owner, const char *username, enum user_role role,
    const struct secret *password, bool is_mfa, struct error *err);
/* As client_login, but gives the second factor if the user has one and its key is kept. */
MUST_CHECK int kept_key_login(struct connection *connection, const char *home, const char *username,
    enum user_role role, const struct secret *password, struct error *err);

/* Fills key, which is empty, if the one that the user has registered is kept. */
void kept_key_find(const char *home, const struct user_row *user, struct secret *key);
/* Another key that the file holds becomes <username>.pem.1, .2 and so on, and is still found. */
MUST_CHECK int kept_key_write(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err);
/* Calls visit with the path of each key file of every cluster, in sorted order. */
void kept_keys_each(
    const char *home, void (*visit)(void *context, const char *path), void *context);
/* Undoes kept_key_write for a cluster that was not made after all. username NULL: for all. */
void kept_keys_remove(const char *home, const char *cluster_id, const char *username);

#endif
