/* This file imports and exports keys in plaintext, and derives keys from other keys. */
#include "client/private.h"

#include "crypto/crypto.h"
#include "localhsm/derive.h"
#include "localhsm/key-numbers.h"

static int kind_of(enum key_type type, enum key_class class, const struct key_numbers *numbers,
    const struct bytes *spki, struct key_kind *kind, struct error *err)
{
	struct crypto_public_info info;
	int rc;

	*kind = (struct key_kind){.spec.type = type, .class = class};
	if (class == KEY_CLASS_SECRET) {
		kind->spec.size = numbers->value.len;
		return 0;
	}
	rc = crypto_public_info(spki->data, spki->len, &info, err);
	if (rc)
		return rc;
	if (info.type != type)
		rc = error_raise(err, ERR_KEY_NUMBERS, "the values belong to a different key type");
	kind->spec.curve = info.curve;
	kind->spec.size = info.modulus_bits;
	crypto_public_info_done(&info);
	return rc;
}

int key_create(struct connection *connection, const struct key_template *template,
    enum key_type type, enum key_class class, const struct key_numbers *numbers,
    struct key_view *view, struct error *err)
{
	struct secret material = SECRET_INIT;
	struct bytes spki = BYTES_INIT;
	struct key_object key;
	struct key_kind kind;
	int rc = 0;

	key_object_init(&key);
	if (type == KEY_ML_DSA || numbers->curve == CURVE_ED25519)
		rc = error_raise(err, ERR_KEY_TYPE_MISMATCH,
		    "keys of this type cannot be imported in plaintext");
	if (!rc)
		rc = crypto_key_of_numbers(type, class, numbers, &material, &spki, err);
	if (!rc)
		rc = kind_of(type, class, numbers, &spki, &kind, err);
	if (!rc)
		rc = make_prepare(connection, KEY_IMPORTED, &kind, template, &key, err);
	if (!rc)
		rc = make_finish(connection, &key, class == KEY_CLASS_PUBLIC ? NULL : &material,
		    class == KEY_CLASS_SECRET ? NULL : &spki, NULL, view, err);
	secret_done(&material);
	bytes_done(&spki);
	key_object_done(&key);
	return rc;
}

struct extraction {
	uint64_t handle;
	struct secret *material;
};

static int extract_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	const struct extraction *extraction = fan_out->context;

	return select_holder(connection, extraction->handle, &fan_out->only, err);
}

static int extract_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct extraction *extraction = context;

	return partition_extract(
	    &link->partition, &link->session, extraction->handle, extraction->material, err);
}

int key_extract(
    struct connection *connection, uint64_t handle, struct secret *material, struct error *err)
{
	struct extraction extraction = {handle, material};
	struct fan_out fan_out = {.before = extract_before,
	    .each = extract_each,
	    .context = &extraction,
	    .durability = STORE_NO_FLUSH};
	int rc = connection_fan_out(connection, &fan_out, err);

	if (rc)
		secret_done(material);
	return rc;
}

static int derive(struct connection *connection, const struct derive_parameters *parameters,
    uint64_t base, uint64_t length, struct secret *material, struct key_view *derived,
    struct error *err)
{
	struct selected_key selected;
	struct hsm_link *link;
	int rc = begin_use_one(connection, KEY_HANDLE(base), &selected, &link, err);

	if (rc)
		return rc;
	rc = partition_derive(&link->partition, &link->session, parameters, selected.handle,
	    (size_t)length, material, derived, err);
	connection_end_read(connection);
	return rc;
}

int key_derive_material(struct connection *connection, const struct derive_parameters *parameters,
    uint64_t base, uint64_t length, struct secret *material, struct error *err)
{
	return derive(connection, parameters, base, length, material, NULL, err);
}

int key_derive_secret(struct connection *connection, const struct derive_parameters *parameters,
    uint64_t base, enum key_type type, const struct key_template *template, uint64_t length_bytes,
    struct key_view *view, struct error *err)
{
	const struct key_kind kind = {{type, length_bytes}, KEY_CLASS_SECRET, .is_complete = true};
	struct secret material = SECRET_INIT;
	struct key_object key;
	int rc;

	key_object_init(&key);
	rc = make_prepare(connection, KEY_GENERATED, &kind, template, &key, err);
	key.is_derived = true;
	if (!rc)
		rc = derive(connection, parameters, base, length_bytes, &material, &key.view, err);
	if (!rc && type == KEY_DES3)
		crypto_set_des_parity(&material);
	if (!rc)
		rc = make_finish(connection, &key, &material, NULL, NULL, view, err);
	secret_done(&material);
	key_object_done(&key);
	return rc;
}
