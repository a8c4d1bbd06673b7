/*
 * Formats the output of 'localhsm status' as text. Most tables are built from the JSON output.
 *
 * The text shows what exists. It doesn't describe problems, because that is the job of 'localhsm
 * check'. Instead, it ends with one line that counts the findings and points to that command.
 *
 * Users' scripts parse this text when it isn't sent to a terminal, so keep the following stable:
 * - The first lines of the output.
 * - The columns of the cluster, Luna appliance, and subnet tables. Never omit rows from these
 *   tables, and never begin any other line with a cluster ID or a subnet ID.
 *
 * On a terminal, the address column is omitted, and the estate's location follows the clusters.
 */
#include "commands/localhsm/status-screen.h"

#include "base/bytes.h"
#include "base/plural.h"
#include "base/time.h"
#include "base/visible.h"
#include "cli/rows.h"
#include "commands/localhsm/output.h"
#include "json/json.h"
#include "lab/check-output.h"
#include "lab/status.h"
#include "localhsm/cluster-name.h"
#include "localhsm/share.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PIPE_COLUMNS 100
/* The number of usernames or key labels that are shown for each cluster without --all. */
#define NAMES_MAX 8
/* The number of entries that are shown for each table without --all. */
#define LIST_MAX 3

struct screen {
	struct bytes *out;
	const struct status_view *view;
	const struct json *answer;
	const struct cluster_names *names;
	bool shows_all;
};

static void put_fact(struct bytes *out, const char *name, const char *text)
{
	bytes_append_format(out, "%s%s: ", out->len > 0 ? "\n" : "", name);
	visible_append_line(out, text);
}

/*
 * Appends a word or phrase to the output. If the output isn't a terminal, lines are wrapped at
 * PIPE_COLUMNS.
 */
static void put_wrapped(struct bytes *out, const char *text, size_t len, const char *indent)
{
	const char *line = memrchr(bytes_text(out), '\n', out->len);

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

/* Appends a cluster's ID, and its name if it has one. */
static void put_cluster_id(const struct screen *screen, const char *id)
{
	struct bytes *out = screen->out;
	const char *name = cluster_names_find(screen->names, id);

	bytes_append_text(out, id);
	if (*name == '\0')
		return;
	bytes_append_text(out, " (");
	visible_append_line(out, name);
	bytes_append_char(out, ')');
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

/*
 * Copies a row of a table. If the row refers to a named cluster, the name is added as the last
 * column, because it can contain spaces.
 */
static struct json *copy_row(const struct screen *screen, const struct json *from)
{
	const char *id =
	    json_text(from, json_member(from, "cluster-id") ? "cluster-id" : "resource-id");
	const char *name = cluster_names_find(screen->names, id);
	struct json *row = json_copy(from);

	if (*name != '\0')
		set_cell(screen->out, row, "cluster-name", json_new_string(name));
	return row;
}

/*
 * Prints a list as a table, or nothing if the list is empty. If 'may_cut' is true, a long list is
 * truncated unless the user specified --all.
 */
static void put_list(
    const struct screen *screen, const char *title, const struct json *list, bool may_cut)
{
	const size_t count = json_count(list);
	const size_t limit = may_cut && !screen->shows_all ? LIST_MAX : count;
	const struct json *row = json_first(list);
	struct json *rows;

	if (count == 0)
		return;
	bytes_append_format(screen->out, "\n\n%s", title);
	rows = json_new_array();
	for (size_t i = 0; row && i < limit; i++, row = json_next(row))
		add_row(screen->out, rows, copy_row(screen, row));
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

	bytes_append_text(screen->out, screen->out->len > 0 ? "\n\n" : "");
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

static void put_headline(const struct screen *screen, const struct status_cluster *cluster)
{
	struct bytes *out = screen->out;
	const char *separator = output_is_terminal() ? "\n  Quorum:" : "; quorum:";

	bytes_append_text(out, "\n\nCluster ");
	put_cluster_id(screen, cluster->cluster_id);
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

/* Appends a username or a key's label. A key without a label is shown by its reference. */
static void put_name(struct bytes *out, const struct status_item *item)
{
	const char *name = item->label[0] != '\0' ? item->label : item->name;
	const char *quote = strpbrk(name, " ,") ? "\"" : "";
	char text[sizeof(item->label) + sizeof(item->name)];

	(void)snprintf(text, sizeof(text), "%s%s%s", quote, name, quote);
	put_wrapped(out, text, strlen(text), "    ");
}

/* Prints one line with a cluster's keys or, if 'role' isn't NULL, its users who have that role. */
static void put_names(const struct screen *screen, const struct status_cluster *cluster,
    const char *title, const char *role)
{
	const struct status *status = &screen->view->status;
	const struct status_list *list = role ? &status->users : &status->keys;
	size_t count = 0, shown = 0;

	for (size_t i = 0; i < list->count; i++) {
		const struct status_item *item = &list->items[i];

		if (item->cluster != cluster || (role && strcmp(item->kind, role) != 0))
			continue;
		if (count++ >= NAMES_MAX && !screen->shows_all)
			continue;
		if (shown++ == 0)
			bytes_append_format(screen->out, "\n  %s:", title);
		else
			bytes_append_char(screen->out, ',');
		put_name(screen->out, item);
	}
	bytes_append_text(screen->out, plural_and_more(count, shown).text);
}

static void put_origin(const struct screen *screen, const struct status_cluster *cluster)
{
	struct bytes *out = screen->out;

	if (cluster->is_twin)
		bytes_append_text(
		    out, "\n  This cluster is a twin of a real cluster, and has only dummy keys");
	if (!*cluster->source_backup_id)
		return;
	bytes_append_text(out, "\n  This cluster is a clone of ");
	if (*cluster->source_cluster_id)
		put_cluster_id(screen, cluster->source_cluster_id);
	else
		bytes_append_text(out, "an unknown cluster");
	bytes_append_format(out, "\n  It was restored from backup %s", cluster->source_backup_id);
}

static const char *color(enum page_tone tone)
{
	return output_is_terminal() ? screen_colour(tone) : "";
}

static const char *end_color(void)
{
	return output_is_terminal() ? SCREEN_PLAIN : "";
}

static void put_cluster(const struct screen *screen, const struct status_cluster *cluster)
{
	struct bytes *out = screen->out;

	put_headline(screen, cluster);
	put_names(screen, cluster, "Admins", user_role_name(ROLE_ADMIN));
	put_names(screen, cluster, "Crypto users", user_role_name(ROLE_CRYPTO_USER));
	put_names(screen, cluster, "Unactivated admins", user_role_name(ROLE_UNACTIVATED_ADMIN));
	put_names(screen, cluster, "Other users", user_role_name(ROLE_INCONSISTENT));
	put_names(screen, cluster, "Keys", NULL);
	put_origin(screen, cluster);
	if (cluster->health != HEALTH_OK)
		bytes_append_format(out, "\n  Health: %s%s%s",
		    color(status_health_tone(cluster->health)), status_health_name(cluster->health),
		    end_color());
	if (*cluster->state_message && cluster->state != CLUSTER_ACTIVE)
		put_paragraph(out, cluster->state_message);
	if (cluster->n_hsms > 0)
		put_hsms(out, cluster);
}

/*
 * Counts the Region's findings, as 'localhsm check' would. Returns false if none of them needs
 * attention.
 */
static bool count_findings(const struct status_view *view, size_t counts[SEVERITIES])
{
	const struct status *status = &view->status;
	bool needs_attention = false;

	for (size_t i = 0; i < status->n_clusters; i++) {
		const struct status_cluster *cluster = &status->clusters[i];
		struct check_group group = {NULL, 0};

		if (!status_view_has_region(view, cluster->region))
			continue;
		needs_attention |= cluster->has_findings;
		while (check_next_group(&status->checks, cluster->cluster_id, &group))
			counts[group.first->severity] += group.count;
	}
	for (size_t i = 0; i < status->n_key_stores; i++) {
		const struct status_key_store *store = &status->key_stores[i];

		counts[SEVERITY_CRITICAL] +=
		    store->is_orphaned && status_view_has_region(view, store->region);
	}
	return needs_attention || counts[SEVERITY_CRITICAL] > 0;
}

static void put_pointer_to_check(const struct screen *screen)
{
	const struct status_view *view = screen->view;
	struct bytes *out = screen->out;
	size_t counts[SEVERITIES] = {0};

	if (count_findings(view, counts)) {
		bytes_append_format(out, "\n\n%sFound ",
		    color(counts[SEVERITY_CRITICAL] > 0 ? PAGE_BAD : PAGE_WARNING));
		check_append_counts(out, counts);
		bytes_append_format(out, ". For details, run 'localhsm check'.%s", end_color());
	} else if (json_count(json_member(screen->answer, "clusters")) > 0) {
		bytes_append_text(out, "\n\nTo review the security and resilience of your "
				       "clusters, run 'localhsm check'.");
	}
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
		put_list(screen, title, stores, true);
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

static void put_estate(const struct screen *screen, const struct share_view *share)
{
	put_fact(screen->out, "estate", screen->view->location);
	if (json_member(screen->answer, "strict"))
		put_fact(screen->out, "strict", "on");
	if (!share->is_shared)
		return;
	put_fact(screen->out, "shared", "true");
	put_fact(screen->out, "name", share->name);
	put_fact(screen->out, "database", share->server);
}

static void put_backups_and_subnets(const struct screen *screen)
{
	const struct json *backups = json_member(screen->answer, "backups");
	const struct json *subnets = json_member(screen->answer, "subnets");

	if (screen->shows_all) {
		put_list(screen, "", backups, false);
		put_list(screen, "", subnets, false);
	} else {
		bytes_append_format(screen->out,
		    "\nnot shown: %zu %s and %zu %s (add --all to list them)",
		    COUNTED(json_count(backups), "backup"), COUNTED(json_count(subnets), "subnet"));
	}
}

static void put_screen(const struct screen *screen, const struct share_view *share)
{
	const struct status_view *view = screen->view;
	const struct json *answer = screen->answer;

	if (!output_is_terminal())
		put_estate(screen, share);
	put_cluster_table(screen);
	for (size_t i = 0; i < view->status.n_clusters; i++) {
		if (status_view_has_region(view, view->status.clusters[i].region))
			put_cluster(screen, &view->status.clusters[i]);
	}
	put_list(screen, "In progress\n", json_member(answer, "in-progress"), true);
	put_list(screen, "Quorum tokens\n", json_member(answer, "quorum-tokens"), true);
	put_kms(screen);
	if (json_member(answer, "appliances"))
		put_list(screen, "", json_member(answer, "appliances"), false);
	put_list(screen, "Other Regions (use --region to show one)\n",
	    json_member(answer, "other-regions"), false);
	bytes_append_char(screen->out, '\n');
	if (output_is_terminal())
		put_estate(screen, share);
	put_region_and_settings(screen->out, view);
	put_backups_and_subnets(screen);
	put_pointer_to_check(screen);
}

void status_screen(struct output *output, const struct status_view *view,
    const struct share_view *share, bool shows_all)
{
	struct json *answer = status_json_tree(view);
	const struct screen screen = {&output->text, view, answer, &output->names, shows_all};

	if (answer)
		put_screen(&screen, share);
	else
		output->text.failed = true;
	json_free(answer);
}
