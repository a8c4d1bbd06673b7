/*
 * Remembers the HSMs of key_mgmt_util's cluster. The file has one line each for the configured
 * address, the cluster's ID, and every HSM's address. The first line makes the file obsolete when
 * the configuration changes. The ID keeps a reused address from leading to another cluster.
 */
#include "localhsm/cluster-info.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/text.h"
#include "localhsm/config.h"
#include "store/store.h"
#include "topology/topology.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_MAX 4096

/* Copies the cluster ID from the file's text, unless the file is about another address. */
static void read_cluster_id(const char *text, const char *configured, char id[RESOURCE_ID_MAX + 1])
{
	if (!starts_with(text, configured) || text[strlen(configured)] != '\n')
		return;
	text += strlen(configured) + 1;
	(void)snprintf(id, RESOURCE_ID_MAX + 1, "%.*s", (int)strcspn(text, "\n"), text);
}

/* Returns the address of a configured or remembered HSM that responds, or NULL. */
static const char *find_responding(
    const struct topology_cluster *cluster, const char *configured, const char *remembered)
{
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		const struct topology_hsm *hsm = &cluster->hsms[i];
		char line[sizeof(hsm->ip) + 2];

		(void)snprintf(line, sizeof(line), "\n%.15s\n", hsm->ip);
		if (hsm->reachable &&
		    (strstr(remembered, line) ||
			topology_is_address(hsm->ip, cluster->is_dual_stack, configured)))
			return hsm->ip;
	}
	return NULL;
}

/*
 * Finds the remembered cluster if 'prefers_remembered' is true and that cluster has HSMs, and
 * otherwise the configured HSM's cluster. Clears 'remembered' unless it describes the result.
 * Without either cluster, the result has no HSMs.
 */
static int find_cluster(struct store *store, const char *configured, struct bytes *remembered,
    bool prefers_remembered, struct topology_cluster *cluster, struct error *err)
{
	char id[RESOURCE_ID_MAX + 1] = "";
	bool found = false;
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	read_cluster_id(bytes_text(remembered), configured, id);
	if (prefers_remembered)
		rc = topology_find(store, id, NULL, 0, cluster, &found, err);
	if (rc == 0 && cluster->n_hsms == 0) {
		topology_cluster_done(cluster);
		rc = topology_find(store, "", &configured, 1, cluster, &found, err);
	}
	store_end_read(store);
	if (strcmp(id, cluster->cluster_id) != 0)
		bytes_clear(remembered);
	return rc;
}

static void save(const char *path, const char *configured, const struct topology_cluster *cluster,
    const char *remembered, const struct file_owner *owner)
{
	struct error ignored = ERROR_INIT;
	struct bytes text = BYTES_INIT;

	bytes_append_format(&text, "%s\n%s\n", configured, cluster->cluster_id);
	for (size_t i = 0; i < cluster->n_hsms; i++)
		bytes_append_format(&text, "%s\n", cluster->hsms[i].ip);
	if (!bytes_failed(&text) && strcmp(bytes_text(&text), remembered) != 0)
		(void)!file_write(
		    path, text.data, text.len, 0600 | FILE_KEEP_ACCESS, owner, &ignored);
	bytes_done(&text);
}

int cluster_info_apply(struct store *store, struct config *config, enum cluster_info_use use,
    const struct file_owner *owner, struct error *err)
{
	const char *configured = config_server(config, 0, 0), *address;
	struct topology_cluster cluster = {.n_hsms = 0};
	struct bytes remembered = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	char *path;
	int rc;

	/* A configuration that was borrowed from cloudhsm-cli has its own list of addresses. */
	if (!config_is_sdk3(config))
		return 0;
	path = path_join(config_client_dir(config), CLUSTER_INFO_FILE);
	if (!path)
		return error_raise(err, ERR_MEMORY);
	(void)!file_read_regular(path, FILE_MAX, &remembered, &ignored);
	rc = find_cluster(
	    store, configured, &remembered, use != CLUSTER_INFO_REPLACE, &cluster, err);
	if (rc == 0 && use == CLUSTER_INFO_REPLACE && remembered.len == 0)
		file_discard(path);
	address = rc == 0 ? find_responding(&cluster, configured, bytes_text(&remembered)) : NULL;
	if (address && use != CLUSTER_INFO_READ)
		save(path, configured, &cluster, bytes_text(&remembered), owner);
	if (address)
		rc = config_set_servers(config, &address, 1, err);
	topology_cluster_done(&cluster);
	bytes_done(&remembered);
	free(path);
	return rc;
}

void cluster_info_forget(const char *client_dir, const char *cluster_id)
{
	char *path = path_join(client_dir, CLUSTER_INFO_FILE);
	struct error ignored = ERROR_INIT;
	struct bytes text = BYTES_INIT;

	if (path && file_read_regular(path, FILE_MAX, &text, &ignored) == 0 &&
	    strstr(bytes_text(&text), cluster_id))
		file_discard(path);
	bytes_done(&text);
	free(path);
}
