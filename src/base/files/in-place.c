/*
 * Writes into an existing file instead of replacing it. A replacement wouldn't reach a program that
 * already has the file open, and a mount point can't be replaced at all.
 */
#include "base/files/private.h"

#include "base/files.h"
#include "base/locks.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

/* Writers take turns by locking this byte. flock() would deadlock under 'flock FILE COMMAND'. */
#define WRITER_BYTE (INT64_C(1) << 48)
#define RETRY_MS 10

/* 'dir' and 'path' have the same meaning as in file_id_read(). */
static bool needs_in_place(int dir, const char *path, bool may_reuse)
{
	struct statx status;

	if (statx(dir, path, AT_EMPTY_PATH, STATX_BASIC_STATS, &status) != 0 ||
	    !S_ISREG(status.stx_mode))
		return false;
	return (status.stx_uid == geteuid() &&
		   (status.stx_size == 0 || (may_reuse && status.stx_nlink == 1))) ||
	       (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

int file_in_place_open(const char *target, bool may_reuse)
{
	const int flags = O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
	const int fd = needs_in_place(AT_FDCWD, target, may_reuse) ? open(target, flags) : -1;

	/* Check again, in case another user has just put a different file at this path. */
	if (fd < 0 || needs_in_place(fd, "", may_reuse))
		return fd;
	close(fd);
	return -1;
}

int file_in_place_reserve(int fd, size_t len)
{
	struct rlimit limit;

	/* On most file systems, fallocate() ignores this limit if it keeps the file's size. */
	if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && len > limit.rlim_cur) {
		errno = EFBIG;
		return -1;
	}
	if (len == 0 || fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, (off_t)len) == 0)
		return 0;
	/* Some file systems can't reserve space, but can still write the file. */
	return errno == ENOSPC || errno == EDQUOT || errno == EFBIG ? -1 : 0;
}

void file_in_place_set_mode(int fd, const char *target, mode_t mode)
{
	const mode_t mask = umask(S_IRWXG | S_IRWXO);

	umask(mask);
	if (fchmod(fd, mode & ALLPERMS & ~mask) == 0)
		file_share(fd, target);
}

void file_in_place_lock(int fd)
{
	/* Don't wait for a lock that covers the next byte too, because it might be our caller's. */
	while (lock_range(fd, F_WRLCK, WRITER_BYTE, 1) == EWOULDBLOCK &&
	       lock_range_test(fd, WRITER_BYTE + 1, 1) == F_UNLCK)
		(void)poll(NULL, 0, RETRY_MS);
}

int file_in_place_write(int fd, const void *data, size_t len)
{
	struct stat before;
	int number;

	if (fstat(fd, &before) != 0)
		return -1;
	if (file_write_all(fd, data, len) == 0 && ftruncate(fd, (off_t)len) == 0 && fsync(fd) == 0)
		return 0;
	number = errno;
	if (before.st_size == 0)
		(void)!ftruncate(fd, 0);
	errno = number;
	return -1;
}
