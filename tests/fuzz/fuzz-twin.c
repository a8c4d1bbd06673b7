/*
 * Fuzzes the cluster inventory files that 'localhsm twin' reads. A line "==> PATH" in an input
 * starts a new file.
 */
#include "fuzz.h"

#include "lab/twin.h"

#include <stdlib.h>
#include <string.h>

#define FILES_MAX 8
#define MARK "\n==> "

void fuzz_setup(void)
{
}

static size_t split(
    struct pool *pool, const struct bytes *input, struct saved_file files[FILES_MAX])
{
	const char *at = bytes_text(input), *end = at + input->len;
	const char *path = "list";

	for (size_t count = 1;; count++) {
		const char *mark =
		    count < FILES_MAX ? memmem(at, (size_t)(end - at), MARK, strlen(MARK)) : NULL;

		files[count - 1] = (struct saved_file){path, BYTES_INIT};
		bytes_append(&files[count - 1].data, at, (size_t)((mark ? mark : end) - at));
		if (!mark)
			return count;
		at = mark + strlen(MARK);
		path = pool_copy(pool, at, strcspn(at, "\n"));
		at += strcspn(at, "\n");
		if (at < end)
			at++;
	}
}

static size_t count_users(const struct listed_cluster *cluster, const char *name)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster->n_users; i++)
		count += strcmp(cluster->users[i].name, name) == 0;
	return count;
}

/*
 * Checks that the cluster has an HSM and an admin, that no user or key is duplicated, and that
 * every key has been assigned key material.
 */
static void check_cluster(const struct listed_cluster *cluster)
{
	bool has_admin = false;

	for (size_t i = 0; i < cluster->n_users; i++) {
		REQUIRE(count_users(cluster, cluster->users[i].name) == 1, cluster->users[i].name);
		has_admin = has_admin || cluster->users[i].role == ROLE_ADMIN;
	}
	REQUIRE(has_admin && cluster->n_hsms > 0, cluster->cluster_id);
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct listed_key *key = &cluster->keys[i];

		REQUIRE(key->material != 0 && !key->refusal, key->view.label);
		for (size_t j = 0; j < i; j++)
			REQUIRE(key->view.reference != cluster->keys[j].view.reference,
			    key->view.label);
	}
}

bool fuzz_input(const struct bytes *input)
{
	struct saved_file files[FILES_MAX];
	struct pool paths = {0};
	size_t count = split(&paths, input, files);
	struct saved_inventory twin = SAVED_INVENTORY_INIT;
	struct error err = ERROR_INIT;
	bool has_cluster;

	REQUIRE(saved_inventory_read_files(files, count, &twin, &err) == 0, err.text);
	REQUIRE(twin_number_materials(&twin, &err) == 0, err.text);
	/*
	 * Free the input files now, so that the sanitizer detects any pointer into them from the
	 * parsed result.
	 */
	for (size_t i = 0; i < count; i++)
		bytes_done(&files[i].data);
	pool_done(&paths);
	has_cluster = twin.n_clusters > 0;
	for (size_t i = 0; i < twin.n_clusters; i++)
		check_cluster(&twin.clusters[i]);
	for (size_t i = 0; i < twin.n_notes; i++)
		REQUIRE(strlen(twin.notes[i].reason) > 0, twin.notes[i].what);
	saved_inventory_done(&twin);
	return has_cluster;
}
