/*
 * Detects whether a script that exports keys and then deletes them has lost a key. Exported keys
 * are stored in files, outside the estate, so this check counts the wrapped keys in the script's
 * files.
 */
#include "lab/drill/checks.h"

#include "base/plural.h"

#include <string.h>

static int count_saved(const struct setup *setup, size_t number, size_t *count, struct error *err)
{
	struct password_notes notes;
	uint64_t *saved = NULL;
	const int rc = traces_read(setup, number, TRIAL_WRAPS, &notes, err);

	*count = 0;
	for (size_t i = 0; rc == 0 && i < notes.count; i++) {
		const struct trial_password *note = &notes.items[i];
		bool is_counted = false;

		for (size_t j = 0; j < *count && !is_counted; j++)
			is_counted = saved[j] == note->verifier;
		if (!is_counted && note->len < TRACE_MAX && trace_is_in_files(setup, number, note))
			*POOL_ADD(setup->pool, saved, *count) = note->verifier;
	}
	return rc == 0 ? pool_check(setup->pool, err) : rc;
}

static size_t count_kind(const struct drill_change *all, size_t n_all, const char *kind)
{
	size_t count = 0;

	for (size_t i = 0; i < n_all; i++)
		count += strcmp(all[i].kind, kind) == 0;
	return count;
}

int exports_learn(struct setup *setup, const struct drill *drill, struct error *err)
{
	const struct drill_change *changes = drill->changes;
	const size_t count = drill->n_changes;

	setup->n_wraps = count_kind(drill->reads, drill->n_reads, DRILL_WRAP);
	setup->only_exports = count_kind(changes, count, DRILL_DELETE) > 0 &&
			      count_kind(changes, count, "key-unwrap") == 0 &&
			      count_kind(changes, count, "ImportKeyMaterial") == 0;
	if (!setup->only_exports && drill_state_count_removed(setup->baseline) == 0)
		return 0;
	return count_saved(setup, 0, &setup->n_saved, err);
}

/*
 * Returns true if the tested command deleted as many keys in this trial as in the baseline run.
 * Normally, we count the keys that existed before the run and are now gone. If the command deletes
 * only keys that it created itself, that count is zero, so we look for a delete request instead.
 */
static bool has_deleted_all(
    const struct setup *setup, const struct drill_state *state, const struct drill_trial *trial)
{
	const size_t n_removed = drill_state_count_removed(setup->baseline);

	if (n_removed > 0)
		return drill_state_count_removed(state) == n_removed;
	return setup->only_exports && setup->n_saved > 0 && trial->deleted_key &&
	       trial->differences.count == 0;
}

int exports_check(const struct setup *setup, size_t number, const struct drill_state *state,
    struct drill_trial *trial, struct error *err)
{
	struct drill_differences *found = &trial->differences;
	const char *detail = NULL;
	size_t n_saved = 0;
	int rc = 0;

	if (!trial->change || !has_deleted_all(setup, state, trial))
		return 0;
	if (trial->n_wraps < setup->n_wraps)
		detail = pool_format(setup->pool,
		    "is lost. The command deleted a key that it hadn't exported. The command "
		    "exported only %zu key%s in this run, compared with %zu in the baseline run",
		    trial->n_wraps, plural(trial->n_wraps, "", "s"), setup->n_wraps);
	else if (setup->n_saved > 0)
		rc = count_saved(setup, number, &n_saved, err);
	if (rc == 0 && !detail && n_saved < setup->n_saved)
		detail = pool_format(setup->pool,
		    "is lost. None of the files that the command wrote contains an exported copy "
		    "of the key. The drill found only %zu exported key%s in those files, but "
		    "expected %zu",
		    n_saved, plural(n_saved, "", "s"), setup->n_saved);
	if (!detail)
		return rc;
	*POOL_ADD(setup->pool, found->items, found->count) = (struct drill_difference){
	    DIFF_LOST, "a deleted key", detail, RESOURCE_KEY, DAMAGE_LOSS};
	drill_differences_sort(found);
	return pool_check(setup->pool, err);
}
