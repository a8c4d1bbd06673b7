/* Lists directory trees, both for the search for links and for the comparison after each run. */
#include "lab/drill/isolation.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static void add_file(struct listing *listing, const char *path, bool is_root)
{
	struct listed_file file = {.path = path, .is_root = is_root};

	if (!listing->is_skipped(listing->setup, path) &&
	    statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT,
		STATX_BASIC_STATS | STATX_BTIME, &file.status) == 0)
		*POOL_ADD(&listing->pool, listing->items, listing->count) = file;
}

static void add_entries(struct listing *listing, const char *path)
{
	DIR *directory = opendir(path);

	for (const struct dirent *entry; directory && (entry = readdir(directory)) != NULL;) {
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			add_file(listing,
			    pool_format(&listing->pool, "%s/%s", path[1] != '\0' ? path : "",
				entry->d_name),
			    false);
	}
	if (directory)
		(void)closedir(directory);
}

bool listing_add(struct listing *listing, const char *const *roots, size_t n_roots)
{
	const bool is_unlimited =
	    n_roots == 1 && strcmp(roots[0], listing->setup->isolation->directory) == 0;
	const size_t first = listing->count;

	for (size_t i = 0; i < n_roots; i++)
		add_file(listing, roots[i], true);
	for (size_t i = first; i < listing->count; i++) {
		if (!S_ISDIR(listing->items[i].status.stx_mode))
			continue;
		if (!is_unlimited && listing->count - first > LISTING_MAX)
			return false;
		listing->items[i].has_listed_entries = true;
		add_entries(listing, listing->items[i].path);
	}
	return true;
}

bool listed_file_is_changeable(const struct listed_file *file)
{
	return file->status.stx_uid == geteuid() || access(file->path, W_OK) == 0;
}
