/*
 * Clones objects between partitions. Cloning is the only way to copy a private key out of a
 * partition.
 */
#include "luna/object/object.h"

#include <inttypes.h>

static int check_partition(
    const struct luna_partition *partition, const struct luna_object *object, struct error *err)
{
	const struct luna_appliance *appliance = &partition->appliance;
	int rc = luna_appliance_check_reachable(appliance, err);

	if (rc != 0)
		return rc;
	if (!appliance->policies[LUNA_ALLOW_CLONING] ||
	    !appliance->policies[LUNA_ALLOW_REPLICATION])
		return luna_refuse(err, LUNA_CKR_FUNCTION_REJECTED,
		    "cloning requires HSM policies 7 and 16 to be on at %s; run 'hsm showPolicies' "
		    "in lunash to check them",
		    appliance->address);
	if (!object || !luna_is_sensitive(&object->attributes))
		return 0;
	return luna_check_policy(partition,
	    luna_is_class(&object->attributes, LUNA_CKO_SECRET_KEY) ? LUNA_SECRET_CLONING
								    : LUNA_PRIVATE_CLONING,
	    LUNA_CKR_FUNCTION_REJECTED, err);
}

static const char *difference(const struct luna_partition *a, const struct luna_partition *b)
{
	if (!secret_bytes_equal(a->domain, b->domain, sizeof(a->domain)))
		return "cloning domain";
	if (a->appliance.firmware != b->appliance.firmware)
		return "firmware";
	return luna_is_fips(a) != luna_is_fips(b) ? "FIPS policy" : NULL;
}

int luna_check_cloning(const struct luna_partition *source, const struct luna_partition *target,
    const struct luna_object *object, struct error *err)
{
	const char *differs = difference(source, target);
	int rc = check_partition(source, object, err);

	if (rc == 0)
		rc = check_partition(target, object, err);
	if (rc == 0 && differs)
		rc = luna_refuse(err, LUNA_CKR_FUNCTION_REJECTED,
		    "partitions %" PRIu64 " and %" PRIu64 " must have the same %s", source->serial,
		    target->serial, differs);
	return rc;
}

static int clone_row(struct store *store, const struct luna_partition *source,
    const struct luna_partition *target, const struct luna_row *row, size_t *cloned,
    struct error *err)
{
	struct luna_object object = {0};
	struct luna_row clone;
	bool found = false;
	int rc =
	    store_luna_get(store, LUNA_ROW_OBJECT, target->row, row->name, &clone, &found, err);

	luna_row_done(&clone);
	if (rc != 0 || found)
		return rc;
	rc = luna_object_decode(row, &object, err);
	if (rc == 0)
		rc = luna_check_cloning(source, target, &object, err);
	if (rc == 0)
		rc = luna_object_write(store, target, &object, err);
	luna_object_done(&object);
	++*cloned;
	return rc;
}

static int clone_all(struct store *store, const struct luna_partition *source,
    const struct luna_partition *target, size_t *cloned, struct error *err)
{
	struct luna_row *rows = NULL;
	size_t count = 0;
	int rc = luna_check_cloning(source, target, NULL, err);

	*cloned = 0;
	if (rc == 0)
		rc = store_luna_list(store, LUNA_ROW_OBJECT, source->row, &rows, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = clone_row(store, source, target, &rows[i], cloned, err);
	luna_rows_free(rows, count);
	return rc == 0 ? luna_check_capacity(store, target, err) : rc;
}

int luna_clone(
    struct store *store, uint64_t source, uint64_t target, size_t *cloned, struct error *err)
{
	struct luna_partition from, to;
	struct luna_transaction tx;
	int rc = store_luna_begin(store, LUNA_WRITE, &tx, err);

	if (rc == 0)
		rc = luna_partition_get(store, source, &from, err);
	if (rc == 0)
		rc = luna_partition_get(store, target, &to, err);
	if (rc == 0)
		rc = clone_all(store, &from, &to, cloned, err);
	return store_luna_end(&tx, rc, err);
}

int luna_synchronize(
    struct store *store, const struct luna_partition *members, size_t count, struct error *err)
{
	size_t cloned = 0;
	int rc = 0;

	for (size_t i = 1; rc == 0 && i < count; i++)
		rc = clone_all(store, &members[i], &members[0], &cloned, err);
	for (size_t i = 1; rc == 0 && i < count; i++)
		rc = clone_all(store, &members[0], &members[i], &cloned, err);
	return rc;
}
