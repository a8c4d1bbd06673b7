/*
 * Loads all files from a directory of saved command output, and reports each entry that it skips.
 */
#include "lab/inventory-reader/private.h"

#include "base/error.h"
#include "base/files.h"
#include "base/time.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#define FILE_BYTES_MAX ((size_t)512 << 20)
#define TOTAL_BYTES_MAX ((size_t)2 << 30)
#define ENTRIES_MAX 200000

struct loader {
	struct saved_inventory *saved;
	const char *root;
	struct saved_file *files;
	size_t count, entries, bytes;
};

/*
 * A directory that is being traversed. The chain of parents is used to detect symbolic link loops.
 */
struct folder {
	const char *name; /* Path relative to the root directory, or NULL for the root itself. */
	struct stat status;
	const struct folder *parent;
};

static bool is_loop(const struct folder *folder)
{
	for (const struct folder *at = folder->parent; at; at = at->parent) {
		if (at->status.st_dev == folder->status.st_dev &&
		    at->status.st_ino == folder->status.st_ino)
			return true;
	}
	return false;
}

static int load_file(struct loader *loader, const char *path, const char *name,
    const struct stat *status, struct error *err)
{
	struct saved_file *file = POOL_ADD(&loader->saved->pool, loader->files, loader->count);
	int rc;

	file->path = pool_text(&loader->saved->pool, name);
	file->full_path = pool_text(&loader->saved->pool, path);
	if (loader->saved->pool.failed)
		return error_raise(err, ERR_MEMORY);
	file->modified = status->st_mtime * USEC_PER_SEC;
	rc = file_read_regular(path, FILE_BYTES_MAX, &file->data, err);
	loader->bytes += file->data.len;
	return rc;
}

/*
 * Handles a stat() failure. A broken symbolic link is recorded as missing data, and is not fatal.
 * Any other error is returned, because it indicates a problem with this host.
 */
static int report_unreadable(
    struct saved_inventory *saved, const char *path, const char *name, struct error *err)
{
	if (errno != ENOENT && errno != ELOOP && errno != ENOTDIR && errno != ENAMETOOLONG)
		return error_raise(err, ERR_FILE_READ, path, strerror(errno));
	reader_gap(saved, NULL, name, "the file can't be read: %s", strerror(errno));
	return 0;
}

static int is_entry(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

/* NOLINTBEGIN(misc-no-recursion): the maximum path length limits the depth */
static int load_folder(
    struct loader *loader, const char *path, const struct folder *folder, struct error *err);

static int load_entry(
    struct loader *loader, const struct folder *parent, const char *entry, struct error *err)
{
	char *name = parent->name ? path_join(parent->name, entry) : strdup(entry);
	char *path = name ? path_join(loader->root, name) : NULL;
	struct folder folder = {.name = name, .parent = parent};
	int rc = 0;

	if (!path)
		rc = error_raise(err, ERR_MEMORY);
	else if (++loader->entries > ENTRIES_MAX || loader->bytes > TOTAL_BYTES_MAX)
		rc = error_raise(err, ERR_FILE_READ, loader->root,
		    "The directory contains more than 200000 files or 2 GiB of data. Specify a "
		    "directory that contains only the inventory");
	else if (entry[0] == '.')
		reader_note(loader->saved, NULL, name,
		    "this file or directory was skipped because its name begins with a dot");
	else if (stat(path, &folder.status) != 0)
		rc = report_unreadable(loader->saved, path, name, err);
	else if (S_ISREG(folder.status.st_mode))
		rc = load_file(loader, path, name, &folder.status, err);
	else if (!S_ISDIR(folder.status.st_mode))
		reader_gap(loader->saved, NULL, name,
		    "this path was skipped because it is not a regular file or a directory");
	else if (!is_loop(&folder))
		rc = load_folder(loader, path, &folder, err);
	free(path);
	free(name);
	return rc;
}

static int load_folder(
    struct loader *loader, const char *path, const struct folder *folder, struct error *err)
{
	struct dirent **entries = NULL;
	int count = scandir(path, &entries, is_entry, alphasort), rc = 0;

	if (count < 0)
		return error_raise(err, ERR_FILE_READ, path, strerror(errno));
	if (count == 0 && folder->name)
		reader_gap(loader->saved, NULL, folder->name, "this directory is empty");
	for (int i = 0; i < count; i++) {
		if (rc == 0)
			rc = load_entry(loader, folder, entries[i]->d_name, err);
		free(entries[i]);
	}
	free(entries);
	return rc;
}
/* NOLINTEND(misc-no-recursion) */

static int refuse_no_cluster(
    const char *directory, const struct saved_inventory *saved, struct error *err)
{
	struct bytes causes = BYTES_INIT;
	int rc;

	/* The notes about other files must not hide a damaged cluster list. */
	for (size_t i = 0; i < saved->n_notes; i++) {
		if (i < 3 || reader_has_word(saved->notes[i].what, "clusters.json"))
			bytes_append_format(
			    &causes, ". %s: %s", saved->notes[i].what, saved->notes[i].reason);
	}
	rc = error_raisef(err, ERR_LAB,
	    "No clusters were found in directory %s. The directory should contain the output of "
	    "'aws cloudhsmv2 describe-clusters'%s",
	    directory, bytes_text(&causes));
	bytes_done(&causes);
	return rc;
}

int saved_files_load(const char *directory, struct saved_inventory *saved,
    struct saved_file **files, size_t *count, struct error *err)
{
	struct loader loader = {.saved = saved, .root = directory};
	struct folder root = {0};
	int rc = stat(directory, &root.status) == 0
		     ? load_folder(&loader, directory, &root, err)
		     : error_raise(err, ERR_FILE_READ, directory, strerror(errno));

	*files = loader.files;
	*count = loader.count;
	return rc;
}

void saved_files_free(struct saved_file *files, size_t count)
{
	for (size_t i = 0; i < count; i++)
		bytes_done(&files[i].data);
}

int saved_inventory_read(const char *directory, struct saved_inventory *saved, struct error *err)
{
	struct saved_file *files = NULL;
	size_t count = 0;
	int rc = saved_files_load(directory, saved, &files, &count, err);

	if (rc == 0)
		rc = saved_inventory_read_files(files, count, saved, err);
	saved_files_free(files, count);
	return rc == 0 && saved->n_clusters == 0 ? refuse_no_cluster(directory, saved, err) : rc;
}
