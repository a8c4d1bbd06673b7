/* This header lets absence.c find a key that a failed search almost matched. */
#ifndef LOCALHSM_CLIENT_KEY_NEAR_MISS_H
#define LOCALHSM_CLIENT_KEY_NEAR_MISS_H

#include <stddef.h>

struct bytes;
struct connection;
struct key_filter;

/*
 * Appends an explanation if the logged-in user can see a key that almost matches the filter. Such a
 * key either has the requested label or ID but differs in another attribute, or has a label that
 * differs only in case or whitespace.
 *
 * Must be called inside a transaction. *keys_examined accumulates over all calls, and the search is
 * skipped once it reaches a fixed limit.
 */
void near_miss_explain(const struct connection *connection, const struct key_filter *filter,
    size_t *keys_examined, struct bytes *explanation);

#endif
