/* Stores the key material of KMS keys in encrypted form. */
#include "kms/kms.h"

#include "base/ports.h"
#include "store/rows/kms.h"
#include "crypto/crypto.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/*
 * Size of the context string that is authenticated along with encrypted key material. The string
 * contains the material's ID, so one version of the material can't be substituted for another.
 */
#define PURPOSE_MAX 96

static void purpose_of(const char *id, char purpose[PURPOSE_MAX])
{
	(void)snprintf(purpose, PURPOSE_MAX, "kms material %s", id);
}

void kms_material_done(struct kms_material *material)
{
	bytes_done(&material->sealed);
}

static int write_id(const unsigned char digest[CRYPTO_SHA256_LEN], char id[KMS_MATERIAL_ID_LEN + 1],
    struct error *err)
{
	struct bytes hex = BYTES_INIT;
	int rc = 0;

	bytes_append_hex(&hex, digest, CRYPTO_SHA256_LEN);
	if (!bytes_failed(&hex))
		memcpy(id, hex.data, KMS_MATERIAL_ID_LEN + 1);
	else
		rc = error_raise(err, ERR_MEMORY);
	bytes_done(&hex);
	return rc;
}

/*
 * Looks for key material under its legacy ID. Earlier releases computed the ID as a MAC instead of
 * a plain digest.
 */
static int find_old_id(struct store *store, const struct kms_key *key, const struct secret *data,
    char id[KMS_MATERIAL_ID_LEN + 1], bool *found, struct error *err)
{
	unsigned char mac[CRYPTO_SHA256_LEN];
	struct kms_row row;
	int rc = store_mac(store, data->data, data->len, mac, err);

	if (rc == 0)
		rc = write_id(mac, id, err);
	if (rc == 0)
		rc = store_kms_get(store, KMS_MATERIAL, key->region, id, &row, found, err);
	if (rc == 0 && *found)
		kms_row_done(&row);
	return rc;
}

int kms_material_id(struct store *store, const struct kms_key *key, const struct secret *plain,
    char id[KMS_MATERIAL_ID_LEN + 1], struct error *err)
{
	struct secret data = SECRET_INIT;
	unsigned char digest[CRYPTO_SHA256_LEN];
	bool is_old = false;
	int rc = 0;

	if (secret_set_text(&data, "kms material id ") != 0 ||
	    secret_append(&data, key->id, strlen(key->id)) != 0 ||
	    secret_append(&data, plain->data, plain->len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0 && key->material[0] != '\0')
		rc = find_old_id(store, key, &data, id, &is_old, err);
	if (rc == 0 && !is_old)
		rc = crypto_sha256(data.data, data.len, digest, err);
	secret_done(&data);
	return rc == 0 && !is_old ? write_id(digest, id, err) : rc;
}

/*
 * Writes one version of a key's material to the database. If you add a field to the record, add it
 * at the end, so that older records remain readable.
 */
static int put(struct store *store, struct kms_material *material, struct error *err)
{
	struct kms_row row = {.number = material->number,
	    .kind = KMS_MATERIAL,
	    .owner = material->key,
	    .record = BYTES_INIT};
	int rc;

	memcpy(row.region, material->region, sizeof(row.region));
	memcpy(row.name, material->id, sizeof(material->id));
	bytes_append_u64(&row.record, (uint64_t)material->rotated);
	bytes_append_u32(&row.record, material->on_demand);
	bytes_append_u64(&row.record, (uint64_t)material->expires);
	bytes_append_blob(&row.record, material->sealed.data, material->sealed.len);
	bytes_append_u32(&row.record, material->is_pending);
	bytes_append_text_blob(&row.record, material->description);
	rc = store_kms_put(store, &row, err);
	material->number = row.number;
	kms_row_done(&row);
	return rc;
}

static int read_material(
    const struct kms_row *row, struct kms_material *material, struct error *err)
{
	const unsigned char *sealed, *description;
	struct bytes_reader reader;
	size_t len = 0, description_len = 0;

	*material =
	    (struct kms_material){.number = row->number, .key = row->owner, .sealed = BYTES_INIT};
	memcpy(material->region, row->region, sizeof(material->region));
	(void)snprintf(material->id, sizeof(material->id), "%.*s", KMS_MATERIAL_ID_LEN, row->name);
	bytes_reader_init(&reader, row->record.data, row->record.len);
	material->rotated = (int64_t)bytes_read_u64(&reader);
	material->on_demand = bytes_read_u32(&reader) != 0;
	material->expires = (int64_t)bytes_read_u64(&reader);
	sealed = bytes_read_blob(&reader, &len);
	material->is_pending = bytes_read_u32(&reader) != 0;
	description = bytes_read_blob(&reader, &description_len);
	if (reader.failed || description_len >= sizeof(material->description))
		return error_raise(
		    err, ERR_ESTATE_ALTERED, "a row in the 'kms' table failed its integrity check");
	if (description_len > 0)
		memcpy(material->description, description, description_len);
	if (len > 0)
		bytes_append(&material->sealed, sealed, len);
	return bytes_failed(&material->sealed) ? error_raise(err, ERR_MEMORY) : 0;
}

/*
 * Updates key->has_material, which is true only if every version of the key's material is present.
 * Material that is waiting for a future rotation isn't required.
 */
static int update_has_material(struct store *store, struct kms_key *key, struct error *err)
{
	struct kms_material *all = NULL;
	size_t count = 0;
	int rc = kms_material_list(store, key, &all, &count, err);

	if (rc != 0)
		return rc;
	key->has_material = count > 0;
	for (size_t i = 0; i < count; i++)
		key->has_material =
		    key->has_material && (all[i].sealed.len > 0 || all[i].is_pending);
	kms_materials_free(all, count);
	return 0;
}

/* Stores imported key material without changing which material is current. */
static int put_keeping_current(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err)
{
	int rc = put(store, material, err);

	return rc == 0 ? update_has_material(store, key, err) : rc;
}

/* Stores the key material and makes it the key's current material. */
static int put_current(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err)
{
	int rc = put(store, material, err);

	if (rc == 0) {
		memcpy(key->material, material->id, sizeof(key->material));
		key->has_material = true;
	}
	return rc;
}

int kms_material_add(struct store *store, struct kms_key *key, const struct secret *plain,
    const struct kms_material *template, struct error *err)
{
	struct kms_material material = {.sealed = BYTES_INIT};
	char purpose[PURPOSE_MAX];
	int rc;

	assert(key->number != 0);
	if (template)
		material = *template;
	material.sealed = (struct bytes)BYTES_INIT;
	material.key = key->number;
	memcpy(material.region, key->region, sizeof(material.region));
	rc = kms_material_id(store, key, plain, material.id, err);
	purpose_of(material.id, purpose);
	if (rc == 0)
		rc = store_seal(store, purpose, plain, &material.sealed, err);
	if (rc == 0 && (material.number != 0 || material.is_pending))
		rc = put_keeping_current(store, key, &material, err);
	else if (rc == 0)
		rc = put_current(store, key, &material, err);
	kms_material_done(&material);
	return rc;
}

int kms_material_generate(struct store *store, struct kms_key *key,
    const struct kms_material *template, struct error *err)
{
	struct secret plain = SECRET_INIT;
	int rc = secret_resize(&plain, KMS_SYMMETRIC_LEN) == 0 ? 0 : error_raise(err, ERR_MEMORY);

	if (rc == 0)
		rc = ports_random(store_ports(store), plain.data, plain.len, err);
	if (rc == 0)
		rc = kms_material_add(store, key, &plain, template, err);
	secret_done(&plain);
	return rc;
}

int kms_material_add_reference(struct store *store, struct kms_key *key, struct error *err)
{
	struct kms_material material = {.key = key->number, .sealed = BYTES_INIT};
	const struct secret none = SECRET_INIT;
	int rc = kms_material_id(store, key, &none, material.id, err);

	memcpy(material.region, key->region, sizeof(material.region));
	return rc == 0 ? put_current(store, key, &material, err) : rc;
}

int kms_material_get(struct store *store, const char *region, const char *id,
    struct kms_material *material, bool *found, struct error *err)
{
	struct kms_row row;
	int rc = store_kms_get(store, KMS_MATERIAL, region, id, &row, found, err);

	if (rc != 0 || !*found)
		return rc;
	rc = read_material(&row, material, err);
	kms_row_done(&row);
	if (rc != 0)
		kms_material_done(material);
	return rc;
}

static int read_item(const struct kms_row *row, void *item, struct error *err)
{
	return read_material(row, item, err);
}

static void item_done(void *item)
{
	kms_material_done(item);
}

static const struct kms_reader reader = {sizeof(struct kms_material), read_item, item_done};

int kms_material_list(struct store *store, const struct kms_key *key,
    struct kms_material **materials, size_t *count, struct error *err)
{
	const struct kms_query query = {.kind = KMS_MATERIAL, .owner = key->number};
	void *items = NULL;
	int rc = kms_list(store, &query, &reader, &items, count, err);

	if (rc == 0)
		*materials = items;
	return rc;
}

void kms_materials_free(struct kms_material *materials, size_t count)
{
	kms_items_free(&reader, materials, count);
}

int kms_material_open(struct store *store, const struct kms_material *material,
    struct secret *plain, struct error *err)
{
	char purpose[PURPOSE_MAX];

	purpose_of(material->id, purpose);
	return store_unseal(
	    store, purpose, material->sealed.data, material->sealed.len, plain, err);
}

int kms_material_drop(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err)
{
	if (material->is_pending && !kms_is_multi_region(key))
		return store_kms_remove(store, material->number, err);
	bytes_done(&material->sealed);
	material->expires = 0;
	return put_keeping_current(store, key, material, err);
}

int kms_material_delete(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err)
{
	return material->is_pending && !key->is_replica
		   ? store_kms_remove(store, material->number, err)
		   : kms_material_drop(store, key, material, err);
}

int kms_material_pending(struct store *store, const struct kms_key *key,
    struct kms_material *material, bool *found, struct error *err)
{
	struct kms_material *all = NULL;
	size_t count = 0;
	int rc = kms_material_list(store, key, &all, &count, err);

	if (rc != 0)
		return rc;
	/*
	 * Material that is waiting for a rotation is always last in the list, because no more
	 * material can be added until that rotation.
	 */
	*found = count > 0 && all[count - 1].is_pending;
	if (*found)
		*material = all[--count];
	kms_materials_free(all, count);
	return 0;
}

int kms_material_promote(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err)
{
	int rc = store_stamp(store, 0, &material->rotated, err);

	material->is_pending = false;
	material->on_demand = true;
	if (rc == 0)
		rc = put_current(store, key, material, err);
	/* Older material might have expired or been deleted during the rotation. */
	return rc == 0 ? update_has_material(store, key, err) : rc;
}

/* Adds or updates the replica's row for one version of the primary key's material. */
static int copy_to_replica(struct store *store, const struct kms_material *source,
    const struct kms_key *replica, struct error *err)
{
	struct kms_material own = {.key = replica->number, .sealed = BYTES_INIT};
	bool found = false;
	int rc = kms_material_get(store, replica->region, source->id, &own, &found, err);

	if (rc != 0)
		return rc;
	if (!found) {
		memcpy(own.region, replica->region, sizeof(own.region));
		memcpy(own.id, source->id, sizeof(own.id));
		memcpy(own.description, source->description, sizeof(own.description));
		if (replica->origin != KMS_ORIGIN_EXTERNAL)
			bytes_append(&own.sealed, source->sealed.data, source->sealed.len);
	}
	if (bytes_failed(&own.sealed)) {
		rc = error_raise(err, ERR_MEMORY);
	} else if (!found || own.is_pending != source->is_pending) {
		own.rotated = source->rotated;
		own.on_demand = source->on_demand;
		own.is_pending = source->is_pending;
		rc = put(store, &own, err);
	}
	kms_material_done(&own);
	return rc;
}

/*
 * Removes a replica's pending key material if the primary key no longer has
 * that material. 'newest' is the ID of the primary key's newest material.
 */
static int remove_withdrawn(
    struct store *store, const struct kms_key *replica, const char *newest, struct error *err)
{
	struct kms_material pending;
	bool found = false;
	int rc = kms_material_pending(store, replica, &pending, &found, err);

	if (rc != 0 || !found)
		return rc;
	if (strcmp(pending.id, newest) != 0)
		rc = store_kms_remove(store, pending.number, err);
	kms_material_done(&pending);
	return rc;
}

int kms_material_share(
    struct store *store, const struct kms_key *primary, struct kms_key *replica, struct error *err)
{
	struct kms_material *all = NULL;
	size_t count = 0;
	int rc = kms_material_list(store, primary, &all, &count, err);

	if (rc == 0 && count > 0)
		rc = remove_withdrawn(store, replica, all[count - 1].id, err);
	for (size_t i = 0; i < count && rc == 0; i++)
		rc = copy_to_replica(store, &all[i], replica, err);
	kms_materials_free(all, count);
	memcpy(replica->material, primary->material, sizeof(replica->material));
	return rc == 0 ? update_has_material(store, replica, err) : rc;
}
