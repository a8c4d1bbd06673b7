/* Acquires file locks, with timeouts. */
#include "base/locks.h"

#include "base/real-time.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#define USEC_PER_MS 1000

static int64_t monotonic_ms(void)
{
	return real_time(CLOCK_MONOTONIC) / USEC_PER_MS;
}

struct deadline deadline_after(int milliseconds)
{
	return (struct deadline){.end_ms = monotonic_ms() + milliseconds, .limit_ms = milliseconds};
}

bool deadline_has_passed(const struct deadline *deadline)
{
	return deadline->slept_ms >= deadline->limit_ms || monotonic_ms() > deadline->end_ms;
}

bool deadline_pause(struct deadline *deadline)
{
	if (deadline_has_passed(deadline))
		return false;
	real_sleep(USEC_PER_MS);
	deadline->slept_ms++;
	return true;
}

int lock_file(int fd, struct deadline *deadline)
{
	while (flock(fd, LOCK_EX | LOCK_NB) != 0) {
		if (errno != EWOULDBLOCK && errno != EINTR)
			return errno;
		if (!deadline_pause(deadline))
			return EWOULDBLOCK;
	}
	return 0;
}

int lock_range(int fd, short type, off_t start, off_t len)
{
	struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = len};

	if (fcntl(fd, F_OFD_SETLK, &lock) == 0)
		return 0;
	return errno == EACCES || errno == EINTR ? EWOULDBLOCK : errno;
}

int lock_range_test(int fd, off_t start, off_t len)
{
	struct flock lock = {
	    .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = start, .l_len = len};

	return fcntl(fd, F_OFD_GETLK, &lock) == 0 ? lock.l_type : -1;
}
