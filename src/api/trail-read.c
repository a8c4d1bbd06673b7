/* Reads the record of calls again. */
#include "localhsm/api.h"

#include "base/time.h"
#include "json/json-twins.h"
#include "json/json.h"
#include "localhsm/estate.h"
#include "store/rows/estate.h"

#include <stdbool.h>
#include <string.h>

#define ROWS_A_PAGE 100

/* A walk over the records that pass the filter. */
struct walk {
	struct store *store;
	const char *event_name;
	int64_t since;
	uint64_t left;       /* how many more may pass */
	int64_t first, last; /* the numbers of the oldest and the newest that passed */
	/* NULL on the way back from the newest. */
	int (*each)(void *to, const char *record, struct error *err);
	void *to;
};

static bool has_name(const char *record, const char *event_name)
{
	struct json *json = strstr(record, event_name) ? json_parse_with_twins(record) : NULL;
	const char *text = json_string(json_member(json, "eventName"));
	bool same = text && strcmp(text, event_name) == 0;

	json_free(json);
	return same;
}

static int visit(struct walk *walk, const struct api_call_row *row, struct error *err)
{
	if (walk->each && row->number > walk->last)
		walk->left = 0;
	if (walk->left == 0 || row->at < walk->since ||
	    (walk->event_name && !has_name(row->record, walk->event_name)))
		return 0;
	walk->left--;
	if (walk->each)
		return walk->each(walk->to, row->record, err);
	walk->first = row->number;
	if (walk->last == 0)
		walk->last = row->number;
	return 0;
}

/* No transaction is open while each runs: it may wait for a slow reader. */
static int walk_from(struct walk *walk, int64_t number, struct error *err)
{
	size_t count = ROWS_A_PAGE;
	int rc = 0;

	while (rc == 0 && count == ROWS_A_PAGE && walk->left > 0) {
		struct api_call_row *rows = NULL;

		rc = store_begin_read(walk->store, err);
		if (rc != 0)
			return rc;
		rc = store_api_call_list(
		    walk->store, number, !walk->each, ROWS_A_PAGE, &rows, &count, err);
		store_end_read(walk->store);
		if (rc != 0)
			return rc;
		for (size_t i = 0; i < count && rc == 0; i++) {
			number = rows[i].number;
			rc = visit(walk, &rows[i], err);
		}
		api_call_rows_free(rows, count);
	}
	return rc;
}

int64_t api_log_since(struct estate *estate, const struct api_log_filter *filter)
{
	int64_t kept = estate_now(estate) - API_LOG_DAYS * USEC_PER_DAY;

	return filter->since > kept ? filter->since : kept;
}

int api_log_read(struct estate *estate, const struct api_log_filter *filter,
    int (*each)(void *to, const char *record, struct error *err), void *to, struct error *err)
{
	const uint64_t most = filter->newest != 0 ? filter->newest : UINT64_MAX;
	struct walk walk = {.store = estate_store(estate),
	    .event_name = filter->event_name,
	    .since = api_log_since(estate, filter),
	    .left = most};
	/* The way back finds where to begin, and an altered row before anything is printed. */
	int rc = walk_from(&walk, INT64_MAX, err);

	if (rc != 0 || walk.last == 0)
		return rc;
	walk.left = most;
	walk.each = each;
	walk.to = to;
	return walk_from(&walk, walk.first - 1, err);
}

int api_log_dropped(struct estate *estate, int64_t since, int64_t *before, struct error *err)
{
	struct store *store = estate_store(estate);
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = store_api_call_dropped(store, before, err);
	store_end_read(store);
	if (*before < since)
		*before = 0;
	return rc;
}
