/* What scripts/collect writes besides the answers of HSMs, and the key stores of KMS. */
#include "lab/lists/private.h"

#include "base/files.h"
#include "json/json.h"

void twin_take_origin(struct twin_source *source, const struct json *origin)
{
	const int64_t date = twin_time(origin, "Date");
	struct twin_cluster *cluster;

	if (source->reader->clusters_only) {
		twin_name_folder(source, json_text(origin, "ClusterId"));
		return;
	}
	cluster = twin_source_cluster(source);
	/* Lists are as old as the oldest of them. */
	if (cluster && date > 0 && (cluster->listed_at == 0 || date < cluster->listed_at))
		cluster->listed_at = date;
}

static void take_gap(struct twin_source *source, const struct json *entry)
{
	const char *file = json_text(entry, "file");
	const int folder_len = (int)file_directory_length(source->path);
	const struct twin_cluster *cluster =
	    twin_find_cluster(source->twin, json_text(entry, "cluster-id"));
	struct bytes path = BYTES_INIT;

	bytes_append_format(&path, "%.*s%s", folder_len, source->path, file);
	if (!cluster)
		cluster = twin_cluster_of_folder(source->reader, bytes_text(&path));
	twin_gap(source->twin, cluster, file[0] != '\0' ? bytes_text(&path) : source->path,
	    "collect reported: %s", json_text(entry, "reason"));
	twin_mark_keys_of(source->twin, json_text(entry, "keys-of"));
	if (bytes_failed(&path))
		source->twin->no_memory = true;
	bytes_done(&path);
}

void twin_take_collect_gaps(struct twin_source *source, const struct json *object)
{
	for (const struct json *at = twin_first(object, "collect-gaps"); at; at = json_next(at))
		take_gap(source, at);
}

static void add_key_store(
    struct twin *twin, struct twin_cluster *cluster, const struct json *object)
{
	struct twin_key_store store = {0}, *added;

	if (!twin_copy(json_text(object, "CustomKeyStoreId"), store.id, sizeof(store.id)) ||
	    !twin_copy(json_text(object, "CustomKeyStoreName"), store.name, sizeof(store.name)))
		twin_gap(twin, cluster, "a key store",
		    "its id or name is too long: the limits are %zu and %zu bytes",
		    sizeof(store.id) - 1, sizeof(store.name) - 1);
	twin_copy(json_text(object, "ConnectionState"), store.state, sizeof(store.state));
	for (size_t i = 0; i < cluster->n_key_stores; i++) {
		if (strcmp(cluster->key_stores[i].id, store.id) == 0)
			return;
	}
	added = TWIN_ADD(twin, cluster->key_stores, cluster->n_key_stores);
	if (added)
		*added = store;
}

/* An answer does not name its region, so it is taken for the clusters that are described beside it.
 */
static bool covers(const struct twin_source *source, const struct twin_cluster *cluster)
{
	return source->twin->n_clusters == 1 ||
	       twin_is_described_in(cluster, source->path, file_directory_length(source->path));
}

void twin_take_key_stores(struct twin_source *source, const struct json *answer)
{
	struct twin *twin = source->twin;
	const bool is_whole = !twin_truth(answer, "Truncated") &&
			      json_text(answer, "NextMarker")[0] == '\0' &&
			      json_text(answer, "NextToken")[0] == '\0';

	for (const struct json *at = twin_first(answer, "CustomKeyStores"); at;
	     at = json_next(at)) {
		const char *id = json_text(at, "CloudHsmClusterId");
		struct twin_cluster *cluster = id[0] != '\0' ? twin_find_cluster(twin, id) : NULL;

		/* A cluster has at most one. */
		if (cluster) {
			add_key_store(twin, cluster, at);
			cluster->has_key_stores = true;
		}
	}
	for (size_t i = 0; is_whole && i < twin->n_clusters; i++) {
		if (twin->clusters[i].evidence->is_described && covers(source, &twin->clusters[i]))
			twin->clusters[i].has_key_stores = true;
	}
}
