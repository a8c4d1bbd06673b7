/* What the files that follow the keys share. All calls are made within a transaction. */
#ifndef LOCALHSM_LAB_REHEARSAL_MOVEMENT_PRIVATE_H
#define LOCALHSM_LAB_REHEARSAL_MOVEMENT_PRIVATE_H

#include "base/array.h"
#include "base/attributes.h"
#include "estate/private.h"
#include "lab/movement.h"
#include "lab/twin.h"
#include "partition/key/trace.h"

#define NO_SITE SIZE_MAX

/* How a cluster is protected. Lists are like " alice bob ", and NULL if it has no contents. */
struct protections {
	unsigned quorum[QUORUM_VALUES];
	bool enforces_mtls;
	const char *users, *with_mfa, *registered;
	const char *signing_keys; /* Public keys in hexadecimal. The journal doesn't record them. */
};

/* What the analysis knows about a site, beside struct movement_site. */
struct site_facts {
	unsigned char lineage[16];
	struct protections first, last; /* when the journal began, and now or in its last backup */
	bool is_old;                    /* it had contents when the journal began */
	bool has_contents;
	const struct twin_record *twin; /* NULL: it is none */
	bool inherits_mtls;             /* the real cluster enforces it, or would */
	struct key_index listed;        /* the keys of its lists that it still has */
	size_t parent;                  /* whose backup it was made from, or NO_SITE */
	int64_t created;                /* by store_monotonic_now, like the next */
	int64_t migrated_at;            /* when its migration in place began */
};

struct occurrence {
	struct key_trace trace;
	size_t site, order;
	int64_t at;
};

/* One key in one site, from all its occurrences. */
struct key_copy {
	const struct key_record
	    *listed; /* the key of the lists that it is, or is a copy of; or NULL */
	const struct key_record *record; /* NULL unless it is a key of a real cluster */
	const struct key_trace *first, *last;
	const struct key_trace *changed; /* after its last change; NULL: there was none */
	size_t site, order;
	int64_t since;
	bool is_old, is_present, was_exported, has_carried;
	bool is_own; /* no other cluster had it earlier */
	bool is_transport;
};

/* The copies of one material: secrets, or both halves of a pair. */
struct material {
	struct key_copy *copies;
	size_t count;
};

struct survey {
	struct estate *estate;
	struct movement *movement;
	struct twin_facts twins;
	struct site_facts *facts; /* one for each of movement->sites */
	int64_t began;            /* by store_monotonic_now */
	bool has_beginning;
	struct occurrence *occurrences;
	size_t n_occurrences;
	struct key_copy *copies;
	size_t n_copies;
	struct material *materials;
	size_t n_materials;
	bool *links; /* [source * n_sites + destination] */
	struct movement_copy *moved;
	size_t n_moved;
	/* The keys that their own clusters no longer have, and the entry of each in movement->keys.
	 */
	struct gone_key {
		const struct key_copy *copy;
		size_t key;
		bool is_backed_up;
	} * gone;
	size_t n_gone;
};

static inline bool trace_flag(const struct key_trace *trace, enum key_attribute attribute)
{
	return (trace->flags >> attribute) & 1U;
}

static inline bool *survey_link(const struct survey *survey, size_t source, size_t destination)
{
	return &survey->links[source * survey->movement->n_sites + destination];
}

/* sites.c: the estate as it is. Adds the sites, and an occurrence with that event for each key. */
MUST_CHECK int survey_estate(struct survey *survey, enum trace_event event, struct error *err);
/* *site is NO_SITE for a cluster that the estate does not know. KMS is added when it is new. */
MUST_CHECK int survey_find_site(
    struct survey *survey, const char *id, size_t *site, struct error *err);
/* Takes the trace over, also on failure. */
MUST_CHECK int survey_add(
    struct survey *survey, struct key_trace *trace, int64_t at, struct error *err);

/* record.c: what the journal has recorded. */
MUST_CHECK int survey_read_records(struct survey *survey, int64_t began, struct error *err);

/* origin.c: groups occurrences into copies, and finds sources, destinations and transport keys. */
MUST_CHECK int survey_find_origins(struct survey *survey, struct error *err);
/* Whether copy can stand for key. KMS holds both halves of a pair in one key. */
bool survey_is_copy(
    const struct survey *survey, const struct key_copy *key, const struct key_copy *copy);

/* twins.c: what is a fact about the real clusters. */

/* Of the last site, whose parent is known. */
MUST_CHECK int survey_describe_twin(struct survey *survey, struct error *err);
/* After the occurrences are grouped. */
MUST_CHECK int survey_identify(struct survey *survey, struct error *err);
/* Whether a key of equal material is a copy also on the real clusters. */
bool survey_is_proved(const struct key_copy *key, const struct key_copy *copy);
/* A listed key of the site that is the same (with other made-up material), or may be; or NULL. */
const struct key_copy *survey_find_listed(
    const struct survey *survey, const struct key_copy *key, size_t site, enum key_match match);
/* Notes what the comparison of a key with its copy has to presume. */
void survey_note_presumed(
    struct survey *survey, const struct key_copy *key, enum movement_route route);

/* outcome.c: fills the keys and the flows. */
MUST_CHECK int survey_find_outcomes(struct survey *survey, struct error *err);

/* protection.c: fills the downgrades. copy may be key itself. */
void survey_compare_key(
    struct survey *survey, const struct key_copy *key, const struct key_copy *copy);
void survey_compare_clusters(struct survey *survey);

/* losses.c: fills the losses, once it is known which migrations in place have finished. */
struct note_row;
MUST_CHECK int survey_find_losses(
    struct survey *survey, const struct note_row *notes, size_t count, struct error *err);

/* way-back.c */
MUST_CHECK int survey_find_ways_back(struct survey *survey, struct error *err);

/* movement.c. The caller calls movement_done, also on failure. */
MUST_CHECK int movement_init(struct movement *movement, struct estate *estate, struct error *err);

#endif
