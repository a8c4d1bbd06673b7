/*
 * Caches scrypt password hashes in a private directory. Each hash is stored as a symbolic link, so
 * that it can be written or read with a single system call. The link's name is a fast hash of the
 * scrypt input, and its target is the scrypt output in hex.
 */
#include "crypto/known-hashes.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/sandbox.h"
#include "base/secret.h"
#include "base/trial.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define VERIFIER_LEN ((size_t)32)

static void find_path(struct known_hash *known, const char *directory,
    const struct secret *password, const unsigned char salt[16], uint64_t cost)
{
	unsigned char key[32] = {0}, mac[32];
	struct error ignored = ERROR_INIT;
	struct bytes path = BYTES_INIT;

	memcpy(key, salt, 16);
	memcpy(key + 16, &cost, sizeof(cost));
	if (crypto_mac(key, secret_text(password), password->len, mac, &ignored) != 0)
		return;
	bytes_append_format(&path, "%s/hash-", directory);
	bytes_append_hex(&path, mac, sizeof(mac));
	if (!bytes_failed(&path) && path.len < sizeof(known->path))
		memcpy(known->path, path.data, path.len + 1);
	bytes_done(&path);
}

bool known_hash_find_in(struct known_hash *known, const char *directory,
    const struct secret *password, const unsigned char salt[16], uint64_t cost,
    unsigned char verifier[32])
{
	struct bytes found = BYTES_INIT;
	char target[2 * VERIFIER_LEN];
	bool is_found;

	known->path[0] = '\0';
	find_path(known, directory, password, salt, cost);
	is_found = known->path[0] != '\0' &&
		   readlink(known->path, target, sizeof(target)) == (ssize_t)sizeof(target) &&
		   bytes_from_hex(&found, target, sizeof(target)) && found.len == VERIFIER_LEN;
	if (is_found)
		memcpy(verifier, found.data, VERIFIER_LEN);
	bytes_wipe(&found);
	return is_found;
}

bool known_hash_find(struct known_hash *known, const struct secret *password,
    const unsigned char salt[16], uint64_t cost, unsigned char verifier[32])
{
	const char *trial = sandbox_variable(TRIAL_DIRECTORY);
	char directory[PATH_MAX];

	known->path[0] = '\0';
	return trial &&
	       snprintf(directory, sizeof(directory), "%s..", trial) < (int)sizeof(directory) &&
	       known_hash_find_in(known, directory, password, salt, cost, verifier);
}

void known_hash_add(const struct known_hash *known, const unsigned char verifier[32])
{
	struct bytes target = BYTES_INIT;

	if (known->path[0] == '\0')
		return;
	bytes_append_hex(&target, verifier, VERIFIER_LEN);
	if (!bytes_failed(&target))
		(void)!symlink(bytes_text(&target), known->path);
	bytes_wipe(&target);
}
