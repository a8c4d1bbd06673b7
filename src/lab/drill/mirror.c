/*
 * Builds a mirror, which is an inexpensive partial copy of a directory. Mirrors isolate the user's
 * directories when an overlay mount isn't possible.
 *
 * A mirror has the same entries as the original directory. Small files in the top few levels are
 * copied, so a script can change them freely. Every other entry is a symbolic link to the original.
 * The mirror's parent directories are filled with links too, so that paths that contain ".." still
 * work.
 */
#include "lab/drill/isolation.h"

#include "base/files.h"
#include "base/ports.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/*
 * Limits on how much of a directory is copied. They are low because the copy is repeated for every
 * trial.
 */
#define FILE_BYTES_MAX ((off_t)256 << 10)
#define MIRROR_BYTES_MAX ((off_t)4 << 20)
#define MIRROR_ENTRIES_MAX 500
#define DIRECTORY_ENTRIES_MAX 100

struct mirror {
	const struct setup *setup;
	/*
	 * The directories whose entries still need to be copied or linked, in breadth-first order.
	 */
	const char **queue;
	size_t n_queued;
	off_t bytes_left;
	size_t entries_left;
};

static int is_child(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

/*
 * Returns the number of entries in a directory, or SIZE_MAX if the directory is unreadable or too
 * large to copy.
 */
static size_t count_entries(const char *path)
{
	DIR *directory = opendir(path);
	size_t count = 0;

	if (!directory)
		return SIZE_MAX;
	for (const struct dirent *entry;
	     count <= DIRECTORY_ENTRIES_MAX && (entry = readdir(directory)) != NULL;)
		count += is_child(entry) != 0;
	(void)closedir(directory);
	return count <= DIRECTORY_ENTRIES_MAX ? count : SIZE_MAX;
}

/*
 * Returns true if 'path' is the directory of the user's estate or client configuration. We skip
 * these directories, because drill_copy_for_trial() replaces them with symbolic links.
 */
static bool is_covered(const struct isolation *isolation, const char *path)
{
	for (size_t i = 0; i < isolation->covers.count; i++) {
		if (strcmp(path, isolation->covers.items[i].real) == 0)
			return true;
	}
	return false;
}

/*
 * Returns the target for the symbolic link that stands in for 'path' in a copied directory tree. If
 * 'path' is itself an absolute link to a file that is also copied, the returned target is relative.
 * The new link then points to the copied file, even if the tree is moved.
 */
static const char *link_target(const struct setup *setup, const char *path)
{
	struct bytes text = BYTES_INIT;
	char target[PATH_MAX];
	const ssize_t len = readlink(path, target, sizeof(target) - 1);

	if (len <= 0)
		return path;
	target[len] = '\0';
	if (target[0] == '/' && (path_within(setup->isolation->directory, target) ||
				    directories_containing(&setup->isolation->others, target)))
		copy_append_relative_target(&text, path, target);
	else
		bytes_append_text(&text, target);
	return pool_take(setup->pool, &text);
}

static bool try_file(
    struct mirror *mirror, const char *from, const char *to, const struct stat *status)
{
	if (mirror->entries_left == 0 || status->st_size > FILE_BYTES_MAX ||
	    status->st_size > mirror->bytes_left)
		return false;
	if (!drill_copy_file(from, to, status)) {
		(void)unlink(to);
		return false;
	}
	mirror->bytes_left -= status->st_size;
	return true;
}

static bool try_directory(struct mirror *mirror, const char *from, const char *to, mode_t mode)
{
	const struct setup *setup = mirror->setup;
	const size_t count = mirror->entries_left > 0 ? count_entries(from) : SIZE_MAX;

	if (count >= mirror->entries_left || strcmp(from, setup->request->workspace) == 0 ||
	    mkdir(to, (mode & 0777) | S_IRWXU) != 0)
		return false;
	mirror->entries_left -= count;
	*POOL_ADD(setup->pool, mirror->queue, mirror->n_queued) = from;
	return true;
}

static int add_entry(struct mirror *mirror, const char *from, struct error *err)
{
	const struct setup *setup = mirror->setup;
	struct stat status, existing;
	char to[PATH_MAX];

	if (lstat(from, &status) != 0 || is_covered(setup->isolation, from))
		return 0;
	if (lstat(template_file(setup, from, to), &existing) == 0) {
		/*
		 * This file or directory already exists in the copied tree. For example, it may
		 * have been created as the parent of another copied directory.
		 */
		if (S_ISDIR(existing.st_mode) && mirror->entries_left > 0 &&
		    strcmp(from, setup->isolation->directory) != 0)
			*POOL_ADD(setup->pool, mirror->queue, mirror->n_queued) = from;
		return 0;
	}
	if ((S_ISREG(status.st_mode) && try_file(mirror, from, to, &status)) ||
	    (S_ISDIR(status.st_mode) && try_directory(mirror, from, to, status.st_mode)) ||
	    symlink(link_target(setup, from), to) == 0)
		return 0;
	return error_raisef(
	    err, ERR_RUN, "Cannot create a private copy of %s: %s", from, strerror(errno));
}

/*
 * Mirrors the entries of one directory. An unreadable directory is left empty. The entries are
 * sorted so that the same files are copied in every drill.
 */
static int fill_directory(struct mirror *mirror, const char *path, struct error *err)
{
	struct dirent **entries = NULL;
	const int count = scandir(path[0] != '\0' ? path : "/", &entries, is_child, alphasort);
	int rc = count < 0 && errno == ENOMEM
		     ? error_raise(err, ERR_MEMORY)
		     : ports_check_interrupt(mirror->setup->request->ports, err);

	for (int i = 0; i < count; i++) {
		if (rc == 0)
			rc = add_entry(mirror,
			    pool_format(mirror->setup->pool, "%s/%s", path, entries[i]->d_name),
			    err);
		free(entries[i]);
	}
	free((void *)entries);
	return rc;
}

static int fill_mirror(
    const struct setup *setup, const struct private_directory *directory, struct error *err)
{
	struct mirror mirror = {.setup = setup,
	    .bytes_left = MIRROR_BYTES_MAX,
	    .entries_left = directory->only_links ? 0 : MIRROR_ENTRIES_MAX};
	int rc = fill_directory(&mirror, directory->path, err);

	for (size_t i = 0; rc == 0 && i < mirror.n_queued; i++)
		rc = fill_directory(&mirror, mirror.queue[i], err);
	return rc;
}

static int fill_ancestors(const struct setup *setup, const char *path, struct error *err)
{
	struct mirror only_links = {.setup = setup};
	int rc = 0;

	for (const char *slash = path; rc == 0 && slash; slash = strchr(slash + 1, '/'))
		rc = fill_directory(
		    &only_links, pool_copy(setup->pool, path, (size_t)(slash - path)), err);
	return rc;
}

int mirror_build(const struct setup *setup, struct error *err)
{
	const struct isolation *isolation = setup->isolation;
	const struct private_directories *others = &isolation->others;
	int rc = 0;

	/*
	 * Copy the innermost directories first, so that they don't count toward the size limit of
	 * the directories that contain them.
	 */
	for (size_t i = others->count; rc == 0 && i-- > 0;)
		rc = others->items[i].has_overlay ? 0 : fill_mirror(setup, &others->items[i], err);
	for (size_t i = 0; rc == 0 && i < others->count; i++) {
		if (!others->items[i].has_overlay)
			rc = fill_ancestors(setup, others->items[i].path, err);
	}
	if (rc == 0 && !isolation->has_mounts)
		rc = fill_ancestors(setup, isolation->directory, err);
	return rc == 0 ? pool_check(setup->pool, err) : rc;
}
