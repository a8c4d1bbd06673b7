/*
 * This file keeps a hash table of the object handles that the application is using.
 *
 * By default, a handle equals the object's ID, so it stays valid across runs. On AWS, a handle is
 * valid for only one run. To simulate that, localhsm's strict mode XORs the ID with a random mask
 * that changes at each C_Initialize. Turning strict mode on or off doesn't invalidate existing
 * handles.
 */
#include "libraries/pkcs11/handle.h"

#include "base/hash-table.h"
#include "base/ports.h"
#include "base/revision.h"
#include "libraries/pkcs11/attribute.h"
#include "localhsm/estate.h"

#include <assert.h>
#include <stdlib.h>

/*
 * To randomize a handle, we XOR the object ID with a random mask. The top two bits tell the two
 * forms apart: they are 01 in a randomized handle, and 00 in a plain object ID.
 */
#define MARK_SHIFT 62
#define MARK (UINT64_C(1) << MARK_SHIFT)

struct entry {
	struct hash_link link; /* Link in the hash table, whose key is the handle. */
	size_t slot;
	/*
	 * True if the library returned this handle to the application. False if the application got
	 * the value elsewhere, for example from an earlier run. A handle from elsewhere works only
	 * if localhsm's strict mode is off.
	 */
	bool is_issued;
	uint32_t fingerprint; /* The value that handle_bind() recorded, or 0. */
	/*
	 * The value of module.cache_generation when this handle was last validated. A handle that
	 * this library didn't issue must be validated again whenever that counter changes.
	 */
	uint64_t cache_generation;
};

static struct table {
	struct hash_table entries;
	uint64_t mask;
	bool is_strict;
	/*
	 * The revision of the estate from which the 'is_strict' setting was read. When the revision
	 * changes, the setting is read again.
	 */
	struct revision revision;
} table;

static struct entry *find(size_t slot, CK_OBJECT_HANDLE handle)
{
	struct hash_link *link = hash_table_find(&table.entries, handle);

	while (link && HASH_ITEM(link, struct entry, link)->slot != slot)
		link = hash_table_find_next(link);
	return link ? HASH_ITEM(link, struct entry, link) : NULL;
}

static struct result put(size_t slot, CK_OBJECT_HANDLE handle, bool is_issued)
{
	struct entry *entry = find(slot, handle);

	if (!entry) {
		entry = hash_table_reserve(&table.entries) ? malloc(sizeof(*entry)) : NULL;
		if (!entry)
			return refuse_memory();
		*entry = (struct entry){.slot = slot};
		hash_table_add(&table.entries, &entry->link, handle);
	}
	entry->is_issued = is_issued;
	entry->cache_generation = module.cache_generation;
	return RESULT_OK;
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

static bool is_strict(void)
{
	if (!revision_equal(&table.revision, &module.application.revision))
		table.is_strict = estate_is_strict(module.application.host.estate);
	table.revision = module.application.revision;
	return table.is_strict;
}

static bool is_masked(CK_OBJECT_HANDLE handle)
{
	return handle >> MARK_SHIFT == 1;
}

struct result handle_issue(const struct session *session, uint64_t object, CK_OBJECT_HANDLE *handle)
{
	const struct entry *plain = find(session->slot, object);
	const bool masks = !(plain && plain->is_issued) &&
			   (find(session->slot, object ^ table.mask) || is_strict());

	assert(is_masked(table.mask)); /* handles_open() must have been called. */
	*handle = masks ? object ^ table.mask : object;
	return put(session->slot, *handle, true);
}

struct result handle_bind(
    const struct session *session, uint64_t object, uint32_t fingerprint, CK_OBJECT_HANDLE *handle)
{
	const struct result result = handle_issue(session, object, handle);
	struct entry *entry = find(session->slot, *handle);

	if (entry)
		entry->fingerprint = fingerprint;
	return result;
}

bool handle_is_stale(size_t slot, uint64_t object, uint32_t fingerprint)
{
	const struct entry *entry = find(slot, object ^ table.mask);

	if (!entry)
		entry = find(slot, object);
	return entry && entry->fingerprint != 0 && entry->fingerprint != fingerprint;
}

struct result handle_resolve(const struct session *session, CK_OBJECT_HANDLE *handle, CK_RV code)
{
	const struct entry *entry = find(session->slot, *handle);
	struct result result;

	if (is_masked(*handle)) {
		if (!entry)
			return refuse_handle(code, *handle);
		*handle ^= table.mask;
		return RESULT_OK;
	}
	if (entry && (entry->is_issued || entry->cache_generation == module.cache_generation))
		return RESULT_OK;
	/*
	 * This library didn't issue the handle, which is an error in localhsm's strict mode. If the
	 * object doesn't exist either, return success here. The caller then reports the missing
	 * object, which is a more useful error.
	 */
	if (!object_exists(session, *handle, code == CKR_OBJECT_HANDLE_INVALID))
		return RESULT_OK;
	result = refuse_if_strict(LENIENCY_PKCS11_STORED_HANDLE, code);
	return is_ok(result) ? put(session->slot, *handle, false) : result;
}

bool handle_is_known(size_t slot, uint64_t object)
{
	return find(slot, object) || find(slot, object ^ table.mask);
}

CK_OBJECT_HANDLE handle_for_log(uint64_t object)
{
	for (size_t slot = 0; !is_masked(object) && slot < module.application.n_clusters; slot++) {
		if (find(slot, object ^ table.mask))
			return object ^ table.mask;
	}
	return object;
}

void handle_forget(size_t slot, uint64_t object)
{
	drop(find(slot, object));
	drop(find(slot, object ^ table.mask));
}
