/* Creates a temporary directory in a suitable location, and writes files to it. */
#include "lab/workspace.h"

#include "base/bytes.h"
#include "base/descriptor.h"
#include "base/error.h"
#include "base/quoted.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* The directories that can contain the temporary directory, in order of preference. */
#define PLACES(variable)                                                                           \
	variable("TMPDIR"), "/tmp", variable("XDG_RUNTIME_DIR"), "/var/tmp", "/dev/shm"

/*
 * Returns true if the temporary directory can be created in 'base'. The path can't contain ':',
 * because it is added to PATH, or '$', because the AWS CLI expands variables in paths. The file
 * system must also allow executables.
 */
static bool is_suitable(const char *base)
{
	struct statvfs status;

	return strlen(base) < PATH_MAX / 2 && !strpbrk(base, ":$") && quoted_is_printable(base) &&
	       statvfs(base, &status) == 0 && (status.f_flag & ST_NOEXEC) == 0;
}

void workspace_sweep(char *(*variable)(const char *name))
{
	const char *const places[] = {PLACES(variable)};

	for (size_t i = 0; i < ARRAY_LENGTH(places); i++) {
		if (places[i])
			scratch_sweep(&scratch_workspaces, places[i]);
	}
}

/* Returns true if every user can enter the directory 'base', which must be a resolved path. */
static bool is_open_to_all(const char *base)
{
	char path[PATH_MAX];
	struct stat status;

	(void)snprintf(path, sizeof(path), "%s", base);
	for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0') {
		if (stat(path, &status) != 0 || !(status.st_mode & S_IXOTH))
			return false;
	}
	return true;
}

static bool make_in_first_place(
    struct scratch *scratch, char *(*variable)(const char *name), bool must_be_open)
{
	const char *const places[] = {PLACES(variable)};
	char base[PATH_MAX];

	for (size_t i = 0; i < ARRAY_LENGTH(places); i++) {
		if (places[i] && realpath(places[i], base) && is_suitable(base) &&
		    (!must_be_open || is_open_to_all(base)) &&
		    scratch_make(scratch, &scratch_workspaces, base, NULL))
			return true;
	}
	return false;
}

int workspace_make(struct scratch *scratch, char *(*variable)(const char *name), struct error *err)
{
	if (make_in_first_place(scratch, variable, false))
		return 0;
	return error_raise(err, ERR_RUN,
	    "Cannot create a temporary directory. Set TMPDIR to a writable directory on a file "
	    "system that isn't mounted with noexec");
}

int workspace_make_public(
    struct scratch *scratch, char *(*variable)(const char *name), struct error *err)
{
	if (make_in_first_place(scratch, variable, true))
		return 0;
	return workspace_make(scratch, variable, err);
}

int workspace_remove(struct scratch *scratch, struct error *err)
{
	int rc = 0;

	if (!scratch_remove(scratch))
		rc = error_raisef(
		    err, ERR_RUN, "Cannot remove %s: %s", scratch->path, strerror(errno));
	scratch_done(scratch);
	return rc;
}

const char *workspace_path(const struct scratch *scratch, const char *name, char buffer[PATH_MAX])
{
	(void)snprintf(buffer, PATH_MAX, "%s/%s", scratch->path, name);
	return buffer;
}

int workspace_raise_write_error(const struct scratch *scratch, const char *name, struct error *err)
{
	return error_raisef(err, ERR_RUN, "Cannot write %s/%s: %s. Set TMPDIR to another directory",
	    scratch->path, name, strerror(errno));
}

int workspace_add_directory(const struct scratch *scratch, const char *name, struct error *err)
{
	if (mkdirat(descriptor_fd(scratch->directory), name, S_IRWXU) != 0)
		return workspace_raise_write_error(scratch, name, err);
	return 0;
}

/* This avoids file_write(), which syncs to disk. Temporary files don't need to survive a crash. */
static bool write_file(int dir, const char *name, const struct bytes *text, mode_t mode)
{
	int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	bool is_written;

	if (fd < 0)
		return false;
	is_written = dprintf(fd, "%s", bytes_text(text)) >= 0;
	return close(fd) == 0 && is_written;
}

int workspace_write(const struct scratch *scratch, const char *name, struct bytes *text,
    mode_t mode, struct error *err)
{
	int rc = 0;

	if (bytes_failed(text))
		rc = error_raise(err, ERR_MEMORY);
	else if (!write_file(descriptor_fd(scratch->directory), name, text, mode))
		rc = workspace_raise_write_error(scratch, name, err);
	bytes_done(text);
	return rc;
}
