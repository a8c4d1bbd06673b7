/* Reads a cluster's mutual TLS trust anchors, and compares them with another cluster's. */
#include "lab/inventory/anchors.h"

#include "lab/inventory/private.h"

#include <string.h>

#define WHITE_SPACE " \t\r\n"

/* Compares two PEM certificates, ignoring whitespace and line breaks. */
static bool is_same_certificate(const char *a, const char *b)
{
	for (;; a++, b++) {
		a += strspn(a, WHITE_SPACE);
		b += strspn(b, WHITE_SPACE);
		if (*a != *b || *a == '\0')
			return *a == *b;
	}
}

static void add_anchor(struct inventory *cluster, size_t hsm, const struct anchor_row *row)
{
	struct inventory_anchor *anchor = NULL;

	for (size_t i = 0; !anchor && !cluster->pool->failed && i < cluster->n_anchors; i++) {
		if (cluster->anchors[i].reference == row->reference &&
		    is_same_certificate(cluster->anchors[i].certificate, row->certificate))
			anchor = &cluster->anchors[i];
	}
	if (!anchor) {
		const struct inventory_anchor added = {.reference = row->reference,
		    .expires = inventory_certificate_expiry(cluster->pool, row->certificate),
		    .certificate = pool_text(cluster->pool, row->certificate)};

		anchor = POOL_ADD(cluster->pool, cluster->anchors, cluster->n_anchors);
		*anchor = added;
	}
	anchor->held_by |= inventory_hsm_bit(cluster, hsm);
	anchor->is_inconsistent = anchor->held_by != inventory_hsms(cluster, HSM_ACTIVE);
}

int inventory_read_anchors(struct inventory *inventory, struct error *err)
{
	int rc = 0;

	for (size_t hsm = 0; rc == 0 && hsm < inventory->n_partitions; hsm++) {
		struct anchor_row *rows = NULL;
		size_t count = 0;

		rc = store_anchor_list(
		    inventory->store, inventory->partitions[hsm].row.id, &rows, &count, err);
		for (size_t i = 0; rc == 0 && i < count; i++)
			add_anchor(inventory, hsm, &rows[i]);
		anchor_rows_free(rows, count);
	}
	return rc == 0 ? pool_check(inventory->pool, err) : rc;
}

const struct inventory_anchor *inventory_find_anchor(
    const struct inventory *inventory, const char *certificate)
{
	for (size_t i = 0; i < inventory->n_anchors; i++) {
		if (is_same_certificate(inventory->anchors[i].certificate, certificate))
			return &inventory->anchors[i];
	}
	return NULL;
}

uint64_t inventory_anchor_hsms(const struct inventory *inventory, const char *certificate)
{
	uint64_t hsms = 0;

	for (size_t i = 0; i < inventory->n_anchors; i++) {
		if (is_same_certificate(inventory->anchors[i].certificate, certificate))
			hsms |= inventory->anchors[i].held_by;
	}
	return hsms;
}

size_t inventory_count_absent_anchors(const struct inventory *one, const struct inventory *other)
{
	size_t absent = 0;

	for (size_t i = 0; i < one->n_anchors; i++) {
		const char *certificate = one->anchors[i].certificate;

		/* Inconsistent HSMs can store one certificate under several references. */
		if (inventory_find_anchor(one, certificate) == &one->anchors[i] &&
		    !inventory_find_anchor(other, certificate))
			absent++;
	}
	return absent;
}
