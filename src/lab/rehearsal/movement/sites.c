/* Reads the current state of all clusters and KMS Regions, including their keys. */
#include "base/error.h"
#include "kms/kms.h"
#include "lab/rehearsal/movement/private.h"
#include "partition/merged/merged.h"
#include "store/rows/kms.h"
#include "topology/topology.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char kms_prefix[] = "KMS in ";

/* Appends a cluster or KMS Region to movement->sites, and a matching entry to survey->facts. */
static int add_site(struct survey *survey, const char *id, const char *region, struct error *err)
{
	struct movement *movement = survey->movement;
	size_t n = movement->n_sites;
	struct movement_site *site;

	POOL_ADD(&movement->pool, survey->facts, n)->parent = NO_SITE;
	site = POOL_ADD(&movement->pool, movement->sites, movement->n_sites);
	(void)snprintf(site->id, sizeof(site->id), "%s", id);
	(void)snprintf(site->region, sizeof(site->region), "%s", region);
	return pool_check(&movement->pool, err);
}

int survey_find_site(struct survey *survey, const char *id, size_t *site, struct error *err)
{
	struct movement *movement = survey->movement;
	int rc;

	for (*site = 0; *site < movement->n_sites; ++*site) {
		if (strcmp(movement->sites[*site].id, id) == 0)
			return 0;
	}
	*site = NO_SITE;
	if (strncmp(id, kms_prefix, strlen(kms_prefix)) != 0)
		return 0;
	rc = add_site(survey, id, id + strlen(kms_prefix), err);
	if (rc == 0) {
		*site = movement->n_sites - 1;
		movement->sites[*site].is_kms = true;
	}
	return rc;
}

int survey_add(struct survey *survey, struct key_trace *trace, int64_t at, struct error *err)
{
	const size_t order = survey->n_occurrences;
	struct pool *pool = &survey->movement->pool;
	size_t site = NO_SITE;
	int rc = survey_find_site(survey, trace->place, &site, err);

	if (site != NO_SITE)
		*POOL_ADD(pool, survey->occurrences, survey->n_occurrences) =
		    (struct occurrence){*trace, site, order, at};
	if (survey->n_occurrences == order)
		key_trace_done(trace);
	return rc == 0 ? pool_check(pool, err) : rc;
}

static int add_key(struct survey *survey, const char *place, enum trace_event event,
    const struct key_object *key, struct error *err)
{
	struct store *store = survey->estate->store;
	struct key_trace trace;
	int rc = key_trace_make(store, place, event, key, &trace, err);

	if (rc == 0)
		return survey_add(survey, &trace, store_monotonic_now(store), err);
	key_trace_done(&trace);
	return rc;
}

/* The partitions that store a cluster's users and keys: one for each HSM, or a single backup. */
struct partitions {
	struct partition *hsms;
	size_t count;
};

/*
 * Opens the cluster's latest usable backup. A cluster without HSMs is restored from that backup
 * when an HSM is added.
 */
static int open_last_backup(
    struct store *store, const char *cluster_id, struct partitions *contents, struct error *err)
{
	struct backup_row *rows = NULL;
	size_t count = 0;
	int rc = store_backup_list_of(store, cluster_id, &rows, &count, err);

	while (rc == 0 && count-- > 0 && contents->count == 0) {
		if (rows[count].partition != 0 && rows[count].state != BACKUP_PENDING_DELETION)
			rc = partition_open(
			    store, rows[count].partition, &contents->hsms[contents->count++], err);
	}
	free(rows);
	return rc;
}

static int open_contents(
    struct store *store, const char *cluster_id, struct partitions *contents, struct error *err)
{
	struct topology_cluster cluster = {.n_hsms = 0};
	bool found = false;
	int rc = topology_find(store, cluster_id, NULL, 0, &cluster, &found, err);

	if (rc != 0)
		return rc;
	contents->hsms = calloc(cluster.n_hsms + 1, sizeof(*contents->hsms));
	if (!contents->hsms)
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < cluster.n_hsms; i++)
		rc = partition_open(
		    store, cluster.hsms[i].partition, &contents->hsms[contents->count++], err);
	topology_cluster_done(&cluster);
	return rc != 0 || contents->count > 0 ? rc
					      : open_last_backup(store, cluster_id, contents, err);
}

/* Selects which HSM's value of a setting is read, if the HSMs differ. */
enum extreme { WEAKEST, STRICTEST };

static unsigned choose(enum extreme extreme, unsigned a, unsigned b)
{
	return (a < b) == (extreme == WEAKEST) ? a : b;
}

static void read_policies(
    const struct partitions *contents, enum extreme extreme, struct protections *protections)
{
	memcpy(protections->quorum, contents->hsms->row.quorum, sizeof(protections->quorum));
	protections->enforces_mtls = contents->hsms->row.mtls_level == MTLS_CLUSTER;
	for (size_t i = 1; i < contents->count; i++) {
		const struct partition_row *hsm = &contents->hsms[i].row;

		for (size_t j = 0; j < QUORUM_VALUES; j++)
			protections->quorum[j] =
			    choose(extreme, protections->quorum[j], hsm->quorum[j]);
		protections->enforces_mtls =
		    choose(extreme, protections->enforces_mtls, hsm->mtls_level == MTLS_CLUSTER);
	}
}

/* Combines the MFA and quorum settings of 'user' with those on each HSM that has the user. */
static int read_registrations(const struct partitions *contents, enum extreme extreme,
    struct user_row *user, struct error *err)
{
	struct user_row row;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < contents->count; i++) {
		const struct partition *hsm = &contents->hsms[i];
		bool found = false;

		rc = store_user_get(hsm->store, hsm->row.id, user->name, &row, &found, err);
		if (rc == 0 && found) {
			user->mfa = choose(extreme, user->mfa, row.mfa);
			user->quorum = choose(extreme, user->quorum, row.quorum);
		}
	}
	secret_wipe(&row, sizeof(row));
	return rc;
}

static int read_protections(struct pool *pool, const struct partitions *contents,
    enum extreme extreme, struct protections *protections, struct error *err)
{
	struct bytes users = BYTES_INIT, with_mfa = BYTES_INIT, registered = BYTES_INIT;
	struct bytes signing_keys = BYTES_INIT, on_every_hsm = BYTES_INIT;
	struct merged_users merged = {NULL, 0};
	int rc = merged_users_list(contents->hsms, contents->count, &merged, err);

	read_policies(contents, extreme, protections);
	bytes_append_char(&users, ' ');
	bytes_append_char(&on_every_hsm, ' ');
	bytes_append_char(&with_mfa, ' ');
	bytes_append_char(&registered, ' ');
	for (size_t i = 0; rc == 0 && i < merged.count; i++) {
		struct user_row *user = &merged.users[i].row;

		if (user->mfa || user->quorum) {
			bytes_append_hex(&signing_keys, user->public_key, user->public_key_len);
			bytes_append_char(&signing_keys, ' ');
		}
		if (merged.users[i].registration_differs)
			rc = read_registrations(contents, extreme, user, err);
		bytes_append_format(&users, "%s ", user->name);
		if (merged.users[i].holders == contents->count)
			bytes_append_format(&on_every_hsm, "%s ", user->name);
		if (user->mfa)
			bytes_append_format(&with_mfa, "%s ", user->name);
		if (user->quorum)
			bytes_append_format(&registered, "%s ", user->name);
	}
	merged_users_done(&merged);
	protections->users = pool_take(pool, &users);
	protections->on_every_hsm = pool_take(pool, &on_every_hsm);
	protections->with_mfa = pool_take(pool, &with_mfa);
	protections->registered = pool_take(pool, &registered);
	protections->signing_keys = pool_take(pool, &signing_keys);
	return rc == 0 ? pool_check(pool, err) : rc;
}

static int read_settings(struct pool *pool, const struct partitions *contents,
    struct site_facts *facts, struct error *err)
{
	int rc = read_protections(pool, contents, WEAKEST, &facts->last, err);

	if (rc == 0)
		rc = read_protections(pool, contents, STRICTEST, &facts->strictest, err);
	if (facts->inherits_mtls)
		facts->last.enforces_mtls = facts->strictest.enforces_mtls = true;
	facts->n_hsms = contents->count;
	return rc;
}

/* Adds to 'varying' the Boolean attributes in which the HSM's copy of a key differs from 'view'. */
static int find_varying(
    const struct partition *hsm, const struct key_view *view, uint64_t *varying, struct error *err)
{
	struct key_object key;
	struct key_row row;
	bool found = false;
	int rc = store_key_get(hsm->store, hsm->row.id, view->reference, &row, &found, err);

	if (rc != 0 || !found)
		return rc;
	rc = partition_inspect_key(hsm, view->reference, &key, err);
	if (rc != 0)
		return rc;
	*varying |= key.view.flags ^ view->flags;
	key_object_done(&key);
	return 0;
}

static int add_keys(struct survey *survey, const char *cluster_id,
    const struct partitions *contents, enum trace_event event, struct error *err)
{
	struct merged_keys merged = {NULL, 0};
	int rc = merged_keys_list(contents->hsms, contents->count, &merged, err);

	for (size_t i = 0; rc == 0 && i < merged.count; i++) {
		struct key_object key;

		rc = partition_inspect_key(
		    &contents->hsms[merged.keys[i].newest], merged.keys[i].handle, &key, err);
		if (rc != 0)
			break;
		rc = add_key(survey, cluster_id, event, &key, err);
		for (size_t j = 0; rc == 0 && merged.keys[i].differs && j < contents->count; j++)
			rc = find_varying(&contents->hsms[j], &key.view,
			    &survey->occurrences[survey->n_occurrences - 1].varying, err);
		key_object_done(&key);
	}
	free(merged.keys);
	return rc;
}

/*
 * Finds the cluster whose backup this cluster was restored from. Clusters are read in creation
 * order, so that cluster has already been added.
 */
static int find_parent(
    struct survey *survey, const struct cluster_row *row, size_t *parent, struct error *err)
{
	struct backup_row backup;
	bool found = false;
	int rc =
	    store_backup_get(survey->estate->store, row->source_backup_id, &backup, &found, err);

	return rc != 0 || !found ? rc : survey_find_site(survey, backup.cluster_id, parent, err);
}

static int describe(struct survey *survey, const struct cluster_row *row, struct error *err)
{
	struct movement_site *site = &survey->movement->sites[survey->movement->n_sites - 1];
	struct site_facts *facts = &survey->facts[survey->movement->n_sites - 1];
	int rc = find_parent(survey, row, &facts->parent, err);

	/* An edited inventory can name one of the cluster's own backups as its source. */
	if (facts->parent == survey->movement->n_sites - 1)
		facts->parent = NO_SITE;
	site->type = site->first_type = row->type;
	site->mode = row->mode;
	site->is_deleted =
	    row->state == CLUSTER_DELETED || row->state == CLUSTER_DELETE_IN_PROGRESS;
	site->in_place = cluster_state_is_migrating(row->state) ? IN_PLACE_RUNNING : IN_PLACE_NONE;
	memcpy(facts->lineage, row->lineage, sizeof(facts->lineage));
	facts->created = row->created;
	facts->migrated_at = row->rollback_until != 0 ? row->rollback_until - ROLLBACK_WINDOW : 0;
	return rc != 0 ? rc : survey_describe_twin(survey, err);
}

static int add_cluster(
    struct survey *survey, const struct cluster_row *row, enum trace_event event, struct error *err)
{
	size_t site = survey->movement->n_sites;
	struct partitions contents = {NULL, 0};
	int rc = add_site(survey, row->cluster_id, row->region, err);

	if (rc == 0)
		rc = describe(survey, row, err);
	if (rc == 0)
		rc = open_contents(survey->estate->store, row->cluster_id, &contents, err);
	if (rc == 0 && contents.count > 0)
		rc = read_settings(&survey->movement->pool, &contents, &survey->facts[site], err);
	if (rc == 0 && contents.count > 0 && !survey->movement->sites[site].is_deleted) {
		survey->facts[site].has_contents = true;
		rc = add_keys(survey, row->cluster_id, &contents, event, err);
	}
	free(contents.hsms);
	return rc;
}

/*
 * Adds each version of a symmetric KMS key's imported key material to the list of tracked keys.
 * Each version is treated like a CloudHSM key, with the KMS key ID as its label.
 */

static int add_kms_secrets(struct survey *survey, const char *place, const struct kms_key *kms,
    enum trace_event event, struct key_object *key, struct error *err)
{
	struct store *store = survey->estate->store;
	struct kms_material *materials = NULL;
	size_t count = 0;
	int rc = kms_material_list(store, kms, &materials, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (materials[i].sealed.len == 0)
			continue;
		rc = kms_material_open(store, &materials[i], &key->material, err);
		if (rc == 0)
			rc = add_key(survey, place, event, key, err);
		secret_done(&key->material);
	}
	kms_materials_free(materials, count);
	return rc;
}

static int add_kms_key(
    struct survey *survey, const struct kms_key *kms, enum trace_event event, struct error *err)
{
	char place[SITE_ID_SIZE];
	struct key_object key;
	int rc;

	if (kms->origin != KMS_ORIGIN_EXTERNAL || !kms->has_material || kms_is_scheduled(kms))
		return 0;
	(void)snprintf(place, sizeof(place), "%s%s", kms_prefix, kms->region);
	key_object_init(&key);
	key.view.reference = (uint64_t)kms->number;
	key.view.class = kms->public_key.len > 0 ? KEY_CLASS_PRIVATE : KEY_CLASS_SECRET;
	memcpy(key.view.label, kms->id, sizeof(kms->id));
	bytes_append(&key.public_material, kms->public_key.data, kms->public_key.len);
	if (bytes_failed(&key.public_material))
		rc = error_raise(err, ERR_MEMORY);
	else if (key.view.class == KEY_CLASS_PRIVATE)
		rc = add_key(survey, place, event, &key, err);
	else
		rc = add_kms_secrets(survey, place, kms, event, &key, err);
	key_object_done(&key);
	return rc;
}

static int add_kms(struct survey *survey, enum trace_event event, struct error *err)
{
	struct store *store = survey->estate->store;

	for (int64_t after = 0;;) {
		struct kms_row row;
		struct kms_key key;
		bool found = false, is_key;
		int rc = store_kms_next(store, after, &row, &found, err);

		if (rc != 0 || !found)
			return rc;
		after = row.number;
		is_key = row.kind == KMS_KEY;
		kms_row_done(&row);
		if (is_key)
			rc = kms_key_at(store, after, &key, &is_key, err);
		if (rc == 0 && is_key) {
			rc = add_kms_key(survey, &key, event, err);
			kms_key_done(&key);
		}
		if (rc != 0)
			return rc;
	}
}

int survey_estate(struct survey *survey, enum trace_event event, struct error *err)
{
	struct cluster_row *rows = NULL;
	size_t count = 0;
	int rc =
	    twin_facts_read(survey->estate->store, &survey->movement->pool, &survey->twins, err);

	if (rc == 0)
		rc = store_cluster_list(survey->estate->store, &rows, &count, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_cluster(survey, &rows[i], event, err);
	cluster_rows_free(rows, count);
	return rc != 0 ? rc : add_kms(survey, event, err);
}
