/*
 * Builds the repair commands that initialize a cluster, and those that configure a program or
 * library to use a cluster.
 */
#include "lab/doctor/checks.h"
#include "lab/up.h"
#include "localhsm/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_SIZE (RESOURCE_ID_MAX + 32)

static void target_describe(
    struct doctor *doctor, const char *cluster_id, struct doctor_target *target)
{
	struct estate *estate = doctor->estate;
	struct error ignored = ERROR_INIT;
	struct cluster_view view;
	char region[REGION_MAX + 1];

	*target = (struct doctor_target){.estate = NULL};
	if (estate_region_of(estate, cluster_id, region, &ignored) == 0 && region[0] != '\0' &&
	    estate_in_region(estate, region, &estate, &ignored) == 0 &&
	    estate_describe_cluster(estate, cluster_id, &view, &ignored) == 0)
		*target = (struct doctor_target){estate, view};
}

void doctor_target_find(
    struct doctor *doctor, const struct doctor_entry *entry, struct doctor_target *target)
{
	const struct lab lab = {.estate = doctor->estate};
	struct error ignored = ERROR_INIT;
	char id[RESOURCE_ID_MAX + 1];

	if (lab_identify(&lab, entry->config, entry->index, id, &ignored) != 0)
		id[0] = '\0';
	target_describe(doctor, id, target);
}

struct target_search {
	bool needs_hsm1;
	char cluster_id[RESOURCE_ID_MAX + 1];
};

static int note_usable(void *context, const struct cluster_view *cluster, struct error *err UNUSED)
{
	struct target_search *search = context;

	if (search->cluster_id[0] == '\0' && lab_cluster_accepts_clients(cluster) &&
	    (!search->needs_hsm1 || cluster->type == HSM_TYPE_HSM1_MEDIUM))
		memcpy(search->cluster_id, cluster->cluster_id, sizeof(search->cluster_id));
	return 0;
}

void doctor_target_find_usable(struct doctor *doctor, bool needs_hsm1, struct doctor_target *target)
{
	struct target_search search = {needs_hsm1, ""};
	struct error ignored = ERROR_INIT;
	struct estate *estate;

	for (size_t i = 0; search.cluster_id[0] == '\0' && estate_region_at(i); i++) {
		if (estate_in_region(doctor->estate, estate_region_at(i), &estate, &ignored) != 0 ||
		    estate_each_cluster(estate, note_usable, &search, &ignored) != 0)
			break;
	}
	target_describe(doctor, search.cluster_id, target);
}

void doctor_target_done(struct doctor_target *target)
{
	if (target->estate)
		cluster_view_done(&target->view);
}

char *doctor_target_ca_file(const struct doctor *doctor, const struct doctor_target *target)
{
	const char *id = target->view.cluster_id;
	struct error ignored = ERROR_INIT;
	struct bytes anchor = BYTES_INIT;
	char *path = NULL;

	if (estate_trust_anchor(target->estate, id, &anchor, &ignored) == 0)
		path = config_find_ca_file(doctor->host->home.client, id, bytes_text(&anchor));
	bytes_done(&anchor);
	return path;
}

static void name_cluster(struct doctor *doctor, const struct doctor_target *target)
{
	doctor_words(doctor, "--cluster-id", target->view.cluster_id, "--region",
	    estate_chosen_region(target->estate));
}

static void remove_entry(struct doctor *doctor, const struct doctor_entry *entry)
{
	doctor_program(doctor, entry->component->tool);
	doctor_words(doctor, "remove-cluster");
	quoted_append_option(
	    doctor_command(doctor), "--cluster-id", config_cluster_id(entry->config, entry->index));
}

static bool is_one_of_several(const struct doctor_entry *entry)
{
	return entry->config && entry->component->allows_several_clusters &&
	       config_cluster_count(entry->config) > 1;
}

static bool is_cli(const struct doctor_entry *entry)
{
	return strcmp(entry->component->name, CONFIG_CLI) == 0;
}

/*
 * Returns true if 'localhsm join' can repair this entry in the client configuration. That command
 * preserves the other settings, but it can't replace a custom CA file.
 */
static bool can_join(const struct doctor_entry *entry, const struct doctor_target *target)
{
	const struct config *config = entry->config;

	if (!is_cli(entry))
		return false;
	if (!config || config_is_template(config))
		return true;
	return strcmp(config_cluster_id(config, entry->index), target->view.cluster_id) == 0 &&
	       (config_has_standard_ca_file(config, entry->index) ||
		   !file_exists(config_ca_file(config, entry->index)));
}

/*
 * Adds a repair step that saves the cluster's CA certificate to a file, and appends the file's name
 * to 'path'. The step runs 'localhsm join', because no other command writes this file. That command
 * also writes a client configuration, so the step gives it a separate directory to keep the user's
 * configuration unchanged.
 */
static void fetch_ca(struct doctor *doctor, const struct doctor_target *target, struct bytes *path)
{
	bytes_append_format(path, "%s/ca-%s", doctor->host->home.client, target->view.cluster_id);
	doctor_localhsm_with_variable(doctor, "env", "LOCALHSM_CLIENT", bytes_text(path));
	doctor_words(doctor, "join", "--cluster-id", target->view.cluster_id);
	bytes_append_text(path, "/" CONFIG_CA_FILE);
}

void doctor_repair_entry(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const char *ca_file)
{
	struct bytes fetched = BYTES_INIT;
	char *found = NULL;

	if (!entry->component->tool) {
		doctor_step(doctor, "unset", CONFIG_VARIABLE);
		return;
	}
	if (!ca_file && can_join(entry, target)) {
		doctor_localhsm(doctor, "join", "--cluster-id", target->view.cluster_id);
		return;
	}
	if (!ca_file)
		ca_file = found = doctor_target_ca_file(doctor, target);
	if (!ca_file)
		fetch_ca(doctor, target, &fetched);
	if (is_one_of_several(entry))
		remove_entry(doctor, entry);
	doctor_program(doctor, entry->component->tool);
	if (is_one_of_several(entry))
		doctor_words(doctor, "add-cluster");
	name_cluster(doctor, target);
	doctor_words(doctor, "--hsm-ca-cert", ca_file ? ca_file : bytes_text(&fetched));
	doctor->pool.failed |= bytes_failed(&fetched);
	bytes_done(&fetched);
	free(found);
}

void doctor_repair_with_any_cluster(struct doctor *doctor, const struct doctor_entry *entry)
{
	struct doctor_target target = {.estate = NULL};

	if (doctor->estate)
		doctor_target_find_usable(doctor, false, &target);
	if (!entry->component->tool) {
		doctor_step(doctor, "unset", CONFIG_VARIABLE);
	} else if (is_one_of_several(entry)) {
		remove_entry(doctor, entry);
	} else if (target.estate) {
		doctor_repair_entry(doctor, entry, &target, NULL);
	} else if (is_cli(entry)) {
		if (entry->config && config_cluster_id(entry->config, 0)[0] != '\0')
			remove_entry(doctor, entry);
		doctor_localhsm(doctor, "up");
	} else if (entry->config) {
		/*
		 * Move the library's configuration file aside. The library then falls back to the
		 * cloudhsm-cli configuration.
		 */
		doctor_rename_broken(doctor, config_path(entry->config));
	}
	doctor_target_done(&target);
}

static const char *file_name(char name[NAME_SIZE], const char *suffix, const char *prefix,
    const struct doctor_target *target)
{
	(void)snprintf(name, NAME_SIZE, "%s%s%s", prefix, target->view.cluster_id, suffix);
	return name;
}

/*
 * Adds the steps from AWS's guide for initializing a cluster, using a new CA in the working
 * directory.
 */
void doctor_repair_uninitialized(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target)
{
	char filter[NAME_SIZE], csr[NAME_SIZE], key[NAME_SIZE], ca[NAME_SIZE], crt[NAME_SIZE];

	doctor_localhsm(doctor, "cloudhsmv2", "describe-clusters", "--region",
	    estate_chosen_region(target->estate), "--filters",
	    file_name(filter, "", "clusterIds=", target), "--query",
	    "Clusters[0].Certificates.ClusterCsr", "--output", "text");
	doctor_append(doctor, " >");
	doctor_words(doctor, file_name(csr, ".csr", "", target));
	doctor_step(doctor, "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days",
	    "3652", "-subj", "/CN=customerCA", "-keyout", file_name(key, "-ca.key", "", target),
	    "-out", file_name(ca, "-ca.crt", "", target));
	doctor_step(doctor, "openssl", "x509", "-req", "-days", "3652", "-in", csr, "-CA", ca,
	    "-CAkey", key, "-out", file_name(crt, ".crt", "", target));
	doctor_localhsm(doctor, "cloudhsmv2", "initialize-cluster");
	name_cluster(doctor, target);
	doctor_words(doctor, "--signed-cert", file_name(crt, ".crt", "file://", target),
	    "--trust-anchor", file_name(key, "-ca.crt", "file://", target));
	doctor_repair_entry(doctor, entry, target, ca);
}
