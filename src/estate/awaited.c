/*
 * Matches API calls with the pending operations that they wait for. The operation must have a type
 * that can affect the call, and the request must select the operation's resource. A field that the
 * request omits selects every resource of the Region. A filter on states is ignored, because it
 * hides the resource for which the caller waits.
 */
#include "estate/private.h"

#include "base/array.h"
#include "base/error.h"
#include "json/json.h"
#include "kms/kms.h"
#include "localhsm/waits.h"

#include <string.h>

#define KIND(name) (UINT64_C(1) << TASK_##name)
#define CLUSTER_SETUP (KIND(CLUSTER_CREATED) | KIND(CLUSTER_INITIALIZED) | KIND(CLUSTER_ACTIVATED))
#define CLUSTER_CHANGES (CLUSTER_SETUP | KIND(CLUSTER_MODIFIED))
#define HSM_CHANGES (KIND(HSM_ACTIVE) | KIND(HSM_DELETED))

/* The first row that matches a call applies. A row without a name matches every API operation. */
static const struct {
	const char *name;
	int rejection;
	uint64_t tasks;
} rules[] = {
    /* An operation's backup must be READY before the operation ends, as it is on AWS. */
    {"DescribeClusters", 0,
	CLUSTER_CHANGES | KIND(CLUSTER_DELETED) | HSM_CHANGES | KIND(BACKUP_READY)},
    /* A cluster's first backup appears when its activation ends. */
    {"DescribeBackups", 0, KIND(BACKUP_READY) | KIND(CLUSTER_ACTIVATED)},
    /* A key is Unavailable until its key store is connected. */
    {"DescribeKey", 0, KIND(KMS_KEY) | KIND(KEY_STORE_READY)},
    {"DescribeCustomKeyStores", 0, KIND(KEY_STORE_READY)},

    {"CreateCluster", ERR_API_LIMIT, KIND(CLUSTER_DELETED)},
    {"CreateHsm", ERR_API_LIMIT, KIND(HSM_DELETED)},
    {"CreateHsm", ERR_API_INVALID_REQUEST, CLUSTER_CHANGES},
    {"DeleteHsm", ERR_API_INVALID_REQUEST, KIND(CLUSTER_INITIALIZED) | KIND(CLUSTER_MODIFIED)},
    {"InitializeCluster", ERR_API_INVALID_REQUEST, KIND(CLUSTER_CREATED) | KIND(HSM_ACTIVE)},
    {"ModifyCluster", ERR_API_INVALID_REQUEST, CLUSTER_CHANGES | HSM_CHANGES},
    {"DeleteCluster", ERR_API_INVALID_REQUEST, KIND(CLUSTER_CREATED) | KIND(HSM_DELETED)},
    {nullptr, ERR_API_INVALID_REQUEST, KIND(BACKUP_READY)},
    {nullptr, ERR_KMS_STATE, KIND(KMS_KEY) | KIND(KEY_STORE_READY)},
    {nullptr, ERR_KMS_STORE_STATE, KIND(KEY_STORE_READY)},
    {nullptr, ERR_KMS_CLUSTER_INACTIVE, CLUSTER_CHANGES},
    {nullptr, ERR_KMS_CLUSTER_HSMS, KIND(HSM_ACTIVE)},
};

static bool can_affect(const struct waiting_call *call, enum task_kind kind)
{
	for (size_t i = 0; i < ARRAY_LENGTH(rules); i++) {
		if (rules[i].rejection == call->rejection &&
		    (!rules[i].name || strcmp(rules[i].name, call->name) == 0))
			return (rules[i].tasks >> kind) & 1;
	}
	return false;
}

/* Returns true if the request omits a field, or if the field has the given ID or its ARN. */
static bool selects(const struct waiting_call *call, const char *field, const char *id)
{
	const char *text = json_text(call->input, field), *slash = strrchr(text, '/');

	return text[0] == '\0' || strcmp(text, id) == 0 || (slash && strcmp(slash + 1, id) == 0);
}

static bool passes(const struct waiting_call *call, const char *filter, const char *id)
{
	const struct json *value =
	    json_first(json_member(json_member(call->input, "Filters"), filter));
	bool is_listed = !value;

	for (; value && !is_listed; value = json_next(value))
		is_listed = json_string(value) && strcmp(json_string(value), id) == 0;
	return is_listed;
}

static int match_cluster(struct estate *estate, const struct waiting_call *call,
    const char *cluster_id, bool *is_awaited, struct error *err)
{
	struct cluster_row cluster;
	bool found = false;
	const int rc = store_cluster_get(estate->store, cluster_id, &cluster, &found, err);

	if (rc != 0 || !found)
		return rc;
	/* The clusters of a Region share its quotas. */
	*is_awaited =
	    strcmp(cluster.region, estate->region) == 0 &&
	    (call->rejection == ERR_API_LIMIT || selects(call, "ClusterId", cluster_id)) &&
	    selects(call, "CloudHsmClusterId", cluster_id) &&
	    passes(call, "clusterIds", cluster_id) && passes(call, "vpcIds", cluster.vpc_id) &&
	    passes(call, "backupIds", "") && passes(call, "sourceBackupIds", "");
	cluster_row_done(&cluster);
	return 0;
}

static int match_hsm(struct estate *estate, const struct waiting_call *call, const char *hsm_id,
    bool *is_awaited, struct error *err)
{
	struct hsm_row hsm;
	bool found = false;
	const int rc = store_hsm_get(estate->store, hsm_id, &hsm, &found, err);

	return rc != 0 || !found ? rc
				 : match_cluster(estate, call, hsm.cluster_id, is_awaited, err);
}

static int match_backup(struct estate *estate, const struct waiting_call *call,
    const char *backup_id, bool *is_awaited, struct error *err)
{
	static const char *const fields[] = {"BackupId", "SourceBackupId", "ResourceArn"};
	struct backup_row backup;
	bool found = false;
	const int rc = store_backup_get(estate->store, backup_id, &backup, &found, err);

	if (rc != 0 || !found || strcmp(backup.region, estate->region) != 0)
		return rc;
	/* A copy from another Region belongs to no operation of a cluster. */
	if (strcmp(call->name, "DescribeClusters") == 0)
		return backup.source_backup[0] != '\0'
			   ? 0
			   : match_cluster(estate, call, backup.cluster_id, is_awaited, err);
	*is_awaited = call->rejection == 0 && passes(call, "backupIds", backup_id) &&
		      passes(call, "sourceBackupIds", backup.source_backup) &&
		      passes(call, "clusterIds", backup.cluster_id);
	/* A backup can cause only the rejection of a request that names it. */
	for (size_t i = 0; i < ARRAY_LENGTH(fields); i++)
		*is_awaited |= json_text(call->input, fields[i])[0] != '\0' &&
			       selects(call, fields[i], backup_id);
	return 0;
}

/* Returns true if the request names no key, or a key whose own ID or key store's ID is 'id'. */
static bool selects_key(struct estate *estate, const struct waiting_call *call, const char *id)
{
	const char *name = json_text(call->input, "KeyId");
	struct error ignored = ERROR_INIT;
	struct kms_key key;
	bool is_selected;

	if (name[0] == '\0')
		return true;
	if (kms_key_find(estate->store, estate->region, name, KMS_BY_ANY_NAME, &key, &ignored) != 0)
		return false;
	is_selected = strcmp(key.id, id) == 0 || strcmp(key.key_store, id) == 0;
	kms_key_done(&key);
	return is_selected;
}

static int match_key_store(struct estate *estate, const struct waiting_call *call, const char *id,
    bool *is_awaited, struct error *err)
{
	const char *name = json_text(call->input, "CustomKeyStoreName");
	struct key_store row;
	bool found = false;
	const int rc = key_store_get(estate->store, estate->region, id, &row, &found, err);

	if (rc != 0 || !found)
		return rc;
	*is_awaited = selects(call, "CustomKeyStoreId", id) &&
		      (name[0] == '\0' || strcmp(name, row.name) == 0) &&
		      selects_key(estate, call, id);
	key_store_done(&row);
	return 0;
}

static bool matches_key(
    struct estate *estate, const struct waiting_call *call, const struct kms_key *key)
{
	/* Polls don't speed up a rotation, which prevents only the import of more key material. */
	if (key->transition_end == 0 && strcmp(call->name, "ImportKeyMaterial") != 0)
		return false;
	/* UpdatePrimaryRegion is one operation, which ends in both Regions at the same time. */
	return (strcmp(key->region, estate->region) == 0 || key->transition == KMS_BEING_UPDATED) &&
	       selects_key(estate, call, key->id);
}

int estate_is_awaited(struct estate *estate, const struct waiting_call *call,
    const struct task_row *task, const struct kms_key *key, bool *is_awaited, struct error *err)
{
	*is_awaited = false;
	if (!can_affect(call, task->kind))
		return 0;
	if (key) {
		*is_awaited = matches_key(estate, call, key);
		return 0;
	}
	if (task->kind == TASK_KEY_STORE_READY)
		return match_key_store(estate, call, task->resource_id, is_awaited, err);
	if (task->kind == TASK_BACKUP_READY)
		return match_backup(estate, call, task->resource_id, is_awaited, err);
	if (task->kind == TASK_HSM_ACTIVE || task->kind == TASK_HSM_DELETED)
		return match_hsm(estate, call, task->resource_id, is_awaited, err);
	return match_cluster(estate, call, task->resource_id, is_awaited, err);
}
