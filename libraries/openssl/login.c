/*
 * This file logs in to the HSM with the credentials in the CLOUDHSM_PIN environment variable.
 *
 * The HSM locks a user out after a few failed logins, so a process never retries a rejected PIN. A
 * server with many worker processes would still reach that limit. By default, a process and its
 * children therefore log in one at a time, and record a rejected PIN in shared memory. Nothing
 * suggests that AWS does that, so in strict mode each process tries the PIN once.
 */
#include "libraries/openssl/login.h"

#include "base/error.h"
#include "base/leniency.h"
#include "base/secret.h"
#include "localhsm/application.h"
#include "localhsm/digest.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

static struct login_state {
	pthread_mutex_t lock;
	unsigned char
	    rejected_pin_digest[DIGEST_MAX]; /* SHA-512 digest of the last rejected PIN. */
} *login_state;
/* The digest of the last PIN that was rejected in this process. */
static unsigned char own_rejected_pin_digest[DIGEST_MAX];

int login_start(struct error *err)
{
	pthread_mutexattr_t shared;
	int failure;

	login_state = mmap(
	    NULL, sizeof(*login_state), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (login_state == MAP_FAILED || pthread_mutexattr_init(&shared) != 0)
		return error_raise(err, ERR_MEMORY);
	pthread_mutexattr_setpshared(&shared, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&shared, PTHREAD_MUTEX_ROBUST);
	failure = pthread_mutex_init(&login_state->lock, &shared);
	pthread_mutexattr_destroy(&shared);
	return failure == 0 ? 0 : error_raise(err, ERR_MEMORY);
}

static bool is_rejected(const unsigned char digest[DIGEST_MAX])
{
	return secret_bytes_equal(digest, own_rejected_pin_digest, DIGEST_MAX) ||
	       (secret_bytes_equal(digest, login_state->rejected_pin_digest, DIGEST_MAX) &&
		   leniency_allows(LENIENCY_OPENSSL_SHARED_PIN));
}

static int log_in_unless_rejected(struct connection *connection, const char *pin, struct error *err)
{
	unsigned char digest[DIGEST_MAX];
	int rc = digest_whole(HASH_SHA512, pin, strlen(pin), digest, err);

	if (rc != 0)
		return rc;
	if (pthread_mutex_lock(&login_state->lock) == EOWNERDEAD)
		pthread_mutex_consistent(&login_state->lock);
	rc = is_rejected(digest) ? error_raise(err, ERR_CREDENTIALS)
				 : application_login(connection, pin, err);
	if (rc == ERR_CREDENTIALS) {
		memcpy(own_rejected_pin_digest, digest, sizeof(digest));
		memcpy(login_state->rejected_pin_digest, digest, sizeof(digest));
		error_add_hint(err, err->hint[0] != '\0' ? " " : "");
		error_add_hint(err, "Set CLOUDHSM_PIN to <USERNAME>:<PASSWORD> for a crypto user "
				    "who is not locked. Then restart the application, because it "
				    "does not try this PIN again.");
	}
	pthread_mutex_unlock(&login_state->lock);
	secret_wipe(digest, sizeof(digest));
	return rc;
}

int login_from_environment(struct connection *connection, struct error *err)
{
	const char *pin = getenv("CLOUDHSM_PIN");

	/* Fall back to the variable name that Client SDK 3 uses. */
	if (!pin)
		pin = getenv("n3fips_password");
	if (!pin || !strchr(pin, ':')) {
		error_raise(
		    err, ERR_LAB, pin ? "CLOUDHSM_PIN has no colon" : "CLOUDHSM_PIN is not set");
		error_set_hint(err, "Set CLOUDHSM_PIN to <USERNAME>:<PASSWORD> for a crypto user.");
		if (!pin)
			error_add_hint(err, " For nginx, also add the line 'env CLOUDHSM_PIN;'.");
		return ERR_LAB;
	}
	return log_in_unless_rejected(connection, pin, err);
}
