/*
 * What the rules know of one cluster, from an estate or from lists. Bit i of a mask stands for
 * hsms[i]. Lists do not say which HSM differs, so their masks are 0. Times are microseconds since
 * 1970.
 */
#ifndef LOCALHSM_LAB_CHECK_INVENTORY_H
#define LOCALHSM_LAB_CHECK_INVENTORY_H

#include "lab/check.h"
#include "lab/twin.h"
#include "topology/topology.h"

#include <stdio.h>

struct cluster_row;

/* Copies text into an array of char, and cuts what does not fit. */
#define SET_TEXT(array, text)                                                                      \
	((void)snprintf((array), sizeof(array), "%.*s", (int)sizeof(array) - 1, (text)))

/* A token ends with its login, so a single command cannot use one. */
#define NEEDS_APPROVAL " It needs a quorum: type it in an interactive session, and add --approval."

struct inventory_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1], zone[32], address[16];
	enum hsm_state state;
	struct hsm_faults faults;
	int64_t partition; /* in an estate; 0: it has no contents yet */
};

/* Which ACTIVE HSMs of an estate have a user or a key, and how to make them agree. */
struct spread {
	uint64_t held_by, missing_on;
	bool differs;  /* among the HSMs that have it */
	char *command; /* a line for a shell, or NULL */
	char *advice; /* who runs it and what comes first, or why there is none; NULL: they agree */
};

struct inventory_user {
	char name[USERNAME_MAX + 1];
	enum user_role role; /* ROLE_INCONSISTENT if the HSMs disagree */
	bool is_locked;      /* on any HSM, which prevents every login */
	bool lock_differs;
	bool mfa, quorum;      /* registered on all HSMs that have the user */
	bool is_inconsistent;  /* in what 'user list' shows */
	bool password_differs; /* and nothing else does */
	bool is_presumed;      /* the lists do not show its role, lock or registration */
	uint64_t locked_on;
	struct spread spread;
};

struct inventory_anchor {
	unsigned reference; /* 0: not known */
	int64_t expires;    /* 0: it cannot be read */
	bool is_inconsistent;
	uint64_t held_by;
};

struct inventory {
	struct checked_cluster cluster; /* apart from its counts */
	bool is_from_lists, is_twin, is_strict;
	bool takes_one_hsm;    /* the client has no key availability check */
	const char *option_id; /* for --cluster-id; NULL: commands need none */
	unsigned shown;        /* enum shown_fact: the members that are facts */
	int64_t now, created;
	enum hsm_type type;
	enum cluster_state state;
	struct subnet_view *subnets;
	size_t n_subnets;
	struct inventory_hsm *hsms;
	size_t n_hsms;
	size_t n_reached; /* by the client that made the lists; 0: not known */

	unsigned retention_days;
	bool shows_backups, has_copy; /* a copy in another region */
	struct listed_backup newest_backup;
	struct listed_key_store key_store;       /* its id is "" if there is none */
	int64_t certificate_expires, ca_expires; /* 0: not known */

	bool has_contents;            /* the members below were read */
	struct inventory_user *users; /* by name */
	size_t n_users;
	struct listed_key *keys;
	struct spread *key_spreads; /* of each key; NULL for lists */
	size_t n_keys;
	unsigned quorum[QUORUM_VALUES]; /* the highest on its HSMs */
	uint64_t quorum_lower_on[QUORUM_VALUES];
	enum mtls_level mtls_level;
	uint64_t mtls_enforced_on;
	struct inventory_anchor *anchors;
	size_t n_anchors;
};
void inventory_done(struct inventory *inventory);

/* In a transaction. The caller calls inventory_done, also on failure. */
MUST_CHECK int inventory_read(struct estate *estate, const struct cluster_row *row,
    bool is_only_cluster, const struct check_request *request, struct inventory *inventory,
    struct error *err);
/* The mask of the HSMs in that state. */
uint64_t inventory_hsms(const struct inventory *inventory, enum hsm_state state);
/* NULL if there is none. */
const struct inventory_user *inventory_user(const struct inventory *inventory, const char *name);
/* Of the first certificate of the text that expires; 0 if pem is NULL or cannot be read. */
int64_t inventory_expiry(const char *pem);
void inventory_take_name(struct inventory *inventory, const struct tag *tags, size_t count);
/* One that is READY. */
void inventory_take_backup(struct inventory *inventory, const struct listed_backup *backup);

/* Adds the cluster, with the findings and omissions of all rules. */
MUST_CHECK int check_apply(const struct inventory *inventory, enum severity least,
    struct check_report *report, struct error *err);
/* After the last cluster. */
MUST_CHECK int check_sort(struct check_report *report, struct error *err);
/* Adds an omission. Returns false if memory runs out. */
void check_omit(struct check_report *report, enum rule_id rule, const char *cluster_id,
    const char *format, ...) PRINTF_LIKE(4, 5);

#endif
