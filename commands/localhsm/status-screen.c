/*
 * Formats the output of 'localhsm status' as text. Most tables are built from the JSON output.
 *
 * Users' scripts parse this text, so keep the following stable:
 * - The first lines of the output.
 * - The columns of the cluster, Luna appliance, and subnet tables. Never omit rows from these
 *   tables, and never begin any other line with a cluster ID or a subnet ID.
 *
 * On a terminal, the address column is omitted, and problems are printed last so that they remain
 * visible.
 */
#include "commands/localhsm/status-screen.h"

#include "base/bytes.h"
#include "base/plural.h"
#include "base/time.h"
#include "base/visible.h"
#include "cli/rows.h"
#include "commands/localhsm/output.h"
#include "json/json.h"
#include "lab/status.h"
#include "localhsm/share.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PIPE_COLUMNS 100
#define SEE_CHECK "(see 'localhsm check')"

struct screen {
	struct bytes *out;
	const struct status_view *view;
	const struct json *answer;
	size_t list_max;
};

/* Returns the formatting code 'text' if the output is a terminal, and an empty string otherwise. */
static const char *mark(const char *text)
{
	return output_is_terminal() ? text : "";
}

static void put_fact(struct bytes *out, const char *name, const char *text)
{
	bytes_append_format(out, "\n%s: ", name);
	visible_append_line(out, text);
}

/*
 * Appends a word or phrase to the output. If the output isn't a terminal, lines are wrapped at
 * PIPE_COLUMNS.
 */
static void put_wrapped(struct bytes *out, const char *text, size_t len, const char *indent)
{
	const char *line = strrchr(bytes_text(out), '\n');

	if (line && strlen(line) + len > PIPE_COLUMNS && !output_is_terminal())
		bytes_append_format(out, "\n%s", indent);
	else
		bytes_append_char(out, ' ');
	visible_append(out, VISIBLE_LINE, text, len);
}

static void put_paragraph(struct bytes *out, const char *text)
{
	bytes_append_text(out, "\n ");
	while (*text) {
		size_t len = strcspn(text, " ");

		put_wrapped(out, text, len, "  ");
		text += len + (text[len] == ' ');
	}
}

static void put_omitted_count(const struct screen *screen, uint64_t shown, uint64_t total)
{
	if (shown < total)
		bytes_append_format(screen->out,
		    "\n... and %" PRIu64 " more (run 'localhsm status --region %s --all')",
		    total - shown, screen->view->region);
}

/* The following functions build and print tables. */

static void set_cell(struct bytes *out, struct json *row, const char *name, struct json *value)
{
	if (!row)
		json_free(value);
	if (!row || !json_set(row, name, value))
		out->failed = true;
}

static void add_row(struct bytes *out, struct json *rows, struct json *row)
{
	if (!rows)
		json_free(row);
	if (!rows || !json_append(rows, row))
		out->failed = true;
}

static void finish_table(struct bytes *out, struct json *rows)
{
	if (rows)
		rows_print(rows, out);
	out->failed = out->failed || !rows;
	json_free(rows);
}

/* Prints up to 'limit' entries of a list as a table. Prints nothing if the list is empty. */
static void put_list(
    const struct screen *screen, const char *title, const struct json *list, size_t limit)
{
	const struct json *row = json_first(list);
	struct json *rows;
	size_t count = json_count(list);

	if (count == 0)
		return;
	bytes_append_format(screen->out, "\n\n%s", title);
	rows = json_new_array();
	for (size_t i = 0; row && i < limit; i++, row = json_next(row))
		add_row(screen->out, rows, json_copy(row));
	finish_table(screen->out, rows);
	put_omitted_count(screen, limit, count);
}

/* The following functions print the clusters and their HSMs. */

static void put_no_clusters(struct bytes *out, const struct status_view *view)
{
	const struct status *status = &view->status;

	if (status->n_clusters == 0)
		bytes_append_text(out, "no clusters");
	else
		bytes_append_format(out,
		    "There are no clusters in Region %s, but other Regions have %zu cluster%s (try "
		    "'localhsm status --region %s')",
		    view->region, status->n_clusters, status->n_clusters == 1 ? "" : "s",
		    status->clusters[0].region);
}

static void put_cluster_table(const struct screen *screen)
{
	/* The name is the last column, because it can contain spaces. */
	static const char *const columns[] = {
	    "cluster-id", "hsm-type", "mode", "state", "hsms", "addresses", "name"};
	const struct json *clusters = json_member(screen->answer, "clusters");
	struct json *rows;

	bytes_append_text(screen->out, "\n\n");
	if (json_count(clusters) == 0) {
		put_no_clusters(screen->out, screen->view);
		return;
	}
	rows = json_new_array();
	for (const struct json *cluster = json_first(clusters); cluster;
	     cluster = json_next(cluster)) {
		struct json *row = json_new_object();

		for (size_t i = 0; i < ARRAY_LENGTH(columns); i++) {
			const struct json *cell = json_member(cluster, columns[i]);

			if (cell && !(output_is_terminal() && strcmp(columns[i], "addresses") == 0))
				set_cell(screen->out, row, columns[i], json_copy(cell));
		}
		add_row(screen->out, rows, row);
	}
	finish_table(screen->out, rows);
}

static void set_text(struct bytes *out, struct json *row, const char *name, struct bytes *text)
{
	set_cell(out, row, name, bytes_failed(text) ? NULL : json_new_string(bytes_text(text)));
	bytes_done(text);
}

static void set_count(struct bytes *out, struct json *row, const char *name, bool is_known,
    uint64_t count, uint64_t missing)
{
	struct bytes text = BYTES_INIT;

	if (is_known)
		bytes_append_format(&text, "%" PRIu64, count);
	if (missing > 0)
		bytes_append_format(&text, "/%" PRIu64, count + missing);
	set_text(out, row, name, &text);
}

static void set_faults(struct bytes *out, struct json *row, const struct status_hsm *hsm)
{
	struct bytes text = BYTES_INIT;

	for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++) {
		if (!hsm->has_fault[kind])
			continue;
		bytes_append_format(&text, "%s%s", text.len > 0 ? ", " : "", fault_kind_name(kind));
		if (hsm->fault_amount[kind] > 0)
			bytes_append_format(&text, " (%" PRIu32 " %s)", hsm->fault_amount[kind],
			    kind == FAULT_SLOW ? "ms" : "left");
	}
	if (text.len > 0 || bytes_failed(&text))
		set_text(out, row, "faults", &text);
}

static void put_hsms(struct bytes *out, const struct status_cluster *cluster)
{
	struct json *rows = json_new_array();

	for (size_t i = 0; i < cluster->n_hsms; i++) {
		const struct status_hsm *hsm = &cluster->hsms[i];
		struct json *row = json_new_object();

		set_cell(out, row, "hsm-id", json_new_string(hsm->hsm_id));
		set_cell(out, row, "zone", json_new_string(hsm->zone));
		set_cell(out, row, "address", json_new_string(hsm->address));
		set_cell(out, row, "state", json_new_string(hsm_state_name(hsm->state)));
		set_count(out, row, "users", hsm->has_contents, hsm->users, hsm->missing_users);
		set_count(out, row, "keys", hsm->has_contents, hsm->keys, hsm->missing_keys);
		set_faults(out, row, hsm);
		add_row(out, rows, row);
	}
	bytes_append_char(out, '\n');
	finish_table(out, rows);
}

static void put_headline(struct bytes *out, const struct status_cluster *cluster)
{
	const char *separator = output_is_terminal() ? "\nQuorum:" : "; quorum:";

	bytes_append_format(out, "\n\nCluster %s", cluster->cluster_id);
	if (!cluster->has_contents)
		return;
	bytes_append_format(out, ": %zu %s", COUNTED(cluster->users, "user"));
	if (cluster->locked_users > 0)
		bytes_append_format(out, " (%" PRIu64 " locked: %s%s)", cluster->locked_users,
		    cluster->first_locked_user, cluster->locked_users > 1 ? ", ..." : "");
	bytes_append_format(out, ", %zu %s", COUNTED(cluster->keys, "key"));
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		if (cluster->quorum[service] < QUORUM_MIN)
			continue;
		bytes_append_format(out, "%s %s %u", separator, quorum_service_name(service),
		    cluster->quorum[service]);
		separator = ",";
	}
}

static void put_findings(struct bytes *out, const struct check_report *checks, const char *id)
{
	struct check_group group = {NULL, 0};

	while (check_next_group(checks, id, &group)) {
		const struct check_finding *first = group.first;
		const bool is_critical = first->severity == SEVERITY_CRITICAL;

		bytes_append_format(out, "\n%s%s%s: %s",
		    mark(screen_colour(is_critical ? PAGE_BAD : PAGE_WARNING)),
		    is_critical ? "! Critical" : "  Warning", mark(SCREEN_PLAIN),
		    check_rules[first->rule].title);
		if (strcmp(first->name, id) != 0) {
			bytes_append_char(out, ':');
			put_wrapped(out, first->subject, strlen(first->subject), "    ");
		}
		bytes_append_text(out, plural_and_more(group.count, 1).text);
	}
	if (group.first && !output_is_terminal())
		put_wrapped(out, SEE_CHECK, strlen(SEE_CHECK), "  ");
}

static void put_problems(
    struct bytes *out, const struct check_report *checks, const struct status_cluster *cluster)
{
	if (cluster->health != HEALTH_OK)
		bytes_append_format(out, "\n! %s.", status_health_text(cluster->health));
	if (cluster->health == HEALTH_UNREACHABLE)
		bytes_append_format(out,
		    "\n  To clear the fault:%slocalhsm fault clear --kind unreachable --cluster-id "
		    "%s",
		    output_is_terminal() ? "\n    " : " ", cluster->cluster_id);
	put_findings(out, checks, cluster->cluster_id);
}

static void put_cluster(
    struct bytes *out, const struct check_report *checks, const struct status_cluster *cluster)
{
	put_headline(out, cluster);
	if (cluster->is_twin)
		bytes_append_text(
		    out, "\n  This cluster is a twin of a real cluster, and has only dummy keys");
	if (*cluster->source_backup_id)
		bytes_append_format(out,
		    "\n  This cluster is a clone of %s\n  It was restored from backup %s",
		    *cluster->source_cluster_id ? cluster->source_cluster_id : "an unknown cluster",
		    cluster->source_backup_id);
	if (!output_is_terminal())
		put_problems(out, checks, cluster);
	if (*cluster->state_message && cluster->state != CLUSTER_ACTIVE)
		put_paragraph(out, cluster->state_message);
	if (cluster->n_hsms > 0)
		put_hsms(out, cluster);
}

/* The following functions report problems, such as users and keys that differ between HSMs. */

static void put_item(struct bytes *out, const struct status_item *item)
{
	const struct status_cluster *cluster = item->cluster;
	const char *also = item->is_key ? ". The key is missing on" : ". The user is missing on";
	const char *verb = item->differs ? also : " is missing on";
	struct bytes label = BYTES_INIT;

	if (item->is_key)
		visible_append_line(&label, item->label);
	if (item->is_key && item->differs)
		bytes_append_format(out, "\nKey %s \"%s\" differs between the HSMs in %s",
		    item->name, bytes_text(&label), cluster->cluster_id);
	else if (item->differs)
		bytes_append_format(out, "\nUser %s differs between the HSMs in %s", item->name,
		    cluster->cluster_id);
	else if (item->is_key)
		bytes_append_format(out, "\nKey %s \"%s\"", item->name, bytes_text(&label));
	else
		bytes_append_format(out, "\nUser %s", item->name);
	out->failed = out->failed || bytes_failed(&label);
	bytes_done(&label);
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if (((item->missing_on >> i) & 1U) == 0)
			continue;
		bytes_append_text(out, verb);
		put_wrapped(out, cluster->hsms[i].hsm_id, strlen(cluster->hsms[i].hsm_id), "  ");
		verb = ",";
	}
	put_paragraph(out, item->advice);
	if (item->command)
		bytes_append_format(out, "\n    %s%s", mark(SCREEN_UNBROKEN), item->command);
}

static void put_inconsistent(const struct screen *screen)
{
	const struct status_list *page = &screen->view->status.inconsistent;

	if (page->total == 0)
		return;
	if (page->total == 1)
		bytes_append_text(screen->out, "\n\nOne user or key is inconsistent across HSMs:");
	else
		bytes_append_format(screen->out,
		    "\n\n%" PRIu64 " users or keys are inconsistent across HSMs:", page->total);
	for (size_t i = 0; i < page->count; i++)
		put_item(screen->out, &page->items[i]);
	put_omitted_count(screen, page->count, page->total);
}

/* Reports the Region's key stores whose cluster has been deleted, and returns their number. */
static size_t put_orphaned_stores(const struct screen *screen)
{
	const struct status *status = &screen->view->status;
	size_t count = 0;

	for (size_t i = 0; i < status->n_key_stores; i++) {
		const struct status_key_store *store = &status->key_stores[i];

		if (!store->is_orphaned || !status_view_has_region(screen->view, store->region))
			continue;
		bytes_append_format(screen->out, "%s\n%s! Critical%s: %s: %s",
		    count++ == 0 ? "\n" : "", mark(screen_colour(PAGE_BAD)), mark(SCREEN_PLAIN),
		    check_rules[RULE_KEY_STORE_ORPHANED].title, store->key_store_id);
	}
	return count;
}

static void put_summary(const struct screen *screen, size_t critical, size_t warnings)
{
	struct bytes *out = screen->out;

	if (critical > 0)
		bytes_append_format(out,
		    "\n\n%sRegion %s has %zu critical %s and %zu %s " SEE_CHECK,
		    screen_colour(PAGE_BAD), screen->view->region, COUNTED(critical, "finding"),
		    COUNTED(warnings, "warning"));
	else if (warnings > 0)
		bytes_append_format(out, "\n\n%sRegion %s has %zu %s " SEE_CHECK,
		    screen_colour(PAGE_WARNING), screen->view->region,
		    COUNTED(warnings, "warning"));
	else
		bytes_append_format(out, "\n\n%sRegion %s has no critical findings or warnings",
		    screen_colour(PAGE_GOOD), screen->view->region);
	bytes_append_text(out, "." SCREEN_PLAIN);
}

/*
 * Prints the problems found in the clusters, followed by a summary. On a terminal, this is the last
 * section of the status output.
 */
static void put_all_problems(const struct screen *screen)
{
	const struct status *status = &screen->view->status;
	size_t counts[SEVERITIES] = {0};

	put_inconsistent(screen);
	for (size_t i = 0; i < status->n_clusters; i++) {
		const struct status_cluster *cluster = &status->clusters[i];
		struct check_group group = {NULL, 0};

		if (!status_view_has_region(screen->view, cluster->region))
			continue;
		while (check_next_group(&status->checks, cluster->cluster_id, &group))
			counts[group.first->severity] += group.count;
		if (group.first)
			bytes_append_format(screen->out, "\n\nFindings in %s", cluster->cluster_id);
		put_problems(screen->out, &status->checks, cluster);
	}
	counts[SEVERITY_CRITICAL] += put_orphaned_stores(screen);
	if (json_count(json_member(screen->answer, "clusters")) > 0 ||
	    counts[SEVERITY_CRITICAL] > 0)
		put_summary(screen, counts[SEVERITY_CRITICAL], counts[SEVERITY_WARNING]);
}

/* The following functions print the KMS resources, the simulated clock, and the settings. */

static void put_kms(const struct screen *screen)
{
	const struct status_view *view = screen->view;
	struct status_kms kms = status_sum_up(&view->status, view->region).kms;
	const struct json *stores = json_member(json_member(screen->answer, "kms"), "key-stores");
	char title[128];

	if (!*kms.region)
		return;
	(void)snprintf(title, sizeof(title), "KMS: %zu %s (%" PRIu64 " enabled), %" PRIu64 " %s%s",
	    COUNTED(kms.keys, "key"), kms.enabled_keys, kms.aliases,
	    plural(kms.aliases, "alias", "aliases"), json_count(stores) > 0 ? "\n" : "");
	if (json_count(stores) > 0)
		put_list(screen, title, stores, screen->list_max);
	else
		bytes_append_format(screen->out, "\n\n%s", title);
}

static void put_offset(struct bytes *out, int64_t offset)
{
	static const struct {
		int64_t seconds;
		char letter;
	} units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
	int64_t left = ((offset < 0 ? -offset : offset) + USEC_PER_SEC - 1) / USEC_PER_SEC;
	struct bytes span = BYTES_INIT;

	for (size_t i = 0; i < ARRAY_LENGTH(units); left %= units[i++].seconds) {
		if (left >= units[i].seconds)
			bytes_append_format(
			    &span, "%" PRId64 "%c", left / units[i].seconds, units[i].letter);
	}
	bytes_append_format(out,
	    offset < 0 ? "\n  The simulated clock is %s behind this machine's clock."
		       : "\n  The simulated clock is %s ahead of this machine's clock.",
	    bytes_text(&span));
	out->failed = out->failed || bytes_failed(&span);
	bytes_done(&span);
}

static void put_region_and_settings(struct bytes *out, const struct status_view *view)
{
	const struct status *status = &view->status;
	char text[TIME_TEXT_SIZE + 64];

	bytes_append_char(out, '\n');
	put_fact(out, "region", view->region);
	put_fact(out, "clock", time_format(status->now, TIME_RFC3339, text));
	if (status->clock_offset != 0)
		put_offset(out, status->clock_offset);
	if (status->n_settings > 0)
		bytes_append_text(out, "\nsettings:");
	for (size_t i = 0; i < status->n_settings; i++) {
		(void)snprintf(text, sizeof(text), "%s %s%s", status->settings[i].name,
		    status->settings[i].value, i + 1 < status->n_settings ? "," : "");
		put_wrapped(out, text, strlen(text), "          ");
	}
}

static void put_head(const struct screen *screen, const struct share_view *share)
{
	bytes_append_text(screen->out, "estate: ");
	visible_append_line(screen->out, screen->view->location);
	if (json_member(screen->answer, "strict"))
		put_fact(screen->out, "strict", "on");
	if (!share->is_shared)
		return;
	put_fact(screen->out, "shared", "true");
	put_fact(screen->out, "name", share->name);
	put_fact(screen->out, "database", share->server);
}

void status_screen(struct bytes *out, const struct status_view *view,
    const struct share_view *share, bool shows_all)
{
	struct json *answer = status_json_tree(view);
	const size_t limit = shows_all ? SIZE_MAX : SCREEN_LIST_MAX;
	const struct screen screen = {out, view, answer, limit};

	if (!answer) {
		out->failed = true;
		return;
	}
	put_head(&screen, share);
	put_cluster_table(&screen);
	for (size_t i = 0; i < view->status.n_clusters; i++) {
		if (status_view_has_region(view, view->status.clusters[i].region))
			put_cluster(out, &view->status.checks, &view->status.clusters[i]);
	}
	if (!output_is_terminal())
		put_inconsistent(&screen);
	put_list(&screen, "In progress\n", json_member(answer, "in-progress"), limit);
	put_list(&screen, "Quorum tokens\n", json_member(answer, "quorum-tokens"), limit);
	put_list(&screen, "", json_member(answer, "backups"), limit);
	put_kms(&screen);
	if (!output_is_terminal())
		(void)put_orphaned_stores(&screen);
	put_list(&screen, "Other Regions (use --region to show one)\n",
	    json_member(answer, "other-regions"), SIZE_MAX);
	put_region_and_settings(out, view);
	if (json_member(answer, "appliances"))
		put_list(&screen, "", json_member(answer, "appliances"), SIZE_MAX);
	put_list(&screen, "", json_member(answer, "subnets"), SIZE_MAX);
	if (output_is_terminal())
		put_all_problems(&screen);
	json_free(answer);
}
