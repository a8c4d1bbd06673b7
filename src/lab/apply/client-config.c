/* Sets the declared clusters' addresses and options in the client configuration files. */
#include "lab/apply/client-config.h"

#include "base/error.h"
#include "base/files.h"
#include "lab/apply/inspect.h"
#include "lab/renewal.h"
#include "localhsm/config.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Returns the mask of the HSMs whose addresses are in entry number 'index'. */
static uint32_t configured_hsms(
    const struct config *config, size_t index, const struct topology_cluster *topology)
{
	uint32_t hsms = 0;

	for (size_t i = 0; i < config_server_count(config, index); i++) {
		for (size_t j = 0; j < topology->n_hsms; j++) {
			if (topology_is_address(topology->hsms[j].ip, topology->is_dual_stack,
				config_server(config, index, i)))
				hsms |= UINT32_C(1) << j;
		}
	}
	return hsms;
}

/*
 * Writes an entry's CA file again if it is missing, unless the user chose its path. If the file
 * was written, sets *written to its path, which the caller frees.
 */
static int restore_ca_file(const struct lab *lab, const struct config *config, size_t index,
    char **written, struct error *err)
{
	const char *path = config_ca_file(config, index);
	struct bytes ca = BYTES_INIT;
	int rc;

	if (!config_has_standard_ca_file(config, index) || file_exists(path))
		return 0;
	rc = estate_trust_anchor(lab->estate, config_cluster_id(config, index), &ca, err);
	if (rc == 0)
		rc = file_write(path, ca.data, ca.len, S_IRUSR | S_IWUSR, lab->owner, err);
	bytes_done(&ca);
	if (rc != 0)
		return rc;
	*written = strdup(path);
	return *written ? 0 : error_raise(err, ERR_MEMORY);
}

int apply_configure_cli(const struct lab *lab, struct declared_cluster *cluster, struct error *err)
{
	const struct topology_cluster *topology = &cluster->topology;
	const size_t index = config_find_cluster(lab->config, cluster->cluster_id);

	if (index == config_cluster_count(lab->config)) {
		cluster->is_reconfigured = true;
		return lab_enter_cluster(lab, cluster->cluster_id, &cluster->ca_file, err);
	}
	if (restore_ca_file(lab, lab->config, index, &cluster->ca_file, err) != 0)
		return (int)err->code;
	cluster->is_reconfigured = cluster->ca_file != NULL;
	if (configured_hsms(lab->config, index, topology) & inspect_reachable(topology))
		return 0;
	cluster->is_reconfigured = true;
	return lab_update_addresses(lab, lab->config, index, err);
}

static int configure_library(const struct lab *lab, struct config *config,
    const struct declared_cluster *cluster, bool *is_changed, struct error *err)
{
	const size_t index = config_find_cluster(config, cluster->cluster_id);
	char *written = NULL;
	int rc;

	if (index == config_cluster_count(config))
		return 0;
	rc = restore_ca_file(lab, config, index, &written, err);
	*is_changed |= written != NULL;
	free(written);
	if (rc != 0 || configured_hsms(config, index, &cluster->topology) != 0)
		return rc;
	*is_changed = true;
	rc = lab_update_addresses(lab, config, index, err);
	return rc == 0 ? config_save(config, lab->owner, err) : rc;
}

int apply_configure_libraries(const struct apply_job *job, const struct declared_cluster *cluster,
    bool *is_changed, struct error *err)
{
	static const char *const libraries[] = {
	    CONFIG_PKCS11, CONFIG_JCE, CONFIG_DYN, CONFIG_OPENSSL_PROVIDER};
	const char *client_dir = config_client_dir(job->lab->config);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(libraries); i++) {
		struct error ignored = ERROR_INIT;
		struct config *config = NULL;

		if (config_exists_for(libraries[i], client_dir) &&
		    config_load_for(libraries[i], client_dir, &config, &ignored) == 0)
			rc = configure_library(job->lab, config, cluster, is_changed, err);
		config_free(config);
	}
	return rc;
}

/* Sets *index to the cluster's entry, or to the number of entries if the cluster isn't listed. */
static int find_entry(const struct lab *lab, const struct config *config, const char *cluster_id,
    size_t *index, struct error *err)
{
	for (*index = 0; *index < config_cluster_count(config); ++*index) {
		char id[RESOURCE_ID_MAX + 1];
		const int rc = lab_identify(lab, config, *index, id, err);

		if (rc != 0 || strcmp(id, cluster_id) == 0)
			return rc;
	}
	return 0;
}

/* Sets the cluster's enable_certificate_storage option, and saves the file if it has changed. */
static int set_option(const struct apply_job *job, struct config *config,
    const struct declared_cluster *cluster, bool *is_changed, struct error *err)
{
	const struct lab *lab = job->lab;
	const bool is_enabled = cluster->certificate_storage == FLAG_TRUE;
	const bool is_added = is_enabled && config_is_template(config);
	size_t index = 0;
	int rc = is_added ? config_copy_cluster(config, 0, lab->config,
				config_find_cluster(lab->config, cluster->cluster_id), err)
			  : find_entry(lab, config, cluster->cluster_id, &index, err);

	if (rc == 0 && is_enabled && index == config_cluster_count(config))
		apply_warn(job, &cluster->place,
		    "certificate storage wasn't enabled, because %s doesn't list cluster %s. Run "
		    "'configure-pkcs11 add-cluster --cluster-id %s --region %s', and then apply "
		    "the file again",
		    config_path(config), cluster->name, cluster->cluster_id, job->plan->region);
	if (rc != 0 || index == config_cluster_count(config) ||
	    (!is_added && config_certificate_storage(config, index) == is_enabled))
		return rc;
	rc = config_set_option_flag(config, index, "enable_certificate_storage", is_enabled, err);
	if (rc == 0)
		rc = config_save(config, lab->owner, err);
	*is_changed |= rc == 0;
	return rc;
}

int apply_set_certificate_storage(const struct apply_job *job,
    const struct declared_cluster *cluster, bool *is_changed, struct error *err)
{
	const struct lab *lab = job->lab;
	const char *client_dir = config_client_dir(lab->config);
	struct error ignored = ERROR_INIT;
	struct config *library = NULL;
	int rc;

	if (cluster->certificate_storage == FLAG_UNDECLARED)
		return 0;
	/*
	 * If the PKCS #11 library borrows cloudhsm-cli's configuration file, update that file.
	 * Don't create a separate file, because the library would then miss clusters that are added
	 * later.
	 */
	if (!config_exists_for(CONFIG_PKCS11, client_dir) && config_is_shared(lab->config))
		return set_option(job, lab->config, cluster, is_changed, err);
	/*
	 * The library's file might still list a deleted cluster. The command repeats this renewal
	 * when it ends, and reports any failure then.
	 */
	if (lab->renewal)
		(void)!renewal_finish(lab, lab->renewal, &ignored);
	/* No extra locking is needed, because the lock in lab->config covers this file too. */
	rc = config_load_for(CONFIG_PKCS11, client_dir, &library, err);
	if (rc == 0)
		rc = set_option(job, library, cluster, is_changed, err);
	config_free(library);
	return rc;
}
