/*
 * Explains why a search for keys found nothing. CloudHSM gives no reason, but the simulator can
 * inspect all HSMs. The explanation appears only in error hints and in the client log, and never
 * changes the result of the search.
 */
#ifndef LOCALHSM_KEY_ABSENCE_H
#define LOCALHSM_KEY_ABSENCE_H

#include <stdbool.h>
#include <stddef.h>

struct bytes;
struct connection;
struct key_filter;
struct key_view;

/* The client log prints this sentence before it explains why a search found no keys. */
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
 * Explains why a search found no keys. Call this function right after the search, outside a
 * transaction. 'test' can be NULL.
 *
 * There are two possible explanations: a matching key exists but the user isn't allowed to see it,
 * or a visible key almost matches. The explanation is logged once and returned. If neither case
 * applies, the result is "". The string is valid until the connection is used again.
 *
 * Explanations are cached. After the database changes, a repeated search gets a new explanation
 * only if it filters by label, ID, or key reference. Other repeated searches get "".
 */
const char *key_explain_absence(
    struct connection *connection, const struct key_filter *filter, const struct key_test *test);

#endif
