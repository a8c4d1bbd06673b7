/*
 * Lists the type of key that each command requires for signing, verifying, wrapping, or unwrapping.
 */
#include "commands/cloudhsm-cli/key/use.h"

#include "base/text.h"

/*
 * Commands are matched by prefix, and the first match wins. The general "key wrap" and "key unwrap"
 * rows must therefore come after the RSA rows.
 */
static const struct key_requirement requirements[] = {
    {"crypto sign ecdsa", "key-filter", KEY_EC, KEY_CLASS_PRIVATE, false, ATTR_SIGN,
	"an EC private key"},
    {"crypto sign ed25519", "key-filter", KEY_EC, KEY_CLASS_PRIVATE, true, ATTR_SIGN,
	"an Ed25519 private key"},
    {"crypto sign ml-dsa", "key-filter", KEY_ML_DSA, KEY_CLASS_PRIVATE, false, ATTR_SIGN,
	"an ML-DSA private key"},
    {"crypto sign rsa", "key-filter", KEY_RSA, KEY_CLASS_PRIVATE, false, ATTR_SIGN,
	"an RSA private key"},
    {"crypto verify ecdsa", "key-filter", KEY_EC, KEY_CLASS_PUBLIC, false, ATTR_VERIFY,
	"an EC public key"},
    {"crypto verify ed25519", "key-filter", KEY_EC, KEY_CLASS_PUBLIC, true, ATTR_VERIFY,
	"an Ed25519 public key"},
    {"crypto verify ml-dsa", "key-filter", KEY_ML_DSA, KEY_CLASS_PUBLIC, false, ATTR_VERIFY,
	"an ML-DSA public key"},
    {"crypto verify rsa", "key-filter", KEY_RSA, KEY_CLASS_PUBLIC, false, ATTR_VERIFY,
	"an RSA public key"},
    {"key wrap rsa", "wrapping-filter", KEY_RSA, KEY_CLASS_PUBLIC, false, ATTR_WRAP,
	"an RSA public key"},
    {"key unwrap rsa", "filter", KEY_RSA, KEY_CLASS_PRIVATE, false, ATTR_UNWRAP,
	"an RSA private key"},
    {"key wrap ", "wrapping-filter", KEY_AES, KEY_CLASS_SECRET, false, ATTR_WRAP, "an AES key"},
    {"key unwrap ", "filter", KEY_AES, KEY_CLASS_SECRET, false, ATTR_UNWRAP, "an AES key"},
};

const struct key_requirement *key_requirement_of(const char *path, const char *option)
{
	for (size_t i = 0; i < ARRAY_LENGTH(requirements); i++) {
		if (starts_with(path, requirements[i].path) &&
		    strcmp(option, requirements[i].option) == 0)
			return &requirements[i];
	}
	return NULL;
}

bool key_has_required_type(const struct key_requirement *requirement, const struct key_view *key)
{
	return key->type == requirement->type &&
	       (key->curve == CURVE_ED25519) == requirement->is_ed25519;
}

bool key_suits_option(const char *path, const char *option, const struct key_view *key)
{
	const struct key_requirement *requirement = key_requirement_of(path, option);

	if (requirement)
		return key_has_required_type(requirement, key) && key->class == requirement->class;
	if (strcmp(option, "payload-filter") == 0)
		return key->class != KEY_CLASS_PUBLIC && key->type != KEY_ML_DSA;
	if (strcmp(path, "key generate-file") == 0)
		return key->class != KEY_CLASS_SECRET;
	if (strcmp(path, "key share") == 0 || strcmp(path, "key unshare") == 0)
		return key->class != KEY_CLASS_PUBLIC;
	return true;
}
