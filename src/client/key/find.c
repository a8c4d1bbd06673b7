/* This file lists keys page by page, searches for key handles, and looks up single keys. */
#include "client/private.h"

#include "base/guess.h"
#include "localhsm/key-search.h"
#include "partition/key/conditions.h"

#include <stdlib.h>
#include <string.h>

static int load_view(struct connection *connection, const struct selected_key *key,
    struct key_view *view, struct error *err)
{
	struct key_object object;
	int rc = load_with_coverage(connection, key, &object, err);

	if (rc)
		return rc;
	*view = object.view;
	memset(&object.view, 0, sizeof(object.view)); /* *view now owns the buffers. */
	key_object_done(&object);
	return 0;
}

/*
 * Appends a key view to 'packed' without the unused parts of its label and ID buffers, which make
 * up most of the struct. This saves memory in long lists. The packed record takes ownership of the
 * view's allocations.
 */
static void pack(struct bytes *packed, struct key_view *view)
{
	unsigned char record[sizeof(*view)], *at = record;
	const size_t head = offsetof(struct key_view, label);
	const size_t tail = offsetof(struct key_view, id_len);

	at = mempcpy(at, view, head);
	at = mempcpy(at, (const char *)view + tail, sizeof(*view) - tail);
	at = mempcpy(at, view->id, view->id_len);
	at = mempcpy(at, view->label, strlen(view->label) + 1);
	bytes_append(packed, record, (size_t)(at - record));
	if (bytes_failed(packed))
		key_view_done(view);
}

/* Restores one view that pack() wrote, and returns a pointer to the next record. */
static const unsigned char *unpack(const unsigned char *at, struct key_view *view)
{
	const size_t head = offsetof(struct key_view, label);
	const size_t tail = offsetof(struct key_view, id_len);
	size_t label_len;

	memset(view, 0, sizeof(*view));
	memcpy(view, at, head);
	at += head;
	memcpy((char *)view + tail, at, sizeof(*view) - tail);
	at += sizeof(*view) - tail;
	memcpy(view->id, at, view->id_len);
	at += view->id_len;
	label_len = strlen((const char *)at) + 1;
	memcpy(view->label, at, label_len);
	return at + label_len;
}

/*
 * Calls 'show' for the first 'count' packed keys, and frees them. If 'show' is NULL, only frees
 * them.
 */
static void show_packed(struct bytes *packed, size_t count,
    void (*show)(void *context, const struct key_view *key), void *context)
{
	const unsigned char *at = packed->data;

	for (size_t i = 0; at && i < count; i++) {
		struct key_view view;

		at = unpack(at, &view);
		if (show)
			show(context, &view);
		key_view_done(&view);
	}
	bytes_done(packed);
}

/*
 * Tells the database layer which keys will be read next, so that it can prefetch them in one query.
 * The query reads from only one HSM, which is an HSM that has the first key in the list.
 */
static void expect_keys(
    struct connection *connection, const struct selected_key *keys, size_t count)
{
	uint64_t handles[STORE_KEY_BATCH];
	size_t n = count < STORE_KEY_BATCH ? count : STORE_KEY_BATCH;

	for (size_t i = 0; i < n; i++)
		handles[i] = keys[i].handle;
	store_key_expect(
	    connection->client->store, holder_of(connection, keys)->hsm.partition, handles, n);
}

/* Loads the attributes of the given keys, and appends them to 'packed'. */
static int read_keys(struct connection *connection, const struct selected_key *keys, size_t count,
    struct bytes *packed, struct key_page *page, struct error *err)
{
	for (; page->count < count; page->count++) {
		struct key_view view;
		int rc;

		if (page->count % STORE_KEY_BATCH == 0)
			expect_keys(connection, &keys[page->count], count - page->count);
		rc = load_view(connection, &keys[page->count], &view, err);
		if (rc)
			return rc;
		pack(packed, &view);
		if (bytes_failed(packed))
			return error_raise(err, ERR_MEMORY);
	}
	return 0;
}

static int fill_page(struct connection *connection, const struct selection *selection,
    uint64_t offset, uint64_t max_items, struct bytes *packed, struct key_page *page,
    struct error *err)
{
	size_t start = offset < selection->count ? (size_t)offset : selection->count;
	size_t left = selection->count - start;
	size_t count = max_items < left ? (size_t)max_items : left;
	int rc = read_keys(connection, &selection->keys[start], count, packed, page, err);

	store_key_expect(connection->client->store, 0, NULL, 0);
	page->total = selection->count;
	page->has_next = start + count < selection->count;
	page->next = start + count;
	if (rc) {
		show_packed(packed, page->count, NULL, NULL);
		*page = (struct key_page){};
	}
	return rc;
}

struct query {
	const struct key_filter *filter;
	bool checks_availability;
};

static int select_for_list(struct connection *connection, const struct query *query,
    struct selection *selection, struct error *err)
{
	int rc = query->checks_availability ? connection_check_availability(connection, err) : 0;

	if (rc == 0)
		rc = select_keys(connection, query->filter, selection, err);
	if (rc != 0 || selection->count < 2 || guess_holds(GUESS_LIST_ORDER))
		return rc;
	for (size_t i = 0, j = selection->count - 1; i < j; i++, j--) {
		const struct selected_key key = selection->keys[i];

		selection->keys[i] = selection->keys[j];
		selection->keys[j] = key;
	}
	return 0;
}

static int try_list(struct connection *connection, const struct query *query, uint64_t offset,
    uint64_t max_items, struct bytes *packed, struct key_page *page, struct error *err)
{
	struct selection selection;
	int rc = connection_begin_read(connection, err);

	memset(page, 0, sizeof(*page));
	if (rc)
		return rc;
	rc = select_for_list(connection, query, &selection, err);
	if (!rc) {
		rc = fill_page(connection, &selection, offset, max_items, packed, page, err);
		selection_done(&selection);
	}
	connection_end_read(connection);
	return rc;
}

static int list(struct connection *connection, const struct query *query, uint64_t offset,
    uint64_t max_items, struct bytes *packed, struct key_page *page, struct error *err)
{
	unsigned waited = 0;
	int rc = connection_trial_search(connection, "key-list", err);

	memset(page, 0, sizeof(*page));
	if (rc != 0)
		return rc;
	do {
		rc = try_list(connection, query, offset, max_items, packed, page, err);
	} while (connection_try_again(connection, rc, &waited, err));
	return rc;
}

int key_list_each(struct connection *connection, const struct key_filter *filter, uint64_t offset,
    uint64_t max_items, void (*show)(void *context, const struct key_view *key), void *context,
    struct key_page *page, struct error *err)
{
	struct bytes packed = BYTES_INIT;
	int rc =
	    list(connection, &(struct query){filter, true}, offset, max_items, &packed, page, err);

	if (!rc)
		show_packed(&packed, page->count, show, context);
	return rc;
}

int key_search_each(struct connection *connection, const struct key_filter *filter,
    uint64_t max_keys, void (*visit)(void *context, const struct key_view *key), void *context,
    struct error *err)
{
	struct bytes packed = BYTES_INIT;
	struct key_page page;
	int rc = list(connection, &(struct query){filter, false}, 0, max_keys, &packed, &page, err);

	if (rc == 0)
		show_packed(&packed, page.count, visit, context);
	return rc;
}

static int try_find(struct connection *connection, const struct query *query,
    struct selection *selection, struct error *err)
{
	int rc = connection_begin_read(connection, err);

	if (rc)
		return rc;
	rc = select_for_list(connection, query, selection, err);
	connection_end_read(connection);
	if (rc != 0)
		return rc;
	rc = used_keys_add_found(connection, selection, err);
	if (rc != 0)
		selection_done(selection);
	return rc;
}

static int find(struct connection *connection, const struct query *query, uint64_t **handles,
    size_t *count, struct error *err)
{
	struct selection selection;
	uint64_t *found = NULL;
	unsigned waited = 0;
	int rc = connection_trial_search(connection, "key-find", err);

	if (rc != 0)
		return rc;
	do {
		rc = try_find(connection, query, &selection, err);
	} while (connection_try_again(connection, rc, &waited, err));
	if (rc)
		return rc;
	found = calloc(selection.count ? selection.count : 1, sizeof(*found));
	for (size_t i = 0; found && i < selection.count; i++)
		found[i] = selection.keys[i].handle;
	if (found) {
		*handles = found;
		*count = selection.count;
	}
	selection_done(&selection);
	return found ? 0 : error_raise(err, ERR_MEMORY);
}

int key_find(struct connection *connection, const struct key_filter *filter, uint64_t **handles,
    size_t *count, struct error *err)
{
	return find(connection, &(struct query){filter, true}, handles, count, err);
}

int key_search(struct connection *connection, const struct key_filter *filter, uint64_t **handles,
    size_t *count, struct error *err)
{
	return find(connection, &(struct query){filter, false}, handles, count, err);
}

static bool names_session_key(const struct connection *connection, const struct key_filter *filter)
{
	if (filter->count != 1 || !filter->conditions->is_reference)
		return false;
	for (size_t i = 0; i < connection->n_links; i++) {
		if (session_keys_get(
			&connection->links[i].session.keys, filter->conditions->reference))
			return true;
	}
	return false;
}

int key_get(struct connection *connection, const struct key_filter *filter, struct key_view *key,
    struct error *err)
{
	struct selected_key selected;
	/*
	 * A session key is in process memory, so reading it doesn't require a new database
	 * transaction.
	 */
	int rc = names_session_key(connection, filter)
		     ? connection_begin_cached_read(connection, err)
		     : connection_begin_read(connection, err);

	if (rc)
		return rc;
	rc = select_single(connection, filter, &selected, err);
	if (!rc)
		rc = load_view(connection, &selected, key, err);
	connection_end_read(connection);
	return rc;
}

int key_get_template(struct connection *connection, uint64_t handle, bool unwraps,
    struct key_filter *conditions, struct error *err)
{
	struct selected_key selected;
	struct key_object key;
	int rc = connection_begin_read(connection, err);

	if (rc)
		return rc;
	key_object_init(&key);
	rc = select_single(connection, KEY_HANDLE(handle), &selected, err);
	if (!rc)
		rc = load_selected(connection, &selected, &key, err);
	if (!rc)
		rc = key_conditions_read(
		    unwraps ? &key.unwrap_template : &key.wrap_template, conditions, err);
	key_object_done(&key);
	connection_end_read(connection);
	return rc;
}

int key_holders(
    struct connection *connection, uint64_t handle, uint32_t *holders, struct error *err)
{
	struct selected_key key;
	int rc = connection_begin_read(connection, err);

	if (rc != 0)
		return rc;
	rc = select_single(connection, KEY_HANDLE(handle), &key, err);
	if (rc == 0)
		*holders = key.holders;
	connection_end_read(connection);
	return rc;
}
