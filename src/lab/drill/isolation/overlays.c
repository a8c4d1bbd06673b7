/*
 * Shows a trial's files as the command sees them. The trial's directory has only the upper layer of
 * an overlay, so the files that the command hasn't changed must be read from the originals.
 */
#include "lab/drill/isolation/private.h"

#include "base/files.h"

#include <errno.h>
#include <stdio.h>
#include <sys/xattr.h>

/* The search below an overlay skips larger files, because it might cover a whole home directory. */
#define SEARCHED_BYTES_MAX (64 << 10)

const char *overlay_containing(const struct isolation *isolation, const char *path)
{
	const struct private_directory *outer = directories_containing(&isolation->others, path);

	return outer && outer->has_overlay && !path_within(isolation->directory, path) &&
		       !path_is_shared(isolation, path)
		   ? outer->path
		   : NULL;
}

bool overlay_is_opaque(const struct setup *setup, size_t number, const char *path)
{
	const char *overlay = overlay_containing(setup->isolation, path);
	char part[PATH_MAX], copy[PATH_MAX];

	(void)snprintf(part, sizeof(part), "%s", path);
	for (; overlay && path_within(overlay, part);
	    part[file_directory_length(part) - 1] = '\0') {
		if (lgetxattr(trial_file(setup, number, part, copy), OVERLAY_OPAQUE, NULL, 0) > 0)
			return true;
	}
	return false;
}

bool overlay_shows_original(const struct setup *setup, size_t number, const char *path)
{
	char copy[PATH_MAX];
	struct stat status;

	/* An overlay marks a deleted directory with a device file, which causes ENOTDIR. */
	return overlay_containing(setup->isolation, path) &&
	       lstat(trial_file(setup, number, path, copy), &status) != 0 && errno == ENOENT &&
	       !overlay_is_opaque(setup, number, path);
}

bool overlay_hides_original(const struct setup *setup, size_t number, const char *path)
{
	char copy[PATH_MAX];
	struct stat status;

	return overlay_containing(setup->isolation, path) &&
	       lstat(trial_file(setup, number, path, copy), &status) == 0 &&
	       (!S_ISDIR(status.st_mode) || lgetxattr(copy, OVERLAY_OPAQUE, NULL, 0) > 0);
}

struct drill_names overlay_list_originals(const struct setup *setup, size_t number)
{
	const struct private_directories *others = &setup->isolation->others;
	struct listing tree = {.setup = setup};
	struct drill_names paths = {.count = 0};

	for (size_t i = 0; i < others->count; i++) {
		if (others->items[i].has_overlay)
			(void)listing_add(&tree, &others->items[i].path, 1);
	}
	for (size_t i = 0; i < tree.count; i++) {
		const struct listed_file *file = &tree.items[i];

		if (S_ISREG(file->status.stx_mode) && file->status.stx_size <= SEARCHED_BYTES_MAX &&
		    overlay_shows_original(setup, number, file->path))
			*POOL_ADD(setup->pool, paths.items, paths.count) =
			    pool_text(setup->pool, file->path);
	}
	setup->pool->failed |= tree.pool.failed;
	pool_done(&tree.pool);
	return paths;
}
