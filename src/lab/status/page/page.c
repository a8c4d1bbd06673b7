/*
 * Renders the status page. This file writes the summary banner, and arranges the sections that the
 * other files in this directory render.
 */
#include "lab/status/page/private.h"

#include "base/error.h"
#include "base/plural.h"
#include "base/time.h"
#include "localhsm/cluster-name.h"
#include "localhsm/estate.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/*
 * The page is refreshed at least this often, because logins, expiring tokens, and the passage of
 * time don't change the database revision.
 */
#define REFRESH_INTERVAL (15 * USEC_PER_SEC)

static const char status_page_style[] = {
#embed "status.css" suffix(, )
    '\0'};
static const char status_page_script[] = {
#embed "status.js" suffix(, )
    '\0'};

int status_page_version(
    struct estate *estate, char version[STATUS_PAGE_VERSION_SIZE], struct error *err)
{
	struct revision revision = {.is_known = false};
	const int rc = estate_revision(estate, &revision, err);

	version[0] = '\0';
	if (rc == 0 && revision.is_known)
		(void)snprintf(version, STATUS_PAGE_VERSION_SIZE, "\"%" PRIu64 "-%" PRId64 "\"",
		    revision.number, estate_now(estate) / REFRESH_INTERVAL);
	return rc;
}

/* The summary banner */

enum page_tone status_page_tone(const struct status_cluster *cluster)
{
	if (cluster->health == HEALTH_OK && cluster->has_findings)
		return PAGE_WARNING;
	return status_health_tone(cluster->health);
}

static bool is_out_of_use(const struct luna_appliance *luna)
{
	return !luna->is_reachable || !luna->is_initialized;
}

/*
 * Adds a sentence to the banner if a KMS key store or a Luna appliance needs attention. Returns
 * true if it added any text.
 */
static bool say_other_problems(struct page *page, const struct status *status)
{
	bool has_bad_store = false, has_bad_appliance = false;

	for (size_t i = 0; i < status->n_key_stores; i++)
		has_bad_store |=
		    status->key_stores[i].error[0] != '\0' || status->key_stores[i].is_orphaned;
	for (size_t i = 0; i < status->n_appliances; i++)
		has_bad_appliance |= is_out_of_use(&status->appliances[i].luna);
	if (has_bad_store)
		page_say(page,
		    " A KMS key store has a connection error, or its cluster has been deleted.");
	if (has_bad_appliance)
		page_say(page,
		    " A CloudHSM Classic (Luna) appliance is unreachable or isn't initialized.");
	return has_bad_store || has_bad_appliance;
}

/*
 * Writes a sentence such as "2 of 3 clusters are not ready", where 'condition' is "are not ready".
 */
static void say_condition(struct page *page, size_t count, size_t all, const char *condition)
{
	if (all == 1)
		page_say(page, "The cluster %s.", condition);
	else if (count == all && all == 2)
		page_say(page, "Both clusters %s.", condition);
	else if (count == all)
		page_say(page, "All %zu clusters %s.", all, condition);
	else
		page_say(page, "%zu of %zu clusters %s.", count, all, condition);
}

/*
 * Writes a sentence that says how many clusters are usable but have warnings. We don't use
 * say_condition(), because its wording, "1 of 3 clusters is usable", would suggest that the other
 * clusters are unusable.
 */
static void say_warnings(struct page *page, size_t count, size_t all)
{
	if (all == 1)
		page_say(page, "The cluster is usable, but has warnings.");
	else if (count == all)
		page_say(page, "All clusters are usable, but they have warnings.");
	else if (count == 1)
		page_say(page, "1 of %zu clusters has warnings, but is still usable.", all);
	else
		page_say(
		    page, "%zu of %zu clusters have warnings, but are still usable.", count, all);
}

/*
 * Writes the headline of the status page's banner, which describes the clusters that are in the
 * worst condition. The headline also counts any other clusters that have problems, because the
 * banner lists them too. Returns the tone (such as PAGE_BAD) that determines the banner's color.
 */
static enum page_tone say_headline(struct page *page, const struct status *status)
{
	static const struct {
		enum page_tone tone;
		bool is_usable; /* True if the cluster is usable, even if it has warnings. */
		/*
		 * The singular and plural forms of the phrase that describes this condition in the
		 * headline. If both are NULL, say_warnings() writes the headline instead.
		 */
		const char *singular, *plural_form;
	} ranks[] = {{PAGE_BAD, false, "cannot be used", "cannot be used"},
	    {PAGE_WARNING, false, "needs attention", "need attention"},
	    {PAGE_NEUTRAL, false, "is not ready", "are not ready"},
	    {PAGE_WARNING, true, NULL, NULL}, {PAGE_GOOD, true, "is healthy", "are healthy"}};
	const size_t all = status->n_clusters;

	for (size_t rank = 0; rank < ARRAY_LENGTH(ranks); rank++) {
		size_t count = 0, others = 0;

		for (size_t i = 0; i < all; i++) {
			const struct status_cluster *cluster = &status->clusters[i];

			if (status_page_tone(cluster) == ranks[rank].tone &&
			    (cluster->health == HEALTH_OK) == ranks[rank].is_usable)
				count++;
			else if (cluster->has_findings)
				others++;
		}
		if (count == 0)
			continue;
		if (ranks[rank].singular)
			say_condition(page, count, all,
			    plural(count, ranks[rank].singular, ranks[rank].plural_form));
		else
			say_warnings(page, count, all);
		if (others == 1)
			page_say(page,
			    " One other cluster also has problems, but they are less serious.");
		else if (others > 1)
			page_say(page,
			    " %zu other clusters also have problems, but they are less serious.",
			    others);
		return ranks[rank].tone;
	}
	page_say(page, "There are no clusters yet.");
	return PAGE_NEUTRAL;
}

/* Writes the cluster as a list item, with a nested item for each type of finding. */
static void put_cluster_problems(
    struct page *page, const struct status *status, const struct status_cluster *cluster)
{
	struct check_group group = {NULL, 0};

	page_say(page, "%s", cluster->cluster_id);
	if (cluster->health != HEALTH_OK)
		page_say(page, ": %s.", status_health_text(cluster->health));
	page_end_block(page, PAGE_ITEM);
	while (check_next_group(&status->checks, cluster->cluster_id, &group)) {
		page_say(page, "%s: %s",
		    group.first->severity == SEVERITY_CRITICAL ? "Critical" : "Warning",
		    check_rules[group.first->rule].title);
		if (strcmp(group.first->name, cluster->cluster_id) != 0) {
			page_say(page, ": ");
			page_quote(page, group.first->subject);
		}
		page_put(page, PAGE_DETAIL, "%s", plural_and_more(group.count, 1).text);
	}
}

static void put_other_problems(struct page *page, const struct status *status)
{
	for (size_t i = 0; i < status->n_key_stores; i++) {
		const struct status_key_store *store = &status->key_stores[i];

		if (store->is_orphaned)
			page_put(page, PAGE_ITEM,
			    "Critical: KMS can't use key store %s, because its cluster, %s, no "
			    "longer exists.",
			    store->key_store_id, store->cluster_id);
		else if (store->error[0] != '\0')
			page_put(page, PAGE_ITEM,
			    "Key store %s is in the %s state, with error code %s.",
			    store->key_store_id, store->state, store->error);
	}
	for (size_t i = 0; i < status->n_appliances; i++) {
		const struct status_appliance *appliance = &status->appliances[i];

		if (is_out_of_use(&appliance->luna))
			page_put(page, PAGE_ITEM, "Luna appliance %" PRIu64 " is %s.",
			    appliance->luna.serial, appliance->state);
	}
}

static void put_verdict(struct page *page, const struct status *status)
{
	bool has_findings = false;
	enum page_tone tone;

	page_section(page, "verdict");
	tone = say_headline(page, status);
	if (say_other_problems(page, status))
		tone = tone == PAGE_BAD ? PAGE_BAD : PAGE_WARNING;
	page_banner(page, tone);
	if (status->n_clusters == 0) {
		page_say(page, "To create a cluster, run this command: ");
		page_quote(page, "localhsm up");
		page_put(page, PAGE_PARAGRAPH, ".");
	}
	for (size_t i = 0; i < status->n_clusters; i++) {
		if (!status->clusters[i].has_findings)
			continue;
		put_cluster_problems(page, status, &status->clusters[i]);
		has_findings = true;
	}
	put_other_problems(page, status);
	if (has_findings) {
		page_say(page, "For details and fixes, run ");
		page_quote(page, "localhsm check");
		page_put(page, PAGE_PARAGRAPH, ".");
	}
	page_end_banner(page);
	page_end_section(page);
}

/* The HTML document */

static void put_location_and_time(
    struct page *page, const struct status *status, const char *location)
{
	char now[TIME_TEXT_SIZE];

	page_quote(page, location);
	page_put(page, PAGE_NOTE, " at %s UTC%s", time_format(status->now, "%Y-%m-%d %H:%M", now),
	    status->clock_offset != 0 ? " (this is the simulated time, not this machine's time)"
				      : "");
}

/*
 * Writes a notice for each twin. A twin has the real cluster's ID and name, so a reader could
 * confuse the two.
 */
static void put_twins(struct page *page, const struct status *status)
{
	size_t count = 0;

	for (size_t i = 0; i < status->n_clusters; i++) {
		if (!status->clusters[i].is_twin)
			continue;
		if (count++ == 0)
			page_section(page, "twins");
		page_say(page, "%s: ", status->clusters[i].cluster_id);
		page_put(page, PAGE_PARAGRAPH,
		    "This cluster is a twin, and has only dummy keys. This page doesn't show the "
		    "state of the real cluster.");
	}
	if (count > 0)
		page_end_section(page);
}

static void put_parts(
    struct page *page, const struct status *status, const struct status_page_session *session)
{
	put_twins(page, status);
	put_verdict(page, status);
	page_section(page, "map");
	status_page_map(page, status);
	page_end_section(page);
	status_page_appliances(page, status);
	status_page_faults(page, status);
	status_page_tasks(page, status);
	status_page_tokens(page, status);
	status_page_items(page, status, session);
	status_page_events(page, status);
	status_page_others(page, status);
}

static void put_document(struct bytes *out, const struct status *status, const char *location,
    const struct status_page_session *session)
{
	const struct page_extras extras = {
	    .style = status_page_style, .is_served = session != NULL};
	struct cluster_names names = {0};
	struct page page;

	for (size_t i = 0; i < status->n_clusters; i++) {
		if (!cluster_names_add(
			&names, status->clusters[i].cluster_id, status->clusters[i].name))
			out->failed = true;
	}
	page_begin_html(&page, "localhsm estate", &extras, out);
	page.names = &names;
	if (session) {
		bytes_append_text(out, "<p id=\"live\" role=\"status\" data-version=\"");
		page_form_say(PAGE_HTML, session->version, out);
		bytes_append_text(out, "\"></p>\n");
	}
	bytes_append_text(out, "<main>\n");
	put_location_and_time(&page, status, location);
	put_parts(&page, status, session);
	bytes_append_text(page_raw(&page), "</main>\n");
	if (session)
		bytes_append_format(out, "<script nonce=\"%s\">\n%s</script>\n", session->nonce,
		    status_page_script);
	page_end(&page);
	cluster_names_done(&names);
}

static int read_status(struct estate *estate, const struct status_page_options *options,
    struct status *status, struct error *err)
{
	struct status_query query = status_page_query(options);

	query.config = options->config;
	query.cluster_id = options->cluster_id;
	return status_read(estate, &query, status, err);
}

int status_page_write(struct bytes *out, struct estate *estate,
    const struct status_page_options *options, struct error *err)
{
	struct status_page_options shown = *options;
	struct status_page_session session;
	struct status status = {0};
	int rc = read_status(estate, options, &status, err);

	if (options->session) {
		session = *options->session;
		shown.session = &session;
	}
	/*
	 * If a list has shrunk and the requested page no longer exists, show its last page instead.
	 */
	if (rc == 0 && options->session && status_page_limit_pages(&session, &status)) {
		status_done(&status);
		rc = read_status(estate, &shown, &status, err);
	}
	if (rc == 0)
		put_document(out, &status, shown.location, shown.session);
	if (rc == 0 && bytes_failed(out))
		rc = error_raise(err, ERR_MEMORY);
	status_done(&status);
	return rc;
}
