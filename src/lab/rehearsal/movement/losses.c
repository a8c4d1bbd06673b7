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

bool survey_is_type_change(const struct note_row *note, const char *cluster_id)
{
	return note->kind == CHANGE_MODIFY_CLUSTER && note->count > 0 &&
	       strcmp(note->cluster_id, cluster_id) == 0;
}

/* Returns the last of the notes that requests a migration or rollback of the cluster, or NULL. */
static const struct note_row *find_last_request(
    const struct note_row *notes, size_t count, const char *cluster_id)
{
	while (count-- > 0) {
		if (survey_is_type_change(&notes[count], cluster_id))
			return &notes[count];
	}
	return NULL;
}

static bool fails_migration(const struct movement_site *site, const struct movement_loss *loss)
{
	/* A second migration starts from what the rollback restored, and so inherits its losses. */
	if (loss->copy == COPY_MIGRATION || loss->copy == COPY_ROLLBACK)
		return site->in_place == IN_PLACE_DONE;
	return loss->copy == COPY_CLONE && loss->lack.kind != LACK_KEY;
}

/*
 * Records the users, keys, and settings that were lost when a backup or a new HSM was created. Each
 * is copied from a single HSM, so it omits anything that is missing from that HSM. 'request' is the
 * cluster's last change of HSM type before 'note', or NULL.
 */
static int add_losses(struct survey *survey, size_t site, const struct note_row *note,
    const struct note_row *request, struct error *err)
{
	struct movement *movement = survey->movement;
	struct backup_origin origin;
	const int rc = origin_parse(note->name, &origin, err);

	for (size_t i = 0; rc == 0 && i < origin.lacks.count; i++) {
		struct movement_loss loss = {
		    .copy = (enum copy_kind)note->count, .lack = origin.lacks.items[i]};

		loss.affects_verdict = fails_migration(&movement->sites[site], &loss);
		if (loss.affects_verdict &&
		    !survey_loss_remains(survey, site, &loss.lack, request ? request->entry : 0))
			continue;
		memcpy(loss.cluster_id, note->cluster_id, sizeof(loss.cluster_id));
		memcpy(loss.hsm_id, origin.hsm_id, sizeof(loss.hsm_id));
		*POOL_ADD(&movement->pool, movement->losses, movement->n_losses) = loss;
		if (!movement->pool.failed)
			origin.lacks.items[i].name = NULL;
	}
	lacks_done(&origin.lacks);
	return rc;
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

int survey_find_losses(
    struct survey *survey, const struct note_row *notes, size_t count, struct error *err)
{
	struct movement *movement = survey->movement;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < count; i++) {
		const struct note_row *note = &notes[i];
		size_t site = NO_SITE;

		if (note->kind == NOTE_LACKS && note->count < COPY_KINDS)
			rc = survey_find_site(survey, note->cluster_id, &site, err);
		if (site == NO_SITE)
			continue;
		/*
		 * Ignore data that was lost in an in-place migration if that migration was rolled
		 * back. If the data is still missing after the rollback, a separate record reports
		 * it.
		 */
		if (note->count == COPY_MIGRATION &&
		    (movement->sites[site].in_place == IN_PLACE_ROLLED_BACK ||
			find_last_request(note, count - i, note->cluster_id)))
			continue;
		rc = add_losses(
		    survey, site, note, find_last_request(notes, i, note->cluster_id), err);
	}
	drop_repeats(movement);
	for (size_t i = 0; i < movement->n_losses; i++)
		movement->n_lost += movement->losses[i].affects_verdict;
	return rc;
}
