/* Compares a trial's final state with the baseline, and describes each difference in English. */
#include "lab/drill/end/private.h"

#include "base/plural.h"

struct end_comparison {
	struct pool *pool;
	const struct drill_end *clean, *end;
	struct drill_differences found;
	struct bytes detail; /* Accumulates the description of the next difference. */
};

static struct drill_difference *report(struct end_comparison *c, enum drill_difference_kind kind,
    const struct end_item *item, enum drill_harm harm)
{
	struct drill_difference *found = POOL_ADD(c->pool, c->found.items, c->found.count);

	*found = (struct drill_difference){kind, pool_text(c->pool, item->subject),
	    pool_take(c->pool, &c->detail), item->thing, harm};
	return found;
}

/*
 * Returns true if the trial lost key material that the baseline run keeps. A private key counts as
 * lost even if its public key remains.
 */
static bool is_lost(const struct end_comparison *c, const struct value *old)
{
	const struct value *clean = end_find_value(c->clean, old->text);
	const struct value *kept = end_find_value(c->end, old->text);
	enum end_material left = kept ? kept->material : NO_MATERIAL;

	return clean && left < clean->material && left < old->material;
}

size_t drill_end_count_removed(const struct drill_end *end)
{
	size_t count = 0;

	for (const struct value *old = end->start->values; old; old = old->next) {
		const struct value *kept = end_find_value(end, old->text);

		count += old->material == SECRET_MATERIAL &&
			 (!kept || kept->material != SECRET_MATERIAL);
	}
	return count;
}

/*
 * Describes how one "name=value" property differs from the baseline. An empty value or a missing
 * property means that the property is not set.
 */
static void append_change(struct bytes *out, const char *clean, const char *end)
{
	const char *wanted = *clean ? strchr(clean, '=') + 1 : "";
	const char *value = *end ? strchr(end, '=') + 1 : "";
	const char *shown = *value ? end : clean, *rest = strchr(shown, '=') + 1;

	bytes_append_format(out, "%s%s %s", out->len > 0 ? ", and " : "",
	    *value ? "has" : "does not have", *rest == *END_PHRASE ? rest + 1 : shown);
	if (*value && *wanted)
		bytes_append_format(out, " instead of %s", wanted + (*wanted == *END_PHRASE));
	else if (*value)
		bytes_append_text(out, " unexpectedly");
}

/*
 * Decides whether a changed resource counts as damage. A cluster that has gained or lost a single
 * HSM doesn't count, because the command may have stopped while replacing that HSM.
 */
static enum drill_harm harm_of_pair(
    const struct end_comparison *c, const struct end_item *clean, const struct end_item *item)
{
	const struct drill_end *start = c->end->start->unchanged;
	const struct end_item *old =
	    array_find(item, start->items, start->n_items, sizeof(*item), compare_texts);
	const size_t had = old ? old->amount : 0;

	if (item->amount > clean->amount && item->amount > had + 1)
		return HARM_DOUBLED;
	if (item->amount < clean->amount &&
	    (item->amount + 1 < had || (item->amount == 0 && had > 0)))
		return HARM_GONE;
	return item->is_out_of_use && !clean->is_out_of_use && !(old && old->is_out_of_use)
		   ? HARM_GONE
		   : HARM_NONE;
}

static void report_pair(
    struct end_comparison *c, const struct end_item *clean, const struct end_item *item)
{
	const char *was = bytes_text(&clean->inconsistency), *is = bytes_text(&item->inconsistency);

	if (strcmp(was, is) != 0) {
		bytes_append_format(&c->detail, "%s%s%s", *is ? is : "is consistent across HSMs",
		    *was ? ", but after the baseline run it " : "", was);
		report(
		    c, *was ? END_CHANGED : END_INCONSISTENT, item, harm_of_pair(c, clean, item));
		return;
	}
	for (const char *a = bytes_text(&clean->properties), *b = bytes_text(&item->properties);
	     *a || *b; a = end_next_property(a), b = end_next_property(b)) {
		if (strcmp(a, b) != 0)
			append_change(&c->detail, a, b);
	}
	report(c, END_CHANGED, item, harm_of_pair(c, clean, item));
}

static size_t count_items(const struct drill_end *end, const char *subject)
{
	const size_t first = array_lower_bound(
	    &subject, end->items, end->n_items, sizeof(*end->items), compare_texts);
	size_t count = 0;

	while (end->items && first + count < end->n_items &&
	       strcmp(end->items[first + count].subject, subject) == 0)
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
 * Decides whether having too many or too few copies of a resource counts as damage. Several
 * leftover resources whose names contain a placeholder aren't duplicates, because their real names
 * may differ.
 */
static enum drill_harm harm_of_number(
    const struct end_comparison *c, const struct end_item *item, size_t count, size_t wanted)
{
	const size_t had = count_items(c->end->start->unchanged, item->subject);
	const bool has_own_name =
	    !strstr(item->subject, NAME_VARIES) && !strstr(item->subject, "<new>");

	if (count < wanted)
		return count < had ? HARM_GONE : HARM_NONE;
	return count > had && (wanted > 0 || item->is_further || (count > 1 && has_own_name))
		   ? HARM_DOUBLED
		   : HARM_NONE;
}

/*
 * Reports that the trial and the baseline have different numbers of resources with this item's
 * name.
 */
static void report_number(struct end_comparison *c, const struct end_item *item)
{
	size_t wanted = count_items(c->clean, item->subject);
	size_t count = count_items(c->end, item->subject);
	enum drill_difference_kind extra = wanted > 0 ? END_DOUBLED : END_LEFT_OVER;
	const bool names_holders = wanted == 0 && count == 1 && item->hsms > 0;
	struct drill_difference *found;

	if (count > 0 && wanted > 0) {
		append_times(&c->detail, "exists", count);
		append_times(&c->detail, " instead of", wanted);
	} else {
		bytes_append_text(&c->detail, count == 0 ? "is missing" : "was left behind");
	}
	if (names_holders)
		bytes_append_format(
		    &c->detail, " on %zu of %zu %s", item->holders, COUNTED(item->hsms, "HSM"));
	found = report(
	    c, count < wanted ? END_MISSING : extra, item, harm_of_number(c, item, count, wanted));
	found->holders = names_holders ? (unsigned)item->holders : 0;
	found->hsms = names_holders ? (unsigned)item->hsms : 0;
}

/*
 * Returns a sorted, NULL-terminated array of the items that are in 'a' but not in 'b'. The caller
 * must free the array. Returns NULL if memory runs out.
 */
static const struct end_item **subtract(const struct drill_end *a, const struct drill_end *b)
{
	const struct end_item **rest = calloc(a->n_items + 1, sizeof(void *));

	for (size_t i = 0, j = 0, count = 0; rest && i < a->n_items; i++) {
		while (j < b->n_items && end_compare_items(&b->items[j], &a->items[i]) < 0)
			j++;
		if (j < b->n_items && end_compare_items(&b->items[j], &a->items[i]) == 0)
			j++;
		else
			rest[count++] = &a->items[i];
	}
	return rest;
}

/*
 * Merges two sorted lists of unmatched items by name. An item that appears in both lists is
 * reported as changed, and any other item is reported as missing or extra.
 */
static void report_items(
    struct end_comparison *c, const struct end_item **clean, const struct end_item **end)
{
	while (*clean || *end) {
		int order = *clean && *end ? compare_texts(*clean, *end) : *clean ? -1 : 1;
		const struct end_item *item = order < 0 ? *clean++ : *end++;
		const struct end_item *next = order < 0 ? *clean : *end;

		if (order == 0)
			report_pair(c, *clean++, item);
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

int drill_end_compare(struct pool *pool, const struct drill_end *clean, const struct drill_end *end,
    struct drill_differences *differences, struct error *err)
{
	const struct end_item **only_clean = subtract(clean, end),
			      **only_end = subtract(end, clean);
	struct end_comparison c = {pool, clean, end};

	pool->failed |= !only_clean || !only_end;
	if (only_clean && only_end)
		report_items(&c, only_clean, only_end);
	free(only_clean);
	free(only_end);
	for (const struct value *old = clean->start->values; old; old = old->next) {
		if (!is_lost(&c, old))
			continue;
		bytes_append_text(&c.detail,
		    "is lost, because its key material no longer exists on any HSM or in KMS");
		report(&c, END_LOST, &clean->start->items[old->item], HARM_GONE);
	}
	drill_differences_sort(&c.found);
	*differences = c.found;
	return pool_check(pool, err);
}
