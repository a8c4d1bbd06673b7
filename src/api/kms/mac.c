/* Implements the GenerateMac, VerifyMac, and GenerateRandom operations. */
#include "api/kms/private.h"

#include "api/kms/key-store.h"
#include "base/error.h"
#include "base/ports.h"
#include "crypto/crypto.h"
#include "localhsm/estate.h"

/* The algorithms are listed in the same order as in AWS's validation error. */
static const struct api_shape algorithm = {.type = JSON_STRING,
    .words = (const char *const[]){
	"HMAC_SHA_384", "HMAC_SHA_256", "HMAC_SHA_224", "HMAC_SHA_512", NULL}};

static const struct api_member generate_members[] = {
    {"Message", &kms_message, true},
    {"KeyId", &kms_key_name, true},
    {"MacAlgorithm", &algorithm, true},
    KMS_USE_MEMBERS,
};
static const struct api_member verify_members[] = {
    {"Message", &kms_message, true},
    {"KeyId", &kms_key_name, true},
    {"MacAlgorithm", &algorithm, true},
    {"Mac", &kms_signature, true},
    KMS_USE_MEMBERS,
};

static int make_mac(const struct kms_key *key, const struct secret *material,
    const struct secret *message, struct bytes *mac, struct error *err)
{
	const struct cipher_parameters parameters = {.hash = kms_mac_hash(key->spec)};
	const struct bytes none = BYTES_INIT;
	struct key_use *use = NULL;
	struct cipher *cipher = NULL;
	int rc = crypto_use_cipher(CIPHER_HMAC, KEY_TO_SIGN, material, &none, &use, err);

	if (rc == 0)
		rc = cipher_begin(use, &parameters, &cipher, err);
	if (rc == 0)
		rc = cipher_whole(cipher, message->data, message->len, mac, err);
	cipher_free(cipher);
	key_use_free(use);
	return rc;
}

/*
 * Computes the HMAC of the request's Message with the requested key. The caller must free *key,
 * even on failure.
 */
static int compute(struct estate *estate, const struct json *input, const char *operation,
    struct kms_key *key, struct bytes *mac, struct error *err)
{
	const struct kms_use use = {
	    operation, KMS_GENERATE_VERIFY_MAC, input_text(input, "MacAlgorithm")};
	struct secret message = SECRET_INIT, material = SECRET_INIT;
	int rc = input_blob(input, "Message", &message, err);

	*key = (struct kms_key){.public_key = BYTES_INIT};
	if (rc == 0)
		rc = kms_open_key(estate, input_text(input, "KeyId"), &use, key, &material, err);
	if (rc == 0)
		rc = make_mac(key, &material, &message, mac, err);
	secret_done(&material);
	secret_done(&message);
	return rc;
}

static int generate_mac(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct bytes mac = BYTES_INIT;
	struct kms_key key;
	int rc = compute(estate, input, "GenerateMac", &key, &mac, err);

	if (rc == 0)
		rc = kms_check_dry_run(input, err);
	if (rc == 0) {
		json_write_blob(answer, "Mac", mac.data, mac.len);
		json_write_text(answer, "MacAlgorithm", input_text(input, "MacAlgorithm"));
		kms_put_arn(answer, "KeyId", &key);
	}
	bytes_done(&mac);
	kms_key_done(&key);
	return rc;
}

static int verify_mac(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct secret given = SECRET_INIT;
	struct bytes mac = BYTES_INIT;
	struct kms_key key = {.public_key = BYTES_INIT};
	int rc = input_blob(input, "Mac", &given, err);

	if (rc == 0)
		rc = compute(estate, input, "VerifyMac", &key, &mac, err);
	if (rc == 0 && (mac.len != given.len || !secret_bytes_equal(mac.data, given.data, mac.len)))
		rc = error_raise_known(err, ERR_KMS_MAC, "%s", "");
	if (rc == 0)
		rc = kms_check_dry_run(input, err);
	if (rc == 0) {
		kms_put_arn(answer, "KeyId", &key);
		json_write_bool(answer, "MacValid", true);
		json_write_text(answer, "MacAlgorithm", input_text(input, "MacAlgorithm"));
	}
	secret_done(&given);
	bytes_done(&mac);
	kms_key_done(&key);
	return rc;
}

/* The GenerateRandom operation. */

static const struct api_shape n_bytes = {.type = JSON_NUMBER, .min = 1, .max = 1024};
static const struct api_member random_members[] = {
    {"NumberOfBytes", &n_bytes, false},
    {"CustomKeyStoreId", &kms_store_id, false},
    {"Recipient", &kms_recipient, false},
};

static int generate_random(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const char *key_store = input_text(input, "CustomKeyStoreId");
	uint64_t count = input_number(input, "NumberOfBytes");
	struct secret bytes = SECRET_INIT;
	int rc;

	if (count == 0)
		return error_raise_known(
		    err, ERR_API_INVALID_REQUEST, "%s", "NumberOfBytes is required.");
	rc = key_store ? key_store_login(estate, key_store, NULL, err) : 0;
	if (rc != 0)
		return rc;
	if (secret_resize(&bytes, count) != 0)
		return error_raise(err, ERR_MEMORY);
	rc = ports_random(store_ports(estate_store(estate)), bytes.data, bytes.len, err);
	if (rc == 0)
		json_write_blob(answer, "Plaintext", bytes.data, bytes.len);
	secret_done(&bytes);
	return rc;
}

static const struct api_operation operations[] = {
    {"GenerateMac", true, INPUT(generate_members), generate_mac},
    {"VerifyMac", true, INPUT(verify_members), verify_mac},
    {"GenerateRandom", true, INPUT(random_members), generate_random},
};
const struct api_group kms_mac_operations = {operations, ARRAY_LENGTH(operations)};
