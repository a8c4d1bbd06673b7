/*
 * This file reads the data to sign or verify from a file. It uses constant memory if the mechanism
 * allows the data to be hashed in advance.
 */
#include "localhsm/key.h"

#include "base/error.h"
#include "base/files.h"
#include "crypto/crypto.h"
#include "localhsm/digest.h"

/*
 * Files up to this size are read into memory whole. This is enough for any digest, ML-DSA mu value,
 * or Ed25519 message.
 */
#define SHORT_MAX ED25519_MESSAGE_MAX
/* Maximum file size for signature mechanisms that need the whole message in memory. */
#define UNHASHED_MAX ((size_t)1 << 30)

struct message {
	struct sign_parameters *parameters;
	struct bytes *data;
	struct digest *digest; /* NULL until the message exceeds SHORT_MAX. */
	bool is_hashed;
	bool is_too_long; /* True if the message is already too long for the mechanism. */
};

/*
 * Returns true if the message can be hashed while it is read. For Ed25519ph, this depends on the
 * OpenSSL version, because older versions can't sign a precomputed digest.
 */
static bool can_hash(const struct sign_parameters *parameters)
{
	static const unsigned char digest[DIGEST_MAX];
	static const struct sign_parameters of_digest = {
	    .mechanism = SIGN_ED25519PH, .data_type = SIGN_DATA_DIGEST};
	struct error ignored = ERROR_INIT;

	if (parameters->data_type != SIGN_DATA_RAW)
		return false;
	if (parameters->mechanism == SIGN_ED25519PH)
		return crypto_check_sign_data(&of_digest, digest, sizeof(digest), &ignored) == 0;
	return parameters->mechanism != SIGN_ED25519 && parameters->mechanism != SIGN_ML_DSA;
}

/*
 * Switches to incremental hashing, if the signature mechanism supports it. Called when the data to
 * sign or verify first exceeds SHORT_MAX bytes.
 *
 * Errors about the key must be reported before errors about the data. If the data is too long for
 * the mechanism, this function therefore sets 'is_too_long' instead of failing.
 */
static int begin_long(struct message *message, struct error *err)
{
	const struct bytes *data = message->data;
	struct error ignored = ERROR_INIT;
	int rc;

	if (!message->is_hashed) {
		message->is_too_long = crypto_check_sign_data(message->parameters, data->data,
					   data->len, &ignored) != 0;
		return 0;
	}
	rc = digest_begin(message->parameters->hash, &message->digest, err);
	return rc == 0 ? digest_add(message->digest, data->data, data->len, err) : rc;
}

static int add_chunk(void *context, const void *chunk, size_t len, struct error *err)
{
	struct message *message = context;
	const bool was_short = message->data->len <= SHORT_MAX;

	if (message->digest)
		return digest_add(message->digest, chunk, len, err);
	if (message->is_too_long) {
		message->parameters->dropped += len;
		return 0;
	}
	bytes_append(message->data, chunk, len);
	if (bytes_failed(message->data))
		return ERR_MEMORY;
	return was_short && message->data->len > SHORT_MAX ? begin_long(message, err) : 0;
}

static int end_hash(const struct message *message, struct error *err)
{
	struct sign_parameters *parameters = message->parameters;
	unsigned char hash[DIGEST_MAX];
	int rc = digest_end(message->digest, hash, err);

	if (rc != 0)
		return rc;
	parameters->data_type =
	    parameters->mechanism == SIGN_ED25519PH ? SIGN_DATA_DIGEST : SIGN_DATA_HASH;
	bytes_clear(message->data);
	bytes_append(message->data, hash, digest_length(parameters->hash));
	return 0;
}

int key_read_message(
    const char *path, struct sign_parameters *parameters, struct bytes *data, struct error *err)
{
	struct message message = {parameters, data, .is_hashed = can_hash(parameters)};
	int rc = file_read_pieces(
	    path, message.is_hashed ? SIZE_MAX : UNHASHED_MAX, add_chunk, &message, err);

	if (rc == 0 && message.digest)
		rc = end_hash(&message, err);
	digest_free(message.digest);
	return rc;
}
