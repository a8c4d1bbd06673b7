/*
 * Detects labels and names that contain a timestamp or a random string, by comparing several
 * baseline runs of the tested command. Such names are replaced with patterns so that they match
 * across runs.
 */
#include "lab/drill/state/private.h"

#include "base/text.h"

#include <assert.h>
#include <ctype.h>

static bool has_name(const struct name_list *names, const char *name)
{
	return array_find(&name, names->items, names->count, sizeof(name), compare_texts) != NULL;
}

static size_t fixed_length(const struct name_pattern *pattern)
{
	return strlen(pattern->before) + strlen(pattern->after);
}

static bool matches(const struct name_pattern *pattern, const char *name)
{
	const size_t len = strlen(name);

	return len > fixed_length(pattern) && starts_with(name, pattern->before) &&
	       strcmp(name + len - strlen(pattern->after), pattern->after) == 0;
}

static const char *pattern_text(struct pool *pool, const struct name_pattern *pattern)
{
	return pool_format(pool, "%s" NAME_VARIES "%s", pattern->before, pattern->after);
}

const char *state_normalize_name(struct state_reader *r, const char *name)
{
	struct drill_state *state = r->state;
	const struct drill_state *start = state->start;
	const struct name_pattern *best = NULL;

	if (!name || *name == '\0' || (start && has_name(&start->names, name)))
		return name;
	*POOL_ADD(&state->pool, state->names.items, state->names.count) =
	    pool_text(&state->pool, name);
	if (!start || has_name(&start->fixed_names, name))
		return name;
	for (size_t i = 0; i < start->n_patterns; i++) {
		const struct name_pattern *pattern = &start->patterns[i];

		if (matches(pattern, name) && (!best || fixed_length(pattern) > fixed_length(best)))
			best = pattern;
	}
	return best ? pattern_text(&state->pool, best) : name;
}

bool drill_state_has_numbered_name(const struct drill_state *state)
{
	for (size_t i = 0; i < state->names.count; i++) {
		if (strpbrk(state->names.items[i], "0123456789"))
			return true;
	}
	return false;
}

/* Non-ASCII bytes count as letters, so that a pattern never splits a UTF-8 character. */
static bool is_in_word(char c)
{
	return (c & 0x80) != 0 || isalnum((unsigned char)c);
}

static size_t word_start(const char *name, size_t at)
{
	while (at > 0 && is_in_word(name[at - 1]))
		at--;
	return at;
}

/*
 * Computes the lengths of the common prefix and the common suffix of two names, counting only whole
 * words. A number next to the part that differs is excluded, because it might belong to a
 * timestamp. For example, two timestamps can have the same hour but different minutes.
 */
static void measure_common_parts(const char *name, const char *other, size_t *before, size_t *after)
{
	const size_t len = strlen(name);
	size_t from = 0, to = len;

	while (name[from] != '\0' && name[from] == other[from])
		from++;
	for (size_t rest = strlen(other);
	    to > from && rest > from && name[to - 1] == other[rest - 1]; rest--)
		to--;
	from = word_start(name, from);
	while (from > 1 && isdigit((unsigned char)name[word_start(name, from - 1)]))
		from = word_start(name, from - 1);
	while (is_in_word(name[to]) || (name[to] != '\0' && isdigit((unsigned char)name[to + 1])))
		to++;
	*before = from;
	*after = len - to;
}

/*
 * Adds a pattern that matches a name that varies between runs of the tested command. 'name' comes
 * from the first baseline run. We find the most similar name in the later runs, and use the prefix
 * and suffix that both names share as the pattern.
 */
static void add_pattern(struct drill_state *start, struct drill_state *const *baseline,
    size_t n_baselines, const char *name)
{
	size_t most_before = 0, most_after = 0;
	struct name_pattern pattern;
	bool has_other = false;

	for (size_t i = 1; i < n_baselines; i++) {
		for (size_t j = 0; j < baseline[i]->names.count; j++) {
			const char *other = baseline[i]->names.items[j];
			size_t before, after;

			if (has_name(&baseline[0]->names, other))
				continue;
			measure_common_parts(name, other, &before, &after);
			has_other = true;
			if (before + after > most_before + most_after) {
				most_before = before;
				most_after = after;
			}
		}
	}
	pattern = (struct name_pattern){pool_copy(&start->pool, name, most_before),
	    pool_text(&start->pool, name + strlen(name) - most_after)};
	for (size_t i = 0; i < start->n_patterns; i++) {
		if (strcmp(start->patterns[i].before, pattern.before) == 0 &&
		    strcmp(start->patterns[i].after, pattern.after) == 0)
			return;
	}
	if (has_other)
		*POOL_ADD(&start->pool, start->patterns, start->n_patterns) = pattern;
}

int drill_state_learn_names(struct drill_state *start, struct drill_state *const *baseline,
    size_t n_baselines, struct pool *pool, const char ***patterns, size_t *n_patterns,
    struct error *err)
{
	const struct name_list *names = &baseline[0]->names;
	struct name_list *fixed = &start->fixed_names, texts = {NULL, 0};

	assert(!start->start);
	*fixed = texts;
	start->patterns = NULL;
	start->n_patterns = 0;
	for (size_t i = 0; i < names->count; i++) {
		const char *name = names->items[i];
		size_t holders = 1;

		if (i > 0 && strcmp(name, names->items[i - 1]) == 0)
			continue;
		while (holders < n_baselines && has_name(&baseline[holders]->names, name))
			holders++;
		if (holders == n_baselines)
			*POOL_ADD(&start->pool, fixed->items, fixed->count) =
			    pool_text(&start->pool, name);
		else
			add_pattern(start, baseline, n_baselines, name);
	}
	for (size_t i = 0; i < start->n_patterns; i++)
		*POOL_ADD(pool, texts.items, texts.count) = pattern_text(pool, &start->patterns[i]);
	array_sort(texts.items, texts.count, sizeof(*texts.items), compare_texts);
	*patterns = texts.items;
	*n_patterns = texts.count;
	pool->failed |= start->pool.failed;
	return pool_check(pool, err);
}
