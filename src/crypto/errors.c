/*
 * The only code that reads or empties OpenSSL's error queue.
 *
 * In an application's process the queue is the application's. ERR_set_mark is not enough to share
 * it: the queue is a ring in which new entries replace the oldest, and some functions of OpenSSL
 * read or empty all of it. So the application's entries are moved aside while the engine works.
 */
#define OPENSSL_SUPPRESS_DEPRECATED /* ERR_get_state */

#include "crypto/private.h"

#include <openssl/err.h>
#include <stdlib.h>

/* How often this thread has borrowed the queue and not returned it. */
static _Thread_local unsigned depth;

#if OPENSSL_VERSION_MAJOR < 4

static _Thread_local ERR_STATE saved;
static _Thread_local bool is_saved;

static void save_entries(void)
{
	ERR_STATE *queue = ERR_get_state();

	saved = *queue;
	*queue = (ERR_STATE){0};
	is_saved = true;
}

static void restore_entries(void)
{
	ERR_STATE *queue = is_saved ? ERR_get_state() : NULL;

	if (!queue)
		return;
	/* That frees all but the buffers for texts. */
	ERR_clear_error();
	for (size_t i = 0; i < ERR_NUM_ERRORS; i++)
		OPENSSL_free(queue->err_data[i]);
	*queue = saved;
	is_saved = false;
}

#else /* ERR_STATE is opaque, and the functions that copy entries drop their marks. */

/* The entries between two marks. The list begins with the oldest. */
static _Thread_local struct segment {
	ERR_STATE *entries;
	struct segment *next;
} * saved;

static void save_entries(void)
{
	do {
		struct segment *segment = malloc(sizeof(*segment));

		if (!segment)
			return;
		*segment = (struct segment){OSSL_ERR_STATE_new(), saved};
		OSSL_ERR_STATE_save_to_mark(segment->entries);
		saved = segment;
	} while (ERR_clear_last_mark());
}

static void restore_entries(void)
{
	while (saved) {
		struct segment *segment = saved;

		saved = segment->next;
		OSSL_ERR_STATE_restore(segment->entries);
		if (saved)
			ERR_set_mark();
		OSSL_ERR_STATE_free(segment->entries);
		free(segment);
	}
}

#endif

void crypto_borrow_error_queue(void)
{
	if (depth++ == 0 && ERR_peek_error() != 0)
		save_entries();
}

void crypto_return_error_queue(void)
{
	crypto_clear_errors();
	if (--depth == 0)
		restore_entries();
}

static bool is_queue_ours(void)
{
	return depth > 0 || !crypto_has_own_context();
}

unsigned long crypto_first_error(void)
{
	return is_queue_ours() ? ERR_peek_error() : 0;
}

int crypto_last_error_reason(void)
{
	return is_queue_ours() ? ERR_GET_REASON(ERR_peek_last_error()) : 0;
}

void crypto_clear_errors(void)
{
	if (crypto_first_error() != 0)
		ERR_clear_error();
}

bool crypto_ran_out_of_memory(void)
{
	bool found = false;

	while (!found && crypto_first_error() != 0)
		found = ERR_GET_REASON(ERR_get_error()) == ERR_R_MALLOC_FAILURE;
	crypto_clear_errors();
	return found;
}
