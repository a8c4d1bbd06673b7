/* Reads files into a twin, step by step. Nothing here touches the disk or an estate. */
#include "lab/lists/private.h"

#include "base/error.h"
#include "lab/lists/sdk3.h"

#include <stdlib.h>

/* A page does not say which token it answers, so only a missing last page is certain. */
static void check_paging(struct twin *twin, const struct twin_paging *paging, const char *command)
{
	if (paging->continued && !paging->has_last)
		twin_gap(twin, NULL, paging->continued,
		    "it has a NextToken, and no file has the last page. Run '%s' without "
		    "--max-items and --no-paginate",
		    command);
	else if (paging->continued)
		twin_note(twin, NULL, paging->continued,
		    "it has a NextToken; all pages of '%s' up to the last are presumed to be there",
		    command);
}

static void finish(const struct twin_reader *reader)
{
	struct twin *twin = reader->twin;
	size_t backups = 0;

	check_paging(twin, &reader->clusters, "describe-clusters");
	check_paging(twin, &reader->backups, "describe-backups");
	for (size_t i = 0; i < twin->n_clusters && !twin->no_memory; i++) {
		struct twin_cluster *cluster = &twin->clusters[i];

		sdk3_make_keys(twin, cluster);
		twin_merge_keys(cluster);
		twin_presume(twin, cluster);
		twin_count_keys(twin, cluster);
		twin_sift_keys(twin, cluster);
		backups += cluster->n_backups;
	}
	twin->has_backups = reader->backups.has_last || (backups > 0 && !reader->backups.continued);
	if (twin->n_clusters > 0 && backups == 0 && !reader->backups.has_last)
		twin_note_backups(
		    twin, NULL, "no file has the answer of 'describe-backups'; none are presumed");
	twin_match(twin);
}

int twin_read_files(
    const struct twin_file *files, size_t count, struct twin *twin, struct error *err)
{
	struct twin_reader reader = {
	    .twin = twin, .files = files, .n_files = count, .clusters_only = true};

	if (!twin_compile_prefixes(&reader.prefixes))
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < count; i++)
		twin_read_file(&reader, &files[i]);
	twin_presume_folders(&reader);
	reader.clusters_only = false;
	for (size_t i = 0; i < count; i++)
		twin_read_file(&reader, &files[i]);
	regfree(&reader.prefixes);
	free(reader.folders);
	finish(&reader);
	return twin->no_memory ? error_raise(err, ERR_MEMORY) : 0;
}
