/*
 * Contains the only code that reads or clears OpenSSL's error queue.
 *
 * When localhsm is loaded as a library, the queue belongs to the application. ERR_set_mark() can't
 * protect the application's entries, because new entries overwrite the oldest ones, and some
 * OpenSSL functions clear the whole queue. The entries are therefore saved before each request and
 * restored afterward.
 */
#define OPENSSL_SUPPRESS_DEPRECATED /* ERR_get_state() is deprecated */

#include "crypto/private.h"

#include <openssl/err.h>
#include <stdlib.h>

/* The nesting depth of this thread's calls to crypto_borrow_error_queue(). */
static thread_local unsigned depth;

#if OPENSSL_VERSION_MAJOR < 4

static thread_local ERR_STATE saved;
static thread_local bool is_saved;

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
	/*
	 * ERR_clear_error() keeps the message buffers, so free them before overwriting the queue.
	 */
	ERR_clear_error();
	for (size_t i = 0; i < ERR_NUM_ERRORS; i++)
		OPENSSL_free(queue->err_data[i]);
	*queue = saved;
	is_saved = false;
}

#else

/*
 * OpenSSL 4 makes ERR_STATE opaque, so the error queue must be saved through OpenSSL's API. That
 * API doesn't save the marks that ERR_set_mark() creates.
 */

/*
 * The application's saved OpenSSL error queue. It is split into segments at each ERR_set_mark()
 * mark, so that the marks can be restored. The oldest segment is first.
 */
static thread_local struct segment {
	ERR_STATE *entries;
	struct segment *next;
} *saved;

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
