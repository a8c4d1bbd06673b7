/*
 * A whole estate at one moment, in all regions: what `localhsm status` and its page show.
 *
 * It holds no secret. Names, labels and tags are the users' own text: escape them. Times are
 * microseconds since 1970 by the estate's clock. Text that is absent is "".
 */
#ifndef LOCALHSM_LAB_STATUS_H
#define LOCALHSM_LAB_STATUS_H

#include "base/attributes.h"
#include "base/pool.h"
#include "base/reply-node.h"
#include "lab/check.h"
#include "localhsm/estate.h"
#include "localhsm/fault.h"
#include "localhsm/key.h"
#include "localhsm/luna.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct error;
struct json;
struct json_writer;

struct status_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1], zone[32], address[16];
	enum hsm_state state;
	int64_t partition; /* 0: it has no contents */
	bool has_fault[FAULT_KINDS];
	uint32_t fault_amount[FAULT_KINDS]; /* see fault.h */
	bool has_contents;                  /* false while it is being created: the counts are 0 */
	uint64_t users, keys;               /* token keys; users without the appliance user */
	uint64_t missing_users, missing_keys; /* that another ACTIVE HSM has; 0 unless ACTIVE */
};

/* Whether clients can use a cluster, whatever its state says: the first that its findings show. */
enum status_health {
	HEALTH_OK,
	HEALTH_NOT_READY,    /* it is not initialized and activated yet, or is being deleted */
	HEALTH_NO_HSM,       /* it has no ACTIVE HSM */
	HEALTH_UNREACHABLE,  /* none of its HSMs answers */
	HEALTH_IMPAIRED,     /* some HSM has a fault */
	HEALTH_INCONSISTENT, /* its HSMs disagree on users, keys or policies */
	HEALTH_ONE_HSM,      /* the client's key availability check refuses all keys */
	HEALTH_LOCKED_OUT,   /* it has another critical finding */
};
const char *status_health_name(enum status_health health); /* "ok", "no-hsm" */
/* What that means for clients, as a sentence without a full stop. "" for HEALTH_OK. */
const char *status_health_text(enum status_health health);

struct status_cluster {
	char cluster_id[RESOURCE_ID_MAX + 1], region[REGION_MAX + 1];
	char name[4 * TAG_VALUE_MAX + 1]; /* its tag Name */
	enum hsm_type type;
	enum cluster_mode mode;
	enum cluster_state state;
	char state_message[301];
	enum status_health health;
	bool has_findings; /* 'localhsm check' reports a warning or a critical finding for it. */
	bool is_twin;
	/* Of a clone: the backup that it was made from, and the cluster of that backup. */
	char source_backup_id[RESOURCE_ID_MAX + 1], source_cluster_id[RESOURCE_ID_MAX + 1];
	struct status_hsm *hsms;
	size_t n_hsms;
	bool has_contents;    /* false without an ACTIVE HSM: the counts are 0 */
	uint64_t users, keys; /* that its ACTIVE HSMs hold together */
	uint64_t inconsistent_users, inconsistent_keys, locked_users;
	char first_locked_user[USERNAME_MAX + 1];
	bool policies_differ;           /* its HSMs disagree on quorum values or on mutual TLS */
	unsigned quorum[QUORUM_VALUES]; /* the highest on its HSMs; QUORUM_OFF without one */
};

/* A user or a key of a cluster. Bit i of a mask stands for cluster->hsms[i]. */
struct status_item {
	const struct status_cluster *cluster;
	bool is_key;
	char name[USERNAME_MAX + 1];  /* the username, or the key's reference: "0x…" */
	char label[KEY_LABEL_SIZE];   /* of a key */
	char owner[USERNAME_MAX + 1]; /* of a key */
	const char *kind;             /* the user's role, or the key's type: "aes" */
	const char *key_class;        /* "secret-key"; "" for a user */
	bool is_locked, is_registered,
	    has_mfa;                  /* of a user: locked on any HSM, the others on all */
	uint64_t held_by, missing_on; /* ACTIVE HSMs */
	bool differs;                 /* among the HSMs that have it */
	/* If it is missing or differs: a line that repairs it, or NULL. */
	const char *command;
	bool needs_session; /* the line is not for a shell */
	/* Who runs the command and what comes first, or why there is none. NULL if consistent. */
	const char *advice;
};

/* One page of a list. */
struct status_list {
	struct status_item *items;
	size_t count;
	uint64_t total; /* that match the search, on all pages */
};

struct status_backup {
	char backup_id[RESOURCE_ID_MAX + 1], cluster_id[RESOURCE_ID_MAX + 1];
	char region[REGION_MAX + 1];
	enum backup_state state;
	int64_t created;
	bool never_expires;
};

/* Something that the control plane has begun. Periodic work is not listed. */
struct status_task {
	char resource_id[RESOURCE_ID_MAX + 1], region[REGION_MAX + 1];
	const char *what; /* "HSM is being created" */
	int64_t due;      /* when its next step ends */
};

/* The active quorum tokens of one user, service and key. */
struct status_token {
	const struct status_cluster *cluster;
	char username[USERNAME_MAX + 1];
	enum quorum_service service;
	uint64_t key_reference; /* of a key service; else 0 */
	int64_t expires;        /* a token of Client SDK 3 can be used after that */
	bool is_sdk3;
	unsigned approvals; /* Client SDK 3 only: other tokens collect theirs in a file */
};

/* A change or a refusal in the audit logs of a cluster, or an API call that is not read-only. */
struct status_event {
	int64_t at;
	char source[RESOURCE_ID_MAX + 1];      /* the cluster's id, or the region of a call */
	char what[64];                         /* "user created", "CreateHsm" */
	char subject[64];                      /* a username, a key's reference, a resource's id */
	char actor[64], label[KEY_LABEL_SIZE]; /* the label that the key has now */
	unsigned hsms, missed; /* HSMs that logged it, and others that were there and did not */
	char failure[96];      /* "" if it succeeded */
};

/* KMS in a region that has keys or key stores. */
struct status_kms {
	char region[REGION_MAX + 1];
	uint64_t keys, enabled_keys, aliases;
};

struct status_key_store {
	char key_store_id[RESOURCE_ID_MAX + 1], region[REGION_MAX + 1];
	char name[257], cluster_id[RESOURCE_ID_MAX + 1];
	const char *state; /* "CONNECTED" */
	char error[48];    /* "INVALID_CREDENTIALS" */
	bool is_orphaned;  /* Its cluster has been deleted. */
};

const char *status_appliance_state(const struct luna_appliance *appliance);

struct status_appliance {
	struct luna_appliance luna;
	const char *state; /* "INITIALIZED", "UNREACHABLE" */
	struct luna_partition *partitions;
	size_t n_partitions;
};

struct status {
	struct pool pool;
	int64_t now, clock_offset; /* the offset from the machine's clock */
	const char **regions;      /* that have a cluster, a backup or anything of KMS */
	size_t n_regions;
	struct status_cluster *clusters; /* oldest first; none that is DELETED */
	size_t n_clusters;
	struct check_report checks; /* their warnings and critical findings */
	struct status_list inconsistent, users, keys;
	struct status_backup *backups; /* newest first; none that is DELETED */
	size_t n_backups;
	struct status_task *tasks; /* the next one first */
	size_t n_tasks;
	struct status_token *tokens;
	size_t n_tokens;
	struct status_event *events; /* newest first */
	size_t n_events;
	struct status_kms *kms;
	size_t n_kms;
	struct status_key_store *key_stores;
	size_t n_key_stores;
	struct status_appliance *appliances;
	size_t n_appliances;
	struct changed_setting *settings;
	size_t n_settings;
};

struct status_range {
	uint64_t offset, limit; /* with a limit of 0, only the total is found */
};

struct status_query {
	/*
	 * The pages have only items whose name, label or owner contains this text, in any case of
	 * ASCII letters. NULL or "": all. The counts of clusters and HSMs do not depend on it.
	 */
	const char *search;
	struct status_range inconsistent, users, keys;
	/* Users by name, then keys by label. Otherwise cluster by cluster, and keys by reference.
	 */
	bool sorts_by_label;
	size_t events;               /* how many at most */
	const char *region;          /* the pages have only items of this region; NULL: of all */
	const struct config *config; /* see struct check_request */
};

/*
 * Reads it in one transaction, and changes nothing except that what is due is settled. The caller
 * calls status_done, also on failure.
 */
MUST_CHECK int status_read(struct estate *estate, const struct status_query *query,
    struct status *status, struct error *err);
void status_done(struct status *status);

/* One region, as `localhsm status` shows it. */
struct status_view {
	const char *location, *region;
	struct status status; /* its pages are those of the region */
	struct subnet_view *subnets;
	size_t n_subnets;
};
bool status_shows(const struct status_view *view, const char *region);

struct region_summary {
	size_t clusters, clusters_not_ok, backups;
	struct status_kms kms;
};
struct region_summary status_sum_up(const struct status *status, const char *region);

/* Writes the members that status_reply declares into an open object, except those of sharing. */
extern const struct reply_node status_reply;
void status_write_json(struct json_writer *out, const struct status_view *view);
/* The same as an object, for json_free. NULL if memory runs out. */
struct json *status_json_tree(const struct status_view *view);

/* For the answer of up: an element of the cluster's list of HSMs, and an appliance. */
extern const struct reply_node status_hsm_reply, status_appliance_reply;
void status_write_cluster(struct json_writer *out, const struct cluster_view *cluster);
/* Writes a whole object, into an open array. */
MUST_CHECK int status_write_appliance(
    struct json_writer *out, struct store *store, uint64_t serial, struct error *err);

#endif
