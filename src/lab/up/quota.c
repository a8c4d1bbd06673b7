/* Checks whether the service quotas allow another cluster. */
#include "lab/up/private.h"

#include "base/error.h"

#include <inttypes.h>

/*
 * Reports an exceeded quota. The error suggests looking for clusters that an interrupted command
 * left behind, because they also count toward the quota.
 */
static int quota_exceeded(
    const char *what, uint64_t limit, const char *quota, uint64_t needed, struct error *err)
{
	error_raisef(err, ERR_LAB,
	    "Creating the cluster would exceed the quota for %s, which is %" PRIu64
	    ". Run 'localhsm set %s --number %" PRIu64 "' first",
	    what, limit, quota, needed);
	error_advise(
	    err, "To find unfinished clusters that count toward the quota, run 'localhsm status'.");
	return ERR_LAB;
}

int lab_check_quotas(struct estate *estate, uint64_t hsms, struct error *err)
{
	struct estate_quotas quotas;
	int rc = estate_quotas(estate, &quotas, err);

	if (rc != 0)
		return rc;
	if (quotas.clusters_used >= quotas.clusters)
		return quota_exceeded("clusters per Region", quotas.clusters, "quota-clusters",
		    quotas.clusters_used + 1, err);
	if (hsms > quotas.hsms_per_cluster)
		return quota_exceeded("HSMs per cluster", quotas.hsms_per_cluster,
		    "quota-hsms-per-cluster", hsms, err);
	if (quotas.hsms_used + hsms > quotas.hsms)
		return quota_exceeded(
		    "HSMs per Region", quotas.hsms, "quota-hsms", quotas.hsms_used + hsms, err);
	return 0;
}
