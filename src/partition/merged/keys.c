/* This file merges the key lists of several HSMs. */
#include "partition/merged/merged.h"

#include "base/error.h"

#include <stddef.h>
#include <stdlib.h>

static_assert(offsetof(struct merged_key, handle) == 0, "compare_references() reads the handle");

/* Sorts by key handle, and then by HSM index. */
static int by_handle(const void *a, const void *b)
{
	const struct merged_key *x = a, *y = b;

	if (x->handle != y->handle)
		return x->handle < y->handle ? -1 : 1;
	return (x->first > y->first) - (x->first < y->first);
}

static int add_keys(
    const struct partition *hsm, size_t index, struct merged_keys *merged, struct error *err)
{
	struct key_ref *refs = NULL;
	struct merged_key *grown;
	size_t count = 0;
	int rc = partition_inspect_keys(hsm, &refs, &count, err);

	if (rc != 0)
		return rc;
	grown = reallocarray(merged->keys, merged->count + count + 1, sizeof(*grown));
	if (grown)
		merged->keys = grown;
	else
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < count; i++)
		merged->keys[merged->count++] = (struct merged_key){.handle = refs[i].handle,
		    .version = refs[i].version,
		    .first = index,
		    .newest = index,
		    .holders = 1};
	free(refs);
	return rc;
}

/* Combines the entries that have the same handle. The list must be sorted. */
static int join(const struct partition *hsms, struct merged_keys *merged, struct error *err)
{
	int64_t newest = 0;
	size_t n = 0;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < merged->count; i++) {
		const struct merged_key *next = &merged->keys[i];
		struct merged_key *last = n > 0 ? &merged->keys[n - 1] : NULL;
		bool same = true;

		if (!last || last->handle != next->handle) {
			merged->keys[n++] = *next;
			newest = next->version;
			continue;
		}
		last->holders++;
		if (next->version > newest) {
			newest = next->version;
			last->newest = next->first;
		}
		if (last->version != next->version)
			rc = partition_inspect_same_key(
			    &hsms[last->first], &hsms[next->first], next->handle, &same, err);
		last->differs = last->differs || !same;
	}
	merged->count = n;
	return rc;
}

int merged_keys_list(
    const struct partition *hsms, size_t n_hsms, struct merged_keys *merged, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < n_hsms; i++)
		rc = add_keys(&hsms[i], i, merged, err);
	if (rc != 0 || merged->count == 0)
		return rc;
	qsort(merged->keys, merged->count, sizeof(*merged->keys), by_handle);
	return join(hsms, merged, err);
}
