/* The HSMs of a connection: which there are, which take the client, and what is known of each. */
#include "client/private.h"

#include <stdlib.h>
#include <string.h>

void connection_links_free(struct hsm_link *links, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		partition_session_done(&links[i].session);
		free(links[i].certificate);
	}
	free(links);
}

/*
 * Returns true if a connection to 'a' is still a connection to 'b'. It isn't if the HSM was
 * replaced, even at the same address, or if the HSM was unreachable in between.
 */
static bool is_same(const struct topology_hsm *a, const struct topology_hsm *b)
{
	return a->partition == b->partition && a->n_returns == b->n_returns &&
	       strcmp(a->hsm_id, b->hsm_id) == 0;
}

static struct hsm_link *find_link(struct connection *connection, const struct topology_hsm *hsm)
{
	for (size_t i = 0; i < connection->n_links; i++) {
		if (is_same(&connection->links[i].hsm, hsm))
			return &connection->links[i];
	}
	return NULL;
}

static void log_changes(struct connection *connection, const struct hsm_link *links, size_t count)
{
	const struct ports *ports = connection->client->ports;

	for (size_t i = 0; i < count; i++) {
		if (!find_link(connection, &links[i].hsm))
			ports_log(ports, LOG_LEVEL_INFO, "client::connection",
			    "Connected to %s at %s", links[i].hsm.hsm_id, links[i].hsm.ip);
	}
	for (size_t i = 0; i < connection->n_links; i++) {
		bool still = false;

		for (size_t j = 0; j < count; j++)
			still = still || is_same(&links[j].hsm, &connection->links[i].hsm);
		if (!still)
			ports_log(ports, LOG_LEVEL_WARN, "client::connection",
			    "Lost the connection to %s at %s", connection->links[i].hsm.hsm_id,
			    connection->links[i].hsm.ip);
	}
}

/* While a cluster changes its type, one HSM after the other, it has both. */
static bool has_type(const struct topology_cluster *cluster, enum hsm_type type)
{
	return type == cluster->type || cluster_state_is_migrating(cluster->state);
}

/* A partition of another cluster behind this HSM's address is nothing that the estate ever makes.
 */
static int open_link(struct store *store, const struct topology_cluster *cluster,
    const struct topology_hsm *hsm, struct hsm_link *link, struct error *err)
{
	int rc = partition_open(store, hsm->partition, &link->partition, err);

	link->hsm = *hsm;
	if (!rc && (!has_type(cluster, link->partition.row.type) ||
		       link->partition.row.mode != cluster->mode ||
		       memcmp(link->partition.row.lineage, cluster->lineage,
			   sizeof(cluster->lineage)) != 0))
		rc = error_raise(err, ERR_ESTATE_ALTERED,
		    "the contents of an HSM belong to a different cluster");
	return rc;
}

/* Moves the state of a connection that stays open to its new link. */
static void take_over(struct hsm_link *link, struct hsm_link *before)
{
	const bool mtls = link->session.mtls;

	link->session = before->session;
	link->session.mtls = mtls;
	link->certificate = before->certificate;
	link->login_tried = before->login_tried;
	link->wants_factor = before->wants_factor;
	link->lacks_self = before->lacks_self;
	memset(&before->session, 0, sizeof(before->session));
	before->certificate = NULL;
}

/* Sets the session's 'mtls' and 'anchor' if the HSM can verify the certificate chain now. */
static int verify_chain(struct hsm_link *link, const char *chain, struct error *err)
{
	struct error reason = ERROR_INIT;
	int rc = partition_handshake(&link->partition, chain, &link->session, &reason);

	if (!rc || rc == ERR_CERTIFICATE_INVALID)
		return 0;
	*err = reason;
	return rc;
}

/*
 * Sets *is_open if the client has a connection to the HSM, and the HSM keeps it. That depends on
 * the certificate of the handshake. If that certificate has expired, an HSM that enforces mutual
 * TLS drops the connection, unless the client has renewed the certificate.
 */
static int check_open(
    struct connection *connection, struct hsm_link *link, bool *is_open, struct error *err)
{
	const struct hsm_link *before = find_link(connection, &link->hsm);
	int rc;

	*is_open = false;
	if (!before)
		return 0;
	rc = before->certificate ? verify_chain(link, before->certificate, err) : 0;
	*is_open = link->session.mtls && link->session.anchor == before->session.anchor;
	if (!rc && !*is_open)
		rc = partition_allows_connection(
		    &link->partition, before->session.anchor, is_open, err);
	if (rc || !*is_open || !before->certificate || link->session.mtls)
		return rc;
	rc = verify_chain(link, connection->client_certificate, err);
	*is_open = link->session.mtls || link->partition.row.mtls_level == MTLS_NONE;
	return rc;
}

/* Opens a new connection. An HSM that rejects the handshake counts as unreachable. */
static int handshake(
    struct connection *connection, struct hsm_link *link, bool *admitted, struct error *err)
{
	struct error reason = ERROR_INIT;
	int rc = partition_handshake(
	    &link->partition, connection->client_certificate, &link->session, &reason);

	*admitted = !rc;
	if (rc == ERR_CERTIFICATE_INVALID) {
		ports_log(connection->client->ports, LOG_LEVEL_ERROR, "client::connection",
		    "%s at %s refused the connection: %s", link->hsm.hsm_id, link->hsm.ip,
		    reason.text);
		return 0;
	}
	if (rc) {
		*err = reason;
		return rc;
	}
	link->session.is_single = connection->single.address != NULL;
	if (!link->session.mtls)
		return 0;
	link->certificate = strdup(connection->client_certificate);
	return link->certificate ? 0 : error_raise(err, ERR_MEMORY);
}

static bool was_away(const struct connection *connection, const struct topology_hsm *hsm)
{
	for (size_t i = 0; i < connection->n_absent; i++) {
		if (connection->absent[i].miss == MISS_AWAY &&
		    connection->absent[i].n_returns == hsm->n_returns &&
		    strcmp(connection->absent[i].hsm_id, hsm->hsm_id) == 0)
			return true;
	}
	return false;
}

/*
 * Whether the login goes on at the HSMs that have joined, because it has lost all its own. AWS's
 * client hears of each new HSM from the others, and logs in there at once. Ours sleeps between its
 * requests, and may find all HSMs replaced. links are those of now; the connection is as it was.
 */
static int login_survives(struct connection *connection, const struct topology_cluster *cluster,
    const struct hsm_link *links, size_t count, bool *survives, struct error *err)
{
	bool has_new_hsm = false, had_outage = false;
	int rc;

	*survives = false;
	if (connection->role == ROLE_NONE || connection->single.address)
		return 0;
	for (size_t i = 0; i < count; i++) {
		const struct hsm_link *before = find_link(connection, &links[i].hsm);

		/* An HSM that is still there knows whether the login has ended. */
		if (before && before->session.role != ROLE_NONE)
			return 0;
		has_new_hsm |= before ? !before->login_tried : !was_away(connection, &links[i].hsm);
	}
	if (!has_new_hsm || cluster->n_outages != connection->n_outages) {
		*survives = connection_restores_login(connection);
		return 0;
	}
	rc = topology_had_outage(connection->client->store, connection->cluster_id,
	    connection->newest_partition, &had_outage, err);
	*survives = !had_outage || connection_restores_login(connection);
	return rc;
}

static void add_absent(
    struct connection *connection, const struct topology_hsm *hsm, enum miss miss)
{
	struct absent_hsm *absent = &connection->absent[connection->n_absent++];

	memcpy(absent->hsm_id, hsm->hsm_id, sizeof(absent->hsm_id));
	absent->miss = miss;
	absent->n_returns = hsm->n_returns;
}

/* Those of the cluster that are none of the links. */
static int note_absent(struct connection *connection, const struct topology_cluster *cluster,
    const struct hsm_link *links, size_t count, struct error *err)
{
	size_t most = cluster->n_hsms + cluster->n_joining;

	free(connection->absent);
	connection->n_absent = 0;
	connection->absent = calloc(most ? most : 1, sizeof(*connection->absent));
	if (!connection->absent)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0, at = 0; i < cluster->n_hsms; i++) {
		if (at < count && is_same(&links[at].hsm, &cluster->hsms[i]))
			at++;
		else
			add_absent(connection, &cluster->hsms[i], MISS_AWAY);
	}
	for (size_t i = 0; i < cluster->n_joining; i++)
		add_absent(connection, &cluster->joining[i], MISS_JOINING);
	return 0;
}

int connection_adopt_links(
    struct connection *connection, const struct topology_cluster *cluster, struct error *err)
{
	struct hsm_link *links = calloc(cluster->n_hsms ? cluster->n_hsms : 1, sizeof(*links));
	size_t count = 0;
	uint32_t still_open = 0;
	bool survives = false;
	int rc = 0;

	if (!links)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; !rc && i < cluster->n_hsms; i++) {
		bool admitted = false;

		if (!cluster->hsms[i].reachable)
			continue;
		rc = open_link(
		    connection->client->store, cluster, &cluster->hsms[i], &links[count], err);
		if (!rc)
			rc = check_open(connection, &links[count], &admitted, err);
		still_open |= admitted ? LINK_BIT(count) : 0;
		if (!rc && !admitted)
			rc = handshake(connection, &links[count], &admitted, err);
		count += admitted;
	}
	if (!rc)
		rc = login_survives(connection, cluster, links, count, &survives, err);
	if (!rc)
		rc = note_absent(connection, cluster, links, count, err);
	if (rc) {
		connection_links_free(links, count);
		return rc;
	}
	log_changes(connection, links, count);
	for (size_t i = 0; i < connection->n_links; i++)
		partition_expect_session(
		    &connection->links[i].partition, &connection->links[i].session);
	for (size_t i = 0; i < count; i++) {
		if (still_open & LINK_BIT(i))
			take_over(&links[i], find_link(connection, &links[i].hsm));
		if (!rc)
			rc = partition_session_check(&links[i].partition, &links[i].session, err);
	}
	connection_links_free(connection->links, connection->n_links);
	connection->links = links;
	connection->n_links = count;
	connection->n_hsms = cluster->n_hsms;
	connection->n_outages = cluster->n_outages;
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if (cluster->hsms[i].partition > connection->newest_partition)
			connection->newest_partition = cluster->hsms[i].partition;
	}
	connection->logs_only_changes = store_logs_only_changes(connection->client->store);
	/* A login lives on its HSMs: when the last one that knew it is gone, so is the login. */
	if (!rc && connection->role != ROLE_NONE && !survives &&
	    !connection_first_login(connection))
		connection_forget_login(connection);
	return rc;
}

size_t connection_nodes(const struct connection *connection, uint32_t *logins)
{
	*logins = 0;
	for (size_t i = 0; i < connection->n_links; i++)
		*logins |= (uint32_t)(connection->links[i].session.role != ROLE_NONE) << i;
	return connection->n_links;
}

uint32_t connection_refusals(const struct connection *connection)
{
	uint32_t refusals = 0;

	for (size_t i = 0; i < connection->n_links; i++)
		refusals |= (uint32_t)connection->links[i].refused << i;
	return refusals;
}

struct hsm_link *connection_first_login(struct connection *connection)
{
	for (size_t i = 0; i < connection->n_links; i++) {
		if (connection->links[i].session.role != ROLE_NONE)
			return &connection->links[i];
	}
	return NULL;
}
