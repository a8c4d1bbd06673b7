/* This header declares a function that suggests a similar key when a key search finds nothing. */
#ifndef LOCALHSM_CLIENT_KEY_NEAR_MISS_H
#define LOCALHSM_CLIENT_KEY_NEAR_MISS_H

#include <stddef.h>

struct bytes;
struct connection;
struct key_filter;

/*
 * Explains why a key search found nothing. Looks for a key that almost matches the filter and is
 * visible to the logged-in user, and appends a description of the difference to 'explanation'. A
 * key almost matches in either of these cases:
 * - It has the requested label or ID, but another attribute differs.
 * - Its label differs only in case or whitespace.
 *
 * Must be called inside a transaction. Adds the number of keys examined to *keys_examined, and does
 * nothing once that total has reached a fixed limit.
 */
void near_miss_explain(const struct connection *connection, const struct key_filter *filter,
    size_t *keys_examined, struct bytes *explanation);

#endif
