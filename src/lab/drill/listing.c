/* Notices that a run without mounts has changed the user's own current directory. */
#include "lab/drill/isolation.h"

#include <dirent.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct listed_file {
	const char *path;
	struct stat status;
};

static void add_entries(const struct setup *setup, const char *path, struct listing *listing)
{
	DIR *directory = opendir(path);

	for (const struct dirent *entry; directory && (entry = readdir(directory)) != NULL;) {
		struct listed_file file;

		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		file.path = pool_format(setup->pool, "%s/%s", path, entry->d_name);
		if (strcmp(file.path, setup->request->workspace) != 0 &&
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

void listing_read(const struct setup *setup, struct listing *listing)
{
	*listing = (struct listing){.count = 0};
	add_entries(setup, setup->isolation->directory, listing);
	for (size_t i = 0; i < listing->count; i++) {
		if (S_ISDIR(listing->items[i].status.st_mode))
			add_entries(setup, listing->items[i].path, listing);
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

int listing_check(const struct setup *setup, const struct listing *before, struct error *err)
{
	glob_t descriptors = {.gl_pathc = 0};
	const char *changed = NULL, *how = "removed";
	struct listing after;

	listing_read(setup, &after);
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
		if (!is_being_written(&descriptors, &after.items[i]))
			changed = after.items[i].path;
		how = old ? "changed" : "made";
	}
	globfree(&descriptors);
	if (setup->pool->failed || !changed)
		return pool_check(setup->pool, err);
	return error_raisef(err, ERR_RUN,
	    "A run has %s %s in your own directory, and not in its copy, so the drill "
	    "stops. Without a mount namespace, the command must reach its files by relative paths, "
	    "arguments or variables",
	    how, changed);
}
