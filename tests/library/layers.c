/* A shared library made of the whole engine, as a PKCS #11 module is. It opens an estate. */
#include "base/error.h"
#include "localhsm/host.h"

#include <string.h>

char *layers_open(void);

/* Returns the directory of the client host, in fresh memory; NULL if the estate cannot be opened.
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
