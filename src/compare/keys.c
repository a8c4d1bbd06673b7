/* The token keys of two clusters that are compared: which there are, and each beside the other's.
 */
#include "base/error.h"
#include "base/ports.h"
#include "compare/private.h"

#include <stdlib.h>
#include <string.h>

typedef int visit_fn(const struct merged_pair *pair, struct error *err);

static int walk(
    struct compare *compare, const struct merged_keys merged[SIDES], visit_fn *visit, struct error *err)
{
	const struct merged_keys *source = &merged[SIDE_SOURCE], *other = &merged[SIDE_DESTINATION];
	size_t i = 0, j = 0;
	int rc = 0;

	while (rc == 0 && (i < source->count || j < other->count)) {
		struct merged_pair pair = {.compare = compare};
		const struct merged_key *a = i < source->count ? &source->keys[i] : NULL;
		const struct merged_key *b = j < other->count ? &other->keys[j] : NULL;

		ports_progress(store_ports(compare->store), "Comparing keys", i, source->count);
		if (a && (!b || a->handle <= b->handle)) {
			pair.merged[SIDE_SOURCE] = a;
			i++;
		}
		if (b && (!a || b->handle <= a->handle)) {
			pair.merged[SIDE_DESTINATION] = b;
			j++;
		}
		rc = visit(&pair, err);
	}
	return rc;
}

/* Whether a key of the destination may be deleted to be replicated again. */
static int note_exchange(const struct merged_pair *pair, struct error *err)
{
	const struct merged_key *a = pair->merged[SIDE_SOURCE], *b = pair->merged[SIDE_DESTINATION];

	(void)err;
	if (a && b && !pair->compare->is_apart && (a->version != b->version || b->differs))
		pair->compare->may_exchange = true;
	return 0;
}

int compare_keys(struct compare *compare, struct error *err)
{
	struct merged_keys merged[SIDES] = {{NULL, 0}, {NULL, 0}};
	int rc = 0;

	for (enum side i = SIDE_SOURCE; rc == 0 && i < SIDES; i++)
		rc = merged_keys_list(
		    compare->sides[i].hsms, compare->sides[i].cluster.n_hsms, &merged[i], err);
	if (rc == 0)
		rc = walk(compare, merged, note_exchange, err);
	if (rc == 0 && compare->may_exchange)
		rc = walk(compare, merged, compare_count_missing, err);
	if (rc == 0)
		rc = walk(compare, merged, compare_merged_pair, err);
	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		free(merged[i].keys);
	return rc;
}
