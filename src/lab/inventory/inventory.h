/*
 * What is known of one cluster, from an estate or from lists, and what is not. Bit i of a mask
 * stands for hsms[i]. Lists do not say which HSM differs, so their masks have only the two bits
 * of LISTED_HSMS. Times are microseconds since 1970.
 */
#ifndef LOCALHSM_LAB_INVENTORY_INVENTORY_H
#define LOCALHSM_LAB_INVENTORY_INVENTORY_H

#include "base/pool.h"
#include "lab/key.h"
#include "lab/steps.h"
#include "lab/twin.h"
#include "localhsm/client-entry.h"
#include "partition/merged/merged.h"
#include "topology/topology.h"

#include <stdio.h>

struct cluster_row;

/* Copies text into an array of char, and cuts what does not fit. */
#define SET_TEXT(array, text)                                                                      \
	((void)snprintf((array), sizeof(array), "%.*s", (int)sizeof(array) - 1, (text)))

/* Two groups of unknown HSMs: those that have a user or a trait, and those that may lack it. */
#define SOME_LISTED_HSMS (UINT64_C(1) << 62)
#define LISTED_HSMS (UINT64_C(3) << 62)

struct inventory_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1], zone[32], address[16];
	enum hsm_state state;
	struct hsm_faults faults;
	int64_t partition;              /* in an estate; 0: it has no contents yet */
	int64_t created;                /* in an estate */
	const char *state_message;      /* may be NULL */
	unsigned quorum[QUORUM_VALUES]; /* in an estate */
};

struct key_share {
	char user[USERNAME_MAX + 1];
	uint64_t shared_on;
};

/* How the HSMs that have a key differ. */
struct key_variance {
	uint64_t attributes;      /* ATTRIBUTE_BIT of each */
	struct key_share *shares; /* with each user whom any HSM shares it with */
	size_t n_shares;
};

/* Which ACTIVE HSMs of an estate have a user or a key. */
struct spread {
	uint64_t held_by, missing_on;
	bool differs; /* among the HSMs that have it */
	/* After inventory_read_history, if they disagree: */
	bool is_deleted;    /* that is the last that any HSM was told of it */
	bool is_tangled;    /* those of newest_on have missed an earlier change */
	unsigned n_missed;  /* changes since then that others have missed */
	uint64_t newest_on; /* they have missed no change for the longest time; 0: not known */
	const struct key_variance *variance; /* of a key that differs; otherwise NULL */
	/* How to make them agree, after check_find_repairs: */
	struct repair_terms terms;
	const char *command; /* or NULL */
	const char *advice;  /* who runs it and what comes first, or why there is none */
};

struct inventory_user {
	char name[USERNAME_MAX + 1];
	enum user_role role; /* ROLE_INCONSISTENT if the HSMs disagree */
	bool is_locked;      /* on any HSM, which prevents every login */
	bool lock_differs;
	bool mfa, quorum;      /* registered on all HSMs that have the user */
	bool is_inconsistent;  /* in what 'user list' shows */
	bool password_differs; /* and nothing else does */
	bool is_disputed;      /* the lists show it as inconsistent, which a twin is not */
	bool is_presumed;      /* the lists do not show its role, lock or registration */
	bool is_unlisted;      /* no list has all of its keys */
	uint64_t admin_on, crypto_user_on, locked_on, mfa_on, quorum_on;
	/* For each HSM, those with the same record of the password, or public key. NULL: all. */
	uint64_t *same_password, *same_key;
	struct spread spread;
};

struct inventory_anchor {
	unsigned reference; /* 0: not known */
	int64_t expires;    /* 0: it cannot be read */
	bool is_inconsistent;
	uint64_t held_by;
};

/* A KMS key of the cluster's key store, unless it is to be deleted. */
struct inventory_kms_key {
	uint64_t handle; /* first, for compare_references */
	const char *id;
};

/* Of each kind the newest. backup_id is "" if there is none. */
struct inventory_backups {
	struct listed_backup own, copy; /* READY, in the cluster's region and in another */
	struct listed_backup deleted;   /* in the cluster's region, and it can still be restored */
	struct listed_backup source;    /* READY, and the cluster was made from it */
	int64_t source_expires;         /* 0: it does not, or that is not known */
	bool has_unfinished;
	bool has_undated; /* A saved inventory has a backup without a valid creation time. */
};

/* The quotas that limit new HSMs. For a saved inventory, these are AWS's defaults. */
struct inventory_quotas {
	uint64_t per_cluster, per_region, used_in_region;
};

/* The mutual TLS certificate file of this host's client. An expiration time is 0 if unknown. */
struct inventory_client_certificate {
	const char *path; /* NULL if the client has no certificate for this cluster. */
	bool is_unreadable;
	int64_t expires;
	int64_t ca_expires; /* The earliest expiration time of the CA certificates in the file. */
};

/* How the lists of a cluster were made. */
struct inventory_lists {
	int64_t saved_at;           /* 0: not known */
	const char *const *serials; /* of the HSMs that the client reached */
	size_t n_serials;           /* 0: not known */
	bool is_inactive;           /* the control plane shows another state than ACTIVE */
	bool relies_on_admin;       /* for the keys of a user without a list */
	const char *only_unlisted;  /* the crypto user without a list, if there is one; or "" */
	bool has_admin_list;        /* of keys, which shows those of all users by reference */
	bool lacks_users;           /* although a file should have them all */
	/* Of all clusters of the lists. It answers for those of no cluster if is_first. */
	const struct lists_note *notes;
	size_t n_notes;
	bool is_first;
	bool are_of_sdk3; /* its tools have listed the users */
	int64_t modified; /* When the newest file was last modified, or 0 if that is unknown. */
};

struct inventory {
	struct pool *pool; /* has its arrays and texts */
	char cluster_id[RESOURCE_ID_MAX + 1], region[REGION_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	enum cluster_state state;
	const char *state_message; /* may be NULL */
	int64_t now, created;
	struct inventory_hsm *hsms;
	size_t n_hsms;

	/* What is a fact, and what is made up */
	bool is_from_lists, is_twin;
	struct inventory_lists lists;
	const struct twin_record *twin; /* after inventory_use_facts; NULL: it stands for itself */
	unsigned shown;                 /* enum shown_fact: the members that are facts */

	bool has_contents;            /* the members below were read */
	uint64_t serving;             /* the HSMs whose contents they are */
	struct inventory_user *users; /* by name */
	size_t n_users;
	/* By reference. n_omitted more follow, which the lists of a twin show and the twin lacks.
	 */
	struct key_record *keys;
	struct spread *key_spreads; /* of each key; NULL for lists */
	size_t n_keys, n_omitted;
	unsigned quorum[QUORUM_VALUES]; /* the highest on its HSMs */
	uint64_t quorum_lower_on[QUORUM_VALUES];
	unsigned last_quorum[QUORUM_VALUES]; /* that was set, after inventory_read_history; or 0 */
	enum mtls_level mtls_level;
	uint64_t mtls_enforced_on;

	/* Its surroundings */
	struct inventory_anchor *anchors;
	size_t n_anchors;
	const char *name; /* its tag Name, or "" */
	const struct tag *tags;
	size_t n_tags;
	struct subnet_view *subnets;
	size_t n_subnets;
	char vpc_id[32], security_group[32];
	bool is_dual_stack;
	unsigned retention_days;
	bool shows_backups;
	struct inventory_backups backups;
	struct listed_key_store *key_stores;
	size_t n_key_stores;
	const char *certificate, *ca_certificate;  /* PEM; NULL: not known */
	char certificate_sha256[TWIN_SHA256_SIZE]; /* of the real cluster; "": not known */
	int64_t certificate_expires, ca_expires;   /* 0: not known */
	bool is_strict, has_lag;
	struct inventory_quotas quotas;
	struct client_entry client;
	bool client_has_others; /* clusters, so that configure-cli changes no setting */
	const char *option_id;  /* for --cluster-id; NULL: commands need none */

	/* After inventory_read_dependents */
	uint64_t client_knows;      /* the HSMs whose addresses it has */
	uint64_t client_refused_on; /* by mutual TLS */
	uint64_t kms_refused_on;    /* kmsuser has another password there than the key store */
	struct inventory_client_certificate client_certificate;
	struct inventory_kms_key *kms_keys; /* by handle */
	size_t n_kms_keys;

	/* Of an estate, while its transaction lasts: to ask the rules of the HSMs */
	struct store *store;
	unsigned char lineage[16];
	struct partition *partitions;  /* of the ACTIVE HSMs */
	size_t *places;                /* of each of them in hsms */
	struct key_counts *key_counts; /* of each of them, after inventory_open_active */
	size_t n_partitions;
	struct merged_users merged_users; /* in the order of users */
	struct merged_keys merged_keys;   /* in the order of keys */
	const struct inventory *clone;    /* after inventory_share_keys */
	const struct twin_facts *facts;
	struct twin_gaps gaps;
};
/* It leaves what is in the pool. The caller calls it also after a failure. */
void inventory_done(struct inventory *inventory);

/* The mask of the HSMs in that state. */
uint64_t inventory_hsms(const struct inventory *inventory, enum hsm_state state);
/* Whether the client that made the lists reached only some ACTIVE HSMs. */
bool inventory_is_partly_listed(const struct inventory *inventory);
/* The first ACTIVE HSM that does not take what it is told, or does not keep it; or NULL. */
const struct inventory_hsm *inventory_faulty_hsm(const struct inventory *inventory);
/* These return NULL if there is none. The second finds no omitted key. */
const struct inventory_user *inventory_user(const struct inventory *inventory, const char *name);
const struct key_record *inventory_key(const struct inventory *inventory, uint64_t reference);
/* Whether these HSMs have the same, by a user's same_password or same_key. */
bool inventory_agree(const uint64_t *same, uint64_t hsms);
/* Whether all of these enum shown_fact are facts. */
bool inventory_shows(const struct inventory *inventory, unsigned facts);
bool inventory_are_clones(const struct inventory *a, const struct inventory *b); /* of estates */

/* lists.c. The inventory borrows from the lists. ERR_MEMORY. */
MUST_CHECK int inventory_from_lists(struct pool *pool, const struct lists *lists,
    const struct listed_cluster *cluster, int64_t now, struct inventory *inventory,
    struct error *err);

/* An estate is read in a transaction, and in steps, so that a tool pays only for what it uses. */

/* estate.c, step 1: its HSMs, its users, its policies, and which keys there are. */
MUST_CHECK int inventory_open(struct pool *pool, struct estate *estate,
    const struct cluster_row *row, struct inventory *inventory, struct error *err);
/* The same by its id. ERR_LAB unless it is ACTIVE and has an HSM: it "cannot be <purpose>". */
MUST_CHECK int inventory_open_active(struct pool *pool, struct estate *estate, const char *id,
    const char *purpose, bool in_snapshot, struct inventory *inventory, struct error *err);
/* Step 2. config is of the client that is to use the cluster, and may be NULL. */
MUST_CHECK int inventory_read_surroundings(struct inventory *inventory, struct estate *estate,
    const struct config *config, struct error *err);
/*
 * Step 3, after which a twin stands for its real cluster: the disagreements that its lists showed
 * count, and what it has made up does not. Keys that were copied from a twin are recognized.
 */
void inventory_use_facts(struct inventory *inventory, const struct twin_facts *facts);
/*
 * Before step 4, for two clusters of one estate and one pool. A key that both store in the same
 * version is then opened once, and gets no fingerprint. Twins share nothing: their facts differ.
 */
void inventory_share_keys(struct inventory *a, struct inventory *b);
/* Whether the key of that index is such a key. */
bool inventory_key_is_shared(const struct inventory *inventory, size_t index);
/*
 * keys.c, step 4: opens each key once. With a store, the keys get fingerprints that can be compared
 * with others of that store. Facts need them.
 */
MUST_CHECK int inventory_read_keys(
    struct inventory *inventory, struct store *fingerprints, struct error *err);
/* dependents.c, after step 2: what the client and KMS would find if they connected. */
MUST_CHECK int inventory_read_dependents(
    struct inventory *inventory, const struct config *config, struct error *err);
/*
 * dependents.c: finds the estate's key stores whose cluster has been deleted. The array is in the
 * pool. Call it inside a transaction.
 */
MUST_CHECK int inventory_read_orphaned_stores(struct pool *pool, struct store *store,
    struct unmatched_key_store **orphans, size_t *count, struct error *err);
/* history.c, after step 4: what the audit logs say about each disagreement. */
MUST_CHECK int inventory_read_history(struct inventory *inventory, struct error *err);
/* All steps but 3, for a cluster as it is. Commands need no id for the only one of an estate. */
MUST_CHECK int inventory_read(struct pool *pool, struct estate *estate,
    const struct cluster_row *row, bool is_only_cluster, const struct config *config,
    struct inventory *inventory, struct error *err);

/* The record of a key as one of its HSMs has it. */
MUST_CHECK int inventory_describe_key(const struct inventory *inventory,
    const struct key_object *object, struct store *fingerprints, struct key_record *key,
    struct error *err);
/* Opens the key of that index on the first HSM that has it. */
MUST_CHECK int inventory_open_key(
    const struct inventory *inventory, size_t index, struct key_object *object, struct error *err);
/*
 * The key without its material and its templates, which is enough for most rules of the HSMs and
 * takes no reading. The caller calls key_object_done, also on failure.
 */
MUST_CHECK int inventory_outline_key(
    const struct inventory *inventory, size_t index, struct key_object *object, struct error *err);

#endif
