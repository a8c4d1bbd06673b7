/* What /proc tells anyone about a process. */
#ifndef LOCALHSM_BASE_PROCESS_H
#define LOCALHSM_BASE_PROCESS_H

#include "base/attributes.h"

#include <stdbool.h>
#include <sys/types.h>

struct process_status {
	char name[64]; /* may have any character */
	char state;    /* as ps shows it */
	pid_t parent, session;
};

/* pid 0 is this process. False if it has ended, or is hidden from this user. */
MUST_CHECK bool process_read_status(pid_t pid, struct process_status *status);

#endif
