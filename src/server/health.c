/*
 * Serves the health check. It requires no authentication, so the response must not reveal file
 * paths.
 */
#include "server/private.h"

#include "base/error.h"
#include "localhsm/estate.h"
#include "localhsm/host.h"

#include <microhttpd.h>

int handle_health(struct host *host, const struct server_access *access UNUSED,
    const struct request *request UNUSED, struct answer *answer)
{
	struct error err = ERROR_INIT;
	int rc = host_open_estate(host, false, &err);

	if (rc == 0)
		rc = estate_settle(host->estate, &err);
	answer->type = "application/json";
	answer->status = rc == 0 ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE;
	bytes_append_text(&answer->body,
	    rc == 0 ? "{\"status\":\"ok\"}\n"
		    : "{\"status\":\"unavailable\",\"message\":\"The estate cannot be read. Run "
		      "'localhsm status' for details.\"}\n");
	return rc;
}
