/*
 * Creates all twins in one transaction, and adds them to the client configuration.
 *
 * The dummy keys are generated before the transaction begins. The configuration file is replaced
 * after the transaction commits. If the transaction fails, the certificate and key files that were
 * already written are removed.
 */
#include "lab/twin/write/private.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/ports.h"
#include "estate/private.h"
#include "lab/up.h"
#include "localhsm/config.h"
#include "localhsm/key-files.h"
#include "localhsm/waits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct twin_builder {
	const struct lab *lab;
	struct saved_inventory *twin;
	struct twin_materials materials;
	/*
	 * Number of user signing key files that have been written so far. They are removed if a
	 * later step fails.
	 */
	size_t n_user_keys;
	char **files; /* Paths of the CA certificate files to remove if a later step fails. */
	size_t n_files;
};

/* Remembers a file so that it can be removed on failure. Takes ownership of 'path'. */
static int keep_file(struct twin_builder *builder, char *path, struct error *err)
{
	char **files = array_add(builder->files, &builder->n_files, sizeof(*files));

	if (!files) {
		(void)unlink(path);
		free(path);
		return error_raise(err, ERR_MEMORY);
	}
	builder->files = files;
	files[builder->n_files - 1] = path;
	return 0;
}

/*
 * Raises the estate's quotas if a twin wouldn't fit. The real cluster exists, so the real account's
 * quotas must be high enough.
 */
static int raise_quotas(struct estate *estate, size_t hsms, struct error *err)
{
	struct estate_quotas quotas;
	int rc = estate_quotas(estate, &quotas, err);
	const struct {
		const char *name;
		uint64_t current, needed;
	} raised[] = {
	    {"quota-clusters", quotas.clusters, quotas.clusters_used + 1},
	    {"quota-hsms", quotas.hsms, quotas.hsms_used + hsms},
	    {"quota-hsms-per-cluster", quotas.hsms_per_cluster, hsms},
	};

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(raised); i++) {
		char number[24];

		(void)snprintf(number, sizeof(number), "%" PRIu64, raised[i].needed);
		if (raised[i].needed > raised[i].current)
			rc = estate_set(estate, raised[i].name, number, err);
	}
	return rc;
}

static void replace_unknown_region(struct saved_inventory *twin, struct listed_cluster *cluster)
{
	const char *other = estate_region_at(0);

	if (estate_is_region(cluster->region))
		return;
	reader_note(twin, cluster, cluster->region,
	    "this version of localhsm doesn't recognize the cluster's Region, so the twin uses "
	    "Region %s",
	    other);
	memcpy(cluster->region, other, strlen(other) + 1);
	cluster->shown &= ~(unsigned)SHOWN_REGION;
}

/* Saves the private signing keys that the cluster's users need for MFA and quorum approval. */
static int write_user_keys(
    struct twin_builder *builder, const struct listed_cluster *cluster, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < cluster->n_users; i++) {
		const struct listed_user *user = &cluster->users[i];

		if (user->material == 0)
			continue;
		rc = key_files_write(builder->lab->home, cluster->cluster_id, user->name,
		    &builder->materials.items[user->material - 1].secret, builder->lab->owner, err);
		builder->n_user_keys += rc == 0;
	}
	return rc;
}

/*
 * Removes the signing key files that this run wrote. Their directories may also contain keys of
 * other twins, which must be kept.
 */
static void remove_user_keys(struct twin_builder *builder)
{
	for (const struct listed_cluster *at = builder->twin->clusters; builder->n_user_keys > 0;
	    at++) {
		for (size_t i = 0; i < at->n_users && builder->n_user_keys > 0; i++) {
			if (at->users[i].material == 0)
				continue;
			key_files_undo(builder->lab->home, at->cluster_id, at->users[i].name);
			builder->n_user_keys--;
		}
	}
}

/*
 * Returns the ID of an already created cluster that is a clone of 'cluster', or NULL if there is
 * none.
 */
static const char *find_clone(
    const struct saved_inventory *twin, const struct listed_cluster *cluster)
{
	for (const struct listed_cluster *at = twin->clusters; at < cluster; at++) {
		if (at->lineage == cluster->lineage)
			return at->cluster_id;
	}
	return NULL;
}

static int make_cluster(
    struct twin_builder *builder, struct listed_cluster *cluster, struct error *err)
{
	struct lab lab = *builder->lab;
	char *ca_file = NULL;
	int rc;

	replace_unknown_region(builder->twin, cluster);
	rc = estate_in_region(builder->lab->estate, cluster->region, &lab.estate, err);
	if (rc == 0)
		rc = raise_quotas(lab.estate, cluster->n_hsms, err);
	if (rc == 0)
		rc = twin_write_cluster(lab.estate, cluster, &builder->materials,
		    find_clone(builder->twin, cluster), builder->twin, err);
	if (rc == 0 && builder->twin->pool.failed)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = twin_write_gaps(
		    lab.estate, cluster, saved_inventory_count_gaps(builder->twin, cluster), err);
	if (rc == 0)
		rc = twin_write_facts(lab.estate, builder->twin, cluster, err);
	if (rc == 0)
		rc = lab_enter_cluster(&lab, cluster->cluster_id, &ca_file, err);
	if (rc == 0 && ca_file)
		rc = keep_file(builder, ca_file, err);
	return rc == 0 ? write_user_keys(builder, cluster, err) : rc;
}

static int make_all(
    struct twin_builder *builder, struct bytes *text, struct file_draft **config, struct error *err)
{
	const struct lab *lab = builder->lab;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < builder->twin->n_clusters; i++) {
		rc = make_cluster(builder, &builder->twin->clusters[i], err);
		if (rc == 0)
			rc = ports_check_interrupt(lab->ports, err);
	}
	return rc == 0 ? config_draft(lab->config, lab->owner, text, config, err) : rc;
}

static int make_in_transaction(struct twin_builder *builder, struct error *err)
{
	struct bytes text = BYTES_INIT;
	struct file_draft *config = NULL;
	int rc = estate_finish_pending(builder->lab->estate, err);

	if (rc == 0)
		rc = estate_bundle_begin(builder->lab->estate, err);
	if (rc != 0)
		return rc;
	rc = estate_bundle_end(builder->lab->estate, make_all(builder, &text, &config, err), err);
	if (rc == 0 && file_draft_place(config, err) != 0) {
		error_after_change(err);
		rc = error_raisef(err, ERR_LAB,
		    "%s. The clusters were created, but the client is not configured to use them. "
		    "Run 'configure-cli add-cluster' for each cluster that 'localhsm status' "
		    "shows",
		    err->text);
	} else if (rc != 0) {
		file_draft_drop(config);
		/*
		 * Delete the generated files, unless it is unknown whether the transaction was
		 * committed. In that case, the clusters may exist, and the files are the only
		 * copies of the users' signing keys.
		 */
		for (size_t i = 0; rc != ERR_ESTATE_DOUBT && i < builder->n_files; i++)
			(void)unlink(builder->files[i]);
		if (rc != ERR_ESTATE_DOUBT)
			remove_user_keys(builder);
	}
	bytes_done(&text);
	return rc;
}

int twin_write(const struct lab *lab, struct saved_inventory *twin, struct error *err)
{
	struct twin_builder builder = {.lab = lab, .twin = twin};
	int rc = lab_check_config(lab->config, err);

	if (rc == 0)
		rc = twin_number_materials(twin, err);
	/*
	 * Generate the keys before the transaction begins, because generation is slow and the
	 * transaction blocks other processes.
	 */
	if (rc == 0)
		rc = twin_make_materials(lab->estate, twin, &builder.materials, err);
	if (rc == 0)
		rc = make_in_transaction(&builder, err);
	for (size_t i = 0; i < builder.n_files; i++)
		free(builder.files[i]);
	free(builder.files);
	twin_materials_done(&builder.materials);
	return rc;
}
