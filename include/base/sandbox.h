/*
 * A sandbox is the temporary directory that 'localhsm run' or 'localhsm drill' creates for a
 * command. This module lets the command's processes find the sandbox even if they have lost their
 * environment variables.
 *
 * The sandbox contains a simulated AWS account and a description file. That file lists the
 * command's original environment variables. It also lists the user's own localhsm directories,
 * which the command must not use.
 *
 * To find the sandbox, a process looks for an ancestor with a special process name. That ancestor,
 * called the keeper, holds the sandbox directory open.
 */
#ifndef LOCALHSM_BASE_SANDBOX_H
#define LOCALHSM_BASE_SANDBOX_H

#include "base/attributes.h"

#include <limits.h>
#include <signal.h>
#include <stdbool.h>

struct bytes;

/*
 * The types of directory that a sandbox's description file lists. The file may list several
 * directories of each type.
 */
#define SANDBOX_ESTATE "estate"   /* the user's own simulated account, outside the sandbox */
#define SANDBOX_CLIENT "client"   /* the user's own client directory, outside the sandbox */
#define SANDBOX_MOUNTED "mounted" /* a path where the sandbox mounts a private copy */

/*
 * When a sandboxed process is denied access to a directory, it sends this signal to the process
 * that owns the sandbox. SIGURG is harmless, because it is ignored by default.
 */
#define SANDBOX_REFUSAL SIGURG

/*
 * Resolves symbolic links in 'path', and adds it to the list as "name=path" unless it is a
 * duplicate.
 */
void sandbox_add_place(struct bytes *places, const char *name, const char *path);
/*
 * Iterates over the paths of type 'name' in the list. Pass NULL as 'previous' to get the first
 * path. Returns NULL after the last one.
 */
const char *sandbox_next_place(const struct bytes *places, const char *name, const char *previous);
/*
 * Like realpath(3), but the last components of the path don't have to exist. Returns false if the
 * path is too long.
 */
MUST_CHECK bool sandbox_resolve(const char *path, char resolved[PATH_MAX]);

/*
 * The next two functions are for the process that creates a sandbox. On failure, they return false
 * and set errno.
 */

/*
 * Writes the sandbox's description file. The file lists the directories in 'places' and the current
 * values of localhsm's environment variables.
 */
MUST_CHECK bool sandbox_describe(const char *directory, const struct bytes *places);
/*
 * Makes this process the owner of the sandbox. It changes the process name so that descendants can
 * find the sandbox, and it adopts orphaned descendants. The process must be single-threaded.
 */
MUST_CHECK bool sandbox_become_keeper(const char *directory);

/* Whether this process runs inside a sandbox. The result is determined once and then cached. */

enum sandbox_state {
	SANDBOX_NONE,
	SANDBOX_ACCESSIBLE,
	/*
	 * The process is inside a sandbox, but can't read or trust the sandbox's description file.
	 */
	SANDBOX_INACCESSIBLE,
};
enum sandbox_state sandbox_state(void);

/*
 * Returns the sandbox's description as a list of NUL-terminated "name=value" entries. The list is
 * empty unless the state is SANDBOX_ACCESSIBLE.
 */
const struct bytes *sandbox_description(void);
/*
 * Returns the first value for 'name' in the sandbox's description, or NULL. The name "directory"
 * returns the path of the sandbox itself.
 */
const char *sandbox_value(const char *name);
/*
 * Like secure_getenv(3), but if the variable is unset, returns the value that it had when the
 * enclosing sandbox was created.
 */
const char *sandbox_variable(const char *name);
/* Notifies the owners of all enclosing sandboxes that access to a directory was denied. */
void sandbox_report_refusal(void);

#endif
