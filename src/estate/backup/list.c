/* DescribeBackups: the list of backups, as the API shows them. */
#include "estate/private.h"

#include "base/error.h"
#include "base/text.h"
#include "localhsm/resource.h"

#include <stdlib.h>
#include <string.h>

#define BACKUPS_A_PAGE 50

static bool passes(const char *value, const char *const *values, size_t count)
{
	return count == 0 || text_is_among(value, values, count);
}

static bool is_wanted(const struct describe_backups_request *request, const struct backup_row *row)
{
	const char *state = backup_state_name(row->state);

	/* Backups that are gone show up when they are asked for. */
	if (row->state == BACKUP_DELETED && request->n_backup_ids == 0 &&
	    !text_is_among(state, request->states, request->n_states))
		return false;
	return !request->shared &&
	       passes(row->backup_id, request->backup_ids, request->n_backup_ids) &&
	       passes(
		   row->source_backup, request->source_backup_ids, request->n_source_backup_ids) &&
	       passes(row->cluster_id, request->cluster_ids, request->n_cluster_ids) &&
	       passes(state, request->states, request->n_states) &&
	       (passes(row->never_expires ? "true" : "false", request->never_expires,
		    request->n_never_expires) ||
		   passes(row->never_expires ? "True" : "False", request->never_expires,
		       request->n_never_expires));
}

int estate_view_backup(struct estate *estate, const struct backup_row *row,
    struct backup_view *view, struct error *err)
{
	char account[ACCOUNT_SIZE];
	int rc = estate_account(estate, account, err);

	if (rc != 0)
		return rc;
	*view = (struct backup_view){
	    .state = row->state,
	    .created = store_shown(estate->store, row->created),
	    .type = row->type,
	    .mode = row->mode,
	    .never_expires = row->never_expires,
	    .copied = store_shown(estate->store, row->copied),
	    .deleted = store_shown(estate->store, row->deleted),
	};
	memcpy(view->backup_id, row->backup_id, sizeof(view->backup_id));
	memcpy(view->cluster_id, row->cluster_id, sizeof(view->cluster_id));
	memcpy(view->source_backup, row->source_backup, sizeof(view->source_backup));
	memcpy(view->source_cluster, row->source_cluster, sizeof(view->source_cluster));
	memcpy(view->source_region, row->source_region, sizeof(view->source_region));
	arn_format(&(struct arn_scope){"cloudhsm", row->region, account}, "backup/", row->backup_id,
	    view->arn, sizeof(view->arn));
	return 0;
}

/* The model has no pattern for the ids of a filter: one that is none matches nothing. */
static int check_request(const struct describe_backups_request *request, struct error *err)
{
	int rc = shape_check_max("maxResults", request->max_results, BACKUPS_A_PAGE, err);

	if (rc == 0)
		rc = shape_check_list(SHAPE_BACKUP_STATE, "filters.states.member", request->states,
		    request->n_states, err);
	if (rc == 0)
		rc = shape_check_list(SHAPE_BOOLEAN, "filters.neverExpires.member",
		    request->never_expires, request->n_never_expires, err);
	return rc;
}

/* What one page is made of while it is made. */
struct backup_page {
	struct page_mark begin; /* of the request's token */
	struct backup_view *views;
	size_t count, limit;
	int64_t last_created; /* as in the row of the last view */
	char *next_token;
};

/* Takes from rows, which are in the request's order, until the page has its token. */
static int fill_page(struct estate *estate, const struct describe_backups_request *request,
    const struct backup_row *rows, size_t n_rows, struct backup_page *page, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; i < n_rows && rc == 0; i++) {
		const struct backup_row *row = &rows[i];
		struct backup_view *view = &page->views[page->count];

		if (strcmp(row->region, estate->region) != 0 ||
		    !page_mark_passed(
			&page->begin, row->created, row->backup_id, request->sort_ascending) ||
		    !is_wanted(request, row))
			continue;
		if (page->count == page->limit)
			return page_mark_write(
			    page->last_created, view[-1].backup_id, &page->next_token, err);
		rc = estate_view_backup(estate, row, view, err);
		if (rc == 0)
			rc = store_tag_list(
			    estate->store, row->backup_id, &view->tags, &view->n_tags, err);
		page->count += rc == 0;
		page->last_created = row->created;
	}
	return rc;
}

/* Reads from the token on, and more at a time if the filters leave few. */
static int search(struct estate *estate, const struct describe_backups_request *request,
    struct backup_page *page, struct error *err)
{
	struct backup_cursor cursor = {request->sort_ascending, page->begin.created};
	bool has_more = true;
	int rc = 0;

	if (!request->next_token)
		cursor.created = cursor.ascends ? INT64_MIN : INT64_MAX;
	/* With the backup of the token, and the one that shows that there is another page. */
	for (size_t most = page->limit + 2; rc == 0 && has_more && !page->next_token; most *= 4) {
		struct backup_row *rows = NULL;
		size_t count = 0;

		rc = store_backup_list_next(estate->store, &cursor, most, &rows, &count, err);
		if (rc == 0)
			rc = fill_page(estate, request, rows, count, page, err);
		has_more = count == most;
		free(rows);
	}
	return rc;
}

static int describe(struct estate *estate, const struct describe_backups_request *request,
    struct backup_page *page, struct error *err)
{
	struct backup_row row;
	bool found = false;
	int rc = page_mark_read(request->next_token, &page->begin, err);

	if (rc != 0)
		return rc;
	page->views = calloc(page->limit, sizeof(*page->views));
	if (!page->views)
		return error_raise(err, ERR_MEMORY);
	if (request->n_backup_ids != 1 || request->next_token)
		return search(estate, request, page, err);
	rc = store_backup_get(estate->store, request->backup_ids[0], &row, &found, err);
	return rc == 0 && found ? fill_page(estate, request, &row, 1, page, err) : rc;
}

int estate_describe_backups(struct estate *estate, const struct describe_backups_request *request,
    struct backup_view **backups, size_t *count, char **next_token, struct error *err)
{
	struct backup_page page = {
	    .limit = request->max_results ? request->max_results : BACKUPS_A_PAGE,
	};
	int rc = check_request(request, err);

	if (rc == 0)
		rc = store_begin_read(estate->store, err);
	if (rc != 0)
		return rc;
	rc = describe(estate, request, &page, err);
	store_end_read(estate->store);
	if (rc != 0) {
		backup_views_free(page.views, page.count);
		return rc;
	}
	*backups = page.views;
	*count = page.count;
	*next_token = page.next_token;
	return 0;
}
