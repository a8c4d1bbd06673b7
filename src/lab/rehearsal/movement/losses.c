/*
 * Finds the users, keys, and settings that were lost because a backup or a new HSM was copied from
 * an HSM that was out of sync.
 */
#include "base/array.h"
#include "base/error.h"
#include "estate/backup/origin.h"
#include "lab/rehearsal/movement/private.h"
#include "store/rows/journal.h"

#include <stdlib.h>
#include <string.h>

/*
 * Records the users, keys, and settings that were lost when a backup or a new HSM was created. Each
 * is copied from a single HSM, so it omits anything that is missing from that HSM. Takes ownership
 * of the names in 'origin'.
 */
static void add_losses(
    struct movement *movement, const struct note_row *note, struct backup_origin *origin)
{
	for (size_t i = 0; i < origin->lacks.count; i++) {
		struct movement_loss *loss =
		    POOL_ADD(&movement->pool, movement->losses, movement->n_losses);

		loss->copy = (enum copy_kind)note->count;
		memcpy(loss->cluster_id, note->cluster_id, sizeof(loss->cluster_id));
		memcpy(loss->hsm_id, origin->hsm_id, sizeof(loss->hsm_id));
		loss->lack = origin->lacks.items[i];
		if (!movement->pool.failed)
			origin->lacks.items[i].name = NULL;
	}
}

static int compare_losses(const struct movement_loss *x, const struct movement_loss *y)
{
	int order = COMPARE(x->copy, y->copy);

	if (order == 0)
		order = strcmp(x->cluster_id, y->cluster_id);
	if (order == 0)
		order = COMPARE(lack_kind_rank(x->lack.kind), lack_kind_rank(y->lack.kind));
	if (order == 0)
		order = strcmp(x->lack.name, y->lack.name);
	return order != 0 ? order : COMPARE(x->lack.reference, y->lack.reference);
}

static int by_loss_and_hsm(const void *a, const void *b)
{
	const struct movement_loss *x = a, *y = b;
	const int order = compare_losses(x, y);

	return order != 0 ? order : strcmp(x->hsm_id, y->hsm_id);
}

/*
 * Sorts the list of lost users, keys, and settings, and removes duplicates. Duplicates occur
 * because an item is recorded again for each new HSM and each periodic backup.
 */
static void drop_repeats(struct movement *movement)
{
	size_t kept = 0;

	array_sort(
	    movement->losses, movement->n_losses, sizeof(*movement->losses), by_loss_and_hsm);
	for (size_t i = 0; i < movement->n_losses; i++) {
		struct movement_loss loss = movement->losses[i];

		if (kept > 0 && compare_losses(&movement->losses[kept - 1], &loss) == 0)
			free(loss.lack.name);
		else
			movement->losses[kept++] = loss;
	}
	movement->n_losses = kept;
}

static bool is_in_place(
    const struct movement *movement, const char *cluster_id, enum in_place in_place)
{
	for (size_t i = 0; i < movement->n_sites; i++) {
		if (strcmp(movement->sites[i].id, cluster_id) == 0)
			return movement->sites[i].in_place == in_place;
	}
	return false;
}

static bool fails_migration(const struct movement *movement, const struct movement_loss *loss)
{
	if (loss->copy == COPY_MIGRATION)
		return is_in_place(movement, loss->cluster_id, IN_PLACE_DONE);
	return loss->copy == COPY_CLONE && loss->lack.kind != LACK_KEY;
}

int survey_find_losses(
    struct survey *survey, const struct note_row *notes, size_t count, struct error *err)
{
	struct movement *movement = survey->movement;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct backup_origin origin;

		if (notes[i].kind != NOTE_LACKS || notes[i].count >= COPY_KINDS)
			continue;
		/*
		 * Ignore data that was lost in an in-place migration if that migration was rolled
		 * back. If the data is still missing after the rollback, a separate record reports
		 * it.
		 */
		if (notes[i].count == COPY_MIGRATION &&
		    is_in_place(movement, notes[i].cluster_id, IN_PLACE_ROLLED_BACK))
			continue;
		rc = origin_parse(notes[i].name, &origin, err);
		if (rc == 0)
			add_losses(movement, &notes[i], &origin);
		lacks_done(&origin.lacks);
	}
	drop_repeats(movement);
	for (size_t i = 0; i < movement->n_losses; i++) {
		movement->losses[i].affects_verdict =
		    fails_migration(movement, &movement->losses[i]);
		movement->n_lost += movement->losses[i].affects_verdict;
	}
	return rc;
}
