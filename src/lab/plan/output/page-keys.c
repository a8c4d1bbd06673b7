/* Writes the sections of a plan that describe individual keys. */
#include "lab/plan/output/page.h"

#include "base/plural.h"
#include "lab/plan/words.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

/*
 * The document starts with a summary of the keys that won't be migrated. These limits keep that
 * summary short.
 */
#define REASONS_MAX 4
#define LABELS_MAX 3
/* Maximum label width. A key with a longer label is identified by its key reference instead. */
#define LABEL_WIDTH 48

#define EXCLUDED "excluded"
#define METHOD_SIZE 48

static bool has_unmigrated_keys(const struct plan_decision *decision)
{
	return decision->n_keys > 0 && !route_moves(decision->route);
}

static unsigned rank(const struct plan_decision *decision)
{
	if (decision->is_exclusion || decision->is_leftover)
		return 2;
	return decision->route == ROUTE_UNDECIDED ? 1 : 0;
}

/*
 * Returns true if key group 'a' is listed before group 'b'. Keys that can't be migrated come first,
 * then keys that have no migration method yet, and then excluded keys. Within each category, larger
 * groups come first.
 */
static bool is_before(const struct plan_decision *a, const struct plan_decision *b)
{
	if (rank(a) != rank(b))
		return rank(a) < rank(b);
	return a->n_keys != b->n_keys ? a->n_keys > b->n_keys : a < b;
}

/*
 * Returns the group of unmigrated keys that follows 'last', or the first group if 'last' is NULL.
 */
static const struct plan_decision *next_reason(
    const struct plan *plan, const struct plan_decision *last)
{
	const struct plan_decision *next = NULL;

	for (size_t i = 0; i < plan->n_decisions; i++) {
		const struct plan_decision *at = &plan->decisions[i];

		if (has_unmigrated_keys(at) && (!last || is_before(last, at)) &&
		    (!next || is_before(at, next)))
			next = at;
	}
	return next;
}

static void say_key(struct page *page, const struct plan_key *key)
{
	const char *label = key->record->label;
	const char *quote = page->form == PAGE_TEXT ? "\"" : "";
	char reference[KEY_REFERENCE_SIZE];

	if (*label == '\0' || strlen(label) > LABEL_WIDTH) {
		page_quote(page, key_reference_text(key->record->reference, reference));
		return;
	}
	page_say(page, "%s", quote);
	page_quote(page, label);
	page_say(page, "%s", quote);
}

static void say_first_keys(struct page *page, const struct plan *plan, size_t decision)
{
	size_t named = 0;

	for (size_t i = 0; i < plan->n_keys && named < LABELS_MAX; i++) {
		if (plan->keys[i].decision != decision)
			continue;
		page_say(page, "%s", named++ > 0 ? ", " : "");
		say_key(page, &plan->keys[i]);
	}
	page_say(page, "%s", plural_and_more(plan->decisions[decision].n_keys, named).text);
}

static void say_reason(struct page *page, const struct plan_decision *decision)
{
	page_say_visible(page, decision->reason);
	if (decision->guess)
		page_say(page, " This result depends on a guess (see the Assumptions section).");
}

/* Says why a group of keys won't be migrated, in the color of that outcome. */
static void say_outcome(struct page *page, const struct plan_decision *group)
{
	const char *outcome = group->is_exclusion               ? "Excluded"
			      : group->is_leftover              ? "Left over"
			      : group->route == ROUTE_UNDECIDED ? "Undecided"
								: "Can't be migrated";

	page_say_toned(page, rank(group) == 0 ? PAGE_BAD : PAGE_WARNING, outcome);
}

static void put_reason(
    struct page *page, const struct plan *plan, const struct plan_decision *group)
{
	say_outcome(page, group);
	page_say(page, ": ");
	if (group->n_keys == 1)
		page_say(page, "key ");
	else
		page_say(page, "%zu keys (", group->n_keys);
	say_first_keys(page, plan, (size_t)(group - plan->decisions));
	page_say(page, group->n_keys == 1 ? ". " : "). ");
	say_reason(page, group);
	page_end_block(page, PAGE_PARAGRAPH);
}

static size_t count_filtered(const struct plan *plan)
{
	size_t count = 0;

	for (size_t i = plan->n_keys; i < plan_count_source_keys(plan); i++)
		count += plan_key_outcome(plan, i) == OUTCOME_EXCLUDED;
	return count;
}

void plan_put_unmigrated_keys(struct page *page, const struct plan *plan)
{
	const struct plan_decision *group = next_reason(plan, NULL);
	const size_t filtered = count_filtered(plan);
	size_t left = plan->n_keys - plan->n_moving;

	for (size_t shown = 0; group && shown < REASONS_MAX; shown++) {
		put_reason(page, plan, group);
		left -= group->n_keys;
		group = next_reason(plan, group);
	}
	if (left > 0)
		page_put(page, PAGE_PARAGRAPH,
		    "In addition, %zu %s won't be migrated. For the reasons, see the Keys section.",
		    COUNTED(left, "key"));
	if (filtered > 0)
		page_put(
		    page, PAGE_PARAGRAPH, "Your filter excludes %zu %s.", COUNTED(filtered, "key"));
}

static void say_type(struct page *page, const struct key_record *key)
{
	const struct key_spec *spec = &key->spec;

	if (spec->type == KEY_EC)
		page_say(page, "EC %s", key_curve_name(spec->curve));
	else if (spec->type == KEY_ML_DSA)
		page_say(page, "%s", mldsa_algorithm_name(spec->mldsa_algorithm));
	else if (spec->type == KEY_DES3)
		page_say(page, "3DES");
	else if (spec->size == 0)
		page_say(page, "%s", key_type_name(spec->type));
	else if (spec->type == KEY_AES)
		page_say(page, "AES-%u", (unsigned)spec->size * CHAR_BIT);
	else if (spec->type == KEY_RSA)
		page_say(page, "RSA-%u", (unsigned)spec->size);
	else
		page_say(page, key->class == KEY_CLASS_SECRET ? "%u-byte %s" : "%u-bit %s",
		    (unsigned)spec->size, key_type_name(spec->type));
	if (key->class != KEY_CLASS_SECRET)
		page_say(page, key->class == KEY_CLASS_PUBLIC ? " public" : " private");
}

/* Writes the Label, Owner, Type, and Reference cells. */
static void put_key_cells(struct page *page, const struct key_record *key)
{
	char reference[KEY_REFERENCE_SIZE];

	page_put_quoted(page, key->label);
	page_put_quoted(page, key->owner);
	if (key_is_described(key))
		say_type(page, key);
	else
		page_say(page, "unknown");
	page_end_block(page, PAGE_CELL);
	page_put_quoted(page, key_reference_text(key->reference, reference));
}

static const char *method_name(const struct plan_decision *decision)
{
	return decision->is_exclusion ? EXCLUDED : route_name(decision->route);
}

/*
 * Returns the name of the group's migration method, such as "wrap". If several groups use that
 * method, adds a number to distinguish them, as in "wrap (2)".
 */
static const char *name_group(
    const struct plan *plan, const struct plan_decision *group, char text[METHOD_SIZE])
{
	size_t count = 0, number = 0;

	for (const struct plan_decision *at = plan->decisions;
	    at < plan->decisions + plan->n_decisions; at++) {
		count += at->n_keys > 0 && strcmp(method_name(at), method_name(group)) == 0;
		number = at == group ? count : number;
	}
	if (count == 1)
		return method_name(group);
	(void)snprintf(text, METHOD_SIZE, "%s (%zu)", method_name(group), number);
	return text;
}

static void put_rows(struct page *page, const struct plan *plan, const struct plan_decision *group)
{
	char text[METHOD_SIZE];
	const char *method = name_group(plan, group, text);

	for (size_t i = 0; i < plan->n_keys; i++) {
		if (&plan->decisions[plan->keys[i].decision] != group)
			continue;
		put_key_cells(page, plan->keys[i].record);
		page_say(page, "%s", method);
		if (!route_moves(group->route) && rank(group) == 0) {
			page_say(page, ": ");
			say_outcome(page, group);
		}
		page_end_block(page, PAGE_CELL);
	}
}

static void put_legend(
    struct page *page, const struct plan *plan, const struct plan_decision *group)
{
	char text[METHOD_SIZE];

	if (!route_moves(group->route) && !group->is_exclusion)
		page_say(page, "Not migrated. ");
	say_reason(page, group);
	page_fact(page, name_group(plan, group, text));
}

/*
 * Calls 'visit' for each group of keys that have the same migration method and reason. Keys that
 * aren't migrated are visited first.
 */
static void each_group(struct page *page, const struct plan *plan,
    void (*visit)(struct page *, const struct plan *, const struct plan_decision *))
{
	for (unsigned step = 0; step < ROUTES; step++) {
		const enum route route = (enum route)((ROUTE_ROTATE + step) % ROUTES);

		for (size_t i = 0; i < plan->n_decisions; i++) {
			if (plan->decisions[i].route == route && plan->decisions[i].n_keys > 0)
				visit(page, plan, &plan->decisions[i]);
		}
	}
}

void plan_put_keys(struct page *page, const struct plan *plan)
{
	static const char *const heads[] = {"Label", "Owner", "Type", "Reference", "Method"};
	size_t filtered = 0;

	if (plan_count_source_keys(plan) == 0)
		return;
	page_put(page, PAGE_HEADING, "Keys");
	page_table(page, heads, ARRAY_LENGTH(heads));
	each_group(page, plan, put_rows);
	for (size_t i = 0; i < plan->other_keys.count; i++) {
		const struct plan_key *key = &plan->other_keys.rows[i];

		filtered += key->waiver != WAIVER_NONE;
		put_key_cells(page, key->record);
		page_put(page, PAGE_CELL, key->waiver != WAIVER_NONE ? "not selected" : "unknown");
	}
	page_end_table(page);
	each_group(page, plan, put_legend);
	if (filtered > 0) {
		page_say(page, plan_carries_all_keys(plan)
				   ? "You excluded the key, so the runbook doesn't verify it. The "
				     "key is migrated anyway, because this migration method always "
				     "includes every key."
				   : "You excluded the key from this plan, so the runbook doesn't "
				     "copy or verify it.");
		page_fact(page, "not selected");
	}
	if (filtered < plan->other_keys.count) {
		page_say(page, "The runbook can't copy or verify the key, because the inventory is "
			       "missing the key's details.");
		page_fact(page, "unknown");
	}
}

void plan_put_destination_keys(struct page *page, const struct plan *plan)
{
	static const char *const heads[] = {
	    "Label", "Owner", "Type", "Reference", "Possible source key"};
	char reference[KEY_REFERENCE_SIZE];

	if (plan->destination_keys.count == 0)
		return;
	page_put(page, PAGE_HEADING, "Other keys on the destination");
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < plan->destination_keys.count; i++) {
		const struct plan_key *key = &plan->destination_keys.rows[i];

		put_key_cells(page, key->record);
		if (key->possible_copy != 0)
			page_quote(page, key_reference_text(key->possible_copy, reference));
		page_end_block(page, PAGE_CELL);
	}
	page_end_table(page);
}
