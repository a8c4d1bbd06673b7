/*
 * Defines the names and sentences that all output formats of the report use to describe migrated
 * keys.
 */
#include "base/time.h"
#include "lab/rehearsal/private.h"
#include "lab/verdict.h"

#include <assert.h>

const struct words outcome_words[OUTCOMES] = {
    [OUTCOME_DELETED] = {"deleted", "Deleted"},
    [OUTCOME_LEFT] = {"left", "Not migrated"},
    [OUTCOME_MOVED] = {"moved", "Migrated"},
    [OUTCOME_ARRIVED] = {"arrived", "Imported"},
    [OUTCOME_LEFT_OVER] = {"left-over", "Leftover"},
    [OUTCOME_UNKNOWN] = {"unknown", "Unknown"},
};

const struct words route_words[MOVEMENT_ROUTES] = {
    [MOVED_IN_PLACE] = {"in-place", "migrated in place"},
    [MOVED_BY_RESTORE] = {"restore", "restored from a backup"},
    [MOVED_BY_REPLICATE] = {"replicate", "replicated"},
    [MOVED_BY_WRAP] = {"wrap", "wrapped and unwrapped"},
    [MOVED_BY_IMPORT] = {"pem", "exported and imported as PEM"},
    [MOVED_TO_KMS] = {"kms", "imported into KMS"},
    [MOVED_EARLIER] = {"already-there", "already on the destination"},
    [MOVED_UNTRACED] = {"unknown", "copied by an unknown method"},
};

/*
 * The JSON name and display text of each operation that copies an HSM's contents. The report
 * appends a cluster ID to the display text.
 */
const struct words copy_words[COPY_KINDS] = {
    [COPY_MIGRATION] = {"in-place", "In-place migration of"},
    [COPY_ROLLBACK] = {"rollback", "Rollback of"},
    [COPY_CLONE] = {"restore", "Restored cluster"},
    [COPY_NEW_HSM] = {"new-hsm", "New HSM in"},
    [COPY_BACKUP] = {"backup", "Backup of"},
};

#define DOWNGRADE_ROW(constant, name, subject, text) [constant] = {name, subject, text},
const struct downgrade_words downgrade_words[DOWNGRADE_KINDS] = {EACH_DOWNGRADE(DOWNGRADE_ROW)};

#define PRESUMPTION_ROW(constant, name, text) [constant] = {name, text},
const struct words presumption_words[PRESUMPTIONS] = {EACH_PRESUMPTION(PRESUMPTION_ROW)};

const char *rehearsal_format_time(int64_t time, char text[TIME_TEXT_SIZE])
{
	return time_format(time, "%F %R UTC", text);
}

/*
 * Returns the total number of keys in a migration: all keys on the source clusters, plus any keys
 * that were deleted from other clusters.
 */
static size_t movement_total(const struct movement *movement)
{
	return movement->counts[OUTCOME_MOVED] + movement->counts[OUTCOME_LEFT] +
	       movement->counts[OUTCOME_DELETED] + movement->counts[OUTCOME_UNKNOWN];
}

bool movement_has_twins(const struct movement *movement)
{
	for (size_t i = 0; i < movement->n_sites; i++) {
		if (movement->sites[i].is_twin)
			return true;
	}
	return false;
}

static void write_counts(const struct movement *movement, struct bytes *out)
{
	const size_t total = movement_total(movement), migrated = movement->counts[OUTCOME_MOVED];
	const size_t source_only = movement->counts[OUTCOME_LEFT] - movement->n_deleted_from_source;

	if (total == 0)
		bytes_append_text(out, "The source had no keys to migrate.");
	else
		verdict_append_key_counts(out, migrated, total, source_only);
}

static void write_result(const struct movement *movement, struct bytes *out)
{
	const size_t imported = movement->counts[OUTCOME_ARRIVED];

	switch (movement->verdict) {
	case VERDICT_UNKNOWN:
		bytes_append_text(out,
		    "localhsm can't tell whether all keys were migrated, because the journal "
		    "doesn't show which keys existed before the rehearsal.");
		break;
	case VERDICT_NO_MIGRATION:
		if (imported > 0)
			bytes_append_format(out,
			    imported == 1 ? "%zu key was imported from outside the estate."
					  : "%zu keys were imported from outside the estate.",
			    imported);
		else
			bytes_append_text(out, "No keys were migrated.");
		break;
	case VERDICT_ROLLED_BACK:
		bytes_append_text(out, "The in-place migration was rolled back.");
		break;
	case VERDICT_RUNNING:
		bytes_append_text(out, "An in-place migration or its rollback is still running.");
		break;
	case VERDICT_ALL_MOVED:
	case VERDICT_KEYS_UNKNOWN:
	case VERDICT_KEYS_LEFT:
	case VERDICT_KEYS_DELETED:
	case VERDICT_LOST:
		write_counts(movement, out);
		break;
	}
}

static void write_losses(const struct movement *movement, struct bytes *out)
{
	const struct movement_loss *first = movement->losses;
	const size_t others = movement->n_lost - 1;

	assert(movement->n_lost > 0);
	while (!first->affects_verdict)
		first++;
	bytes_append_text(out, " The migration ");
	lack_write(&first->lack, LACK_AS_OUTCOME, out);
	bytes_append_char(out, '.');
	if (others > 0)
		bytes_append_format(out,
		    others == 1 ? " The full report lists %zu more item that was lost."
				: " The full report lists %zu more items that were lost.",
		    others);
}

static void write_rollbacks(const struct movement *movement, struct bytes *out)
{
	for (size_t i = 0; i < movement->n_sites; i++) {
		const struct movement_site *site = &movement->sites[i];

		if (site->was_rolled_back)
			bytes_append_format(out,
			    site->in_place != IN_PLACE_ROLLED_BACK
				? " An earlier in-place migration of %s was rolled back."
				: " The in-place migration of %s was rolled back.",
			    site->id);
	}
}

void movement_headline(const struct movement *movement, struct bytes *out)
{
	const size_t deleted = movement->counts[OUTCOME_DELETED];
	const size_t elsewhere = movement->n_deleted_from_source;
	const size_t unknown = movement->counts[OUTCOME_UNKNOWN];

	write_result(movement, out);
	if (movement->verdict != VERDICT_ROLLED_BACK)
		write_rollbacks(movement, out);
	if (deleted > 0)
		bytes_append_format(out,
		    deleted == 1 ? " %zu key was deleted without being migrated."
				 : " %zu keys were deleted without being migrated.",
		    deleted);
	if (elsewhere > 0)
		bytes_append_format(out,
		    elsewhere == 1 ? " %zu key is on neither the source nor the destination."
				   : " %zu keys are on neither the source nor the destination.",
		    elsewhere);
	if (unknown > 0)
		bytes_append_format(out,
		    unknown == 1
			? " %zu key couldn't be checked, so it might exist only on the source."
			: " %zu keys couldn't be checked, so they might exist only on the source.",
		    unknown);
	if (movement->n_lost > 0)
		write_losses(movement, out);
	if (movement->n_downgrades > 0)
		bytes_append_text(out, " Some security settings were weakened.");
	if (movement->gaps > 0)
		bytes_append_text(
		    out, " The result is incomplete, because the inventory is missing data.");
}

enum recovery_method movement_recovery_method(const struct movement_site *site)
{
	const struct rollback *rollback = &site->rollback;

	if (site->in_place == IN_PLACE_ROLLED_BACK && !site->is_source)
		return RECOVERY_ROLLED_BACK;
	if (rollback->rollback_until != 0 && !site->is_deleted)
		return rollback->can_roll_back ? RECOVERY_IN_PLACE : RECOVERY_EXPIRED;
	if (rollback->n_gone > 0)
		return rollback->n_in_backups > 0 ? RECOVERY_BACKUP : RECOVERY_NONE;
	return site->is_source && !site->is_deleted ? RECOVERY_SOURCE : RECOVERY_NOT_NEEDED;
}
