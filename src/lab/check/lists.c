/* Checks real clusters by their lists. */
#include "lab/check/checker.h"

#include "base/error.h"
#include "localhsm/cluster-name.h"

#include <string.h>

/* Of one cluster. A broken file can have a gap for each key. */
#define GAPS_NAMED_MAX 10

static void report_gaps(struct check_report *report, const struct lists *lists, const char *id)
{
	size_t count = 0;

	for (size_t i = 0; i < lists->n_notes; i++) {
		const struct lists_note *note = &lists->notes[i];
		const size_t len = strlen(note->reason);

		if (note->is_gap && strcmp(note->cluster_id, id) == 0 && count++ < GAPS_NAMED_MAX)
			check_omit(report, RULE_COUNT, id, "The lists have a gap. %s: %s%s",
			    note->what, note->reason,
			    len > 0 && note->reason[len - 1] == '.' ? "" : ".");
	}
	if (count > GAPS_NAMED_MAX)
		check_omit(report, RULE_COUNT, id, "The lists have %zu more gaps.",
		    count - GAPS_NAMED_MAX);
}

static int check_cluster(const struct lists *lists, const struct listed_cluster *cluster,
    enum severity least, struct check_report *report, struct error *err)
{
	struct pool pool = {0};
	struct inventory inventory;
	int rc = inventory_from_lists(&pool, lists, cluster, report->now, &inventory, err);

	if (rc == 0)
		rc = check_apply(&inventory, least, report, err);
	/* describe-clusters also shows the clusters that nobody has collected. */
	if (rc == 0 && inventory.has_contents && cluster->cluster_id[0] != '\0')
		report_gaps(report, lists, cluster->cluster_id);
	pool_done(&pool);
	return rc;
}

static void report_left_out(struct check_report *report, const struct lists *lists, const char *id)
{
	report_gaps(report, lists, "");
	for (size_t i = 0; !id && i < lists->n_idle; i++)
		check_omit(report, RULE_COUNT, lists->idle[i],
		    "The cluster is not in service: it is not activated yet, or is being deleted.");
}

int check_lists(const char *directory, int64_t now, const struct check_request *request,
    struct check_report *report, struct error *err)
{
	const char *id = request->cluster_id;
	struct lists lists = LISTS_INIT;
	struct cluster_choice choice;
	int rc = lists_read(directory, &lists, err);

	if (rc == 0)
		rc = lists_resolve_name(&lists, &choice, &id, err);
	report->is_from_lists = true;
	report->now = now;
	for (size_t i = 0; rc == 0 && i < lists.n_clusters; i++) {
		if (!id || strcmp(lists.clusters[i].cluster_id, id) == 0)
			rc = check_cluster(&lists, &lists.clusters[i], request->least, report, err);
	}
	if (rc == 0 && report->n_clusters == 0)
		rc = error_raisef(err, ERR_LAB,
		    "There is no cluster %s in the lists, or it is not in service. Collect it too, "
		    "with --cluster-id",
		    id);
	if (rc == 0)
		report_left_out(report, &lists, id);
	lists_done(&lists);
	return rc == 0 ? check_sort(report, err) : rc;
}
