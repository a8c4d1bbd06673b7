/*
 * This file checks which users and keys are allowed to encrypt, decrypt, compute MACs, and derive
 * keys.
 */
#include "base/error.h"
#include "crypto/crypto.h"
#include "localhsm/cipher.h"
#include "partition/private.h"

#include <stdio.h>

static const struct {
	enum policy_item policy;
	enum key_type type;
	/* The required key type, as it appears in the error message "the key must be ...". */
	const char *name;
} mechanisms[CIPHER_MECHANISMS] = {
    [CIPHER_AES_ECB] = {POLICY_AES, KEY_AES, "an AES key"},
    [CIPHER_AES_CBC] = {POLICY_AES, KEY_AES, "an AES key"},
    [CIPHER_AES_CBC_PAD] = {POLICY_AES, KEY_AES, "an AES key"},
    [CIPHER_AES_CTR] = {POLICY_AES, KEY_AES, "an AES key"},
    [CIPHER_AES_GCM] = {POLICY_AES, KEY_AES, "an AES key"},
    [CIPHER_CLOUDHSM_AES_GCM] = {POLICY_AES, KEY_AES, "an AES key"},
    [CIPHER_DES3_ECB] = {POLICY_DES3, KEY_DES3, "a 3DES key"},
    [CIPHER_DES3_CBC] = {POLICY_DES3, KEY_DES3, "a 3DES key"},
    [CIPHER_DES3_CBC_PAD] = {POLICY_DES3, KEY_DES3, "a 3DES key"},
    [CIPHER_RSA_RAW] = {POLICY_RSA, KEY_RSA, "an RSA"},
    [CIPHER_RSA_PKCS] = {POLICY_WRAP_RSA_PKCS, KEY_RSA, "an RSA"},
    [CIPHER_RSA_OAEP] = {POLICY_RSA, KEY_RSA, "an RSA"},
    [CIPHER_HMAC] = {POLICY_GENERIC_SECRET, KEY_GENERIC_SECRET, "a generic secret or an AES key"},
    [CIPHER_AES_CMAC] = {POLICY_AES, KEY_AES, "an AES key"},
};

/* The key attribute that each operation requires. */
static const enum key_attribute flags[] = {
    [KEY_TO_SIGN] = ATTR_SIGN,
    [KEY_TO_VERIFY] = ATTR_VERIFY,
    [KEY_TO_ENCRYPT] = ATTR_ENCRYPT,
    [KEY_TO_DECRYPT] = ATTR_DECRYPT,
    [KEY_TO_DERIVE] = ATTR_DERIVE,
};

int partition_check_use(enum key_purpose purpose, const struct key_view *key, struct error *err)
{
	return key_view_flag(key, flags[purpose])
		   ? 0
		   : error_raise(err, ERR_KEY_NOT_PERMITTED, key_attribute_name(flags[purpose]));
}

static bool accepts_type(enum cipher_mechanism mechanism, enum key_type type)
{
	return type == mechanisms[mechanism].type || (mechanism == CIPHER_HMAC && type == KEY_AES);
}

static int check_key(enum cipher_mechanism mechanism, enum key_purpose purpose,
    const struct key_view *key, struct error *err)
{
	bool is_pair = mechanisms[mechanism].type == KEY_RSA;
	bool is_public = purpose == KEY_TO_ENCRYPT || purpose == KEY_TO_VERIFY;
	char text[96];

	if (accepts_type(mechanism, key->type) &&
	    (!is_pair || (key->class == KEY_CLASS_PUBLIC) == is_public))
		return 0;
	(void)snprintf(text, sizeof(text), "the key must be %s%s", mechanisms[mechanism].name,
	    !is_pair    ? ""
	    : is_public ? " public key"
			: " private key");
	return error_raise(err, ERR_KEY_TYPE_MISMATCH, text);
}

/*
 * Operations with a secret or private key have the same access rules as signing, so they are
 * checked with PERMIT_SIGN. Any crypto user can use a public key.
 */
int partition_use_cipher(const struct partition *partition, const struct partition_session *session,
    enum cipher_mechanism mechanism, enum key_purpose purpose, uint64_t handle,
    struct key_use **use, struct error *err)
{
	struct key_object key;
	struct approve_request request = {.permission = PERMIT_SIGN, .key = &key};
	int rc;

	key_object_init(&key);
	rc = partition_permit_role(session, PERMIT_SIGN, err);
	if (rc == 0)
		rc = partition_check_policy(partition, mechanisms[mechanism].policy, err);
	if (rc == 0)
		rc = partition_key_load(partition, session, handle, &key, err);
	if (rc == 0)
		rc = check_key(mechanism, purpose, &key.view, err);
	if (rc == 0 && key.view.class == KEY_CLASS_PUBLIC)
		request.permission = PERMIT_VERIFY;
	if (rc == 0)
		rc = partition_permit_key(partition, session, request.permission, &key, err);
	if (rc == 0)
		rc = partition_check_use(purpose, &key.view, err);
	if (rc == 0 && key.view.type == KEY_DES3 && purpose == KEY_TO_ENCRYPT)
		rc = partition_check_des3_use(partition, "3DES encryption", err);
	if (rc == 0 && request.permission == PERMIT_SIGN)
		rc = partition_approve(partition, session, &request, NULL, err);
	if (rc == 0)
		rc = crypto_use_cipher(
		    mechanism, purpose, &key.material, &key.public_material, use, err);
	key_object_done(&key);
	return rc;
}

static int check_base(
    const struct derive_parameters *parameters, const struct key_view *key, struct error *err)
{
	bool fits;

	if (parameters->mechanism == DERIVE_ECDH)
		fits = key->type == KEY_EC && key->class == KEY_CLASS_PRIVATE &&
		       key->curve != CURVE_ED25519;
	else
		fits = accepts_type(parameters->prf, key->type);
	return fits ? 0
		    : error_raise(err, ERR_KEY_TYPE_MISMATCH,
			  parameters->mechanism == DERIVE_ECDH
			      ? "the key must be an EC private key, on another curve than ed25519"
			      : "the key must be an AES key, or a generic secret for an HMAC");
}

int partition_derive(const struct partition *partition, const struct partition_session *session,
    const struct derive_parameters *parameters, uint64_t handle, size_t length,
    struct secret *material, struct key_view *derived, struct error *err)
{
	const uint64_t inherited =
	    ATTRIBUTE_BIT(ATTR_ALWAYS_SENSITIVE) | ATTRIBUTE_BIT(ATTR_NEVER_EXTRACTABLE);
	struct key_object key;
	const struct approve_request request = {.permission = PERMIT_SIGN, .key = &key};
	int rc;

	key_object_init(&key);
	rc = partition_permit_role(session, PERMIT_SIGN, err);
	if (rc == 0)
		rc = partition_key_load(partition, session, handle, &key, err);
	if (rc == 0)
		rc = check_base(parameters, &key.view, err);
	if (rc == 0)
		rc = partition_permit_key(partition, session, PERMIT_SIGN, &key, err);
	if (rc == 0)
		rc = partition_check_use(KEY_TO_DERIVE, &key.view, err);
	if (rc == 0)
		rc = partition_approve(partition, session, &request, NULL, err);
	/* See manage-keys-cloudhsm-cli-share in the CloudHSM User Guide. */
	if (rc == 0 && !partition_owns(session, &key))
		rc = error_raise(err, ERR_KEY_NOT_OWNER);
	if (rc == 0)
		rc = crypto_derive(&key.material, parameters, length, material, err);
	if (rc == 0 && derived)
		derived->flags &= key.view.flags | ~inherited;
	key_object_done(&key);
	return rc;
}
