/*
 * This file implements the operations that create and wrap keys. An operation that creates a key
 * receives the template as its last argument, and returns a description of the new key.
 */
#include "libraries/java/native/call.h"

#include "base/secret.h"
#include "localhsm/derive.h"
#include "localhsm/hsm-rules.h"

#include <string.h>

struct new_key {
	struct list strings;
	struct attribute_list attributes;
	struct key_template template;
	struct key_view view;
};

/*
 * Reads a template. It consists of a label (or ""), a flag that is set for a token key, and a list
 * of attributes in cloudhsm-cli syntax.
 */
static void read_template(struct call *call, struct new_key *key)
{
	const char *label = call_read_text(call);

	*key = (struct new_key){.attributes = ATTRIBUTE_LIST_INIT};
	key->template.label = label[0] != '\0' ? label : NULL;
	key->template.session = call_read_number(call) == 0;
	key->template.attributes = &key->attributes;
	call_read_list(call, &key->strings);
}

static int read_attributes(struct call *call, struct new_key *key)
{
	return attribute_list_parse(
	    key->strings.strings, key->strings.count, &key->attributes, &call->err);
}

/*
 * Reads and parses the template, which is the last argument. The caller must call finish() even if
 * this function fails.
 */
static int begin(struct call *call, struct new_key *key)
{
	int rc;

	read_template(call, key);
	rc = call_check(call);
	return rc == 0 ? read_attributes(call, key) : rc;
}

static int finish(struct call *call, struct new_key *key, int rc)
{
	if (rc == 0)
		rc = call_write_key(call, key->view.reference);
	if (rc == 0 && key->template.session)
		watch_key(call, key->view.reference, RISK_CREATED);
	key_view_done(&key->view);
	attribute_list_done(&key->attributes);
	return rc;
}

/*
 * Returns whether CloudHSM supports a key size. The arguments are the key type and the size, which
 * is in bytes for secret keys and in bits for RSA keys.
 */
int run_has_size(struct call *call)
{
	const struct hsm_limits *limits = hsm_limits(HSM_TYPE_HSM2M_MEDIUM);
	const struct hsm_sizes *const sizes[] = {[KEY_AES] = &limits->aes,
	    [KEY_DES3] = &limits->des3,
	    [KEY_GENERIC_SECRET] = &limits->generic_secret,
	    [KEY_RSA] = &limits->rsa};
	enum key_type type = call_read_type(call);
	uint64_t size = call_read_number(call);

	bytes_append_u64(
	    call->response, type < ARRAY_LENGTH(sizes) && hsm_has_size(sizes[type], size));
	return call_check(call);
}

/* Generates a secret key. The arguments are the key type, the length in bytes, and the template. */
int run_generate(struct call *call)
{
	struct connection *connection = call->application->connection;
	enum key_type type = call_read_type(call);
	uint64_t length = call_read_number(call);
	struct new_key key;
	int rc = begin(call, &key);

	if (rc == 0)
		rc = key_generate(connection,
		    SECRET_SPEC(type, type == KEY_DES3 ? DES3_BYTES : length), &key.template,
		    &key.view, NULL, NULL, &call->err);
	return finish(call, &key, rc);
}

/*
 * Generates a key pair. The first argument is the curve or ML-DSA parameter set, or "" for RSA. The
 * RSA modulus size and exponent follow, and then the public and private key templates.
 */
int run_generate_pair(struct call *call)
{
	struct connection *connection = call->application->connection;
	const char *parameter = call_read_text(call);
	uint64_t bits = call_read_number(call);
	uint64_t exponent = call_read_number(call);
	struct new_key public, private;
	struct key_spec spec = {KEY_RSA, bits, exponent};
	int rc;

	read_template(call, &public);
	rc = begin(call, &private);
	if (rc == 0)
		rc = read_attributes(call, &public);
	if (rc == 0 && bits == 0) {
		if (key_curve_from_name(parameter, &spec.curve))
			spec.type = KEY_EC;
		else if (mldsa_algorithm_from_name(parameter, &spec.mldsa_algorithm))
			spec.type = KEY_ML_DSA;
		else
			rc = error_raise(&call->err, ERR_KEY_SIZE, parameter);
	}
	if (rc == 0)
		rc = key_generate(connection, &spec, &private.template, &private.view,
		    &public.template, &public.view, &call->err);
	return finish(call, &private, finish(call, &public, rc));
}

/*
 * Imports a key. The Java code passes the key's type, class, and curve, then the key components,
 * and finally the template. The components are in the same order as in the array 'all' below.
 */
int run_import(struct call *call)
{
	enum key_type type = call_read_type(call);
	enum key_class class = call_read_class(call);
	struct key_numbers numbers = {.curve = call_read_curve(call)};
	struct key_number *const all[] = {&numbers.encoded, &numbers.value, &numbers.ec_point,
	    &numbers.modulus, &numbers.public_exponent, &numbers.private_exponent,
	    &numbers.primes[0], &numbers.primes[1]};
	struct new_key key;
	int rc;

	for (size_t i = 0; i < ARRAY_LENGTH(all); i++)
		*all[i] = call_read_blob(call);
	rc = begin(call, &key);
	if (rc == 0)
		rc = key_create(call->application->connection, &key.template, type, class, &numbers,
		    &key.view, &call->err);
	return finish(call, &key, rc);
}

/*
 * Derives a key. Reads the rest of the Java request, which contains the base key, the new key's
 * type, its length in bytes, and its template.
 */
static int derive(struct call *call, const struct derive_parameters *parameters)
{
	uint64_t base = call_read_number(call);
	enum key_type type = call_read_type(call);
	uint64_t length = call_read_number(call);
	struct new_key key;
	int rc = begin(call, &key);

	if (rc == 0)
		rc = key_derive_secret(call->application->connection, parameters, base, type,
		    &key.template, length, &key.view, &call->err);
	return finish(call, &key, rc);
}

/*
 * Derives a key with ECDH. The arguments are a flag that enables the KDF, the KDF's hash function,
 * the peer's public point, and the shared info. derive() reads the remaining arguments.
 */
int run_agree(struct call *call)
{
	bool has_kdf = call_read_number(call) != 0;
	enum hash_function hash = call_read_hash(call);
	struct key_number point = call_read_blob(call);
	struct key_number info = call_read_blob(call);
	const struct derive_parameters parameters = {.mechanism = DERIVE_ECDH,
	    .point = point.data,
	    .point_len = point.len,
	    .has_kdf = has_kdf,
	    .shared_info = info.data,
	    .shared_info_len = info.len,
	    .hash = hash};

	return derive(call, &parameters);
}

/*
 * Performs ECDH and returns the plaintext shared secret. The arguments are the peer's public point,
 * the private key, and the secret's length in bytes.
 */
int run_agree_in_clear(struct call *call)
{
	struct key_number point = call_read_blob(call);
	uint64_t base = call_read_number(call);
	uint64_t length = call_read_number(call);
	const struct derive_parameters parameters = {
	    .mechanism = DERIVE_ECDH, .point = point.data, .point_len = point.len};
	struct secret shared = SECRET_INIT;
	int rc = call_check(call);

	if (rc == 0)
		rc = key_derive_material(
		    call->application->connection, &parameters, base, length, &shared, &call->err);
	bytes_append_blob(call->response, shared.data, shared.len);
	secret_done(&shared);
	return rc;
}

/*
 * Derives a key with the AES-CMAC KDF in counter mode. The Java code passes the counter's width in
 * bits, the input bytes before the counter, and the input bytes after the counter. The base key and
 * the new key's properties follow, and are read by derive().
 */
int run_derive(struct call *call)
{
	uint64_t bits = call_read_number(call);
	struct key_number before = call_read_blob(call);
	struct key_number after = call_read_blob(call);
	const struct derive_parameters parameters = {.mechanism = DERIVE_COUNTER,
	    .prf = CIPHER_AES_CMAC,
	    .before = before.data,
	    .before_len = before.len,
	    .after = after.data,
	    .after_len = after.len,
	    .counter_bits = (unsigned)bits};

	if (bits == 0 || bits > 32 || bits % 8 != 0)
		return error_raise(
		    &call->err, ERR_DERIVE, "the counter must have 8, 16, 24, or 32 bits");
	return derive(call, &parameters);
}

/*
 * Reads the wrapping mechanism, hash function, IV, and additional authenticated data from the
 * request. The IV is copied to 'iv', and the returned structure points to that buffer.
 */
static struct wrap_parameters read_wrap_parameters(
    struct call *call, unsigned char iv[CIPHER_IV_MAX])
{
	static const char *const mechanisms[] = {
	    [WRAP_AES_GCM] = "aes-gcm",
	    [WRAP_AES_NO_PAD] = "aes-no-pad",
	    [WRAP_AES_PKCS5_PAD] = "aes-pkcs5-pad",
	    [WRAP_AES_ZERO_PAD] = "aes-zero-pad",
	    [WRAP_RSA_AES] = "rsa-aes",
	    [WRAP_RSA_OAEP] = "rsa-oaep",
	    [WRAP_RSA_PKCS] = "rsa-pkcs",
	    [WRAP_AES_CBC] = "aes-cbc",
	};
	enum wrap_mechanism mechanism = CALL_READ_CHOICE(call, mechanisms);
	struct cipher_parameters given = call_read_cipher_parameters(call);

	memcpy(iv, given.iv, CIPHER_IV_MAX);
	return (struct wrap_parameters){.mechanism = mechanism,
	    .hash = given.hash,
	    .mgf = given.mgf,
	    .tag_bits = given.tag_bits,
	    .aad = given.aad,
	    .aad_len = given.aad_len,
	    .iv = iv};
}

/*
 * Wraps a key, and returns the wrapped key and the IV. The arguments are the wrapping parameters,
 * the wrapping key, and the key to wrap.
 */
int run_wrap(struct call *call)
{
	unsigned char iv[CIPHER_IV_MAX];
	const struct wrap_parameters parameters = read_wrap_parameters(call, iv);
	uint64_t wrapping = call_read_number(call);
	uint64_t payload = call_read_number(call);
	struct wrapped_key wrapped = WRAPPED_KEY_INIT;
	int rc = call_check(call);

	if (rc == 0)
		rc = key_wrap(call->application->connection, &parameters, KEY_HANDLE(payload),
		    KEY_HANDLE(wrapping), NULL, NULL, &wrapped, &call->err);
	bytes_append_blob(call->response, wrapped.data.data, wrapped.data.len);
	bytes_append_blob(call->response, wrapped.iv, sizeof(wrapped.iv));
	wrapped_key_done(&wrapped);
	return rc;
}

/*
 * Unwraps a key. The arguments are the wrapping parameters, the unwrapping key, the wrapped data,
 * and the new key's type, class, and template.
 */
int run_unwrap(struct call *call)
{
	unsigned char iv[CIPHER_IV_MAX];
	const struct wrap_parameters parameters = read_wrap_parameters(call, iv);
	uint64_t unwrapping = call_read_number(call);
	struct key_number wrapped = call_read_blob(call);
	enum key_type type = call_read_type(call);
	enum key_class class = call_read_class(call);
	struct new_key key;
	int rc = begin(call, &key);

	if (rc == 0)
		rc = key_unwrap(call->application->connection, &parameters, KEY_HANDLE(unwrapping),
		    type, class, &key.template, wrapped.data, wrapped.len, NULL, &key.view,
		    &call->err);
	return finish(call, &key, rc);
}
