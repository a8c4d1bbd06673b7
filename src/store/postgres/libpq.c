/* Loads libpq, and finds its functions. */
#include "store/postgres/libpq.h"

#include "base/error.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#define LIBRARY "libpq.so.5"

struct libpq pq;
static char failure[256];

static void load(void)
{
#define LIBPQ_SYMBOL(name) {"PQ" #name, offsetof(struct libpq, name)},
	static const struct {
		const char *name;
		size_t offset;
	} symbols[] = {LIBPQ_FUNCTIONS(LIBPQ_SYMBOL)};
	/* Never unloaded: it leaves callbacks in OpenSSL. */
	void *library = dlopen(LIBRARY, RTLD_LAZY | RTLD_LOCAL | RTLD_NODELETE);

	if (!library)
		(void)snprintf(failure, sizeof(failure), "%s", dlerror());
	for (size_t i = 0; library && i < ARRAY_LENGTH(symbols); i++) {
		void *address = dlsym(library, symbols[i].name);

		if (!address)
			(void)snprintf(
			    failure, sizeof(failure), LIBRARY " has no %s", symbols[i].name);
		memcpy((char *)&pq + symbols[i].offset, (const void *)&address, sizeof(address));
	}
}

int libpq_load(struct error *err)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load);
	return failure[0] == '\0' ? 0 : error_raise(err, ERR_DATABASE_LIBRARY, failure);
}
