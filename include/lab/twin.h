/*
 * Creates twins. A twin is a local replica of a real cluster, built from an inventory. It has the
 * real cluster's IDs, users, and key attributes, but dummy key material.
 *
 * To create twins, call saved_inventory_read(), twin_assign_passwords(), and twin_write(), in that
 * order. twin_write() also records which values were real and which were assumed. Other tools read
 * those records with twin_facts_read() and twin_gaps_read().
 */
#ifndef LOCALHSM_LAB_TWIN_H
#define LOCALHSM_LAB_TWIN_H

#include "base/attributes.h"
#include "base/reply-node.h"
#include "base/secret.h"
#include "lab/document.h"
#include "lab/inventory-reader.h"

#include <stddef.h>
#include <stdint.h>

struct json_writer;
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
	} *items;
	size_t count;
	/* The password for users who aren't listed in the 'items' array. It may be empty. */
	struct secret common;
};
#define TWIN_PASSWORDS_INIT {NULL, 0, SECRET_INIT}
void twin_passwords_done(struct twin_passwords *passwords);
/*
 * Reads a credentials file. Returns ERR_FILE_READ if the file is unreadable, and ERR_LAB with the
 * line number if a line is malformed.
 */
MUST_CHECK int twin_read_passwords(
    const char *path, struct twin_passwords *passwords, struct error *err);

/*
 * Assigns a password to every user of the clusters in 'twin'. The passwords aren't copied, so
 * 'passwords' must remain valid until twin_write() returns. Returns ERR_LAB if a user's password is
 * missing or invalid.
 */
MUST_CHECK int twin_assign_passwords(
    struct saved_inventory *twin, const struct twin_passwords *passwords, struct error *err);

/*
 * A twin uses dummy key material. This function assigns each key a number that selects its dummy
 * material. The numbers are consecutive and start at 1. twin_write() calls this function
 * automatically.
 */
MUST_CHECK int twin_number_materials(struct saved_inventory *saved, struct error *err);
/*
 * Creates twins of the real clusters in 'twin', and adds them to the client configuration. The
 * users' signing keys are saved as described in localhsm/key-files.h. If the simulated HSMs reject
 * an item, a note about it is added to 'twin'.
 *
 * If any cluster can't be created, all changes are rolled back. The last step replaces the
 * configuration file. If only that step fails, the clusters are kept.
 */
MUST_CHECK int twin_write(const struct lab *lab, struct saved_inventory *twin, struct error *err);
/*
 * Appends a report about the newly created twins to 'out'. 'config' is the path of the client
 * configuration. 'user_keys' is the directory of signing keys, or NULL.
 */
void twin_write_page(struct bytes *out, const struct saved_inventory *twin, const char *user_keys,
    const char *config, struct page_medium medium);
/* Adds the same report to an open JSON object. twin_reply declares its fields. */
void twin_write_json(struct json_writer *out, const struct saved_inventory *twin,
    const char *user_keys, const char *config);
extern const struct reply_node twin_reply;

/*
 * Records how a twin differs from the real cluster. Differences arise if the cluster's inventory
 * was incomplete or its HSMs were inconsistent.
 */
struct twin_gaps {
	bool is_twin;
	/* Number of items that were missing from the inventory. */
	size_t count;
	/* The remaining fields are private. Use the twin_gaps functions to query them. */
	uint64_t *keys;
	size_t n_keys;
	char *users, *unlisted, *presumed;
};
/*
 * Saves a record of the keys and users that are inconsistent or incomplete in the real cluster's
 * inventory. 'gaps' is the number of items that are missing from the inventory.
 */
MUST_CHECK int twin_write_gaps(
    struct estate *estate, const struct listed_cluster *cluster, size_t gaps, struct error *err);
/*
 * Reads the saved differences between a twin and its real cluster. Call this function inside a
 * transaction. The caller must call twin_gaps_done(), even on failure.
 */
MUST_CHECK int twin_gaps_read(
    struct store *store, const char *cluster_id, struct twin_gaps *gaps, struct error *err);
void twin_gaps_done(struct twin_gaps *gaps);
/* These functions return true if the key or user differed between the real cluster's HSMs. */
bool twin_gaps_key_is_inconsistent(const struct twin_gaps *gaps, uint64_t reference);
bool twin_gaps_user_is_inconsistent(const struct twin_gaps *gaps, const char *name);
/*
 * Returns true if the user's role, lock state, or signing key registration had to be assumed,
 * because the real cluster's inventory was incomplete or contradictory.
 */
bool twin_gaps_user_is_presumed(const struct twin_gaps *gaps, const char *name);
/* Returns true if the real cluster's inventory may be missing some of the user's keys. */
bool twin_gaps_user_is_unlisted(const struct twin_gaps *gaps, const char *name);

/*
 * The following types describe a real cluster from which a twin was built. The twin mixes real
 * values with defaults and dummy keys. Code that reports on the real cluster must therefore read
 * these records, not the twin.
 *
 * The records never change. They are kept after the twin is deleted, because backups and other
 * clusters may still contain the twin's keys.
 */

/* Size of a SHA-256 digest in hexadecimal, including the terminating NUL. */
#define TWIN_SHA256_SIZE 65

/* The values of a real cluster, saved when its twin was built. */
struct twin_record {
	char cluster_id[RESOURCE_ID_MAX + 1];
	/* Number of items that were missing from the inventory. */
	size_t gaps;
	/*
	 * False if the twin was built by an older localhsm release, which didn't save the real
	 * cluster's properties. The remaining fields are then zero.
	 */
	bool has_facts;
	/*
	 * Bit mask (enum shown_fact) of the real cluster's properties that are known, not assumed.
	 */
	unsigned shown;
	/* When the inventory was collected, in microseconds since 1970, or 0 if unknown. */
	int64_t listed_at;
	/* Digest of the real cluster's certificate. Empty if unknown. */
	char certificate_sha256[TWIN_SHA256_SIZE];
	/* Expiration time of the real cluster's certificate, or 0 if unknown. */
	int64_t certificate_expires;
	/* How many of 'gaps' concern only kmsuser's keys, or 0 if no admin listed the keys. */
	size_t key_store_gaps;
	/*
	 * The real cluster's mutual TLS enforcement level. The twin never enforces mutual TLS,
	 * because its clients don't have the real certificates.
	 */
	enum mtls_level mtls_level;
	/* The real cluster's KMS custom key stores. They aren't re-created in the simulator. */
	struct listed_key_store *key_stores;
	size_t n_key_stores;
	/*
	 * Every token key in the real cluster's inventory, sorted by key reference. This includes
	 * keys that couldn't be added to the twin. EC points keep their original encoding.
	 */
	struct key_record *keys;
	size_t n_keys;
};

/*
 * The saved properties and keys of all real clusters that have a twin. The struct is all zeros if
 * there are no twins.
 */
struct twin_facts {
	struct twin_record *records;
	size_t count;
	/* The keys, indexed by fingerprint. This private field is for twin_find_origin(). */
	const struct key_record **by_fingerprint;
	size_t n_fingerprints;
};
/*
 * Saves a real cluster's properties and key list in the database. Create the cluster's twin first,
 * because this function also saves the fingerprints of the twin's dummy keys.
 */
MUST_CHECK int twin_write_facts(struct estate *estate, const struct saved_inventory *saved,
    const struct listed_cluster *cluster, struct error *err);
/*
 * Reads the saved properties and key lists of all real clusters that have a twin. Call this inside
 * a transaction. The records are allocated from 'pool'.
 */
MUST_CHECK int twin_facts_read(
    struct store *store, struct pool *pool, struct twin_facts *facts, struct error *err);
/* Returns the cluster's record, or NULL if the cluster is not a twin. */
const struct twin_record *twin_record_of(const struct twin_facts *facts, const char *cluster_id);
/*
 * Returns true if all the cluster properties in 'shown' (a bit mask of enum shown_fact) are known
 * rather than assumed. Pass NULL for 'record' if the cluster isn't a twin. All properties of such a
 * cluster are known.
 */
bool twin_record_shows(const struct twin_record *record, unsigned shown);
/*
 * Looks up one of the real cluster's keys by key reference. Returns NULL if there is no such key.
 */
const struct key_record *twin_record_key(const struct twin_record *record, uint64_t reference);
/*
 * Computes the SHA-256 digest of a PEM certificate, ignoring whitespace. The result is in lowercase
 * hexadecimal.
 */
MUST_CHECK int twin_certificate_sha256(
    const char *pem, char sha256[TWIN_SHA256_SIZE], struct error *err);

/*
 * Determines where a simulated key came from, and stores the result in key->provenance. If the key
 * is a dummy key that stands in for a real cluster's key, or a copy of such a dummy key,
 * key->listed is set to the real key's record. Otherwise, key->listed is set to NULL.
 *
 * The key's reference, class, and fingerprint must already be set.
 */
void twin_find_origin(
    const struct twin_facts *facts, const char *cluster_id, struct key_record *key);

#endif
