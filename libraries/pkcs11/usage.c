/* This file warns about keys whose usage attributes don't permit the intended operation. */
#include "libraries/pkcs11/usage.h"

#include "libraries/pkcs11/attribute.h"
#include "libraries/pkcs11/binding.h"
#include "libraries/pkcs11/names.h"
#include "libraries/pkcs11/template.h"
#include "localhsm/application-report.h"

static const CK_ATTRIBUTE_TYPE usages[] = {
    CKA_ENCRYPT, CKA_DECRYPT, CKA_SIGN, CKA_VERIFY, CKA_WRAP, CKA_UNWRAP, CKA_DERIVE};

static bool is_usage(CK_ATTRIBUTE_TYPE type)
{
	for (size_t i = 0; i < ARRAY_LENGTH(usages); i++) {
		if (usages[i] == type)
			return true;
	}
	return false;
}

static bool permits(const struct key_view *key, CK_ATTRIBUTE_TYPE usage)
{
	return attribute_applies_to(key, usage) &&
	       key_view_flag(key, key_attribute_from_pkcs11(usage));
}

/*
 * Returns true if the key permits at least one operation. For AES and 3DES keys, signing and
 * verification don't count. Those operations are enabled by default, and are rarely what the
 * application wants the key for.
 */
static bool has_intended_usage(const struct key_view *key)
{
	const bool is_cipher_key = key->type == KEY_AES || key->type == KEY_DES3;

	for (size_t i = 0; i < ARRAY_LENGTH(usages); i++) {
		const bool is_signature = usages[i] == CKA_SIGN || usages[i] == CKA_VERIFY;

		if (permits(key, usages[i]) && !(is_cipher_key && is_signature))
			return true;
	}
	return false;
}

static void warn_if_unusable(const struct key_view *key)
{
	struct bytes missing = BYTES_INIT;
	const bool has_label = key->label[0] != '\0';

	if (has_intended_usage(key))
		return;
	for (size_t i = 0; i < ARRAY_LENGTH(usages); i++) {
		if (attribute_applies_to(key, usages[i]) && !permits(key, usages[i]))
			bytes_append_format(&missing, "%s%s", missing.len > 0 ? ", " : "",
			    attribute_name(usages[i]).text);
	}
	if (missing.len > 0)
		application_warn(&module.application, LOG_MODULE,
		    "The %s %s%s%s permits no operation%s, because these usage attributes are "
		    "false: %s. Unlike SoftHSM, CloudHSM does not set them to true by default. Set "
		    "the attributes that you need in the key's template. For an existing token "
		    "key, use 'cloudhsm-cli key set-attribute'.",
		    key_kind_name(key->type, key->class).text, has_label ? "\"" : "without a label",
		    key->label, has_label ? "\"" : "",
		    permits(key, CKA_SIGN) || permits(key, CKA_VERIFY) ? " other than CMAC" : "",
		    bytes_text(&missing));
	bytes_done(&missing);
}

/* The JDK's exception for the missing cipher involves no call to this library. */
static void warn_if_sunpkcs11_cannot_wrap(const struct key_view *key)
{
	if (key->type == KEY_AES && permits(key, CKA_WRAP) && binding_find() == BINDING_SUNPKCS11)
		application_warn(&module.application, LOG_MODULE,
		    "SunPKCS11 doesn't offer the AESWrap cipher on CloudHSM. To wrap keys with an "
		    "AES key, use CloudHsmProvider and its AESWrap/ECB/NoPadding cipher.");
}

void usage_check_new_key(const struct key_view *key, const struct template *template)
{
	warn_if_sunpkcs11_cannot_wrap(key);
	/*
	 * Don't warn about a generated public key. Applications often only export it, which doesn't
	 * require a usage attribute.
	 */
	if (key->class == KEY_CLASS_PUBLIC && key_view_flag(key, ATTR_LOCAL))
		return;
	for (size_t i = 0; i < template->list.count; i++) {
		const struct attribute_value *value = &template->values[i];
		const CK_ATTRIBUTE_TYPE type = key_attribute_rows[value->attribute].pkcs11;

		if (is_usage(type) && value->flag && permits(key, type))
			return;
	}
	warn_if_unusable(key);
}

void usage_check_read(const struct key_view *key, CK_ATTRIBUTE_TYPE type)
{
	if (is_usage(type))
		warn_if_unusable(key);
}
