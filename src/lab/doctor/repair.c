/*
 * Builds the repair commands that initialize a cluster, and those that configure a program or
 * library to use a cluster.
 */
#include "lab/doctor/checks.h"
#include "localhsm/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_SIZE (RESOURCE_ID_MAX + 32)

static void name_cluster(struct doctor *doctor, const struct doctor_target *target)
{
	doctor_words(doctor, "--cluster-id", target->view.cluster_id, "--region", target->region);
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

/*
 * The configure tools can't change a file that lists several clusters. Removing the entry and
 * adding it again would drop its options, and would reorder the PKCS #11 slots. These two functions
 * edit the file with jq instead. Between the calls, add the --arg options that 'fields' uses.
 */
static void begin_edit(struct doctor *doctor)
{
	doctor_append(doctor, doctor_command(doctor)->len > 0 ? " && edited=$(jq" : "edited=$(jq");
}

static void end_edit(struct doctor *doctor, const struct doctor_entry *entry, const char *fields)
{
	doctor_words(doctor,
	    pool_format(&doctor->pool, ".clusters[%zu].cluster += {%s}", entry->index, fields),
	    config_path(entry->config));
	doctor_append(doctor, ") && printf '%s\\n' \"$edited\" >|");
	doctor_words(doctor, config_path(entry->config));
}

static void edit_entry(struct doctor *doctor, const struct doctor_entry *entry,
    const struct cluster_view *view, const char *ca_file)
{
	struct bytes fields = BYTES_INIT;

	bytes_append_text(&fields, "hsm_ca_file: $ca");
	for (size_t i = 0; i < view->n_hsms; i++)
		bytes_append_format(&fields, "%s{hostname: \"%s\", port: 2223, enable: true}%s",
		    i == 0 ? ", servers: [" : "", view->hsms[i].eni_ip,
		    i + 1 < view->n_hsms ? ", " : "]");
	begin_edit(doctor);
	doctor_append(doctor, ca_file[0] == '/' ? " --arg ca " : " --arg ca \"$PWD\"/");
	quoted_append_word(doctor_command(doctor), ca_file);
	end_edit(doctor, entry, pool_take(&doctor->pool, &fields));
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
	if (!ca_file) {
		fetch_ca(doctor, target, &fetched);
		ca_file = bytes_text(&fetched);
	}
	if (is_one_of_several(entry)) {
		edit_entry(doctor, entry, &target->view, ca_file);
	} else {
		doctor_program(doctor, entry->component->tool);
		name_cluster(doctor, target);
		doctor_words(doctor, "--hsm-ca-cert", ca_file);
	}
	doctor->pool.failed |= bytes_failed(&fetched);
	bytes_done(&fetched);
	free(found);
}

void doctor_repair_addresses(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target)
{
	const bool keeps_ca = !can_join(entry, target) && doctor_target_is_trusted(entry, target);

	doctor_repair_entry(
	    doctor, entry, target, keeps_ca ? config_ca_file(entry->config, entry->index) : NULL);
}

void doctor_repair_mtls(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target)
{
	if (!entry->component->tool) {
		doctor_step(doctor, "unset", CONFIG_VARIABLE);
	} else if (is_one_of_several(entry)) {
		begin_edit(doctor);
		doctor_append(doctor, " --arg cert \"$(realpath -s <CERTIFICATE>)\" --arg key "
				      "\"$(realpath -s <KEY>)\"");
		end_edit(doctor, entry,
		    "client_cert_hsm_tls_path: $cert, client_key_hsm_tls_path: $key");
	} else {
		doctor_repair_entry(
		    doctor, entry, target, config_ca_file(entry->config, entry->index));
		doctor_append(doctor,
		    " --client-cert-hsm-tls-file <CERTIFICATE> --client-key-hsm-tls-file <KEY>");
	}
}

void doctor_repair_unknown_cluster(struct doctor *doctor, const struct doctor_entry *entry)
{
	const bool has_cluster = entry->config && !config_is_template(entry->config) &&
				 config_cluster_count(entry->config) == 1;
	struct doctor_target target;

	doctor_target_infer(doctor, has_cluster ? entry : NULL, false, &target);
	if (!entry->component->tool) {
		doctor_step(doctor, "unset", CONFIG_VARIABLE);
	} else if (is_one_of_several(entry)) {
		remove_entry(doctor, entry);
	} else if (target.estate || target.choices) {
		doctor_offer_choices(doctor, &target);
		doctor_repair_addresses(doctor, entry, &target);
	} else if (is_cli(entry)) {
		if (entry->config && config_cluster_id(entry->config, 0)[0] != '\0')
			remove_entry(doctor, entry);
		doctor_localhsm(doctor, "up");
	} else if (entry->config) {
		/* Without its file, the library can use the configuration of 'localhsm up'. */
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
