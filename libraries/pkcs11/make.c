/* New keys: generated, or from the application's numbers. */
#include "libraries/pkcs11/template.h"

/* What the HSM does not take of the template has one code; all else is as everywhere. */
static CK_RV code_of_making(const struct error *err)
{
	CK_RV code = code_of(err);

	switch ((int)err->code) {
	case ERR_KEY_SIZE:
	case ERR_PUBLIC_EXPONENT:
	case ERR_ATTRIBUTE_VALUE:
	case ERR_KEY_LABEL:
	case ERR_KEY_NUMBERS:
	case ERR_KEY_TYPE_MISMATCH:
		return CKR_ATTRIBUTE_VALUE_INVALID;
	default:
		return code;
	}
}

CK_RV make_check_session(const struct session *session)
{
	if (!session->is_rw)
		return CKR_SESSION_READ_ONLY;
	return connection_role(session_connection(session)) == ROLE_NONE ? CKR_USER_NOT_LOGGED_IN
									 : CKR_OK;
}

CK_RV make_answer(struct session *session, const struct template *template, int rc,
    struct key_view *view, const struct error *err, CK_OBJECT_HANDLE *key)
{
	if (rc != 0)
		return code_of_making(err);
	*key = (CK_OBJECT_HANDLE)view->reference;
	key_view_done(view);
	return template->engine.session ? session_own(session, *key) : CKR_OK;
}

/* Keys that the application names by a mechanism alone. */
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

static CK_RV generate_secret(struct session *session, enum key_type type,
    const struct template *template, CK_OBJECT_HANDLE *key)
{
	const struct key_spec spec = {type, type == KEY_DES3 ? DES3_BYTES : template->value_len};
	struct connection *connection = session_connection(session);
	struct error err = ERROR_INIT;
	struct key_view view;
	int rc;

	if (spec.size == 0)
		return CKR_TEMPLATE_INCOMPLETE;
	rc = key_generate(connection, &spec, &template->engine, &view, NULL, NULL, &err);
	return make_answer(session, template, rc, &view, &err, key);
}

CK_RV make_key(struct session *session, const CK_MECHANISM *mechanism, const struct wanted *wanted,
    CK_OBJECT_HANDLE *key)
{
	CK_RV code = make_check_session(session);
	enum key_type type = KEY_AES;
	struct template template;

	if (!secret_type(mechanism->mechanism, &type))
		return CKR_MECHANISM_INVALID;
	if (code != CKR_OK)
		return code;
	code = template_read(wanted, MADE_GENERATED, type, KEY_CLASS_SECRET, &template);
	if (code == CKR_OK)
		code = generate_secret(session, type, &template, key);
	template_done(&template);
	return code;
}

/* Pairs */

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

/* Whether what the engine must know of the pair was given. */
static CK_RV check_pair(enum key_type type, const struct template *public_template,
    const struct template *private_template)
{
	CK_ULONG set = public_template->parameter_set;

	if (type == KEY_RSA)
		return public_template->modulus_bits == 0 || !public_template->has_exponent
			   ? CKR_TEMPLATE_INCOMPLETE
			   : CKR_OK;
	if (type == KEY_EC)
		return public_template->numbers.curve == CURVE_NONE ? CKR_TEMPLATE_INCOMPLETE
								    : CKR_OK;
	if (set == 0 || private_template->parameter_set == 0)
		return CKR_TEMPLATE_INCOMPLETE;
	if (set > CKP_CLOUDHSM_ML_DSA_87)
		return CKR_ATTRIBUTE_VALUE_INVALID;
	return set == private_template->parameter_set ? CKR_OK : CKR_TEMPLATE_INCONSISTENT;
}

static CK_RV generate_pair(struct session *session, enum key_type type,
    const struct template *public_template, const struct template *private_template,
    CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key)
{
	const struct key_spec spec = {type, public_template->modulus_bits,
	    public_template->public_exponent, public_template->numbers.curve,
	    (enum mldsa_algorithm)public_template->parameter_set};
	struct connection *connection = session_connection(session);
	CK_RV code = check_pair(type, public_template, private_template);
	struct key_view public_view, private_view;
	struct error err = ERROR_INIT;
	int rc;

	if (code != CKR_OK)
		return code;
	rc = key_generate(connection, &spec, &private_template->engine, &private_view,
	    &public_template->engine, &public_view, &err);
	code = make_answer(session, public_template, rc, &public_view, &err, public_key);
	/* What the mode forbids of EC keys is a curve. */
	if (rc == ERR_POLICY && type == KEY_EC)
		return CKR_ATTRIBUTE_VALUE_INVALID;
	if (rc != 0)
		return code;
	return code == CKR_OK
		   ? make_answer(session, private_template, 0, &private_view, &err, private_key)
		   : code;
}

CK_RV make_pair(struct session *session, const CK_MECHANISM *mechanism,
    const struct wanted *public_wanted, const struct wanted *private_wanted,
    CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key)
{
	struct template public_template, private_template;
	CK_RV code = make_check_session(session);
	enum key_type type = KEY_RSA;

	if (!pair_type(mechanism->mechanism, &type))
		return CKR_MECHANISM_INVALID;
	if (code != CKR_OK)
		return code;
	code =
	    template_read(public_wanted, MADE_GENERATED, type, KEY_CLASS_PUBLIC, &public_template);
	if (code == CKR_OK) {
		code = template_read(
		    private_wanted, MADE_GENERATED, type, KEY_CLASS_PRIVATE, &private_template);
		if (code == CKR_OK)
			code = generate_pair(session, type, &public_template, &private_template,
			    public_key, private_key);
		template_done(&private_template);
	}
	template_done(&public_template);
	return code;
}

/* From numbers */

static bool is_given(const struct key_number *number)
{
	return number->len > 0;
}

static bool is_complete(enum key_type type, enum key_class class, const struct key_numbers *numbers)
{
	if (class == KEY_CLASS_SECRET)
		return is_given(&numbers->value);
	if (type == KEY_RSA)
		return is_given(&numbers->modulus) && is_given(&numbers->public_exponent) &&
		       (class == KEY_CLASS_PUBLIC || is_given(&numbers->private_exponent));
	return numbers->curve != CURVE_NONE &&
	       is_given(class == KEY_CLASS_PUBLIC ? &numbers->ec_point : &numbers->value);
}

/* The real service says less of a private key than of a public one. */
static CK_RV code_of_numbers(enum key_class class, const struct error *err, CK_RV code)
{
	return class == KEY_CLASS_PRIVATE &&
		       (err->code == ERR_KEY_SIZE || err->code == ERR_KEY_NUMBERS)
		   ? CKR_FUNCTION_FAILED
		   : code;
}

static bool fits(enum key_type type, enum key_class class)
{
	return (type == KEY_RSA || type == KEY_EC || type == KEY_ML_DSA) ==
	       (class != KEY_CLASS_SECRET);
}

CK_RV make_from_numbers(struct session *session, const struct wanted *wanted, CK_OBJECT_HANDLE *key)
{
	enum key_type type = KEY_AES;
	enum key_class class = KEY_CLASS_SECRET;
	struct error err = ERROR_INIT;
	struct template template;
	struct key_view view;
	CK_RV code = make_check_session(session);
	int rc;

	if (code == CKR_OK)
		code = template_kind(wanted, &type, &class);
	if (code == CKR_OK && !fits(type, class))
		code = CKR_TEMPLATE_INCONSISTENT;
	if (code != CKR_OK)
		return code;
	code = template_read(wanted, MADE_CREATED, type, class, &template);
	if (code == CKR_OK && !is_complete(type, class, &template.numbers))
		code = CKR_TEMPLATE_INCOMPLETE;
	if (code == CKR_OK) {
		rc = key_create(session_connection(session), &template.engine, type, class,
		    &template.numbers, &view, &err);
		code = make_answer(session, &template, rc, &view, &err, key);
		if (rc != 0)
			code = code_of_numbers(class, &err, code);
	}
	template_done(&template);
	return code;
}
