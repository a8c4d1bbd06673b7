/* Connects to a configured cluster as a client would, and diagnoses any failure. */
#include "base/leniency.h"
#include "lab/doctor/checks.h"
#include "localhsm/client.h"
#include "localhsm/config-hints.h"
#include "localhsm/config.h"
#include "localhsm/fault.h"
#include "localhsm/pem.h"

#include <string.h>

struct hsm_summary {
	size_t reachable;
	bool is_slow;
	/*
	 * 'is_configured_reachable' is true if the client's configuration lists an HSM that
	 * responds. 'is_configured_unreachable' is true if it lists an HSM that doesn't respond.
	 */
	bool is_configured_reachable, is_configured_unreachable;
};

static bool has_fault(const struct doctor *doctor, const char *hsm_id, enum fault_kind kind)
{
	for (size_t i = 0; i < doctor->n_faults; i++) {
		if (doctor->faults[i].kind == kind && strcmp(doctor->faults[i].hsm_id, hsm_id) == 0)
			return true;
	}
	return false;
}

static bool is_configured(const struct doctor_entry *entry, const struct hsm_view *hsm)
{
	for (size_t i = 0; i < config_server_count(entry->config, entry->index); i++) {
		const char *address = config_server(entry->config, entry->index, i);

		if (strcmp(address, hsm->eni_ip) == 0 ||
		    (address[0] != '\0' && strcmp(address, hsm->eni_ip_v6) == 0))
			return true;
	}
	return false;
}

static struct hsm_summary summarize_hsms(
    const struct doctor *doctor, const struct doctor_entry *entry, const struct cluster_view *view)
{
	struct hsm_summary summary = {0};

	for (size_t i = 0; i < view->n_hsms; i++) {
		const struct hsm_view *hsm = &view->hsms[i];
		const bool is_unreachable = has_fault(doctor, hsm->hsm_id, FAULT_UNREACHABLE);

		if (hsm->state != HSM_ACTIVE)
			continue;
		summary.is_slow |= has_fault(doctor, hsm->hsm_id, FAULT_SLOW);
		summary.reachable += !is_unreachable;
		summary.is_configured_unreachable |= is_unreachable && is_configured(entry, hsm);
		summary.is_configured_reachable |= !is_unreachable && is_configured(entry, hsm);
	}
	return summary;
}

bool doctor_repair_unreachable(struct doctor *doctor, const struct cluster_view *view)
{
	bool found = false;

	for (size_t i = 0; i < view->n_hsms; i++) {
		if (!has_fault(doctor, view->hsms[i].hsm_id, FAULT_UNREACHABLE))
			continue;
		doctor_localhsm(doctor, "fault", "clear", "--hsm-id", view->hsms[i].hsm_id,
		    "--kind", "unreachable");
		found = true;
	}
	return found;
}

/* Diagnosing a failed connection */

static void report_absent(struct doctor *doctor, const struct doctor_entry *entry)
{
	const char *id = config_cluster_id(entry->config, entry->index);

	doctor_report(doctor, entry->component->name, DOCTOR_BROKEN,
	    "The file %s refers to %s %s, which doesn't exist in your "
	    "estate. " CONFIG_OTHER_ESTATE_HINT,
	    config_path(entry->config), id[0] != '\0' ? "cluster" : "the HSM address",
	    id[0] != '\0' ? id : config_server(entry->config, entry->index, 0));
	doctor_repair_unknown_cluster(doctor, entry);
}

bool doctor_report_der_ca(struct doctor *doctor, const char *check, const char *path)
{
	struct bytes command = BYTES_INIT;
	const bool is_der = pem_append_der_conversion(path, &command);

	if (is_der) {
		doctor_report(doctor, check, DOCTOR_BROKEN,
		    "The CA certificate in %s is in DER format, but the client needs PEM", path);
		doctor_append(doctor, bytes_text(&command));
	}
	bytes_done(&command);
	return is_der;
}

static void report_ca(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const struct error *error)
{
	const char *check = entry->component->name;
	const char *path = config_ca_file(entry->config, entry->index);
	struct error reason = *error;

	if (doctor_report_no_access(doctor, check, path) ||
	    doctor_report_der_ca(doctor, check, path))
		return;
	if (doctor_ca_file_contains(entry, target->view.cluster_certificate))
		doctor_report(doctor, check, DOCTOR_BROKEN,
		    "The CA file %s contains the certificate of cluster %s, not a CA certificate. "
		    "Use the CA certificate that you passed to initialize-cluster as the trust "
		    "anchor",
		    path, target->view.cluster_id);
	else if (error->code == ERR_CERTIFICATE && pem_check_certificate(path, &reason) == 0)
		doctor_report(doctor, check, DOCTOR_BROKEN,
		    "The file %s doesn't contain the correct CA certificate for cluster %s", path,
		    target->view.cluster_id);
	else
		doctor_report(doctor, check, DOCTOR_BROKEN,
		    "The CA certificate for cluster %s can't be loaded: %s",
		    target->view.cluster_id, reason.text);
	doctor_repair_entry(doctor, entry, target, NULL);
}

static void report_mtls(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const struct error *error)
{
	const struct component *component = entry->component;
	const char *id = target->view.cluster_id;
	bool has_key = false;
	const char *certificate = config_mtls_certificate(entry->config, entry->index, &has_key);
	const char *key = config_mtls_key(entry->config, entry->index, &has_key);

	if (doctor_report_no_access(doctor, component->name, certificate) ||
	    doctor_report_no_access(doctor, component->name, key))
		return;
	if (error->code != ERR_HSM_DISCONNECTED)
		doctor_report(doctor, component->name, DOCTOR_BROKEN,
		    "Mutual TLS is not configured correctly: %s", error->text);
	else if (has_key)
		doctor_report(doctor, component->name, DOCTOR_BROKEN,
		    "Cluster %s rejects the client's mutual TLS certificate. The certificate has "
		    "expired or doesn't chain to a registered trust anchor",
		    id);
	else
		doctor_report(doctor, component->name, DOCTOR_BROKEN,
		    "Cluster %s requires a client certificate for mutual TLS, but none is "
		    "configured",
		    id);
	doctor_repair_mtls(doctor, entry, target);
}

static void report_disconnected(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const struct error *error)
{
	const char *check = entry->component->name, *id = target->view.cluster_id;
	const struct hsm_summary summary = summarize_hsms(doctor, entry, &target->view);

	/*
	 * Don't report the connection failure if the cluster has no reachable HSM or isn't
	 * initialized yet. 'localhsm doctor' also runs the rules of 'localhsm check', which report
	 * those problems.
	 */
	if (summary.reachable == 0 || !target->view.cluster_certificate ||
	    target->view.state == CLUSTER_INITIALIZE_IN_PROGRESS)
		return;
	if (!summary.is_configured_reachable && summary.is_configured_unreachable) {
		doctor_report(doctor, check, DOCTOR_BROKEN,
		    "The client can't connect to cluster %s, because the simulated 'unreachable' "
		    "fault is set on every configured HSM",
		    id);
		doctor_repair_unreachable(doctor, &target->view);
	} else if (!summary.is_configured_reachable) {
		doctor_report(doctor, check, DOCTOR_BROKEN,
		    "The HSM addresses in %s are stale. None of them belongs to an active HSM in "
		    "cluster %s",
		    config_path(entry->config), id);
		doctor_repair_addresses(doctor, entry, target);
	} else {
		report_mtls(doctor, entry, target, error);
	}
}

static void report_failure(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const struct error *error)
{
	const enum error_code code = error->code;

	if (code == ERR_HSM_DISCONNECTED) {
		report_disconnected(doctor, entry, target, error);
	} else if (code == ERR_CERTIFICATE || error->cause == CAUSE_CA_FILE) {
		report_ca(doctor, entry, target, error);
	} else if (code == ERR_CONFIG_FILE || code == ERR_CONFIG_CERTIFICATE) {
		report_mtls(doctor, entry, target, error);
	} else if (code == ERR_CONFIG_HOSTNAME) {
		doctor_report(doctor, entry->component->name, DOCTOR_BROKEN, "%s", error->text);
		doctor_repair_entry(
		    doctor, entry, target, config_ca_file(entry->config, entry->index));
	} else {
		doctor_report_unreadable(doctor, entry->component->name, error);
	}
}

/* Checks that run after the connection succeeds */

static void use_connection(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, struct connection *connection, struct known_cluster *known)
{
	const struct hsm_summary summary = summarize_hsms(doctor, entry, &target->view);
	struct error error = ERROR_INIT;

	if (!check_find(&known->report, RULE_KEY_AVAILABILITY, NULL))
		doctor_report(doctor, entry->component->name, DOCTOR_OK,
		    "Connected to %zu of %zu HSMs in %s with the settings in %s", summary.reachable,
		    target->view.n_hsms, target->view.cluster_id, config_path(entry->config));
	if (!known->users && !summary.is_slow &&
	    user_list(connection, &known->users, &known->n_users, &error) != 0)
		doctor_report_unreadable(doctor, "users", &error);
}

/*
 * Records each leniency that a connection to a cluster relies on. A leniency is a configuration
 * mistake that localhsm tolerates by default, but that AWS might reject.
 */

struct leniency_recorder {
	struct leniency_judge judge;
	bool used[LENIENCY_COUNT];
};

static bool note_leniency(void *context, enum leniency_id id)
{
	struct leniency_recorder *recorder = context;

	recorder->used[id] = true;
	return recorder->judge.allows(recorder->judge.context, id);
}

/*
 * Reports configuration mistakes that AWS might reject. localhsm tolerates them unless strict mode
 * is on. Returns true if strict mode is on and one of these mistakes made the connection fail.
 */
static bool report_leniencies(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const struct leniency_recorder *recorder)
{
	const char *check = entry->component->name;
	const char *ca_file = config_ca_file(entry->config, entry->index);
	const bool is_strict = estate_is_strict(doctor->estate);
	const enum doctor_result result = is_strict ? DOCTOR_BROKEN : DOCTOR_WARNING;
	const char *effect =
	    is_strict ? "The client can't connect, because localhsm is in strict mode and rejects "
			"configurations that might not work on AWS"
		      : "This configuration might not work on AWS. localhsm accepts it only while "
			"strict mode is off";

	if (recorder->used[LENIENCY_WRONG_PORT]) {
		doctor_report(doctor, check, result,
		    "The file %s specifies a port other than 2223 for cluster %s. %s",
		    config_path(entry->config), target->view.cluster_id, effect);
		doctor_repair_entry(doctor, entry, target, ca_file);
	}
	if (recorder->used[LENIENCY_CERTIFICATE_TIME]) {
		doctor_report(doctor, check, result,
		    "A certificate isn't valid at the current simulated time. Check the validity "
		    "dates of the certificate for cluster %s and the CA certificate in %s. %s",
		    target->view.cluster_id, ca_file, effect);
		/*
		 * A cluster's certificate can't be replaced. The only fix is to turn off strict
		 * mode, so that localhsm accepts the invalid dates.
		 */
		if (is_strict)
			doctor_localhsm(doctor, "set", "strict", "off");
	}
	return is_strict &&
	       (recorder->used[LENIENCY_WRONG_PORT] || recorder->used[LENIENCY_CERTIFICATE_TIME]);
}

/* Finds the entry's cluster. A cluster without HSMs has no address, so its CA must identify it. */
static void find_target(
    struct doctor *doctor, const struct doctor_entry *entry, struct doctor_target *target)
{
	struct doctor_target inferred;

	doctor_target_find(doctor, entry, target);
	if (target->estate || config_cluster_count(entry->config) > 1)
		return;
	doctor_target_infer(doctor, entry, false, &inferred);
	if (inferred.estate && inferred.view.n_hsms == 0)
		*target = inferred;
	else
		doctor_target_done(&inferred);
}

void doctor_check_entry(
    struct doctor *doctor, struct client *client, const struct doctor_entry *entry)
{
	const char *id = config_cluster_id(entry->config, entry->index);
	struct connection *connection = NULL;
	struct error error = ERROR_INIT;
	struct known_cluster *known;
	struct doctor_target target;
	struct leniency_recorder recorder = {0};
	bool is_explained;
	int rc;

	recorder.judge = leniency_set_judge((struct leniency_judge){note_leniency, &recorder});
	rc = client_connect(client, id[0] != '\0' ? id : NULL, &connection, &error);
	leniency_set_judge(recorder.judge);
	find_target(doctor, entry, &target);
	known = target.estate ? doctor_run_rules(doctor, entry, &target) : NULL;
	is_explained = target.estate && report_leniencies(doctor, entry, &target, &recorder);
	if (!target.estate && (rc == ERR_ESTATE_ALTERED || rc == ERR_ESTATE_DAMAGED))
		doctor_report_unreadable(doctor, entry->component->name, &error);
	else if (!target.estate)
		report_absent(doctor, entry);
	else if (rc != 0 && !is_explained)
		report_failure(doctor, entry, &target, &error);
	else if (rc == 0 && known)
		use_connection(doctor, entry, &target, connection, known);
	if (known)
		doctor_report_rules(doctor, entry, &target, known);
	doctor_target_done(&target);
}
