/* This file finds a cluster's entry in a client configuration, by cluster ID or by HSM address. */
#include "localhsm/client-entry.h"

#include "localhsm/config.h"
#include "store/rows/estate.h"
#include "topology/topology.h"

#include <string.h>

/*
 * Sets *matches to true if the configuration entry at 'index' refers to the given cluster. An entry
 * without a cluster ID refers to the cluster of the first HSM whose address it lists.
 */
static int entry_matches(struct store *store, const struct config *config, size_t index,
    const char *cluster_id, bool *matches, struct error *err)
{
	const char *id = config_cluster_id(config, index);
	bool has_id = id[0] != '\0';
	struct hsm_row hsm;

	for (size_t i = 0; !has_id && i < config_server_count(config, index); i++) {
		const int rc =
		    topology_hsm_at(store, config_server(config, index, i), &hsm, &has_id, err);

		if (rc != 0)
			return rc;
		id = hsm.cluster_id;
	}
	*matches = has_id && strcmp(id, cluster_id) == 0;
	return 0;
}

int client_entry_find(struct store *store, const struct config *config, const char *cluster_id,
    struct client_entry *entry, struct error *err)
{
	const size_t count = config ? config_cluster_count(config) : 0;
	/* If the configuration has several entries, each of them has a cluster ID. */
	const size_t index = count > 1 ? config_find_cluster(config, cluster_id) : 0;
	struct client_entry found = {.is_known = false};
	const int rc = index < count
			   ? entry_matches(store, config, index, cluster_id, &found.is_known, err)
			   : 0;

	if (rc != 0)
		return rc;
	if (found.is_known) {
		found.index = index;
		found.is_by_address = config_cluster_id(config, index)[0] == '\0';
		found.takes_one_hsm = !config_key_availability_check(config, index);
		(void)config_mtls_certificate(config, index, &found.has_certificate);
	}
	*entry = found;
	return 0;
}

int client_entry_read(struct store *store, const struct config *config, const char *cluster_id,
    struct client_entry *entry, struct error *err)
{
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = client_entry_find(store, config, cluster_id, entry, err);
	store_end_read(store);
	return rc;
}
