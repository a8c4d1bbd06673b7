/* Determines the client name that this process presents to Luna appliances. */
#include "localhsm/luna.h"

#include <stdlib.h>

const char *host_luna_client(void)
{
	const char *host = getenv("LOCALHSM_LUNA_CLIENT");

	return host && *host ? host : LUNA_LOCAL_CLIENT;
}
