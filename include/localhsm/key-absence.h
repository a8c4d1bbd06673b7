/*
 * Explains why a search for keys found nothing. CloudHSM gives no reason, but the simulator can
 * inspect all HSMs. The explanation appears only in error hints and in the client log, and never
 * changes the result of the search.
 */
#ifndef LOCALHSM_KEY_ABSENCE_H
#define LOCALHSM_KEY_ABSENCE_H

#include <stddef.h>
#include <stdint.h>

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
 * Logs and returns an explanation of why a search found no keys. Call this function right after the
 * search, outside a transaction. 'test' can be NULL.
 *
 * The explanation says either that a matching key exists but is hidden from the user, or that a
 * visible key almost matches. If neither is true, the function returns "". The string is valid
 * until the connection is used again.
 *
 * Explanations are cached, and each is logged only once. If a search is repeated after the database
 * has changed, its explanation is recomputed only if it searches by label, ID, or key reference.
 * For other repeated searches, the function then returns "".
 */
const char *key_explain_absence(
    struct connection *connection, const struct key_filter *filter, const struct key_test *test);
/* Returns a hash that is equal for equal searches by the same user. */
uint64_t key_search_hash(struct connection *connection, const struct key_filter *filter);

#endif
