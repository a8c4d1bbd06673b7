/* Runs a command as a child process, so that our caller cannot tell the two apart. */
#ifndef LOCALHSM_LAB_CHILD_H
#define LOCALHSM_LAB_CHILD_H

#include "base/attributes.h"

#include <signal.h>
#include <stdbool.h>
#include <sys/resource.h>
#include <sys/types.h>

struct error;

/* Exit statuses, as env(1) has them. */
enum { STATUS_RUN_FAILED = 125, STATUS_NOT_EXECUTABLE = 126, STATUS_NOT_FOUND = 127 };

/* What this process got from its caller and changes for itself. The child gets the original. */
struct inheritance {
	sigset_t ignored, blocked;
	struct rlimit core;
};

struct child {
	pid_t pid;
	sigset_t early; /* signals that came before the child existed */
	int status;     /* exit status as a shell has it: 128 + n after signal n */
	int signal;     /* that killed it, or 0 */
	int ending;     /* the last SIGINT, SIGTERM or SIGHUP that child_wait has taken, or 0 */
};

void inheritance_read(struct inheritance *inheritance);

/* Holds the signals that child_wait passes on. Call it before any thread starts. */
void child_block_signals(void);
/*
 * Searches PATH for words[0], and starts it. The child is killed if this process dies. ERR_RUN; if
 * the command is at fault, child->status says how.
 */
MUST_CHECK int child_start(struct child *child, const char *const *words, size_t count,
    const struct inheritance *inheritance, struct error *err);
/* Waits for a signal or for the time to pass, and returns whether the child has ended. */
bool child_wait(struct child *child, unsigned milliseconds);
/* Notes that a signal has killed the child, or has kept it from starting. */
void child_set_signal(struct child *child, int number);
/* If a signal killed the child, kills this process with it: only then does a shell end its loop. */
void child_raise_signal(const struct child *child);

#endif
