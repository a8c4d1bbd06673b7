/* Rows of what KMS holds. What a record says, the layer kms knows. Each row carries a MAC. */
#ifndef LOCALHSM_STORE_ROWS_KMS_H
#define LOCALHSM_STORE_ROWS_KMS_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "localhsm/estate.h"
#include "store/store.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Stored by these numbers. */
enum kms_kind { KMS_KEY = 1, KMS_MATERIAL, KMS_ALIAS, KMS_KEY_STORE, KMS_GRANT };

#define KMS_NAME_MAX 256

struct kms_row {
	int64_t number; /* in the order of creation; 0: it is not stored yet */
	enum kms_kind kind;
	char region[REGION_MAX + 1];
	char name[KMS_NAME_MAX + 1]; /* one of a kind in a region */
	int64_t owner;               /* the number of the row that it goes with; 0: none */
	struct bytes record;
};
void kms_row_done(struct kms_row *row);

/* Adds the row, and gives it its number, or replaces the one of that number. */
MUST_CHECK int store_kms_put(struct store *store, struct kms_row *row, struct error *err);
/* *row is the caller's if it is found. */
MUST_CHECK int store_kms_get(struct store *store, enum kms_kind kind, const char *region,
    const char *name, struct kms_row *row, bool *found, struct error *err);
MUST_CHECK int store_kms_at(
    struct store *store, int64_t number, struct kms_row *row, bool *found, struct error *err);

struct kms_query {
	enum kms_kind kind;
	const char *region; /* ignored with an owner and no name; with a name, NULL is any */
	const char *name;   /* NULL: any */
	int64_t owner;      /* 0: whatever it goes with */
	int64_t after;      /* a number; 0: from the first one */
	uint64_t most;      /* 0: all */
};
/* In the order of creation; for kms_rows_free. */
MUST_CHECK int store_kms_list(struct store *store, const struct kms_query *query,
    struct kms_row **rows, size_t *count, struct error *err);
void kms_rows_free(struct kms_row *rows, size_t count);

/* The next row of any kind, for who reads them all. *row is the caller's if it is found. */
MUST_CHECK int store_kms_next(
    struct store *store, int64_t after, struct kms_row *row, bool *found, struct error *err);

/* The newest row of this kind and owner that owns a row itself. *row is the caller's if it is
 * found. */
MUST_CHECK int store_kms_last_owning(struct store *store, enum kms_kind kind, int64_t owner,
    struct kms_row *row, bool *found, struct error *err);

/* The row, the rows that it owns, and theirs. */
MUST_CHECK int store_kms_remove(struct store *store, int64_t number, struct error *err);

#endif
