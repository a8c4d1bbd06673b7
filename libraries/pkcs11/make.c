/* This file generates new keys, and imports keys from plaintext key material. */
#include "libraries/pkcs11/template.h"

#include "libraries/pkcs11/handle.h"
#include "libraries/pkcs11/mechanism.h"
#include "libraries/pkcs11/usage.h"

/*
 * Converts a key creation error to a PKCS #11 result. Any template value that the HSM rejects
 * causes CKR_ATTRIBUTE_VALUE_INVALID. Other errors get their usual return codes.
 */
static struct result refuse_creation(const struct template *template, const struct error *err)
{
	if (err->code == ERR_KEY_SIZE && (template->value_len > 0 || template->modulus_bits > 0))
		return refuse_value("%s. The template's %s is %lu" FIX
				    "Request a supported key size",
		    err->text, template->value_len > 0 ? "CKA_VALUE_LEN" : "CKA_MODULUS_BITS",
		    template->value_len + template->modulus_bits);
	switch ((int)err->code) {
	case ERR_PUBLIC_EXPONENT:
		return refuse_value("%s" FIX "Set CKA_PUBLIC_EXPONENT to a supported value in "
				    "big-endian byte order, such as 01 00 01",
		    err->text);
	case ERR_KEY_SIZE:
	case ERR_ATTRIBUTE_VALUE:
	case ERR_KEY_LABEL:
	case ERR_KEY_NUMBERS:
	case ERR_KEY_TYPE_MISMATCH:
		return with_code(refuse_error(err), CKR_ATTRIBUTE_VALUE_INVALID);
	default:
		return refuse_error(err);
	}
}

struct result make_check_session(const struct session *session)
{
	if (!session->is_rw)
		return refuse_read_only();
	if (connection_role(session_connection(session)) == ROLE_NONE)
		return refuse(CKR_USER_NOT_LOGGED_IN,
		    "No user is logged in" FIX "Call C_Login before you create an object");
	return RESULT_OK;
}

struct result make_finish_key(struct session *session, const struct template *template, int rc,
    struct key_view *view, const struct error *err, CK_OBJECT_HANDLE *key)
{
	struct result result;

	if (rc != 0)
		return refuse_creation(template, err);
	result =
	    key_view_flag(view, ATTR_TOKEN) ? RESULT_OK : session_own(session, view->reference);
	if (is_ok(result))
		result = handle_issue(session, view->reference, key);
	usage_check_new_key(view, template);
	key_view_done(view);
	return result;
}

/*
 * Finds the type of secret key that a mechanism generates. Returns false if the mechanism doesn't
 * generate secret keys.
 */
static bool secret_type(CK_MECHANISM_TYPE mechanism, enum key_type *type)
{
	switch (mechanism) {
	case CKM_AES_KEY_GEN:
		*type = KEY_AES;
		return true;
	case CKM_GENERIC_SECRET_KEY_GEN:
		*type = KEY_GENERIC_SECRET;
		return true;
	case CKM_DES3_KEY_GEN:
		*type = KEY_DES3;
		return true;
	default:
		return false;
	}
}

static struct result generate_secret(struct session *session, enum key_type type,
    const struct template *template, CK_OBJECT_HANDLE *key)
{
	const struct key_spec spec = {type, type == KEY_DES3 ? DES3_BYTES : template->value_len};
	struct connection *connection = session_connection(session);
	struct error err = ERROR_INIT;
	struct key_view view;
	int rc;

	if (spec.size == 0)
		return refuse_missing(CKA_VALUE_LEN);
	rc = key_generate(connection, &spec, &template->key_template, &view, NULL, NULL, &err);
	return make_finish_key(session, template, rc, &view, &err, key);
}

struct result make_secret_key(struct session *session, const CK_MECHANISM *mechanism,
    const struct raw_template *raw, CK_OBJECT_HANDLE *key)
{
	enum key_type type = KEY_AES;
	struct result result = secret_type(mechanism->mechanism, &type)
				   ? make_check_session(session)
				   : mechanism_refuse(mechanism->mechanism, USE_GENERATE);
	struct template template;

	if (!is_ok(result))
		return result;
	result = template_read(raw, ORIGIN_GENERATED, type, KEY_CLASS_SECRET, &template);
	if (is_ok(result))
		result = generate_secret(session, type, &template, key);
	template_done(&template);
	return result;
}

/*
 * Finds the type of key pair that a mechanism generates. Returns false if the mechanism doesn't
 * generate key pairs.
 */

static bool pair_type(CK_MECHANISM_TYPE mechanism, enum key_type *type)
{
	switch (mechanism) {
	case CKM_RSA_PKCS_KEY_PAIR_GEN:
	case CKM_RSA_X9_31_KEY_PAIR_GEN:
		*type = KEY_RSA;
		return true;
	case CKM_EC_KEY_PAIR_GEN:
		*type = KEY_EC;
		return true;
	case CKM_CLOUDHSM_ML_DSA_KEY_PAIR_GEN:
		*type = KEY_ML_DSA;
		return true;
	default:
		return false;
	}
}

/* Checks that the templates contain the attributes that are required to generate the key pair. */
static struct result check_pair(enum key_type type, const struct template *public_template,
    const struct template *private_template)
{
	CK_ULONG set = public_template->parameter_set;

	if (type == KEY_RSA && public_template->modulus_bits == 0)
		return refuse_missing(CKA_MODULUS_BITS);
	if (type == KEY_RSA)
		return public_template->has_exponent ? RESULT_OK
						     : refuse_missing(CKA_PUBLIC_EXPONENT);
	if (type == KEY_EC)
		return public_template->numbers.curve != CURVE_NONE ? RESULT_OK
								    : refuse_missing(CKA_EC_PARAMS);
	if (set == 0 || private_template->parameter_set == 0)
		return refuse(CKR_TEMPLATE_INCOMPLETE,
		    "A template is missing CKA_CLOUDHSM_PARAMETER_SET" FIX
		    "Add it to both templates");
	if (set > CKP_CLOUDHSM_ML_DSA_87)
		return refuse_value(
		    "CKA_CLOUDHSM_PARAMETER_SET has the invalid value %lu" FIX
		    "Use CKP_CLOUDHSM_ML_DSA_44, CKP_CLOUDHSM_ML_DSA_65, or CKP_CLOUDHSM_ML_DSA_87",
		    set);
	if (set != private_template->parameter_set)
		return refuse(CKR_TEMPLATE_INCONSISTENT,
		    "The two templates have different values for CKA_CLOUDHSM_PARAMETER_SET" FIX
		    "Use the same value in both");
	return RESULT_OK;
}

static struct result generate_pair(struct session *session, enum key_type type,
    const struct template *public_template, const struct template *private_template,
    CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key)
{
	const struct key_spec spec = {type, public_template->modulus_bits,
	    public_template->public_exponent, public_template->numbers.curve,
	    (enum mldsa_algorithm)public_template->parameter_set};
	struct connection *connection = session_connection(session);
	struct result result = check_pair(type, public_template, private_template);
	struct key_view public_view, private_view;
	struct error err = ERROR_INIT;
	int rc;

	if (!is_ok(result))
		return result;
	rc = key_generate(connection, &spec, &private_template->key_template, &private_view,
	    &public_template->key_template, &public_view, &err);
	result = make_finish_key(session, public_template, rc, &public_view, &err, public_key);
	/*
	 * For an EC key, ERR_POLICY means that the curve isn't allowed in the cluster's mode (FIPS
	 * or non-FIPS).
	 */
	if (rc == ERR_POLICY && type == KEY_EC)
		return with_code(result, CKR_ATTRIBUTE_VALUE_INVALID);
	if (rc != 0)
		return result;
	if (!is_ok(result)) {
		key_view_done(&private_view);
		return result;
	}
	return make_finish_key(session, private_template, 0, &private_view, &err, private_key);
}

struct result make_key_pair(struct session *session, const CK_MECHANISM *mechanism,
    const struct raw_template *public_raw, const struct raw_template *private_raw,
    CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key)
{
	struct template public_template, private_template;
	enum key_type type = KEY_RSA;
	struct result result = pair_type(mechanism->mechanism, &type)
				   ? make_check_session(session)
				   : mechanism_refuse(mechanism->mechanism, USE_GENERATE);

	if (!is_ok(result))
		return result;
	result =
	    template_read(public_raw, ORIGIN_GENERATED, type, KEY_CLASS_PUBLIC, &public_template);
	if (is_ok(result)) {
		result = template_read(
		    private_raw, ORIGIN_GENERATED, type, KEY_CLASS_PRIVATE, &private_template);
		if (is_ok(result))
			result = generate_pair(session, type, &public_template, &private_template,
			    public_key, private_key);
		template_done(&private_template);
	}
	template_done(&public_template);
	return result;
}

static struct result require(const struct key_number *number, CK_ATTRIBUTE_TYPE type)
{
	return number->len > 0 ? RESULT_OK : refuse_missing(type);
}

static struct result check_numbers(
    enum key_type type, enum key_class class, const struct key_numbers *numbers)
{
	if (type == KEY_RSA) {
		struct result result = require(&numbers->modulus, CKA_MODULUS);

		if (is_ok(result))
			result = require(&numbers->public_exponent, CKA_PUBLIC_EXPONENT);
		if (is_ok(result) && class == KEY_CLASS_PRIVATE)
			result = require(&numbers->private_exponent, CKA_PRIVATE_EXPONENT);
		return result;
	}
	if (type == KEY_ML_DSA)
		return refuse(CKR_TEMPLATE_INCOMPLETE,
		    "CloudHSM can't import ML-DSA keys" FIX
		    "Generate the key pair with C_GenerateKeyPair");
	if (class != KEY_CLASS_SECRET && numbers->curve == CURVE_NONE)
		return refuse_missing(CKA_EC_PARAMS);
	return class == KEY_CLASS_PUBLIC ? require(&numbers->ec_point, CKA_EC_POINT)
					 : require(&numbers->value, CKA_VALUE);
}

/*
 * Adjusts the return code of a failed import. For an invalid private key, AWS returns only the
 * generic CKR_FUNCTION_FAILED.
 */
static struct result with_import_code(
    enum key_class class, const struct error *err, struct result result)
{
	return class == KEY_CLASS_PRIVATE &&
		       (err->code == ERR_KEY_SIZE || err->code == ERR_KEY_NUMBERS)
		   ? with_code(result, CKR_FUNCTION_FAILED)
		   : result;
}

static bool is_valid_class(enum key_type type, enum key_class class)
{
	return (type == KEY_RSA || type == KEY_EC || type == KEY_ML_DSA) ==
	       (class != KEY_CLASS_SECRET);
}

struct result make_imported_key(
    struct session *session, const struct raw_template *raw, CK_OBJECT_HANDLE *key)
{
	enum key_type type = KEY_AES;
	enum key_class class = KEY_CLASS_SECRET;
	struct error err = ERROR_INIT;
	struct template template;
	struct key_view view;
	struct result result = make_check_session(session);
	int rc;

	if (is_ok(result))
		result = template_read_kind(raw, &type, &class);
	if (is_ok(result) && !is_valid_class(type, class))
		result = refuse(CKR_TEMPLATE_INCONSISTENT,
		    "The class '%s' is not valid for the key type '%s'" FIX
		    "Correct CKA_CLASS or CKA_KEY_TYPE",
		    key_class_rows[class].name, key_type_rows[type].name);
	if (!is_ok(result))
		return result;
	result = template_read(raw, ORIGIN_IMPORTED, type, class, &template);
	if (is_ok(result))
		result = check_numbers(type, class, &template.numbers);
	if (is_ok(result)) {
		rc = key_create(session_connection(session), &template.key_template, type, class,
		    &template.numbers, &view, &err);
		result = make_finish_key(session, &template, rc, &view, &err, key);
		if (rc != 0)
			result = with_import_code(class, &err, result);
	}
	template_done(&template);
	return result;
}
