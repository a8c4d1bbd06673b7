/* Says how an end differs from the clean one. */
#include "lab/drill/end/private.h"

#include "base/plural.h"

struct end_comparison {
	struct pool *pool;
	const struct drill_end *clean, *end;
	struct drill_differences found;
	struct bytes detail; /* of the next difference */
};

static void report(struct end_comparison *c, enum drill_difference_kind kind, const char *subject)
{
	*POOL_ADD(c->pool, c->found.items, c->found.count) = (struct drill_difference){
	    kind, pool_text(c->pool, subject), pool_take(c->pool, &c->detail)};
}

/* A public key is no substitute for its private key, and no loss beside it. */
static bool is_lost(const struct end_comparison *c, const struct value *old)
{
	const struct value *clean = end_find_value(c->clean, old->text);
	const struct value *kept = end_find_value(c->end, old->text);
	enum end_material left = kept ? kept->material : NO_MATERIAL;

	return clean && left < clean->material && left < old->material;
}

/* An empty value, or a property that one list lacks, stands for something that is not set. */
static void append_change(struct bytes *out, const char *clean, const char *end)
{
	const char *wanted = *clean ? strchr(clean, '=') + 1 : "";
	const char *value = *end ? strchr(end, '=') + 1 : "";
	const char *shown = *value ? end : clean, *rest = strchr(shown, '=') + 1;

	bytes_append_format(out, "%s%s %s", out->len > 0 ? "; " : "",
	    *value ? "has" : "does not have", *rest == *END_PHRASE ? rest + 1 : shown);
	if (*value && *wanted)
		bytes_append_format(out, ", not %s", wanted + (*wanted == *END_PHRASE));
	else if (*value)
		bytes_append_text(out, ", unlike in the clean run");
}

static void report_pair(
    struct end_comparison *c, const struct end_item *clean, const struct end_item *item)
{
	const char *was = bytes_text(&clean->inconsistency), *is = bytes_text(&item->inconsistency);

	if (strcmp(was, is) != 0) {
		bytes_append_format(&c->detail, "%s%s%s", *is ? is : "is the same on every HSM",
		    *was ? ", but after the clean run it " : "", was);
		report(c, *was ? END_CHANGED : END_INCONSISTENT, item->subject);
		return;
	}
	for (const char *a = bytes_text(&clean->properties), *b = bytes_text(&item->properties);
	     *a || *b; a = end_next_property(a), b = end_next_property(b)) {
		if (strcmp(a, b) != 0)
			append_change(&c->detail, a, b);
	}
	report(c, END_CHANGED, item->subject);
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

/* The ends have different numbers of items with the subject of this one. */
static void report_number(struct end_comparison *c, const struct end_item *item)
{
	size_t wanted = count_items(c->clean, item->subject);
	size_t count = count_items(c->end, item->subject);
	enum drill_difference_kind extra = wanted > 0 ? END_DOUBLED : END_LEFT_OVER;

	if (count > 0 && wanted > 0) {
		append_times(&c->detail, "exists", count);
		append_times(&c->detail, ", not", wanted);
	} else {
		bytes_append_text(&c->detail, count == 0 ? "is missing" : "is left over");
	}
	if (wanted == 0 && count == 1 && item->hsms > 0)
		bytes_append_format(
		    &c->detail, ", on %zu of %zu %s", item->holders, COUNTED(item->hsms, "HSM"));
	report(c, count < wanted ? END_MISSING : extra, item->subject);
}

/* The items of a that b lacks, in order, and then NULL. For free(); NULL without memory. */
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

/* Pairs the items that only the clean end has with those that only the other has, by subject. */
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
		bytes_append_text(&c.detail, "is lost: its material is on no HSM and not in KMS");
		report(&c, END_LOST, clean->start->items[old->item].subject);
	}
	array_sort(c.found.items, c.found.count, sizeof(*c.found.items), by_kind);
	*differences = c.found;
	return pool_check(pool, err);
}
