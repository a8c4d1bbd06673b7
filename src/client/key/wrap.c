/* Wrapping, where an HSM holds both keys, and unwrapping, which makes a key on each HSM. */
#include "client/private.h"

#include "base/leniency.h"
#include "base/trial.h"
#include "crypto/crypto.h"
#include "partition/key/conditions.h"
#include "store/rows/journal.h"

#include <assert.h>
#include <string.h>

struct wrapping {
	const struct wrap_parameters *parameters;
	const struct key_filter *payload, *wrapping;
	const struct wrap_approvals *approvals;
	char hsm_id[RESOURCE_ID_MAX + 1]; /* of the HSM that did the work */
	struct wrapped_key wrapped;
};

/* No command brings a session key to another HSM, so the usual repairs do not help. */
static int refuse_apart(struct connection *connection, const struct selected_key *a,
    const struct selected_key *b, struct error *err)
{
	int rc = error_raise(err, ERR_KEY_NOT_SYNCHRONIZED);

	if (a->version == 0 && b->version == 0) {
		error_advise(err,
		    "One session key is on %s, and the other on %s. A session key exists only "
		    "on the HSM that created it. Create the older key again, or use a token key.",
		    holder_of(connection, a)->hsm.hsm_id, holder_of(connection, b)->hsm.hsm_id);
	} else if (a->version == 0 || b->version == 0) {
		error_advise(err, "The session key is on %s, which does not have the token key.",
		    holder_of(connection, a->version == 0 ? a : b)->hsm.hsm_id);
		advise_missing_copy(connection, err);
	}
	return rc;
}

/* The two keys, and an HSM that holds both. */
static int choose(struct connection *connection, struct wrapping *wrapping, struct hsm_link **link,
    struct error *err)
{
	struct selected_key payload_key = {0}, wrapping_key = {0};
	int rc = select_one(connection, wrapping->payload, &payload_key, err);

	if (!rc)
		rc = select_one(connection, wrapping->wrapping, &wrapping_key, err);
	if (rc)
		return rc;
	*link = serving_holder(connection, &payload_key, &wrapping_key);
	if (!*link)
		return refuse_apart(connection, &payload_key, &wrapping_key, err);
	wrapping->wrapped.payload_reference = payload_key.handle;
	wrapping->wrapped.wrapping_reference = wrapping_key.handle;
	return 0;
}

static int wrap_with(struct connection *connection, struct wrapping *wrapping, struct error *err)
{
	struct wrapped_key *wrapped = &wrapping->wrapped;
	struct hsm_link *link = NULL;
	int rc = choose(connection, wrapping, &link, err);

	if (rc)
		return rc;
	assert(link);
	memcpy(wrapping->hsm_id, link->hsm.hsm_id, sizeof(wrapping->hsm_id));
	return partition_wrap(&link->partition, &link->session, wrapping->parameters,
	    wrapped->payload_reference, wrapped->wrapping_reference, wrapping->approvals, wrapped,
	    err);
}

static int try_wrap(struct connection *connection, struct wrapping *wrapping, struct error *err)
{
	int rc = connection_begin_read(connection, err);

	if (rc)
		return rc;
	rc = wrap_with(connection, wrapping, err);
	connection_end_read(connection);
	return rc;
}

static int wrap(struct connection *connection, struct wrapping *wrapping, struct error *err)
{
	unsigned waited = 0;
	int rc;

	do {
		rc = try_wrap(connection, wrapping, err);
	} while (connection_try_again(connection, rc, &waited, err));
	return rc;
}

/* The HSM that did the work: it may have gone since. */
static int record_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	const struct wrapping *wrapping = fan_out->context;

	for (size_t i = 0; i < connection->n_links; i++) {
		if (strcmp(connection->links[i].hsm.hsm_id, wrapping->hsm_id) == 0)
			fan_out->only = &connection->links[i];
	}
	return fan_out->only ? 0 : error_raise(err, ERR_HSM_DISCONNECTED);
}

static int record_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct wrapping *wrapping = context;

	return partition_wrapped(&link->partition, &link->session, wrapping->parameters->mechanism,
	    wrapping->wrapped.payload_reference, wrapping->wrapped.wrapping_reference,
	    wrapping->approvals, err);
}

/* A write, though no key changes: that one has left is written down, and an approval used up. */
static int record(struct connection *connection, struct wrapping *wrapping, struct error *err)
{
	struct fan_out fan_out = {.before = record_before,
	    .each = record_each,
	    .context = wrapping,
	    .durability = STORE_NO_FLUSH,
	    .approvals = {wrapping->approvals->payload, wrapping->approvals->wrapping}};

	return connection_fan_out(connection, &fan_out, err);
}

static int at_once_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	return choose(connection, fan_out->context, &fan_out->only, err);
}

static int at_once_each(struct hsm_link *link, void *context, struct error *err)
{
	struct wrapping *wrapping = context;
	struct wrapped_key *wrapped = &wrapping->wrapped;

	return partition_wrap_at_once(&link->partition, &link->session, wrapping->parameters,
	    wrapped->payload_reference, wrapped->wrapping_reference, wrapping->approvals, wrapped,
	    err);
}

/* Where nothing is to be done between wrapping and writing it down, one transaction does both. */
static int wrap_at_once(struct connection *connection, struct wrapping *wrapping, struct error *err)
{
	struct fan_out fan_out = {.before = at_once_before,
	    .each = at_once_each,
	    .context = wrapping,
	    .durability = STORE_NO_FLUSH,
	    .approvals = {wrapping->approvals->payload, wrapping->approvals->wrapping}};

	return connection_fan_out(connection, &fan_out, err);
}

static int wrap_for_keeper(struct connection *connection, struct wrapping *wrapping,
    const struct wrap_keeper *keeper, struct error *err)
{
	int rc = wrap(connection, wrapping, err);

	if (!rc)
		rc = keeper->keep(keeper->context, &wrapping->wrapped, err);
	return rc ? rc : record(connection, wrapping, err);
}

static void note_export(const struct ports *ports, const struct wrapped_key *wrapped,
    bool is_plaintext, const unsigned char *data, size_t len)
{
	struct trial_wrap record = {.reference = wrapped->payload_reference};

	if (!ports->trial || !ports->trial->wrapped)
		return;
	memcpy(record.payload, wrapped->payload_digest, sizeof(record.payload));
	if (!is_plaintext)
		memcpy(record.wrapping_key, wrapped->wrapping_digest, sizeof(record.wrapping_key));
	ports->trial->wrapped(&record, data, len);
}

void key_note_plaintext_export(const struct connection *connection,
    const struct wrapped_key *wrapped, const unsigned char *data, size_t len)
{
	note_export(connection->client->ports, wrapped, true, data, len);
}

static void note_failure(const struct connection *connection)
{
	const struct trial_change failure = {.kind = TRIAL_FAILED_WRAP,
	    .entry = store_entry(connection->client->store),
	    .fault = TRIAL_NO_FAULT};

	if (connection_is_in_trial(connection))
		connection->client->ports->trial->end(&failure, false);
}

int key_wrap(struct connection *connection, const struct wrap_parameters *parameters,
    const struct key_filter *payload, const struct key_filter *wrapping,
    const struct wrap_approvals *approvals, const struct wrap_keeper *keeper,
    struct wrapped_key *wrapped, struct error *err)
{
	static const struct wrap_approvals none = {NULL, NULL};
	struct wrapping context = {.parameters = parameters,
	    .payload = payload,
	    .wrapping = wrapping,
	    .approvals = approvals ? approvals : &none,
	    .wrapped = WRAPPED_KEY_INIT};
	int rc = connection_trial_operation(connection, "key-wrap", err);

	if (rc)
		return rc;
	rc = keeper ? wrap_for_keeper(connection, &context, keeper, err)
		    : wrap_at_once(connection, &context, err);
	if (rc) {
		/* A keeper interrupts the wrap if a PKCS #11 application only needs the length. */
		if (rc != ERR_INTERRUPTED)
			note_failure(connection);
		wrapped_key_done(&context.wrapped);
		return rc;
	}
	wrapped_key_done(wrapped);
	*wrapped = context.wrapped;
	trial_note_completed(connection->client->ports, "key-wrap");
	note_export(connection->client->ports, wrapped, false, wrapped->data.data, wrapped->data.len);
	return 0;
}

static int unwrap_material(struct connection *connection, const struct wrap_parameters *parameters,
    const struct key_filter *filter, enum key_type type, enum key_class class, const void *wrapped,
    size_t wrapped_len, struct unwrapping *unwrapping, struct secret *material,
    struct bytes *conditions, struct error *err)
{
	struct selected_key selected;
	struct hsm_link *link;
	int rc = begin_use_one(connection, filter, &selected, &link, err);

	if (rc)
		return rc;
	unwrapping->handle = selected.handle;
	rc = partition_unwrap(&link->partition, &link->session, parameters, selected.handle, type,
	    class, wrapped, wrapped_len, unwrapping->approval, material, conditions, err);
	connection_end_read(connection);
	return rc;
}

/* Only the unwrapped key shows its curve. */
static int check_pkcs11_curve(const struct bytes *public_material, struct error *err)
{
	struct crypto_public_info info;
	int rc = crypto_public_info(public_material->data, public_material->len, &info, err);

	if (rc)
		return rc;
	if (info.curve == CURVE_ED25519)
		rc = leniency_check(LENIENCY_PKCS11_ED25519_UNWRAP, err);
	crypto_public_info_done(&info);
	return rc;
}

int key_unwrap(struct connection *connection, const struct wrap_parameters *parameters,
    const struct key_filter *filter, enum key_type type, enum key_class class,
    const struct key_template *template, const void *wrapped, size_t wrapped_len,
    const struct quorum_approval *approval, struct key_view *view, struct error *err)
{
	struct unwrapping unwrapping = {.approval = approval};
	struct secret material = SECRET_INIT;
	struct bytes public_material = BYTES_INIT, conditions = BYTES_INIT;
	const struct key_kind kind = {.spec.type = type, .class = class};
	struct key_object key;
	int rc;

	key_object_init(&key);
	rc = make_prepare(connection, KEY_UNWRAPPED, &kind, template, &key, err);
	if (!rc)
		rc = unwrap_material(connection, parameters, filter, type, class, wrapped,
		    wrapped_len, &unwrapping, &material, &conditions, err);
	if (!rc && class == KEY_CLASS_SECRET)
		key.view.key_length_bytes = (uint32_t)material.len;
	if (!rc)
		rc = key_conditions_apply(&conditions, template->attributes, &key, err);
	if (!rc && class == KEY_CLASS_PRIVATE)
		rc = crypto_public_of_private(&material, &public_material, err);
	if (!rc && type == KEY_EC && class == KEY_CLASS_PRIVATE && template->by_pkcs11)
		rc = check_pkcs11_curve(&public_material, err);
	if (!rc)
		rc = make_finish(connection, &key, &material,
		    class == KEY_CLASS_PRIVATE ? &public_material : NULL, &unwrapping, view, err);
	secret_done(&material);
	bytes_done(&public_material);
	bytes_done(&conditions);
	key_object_done(&key);
	return rc;
}
