/* Handles the parts of 'localhsm up' that concern the source of a clone. */
#include "commands/localhsm/up-clone.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/command.h"
#include "commands/common/annotate.h"
#include "commands/localhsm/cluster-choice.h"
#include "lab/compare.h"
#include "lab/up.h"

#include <stdio.h>
#include <stdlib.h>

static size_t count_lasting_hsms(const struct cluster_view *cluster)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster->n_hsms; i++)
		count += cluster->hsms[i].state != HSM_DELETE_IN_PROGRESS;
	return count;
}

int up_clone_prepare(struct estate *estate, const struct args *args, struct cluster_choice *source,
    struct lab_cluster_request *request, const char **region, struct error *err)
{
	struct estate *regional = NULL;
	struct cluster_view view;
	int rc;

	request->source_cluster_id = args_text_by_name(args, "clone-of");
	rc = estate_resolve_name(estate, source, &request->source_cluster_id, err);
	if (rc == 0)
		rc =
		    lab_describe_cluster(estate, request->source_cluster_id, &regional, &view, err);
	if (rc != 0)
		return rc;
	if (!args_has_by_name(args, "region"))
		*region = estate_chosen_region(regional);
	if (!args_has_by_name(args, "hsm-type"))
		request->hsm_type = hsm_type_name(view.type);
	if (!args_has_by_name(args, "hsms") && count_lasting_hsms(&view) > 0)
		request->hsms = count_lasting_hsms(&view);
	cluster_view_done(&view);
	return 0;
}

bool up_clone_find_source(
    struct estate *estate, const struct cluster_view *clone, struct cluster_choice *source)
{
	const char *id = clone->source_backup_id;
	const struct describe_backups_request request = {.backup_ids = &id, .n_backup_ids = 1};
	struct backup_view *backups = NULL;
	struct error ignored = ERROR_INIT;
	char *next_token = NULL;
	size_t count = 0;

	if (*id == '\0' ||
	    estate_describe_backups(estate, &request, &backups, &count, &next_token, &ignored) != 0)
		return false;
	if (count > 0)
		(void)snprintf(source->id, sizeof(source->id), "%s", backups[0].cluster_id);
	backup_views_free(backups, count);
	free(next_token);
	return count > 0;
}

static bool is_inconsistency(const struct difference *difference)
{
	return difference->kind == DIFFERENCE_USER_COVERAGE ||
	       difference->kind == DIFFERENCE_KEY_COVERAGE;
}

void up_clone_warn_of_differences(struct command_context *context, struct estate *estate,
    const char *source_id, const struct cluster_view *clone, bool is_fresh)
{
	const struct compare_request request = {
	    .source_id = source_id, .destination_id = clone->cluster_id};
	struct cluster_names names = {.count = 0};
	struct error ignored = ERROR_INIT;
	struct bytes text = BYTES_INIT;
	struct comparison comparison;
	size_t known, inconsistencies = 0;

	/* The source may have been deleted, or have no HSMs. There is then nothing to compare. */
	if (compare_clusters(estate, &request, &comparison, &ignored) != 0)
		return;
	known = comparison.count - compare_count_unknown(&comparison);
	for (size_t i = 0; i < comparison.count; i++)
		inconsistencies += is_inconsistency(&comparison.differences[i]);
	comparison_done(&comparison);
	if (known == 0)
		return;
	if (is_fresh || known == inconsistencies)
		bytes_append_format(&text,
		    "The HSMs of cluster %s are inconsistent, so the clone doesn't match all of "
		    "them.",
		    source_id);
	else
		bytes_append_format(&text,
		    "Cluster %s has changed since backup %s was taken, so the clone doesn't have "
		    "those changes. For an up-to-date clone, use --clone-of instead.",
		    source_id, clone->source_backup_id);
	annotate_read_names(estate, &names);
	bytes_append_format(&text, " To see the differences, run 'localhsm compare %s %s'",
	    cluster_argument(&names, source_id), cluster_argument(&names, clone->cluster_id));
	context_warn_after(context, bytes_text(&text));
	cluster_names_done(&names);
	bytes_done(&text);
}
