/*
 * Remembers the keys that an application has used. A library applies the key availability check
 * only when a process first uses a key, so a running application survives the loss of one of two
 * HSMs. A user of Client SDK 5.18 measured this with the JCE provider and a deleted HSM.
 * According to the JCE sample KeyCacheExampleRunner, a lookup in Java counts as a use.
 */
#include "client/private.h"

#include "base/guess.h"

#include <stdlib.h>

int used_keys_add(struct connection *connection, uint64_t handle, struct error *err)
{
	struct hash_link *link;

	if (connection->client->library == LIBRARY_NONE ||
	    hash_table_find(&connection->used_keys, handle))
		return 0;
	link = hash_table_reserve(&connection->used_keys) ? malloc(sizeof(*link)) : NULL;
	if (!link)
		return error_raise(err, ERR_MEMORY);
	hash_table_add(&connection->used_keys, link, handle);
	return 0;
}

int used_keys_add_found(
    struct connection *connection, const struct selection *found, struct error *err)
{
	int rc = 0;

	if (connection->client->library != LIBRARY_JCE)
		return 0;
	for (size_t i = 0; rc == 0 && i < found->count; i++) {
		if (count_holders(&found->keys[i]) >= AVAILABILITY_MINIMUM)
			rc = used_keys_add(connection, found->keys[i].handle, err);
	}
	return rc;
}

/* Returns true in the situation that was measured on AWS. */
static bool is_measured(const struct connection *connection)
{
	for (size_t i = 0; i < connection->n_absent; i++) {
		if (connection->absent[i].miss == MISS_AWAY)
			return false;
	}
	return connection->client->library == LIBRARY_JCE && connection->n_links == 1;
}

bool used_keys_exempt(const struct connection *connection, uint64_t handle)
{
	return hash_table_find(&connection->used_keys, handle) &&
	       (is_measured(connection) || guess_holds(GUESS_AVAILABILITY_AT_FIRST_USE));
}

void used_keys_done(struct connection *connection)
{
	struct hash_table *table = &connection->used_keys;

	for (struct hash_link *link = hash_table_walk(table, NULL), *next; link; link = next) {
		next = hash_table_walk(table, link);
		hash_table_remove(table, link);
		free(link);
	}
	hash_table_done(table);
}
