/* Finds a key that a search almost matched. Used by absence.c. */
#ifndef LOCALHSM_CLIENT_KEY_NEAR_MISS_H
#define LOCALHSM_CLIENT_KEY_NEAR_MISS_H

#include <stddef.h>

struct bytes;
struct connection;
struct key_filter;

/*
 * Appends an explanation if the logged-in user can see a key that has the label or ID of the filter
 * but differs in another attribute, or whose label differs only in case or spaces. Call it inside a
 * transaction. *keys_examined counts the work over all calls, which stop looking at a fixed limit.
 */
void near_miss_explain(const struct connection *connection, const struct key_filter *filter,
    size_t *keys_examined, struct bytes *explanation);

#endif
