/* Parses the metadata files that scripts/collect writes, and the list of KMS custom key stores. */
#include "lab/lists/private.h"

#include "base/files.h"
#include "json/json.h"

void lists_parse_origin(struct lists_source *source, const struct json *origin)
{
	struct listed_cluster *cluster;
	int64_t date;

	if (source->reader->clusters_only) {
		lists_record_folder(source, json_text(origin, "ClusterId"));
		return;
	}
	cluster = lists_source_cluster(source);
	if (!cluster)
		return;
	cluster->evidence->is_collected = true;
	cluster->evidence->is_by_address = lists_is_true(origin, "ConfiguredByAddress");
	date = lists_time(source->lists, cluster, origin, "Date");
	/* If the files were collected at different times, use the earliest date. */
	if (date > 0 && (cluster->listed_at == 0 || date < cluster->listed_at))
		cluster->listed_at = date;
}

/*
 * Determines why data is missing, based on the message that scripts/collect wrote to gaps.json. An
 * unrecognized message is treated as a collection failure. Never remove a phrase, because the file
 * can come from any released version of the script.
 */
static enum gap_cause cause_of(const char *reason)
{
	static const char *const uncollected_phrases[] = {
	    "no credentials were specified for this user",
	    "the --signing-keys directory has no private key for the user",
	    "KMS has changed the password", "KMS may have changed the password",
	    /* Version 0.4.0 and earlier of the collect script used these phrases. */
	    "because the credentials have no line for that user",
	    "and --signing-keys has no key for it"};

	for (size_t i = 0; i < ARRAY_LENGTH(uncollected_phrases); i++) {
		if (strstr(reason, uncollected_phrases[i]))
			return GAP_UNCOLLECTED;
	}
	return starts_with(reason, "only an admin saw ") ? GAP_PRESUMED : GAP_DAMAGED;
}

static void parse_gap(struct lists_source *source, const struct json *entry)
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

void lists_parse_collect_gaps(struct lists_source *source, const struct json *object)
{
	for (const struct json *at = lists_first_item(object, "collect-gaps"); at;
	     at = json_next(at))
		parse_gap(source, at);
}

static void add_key_store(
    struct lists *lists, struct listed_cluster *cluster, const struct json *object)
{
	struct listed_key_store store = {0};

	if (!lists_copy_text(json_text(object, "CustomKeyStoreId"), store.id, sizeof(store.id)) ||
	    !lists_copy_text(
		json_text(object, "CustomKeyStoreName"), store.name, sizeof(store.name)))
		lists_gap(lists, cluster, "a key store",
		    "the key store's ID is longer than %zu bytes, or its name is longer than %zu "
		    "bytes",
		    sizeof(store.id) - 1, sizeof(store.name) - 1);
	lists_copy_text(json_text(object, "ConnectionState"), store.state, sizeof(store.state));
	lists_copy_text(json_text(object, "ConnectionErrorCode"), store.error, sizeof(store.error));
	for (size_t i = 0; i < cluster->n_key_stores; i++) {
		if (strcmp(cluster->key_stores[i].id, store.id) == 0)
			return;
	}
	*POOL_ADD(&lists->pool, cluster->key_stores, cluster->n_key_stores) = store;
}

static void add_unmatched_store(
    struct lists *lists, const char *cluster_id, const struct json *object)
{
	struct unmatched_key_store store = {.is_orphaned = false};

	/*
	 * The goal is to find KMS key stores whose cluster no longer exists. Skip this key store if
	 * its cluster is out of service but still exists.
	 */
	if (!lists_is_cluster_id(cluster_id, strlen(cluster_id)) ||
	    text_is_among(cluster_id, lists->idle, lists->n_idle))
		return;
	lists_copy_text(cluster_id, store.cluster_id, sizeof(store.cluster_id));
	lists_copy_text(json_text(object, "CustomKeyStoreId"), store.id, sizeof(store.id));
	for (size_t i = 0; i < lists->n_unmatched_stores; i++) {
		if (strcmp(lists->unmatched_stores[i].id, store.id) == 0)
			return;
	}
	*POOL_ADD(&lists->pool, lists->unmatched_stores, lists->n_unmatched_stores) = store;
}

/*
 * Returns true if the saved 'describe-clusters' output is known to include every cluster in its
 * Regions. scripts/collect never filters that output, but a user who saved it manually might have.
 */
static bool has_all_clusters(const struct lists_reader *reader)
{
	const struct lists *lists = reader->lists;
	bool is_collected = false;

	for (size_t i = 0; i < lists->n_notes; i++) {
		const struct lists_note *note = &lists->notes[i];

		if (note->is_gap && note->cause == GAP_DAMAGED && note->cluster_id[0] == '\0')
			return false;
	}
	for (size_t i = 0; i < lists->n_clusters; i++)
		is_collected |= lists->clusters[i].evidence->is_collected;
	return is_collected && reader->clusters.has_last && !reader->clusters.continued;
}

void lists_find_orphaned_stores(const struct lists_reader *reader)
{
	const struct lists *lists = reader->lists;
	const bool is_complete = lists->n_unmatched_stores > 0 && has_all_clusters(reader);

	for (size_t i = 0; i < lists->n_unmatched_stores; i++) {
		struct unmatched_key_store *store = &lists->unmatched_stores[i];

		store->is_orphaned = !lists_find_cluster(lists, store->cluster_id) &&
				     (is_complete || text_is_among(store->cluster_id,
							 lists->deleted, lists->n_deleted));
	}
}

/*
 * Returns true if the current list of KMS key stores is from the same Region as the cluster. The
 * list doesn't name its Region, so this assumes that files in one directory are from the same
 * Region.
 */
static bool applies_to_cluster(
    const struct lists_source *source, const struct listed_cluster *cluster)
{
	return source->lists->n_clusters == 1 ||
	       lists_is_described_in(cluster, source->path, file_directory_length(source->path));
}

void lists_parse_key_stores(struct lists_source *source, const struct json *response)
{
	struct lists *lists = source->lists;
	const bool is_complete = !lists_is_true(response, "Truncated") &&
				 json_text(response, "NextMarker")[0] == '\0' &&
				 json_text(response, "NextToken")[0] == '\0';

	for (const struct json *at = lists_first_item(response, "CustomKeyStores"); at;
	     at = json_next(at)) {
		const char *id = json_text(at, "CloudHsmClusterId");
		struct listed_cluster *cluster =
		    id[0] != '\0' ? lists_find_cluster(lists, id) : NULL;

		/*
		 * A cluster can have only one KMS key store. Once it is found, the cluster's key
		 * stores are fully known, even if the saved list of key stores is truncated.
		 */
		if (cluster) {
			add_key_store(lists, cluster, at);
			cluster->has_key_stores = true;
		} else {
			add_unmatched_store(lists, id, at);
		}
	}
	for (size_t i = 0; is_complete && i < lists->n_clusters; i++) {
		if (lists->clusters[i].evidence->is_described &&
		    applies_to_cluster(source, &lists->clusters[i]))
			lists->clusters[i].has_key_stores = true;
	}
}
