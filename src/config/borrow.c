/*
 * Decides when a program that has no configuration file may use the cloudhsm-cli configuration
 * instead.
 */
#include "localhsm/config.h"

#include "base/error.h"
#include "base/leniency.h"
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

void config_note_borrowed(struct config *config)
{
	config->is_borrowed = !config_is_shared(config) && !config_is_template(config);
	config->has_copied_clusters = true;
	json_remove(config->root, CONFIG_SHARED_MEMBER);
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

int config_check_borrowed(const struct config *config, struct error *err)
{
	if (!config->is_borrowed || leniency_allows(LENIENCY_BORROWED_CONFIG))
		return 0;
	error_raise(err, ERR_CONFIG_HOSTNAME, CONFIG_PLACEHOLDER);
	(void)leniency_blame(LENIENCY_BORROWED_CONFIG, err);
	return ERR_CONFIG_HOSTNAME;
}

/*
 * Returns true if the first cluster in the configuration has any custom settings other than its ID
 * and servers. Pass true for 'gets_ca_file' if the CA file is about to be replaced. A custom CA
 * file is then ignored too.
 */
static bool has_settings(const struct config *config, bool gets_ca_file)
{
	const struct json *cluster = config_cluster(config, 0);

	for (size_t i = 0; i < json_count(cluster); i++) {
		const char *name = json_name(json_at(cluster, i));

		if (strcmp(name, "cluster_id") != 0 && strcmp(name, "servers") != 0 &&
		    strcmp(name, "hsm_ca_file") != 0)
			return true;
	}
	return !gets_ca_file && !config_has_standard_ca_file(config, 0);
}

int config_limit_copy(
    struct config *config, bool gets_cluster, bool gets_ca_file, struct error *err)
{
	struct config *template = NULL;
	int rc;

	if (!config->is_borrowed ||
	    (gets_cluster && config_cluster_count(config) == 1 &&
		!has_settings(config, gets_ca_file)) ||
	    leniency_allows(LENIENCY_COPIED_CONFIG))
		return 0;
	rc = config_new_for(config->program, config->client_dir, &template, err);
	if (rc != 0)
		return rc;
	json_free(config->root);
	config->root = template->root;
	template->root = NULL;
	config_free(template);
	return 0;
}
