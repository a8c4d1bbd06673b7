/*
 * Lets the tests of one run share the primes of their RSA keys, because finding primes would take a
 * fifth of their time. With -Dshare-primes=true the linker puts these functions in front of those
 * of src/crypto. They act only if LOCALHSM_TEST_PRIMES names a directory that they can write to.
 *
 * Each key takes the next unused pair of primes, so no two keys of a run are equal, and 150 primes
 * are enough for 11,000 keys.
 */
#include "base/error.h"
#include "crypto/crypto.h"
#include "crypto/private.h"
#include "localhsm/key.h"

#include <fcntl.h>
#include <limits.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/param_build.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* The numbers of a key, and what it takes to compute them. */
enum { N, E, D, P, Q, DP, DQ, QINV, P1, Q1, GCD, LCM, COUNT };

int real_generate(const struct key_spec *spec, struct secret *material, struct bytes *spki,
    struct error *err) __asm__("__real_crypto_generate");
int shared_generate(const struct key_spec *spec, struct secret *material, struct bytes *spki,
    struct error *err) __asm__("__wrap_crypto_generate");
int real_plain_rsa(int bits, struct secret *material, struct error *err) __asm__(
    "__real_crypto_generate_plain_rsa");
int shared_plain_rsa(int bits, struct secret *material, struct error *err) __asm__(
    "__wrap_crypto_generate_plain_rsa");

/* Each call appends a byte to a file, and so gets a number of its own. -1 if it cannot. */
static long next_number(const char *stem)
{
	int file = open(stem, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	long number;

	if (file < 0)
		return -1;
	number = write(file, "", 1) == 1 ? lseek(file, 0, SEEK_CUR) - 1 : -1;
	(void)close(file);
	return number;
}

/* A prime is the target of a link, which appears whole or not at all. */
static bool load_prime(const char *path, BIGNUM *prime)
{
	char digits[RSA_BITS_MAX / 4] = "";

	return readlink(path, digits, sizeof(digits) - 1) > 0 && BN_hex2bn(&prime, digits) > 0;
}

/* If another test stores its prime first, both use that one. */
static bool get_prime(const char *stem, long index, int bits, BIGNUM *prime, BN_CTX *context)
{
	char path[PATH_MAX], *digits;
	bool is_stored;

	if (snprintf(path, sizeof(path), "%s-%ld", stem, index) >= (int)sizeof(path))
		return false;
	if (load_prime(path, prime))
		return true;
	do {
		if (!BN_generate_prime_ex2(prime, bits, 0, NULL, NULL, NULL, context))
			return false;
	} while (BN_mod_word(prime, RSA_EXPONENT_DEFAULT) == 1);
	digits = BN_bn2hex(prime);
	is_stored = digits && symlink(digits, path) == 0;
	OPENSSL_free(digits);
	return is_stored || load_prime(path, prime);
}

/* In the order (1, 0), (2, 0), (2, 1), (3, 0), and so on. */
static bool next_primes(const char *directory, int bits, BIGNUM **x, BN_CTX *context)
{
	char stem[PATH_MAX];
	long first = 1, second;

	if (snprintf(stem, sizeof(stem), "%s/primes-%d", directory, bits) >= (int)sizeof(stem))
		return false;
	for (second = next_number(stem); second >= first; first++)
		second -= first;
	return second >= 0 && get_prime(stem, first, bits, x[P], context) &&
	       get_prime(stem, second, bits, x[Q], context);
}

/* RFC 8017, 3.2. */
static bool compute_numbers(BIGNUM **x, BN_CTX *context)
{
	return BN_set_word(x[E], RSA_EXPONENT_DEFAULT) && BN_mul(x[N], x[P], x[Q], context) &&
	       BN_sub(x[P1], x[P], BN_value_one()) && BN_sub(x[Q1], x[Q], BN_value_one()) &&
	       BN_gcd(x[GCD], x[P1], x[Q1], context) && BN_mul(x[D], x[P1], x[Q1], context) &&
	       BN_div(x[LCM], NULL, x[D], x[GCD], context) &&
	       BN_mod_inverse(x[D], x[E], x[LCM], context) && BN_mod(x[DP], x[D], x[P1], context) &&
	       BN_mod(x[DQ], x[D], x[Q1], context) && BN_mod_inverse(x[QINV], x[Q], x[P], context);
}

static EVP_PKEY *key_of_numbers(BIGNUM **x)
{
	static const char *const names[] = {[N] = OSSL_PKEY_PARAM_RSA_N,
	    [E] = OSSL_PKEY_PARAM_RSA_E,
	    [D] = OSSL_PKEY_PARAM_RSA_D,
	    [P] = OSSL_PKEY_PARAM_RSA_FACTOR1,
	    [Q] = OSSL_PKEY_PARAM_RSA_FACTOR2,
	    [DP] = OSSL_PKEY_PARAM_RSA_EXPONENT1,
	    [DQ] = OSSL_PKEY_PARAM_RSA_EXPONENT2,
	    [QINV] = OSSL_PKEY_PARAM_RSA_COEFFICIENT1};
	EVP_PKEY_CTX *maker = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
	OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
	bool is_built = maker && builder;
	OSSL_PARAM *params;
	EVP_PKEY *key = NULL;

	for (size_t i = 0; is_built && i < ARRAY_LENGTH(names); i++)
		is_built = OSSL_PARAM_BLD_push_BN(builder, names[i], x[i]);
	params = is_built ? OSSL_PARAM_BLD_to_param(builder) : NULL;
	if (params && EVP_PKEY_fromdata_init(maker) == 1)
		EVP_PKEY_fromdata(maker, &key, EVP_PKEY_KEYPAIR, params);
	OSSL_PARAM_free(params);
	OSSL_PARAM_BLD_free(builder);
	EVP_PKEY_CTX_free(maker);
	return key;
}

/* NULL leaves the key, or its refusal, to the product. */
static EVP_PKEY *next_key(uint64_t bits)
{
	const char *directory = getenv("LOCALHSM_TEST_PRIMES");
	EVP_PKEY *key = NULL;
	BIGNUM *x[COUNT];
	BN_CTX *context;

	if (!directory || !*directory || bits < RSA_BITS_MIN || bits > RSA_BITS_MAX || bits % 256)
		return NULL;
	crypto_start();
	context = BN_CTX_new();
	if (!context)
		return NULL;
	BN_CTX_start(context);
	for (size_t i = 0; i < COUNT; i++)
		x[i] = BN_CTX_get(context);
	if (x[COUNT - 1] && next_primes(directory, (int)bits / 2, x, context) &&
	    compute_numbers(x, context))
		key = key_of_numbers(x);
	BN_CTX_end(context);
	BN_CTX_free(context);
	return key;
}

/* Frees the key. spki may be NULL. */
static int store(EVP_PKEY *key, struct secret *material, struct bytes *spki, struct error *err)
{
	int rc = crypto_store_private(key, material, err);

	if (rc == 0 && spki)
		rc = crypto_store_public(key, spki, err);
	EVP_PKEY_free(key);
	return rc;
}

int shared_generate(
    const struct key_spec *spec, struct secret *material, struct bytes *spki, struct error *err)
{
	bool is_usual = spec->type == KEY_RSA && spec->public_exponent == RSA_EXPONENT_DEFAULT;
	EVP_PKEY *key = is_usual ? next_key(spec->size) : NULL;

	return key ? store(key, material, spki, err) : real_generate(spec, material, spki, err);
}

int shared_plain_rsa(int bits, struct secret *material, struct error *err)
{
	EVP_PKEY *key = next_key((uint64_t)bits);

	return key ? store(key, material, NULL, err) : real_plain_rsa(bits, material, err);
}
