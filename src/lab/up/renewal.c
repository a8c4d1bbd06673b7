/*
 * When new clusters replace deleted ones, updates the client configuration files that still refer
 * to the deleted clusters.
 */
#include "lab/renewal.h"

#include "base/error.h"
#include "base/files.h"
#include "lab/up.h"
#include "lab/up/tools.h"
#include "localhsm/config-sdk3.h"
#include "localhsm/snapshot.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * The following functions detect stale client configurations, which list only clusters that no
 * longer exist. If a lookup fails, the configuration is assumed to be current.
 */

static bool is_gone(const struct lab *lab, const struct config *config, size_t cluster)
{
	struct error ignored = ERROR_INIT;
	char id[RESOURCE_ID_MAX + 1];
	bool exists = false;

	return !lab->estate ||
	       (lab_identify(lab, config, cluster, id, &ignored) == 0 &&
		   estate_has_cluster(lab->estate, id, &exists, &ignored) == 0 && !exists);
}

static bool is_cluster_stale(const struct lab *lab, const struct renewal *renewal,
    const struct config *config, size_t cluster)
{
	const char *ca_file = config_ca_file(config, cluster);
	bool has_id = config_cluster_id(config, cluster)[0] != '\0';

	if (!config_has_standard_ca_file(config, cluster))
		return false;
	/*
	 * A client configuration may identify a cluster only by the IP address of one HSM. A
	 * missing HSM doesn't prove that the cluster was deleted. For such a configuration, also
	 * require that no cluster uses the configured CA certificate.
	 */
	if (is_gone(lab, config, cluster))
		return lab_is_ca_stale(has_id ? NULL : lab->estate, ca_file);
	return renewal->is_loaded && (!has_id || file_exists(ca_file)) &&
	       lab_is_ca_stale(lab->estate, ca_file);
}

static bool is_config_stale(
    const struct lab *lab, const struct renewal *renewal, const struct config *config)
{
	for (size_t i = 0; i < config_cluster_count(config); i++) {
		if (!is_cluster_stale(lab, renewal, config, i))
			return false;
	}
	return true;
}

/* Returns true if 'tool' is a Client SDK 3 tool whose configuration file lists no cluster. */
static bool is_sdk3_template(const struct lab *lab, const struct tool *tool)
{
	return tool->sdk3_file && config_sdk3_is_template(config_client_dir(lab->config),
				      tool->sdk3_file, !tool->has_all_servers);
}

static bool has_unknown_cluster(const struct lab *lab)
{
	struct error ignored = ERROR_INIT;
	bool is_known = lab->estate != NULL;

	for (size_t i = 0; is_known && i < config_cluster_count(lab->config); i++) {
		const char *id = config_cluster_id(lab->config, i);

		if (estate_knows_cluster(lab->estate, id, &is_known, &ignored) != 0)
			return true;
	}
	return !is_known;
}

/*
 * Renames the default CA certificate file if no cluster uses that CA anymore. The file isn't
 * deleted, because it may be needed to restore a backup of a deleted cluster.
 */
static int retire_ca_file(const struct lab *lab, struct error *err)
{
	char *path = path_join(config_client_dir(lab->config), CONFIG_CA_FILE);
	char *previous = path_join(config_client_dir(lab->config), CONFIG_CA_FILE_PREVIOUS);
	int rc = 0;

	if (!path || !previous)
		rc = error_raise(err, ERR_MEMORY);
	else if (file_exists(path) && lab_is_ca_stale(lab->estate, path) &&
		 lab_is_ca_stale(NULL, previous) && rename(path, previous) != 0)
		rc = error_raise(err, ERR_CONFIG_WRITE, path, strerror(errno));
	free(path);
	free(previous);
	return rc;
}

int renewal_begin(const struct lab *lab, struct renewal *renewal, struct error *err)
{
	/*
	 * The client configuration may list clusters that never existed in this estate. Don't
	 * remove those clusters if the estate was just restored from a snapshot, because they may
	 * exist in another snapshot that the user loads later.
	 */
	bool drops_unknown = renewal->is_own_host && !renewal->is_loaded;
	/*
	 * If the user deleted a cluster through the API, keep the cluster's entry in the client
	 * configuration. AWS doesn't remove the entry either, so the user's script may try to
	 * remove it and expect to find it.
	 */
	bool may_drop = has_unknown_cluster(lab) ? drops_unknown : !is_gone(lab, lab->config, 0);
	int rc = 0;

	if (may_drop && is_config_stale(lab, renewal, lab->config)) {
		while (rc == 0 && !config_is_template(lab->config))
			rc = config_remove_cluster_at(lab->config, 0, err);
	}
	if (rc != 0 || !config_is_template(lab->config))
		return rc;
	for (size_t i = 0; i < LAB_TOOLS; i++) {
		struct config *config = lab_tool_load(lab, &lab_tools[i]);

		if (config ? is_config_stale(lab, renewal, config)
			   : is_sdk3_template(lab, &lab_tools[i]))
			renewal->stale |= 1U << i;
		config_free(config);
	}
	return retire_ca_file(lab, err);
}

static bool lists_cluster(
    const struct lab *lab, const struct config *config, const char *cluster_id)
{
	struct error ignored = ERROR_INIT;
	char id[RESOURCE_ID_MAX + 1];

	for (size_t i = 0; i < config_cluster_count(config); i++) {
		if (lab_identify(lab, config, i, id, &ignored) == 0 && strcmp(id, cluster_id) == 0)
			return config_has_standard_ca_file(config, i);
	}
	return false;
}

void renewal_add_cluster(const struct lab *lab, struct renewal *renewal, const char *cluster_id)
{
	for (size_t i = 0; i < LAB_TOOLS; i++) {
		struct config *config = lab_tool_load(lab, &lab_tools[i]);

		if (config && lists_cluster(lab, config, cluster_id))
			renewal->stale |= 1U << i;
		config_free(config);
	}
}

bool renewal_add_unconfigured(const struct lab *lab, struct renewal *renewal)
{
	unsigned unconfigured = 0;

	for (size_t i = 0; i < LAB_TOOLS; i++) {
		struct config *config = lab_tool_load(lab, &lab_tools[i]);

		if (config ? config_is_template(config) : is_sdk3_template(lab, &lab_tools[i]))
			unconfigured |= 1U << i;
		config_free(config);
	}
	renewal->stale |= unconfigured;
	return unconfigured != 0;
}

/*
 * The following functions update the configuration files of the client libraries and Client SDK 3
 * tools. They copy the new clusters from the cloudhsm-cli configuration.
 */

/*
 * Finds the entry in cloudhsm-cli's configuration ('cli') that matches entry number 'cluster' in
 * another client configuration ('config'). If there is a match, stores its position in *index and
 * returns true. Otherwise, sets *index to 0 and returns false.
 */
static bool find_replacement(const struct lab *lab, const struct config *config, size_t cluster,
    const struct config *cli, size_t *index)
{
	struct error ignored = ERROR_INIT;
	char id[RESOURCE_ID_MAX + 1];

	if (lab_identify(lab, config, cluster, id, &ignored) == 0) {
		*index = config_find_cluster(cli, id);
		if (*index < config_cluster_count(cli))
			return true;
	}
	*index = 0;
	return false;
}

static int renew_library(
    const struct lab *lab, struct config *config, const struct config *cli, struct error *err)
{
	int rc = 0;

	for (size_t i = config_cluster_count(config); rc == 0 && i-- > 0;) {
		size_t replacement;

		if (find_replacement(lab, config, i, cli, &replacement) ||
		    config_cluster_count(config) == 1)
			rc = config_copy_cluster(config, i, cli, replacement, err);
		else
			rc = config_remove_cluster_at(config, i, err);
	}
	return rc == 0 ? config_save(config, lab->owner, err) : rc;
}

static int renew_sdk3(const struct lab *lab, const struct tool *tool, const struct config *config,
    const struct config *cli, struct error *err)
{
	struct sdk3_settings settings = {NULL};
	const char **servers;
	size_t replacement = 0;
	int rc;

	if (config)
		(void)find_replacement(lab, config, 0, cli, &replacement);
	settings.ca_file = config_ca_file(cli, replacement);
	settings.n_servers = config_server_count(cli, replacement);
	servers = calloc(settings.n_servers + 1, sizeof(*servers));
	if (!servers)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < settings.n_servers; i++)
		servers[i] = config_server(cli, replacement, i);
	if (tool->has_all_servers)
		settings.servers = servers;
	else
		settings.address = servers[0];
	rc = config_write_sdk3_locked(config_client_dir(cli), &settings, lab->owner, err);
	free(servers);
	return rc;
}

static int renew(
    const struct lab *lab, const struct tool *tool, const struct config *cli, struct error *err)
{
	struct config *config = lab_tool_load(lab, tool);
	int rc = 0;

	if (config && tool->library)
		rc = renew_library(lab, config, cli, err);
	else if (config || is_sdk3_template(lab, tool))
		rc = renew_sdk3(lab, tool, config, cli, err);
	config_free(config);
	return rc;
}

int renewal_finish(const struct lab *lab, const struct renewal *renewal, struct error *err)
{
	struct error ignored = ERROR_INIT;
	struct config *cli = NULL;
	int rc = 0;

	/*
	 * Read the cloudhsm-cli configuration from disk instead of using lab->config. If cluster
	 * creation failed, lab->config may list clusters that don't exist.
	 */
	if (renewal->stale == 0 || config_load(config_client_dir(lab->config), &cli, &ignored) != 0)
		return 0;
	for (size_t i = 0; i < LAB_TOOLS && !is_gone(lab, cli, 0); i++) {
		if ((renewal->stale & 1U << i) && renew(lab, &lab_tools[i], cli, err) != 0)
			rc = (int)err->code;
	}
	config_free(cli);
	return rc;
}
