/* Serves Prometheus metrics for all HSMs. */
#include "server/private.h"

#include "base/error.h"
#include "localhsm/host.h"
#include "localhsm/hsm-metrics.h"

#include <microhttpd.h>

int handle_metrics(struct host *host, const struct server_access *access UNUSED,
    const struct request *request UNUSED, struct answer *answer)
{
	struct error err = ERROR_INIT;
	int rc = host_open_estate(host, false, &err);

	if (rc == 0)
		rc = estate_metrics(host->estate, &answer->body, &err);
	if (rc == 0)
		answer->type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
	else
		answer_refuse(answer, MHD_HTTP_INTERNAL_SERVER_ERROR, "InternalFailure", err.text);
	return rc;
}
