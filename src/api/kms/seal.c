/*
 * What symmetric keys encrypt. The blobs look like the service's, and only this estate opens them:
 *
 *	5   01 02 02 00 78
 *	32  the id of the material, and so of the key
 *	1   01
 *	12  the IV
 *	4   zeros
 *	4   the length of the rest
 *	    what AES-256-GCM makes of the text, with its tag
 *
 * All that stands before the IV is authenticated, and so is the encryption context.
 */
#include "api/kms/private.h"

#include "api/kms/key-store.h"
#include "base/error.h"
#include "crypto/crypto.h"

#include <stdlib.h>
#include <string.h>

#define HEAD_LEN 38
#define REST_AT (HEAD_LEN + WRAP_IV_LEN + 8)
#define TAG_BITS 128
static const unsigned char start[] = {0x01, 0x02, 0x02, 0x00, 0x78};

static int by_name(const void *left, const void *right)
{
	const struct json *const *a = left, *const *b = right;

	return strcmp(json_name(*a), json_name(*b));
}

/* The same for the same entries, in whatever order they come. */
static int append_context(const struct json *context, struct bytes *data, struct error *err)
{
	size_t count = context ? json_count(context) : 0, n = 0;
	const struct json **entries = calloc(count + 1, sizeof(struct json *));

	if (!entries)
		return error_raise(err, ERR_MEMORY);
	for (const struct json *at = json_first(context); at; at = json_next(at))
		entries[n++] = at;
	qsort(entries, n, sizeof(struct json *), by_name);
	for (size_t i = 0; i < n; i++) {
		const char *name = json_name(entries[i]), *value = json_string(entries[i]);

		bytes_append_blob(data, name, strlen(name));
		bytes_append_blob(data, value ? value : "", value ? strlen(value) : 0);
	}
	free(entries);
	return 0;
}

/* What the HSM gives begins with the IV. */
static int seal_in_cluster(struct estate *estate, const struct kms_key *key,
    const struct bytes *aad, const struct secret *plain, unsigned char iv[WRAP_IV_LEN],
    struct bytes *sealed, struct error *err)
{
	struct bytes made = BYTES_INIT;
	int rc = key_store_crypt(estate, key, true, aad, plain->data, plain->len, &made, err);

	if (rc == 0) {
		memcpy(iv, made.data, WRAP_IV_LEN);
		bytes_append(sealed, made.data + WRAP_IV_LEN, made.len - WRAP_IV_LEN);
	}
	bytes_done(&made);
	return rc;
}

static int unseal_in_cluster(struct estate *estate, const struct kms_key *key,
    const struct bytes *aad, const struct secret *blob, struct secret *plain, struct error *err)
{
	struct bytes sealed = BYTES_INIT, made = BYTES_INIT;
	int rc;

	bytes_append(&sealed, blob->data + HEAD_LEN, WRAP_IV_LEN);
	bytes_append(&sealed, blob->data + REST_AT, blob->len - REST_AT);
	rc = bytes_failed(&sealed)
		 ? error_raise(err, ERR_MEMORY)
		 : key_store_crypt(estate, key, false, aad, sealed.data, sealed.len, &made, err);
	if (rc == 0 && secret_set(plain, made.data, made.len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	bytes_wipe(&made);
	bytes_done(&sealed);
	return rc;
}

int kms_seal(struct estate *estate, const struct kms_key *key, const struct secret *material,
    const struct json *context, const struct secret *plain, struct bytes *blob, struct error *err)
{
	struct bytes data = BYTES_INIT, sealed = BYTES_INIT;
	unsigned char iv[WRAP_IV_LEN];
	int rc = 0;

	bytes_append(&data, start, sizeof(start));
	if (!bytes_from_hex(&data, key->material, strlen(key->material)))
		rc = error_raise(err, ERR_INTERNAL, "a key has no material");
	bytes_append_u8(&data, 1);
	bytes_append(blob, data.data, data.len);
	if (rc == 0)
		rc = append_context(context, &data, err);
	if (rc == 0 && bytes_failed(&data))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = key->key_store[0] == '\0'
			 ? crypto_wrap_aes_gcm(
			       material, TAG_BITS, data.data, data.len, plain, iv, &sealed, err)
			 : seal_in_cluster(estate, key, &data, plain, iv, &sealed, err);
	if (rc == 0) {
		bytes_append(blob, iv, sizeof(iv));
		bytes_append_u32(blob, 0);
		bytes_append_u32(blob, (uint32_t)sealed.len);
		bytes_append(blob, sealed.data, sealed.len);
		if (bytes_failed(blob))
			rc = error_raise(err, ERR_MEMORY);
	}
	bytes_done(&sealed);
	bytes_done(&data);
	return rc;
}

int kms_refuse_ciphertext(struct error *err)
{
	return error_raisef(err, ERR_KMS_CIPHERTEXT, "%s", "");
}

bool kms_is_blob(const struct secret *blob)
{
	struct bytes_reader reader;

	if (blob->len < REST_AT || memcmp(blob->data, start, sizeof(start)) != 0)
		return false;
	bytes_reader_init(&reader, blob->data + REST_AT - 8, 8);
	return bytes_read_u32(&reader) == 0 && bytes_read_u32(&reader) == blob->len - REST_AT;
}

int kms_unseal(struct estate *estate, const struct kms_key *key, const struct secret *material,
    const struct json *context, const struct secret *blob, struct secret *plain, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char iv[WRAP_IV_LEN];
	int rc;

	memcpy(iv, blob->data + HEAD_LEN, sizeof(iv));
	bytes_append(&data, blob->data, HEAD_LEN);
	rc = append_context(context, &data, err);
	if (rc == 0 && bytes_failed(&data))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0 && key->key_store[0] != '\0')
		rc = unseal_in_cluster(estate, key, &data, blob, plain, err);
	else if (rc == 0)
		rc = crypto_unwrap_aes_gcm(material, TAG_BITS, data.data, data.len, iv,
		    blob->data + REST_AT, blob->len - REST_AT, plain, err);
	bytes_done(&data);
	return rc == ERR_UNWRAP_FAILED ? kms_refuse_ciphertext(err) : rc;
}

void kms_blob_material(const struct secret *blob, struct bytes *id)
{
	bytes_append_hex(id, blob->data + sizeof(start), KMS_MATERIAL_ID_LEN / 2);
}
