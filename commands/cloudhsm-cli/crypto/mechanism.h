/* Defines and reads the mechanism-specific options that 'crypto sign' and 'crypto verify' share. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_CRYPTO_MECHANISM_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_CRYPTO_MECHANISM_H

#include "base/attributes.h"
#include "cli/command.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "localhsm/key.h"

#include <stdint.h>

struct args;
struct error;

/*
 * The order of the options that are specific to a signature mechanism. Each mechanism uses only the
 * options that it needs. For example, ed25519 uses none, and rsa-pkcs-pss uses all four.
 */
enum sign_own_option {
	SIGN_OWN_DATA_TYPE,
	SIGN_OWN_HASH_FUNCTION,
	SIGN_OWN_MGF,
	SIGN_OWN_SALT_LENGTH,
};

#define DATA_TYPE_CHOICES 2
/*
 * The values of --data-type. 'digest_choices' contains "raw" and "digest", and 'mu_choices'
 * contains "raw" and "external-mu".
 */
extern const struct option_choice digest_choices[DATA_TYPE_CHOICES], mu_choices[DATA_TYPE_CHOICES];
extern const struct option_choice shake256_choice;

/*
 * Defines the --data-type option with the help text 'text'. Pass NULL for 'default_value' if the
 * option is required.
 */
#define DATA_TYPE_OPTION(values, text, option_flags, default_value)                                \
	{                                                                                          \
	    .name = "data-type",                                                                   \
	    .type = OPTION_ENUM,                                                                   \
	    .help = (text),                                                                        \
	    .choices = (values),                                                                   \
	    .n_choices = DATA_TYPE_CHOICES,                                                        \
	    .flags = OPTION_ANY_CASE | (option_flags),                                             \
	    .default_text = (default_value),                                                       \
	}

#define DIGEST_OPTION(option_flags, default_value)                                                 \
	DATA_TYPE_OPTION(digest_choices, "Whether the data is the message or its hash",            \
	    option_flags, default_value)

/* Defines --hash-function for a mechanism that supports only one hash function. */
#define ONLY_HASH_OPTION(choice)                                                                   \
	{                                                                                          \
	    .name = "hash-function",                                                               \
	    .type = OPTION_ENUM,                                                                   \
	    .help = "Hash function; this mechanism supports only one",                             \
	    .choices = (choice),                                                                   \
	    .n_choices = 1,                                                                        \
	    .flags = OPTION_REQUIRED | OPTION_ANY_CASE,                                            \
	}

#define SALT_LENGTH_OPTION                                                                         \
	{                                                                                          \
	    .name = "salt-length",                                                                 \
	    .type = OPTION_U64,                                                                    \
	    .help = "Length of the salt in bytes, 0 or more",                                      \
	    .max = UINT64_MAX,                                                                     \
	    .numbers = "0 or more",                                                                \
	    .flags = OPTION_REQUIRED,                                                              \
	}

/*
 * These macros define each mechanism's options, starting at index 'first' of the command's option
 * table.
 */
#define SIGN_ECDSA_OPTIONS(first)                                                                  \
	[(unsigned)(first) + SIGN_OWN_DATA_TYPE] = DIGEST_OPTION(0, "raw"),                        \
			     [(unsigned)(first) + SIGN_OWN_HASH_FUNCTION] =                        \
				 HASH_FUNCTION_OPTION("Hash function for the message")

#define SIGN_ED25519PH_OPTIONS(first)                                                              \
	[(unsigned)(first) + SIGN_OWN_DATA_TYPE] = DIGEST_OPTION(OPTION_REQUIRED, NULL),           \
			     [(unsigned)(first) + SIGN_OWN_HASH_FUNCTION] =                        \
				 ONLY_HASH_OPTION(&hash_choices[HASH_SHA512])

#define SIGN_ML_DSA_OPTIONS(first)                                                                 \
	[(unsigned)(first) + SIGN_OWN_DATA_TYPE] = DATA_TYPE_OPTION(mu_choices,                    \
	    "Whether the data is the message or its precomputed mu value (FIPS "                   \
	    "204)",                                                                                \
	    OPTION_REQUIRED, NULL),                                                                \
			     [(unsigned)(first) + SIGN_OWN_HASH_FUNCTION] =                        \
				 ONLY_HASH_OPTION(&shake256_choice)

#define SIGN_RSA_PKCS_OPTIONS(first)                                                               \
	[(unsigned)(first) + SIGN_OWN_DATA_TYPE] = DATA_TYPE_OPTION(digest_choices,                \
	    "Whether the data is the message or the DigestInfo of its hash", 0, "raw"),            \
			     [(unsigned)(first) + SIGN_OWN_HASH_FUNCTION] =                        \
				 HASH_FUNCTION_OPTION("Hash function for the message")

#define SIGN_RSA_PKCS_PSS_OPTIONS(first)                                                           \
	[(unsigned)(first) + SIGN_OWN_DATA_TYPE] = DIGEST_OPTION(0, "raw"),                        \
			     [(unsigned)(first) + SIGN_OWN_HASH_FUNCTION] =                        \
				 HASH_FUNCTION_OPTION("Hash function for both the message and "    \
						      "the PSS padding"),                          \
			     [(unsigned)(first) + SIGN_OWN_MGF] = MGF_OPTION("PSS"),               \
			     [(unsigned)(first) + SIGN_OWN_SALT_LENGTH] = SALT_LENGTH_OPTION

/*
 * Fills in 'parameters' from the mechanism's options, which start at index 'first'. Returns
 * ERR_WRAP_HASH if --mgf doesn't match --hash-function.
 */
MUST_CHECK int signature_parameters(const struct args *args, enum sign_mechanism mechanism,
    unsigned first, struct sign_parameters *parameters, struct error *err);

/*
 * Reads the message to sign or verify from --data or --data-path. A file is read with
 * key_read_message(), which can hash it without loading it into memory.
 */
MUST_CHECK int option_message(const struct args *args, unsigned data_option, unsigned path_option,
    struct sign_parameters *parameters, struct bytes *data, struct error *err);

#endif
