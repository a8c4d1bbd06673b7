/*
 * This file exports and imports masked objects, which are encrypted keys that only a cluster and
 * its clones can decrypt.
 */
#include "client/private.h"

#include "localhsm/key-sdk3.h"

struct masking {
	uint64_t handle;
	struct bytes *out;
	const struct bytes *in;
};

static int mask_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	const struct masking *masking = fan_out->context;

	return select_holder(connection, masking->handle, &fan_out->only, err);
}

static int mask_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct masking *masking = context;

	return partition_mask(&link->partition, &link->session, masking->handle, masking->out, err);
}

int key_mask(
    struct connection *connection, uint64_t handle, struct bytes *masked, struct error *err)
{
	struct masking masking = {.handle = handle, .out = masked};
	struct fan_out fan_out = {.before = mask_before,
	    .each = mask_each,
	    .context = &masking,
	    .durability = STORE_NO_FLUSH};

	return connection_fan_out(connection, &fan_out, err);
}

static int unmask_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	struct masking *masking = fan_out->context;

	return make_handle(connection, NULL, &masking->handle, err);
}

static int unmask_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct masking *masking = context;

	return partition_unmask(
	    &link->partition, &link->session, masking->in, masking->handle, err);
}

int key_unmask(
    struct connection *connection, const struct bytes *masked, uint64_t *handle, struct error *err)
{
	struct masking masking = {.in = masked};
	struct fan_out fan_out = {.kind = "key-insert-masked",
	    .before = unmask_before,
	    .each = unmask_each,
	    .makes_key = true,
	    .context = &masking,
	    .remedy = REMEDY_KEYS_FOLLOW};
	int rc = connection_fan_out(connection, &fan_out, err);

	if (rc == 0)
		*handle = masking.handle;
	return rc;
}
