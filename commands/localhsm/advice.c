/* Suggests next steps after a command adds clusters to the client configuration. */
#include "commands/localhsm/advice.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/quoted.h"
#include "base/visible.h"
#include "cli/command.h"
#include "commands/common/annotate.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config-hints.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/snapshot.h"

#include <string.h>

size_t advice_count_clusters(const struct config *config)
{
	return config_is_template(config) ? 0 : config_cluster_count(config);
}

/* Returns true if the cluster no longer exists. If the lookup fails, assumes that it exists. */
static bool is_gone(struct estate *estate, const char *cluster_id)
{
	struct error ignored = ERROR_INIT;
	bool there = true;

	return *cluster_id && estate_has_cluster(estate, cluster_id, &there, &ignored) == 0 &&
	       !there;
}

/* Returns true if the estate has no record of a cluster, not even of its deletion. */
static bool is_unknown(struct estate *estate, const char *cluster_id)
{
	struct error ignored = ERROR_INIT;
	bool known = true;

	return *cluster_id && estate_knows_cluster(estate, cluster_id, &known, &ignored) == 0 &&
	       !known;
}

void advise_several(struct command_context *context, struct estate *estate,
    const struct config *config, size_t before)
{
	size_t count = advice_count_clusters(config);
	struct bytes text = BYTES_INIT, lines = BYTES_INIT, removals = BYTES_INIT;
	struct cluster_names names = {.count = 0};
	bool has_unknown = false;

	if (count < 2 || count <= before)
		return;
	annotate_read_names(estate, &names);
	bytes_append_format(&text,
	    "The configuration now has %zu clusters, so cloudhsm-cli commands need one of these "
	    "options to select a cluster:",
	    count);
	for (size_t i = 0; i < count; i++) {
		const char *id = config_cluster_id(config, i);
		struct bytes *list = is_gone(estate, id) ? &removals : &lines;

		has_unknown = has_unknown || is_unknown(estate, id);
		bytes_append_text(list, "\n  ");
		if (list == &removals)
			quoted_append_words(list, "configure-cli", "remove-cluster");
		quoted_append_words(list, "--cluster-id", id);
		if (list == &lines && *cluster_names_find(&names, id) != '\0') {
			bytes_append_text(list, " (");
			visible_append_line(list, cluster_names_find(&names, id));
			bytes_append_char(list, ')');
		}
	}
	cluster_names_done(&names);
	if (removals.len > 0)
		bytes_append_format(&lines,
		    "\n"
		    "The other configured clusters aren't in this estate. To remove them, run%s",
		    bytes_text(&removals));
	if (has_unknown)
		bytes_append_text(&lines, "\n" CONFIG_OTHER_ESTATE_HINT ".");
	context_warn_lines_after(context, bytes_text(&text), bytes_text(&lines));
	bytes_done(&removals);
	bytes_done(&lines);
	bytes_done(&text);
}

void advise_variables(struct command_context *context)
{
	context_hint_lines_after(context,
	    "To set a shell variable to the ID of each named cluster, run:",
	    "\n  eval \"$(localhsm env)\"");
}

static size_t count_hsms_in(const struct cluster_view *cluster, const char *zone)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster->n_hsms; i++)
		count += strcmp(cluster->hsms[i].availability_zone, zone) == 0;
	return count;
}

/*
 * Returns the Availability Zone in which the cluster has the fewest HSMs. The cluster must have at
 * least one subnet.
 */
static const char *advice_next_zone(const struct cluster_view *cluster)
{
	const char *best = cluster->subnets[0].zone;

	for (size_t i = 1; i < cluster->n_subnets; i++) {
		if (count_hsms_in(cluster, cluster->subnets[i].zone) < count_hsms_in(cluster, best))
			best = cluster->subnets[i].zone;
	}
	return best;
}

/*
 * Prints a hint that explains how to use keys in a cluster that has only one HSM. 'is_only' is true
 * if no other cluster is configured. With several clusters, 'configure-cli
 * --disable-key-availability-check' would fail, so the hint doesn't suggest it.
 */
static void advise_single_hsm(
    struct command_context *context, const struct cluster_view *cluster, bool is_only)
{
	const char *zone = advice_next_zone(cluster);
	struct bytes text = BYTES_INIT;

	bytes_append_text(&text, "By default, clients use a key only if at least two HSMs have it, "
				 "but this cluster has one HSM. Run ");
	if (is_only)
		bytes_append_text(&text, "'configure-cli --disable-key-availability-check', or ");
	bytes_append_format(&text,
	    "'localhsm cloudhsmv2 create-hsm --cluster-id %s --availability-zone %s",
	    cluster->cluster_id, zone);
	/* An Availability Zone's name is the Region name followed by one letter. */
	if (strncmp(zone, estate_region_at(0), strlen(zone) - 1) != 0)
		bytes_append_format(&text, " --region %.*s", (int)strlen(zone) - 1, zone);
	bytes_append_text(&text, "' and wait until describe-clusters shows the new HSM as ACTIVE.");
	context_hint_after(context, bytes_text(&text));
	bytes_done(&text);
}

void advise_beginning(struct command_context *context, const struct config *config,
    const struct cluster_view *cluster, bool has_new_admin)
{
	bool is_only = advice_count_clusters(config) < 2;
	struct bytes text = BYTES_INIT;

	bytes_append_text(&text, "To begin, run 'cloudhsm-cli interactive");
	if (!is_only)
		bytes_append_format(&text, " --cluster-id %s", cluster->cluster_id);
	bytes_append_text(&text, has_new_admin
				     ? "', and then enter 'login --username admin --role admin'"
				     : "', and then log in as one of the users from the backup");
	context_hint_after(context, bytes_text(&text));
	bytes_done(&text);
	if (cluster->n_hsms == 1)
		advise_single_hsm(context, cluster, is_only);
}
