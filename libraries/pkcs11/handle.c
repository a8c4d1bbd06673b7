/*
 * This file keeps a hash table of the objects for which the application has a handle.
 *
 * On AWS, a handle is valid for only one run of the application. To simulate that, a handle is the
 * object's ID XORed with a random mask, which changes at each C_Initialize.
 */
#include "libraries/pkcs11/handle.h"

#include "base/hash-table.h"
#include "base/ports.h"

#include <assert.h>
#include <stdlib.h>

/* The top two bits are 01 in the mask, and therefore in a handle. They are 00 in an object ID. */
#define MARK_SHIFT 62
#define MARK (UINT64_C(1) << MARK_SHIFT)

struct entry {
	struct hash_link link; /* Link in the hash table, whose key is the object's ID. */
	size_t slot;
	uint32_t fingerprint; /* The value that handle_bind() recorded, or 0. */
};

static struct table {
	struct hash_table entries;
	uint64_t mask;
} table;

static struct entry *find(size_t slot, uint64_t object)
{
	struct hash_link *link = hash_table_find(&table.entries, object);

	while (link && HASH_ITEM(link, struct entry, link)->slot != slot)
		link = hash_table_find_next(link);
	return link ? HASH_ITEM(link, struct entry, link) : NULL;
}

static void drop(struct entry *entry)
{
	if (entry)
		hash_table_remove(&table.entries, &entry->link);
	free(entry);
}

struct result handles_open(void)
{
	struct error err = ERROR_INIT;
	uint64_t random = 0;

	handles_close();
	if (ports_random(&module.application.host.ports, &random, sizeof(random), &err) != 0)
		return refuse_error(&err);
	table.mask = MARK | (random & (MARK - 1));
	return RESULT_OK;
}

void handles_close(void)
{
	for (struct hash_link *link = hash_table_walk(&table.entries, NULL), *next; link;
	    link = next) {
		next = hash_table_walk(&table.entries, link);
		drop(HASH_ITEM(link, struct entry, link));
	}
	hash_table_done(&table.entries);
	table = (struct table){.mask = 0};
}

static bool is_masked(CK_OBJECT_HANDLE handle)
{
	return handle >> MARK_SHIFT == 1;
}

struct result handle_issue(const struct session *session, uint64_t object, CK_OBJECT_HANDLE *handle)
{
	struct entry *entry;

	assert(is_masked(table.mask)); /* handles_open() must have been called. */
	*handle = object ^ table.mask;
	if (find(session->slot, object))
		return RESULT_OK;
	entry = hash_table_reserve(&table.entries) ? malloc(sizeof(*entry)) : NULL;
	if (!entry)
		return refuse_memory();
	*entry = (struct entry){.slot = session->slot};
	hash_table_add(&table.entries, &entry->link, object);
	return RESULT_OK;
}

struct result handle_bind(
    const struct session *session, uint64_t object, uint32_t fingerprint, CK_OBJECT_HANDLE *handle)
{
	const struct result result = handle_issue(session, object, handle);
	struct entry *entry = find(session->slot, object);

	if (entry)
		entry->fingerprint = fingerprint;
	return result;
}

bool handle_is_stale(size_t slot, uint64_t object, uint32_t fingerprint)
{
	const struct entry *entry = find(slot, object);

	return entry && entry->fingerprint != 0 && entry->fingerprint != fingerprint;
}

struct result handle_resolve(const struct session *session, CK_OBJECT_HANDLE *handle, CK_RV code)
{
	const uint64_t object = *handle ^ table.mask;

	if (is_masked(*handle) && !find(session->slot, object))
		return refuse_handle(code, object);
	/*
	 * A value that isn't masked, such as 0 or a key reference, becomes an ID that no object
	 * has. The caller can then report a more useful error first, such as a missing login.
	 */
	*handle = object;
	return RESULT_OK;
}

bool handle_is_known(size_t slot, uint64_t object)
{
	return find(slot, object) != NULL;
}

CK_OBJECT_HANDLE handle_for_log(uint64_t object)
{
	return object ^ table.mask;
}

void handle_forget(size_t slot, uint64_t object)
{
	drop(find(slot, object));
}
