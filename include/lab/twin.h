/*
 * Creates twins. A twin is a local replica of a real cluster, built from a saved inventory. It has
 * the real cluster's IDs, users, and key attributes, but dummy key material.
 *
 * To create twins, call lists_read(), twin_assign_passwords(), and twin_write(), in that order.
 * twin_write() also records which values were real and which were assumed. Other tools read those
 * records with twin_facts_read() and twin_gaps_read().
 */
#ifndef LOCALHSM_LAB_TWIN_H
#define LOCALHSM_LAB_TWIN_H

#include "base/attributes.h"
#include "base/secret.h"
#include "lab/document.h"
#include "lab/lists.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lab;
struct store;

/*
 * User passwords from a credentials file, which has lines such as "crypto-user alice:secret". The
 * format must match the one that parse_credentials() accepts in scripts/collect.
 */
struct twin_passwords {
	struct twin_password {
		enum user_role role;
		char username[USERNAME_MAX + 1];
		struct secret password;
	} * items;
	size_t count;
	/* Default password for users who are not in 'items'. It may be empty. */
	struct secret common;
};
#define TWIN_PASSWORDS_INIT                                                                        \
	{                                                                                          \
		NULL, 0, SECRET_INIT                                                               \
	}
void twin_passwords_done(struct twin_passwords *passwords);
/*
 * Reads a credentials file. Returns ERR_FILE_READ if the file is unreadable, and ERR_LAB with the
 * line number if a line is malformed.
 */
MUST_CHECK int twin_read_passwords(
    const char *path, struct twin_passwords *passwords, struct error *err);

/*
 * Assigns a password to every user. The users borrow the secrets, so 'passwords' must outlive
 * twin_write(). Returns ERR_LAB if a user's password is missing or invalid.
 */
MUST_CHECK int twin_assign_passwords(
    struct lists *twin, const struct twin_passwords *passwords, struct error *err);

/*
 * Assigns each key an index into the dummy key material. The indexes are consecutive and start at
 * 1. twin_write() calls this function itself.
 */
MUST_CHECK int twin_number_materials(struct lists *lists, struct error *err);
/*
 * Creates the replica clusters, and adds them to the client configuration. The users' signing keys
 * are saved as described in localhsm/kept-key.h. Each item that the simulated HSMs reject is added
 * to the notes in 'twin'.
 *
 * If creating any cluster fails, all changes are rolled back. If only the final replacement of the
 * configuration file fails, the clusters remain.
 */
MUST_CHECK int twin_write(const struct lab *lab, struct lists *twin, struct error *err);
/*
 * Appends a report about the newly created replica clusters to 'out'. 'config' is the path of the
 * client configuration. 'user_keys' is the directory of signing keys, or NULL.
 */
void twin_write_page(struct bytes *out, const struct lists *twin, const char *user_keys,
    const char *config, struct page_medium medium);

/*
 * Records where a replica cluster differs from the real one, because the saved inventory was
 * incomplete or the real HSMs were inconsistent.
 */
struct twin_gaps {
	bool is_twin;
	size_t count; /* Number of missing items, or 0 if the inventory was complete. */
	/* The remaining fields are private. Use the twin_gaps functions to query them. */
	uint64_t *keys;
	size_t n_keys;
	char *users, *unlisted, *presumed;
};
/*
 * Stores which of the cluster's keys and users were inconsistent or incomplete in the inventory.
 * 'gaps' is the number of missing items.
 */
MUST_CHECK int twin_write_gaps(
    struct estate *estate, const struct listed_cluster *cluster, size_t gaps, struct error *err);
/*
 * Reads the record that twin_write_gaps() stored. Call it inside a transaction. The caller must
 * call twin_gaps_done(), even on failure.
 */
MUST_CHECK int twin_gaps_read(
    struct store *store, const char *cluster_id, struct twin_gaps *gaps, struct error *err);
void twin_gaps_done(struct twin_gaps *gaps);
/* These functions return true if the key or user differed between the real cluster's HSMs. */
bool twin_gaps_key_is_inconsistent(const struct twin_gaps *gaps, uint64_t reference);
bool twin_gaps_user_is_inconsistent(const struct twin_gaps *gaps, const char *name);
/*
 * Returns true if the user's role, lock state, or signing key registration was missing or
 * contradictory in the inventory.
 */
bool twin_gaps_user_is_presumed(const struct twin_gaps *gaps, const char *name);
/* Returns true if the inventory had no complete key list for the user. */
bool twin_gaps_user_is_unlisted(const struct twin_gaps *gaps, const char *name);

/*
 * The types below hold the real values that a replica cluster was built from. The replica itself
 * mixes real values with defaults and dummy keys, so code that describes the real cluster must use
 * these records.
 *
 * The records never change. They are kept after DeleteCluster, because backups and other clusters
 * may still contain the replica's keys.
 */

/* Size of a SHA-256 digest in hexadecimal, including the terminating NUL. */
#define TWIN_SHA256_SIZE 65

/* The real values that one replica cluster was built from. */
struct twin_record {
	char cluster_id[RESOURCE_ID_MAX + 1];
	size_t gaps; /* Number of missing items, or 0 if the inventory was complete. */
	/* False if an older release created the replica. The remaining fields are then zero. */
	bool has_facts;
	unsigned shown; /* Bit mask of enum shown_fact. */
	/* When the inventory was collected, in microseconds since 1970, or 0 if unknown. */
	int64_t listed_at;
	/* Digest of the real cluster's certificate. Empty if unknown. */
	char certificate_sha256[TWIN_SHA256_SIZE];
	/* Expiration time of the real cluster's certificate, or 0 if unknown. */
	int64_t certificate_expires;
	/*
	 * The real cluster's mutual TLS enforcement level. The replica never enforces mutual TLS,
	 * so that clients can connect without the real certificates.
	 */
	enum mtls_level mtls_level;
	/* The real cluster's KMS custom key stores, which the replica doesn't reproduce. */
	struct listed_key_store *key_stores;
	size_t n_key_stores;
	/*
	 * Every token key in the inventory, sorted by key reference, including the keys that the
	 * replica omits. EC points keep their original encoding.
	 */
	struct key_record *keys;
	size_t n_keys;
};

/*
 * The records of all replica clusters in a simulated account. A zeroed struct means that there are
 * no replicas.
 */
struct twin_facts {
	struct twin_record *records;
	size_t count;
	/* Private index of the keys, which twin_find_origin() searches. */
	const struct key_record **by_fingerprint;
	size_t n_fingerprints;
};
/*
 * Stores the real values of a cluster. Call it after the cluster's replica has been created,
 * because it also stores the fingerprints of the dummy keys.
 */
MUST_CHECK int twin_write_facts(
    struct estate *estate, const struct listed_cluster *cluster, struct error *err);
/*
 * Reads the records of all replica clusters. Call it inside a transaction. The records are
 * allocated from 'pool'.
 */
MUST_CHECK int twin_facts_read(
    struct store *store, struct pool *pool, struct twin_facts *facts, struct error *err);
/* Returns the cluster's record, or NULL if the cluster is not a replica. */
const struct twin_record *twin_record_of(const struct twin_facts *facts, const char *cluster_id);
/*
 * Returns true if the inventory contained every property in 'shown', a mask of enum shown_fact.
 * Also returns true if 'record' is NULL, because an ordinary cluster has no assumed values.
 */
bool twin_record_shows(const struct twin_record *record, unsigned shown);
/* Returns the real key with the given reference, or NULL if the inventory had no such key. */
const struct key_record *twin_record_key(const struct twin_record *record, uint64_t reference);
/*
 * Computes the SHA-256 digest of a PEM certificate, ignoring whitespace. The result is in lowercase
 * hexadecimal.
 */
MUST_CHECK int twin_certificate_sha256(
    const char *pem, char sha256[TWIN_SHA256_SIZE], struct error *err);

/*
 * Determines whether a simulated key is a dummy for a real key, a copy of such a dummy, or an
 * ordinary key. The key's reference, class, and fingerprint must be set. Stores the result in
 * key->provenance, and the real key, if any, in key->listed.
 */
void twin_find_origin(
    const struct twin_facts *facts, const char *cluster_id, struct key_record *key);

#endif
