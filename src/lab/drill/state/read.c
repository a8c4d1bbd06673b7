/*
 * Reads an estate's clusters, users, keys, backups, and KMS resources. All reads happen in one
 * transaction.
 */
#include "lab/drill/state/private.h"

#include "base/pool.h"
#include "estate/backup/retention.h"
#include "kms/kms.h"
#include "lab/key.h"
#include "partition/merged/merged.h"
#include "store/rows/certificate.h"
#include "store/rows/estate.h"
#include "store/rows/summary.h"

#define NAME_SIZE 40
static const char id_pattern[] =
    "((cluster|backup|hsm)-[2-7a-z]{11}|(eni|sg|cks)-[0-9a-f]{17}|mrk-[0-9a-f]{32}|0x[0-9a-f]{16}|"
    "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})([^0-9A-Za-z]|$)";
static const char *const booleans[] = {"false", "true"};

static int add_policy(struct state_reader *r, const char *cluster, const struct partition *hsm)
{
	struct anchor_row *rows = NULL;
	size_t count = 0;
	int rc = store_anchor_list(r->store, hsm->row.id, &rows, &count, r->err);

	state_add_item(r, RESOURCE_POLICY, "the configuration of %s", cluster);
	for (enum quorum_service i = 0; i < QUORUM_VALUES; i++)
		state_set_property(r, "%s-quorum=%u", quorum_service_name(i), hsm->row.quorum[i]);
	state_set_property(r, "mtls-enforcement=%s", mtls_level_name(hsm->row.mtls_level));
	for (size_t i = 0; i < count; i++)
		state_set_data(r, "trust anchor", rows[i].certificate, strlen(rows[i].certificate),
		    NO_MATERIAL);
	anchor_rows_free(rows, count);
	return rc;
}

static void add_login(struct state_reader *r, const char *cluster, const struct user_row *user)
{
	struct drill_login *login = POOL_ADD(&r->state->pool, r->state->logins, r->state->n_logins);

	*login = (struct drill_login){.subject = r->item->subject,
	    .cluster = pool_text(&r->state->pool, cluster),
	    .hsm = r->hsm,
	    .n_hsms = r->n_hsms,
	    .is_admin = user->role != ROLE_CRYPTO_USER,
	    .is_locked = r->item->is_unusable};
	memcpy(&login->verifier, user->verifier.salt, sizeof(login->verifier));
}

/*
 * Adds a property that identifies the user's password, so that passwords can be compared. We can't
 * use the stored hash, because it is salted, so equal passwords can have different hashes. Instead,
 * we use the salt to look up the fingerprint that was logged when the password was set.
 *
 * Repairing a user account can reuse a salt for a different password. The lookup is then ambiguous,
 * so we fall back to the hash.
 */
static void set_password(struct state_reader *r, const struct password_verifier *verifier)
{
	const uint64_t *fingerprint = NULL;
	bool is_ambiguous = false;

	for (size_t i = 0; r->notes && i < r->notes->count; i++) {
		const struct trial_password *note = &r->notes->items[i];

		if (note->use != PASSWORD_SET ||
		    memcmp(&note->verifier, verifier->salt, sizeof(note->verifier)) != 0)
			continue;
		is_ambiguous = is_ambiguous || (fingerprint && *fingerprint != note->fingerprint);
		fingerprint = &note->fingerprint;
	}
	if (fingerprint && !is_ambiguous)
		state_set_data(r, "password", fingerprint, sizeof(*fingerprint), NO_MATERIAL);
	else
		state_set_data(r, "password", verifier->hash, sizeof(verifier->hash), NO_MATERIAL);
}

static int add_users(struct state_reader *r, const char *cluster, const struct partition *hsm)
{
	struct user_row *rows = NULL;
	size_t count = 0;
	int rc = partition_user_list(hsm, &rows, &count, r->err);

	for (size_t i = 0; i < count; i++) {
		const struct user_row *user = &rows[i];

		if (user->role == ROLE_APPLIANCE_USER)
			continue;
		state_add_item(r, RESOURCE_USER, "the user \"%s\" in %s",
		    state_normalize_name(r, user->name), cluster);
		r->item->name = pool_text(&r->state->pool, user->name);
		r->item->is_unusable = partition_user_is_locked(user);
		add_login(r, cluster, user);
		state_set_property(r, "role=%s", user_role_name(user->role));
		state_set_property(r, "locked=%s", booleans[r->item->is_unusable]);
		state_set_property(r, "mfa=%s", booleans[user->mfa]);
		state_set_property(r, "quorum=%s", booleans[user->quorum]);
		set_password(r, &user->verifier);
		if (user->public_key_len > 0)
			state_set_data(
			    r, "public key", user->public_key, user->public_key_len, NO_MATERIAL);
	}
	secret_wipe(rows, count * sizeof(*rows));
	free(rows);
	return rc;
}

static int add_certificates(
    struct state_reader *r, const char *cluster, const struct partition *hsm)
{
	struct certificate *rows = NULL;
	size_t count = 0;
	int rc = store_certificate_list(r->store, hsm->row.id, &rows, &count, r->err);

	for (size_t i = 0; i < count; i++) {
		state_add_item(r, RESOURCE_OTHER, "a certificate object in %s", cluster);
		r->item->reference = rows[i].reference;
		state_set_data(
		    r, "content", rows[i].attributes.data, rows[i].attributes.len, NO_MATERIAL);
	}
	certificates_free(rows, count);
	return rc;
}

/*
 * Adds a property that identifies a key's material. Returns true if the material didn't exist
 * before the tested command ran. For a key pair, the public key is used as the identifier, both in
 * a cluster and in KMS.
 */
static bool set_material(
    struct state_reader *r, const struct secret *key, const struct bytes *public_key)
{
	if (public_key->len == 0)
		return state_set_data(r, "material", key->data, key->len, SECRET_MATERIAL);
	return state_set_data(r, "material", public_key->data, public_key->len,
	    key->len > 0 ? SECRET_MATERIAL : PUBLIC_MATERIAL);
}

static void describe_key(struct state_reader *r, const struct key_object *object)
{
	struct pool texts = {0};
	struct key_record key;
	const char *id;

	key_record_make(&texts, &key, &object->view, ALL_FACTS & ~MATERIAL_FACTS);
	id = object->view.id_len > 0 ? key_value(&key, ATTR_ID) : "";
	r->state->pool.failed |= texts.failed;
	if (texts.failed) {
		pool_done(&texts);
		return;
	}
	state_set_property(r, "label=%s", state_normalize_name(r, key.label));
	state_set_property(r, "key-type=%s", key_value(&key, ATTR_KEY_TYPE));
	state_set_property(r, "size=%" PRIu64, key.spec.size);
	state_set_property(r, "public-exponent=%" PRIu64, key.spec.public_exponent);
	state_set_property(r, "parameters=%s%s", key_curve_name(key.spec.curve),
	    mldsa_algorithm_name(key.spec.mldsa_algorithm));
	/*
	 * If the tested command created the key, record only whether it has an 'id' attribute.
	 * Scripts often generate that attribute's value at random.
	 */
	if (set_material(r, &object->material, &object->public_material) && id[0] != '\0')
		id = PHRASE_MARKER "an ID";
	else
		id = state_normalize_name(r, id);
	state_set_property(r, "id=%s", id);
	for (enum key_attribute i = 0; i < ATTR_COUNT; i++) {
		if (FLAG_FACTS & FACT(i))
			state_set_property(r, "%s=%s", key_attribute_name(i), key_value(&key, i));
	}
	state_set_property(
	    r, "shared-users=%s", state_normalize_name(r, key_value(&key, FACT_SHAREES)));
	state_set_property(r, "manage-key-quorum-value=%u", key.manage_quorum);
	state_set_property(r, "use-key-quorum-value=%u", key.use_quorum);
	state_set_property(r, "wrap-template=%s", object->wrap_template.len > 0 ? "set" : "");
	state_set_property(r, "unwrap-template=%s", object->unwrap_template.len > 0 ? "set" : "");
	pool_done(&texts);
}

static int add_key(struct state_reader *r, const char *cluster, const struct partition *hsm,
    const struct merged_key *merged)
{
	static const char *const nouns[KEY_CLASSES] = {[KEY_CLASS_SECRET] = "key",
	    [KEY_CLASS_PUBLIC] = "public key",
	    [KEY_CLASS_PRIVATE] = "private key"};
	char reference[KEY_REFERENCE_SIZE];
	struct key_object key;
	struct key_row row;
	bool found = false;
	int rc = store_key_get(r->store, hsm->row.id, merged->handle, &row, &found, r->err);

	if (rc == 0 && found)
		rc = partition_inspect_key(hsm, merged->handle, &key, r->err);
	if (rc != 0 || !found)
		return rc;
	state_add_value(r, key_reference_text(merged->handle, reference), NO_MATERIAL);
	state_add_item(r, RESOURCE_KEY, "the %s \"%s\" (owner %s) in %s", nouns[key.view.class],
	    state_normalize_name(r, key.view.label), state_normalize_name(r, key.view.owner),
	    cluster);
	r->item->reference = merged->handle;
	r->item->version = row.version;
	r->item->holders = merged->differs ? 1 : merged->holders;
	describe_key(r, &key);
	key_object_done(&key);
	return 0;
}

static int add_contents(
    struct state_reader *r, const char *cluster, const struct partition *hsms, size_t n_hsms)
{
	static int (*const parts[])(struct state_reader *, const char *,
	    const struct partition *) = {add_policy, add_users, add_certificates};
	struct merged_keys merged = {NULL, 0};
	size_t from = r->state->n_items;
	int rc = merged_keys_list(hsms, n_hsms, &merged, r->err);

	r->n_hsms = n_hsms;
	for (size_t part = 0; part < ARRAY_LENGTH(parts); part++) {
		for (r->hsm = 0; rc == 0 && r->hsm < n_hsms; r->hsm++)
			rc = parts[part](r, cluster, &hsms[r->hsm]);
		from = state_merge_hsms(r, from, n_hsms);
	}
	/* Read each key from only one HSM, unless the key differs between HSMs. */
	for (size_t i = 0; i < merged.count; i++) {
		const struct merged_key *key = &merged.keys[i];

		for (size_t j = key->first; rc == 0 && j < (key->differs ? n_hsms : key->first + 1);
		    j++)
			rc = add_key(r, cluster, &hsms[j], key);
	}
	state_merge_hsms(r, from, n_hsms);
	free(merged.keys);
	return rc;
}

static int add_cluster_id(struct state_reader *r, const struct cluster_row *row)
{
	struct tag *tags = NULL;
	size_t count = 0;
	int rc = store_tag_list(r->store, row->cluster_id, &tags, &count, r->err);

	/*
	 * state_add_value() inserts the cluster ID at the head of 'r->state->values'. The loop
	 * below relies on this when it stores the cluster's name.
	 */
	state_add_value(r, row->cluster_id, NO_MATERIAL);
	for (size_t i = 0; !r->state->pool.failed && row->state != CLUSTER_DELETED && i < count;
	    i++) {
		if (strcmp(tags[i].key, "Name") == 0 && tags[i].value[0] != '\0')
			r->state->values->name =
			    pool_format(&r->state->pool, "cluster %s", tags[i].value);
	}
	free(tags);
	return rc;
}

/*
 * Returns a name for the cluster that is the same in every run of the tested command. A cluster
 * that existed before the run is named by its original Name tag, or by its ID if the tag is missing
 * or not unique. New clusters are named "new cluster 1", "new cluster 2", and so on.
 */
static const char *name_cluster(const struct state_reader *r, const char *id, char name[NAME_SIZE])
{
	const struct drill_state *start = r->state->start ? r->state->start : r->state;
	const struct known_value *old = state_find_value(start, id);
	size_t number = 0, n_same_name = 0;

	for (const struct known_value *at = start->values; at && old && old->name; at = at->next)
		n_same_name += at->name && strcmp(at->name, old->name) == 0;
	if (state_existed_before(r, id))
		return old && n_same_name == 1 ? old->name : id;
	for (size_t i = 0; i < r->n_clusters; i++) {
		const struct cluster_row *row = &r->clusters[i];

		if (row->state == CLUSTER_DELETED || state_existed_before(r, row->cluster_id))
			continue;
		(void)snprintf(name, NAME_SIZE, "new cluster %zu", ++number);
		if (strcmp(row->cluster_id, id) == 0)
			return name;
	}
	return "a deleted new cluster";
}

static int add_cluster(struct state_reader *r, const struct cluster_row *row)
{
	char buffer[NAME_SIZE];
	const char *name = name_cluster(r, row->cluster_id, buffer);
	struct hsm_row *rows = NULL;
	size_t count = 0, n_hsms = 0, n_original = 0;
	int rc = store_hsm_list(r->store, row->cluster_id, &rows, &count, r->err);
	struct partition *hsms = pool_array(&r->state->pool, count, sizeof(*hsms));

	for (size_t i = 0; rc == 0 && hsms && i < count; i++) {
		state_add_value(r, rows[i].hsm_id, NO_MATERIAL);
		if (rows[i].state != HSM_ACTIVE)
			continue;
		n_original += state_existed_before(r, rows[i].hsm_id);
		rc = partition_open(r->store, rows[i].partition, &hsms[n_hsms++], r->err);
	}
	state_add_item(r, RESOURCE_CLUSTER, "%s", name);
	r->item->n_active_hsms = n_hsms;
	r->item->n_original_hsms = n_original;
	r->item->is_extra_cluster = name == buffer && strcmp(name, "new cluster 1") != 0;
	state_set_property(r, "region=%s", row->region);
	state_set_property(r, "state=%s", cluster_state_name(row->state));
	state_set_property(r, "hsm-type=%s", hsm_type_name(row->type));
	state_set_property(r, "mode=%s", cluster_mode_name(row->mode));
	state_set_property(r, "hsms=%zu", n_hsms);
	state_set_property(r, "backup-retention-days=%u", row->retention_days);
	if (rc == 0 && n_hsms > 0)
		rc = add_contents(r, name, hsms, n_hsms);
	free(rows);
	return rc;
}

static bool has_expired(
    const struct state_reader *r, const struct backup_row *rows, size_t count, size_t index)
{
	for (size_t i = 0; i < r->n_clusters; i++) {
		if (strcmp(r->clusters[i].cluster_id, rows[index].cluster_id) == 0)
			return backup_has_expired(&r->clusters[i], rows, count, index);
	}
	return false;
}

/*
 * Adds a backup to the state. We ignore the automatic creation and expiration of backups, because
 * both depend on how far the simulated clock has advanced.
 */
static void add_backup(struct state_reader *r, const struct backup_row *row, bool is_expired)
{
	const bool is_pending = row->state == BACKUP_PENDING_DELETION;
	char name[NAME_SIZE];

	(void)snprintf(name, sizeof(name), "deleted %s", row->backup_id);
	state_add_value(r, row->backup_id, NO_MATERIAL);
	if (is_pending)
		state_add_value(r, name, NO_MATERIAL);
	if (is_pending && !is_expired)
		return;
	if ((is_pending || row->state == BACKUP_DELETED) && state_existed_before(r, name))
		return;
	if (state_existed_before(r, row->backup_id))
		/* A backup that existed before the run is listed even if it has since expired. */
		state_add_item(r, RESOURCE_OTHER, "%s", row->backup_id);
	else if (*row->source_backup && state_existed_before(r, row->source_backup))
		state_add_item(r, RESOURCE_OTHER, "the copy of backup %s in Region %s",
		    row->source_backup, row->region);
	else if (*row->source_backup)
		state_add_item(r, RESOURCE_OTHER,
		    "the new backup in Region %s (copied from a backup of %s)", row->region,
		    name_cluster(r, row->source_cluster, name));
}

/*
 * Returns true if the key had this material before the tested command ran, but with another
 * expiration. A new date usually differs in every run, so the date itself can't be compared.
 */
static bool is_renewed(struct state_reader *r, const struct kms_material *row)
{
	char material[NAME_SIZE], expiration[64];

	(void)snprintf(material, sizeof(material), "%" PRId64 " %.16s", row->key, row->id);
	(void)snprintf(expiration, sizeof(expiration), "%s %" PRId64, material, row->expires);
	state_add_value(r, material, NO_MATERIAL);
	state_add_value(r, expiration, NO_MATERIAL);
	return state_existed_before(r, material) && !state_existed_before(r, expiration);
}

static int set_kms_materials(struct state_reader *r, const struct kms_key *key)
{
	struct kms_material *rows = NULL;
	struct secret plain = SECRET_INIT;
	size_t count = 0, n_renewed = 0, n_pending = 0;
	int rc = kms_material_list(r->store, key, &rows, &count, r->err);

	for (size_t i = 0; i < count; i++) {
		n_renewed += rows[i].sealed.len > 0 && is_renewed(r, &rows[i]);
		n_pending += rows[i].is_pending;
	}
	state_set_property(r, "renewed-key-materials=%zu", n_renewed);
	state_set_property(r, "pending-key-materials=%zu", n_pending);
	/* Properties are compared by position, so the materials, whose number varies, come last. */
	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].sealed.len > 0)
			rc = kms_material_open(r->store, &rows[i], &plain, r->err);
		if (plain.len > 0)
			set_material(r, &plain, &key->public_key);
		secret_done(&plain);
	}
	kms_materials_free(rows, count);
	return rc;
}

static int add_kms_key(struct state_reader *r, struct kms_key *key)
{
	const struct kms_range range = {.region = key->region, .key = key->number};
	const char *description = key->description ? state_normalize_name(r, key->description) : "",
		   *subject;
	struct kms_alias *aliases = NULL;
	size_t count = 0;
	int rc = kms_check_key_store(r->store, key, r->err);

	/*
	 * Identify new KMS keys by their descriptions, so that a key that is created twice is
	 * reported as a duplicate.
	 */
	if (state_existed_before(r, key->id))
		state_add_item(
		    r, RESOURCE_KMS, "the KMS key %s in Region %s", key->id, key->region);
	else if (*description)
		state_add_item(r, RESOURCE_KMS, "the new KMS key \"%s\" in Region %s", description,
		    key->region);
	else
		state_add_item(r, RESOURCE_KMS, "the new KMS key in Region %s", key->region);
	subject = r->item->subject;
	r->item->is_unusable = kms_state(key) == KMS_PENDING_DELETION;
	state_set_property(r, "key-spec=%s", kms_spec_names[key->spec]);
	state_set_property(r, "key-usage=%s", kms_usage_names[key->usage]);
	state_set_property(r, "origin=%s", kms_origin_names[key->origin]);
	state_set_property(r, "key-state=%s", kms_state_name(kms_state(key)));
	state_set_property(r, "description=%s", description);
	state_set_property(r, "rotation-period-in-days=%" PRIu64, key->rotation_days);
	state_set_property(r, "multi-region-key-type=%s",
	    !kms_is_multi_region(key) ? ""
	    : key->is_replica         ? "REPLICA"
				      : "PRIMARY");
	if (rc == 0)
		rc = set_kms_materials(r, key);
	if (rc == 0)
		rc = kms_alias_list(r->store, &range, &aliases, &count, r->err);
	for (size_t i = 0; !r->state->pool.failed && i < count; i++) {
		state_add_item(r, RESOURCE_KMS, "the alias %s in Region %s",
		    state_normalize_name(r, aliases[i].name), key->region);
		state_set_property(r, "target=%s", subject);
	}
	free(aliases);
	return rc;
}

static int add_kms_region(struct state_reader *r, const char *region)
{
	struct kms_key *keys = NULL;
	struct key_store *stores = NULL;
	size_t n_keys = 0, n_stores = 0;
	char name[NAME_SIZE];
	int rc = key_store_list(r->store, region, &stores, &n_stores, r->err);

	for (size_t i = 0; i < n_stores; i++) {
		state_add_value(r, stores[i].id, NO_MATERIAL);
		state_add_item(r, RESOURCE_KMS, "the custom key store %s in Region %s",
		    state_normalize_name(r, stores[i].name), region);
		state_set_property(r, "cluster=%s", name_cluster(r, stores[i].cluster_id, name));
		state_set_property(r, "connection-state=%s", key_store_state_name(stores[i].state));
	}
	if (rc == 0)
		rc = kms_key_list(
		    r->store, &(struct kms_range){.region = region}, &keys, &n_keys, r->err);
	for (size_t i = 0; rc == 0 && i < n_keys; i++)
		rc = keys[i].is_managed ? 0 : add_kms_key(r, &keys[i]);
	kms_keys_free(keys, n_keys);
	key_stores_free(stores, n_stores);
	return rc;
}

static int read_items(struct state_reader *r)
{
	struct backup_row *backups = NULL;
	struct kms_region_row *regions = NULL;
	size_t n_backups = 0, n_regions = 0;
	int rc = store_cluster_list(r->store, &r->clusters, &r->n_clusters, r->err);

	if (rc == 0)
		rc = store_backup_list(r->store, &backups, &n_backups, r->err);
	if (rc == 0)
		rc = store_kms_regions(r->store, &regions, &n_regions, r->err);
	for (size_t i = 0; rc == 0 && i < r->n_clusters; i++)
		rc = add_cluster_id(r, &r->clusters[i]);
	for (size_t i = 0; i < n_backups; i++)
		add_backup(r, &backups[i], has_expired(r, backups, n_backups, i));
	for (size_t i = 0; rc == 0 && i < r->n_clusters; i++)
		rc = r->clusters[i].state == CLUSTER_DELETED ? 0 : add_cluster(r, &r->clusters[i]);
	for (size_t i = 0; rc == 0 && i < n_regions; i++)
		rc = add_kms_region(r, regions[i].region);
	free(regions);
	free(backups);
	cluster_rows_free(r->clusters, r->n_clusters);
	return rc == 0 ? pool_check(&r->state->pool, r->err) : rc;
}

static int read_state(struct estate *estate, const struct drill_state *start,
    const struct password_notes *notes, struct drill_state **state, struct error *err)
{
	struct state_reader r = {.store = estate_store(estate), .err = err, .notes = notes};
	int rc;

	r.state = calloc(1, sizeof(*r.state));
	if (!r.state || regcomp(&r.id_pattern, id_pattern, REG_EXTENDED) != 0) {
		free(r.state);
		return error_raise(err, ERR_MEMORY);
	}
	r.state->start = start;
	rc = store_begin_read(r.store, err);
	if (rc == 0) {
		rc = read_items(&r);
		store_end_read(r.store);
	}
	regfree(&r.id_pattern);
	if (rc == 0 && start)
		array_sort(
		    r.state->items, r.state->n_items, sizeof(*r.state->items), state_compare_items);
	array_sort(r.state->names.items, r.state->names.count, sizeof(char *), compare_texts);
	if (rc == 0)
		*state = r.state;
	else
		drill_state_free(r.state);
	return rc;
}

int drill_state_read(struct estate *estate, const struct drill_state *start,
    const struct password_notes *notes, struct drill_state **state, struct error *err)
{
	struct drill_state *read = NULL;
	int rc = read_state(estate, start, notes, &read, err);

	if (rc == 0 && read && !start)
		rc = read_state(estate, read, NULL, &read->unchanged, err);
	if (rc == 0)
		*state = read;
	else
		drill_state_free(read);
	return rc;
}

const struct drill_login *drill_state_logins(const struct drill_state *state, size_t *count)
{
	*count = state->n_logins;
	return state->logins;
}

static void skip_free(void *value UNUSED)
{
}

void drill_state_free(struct drill_state *state)
{
	for (struct drill_state *next; state; state = next) {
		next = state->unchanged;
		for (size_t i = 0; i < state->n_items; i++)
			state_item_done(&state->items[i]);
		tdestroy(state->value_tree, skip_free);
		pool_done(&state->pool);
		free(state);
	}
}
