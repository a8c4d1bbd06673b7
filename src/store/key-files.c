/* Stores the users' signing keys as files in the estate's directory. */
#include "localhsm/key-files.h"

#include "base/array.h"
#include "base/error.h"
#include "base/files.h"
#include "base/text.h"
#include "crypto/crypto.h"
#include "store/rows/partition.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PEM_MAX ((size_t)64 * 1024)
#define ALL_FILES "/*/*.pem*"

/* How far a path is below the user-keys directory. */
enum depth { DEPTH_TOP, DEPTH_CLUSTER, DEPTH_FILE };

/* Lists the paths that match user-keys followed by 'below'. Free the result with globfree(). */
static glob_t list_paths(const char *home, const char *below)
{
	glob_t found = {.gl_pathc = 0};
	struct bytes pattern = BYTES_INIT;

	for (const char *at = home; *at; at++)
		bytes_append_format(&pattern, strchr("\\*?[", *at) ? "\\%c" : "%c", *at);
	bytes_append_format(&pattern, "/" KEY_FILES_DIRECTORY "%s", below);
	if (!bytes_failed(&pattern))
		(void)glob(bytes_text(&pattern), 0, NULL, &found);
	bytes_done(&pattern);
	return found;
}

/* Returns true if 'path' or a parent up to user-keys is a symbolic link, and stores it in 'link'.
 */
static bool find_link(const char *path, enum depth depth, char link[PATH_MAX])
{
	struct stat status;

	(void)snprintf(link, PATH_MAX, "%s", path);
	for (unsigned i = 0; i <= depth && strchr(link, '/'); i++) {
		if (lstat(link, &status) == 0 && S_ISLNK(status.st_mode))
			return true;
		*strrchr(link, '/') = '\0';
	}
	return false;
}

static bool is_linked(const char *path, enum depth depth)
{
	char link[PATH_MAX];

	return find_link(path, depth, link);
}

/* The following functions find keys. */

static void list_files(struct key_files *files)
{
	glob_t paths = list_paths(files->home, ALL_FILES);

	files->is_listed = true;
	files->at = calloc(paths.gl_pathc + 1, sizeof(*files->at));
	for (size_t i = 0; files->at && i < paths.gl_pathc; i++) {
		char *path = strdup(paths.gl_pathv[i]);
		const char *slash =
		    path ? memrchr(path, '/', file_directory_length(path) - 1) : NULL;

		if (path)
			files->at[files->count++] =
			    (struct key_file){.name = slash + 1, .path = path};
	}
	array_sort(files->at, files->count, sizeof(*files->at), compare_texts);
	globfree(&paths);
}

void key_files_done(struct key_files *files)
{
	for (size_t i = 0; i < files->count; i++) {
		free(files->at[i].path);
		secret_done(&files->at[i].key);
		bytes_done(&files->at[i].spki);
	}
	free(files->at);
	*files = (struct key_files){.home = files->home};
}

static void read_file(struct key_file *file)
{
	struct error ignored = ERROR_INIT;
	struct secret pem = SECRET_INIT;
	struct pem_key kind;

	file->is_read = true;
	file->is_linked = is_linked(file->path, DEPTH_FILE);
	if (file_read_secret(file->path, PEM_MAX, &pem, &ignored) == 0 &&
	    crypto_key_from_pem(file->path, &pem, KEY_CLASS_PRIVATE, &kind, &file->key, &ignored) ==
		0)
		(void)!crypto_public_of_private(&file->key, &file->spki, &ignored);
	secret_done(&pem);
}

static bool has_key_of(struct key_file *file, const struct user_row *user, bool follows_links)
{
	if (!file->is_read)
		read_file(file);
	return (follows_links || !file->is_linked) && file->spki.len > 0 &&
	       user_row_has_key(user, file->spki.data, file->spki.len);
}

const struct key_file *key_files_find(struct key_files *files, const char *cluster_id,
    const struct user_row *user, bool follows_links)
{
	char text[NAME_MAX];
	const char *plain = text;

	if (!files->is_listed)
		list_files(files);
	(void)snprintf(text, sizeof(text), "%s/%s.pem", cluster_id, user->name);
	for (size_t i = array_lower_bound(
		 &plain, files->at, files->count, sizeof(*files->at), compare_texts);
	    i < files->count && starts_with(files->at[i].name, plain); i++) {
		if (has_key_of(&files->at[i], user, follows_links))
			return &files->at[i];
	}
	for (size_t i = 0; i < files->count; i++) {
		if (starts_with(strchr(files->at[i].name, '/'), plain + strlen(cluster_id)) &&
		    has_key_of(&files->at[i], user, follows_links))
			return &files->at[i];
	}
	return NULL;
}

/* The following functions save keys. */

/* A dangling link counts, because writing to it would put a key outside the estate. */
static bool is_taken(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0;
}

/* Writes "<plain>.<number>" to 'path', and returns true if that file exists. */
static bool has_numbered_file(const char *plain, unsigned number, char path[PATH_MAX])
{
	return snprintf(path, PATH_MAX, "%s.%u", plain, number) < PATH_MAX && is_taken(path);
}

/* Writes the first free numbered name to 'path', and returns its number. */
static unsigned find_free_name(const char *plain, char path[PATH_MAX])
{
	unsigned number = 1;

	while (has_numbered_file(plain, number, path))
		number++;
	return number;
}

/* Creates the cluster's directory, and writes the path of the user's plain name to 'plain'. */
static int prepare_directory(const char *home, const char *cluster_id, const char *username,
    const struct file_owner *owner, char plain[PATH_MAX], struct error *err)
{
	char directory[PATH_MAX], link[PATH_MAX];

	/* The names can come from someone else's snapshot, and must not lead elsewhere. */
	if (strpbrk(cluster_id, "/.") || strchr(username, '/'))
		return error_raise(err, ERR_ESTATE_ALTERED, "a cluster ID or username is invalid");
	if (snprintf(directory, PATH_MAX, "%s/" KEY_FILES_DIRECTORY "/%s", home, cluster_id) >=
		PATH_MAX ||
	    snprintf(plain, PATH_MAX, "%s/%s.pem", directory, username) >= PATH_MAX)
		return directory_refuse(err, home, ENAMETOOLONG);
	if (find_link(directory, DEPTH_CLUSTER, link))
		return error_raisef(err, ERR_LAB,
		    "Cannot save a signing key, because %s is a symbolic link, and localhsm never "
		    "writes keys through links. Replace the link with a directory, which can "
		    "contain "
		    "links to your own key files",
		    link);
	return directory_make(directory, owner, err);
}

/* Saves the key under the plain name, or else under a numbered name. Sets 'path' to its name. */
static int create_file(const char *plain, const struct secret *key, const struct file_owner *owner,
    char path[PATH_MAX], struct error *err)
{
	struct secret pem = SECRET_INIT;
	struct file_draft *draft = NULL;
	int rc = crypto_private_to_pem(key, &pem, err);

	(void)snprintf(path, PATH_MAX, "%s", plain);
	if (is_taken(plain))
		(void)find_free_name(plain, path);
	if (rc == 0)
		rc = file_draft_begin(path, 0600, owner, &draft, err);
	if (rc == 0)
		rc = file_draft_append(draft, pem.data, pem.len, err);
	if (rc == 0)
		rc = file_draft_end(draft, false, err);
	else
		file_draft_drop(draft);
	secret_done(&pem);
	return rc;
}

/* Exchanges the names of two files. Even after a crash, key_files_find() finds both keys. */
static int take_plain_name(const char *path, const char *plain, struct error *err)
{
	const bool has_other = is_taken(plain);
	char spare[PATH_MAX];

	(void)find_free_name(plain, spare);
	if ((has_other && rename(plain, spare) != 0) || rename(path, plain) != 0 ||
	    (has_other && rename(spare, path) != 0))
		return error_raise(err, ERR_FILE_WRITE, plain, strerror(errno));
	file_sync_directory(plain);
	return 0;
}

int key_files_add(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err)
{
	char plain[PATH_MAX], path[PATH_MAX];
	const int rc = prepare_directory(home, cluster_id, username, owner, plain, err);

	return rc == 0 ? create_file(plain, key, owner, path, err) : rc;
}

int key_files_write(const char *home, const char *cluster_id, const char *username,
    const struct secret *key, const struct file_owner *owner, struct error *err)
{
	char plain[PATH_MAX], path[PATH_MAX] = "";
	int rc = prepare_directory(home, cluster_id, username, owner, plain, err);

	if (rc == 0)
		rc = create_file(plain, key, owner, path, err);
	return rc == 0 && strcmp(path, plain) != 0 ? take_plain_name(path, plain, err) : rc;
}

int key_files_promote(const char *home, const char *cluster_id, const char *username,
    const struct key_file *file, const struct file_owner *owner, struct error *err)
{
	char plain[PATH_MAX];
	int rc;

	if (!path_within(cluster_id, file->name))
		return file->is_linked
			   ? 0
			   : key_files_write(home, cluster_id, username, &file->key, owner, err);
	if (strcmp(strrchr(file->name, '.'), ".pem") == 0)
		return 0;
	rc = prepare_directory(home, cluster_id, username, owner, plain, err);
	return rc == 0 ? take_plain_name(file->path, plain, err) : rc;
}

void key_files_undo(const char *home, const char *cluster_id, const char *username)
{
	char path[PATH_MAX];
	glob_t files;

	(void)snprintf(path, sizeof(path), "/%s/%s.pem", cluster_id, username ? username : "*");
	files = list_paths(home, path);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		const char *plain = files.gl_pathv[i];

		if (is_linked(plain, DEPTH_FILE))
			continue;
		if (has_numbered_file(plain, find_free_name(plain, path) - 1, path))
			(void)rename(path, plain);
		else
			(void)unlink(plain);
	}
	globfree(&files);
	(void)snprintf(path, sizeof(path), "%s/" KEY_FILES_DIRECTORY "/%s", home, cluster_id);
	(void)rmdir(path);
	path[file_directory_length(path) - 1] = '\0';
	(void)rmdir(path);
}

/* The following functions visit the files without reading them. */

void key_files_each(const char *home, void (*visit)(void *context, const char *path), void *context)
{
	glob_t files = list_paths(home, ALL_FILES);

	for (size_t i = 0; i < files.gl_pathc; i++)
		visit(context, files.gl_pathv[i]);
	globfree(&files);
}

int key_files_walk(const char *home, int (*visit)(void *context, const char *path), void *context)
{
	static const char *const patterns[] = {
	    [DEPTH_TOP] = "", [DEPTH_CLUSTER] = "/*", [DEPTH_FILE] = ALL_FILES};
	int rc = 0;

	for (enum depth depth = DEPTH_TOP; rc == 0 && depth <= DEPTH_FILE; depth++) {
		glob_t paths = list_paths(home, patterns[depth]);

		for (size_t i = 0; rc == 0 && i < paths.gl_pathc; i++) {
			if (!is_linked(paths.gl_pathv[i], depth))
				rc = visit(context, paths.gl_pathv[i]);
		}
		globfree(&paths);
	}
	return rc;
}

static int stop_if_denied(void *denied, const char *path)
{
	if (faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) == 0 || errno != EACCES)
		return 0;
	(void)snprintf(denied, PATH_MAX, "%s", path);
	return 1;
}

bool key_files_find_denied(const char *home, char path[PATH_MAX])
{
	return key_files_walk(home, stop_if_denied, path) != 0;
}
