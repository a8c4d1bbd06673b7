/*
 * Detects whether the tested command changed the user's files, by comparing file metadata before
 * and after each run. This is needed when there is no mount namespace to protect the files. If
 * Landlock protects their contents, we still compare their permissions, because Landlock can't
 * block chmod or chown.
 */
#include "lab/drill/isolation.h"

#include "base/files.h"
#include "base/plural.h"
#include "base/text.h"

#include <dirent.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/*
 * A home directory can be huge, so only a limited number of entries are checked, in breadth-first
 * order.
 */
#define ENTRIES_MAX 20000
#define ENTRIES_WITH_LANDLOCK_MAX 2000
#define CHANGES_SHOWN 3

struct listed_file {
	const char *path;
	struct stat status;
};

static const char *name_of(const char *path)
{
	return strrchr(path, '/') + 1;
}

/*
 * Ignores caches, client logs, and SQLite's shared memory files. These change even when other
 * programs only read data.
 */
static bool is_ignored(const struct setup *setup, const char *path)
{
	const struct covers *covers = &setup->isolation->covers;

	for (size_t i = 0; i < covers->count; i++) {
		const char *rest = path_within(covers->items[i].real, path);

		if (rest && (strcmp(name_of(covers->items[i].real), "run") == 0 ||
				strcmp(rest, "/client/run") == 0 || strstr(rest, "-shm")))
			return true;
	}
	return strcmp(name_of(path), ".cache") == 0 || strcmp(path, setup->request->workspace) == 0;
}

static bool is_estate_file(const struct setup *setup, const char *path)
{
	const struct covers *covers = &setup->isolation->covers;

	for (size_t i = 0; i < covers->count; i++) {
		if (strcmp(covers->items[i].substitute, TRIAL_ESTATE) == 0 &&
		    path_within(covers->items[i].real, path))
			return starts_with(name_of(path), "estate.");
	}
	return false;
}

static void add_entries(const struct setup *setup, const char *path, struct listing *listing)
{
	DIR *directory = opendir(path);

	for (const struct dirent *entry; directory && (entry = readdir(directory)) != NULL;) {
		struct listed_file file;

		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		file.path = pool_format(setup->pool, "%s/%s", path, entry->d_name);
		if (!setup->pool->failed && !is_ignored(setup, file.path) &&
		    lstat(file.path, &file.status) == 0)
			*POOL_ADD(setup->pool, listing->items, listing->count) = file;
	}
	if (directory)
		(void)closedir(directory);
}

static int compare_paths(const void *one, const void *other)
{
	return strcmp(
	    ((const struct listed_file *)one)->path, ((const struct listed_file *)other)->path);
}

static void add_tree(const struct setup *setup, const char *root, struct listing *listing)
{
	const size_t first = listing->count;
	size_t limit = strcmp(root, setup->isolation->directory) == 0 ? SIZE_MAX : ENTRIES_MAX;

	if (setup->isolation->landlock.protects_files)
		limit = ENTRIES_WITH_LANDLOCK_MAX;
	add_entries(setup, root, listing);
	for (size_t i = first; i < listing->count && listing->count - first <= limit; i++) {
		if (S_ISDIR(listing->items[i].status.st_mode))
			add_entries(setup, listing->items[i].path, listing);
	}
}

void watch_begin(const struct setup *setup, struct listing *listing)
{
	const struct landlock *landlock = &setup->isolation->landlock;

	*listing = (struct listing){.count = 0};
	for (size_t i = 0; i < landlock->n_guarded; i++)
		add_tree(setup, landlock->guarded[i], listing);
	if (listing->count > 0)
		qsort(listing->items, listing->count, sizeof(*listing->items), compare_paths);
}

static const struct stat *find(const struct listing *listing, const struct listed_file *file)
{
	const struct listed_file *found =
	    listing->count > 0
		? bsearch(file, listing->items, listing->count, sizeof(*file), compare_paths)
		: NULL;

	return found ? &found->status : NULL;
}

/*
 * Returns true if a file is unchanged. Directory timestamps are ignored, because each entry in the
 * directory is compared separately.
 */
static bool is_same(const struct stat *one, const struct stat *other)
{
	return one->st_ino == other->st_ino && one->st_mode == other->st_mode &&
	       (S_ISDIR(one->st_mode) || (one->st_size == other->st_size &&
					     one->st_ctim.tv_sec == other->st_ctim.tv_sec &&
					     one->st_ctim.tv_nsec == other->st_ctim.tv_nsec));
}

/*
 * Returns true if any process has the file open for writing. The tested command has already exited
 * at this point. If the file is still open, we assume that an unrelated program changed it.
 */
static bool is_being_written(const glob_t *descriptors, const struct listed_file *file)
{
	for (size_t i = 0; i < descriptors->gl_pathc; i++) {
		const char *path = descriptors->gl_pathv[i];
		struct stat link, target;

		if (lstat(path, &link) == 0 && (link.st_mode & S_IWUSR) &&
		    stat(path, &target) == 0 && target.st_dev == file->status.st_dev &&
		    target.st_ino == file->status.st_ino)
			return true;
	}
	return false;
}

/*
 * Returns true if the tested command could have changed the file. Even if Landlock blocks direct
 * writes, the command might change the user's database indirectly, by sending requests to a running
 * 'localhsm serve' process.
 */
static bool is_writable(const struct setup *setup, const char *path)
{
	const struct isolation *isolation = setup->isolation;

	return !isolation->landlock.protects_files ||
	       (!isolation->landlock.protects_ports && isolation->endpoints.count > 0 &&
		   is_estate_file(setup, path));
}

static bool has_new_permissions(const struct stat *old, const struct stat *now)
{
	return old && old->st_ino == now->st_ino &&
	       (old->st_mode != now->st_mode || old->st_uid != now->st_uid ||
		   old->st_gid != now->st_gid);
}

struct changes {
	const struct setup *setup;
	struct bytes text; /* A description of the first few changes to the user's files. */
	size_t count;
	const char *last_path;
	bool has_estate;
};

/*
 * Records a changed file, unless it was just recorded. The same file can come up more than once if
 * one watched directory contains another.
 */
static void add_change(
    struct changes *changes, const char *before, const char *path, const char *after)
{
	if (changes->last_path && strcmp(changes->last_path, path) == 0)
		return;
	changes->last_path = path;
	changes->has_estate |= is_estate_file(changes->setup, path);
	if (changes->count++ < CHANGES_SHOWN)
		bytes_append_format(&changes->text, "%s%s%s %s", changes->count > 1 ? "; " : "",
		    before, obstacles_quote(changes->setup->pool, path), after);
}

static void find_changes(
    const struct listing *before, const struct listing *after, struct changes *changes)
{
	const struct setup *setup = changes->setup;
	glob_t descriptors = {.gl_pathc = 0};

	for (size_t i = 0; i < before->count; i++) {
		const struct listed_file *file = &before->items[i];

		/*
		 * Confirm that the file was really deleted. It could also be missing from the
		 * second scan because that scan reached its limit on entries.
		 */
		if (!find(after, file) && is_writable(setup, file->path) &&
		    !file_exists(file->path))
			add_change(changes, "", file->path, "was deleted");
	}
	for (size_t i = 0; i < after->count; i++) {
		const struct listed_file *file = &after->items[i];
		const struct stat *old = find(before, file);

		if (has_new_permissions(old, &file->status)) {
			add_change(changes, "the permissions of ", file->path, "were changed");
			continue;
		}
		if ((old && is_same(old, &file->status)) || !is_writable(setup, file->path))
			continue;
		if (descriptors.gl_pathc == 0)
			(void)glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, &descriptors);
		if (is_estate_file(setup, file->path) || !is_being_written(&descriptors, file))
			add_change(changes, "", file->path, old ? "was modified" : "was created");
	}
	globfree(&descriptors);
}

static int report_changes(struct changes *changes, struct error *err)
{
	if (changes->count > CHANGES_SHOWN)
		bytes_append_format(&changes->text, "; and %zu more %s",
		    COUNTED(changes->count - CHANGES_SHOWN, "change"));
	if (changes->has_estate)
		return error_raisef(err, ERR_RUN,
		    "The drill stopped because the command or another program changed your own "
		    "estate (%s). The changes have not been undone. If the command connects to "
		    "your own 'localhsm serve' process, change the command to use the address in "
		    "AWS_ENDPOINT_URL instead",
		    bytes_text(&changes->text));
	return error_raisef(err, ERR_RUN,
	    "The drill stopped because your original files changed while the command was running "
	    "(%s). The changes have not been undone. The drill couldn't prevent the changes, "
	    "because this system doesn't allow mount namespaces. Keep the command's files in the "
	    "working directory, and use relative paths. If another program made the changes, stop "
	    "that program and run the drill again",
	    bytes_text(&changes->text));
}

int watch_check(const struct setup *setup, const struct listing *before, struct error *err)
{
	struct changes changes = {.setup = setup, .text = BYTES_INIT};
	struct listing after;
	int rc;

	watch_begin(setup, &after);
	find_changes(before, &after, &changes);
	rc = pool_check(setup->pool, err);
	if (rc == 0 && changes.count > 0)
		rc = report_changes(&changes, err);
	bytes_done(&changes.text);
	return rc;
}
