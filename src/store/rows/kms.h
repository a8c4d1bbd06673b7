/*
 * Stores KMS resources. Each record is an opaque blob that the KMS layer encodes, and each row is
 * protected by a MAC.
 */
#ifndef LOCALHSM_STORE_ROWS_KMS_H
#define LOCALHSM_STORE_ROWS_KMS_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "localhsm/estate.h"
#include "store/store.h"

#include <stddef.h>
#include <stdint.h>

/* These values are stored in the database, so don't renumber them. */
enum kms_kind { KMS_KEY = 1, KMS_MATERIAL, KMS_ALIAS, KMS_KEY_STORE, KMS_GRANT };

#define KMS_NAME_MAX 256

struct kms_row {
	int64_t number; /* Row ID, assigned in creation order, or 0 if not yet stored */
	enum kms_kind kind;
	char region[REGION_MAX + 1];
	char name[KMS_NAME_MAX + 1]; /* Unique for each combination of type and Region */
	int64_t owner;               /* Row ID of the parent resource, or 0 if there is none */
	struct bytes record;
};
void kms_row_done(struct kms_row *row);

/* Inserts the row and sets row->number if that field is 0. Otherwise updates the existing row. */
MUST_CHECK int store_kms_put(struct store *store, struct kms_row *row, struct error *err);
/*
 * Gets a row by type, Region, and name. If the row is found, the caller must call kms_row_done().
 */
MUST_CHECK int store_kms_get(struct store *store, enum kms_kind kind, const char *region,
    const char *name, struct kms_row *row, bool *found, struct error *err);
MUST_CHECK int store_kms_at(
    struct store *store, int64_t number, struct kms_row *row, bool *found, struct error *err);

struct kms_query {
	enum kms_kind kind;
	/*
	 * The Region to search. To search all Regions for 'name', set this field to NULL. A search
	 * of all Regions ignores 'owner' and 'limit'. A search by 'owner' without a name
	 * ignores this field.
	 */
	const char *region;
	const char *name; /* NULL matches any name. */
	int64_t owner;    /* Row ID of the parent resource, or 0 to match any parent */
	uint64_t limit;   /* Maximum number of rows, or 0 for no limit */
	/*
	 * If not NULL, only rows with a greater name match, and they are sorted by name instead of
	 * by row ID. This field requires 'region'. A search by 'name' ignores
	 * it.
	 */
	const char *after_name;
};
/* Lists the matching rows. Free the result with kms_rows_free(). */
MUST_CHECK int store_kms_list(struct store *store, const struct kms_query *query,
    struct kms_row **rows, size_t *count, struct error *err);
void kms_rows_free(struct kms_row *rows, size_t count);

/*
 * Gets the first row of any type whose ID is greater than 'after'. If a row is found, the caller
 * must call kms_row_done().
 */
MUST_CHECK int store_kms_next(
    struct store *store, int64_t after, struct kms_row *row, bool *found, struct error *err);

/*
 * Deletes a row together with its children and grandchildren. A key has grandchildren if the estate
 * has index rows for its grants. Such a row belongs to a grant, has no Region, and is never read.
 */
MUST_CHECK int store_kms_remove(struct store *store, int64_t number, struct error *err);

#endif
