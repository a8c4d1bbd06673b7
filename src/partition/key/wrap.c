/* Keys leave an HSM under a wrapping key, and enter it by unwrapping: who may, and which keys. */
#include "base/error.h"
#include "base/guess.h"
#include "base/ports.h"
#include "crypto/crypto.h"
#include "partition/key/conditions.h"
#include "partition/key/trace.h"
#include "partition/private.h"
#include "partition/rules/wrap-mechanism.h"

#include <stdio.h>
#include <string.h>

static int mismatch(const char *subject, const char *wanted, struct error *err)
{
	char text[96];

	snprintf(text, sizeof(text), "%s must be %s", subject, wanted);
	return error_raise(err, ERR_KEY_TYPE_MISMATCH, text);
}

static int check_wrappable(const struct key_view *key, struct error *err)
{
	if (key->type == KEY_ML_DSA)
		return error_raise(err, ERR_KEY_TYPE_MISMATCH, "ML-DSA keys cannot be wrapped");
	return key_view_flag(key, ATTR_EXTRACTABLE) ? 0 : error_raise(err, ERR_KEY_NOT_EXTRACTABLE);
}

static int check_payload(const struct partition *partition, const struct partition_session *session,
    const struct key_object *key, struct error *err)
{
	int rc;

	if (key->view.class == KEY_CLASS_PUBLIC)
		return mismatch("the payload", "a secret or private key", err);
	rc = partition_permit_key(partition, session, PERMIT_KEY_WRAP, key, err);
	return rc != 0 ? rc : check_wrappable(&key->view, err);
}

static int check_wrapping_key(const struct wrap_mechanism_spec *mechanism,
    const struct key_object *key, const struct key_object *payload, struct error *err)
{
	bool matches = false;
	int rc;

	if (key->view.type != mechanism->type || key->view.class != mechanism->wrapping)
		return mismatch("the wrapping key", mechanism->wrapping_name, err);
	if (!key_view_flag(&key->view, ATTR_WRAP))
		return error_raise(err, ERR_KEY_NOT_PERMITTED, "wrap");
	if (key_view_flag(&payload->view, ATTR_WRAP_WITH_TRUSTED) &&
	    !key_view_flag(&key->view, ATTR_TRUSTED))
		return error_raise(err, ERR_WRAP_TRUSTED);
	if (key->view.type == KEY_RSA && key_view_flag(&payload->view, ATTR_WRAP_WITH_TRUSTED) &&
	    !guess_holds(GUESS_TRUSTED_RSA))
		return error_raise(err, ERR_WRAP_TRUSTED);
	rc = key_conditions_match(&key->wrap_template, &payload->view, &matches, err);
	return rc != 0 || matches ? rc : error_raise(err, ERR_WRAP_TEMPLATE);
}

int partition_check_wrap(const struct partition *partition, enum wrap_mechanism mechanism,
    const struct key_object *payload, bool is_trusted, struct error *err)
{
	const struct wrap_mechanism_spec *spec = wrap_mechanism_spec(mechanism);
	const struct key_object wrapping = {.view = {.type = spec->type,
						.class = spec->wrapping,
						.flags = UINT64_C(1) << ATTR_WRAP |
							 (uint64_t)is_trusted << ATTR_TRUSTED}};
	int rc = partition_check_policy(partition, spec->policy, err);

	if (rc == 0)
		rc = check_wrappable(&payload->view, err);
	return rc != 0 ? rc : check_wrapping_key(spec, &wrapping, payload, err);
}

static int load_payload(const struct partition *partition, const struct partition_session *session,
    uint64_t handle, const struct quorum_approval *approval, struct key_object *key,
    struct error *err)
{
	const struct approve_request request = {.permission = PERMIT_KEY_WRAP, .key = key};
	int rc = partition_key_load(partition, session, handle, key, err);

	if (rc == 0)
		rc = check_payload(partition, session, key, err);
	if (rc != 0)
		return rc;
	rc = partition_approve(partition, session, &request, approval, err);
	return error_classify(err, rc, CAUSE_PAYLOAD_APPROVAL, 0);
}

static int load_wrapping_key(const struct partition *partition,
    const struct partition_session *session, const struct wrap_mechanism_spec *mechanism,
    uint64_t handle, const struct key_object *payload, const struct quorum_approval *approval,
    struct key_object *key, struct error *err)
{
	const struct approve_request request = {.permission = PERMIT_KEY_WRAP_UNDER, .key = key};
	int rc = partition_key_load(partition, session, handle, key, err);

	if (rc == 0)
		rc = partition_permit_key(partition, session, request.permission, key, err);
	if (rc == 0)
		rc = check_wrapping_key(mechanism, key, payload, err);
	if (rc != 0)
		return rc;
	rc = partition_approve(partition, session, &request, approval, err);
	return error_classify(err, rc, CAUSE_WRAPPING_APPROVAL, 0);
}

static int finish_wrap(struct partition *partition, const struct partition_session *session,
    const struct key_object *payload, const struct key_object *wrapping,
    const struct wrap_approvals *approvals, struct error *err)
{
	int rc = partition_spend(partition, session, approvals->payload, err);

	if (rc == 0)
		rc = partition_spend(partition, session, approvals->wrapping, err);
	if (rc == 0)
		rc = partition_audit_key(partition, session, AUDIT_WRAP_KEY, &payload->view, err);
	if (rc == 0)
		rc = partition_audit_key(
		    partition, session, AUDIT_NIST_AES_WRAP, &wrapping->view, err);
	if (rc == 0)
		rc = partition_trace_key(partition, TRACE_EXPORTED, payload, err);
	if (rc == 0)
		rc = partition_trace_key(partition, TRACE_CARRIED, wrapping, err);
	return rc;
}

struct wrap_keys {
	struct key_object payload, wrapping;
};

static void wrap_keys_done(struct wrap_keys *keys)
{
	key_object_done(&keys->payload);
	key_object_done(&keys->wrapping);
}

/* Both keys, if one may be wrapped under the other now; keys is done with by the caller anyway. */
static int load_both(const struct partition *partition, const struct partition_session *session,
    const struct wrap_mechanism_spec *mechanism, uint64_t payload, uint64_t wrapping,
    const struct wrap_approvals *approvals, struct wrap_keys *keys, struct error *err)
{
	int rc;

	key_object_init(&keys->payload);
	key_object_init(&keys->wrapping);
	rc = partition_permit_role(session, PERMIT_KEY_WRAP, err);
	if (rc == 0)
		rc = partition_check_policy(partition, mechanism->policy, err);
	if (rc == 0)
		rc = load_payload(
		    partition, session, payload, approvals->payload, &keys->payload, err);
	return rc != 0 ? rc
		       : load_wrapping_key(partition, session, mechanism, wrapping, &keys->payload,
			     approvals->wrapping, &keys->wrapping, err);
}

static int digest_key(const struct key_object *key, unsigned char *digest, struct error *err)
{
	const struct bytes *public_key = &key->public_material;

	return public_key->len > 0
		   ? crypto_sha256(public_key->data, public_key->len, digest, err)
		   : crypto_sha256(key->material.data, key->material.len, digest, err);
}

static int wrap_loaded(const struct partition *partition, const struct wrap_parameters *parameters,
    const struct wrap_keys *keys, struct wrapped_key *wrapped, struct error *err)
{
	const struct wrap_mechanism_spec *mechanism = wrap_mechanism_spec(parameters->mechanism);
	int rc = mechanism->wrap(parameters, &keys->wrapping, &keys->payload.material, wrapped, err);

	if (rc != 0 || !store_ports(partition->store)->trial)
		return rc;
	rc = digest_key(&keys->payload, wrapped->payload_digest, err);
	return rc == 0 ? digest_key(&keys->wrapping, wrapped->wrapping_digest, err) : rc;
}

int partition_wrap(const struct partition *partition, const struct partition_session *session,
    const struct wrap_parameters *parameters, uint64_t payload, uint64_t wrapping,
    const struct wrap_approvals *approvals, struct wrapped_key *wrapped, struct error *err)
{
	const struct wrap_mechanism_spec *mechanism = wrap_mechanism_spec(parameters->mechanism);
	struct wrap_keys keys;
	int rc = load_both(partition, session, mechanism, payload, wrapping, approvals, &keys, err);

	if (rc == 0)
		rc = wrap_loaded(partition, parameters, &keys, wrapped, err);
	wrap_keys_done(&keys);
	return rc;
}

int partition_wrap_at_once(struct partition *partition, const struct partition_session *session,
    const struct wrap_parameters *parameters, uint64_t payload, uint64_t wrapping,
    const struct wrap_approvals *approvals, struct wrapped_key *wrapped, struct error *err)
{
	const struct wrap_mechanism_spec *mechanism = wrap_mechanism_spec(parameters->mechanism);
	struct wrap_keys keys;
	int rc = load_both(partition, session, mechanism, payload, wrapping, approvals, &keys, err);

	if (rc == 0)
		rc = wrap_loaded(partition, parameters, &keys, wrapped, err);
	if (rc == 0)
		rc = finish_wrap(partition, session, &keys.payload, &keys.wrapping, approvals, err);
	wrap_keys_done(&keys);
	return rc;
}

int partition_wrapped(struct partition *partition, const struct partition_session *session,
    enum wrap_mechanism mechanism, uint64_t payload, uint64_t wrapping,
    const struct wrap_approvals *approvals, struct error *err)
{
	struct wrap_keys keys;
	int rc = load_both(partition, session, wrap_mechanism_spec(mechanism), payload, wrapping,
	    approvals, &keys, err);

	if (rc == 0)
		rc = finish_wrap(partition, session, &keys.payload, &keys.wrapping, approvals, err);
	wrap_keys_done(&keys);
	return rc;
}

int partition_extract(struct partition *partition, const struct partition_session *session,
    uint64_t handle, struct secret *material, struct error *err)
{
	struct key_object key;
	int rc = partition_permit_role(session, PERMIT_KEY_WRAP, err);

	key_object_init(&key);
	if (rc == 0)
		rc = load_payload(partition, session, handle, NULL, &key, err);
	if (rc == 0 && key_view_flag(&key.view, ATTR_WRAP_WITH_TRUSTED))
		rc = error_raise(err, ERR_WRAP_TRUSTED);
	if (rc == 0)
		rc = partition_audit_key(partition, session, AUDIT_WRAP_KEY, &key.view, err);
	if (rc == 0)
		rc = partition_trace_key(partition, TRACE_EXPORTED, &key, err);
	if (rc == 0)
		secret_move(material, &key.material);
	key_object_done(&key);
	return rc;
}

static int check_unwrapping_key(
    const struct wrap_mechanism_spec *mechanism, const struct key_object *key, struct error *err)
{
	if (key->view.type != mechanism->type || key->view.class != mechanism->unwrapping)
		return mismatch("the unwrapping key", mechanism->unwrapping_name, err);
	if (!key_view_flag(&key->view, ATTR_UNWRAP))
		return error_raise(err, ERR_KEY_NOT_PERMITTED, "unwrap");
	return 0;
}

static int check_material(const struct wrap_parameters *parameters, enum key_type type,
    enum key_class class, struct secret *material, struct error *err)
{
	if (parameters->by_sdk3 && type == KEY_GENERIC_SECRET && class == KEY_CLASS_SECRET)
		return policy_check_sdk3_size(type, material->len, err);
	return crypto_check_material(type, class, material, err);
}

/* See the known issues for hsm2m.medium in the CloudHSM User Guide. */
static int check_unwrap_iv(
    const struct partition *partition, const struct wrap_parameters *parameters, struct error *err)
{
	static const struct cipher_parameters zero;

	if (partition->row.type != HSM_TYPE_HSM2M_MEDIUM || parameters->mechanism != WRAP_AES_CBC ||
	    memcmp(parameters->iv, zero.iv, sizeof(zero.iv)) != 0)
		return 0;
	error_raise(err, ERR_UNWRAP_FAILED);
	error_advise(err, "On hsm2m.medium, AES-CBC can't unwrap a key with an IV that is all zeros. "
			  "Wrap the key with another IV, or with another mechanism.");
	return ERR_UNWRAP_FAILED;
}

int partition_unwrap(const struct partition *partition, const struct partition_session *session,
    const struct wrap_parameters *parameters, uint64_t unwrapping, enum key_type type,
    enum key_class class, const void *wrapped, size_t wrapped_len,
    const struct quorum_approval *approval, struct secret *material, struct bytes *template,
    struct error *err)
{
	const struct wrap_mechanism_spec *mechanism = wrap_mechanism_spec(parameters->mechanism);
	struct key_object key;
	const struct approve_request request = {.permission = PERMIT_KEY_UNWRAP_WITH, .key = &key};
	int rc;

	key_object_init(&key);
	rc = partition_permit_role(session, request.permission, err);
	if (rc == 0)
		rc = partition_check_policy(partition, mechanism->policy, err);
	if (rc == 0)
		rc = partition_key_load(partition, session, unwrapping, &key, err);
	if (rc == 0)
		rc = check_unwrapping_key(mechanism, &key, err);
	if (rc == 0)
		rc = partition_permit_key(partition, session, request.permission, &key, err);
	if (rc == 0)
		rc = partition_approve(partition, session, &request, approval, err);
	if (rc == 0)
		rc = check_unwrap_iv(partition, parameters, err);
	if (rc == 0)
		rc = mechanism->unwrap(parameters, &key, wrapped, wrapped_len, material, err);
	if (rc == 0)
		rc = check_material(parameters, type, class, material, err);
	if (rc == 0 && template) {
		bytes_append(template, key.unwrap_template.data, key.unwrap_template.len);
		rc = bytes_failed(template) ? error_raise(err, ERR_MEMORY) : 0;
	}
	if (rc != 0)
		secret_done(material);
	key_object_done(&key);
	return rc;
}

static int finish_use(struct partition *partition, const struct partition_session *session,
    uint64_t unwrapping, const struct quorum_approval *approval, struct error *err)
{
	const struct audit_entry entry = {
	    .opcode = AUDIT_NIST_AES_WRAP, .secret_handle = unwrapping};
	int rc = partition_spend(partition, session, approval, err);

	return rc != 0 ? rc : partition_audit(partition, session, &entry, err);
}

int partition_unwrapped(struct partition *partition, const struct partition_session *session,
    uint64_t unwrapping, const struct quorum_approval *approval, bool is_logged, struct error *err)
{
	int rc = is_logged ? finish_use(partition, session, unwrapping, approval, err)
			   : partition_spend(partition, session, approval, err);

	return rc != 0 ? rc : partition_trace_handle(partition, TRACE_CARRIED, unwrapping, err);
}

static int check_data_key(const struct key_view *key, bool unwraps, struct error *err)
{
	enum key_attribute needed = unwraps ? ATTR_UNWRAP : ATTR_WRAP;

	if (key->type != KEY_AES)
		return mismatch("the wrapping key", "an AES key", err);
	if (!key_view_flag(key, needed))
		return error_raise(err, ERR_KEY_NOT_PERMITTED, key_attribute_name(needed));
	/* Otherwise keys with wrap-with-trusted could leave in clear. */
	if (unwraps && key_view_flag(key, ATTR_TRUSTED) && !key_view_flag(key, ATTR_DECRYPT)) {
		guess_record(GUESS_KMU_TRUSTED_UNWRAPS_DATA);
		return error_raise(err, ERR_KEY_NOT_PERMITTED, "decrypt");
	}
	return 0;
}

int partition_wrap_data(struct partition *partition, const struct partition_session *session,
    const struct data_wrapping *wrapping, const struct secret *in, struct secret *out,
    struct error *err)
{
	struct key_object key;
	const struct approve_request request = {
	    .permission = wrapping->unwraps ? PERMIT_KEY_UNWRAP_WITH : PERMIT_KEY_WRAP_UNDER,
	    .key = &key};
	int rc = partition_key_load(partition, session, wrapping->handle, &key, err);

	if (rc != 0)
		return rc;
	rc = partition_permit_key(partition, session, request.permission, &key, err);
	if (rc == 0)
		rc = check_data_key(&key.view, wrapping->unwraps, err);
	if (rc == 0)
		rc = partition_approve(partition, session, &request, wrapping->approval, err);
	if (rc == 0)
		rc = crypto_wrap_data(&key.material, wrapping, in, out, err);
	if (rc == 0)
		rc = finish_use(partition, session, wrapping->handle, wrapping->approval, err);
	key_object_done(&key);
	return rc;
}
