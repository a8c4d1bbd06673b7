/* Writes the output of 'localhsm status' as JSON. */
#include "lab/status.h"

#include "lab/document/columns.h"

#include <stdlib.h>
#include <string.h>

bool status_view_has_region(const struct status_view *view, const char *region)
{
	return strcmp(view->region, region) == 0;
}

static bool status_is_strict(const struct status_view *view)
{
	for (size_t i = 0; i < view->status.n_settings; i++) {
		if (strcmp(view->status.settings[i].name, "strict") == 0)
			return true;
	}
	return false;
}

/* Clusters */

/*
 * The next two macros list the JSON fields that 'localhsm status' and 'localhsm up' both print.
 * They are macros because the two commands use different struct types.
 */
#define KIND_COLUMNS(X)                                                                            \
	X(TEXT, "cluster-id", cluster->cluster_id)                                                 \
	X(TEXT, "hsm-type", hsm_type_name(cluster->type))                                          \
	X(TEXT, "mode", cluster_mode_name(cluster->mode))                                          \
	X(TEXT, "state", cluster_state_name(cluster->state))

#define PLACE_COLUMNS(X, address, zone)                                                            \
	X(TEXT, "hsm-id", hsm->hsm_id)                                                             \
	X(TEXT, "eni-ip", address)                                                                 \
	X(TEXT, "availability-zone", zone)                                                         \
	X(TEXT, "state", hsm_state_name(hsm->state))

#define HSM_VIEW_COLUMNS(X, IF) PLACE_COLUMNS(X, hsm->eni_ip, hsm->availability_zone)
JSON_ROW(put_hsm_view, HSM_VIEW_COLUMNS, const struct hsm_view *hsm)

#define HSM_COLUMNS(X, IF)                                                                         \
	PLACE_COLUMNS(X, hsm->address, hsm->zone)                                                  \
	X(TEXTS, "faults", EACH_IF(FAULT_KINDS, hsm->has_fault[i]),                                \
	    fault_kind_name((enum fault_kind)i))                                                   \
	X(NUMBER, "users", hsm->users)                                                             \
	X(NUMBER, "keys", hsm->keys)                                                               \
	X(NUMBER, "missing-users", hsm->missing_users)                                             \
	X(NUMBER, "missing-keys", hsm->missing_keys)
JSON_ROW(put_hsm, HSM_COLUMNS, const struct status_hsm *hsm)

static size_t count_findings(
    const struct check_report *checks, const char *id, enum severity severity)
{
	size_t count = 0;

	for (struct check_group group = {NULL, 0}; check_next_group(checks, id, &group);)
		count += group.first->severity == severity ? group.count : 0;
	return count;
}

#define FINDING_COLUMNS(X, IF)                                                                     \
	X(NUMBER, "critical", count_findings(checks, id, SEVERITY_CRITICAL))                       \
	X(NUMBER, "warning", count_findings(checks, id, SEVERITY_WARNING))
JSON_ROW(put_findings, FINDING_COLUMNS, const struct check_report *checks, const char *id)

#define CLUSTER_COLUMNS(X, IF)                                                                     \
	KIND_COLUMNS(X)                                                                            \
	X(LIST, "hsms", EACH(cluster->n_hsms), put_hsm, &cluster->hsms[i])                         \
	X(TEXTS, "addresses", EACH(cluster->n_hsms), cluster->hsms[i].address)                     \
	X(NONEMPTY, "name", cluster->name)                                                         \
	X(TEXT, "health", status_health_name(cluster->health))                                     \
	X(NONEMPTY, "source-cluster-id", cluster->source_cluster_id)                               \
	X(NONEMPTY, "source-backup-id", cluster->source_backup_id)                                 \
	X(NUMBER, "users", cluster->users)                                                         \
	X(NUMBER, "keys", cluster->keys)                                                           \
	X(NUMBER, "locked-users", cluster->locked_users)                                           \
	X(NUMBER, "inconsistent-users", cluster->inconsistent_users)                               \
	X(NUMBER, "inconsistent-keys", cluster->inconsistent_keys)                                 \
	X(BOOL, "inconsistent-policies", cluster->policies_differ)                                 \
	X(OBJECT, "findings", put_findings, checks, cluster->cluster_id)
JSON_ROW(put_cluster, CLUSTER_COLUMNS, const struct status_cluster *cluster,
    const struct check_report *checks)

#define ITEM_COLUMNS(X, IF)                                                                        \
	X(TEXT, "cluster-id", item->cluster->cluster_id)                                           \
	IF(!item->is_key, TEXT, "username", item->name)                                            \
	IF(item->is_key, TEXT, "key-reference", item->name)                                        \
	IF(item->is_key, TEXT, "label", item->label)                                               \
	X(NONEMPTY, "owner", item->owner)                                                          \
	X(TEXTS, "missing-on", EACH_IF(item->cluster->n_hsms, (item->missing_on >> i) & 1U),       \
	    item->cluster->hsms[i].hsm_id)                                                         \
	X(BOOL, "differs", item->differs)                                                          \
	IF(item->command && !item->needs_session, TEXT, "command", item->command)                  \
	IF(item->needs_session, TEXT, "session-command", item->command)                            \
	X(TEXT, "advice", item->advice)
JSON_ROW(put_item, ITEM_COLUMNS, const struct status_item *item)

#define INCONSISTENT_COLUMNS(X, IF)                                                                \
	X(NUMBER, "total", list->total)                                                            \
	X(LIST, "items", EACH(list->count), put_item, &list->items[i])
JSON_ROW(put_inconsistent, INCONSISTENT_COLUMNS, const struct status_list *list)

/* Appliances, subnets, backups, and other resources */

#define APPLIANCE_COLUMNS(X, IF)                                                                   \
	X(NUMBER, "serial", row->luna.serial)                                                      \
	X(TEXT, "address", row->luna.address)                                                      \
	X(TEXT, "state", status_appliance_state(&row->luna))                                       \
	X(TEXT, "mode", row->luna.policies[LUNA_ALLOW_NON_FIPS] ? "NON_FIPS" : "FIPS")             \
	X(TEXT, "firmware", luna_firmware_name(row->luna.firmware))                                \
	X(TEXT, "label", row->luna.label)                                                          \
	X(TEXTS, "partitions", EACH(row->n_partitions), row->partitions[i].name)
JSON_ROW(put_appliance, APPLIANCE_COLUMNS, const struct status_appliance *row)

#define SUBNET_COLUMNS(X, IF)                                                                      \
	X(TEXT, "subnet-id", subnet->subnet_id)                                                    \
	X(TEXT, "availability-zone", subnet->zone)
JSON_ROW(put_subnet, SUBNET_COLUMNS, const struct subnet_view *subnet)

#define BACKUP_COLUMNS(X, IF)                                                                      \
	X(TEXT, "backup-id", backup->backup_id)                                                    \
	X(TEXT, "cluster-id", backup->cluster_id)                                                  \
	X(TEXT, "state", backup_state_name(backup->state))                                         \
	X(TIME, "created", backup->created)
JSON_ROW(put_backup, BACKUP_COLUMNS, const struct status_backup *backup)

#define TASK_COLUMNS(X, IF)                                                                        \
	X(TIME, "due", task->due)                                                                  \
	X(TEXT, "resource-id", task->resource_id)                                                  \
	X(TEXT, "work", task->what)
JSON_ROW(put_task, TASK_COLUMNS, const struct status_task *task)

#define TOKEN_COLUMNS(X, IF)                                                                       \
	X(TEXT, "username", token->username)                                                       \
	X(TEXT, "service", quorum_service_name(token->service))                                    \
	X(TEXT, "cluster-id", token->cluster->cluster_id)                                          \
	IF(token->key_reference != 0, REFERENCE, "key-reference", token->key_reference)            \
	IF(!token->is_sdk3, TIME, "expires", token->expires)
JSON_ROW(put_token, TOKEN_COLUMNS, const struct status_token *token)

#define KEY_STORE_COLUMNS(X, IF)                                                                   \
	X(TEXT, "key-store-id", store->key_store_id)                                               \
	X(TEXT, "cluster-id", store->cluster_id)                                                   \
	X(TEXT, "state", store->state)                                                             \
	X(NONEMPTY, "error", store->error)                                                         \
	X(TEXT, "name", store->name)
JSON_ROW(put_key_store, KEY_STORE_COLUMNS, const struct status_key_store *store)

#define REGION_COLUMNS(X, IF)                                                                      \
	X(TEXT, "region", region)                                                                  \
	X(NUMBER, "clusters", summary.clusters)                                                    \
	X(NUMBER, "clusters-not-ok", summary.clusters_not_ok)                                      \
	X(NUMBER, "backups", summary.backups)                                                      \
	X(NUMBER, "kms-keys", summary.kms.keys)
JSON_ROW(put_region, REGION_COLUMNS, const char *region, struct region_summary summary)

/* Iterates over the entries of a list that belong to the Region being shown. */
#define EACH_SHOWN(list)                                                                           \
	EACH_IF(status->n_##list, status_view_has_region(view, status->list[i].region))

#define KMS_COLUMNS(X, IF)                                                                         \
	X(NUMBER, "keys", kms.keys)                                                                \
	X(NUMBER, "enabled-keys", kms.enabled_keys)                                                \
	X(NUMBER, "aliases", kms.aliases)                                                          \
	X(LIST, "key-stores", EACH_SHOWN(key_stores), put_key_store, &status->key_stores[i])
JSON_ROW(put_kms, KMS_COLUMNS, const struct status_view *view, const struct status *status,
    struct status_kms kms)

/*
 * Omit the time unless the simulated clock was moved, so that repeated runs print identical output.
 */
#define CLOCK_COLUMNS(X, IF)                                                                       \
	IF(status->clock_offset != 0, TIME, "time", status->now)                                   \
	X(DECIMAL, "seconds-ahead", status->clock_offset)
JSON_ROW(put_clock, CLOCK_COLUMNS, const struct status *status)

#define STATUS_COLUMNS(X, IF)                                                                      \
	X(TEXT, "estate", view->location)                                                          \
	IF(status_is_strict(view), TEXT, "strict", "on")                                           \
	X(LIST, "clusters", EACH_SHOWN(clusters), put_cluster, &status->clusters[i],               \
	    &status->checks)                                                                       \
	IF(status->n_appliances > 0, LIST, "appliances", EACH(status->n_appliances),               \
	    put_appliance, &status->appliances[i])                                                 \
	X(LIST, "subnets", EACH(view->n_subnets), put_subnet, &view->subnets[i])                   \
	X(TEXT, "region", view->region)                                                            \
	X(OBJECT, "inconsistent", put_inconsistent, &status->inconsistent)                         \
	X(LIST, "backups", EACH_SHOWN(backups), put_backup, &status->backups[i])                   \
	X(LIST, "in-progress", EACH_SHOWN(tasks), put_task, &status->tasks[i])                     \
	X(LIST, "quorum-tokens",                                                                   \
	    EACH_IF(status->n_tokens,                                                              \
		status_view_has_region(view, status->tokens[i].cluster->region)),                  \
	    put_token, &status->tokens[i])                                                         \
	X(OBJECT, "kms", put_kms, view, status, status_sum_up(status, view->region).kms)           \
	X(LIST, "other-regions",                                                                   \
	    EACH_IF(status->n_regions, !status_view_has_region(view, status->regions[i])),         \
	    put_region, status->regions[i], status_sum_up(status, status->regions[i]))             \
	X(OBJECT, "clock", put_clock, status)                                                      \
	X(MAP, "settings", EACH(status->n_settings), status->settings[i].name,                     \
	    status->settings[i].value)                                                             \
	IF(false, DECLARED, "shared", REPLY_BOOL)                                                  \
	IF(false, DECLARED, "name", REPLY_STRING)                                                  \
	IF(false, DECLARED, "database", REPLY_STRING)
JSON_ROW(put_status, STATUS_COLUMNS, const struct status_view *view, const struct status *status)
const struct reply_node status_reply = OBJECT_NODE("", put_status_nodes);

void status_write_json(struct json_writer *out, const struct status_view *view)
{
	put_status(out, view, &view->status);
}

struct json *status_json_tree(const struct status_view *view)
{
	struct json_writer writer;

	json_writer_init_tree(&writer);
	json_write_object(&writer, NULL);
	status_write_json(&writer, view);
	json_write_end(&writer);
	return json_writer_take(&writer);
}

/* Output that is shared with 'localhsm up' */

const struct reply_node status_hsm_reply = OBJECT_NODE("", put_hsm_view_nodes);
const struct reply_node status_appliance_reply = OBJECT_NODE("", put_appliance_nodes);

void status_write_cluster(struct json_writer *out, const struct cluster_view *cluster)
{
	KIND_COLUMNS(PUT_ALWAYS)
	PUT_LIST("hsms", EACH(cluster->n_hsms), put_hsm_view, &cluster->hsms[i]);
}

int status_write_appliance(
    struct json_writer *out, struct store *store, uint64_t serial, struct error *err)
{
	struct status_appliance appliance = {.partitions = NULL};
	int rc = luna_appliance_get(store, serial, &appliance.luna, err);

	if (rc == 0)
		rc = luna_partition_list(
		    store, serial, &appliance.partitions, &appliance.n_partitions, err);
	if (rc == 0) {
		PUT_OBJECT(NULL, put_appliance, &appliance);
	}
	free(appliance.partitions);
	return rc;
}
