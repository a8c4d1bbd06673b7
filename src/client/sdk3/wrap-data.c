/* This file wraps and unwraps arbitrary data with an AES key. */
#include "client/private.h"

#include "crypto/crypto.h"
#include "localhsm/key-sdk3.h"

struct request {
	const struct data_wrapping *wrapping;
	const struct secret *in;
	struct secret *out;
};

static int before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	const struct request *request = fan_out->context;

	return select_holder(connection, request->wrapping->handle, &fan_out->only, err);
}

static int each(struct hsm_link *link, void *context, struct error *err)
{
	const struct request *request = context;

	return partition_wrap_data(
	    &link->partition, &link->session, request->wrapping, request->in, request->out, err);
}

int key_wrap_data(struct connection *connection, const struct data_wrapping *wrapping,
    const struct secret *in, struct secret *out, struct error *err)
{
	struct request request = {wrapping, in, out};
	struct fan_out fan_out = {.before = before,
	    .each = each,
	    .context = &request,
	    .durability = STORE_NO_FLUSH,
	    .approvals = {wrapping->approval}};
	int rc = wrapping->key ? crypto_wrap_data(wrapping->key, wrapping, in, out, err)
			       : connection_fan_out(connection, &fan_out, err);

	if (rc != 0)
		secret_done(out);
	return rc;
}
