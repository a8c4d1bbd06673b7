/* Stores the users' signing keys as files in the estate's directory. */
#include "localhsm/kept-key.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/secret.h"
#include "crypto/crypto.h"
#include "store/rows/partition.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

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

/* Returns true if the file or its directory is a symbolic link, which localhsm never creates. */
static bool is_linked(const char *path)
{
	char directory[PATH_MAX];
	struct stat status;

	(void)snprintf(
	    directory, sizeof(directory), "%.*s", (int)file_directory_length(path) - 1, path);
	return lstat(path, &status) != 0 || S_ISLNK(status.st_mode) ||
	       lstat(directory, &status) != 0 || S_ISLNK(status.st_mode);
}

/*
 * Searches the key files of all clusters, because a clone has the same users as its source cluster.
 */
void kept_key_find(
    const char *home, const struct user_row *user, bool follows_links, struct secret *key)
{
	glob_t files = list_files(home, "*", user->name, ".pem*");

	for (size_t i = 0; key->len == 0 && i < files.gl_pathc; i++) {
		const char *path = files.gl_pathv[i];
		struct error ignored = ERROR_INIT;
		struct secret pem = SECRET_INIT;
		struct bytes spki = BYTES_INIT;
		struct pem_key kind;

		if ((!follows_links && is_linked(path)) ||
		    file_read_secret(path, PEM_MAX, &pem, &ignored) != 0 ||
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

/* A dangling link counts, because writing to it would put a key outside the estate. */
static bool is_taken(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0;
}

/* Writes "<path>.<number>" to 'copy_path', and returns true if that file exists. */
static bool has_numbered_copy(const char *path, unsigned number, char copy_path[PATH_MAX])
{
	const int length = snprintf(copy_path, PATH_MAX, "%s.%u", path, number);

	return length < PATH_MAX && is_taken(copy_path);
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

/* Creates the directory of a key file, and sets 'path' and 'pem' to its name and contents. */
static int prepare_file(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct bytes *path,
    struct secret *pem, struct error *err)
{
	int rc;

	/* The names can come from someone else's snapshot, and must not lead to another directory.
	 */
	if (strpbrk(cluster_id, "/.") || strchr(username, '/'))
		return error_raise(err, ERR_ESTATE_ALTERED, "a cluster ID or username is invalid");
	bytes_append_format(path, "%s/" KEPT_KEYS_DIRECTORY "/%s", home, cluster_id);
	rc = directory_make(bytes_text(path), owner, err);
	bytes_append_format(path, "/%s.pem", username);
	if (rc != 0)
		return rc;
	return bytes_failed(path) ? error_raise(err, ERR_MEMORY)
				  : crypto_private_to_pem(key, pem, err);
}

int kept_key_write(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err)
{
	struct secret pem = SECRET_INIT;
	struct bytes path = BYTES_INIT;
	int rc = prepare_file(home, cluster_id, username, key, owner, &path, &pem, err);

	if (rc == 0)
		rc = save_numbered_copy(bytes_text(&path), &pem, owner, err);
	if (rc == 0)
		rc = file_write(bytes_text(&path), pem.data, pem.len, 0600, owner, err);
	secret_done(&pem);
	bytes_done(&path);
	return rc;
}

int kept_key_add(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err)
{
	struct secret pem = SECRET_INIT;
	struct bytes path = BYTES_INIT;
	struct file_draft *draft = NULL;
	int rc = prepare_file(home, cluster_id, username, key, owner, &path, &pem, err);

	if (rc == 0 && is_taken(bytes_text(&path)))
		bytes_append_format(&path, ".%u", count_numbered_copies(bytes_text(&path)) + 1);
	if (rc == 0)
		rc = file_draft_begin(bytes_text(&path), 0600, owner, &draft, err);
	if (rc == 0)
		rc = file_draft_append(draft, pem.data, pem.len, err);
	if (rc == 0)
		rc = file_draft_end(draft, false, err);
	else
		file_draft_drop(draft);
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
