/*
 * Reads the status of the estate.
 *
 * status_read() reads all parts in one transaction, so they are consistent with each other. A
 * cluster's health is derived from the rules of 'localhsm check', so the two commands always agree.
 * The result is a copy, which remains valid until status_done() is called.
 */
#include "lab/status/read/private.h"

#include <stdlib.h>
#include <string.h>

static const struct {
	const char *name;
	enum page_tone tone;
	const char *text;
} healths[] = {
    [HEALTH_OK] = {"ok", PAGE_GOOD, ""},
    [HEALTH_NOT_READY] = {"not-ready", PAGE_NEUTRAL,
	"Clients can't use this cluster in its current state"},
    [HEALTH_NO_HSM] = {"no-hsm", PAGE_BAD,
	"Clients can't connect, because the cluster has no active HSM"},
    [HEALTH_UNREACHABLE] = {"unreachable", PAGE_BAD,
	"Clients can't connect, because every HSM is unreachable"},
    [HEALTH_IMPAIRED] = {"impaired", PAGE_WARNING,
	"Requests might fail or be slow, because a fault was injected into an HSM"},
    [HEALTH_INCONSISTENT] = {"inconsistent", PAGE_WARNING,
	"Some users, keys, or policies are not the same on all HSMs"},
    [HEALTH_ONE_HSM] = {"one-hsm", PAGE_BAD,
	"The client can't create or use keys, because fewer than two HSMs are available"},
    [HEALTH_LOCKED_OUT] = {"locked-out", PAGE_WARNING,
	"Some users or applications can't use this cluster because of a critical problem"},
};

const char *status_health_name(enum status_health health)
{
	return healths[health].name;
}

const char *status_health_text(enum status_health health)
{
	return healths[health].text;
}

enum page_tone status_health_tone(enum status_health health)
{
	return healths[health].tone;
}

bool status_includes(const struct collector *collector, const char *cluster_id)
{
	const char *wanted = collector->query->cluster_id;

	return !wanted || strcmp(wanted, cluster_id) == 0;
}

struct region_summary status_sum_up(const struct status *status, const char *region)
{
	struct region_summary summary = {0};

	for (size_t i = 0; i < status->n_clusters; i++) {
		if (strcmp(status->clusters[i].region, region) != 0)
			continue;
		summary.clusters++;
		summary.clusters_not_ok += status->clusters[i].health != HEALTH_OK;
	}
	for (size_t i = 0; i < status->n_backups; i++)
		summary.backups += strcmp(status->backups[i].region, region) == 0;
	for (size_t i = 0; i < status->n_kms; i++) {
		if (strcmp(status->kms[i].region, region) == 0)
			summary.kms = status->kms[i];
	}
	return summary;
}

static int add_regions(struct collector *collector, struct error *err)
{
	struct status *status = collector->status;

	for (size_t i = 0; estate_region_at(i); i++) {
		const struct region_summary summary = status_sum_up(status, estate_region_at(i));

		if (summary.clusters > 0 || summary.backups > 0 || summary.kms.region[0] != '\0')
			*POOL_ADD(&status->pool, status->regions, status->n_regions) =
			    estate_region_at(i);
	}
	return pool_check(&status->pool, err);
}

static int add_clock(struct collector *collector, struct error *err)
{
	collector->status->now = store_now(collector->store);
	return store_clock_offset(collector->store, &collector->status->clock_offset, err);
}

int status_read(struct estate *estate, const struct status_query *query, struct status *status,
    struct error *err)
{
	/*
	 * The order of these functions matters, because later ones use data that earlier ones have
	 * read. add_regions() must be last, because it reports any allocation failure.
	 */
	static int (*const parts[])(struct collector *, struct error *) = {add_clock,
	    status_add_clusters, status_add_backups, status_add_kms, status_add_appliances,
	    status_add_events, status_add_tasks, add_regions};
	struct collector collector = {estate, estate_store(estate), query, status};
	int rc;

	*status = (struct status){0};
	rc = store_begin_read(collector.store, err);
	if (rc != 0)
		return rc;
	rc = estate_changed_settings(estate, &status->settings, &status->n_settings, err);
	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(parts); i++)
		rc = parts[i](&collector, err);
	store_end_read(collector.store);
	status_cut_list(&status->inconsistent, &query->inconsistent, query->sorts_by_label);
	status_cut_list(&status->users, &query->users, query->sorts_by_label);
	status_cut_list(&status->keys, &query->keys, query->sorts_by_label);
	return rc;
}

void status_done(struct status *status)
{
	for (size_t i = 0; i < status->n_appliances; i++)
		free(status->appliances[i].partitions);
	check_report_done(&status->checks);
	free(status->settings);
	pool_done(&status->pool);
	*status = (struct status){0};
}
