/*
 * Caches RSA primes and password hashes across the tests of one run. Computing them would otherwise
 * take a quarter of the test time.
 *
 * With -Dshare-crypto=true, the linker wraps functions in src/crypto with these functions. The
 * cache is used only if LOCALHSM_TEST_CRYPTO names a writable directory.
 *
 * Each key uses the next unused pair of primes, so no two keys in a run are equal, and 150 primes
 * are enough for 11,000 keys.
 */
#include "crypto/crypto.h"
#include "crypto/known-hashes.h"
#include "crypto/private.h"
#include "localhsm/key.h"

#include <fcntl.h>
#include <limits.h>
#include <openssl/bn.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is part of names. */
#define WRAP(function)                                                                             \
	typeof(function) real_##function __asm__("__real_" #function);                             \
	typeof(function) wrap_##function __asm__("__wrap_" #function)
/* NOLINTEND(bugprone-macro-parentheses) */

WRAP(crypto_find_primes);
WRAP(crypto_generate);
WRAP(known_hash_find);

static const char *shared_directory(void)
{
	const char *directory = getenv("LOCALHSM_TEST_CRYPTO");

	return directory && *directory ? directory : NULL;
}

/*
 * Returns the next value of a counter that processes share, or -1 on failure. The counter is the
 * size of a file to which each call appends one byte.
 */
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

/*
 * Reads a cached prime. Primes are stored as symbolic link targets, because creating a link is
 * atomic.
 */
static bool load_prime(const char *path, BIGNUM *prime)
{
	char digits[RSA_BITS_MAX / 4] = "";

	return readlink(path, digits, sizeof(digits) - 1) > 0 && BN_hex2bn(&prime, digits) > 0;
}

/*
 * Loads the cached prime at 'index', or generates and stores it. If another process stores a prime
 * there first, this function uses that prime.
 */
static bool get_prime(const char *stem, long index, int bits, BIGNUM *prime, BN_CTX *context)
{
	char path[PATH_MAX], *digits;
	bool is_stored;

	if (snprintf(path, sizeof(path), "%s-%ld", stem, index) >= (int)sizeof(path))
		return false;
	if (load_prime(path, prime))
		return true;
	if (!real_crypto_find_primes(context, bits, &prime, 1))
		return false;
	digits = BN_bn2hex(prime);
	is_stored = digits && symlink(digits, path) == 0;
	OPENSSL_free(digits);
	return is_stored || load_prime(path, prime);
}

/*
 * Gets the next unused pair of primes. The pairs of indexes are (1, 0), (2, 0), (2, 1), (3, 0), and
 * so on.
 */
static bool next_pair(const char *directory, int bits, BIGNUM *const primes[2], BN_CTX *context)
{
	char stem[PATH_MAX];
	long first = 1, second;

	if (snprintf(stem, sizeof(stem), "%s/primes-%d", directory, bits) >= (int)sizeof(stem))
		return false;
	for (second = next_number(stem); second >= first; first++)
		second -= first;
	return second >= 0 && get_prime(stem, first, bits, primes[0], context) &&
	       get_prime(stem, second, bits, primes[1], context);
}

bool wrap_crypto_find_primes(BN_CTX *context, int bits, BIGNUM *const *primes, size_t count)
{
	const char *directory = shared_directory();

	return (directory && count == 2 && next_pair(directory, bits, primes, context)) ||
	       real_crypto_find_primes(context, bits, primes, count);
}

/*
 * Generates ordinary RSA keys from cached primes. All other requests, including invalid ones, go to
 * the real crypto_generate().
 */
int wrap_crypto_generate(
    const struct key_spec *spec, struct secret *material, struct bytes *spki, struct error *err)
{
	int rc;

	if (!shared_directory() || spec->type != KEY_RSA ||
	    spec->public_exponent != RSA_EXPONENT_DEFAULT || spec->size < RSA_BITS_MIN ||
	    spec->size > RSA_BITS_MAX || spec->size % 256 != 0)
		return real_crypto_generate(spec, material, spki, err);
	rc = crypto_generate_plain_rsa((int)spec->size, material, err);
	return rc == 0 ? crypto_public_of_private(material, spki, err) : rc;
}

/*
 * Looks up a password hash in the test cache, unless 'localhsm drill' is already using its own
 * cache.
 */
bool wrap_known_hash_find(struct known_hash *known, const struct secret *password,
    const unsigned char salt[16], uint64_t cost, unsigned char verifier[32])
{
	const char *directory = shared_directory();

	return real_known_hash_find(known, password, salt, cost, verifier) ||
	       (directory && known->path[0] == '\0' &&
		   known_hash_find_in(known, directory, password, salt, cost, verifier));
}
