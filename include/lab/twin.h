/* Twins: clusters of the shape that lists of real ones show, with new key material. */
#ifndef LOCALHSM_LAB_TWIN_H
#define LOCALHSM_LAB_TWIN_H

#include "base/attributes.h"
#include "base/secret.h"
#include "lab/lists.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct key_object;
struct lab;
struct store;

/*
 * Passwords of the users: a file of lines such as "crypto-user alice:secret", in the grammar of
 * parse_credentials in scripts/collect.
 */
struct twin_passwords {
	struct twin_password {
		enum user_role role;
		char username[USERNAME_MAX + 1];
		struct secret password;
	} * items;
	size_t count;
	struct secret common; /* of the users who are not in items; empty: there is none */
};
#define TWIN_PASSWORDS_INIT                                                                        \
	{                                                                                          \
		NULL, 0, SECRET_INIT                                                               \
	}
void twin_passwords_done(struct twin_passwords *passwords);
/* ERR_FILE_READ; ERR_LAB with the line that has another form. */
MUST_CHECK int twin_read_passwords(
    const char *path, struct twin_passwords *passwords, struct error *err);

/* Gives the users their passwords, which stay those of passwords. ERR_LAB if a user has none. */
MUST_CHECK int twin_give_passwords(
    struct lists *twin, const struct twin_passwords *passwords, struct error *err);

/*
 * Makes the clusters of a twin, adds them to the configuration of the client host, and saves that.
 * Private keys of users are written as localhsm/kept-key.h says. What the HSMs refuse is added to
 * the notes of the twin. If a step fails, nothing is left of it.
 */
MUST_CHECK int twin_write(const struct lab *lab, struct lists *twin, struct error *err);

/* What the lists of a cluster lacked, and what they showed that its twin does not have. */
struct twin_gaps {
	bool is_twin;
	size_t count; /* 0: the twin is complete */
	/* For the functions below. */
	uint64_t *keys;
	size_t n_keys;
	char *users, *unlisted, *presumed;
};
/* Keeps them with the estate. gaps is their number. */
MUST_CHECK int twin_write_gaps(
    struct estate *estate, const struct listed_cluster *cluster, size_t gaps, struct error *err);
/* In a transaction of the store. The caller calls twin_gaps_done, also on failure. */
MUST_CHECK int twin_gaps_read(
    struct store *store, const char *cluster_id, struct twin_gaps *gaps, struct error *err);
void twin_gaps_done(struct twin_gaps *gaps);
/* Whether the real HSMs disagree about the key, or the user. */
bool twin_gaps_key_is_inconsistent(const struct twin_gaps *gaps, uint64_t reference);
bool twin_gaps_user_is_inconsistent(const struct twin_gaps *gaps, const char *name);
/* Whether the lists lack the user's role, lock or registration, or disagree about one. */
bool twin_gaps_user_is_presumed(const struct twin_gaps *gaps, const char *name);
/* Whether the user's list of keys was missing. */
bool twin_gaps_user_is_unlisted(const struct twin_gaps *gaps, const char *name);

/*
 * Facts: what the estate keeps of the lists. A twin's own rows cannot tell a fact from a default,
 * and its key material is made up, so code that describes the real cluster asks here. Facts never
 * change. Like the cluster's row they outlast DeleteCluster, because backups and other clusters
 * may still have its keys.
 */

#define TWIN_SHA256_SIZE 65 /* in hexadecimal, with the final NUL */

/* One cluster that is a twin. */
struct twin_record {
	char cluster_id[RESOURCE_ID_MAX + 1];
	size_t gaps; /* 0: the lists were complete */
	/* False for a twin that an earlier version made: the members below are then zeros. */
	bool has_facts;
	unsigned shown;                            /* enum shown_fact */
	int64_t listed_at;                         /* microseconds since 1970; 0: not known */
	char certificate_sha256[TWIN_SHA256_SIZE]; /* of the real cluster; "": not known */
	/* Of the real cluster. The twin enforces nothing, so that clients can reach it. */
	enum mtls_level mtls_level;
	struct listed_key_store *key_stores; /* the twin has none of them */
	size_t n_key_stores;
	/* All token keys of the lists by reference, also the omitted. Points are as listed. */
	struct listed_key *keys;
	size_t n_keys;
};

/* The twins of an estate. Zeros are an estate without any. */
struct twin_facts {
	struct twin_record *records;
	size_t count;
	/* For the functions below. */
	struct store *store;
	const struct listed_key **by_fingerprint;
	size_t n_fingerprints;
};
/* Keeps the facts of a cluster that has been written. */
MUST_CHECK int twin_write_facts(
    struct estate *estate, const struct listed_cluster *cluster, struct error *err);
/* In a transaction of the store. The caller calls twin_facts_done, also on failure. */
MUST_CHECK int twin_facts_read(struct store *store, struct twin_facts *facts, struct error *err);
void twin_facts_done(struct twin_facts *facts);
/* NULL if the cluster is no twin. */
const struct twin_record *twin_record_of(const struct twin_facts *facts, const char *cluster_id);
/* Whether all of these enum shown_fact are facts. They are if record is NULL. */
bool twin_record_shows(const struct twin_record *record, unsigned shown);
/* NULL if the lists have no key of that reference. */
const struct listed_key *twin_record_key(const struct twin_record *record, uint64_t reference);
/* Of a PEM text without its white space, in lower case. */
MUST_CHECK int twin_certificate_sha256(
    const char *pem, char sha256[TWIN_SHA256_SIZE], struct error *err);

/* Pairing: whether two keys are the same on the real clusters. */

enum key_provenance {
	PROVENANCE_OWN,        /* made or imported in this estate: all of it is a fact */
	PROVENANCE_LISTED,     /* a twin made it for a key of the lists */
	PROVENANCE_COPY,       /* a rehearsal copied it from such a key, in whatever way */
	PROVENANCE_UNRECORDED, /* it is in a twin without facts, so it may be any of these */
};

/* What is known of a key's real material. It borrows from the facts, and needs no freeing. */
struct key_identity {
	enum key_provenance provenance;
	/* The key of the lists that it is, or is a copy of; otherwise NULL. */
	const struct listed_key *listed;
	/* For the functions below. */
	bool has_fingerprint, has_shape, has_public, has_check_value, is_generated;
	unsigned char fingerprint[KEY_FINGERPRINT_LEN], mark[KEY_FINGERPRINT_LEN], name[8];
	unsigned char check_value[3];
	enum key_class class;
	enum key_type type;
	uint32_t size;
	uint64_t reference;
};
/* Of a key that a cluster of the estate holds, twin or not. In a transaction of the store. */
MUST_CHECK int twin_identify(const struct twin_facts *facts, const char *cluster_id,
    const struct key_object *key, struct key_identity *identity, struct error *err);
/* Of a key of the lists, also one that is omitted. It needs no estate. */
MUST_CHECK int twin_identify_listed(
    const struct listed_key *key, struct key_identity *identity, struct error *err);
/*
 * The key of the lists that has this made-up material, or NULL. *provenance says whether it is the
 * one that the cluster has under this reference.
 */
const struct listed_key *twin_find_listed(const struct twin_facts *facts, const char *cluster_id,
    uint64_t reference, enum key_class class, const unsigned char fingerprint[KEY_FINGERPRINT_LEN],
    enum key_provenance *provenance);

enum key_match { MATCH_DIFFERENT, MATCH_UNKNOWN, MATCH_SAME };
/*
 * Whether two keys have the same class and material. An equal modulus or point proves it. A check
 * value has only 24 bits, so the label or the reference must be equal, too. Nothing proves it of
 * two listed generic secrets. A rehearsal's copy is the same as its original.
 *
 * For MATCH_UNKNOWN, *reason is a static sentence without full stop. reason may be NULL.
 */
enum key_match twin_pair(
    const struct key_identity *a, const struct key_identity *b, const char **reason);
/* Whether it is a key of the real cluster, and not one that was made or copied here. */
bool twin_is_from_lists(const struct key_identity *key);
/*
 * An order for qsort and bsearch. Keys of one type that are MATCH_SAME compare as equal, and so do
 * those that have only their check value in common: ask twin_pair about each.
 */
int twin_identity_order(const struct key_identity *a, const struct key_identity *b);

#define TWIN_INDEX_GROUPS 4
/* Keys among which to search. Zeros are an empty index. It borrows the identities. */
struct twin_index {
	const struct key_identity **items;
	size_t count, groups[TWIN_INDEX_GROUPS];
};
/* Add all keys, then sort. */
MUST_CHECK int twin_index_add(
    struct twin_index *index, const struct key_identity *identity, struct error *err);
void twin_index_sort(struct twin_index *index);
void twin_index_done(struct twin_index *index);
/* A key of which twin_pair says match, which is not MATCH_DIFFERENT; or NULL. */
const struct key_identity *twin_index_find(const struct twin_index *index,
    const struct key_identity *key, enum key_match match, const char **reason);

#endif
