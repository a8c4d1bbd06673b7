/* Declares functions that the Client SDK 3 tools use to connect to a single HSM and query it. */
#ifndef LOCALHSM_HSM_H
#define LOCALHSM_HSM_H

#include "base/attributes.h"
#include "localhsm/client.h"
#include "localhsm/estate.h"
#include "localhsm/quorum.h"

#include <stdint.h>

struct bytes;

/*
 * Connects to the single HSM at 'address', which can be in any cluster. The client's configuration
 * is ignored. The key availability check, which requires each key to exist on two HSMs, is turned
 * off. 'client', 'address', and 'ca_file' must remain valid until hsm_disconnect() is called.
 *
 * Errors are ERR_HSM_DISCONNECTED, ERR_CONFIG_FILE, and ERR_CERTIFICATE.
 */
MUST_CHECK int hsm_connect(struct client *client, const char *address, const char *ca_file,
    struct connection **connection, struct error *err);
void hsm_disconnect(struct connection *connection); /* Accepts NULL. */
/*
 * Call these functions around a command that sends the same change to several HSMs. All of the HSMs
 * then log the change with the same time, which shows that none of them missed it.
 */
void hsm_begin_command(struct client *client);
void hsm_end_command(struct client *client);

/*
 * The following functions query one HSM. If the connection has several HSMs, they query the first
 * one that the client is logged in to.
 */

struct hsm_status {
	char hsm_id[RESOURCE_ID_MAX + 1];
	unsigned node; /* Zero-based position of the HSM in its cluster. */
	enum hsm_type type;
	uint64_t keys;
	/*
	 * True if the 'keys' count may be too high, because it includes capacity that other
	 * sessions have reserved for session keys.
	 */
	bool counts_reserved;
	size_t users, logins;
	unsigned quorum[QUORUM_VALUES];
};
MUST_CHECK int hsm_get_status(
    struct connection *connection, struct hsm_status *status, struct error *err);

enum hsm_certificate {
	HSM_MANUFACTURER_ROOT,
	HSM_MANUFACTURER_HARDWARE,
	HSM_CUSTOMER_ROOT,
	HSM_CLUSTER_BY_CUSTOMER,
	HSM_CLUSTER_BY_MANUFACTURER,
};
/* Appends the selected certificate to 'pem'. */
MUST_CHECK int hsm_get_certificate(struct connection *connection, enum hsm_certificate which,
    struct bytes *pem, struct error *err);

#endif
