/*
 * Detects changes to the user's files where neither a mount namespace nor Landlock prevents them,
 * by comparing file metadata before and after each run.
 */
#include "lab/drill/isolation.h"

#include "base/files.h"
#include "base/text.h"

#include <dirent.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* A home directory can be huge, so only the entries nearest to its top are checked. */
#define ENTRIES_MAX 20000

struct listed_file {
	const char *path;
	struct stat status;
};

static const char *name_of(const char *path)
{
	return strrchr(path, '/') + 1;
}

/* Caches, client logs, and SQLite's shared memory change even when other programs only read. */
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
	const bool is_limited = strcmp(root, setup->isolation->directory) != 0;

	add_entries(setup, root, listing);
	for (size_t i = first;
	     i < listing->count && !(is_limited && listing->count - first > ENTRIES_MAX); i++) {
		if (S_ISDIR(listing->items[i].status.st_mode))
			add_entries(setup, listing->items[i].path, listing);
	}
}

void watch_begin(const struct setup *setup, struct listing *listing)
{
	const struct isolation *isolation = setup->isolation;
	const struct landlock *landlock = &isolation->landlock;

	*listing = (struct listing){.count = 0};
	if (!landlock->protects_files) {
		for (size_t i = 0; i < landlock->n_guarded; i++)
			add_tree(setup, landlock->guarded[i], listing);
	} else if (!landlock->protects_ports && isolation->endpoints.count > 0) {
		/* A run could still change the estate through the user's endpoint. */
		for (size_t i = 0; i < isolation->covers.count; i++)
			add_tree(setup, isolation->covers.items[i].real, listing);
	}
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

/* The times of a directory change with its entries, and those are compared by themselves. */
static bool is_same(const struct stat *one, const struct stat *other)
{
	return one->st_ino == other->st_ino && one->st_mode == other->st_mode &&
	       (S_ISDIR(one->st_mode) || (one->st_size == other->st_size &&
					     one->st_ctim.tv_sec == other->st_ctim.tv_sec &&
					     one->st_ctim.tv_nsec == other->st_ctim.tv_nsec));
}

/*
 * The command's processes have ended, so a file that is open for writing is the output of the
 * drill, of a tee after it, or of some other program.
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

int watch_check(const struct setup *setup, const struct listing *before, struct error *err)
{
	glob_t descriptors = {.gl_pathc = 0};
	const char *changed = NULL, *how = "deleted";
	struct listing after;

	watch_begin(setup, &after);
	for (size_t i = 0; !changed && i < before->count; i++) {
		if (!find(&after, &before->items[i]))
			changed = before->items[i].path;
	}
	for (size_t i = 0; !changed && i < after.count; i++) {
		const struct stat *old = find(before, &after.items[i]);

		if (old && is_same(old, &after.items[i].status))
			continue;
		if (descriptors.gl_pathc == 0)
			(void)glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, &descriptors);
		if (is_estate_file(setup, after.items[i].path) ||
		    !is_being_written(&descriptors, &after.items[i]))
			changed = after.items[i].path;
		how = old ? "modified" : "created";
	}
	globfree(&descriptors);
	if (setup->pool->failed || !changed)
		return pool_check(setup->pool, err);
	if (is_estate_file(setup, changed))
		return error_raisef(err, ERR_RUN,
		    "The drill stopped because your own estate was changed while the command was "
		    "running (%s was %s). The change has not been undone. If the command connects "
		    "to your "
		    "'localhsm serve', make it use the address in AWS_ENDPOINT_URL instead",
		    obstacles_quote(setup->pool, changed), how);
	return error_raisef(err, ERR_RUN,
	    "The drill stopped because your real file %s was %s while the command was running. "
	    "The change has not been undone. The drill couldn't prevent it, because neither a "
	    "mount "
	    "namespace nor Landlock can protect this file here. Keep the command's files in the "
	    "working "
	    "directory, and use relative paths",
	    obstacles_quote(setup->pool, changed), how);
}
