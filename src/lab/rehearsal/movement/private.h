/*
 * Declares the internal functions that track where a rehearsal copied each key. Call them inside a
 * database transaction, in the order that movement.c describes.
 */
#ifndef LOCALHSM_LAB_REHEARSAL_MOVEMENT_PRIVATE_H
#define LOCALHSM_LAB_REHEARSAL_MOVEMENT_PRIVATE_H

#include "base/array.h"
#include "base/attributes.h"
#include "estate/private.h"
#include "lab/movement.h"
#include "lab/twin.h"
#include "partition/key/trace.h"

#define NO_SITE SIZE_MAX

/*
 * A cluster's security settings. Each user list is a string such as " alice bob ", with a space
 * before and after each name. The lists are NULL if the cluster has neither HSMs nor a backup.
 */
struct protections {
	unsigned quorum[QUORUM_VALUES];
	bool enforces_mtls;
	const char *users, *with_mfa, *registered;
	/* The users' public keys in hexadecimal. Available only for the cluster's current state. */
	const char *signing_keys;
	/* The users who exist on every HSM. Available only for the cluster's current state. */
	const char *on_every_hsm;
};

/*
 * Internal data about a site (a cluster or a KMS Region), in addition to the data in struct
 * movement_site.
 */
struct site_facts {
	unsigned char lineage[16];
	/*
	 * The security settings before the rehearsal ('first') and now ('last'). If the cluster has
	 * no HSMs, 'last' comes from its latest backup. If the HSMs differ, these two fields have
	 * the weakest value of each setting, and 'strictest' has the strictest current value.
	 */
	struct protections first, last, strictest;
	size_t n_hsms; /* Number of HSMs that were read. A backup counts as one. */
	/* True if the cluster had HSMs or a backup before the rehearsal. */
	bool is_preexisting;
	bool has_contents;
	/* NULL unless the cluster is a twin. */
	const struct twin_record *twin;
	/*
	 * True if this cluster would enforce mutual TLS on AWS. The value comes from the real
	 * cluster, and applies both to its twin and to clones of that twin.
	 */
	bool inherits_mtls;
	/*
	 * An index of the dummy keys that represent the real cluster's keys. Deleted keys are
	 * omitted.
	 */
	struct key_index listed;
	size_t parent;   /* Index of the cluster that this cluster was cloned from, or NO_SITE. */
	int64_t created; /* Creation time, on the store_monotonic_now() clock. */
	/*
	 * When the in-place migration started, according to store_monotonic_now(). 0 if there was
	 * no such migration.
	 */
	int64_t migrated_at;
};

/* One recorded event for a key, or the key's current state. */
struct occurrence {
	struct key_trace trace;
	size_t site, order;
	int64_t at;
	uint64_t varying; /* The bits of 'trace.flags' that currently differ between the HSMs. */
};

/* The history of one key in one cluster or KMS Region, combined from all of the key's events. */
struct key_copy {
	/*
	 * A twin contains dummy keys. If this key is a dummy key or a copy of one, this field
	 * describes the real key. Otherwise, it is NULL.
	 */
	const struct key_record *listed;
	/*
	 * The real key's record, if this key is the dummy key that replaces it in a twin. NULL for
	 * all other keys, including copies of the dummy key.
	 */
	const struct key_record *record;
	const struct key_trace *first, *last;
	/* The key's state after its last change, or NULL if it never changed. */
	const struct key_trace *changed;
	size_t site, order;
	int64_t since;
	bool is_preexisting, is_present, was_exported, was_wrapping_key;
	/* True if the key is an original, not a copy created during the rehearsal. */
	bool is_original;
	bool is_transport;
	uint64_t varying; /* The bits of 'last->flags' that currently differ between the HSMs. */
};

/*
 * All keys that have the same key material. The public and private keys of a pair are grouped
 * together.
 */
struct material {
	struct key_copy *copies;
	size_t count;
};

/* The working state for analyzing where a rehearsal copied each key. */
struct survey {
	struct estate *estate;
	struct movement *movement;
	const struct journal_report *journal;
	struct twin_facts twins;
	struct site_facts *facts; /* This array is parallel to movement->sites. */
	/* Start time of the rehearsal, on the store_monotonic_now() clock. */
	int64_t began;
	bool has_initial_state;
	struct occurrence *occurrences;
	size_t n_occurrences;
	struct key_copy *copies;
	size_t n_copies;
	struct material *materials;
	size_t n_materials;
	/*
	 * A matrix with a row and a column for each cluster or KMS Region. An entry is true if keys
	 * were copied from one to the other. Access it with survey_link().
	 */
	bool *links;
	struct movement_copy *moved;
	size_t n_moved;
	/*
	 * The keys that were deleted from their original clusters. 'key' is an index into
	 * movement->keys.
	 */
	struct gone_key {
		const struct material *material;
		const struct key_copy *copy;
		size_t key;
		bool is_backed_up;
	} *gone;
	size_t n_gone;
	/* True if a key from before the rehearsal was exported or cloned, and now exists nowhere.
	 */
	bool has_lost_copied_key;
};

/* Returns the value of a Boolean attribute in a recorded snapshot of a key. */
static inline bool trace_flag(const struct key_trace *trace, enum key_attribute attribute)
{
	return (trace->flags >> attribute) & 1U;
}

/* Returns a pointer to the entry for a source and a destination in the matrix survey->links. */
static inline bool *survey_link(const struct survey *survey, size_t source, size_t destination)
{
	return &survey->links[source * survey->movement->n_sites + destination];
}

/*
 * Loads all clusters and KMS Regions of the estate into 'survey'. For each of their keys, adds an
 * event of type 'event' to the key's history.
 */
MUST_CHECK int survey_estate(struct survey *survey, enum trace_event event, struct error *err);
/*
 * Looks up a cluster or KMS Region by ID, and stores its index in *site. The index is NO_SITE for
 * an unknown cluster. A KMS Region is added on first use.
 */
MUST_CHECK int survey_find_site(
    struct survey *survey, const char *id, size_t *site, struct error *err);
/* Adds an event for a key. Takes ownership of 'trace', even on failure. */
MUST_CHECK int survey_add(
    struct survey *survey, struct key_trace *trace, int64_t at, struct error *err);

/*
 * Reads the stored key history, which consists of an initial state and later key events. 'began' is
 * the time when the journal was turned on. Sets 'has_initial_state' only if the stored history has
 * the same start time.
 */
MUST_CHECK int survey_read_records(struct survey *survey, int64_t began, struct error *err);

/*
 * Groups the recorded events by key. Then determines which clusters are the migration's sources and
 * destinations, and which keys are transport keys.
 */
MUST_CHECK int survey_find_origins(struct survey *survey, struct error *err);
/*
 * Returns true if 'copy' has the same key type and class as 'key'. A KMS key matches either class,
 * because it contains both the public and the private key.
 */
bool survey_is_copy(
    const struct survey *survey, const struct key_copy *key, const struct key_copy *copy);

/*
 * If the most recently added cluster is a twin, records which of its values were assumed rather
 * than collected. The cluster's 'parent' field must already be set.
 */
MUST_CHECK int survey_describe_twin(struct survey *survey, struct error *err);
/*
 * Links each dummy key in a twin to the inventory's record of the real key that it represents. Call
 * this function after survey_find_origins().
 */
MUST_CHECK int survey_identify(struct survey *survey, struct error *err);
/*
 * Returns true if one of two keys with the same key material is known to be a copy of the other.
 * Equal material doesn't always prove this. Twins contain dummy keys, which can be identical even
 * if the real keys differ.
 */
bool survey_is_confirmed_copy(const struct key_copy *key, const struct key_copy *copy);
/*
 * Searches the keys that were collected from a real cluster ('site') for a copy of 'key'. Pass
 * MATCH_SAME to find a confirmed copy, or MATCH_UNKNOWN to find a possible copy. Returns NULL if
 * there is none.
 */
const struct key_copy *survey_find_listed(
    const struct survey *survey, const struct key_copy *key, size_t site, enum key_match match);
/*
 * Checks whether a migrated key's attributes and wrap templates were collected from the real
 * cluster. If not, records that the migration report relies on assumed values.
 */
void survey_note_presumed(
    struct survey *survey, const struct key_copy *key, enum movement_route route);

/* Fills in movement->keys and movement->flows. */
MUST_CHECK int survey_find_outcomes(struct survey *survey, struct error *err);

/*
 * These functions find the security settings that a migration weakened, and add them to
 * movement->downgrades. To check a key that wasn't copied, pass it as both 'key' and 'copy'.
 */
void survey_compare_key(
    struct survey *survey, const struct key_copy *key, const struct key_copy *copy);
void survey_compare_clusters(struct survey *survey);

struct note_row;
/* Returns true if the note records a request to migrate the cluster in place, or to roll it back.
 */
bool survey_is_type_change(const struct note_row *note, const char *cluster_id);
/*
 * Finds the users, keys, and settings that were lost when an out-of-sync HSM was copied, and stores
 * them in movement->losses. Set the 'in_place' field of each cluster first.
 */
MUST_CHECK int survey_find_losses(
    struct survey *survey, const struct note_row *notes, size_t count, struct error *err);

struct journal_change;
/* Returns true if the change has one of the opcodes, which are a mask of AUDIT_BIT() values. */
bool survey_change_is_among(const struct journal_change *change, uint64_t opcodes);
/*
 * Returns true if the final state still has a loss, which means that an existing cluster is
 * affected and no command has repaired the loss. 'since' is the journal's ID of the command that
 * caused the loss, or 0 if the cluster was created with the loss.
 */
bool survey_loss_remains(
    const struct survey *survey, size_t site, const struct lack *lack, int64_t since);

/*
 * Determines how each cluster's migration can be rolled back, and which backups contain the
 * cluster's deleted keys.
 */
MUST_CHECK int survey_find_rollbacks(struct survey *survey, struct error *err);

/* Initializes an empty analysis. The caller must call movement_done(), even after a failure. */
MUST_CHECK int movement_init(struct movement *movement, struct estate *estate, struct error *err);

#endif
