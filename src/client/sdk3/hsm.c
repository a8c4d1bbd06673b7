/*
 * This file connects to a single HSM, and reads its status and certificates.
 *
 * The other files in this directory implement the remaining requests of the Client SDK 3 tools.
 * cloudhsm_mgmt_util calls hsm_connect() for each HSM, and sends its requests to each HSM in a
 * separate transaction. A command can therefore succeed on only some of the HSMs.
 */
#include "localhsm/hsm.h"

#include "client/private.h"
#include "store/rows/estate.h"

#include <stdlib.h>
#include <string.h>

int connection_find_hsm(
    struct connection *connection, struct topology_cluster *cluster, bool *found, struct error *err)
{
	size_t count = 0;
	int rc = topology_find(connection->client->store, connection->cluster_id,
	    &connection->single.address, 1, cluster, found, err);

	if (rc != 0 || !*found)
		return rc;
	for (size_t i = 0; count == 0 && i < cluster->n_hsms; i++) {
		if (!topology_is_address(
			cluster->hsms[i].ip, cluster->is_dual_stack, connection->single.address))
			continue;
		connection->single.node = (unsigned)i;
		cluster->hsms[count++] = cluster->hsms[i];
	}
	cluster->n_hsms = count;
	cluster->n_joining = 0;
	return 0;
}

int hsm_connect(struct client *client, const char *address, const char *ca_file,
    struct connection **connection, struct error *err)
{
	struct connection *made = calloc(1, sizeof(*made));
	int rc;

	if (!made)
		return error_raise(err, ERR_MEMORY);
	made->client = client;
	made->single.address = address;
	made->single.ca_file = ca_file;
	rc = connection_begin_read(made, err);
	if (rc != 0) {
		/*
		 * Add a hint to the error, unless the HSM is unreachable. The hint for an
		 * unreachable HSM says to reconfigure the client daemon, which this connection
		 * doesn't use.
		 */
		if (rc != ERR_HSM_DISCONNECTED)
			connection_advise(made, err);
		hsm_disconnect(made);
		return rc;
	}
	connection_end_read(made);
	*connection = made;
	return 0;
}

void hsm_disconnect(struct connection *connection)
{
	if (connection)
		connection_done(connection);
	free(connection);
}

void hsm_begin_command(struct client *client)
{
	client->is_in_command = true;
}

void hsm_end_command(struct client *client)
{
	client->is_in_command = false;
	client->command_time = 0;
}

bool connection_is_same(const struct connection *a, const struct connection *b)
{
	if (a->single.address && b->single.address)
		return strcmp(a->single.address, b->single.address) == 0;
	return strcmp(a->cluster_id, b->cluster_id) == 0;
}

struct hsm_link *connection_first_link(struct connection *connection)
{
	struct hsm_link *link = connection_first_login(connection);

	return link ? link : connection->links;
}

static int read_status(const struct hsm_link *link, struct hsm_status *status, struct error *err)
{
	const struct partition *partition = &link->partition;
	struct key_counts keys = {0};
	int rc = partition_count_keys(partition, &link->session, &keys, err);

	memcpy(status->hsm_id, link->hsm.hsm_id, sizeof(status->hsm_id));
	memcpy(status->quorum, partition->row.quorum, sizeof(status->quorum));
	status->type = partition->row.type;
	status->keys = keys.total;
	status->counts_reserved = store_logs_only_changes(partition->store);
	if (rc == 0)
		rc = store_user_count(partition->store, partition->row.id, &status->users, err);
	if (rc == 0)
		rc = store_login_count(partition->store, partition->row.id, &status->logins, err);
	return rc;
}

int hsm_get_status(struct connection *connection, struct hsm_status *status, struct error *err)
{
	const struct hsm_link *link;
	int rc = connection_begin_read(connection, err);

	if (rc != 0)
		return rc;
	/*
	 * Start a new request by clearing 'has_answered', so that the delay of a simulated slow HSM
	 * applies again. client_connect() clears the flag for cluster connections, but it isn't
	 * called for a connection to a single HSM.
	 */
	if (connection->single.address)
		connection->has_answered = false;
	link = connection_first_link(connection);
	status->node = connection->single.node + (unsigned)(link - connection->links);
	rc = read_status(link, status, err);
	connection_end_read(connection);
	return rc;
}

static const char *certificate_of(const struct cluster_row *row, enum hsm_certificate which)
{
	/* The simulated hardware certificate is self-signed, so it is its own root. */
	const char *const certificates[] = {
	    [HSM_MANUFACTURER_ROOT] = row->manufacturer_hardware_certificate,
	    [HSM_MANUFACTURER_HARDWARE] = row->manufacturer_hardware_certificate,
	    [HSM_CUSTOMER_ROOT] = row->trust_anchor,
	    [HSM_CLUSTER_BY_CUSTOMER] = row->cluster_certificate,
	    [HSM_CLUSTER_BY_MANUFACTURER] = row->hsm_certificate,
	};

	return certificates[which];
}

int hsm_get_certificate(
    struct connection *connection, enum hsm_certificate which, struct bytes *pem, struct error *err)
{
	struct cluster_row row;
	bool found = false;
	int rc = connection_begin_read(connection, err);

	if (rc != 0)
		return rc;
	rc =
	    store_cluster_get(connection->client->store, connection->cluster_id, &row, &found, err);
	connection_end_read(connection);
	if (rc != 0 || !found)
		return rc != 0 ? rc : error_raise(err, ERR_HSM_DISCONNECTED);
	if (certificate_of(&row, which))
		bytes_append_text(pem, certificate_of(&row, which));
	else
		rc = error_raise(err, ERR_CERTIFICATE_INVALID, "The HSM has no such certificate");
	cluster_row_done(&row);
	return rc == 0 && bytes_failed(pem) ? error_raise(err, ERR_MEMORY) : rc;
}
