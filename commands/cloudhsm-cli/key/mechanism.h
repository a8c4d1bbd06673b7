/* Defines and reads the mechanism-specific options that 'key wrap' and 'key unwrap' share. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_MECHANISM_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_MECHANISM_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "cli/command.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "localhsm/key.h"

struct args;
struct error;

/*
 * Groups the key wrapping mechanisms by the options that they take. GCM and OAEP mechanisms each
 * take two extra options. All other mechanisms are FAMILY_PLAIN, and take none.
 */
enum mechanism_family { FAMILY_PLAIN, FAMILY_GCM, FAMILY_OAEP };

enum mechanism_family mechanism_family(enum wrap_mechanism mechanism);
/* Returns the number of options that are specific to the mechanism. */
unsigned mechanism_own_options(enum wrap_mechanism mechanism);

/*
 * The indexes of a key wrapping mechanism's options, relative to the mechanism's first option. The
 * GCM options and the OAEP options both start at 0, because no mechanism uses both sets.
 */
enum own_option {
	OWN_AAD,
	OWN_TAG_LENGTH_BITS,
	OWN_HASH_FUNCTION = 0,
	OWN_MGF,
	OWN_OPTIONS,
};

#define AAD_OPTION                                                                                 \
	{                                                                                          \
	    .name = "aad",                                                                         \
	    .type = OPTION_HEX,                                                                    \
	    .help = "Additional authenticated data in hexadecimal, such as 0x10",                  \
	}

#define TAG_LENGTH_BITS_OPTION                                                                     \
	{                                                                                          \
	    .name = "tag-length-bits",                                                             \
	    .type = OPTION_U64,                                                                    \
	    .help = "Length of the tag in bits: 64 to 128 in steps of 8",                          \
	    .min = WRAP_TAG_BITS_MIN,                                                              \
	    .max = WRAP_TAG_BITS_MAX,                                                              \
	    .step = 8,                                                                             \
	    .numbers = "64 to 128 in steps of 8",                                                  \
	    .flags = OPTION_REQUIRED,                                                              \
	}

#define GCM_OPTIONS(first)                                                                         \
	[(unsigned)(first) + OWN_AAD] = AAD_OPTION,                                                \
			     [(unsigned)(first) + OWN_TAG_LENGTH_BITS] = TAG_LENGTH_BITS_OPTION

#define OAEP_OPTIONS(first)                                                                        \
	[(unsigned)(first) + OWN_HASH_FUNCTION] = HASH_FUNCTION_OPTION("Hash function for OAEP"),  \
			     [(unsigned)(first) + OWN_MGF] = MGF_OPTION("OAEP")

/* A help paragraph for the commands that have --hash-function and --mgf. */
#define HASH_SPELLINGS_TEXT                                                                        \
	"Hash names are case-insensitive and can contain a hyphen, so SHA-256 is the same as "     \
	"sha256. In --mgf, the prefix mgf1- is optional."

/* The parsed values of a mechanism's options. Free them with mechanism_values_done(). */
struct mechanism_values {
	/*
	 * The key wrapping parameters. For GCM, they point to the additional authenticated data
	 * (AAD) in the 'aad' field below.
	 */
	struct wrap_parameters parameters;
	struct bytes aad;
};
#define MECHANISM_VALUES_INIT {.aad = BYTES_INIT}

/*
 * Fills in 'values' from the mechanism's options, which start at index 'first'. Returns
 * ERR_WRAP_HASH if --mgf doesn't match --hash-function.
 */
MUST_CHECK int mechanism_values(const struct args *args, enum wrap_mechanism mechanism,
    unsigned first, struct mechanism_values *values, struct error *err);
void mechanism_values_done(struct mechanism_values *values);

#endif
