/*
 * This header explains why a key search found nothing. CloudHSM gives no reason, but the simulator
 * can inspect all HSMs. The explanation is only used in hints and in the client log, and never
 * changes a result.
 */
#ifndef LOCALHSM_KEY_ABSENCE_H
#define LOCALHSM_KEY_ABSENCE_H

#include <stdbool.h>
#include <stddef.h>

struct bytes;
struct connection;
struct key_filter;
struct key_view;

/* This sentence precedes each explanation in the client log. */
#define KEY_NOT_FOUND "No key was found. "

/* An additional search condition that a key filter can't express. */
struct key_test {
	/*
	 * Returns true if the key matches. 'spki' is its SubjectPublicKeyInfo, or empty if it has
	 * none.
	 */
	bool (*fits)(const void *wanted, const struct key_view *key, const struct bytes *spki);
	const void *wanted;
	size_t size; /* Size of 'wanted' in bytes. */
};

/*
 * Explains an empty search result. Call this function right after the search, outside a
 * transaction. 'test' can be NULL.
 *
 * If there is a matching key that the user can't see, or a visible key that almost matches, returns
 * an explanation and logs it once. Otherwise, returns "". The string is valid until the connection
 * is used again.
 *
 * The explanation is cached until the database changes. After a change, a repeated search is
 * explained again only if it is by label, ID, or key reference.
 */
const char *key_explain_absence(
    struct connection *connection, const struct key_filter *filter, const struct key_test *test);

#endif
