/* Checks the two configuration files of Client SDK 3. */
#include "lab/doctor/checks.h"
#include "localhsm/client.h"
#include "localhsm/cluster-info.h"
#include "localhsm/config-sdk3.h"
#include "localhsm/hsm.h"

#include <stdio.h>
#include <stdlib.h>

#define CHECK "sdk3"

/* Finds the cluster for a repair. 'entry' is NULL if the file can't be loaded. */
static void find_target(
    struct doctor *doctor, const struct doctor_entry *entry, struct doctor_target *target)
{
	*target = (struct doctor_target){.estate = NULL};
	/* The file of cloudhsm_mgmt_util has one entry for each HSM. */
	if (entry)
		doctor_target_find(doctor, entry, target);
	for (size_t i = 0; entry && !target->estate && i < config_cluster_count(entry->config); i++)
		doctor_target_find(doctor, &(struct doctor_entry){NULL, entry->config, i}, target);
	if (!target->estate) {
		doctor_target_infer(doctor, entry, true, target);
	} else if (target->view.type != HSM_TYPE_HSM1_MEDIUM || !target->view.cluster_certificate) {
		/* Client SDK 3 can't use the configured cluster at all. */
		doctor_target_done(target);
		doctor_target_infer(doctor, NULL, true, target);
	}
}

static const char *address_of(const struct cluster_view *view)
{
	for (size_t i = 0; i < view->n_hsms; i++) {
		if (view->hsms[i].state == HSM_ACTIVE)
			return view->hsms[i].eni_ip;
	}
	return "<HSM_IP>";
}

/* The configure tool has no option for the CA file, but finds the file under this name. */
static void copy_ca_file(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target)
{
	doctor_step(doctor, "cp", "--", config_ca_file(entry->config, entry->index),
	    pool_format(&doctor->pool, "%s/" CONFIG_CA_FILE_OF, doctor->host->home.client,
		target->view.cluster_id));
}

/* 'localhsm join' writes no CA file if cloudhsm-cli already has a correct one somewhere else. */
static void provide_ca_file(struct doctor *doctor, const struct doctor_target *target)
{
	struct config *model = doctor_load_model(doctor);
	struct doctor_entry entry = {NULL, model, 0};
	const size_t count = model && target->estate ? config_cluster_count(model) : 0;

	while (entry.index < count && !doctor_target_is_trusted(&entry, target))
		entry.index++;
	if (entry.index < count)
		copy_ca_file(doctor, &entry, target);
	else
		doctor_localhsm(doctor, "join", "--cluster-id", target->view.cluster_id);
	config_free(model);
}

/*
 * Adds steps that configure the client again. If the file is invalid or has the wrong CA file, it
 * is renamed first, because the configure tool can't change that setting.
 */
static void repair(struct doctor *doctor, const char *path, const struct doctor_entry *entry)
{
	struct doctor_target target;
	char *ca_file;
	bool keeps_file;

	find_target(doctor, entry, &target);
	keeps_file = entry && doctor_target_is_trusted(entry, &target);
	if (!keeps_file)
		doctor_rename_broken(doctor, path);
	if (!target.estate && !target.choices)
		return;
	doctor_offer_choices(doctor, &target);
	ca_file = doctor_target_ca_file(doctor, &target);
	if (!keeps_file && !ca_file)
		provide_ca_file(doctor, &target);
	doctor_program(doctor, "configure");
	doctor_words(doctor, "-a", address_of(&target.view));
	free(ca_file);
	doctor_target_done(&target);
}

/*
 * Returns the severity of a Client SDK 3 connection error. 'localhsm up' configures Client SDK 3
 * for every new cluster, even if the user doesn't need it. An unsupported HSM type is therefore
 * just a warning, unless an hsm1.medium cluster exists that the SDK could use.
 */
static enum doctor_result result_of(struct doctor *doctor, int rc)
{
	struct doctor_target usable = {.estate = NULL};
	enum doctor_result result;

	if (rc != ERR_SDK3_HSM_TYPE)
		return DOCTOR_BROKEN;
	doctor_target_infer(doctor, NULL, true, &usable);
	result = usable.estate || usable.choices ? DOCTOR_BROKEN : DOCTOR_WARNING;
	doctor_target_done(&usable);
	return result;
}

/*
 * Returns true if Client SDK 3 can use the configured HSM. Otherwise, reports the problem. We avoid
 * connection_check_sdk3() here, because it would record that Client SDK 3 was used, although this
 * is only a connection test.
 */
static bool check_server(
    struct doctor *doctor, struct client *client, const struct doctor_entry *entry)
{
	const char *path = config_path(entry->config);
	const char *address = config_server(entry->config, entry->index, 0);
	const char *ca_file = config_ca_file(entry->config, entry->index);
	struct connection *connection = NULL;
	struct error error = ERROR_INIT;
	struct doctor_target target;
	int rc = hsm_connect(client, address, ca_file, &connection, &error);

	if (rc == 0 && !connection_has_hsm1(connection))
		rc = error_raise(&error, ERR_SDK3_HSM_TYPE);
	hsm_disconnect(connection);
	if (rc == 0 || doctor_report_no_access(doctor, CHECK, ca_file))
		return rc == 0;
	if (rc == ERR_CERTIFICATE && doctor_report_der_ca(doctor, CHECK, ca_file))
		return false;
	doctor_target_find(doctor, entry, &target);
	if (rc == ERR_CERTIFICATE)
		doctor_report(doctor, CHECK, DOCTOR_BROKEN,
		    "The configuration file %s specifies the CA file %s. However, the client can't "
		    "verify the certificate of the HSM at %s with that CA file",
		    path, ca_file, address);
	else if (rc == ERR_HSM_DISCONNECTED && target.estate)
		doctor_report(doctor, CHECK, DOCTOR_BROKEN,
		    "The file %s lists an HSM at %s, but that HSM doesn't respond", path, address);
	else if (rc == ERR_HSM_DISCONNECTED)
		doctor_report(doctor, CHECK, DOCTOR_BROKEN,
		    "The file %s lists the address %s, but no HSM has that address", path, address);
	else
		doctor_report(doctor, CHECK, result_of(doctor, rc), "%s: %s", path, error.text);
	if (rc != ERR_HSM_DISCONNECTED || !target.estate ||
	    !doctor_repair_unreachable(doctor, &target.view))
		repair(doctor, path, entry);
	doctor_target_done(&target);
	return false;
}

static void check_file(struct doctor *doctor, const char *path, bool is_client)
{
	const struct doctor_host *host = doctor->host;
	struct error error = ERROR_INIT;
	struct config *config = NULL;
	struct client *client = NULL;
	int rc = config_load_sdk3(host->home.client, is_client ? NULL : path, &config, &error);
	bool works = true;

	if (rc == 0)
		rc = host->complete(&host->home, config, &error);
	if (rc == 0 && is_client)
		rc = cluster_info_apply(
		    estate_store(doctor->estate), config, CLUSTER_INFO_READ, NULL, &error);
	if (rc == 0)
		rc = client_new(estate_store(doctor->estate), config, host->ports, &client, &error);
	if (rc != 0 && !doctor_report_no_access(doctor, CHECK, path)) {
		doctor_report(doctor, CHECK, DOCTOR_BROKEN, "%s", error_fact(&error).text);
		repair(doctor, path, NULL);
	}
	for (size_t i = 0; rc == 0 && works && i < config_cluster_count(config); i++)
		works = check_server(doctor, client, &(struct doctor_entry){NULL, config, i});
	if (rc == 0 && works)
		doctor_report(doctor, CHECK, DOCTOR_OK,
		    is_client ? "Connected to the cluster that %s selects"
			      : "Connected to every HSM listed in %s",
		    path);
	client_free(client);
	config_free(config);
}

/* Adds steps that configure Client SDK 3 like 'entry', if that is a working hsm1.medium entry. */
static bool repair_like(struct doctor *doctor, const struct doctor_entry *entry)
{
	struct doctor_target target;
	bool is_usable;

	doctor_target_find(doctor, entry, &target);
	is_usable = target.estate && target.view.type == HSM_TYPE_HSM1_MEDIUM &&
		    doctor_target_is_trusted(entry, &target);
	if (is_usable) {
		char *ca_file = doctor_target_ca_file(doctor, &target);

		if (!ca_file)
			copy_ca_file(doctor, entry, &target);
		doctor_program(doctor, "configure");
		doctor_words(doctor, "-a", address_of(&target.view));
		free(ca_file);
	}
	doctor_target_done(&target);
	return is_usable;
}

/* Most hosts don't use Client SDK 3, so missing files aren't a warning. */
static void report_unconfigured(struct doctor *doctor)
{
	struct config *model = doctor_load_model(doctor);
	const size_t count = model && !config_is_shared(model) ? config_cluster_count(model) : 0;

	doctor_report(doctor, CHECK, DOCTOR_SKIPPED, "Client SDK 3 is not configured");
	for (size_t i = 0; i < count; i++) {
		if (repair_like(doctor, &(struct doctor_entry){NULL, model, i}))
			break;
	}
	config_free(model);
}

void doctor_check_sdk3(struct doctor *doctor)
{
	static const char *const files[] = {CONFIG_SDK3_CLIENT, CONFIG_SDK3_SERVERS};
	const struct home *home = &doctor->host->home;
	const size_t before = doctor->n_findings;
	char path[PATH_MAX];

	if (!doctor->estate || doctor->host->is_aws_client) {
		doctor_report(doctor, CHECK, DOCTOR_SKIPPED, "%s",
		    doctor->estate ? "The configuration directory wasn't checked, because it "
				     "belongs to AWS's Client SDK"
				   : "The connection wasn't tested, because localhsm couldn't load "
				     "your simulated clusters");
		return;
	}
	for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
		(void)snprintf(path, sizeof(path), "%s/%s", home->client, files[i]);
		if (file_exists(path))
			check_file(doctor, path, i == 0);
	}
	if (doctor->n_findings == before)
		report_unconfigured(doctor);
}
