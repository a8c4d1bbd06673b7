/* Compares a trial's final state with the baseline, and describes each difference in words. */
#include "lab/drill/state/private.h"

#include "base/plural.h"
#include "localhsm/key.h"

#include <assert.h>

struct state_comparison {
	struct pool *pool;
	const struct drill_state *baseline, *state;
	struct drill_differences found;
	struct bytes detail; /* Accumulates the description of the next difference. */
};

static struct drill_difference *report(struct state_comparison *c, enum drill_difference_kind kind,
    const struct state_item *item, enum drill_damage damage)
{
	struct drill_difference *found = POOL_ADD(c->pool, c->found.items, c->found.count);

	*found = (struct drill_difference){kind, pool_text(c->pool, item->subject),
	    pool_take(c->pool, &c->detail), item->resource, damage,
	    .has_mixed_names = item->has_mixed_names};
	return found;
}

/*
 * Returns true if the trial destroyed key material that still exists after the baseline run. A
 * private key counts as lost even if its public key remains.
 */
static bool is_lost(const struct state_comparison *c, const struct known_value *old)
{
	const struct known_value *baseline = state_find_value(c->baseline, old->text);
	const struct known_value *kept = state_find_value(c->state, old->text);
	enum material_kind left = kept ? kept->material : NO_MATERIAL;

	return baseline && left < baseline->material && left < old->material;
}

bool drill_state_has_key(const struct drill_state *state, uint64_t reference)
{
	char text[KEY_REFERENCE_SIZE];

	return state_find_value(state, key_reference_text(reference, text)) != NULL;
}

bool drill_state_has_material(const struct drill_state *state, uint64_t reference)
{
	for (size_t i = 0; i < state->start->n_items; i++) {
		const struct state_item *item = &state->start->items[i];
		const struct known_value *kept;

		if (item->resource != RESOURCE_KEY || item->reference != reference)
			continue;
		kept = state_find_value(state, item->material);
		return kept && kept->material == SECRET_MATERIAL;
	}
	return false;
}

bool drill_state_has_digest(
    const struct drill_state *state, const unsigned char digest[TRIAL_DIGEST_LEN])
{
	char text[2 * TRIAL_DIGEST_LEN + 1];
	const struct known_value *kept;

	for (size_t i = 0; i < TRIAL_DIGEST_LEN; i++)
		(void)snprintf(text + 2 * i, 3, "%02x", digest[i]);
	kept = state_find_value(state, text);
	return kept && kept->material == SECRET_MATERIAL;
}

bool drill_state_has_empty_cluster(const struct drill_state *state)
{
	for (size_t i = 0; i < state->n_items; i++) {
		if (state->items[i].resource == RESOURCE_CLUSTER &&
		    state->items[i].n_active_hsms == 0)
			return true;
	}
	return false;
}

size_t drill_state_count_removed(const struct drill_state *state)
{
	size_t count = 0;

	for (const struct known_value *old = state->start->values; old; old = old->next) {
		const struct known_value *kept = state_find_value(state, old->text);

		count += old->material == SECRET_MATERIAL &&
			 (!kept || kept->material != SECRET_MATERIAL);
	}
	return count;
}

/*
 * Appends a description of how a resource's property differs from its expected value, 'baseline'.
 * Both strings have the form "name=value". An empty string or an empty value means that the
 * property isn't set.
 */
static void append_change(struct bytes *out, const char *baseline, const char *actual)
{
	const char *wanted = *baseline ? strchr(baseline, '=') + 1 : "";
	const char *value = *actual ? strchr(actual, '=') + 1 : "";
	const char *shown = *value ? actual : baseline, *rest = strchr(shown, '=') + 1;

	bytes_append_format(out, "%s%s %s", out->len > 0 ? ", and " : "",
	    *value ? "has" : "does not have", *rest == *PHRASE_MARKER ? rest + 1 : shown);
	if (*value && *wanted)
		bytes_append_format(out, " instead of %s", wanted + (*wanted == *PHRASE_MARKER));
	else if (*value)
		bytes_append_text(out, " unexpectedly");
}

/*
 * Decides whether a change to a resource counts as damage. A cluster may gain or lose one HSM
 * without counting as damaged, because the tested command may have stopped while replacing that
 * HSM. Losing the last HSM does count as damage.
 */
static enum drill_damage classify_change(const struct state_comparison *c,
    const struct state_item *baseline, const struct state_item *item)
{
	const struct drill_state *start = c->state->start->unchanged;
	const struct state_item *old =
	    array_find(item, start->items, start->n_items, sizeof(*item), compare_texts);
	const size_t had = old ? old->n_active_hsms : 0;

	if (item->n_active_hsms > baseline->n_active_hsms && item->n_active_hsms > had + 1)
		return DAMAGE_DUPLICATE;
	if (item->n_active_hsms < baseline->n_active_hsms &&
	    (item->n_active_hsms + 1 < had || (item->n_active_hsms == 0 && had > 0)))
		return DAMAGE_LOSS;
	return item->is_unusable && !baseline->is_unusable && !(old && old->is_unusable)
		   ? DAMAGE_LOSS
		   : DAMAGE_NONE;
}

static void report_pair(
    struct state_comparison *c, const struct state_item *baseline, const struct state_item *item)
{
	const char *was = bytes_text(&baseline->inconsistency),
		   *is = bytes_text(&item->inconsistency);
	const enum drill_damage damage = classify_change(c, baseline, item);
	enum drill_difference_kind kind = DIFF_CHANGED;

	if (strcmp(was, is) != 0) {
		bytes_append_text(&c->detail, *is ? is : "is consistent across HSMs");
		if (*was)
			bytes_append_format(&c->detail,
			    ". By comparison, in the baseline run, this resource ends up "
			    "inconsistent because it %s",
			    was);
		else
			kind = DIFF_INCONSISTENT;
	} else {
		for (const char *a = bytes_text(&baseline->properties),
				*b = bytes_text(&item->properties);
		    *a || *b; a = state_next_property(a), b = state_next_property(b)) {
			if (strcmp(a, b) != 0)
				append_change(&c->detail, a, b);
		}
	}
	report(c, kind, item, damage)->is_locked =
	    item->resource == RESOURCE_USER && damage == DAMAGE_LOSS;
}

static size_t count_items(const struct drill_state *state, const char *subject)
{
	const size_t first = array_lower_bound(
	    &subject, state->items, state->n_items, sizeof(*state->items), compare_texts);
	size_t count = 0;

	while (state->items && first + count < state->n_items &&
	       strcmp(state->items[first + count].subject, subject) == 0)
		count++;
	return count;
}

static void append_times(struct bytes *out, const char *before, size_t count)
{
	if (count <= 2)
		bytes_append_format(out, "%s %s", before, count == 1 ? "once" : "twice");
	else
		bytes_append_format(out, "%s %zu times", before, count);
}

/*
 * A trial ended with 'count' resources of a given name, instead of the expected number, 'wanted'.
 * Decides whether this counts as a loss, a duplicate, or neither.
 *
 * A name can contain a placeholder for a part that varies, such as a timestamp. Leftover resources
 * with such a name aren't duplicates of each other, because their real names may differ.
 */
static enum drill_damage classify_count(
    const struct state_comparison *c, const struct state_item *item, size_t count, size_t wanted)
{
	const size_t had = count_items(c->state->start->unchanged, item->subject);
	const bool has_own_name =
	    !strstr(item->subject, NAME_VARIES) && !strstr(item->subject, "<new>");

	if (count < wanted)
		return count < had ? DAMAGE_LOSS : DAMAGE_NONE;
	return count > had && (wanted > 0 || item->is_extra_cluster || (count > 1 && has_own_name))
		   ? DAMAGE_DUPLICATE
		   : DAMAGE_NONE;
}

/* Returns true if the key material that the resource had at the start still exists. */
static bool has_kept_material(const struct drill_state *state, const char *subject)
{
	for (const struct known_value *old = state->start->values; old; old = old->next) {
		const struct known_value *kept = state_find_value(state, old->text);

		if (old->material == SECRET_MATERIAL && kept && kept->material == SECRET_MATERIAL &&
		    strcmp(state->start->items[old->item].subject, subject) == 0)
			return true;
	}
	return false;
}

/*
 * Reports that a trial ended with an unexpected number of resources named 'item->subject'. The
 * expected number comes from the baseline run.
 */
static void report_number(struct state_comparison *c, const struct state_item *item)
{
	size_t wanted = count_items(c->baseline, item->subject);
	size_t count = count_items(c->state, item->subject);
	enum drill_difference_kind extra = wanted > 0 ? DIFF_DUPLICATED : DIFF_LEFT_OVER;
	const bool names_holders = wanted == 0 && count == 1 && item->hsms > 0;
	struct drill_difference *found;

	if (count > 0 && wanted > 0) {
		append_times(&c->detail, "exists", count);
		append_times(&c->detail, " instead of", wanted);
	} else if (count > 1) {
		append_times(&c->detail, "was left behind, and exists", count);
	} else {
		bytes_append_text(&c->detail, count == 0 ? "is missing" : "was left behind");
	}
	if (count == 0 && has_kept_material(c->state, item->subject))
		bytes_append_text(&c->detail, ", but another key has its original key material");
	if (names_holders)
		bytes_append_format(
		    &c->detail, " on %zu of %zu %s", item->holders, COUNTED(item->hsms, "HSM"));
	found = report(
	    c, count < wanted ? DIFF_MISSING : extra, item, classify_count(c, item, count, wanted));
	found->holders = names_holders ? (unsigned)item->holders : 0;
	found->hsms = names_holders ? (unsigned)item->hsms : 0;
}

/*
 * Returns a sorted, NULL-terminated array of the items that are in 'a' but not in 'b'. The caller
 * must free the array. Returns NULL if memory runs out.
 */
static const struct state_item **subtract(const struct drill_state *a, const struct drill_state *b)
{
	const struct state_item **rest = calloc(a->n_items + 1, sizeof(void *));

	for (size_t i = 0, j = 0, count = 0; rest && i < a->n_items; i++) {
		while (j < b->n_items && state_compare_items(&b->items[j], &a->items[i]) < 0)
			j++;
		if (j < b->n_items && state_compare_items(&b->items[j], &a->items[i]) == 0)
			j++;
		else
			rest[count++] = &a->items[i];
	}
	return rest;
}

/*
 * Reports the resources that differ between the expected state and the actual state. Each list
 * contains the differing resources of one state, sorted by name. A resource that is in both lists
 * is reported as changed. Any other resource is reported as missing or extra.
 */
static void report_items(
    struct state_comparison *c, const struct state_item **baseline, const struct state_item **state)
{
	while (*baseline || *state) {
		int order = *baseline && *state ? compare_texts(*baseline, *state)
			    : *baseline         ? -1
						: 1;
		const struct state_item *item = order < 0 ? *baseline++ : *state++;
		const struct state_item *next = order < 0 ? *baseline : *state;

		if (order == 0)
			report_pair(c, *baseline++, item);
		else if (!next || compare_texts(item, next) != 0)
			report_number(c, item);
	}
}

static int by_kind(const void *left, const void *right)
{
	const struct drill_difference *a = left, *b = right;
	int order = a->kind != b->kind ? COMPARE(a->kind, b->kind) : strcmp(a->subject, b->subject);

	return order != 0 ? order : strcmp(a->detail, b->detail);
}

void drill_differences_sort(struct drill_differences *differences)
{
	array_sort(differences->items, differences->count, sizeof(*differences->items), by_kind);
}

int drill_state_compare(struct pool *pool, const struct drill_state *baseline,
    const struct drill_state *state, struct drill_differences *differences, struct error *err)
{
	const struct state_item **only_baseline = subtract(baseline, state),
				**only_trial = subtract(state, baseline);
	struct state_comparison c = {pool, baseline, state};

	assert(baseline->start && baseline->start == state->start);
	pool->failed |= !only_baseline || !only_trial;
	if (only_baseline && only_trial)
		report_items(&c, only_baseline, only_trial);
	free(only_baseline);
	free(only_trial);
	for (const struct known_value *old = baseline->start->values; old; old = old->next) {
		const struct state_item *item;

		if (!is_lost(&c, old))
			continue;
		bytes_append_text(
		    &c.detail, "is lost. The key material no longer exists on any HSM or in KMS");
		item = &baseline->start->items[old->item];
		report(&c, DIFF_LOST, item, DAMAGE_LOSS)->reference = item->reference;
	}
	drill_differences_sort(&c.found);
	*differences = c.found;
	return pool_check(pool, err);
}

void drill_state_compare_hsms(struct pool *pool, const struct drill_state *baseline,
    const struct drill_state *state, struct drill_differences *differences)
{
	struct state_comparison c = {pool, baseline, state, *differences};

	for (size_t i = 0; i < state->n_items; i++) {
		const struct state_item *item = &state->items[i];
		const struct state_item *expected = array_find(
		    item, baseline->items, baseline->n_items, sizeof(*item), compare_texts);

		if (!expected || item->n_active_hsms != expected->n_active_hsms ||
		    item->n_original_hsms <= expected->n_original_hsms)
			continue;
		bytes_append_format(&c.detail, "still has %zu of its original HSMs instead of %zu",
		    item->n_original_hsms, expected->n_original_hsms);
		report(&c, DIFF_CHANGED, item, DAMAGE_NONE);
	}
	drill_differences_sort(&c.found);
	*differences = c.found;
}
