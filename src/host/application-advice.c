/*
 * Contains the fixes that the PKCS #11, JCE, and OpenSSL libraries suggest for the engine's errors.
 * An error without a row keeps its hint from errors.def.
 */
#include "localhsm/application-report.h"

#include "base/error.h"
#include "localhsm/config.h"

#include <string.h>

#define PKCS11_LOG_IN "Call C_Login with the PIN <username>:<password> of a crypto user"
#define JCE_LOG_IN "Log in first: set HSM_USER and HSM_PASSWORD, or call login()."
#define LOG_IN "Set CLOUDHSM_PIN to <USERNAME>:<PASSWORD> for a crypto user."
#define PKCS11_PAD                                                                                 \
	"Use CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD (0x8000216f), which wraps keys of any length"
#define NO_QUORUM                                                                                  \
	"This library can't submit a quorum approval. Use a key that doesn't require one, or use " \
	"cloudhsm-cli."
#define USE_PERMITTED                                                                              \
	"Use an algorithm that this cluster permits. For the permitted algorithms, see "           \
	"localhsm-policy(7). If your real cluster is not in FIPS mode, create the test cluster "   \
	"with --mode NON_FIPS."

/* A library that has no text of its own uses 'general'. If that is NULL too, the row is ignored. */
struct advice {
	enum error_code code;
	const char *general, *pkcs11, *jce;
};

/* This advice replaces any hint that the error already has. */
static const struct advice replacements[] = {
    {ERR_CREDENTIALS,
	.pkcs11 = "Use a PIN of the form <username>:<password> for a crypto user. Admins can't log "
		  "in through PKCS #11"},
    {ERR_MFA_REQUIRED,
	"This library doesn't support MFA. Log in as a crypto user who doesn't use MFA."},
    {ERR_ALREADY_LOGGED_IN, .pkcs11 = "Call C_Logout first", .jce = "Call logout() first."},
    {ERR_NOT_LOGGED_IN, LOG_IN, PKCS11_LOG_IN, JCE_LOG_IN},
    {ERR_USER_REQUIRED, LOG_IN, PKCS11_LOG_IN, JCE_LOG_IN},
    {ERR_CRYPTO_USER_REQUIRED, LOG_IN, PKCS11_LOG_IN, JCE_LOG_IN},
    {ERR_CONFIG_HOSTNAME,
	.jce = "To give a test its own temporary cluster, start Java with "
	       "-Dlocalhsm.jce.estate=memory. To use your own cluster, pass a "
	       "CloudHsmProviderConfig, or run 'localhsm doctor', which prints the command "
	       "that configures the provider."},
    {ERR_MANY_CLUSTERS,
	.jce = "Run {configure} --cluster-id <CLUSTER ID>, or pass a CloudHsmProviderConfig."},
    {ERR_QUORUM_REQUIRED, NO_QUORUM},
    {ERR_QUORUM_FAILED, NO_QUORUM},
    {ERR_POLICY, .jce = USE_PERMITTED
		 " If the provider creates the test cluster, set -Dlocalhsm.jce.mode=NON_FIPS."},
    {ERR_MECHANISM,
	.pkcs11 = "The hash function is weaker than the key. Use a stronger hash function, or run "
		  "{configure-setting} --enable-ecdsa-with-weak-hash-function.",
	.jce =
	    "In FIPS mode, the hash function must be at least as strong as the curve. Use a "
	    "stronger hash function, or run {configure} --enable-ecdsa-with-weak-hash-function."},
    {ERR_KEY_AVAILABILITY,
	.jce = "Add an HSM, or run {configure} --disable-key-availability-check. If you pass a "
	       "CloudHsmProviderConfig, set its option KEY_AVAILABILITY_CHECK to true instead."},
    {ERR_KEY_NOT_SINGLE,
	.jce = "The key was deleted or unshared, or it was a session key from an earlier login. "
	       "Look up the key again, or create a new one."},
    {ERR_KEY_NOT_PERMITTED,
	"On CloudHSM, this attribute defaults to false. Set it with 'cloudhsm-cli key "
	"set-attribute'.",
	.jce = "Set the required KeyAttribute to true when you create the key. If another tool "
	       "created the key, most usage attributes default to false. You can change them with "
	       "cloudhsm-cli key set-attribute."},
    {ERR_KEY_NOT_OWNER,
	"Log in as the key's owner. Other users can use a shared key, but can't change, wrap, or "
	"destroy it, or derive keys from it."},
    {ERR_KEY_LABEL, "Use a label of that length.", "Set CKA_LABEL to text of that length"},
    {ERR_KEY_NOT_DESTROYABLE,
	"Create the key with the attribute 'destroyable' set to true. For a token key, you can "
	"also change the attribute with cloudhsm-cli key set-attribute.",
	"Create the key with CKA_DESTROYABLE true. For a token key, you can also change the "
	"attribute with cloudhsm-cli key set-attribute"},
    {ERR_KEY_NOT_MODIFIABLE, "Set the attribute when you create the key."},
    {ERR_KEY_NOT_EXTRACTABLE,
	.pkcs11 = "To be able to wrap a key, create it with CKA_EXTRACTABLE true"},
    {ERR_SIGNATURE, "Use the same key pair, algorithm, and data as for signing.",
	"Use the same key pair, mechanism, and data as for signing. An ECDSA signature must be r "
	"followed by s, not DER"},
    {ERR_SALT_LENGTH, "Use a PSS salt length that the key and the hash function allow.",
	"Change sLen in CK_RSA_PKCS_PSS_PARAMS"},
    {ERR_WRAP_TRUSTED,
	.pkcs11 = "The key has CKA_WRAP_WITH_TRUSTED set, so the wrapping key must have "
		  "CKA_TRUSTED set. An admin can set CKA_TRUSTED on a token key with cloudhsm-cli "
		  "key set-attribute"},
    {ERR_WRAP_TEMPLATE, "Wrap only keys that match every attribute in that template.",
	"Wrap only keys that match every attribute in the wrapping key's CKA_WRAP_TEMPLATE"},
    {ERR_UNWRAP_TEMPLATE, "Omit the attributes that the unwrap template already sets.",
	"Omit the attributes that the unwrapping key's CKA_UNWRAP_TEMPLATE already sets"},
    {ERR_WRAP_TOO_LARGE, .pkcs11 = "Use CKM_RSA_AES_KEY_WRAP, which wraps keys of any length"},
    {ERR_WRAP_LENGTH, .pkcs11 = PKCS11_PAD},
    {ERR_WRAP_SHORT, .pkcs11 = PKCS11_PAD,
	.jce = "Use AESWrap/ECB/ZeroPadding, which wraps keys of any length."},
    {ERR_UNWRAP_FAILED,
	.pkcs11 = "Unwrap with the matching key, and with the same mechanism and parameters that "
		  "were used for wrapping. Set CKA_KEY_TYPE to the type of the wrapped key. A "
		  "private key must have been wrapped in PKCS #8 DER format"},
};

/* This advice applies only to an error that has no hint yet. */
static const struct advice fallbacks[] = {
    {ERR_POLICY, USE_PERMITTED},
    {ERR_KEY_NOT_SINGLE, "Check that the key still exists, and that this user can access it."},
    {ERR_KEY_NOT_EXTRACTABLE, .jce = "Create the key with KeyAttribute.EXTRACTABLE set to true."},
    {ERR_KEY_TYPE_MISMATCH, "Use a key whose type and class match the algorithm.",
	"Use a key whose type and class match the mechanism"},
    {ERR_KEY_SIZE, "Use a key of a supported size."},
    {ERR_KEY_NUMBERS, "Use a valid key of a supported type and size.",
	"Import a key of a supported type and size. If your key is supported, check that the "
	"template's integers are unsigned and big-endian"},
    {ERR_ATTRIBUTE_VALUE, "Omit the attribute, or change its value.",
	"Remove the attribute from the template, or change its value",
	"Remove the KeyAttribute, or change its value."},
    {ERR_DATA_LENGTH, "Check the length of the input.",
	"Check the length of the input. Mechanisms such as CKM_ECDSA and CKM_RSA_PKCS_PSS expect a "
	"hash, not the message"},
    {ERR_DIGEST_INFO, "Prepend the DigestInfo prefix to the hash (RFC 8017, section 9.2)."},
    {ERR_DECRYPTION,
	"Decrypt with the matching key, and with the same parameters that were used for "
	"encryption. Check that the ciphertext is complete."},
    {ERR_DERIVE, "Check the algorithm's parameters and the size of the new key.",
	"Check the mechanism's parameters and the CKA_VALUE_LEN of the new key"},
    {ERR_WRAP_LENGTH, .jce = "Use a transformation with padding, such as AESWrap/ECB/ZeroPadding."},
    {ERR_WRAP_TOO_LARGE,
	.jce = "Use RSAAESWrap/ECB/OAEPWithSHA-256ANDMGF1Padding, which can wrap larger keys."},
    {ERR_WRAP_TRUSTED, "Wrap with a key that an admin has marked as trusted.",
	.jce = "Wrap with a key that an admin has marked as trusted, or create the key with "
	       "KeyAttribute.WRAP_WITH_TRUSTED set to false."},
    {ERR_UNWRAP_FAILED,
	.jce = "Unwrap with the matching key, and with the transformation that wrapped the key. "
	       "Pass the wrapped key's algorithm to unwrap(). A private key must have been wrapped "
	       "in PKCS #8 DER format."},
};

static void apply(const struct advice *table, size_t count, const char *program, struct error *err)
{
	for (size_t i = 0; i < count; i++) {
		const char *text = table[i].general;

		if (table[i].code != err->code)
			continue;
		if (table[i].pkcs11 && strcmp(program, CONFIG_PKCS11) == 0)
			text = table[i].pkcs11;
		if (table[i].jce && strcmp(program, CONFIG_JCE) == 0)
			text = table[i].jce;
		if (text)
			error_set_hint(err, text);
	}
}

void application_advise(const char *program, struct error *err)
{
	apply(replacements, ARRAY_LENGTH(replacements), program, err);
	if (err->hint[0] == '\0')
		apply(fallbacks, ARRAY_LENGTH(fallbacks), program, err);
}
