/* Passes large data to a callback in chunks. */
#include "base/source.h"

#include "base/error.h"
#include "base/secret.h"

/* This size balances the number of reads against memory use. */
#define CHUNK_SIZE ((size_t)256 * 1024)

int source_pass(const struct source *source, uint64_t at, uint64_t len,
    int (*consume)(void *context, const void *data, size_t len, struct error *err), void *context,
    struct error *err)
{
	struct secret chunk = SECRET_INIT;
	size_t size = len < CHUNK_SIZE ? (size_t)len : CHUNK_SIZE;
	int rc = secret_resize(&chunk, size) == 0 ? 0 : error_raise(err, ERR_MEMORY);

	for (uint64_t end = at + len; rc == 0 && at < end; at += size) {
		if (end - at < size)
			size = (size_t)(end - at);
		rc = source->read(source->context, at, chunk.data, size, err);
		if (rc == 0)
			rc = consume(context, chunk.data, size, err);
	}
	secret_done(&chunk);
	return rc;
}
