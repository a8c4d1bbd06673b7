/*
 * A test library that links the whole engine, like the PKCS #11 module, and exports one function.
 */
#include "base/error.h"
#include "localhsm/host.h"

#include <string.h>

char *layers_open(void);

/*
 * Opens the estate and returns the client directory, or NULL on failure. The caller frees the
 * result.
 */
EXPORTED char *layers_open(void)
{
	struct error err = ERROR_INIT;
	struct host host;
	char *client = NULL;

	host_init(&host, NULL);
	if (host_open_estate(&host, true, &err) == 0)
		client = strdup(host.home.client);
	host_close(&host);
	return client;
}
