/*
 * Where the token keys of an estate have gone since its journal began, and which protection they
 * lost. It follows key material, so it does not matter which program moved the keys.
 *
 * A source is a cluster from which a key was copied, or whose backup became a cluster. Its keys are
 * those that it had when the journal began or has made since, except transport keys.
 */
#ifndef LOCALHSM_LAB_MOVEMENT_H
#define LOCALHSM_LAB_MOVEMENT_H

#include "base/attributes.h"
#include "base/pool.h"
#include "localhsm/estate.h"
#include "localhsm/key-table.h"
#include "localhsm/lack.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum movement_outcome {
	OUTCOME_DELETED, /* no cluster and no key of KMS has its material */
	OUTCOME_LEFT,    /* no destination of its source has it */
	OUTCOME_MOVED,
	OUTCOME_ARRIVED,   /* no cluster had it before */
	OUTCOME_LEFT_OVER, /* a transport key that is still there */
	OUTCOME_UNKNOWN,   /* a twin may have had it already: its lists do not tell */
	OUTCOMES
};

enum movement_route {
	MOVED_IN_PLACE,
	MOVED_BY_RESTORE,
	MOVED_BY_REPLICATE,
	MOVED_BY_WRAP,
	MOVED_BY_IMPORT, /* a public key */
	MOVED_TO_KMS,
	MOVED_EARLIER,  /* the destination had it when the journal began */
	MOVED_UNTRACED, /* while the journal was off */
	MOVEMENT_ROUTES
};

enum in_place { IN_PLACE_NONE, IN_PLACE_RUNNING, IN_PLACE_DONE, IN_PLACE_ROLLED_BACK };

/* How the keys of a cluster can be had back. Times are microseconds since 1970. */
struct way_back {
	int64_t rollback_until; /* of a migration in place; 0: there was none */
	bool can_roll_back;
	size_t n_gone;                       /* of its keys, those that it no longer has */
	size_t n_in_backups, n_backups;      /* of those; and how many backups that takes */
	char backup_id[RESOURCE_ID_MAX + 1]; /* of the backups that this takes, the first to go */
	int64_t backup_until;                /* 0: it stays until a user deletes it */
	bool presumes_contents, presumes_retention; /* no list of a twin shows these */
};

/* What the lists of a twin did not show, and the report depends on. X(constant, name, text) */
#define EACH_PRESUMPTION(X)                                                                        \
	X(PRESUMED_ALL, "facts", "what an earlier localhsm version assumed")                       \
	X(PRESUMED_TYPE, "hsm-type", "the HSM type")                                               \
	X(PRESUMED_MODE, "mode", "the cluster mode")                                               \
	X(PRESUMED_REGION, "region", "the Region")                                                 \
	X(PRESUMED_QUORUM, "quorum-values", "quorum values")                                       \
	X(PRESUMED_MTLS, "mtls", "mutual TLS enforcement")                                         \
	X(PRESUMED_USERS, "users", "users' MFA and signing keys")                                  \
	X(PRESUMED_COVERAGE, "coverage", "the contents of each HSM")                               \
	X(PRESUMED_ATTRIBUTES, "attributes", "some key attributes")                                \
	X(PRESUMED_TEMPLATES, "templates", "wrap and unwrap templates")
enum presumption { EACH_PRESUMPTION(KEY_ROW_CONSTANT) PRESUMPTIONS };

#define SITE_ID_SIZE (sizeof("KMS in ") + REGION_MAX)

/* A cluster, or KMS in one region. */
struct movement_site {
	char id[SITE_ID_SIZE], region[REGION_MAX + 1];
	bool is_kms, is_deleted;
	bool is_source, is_destination;
	enum hsm_type type, first_type;
	enum cluster_mode mode;
	enum in_place in_place;
	bool is_twin;
	unsigned presumed; /* 1 << PRESUMED_x */
	size_t gaps;       /* of a twin */
	size_t n_keys;     /* its own: moved, left and deleted */
	struct way_back way_back;
};

struct movement_key {
	enum movement_outcome outcome;
	const struct movement_site
	    *site; /* its source; where it is, if it arrived or is left over */
	uint64_t reference;
	const char *label, *owner;
	enum key_type type;
	enum key_class class;
	const char *note; /* why it may have been left, or is unknown; "" */
	/* Of a deleted key: the newest backup that has it; "": none. */
	char backup_id[RESOURCE_ID_MAX + 1];
	bool is_backup_presumed;
	const struct movement_copy *copies; /* of a key that moved: one for each destination */
	size_t n_copies;
};

struct movement_copy {
	const struct movement_site *site;
	enum movement_route route;
	uint64_t reference;
	const char *kms_key_id; /* NULL in a cluster */
};

/* The keys with one source, outcome, destination and route. */
struct movement_flow {
	const struct movement_site *from; /* NULL: they arrived */
	const struct movement_site *to;   /* NULL: they are not known to have moved */
	enum movement_outcome outcome;
	enum movement_route route; /* if there is a destination */
	size_t count;
};

/* X(constant, name, what it is about, text) */
#define EACH_DOWNGRADE(X)                                                                          \
	X(DOWNGRADE_FIPS, "fips", "key", "no longer in FIPS mode")                                 \
	X(DOWNGRADE_KMS, "kms", "key", "in multi-tenant KMS instead of a dedicated HSM")           \
	X(DOWNGRADE_KEY_QUORUM, "key-quorum", "key", "key quorum reduced or removed")              \
	X(DOWNGRADE_WRAP_WITH_TRUSTED, "wrap-with-trusted", "key",                                 \
	    "'wrap-with-trusted' turned off")                                                      \
	X(DOWNGRADE_EXTRACTABLE, "extractable", "key", "now extractable")                          \
	X(DOWNGRADE_MODIFIABLE, "modifiable", "key", "now modifiable")                             \
	X(DOWNGRADE_DESTROYABLE, "destroyable", "key", "now destroyable")                          \
	X(DOWNGRADE_USAGE, "usage", "key", "more operations allowed")                              \
	X(DOWNGRADE_RESTRICTION, "restriction", "key", "other restrictions removed")               \
	X(DOWNGRADE_SHAREES, "sharees", "key", "shared with more users")                           \
	X(DOWNGRADE_OWNER, "owner", "key", "owner changed")                                        \
	X(DOWNGRADE_TRUSTED, "trusted", "key", "marked as trusted")                                \
	X(DOWNGRADE_MFA, "mfa", "user", "MFA not enabled")                                         \
	X(DOWNGRADE_REGISTRATION, "registration", "user", "quorum signing key not registered")     \
	X(DOWNGRADE_SERVICE_QUORUM, "service-quorum", "cluster", "service quorum reduced")         \
	X(DOWNGRADE_MTLS, "mtls", "cluster", "mutual TLS not enforced")
enum downgrade_kind { EACH_DOWNGRADE(KEY_ROW_CONSTANT) DOWNGRADE_KINDS };

struct downgrade {
	enum downgrade_kind kind;
	const struct movement_site *site; /* where the protection is lower */
	size_t count;                     /* of keys, for FIPS and KMS; otherwise 1 */
	const char *label;                /* of the key; NULL if this is not about one key */
	uint64_t reference;
	const char *detail; /* The change, such as "user: from 2 to none", or a username. */
};

/* Something that a copy of one HSM lacked, in strict mode. */
struct movement_loss {
	enum copy_kind copy;
	char cluster_id[RESOURCE_ID_MAX + 1]; /* of the copy */
	char hsm_id[RESOURCE_ID_MAX + 1];     /* that was copied */
	struct lack lack;
	/* A finished migration in place lacks it, or a clone, whose keys have outcomes instead. */
	bool affects_verdict;
};

enum movement_verdict {
	VERDICT_UNKNOWN, /* an earlier release began the journal, and recorded no keys */
	VERDICT_NO_MIGRATION,
	VERDICT_ROLLED_BACK,
	VERDICT_RUNNING,
	VERDICT_ALL_MOVED,
	VERDICT_KEYS_UNKNOWN, /* none is known to be left or deleted */
	VERDICT_KEYS_LEFT,
	VERDICT_KEYS_DELETED,
	VERDICT_LOST, /* no key was left or deleted, but something else was lost */
};

struct movement {
	struct pool pool;
	enum movement_verdict verdict;
	size_t gaps; /* of the twins that took part: the verdict is incomplete unless this is 0 */
	unsigned presumed; /* of those twins */
	size_t counts[OUTCOMES];
	size_t n_temporary;         /* keys that were made and deleted again, and moved nowhere */
	size_t n_undone;            /* copies that were made and are gone */
	size_t n_elsewhere;         /* Keys with OUTCOME_LEFT that are no longer on their source. */
	bool signed_with_twin_keys; /* Set by movement_find_twin_signatures(). */
	struct movement_site *sites;
	size_t n_sites;
	struct movement_key *keys; /* by outcome, site and label */
	size_t n_keys;
	struct movement_flow *flows; /* by source */
	size_t n_flows;
	struct downgrade *downgrades; /* by kind, site, detail and label */
	size_t n_downgrades;
	struct movement_loss *losses; /* by copy, cluster, kind and name */
	size_t n_losses, n_lost;      /* n_lost of them are of the verdict */
	struct survey *survey;        /* private: it owns the texts */
};

/* began: that of the journal's report. The caller calls movement_done, also on failure. */
MUST_CHECK int movement_read(
    struct estate *estate, int64_t began, struct movement *movement, struct error *err);
void movement_done(struct movement *movement);

struct journal_report;
/* Determines whether the journal's commands approved, registered, or logged in with a twin's key.
 */
void movement_find_twin_signatures(struct movement *movement, const struct journal_report *journal);

/* For estate_journal_start. From then on the HSMs add a trace for what happens to each key. */
MUST_CHECK int movement_begin(struct estate *estate, struct error *err);

#endif
