/* The estates and client hosts that the user's programs can find on this machine. */
#ifndef LOCALHSM_HOST_PLACES_H
#define LOCALHSM_HOST_PLACES_H

#include "base/attributes.h"

struct bytes;
struct error;
struct host;

/*
 * Adds them to a list of places (base/sandbox.h): those that variables name, and those that a
 * program finds after it has lost the variables. They need not exist. ERR_MEMORY.
 */
MUST_CHECK int host_list_places(const struct host *host, struct bytes *places, struct error *err);

#endif
