/*
 * A sandbox is the temporary directory that 'localhsm run' or 'localhsm drill' creates for a
 * command. This module lets the command's processes find the sandbox even if they have lost their
 * environment variables.
 *
 * One ancestor process, called the keeper, advertises the sandbox in its process name. The sandbox
 * contains the simulated account and a description file. That file lists the command's original
 * environment variables, and the user's own directories, which the command must not use.
 */
#ifndef LOCALHSM_BASE_SANDBOX_H
#define LOCALHSM_BASE_SANDBOX_H

#include "base/attributes.h"

#include <limits.h>
#include <signal.h>
#include <stdbool.h>

struct bytes;

/* The types of directory that a sandbox's description lists. Each type may occur several times. */
#define SANDBOX_ESTATE "estate"   /* a directory with the user's own simulated account */
#define SANDBOX_CLIENT "client"   /* a directory with the user's own client configuration */
#define SANDBOX_MOUNTED "mounted" /* a directory over which a private copy is mounted */

/*
 * The signal that tells the processes that own the enclosing sandboxes that access to a directory
 * was denied. SIGURG is ignored by default.
 */
#define SANDBOX_REFUSAL SIGURG

/*
 * Resolves symbolic links in 'path', and adds it to the list as "name=path" unless it is a
 * duplicate.
 */
void sandbox_add_place(struct bytes *places, const char *name, const char *path);
/*
 * Returns the next path in the list with the given name, or NULL at the end. Pass NULL as
 * 'previous' to get the first path.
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
 * Writes the sandbox's description file, with 'places' and the current localhsm environment
 * variables.
 */
MUST_CHECK bool sandbox_describe(const char *directory, const struct bytes *places);
/*
 * Advertises the sandbox in this process's name, and makes the process adopt orphaned descendants.
 * The process must be single-threaded.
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
/* Like secure_getenv(3), but falls back to the sandbox's description if the variable is unset. */
const char *sandbox_variable(const char *name);
/* Sends SANDBOX_REFUSAL to each ancestor process that owns a sandbox. */
void sandbox_report_refusal(void);

#endif
