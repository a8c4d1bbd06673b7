/*
 * Records when a client last used each cluster. Two times are stored: one for any client,
 * and one for Client SDK 3 clients only.
 */
#include "topology/topology.h"

#include "base/error.h"
#include "base/time.h"
#include "store/store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define SETTING_NAME_SIZE (sizeof("client-used:") + RESOURCE_ID_MAX)
#define PRECISION (60 * USEC_PER_SEC)
/* Use a short lock timeout, so that a read-only command doesn't wait long for other writers. */
#define WAIT_MS 2000

static void setting_name(const char *cluster_id, enum client_sdk sdk, char name[SETTING_NAME_SIZE])
{
	(void)snprintf(name, SETTING_NAME_SIZE, "%s-used:%s",
	    sdk == CLIENT_SDK3 ? "sdk3" : "client", cluster_id);
}

int topology_last_use(struct store *store, const char *cluster_id, enum client_sdk sdk, int64_t *at,
    struct error *err)
{
	char name[SETTING_NAME_SIZE], *value = NULL;
	int rc;

	setting_name(cluster_id, sdk, name);
	rc = store_setting_get(store, name, &value, err);
	*at = value ? strtoll(value, NULL, 10) : 0;
	free(value);
	return rc;
}

int topology_put_use(
    struct store *store, const char *cluster_id, enum client_sdk sdk, struct error *err)
{
	char name[SETTING_NAME_SIZE], value[24];

	setting_name(cluster_id, sdk, name);
	(void)snprintf(value, sizeof(value), "%" PRId64, store_monotonic_now(store));
	return store_setting_set(store, name, value, err);
}

static int write_use(
    struct store *store, const char *cluster_id, enum client_sdk sdk, struct error *err)
{
	int rc = store_begin_within(store, STORE_NO_FLUSH, WAIT_MS, err);

	return rc != 0 ? rc : store_end(store, topology_put_use(store, cluster_id, sdk, err), err);
}

int topology_record_use(
    struct store *store, const char *cluster_id, enum client_sdk sdk, struct error *err)
{
	int64_t at = 0;
	bool is_recorded;
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = topology_last_use(store, cluster_id, sdk, &at, err);
	is_recorded = at > store_monotonic_now(store) - PRECISION;
	store_end_read(store);
	return rc != 0 || is_recorded ? rc : write_use(store, cluster_id, sdk, err);
}
