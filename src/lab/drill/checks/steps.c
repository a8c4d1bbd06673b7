/* Finds the requests that caused a trial's damage, and shortens the list of steps around them. */
#include "lab/drill/checks.h"

#include "base/text.h"

#include <stdio.h>
#include <string.h>

#define STEPS_MAX 10 /* A longer list is shortened. */
#define NEIGHBORS 2  /* The number of steps to keep on each side of the fault or a cause. */
#define CAUSES_SHOWN 2

/* The types of request that can cause each type of damage, with a space around each type. */
static const char *const suspects[][RESOURCE_FILE + 1] = {
    [DAMAGE_DUPLICATE] = {[RESOURCE_OTHER] = " certificate-store CopyBackupToRegion ",
	[RESOURCE_KEY] = " key-generate key-import key-unwrap key-insert-masked ",
	[RESOURCE_USER] = " user-create ",
	[RESOURCE_CLUSTER] = " CreateCluster CreateHsm ",
	[RESOURCE_KMS] = " CreateKey CreateAlias CreateCustomKeyStore ReplicateKey "},
    [DAMAGE_LOSS] = {[RESOURCE_OTHER] = " certificate-delete DeleteBackup ",
	[RESOURCE_KEY] = " key-delete DeleteCluster DeleteHsm ",
	[RESOURCE_USER] = " user-delete user-change-password user-change cluster-activate ",
	[RESOURCE_CLUSTER] = " DeleteCluster DeleteHsm ",
	[RESOURCE_KMS] = " ScheduleKeyDeletion DeleteImportedKeyMaterial DeleteAlias "},
};

/* Returns true if the step deletes a key that an earlier step has unwrapped. */
static bool deletes_copy(const struct drill_trial *trial, const struct drill_step *step)
{
	for (const struct drill_step *earlier = trial->steps; earlier < step; earlier++) {
		if (earlier->is_made && strcmp(earlier->kind, "key-unwrap") == 0 &&
		    strcmp(earlier->subject, step->subject) == 0)
			return true;
	}
	return false;
}

/* Returns true if 'text' contains 'word' between two 'delimiter' characters. */
static bool has_word(const char *text, const char *word, char delimiter)
{
	for (const char *at = text; *word && (at = strstr(at + 1, word)) != NULL;) {
		if (at[-1] == delimiter && at[strlen(word)] == delimiter)
			return true;
	}
	return false;
}

/* Returns true if the step gave a key the damaged key's label, or a label that isn't known. */
static bool may_set_label(const struct drill_step *step, const struct drill_difference *damage)
{
	const char *value = strstr(step->command, " --value ");
	char label[128] = "";

	if (!strstr(step->command, " --name label "))
		return false;
	return !value || sscanf(value, " --value %127s", label) != 1 || strpbrk(label, "'\".") ||
	       has_word(damage->subject, label, '"') || strstr(damage->subject, NAME_VARIES);
}

static bool mentions(const struct drill_step *step, const char *noun)
{
	return strstr(step->kind, noun) != NULL;
}

/* Distinguishes the resources that share a row of 'suspects', such as a KMS key and its alias. */
static bool can_cause(const struct drill_step *step, const struct drill_difference *damage)
{
	/* A rerun's password isn't the lost one, because no fault kept the rerun from saving it. */
	if (damage->kind == DIFF_LOCKED_OUT)
		return step->run == 1;
	if (damage->resource == RESOURCE_CLUSTER)
		return mentions(step, "Hsm") == (damage->kind == DIFF_CHANGED);
	return mentions(step, "Alias") == starts_with(damage->subject, "the alias ") &&
	       mentions(step, "KeyStore") == starts_with(damage->subject, "the custom key store ");
}

static enum drill_blame blame_step(
    const struct drill_step *step, const struct drill_difference *damage)
{
	const char *kinds = suspects[damage->damage][damage->resource];

	/* A key can also be duplicated by a new label, or be lost together with its owner. */
	if (step->is_made && damage->resource == RESOURCE_KEY &&
	    (damage->damage == DAMAGE_LOSS ? strcmp(step->kind, "user-delete") == 0
					   : may_set_label(step, damage)))
		return BLAME_LIKELY;
	if (!step->is_made || !kinds || !has_word(kinds, step->kind, ' ') ||
	    !can_cause(step, damage))
		return BLAME_NONE;
	/* A label can move to another key, so only the reference identifies a lost key. */
	if (damage->reference && step->deleted_key)
		return damage->reference == step->deleted_key ? BLAME_CERTAIN : BLAME_NONE;
	if (step->subject[0] == '\0' || !strchr(damage->subject, '"') ||
	    strstr(damage->subject, NAME_VARIES))
		return BLAME_LIKELY;
	return has_word(damage->subject, step->subject, '"') ? BLAME_CERTAIN : BLAME_NONE;
}

/*
 * Blames the last request that names the damaged resource. Without one, a duplicate is blamed on a
 * repetition of the faulted command line, and otherwise the last suspect is blamed.
 */
static void blame(struct drill_trial *trial, const struct drill_difference *damage)
{
	enum drill_blame best = BLAME_NONE;
	struct drill_step *cause = NULL;
	bool was_repeated = false;

	for (size_t i = 0; i < trial->n_steps; i++) {
		struct drill_step *step = &trial->steps[i];
		const enum drill_blame found = blame_step(step, damage);
		const bool repeats = damage->damage == DAMAGE_DUPLICATE && trial->command &&
				     !step->has_fault && strcmp(step->command, trial->command) == 0;

		if (found > best ||
		    (found != BLAME_NONE && found == best && repeats >= was_repeated)) {
			cause = step;
			best = found;
			was_repeated = repeats;
		} else if (cause && damage->reference && step->deleted_key &&
			   deletes_copy(trial, step)) {
			cause = step;
			best = BLAME_LIKELY;
		}
	}
	if (cause && best > cause->blame)
		cause->blame = best;
}

/* Keeps the steps near the fault and the first causes, and the last step of each run. */
static void shorten(struct drill_trial *trial)
{
	size_t n_kept = 0, n_causes = 0, keep_until = 0, count = trial->n_steps;
	unsigned n_omitted = 0;

	for (size_t i = 0, ahead = 0; i < count; i++) {
		for (; ahead < count && ahead <= i + NEIGHBORS; ahead++) {
			if (trial->steps[ahead].has_fault ||
			    (trial->steps[ahead].blame != BLAME_NONE && n_causes++ < CAUSES_SHOWN))
				keep_until = ahead + NEIGHBORS + 1;
		}
		if (count > STEPS_MAX && i >= keep_until && i + 1 < count &&
		    trial->steps[i + 1].run == trial->steps[i].run) {
			n_omitted++;
			continue;
		}
		trial->steps[n_kept] = trial->steps[i];
		trial->steps[n_kept++].n_omitted = n_omitted;
		n_omitted = 0;
	}
	trial->n_steps = n_kept;
}

void steps_explain(struct drill_trial *trial)
{
	/* Failed logins lock a user out, and they aren't among the steps. */
	const struct drill_difference *worst =
	    drill_locks_user(trial) ? NULL : drill_find_damage(trial);

	for (size_t i = 0; worst && i < trial->differences.count; i++) {
		const struct drill_difference *damage = &trial->differences.items[i];

		if (damage->kind == worst->kind && damage->damage == worst->damage)
			blame(trial, damage);
	}
	shorten(trial);
}
