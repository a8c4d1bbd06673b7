/* Sets a declared cluster's certificate-storage option in the client configuration. */
#include "lab/apply/make.h"

#include "localhsm/config.h"

#include <string.h>

/*
 * Sets the cluster's enable_certificate_storage option, and saves the configuration. Does nothing
 * if the cluster isn't configured or the option already has the declared value.
 */
static int update_config(const struct lab *lab, struct config *config,
    const struct declared_cluster *cluster, bool *is_changed, struct error *err)
{
	const bool is_enabled = cluster->certificate_storage == FLAG_TRUE;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < config_cluster_count(config); i++) {
		char id[RESOURCE_ID_MAX + 1];

		rc = lab_identify(lab, config, i, id, err);
		if (rc != 0 || strcmp(id, cluster->cluster_id) != 0 ||
		    config_certificate_storage(config, i) == is_enabled)
			continue;
		rc = config_set_option_flag(
		    config, i, "enable_certificate_storage", is_enabled, err);
		if (rc == 0)
			rc = config_save(config, lab->owner, err);
		if (rc == 0)
			*is_changed = true;
	}
	return rc;
}

int apply_set_certificate_storage(const struct lab *lab, const struct declared_cluster *cluster,
    bool *is_changed, struct error *err)
{
	const char *client_dir = config_client_dir(lab->config);
	struct config *library = NULL;
	int rc;

	*is_changed = false;
	if (cluster->certificate_storage == FLAG_UNDECLARED)
		return 0;
	/*
	 * If the PKCS #11 library has no configuration file, it reads cloudhsm-cli's file, so
	 * update that file. Don't create a separate file, because the library would then miss
	 * clusters that are added later.
	 */
	if (!config_exists_for(CONFIG_PKCS11, client_dir))
		return update_config(lab, lab->config, cluster, is_changed, err);
	/* No extra locking is needed, because the lock in lab->config covers this file too. */
	rc = config_load_for(CONFIG_PKCS11, client_dir, &library, err);
	if (rc == 0)
		rc = update_config(lab, library, cluster, is_changed, err);
	config_free(library);
	return rc;
}
