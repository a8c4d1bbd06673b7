/* Reads the client settings that affect which commands a comparison can suggest. */
#include "lab/compare.h"

#include "localhsm/client-entry.h"
#include "localhsm/estate.h"

int compare_request_configure(struct estate *estate, struct compare_request *request,
    const struct config *config, struct error *err)
{
	struct estate *source_estate = request->source_estate ? request->source_estate : estate;
	struct client_entry source, destination;
	int rc = client_entry_read(
	    estate_store(source_estate), config, request->source_id, &source, err);

	if (rc == 0)
		rc = client_entry_read(
		    estate_store(estate), config, request->destination_id, &destination, err);
	if (rc != 0)
		return rc;
	/*
	 * If the CloudHSM client on this host isn't configured for a cluster, the user must use a
	 * client on another host. That client's settings are unknown, so assume that it can use
	 * keys that exist on only one HSM.
	 */
	request->source_takes_one_hsm = source.takes_one_hsm || !source.is_known;
	request->destination_takes_one_hsm = destination.takes_one_hsm || !destination.is_known;
	return 0;
}
