/*
 * Why a client finds no key. The service does not say that, but the estate shows it. The cause is
 * for hints and for the client's log, and never changes an answer.
 */
#ifndef LOCALHSM_KEY_ABSENCE_H
#define LOCALHSM_KEY_ABSENCE_H

#include <stdbool.h>
#include <stddef.h>

struct bytes;
struct connection;
struct key_filter;
struct key_view;

/* In the log, an explanation follows this sentence. */
#define KEY_NOT_FOUND "No key was found. "

/* What a filter cannot express. */
struct key_test {
	/* spki: the SubjectPublicKeyInfo, or empty. */
	bool (*fits)(const void *wanted, const struct key_view *key, const struct bytes *spki);
	const void *wanted;
	size_t size; /* of wanted */
};

/*
 * Call it directly after a search that has found nothing, outside of transactions. test may be
 * NULL. If the estate has a matching key that the user can't see, or if the user can see a key that
 * almost matches, it returns an explanation and logs it once. Otherwise it returns "". The text is
 * valid until the connection is used again.
 *
 * A search that is repeated costs nothing until the estate changes. After that, only one by label,
 * id or reference is explained again.
 */
const char *key_explain_absence(
    struct connection *connection, const struct key_filter *filter, const struct key_test *test);

#endif
