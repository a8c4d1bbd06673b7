/* Writes the JSON output of 'localhsm apply'. */
#include "lab/apply.h"

#include "lab/document/columns.h"

static const char *const actions[] = {
    [LAB_UNCHANGED] = "unchanged",
    [LAB_CREATED] = "created",
    [LAB_CHANGED] = "changed",
    [LAB_REMADE] = "remade",
    [LAB_UNTRIED] = "untried",
};

static const char *const kinds[] = {
    [LAB_CLUSTER] = "cluster",
    [LAB_USER] = "user",
    [LAB_KEY] = "key",
    [LAB_KEY_PAIR] = "key-pair",
    [LAB_QUORUM_VALUE] = "quorum-value",
    [LAB_KEY_STORE] = "key-store",
    [LAB_KMS_KEY] = "kms-key",
    [LAB_SUBNET] = "subnet",
    [LAB_SECURITY_GROUP] = "security-group",
};

#define CLUSTER(X, IF)                                                                             \
	X(TEXT, "name", cluster->name)                                                             \
	X(TEXT, "cluster-id", cluster->cluster_id)
JSON_ROW(put_cluster, CLUSTER, const struct lab_named_cluster *cluster)

#define KEY_STORE(X, IF)                                                                           \
	X(TEXT, "name", store->name)                                                               \
	X(TEXT, "key-store-id", store->id)
JSON_ROW(put_key_store, KEY_STORE, const struct lab_key_store *store)

#define KMS_KEY(X, IF)                                                                             \
	IF(key->alias, TEXT, "alias", key->alias)                                                  \
	X(TEXT, "key-id", key->id)                                                                 \
	X(TEXT, "arn", key->arn)
JSON_ROW(put_kms_key, KMS_KEY, const struct lab_kms_key *key)

#define KMS(X, IF)                                                                                 \
	X(LIST, "key-stores", EACH(report->n_key_stores), put_key_store, &report->key_stores[i])   \
	X(LIST, "keys", EACH(report->n_kms_keys), put_kms_key, &report->kms_keys[i])
JSON_ROW(put_kms, KMS, const struct lab_report *report)

#define ITEM(X, IF)                                                                                \
	IF(item->cluster, TEXT, "cluster", item->cluster)                                          \
	X(TEXT, "kind", kinds[item->kind])                                                         \
	X(TEXT, "name", item->name)                                                                \
	X(TEXT, "action", actions[item->action])
JSON_ROW(put_item, ITEM, const struct lab_item *item)

#define REPORT(X, IF)                                                                              \
	X(NUMBER, "created", report->created)                                                      \
	X(NUMBER, "changed", report->changed)                                                      \
	X(NUMBER, "unchanged", report->unchanged)                                                  \
	X(LIST, "clusters", EACH(report->n_clusters), put_cluster, &report->clusters[i])           \
	IF(report->kms_keys, OBJECT, "kms", put_kms, report)                                       \
	X(LIST, "items", EACH(report->n_items), put_item, &report->items[i])                       \
	X(TEXT, "config", config)
JSON_ANSWER(lab_report_reply, lab_report_write_json, REPORT, const struct lab_report *report,
    const char *config)
