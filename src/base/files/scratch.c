/*
 * Creates and removes temporary directories. Removal uses directory descriptors instead of paths.
 * Otherwise, a user could replace a directory with a symbolic link and trick root into deleting
 * other files.
 */
#include "base/scratch.h"

#include "base/descriptor.h"
#include "base/files/private.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Don't change the marker file's name, because earlier releases also write it and look for it. */
#define MARKER ".made-by-localhsm-run"
#define RANDOM_PART "XXXXXX"
#define OPEN_DIRECTORY (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

/* This prefix is also hard-coded in aws-wrapper.sh. */
const struct scratch_kind scratch_workspaces = {.prefix = "localhsm-run-"};

/* NOLINTBEGIN(misc-no-recursion) */
static int remove_contents(int parent, const char *name, const char *skipped_name);

/*
 * Removes a file or directory tree, and returns 0 or an errno value. Files under a mount point are
 * never removed, because the function first tries to remove the mount point itself and gets EBUSY.
 */
static int remove_entry(int parent, const char *name)
{
	int failure;

	if (unlinkat(parent, name, 0) == 0 || unlinkat(parent, name, AT_REMOVEDIR) == 0 ||
	    errno == ENOENT)
		return 0;
	if (errno != ENOTEMPTY)
		return errno;
	/*
	 * Make the directory writable if necessary. Some tools, such as Go, create read-only
	 * directories.
	 */
	if (faccessat(parent, name, R_OK | W_OK | X_OK, AT_EACCESS) != 0 &&
	    fchmodat(parent, name, S_IRWXU, AT_SYMLINK_NOFOLLOW) != 0)
		return errno;
	failure = remove_contents(parent, name, "");
	return failure != 0 || unlinkat(parent, name, AT_REMOVEDIR) == 0 ? failure : errno;
}

/*
 * Removes everything in a directory except 'skipped_name'. Continues after a failure, because the
 * remaining files may contain secrets.
 */
static int remove_contents(int parent, const char *name, const char *skipped_name)
{
	int fd = openat(parent, name, OPEN_DIRECTORY);
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
	const struct dirent *entry;
	int failure = 0;

	if (!dir) {
		file_close_quietly(fd);
		return errno;
	}
	while ((entry = readdir(dir)) != NULL) {
		const char *child = entry->d_name;
		bool is_skipped = strcmp(child, ".") == 0 || strcmp(child, "..") == 0 ||
				  strcmp(child, skipped_name) == 0;
		int result = is_skipped ? 0 : remove_entry(fd, child);

		failure = failure != 0 ? failure : result;
	}
	closedir(dir);
	return failure;
}
/* NOLINTEND(misc-no-recursion) */

/*
 * Removes a temporary directory. The marker file is removed last, so that a later cleanup can
 * finish the job after a failure.
 */
static int remove_tree(int parent, const char *name)
{
	int failure = unlinkat(parent, name, AT_REMOVEDIR) == 0 ? ENOENT : errno;

	if (failure == ENOTEMPTY)
		failure = remove_contents(parent, name, MARKER);
	if (failure == 0)
		failure = remove_entry(parent, name);
	return failure == ENOENT ? 0 : failure;
}

static bool has_name_of(const struct scratch_kind *kind, const char *name)
{
	const size_t len = strlen(kind->prefix);

	return strncmp(name, kind->prefix, len) == 0 && strlen(name + len) == strlen(RANDOM_PART);
}

static void sweep_entry(const struct scratch_kind *kind, int parent, const char *name)
{
	int fd = has_name_of(kind, name) ? openat(parent, name, OPEN_DIRECTORY) : -1;
	struct stat status;

	if (fd < 0)
		return;
	if (fstat(fd, &status) == 0 && (kind->of_any_user || status.st_uid == geteuid()) &&
	    faccessat(fd, MARKER, F_OK, 0) == 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
		(void)remove_tree(parent, name);
	close(fd);
}

void scratch_sweep(const struct scratch_kind *kind, const char *parent)
{
	DIR *dir = opendir(parent);
	const struct dirent *entry;

	if (!dir)
		return;
	while ((entry = readdir(dir)) != NULL)
		sweep_entry(kind, dirfd(dir), entry->d_name);
	closedir(dir);
}

bool scratch_contains(const struct scratch_kind *kind, const char *path)
{
	char directory[PATH_MAX], marker[PATH_MAX];

	if (!realpath(path, directory))
		return false;
	for (char *slash; (slash = strrchr(directory, '/')) != NULL; *slash = '\0') {
		if (has_name_of(kind, slash + 1) &&
		    snprintf(marker, sizeof(marker), "%s/" MARKER, directory) < PATH_MAX &&
		    access(marker, F_OK) == 0)
			return true;
	}
	return false;
}

/*
 * Locks a new directory, and then creates its marker file. The lock must come first, because other
 * processes remove any directory that is marked but unlocked.
 */
static bool lock_and_mark(struct scratch *scratch)
{
	int fd, marker;

	scratch->directory = descriptor_open(scratch->path, OPEN_DIRECTORY, 0);
	if (!scratch->directory)
		return false;
	fd = descriptor_fd(scratch->directory);
	/*
	 * If the file system doesn't support locks, don't create the marker file. Other processes
	 * would remove a directory that is marked but unlocked.
	 */
	if (flock(fd, LOCK_EX) != 0)
		return true;
	marker = openat(fd, MARKER, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR);
	file_close_quietly(marker);
	return marker >= 0;
}

bool scratch_make(struct scratch *scratch, const struct scratch_kind *kind, const char *parent,
    const struct file_owner *owner)
{
	char *path;
	int failure;

	*scratch = (struct scratch){NULL};
	scratch_sweep(kind, parent);
	if (asprintf(&path, "%s/%s" RANDOM_PART, strcmp(parent, "/") == 0 ? "" : parent,
		kind->prefix) < 0)
		return false;
	if (!mkdtemp(path)) {
		free(path);
		return false;
	}
	scratch->path = path;
	if (lock_and_mark(scratch) && directory_hand_over(path, owner) == 0)
		return true;
	failure = errno;
	(void)scratch_remove(scratch);
	scratch_done(scratch);
	errno = failure;
	return false;
}

bool scratch_remove(const struct scratch *scratch)
{
	errno = scratch->path ? remove_tree(AT_FDCWD, scratch->path) : 0;
	return errno == 0;
}

void scratch_done(struct scratch *scratch)
{
	descriptor_close(scratch->directory);
	free(scratch->path);
	*scratch = (struct scratch){NULL};
}
