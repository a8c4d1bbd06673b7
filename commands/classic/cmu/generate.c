/* Implements the 'cmu generatekeypair' command. */
#include "commands/classic/cmu/app.h"

static const struct option_choice exponents[] = {{"3"}, {"17"}, {"65537"}};
static const char *const exponent_bytes[] = {"\x03", "\x11", "\x01\x00\x01"};
static const size_t exponent_lengths[] = {1, 1, 3};

static const struct option_choice curve_types[] = {
    {"2", "P-224"}, {"3", "P-256"}, {"4", "P-384"}, {"5", "P-521"}};
static const enum key_curve curves[] = {
    CURVE_SECP224R1, CURVE_SECP256R1, CURVE_SECP384R1, CURVE_SECP521R1};

static const enum luna_attribute public_only[] = {LUNA_CKA_ENCRYPT, LUNA_CKA_VERIFY, LUNA_CKA_WRAP};
static const enum luna_attribute private_only[] = {
    LUNA_CKA_DECRYPT, LUNA_CKA_SIGN, LUNA_CKA_UNWRAP, LUNA_CKA_EXTRACTABLE};

/*
 * Builds the template for one key of the pair from the command's options. Omits the attributes in
 * 'excluded', which apply only to the other key.
 */
static void fill_template(const struct cmu_call *call, const char *label_option,
    const enum luna_attribute *excluded, size_t n_excluded, struct luna_template *template)
{
	const char *label = args_text_by_name(call->args, label_option);

	*template = (struct luna_template){.failed = call->given.failed};
	for (enum luna_attribute which = 0; which < LUNA_ATTRIBUTES; which++) {
		const struct secret *value = &call->given.values[which];

		if (luna_has(&call->given, which))
			luna_set(template, which, secret_text(value), value->len);
	}
	for (size_t i = 0; i < n_excluded; i++)
		luna_unset(template, excluded[i]);
	if (label)
		luna_set_text(template, LUNA_CKA_LABEL, label);
	luna_set_flag(template, LUNA_CKA_TOKEN, true);
}

static int set_parameters(const struct cmu_call *call, struct luna_template *template)
{
	int exponent = args_choice(call->args, args_option(call->args, "publicExponent"));
	int curve = args_choice(call->args, args_option(call->args, "curveType"));
	uint32_t bits = (uint32_t)cmu_number(call, "modulusBits", 0);

	if (luna_number(template, LUNA_CKA_KEY_TYPE) == LUNA_CKK_EC) {
		if (curve < 0 || bits != 0 || exponent >= 0)
			return error_raisef(call->err, ERR_USAGE,
			    "an ECDSA key requires -curveType, and doesn't accept -modulusBits or "
			    "-publicExponent");
		luna_set_curve(template, curves[curve]);
		return 0;
	}
	if (curve >= 0 || bits == 0 || exponent < 0)
		return error_raisef(call->err, ERR_USAGE,
		    "an RSA key requires -modulusBits and -publicExponent; to use -curveType, add "
		    "-keyType=ECDSA");
	luna_set_number(template, LUNA_CKA_KEY_TYPE, LUNA_CKK_RSA);
	luna_set_number(template, LUNA_CKA_MODULUS_BITS, bits);
	luna_set(template, LUNA_CKA_PUBLIC_EXPONENT, exponent_bytes[exponent],
	    exponent_lengths[exponent]);
	return 0;
}

static int generate(struct cmu_call *call)
{
	struct luna_template public_template, private_template;
	uint64_t public_handle = 0, private_handle = 0;
	int rc;

	fill_template(
	    call, "labelPublic", private_only, ARRAY_LENGTH(private_only), &public_template);
	fill_template(
	    call, "labelPrivate", public_only, ARRAY_LENGTH(public_only), &private_template);
	rc = set_parameters(call, &public_template);
	if (rc == 0)
		rc = cmu_log_in(call);
	if (rc == 0)
		rc = luna_generate_pair(call->session, &public_template, &private_template,
		    &public_handle, &private_handle, call->err);
	luna_template_done(&public_template);
	luna_template_done(&private_template);
	return rc;
}

static const struct option_spec options[] = {
    CHOICE("keyType", "type", "the type of key; RSA if omitted", cmu_key_types, 2),
    NUMBER("modulusBits", "the size of an RSA key", 1, UINT16_MAX, 0),
    CHOICE("publicExponent", "number", "the exponent of an RSA key", exponents,
	ARRAY_LENGTH(exponents)),
    CHOICE(
	"curveType", "number", "the curve of an ECDSA key", curve_types, ARRAY_LENGTH(curve_types)),
    TEXT("labelPublic", "label", "the label of the public key"),
    TEXT("labelPrivate", "label", "the label of the private key"),
    KEY_ATTRIBUTES,
    LOGIN,
};
const struct command cmu_generate = {
    .path = "generatekeypair",
    .summary = "Generate an RSA or ECDSA key pair",
    .description =
	"Generates a key pair on the token. This command prints nothing, so run 'cmu list' to see "
	"the new handles. Each attribute is set on the public key, the private key, or both, as "
	"appropriate. Usage attributes such as -sign are false unless you specify them.",
    COMMAND_BODY(generate, options, "Generate a key pair for signing",
	"generatekeypair -modulusBits=2048 -publicExponent=65537 -label=ca -sign=1 -verify=1"),
};
