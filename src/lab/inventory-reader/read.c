/*
 * Parses saved cloudhsm-cli and AWS CLI output. The files are already in memory, so this code does
 * no I/O.
 *
 * The first pass reads only the cluster descriptions, because all other output must be assigned to
 * a cluster. The second pass reads everything else. finish() then merges duplicate keys, fills in
 * default values, and checks that no keys are missing.
 */
#include "lab/inventory-reader/private.h"

#include "base/error.h"
#include "lab/inventory-reader/sdk3.h"

/*
 * Reports paginated output that has no last page. A missing page in the middle can't be detected,
 * because a page doesn't include the token that requested it.
 */
static void check_paging(
    struct saved_inventory *saved, const struct reader_paging *paging, const char *command)
{
	if (paging->continued && !paging->has_last)
		reader_gap(saved, NULL, paging->continued,
		    "the saved output is paginated, and its last page is missing. Run '%s' again "
		    "without --max-items or --no-paginate",
		    command);
	else if (paging->continued)
		reader_note(saved, NULL, paging->continued,
		    "the output of '%s' is paginated, and localhsm can't tell whether a page is "
		    "missing. localhsm assumes that all of the pages were saved",
		    command);
}

static void finish(const struct inventory_reader *reader)
{
	struct saved_inventory *saved = reader->saved;
	size_t backups = 0;

	check_paging(saved, &reader->clusters, "describe-clusters");
	check_paging(saved, &reader->backups, "describe-backups");
	for (size_t i = 0; i < saved->n_clusters && !saved->pool.failed; i++) {
		struct listed_cluster *cluster = &saved->clusters[i];

		reader_compare_lists(saved, cluster);
		sdk3_compare_servers(cluster);
		sdk3_make_keys(saved, cluster);
		reader_merge_keys(cluster);
		reader_assume_defaults(saved, cluster);
		reader_count_keys(saved, cluster);
		reader_filter_keys(saved, cluster);
		backups += cluster->n_backups;
	}
	saved->has_backups =
	    reader->backups.has_last || (backups > 0 && !reader->backups.continued);
	if (saved->n_clusters > 0 && backups == 0 && !reader->backups.has_last)
		reader_note_backups(saved, NULL,
		    "the inventory is missing the output of 'describe-backups', so localhsm "
		    "assumes that there are no backups");
	reader_find_orphaned_stores(reader);
	reader_find_clones(saved);
}

int saved_inventory_read_files(
    struct saved_file *files, size_t count, struct saved_inventory *saved, struct error *err)
{
	struct inventory_reader reader = {
	    .saved = saved, .files = files, .n_files = count, .clusters_only = true};

	if (!reader_compile_prefixes(&reader.prefixes))
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < count; i++) {
		if (files[i].modified > saved->modified)
			saved->modified = files[i].modified;
		reader_read_file(&reader, &files[i]);
	}
	reader_assign_folders(&reader);
	reader.clusters_only = false;
	for (size_t i = 0; i < count; i++)
		reader_read_file(&reader, &files[i]);
	regfree(&reader.prefixes);
	finish(&reader);
	return pool_check(&saved->pool, err);
}
