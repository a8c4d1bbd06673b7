/*
 * The lists of real clusters: the answers of `cloudhsm-cli` and of AWS's control plane, as
 * scripts/collect writes them to a directory, or as people save them. Reading needs no estate.
 */
#ifndef LOCALHSM_LAB_LISTS_H
#define LOCALHSM_LAB_LISTS_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pool.h"
#include "lab/key.h"
#include "localhsm/estate.h"
#include "localhsm/key.h"
#include "localhsm/mtls.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cluster_choice;
struct error;
struct json;
struct secret;

struct listed_user {
	char name[USERNAME_MAX + 1];
	enum user_role role;      /* ROLE_ADMIN or ROLE_CRYPTO_USER */
	unsigned id, failures;    /* only Client SDK 3 lists them; 0 otherwise */
	unsigned fewest_failures; /* of its HSMs, where failures has the most */
	uint64_t servers; /* a bit for each of cloudhsm_mgmt_util that has listed the user */
	bool is_locked;
	bool lock_differs;    /* only some HSMs have locked the user; the twin's have not */
	bool is_inconsistent; /* HSMs disagree about the user */
	bool is_partial;      /* some HSMs lack it */
	bool mfa_differs, quorum_differs;
	bool is_presumed;              /* its role, lock or registration is no fact */
	bool is_unlisted;              /* no list has all keys of the user */
	bool mfa, quorum;              /* what the public key is registered for */
	size_t material;               /* of that key pair; 0: there is none */
	const struct secret *password; /* borrowed; NULL until twin_write */
};

/* A key as it was read, and as a twin makes it. Tools compare its record. */
struct listed_key {
	/* With the real check value, modulus and point. owner is "" if no list shows it. */
	struct key_view view;   /* first, for compare_references */
	uint64_t absent;        /* bit 1 << ATTR_x for each attribute whose default is presumed */
	bool has_quorum_values; /* clients before 5.14 do not list them */
	bool is_inconsistent;   /* HSMs disagree about it */
	bool has_conflict;      /* lists do */
	bool is_omitted;        /* the twin lacks it */
	/* Of the material that the twin has made up for it; zeros until it has. */
	unsigned char fingerprint[KEY_FINGERPRINT_LEN];
	/* Only in struct lists: */
	size_t material;     /* keys of one number get the same: halves of a pair, and copies */
	const char *refusal; /* what keeps it out of the twin; NULL: nothing */
	bool has_der_point;  /* the list has view.ec_point within an OCTET STRING */
};
void listed_key_record(struct pool *pool, const struct listed_key *key, struct key_record *record);

/* A custom key store of KMS that is bound to a cluster. */
struct listed_key_store {
	char id[64], name[257];
	char state[32]; /* "CONNECTED"; "": not known */
	char error[48]; /* why it has FAILED: "USER_LOCKED_OUT" */
};

/* A KMS custom key store whose cluster is not among the clusters of the inventory. */
struct unmatched_key_store {
	char id[64], cluster_id[RESOURCE_ID_MAX + 1];
	bool is_orphaned; /* The inventory proves that the cluster no longer exists. */
};

/* What the lists of a cluster may lack. The twin then has a default, which is no fact. */
enum shown_fact {
	SHOWN_TYPE = 1U << 0,
	SHOWN_MODE = 1U << 1,
	SHOWN_REGION = 1U << 2,
	SHOWN_HSMS = 1U << 3, /* their number */
	SHOWN_SUBNETS = 1U << 4,
	SHOWN_SECURITY_GROUP = 1U << 5,
	SHOWN_RETENTION = 1U << 6,
	SHOWN_TAGS = 1U << 7,
	SHOWN_USERS = 1U << 8,
	SHOWN_QUORUM = 1U << 9, /* the values of all services that the type has */
	SHOWN_ANCHORS = 1U << 10,
	SHOWN_MTLS = 1U << 11,
	SHOWN_KEY_STORES = 1U << 12,
	SHOWN_CLONES = 1U << 13, /* unless only equal keys suggest that it is a clone */
	SHOWN_NETWORK_TYPE = 1U << 14,
};

struct listed_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1];
	char zone[32], eni_id[32], ip[16];
	enum hsm_state state;      /* of the real HSM. Those of a twin are ACTIVE. */
	const char *state_message; /* may be NULL */
};

struct listed_backup {
	char backup_id[RESOURCE_ID_MAX + 1];
	int64_t created; /* microseconds since 1970 */
	bool never_expires;
	bool is_copy;                /* from another region */
	char region[REGION_MAX + 1]; /* "": not known */
};

struct listed_cluster {
	char cluster_id[RESOURCE_ID_MAX + 1];
	char region[REGION_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	bool is_dual_stack;
	int64_t created;
	unsigned retention_days; /* 0: not known */
	char source_backup_id[RESOURCE_ID_MAX + 1];
	char security_group[32], vpc_id[32];
	struct subnet_view *subnets;
	size_t n_subnets;
	struct tag *tags;
	size_t n_tags;
	struct listed_hsm *hsms;
	size_t n_hsms;
	struct listed_user *users;
	size_t n_users;
	struct listed_key *keys;
	size_t n_keys;
	size_t n_refused; /* of keys: how many the HSMs refused */
	struct listed_key
	    *omitted; /* token keys of which the lists show too little, by reference */
	size_t n_omitted;
	struct listed_backup *backups;
	size_t n_backups;
	bool skips_backups;             /* nobody will restore them, so twin_write makes none */
	unsigned quorum[QUORUM_VALUES]; /* QUORUM_OFF, or how many must approve */
	const char **anchors;           /* trust anchors for clients, PEM */
	size_t n_anchors;
	enum mtls_level mtls_level;
	bool has_mtls_level;
	struct listed_key_store *key_stores;
	size_t n_key_stores;
	bool has_key_stores;             /* a list shows them, or that there are none */
	const char *certificate;         /* its PEM text without white space; NULL: not known */
	int64_t listed_at;               /* when the lists were saved; 0: not known */
	unsigned shown;                  /* enum shown_fact; set after all files are read */
	size_t lineage;                  /* clones have the same number */
	struct lists_evidence *evidence; /* for the readers of lists, and the inventory */
};

/* Why the lists have a gap. */
enum gap_cause {
	GAP_DAMAGED,     /* a file is empty, cut off or contradicted, or a command has failed */
	GAP_UNCOLLECTED, /* nobody has asked for the keys of a user */
	GAP_PRESUMED,    /* the twin makes something up; the members of the cluster show what */
};

/* Something in the lists that the twin does not have, or has in another way. */
struct lists_note {
	char cluster_id[RESOURCE_ID_MAX + 1]; /* "" if it is of none */
	const char *what;                     /* "key 0x0000000000000107" */
	const char *reason;                   /* a sentence without full stop */
	bool is_gap;                          /* it makes the twin incomplete */
	enum gap_cause cause;
	bool is_of_backups; /* it is only about what backups there are, or hold */
	/*
	 * Of a gap that leaves open nothing but keys that one crypto user owns: that user, in lower
	 * case. Otherwise "". Nobody can list the keys of KMS_USER while a key store is connected,
	 * so its gaps may be all that whole lists have. In gaps.json this is "keys-of".
	 */
	char keys_of[USERNAME_MAX + 1];
};

struct lists {
	struct pool pool;
	struct listed_cluster *clusters;
	size_t n_clusters;
	struct lists_note *notes;
	size_t n_notes;
	bool has_stand_ins; /* nobody will use its keys, so twin_write may skip the slow primes */
	bool has_backups;   /* a list shows them, or that there are none */
	const char **idle;  /* ids of clusters that are left out because they do not serve */
	size_t n_idle;
	const char **deleted; /* The IDs of clusters in the DELETED state. */
	size_t n_deleted;
	struct unmatched_key_store *unmatched_stores;
	size_t n_unmatched_stores;
	int64_t modified; /* When the newest file was last modified, or 0 if that is unknown. */
};
#define LISTS_INIT                                                                                 \
	{                                                                                          \
		.n_clusters = 0                                                                    \
	}
void lists_done(struct lists *lists);
/* Each appends a note; a gap makes the twin incomplete. cluster may be NULL. */
void lists_note(struct lists *lists, const struct listed_cluster *cluster, const char *what,
    const char *reason, ...) PRINTF_LIKE(4, 5);
void lists_gap(struct lists *lists, const struct listed_cluster *cluster, const char *what,
    const char *reason, ...) PRINTF_LIKE(4, 5);
/* NULL if they show none with that id. */
struct listed_cluster *lists_find_cluster(const struct lists *lists, const char *cluster_id);
/* Whether they have its users or keys: describe-clusters also shows those that nobody collected. */
bool listed_cluster_has_contents(const struct listed_cluster *cluster);
/* The gaps of a cluster, with those that may concern any; all if cluster is NULL. */
size_t lists_count_gaps(const struct lists *lists, const struct listed_cluster *cluster);

/*
 * Parses JSON from an inventory. Returns NULL if the text is invalid or if memory runs out. In the
 * second case it also marks the pool as failed, so that valid text is never reported as damaged.
 */
struct json *lists_parse_json(struct pool *pool, const void *text, size_t len);

struct lists_file {
	const char *path; /* within the directory of lists; it may name the cluster and the user */
	struct bytes data;
	int64_t modified; /* microseconds since 1970; 0: not known */
};
/*
 * Loads all files under directory, with a note in twin for each entry that it leaves out.
 * ERR_FILE_READ. The caller calls lists_files_free before lists_done, also on failure.
 */
MUST_CHECK int lists_load_files(const char *directory, struct lists *lists,
    struct lists_file **files, size_t *count, struct error *err);
void lists_files_free(struct lists_file *files, size_t count);
/*
 * Reads the lists in files, whose data it may free, and adds what clusters need besides. Everything
 * that is skipped, missing or presumed gets a note. ERR_MEMORY. The caller calls lists_done, also
 * on failure.
 */
MUST_CHECK int lists_read_files(
    struct lists_file *files, size_t count, struct lists *lists, struct error *err);
/* The same with all files under directory. ERR_FILE_READ; ERR_LAB if they show no cluster. */
MUST_CHECK int lists_read(const char *directory, struct lists *lists, struct error *err);
/* Appends the ids of the first few clusters, and returns that text. */
const char *lists_name_clusters(const struct lists *lists, struct bytes *ids);
/* Raises code unless cluster_id is NULL or in the lists. */
MUST_CHECK int lists_require_cluster(
    const struct lists *lists, const char *cluster_id, enum error_code code, struct error *err);
/* As estate_resolve_name, among the clusters of the lists. */
MUST_CHECK int lists_resolve_name(const struct lists *lists, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);

#endif
