/*
 * Builds keys from their components, such as an RSA modulus and exponents. The components are
 * encoded as PKCS #8 or SubjectPublicKeyInfo, and then validated like any imported key.
 */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/private.h"

#include <openssl/bn.h>

/*
 * The maximum number of attempts to factor a modulus. Each attempt succeeds with a probability of
 * at least 50%.
 */
#define CANDIDATES 100

static const unsigned char rsa_algorithm[] = {
    0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x01, 0x01, 0x05, 0x00};
static const unsigned char ec_algorithm[] = {0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01};

static int refuse(struct error *err, const char *what)
{
	return error_raise(err, ERR_KEY_NUMBERS, what);
}

static void append_number(struct bytes *out, const BIGNUM *number)
{
	unsigned char data[RSA_BITS_MAX / 8];
	int len = BN_num_bytes(number) <= (int)sizeof(data) ? BN_bn2bin(number, data) : 0;

	crypto_append_der_integer(out, data, (size_t)len);
	secret_wipe(data, sizeof(data));
}

/* The components of an RSA private key. */

struct rsa_numbers {
	BIGNUM *n, *e, *d, *p, *q, *dp, *dq, *qi;
};

static BIGNUM *read_number(BN_CTX *context, const struct key_number *number)
{
	BIGNUM *read = BN_CTX_get(context);

	return read && number->len <= RSA_BITS_MAX / 8 + 1 &&
		       BN_bin2bn(number->data, (int)number->len, read)
		   ? read
		   : NULL;
}

/*
 * Recovers the primes p and q from n, e, and d (NIST SP 800-56B, appendix C). It writes e*d - 1 as
 * 2^t * r, and searches the powers of a random number for a nontrivial square root of 1, which
 * reveals a factor of n.
 */
static bool find_primes(BN_CTX *context, struct rsa_numbers *rsa)
{
	BIGNUM *r = BN_CTX_get(context), *x = BN_CTX_get(context), *y = BN_CTX_get(context);
	BIGNUM *n_minus_one = BN_CTX_get(context);
	int twos = 0;

	if (!n_minus_one || !BN_mul(r, rsa->e, rsa->d, context) || !BN_sub_word(r, 1) ||
	    BN_is_zero(r) || BN_is_odd(r) || !BN_copy(n_minus_one, rsa->n) ||
	    !BN_sub_word(n_minus_one, 1))
		return false;
	while (!BN_is_odd(r)) {
		if (!BN_rshift1(r, r))
			return false;
		twos++;
	}
	for (int i = 0; i < CANDIDATES; i++) {
		if (!BN_rand_range(x, rsa->n) || !BN_mod_exp(y, x, r, rsa->n, context))
			return false;
		for (int j = 0; j < twos && !BN_is_one(y) && BN_cmp(y, n_minus_one) != 0; j++) {
			if (!BN_mod_sqr(x, y, rsa->n, context))
				return false;
			if (BN_is_one(x))
				return BN_sub_word(y, 1) && BN_gcd(rsa->p, y, rsa->n, context) &&
				       BN_div(rsa->q, NULL, rsa->n, rsa->p, context);
			if (!BN_copy(y, x))
				return false;
		}
	}
	return false;
}

static bool compute_crt_values(BN_CTX *context, struct rsa_numbers *rsa)
{
	BIGNUM *minus_one = BN_CTX_get(context);

	return minus_one && BN_copy(minus_one, rsa->p) && BN_sub_word(minus_one, 1) &&
	       BN_mod(rsa->dp, rsa->d, minus_one, context) && BN_copy(minus_one, rsa->q) &&
	       BN_sub_word(minus_one, 1) && BN_mod(rsa->dq, rsa->d, minus_one, context) &&
	       BN_mod_inverse(rsa->qi, rsa->q, rsa->p, context);
}

static bool read_rsa(BN_CTX *context, const struct key_numbers *numbers, struct rsa_numbers *rsa)
{
	rsa->n = read_number(context, &numbers->modulus);
	rsa->e = read_number(context, &numbers->public_exponent);
	rsa->d = read_number(context, &numbers->private_exponent);
	rsa->p = read_number(context, &numbers->primes[0]);
	rsa->q = read_number(context, &numbers->primes[1]);
	rsa->dp = BN_CTX_get(context);
	rsa->dq = BN_CTX_get(context);
	rsa->qi = BN_CTX_get(context);
	if (!rsa->n || !rsa->e || !rsa->d || !rsa->p || !rsa->q || !rsa->qi || BN_is_zero(rsa->n) ||
	    BN_is_zero(rsa->e) || BN_is_zero(rsa->d))
		return false;
	if ((BN_is_zero(rsa->p) || BN_is_zero(rsa->q)) && !find_primes(context, rsa))
		return false;
	return compute_crt_values(context, rsa);
}

/* Encodes an RSAPrivateKey structure (RFC 8017, appendix A.1.2). */
static int encode_rsa(const struct key_numbers *numbers, struct bytes *out, struct error *err)
{
	BN_CTX *context = BN_CTX_secure_new();
	struct rsa_numbers rsa = {NULL};
	struct bytes content = BYTES_INIT;
	int rc = 0;

	if (!context)
		return error_raise(err, ERR_MEMORY);
	BN_CTX_start(context);
	if (read_rsa(context, numbers, &rsa)) {
		const BIGNUM *const all[] = {
		    rsa.n, rsa.e, rsa.d, rsa.p, rsa.q, rsa.dp, rsa.dq, rsa.qi};

		crypto_append_der_integer(&content, (const unsigned char *)"", 1);
		for (size_t i = 0; i < ARRAY_LENGTH(all); i++)
			append_number(&content, all[i]);
		crypto_append_der(out, DER_SEQUENCE, content.data, content.len);
	} else {
		rc = crypto_ran_out_of_memory()
			 ? error_raise(err, ERR_MEMORY)
			 : refuse(err, "the values do not form a valid RSA key");
	}
	bytes_wipe(&content);
	BN_CTX_end(context);
	BN_CTX_free(context);
	return rc;
}

/*
 * Encodes an ECPrivateKey structure (RFC 5915, section 3). The optional fields are omitted, because
 * the algorithm identifier names the curve and OpenSSL computes the public key.
 */
static void encode_ec(const struct key_numbers *numbers, struct bytes *out)
{
	struct bytes content = BYTES_INIT;

	crypto_append_der_integer(&content, (const unsigned char *)"\x01", 1);
	crypto_append_der(&content, DER_OCTET_STRING, numbers->value.data, numbers->value.len);
	crypto_append_der(out, DER_SEQUENCE, content.data, content.len);
	bytes_wipe(&content);
}

/* Appends the contents of the AlgorithmIdentifier for an RSA or EC key. */
static int append_algorithm(
    enum key_type type, enum key_curve curve, struct bytes *out, struct error *err)
{
	if (type == KEY_RSA) {
		bytes_append(out, rsa_algorithm, sizeof(rsa_algorithm));
		return 0;
	}
	if (!crypto_curve_group(curve))
		return refuse(err, "the curve is not supported");
	bytes_append(out, ec_algorithm, sizeof(ec_algorithm));
	bytes_append(out, key_curve_rows[curve].oid, key_curve_rows[curve].oid_len);
	return 0;
}

static int make_private(enum key_type type, const struct key_numbers *numbers,
    struct secret *material, struct error *err)
{
	struct bytes key = BYTES_INIT, algorithm = BYTES_INIT, content = BYTES_INIT,
		     der = BYTES_INIT;
	int rc = append_algorithm(type, numbers->curve, &algorithm, err);

	if (rc == 0 && type == KEY_RSA)
		rc = encode_rsa(numbers, &key, err);
	else if (rc == 0)
		encode_ec(numbers, &key);
	if (rc == 0) {
		crypto_append_der_integer(&content, (const unsigned char *)"", 1);
		crypto_append_der(&content, DER_SEQUENCE, algorithm.data, algorithm.len);
		crypto_append_der(&content, DER_OCTET_STRING, key.data, key.len);
		crypto_append_der(&der, DER_SEQUENCE, content.data, content.len);
		if (bytes_failed(&der) || secret_set(material, der.data, der.len) != 0)
			rc = error_raise(err, ERR_MEMORY);
	}
	bytes_wipe(&key);
	bytes_wipe(&content);
	bytes_wipe(&der);
	bytes_done(&algorithm);
	return rc;
}

/* Returns the length in bytes of an uncompressed public point, without a DER wrapper. */
static size_t point_length(enum key_curve curve)
{
	size_t bytes = key_curve_rows[curve].bytes;

	return curve == CURVE_ED25519 ? bytes : 1 + 2 * bytes;
}

/*
 * Removes the DER OCTET STRING wrapper from a point, if it has one. Both forms start with 0x04, so
 * they are distinguished by their length.
 */
struct key_number key_bare_point(enum key_curve curve, struct key_number point)
{
	const unsigned char *data = point.data;

	if (point.len == point_length(curve) || point.len < 4 || data[0] != DER_OCTET_STRING)
		return point;
	if (data[1] == point.len - 2)
		return (struct key_number){data + 2, point.len - 2};
	if (data[1] == 0x81 && data[2] == point.len - 3)
		return (struct key_number){data + 3, point.len - 3};
	return point;
}

/*
 * Validates a public key, appends its encoding to 'spki', and frees 'key'. A NULL key is an error.
 */
static int store_public(EVP_PKEY *key, struct bytes *spki, struct error *err)
{
	int rc;

	if (key && crypto_check_rsa_minimum(key, ERR_KEY_NUMBERS, err) != 0)
		rc = ERR_KEY_NUMBERS;
	else if (key && EVP_PKEY_is_a(key, "RSA") && !crypto_is_rsa(key))
		rc = refuse(err, "the modulus must be 2048 to 4096 bits long, and the exponent at "
				 "most 64 bits long");
	else if (key && crypto_is_consistent(key, KEY_CLASS_PUBLIC))
		rc = crypto_store_public(key, spki, err);
	else
		rc = refuse(err, "the values do not form a valid public key");
	EVP_PKEY_free(key);
	return rc;
}

static int make_public(
    enum key_type type, const struct key_numbers *numbers, struct bytes *spki, struct error *err)
{
	struct key_number point = key_bare_point(numbers->curve, numbers->ec_point);
	struct bytes algorithm = BYTES_INIT, content = BYTES_INIT, key = BYTES_INIT;
	int rc = append_algorithm(type, numbers->curve, &algorithm, err);

	if (type == KEY_RSA) {
		crypto_append_der_integer(&content, numbers->modulus.data, numbers->modulus.len);
		crypto_append_der_integer(
		    &content, numbers->public_exponent.data, numbers->public_exponent.len);
		crypto_append_der(&key, DER_SEQUENCE, content.data, content.len);
	} else {
		bytes_append(&key, point.data, point.len);
	}
	if (rc == 0)
		rc = store_public(
		    crypto_load_public_parts(algorithm.data, algorithm.len, key.data, key.len),
		    spki, err);
	bytes_done(&algorithm);
	bytes_done(&content);
	bytes_done(&key);
	return rc;
}

int crypto_key_of_numbers(enum key_type type, enum key_class class,
    const struct key_numbers *numbers, struct secret *material, struct bytes *spki,
    struct error *err)
{
	const struct key_number *whole =
	    class == KEY_CLASS_SECRET ? &numbers->value : &numbers->encoded;
	int rc;

	crypto_start();
	if (class == KEY_CLASS_PUBLIC && whole->len > 0)
		return store_public(crypto_load_public(whole->data, whole->len), spki, err);
	if (class == KEY_CLASS_PUBLIC)
		return make_public(type, numbers, spki, err);
	if (class == KEY_CLASS_SECRET || whole->len > 0)
		rc = secret_set(material, whole->data, whole->len) == 0
			 ? 0
			 : error_raise(err, ERR_MEMORY);
	else
		rc = make_private(type, numbers, material, err);
	if (rc == 0) {
		rc = crypto_check_material(type, class, material, err);
		if (rc == ERR_UNWRAP_FAILED)
			rc =
			    refuse(err, "the values do not form a valid key of this type and size");
	}
	if (rc == 0 && class == KEY_CLASS_PRIVATE)
		rc = crypto_public_of_private(material, spki, err);
	return rc;
}

int crypto_generate_plain_rsa(int bits, struct secret *material, struct error *err)
{
	enum { N, E, D, P, Q, PHI, COUNT };
	unsigned char data[PHI][RSA_BITS_MAX / 8];
	struct key_numbers numbers = {.curve = CURVE_NONE};
	struct key_number *const fields[PHI] = {&numbers.modulus, &numbers.public_exponent,
	    &numbers.private_exponent, &numbers.primes[0], &numbers.primes[1]};
	BN_CTX *context;
	BIGNUM *x[COUNT];
	bool ok;
	int rc;

	crypto_start();
	context = BN_CTX_secure_new();
	if (!context)
		return error_raise(err, ERR_MEMORY);
	BN_CTX_start(context);
	for (size_t i = 0; i < COUNT; i++)
		x[i] = BN_CTX_get(context);
	/*
	 * OpenSSL sets the top two bits of each prime, so the modulus always has the requested
	 * length.
	 */
	ok = x[PHI] && bits <= RSA_BITS_MAX && BN_set_word(x[E], RSA_EXPONENT_DEFAULT) &&
	     crypto_find_primes(context, bits / 2, &x[P], 2) && BN_mul(x[N], x[P], x[Q], context) &&
	     BN_sub(x[PHI], x[N], x[P]) && BN_sub(x[PHI], x[PHI], x[Q]) && BN_add_word(x[PHI], 1) &&
	     BN_mod_inverse(x[D], x[E], x[PHI], context);
	for (size_t i = 0; ok && i < PHI; i++) {
		fields[i]->len = (size_t)BN_bn2bin(x[i], data[i]);
		fields[i]->data = data[i];
	}
	rc = ok ? make_private(KEY_RSA, &numbers, material, err)
		: crypto_fail(err, "could not generate the RSA key");
	secret_wipe(data, sizeof(data));
	BN_CTX_end(context);
	BN_CTX_free(context);
	return rc;
}

void crypto_set_des_parity(struct secret *material)
{
	for (size_t i = 0; i < material->len; i++)
		material->data[i] ^= __builtin_parity(material->data[i]) == 0;
}
