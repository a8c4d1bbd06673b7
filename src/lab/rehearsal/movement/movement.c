/*
 * Determines the result of a rehearsal by tracking where each key's material was copied.
 *
 * analyze() runs these steps in one read transaction, and each step depends on the earlier ones:
 * 1. Read the current clusters and keys, and then the recorded key events.
 * 2. Find in-place migrations and lost data.
 * 3. Group the events by key, and find the sources, destinations, and transport keys.
 * 4. Determine each key's outcome, the weakened security settings, and the rollback options.
 *
 * A site is a location of keys, either a cluster or a KMS Region. The array of sites can grow only
 * in step 1, because later steps keep pointers into it.
 */
#include "base/error.h"
#include "lab/rehearsal/movement/private.h"
#include "store/rows/journal.h"

#include <stdlib.h>
#include <string.h>

int movement_init(struct movement *movement, struct estate *estate, struct error *err)
{
	*movement = (struct movement){0};
	movement->survey = pool_array(&movement->pool, 1, sizeof(*movement->survey));
	if (!movement->survey)
		return error_raise(err, ERR_MEMORY);
	movement->survey->estate = estate;
	movement->survey->movement = movement;
	return 0;
}

void movement_done(struct movement *movement)
{
	struct survey *survey = movement->survey;

	if (!survey)
		return;
	for (size_t i = 0; i < survey->n_occurrences; i++)
		key_trace_done(&survey->occurrences[i].trace);
	for (size_t i = 0; i < movement->n_losses; i++)
		free(movement->losses[i].lack.name);
	pool_done(&movement->pool);
	*movement = (struct movement){.survey = NULL};
}

/*
 * Counts the requests to migrate the cluster in place or to roll it back. The cluster's own record
 * shows no sign of a migration after a rollback.
 */
static size_t count_type_changes(const struct note_row *notes, size_t count, const char *cluster_id)
{
	size_t requests = 0;

	for (size_t i = 0; i < count; i++)
		requests += survey_is_type_change(&notes[i], cluster_id);
	return requests;
}

static void find_in_place(struct survey *survey, const struct note_row *notes, size_t count)
{
	for (size_t i = 0; i < survey->movement->n_sites; i++) {
		struct movement_site *site = &survey->movement->sites[i];
		const size_t requests = count_type_changes(notes, count, site->id);

		if (site->in_place == IN_PLACE_RUNNING) {
			/* The second request can be the rollback that is still running. */
			site->was_rolled_back = requests > 2;
			continue;
		}
		if (site->type == site->first_type && requests == 0)
			continue;
		site->in_place =
		    survey->facts[i].migrated_at != 0 ? IN_PLACE_DONE : IN_PLACE_ROLLED_BACK;
		site->was_rolled_back = site->in_place == IN_PLACE_ROLLED_BACK || requests > 1;
		if (site->in_place == IN_PLACE_DONE)
			site->first_type = HSM_TYPE_HSM1_MEDIUM;
	}
}

static int read_notes(struct survey *survey, struct error *err)
{
	struct note_row *notes = NULL;
	size_t count = 0;
	int rc = store_note_list(survey->estate->store, &notes, &count, err);

	if (rc != 0)
		return rc;
	find_in_place(survey, notes, count);
	rc = survey_find_losses(survey, notes, count, err);
	note_rows_free(notes, count);
	return rc;
}

/* Returns true if the rehearsal has moved keys to KMS or to the newer HSM type. */
static bool has_left_hsm1(const struct movement *movement)
{
	for (size_t i = 0; i < movement->n_sites; i++) {
		const struct movement_site *site = &movement->sites[i];

		if (site->in_place == IN_PLACE_DONE ||
		    (site->is_destination && (site->is_kms || site->type != HSM_TYPE_HSM1_MEDIUM)))
			return true;
	}
	return false;
}

static enum movement_verdict find_verdict(const struct movement *movement)
{
	bool has[IN_PLACE_ROLLED_BACK + 1] = {false}, has_source = false;

	for (size_t i = 0; i < movement->n_sites; i++) {
		has[movement->sites[i].in_place] = true;
		has_source |= movement->sites[i].is_source;
	}
	if (movement->survey->has_lost_copied_key ||
	    (movement->n_deleted_copies > 0 && movement->counts[OUTCOME_DELETED] > 0))
		return VERDICT_KEYS_DELETED;
	if (has_source || has[IN_PLACE_DONE]) {
		if (movement->counts[OUTCOME_DELETED] > 0)
			return VERDICT_KEYS_DELETED;
		if (movement->counts[OUTCOME_LEFT] > 0)
			return VERDICT_KEYS_LEFT;
		if (movement->n_lost > 0)
			return VERDICT_LOST;
		if (movement->counts[OUTCOME_UNKNOWN] > 0)
			return VERDICT_KEYS_UNKNOWN;
		/* A clone that still has the old HSM type doesn't make up for a rollback. */
		if (!has[IN_PLACE_RUNNING] &&
		    (!has[IN_PLACE_ROLLED_BACK] || has_left_hsm1(movement)))
			return VERDICT_ALL_MOVED;
	}
	if (has[IN_PLACE_RUNNING])
		return VERDICT_RUNNING;
	return has[IN_PLACE_ROLLED_BACK] ? VERDICT_ROLLED_BACK : VERDICT_NO_MIGRATION;
}

static void sum_up_twins(struct movement *movement)
{
	for (size_t i = 0; i < movement->n_sites; i++) {
		const struct movement_site *site = &movement->sites[i];

		if (!site->is_source && !site->is_destination && site->in_place == IN_PLACE_NONE &&
		    site->n_keys == 0)
			continue;
		movement->gaps += site->gaps;
		movement->presumed |= site->presumed;
	}
}

/*
 * Orders sites (clusters and KMS Regions) by creation time, with NULL last. Comparing the pointers
 * works because all sites are stored in one array in creation order.
 */

static int compare_sites(const struct movement_site *a, const struct movement_site *b)
{
	return a && b ? COMPARE(a, b) : COMPARE(a == NULL, b == NULL);
}

static int by_outcome(const void *a, const void *b)
{
	const struct movement_key *x = a, *y = b;
	int order = COMPARE(x->outcome, y->outcome);

	if (order == 0)
		order = compare_sites(x->site, y->site);
	if (order == 0)
		order = strcmp(x->label, y->label);
	return order != 0 ? order : COMPARE(x->reference, y->reference);
}

static int by_source(const void *a, const void *b)
{
	const struct movement_flow *x = a, *y = b;
	int order = compare_sites(x->from, y->from);

	if (order == 0)
		order = compare_sites(x->to, y->to);
	if (order == 0)
		order = COMPARE(y->outcome, x->outcome);
	return order != 0 ? order : COMPARE(x->route, y->route);
}

static int by_kind(const void *a, const void *b)
{
	const struct downgrade *x = a, *y = b;
	int order = COMPARE(x->kind, y->kind);

	if (order == 0)
		order = compare_sites(x->site, y->site);
	if (order == 0)
		order = strcmp(x->detail, y->detail);
	if (order == 0 && x->label && y->label)
		order = strcmp(x->label, y->label);
	return order != 0 ? order : COMPARE(x->reference, y->reference);
}

/* A key that changed after it was copied is compared twice: with its original, and with itself. */
static void drop_repeated_downgrades(struct movement *movement)
{
	struct downgrade *all = movement->downgrades;
	size_t kept = 0;

	for (size_t i = 0; i < movement->n_downgrades; i++) {
		if (kept == 0 || by_kind(&all[kept - 1], &all[i]) != 0)
			all[kept++] = all[i];
	}
	movement->n_downgrades = kept;
}

static void sum_up(struct movement *movement)
{
	qsort(movement->keys, movement->n_keys, sizeof(*movement->keys), by_outcome);
	array_sort(movement->flows, movement->n_flows, sizeof(*movement->flows), by_source);
	array_sort(
	    movement->downgrades, movement->n_downgrades, sizeof(*movement->downgrades), by_kind);
	drop_repeated_downgrades(movement);
	movement->verdict = find_verdict(movement);
	sum_up_twins(movement);
}

static int analyze(struct survey *survey, struct error *err)
{
	int rc = survey_estate(survey, TRACE_PRESENT, err);

	if (rc == 0)
		rc = survey_read_records(survey, survey->journal->began, err);
	if (rc != 0 || !survey->has_initial_state)
		return rc;
	rc = read_notes(survey, err);
	if (rc == 0)
		rc = survey_find_origins(survey, err);
	if (rc == 0)
		rc = survey_identify(survey, err);
	if (rc == 0)
		rc = survey_find_outcomes(survey, err);
	if (rc == 0)
		survey_compare_clusters(survey);
	if (rc == 0)
		rc = survey_find_rollbacks(survey, err);
	if (rc == 0)
		sum_up(survey->movement);
	return rc;
}

int movement_read(struct estate *estate, const struct journal_report *journal,
    struct movement *movement, struct error *err)
{
	int rc = movement_init(movement, estate, err);

	if (rc == 0)
		rc = store_begin_read(estate->store, err);
	if (rc != 0)
		return rc;
	movement->survey->journal = journal;
	rc = analyze(movement->survey, err);
	store_end_read(estate->store);
	return rc == 0 ? pool_check(&movement->pool, err) : rc;
}
