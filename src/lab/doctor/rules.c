/*
 * Runs the rules of 'localhsm check' on a configured cluster, and reports their findings as part of
 * the diagnosis.
 */
#include "base/plural.h"
#include "lab/doctor/checks.h"
#include "localhsm/config.h"

#include <string.h>

/* If a rule has more findings than this, they are summarized in one line. */
#define LINES_MAX 3

struct known_cluster *doctor_run_rules(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target)
{
	const struct check_request request = {
	    target->view.cluster_id, entry->config, SEVERITY_WARNING};
	bool has_certificate = false;
	const char *certificate =
	    config_mtls_certificate(entry->config, entry->index, &has_certificate);
	struct known_cluster fresh = {
	    .needs_two_hsms = config_key_availability_check(entry->config, entry->index),
	    .certificate = pool_text(&doctor->pool, has_certificate ? certificate : "")};
	struct known_cluster *known;
	struct error error = ERROR_INIT;

	/*
	 * Running the rules is slow because they read every key, so reuse an earlier result for
	 * this cluster if the client settings are the same.
	 */
	for (size_t i = 0; i < doctor->n_clusters; i++) {
		known = &doctor->clusters[i];
		if (strcmp(known->report.clusters->cluster_id, request.cluster_id) != 0)
			continue;
		if (known->needs_two_hsms == fresh.needs_two_hsms &&
		    strcmp(known->certificate, fresh.certificate) == 0)
			return known;
		fresh.is_reported = true;
	}
	if (check_estate(doctor->estate, &request, &fresh.report, &error) != 0) {
		doctor_report_unreadable(doctor, "cluster", &error);
	} else {
		known = POOL_ADD(&doctor->pool, doctor->clusters, doctor->n_clusters);
		*known = fresh;
		if (!doctor->pool.failed)
			return known;
	}
	check_report_done(&fresh.report);
	return NULL;
}

static const char *check_name_for(const struct check_finding *finding,
    const struct doctor_entry *entry, const struct doctor_target *target)
{
	static const char *const names[RULE_COUNT] = {[RULE_HSM_FAULT] = "faults",
	    [RULE_ADMINS_LOCKED] = "users",
	    [RULE_ADMIN_PASSWORD] = "users",
	    [RULE_ONE_ADMIN] = "users",
	    [RULE_QUORUM_UNMET] = "users",
	    [RULE_QUORUM_NO_SPARE] = "users",
	    [RULE_INCONSISTENT_USER] = "users",
	    [RULE_INCONSISTENT_PASSWORD] = "users",
	    [RULE_LOCKED_USER] = "users",
	    [RULE_USER_CAPACITY] = "users",
	    [RULE_KEY_CAPACITY] = "keys"};
	const enum rule_id rule = finding->rule;

	if (rule == RULE_NOT_READY && target->view.state == CLUSTER_INITIALIZED)
		return "users";
	if (rule == RULE_NOT_READY || rule == RULE_NO_HSM || rule == RULE_UNREACHABLE ||
	    rule == RULE_KEY_AVAILABILITY || rule == RULE_MTLS_CLIENT_EXPIRY)
		return entry->component->name;
	if (rule == RULE_LOCKED_APPROVER && !finding->label)
		return "users";
	/*
	 * Skip the rule about rejected client certificates, because 'localhsm doctor' has already
	 * tested the connection of each program and library.
	 */
	if (rule == RULE_MTLS_CLIENT)
		return "";
	if (names[rule])
		return names[rule];
	return finding->label ? "keys" : "cluster";
}

/*
 * Returns true if the finding has a repair command that should be shown for the program or library
 * being checked. For a library, we hide commands that log in with cloudhsm-cli, because the CLI
 * might be configured differently from the library.
 */
static bool has_command(const struct doctor_entry *entry, const struct check_finding *finding)
{
	return finding->command &&
	       (!finding->terms.user || strcmp(entry->component->name, CONFIG_CLI) == 0);
}

static bool needs_session(const struct doctor_entry *entry, const struct check_finding *finding)
{
	return has_command(entry, finding) && finding->terms.needs_session;
}

static const char *explain_repair(
    struct doctor *doctor, const struct doctor_entry *entry, const struct check_finding *finding)
{
	if (needs_session(entry, finding))
		return pool_format(
		    &doctor->pool, " After you log in, enter this command: %s", finding->command);
	return finding->needs_restore && !has_command(entry, finding)
		   ? " Loading a snapshot replaces your entire estate, so you lose all changes "
		     "made since the snapshot."
		   : "";
}

/*
 * Adds the repair command for a finding from 'localhsm check', along with any steps that are needed
 * to update this host's client configuration.
 */
static void repair(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const struct check_finding *finding)
{
	const struct cluster_view *view = &target->view;

	if (finding->rule == RULE_NOT_READY && view->state == CLUSTER_UNINITIALIZED &&
	    !finding->command)
		doctor_repair_uninitialized(doctor, entry, target);
	else if (needs_session(entry, finding))
		doctor_add_steps(doctor, "cloudhsm-cli interactive");
	else if (has_command(entry, finding))
		doctor_add_steps(doctor, finding->command);
	else if (finding->needs_restore)
		doctor_add_steps(doctor, "localhsm snapshot load --replace <FILE>");
	else
		doctor_localhsm(doctor, "check", "--cluster-id", view->cluster_id);
	if (finding->rule == RULE_NO_HSM && finding->command && view->cluster_certificate)
		doctor_repair_addresses(doctor, entry, target);
}

/*
 * Reports the findings that belong under the heading 'check', such as "users" or "keys". Returns
 * true if there were any.
 */
static bool report_findings(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const struct check_report *found, const char *check)
{
	const char *id = target->view.cluster_id;
	const size_t before = doctor->n_findings;

	for (struct check_group group = {NULL, 0}; check_next_group(found, id, &group);) {
		const struct check_finding *first = group.first;
		const enum doctor_result result =
		    first->severity == SEVERITY_CRITICAL ? DOCTOR_BROKEN : DOCTOR_WARNING;

		if (strcmp(check_name_for(first, entry, target), check) != 0)
			continue;
		if (group.count > LINES_MAX) {
			doctor_report(doctor, check, result, "%s: %s: %s%s", id,
			    check_rules[first->rule].title, first->subject,
			    plural_and_more(group.count, 1).text);
			doctor_localhsm(doctor, "check", "--cluster-id", id);
			if (!doctor->pool.failed)
				doctor->findings[doctor->n_findings - 1].is_summary = true;
		}
		for (size_t i = 0; group.count <= LINES_MAX && i < group.count; i++) {
			doctor_report(doctor, check, result, "%s%s%s: %s %s%s", id,
			    first[i].label ? ", key " : "", first[i].label ? first[i].subject : "",
			    first[i].message, first[i].advice,
			    explain_repair(doctor, entry, &first[i]));
			repair(doctor, entry, target, &first[i]);
		}
	}
	return doctor->n_findings > before;
}

void doctor_report_rules(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, struct known_cluster *known)
{
	const char *id = target->view.cluster_id;
	const struct check_report *found = &known->report;
	size_t first;

	report_findings(doctor, entry, target, found, entry->component->name);
	if (known->is_reported)
		return;
	known->is_reported = true;
	first = doctor->n_findings;
	if (!report_findings(doctor, entry, target, found, "faults"))
		doctor_report(
		    doctor, "faults", DOCTOR_OK, "The HSMs in %s have no injected faults", id);
	if (!report_findings(doctor, entry, target, found, "users"))
		doctor_report(doctor, "users",
		    found->clusters->users > 0 ? DOCTOR_OK : DOCTOR_SKIPPED,
		    found->clusters->users > 0
			? "Cluster %s has been activated, and has no locked users"
			: "The users in cluster %s weren't checked because "
			  "the cluster isn't available",
		    id);
	report_findings(doctor, entry, target, found, "keys");
	report_findings(doctor, entry, target, found, "cluster");
	for (size_t i = first; i < doctor->n_findings; i++)
		doctor->findings[i].cluster_id = pool_text(&doctor->pool, id);
}
