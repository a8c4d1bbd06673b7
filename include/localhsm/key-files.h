/*
 * Owns the estate's user-keys directory, where localhsm saves the private keys that HSM users need
 * for quorum authentication and MFA. These rules hold for every caller:
 *
 * - A user's key is user-keys/<cluster ID>/<username>.pem, which is called the plain name. The
 *   runbook looks only there. The user's other keys are numbered, as in <username>.pem.1.
 * - A file is never overwritten, and it outlives its cluster, because a backup or a snapshot might
 *   need the key.
 * - A symbolic link leads to a key that the user supplied. localhsm signs with that key, but never
 *   copies it, and never writes through the link.
 * - If the directory is shared with a group, new files and subdirectories are shared too.
 */
#ifndef LOCALHSM_KEY_FILES_H
#define LOCALHSM_KEY_FILES_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"

#include <limits.h>

struct error;
struct file_owner;
struct user_row;

#define KEY_FILES_DIRECTORY "user-keys"

struct key_file {
	const char
	    *name; /* The end of 'path', starting with the cluster ID. This is the sort key. */
	char *path;
	bool is_read, is_linked;
	struct secret key;
	struct bytes spki; /* The key's public half, or empty if the file has no readable key. */
};

/*
 * Finds keys. Set 'home' to the estate's directory, and zero the other fields. The first search
 * lists the files, and each file is parsed at most once, so use one struct for many searches.
 */
struct key_files {
	const char *home;
	bool is_listed;
	struct key_file *at;
	size_t count;
};
void key_files_done(struct key_files *files);

/*
 * Returns the file whose key the user has registered, or NULL. The directories of other clusters
 * are searched last, for the sake of clones. 'files' owns the result.
 */
const struct key_file *key_files_find(struct key_files *files, const char *cluster_id,
    const struct user_row *user, bool follows_links);

/* Saves a key under the plain name if that name is free, and otherwise under a numbered name. */
MUST_CHECK int key_files_add(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err);
/* Saves a key under the plain name. A file that had that name gets a numbered name. */
MUST_CHECK int key_files_write(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err);
/* Like key_files_write(), but for a key that key_files_find() returned. */
MUST_CHECK int key_files_promote(const char *home, const char *cluster_id, const char *username,
    const struct key_file *file, const struct file_owner *owner, struct error *err);
/*
 * Undoes key_files_write() for one user, or for all of the cluster's users if 'username' is NULL.
 * Call this function to clean up when a cluster couldn't be created.
 */
void key_files_undo(const char *home, const char *cluster_id, const char *username);

/* Calls 'visit' with the path of each key file of each cluster, in sorted order. */
void key_files_each(
    const char *home, void (*visit)(void *context, const char *path), void *context);
/*
 * Calls 'visit' for each directory and key file that localhsm manages, parents first, and stops at
 * the first nonzero result, which it returns. Symbolic links and their targets are skipped.
 */
int key_files_walk(const char *home, int (*visit)(void *context, const char *path), void *context);
/* Returns true, and sets 'path', if this user may not read a directory or key file. */
bool key_files_find_denied(const char *home, char path[PATH_MAX]);

#endif
