/* Paths, directories and locks; read.c and write.c have whole files. */
#include "base/files.h"

#include "base/error.h"
#include "base/files/private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINKS_MAX 40
#define DIRECTORY_MODE 0700
#define DIRECTORY_MODE_FOR_ALL 0755

int file_raise_errno(struct error *err, enum error_code code, const char *path, int number)
{
	if (number == ENOMEM)
		return error_raise(err, ERR_MEMORY);
	if (number == ENAMETOOLONG)
		return error_raise(err, code, path,
		    "File name too long: the limit is 255 bytes for a name, and 4095 for a path");
	return error_raise(err, code, path[0] != '\0' ? path : "''", strerror(number));
}

void file_close_quietly(int fd)
{
	int saved = errno;

	if (fd >= 0)
		close(fd);
	errno = saved;
}

size_t file_directory_length(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? (size_t)(slash - path) + 1 : 0;
}

/* The path that a link at path points to, in fresh memory; NULL with errno set. */
static char *follow_link(const char *path)
{
	char target[4096], *joined;
	ssize_t len = readlink(path, target, sizeof(target));
	int dir_len = (int)file_directory_length(path);

	if (len < 0)
		return NULL;
	if ((size_t)len == sizeof(target)) {
		errno = ENAMETOOLONG;
		return NULL;
	}
	if (len > 0 && target[0] == '/')
		dir_len = 0;
	if (asprintf(&joined, "%.*s%.*s", dir_len, path, (int)len, target) < 0) {
		errno = ENOMEM;
		return NULL;
	}
	return joined;
}

int file_descriptor_named(const char *path)
{
	static const char *const prefixes[] = {"/proc/self/fd/", "/dev/fd/"};

	for (size_t i = 0; i < ARRAY_LENGTH(prefixes); i++) {
		size_t len = strlen(prefixes[i]);
		const char *digits = path + len;

		if (strncmp(path, prefixes[i], len) != 0)
			continue;
		if (*digits && strlen(digits) < 9 && strspn(digits, "0123456789") == strlen(digits))
			return (int)strtol(digits, NULL, 10);
	}
	return -1;
}

char *file_resolve(const char *path)
{
	char *at = strdup(path);

	for (int links = 0; at; links++) {
		struct stat status;
		char *next;

		if (file_descriptor_named(at) >= 0 || lstat(at, &status) != 0 ||
		    !S_ISLNK(status.st_mode))
			return at;
		if (links == LINKS_MAX) {
			errno = ELOOP;
			break;
		}
		next = follow_link(at);
		if (!next)
			break;
		free(at);
		at = next;
	}
	free(at);
	return NULL;
}

#define SHARED (S_ISGID | S_IRWXG)

bool directory_is_shared(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && S_ISDIR(status.st_mode) &&
	       (status.st_mode & SHARED) == SHARED;
}

void file_share(int fd, const char *path)
{
	char *dir = file_directory(path);
	struct stat status;

	if (dir && directory_is_shared(dir) && fstat(fd, &status) == 0)
		/* Where that fails the owner still has the file. */
		(void)!fchmod(fd, (status.st_mode & 07777) | (status.st_mode & S_IRWXU) >> 3);
	free(dir);
}

/* Never through a link that took its place. */
int directory_hand_over(const char *path, const struct file_owner *owner)
{
	int rc, fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return owner ? -1 : 0;
	rc = owner ? fchown(fd, owner->user, owner->group) : 0;
	if (rc == 0 && owner && owner->for_all)
		rc = fchmod(fd, DIRECTORY_MODE_FOR_ALL);
	if (rc == 0)
		file_share(fd, path);
	file_close_quietly(fd);
	return rc;
}

/* Makes one directory, or finds it there. 0, or -1 with errno set. */
static int make_one(const char *path, const struct file_owner *owner)
{
	struct stat status;
	int number;

	if (mkdir(path, DIRECTORY_MODE) == 0) {
		/* Otherwise a power failure could lose the directory, and every file flushed in it. */
		file_sync_directory(path);
		return directory_hand_over(path, owner);
	}
	/* Of a directory that is there mkdir may say something else, on a read-only file system for
	 * one. */
	number = errno;
	if (stat(path, &status) != 0) {
		errno = number;
		return -1;
	}
	if (!S_ISDIR(status.st_mode)) {
		errno = ENOTDIR;
		return -1;
	}
	return 0;
}

int directory_make(const char *path, const struct file_owner *owner, struct error *err)
{
	char *partial = strdup(path);
	int rc = 0;

	if (!partial)
		return error_raise(err, ERR_MEMORY);
	for (char *at = partial; rc == 0 && *at; at++) {
		if (*at != '/' || at == partial)
			continue;
		*at = '\0';
		rc = make_one(partial, owner);
		*at = '/';
	}
	if (rc == 0)
		rc = make_one(partial, owner);
	if (rc != 0)
		rc = directory_refuse(err, path, errno);
	free(partial);
	return rc;
}

/* Asks for no timestamps: after that, the kernel would update them at the next write. */
bool file_id_read(int dir, const char *path, struct file_id *id)
{
	struct statx status;

	if (statx(dir, path, AT_EMPTY_PATH, STATX_INO, &status) != 0)
		return false;
	*id = (struct file_id){status.stx_dev_major, status.stx_dev_minor, status.stx_ino};
	return true;
}

bool file_id_matches(const struct file_id *id, int dir, const char *path)
{
	struct file_id other;

	return file_id_read(dir, path, &other) && other.inode == id->inode &&
	       other.major == id->major && other.minor == id->minor;
}

bool file_exists(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0;
}

bool file_exists_in(const char *dir, const char *name)
{
	char *path = path_join(dir, name);
	bool exists = path && file_exists(path);

	free(path);
	return exists;
}

char *path_join(const char *dir, const char *name)
{
	size_t len = strlen(dir);
	const char *slash = len > 0 && dir[len - 1] != '/' ? "/" : "";
	char *joined;

	return asprintf(&joined, "%s%s%s", dir, slash, name) < 0 ? NULL : joined;
}

const char *path_within(const char *dir, const char *path)
{
	size_t len = strlen(dir);

	while (len > 0 && dir[len - 1] == '/')
		len--;
	if (strncmp(path, dir, len) != 0)
		return NULL;
	return path[len] == '/' || path[len] == '\0' ? path + len : NULL;
}

bool path_is_transient(const char *path)
{
	return (path_within("/dev", path) && !path_within("/dev/shm", path)) ||
	       path_within("/proc", path);
}

char *path_absolute(const char *path)
{
	char *dir, *absolute;

	if (path[0] == '/')
		return strdup(path);
	while (path[0] == '.' && path[1] == '/') {
		path += 2;
		path += strspn(path, "/");
	}
	dir = getcwd(NULL, 0);
	if (!dir)
		return NULL;
	absolute = path_join(dir, path);
	free(dir);
	return absolute;
}

bool file_is_program(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, X_OK) == 0;
}

bool path_search(const char *list, const char *name, char found[PATH_MAX])
{
	for (const char *at = list ? list : DEFAULT_PATH;; at++) {
		int len = (int)strcspn(at, ":");

		if (snprintf(found, PATH_MAX, "%.*s%s%s", len, at, len ? "/" : "", name) <
			PATH_MAX &&
		    file_is_program(found))
			return true;
		at += len;
		if (*at == '\0')
			return false;
	}
}
