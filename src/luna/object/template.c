/* Implements templates, which are sets of PKCS #11 attribute values. */
#include "luna/object/object.h"

#include "crypto/crypto.h"

#include <string.h>

static_assert(LUNA_ATTRIBUTES <= 64, "each attribute has a bit of luna_template.present");

void luna_template_done(struct luna_template *template)
{
	for (enum luna_attribute i = 0; i < LUNA_ATTRIBUTES; i++)
		luna_unset(template, i);
	template->failed = false;
}

void luna_set(struct luna_template *to, enum luna_attribute which, const void *data, size_t len)
{
	secret_done(&to->values[which]);
	to->present |= UINT64_C(1) << which;
	if (len > 0 && secret_set(&to->values[which], data, len) != 0)
		to->failed = true;
}

void luna_set_text(struct luna_template *to, enum luna_attribute which, const char *text)
{
	luna_set(to, which, text, strlen(text));
}

void luna_set_flag(struct luna_template *to, enum luna_attribute which, bool flag)
{
	const unsigned char value = flag;

	luna_set(to, which, &value, 1);
}

void luna_set_number(struct luna_template *to, enum luna_attribute which, uint32_t number)
{
	const uint8_t value[] = {(uint8_t)(number >> 24), (uint8_t)(number >> 16),
	    (uint8_t)(number >> 8), (uint8_t)number};

	luna_set(to, which, value, sizeof(value));
}

void luna_set_curve(struct luna_template *to, enum key_curve curve)
{
	luna_set(
	    to, LUNA_CKA_ECDSA_PARAMS, key_curve_rows[curve].oid, key_curve_rows[curve].oid_len);
}

void luna_unset(struct luna_template *from, enum luna_attribute which)
{
	secret_done(&from->values[which]);
	from->present &= ~(UINT64_C(1) << which);
}

bool luna_has(const struct luna_template *template, enum luna_attribute which)
{
	return (template->present >> which) & 1U;
}

bool luna_flag(const struct luna_template *template, enum luna_attribute which)
{
	return luna_text(template, which)[0] != 0;
}

uint32_t luna_number(const struct luna_template *template, enum luna_attribute which)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, luna_text(template, which), template->values[which].len);
	return bytes_read_u32(&reader);
}

const char *luna_text(const struct luna_template *template, enum luna_attribute which)
{
	return secret_text(&template->values[which]);
}

bool luna_is_class(const struct luna_template *attributes, enum luna_class class)
{
	return luna_number(attributes, LUNA_CKA_CLASS) == class;
}

bool luna_is_sensitive(const struct luna_template *attributes)
{
	return luna_is_class(attributes, LUNA_CKO_SECRET_KEY) ||
	       luna_is_class(attributes, LUNA_CKO_PRIVATE_KEY);
}

void luna_template_merge(struct luna_template *to, const struct luna_template *from)
{
	for (enum luna_attribute i = 0; i < LUNA_ATTRIBUTES; i++) {
		if (luna_has(from, i))
			luna_set(to, i, from->values[i].data, from->values[i].len);
	}
	to->failed = to->failed || from->failed;
}

bool luna_template_matches(
    const struct luna_template *attributes, const struct luna_template *filter)
{
	for (enum luna_attribute i = 0; i < LUNA_ATTRIBUTES; i++) {
		if (luna_has(filter, i) &&
		    !(luna_has(attributes, i) &&
			secret_equal(&attributes->values[i], &filter->values[i])))
			return false;
	}
	return true;
}

int luna_require(const struct luna_template *template, enum luna_attribute which, struct error *err)
{
	if (luna_has(template, which))
		return 0;
	return luna_refuse(err, LUNA_CKR_TEMPLATE_INCOMPLETE, "the template must contain %s",
	    luna_attribute_name(which));
}

int luna_curve(const struct luna_template *template, enum key_curve *curve, struct error *err)
{
	const struct secret *oid = &template->values[LUNA_CKA_ECDSA_PARAMS];

	*curve = key_curve_from_oid(oid->data, oid->len);
	if (*curve >= CURVE_SECP224R1 && *curve <= CURVE_SECP521R1)
		return 0;
	return luna_refuse(err, LUNA_CKR_ATTRIBUTE_VALUE_INVALID,
	    "CKA_ECDSA_PARAMS must specify P-224, P-256, P-384, P-521, or secp256k1");
}

int luna_set_public_key(struct luna_template *to, const void *spki, size_t len, struct error *err)
{
	struct crypto_public_info info = {.type = KEY_RSA};
	int rc = crypto_public_info(spki, len, &info, err);

	luna_set_number(to, LUNA_CKA_CLASS, LUNA_CKO_PUBLIC_KEY);
	if (rc == 0 && info.type == KEY_RSA) {
		luna_set_number(to, LUNA_CKA_KEY_TYPE, LUNA_CKK_RSA);
		luna_set(to, LUNA_CKA_MODULUS, info.modulus.data, info.modulus.len);
		luna_set_number(to, LUNA_CKA_MODULUS_BITS, info.modulus_bits);
		luna_set(to, LUNA_CKA_PUBLIC_EXPONENT, info.public_exponent.data,
		    info.public_exponent.len);
	} else if (rc == 0 && info.type == KEY_EC && info.curve != CURVE_ED25519) {
		luna_set_number(to, LUNA_CKA_KEY_TYPE, LUNA_CKK_EC);
		luna_set_curve(to, info.curve);
		luna_set(to, LUNA_CKA_EC_POINT, info.ec_point.data, info.ec_point.len);
	} else if (rc != ERR_MEMORY) {
		rc = luna_refuse(err, LUNA_CKR_ATTRIBUTE_VALUE_INVALID,
		    "the key must be an RSA key of 2048 to 4096 bits, or an ECDSA key");
	}
	crypto_public_info_done(&info);
	return rc;
}
