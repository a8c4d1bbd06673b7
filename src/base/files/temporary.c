/*
 * Manages the temporary files that are used for atomic writes. Each file is locked while it is in
 * use, so an unlocked file was left by a killed process and can be removed.
 */
#include "base/files/private.h"

#include "base/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define PREFIX ".localhsm-"
#define SUFFIX ".tmp"
#define ATTEMPTS_MAX 1000

char *file_directory(const char *path)
{
	size_t len = file_directory_length(path);

	return len > 0 ? strndup(path, len) : strdup(".");
}

char *file_temporary_name(const char *target)
{
	static _Atomic unsigned number;
	char *name;

	if (asprintf(&name, "%.*s" PREFIX "%ld-%u" SUFFIX, (int)file_directory_length(target),
		target, (long)getpid(), number++) >= 0)
		return name;
	errno = ENOMEM;
	return NULL;
}

/*
 * Locks a new temporary file. Returns false if another process's cleanup locked or deleted the file
 * first.
 */
static bool lock_new_file(int fd)
{
	struct stat status;

	return flock(fd, LOCK_EX | LOCK_NB) != 0 ? errno != EWOULDBLOCK
						 : fstat(fd, &status) == 0 && status.st_nlink > 0;
}

int file_temporary_open(const char *target, mode_t mode, char **name)
{
	for (unsigned i = 0; i < ATTEMPTS_MAX; i++) {
		int fd;

		*name = file_temporary_name(target);
		if (!*name)
			return -1;
		fd = open(*name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);
		if (fd >= 0 && lock_new_file(fd))
			return fd;
		if (fd >= 0) {
			close(fd);
			errno = EEXIST;
		}
		free(*name);
		*name = NULL;
		if (errno != EEXIST)
			return -1;
	}
	return -1;
}

/* Returns true if the name has the form ".localhsm-PID-NUMBER.tmp". */
static bool is_temporary_name(const char *name)
{
	static const char digits[] = "0123456789";
	size_t len;

	if (strncmp(name, PREFIX, strlen(PREFIX)) != 0)
		return false;
	name += strlen(PREFIX);
	len = strspn(name, digits);
	if (len == 0 || name[len] != '-')
		return false;
	name += len + 1;
	len = strspn(name, digits);
	return len > 0 && strcmp(name + len, SUFFIX) == 0;
}

static void remove_leftover(int dir, const char *name)
{
	struct stat opened, named;
	int fd = openat(dir, name, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);

	if (fd < 0)
		return;
	/*
	 * Check that the name still refers to the opened file. The process that wrote the file may
	 * have renamed and unlocked it after we opened it.
	 */
	if (flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &opened) == 0 &&
	    S_ISREG(opened.st_mode) && fstatat(dir, name, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
	    named.st_ino == opened.st_ino && named.st_dev == opened.st_dev)
		(void)unlinkat(dir, name, 0);
	close(fd);
}

void file_temporary_sweep(const char *target)
{
	int saved = errno;
	char *path = file_directory(target);
	DIR *dir = path ? opendir(path) : NULL;
	const struct dirent *entry;

	while (dir && (entry = readdir(dir)) != NULL) {
		if (is_temporary_name(entry->d_name))
			remove_leftover(dirfd(dir), entry->d_name);
	}
	if (dir)
		closedir(dir);
	free(path);
	errno = saved;
}
