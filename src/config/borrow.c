/*
 * Marks a cloudhsm-cli configuration that the libraries and the Client SDK 3 tools may borrow, and
 * keeps track of the clusters that a library copied from it.
 */
#include "localhsm/config.h"

#include "base/error.h"
#include "config/private.h"
#include "json/json.h"

#include <string.h>

bool config_is_shared(const struct config *config)
{
	return json_member(config->root, CONFIG_SHARED_MEMBER) != NULL;
}

int config_share(struct config *config, struct error *err)
{
	if (config_is_shared(config) ||
	    json_set(config->root, CONFIG_SHARED_MEMBER, json_new_bool(true)))
		return 0;
	return error_raise(err, ERR_MEMORY);
}

bool config_has_copied_clusters(const struct config *config)
{
	return config->has_copied_clusters;
}

void config_mark_clusters_chosen(struct config *config)
{
	config->has_copied_clusters = false;
}

int config_keep_cluster(struct config *config, const char *cluster_id, struct error *err)
{
	int rc = 0;

	while (rc == 0 && config_cluster_count(config) > 1) {
		const bool is_first = strcmp(config_cluster_id(config, 0), cluster_id) == 0;

		rc = config_remove_cluster_at(config, is_first ? 1 : 0, err);
	}
	return rc;
}
