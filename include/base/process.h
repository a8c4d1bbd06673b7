/* Reads the public information about a process from /proc. */
#ifndef LOCALHSM_BASE_PROCESS_H
#define LOCALHSM_BASE_PROCESS_H

#include "base/attributes.h"

#include <sys/types.h>

struct process_status {
	char name[64]; /* command name, which may contain any character */
	char state;    /* state letter, as ps(1) prints it */
	pid_t parent, session;
};

/*
 * Reads the status of a process, or of the current process if 'pid' is 0. Returns false if the
 * process has exited or is hidden from this user.
 */
MUST_CHECK bool process_read_status(pid_t pid, struct process_status *status);

#endif
