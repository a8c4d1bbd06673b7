/* Lists directories for the copies, the search for links, and the comparison after each run. */
#include "lab/drill/isolation/private.h"

#include "base/array.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

bool listing_read_directory(struct pool *pool, const char *path, struct drill_names *entries)
{
	const size_t first = entries->count;
	DIR *directory = opendir(path);

	if (!directory)
		return false;
	for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			*POOL_ADD(pool, entries->items, entries->count) =
			    pool_format(pool, "%s/%s", path[1] != '\0' ? path : "", entry->d_name);
	}
	(void)closedir(directory);
	if (entries->count > first)
		array_sort((void *)(entries->items + first), entries->count - first,
		    sizeof(*entries->items), compare_texts);
	return true;
}

void listing_add_file(struct listing *listing, const char *path, bool is_root)
{
	struct listed_file file = {.path = path, .is_root = is_root};

	if (strcmp(path, listing->setup->request->workspace) != 0 &&
	    !(listing->is_skipped && listing->is_skipped(listing->setup, path)) &&
	    statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT,
		STATX_BASIC_STATS | STATX_BTIME, &file.status) == 0)
		*POOL_ADD(&listing->pool, listing->items, listing->count) = file;
}

bool listing_add(struct listing *listing, const char *const *roots, size_t n_roots)
{
	const bool is_unlimited =
	    n_roots == 1 && strcmp(roots[0], listing->setup->isolation->directory) == 0;
	const size_t first = listing->count;

	for (size_t i = 0; i < n_roots; i++)
		listing_add_file(listing, roots[i], true);
	for (size_t i = first; i < listing->count; i++) {
		struct drill_names entries = {.count = 0};

		if (!S_ISDIR(listing->items[i].status.stx_mode))
			continue;
		if (!is_unlimited && listing->count - first > LISTING_MAX)
			return false;
		listing->items[i].has_listed_entries =
		    listing_read_directory(&listing->pool, listing->items[i].path, &entries);
		for (size_t j = 0; j < entries.count; j++)
			listing_add_file(listing, entries.items[j], false);
	}
	return true;
}

bool listed_file_is_changeable(const struct listed_file *file)
{
	return file->status.stx_uid == geteuid() || access(file->path, W_OK) == 0;
}
