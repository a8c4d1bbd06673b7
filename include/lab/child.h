/*
 * Runs a command as a child process, and forwards signals and the exit status so that this process
 * is transparent to the calling shell.
 *
 * Call inheritance_read() at startup, then child_block_signals() and child_start(). Call
 * child_wait() until it returns true, clean up, and finally call child_raise_signal().
 */
#ifndef LOCALHSM_LAB_CHILD_H
#define LOCALHSM_LAB_CHILD_H

#include "base/attributes.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/types.h>

struct error;

/* These exit statuses have the same meanings as in env(1). */
enum { STATUS_RUN_FAILED = 125, STATUS_NOT_EXECUTABLE = 126, STATUS_NOT_FOUND = 127 };

/*
 * The signal settings and core file limit that this process started with. They are restored in the
 * child.
 */
struct inheritance {
	sigset_t ignored, blocked;
	struct rlimit core;
};

struct child {
	pid_t pid;
	sigset_t early_signals; /* The signals that arrived before the child was started. */
	int status; /* The exit status as a shell reports it, which is 128 + N after signal N. */
	int signal; /* The signal that killed the child, or 0. */
	/*
	 * The last SIGINT, SIGTERM, or SIGHUP that child_wait() received. It is 0 if none of these
	 * signals has arrived.
	 */
	int exit_request;
};

/*
 * Saves the ignored signals, the signal mask, and the core file limit, so that a child process can
 * inherit the original values. Call this at startup, before changing any of them.
 */
void inheritance_read(struct inheritance *inheritance);

/* Blocks the signals that child_wait() forwards. Call this before starting any threads. */
void child_block_signals(void);
/*
 * Starts a command, searching PATH for words[0]. The child is killed if this process dies. Fails
 * with ERR_RUN. If the command is missing or not executable, also sets 'child->status' accordingly.
 */
MUST_CHECK int child_start(struct child *child, const char *const *words, size_t count,
    const struct inheritance *inheritance, struct error *err);
/*
 * Waits for a signal or a timeout, and forwards the signal if necessary. Returns true if the child
 * has exited.
 */
bool child_wait(struct child *child, unsigned milliseconds);
/* Records that a signal killed the child or prevented it from starting. */
void child_set_signal(struct child *child, int number);
/*
 * If a signal killed the child, kills this process with the same signal. Otherwise, a shell loop
 * would keep running after Ctrl-C.
 */
void child_raise_signal(const struct child *child);

#endif
