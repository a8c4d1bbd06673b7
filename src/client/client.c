/* Clients and connections: from the configuration to the HSMs that answer. */
#include "client/private.h"

#include "base/bytes.h"
#include "base/files.h"
#include "base/leniency.h"
#include "base/revision.h"
#include "base/time.h"
#include "crypto/crypto.h"
#include "localhsm/cluster-name.h"

#include <stdlib.h>
#include <string.h>

#define CA_FILE_MAX (64 * 1024)

int client_new(struct store *store, const struct config *config, const struct ports *ports,
    struct client **out, struct error *err)
{
	struct client *client = calloc(1, sizeof(*client));

	if (!client)
		return error_raise(err, ERR_MEMORY);
	client->store = store;
	client->config = config;
	client->ports = ports;
	client->n_connections = config_cluster_count(config);
	client->connections =
	    calloc(client->n_connections ? client->n_connections : 1, sizeof(struct connection));
	if (!client->connections) {
		free(client);
		return error_raise(err, ERR_MEMORY);
	}
	for (size_t i = 0; i < client->n_connections; i++) {
		struct connection *connection = &client->connections[i];

		connection->client = client;
		connection->index = i;
		strncpy(connection->cluster_id, config_cluster_id(config, i), RESOURCE_ID_MAX);
	}
	*out = client;
	return 0;
}

void connection_done(struct connection *connection)
{
	/* The rows die with the process: ending them by hand would cost a transaction. */
	connection_forget_login(connection);
	connection_links_free(connection->links, connection->n_links);
	free(connection->verified_certificate);
	free(connection->client_certificate);
	free(connection->absent);
	free(connection->warning);
	free(connection->last_warning);
	absences_free(connection->absences);
	used_keys_done(connection);
	secret_done(&connection->password);
}

void client_free(struct client *client)
{
	if (!client)
		return;
	for (size_t i = 0; i < client->n_connections; i++)
		connection_done(&client->connections[i]);
	free(client->connections);
	free(client);
}

void client_revision(struct client *client, struct revision *revision)
{
	store_revision(client->store, true, revision);
}

bool client_is_current(struct client *client, bool resumes, const struct revision *revision)
{
	struct revision now;

	/* Whether a certificate counts changes with time alone; and a slow HSM is late each time.
	 */
	for (size_t i = 0; i < client->n_connections; i++) {
		if (client->connections[i].client_certificate || client->connections[i].missed_hsm ||
		    connection_is_slow(&client->connections[i]))
			return false;
	}
	store_revision(client->store, resumes, &now);
	return revision_equal(&now, revision);
}

bool client_is_settled(struct client *client)
{
	return store_is_settled(client->store);
}

const char *connection_cluster_id(const struct connection *connection)
{
	return config_cluster_id(connection->client->config, connection->index);
}

const char *connection_reached_cluster(const struct connection *connection)
{
	return connection->cluster_id;
}

enum user_role connection_role(const struct connection *connection)
{
	return connection->role;
}

const char *connection_username(const struct connection *connection)
{
	return connection->username;
}

/* What the configuration says must be usable before anything is dialled. */

static struct connection *choose(struct client *client, const char *cluster_id, struct error *err)
{
	if (!cluster_id && client->n_connections > 1) {
		client_refuse_choice(client, NULL, err);
		return NULL;
	}
	for (size_t i = 0; i < client->n_connections; i++) {
		if (!cluster_id || strcmp(config_cluster_id(client->config, i), cluster_id) == 0)
			return &client->connections[i];
	}
	/* Nothing is configured yet, which is what there is to say. */
	if (config_is_template(client->config))
		return &client->connections[0];
	for (size_t i = 0; i < client->n_connections; i++) {
		/* It may be this one: only an id in the file would tell. */
		if (cluster_id && !*config_cluster_id(client->config, i) &&
		    !client_is_missing_new_entry(client, cluster_id)) {
			error_raise(err, ERR_CONFIG_NO_ID, ", or leave --cluster-id out");
			cluster_explain_name(client->store, cluster_id, err);
			return NULL;
		}
	}
	client_refuse_choice(client, cluster_id ? cluster_id : "", err);
	return NULL;
}

static int check_file(const char *key, const char *path, struct bytes *contents, struct error *err)
{
	struct error reason = ERROR_INIT;

	if (!*path)
		return error_raise(err, ERR_CONFIG_FILE, key, path, "No such file or directory");
	if (file_read_regular(path, CA_FILE_MAX, contents, &reason) == 0)
		return 0;
	return error_raise(err, ERR_CONFIG_FILE, key, path, error_reason(&reason, path).text);
}

static const char certificate_key[] = "client_cert_hsm_tls_path";
static const char private_key_key[] = "client_key_hsm_tls_path";

/* Whether the two files are what an HSM could be shown; *chain is the caller's. */
static int read_identity(
    const char *certificate_path, const char *key_path, struct bytes *chain, struct error *err)
{
	struct bytes certificate = BYTES_INIT, contents = BYTES_INIT;
	struct secret key = SECRET_INIT;
	struct error reason = ERROR_INIT;
	int rc = check_file(certificate_key, certificate_path, &certificate, err);

	if (!rc)
		rc = check_file(private_key_key, key_path, &contents, err);
	if (!rc && secret_set(&key, bytes_text(&contents), contents.len))
		rc = error_raise(err, ERR_MEMORY);
	if (!rc && crypto_certificates_from_pem(
		       certificate_path, certificate.data, certificate.len, chain, &reason) != 0)
		rc = error_raise(
		    err, ERR_CONFIG_CERTIFICATE, certificate_key, certificate_path, reason.text);
	if (!rc && crypto_check_client_key(bytes_text(chain), key_path, &key, &reason) != 0)
		rc = error_raise(
		    err, ERR_CONFIG_CERTIFICATE, private_key_key, key_path, reason.text);
	secret_done(&key);
	bytes_wipe(&contents);
	/* It may have the key in it, too. */
	bytes_wipe(&certificate);
	return rc;
}

/*
 * Reads the certificate for new handshakes. Open connections don't need the files, so if the files
 * have become unusable, the client keeps the last certificate until it has lost every HSM.
 */
static int load_identity(struct connection *connection, struct error *err)
{
	const struct config *config = connection->client->config;
	struct bytes chain = BYTES_INIT;
	bool has_certificate = false, has_key = false;
	const char *certificate =
	    config_mtls_certificate(config, connection->index, &has_certificate);
	const char *key = config_mtls_key(config, connection->index, &has_key);
	int rc = 0;

	if (has_certificate || has_key)
		rc = read_identity(certificate, key, &chain, err);
	if (rc) {
		bytes_done(&chain);
		if (!connection->n_links)
			return rc;
		error_clear(err);
		return 0;
	}
	if (connection->client_certificate || chain.data)
		connection->seen = (struct store_mark){.is_filled = false};
	free(connection->client_certificate);
	connection->client_certificate = chain.data ? bytes_detach(&chain, NULL) : NULL;
	return 0;
}

void client_set_library(struct client *client, enum client_library library)
{
	client->library = library;
}

void client_trust(struct client *client, const char *anchor)
{
	client->anchor = anchor;
}

static int refuse_certificate(
    const struct client *client, const struct error *reason, struct error *err)
{
	ports_log(client->ports, LOG_LEVEL_ERROR, "client::connection",
	    "Certificate verification error with error code %s", reason->text);
	return error_raise(err, ERR_CERTIFICATE);
}

/* A common mistake is to use the cluster's certificate from DescribeClusters as the CA file. */
static int check_unverified(const struct client *client, const char *certificate,
    const char *anchor, const struct error *reason, struct error *err)
{
	const int rc = refuse_certificate(client, reason, err);

	if (crypto_certificate_is_among(certificate, anchor))
		error_advise(err,
		    "The CA file contains the cluster's own certificate. Use the certificate of "
		    "the CA that signed it, which you passed to initialize-cluster as the trust "
		    "anchor.");
	return rc;
}

static int verify_certificate(
    const struct client *client, const char *certificate, const char *anchor, struct error *err)
{
	const int64_t now = store_now(client->store) / USEC_PER_SEC;
	struct error untimely = ERROR_INIT, reason = ERROR_INIT;

	/* KMS brings its own anchor, and nothing is known of how it treats the dates. */
	if (crypto_verify_certificate(
		certificate, anchor, client->anchor ? NULL : &now, &untimely) == 0)
		return 0;
	if (crypto_verify_certificate(certificate, anchor, NULL, &reason) != 0)
		return check_unverified(client, certificate, anchor, &reason, err);
	if (leniency_allows(LENIENCY_CERTIFICATE_TIME))
		return 0;
	refuse_certificate(client, &untimely, err);
	return leniency_blame(LENIENCY_CERTIFICATE_TIME, err);
}

const char *connection_ca_file(const struct connection *connection)
{
	return connection->single.address
		   ? connection->single.ca_file
		   : config_ca_file(connection->client->config, connection->index);
}

static int check_certificate(
    struct connection *connection, const char *certificate, struct error *err)
{
	const struct client *client = connection->client;
	const char *path = connection_ca_file(connection);
	struct bytes contents = BYTES_INIT, anchor = BYTES_INIT;
	struct error reason = ERROR_INIT;
	int rc;

	if (connection->verified_certificate &&
	    strcmp(connection->verified_certificate, certificate) == 0)
		return 0;
	if (client->anchor)
		bytes_append_text(&contents, client->anchor);
	rc = client->anchor ? 0 : check_file("hsm_ca_file", path, &contents, err);
	error_classify(err, rc, CAUSE_CA_FILE, 0);
	if (!rc &&
	    crypto_certificates_from_pem(path, contents.data, contents.len, &anchor, &reason) != 0)
		rc = refuse_certificate(client, &reason, err);
	if (!rc)
		rc = verify_certificate(client, certificate, bytes_text(&anchor), err);
	bytes_done(&anchor);
	bytes_done(&contents);
	if (rc)
		return rc;
	free(connection->verified_certificate);
	connection->verified_certificate = strdup(certificate);
	return connection->verified_certificate ? 0 : error_raise(err, ERR_MEMORY);
}

/* Which HSMs there are */

/* The client dials the configured addresses; one HSM that answers tells it of the others. */
static bool server_answers(
    const struct connection *connection, const struct topology_cluster *cluster, bool on_any_port)
{
	const struct config *config = connection->client->config;
	size_t servers = config_server_count(config, connection->index);

	for (size_t i = 0; i < servers; i++) {
		const char *address = config_server(config, connection->index, i);

		if (!on_any_port && config_server_has_wrong_port(config, connection->index, i))
			continue;
		for (size_t j = 0; j < cluster->n_hsms; j++) {
			if (cluster->hsms[j].reachable && topology_is_address(cluster->hsms[j].ip,
							      cluster->is_dual_stack, address))
				return true;
		}
	}
	return false;
}

bool connection_address_answers(
    const struct connection *connection, const struct topology_cluster *cluster)
{
	return server_answers(connection, cluster, true);
}

static int dial(
    const struct connection *connection, const struct topology_cluster *cluster, struct error *err)
{
	if (server_answers(connection, cluster, false))
		return 0;
	if (!server_answers(connection, cluster, true))
		return error_raise(err, ERR_HSM_DISCONNECTED);
	if (leniency_allows(LENIENCY_WRONG_PORT))
		return 0;
	error_raise(err, ERR_HSM_DISCONNECTED);
	return leniency_blame(LENIENCY_WRONG_PORT, err);
}

int connection_find_cluster(
    struct connection *connection, struct topology_cluster *cluster, bool *found, struct error *err)
{
	const struct config *config = connection->client->config;
	size_t servers = config_server_count(config, connection->index);
	const char **addresses;
	int rc;

	if (*connection->cluster_id)
		return topology_find(connection->client->store, connection->cluster_id, NULL, 0,
		    cluster, found, err);
	addresses = calloc(servers ? servers : 1, sizeof(*addresses));
	if (!addresses)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < servers; i++)
		addresses[i] = config_server(config, connection->index, i);
	rc = topology_find(connection->client->store, "", addresses, servers, cluster, found, err);
	free(addresses);
	return rc;
}

bool client_is_in_outage(struct client *client)
{
	struct error ignored = ERROR_INIT;
	struct topology_cluster cluster;
	bool found = false, is_in_outage;
	int rc;

	if (client->n_connections == 0 || !client_is_settled(client) ||
	    store_begin_read(client->store, &ignored) != 0)
		return false;
	rc = connection_find_cluster(&client->connections[0], &cluster, &found, &ignored);
	store_end_read(client->store);
	if (rc != 0 || !found)
		return false;
	is_in_outage = cluster.state != CLUSTER_DELETED;
	for (size_t i = 0; i < cluster.n_hsms; i++)
		is_in_outage = is_in_outage && !cluster.hsms[i].reachable;
	topology_cluster_done(&cluster);
	return is_in_outage;
}

/* What the least of the HSMs can is what the cluster can. */
static enum hsm_type oldest_type(const struct connection *connection)
{
	enum hsm_type oldest = connection->links[0].partition.row.type;

	for (size_t i = 1; i < connection->n_links; i++) {
		if (connection->links[i].partition.row.type < oldest)
			oldest = connection->links[i].partition.row.type;
	}
	return oldest;
}

static int look_up(struct connection *connection, struct error *err)
{
	struct topology_cluster cluster;
	bool is_single = connection->single.address != NULL, found = false;
	bool is_open = connection->verified_certificate != NULL;
	int rc = is_single ? connection_find_hsm(connection, &cluster, &found, err)
			   : connection_find_cluster(connection, &cluster, &found, err);

	if (rc)
		return rc;
	if (!found || !cluster.certificate)
		rc = error_raise(err, ERR_HSM_DISCONNECTED);
	else if (!is_open && !is_single)
		rc = dial(connection, &cluster, err);
	if (!rc)
		rc = check_certificate(connection, cluster.certificate, err);
	if (!rc)
		connection_add_trial_fault(connection, &cluster);
	if (!rc)
		rc = connection_adopt_links(connection, &cluster, err);
	if (!rc && !connection->n_links)
		rc = error_raise(err, ERR_HSM_DISCONNECTED);
	if (rc == ERR_HSM_DISCONNECTED)
		connection_suffer_outage(connection);
	if (!rc) {
		connection->type = oldest_type(connection);
		connection->mode = cluster.mode;
		/* From here on the cluster is known by its id, whatever addresses come and go. */
		memcpy(connection->cluster_id, cluster.cluster_id, sizeof(connection->cluster_id));
	}
	if (found)
		topology_cluster_done(&cluster);
	return rc;
}

int connection_refresh(struct connection *connection, struct error *err)
{
	int rc;

	/* Whether a certificate counts changes with time alone. */
	if (store_is_unchanged(connection->client->store, &connection->seen) &&
	    !connection->client_certificate)
		return 0;
	rc = look_up(connection, err);
	if (rc)
		connection->seen = (struct store_mark){.is_filled = false};
	return rc;
}

static int check_hostnames(const struct connection *connection, struct error *err)
{
	const struct config *config = connection->client->config;
	size_t servers = config_server_count(config, connection->index);

	for (size_t i = 0; i < servers; i++) {
		const char *address = config_server(config, connection->index, i);

		if (strncmp(address, "%%", 2) == 0)
			return error_raise(err, ERR_CONFIG_HOSTNAME, address);
	}
	return 0;
}

/* Looks which HSMs there are, unless that is known. */
static int discover(struct connection *connection, struct error *err)
{
	int rc = 0;

	if (connection->client_certificate ||
	    !store_is_current(connection->client->store, &connection->seen)) {
		rc = connection_begin_read(connection, err);
		/* Looking who is there is not what anybody waits for. */
		connection->has_answered = true;
		if (!rc)
			connection_end_read(connection);
	}
	connection->has_answered = false;
	return rc;
}

int client_connect(
    struct client *client, const char *cluster_id, struct connection **out, struct error *err)
{
	struct connection *connection = choose(client, cluster_id, err);
	int rc;

	if (!connection)
		return (int)err->code;
	free(connection->warning);
	connection->warning = NULL;
	connection->missed_hsm = false;
	rc = check_hostnames(connection, err);
	if (!rc)
		rc = load_identity(connection, err);
	if (!rc)
		rc = discover(connection, err);
	if (rc) {
		connection_advise(connection, err);
		return rc;
	}
	rc = connection_login_joined(connection, err);
	connection_release_room(connection);
	if (!rc)
		*out = connection;
	return rc;
}
