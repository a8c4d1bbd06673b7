/* Provides the backup from which a clone of a running cluster is created. */
#include "lab/up/private.h"

#include "base/error.h"
#include "localhsm/cluster-name.h"

#include <string.h>

static int find_region(
    struct estate *estate, const char *cluster_id, struct estate **regional, struct error *err)
{
	char region[REGION_MAX + 1];
	const int rc = estate_region_of(estate, cluster_id, region, err);

	if (rc != 0)
		return rc;
	return region[0] != '\0' ? estate_in_region(estate, region, regional, err)
				 : cluster_refuse_unknown(cluster_id, err);
}

int lab_describe_cluster(struct estate *estate, const char *cluster_id, struct estate **regional,
    struct cluster_view *cluster, struct error *err)
{
	struct lab lab = {.estate = NULL};
	struct cluster_job job = {.lab = &lab, .cluster_id = cluster_id};
	int rc = find_region(estate, cluster_id, &lab.estate, err);

	if (rc == 0)
		rc = job_describe(&job, cluster, err);
	if (rc == 0)
		*regional = lab.estate;
	return rc;
}

int job_back_up_source(struct cluster_job *job, struct error *err)
{
	const char *source_id = job->request->source_cluster_id;
	const char *region = estate_chosen_region(job->lab->estate);
	struct estate *source = NULL;
	struct backup_view copy;
	int rc = find_region(job->lab->estate, source_id, &source, err);

	job->backup_id = job->fresh_backup_id;
	if (rc == 0)
		rc = estate_back_up_now(source, source_id, job->fresh_backup_id, err);
	if (rc != 0 || strcmp(estate_chosen_region(source), region) == 0)
		return rc;
	rc = estate_copy_backup_to_region(source, region, job->backup_id, NULL, 0, &copy, err);
	if (rc != 0)
		return rc;
	memcpy(job->fresh_backup_id, copy.backup_id, sizeof(job->fresh_backup_id));
	backup_view_done(&copy);
	return 0;
}
