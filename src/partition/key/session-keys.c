/* This file stores the session keys of one login on one HSM in hash tables. */
#include "partition/key/session-keys.h"

#include "base/error.h"
#include "base/names.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

struct session_key {
	struct key_object object;
	struct hash_link links[SESSION_KEY_INDEXES];
};
static_assert(offsetof(struct session_key, object) == 0, "session_keys_next() casts the object");

static struct session_key *key_of(struct hash_link *link, enum session_key_index index)
{
	return link ? HASH_ITEM(link - index, struct session_key, links) : NULL;
}

static struct session_key *find(const struct session_keys *keys, uint64_t handle)
{
	return key_of(
	    hash_table_find(&keys->indexes[SESSION_KEY_HANDLE], handle), SESSION_KEY_HANDLE);
}

static uint64_t hash_id(const void *id, size_t len)
{
	return names_hash(id, len);
}

/* Adds keys->spare to the indexes. The caller must have filled it with a key. */
static void insert_spare(struct session_keys *keys)
{
	struct session_key *key = keys->spare;
	const struct key_view *view = &key->object.view;
	const uint64_t hashes[SESSION_KEY_INDEXES] = {
	    [SESSION_KEY_HANDLE] = view->reference,
	    [SESSION_KEY_LABEL] = names_hash_text(view->label),
	    [SESSION_KEY_ID] = hash_id(view->id, view->id_len),
	};

	for (size_t i = 0; i < SESSION_KEY_INDEXES; i++)
		hash_table_add(&keys->indexes[i], &key->links[i], hashes[i]);
	keys->counts.total++;
	keys->counts.asymmetric += view->class != KEY_CLASS_SECRET;
	keys->spare = NULL;
}

int session_keys_add(struct session_keys *keys, const struct key_object *key, struct error *err)
{
	int rc;

	for (size_t i = 0; i < SESSION_KEY_INDEXES; i++) {
		if (!hash_table_reserve(&keys->indexes[i]))
			return error_raise(err, ERR_MEMORY);
	}
	if (!keys->spare)
		keys->spare = malloc(sizeof(*keys->spare));
	if (!keys->spare)
		return error_raise(err, ERR_MEMORY);
	rc = key_object_copy(&keys->spare->object, key, err);
	if (rc == 0)
		insert_spare(keys);
	return rc;
}

const struct key_object *session_keys_get(const struct session_keys *keys, uint64_t handle)
{
	const struct session_key *key = find(keys, handle);

	return key ? &key->object : NULL;
}

void session_keys_remove(struct session_keys *keys, uint64_t handle)
{
	struct session_key *key = find(keys, handle);

	if (!key)
		return;
	for (size_t i = 0; i < SESSION_KEY_INDEXES; i++)
		hash_table_remove(&keys->indexes[i], &key->links[i]);
	keys->counts.total--;
	keys->counts.asymmetric -= key->object.view.class != KEY_CLASS_SECRET;
	key_object_done(&key->object);
	free(keys->spare);
	keys->spare = key;
}

void session_keys_replace(struct session_keys *keys, struct key_object *key)
{
	session_keys_remove(keys, key->view.reference);
	if (!keys->spare)
		return;
	keys->spare->object = *key;
	key_object_init(key);
	insert_spare(keys);
}

/*
 * Chooses the index and the hash value for a query. Returns false if the query has no indexed
 * field.
 */
static bool choose_index(
    const struct key_query *query, enum session_key_index *index, uint64_t *hash)
{
	*index = SESSION_KEY_HANDLE;
	if (query->by_handle) {
		*hash = query->handle;
	} else if (query->id && (query->id_len > 0 || !query->label)) {
		*index = SESSION_KEY_ID;
		*hash = hash_id(query->id, query->id_len);
	} else if (query->label) {
		*index = SESSION_KEY_LABEL;
		*hash = names_hash_text(query->label);
	}
	return query->by_handle || query->id || query->label;
}

const struct key_object *session_keys_next(
    const struct session_keys *keys, const struct key_query *query, const struct key_object *key)
{
	enum session_key_index index;
	uint64_t hash = 0;
	const bool is_indexed = choose_index(query, &index, &hash);
	const struct hash_link *last =
	    key ? &((const struct session_key *)key)->links[index] : NULL;
	struct hash_link *link;

	if (!is_indexed)
		link = hash_table_walk(&keys->indexes[index], last);
	else
		link = last ? hash_table_find_next(last)
			    : hash_table_find(&keys->indexes[index], hash);
	return link ? &key_of(link, index)->object : NULL;
}

void session_keys_done(struct session_keys *keys)
{
	const struct hash_table *handles = &keys->indexes[SESSION_KEY_HANDLE];

	for (struct hash_link *link = hash_table_walk(handles, NULL), *next; link; link = next) {
		struct session_key *key = key_of(link, SESSION_KEY_HANDLE);

		next = hash_table_walk(handles, link);
		key_object_done(&key->object);
		free(key);
	}
	for (size_t i = 0; i < SESSION_KEY_INDEXES; i++)
		hash_table_done(&keys->indexes[i]);
	free(keys->spare);
	*keys = (struct session_keys){.spare = NULL};
}
