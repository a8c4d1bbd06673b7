/* Checks the configuration file and the log file of each Client SDK 5 component. */
#include "base/leniency.h"
#include "lab/doctor/checks.h"
#include "localhsm/client.h"
#include "localhsm/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const struct component cli = {CONFIG_CLI, "configure-" CONFIG_CLI, true};
static const struct component libraries[] = {
    {CONFIG_PKCS11, "configure-" CONFIG_PKCS11, true},
    {CONFIG_JCE, "configure-" CONFIG_JCE, false},
    {CONFIG_DYN, "configure-" CONFIG_DYN, false},
    {CONFIG_OPENSSL_PROVIDER, "configure-" CONFIG_OPENSSL_PROVIDER, false},
};
static const struct component config_variable = {"config-variable", NULL, true};

static void repair_log(struct doctor *doctor, const struct doctor_entry *entry)
{
	char path[PATH_MAX];

	if (!entry->component->tool) {
		doctor_step(doctor, "unset", CONFIG_VARIABLE);
	} else if (config_cluster_count(entry->config) > 1) {
		/*
		 * The configure tools can't change settings in a file that lists several clusters.
		 */
		doctor_append(doctor, "\"${EDITOR:-vi}\"");
		doctor_words(doctor, config_path(entry->config));
	} else {
		(void)snprintf(path, sizeof(path), "%s/cloudhsm-%s.log", doctor->host->home.estate,
		    entry->component->name);
		doctor_program(doctor, entry->component->tool);
		doctor_words(doctor, "--log-file", path);
	}
}

static void check_log(struct doctor *doctor, const struct doctor_entry *entry)
{
	const struct ports *ports = doctor->host->ports;
	const int64_t now = ports->now(ports->context);
	char *file = client_log_file(entry->config, now, false);
	char *other = client_log_file(entry->config, now, true);
	struct obstacle obstacle = {.number = 0}, second = obstacle;

	if (!file || !doctor_find_obstacle(file, W_OK, &obstacle))
		doctor_report(doctor, "log", DOCTOR_OK, "Logs are written to %s",
		    file ? file : "standard error");
	else if (other && !doctor_find_obstacle(other, W_OK, &second))
		doctor_report(doctor, "log", DOCTOR_OK, "Logs are written to %s", other);
	else if (!doctor_report_obstacle(doctor, "log", DOCTOR_WARNING, &obstacle))
		repair_log(doctor, entry);
	free(file);
	free(other);
}

static void check_clusters(struct doctor *doctor, struct doctor_entry entry)
{
	struct client *client = NULL;

	if (!doctor->estate) {
		doctor_report(doctor, entry.component->name, DOCTOR_SKIPPED,
		    "The file %s is valid. The connection wasn't tested, because localhsm couldn't "
		    "load your simulated clusters",
		    config_path(entry.config));
		return;
	}
	if (client_new(estate_store(doctor->estate), entry.config, doctor->host->ports, &client,
		NULL) != 0) {
		doctor->pool.failed = true;
		return;
	}
	for (; entry.index < config_cluster_count(entry.config); entry.index++)
		doctor_check_entry(doctor, client, &entry);
	client_free(client);
}

struct config *doctor_load_model(const struct doctor *doctor)
{
	const struct home *home = &doctor->host->home;

	for (size_t i = 0; i <= ARRAY_LENGTH(libraries); i++) {
		const char *name = i == 0 ? cli.name : libraries[i - 1].name;
		struct error ignored = ERROR_INIT;
		struct config *config = NULL;

		if (config_load_for(name, home->client, &config, &ignored) == 0 &&
		    !config_is_template(config) &&
		    doctor->host->complete(home, config, &ignored) == 0)
			return config;
		config_free(config);
	}
	return NULL;
}

static void add_mtls_options(struct doctor *doctor, const struct config *model, size_t index)
{
	bool has_certificate = false, has_key = false;
	const char *certificate = config_mtls_certificate(model, index, &has_certificate);
	const char *key = config_mtls_key(model, index, &has_key);

	if (has_certificate && has_key)
		doctor_words(doctor, "--client-cert-hsm-tls-file", certificate,
		    "--client-key-hsm-tls-file", key);
}

/*
 * Adds a step for each working cluster in 'model', which is another program's configuration.
 * Returns false if there is no such cluster.
 */
static bool copy_clusters(
    struct doctor *doctor, const struct component *library, const struct config *model)
{
	bool has_cluster = false;

	for (size_t i = 0; i < config_cluster_count(model); i++) {
		const struct doctor_entry entry = {library, model, i};
		struct doctor_target target;

		doctor_target_find(doctor, &entry, &target);
		if (target.estate && doctor_target_is_trusted(&entry, &target)) {
			doctor_program(doctor, library->tool);
			if (has_cluster)
				doctor_words(doctor, "add-cluster");
			doctor_words(doctor, "--cluster-id", target.view.cluster_id, "--region",
			    target.region, "--hsm-ca-cert", config_ca_file(model, i));
			add_mtls_options(doctor, model, i);
			if (!has_cluster && !config_key_availability_check(model, i))
				doctor_words(doctor, "--disable-key-availability-check");
			has_cluster = true;
		}
		doctor_target_done(&target);
	}
	return has_cluster;
}

/* Adds steps that configure a library for the clusters that this host's other programs use. */
static void repair_unconfigured_library(struct doctor *doctor, const struct doctor_entry *library)
{
	struct config *model = doctor_load_model(doctor);

	if (!model || !doctor->estate ||
	    (config_cluster_count(model) > 1 && !library->component->allows_several_clusters) ||
	    !copy_clusters(doctor, library->component, model))
		doctor_repair_unknown_cluster(doctor, library);
	config_free(model);
}

static bool has_library(const struct doctor *doctor)
{
	for (size_t i = 0; i < ARRAY_LENGTH(libraries); i++) {
		if (config_exists_for(libraries[i].name, doctor->host->home.client))
			return true;
	}
	return false;
}

/*
 * Reports a program or library that has no cluster configured. This is normally an error. It is
 * only a warning for cloudhsm-cli on a host that has a configured library, because such a host
 * might not need the CLI.
 */
static void report_unconfigured(
    struct doctor *doctor, const struct doctor_entry *entry, const char *path)
{
	const bool is_cli = entry->component == &cli;

	if (is_cli && !doctor->estate) {
		doctor_report(doctor, cli.name, DOCTOR_SKIPPED,
		    "The connection wasn't tested, because localhsm couldn't load your simulated "
		    "clusters");
		return;
	}
	doctor_report(doctor, entry->component->name,
	    is_cli && has_library(doctor) ? DOCTOR_WARNING : DOCTOR_BROKEN,
	    entry->config
		? "No cluster is configured, because %s still contains only placeholder values"
		: "No cluster is configured, because %s does not exist",
	    path);
	if (is_cli || !entry->component->tool)
		doctor_repair_unknown_cluster(doctor, entry);
	else
		repair_unconfigured_library(doctor, entry);
}

static void report_unloaded(struct doctor *doctor, const struct doctor_entry *entry,
    const char *path, const struct error *error)
{
	const char *check = entry->component->name;

	if (doctor_report_no_access(doctor, check, path))
		return;
	if (entry->component->tool && error->code == ERR_CONFIG_MISSING && !file_exists(path)) {
		report_unconfigured(doctor, entry, path);
		return;
	}
	if (!doctor->estate && error->code == ERR_HOME_UNUSABLE &&
	    path_within(doctor->host->home.estate, path)) {
		doctor_report(doctor, check, DOCTOR_SKIPPED,
		    "The configuration is in the estate's directory, which you can't access");
		return;
	}
	doctor_report(doctor, check, DOCTOR_BROKEN, "%s%s",
	    entry->component->tool ? "" : CONFIG_VARIABLE ": ", error_fact(error).text);
	if (!entry->component->tool) {
		doctor_step(doctor, "unset", CONFIG_VARIABLE);
	} else if (error->code == ERR_CONFIG_INVALID) {
		doctor_rename_broken(doctor, path);
		doctor_repair_unknown_cluster(doctor, entry);
	} else {
		doctor_export(doctor, "LOCALHSM_CLIENT", doctor->host->home.own);
		doctor_repair_unknown_cluster(doctor, &(struct doctor_entry){&cli});
	}
}

/*
 * Checks a client configuration file, and reports the results. If 'file' is NULL, checks the
 * default file of the program or library. Returns true if the first reported result is DOCTOR_OK.
 */
static bool check_file(struct doctor *doctor, const struct component *component, const char *file)
{
	const struct home *home = &doctor->host->home;
	const size_t first = doctor->n_findings;
	struct error error = ERROR_INIT;
	struct config *config = NULL;
	char own[PATH_MAX];
	int rc = file ? config_load_file(home->client, file, &config, &error)
		      : config_load_for(component->name, home->client, &config, &error);
	const struct doctor_entry entry = {component, config, 0};

	(void)snprintf(own, sizeof(own), "%s/etc/cloudhsm-%s.cfg", home->client, component->name);
	if (rc == 0)
		rc = doctor->host->complete(home, config, &error);
	if (rc != 0) {
		report_unloaded(doctor, &entry, file ? file : own, &error);
	} else if (config_is_template(config)) {
		report_unconfigured(doctor, &entry, config_path(config));
	} else if (config_cluster_count(config) > 1 && !component->allows_several_clusters) {
		doctor_report(doctor, component->name, DOCTOR_BROKEN,
		    "The file %s lists several clusters, but this library supports only one", own);
		doctor_repair_unknown_cluster(doctor, &entry);
	} else {
		check_clusters(doctor, entry);
		check_log(doctor, &entry);
	}
	config_free(config);
	return first < doctor->n_findings && doctor->findings[first].result == DOCTOR_OK;
}

/*
 * Checks a library that has no configuration file. The host might not use the library, so the
 * result is never a warning or a failure.
 */
static void check_library_without_file(
    struct doctor *doctor, const struct component *library, bool cli_works)
{
	struct config *model = doctor_load_model(doctor);

	if (model && !config_is_shared(model)) {
		doctor_report(doctor, library->name, DOCTOR_SKIPPED,
		    "This library can't connect until it has its own configuration file, as on "
		    "AWS. Configure the library if you use it");
		repair_unconfigured_library(doctor, &(struct doctor_entry){library});
	} else if (!model || !cli_works) {
		doctor_report(doctor, library->name, DOCTOR_SKIPPED,
		    "This library has no configuration file, so it wasn't checked. Fix the problem "
		    "that is reported for cloudhsm-cli, and then run 'localhsm doctor' again");
	} else if (config_cluster_count(model) > 1 && !library->allows_several_clusters) {
		doctor_report(doctor, library->name, DOCTOR_SKIPPED,
		    "This library supports only one cluster, but the cloudhsm-cli configuration "
		    "lists several. Before you use the library, select a cluster with %s",
		    library->tool);
	} else {
		doctor_report(doctor, library->name, DOCTOR_OK,
		    "This library uses the same settings as cloudhsm-cli");
	}
	config_free(model);
}

static void skip_all(struct doctor *doctor, bool with_cli, const char *reason)
{
	if (with_cli)
		doctor_report(doctor, cli.name, DOCTOR_SKIPPED, "%s", reason);
	for (size_t i = 0; i < ARRAY_LENGTH(libraries); i++)
		doctor_report(doctor, libraries[i].name, DOCTOR_SKIPPED, "%s", reason);
}

void doctor_check_components(struct doctor *doctor)
{
	const struct home *home = &doctor->host->home;
	const char *file = doctor_variable(doctor, CONFIG_VARIABLE);
	bool cli_works;

	if (!home->client) {
		skip_all(doctor, true, "The client configuration directory can't be determined");
	} else if (doctor->host->is_aws_client) {
		skip_all(doctor, true,
		    "The configuration directory wasn't checked, because it belongs to AWS's "
		    "Client SDK");
	} else if (file) {
		const bool cli_reads_it = leniency_allows(LENIENCY_CONFIG_VARIABLE);

		check_file(doctor, &config_variable, file);
		if (!cli_reads_it)
			check_file(doctor, &cli, NULL);
		skip_all(doctor, cli_reads_it,
		    "The " CONFIG_VARIABLE
		    " environment variable overrides this component's configuration file");
	} else {
		cli_works = check_file(doctor, &cli, NULL);
		for (size_t i = 0; i < ARRAY_LENGTH(libraries); i++) {
			if (config_exists_for(libraries[i].name, home->client))
				check_file(doctor, &libraries[i], NULL);
			else
				check_library_without_file(doctor, &libraries[i], cli_works);
		}
	}
}
