/* This file parses key material that the user supplies, and compares it with keys in an HSM. */
#include "localhsm/key-material.h"

#include "client/private.h"
#include "crypto/crypto.h"
#include "localhsm/hsm-rules.h"

#define DER_SEQUENCE_TAG 0x30

void key_material_done(struct key_material *material)
{
	secret_done(&material->secret);
	bytes_done(&material->spki);
}

static int reject_private_key(enum key_type type, struct error *err)
{
	return error_raisef(err, ERR_LAB,
	    "the material must be %s, unencrypted, in PEM or PKCS #8 DER format",
	    type == KEY_RSA ? "an RSA private key (" DIGITS_OF(RSA_BITS_MIN) " to " DIGITS_OF(
				  RSA_BITS_MAX) " bits)"
			    : "an EC private key on a named curve that CloudHSM supports");
}

static int convert_pem(const char *name, enum key_type type, struct secret *key, struct error *err)
{
	struct secret der = SECRET_INIT;
	struct pem_key found = {.reference = 0};
	int rc = crypto_key_from_pem(name, key, KEY_CLASS_PRIVATE, &found, &der, err);

	if (rc == 0 && found.reference != 0)
		rc = error_raisef(err, ERR_LAB,
		    "the material is a reference to a key in an HSM. Specify the private key "
		    "itself");
	else if (rc == 0 && !found.is_supported)
		rc = reject_private_key(type, err);
	if (rc == 0)
		secret_move(key, &der);
	secret_done(&der);
	return rc;
}

static int read_spec(const struct bytes *spki, struct key_spec *spec, struct error *err)
{
	struct crypto_public_info info;
	int rc = crypto_public_info(spki->data, spki->len, &info, err);

	if (rc != 0)
		return rc;
	*spec =
	    (struct key_spec){.type = info.type, .size = info.modulus_bits, .curve = info.curve};
	/* The exponent fits in 64 bits, because crypto_check_material() rejects larger ones. */
	for (size_t i = 0; i < info.public_exponent.len; i++)
		spec->public_exponent = spec->public_exponent << 8 | info.public_exponent.data[i];
	crypto_public_info_done(&info);
	return 0;
}

int key_material_parse_private(const char *name, enum key_type type, struct key_material *material,
    struct key_spec *spec, struct error *err)
{
	struct secret *key = &material->secret;
	const bool is_der = key->len > 0 && key->data[0] == DER_SEQUENCE_TAG;
	int rc = is_der ? 0 : convert_pem(name, type, key, err);

	if (rc == 0)
		rc = crypto_check_material(type, KEY_CLASS_PRIVATE, key, err);
	if (rc == ERR_UNWRAP_FAILED)
		return reject_private_key(type, err);
	if (rc == 0)
		rc = crypto_public_of_private(key, &material->spki, err);
	return rc == 0 ? read_spec(&material->spki, spec, err) : rc;
}

static bool is_material_of(const struct key_object *key, const struct key_material *material)
{
	const struct bytes *spki = &key->public_material;

	if (key->view.class == KEY_CLASS_SECRET)
		return secret_equal(&key->material, &material->secret);
	/*
	 * Compare private keys by their public keys, because the same private key can be encoded in
	 * several ways.
	 */
	return spki->len == material->spki.len &&
	       secret_bytes_equal(spki->data, material->spki.data, spki->len);
}

int key_has_material(struct connection *connection, uint64_t handle,
    const struct key_material *material, bool *is_same, struct error *err)
{
	struct selected_key selected;
	struct key_object key;
	int rc = connection_begin_read(connection, err);

	if (rc != 0)
		return rc;
	key_object_init(&key);
	rc = select_single(connection, KEY_HANDLE(handle), &selected, err);
	if (rc == 0)
		rc = partition_inspect_key(
		    &holder_of(connection, &selected)->partition, handle, &key, err);
	if (rc == 0)
		*is_same = is_material_of(&key, material);
	connection_end_read(connection);
	key_object_done(&key);
	return rc;
}
