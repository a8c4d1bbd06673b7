/* Loads libpq at run time and resolves its functions. */
#include "store/postgres/libpq.h"

#include "base/error.h"
#include "base/loader.h"

#include <pthread.h>

struct libpq pq;
static char failure[LOADER_FAILURE_SIZE];

static void load(void)
{
#define LIBPQ_SYMBOL(name) {"PQ" #name, (void *)&pq.name},
	static const struct loader_symbol symbols[] = {LIBPQ_FUNCTIONS(LIBPQ_SYMBOL)};

	loader_load("libpq.so.5", symbols, ARRAY_LENGTH(symbols), failure);
}

int libpq_load(struct error *err)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load);
	return failure[0] == '\0' ? 0 : error_raise(err, ERR_DATABASE_LIBRARY, failure);
}
