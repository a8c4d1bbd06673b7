/* Writes a cluster's CA certificate file, and adds the cluster to the client configuration. */
#include "lab/up/private.h"

#include "base/error.h"
#include "base/files.h"
#include "base/quoted.h"
#include "localhsm/config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CA_FILE_MODE 0600

static bool is_configured(const struct config *config, const char *cluster_id)
{
	return config_find_cluster(config, cluster_id) < config_cluster_count(config);
}

int lab_check_config(const struct config *config, struct error *err)
{
	const char *host = "10.0.0.1";
	struct config *copy = NULL;
	int rc;

	if (config_is_template(config))
		return 0;
	rc = config_load(config_client_dir(config), &copy, err);
	if (rc == 0)
		rc = config_add_cluster(copy, "cluster-aaaaaaaaaaa", &host, 1, NULL, err);
	config_free(copy);
	return rc;
}

/*
 * Chooses the path of the CA file. The first cluster uses the client's default file name, unless
 * that file already exists.
 */
static int name_ca_file(const struct cluster_job *job, char **path, struct error *err)
{
	const char *dir = config_client_dir(job->lab->config);

	*path = job->is_first ? path_join(dir, CONFIG_CA_FILE) : NULL;
	if (*path && file_exists(*path)) {
		free(*path);
		*path = NULL;
	}
	if (!*path)
		*path = config_ca_file_of(dir, job->cluster_id);
	return *path ? 0 : error_raise(err, ERR_MEMORY);
}

int job_write_ca_file(struct cluster_job *job, struct error *err)
{
	struct bytes ca = BYTES_INIT;
	char *path = NULL;
	int rc = estate_trust_anchor(job->lab->estate, job->cluster_id, &ca, err);

	if (rc == 0)
		rc = name_ca_file(job, &path, err);
	if (rc == 0)
		rc = file_write(path, ca.data, ca.len, CA_FILE_MODE, job->lab->owner, err);
	if (rc == 0)
		job->ca_file = path;
	else
		free(path);
	bytes_done(&ca);
	return rc;
}

int job_configure(
    const struct cluster_job *job, struct config *config, bool only, struct error *err)
{
	struct cluster_view cluster;
	const char **hosts;
	int rc = job_describe(job, &cluster, err);

	if (rc != 0)
		return rc;
	hosts = calloc(cluster.n_hsms + 1, sizeof(*hosts));
	for (size_t i = 0; hosts && i < cluster.n_hsms; i++)
		hosts[i] = cluster.hsms[i].eni_ip;
	if (!hosts)
		rc = error_raise(err, ERR_MEMORY);
	else if (only)
		rc = config_set_cluster(config, job->cluster_id, hosts, cluster.n_hsms, err);
	else
		rc = config_add_cluster(
		    config, job->cluster_id, hosts, cluster.n_hsms, job->ca_file, err);
	if (rc == 0 && only)
		rc = config_set_ca_file(config, 0, job->ca_file, err);
	if (rc == 0)
		rc = config_share(config, err);
	free(hosts);
	cluster_view_done(&cluster);
	return rc;
}

void job_append_configure_command(const struct cluster_job *job, struct bytes *command)
{
	const char *region = estate_chosen_region(job->lab->estate);

	assert(job->ca_file);
	bytes_append_format(command, "configure-cli %s--cluster-id %s",
	    job->is_first ? "" : "add-cluster ", job->cluster_id);
	if (strcmp(region, estate_region_at(0)) != 0)
		bytes_append_format(command, " --region %s", region);
	bytes_append_text(command, " --hsm-ca-cert ");
	quoted_append_inner(command, job->ca_file);
}

int lab_forget_cluster(const struct lab *lab, const char *cluster_id, struct error *err)
{
	int rc;

	if (!is_configured(lab->config, cluster_id))
		return 0;
	rc = config_remove_cluster(lab->config, cluster_id, err);
	return rc == 0 ? config_save(lab->config, lab->owner, err) : rc;
}

bool lab_cluster_accepts_clients(const struct cluster_view *cluster)
{
	return cluster->cluster_certificate && cluster->n_hsms > 0;
}

int lab_enter_cluster(
    const struct lab *lab, const char *cluster_id, char **ca_file, struct error *err)
{
	struct cluster_job job = {
	    .lab = lab, .cluster_id = cluster_id, .is_first = config_is_template(lab->config)};
	int rc;

	*ca_file = NULL;
	if (is_configured(lab->config, cluster_id))
		return 0;
	rc = job_write_ca_file(&job, err);
	if (rc == 0)
		rc = job_configure(&job, lab->config, job.is_first, err);
	if (rc != 0 && job.ca_file)
		(void)unlink(job.ca_file);
	if (rc != 0)
		free(job.ca_file);
	else
		*ca_file = job.ca_file;
	return rc;
}

bool lab_has_address(const struct config *config, size_t index, const struct cluster_view *cluster)
{
	for (size_t i = 0; i < config_server_count(config, index); i++) {
		for (size_t j = 0; j < cluster->n_hsms; j++) {
			const char *server = config_server(config, index, i);

			if (strcmp(server, cluster->hsms[j].eni_ip) == 0 ||
			    strcmp(server, cluster->hsms[j].eni_ip_v6) == 0)
				return true;
		}
	}
	return false;
}

/*
 * Sets job->ca_file to the cluster's CA certificate file. Uses the first of the following:
 * 1. A file that the user configured.
 * 2. An existing file that contains the cluster's CA certificate.
 * 3. A newly written file, whose path is also stored in *written.
 */
static int ensure_ca_file(struct cluster_job *job, size_t index, char **written, struct error *err)
{
	const struct config *config = job->lab->config;
	struct bytes ca = BYTES_INIT;
	int rc;

	if (index < config_cluster_count(config) && !config_has_standard_ca_file(config, index) &&
	    file_exists(config_ca_file(config, index))) {
		job->ca_file = strdup(config_ca_file(config, index));
		return job->ca_file ? 0 : error_raise(err, ERR_MEMORY);
	}
	rc = estate_trust_anchor(job->lab->estate, job->cluster_id, &ca, err);
	if (rc == 0)
		job->ca_file = config_find_ca_file(
		    config_client_dir(config), job->cluster_id, bytes_text(&ca));
	bytes_done(&ca);
	if (rc != 0 || job->ca_file)
		return rc;
	rc = job_write_ca_file(job, err);
	if (rc == 0)
		*written = strdup(job->ca_file);
	return rc == 0 && !*written ? error_raise(err, ERR_MEMORY) : rc;
}

/* Updates the IP addresses and CA file of a configured cluster, and keeps its other settings. */
static int repair(
    const struct cluster_job *job, struct config *config, size_t index, struct error *err)
{
	struct config *fresh = NULL;
	int rc = config_new(config_client_dir(config), &fresh, err);

	if (rc == 0)
		rc = job_configure(job, fresh, true, err);
	if (rc == 0)
		rc = config_copy_cluster(config, index, fresh, 0, err);
	config_free(fresh);
	return rc;
}

int lab_update_addresses(
    const struct lab *lab, struct config *config, size_t index, struct error *err)
{
	const struct cluster_job job = {.lab = lab,
	    .cluster_id = config_cluster_id(config, index),
	    .ca_file = strdup(config_ca_file(config, index))};
	const int rc =
	    job.ca_file ? repair(&job, config, index, err) : error_raise(err, ERR_MEMORY);

	free(job.ca_file);
	return rc;
}

int lab_join_cluster(const struct lab *lab, const struct cluster_view *cluster, bool *is_changed,
    char **ca_file, struct error *err)
{
	const size_t index = config_find_cluster(lab->config, cluster->cluster_id);
	struct cluster_job job = {.lab = lab,
	    .cluster_id = cluster->cluster_id,
	    .is_first = index == 0 || config_is_template(lab->config)};
	int rc;

	*ca_file = NULL;
	rc = ensure_ca_file(&job, index, ca_file, err);
	if (rc == 0 && !is_configured(lab->config, job.cluster_id)) {
		*is_changed = true;
		rc = job_configure(&job, lab->config, job.is_first, err);
	} else if (rc == 0 && (*ca_file || !lab_has_address(lab->config, index, cluster) ||
				  strcmp(job.ca_file, config_ca_file(lab->config, index)) != 0)) {
		*is_changed = true;
		rc = repair(&job, lab->config, index, err);
		if (rc == 0)
			rc = config_share(lab->config, err);
	}
	free(job.ca_file);
	return rc;
}

int lab_write_ca_file(
    const struct lab *lab, const char *cluster_id, char **ca_file, struct error *err)
{
	struct cluster_job job = {.lab = lab, .cluster_id = cluster_id};
	int rc = job_write_ca_file(&job, err);

	if (rc == 0)
		*ca_file = job.ca_file;
	return rc;
}
