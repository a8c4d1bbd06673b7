/*
 * Parses saved cloudhsm-cli and AWS CLI output. The files are already in memory, so this code does
 * no I/O.
 *
 * The first pass reads only the cluster descriptions, because all other output must be assigned to
 * a cluster. The second pass reads everything else. finish() then merges duplicate keys, fills in
 * default values, and checks that no keys are missing.
 */
#include "lab/lists/private.h"

#include "base/error.h"
#include "lab/lists/sdk3.h"

#include <stdlib.h>

/*
 * Reports paginated output that has no last page. A missing page in the middle can't be detected,
 * because a page doesn't include the token that requested it.
 */
static void check_paging(
    struct lists *lists, const struct lists_paging *paging, const char *command)
{
	if (paging->continued && !paging->has_last)
		lists_gap(lists, NULL, paging->continued,
		    "the saved output is paginated, and its last page is missing. Run '%s' again "
		    "without --max-items or --no-paginate",
		    command);
	else if (paging->continued)
		lists_note(lists, NULL, paging->continued,
		    "the output of '%s' is paginated, and localhsm can't tell whether a page is "
		    "missing. localhsm assumes that all of the pages were saved",
		    command);
}

static void finish(const struct lists_reader *reader)
{
	struct lists *lists = reader->lists;
	size_t backups = 0;

	check_paging(lists, &reader->clusters, "describe-clusters");
	check_paging(lists, &reader->backups, "describe-backups");
	for (size_t i = 0; i < lists->n_clusters && !lists->pool.failed; i++) {
		struct listed_cluster *cluster = &lists->clusters[i];

		sdk3_compare_servers(cluster);
		sdk3_make_keys(lists, cluster);
		lists_merge_keys(cluster);
		lists_assume_defaults(lists, cluster);
		lists_count_keys(lists, cluster);
		lists_filter_keys(lists, cluster);
		backups += cluster->n_backups;
	}
	lists->has_backups =
	    reader->backups.has_last || (backups > 0 && !reader->backups.continued);
	if (lists->n_clusters > 0 && backups == 0 && !reader->backups.has_last)
		lists_note_backups(lists, NULL,
		    "the inventory is missing the output of 'describe-backups', so localhsm "
		    "assumes that there are no backups");
	lists_find_orphaned_stores(reader);
	lists_find_clones(lists);
}

int lists_read_files(struct lists_file *files, size_t count, struct lists *lists, struct error *err)
{
	struct lists_reader reader = {
	    .lists = lists, .files = files, .n_files = count, .clusters_only = true};

	if (!lists_compile_prefixes(&reader.prefixes))
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < count; i++) {
		if (files[i].modified > lists->modified)
			lists->modified = files[i].modified;
		lists_read_file(&reader, &files[i]);
	}
	lists_assign_folders(&reader);
	reader.clusters_only = false;
	for (size_t i = 0; i < count; i++)
		lists_read_file(&reader, &files[i]);
	regfree(&reader.prefixes);
	finish(&reader);
	return pool_check(&lists->pool, err);
}
