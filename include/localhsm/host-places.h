/*
 * Lists the directories that contain the user's localhsm data, so that programs running in a
 * sandbox can be denied access to those directories.
 */
#ifndef LOCALHSM_HOST_PLACES_H
#define LOCALHSM_HOST_PLACES_H

#include "base/attributes.h"

struct bytes;
struct error;
struct host;

/*
 * Lists the directories that could contain the user's localhsm data or client configuration, so
 * that a sandbox can protect them (see base/sandbox.h). The directories are added to 'places', even
 * if they don't exist. The default locations are always included, because a program falls back to
 * them if its environment is cleared. Returns 0 or ERR_MEMORY.
 */
MUST_CHECK int host_list_places(const struct host *host, struct bytes *places, struct error *err);

#endif
