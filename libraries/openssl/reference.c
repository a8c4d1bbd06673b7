/*
 * This file finds the HSM key that a key file refers to. The public key must match, because the key
 * reference alone is unreliable. The same reference can identify a different key in another
 * cluster, and a key gets a new reference when it is unwrapped.
 */
#include "libraries/openssl/reference.h"

#include "base/error.h"
#include "base/guess.h"
#include "libraries/openssl/hsm.h"
#include "localhsm/application-report.h"
#include "localhsm/application.h"
#include "localhsm/crypto-context.h"
#include "localhsm/key-absence.h"
#include "localhsm/key-numbers.h"

#include <inttypes.h>
#include <openssl/bn.h>
#include <stdlib.h>
#include <string.h>

/*
 * A cache of recent HSM key lookups. Each entry is valid until the estate changes. The mutex in
 * struct application protects the cache.
 */
static struct lookup {
	struct reference reference;
	struct referred_key key;
	struct revision revision;
	bool is_found;
} lookups[USE_CACHE_MAX];
static size_t next_lookup;

bool reference_read(const BIGNUM *private_number, uint64_t *number)
{
	return private_number && BN_num_bytes(private_number) <= (int)sizeof(*number) &&
	       BN_bn2nativepad(private_number, (unsigned char *)number, sizeof(*number)) > 0;
}

bool reference_read_rsa(const BIGNUM *private_exponent, const BIGNUM *prime, uint64_t *number)
{
	/*
	 * The primes of a real RSA key are odd, so an even value indicates a reference to an HSM
	 * key. Reference files use the value 0, and Java key store files use 2.
	 */
	return (!prime || !BN_is_odd(prime)) && reference_read(private_exponent, number);
}

int reference_set_public(
    struct reference *reference, const void *public_key, size_t len, struct error *err)
{
	void *before = crypto_context_enter();
	int rc = digest_whole(HASH_SHA512, public_key, len, reference->public_digest, err);

	crypto_context_leave(before);
	reference->public_len = len;
	return rc;
}

int reference_set_modulus(struct reference *reference, const BIGNUM *modulus, struct error *err)
{
	unsigned char public_key[PUBLIC_KEY_MAX];

	if (!modulus || BN_num_bytes(modulus) > PUBLIC_KEY_MAX)
		return error_raise(err, ERR_KEY_NUMBERS,
		    "the modulus is missing, or is larger than CloudHSM supports");
	return reference_set_public(
	    reference, public_key, (size_t)BN_bn2bin(modulus, public_key), err);
}

static int read_spki(
    struct connection *connection, uint64_t handle, struct bytes *spki, struct error *err)
{
	struct bytes pem = BYTES_INIT;
	int rc = key_export_public_pem(connection, KEY_HANDLE(handle), &pem, err);
	const char *body = bytes_text(&pem) + strcspn(bytes_text(&pem), "\n");

	if (rc == 0 && (!bytes_from_base64(spki, body, strcspn(body, "-")) || bytes_failed(spki)))
		rc = error_raise(err, ERR_MEMORY);
	bytes_done(&pem);
	return rc;
}

/*
 * Returns true if the key has an attribute that contains its raw public key (the RSA modulus or the
 * EC point). If this returns false, the caller must extract the public key from the
 * SubjectPublicKeyInfo.
 */
static bool view_has_public_key(const struct key_view *key)
{
	return key->type == KEY_RSA || (key->type == KEY_EC && key->curve != CURVE_ED25519);
}

static int compare_public_key(const struct reference *reference, const struct key_view *key,
    const struct bytes *spki, bool *is_same, struct error *err)
{
	const size_t len = reference->public_len;
	struct key_number public_key = {key->modulus.data, key->modulus.len};
	unsigned char digest[DIGEST_MAX];
	int rc = 0;

	if (key->type == KEY_EC && view_has_public_key(key))
		public_key = key_bare_point(
		    key->curve, (struct key_number){key->ec_point.data, key->ec_point.len});
	else if (!view_has_public_key(key) && spki->len > len)
		public_key = (struct key_number){spki->data + spki->len - len, len};
	if (public_key.len == len)
		rc = digest_whole(HASH_SHA512, public_key.data, len, digest, err);
	*is_same = public_key.len == len && rc == 0 &&
		   memcmp(digest, reference->public_digest, sizeof(digest)) == 0;
	return rc;
}

static int compare(struct connection *connection, const struct key_view *key, struct lookup *lookup,
    struct error *err)
{
	struct bytes spki = BYTES_INIT;
	int rc = view_has_public_key(key) ? 0 : read_spki(connection, key->reference, &spki, err);

	if (rc == 0)
		rc = compare_public_key(&lookup->reference, key, &spki, &lookup->is_found, err);
	if (lookup->is_found)
		lookup->key = (struct referred_key){key->reference, key->curve};
	bytes_done(&spki);
	return rc;
}

static int try_key(
    struct connection *connection, uint64_t handle, struct lookup *lookup, struct error *err)
{
	struct key_view key;
	int rc = key_get(connection, KEY_HANDLE(handle), &key, err);

	if (rc != 0)
		return rc == ERR_KEY_NOT_SINGLE ? 0 : rc;
	if (key.class == KEY_CLASS_PRIVATE)
		rc = compare(connection, &key, lookup, err);
	key_view_done(&key);
	return rc;
}

static int try_all(struct application *application, struct lookup *lookup, struct error *err)
{
	struct key_condition is_private = {.attribute = ATTR_CLASS,
	    .text = key_class_name(KEY_CLASS_PRIVATE),
	    .number = KEY_CLASS_PRIVATE};
	const struct key_filter filter = {&is_private, 1};
	uint64_t *handles = NULL;
	size_t count = 0;
	int rc = key_find(application->connection, &filter, &handles, &count, err);

	for (size_t i = 0; rc == 0 && i < count && !lookup->is_found; i++)
		rc = try_key(application->connection, handles[i], lookup, err);
	free(handles);
	if (lookup->is_found)
		application_warn(application, front_end.log_name,
		    "The key file refers to key 0x%016" PRIx64
		    ", but its public key matches key 0x%016" PRIx64
		    ". The matching key is used instead",
		    lookup->reference.number, lookup->key.handle);
	return rc;
}

static struct lookup *get_lookup(const struct reference *reference)
{
	struct lookup *lookup;

	for (lookup = lookups; lookup < lookups + USE_CACHE_MAX; lookup++) {
		if (lookup->reference.number == reference->number &&
		    memcmp(lookup->reference.public_digest, reference->public_digest, DIGEST_MAX) ==
			0)
			return lookup;
	}
	lookup = &lookups[next_lookup++ % USE_CACHE_MAX];
	*lookup = (struct lookup){.reference = *reference, .key.handle = reference->number};
	return lookup;
}

static int refresh(struct application *application, struct lookup *lookup, struct error *err)
{
	int rc;

	lookup->is_found = false;
	lookup->revision.is_known = false;
	rc = try_key(application->connection, lookup->key.handle, lookup, err);
	if (rc == 0 && !lookup->is_found && guess_holds(GUESS_OPENSSL_DETAILS))
		rc = try_all(application, lookup, err);
	if (rc == 0)
		lookup->revision = application->revision;
	return rc;
}

static bool is_referred_to(
    const void *reference, const struct key_view *key, const struct bytes *spki)
{
	bool is_same = false;

	return key->class == KEY_CLASS_PRIVATE &&
	       compare_public_key(reference, key, spki, &is_same, NULL) == 0 && is_same;
}

static int raise_key_not_found(
    struct application *application, const struct reference *reference, struct error *err)
{
	const struct key_test test = {is_referred_to, reference, sizeof(*reference)};
	const char *cause =
	    key_explain_absence(application->connection, KEY_HANDLE(reference->number), &test);
	const char *user = connection_username(application->connection);

	error_raisef(err, ERR_LAB,
	    "Key 0x%016" PRIx64
	    " not found: user %s has no access to a private key that matches this key file",
	    reference->number, user);
	if (cause[0] != '\0') {
		error_append(err, ". %s", cause);
		return ERR_LAB;
	}
	error_append(err,
	    ". The key was deleted, is not shared with this user, or is in another cluster (the "
	    "estate is %s)",
	    application->host.home.estate);
	error_set_hint(err, "Generate the file again with 'cloudhsm-cli key generate-file'.");
	return ERR_LAB;
}

int reference_find(struct application *application, const struct reference *reference,
    struct referred_key *key, struct error *err)
{
	struct lookup *lookup = get_lookup(reference);
	int rc = 0;

	/*
	 * If the database has changed since the key was cached, look the key up again. Work on a
	 * copy of the cache entry, because refresh() may release the mutex, and another thread
	 * could then reuse the entry.
	 */
	if (!revision_equal(&lookup->revision, &application->revision)) {
		struct lookup fresh = *lookup;

		rc = refresh(application, &fresh, err);
		lookup = get_lookup(reference);
		*lookup = fresh;
	}
	if (rc != 0)
		return rc;
	if (!lookup->is_found)
		return raise_key_not_found(application, reference, err);
	*key = lookup->key;
	return 0;
}

void reference_forget(void)
{
	memset(lookups, 0, sizeof(lookups));
}
