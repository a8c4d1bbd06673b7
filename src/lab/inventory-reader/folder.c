/*
 * Determines which cluster a directory of saved output belongs to when the directory is simply
 * named "cluster". scripts/collect uses that name when it runs without --cluster-id. The input may
 * combine several runs of the script, each with its own describe-clusters output.
 */
#include "lab/inventory-reader/private.h"

#include "base/files.h"

static const char unnamed_folder[] = "cluster/";

void reader_record_description(struct reader_source *source, const struct listed_cluster *cluster)
{
	if (cluster)
		reader_add_text(source->saved, &cluster->evidence->described_in,
		    &cluster->evidence->n_described_in,
		    pool_copy(
			&source->saved->pool, source->path, file_directory_length(source->path)));
}

bool reader_is_described_in(const struct listed_cluster *cluster, const char *path, size_t len)
{
	for (size_t i = 0; i < cluster->evidence->n_described_in; i++) {
		const char *folder = cluster->evidence->described_in[i];

		if (strlen(folder) == len && memcmp(folder, path, len) == 0)
			return true;
	}
	return false;
}

bool reader_is_in_unnamed_folder(const char *path)
{
	const size_t len = file_directory_length(path), name_len = strlen(unnamed_folder);

	return len >= name_len && starts_with(path + len - name_len, unnamed_folder) &&
	       (len == name_len || path[len - name_len - 1] == '/');
}

void reader_record_folder(struct reader_source *source, const char *cluster_id)
{
	struct inventory_reader *reader = source->reader;
	struct reader_folder *folder = NULL;

	if (reader_is_in_unnamed_folder(source->path) &&
	    reader_is_cluster_id(cluster_id, strlen(cluster_id)))
		folder = POOL_ADD(&source->saved->pool, reader->folders, reader->n_folders);
	if (folder) {
		folder->path = source->path;
		reader_copy_text(cluster_id, folder->cluster_id, sizeof(folder->cluster_id));
	}
}

/*
 * Returns true if the cluster's saved output is in a directory other than the one that contains
 * 'path'. Ignores a sibling directory that only has the cluster ID in its name, because it may be
 * left over from an earlier run of scripts/collect.
 */
static bool has_files_elsewhere(
    const struct inventory_reader *reader, const char *cluster_id, const char *path, size_t run_len)
{
	for (size_t i = 0; i < reader->n_folders; i++) {
		if (strcmp(reader->folders[i].cluster_id, cluster_id) == 0)
			return true;
	}
	for (size_t i = 0; i < reader->n_files; i++) {
		const char *other = reader->files[i].path;

		if (strncmp(other, path, run_len) != 0 && reader_has_word(other, cluster_id))
			return true;
	}
	return false;
}

/*
 * Determines by elimination which cluster a directory of saved output belongs to. Starts with the
 * clusters in the accompanying describe-clusters output, and rules out those whose files are in
 * other directories. Returns NULL unless exactly one cluster remains.
 */
static const struct listed_cluster *find_remaining(
    const struct inventory_reader *reader, const char *path)
{
	const size_t run_len = file_directory_length(path) - strlen(unnamed_folder);
	const struct listed_cluster *found = NULL;

	for (size_t i = 0; i < reader->saved->n_clusters; i++) {
		const struct listed_cluster *cluster = &reader->saved->clusters[i];

		if (!reader_is_described_in(cluster, path, run_len) ||
		    has_files_elsewhere(reader, cluster->cluster_id, path, run_len))
			continue;
		if (found)
			return NULL;
		found = cluster;
	}
	return found;
}

struct listed_cluster *reader_cluster_of_folder(struct inventory_reader *reader, const char *path)
{
	const size_t len = file_directory_length(path);

	for (size_t i = 0; i < reader->n_folders; i++) {
		const struct reader_folder *folder = &reader->folders[i];

		if (file_directory_length(folder->path) == len &&
		    memcmp(folder->path, path, len) == 0)
			return saved_inventory_find_cluster(reader->saved, folder->cluster_id);
	}
	return NULL;
}

static void assume_folder(struct inventory_reader *reader, const char *path)
{
	const struct listed_cluster *cluster = find_remaining(reader, path);
	struct reader_folder *folder =
	    cluster ? POOL_ADD(&reader->saved->pool, reader->folders, reader->n_folders) : NULL;

	if (!folder)
		return;
	folder->path = path;
	memcpy(folder->cluster_id, cluster->cluster_id, sizeof(folder->cluster_id));
	reader_note(reader->saved, cluster, "cluster",
	    "the directory %.*s is not named after a cluster ID. Only one cluster has no inventory "
	    "files of its own, so localhsm assumes that the directory belongs to that cluster",
	    (int)file_directory_length(path), path);
}

void reader_assign_folders(struct inventory_reader *reader)
{
	const char *last = "";

	for (size_t i = 0; i < reader->n_files && reader->saved->n_clusters > 1; i++) {
		const char *path = reader->files[i].path;

		if (!reader_is_in_unnamed_folder(path) ||
		    strncmp(path, last, file_directory_length(path)) == 0)
			continue;
		last = path;
		if (!reader_cluster_of_folder(reader, path))
			assume_folder(reader, path);
	}
}
