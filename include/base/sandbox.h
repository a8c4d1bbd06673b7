/*
 * The temporary estate of a drill's trial or of localhsm run, as the processes under it find it.
 * A process can lose its variables, but not its ancestors. One of those, the keeper, says by its
 * name that it has a sandbox. That is a directory with the estate and with a description: the
 * variables with which the command began, and the places of the user that it must not use.
 */
#ifndef LOCALHSM_BASE_SANDBOX_H
#define LOCALHSM_BASE_SANDBOX_H

#include "base/attributes.h"

#include <limits.h>
#include <signal.h>
#include <stdbool.h>

struct bytes;

/* The names of places. Each may occur several times. */
#define SANDBOX_ESTATE "estate"   /* of the user */
#define SANDBOX_CLIENT "client"   /* a client host of the user */
#define SANDBOX_MOUNTED "mounted" /* a directory over which a copy is mounted */

/* The keepers get it when a process is refused a place. Its default action is none. */
#define SANDBOX_REFUSAL SIGURG

/* Adds a path, without its links, to a list of places. */
void sandbox_add_place(struct bytes *places, const char *name, const char *path);
/* The next path of this name in the list, or NULL. previous is NULL for the first. */
const char *sandbox_next_place(const struct bytes *places, const char *name, const char *previous);
/* As realpath, but the end of the path need not exist. False if it is too long. */
MUST_CHECK bool sandbox_resolve(const char *path, char resolved[PATH_MAX]);

/* The keeper. These return false with errno set. */

/* Writes the description, with the variables that this process has now. */
MUST_CHECK bool sandbox_describe(const char *directory, const struct bytes *places);
/* Makes this process, which must have one thread, the keeper and the parent of all orphans. */
MUST_CHECK bool sandbox_keep(const char *directory);

/* Its descendants. They look for the keeper once. */

enum sandbox_state {
	SANDBOX_NONE,
	SANDBOX_ACCESSIBLE,
	SANDBOX_INACCESSIBLE, /* there is a keeper, but its description is not for this process */
};
enum sandbox_state sandbox_state(void);

/* The description, as a list of places and variables. It is empty unless the sandbox is open. */
const struct bytes *sandbox_description(void);
/* The first value of a name in it, or NULL. "directory" is the sandbox itself. */
const char *sandbox_value(const char *name);
/* As secure_getenv, but a variable of the description that the process has lost is still there. */
const char *sandbox_variable(const char *name);
void sandbox_report_refusal(void);

#endif
