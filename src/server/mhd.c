/* Loads libmicrohttpd and resolves its symbols. */
#include "server/mhd.h"

#include "base/error.h"
#include "base/loader.h"
#include "localhsm/server.h"

#include <pthread.h>

struct mhd mhd;
static char failure[LOADER_FAILURE_SIZE];

static void load(void)
{
#define MHD_SYMBOL(name) {"MHD_" #name, (void *)&mhd.name},
	static const struct loader_symbol symbols[] = {MHD_FUNCTIONS(MHD_SYMBOL)};

	loader_load("libmicrohttpd.so.12", symbols, ARRAY_LENGTH(symbols), failure);
}

int mhd_load(struct error *err)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load);
	if (failure[0] == '\0')
		return 0;
	return error_raisef(err, ERR_SERVE,
	    "The HTTP server needs libmicrohttpd: %s. Install it from the libmicrohttpd12 package "
	    "on Debian or Ubuntu, or from the libmicrohttpd package on other systems",
	    failure);
}

int server_check_library(struct error *err)
{
	return mhd_load(err);
}
