/*
 * Finds the ID of a cluster that was configured only by its HSMs' IP addresses. This is possible
 * because no two simulated HSMs have the same address.
 */
#include "commands/common/naming.h"

#include "base/error.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"

#include <stdlib.h>
#include <string.h>

/*
 * Finds the cluster that the configured addresses belong to, ignoring unknown addresses. Sets
 * 'cluster_id' to an empty string if all addresses are unknown.
 */
static int find_cluster_id(const struct config *config, struct estate *estate,
    char cluster_id[RESOURCE_ID_MAX + 1], struct error *err)
{
	char other[RESOURCE_ID_MAX + 1];

	cluster_id[0] = '\0';
	for (size_t i = 0; i < config_server_count(config, 0); i++) {
		int rc = estate_cluster_at(estate, config_server(config, 0, i), other, err);

		if (rc != 0)
			return rc;
		if (cluster_id[0] != '\0' && other[0] != '\0' && strcmp(cluster_id, other) != 0)
			return error_raise(err, ERR_CONFIG_MIXED, cluster_id, other);
		if (other[0] != '\0')
			memcpy(cluster_id, other, sizeof(other));
	}
	return 0;
}

static int set_id(struct config *config, const char *cluster_id, struct error *err)
{
	size_t count = config_server_count(config, 0);
	char **addresses = calloc(count + 1, sizeof(*addresses));
	bool is_copied = addresses != NULL;
	int rc;

	/* Copy the HSM addresses, because config_set_cluster() frees the strings in 'config'. */
	for (size_t i = 0; i < count && is_copied; i++) {
		addresses[i] = strdup(config_server(config, 0, i));
		is_copied = addresses[i] != NULL;
	}
	rc = is_copied ? config_set_cluster(
			     config, cluster_id, (const char *const *)addresses, count, err)
		       : error_raise(err, ERR_MEMORY);
	for (size_t i = 0; addresses && i < count; i++)
		free(addresses[i]);
	free(addresses);
	return rc;
}

bool naming_is_due(const struct config *config)
{
	/*
	 * Only a configuration with a single cluster can lack a cluster ID. A file with several
	 * clusters fails to load unless they all have IDs.
	 */
	return config_cluster_count(config) == 1 && config_cluster_id(config, 0)[0] == '\0' &&
	       !config_is_template(config);
}

int naming_carry_out(
    struct config *config, struct estate *estate, enum naming *naming, struct error *err)
{
	char cluster_id[RESOURCE_ID_MAX + 1] = "";
	int rc = 0;

	*naming = NAMING_NEEDLESS;
	if (!naming_is_due(config))
		return 0;
	if (estate)
		rc = find_cluster_id(config, estate, cluster_id, err);
	if (rc == 0 && cluster_id[0] != '\0')
		rc = set_id(config, cluster_id, err);
	if (rc == 0)
		*naming = cluster_id[0] != '\0' ? NAMING_DONE : NAMING_UNKNOWN;
	return rc;
}
