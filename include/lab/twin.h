/* Twins: clusters of the shape that lists of real ones show, with new key material. */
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

/* Sets the material of each key, from 1 and without holes. twin_write begins with it. */
MUST_CHECK int twin_number_materials(struct lists *lists, struct error *err);
/*
 * Makes the clusters of a twin, adds them to the configuration of the client host, and saves that.
 * Private keys of users are written as localhsm/kept-key.h says. What the HSMs refuse is added to
 * the notes of the twin. If a step fails, nothing is left of it.
 */
MUST_CHECK int twin_write(const struct lab *lab, struct lists *twin, struct error *err);
/* Appends a document about it. The texts are paths, and user_keys may be NULL. */
void twin_write_page(struct bytes *out, const struct lists *twin, const char *user_keys,
    const char *config, struct page_medium medium);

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
	int64_t certificate_expires;               /* of that one; 0: not known */
	/* Of the real cluster. The twin enforces nothing, so that clients can reach it. */
	enum mtls_level mtls_level;
	struct listed_key_store *key_stores; /* the twin has none of them */
	size_t n_key_stores;
	/* All token keys of the lists by reference, also the omitted. Points are as listed. */
	struct key_record *keys;
	size_t n_keys;
};

/* The twins of an estate. Zeros are an estate without any. */
struct twin_facts {
	struct twin_record *records;
	size_t count;
	/* For the functions below. */
	const struct key_record **by_fingerprint;
	size_t n_fingerprints;
};
/* Keeps the facts of a cluster that has been written. */
MUST_CHECK int twin_write_facts(
    struct estate *estate, const struct listed_cluster *cluster, struct error *err);
/* In a transaction of the store. The facts last as long as the pool. */
MUST_CHECK int twin_facts_read(
    struct store *store, struct pool *pool, struct twin_facts *facts, struct error *err);
/* NULL if the cluster is no twin. */
const struct twin_record *twin_record_of(const struct twin_facts *facts, const char *cluster_id);
/* Whether all of these enum shown_fact are facts. They are if record is NULL. */
bool twin_record_shows(const struct twin_record *record, unsigned shown);
/* NULL if the lists have no key of that reference. */
const struct key_record *twin_record_key(const struct twin_record *record, uint64_t reference);
/* Of a PEM text without its white space, in lower case. */
MUST_CHECK int twin_certificate_sha256(
    const char *pem, char sha256[TWIN_SHA256_SIZE], struct error *err);

/*
 * Says where a key of a cluster has come from, by its reference, class and fingerprint: sets its
 * provenance, and the key of the lists that has the same made-up material.
 */
void twin_find_origin(
    const struct twin_facts *facts, const char *cluster_id, struct key_record *key);

#endif
