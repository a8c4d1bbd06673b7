/* Determines the name by which this process identifies itself to simulated Luna HSM appliances. */
#include "localhsm/luna.h"

#include <stdlib.h>

const char *host_luna_client(void)
{
	const char *host = getenv("LOCALHSM_LUNA_CLIENT");

	return host && *host ? host : LUNA_LOCAL_CLIENT;
}
