/*
 * Pages through KMS keys, aliases, tags, and grants. AWS doesn't promise their order, so strict
 * mode sorts them by ID or name, which doesn't reveal which one is the newest.
 */
#include "api/kms/private.h"

#include "base/array.h"
#include "base/error.h"

#include <stdlib.h>
#include <string.h>

/*
 * The marker of a sorted page names its last item instead of a position, so that callers can delete
 * items between pages.
 */
#define MARKER_PREFIX "after:"

struct entry {
	const char *name; /* The sort key, which must be the first field. */
	const struct json *item;
};

static int put_sorted_page(const struct json *items, const char *sort_field, const char *after,
    uint64_t limit, struct json_writer *answer, struct error *err)
{
	struct entry *entries = calloc(json_count(items) + 1, sizeof(*entries));
	struct bytes marker = BYTES_INIT;
	size_t count = 0;
	int rc;

	if (!entries)
		return error_raise(err, ERR_MEMORY);
	for (const struct json *item = json_first(items); item; item = json_next(item)) {
		const char *name = json_text(item, sort_field);

		if (strcmp(name, after) > 0)
			entries[count++] = (struct entry){name, item};
	}
	qsort(entries, count, sizeof(*entries), compare_texts);
	json_write_array(answer, json_name(items));
	for (size_t i = 0; i < count && i < limit; i++)
		json_write_value(answer, NULL, entries[i].item);
	json_write_end(answer);
	if (count > limit) {
		bytes_append_format(&marker, MARKER_PREFIX "%s", entries[limit - 1].name);
		json_write_text(answer, "NextMarker", bytes_text(&marker));
	}
	json_write_bool(answer, "Truncated", count > limit);
	rc = bytes_failed(&marker) ? error_raise(err, ERR_MEMORY) : 0;
	bytes_done(&marker);
	free(entries);
	return rc;
}

static int list_sorted(struct estate *estate, const struct json *input,
    const struct kms_listing *listing, struct json_writer *answer, struct error *err)
{
	const char *marker = input_text(input, "Marker");
	const uint64_t requested = input_number(input, "Limit");
	const uint64_t limit = requested != 0 ? requested : listing->default_limit;
	/* One extra item shows whether another page follows. */
	struct kms_page page = {.limit = limit + 1};
	struct json_writer writer;
	struct json *candidates;
	int rc;

	if (marker && !starts_with(marker, MARKER_PREFIX))
		return error_raise_advice(err, ERR_KMS_MARKER, "Invalid marker: %s", marker);
	page.after_name = marker ? marker + strlen(MARKER_PREFIX) : "";
	json_writer_init_tree(&writer);
	json_write_object(&writer, NULL);
	rc = listing->put_page(estate, input, &page, &writer, err);
	json_write_end(&writer);
	candidates = json_writer_take(&writer);
	if (rc == 0 && !candidates)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = put_sorted_page(json_first(candidates), listing->sort_field, page.after_name,
		    limit, answer, err);
	json_free(candidates);
	return rc;
}

int kms_list_page(struct estate *estate, const struct json *input,
    const struct kms_listing *listing, struct json_writer *answer, struct error *err)
{
	struct kms_page page;
	int rc;

	if (estate_is_strict(estate))
		return list_sorted(estate, input, listing, answer, err);
	rc = kms_page_read(input, listing->default_limit, &page, err);
	return rc == 0 ? listing->put_page(estate, input, &page, answer, err) : rc;
}
