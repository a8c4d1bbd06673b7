/*
 * Encrypts, decrypts, and authenticates messages with a previously loaded key. A struct cipher
 * handles one message at a time.
 */
#include "crypto/use.h"

#include "base/bytes.h"
#include "base/error.h"
#include "crypto/crypto.h"

#include <limits.h>
#include <openssl/core_names.h>
#include <openssl/params.h>
#include <openssl/rsa.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AES_BLOCK 16
#define DES_BLOCK 8

enum family { FAMILY_BLOCKS, FAMILY_GCM, FAMILY_RSA, FAMILY_MAC };

static const struct {
	/* OpenSSL's name for the algorithm, or only the mode (such as "CBC") for AES */
	const char *name;
	size_t block; /* block size in bytes, or 1 if the length isn't restricted */
	enum family family;
	bool pads;
} mechanisms[CIPHER_MECHANISMS] = {
    [CIPHER_AES_ECB] = {"ECB", AES_BLOCK, FAMILY_BLOCKS, false},
    [CIPHER_AES_CBC] = {"CBC", AES_BLOCK, FAMILY_BLOCKS, false},
    [CIPHER_AES_CBC_PAD] = {"CBC", AES_BLOCK, FAMILY_BLOCKS, true},
    [CIPHER_AES_CTR] = {"CTR", 1, FAMILY_BLOCKS, false},
    [CIPHER_AES_GCM] = {"", 1, FAMILY_GCM, false},
    [CIPHER_CLOUDHSM_AES_GCM] = {"", 1, FAMILY_GCM, false},
    [CIPHER_DES3_ECB] = {"DES-EDE3-ECB", DES_BLOCK, FAMILY_BLOCKS, false},
    [CIPHER_DES3_CBC] = {"DES-EDE3-CBC", DES_BLOCK, FAMILY_BLOCKS, false},
    [CIPHER_DES3_CBC_PAD] = {"DES-EDE3-CBC", DES_BLOCK, FAMILY_BLOCKS, true},
    [CIPHER_RSA_RAW] = {"", 1, FAMILY_RSA, false},
    [CIPHER_RSA_PKCS] = {"", 1, FAMILY_RSA, false},
    [CIPHER_RSA_OAEP] = {"", 1, FAMILY_RSA, false},
    [CIPHER_HMAC] = {"HMAC", 1, FAMILY_MAC, false},
    [CIPHER_AES_CMAC] = {"CMAC", 1, FAMILY_MAC, false},
};

struct cipher {
	struct key_use *use;
	/*
	 * A copy of the caller's parameters. The additional authenticated data is stored separately
	 * in 'aad'.
	 */
	struct cipher_parameters parameters;
	struct bytes aad;
	EVP_CIPHER_CTX *context; /* used only for block cipher mechanisms */
	EVP_MAC_CTX *mac;
	/*
	 * Number of message bytes processed so far. MAC mechanisms don't count bytes, and set this
	 * field to 1 after the first message to show that the context has been used.
	 */
	uint64_t input_len;
};

static enum family family_of(const struct cipher *cipher)
{
	return mechanisms[cipher->use->cipher].family;
}

static bool encrypts(const struct cipher *cipher)
{
	return cipher->use->purpose != KEY_TO_DECRYPT;
}

static int append_output(struct bytes *out, const void *data, size_t len, struct error *err)
{
	bytes_append(out, data, len);
	return bytes_failed(out) ? error_raise(err, ERR_MEMORY) : 0;
}

static int refuse_length(struct error *err, size_t len)
{
	return error_raisef(err, ERR_DATA_LENGTH, "this mechanism does not accept %zu bytes", len);
}

static int refuse_excess(struct error *err, size_t len, size_t limit)
{
	return error_raisef(
	    err, ERR_DATA_LENGTH, "the data has %zu bytes, but the limit is %zu", len, limit);
}

static int make_context(struct cipher *cipher, struct error *err)
{
	const struct key_use *use = cipher->use;
	const char *mode = mechanisms[use->cipher].name;
	EVP_CIPHER *algorithm;
	char name[32];
	bool ok;

	if (strncmp(mode, "DES", 3) == 0)
		(void)snprintf(name, sizeof(name), "%s", mode);
	else
		(void)snprintf(name, sizeof(name), "AES-%zu-%s", 8 * use->material.len, mode);
	algorithm = EVP_CIPHER_fetch(NULL, name, NULL);
	cipher->context = EVP_CIPHER_CTX_new();
	ok = algorithm && cipher->context &&
	     EVP_CipherInit_ex2(cipher->context, algorithm, use->material.data,
		 cipher->parameters.iv, encrypts(cipher), NULL) == 1 &&
	     EVP_CIPHER_CTX_set_padding(cipher->context, mechanisms[use->cipher].pads) == 1;
	EVP_CIPHER_free(algorithm);
	return ok ? 0 : crypto_fail(err, "could not initialize the cipher");
}

/* Resets a block cipher to its initial IV, and keeps the key. */
static int restart_blocks(struct cipher *cipher, struct error *err)
{
	cipher->input_len = 0;
	if (EVP_CipherInit_ex2(cipher->context, NULL, NULL, cipher->parameters.iv, -1, NULL) != 1)
		return crypto_fail(err, "could not encrypt or decrypt the data");
	return 0;
}

/*
 * Starts a block cipher, and reuses the key's cached context if possible. Creating a context takes
 * longer than encrypting a short message.
 */
static int start_blocks(struct cipher *cipher, struct error *err)
{
	int rc;

	cipher->context = atomic_exchange(&cipher->use->spare_context, NULL);
	rc = cipher->context ? restart_blocks(cipher, err) : make_context(cipher, err);
	if (rc != 0) {
		EVP_CIPHER_CTX_free(cipher->context);
		cipher->context = NULL;
	}
	return rc;
}

/* Returns true if processing 'len' more bytes would overflow the counter in CTR mode. */
static bool counter_would_wrap(const struct cipher *cipher, uint64_t len)
{
	const struct cipher_parameters *parameters = &cipher->parameters;
	uint64_t blocks = (cipher->input_len + len + AES_BLOCK - 1) / AES_BLOCK, value = 0, limit;

	if (cipher->use->cipher != CIPHER_AES_CTR || parameters->counter_bits >= 63)
		return false;
	limit = UINT64_C(1) << parameters->counter_bits;
	for (size_t i = AES_BLOCK - 8; i < AES_BLOCK; i++)
		value = value << 8 | parameters->iv[i];
	return blocks > limit - value % limit;
}

static int add_blocks(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err)
{
	const unsigned char *next = data;
	unsigned char chunk[4096 + AES_BLOCK];
	size_t used_len = (len < 4096 ? len : 4096) + AES_BLOCK;
	int rc = 0;

	if (counter_would_wrap(cipher, len))
		return error_raise(err, ERR_DATA_LENGTH, "the counter would wrap around");
	cipher->input_len += len;
	while (rc == 0 && len > 0) {
		size_t chunk_len = len < 4096 ? len : 4096;
		int n = 0;

		rc = EVP_CipherUpdate(cipher->context, chunk, &n, next, (int)chunk_len) == 1
			 ? append_output(out, chunk, (size_t)n, err)
			 : crypto_fail(err, "could not encrypt or decrypt the data");
		next += chunk_len;
		len -= chunk_len;
	}
	secret_wipe(chunk, used_len);
	return rc;
}

static int end_blocks(struct cipher *cipher, struct bytes *out, struct error *err)
{
	size_t block = mechanisms[cipher->use->cipher].block;
	bool pads = mechanisms[cipher->use->cipher].pads;
	unsigned char chunk[2 * AES_BLOCK];
	int n = 0, rc;

	if (cipher->input_len % block != 0 && (!pads || !encrypts(cipher)))
		return refuse_length(err, (size_t)cipher->input_len);
	if (EVP_CipherFinal_ex(cipher->context, chunk, &n) == 1) {
		rc = append_output(out, chunk, (size_t)n, err);
	} else {
		rc = crypto_fail(err, "could not encrypt or decrypt the data");
		if (rc != ERR_MEMORY && !encrypts(cipher))
			rc = error_raise(err, ERR_DECRYPTION);
	}
	secret_wipe(chunk, sizeof(chunk));
	return rc;
}

/* Processes a complete message with a block cipher, starting from the initial IV. */
static int whole_blocks(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err)
{
	int rc = cipher->input_len > 0 ? restart_blocks(cipher, err) : 0;

	if (rc == 0)
		rc = add_blocks(cipher, data, len, out, err);
	return rc == 0 ? end_blocks(cipher, out, err) : rc;
}

static int seal_gcm(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err)
{
	const struct cipher_parameters *parameters = &cipher->parameters;
	struct secret plain = {.len = len};
	size_t start = out->len;
	unsigned char iv[WRAP_IV_LEN] = {0};
	int rc = 0;

	/* Use memcpy() to drop the const qualifier. The data is never modified. */
	memcpy(&plain.data, &data, sizeof(plain.data));
	/* Reserve space for the IV, which is generated during encryption. */
	if (cipher->use->cipher == CIPHER_CLOUDHSM_AES_GCM)
		rc = append_output(out, iv, sizeof(iv), err);
	if (rc == 0)
		rc = crypto_wrap_aes_gcm(&cipher->use->material, parameters->tag_bits,
		    cipher->aad.data, cipher->aad.len, &plain, iv, out, err);
	if (rc != 0)
		return rc;
	if (cipher->use->cipher == CIPHER_CLOUDHSM_AES_GCM)
		memcpy(out->data + start, iv, sizeof(iv));
	memcpy(cipher->parameters.iv, iv, sizeof(iv));
	return 0;
}

static int open_gcm(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err)
{
	const struct cipher_parameters *parameters = &cipher->parameters;
	const unsigned char *sealed = data, *iv = parameters->iv;
	struct secret plain = SECRET_INIT;
	int rc;

	if (cipher->use->cipher == CIPHER_CLOUDHSM_AES_GCM) {
		if (len < WRAP_IV_LEN)
			return refuse_length(err, len);
		iv = sealed;
		sealed += WRAP_IV_LEN;
		len -= WRAP_IV_LEN;
	}
	if (len < parameters->tag_bits / 8)
		return refuse_length(err, len);
	rc = crypto_unwrap_aes_gcm(&cipher->use->material, parameters->tag_bits, cipher->aad.data,
	    cipher->aad.len, iv, sealed, len, &plain, err);
	if (rc == ERR_UNWRAP_FAILED)
		rc = error_raise(err, ERR_DECRYPTION);
	if (rc == 0)
		rc = append_output(out, plain.data, plain.len, err);
	secret_done(&plain);
	return rc;
}

static struct rsa_scheme scheme_of(const struct cipher *cipher)
{
	static const int paddings[CIPHER_MECHANISMS] = {
	    [CIPHER_RSA_RAW] = RSA_NO_PADDING,
	    [CIPHER_RSA_PKCS] = RSA_PKCS1_PADDING,
	    [CIPHER_RSA_OAEP] = RSA_PKCS1_OAEP_PADDING,
	};

	return (struct rsa_scheme){paddings[cipher->use->cipher], cipher->parameters.hash,
	    cipher->parameters.mgf, cipher->parameters.label, cipher->parameters.label_len};
}

/*
 * Copies the input to 'block', and left-pads it with zeros for raw RSA. Returns ERR_DATA_LENGTH if
 * the input is longer than the modulus.
 */
static int fill_block(const struct cipher *cipher, const void *data, size_t len,
    struct secret *block, struct error *err)
{
	size_t size = (size_t)EVP_PKEY_get_size(cipher->use->key);
	size_t gap = cipher->use->cipher == CIPHER_RSA_RAW && len < size ? size - len : 0;

	if (len > size) {
		const struct rsa_scheme scheme = scheme_of(cipher);
		const bool is_padded = cipher->use->purpose == KEY_TO_ENCRYPT;

		return refuse_excess(
		    err, len, is_padded ? crypto_rsa_limit(cipher->use->key, &scheme) : size);
	}
	if (secret_resize(block, gap + len) != 0)
		return error_raise(err, ERR_MEMORY);
	if (len > 0)
		memcpy(block->data + gap, data, len);
	return 0;
}

static int whole_rsa(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err)
{
	const struct rsa_scheme scheme = scheme_of(cipher);
	EVP_PKEY *key = cipher->use->key;
	enum key_purpose purpose = cipher->use->purpose;
	struct secret block = SECRET_INIT, plain = SECRET_INIT;
	int rc = fill_block(cipher, data, len, &block, err);

	if (rc == 0 && (purpose == KEY_TO_ENCRYPT || purpose == KEY_TO_VERIFY)) {
		rc = crypto_rsa_encrypt(key, &scheme, &block, out, err);
		if (rc == ERR_WRAP_TOO_LARGE)
			rc = refuse_excess(err, len, crypto_rsa_limit(key, &scheme));
	} else if (rc == 0 && block.len != (size_t)EVP_PKEY_get_size(key)) {
		rc = refuse_length(err, len);
	} else if (rc == 0) {
		rc = crypto_rsa_decrypt(key, &scheme, block.data, block.len, &plain, err);
		if (rc == ERR_UNWRAP_FAILED)
			rc = error_raise(err, ERR_DECRYPTION);
		if (rc == 0)
			rc = append_output(out, plain.data, plain.len, err);
	}
	secret_done(&block);
	secret_done(&plain);
	return rc;
}

static int start_mac(struct cipher *cipher, struct error *err)
{
	const struct key_use *use = cipher->use;
	bool is_hmac = use->cipher == CIPHER_HMAC;
	EVP_MAC *algorithm = EVP_MAC_fetch(NULL, mechanisms[use->cipher].name, NULL);
	char name[32] = "";
	OSSL_PARAM params[2] = {OSSL_PARAM_construct_end(), OSSL_PARAM_construct_end()};
	bool ok;

	if (is_hmac)
		(void)snprintf(name, sizeof(name), "%s",
		    EVP_MD_get0_name(crypto_digest_of(cipher->parameters.hash)));
	else
		(void)snprintf(name, sizeof(name), "AES-%zu-CBC", 8 * use->material.len);
	params[0] = OSSL_PARAM_construct_utf8_string(
	    is_hmac ? OSSL_MAC_PARAM_DIGEST : OSSL_MAC_PARAM_CIPHER, name, 0);
	cipher->mac = algorithm ? EVP_MAC_CTX_new(algorithm) : NULL;
	ok = cipher->mac &&
	     EVP_MAC_init(cipher->mac, use->material.data, use->material.len, params) == 1;
	EVP_MAC_free(algorithm);
	return ok ? 0 : crypto_fail(err, "could not compute the MAC");
}

static int end_mac(struct cipher *cipher, struct bytes *out, struct error *err)
{
	unsigned char code[EVP_MAX_MD_SIZE];
	size_t len = 0;

	if (EVP_MAC_final(cipher->mac, code, &len, sizeof(code)) != 1)
		return crypto_fail(err, "could not compute the MAC");
	return append_output(out, code, len, err);
}

/*
 * Computes the MAC of a complete message. To reset a used context, we pass the key again, because
 * EVP_MAC_init() without a key does nothing before OpenSSL 3.0.3.
 */
static int whole_mac(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err)
{
	const struct secret *key = &cipher->use->material;

	if ((cipher->input_len > 0 && EVP_MAC_init(cipher->mac, key->data, key->len, NULL) != 1) ||
	    EVP_MAC_update(cipher->mac, data, len) != 1)
		return crypto_fail(err, "could not compute the MAC");
	cipher->input_len = 1;
	return end_mac(cipher, out, err);
}

int cipher_begin(struct key_use *use, const struct cipher_parameters *parameters,
    struct cipher **cipher, struct error *err)
{
	struct cipher *made = calloc(1, sizeof(*made));
	int rc;

	if (!made)
		return error_raise(err, ERR_MEMORY);
	made->use = key_use_share(use);
	made->parameters = *parameters;
	made->parameters.aad = NULL;
	crypto_start();
	rc = parameters->aad_len > 0 && family_of(made) == FAMILY_GCM
		 ? append_output(&made->aad, parameters->aad, parameters->aad_len, err)
		 : 0;
	if (rc == 0 && family_of(made) == FAMILY_BLOCKS)
		rc = start_blocks(made, err);
	if (rc == 0 && family_of(made) == FAMILY_MAC)
		rc = start_mac(made, err);
	if (rc != 0)
		cipher_free(made);
	else
		*cipher = made;
	return rc;
}

void cipher_free(struct cipher *cipher)
{
	if (!cipher)
		return;
	if (cipher->context)
		EVP_CIPHER_CTX_free(atomic_exchange(&cipher->use->spare_context, cipher->context));
	EVP_MAC_CTX_free(cipher->mac);
	bytes_done(&cipher->aad);
	key_use_free(cipher->use);
	free(cipher);
}

int cipher_whole(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err)
{
	const void *message = len > 0 ? data : "";

	if (len > INT_MAX / 2)
		return refuse_excess(err, len, INT_MAX / 2);
	switch (family_of(cipher)) {
	case FAMILY_BLOCKS:
		return whole_blocks(cipher, message, len, out, err);
	case FAMILY_GCM:
		return encrypts(cipher) ? seal_gcm(cipher, message, len, out, err)
					: open_gcm(cipher, message, len, out, err);
	case FAMILY_RSA:
		return whole_rsa(cipher, message, len, out, err);
	case FAMILY_MAC:
	default:
		return whole_mac(cipher, message, len, out, err);
	}
}

static size_t mac_length(const struct cipher *cipher)
{
	return EVP_MAC_CTX_get_mac_size(cipher->mac);
}

size_t cipher_whole_max_length(const struct cipher *cipher, size_t len)
{
	size_t block = mechanisms[cipher->use->cipher].block, overhead;

	switch (family_of(cipher)) {
	case FAMILY_BLOCKS:
		return mechanisms[cipher->use->cipher].pads && encrypts(cipher)
			   ? (len / block + 1) * block
			   : len;
	case FAMILY_GCM:
		overhead = cipher->parameters.tag_bits / 8 +
			   (cipher->use->cipher == CIPHER_CLOUDHSM_AES_GCM ? WRAP_IV_LEN : 0);
		if (encrypts(cipher))
			return len + overhead;
		return len > overhead ? len - overhead : 0;
	case FAMILY_RSA:
		return (size_t)EVP_PKEY_get_size(cipher->use->key);
	case FAMILY_MAC:
	default:
		return mac_length(cipher);
	}
}

bool cipher_is_multipart(const struct cipher *cipher)
{
	return family_of(cipher) == FAMILY_BLOCKS || family_of(cipher) == FAMILY_MAC;
}

int cipher_add(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err)
{
	if (family_of(cipher) == FAMILY_BLOCKS)
		return add_blocks(cipher, data, len, out, err);
	return EVP_MAC_update(cipher->mac, data, len) == 1
		   ? 0
		   : crypto_fail(err, "could not compute the MAC");
}

/*
 * Predicts the output length of cipher_add(). When OpenSSL decrypts with padding, it holds back the
 * last block, because that block might contain the padding.
 */
size_t cipher_add_length(const struct cipher *cipher, size_t len)
{
	size_t block = mechanisms[cipher->use->cipher].block, buffered, ready;

	if (family_of(cipher) != FAMILY_BLOCKS)
		return 0;
	if (!mechanisms[cipher->use->cipher].pads || encrypts(cipher)) {
		buffered = (size_t)(cipher->input_len % block);
		return (buffered + len) / block * block;
	}
	buffered = cipher->input_len > 0 ? (size_t)((cipher->input_len - 1) % block) + 1 : 0;
	ready = buffered + len;
	return ready > 0 ? (ready - 1) / block * block : 0;
}

int cipher_end(struct cipher *cipher, struct bytes *out, struct error *err)
{
	return family_of(cipher) == FAMILY_BLOCKS ? end_blocks(cipher, out, err)
						  : end_mac(cipher, out, err);
}

size_t cipher_end_max_length(const struct cipher *cipher)
{
	if (family_of(cipher) == FAMILY_MAC)
		return mac_length(cipher);
	return mechanisms[cipher->use->cipher].pads ? mechanisms[cipher->use->cipher].block : 0;
}

bool cipher_is_truncated(const struct cipher *cipher)
{
	const size_t block = mechanisms[cipher->use->cipher].block;

	return mechanisms[cipher->use->cipher].pads && !encrypts(cipher) &&
	       (cipher->input_len == 0 || cipher->input_len % block != 0);
}

const unsigned char *cipher_iv(const struct cipher *cipher)
{
	return cipher->parameters.iv;
}
