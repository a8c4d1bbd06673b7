/* Acquires file locks with a timeout, and finds the process that holds a lock. */
#ifndef LOCALHSM_BASE_LOCKS_H
#define LOCALHSM_BASE_LOCKS_H

#include "base/attributes.h"

#include <stdint.h>
#include <sys/types.h>

/* A timeout that is measured in real time, so the simulated clock doesn't affect it. */
struct deadline {
	int64_t end_ms;
	int limit_ms;
	/*
	 * Total time slept. This enforces the timeout even if a tool has frozen the system clock.
	 */
	int slept_ms;
};

struct deadline deadline_after(int milliseconds);
bool deadline_has_passed(const struct deadline *deadline);
/* Sleeps briefly before a retry. Returns false without sleeping if the deadline has passed. */
bool deadline_pause(struct deadline *deadline);

/*
 * Acquires an exclusive flock(2) lock on a file or directory. Returns 0 or an errno value, which is
 * EWOULDBLOCK if the deadline passes.
 */
MUST_CHECK int lock_file(int fd, struct deadline *deadline);

/*
 * Sets an open file description (OFD) lock without waiting. 'type' is F_RDLCK, F_WRLCK, or F_UNLCK.
 * If 'len' is 0, the lock covers all bytes from 'start' onward. Returns 0 or an errno value, which
 * is EWOULDBLOCK if another lock conflicts.
 */
int lock_range(int fd, short type, off_t start, off_t len);
/*
 * Returns the type of a lock that another descriptor holds on the range, or F_UNLCK if there is
 * none. On failure, returns -1 and sets errno.
 */
int lock_range_test(int fd, off_t start, off_t len);

/* Returns true if this process holds a POSIX lock on the file, or if that can't be determined. */
bool lock_has_posix(int fd);

struct lock_holder {
	int process; /* process ID, or 0 if the process can't be identified */
	bool is_stopped;
	/*
	 * A description for messages, such as "process 812 (nginx, stopped)" or "another process".
	 */
	char name[96];
};

/* Finds the process that holds a lock on the given byte of the file. */
struct lock_holder lock_holder(int fd, off_t byte);

#endif
