/* What scripts/collect writes besides the answers of HSMs, and the key stores of KMS. */
#include "lab/lists/private.h"

#include "base/files.h"
#include "json/json.h"

void lists_take_origin(struct lists_source *source, const struct json *origin)
{
	const int64_t date = lists_time(origin, "Date");
	struct listed_cluster *cluster;

	if (source->reader->clusters_only) {
		lists_name_folder(source, json_text(origin, "ClusterId"));
		return;
	}
	cluster = lists_source_cluster(source);
	if (!cluster)
		return;
	cluster->evidence->is_collected = true;
	cluster->evidence->is_by_address = lists_truth(origin, "ConfiguredByAddress");
	/* Lists are as old as the oldest of them. */
	if (date > 0 && (cluster->listed_at == 0 || date < cluster->listed_at))
		cluster->listed_at = date;
}

/* collect has worded these alike in all releases. Any other reason is a failure. */
static enum gap_cause cause_of(const char *reason)
{
	static const char *const choices[] = {"because the credentials have no line for that user",
	    "and --signing-keys has no key for it", "KMS has changed the password",
	    "KMS may have changed the password"};

	for (size_t i = 0; i < ARRAY_LENGTH(choices); i++) {
		if (strstr(reason, choices[i]))
			return GAP_UNCOLLECTED;
	}
	return starts_with(reason, "only an admin saw ") ? GAP_PRESUMED : GAP_DAMAGED;
}

static void take_gap(struct lists_source *source, const struct json *entry)
{
	const char *file = json_text(entry, "file");
	const int folder_len = (int)file_directory_length(source->path);
	const struct listed_cluster *cluster =
	    lists_find_cluster(source->lists, json_text(entry, "cluster-id"));
	struct bytes path = BYTES_INIT;

	bytes_append_format(&path, "%.*s%s", folder_len, source->path, file);
	if (!cluster)
		cluster = lists_cluster_of_folder(source->reader, bytes_text(&path));
	lists_gap(source->lists, cluster, file[0] != '\0' ? bytes_text(&path) : source->path,
	    "collect reported: %s", json_text(entry, "reason"));
	lists_mark_keys_of(source->lists, json_text(entry, "keys-of"));
	lists_mark_cause(source->lists, cause_of(json_text(entry, "reason")));
	if (bytes_failed(&path))
		source->lists->pool.failed = true;
	bytes_done(&path);
}

void lists_take_collect_gaps(struct lists_source *source, const struct json *object)
{
	for (const struct json *at = lists_first(object, "collect-gaps"); at; at = json_next(at))
		take_gap(source, at);
}

static void add_key_store(
    struct lists *lists, struct listed_cluster *cluster, const struct json *object)
{
	struct listed_key_store store = {0};

	if (!lists_copy(json_text(object, "CustomKeyStoreId"), store.id, sizeof(store.id)) ||
	    !lists_copy(json_text(object, "CustomKeyStoreName"), store.name, sizeof(store.name)))
		lists_gap(lists, cluster, "a key store",
		    "its id or name is too long: the limits are %zu and %zu bytes",
		    sizeof(store.id) - 1, sizeof(store.name) - 1);
	lists_copy(json_text(object, "ConnectionState"), store.state, sizeof(store.state));
	lists_copy(json_text(object, "ConnectionErrorCode"), store.error, sizeof(store.error));
	for (size_t i = 0; i < cluster->n_key_stores; i++) {
		if (strcmp(cluster->key_stores[i].id, store.id) == 0)
			return;
	}
	*POOL_ADD(&lists->pool, cluster->key_stores, cluster->n_key_stores) = store;
}

/* An answer does not name its region, so it is taken for the clusters that are described beside it.
 */
static bool covers(const struct lists_source *source, const struct listed_cluster *cluster)
{
	return source->lists->n_clusters == 1 ||
	       lists_is_described_in(cluster, source->path, file_directory_length(source->path));
}

void lists_take_key_stores(struct lists_source *source, const struct json *answer)
{
	struct lists *lists = source->lists;
	const bool is_whole = !lists_truth(answer, "Truncated") &&
			      json_text(answer, "NextMarker")[0] == '\0' &&
			      json_text(answer, "NextToken")[0] == '\0';

	for (const struct json *at = lists_first(answer, "CustomKeyStores"); at;
	     at = json_next(at)) {
		const char *id = json_text(at, "CloudHsmClusterId");
		struct listed_cluster *cluster =
		    id[0] != '\0' ? lists_find_cluster(lists, id) : NULL;

		/* A cluster has at most one. */
		if (cluster) {
			add_key_store(lists, cluster, at);
			cluster->has_key_stores = true;
		}
	}
	for (size_t i = 0; is_whole && i < lists->n_clusters; i++) {
		if (lists->clusters[i].evidence->is_described &&
		    covers(source, &lists->clusters[i]))
			lists->clusters[i].has_key_stores = true;
	}
}
