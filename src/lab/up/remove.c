/* Deletes a cluster together with its HSMs. */
#include "lab/up/private.h"

#include "base/error.h"

int job_delete_cluster(const struct cluster_job *job, struct error *err)
{
	struct estate *estate = job->lab->estate;
	char deleted[RESOURCE_ID_MAX + 1];
	struct cluster_view cluster;
	int rc = job_describe(job, &cluster, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; i < cluster.n_hsms && rc == 0; i++)
		rc = estate_delete_hsm(
		    estate, job->cluster_id, cluster.hsms[i].hsm_id, NULL, NULL, deleted, err);
	cluster_view_done(&cluster);
	if (rc == 0)
		rc = estate_delete_cluster(estate, job->cluster_id, &cluster, err);
	if (rc == 0)
		cluster_view_done(&cluster);
	return rc;
}

int lab_remove_cluster(const struct lab *lab, const char *cluster_id, struct error *err)
{
	struct cluster_job job = {.lab = lab, .cluster_id = cluster_id};
	int rc = estate_bundle_begin(lab->estate, err);

	if (rc != 0)
		return rc;
	estate_skip_lag(lab->estate);
	rc = estate_bundle_end(lab->estate, job_delete_cluster(&job, err), err);
	return rc == 0 ? lab_forget_cluster(lab, cluster_id, err) : rc;
}
