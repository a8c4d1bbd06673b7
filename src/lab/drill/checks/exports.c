/*
 * Detects whether a script that exports keys and then deletes them has lost a key. Exported keys
 * are stored in files, outside the estate, so this check counts the wrapped keys in the script's
 * files. A key counts only if the baseline deletes the same key that it wrapped, so deleting a
 * transport key loses nothing.
 */
#include "lab/drill/checks.h"

#include "base/plural.h"
#include "base/text.h"

#include <string.h>

/* Returns true if the key was deleted by itself, or together with its owner or its cluster. */
static bool was_deleted(const struct setup *setup, const struct drill_state *state,
    const struct drill_trial *trial, uint64_t reference)
{
	for (size_t i = 0; i < trial->n_steps; i++) {
		if (trial->steps[i].deleted_key == reference)
			return true;
	}
	return drill_state_has_key(setup->start, reference) &&
	       !drill_state_has_key(state, reference);
}

/* Returns the index of the first note about the key, or 'notes->count' if it wasn't wrapped. */
static size_t find_wrap(const struct password_notes *notes, uint64_t reference)
{
	size_t i = 0;

	while (i < notes->count && notes->items[i].verifier != reference)
		i++;
	return i;
}

/* Returns true if any wrapped form of the key is in the command's files. */
static bool is_saved(const struct setup *setup, size_t number, const struct password_notes *notes,
    uint64_t reference)
{
	for (size_t i = 0; i < notes->count; i++) {
		const struct trial_password *note = &notes->items[i];

		if (note->verifier == reference && note->len < TRACE_MAX &&
		    trace_is_in_files(setup, number, note))
			return true;
	}
	return false;
}

static bool is_deletion(const struct drill_step *step)
{
	return step->is_made && strcmp(step->kind, DRILL_DELETE) == 0;
}

/* Counts the deleted keys, except for those that the baseline deletes without wrapping them. */
static size_t count_deletions(const struct setup *setup, const struct drill_trial *trial)
{
	const struct drill_names *ignored = &setup->unexported_labels;
	size_t count = 0;

	for (size_t i = 0; i < trial->n_steps; i++)
		count += is_deletion(&trial->steps[i]) &&
			 !text_is_among(trial->steps[i].subject, ignored->items, ignored->count);
	return count;
}

static struct exports count_exports(const struct setup *setup, size_t number,
    const struct drill_state *state, const struct drill_trial *trial,
    const struct password_notes *notes)
{
	struct exports exports = {.n_deleted = count_deletions(setup, trial)};

	for (size_t i = 0; i < notes->count; i++) {
		const uint64_t reference = notes->items[i].verifier;

		if (find_wrap(notes, reference) != i ||
		    !was_deleted(setup, state, trial, reference))
			continue;
		exports.n_wrapped++;
		exports.n_saved += is_saved(setup, number, notes, reference);
	}
	return exports;
}

int exports_learn(struct setup *setup, struct error *err)
{
	struct drill_trial baseline = {.change = NULL};
	struct password_notes notes;
	int rc = traces_read(setup, 0, TRIAL_WRAPS, &notes, err);

	if (rc == 0 && notes.count > 0)
		rc = changes_read_trial(setup, 0, NULL, &baseline, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < baseline.n_steps; i++) {
		const struct drill_step *step = &baseline.steps[i];

		if (is_deletion(step) && step->subject[0] != '\0' &&
		    find_wrap(&notes, step->deleted_key) == notes.count)
			drill_names_add(setup->pool, &setup->unexported_labels, step->subject);
	}
	setup->only_exports = tallies_get(&setup->changes, "key-unwrap") == 0 &&
			      tallies_get(&setup->changes, "ImportKeyMaterial") == 0;
	setup->exports = count_exports(setup, 0, setup->baseline, &baseline, &notes);
	return pool_check(setup->pool, err);
}

/*
 * Returns true if the tested command deleted as many keys in this trial as in the baseline run.
 * That includes the keys that existed before the run. If the command deletes only keys that it
 * created itself, the final state must match the baseline's instead.
 */
static bool has_deleted_all(
    const struct setup *setup, const struct drill_state *state, const struct drill_trial *trial)
{
	const size_t n_removed = drill_state_count_removed(setup->baseline);

	if (count_deletions(setup, trial) < setup->exports.n_deleted)
		return false;
	if (n_removed > 0)
		return drill_state_count_removed(state) == n_removed;
	return setup->only_exports && setup->exports.n_saved > 0 && trial->differences.count == 0;
}

int exports_check(const struct setup *setup, size_t number, const struct drill_state *state,
    struct drill_trial *trial, struct error *err)
{
	const struct exports *expected = &setup->exports;
	struct drill_differences *found = &trial->differences;
	struct password_notes notes;
	struct exports actual;
	const char *detail;
	int rc;

	if (!trial->change || expected->n_wrapped == 0 || !has_deleted_all(setup, state, trial))
		return 0;
	rc = traces_read(setup, number, TRIAL_WRAPS, &notes, err);
	if (rc != 0)
		return rc;
	actual = count_exports(setup, number, state, trial, &notes);
	if (actual.n_wrapped < expected->n_wrapped)
		detail = pool_format(setup->pool,
		    "is lost. The command deleted a key that it hadn't exported. It exported "
		    "%zu of the deleted keys in this trial, compared with %zu in the baseline run",
		    actual.n_wrapped, expected->n_wrapped);
	else if (actual.n_saved < expected->n_saved)
		detail = pool_format(setup->pool,
		    "is lost. None of the files that the command wrote contains an exported copy "
		    "of the key. The drill found only %zu exported %s in those files, but "
		    "expected %zu",
		    COUNTED(actual.n_saved, "key"), expected->n_saved);
	else
		return 0;
	*POOL_ADD(setup->pool, found->items, found->count) = (struct drill_difference){
	    DIFF_LOST, "a deleted key", detail, RESOURCE_KEY, DAMAGE_LOSS};
	drill_differences_sort(found);
	return pool_check(setup->pool, err);
}
