/*
 * Encrypts and decrypts data with symmetric KMS keys. A ciphertext blob has the same layout and
 * length as on AWS:
 *
 * - 5 bytes: 01 02 02 00 78
 * - 32 bytes: the key material ID, which also identifies the key
 * - 1 byte: 01
 * - 16 bytes: random data, whose last four bytes are never all zero
 * - 4 bytes: the length of the rest of the blob
 * - A DER envelope (see envelope.c) that contains the IV, 11 random bytes, and the AES-256-GCM
 *   ciphertext and tag
 *
 * The GCM tag also authenticates the first 38 bytes, both random fields, and the encryption
 * context.
 *
 * Blobs from earlier localhsm releases can still be decrypted. They have no DER envelope, and their
 * 16-byte field contains the IV followed by four zero bytes.
 */
#include "api/kms/private.h"

#include "api/kms/envelope.h"
#include "api/kms/key-store.h"
#include "base/error.h"
#include "base/ports.h"
#include "crypto/crypto.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define HEAD_LEN 38
#define OUTER_LEN 16 /* Number of random bytes that precede a ciphertext blob's DER envelope. */
#define INNER_LEN 11 /* Number of random bytes inside a ciphertext blob's DER envelope. */
#define REST_AT (HEAD_LEN + OUTER_LEN + 4)
#define TAG_BITS 128
static const unsigned char magic[] = {0x01, 0x02, 0x02, 0x00, 0x78};

/* The IV and ciphertext of a parsed blob. Both point into the blob's buffer. */
struct sealed {
	const unsigned char *iv, *data;
	size_t len;
};

static int by_name(const void *left, const void *right)
{
	const struct json *const *a = left, *const *b = right;

	return strcmp(json_name(*a), json_name(*b));
}

/*
 * Appends the encryption context with its entries sorted by name, so that their order doesn't
 * affect authentication.
 */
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

		bytes_append_text_blob(data, name);
		bytes_append_blob(data, value ? value : "", value ? strlen(value) : 0);
	}
	free(entries);
	return 0;
}

/*
 * Encrypts in the custom key store's cluster, and splits the HSM's output into the IV and the
 * ciphertext.
 */
static int seal_in_cluster(struct estate *estate, const struct kms_key *key,
    const struct bytes *aad, const struct secret *plain, unsigned char iv[WRAP_IV_LEN],
    struct bytes *sealed, struct error *err)
{
	struct bytes output = BYTES_INIT;
	int rc = key_store_crypt(estate, key, true, aad, plain->data, plain->len, &output, err);

	if (rc == 0) {
		memcpy(iv, output.data, WRAP_IV_LEN);
		bytes_append(sealed, output.data + WRAP_IV_LEN, output.len - WRAP_IV_LEN);
	}
	bytes_done(&output);
	return rc;
}

static int unseal_in_cluster(struct estate *estate, const struct kms_key *key,
    const struct bytes *aad, const struct sealed *parts, struct secret *plain, struct error *err)
{
	struct bytes sealed = BYTES_INIT, output = BYTES_INIT;
	int rc;

	bytes_append(&sealed, parts->iv, WRAP_IV_LEN);
	bytes_append(&sealed, parts->data, parts->len);
	rc = bytes_failed(&sealed)
		 ? error_raise(err, ERR_MEMORY)
		 : key_store_crypt(estate, key, false, aad, sealed.data, sealed.len, &output, err);
	if (rc == 0 && secret_set(plain, output.data, output.len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	bytes_wipe(&output);
	bytes_done(&sealed);
	return rc;
}

/*
 * Appends the header and random bytes of a new ciphertext blob to 'aad', the additional
 * authenticated data. The caller then appends the encryption context.
 */
static int begin_blob(
    struct estate *estate, const struct kms_key *key, struct bytes *aad, struct error *err)
{
	unsigned char filler[OUTER_LEN + INNER_LEN];
	int rc = ports_random(store_ports(estate_store(estate)), filler, sizeof(filler), err);

	if (rc != 0)
		return rc;
	filler[OUTER_LEN - 1] |= 1U;
	bytes_append(aad, magic, sizeof(magic));
	if (!bytes_from_hex(aad, key->material, strlen(key->material)))
		return error_raise(err, ERR_INTERNAL, "the KMS key has no valid key material ID");
	bytes_append_u8(aad, 1);
	bytes_append(aad, filler, sizeof(filler));
	return 0;
}

static int write_blob(const struct bytes *aad, const unsigned char iv[WRAP_IV_LEN],
    const struct bytes *sealed, struct bytes *blob, struct error *err)
{
	size_t content_len = INNER_LEN + sealed->len;

	bytes_append(blob, aad->data, HEAD_LEN + OUTER_LEN);
	bytes_append_u32(blob, (uint32_t)envelope_len(content_len));
	envelope_begin(blob, iv, content_len);
	bytes_append(blob, aad->data + HEAD_LEN + OUTER_LEN, INNER_LEN);
	bytes_append(blob, sealed->data, sealed->len);
	return bytes_failed(blob) || bytes_failed(sealed) ? error_raise(err, ERR_MEMORY) : 0;
}

int kms_encrypt_blob(struct estate *estate, const struct kms_key *key,
    const struct secret *material, const struct json *context, const struct secret *plain,
    struct bytes *blob, struct error *err)
{
	struct bytes aad = BYTES_INIT, sealed = BYTES_INIT;
	unsigned char iv[WRAP_IV_LEN];
	int rc = begin_blob(estate, key, &aad, err);

	if (rc == 0)
		rc = append_context(context, &aad, err);
	if (rc == 0 && bytes_failed(&aad))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = key->key_store[0] == '\0'
			 ? crypto_wrap_aes_gcm(
			       material, TAG_BITS, aad.data, aad.len, plain, iv, &sealed, err)
			 : seal_in_cluster(estate, key, &aad, plain, iv, &sealed, err);
	if (rc == 0)
		rc = write_blob(&aad, iv, &sealed, blob, err);
	bytes_done(&sealed);
	bytes_done(&aad);
	return rc;
}

int kms_refuse_ciphertext(struct error *err)
{
	return error_raise_known(err, ERR_KMS_CIPHERTEXT, "%s", "");
}

bool kms_is_blob(const struct secret *blob)
{
	struct bytes_reader reader;

	if (blob->len < REST_AT || memcmp(blob->data, magic, sizeof(magic)) != 0)
		return false;
	bytes_reader_init(&reader, blob->data + REST_AT - 4, 4);
	return bytes_read_u32(&reader) == blob->len - REST_AT;
}

/*
 * Parses a ciphertext blob in the current or legacy format. Appends the bytes that AES-GCM must
 * authenticate to 'aad'.
 */
static int read_blob(
    const struct secret *blob, struct sealed *parts, struct bytes *aad, struct error *err)
{
	static const unsigned char zeros[OUTER_LEN - WRAP_IV_LEN];
	const unsigned char *outer = blob->data + HEAD_LEN;
	struct envelope envelope;

	assert(kms_is_blob(blob));
	bytes_append(aad, blob->data, HEAD_LEN);
	*parts = (struct sealed){outer, blob->data + REST_AT, blob->len - REST_AT};
	if (memcmp(outer + WRAP_IV_LEN, zeros, sizeof(zeros)) == 0)
		return 0;
	if (!envelope_read(parts->data, parts->len, &envelope) || envelope.len < INNER_LEN)
		return kms_refuse_ciphertext(err);
	bytes_append(aad, outer, OUTER_LEN);
	bytes_append(aad, envelope.content, INNER_LEN);
	*parts =
	    (struct sealed){envelope.iv, envelope.content + INNER_LEN, envelope.len - INNER_LEN};
	return 0;
}

int kms_decrypt_blob(struct estate *estate, const struct kms_key *key,
    const struct secret *material, const struct json *context, const struct secret *blob,
    struct secret *plain, struct error *err)
{
	struct bytes aad = BYTES_INIT;
	struct sealed parts;
	int rc = read_blob(blob, &parts, &aad, err);

	if (rc == 0)
		rc = append_context(context, &aad, err);
	if (rc == 0 && bytes_failed(&aad))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0 && key->key_store[0] != '\0')
		rc = unseal_in_cluster(estate, key, &aad, &parts, plain, err);
	else if (rc == 0)
		rc = crypto_unwrap_aes_gcm(material, TAG_BITS, aad.data, aad.len, parts.iv,
		    parts.data, parts.len, plain, err);
	bytes_done(&aad);
	return rc == ERR_UNWRAP_FAILED ? kms_refuse_ciphertext(err) : rc;
}

void kms_blob_material(const struct secret *blob, struct bytes *id)
{
	assert(kms_is_blob(blob));
	bytes_append_hex(id, blob->data + sizeof(magic), KMS_MATERIAL_ID_LEN / 2);
}
