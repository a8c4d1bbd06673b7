/* Keys of one HSM: who sees them, how they are stored, and finding them. */
#include "base/array.h"
#include "base/error.h"
#include "partition/key/trace.h"
#include "partition/private.h"

#include <stdlib.h>
#include <string.h>

/* Stored keys */

static int version_read(
    const struct partition *partition, int64_t version, struct key_object *key, struct error *err)
{
	struct secret plain = SECRET_INIT;
	int rc = store_version_get(partition->store, version, &plain, err);

	if (!rc)
		rc = key_object_read(&plain, key, err);
	secret_done(&plain);
	return rc;
}

/* "|alice|bob|": what the store searches by. */
static char *sharee_text(const struct key_view *view)
{
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; i < view->n_sharees; i++)
		bytes_append_format(&text, "%s%s|", i ? "" : "|", view->sharees[i].username);
	if (!view->n_sharees)
		bytes_append_text(&text, "");
	return bytes_detach(&text, NULL);
}

static bool sharees_agree(const struct key_view *view, const char *sharees)
{
	char *expected;
	bool agree;

	if (!sharees || !view->n_sharees)
		return sharees && !*sharees;
	expected = sharee_text(view);
	agree = expected && strcmp(expected, sharees) == 0;
	free(expected);
	return agree;
}

/* The columns are searched by, so an edited one must be seen. */
int partition_key_check_row(const struct key_row *row, const unsigned char lineage[16],
    const struct key_object *key, struct error *err)
{
	const struct key_view *view = &key->view;

	if (row->handle == view->reference && row->type == view->type &&
	    row->class == view->class && strcmp(row->label, view->label) == 0 &&
	    strcmp(row->owner, view->owner) == 0 && row->id_len == view->id_len &&
	    memcmp(row->id, view->id, row->id_len) == 0 &&
	    memcmp(lineage, key->lineage, sizeof(key->lineage)) == 0 &&
	    sharees_agree(view, row->sharees))
		return 0;
	return error_raise(
	    err, ERR_ESTATE_ALTERED, "a row in the 'key' table doesn't match its key");
}

int partition_token_key_load(
    const struct partition *partition, uint64_t handle, struct key_object *key, struct error *err)
{
	struct secret plain = SECRET_INIT;
	struct key_row row;
	char *sharees = NULL;
	bool found = false;
	int rc = store_key_load(
	    partition->store, partition->row.id, handle, &row, &sharees, &plain, &found, err);

	if (!rc && !found)
		rc = error_raise(err, ERR_KEY_NOT_SINGLE, "0");
	if (!rc)
		rc = key_object_read(&plain, key, err);
	secret_done(&plain);
	if (!rc) {
		key->is_from_hsm1 = partition->row.type == HSM_TYPE_HSM1_MEDIUM;
		row.sharees = sharees;
		rc = partition_key_check_row(&row, partition->row.lineage, key, err);
		if (rc)
			key_object_done(key);
	}
	free(sharees);
	return rc;
}

int partition_token_key_save(
    struct partition *partition, const struct key_object *key, struct error *err)
{
	const struct key_view *view = &key->view;
	struct secret plain = SECRET_INIT;
	char *sharees = sharee_text(view);
	struct key_row row;
	int rc = sharees ? 0 : error_raise(err, ERR_MEMORY);

	memset(&row, 0, sizeof(row));
	row.handle = view->reference;
	row.type = view->type;
	row.class = view->class;
	memcpy(row.label, view->label, sizeof(row.label));
	memcpy(row.id, view->id, view->id_len);
	row.id_len = view->id_len;
	memcpy(row.owner, view->owner, sizeof(row.owner));
	row.sharees = sharees;
	if (!rc)
		rc = partition_trace_key(partition, TRACE_ADDED, key, err);
	if (!rc)
		rc = key_object_write(key, &plain, err);
	if (!rc)
		rc = store_version_add(partition->store, plain.data, plain.len, &row.version, err);
	if (!rc)
		rc = store_key_put(partition->store, partition->row.id, &row, err);
	secret_done(&plain);
	free(sharees);
	return rc;
}

/* Handles */

#define RANGE_MASK UINT64_C(0xffff)

/* Few token keys have a counted handle, so one kept result answers for a whole range. */
static int may_be_token(
    const struct partition *partition, uint64_t handle, bool *may_be, struct error *err)
{
	*may_be = true;
	if (handle < HANDLE_COUNTED || handle > UINT32_MAX)
		return 0;
	return store_key_any_between(partition->store, partition->row.id, handle & ~RANGE_MASK,
	    handle | RANGE_MASK, may_be, err);
}

/* Finding */

/*
 * What the store's columns can answer goes into the query; returns whether something is left that
 * needs the key itself.
 */
static bool plan_query(const struct key_filter *filter, struct key_query *query)
{
	bool needs_key = false;

	for (size_t i = 0; i < filter->count; i++) {
		const struct key_condition *c = &filter->conditions[i];

		if (c->is_reference && !query->by_handle) {
			query->by_handle = true;
			query->handle = c->reference;
		} else if (!c->is_reference && c->attribute == ATTR_LABEL && !query->label) {
			query->label = c->text;
		} else if (!c->is_reference && c->attribute == ATTR_ID && !query->id) {
			query->id = c->binary.data ? c->binary.data : (const unsigned char *)"";
			query->id_len = c->binary.len;
		} else if (!c->is_reference && c->attribute == ATTR_CLASS && !query->by_class) {
			query->by_class = true;
			query->class = (enum key_class)c->number;
		} else if (!c->is_reference && c->attribute == ATTR_KEY_TYPE && !query->by_type) {
			query->by_type = true;
			query->type = (enum key_type)c->number;
		} else {
			needs_key = true;
		}
	}
	return needs_key;
}

static int keep_matching(const struct partition *partition, const struct key_filter *filter,
    struct key_ref *refs, size_t *count, struct error *err)
{
	size_t kept = 0;
	int rc = 0;

	for (size_t i = 0; !rc && i < *count; i++) {
		struct key_object key;

		rc = version_read(partition, refs[i].version, &key, err);
		if (rc)
			break;
		if (key_filter_matches(filter, &key.view))
			refs[kept++] = refs[i];
		key_object_done(&key);
	}
	*count = kept;
	return rc;
}

/* refs is of array_grow, as all lists of the store are. */
static int add_session_keys(const struct session_keys *keys, const struct key_query *query,
    const struct key_filter *filter, struct key_ref **refs, size_t *count, struct error *err)
{
	const struct key_object *key = NULL;
	size_t before = *count;

	while ((key = session_keys_next(keys, query, key)) != NULL) {
		struct key_ref *grown;

		if (!key_filter_matches(filter, &key->view))
			continue;
		grown = array_grow(*refs, *count, sizeof(*grown));
		if (!grown)
			return error_raise(err, ERR_MEMORY);
		*refs = grown;
		grown[(*count)++] = (struct key_ref){.handle = key->view.reference};
	}
	if (*count > before)
		array_sort(*refs, *count, sizeof(**refs), compare_references);
	return 0;
}

int partition_key_find(const struct partition *partition, const struct partition_session *session,
    const struct key_filter *filter, struct key_ref **refs, size_t *count, struct error *err)
{
	struct key_query query;
	struct key_ref *found = NULL;
	size_t n = 0;
	bool needs_key, searches = true;
	int rc = partition_permit_role(session, PERMIT_KEY_SEE, err);

	if (rc)
		return rc;
	memset(&query, 0, sizeof(query));
	needs_key = plan_query(filter, &query);
	if (session->role == ROLE_CRYPTO_USER)
		query.viewer = session->username;
	if (query.by_handle)
		rc = may_be_token(partition, query.handle, &searches, err);
	if (!rc && searches)
		rc = store_key_find(partition->store, partition->row.id, &query, &found, &n, err);
	if (!rc && needs_key)
		rc = keep_matching(partition, filter, found, &n, err);
	if (!rc)
		rc = add_session_keys(&session->keys, &query, filter, &found, &n, err);
	if (rc) {
		free(found);
		return rc;
	}
	*refs = found;
	*count = n;
	return 0;
}

int partition_key_load(const struct partition *partition, const struct partition_session *session,
    uint64_t handle, struct key_object *key, struct error *err)
{
	const struct key_object *own = session_keys_get(&session->keys, handle);
	int rc = own ? key_object_copy(key, own, err)
		     : partition_token_key_load(partition, handle, key, err);

	if (!rc && !partition_sees(session, key)) {
		key_object_done(key);
		rc = error_raise(err, ERR_KEY_NOT_SINGLE, "0");
	}
	return rc;
}

int partition_key_load_public(const struct partition *partition,
    const struct partition_session *session, uint64_t handle, struct key_object *key,
    struct error *err)
{
	int rc = partition_key_load(partition, session, handle, key, err);

	if (rc)
		return rc;
	rc = partition_permit_key(partition, session, PERMIT_KEY_EXPORT, key, err);
	if (rc)
		key_object_done(key);
	return rc;
}

int partition_handle_is_free(const struct partition *partition,
    const struct partition_session *session, uint64_t handle, bool *is_free, struct error *err)
{
	struct key_row row;
	bool found = false;
	int rc = may_be_token(partition, handle, &found, err);

	if (!rc && found)
		rc = store_key_get(partition->store, partition->row.id, handle, &row, &found, err);
	*is_free = !found && !session_keys_get(&session->keys, handle);
	return rc;
}
