/* Parses the metadata files that scripts/collect writes, and the list of KMS custom key stores. */
#include "lab/inventory-reader/private.h"

#include "base/files.h"
#include "json/json.h"

void reader_parse_origin(struct reader_source *source, const struct json *origin)
{
	struct listed_cluster *cluster;
	int64_t date;

	if (source->reader->clusters_only) {
		reader_record_folder(source, json_text(origin, "ClusterId"));
		return;
	}
	cluster = reader_source_cluster(source);
	if (!cluster)
		return;
	cluster->evidence->is_collected = true;
	cluster->evidence->is_by_address = reader_is_true(origin, "ConfiguredByAddress");
	date = reader_time(source->saved, cluster, origin, "Date");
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

static void parse_gap(struct reader_source *source, const struct json *entry)
{
	const char *file = json_text(entry, "file");
	const int folder_len = (int)file_directory_length(source->path);
	const struct listed_cluster *cluster =
	    saved_inventory_find_cluster(source->saved, json_text(entry, "cluster-id"));
	struct bytes path = BYTES_INIT;

	bytes_append_format(&path, "%.*s%s", folder_len, source->path, file);
	if (!cluster)
		cluster = reader_cluster_of_folder(source->reader, bytes_text(&path));
	reader_gap(source->saved, cluster, file[0] != '\0' ? bytes_text(&path) : source->path,
	    "collect reported: %s", json_text(entry, "reason"));
	reader_mark_keys_of(source->saved, json_text(entry, "keys-of"));
	reader_mark_cause(source->saved, cause_of(json_text(entry, "reason")));
	if (bytes_failed(&path))
		source->saved->pool.failed = true;
	bytes_done(&path);
}

void reader_parse_collect_gaps(struct reader_source *source, const struct json *object)
{
	for (const struct json *at = reader_first_item(object, "collect-gaps"); at;
	    at = json_next(at))
		parse_gap(source, at);
}

static void add_key_store(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object)
{
	struct listed_key_store store = {0};

	if (!reader_copy_text(json_text(object, "CustomKeyStoreId"), store.id, sizeof(store.id)) ||
	    !reader_copy_text(
		json_text(object, "CustomKeyStoreName"), store.name, sizeof(store.name)))
		reader_gap(saved, cluster, "a key store",
		    "the key store's ID is longer than %zu bytes, or its name is longer than %zu "
		    "bytes",
		    sizeof(store.id) - 1, sizeof(store.name) - 1);
	reader_copy_text(json_text(object, "ConnectionState"), store.state, sizeof(store.state));
	reader_copy_text(
	    json_text(object, "ConnectionErrorCode"), store.error, sizeof(store.error));
	for (size_t i = 0; i < cluster->n_key_stores; i++) {
		if (strcmp(cluster->key_stores[i].id, store.id) == 0)
			return;
	}
	*POOL_ADD(&saved->pool, cluster->key_stores, cluster->n_key_stores) = store;
}

static void add_unmatched_store(
    struct saved_inventory *saved, const char *cluster_id, const struct json *object)
{
	struct unmatched_key_store store = {.is_orphaned = false};

	/*
	 * The goal is to find KMS key stores whose cluster no longer exists. Skip this key store if
	 * its cluster is out of service but still exists.
	 */
	if (!reader_is_cluster_id(cluster_id, strlen(cluster_id)) ||
	    text_is_among(cluster_id, saved->idle, saved->n_idle))
		return;
	reader_copy_text(cluster_id, store.cluster_id, sizeof(store.cluster_id));
	reader_copy_text(json_text(object, "CustomKeyStoreId"), store.id, sizeof(store.id));
	for (size_t i = 0; i < saved->n_unmatched_stores; i++) {
		if (strcmp(saved->unmatched_stores[i].id, store.id) == 0)
			return;
	}
	*POOL_ADD(&saved->pool, saved->unmatched_stores, saved->n_unmatched_stores) = store;
}

/*
 * Returns true if the saved 'describe-clusters' output is known to include every cluster in its
 * Regions. scripts/collect never filters that output, but a user who saved it manually might have.
 */
static bool has_all_clusters(const struct inventory_reader *reader)
{
	const struct saved_inventory *saved = reader->saved;
	bool is_collected = false;

	for (size_t i = 0; i < saved->n_notes; i++) {
		const struct reader_note *note = &saved->notes[i];

		if (note->is_gap && note->cause == GAP_DAMAGED && note->cluster_id[0] == '\0')
			return false;
	}
	for (size_t i = 0; i < saved->n_clusters; i++)
		is_collected |= saved->clusters[i].evidence->is_collected;
	return is_collected && reader->clusters.has_last && !reader->clusters.continued;
}

void reader_find_orphaned_stores(const struct inventory_reader *reader)
{
	const struct saved_inventory *saved = reader->saved;
	const bool is_complete = saved->n_unmatched_stores > 0 && has_all_clusters(reader);

	for (size_t i = 0; i < saved->n_unmatched_stores; i++) {
		struct unmatched_key_store *store = &saved->unmatched_stores[i];

		store->is_orphaned = !saved_inventory_find_cluster(saved, store->cluster_id) &&
				     (is_complete || text_is_among(store->cluster_id,
							 saved->deleted, saved->n_deleted));
	}
}

/*
 * Returns true if the current list of KMS key stores is from the same Region as the cluster. The
 * list doesn't name its Region, so this assumes that files in one directory are from the same
 * Region.
 */
static bool applies_to_cluster(
    const struct reader_source *source, const struct listed_cluster *cluster)
{
	return source->saved->n_clusters == 1 ||
	       reader_is_described_in(cluster, source->path, file_directory_length(source->path));
}

void reader_parse_key_stores(struct reader_source *source, const struct json *response)
{
	struct saved_inventory *saved = source->saved;
	const bool is_complete = !reader_is_true(response, "Truncated") &&
				 json_text(response, "NextMarker")[0] == '\0' &&
				 json_text(response, "NextToken")[0] == '\0';

	for (const struct json *at = reader_first_item(response, "CustomKeyStores"); at;
	    at = json_next(at)) {
		const char *id = json_text(at, "CloudHsmClusterId");
		struct listed_cluster *cluster =
		    id[0] != '\0' ? saved_inventory_find_cluster(saved, id) : NULL;

		/*
		 * A cluster can have only one KMS key store. Once it is found, the cluster's key
		 * stores are fully known, even if the saved list of key stores is truncated.
		 */
		if (cluster) {
			add_key_store(saved, cluster, at);
			cluster->has_key_stores = true;
		} else {
			add_unmatched_store(saved, id, at);
		}
	}
	for (size_t i = 0; is_complete && i < saved->n_clusters; i++) {
		if (saved->clusters[i].evidence->is_described &&
		    applies_to_cluster(source, &saved->clusters[i]))
			saved->clusters[i].has_key_stores = true;
	}
}
