/*
 * Lists the directories that contain the user's localhsm data, so that a sandbox can deny access to
 * them.
 */
#ifndef LOCALHSM_HOST_PLACES_H
#define LOCALHSM_HOST_PLACES_H

#include "base/attributes.h"

struct bytes;
struct error;
struct host;

/*
 * Adds to 'places' every directory in which the user's programs could store localhsm data or client
 * configuration (see base/sandbox.h). The list includes the default directories, because a program
 * uses them if its environment is cleared. The directories don't have to exist. Returns 0 or
 * ERR_MEMORY.
 */
MUST_CHECK int host_list_places(const struct host *host, struct bytes *places, struct error *err);

#endif
