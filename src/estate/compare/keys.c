/* The token keys of two clusters that are compared: which there are, and each beside the other's.
 */
#include "base/error.h"
#include "base/ports.h"
#include "estate/compare/compare.h"

#include <stdlib.h>
#include <string.h>

/* Handles, then HSMs. */
static int by_handle(const void *a, const void *b)
{
	const struct held_key *x = a, *y = b;

	if (x->handle != y->handle)
		return x->handle < y->handle ? -1 : 1;
	return (x->first > y->first) - (x->first < y->first);
}

static int add_keys(
    const struct partition *hsm, size_t index, struct held_keys *held, struct error *err)
{
	struct key_ref *refs = NULL;
	struct held_key *grown;
	size_t count = 0;
	int rc = partition_look_keys(hsm, &refs, &count, err);

	if (rc != 0)
		return rc;
	grown = reallocarray(held->keys, held->count + count + 1, sizeof(*grown));
	if (grown)
		held->keys = grown;
	else
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < count; i++)
		held->keys[held->count++] = (struct held_key){.handle = refs[i].handle,
		    .version = refs[i].version,
		    .first = index,
		    .holders = 1};
	free(refs);
	return rc;
}

/* Makes one of those that several HSMs hold. */
static int join(const struct partition *hsms, struct held_keys *held, struct error *err)
{
	size_t n = 0;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < held->count; i++) {
		const struct held_key *next = &held->keys[i];
		struct held_key *last = n > 0 ? &held->keys[n - 1] : NULL;
		bool same = true;

		if (!last || last->handle != next->handle) {
			held->keys[n++] = *next;
			continue;
		}
		last->holders++;
		if (last->version != next->version)
			rc = partition_look_same_key(
			    &hsms[last->first], &hsms[next->first], next->handle, &same, err);
		last->differs = last->differs || !same;
	}
	held->count = n;
	return rc;
}

int held_keys_list(
    const struct partition *hsms, size_t n_hsms, struct held_keys *held, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < n_hsms; i++)
		rc = add_keys(&hsms[i], i, held, err);
	if (rc != 0)
		return rc;
	qsort(held->keys, held->count, sizeof(*held->keys), by_handle);
	return join(hsms, held, err);
}

typedef int visit_fn(const struct held_pair *pair, struct error *err);

static int walk(
    struct compare *compare, const struct held_keys held[SIDES], visit_fn *visit, struct error *err)
{
	const struct held_keys *source = &held[SIDE_SOURCE], *other = &held[SIDE_DESTINATION];
	size_t i = 0, j = 0;
	int rc = 0;

	while (rc == 0 && (i < source->count || j < other->count)) {
		struct held_pair pair = {.compare = compare};
		const struct held_key *a = i < source->count ? &source->keys[i] : NULL;
		const struct held_key *b = j < other->count ? &other->keys[j] : NULL;

		ports_progress(store_ports(compare->store), "Comparing keys", i, source->count);
		if (a && (!b || a->handle <= b->handle)) {
			pair.held[SIDE_SOURCE] = a;
			i++;
		}
		if (b && (!a || b->handle <= a->handle)) {
			pair.held[SIDE_DESTINATION] = b;
			j++;
		}
		rc = visit(&pair, err);
	}
	return rc;
}

/* Whether a key of the destination may be deleted to be replicated again. */
static int note_exchange(const struct held_pair *pair, struct error *err)
{
	const struct held_key *a = pair->held[SIDE_SOURCE], *b = pair->held[SIDE_DESTINATION];

	(void)err;
	if (a && b && !pair->compare->is_apart && (a->version != b->version || b->differs))
		pair->compare->may_exchange = true;
	return 0;
}

int compare_keys(struct compare *compare, struct error *err)
{
	struct held_keys held[SIDES] = {{NULL, 0}, {NULL, 0}};
	int rc = 0;

	for (enum side i = SIDE_SOURCE; rc == 0 && i < SIDES; i++)
		rc = held_keys_list(
		    compare->sides[i].hsms, compare->sides[i].cluster.n_hsms, &held[i], err);
	if (rc == 0)
		rc = walk(compare, held, note_exchange, err);
	if (rc == 0 && compare->may_exchange)
		rc = walk(compare, held, compare_count_missing, err);
	if (rc == 0)
		rc = walk(compare, held, compare_held_pair, err);
	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		free(held[i].keys);
	return rc;
}
