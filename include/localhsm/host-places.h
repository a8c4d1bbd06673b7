/*
 * Lists the user's own localhsm directories, so that a sandboxed command can be kept out of them.
 */
#ifndef LOCALHSM_HOST_PLACES_H
#define LOCALHSM_HOST_PLACES_H

#include "base/attributes.h"

struct bytes;
struct error;
struct host;

/*
 * Adds every state and client directory that the user's programs could use to 'places' (see
 * base/sandbox.h). That includes the defaults that apply if a program loses its environment
 * variables. The directories don't have to exist. Returns 0 or ERR_MEMORY.
 */
MUST_CHECK int host_list_places(const struct host *host, struct bytes *places, struct error *err);

#endif
