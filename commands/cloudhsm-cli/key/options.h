/* Options that several key commands share, each declared once, and their values. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_OPTIONS_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_KEY_OPTIONS_H

#include "base/attributes.h"
#include "cli/command.h"
#include "commands/cloudhsm-cli/complete.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/key.h"

struct args;
struct error;

#define HASH_CHOICES HASH_FUNCTIONS
extern const struct option_choice hash_choices[HASH_CHOICES], mgf_choices[HASH_CHOICES];

/* what: "the key to delete". The flags tell whether it must be given. */
#define FILTER_OPTION(option_name, what, option_flags)                                             \
	{                                                                                          \
		.name = (option_name), .type = OPTION_LIST,                                        \
		.help = "Selects " what ". Specify either a key reference "                        \
		    "(key-reference=0x<HEX>) or one or more attributes "                           \
		    "(attr.<KEY_ATTRIBUTE>=<VALUE>), all of which must match",                     \
		.flags = (option_flags), .complete = complete_filter,                              \
	}

#define LABEL_OPTION(option_name, text)                                                            \
	{                                                                                          \
		.name = (option_name), .type = OPTION_STRING,                                      \
		.help = text ", " KEY_LABEL_TEXT, .flags = OPTION_REQUIRED,                        \
	}

#define SESSION_OPTION(what)                                                                       \
	{                                                                                          \
		.name = "session", .type = OPTION_FLAG,                                            \
		.help = "Creates a session " what ", which exists on only one HSM and is deleted " \
		    "when you log out",                                                            \
	}

#define ATTRIBUTES_OPTION(option_name, option_metavar, what)                                       \
	{                                                                                          \
		.name = (option_name), .type = OPTION_LIST, .metavar = (option_metavar),           \
		.help = "Attributes of " what ". Specify each attribute as "                       \
		    "<KEY_ATTRIBUTE>=<VALUE>",                                                     \
		.complete = complete_attribute,                                                    \
	}

#define SHARE_OPTION(what)                                                                         \
	{                                                                                          \
		.name = "share-crypto-users", .type = OPTION_LIST,                                 \
		.help = "Usernames of the crypto users to share " what " with",                    \
		.complete = complete_username,                                                     \
	}

/* Both or neither; what is out of range is for the HSM to say. */
#define QUORUM_VALUE_OPTION(option_name, text)                                                     \
	{                                                                                          \
		.name = (option_name), .type = OPTION_U64, .help = text ": " QUORUM_TEXT,          \
		.max = UINT8_MAX, .together = TOGETHER_QUORUM,                                     \
	}
enum key_together { TOGETHER_QUORUM = 1 };

/* Paragraph of the commands that make a key which a quorum may guard. key: "the key". */
#define QUORUM_VALUES_TEXT(key)                                                                    \
	"The two quorum options set the number of approvals that are required to manage or "       \
	"use " key                                                                                 \
	". Managing a key means wrapping, unwrapping, sharing, unsharing, or changing its "        \
	"attributes. Using a key means signing with it. The approvers are the key's owner and "    \
	"the users that the key is shared with. You must specify both quorum options or neither. " \
	"Each value must be from " QUORUM_TEXT ", and can't exceed the number of approvers. You "  \
	"can't change the values later."

/* Paragraphs of commands that a key's quorum may guard. service: "key-management". */
#define KEY_APPROVAL_TEXT(option, service, key)                                                    \
	"If " key " requires quorum approval, pass a signed token file with " option               \
	". To get the file, run 'quorum token-sign generate --service " service                    \
	"' for that key in the same login session. Then have the required number of the key's "    \
	"users sign the file. A token can approve only one successful command."

/* text: what it is the hash function of; scheme: what the mask generation function belongs to. */
#define HASH_FUNCTION_OPTION(text)                                                                 \
	{                                                                                          \
		.name = "hash-function", .type = OPTION_ENUM, .help = (text),                      \
		.choices = hash_choices, .n_choices = HASH_CHOICES,                                \
		.flags = OPTION_REQUIRED | OPTION_ANY_CASE,                                        \
	}

#define MGF_OPTION(scheme)                                                                         \
	{                                                                                          \
		.name = "mgf", .type = OPTION_ENUM,                                                \
		.help = "Mask generation function for " scheme                                     \
			". It must use the same hash as --hash-function",                          \
		.choices = mgf_choices, .n_choices = HASH_CHOICES,                                 \
		.flags = OPTION_REQUIRED | OPTION_ANY_CASE,                                        \
	}

/* What two QUORUM_VALUE_OPTIONs were given. */
void option_quorum(const struct args *args, unsigned manage_option, unsigned use_option,
    struct key_template *template);

/* The filter of an option that may not be given. ERR_USAGE as key_filter_parse. */
MUST_CHECK int option_filter(
    const struct args *args, unsigned option, struct key_filter *filter, struct error *err);
/* The same for a command's check, which has no use for the filter yet. */
MUST_CHECK int option_filter_check(const struct args *args, unsigned option, struct error *err);
/* A complete 'check' hook for a command that only needs to validate its --filter option. */
MUST_CHECK int check_filter_option(const struct args *args, struct error *err);

/* attribute_list_parse, and what strict mode refuses. Call attribute_list_done in any case. */
MUST_CHECK int option_parse_attributes(
    const char *const *words, size_t count, struct attribute_list *attributes, struct error *err);
/* The same for a new key of the class, from an option that may not be given. */
MUST_CHECK int option_attributes(const struct args *args, unsigned option, enum key_class class,
    struct attribute_list *attributes, struct error *err);
MUST_CHECK int option_attributes_check(const struct args *args, unsigned option, struct error *err);

/* What HASH_FUNCTION_OPTION and MGF_OPTION were given. ERR_WRAP_HASH when they differ. */
MUST_CHECK int option_hashes(const struct args *args, unsigned hash_option, unsigned mgf_option,
    enum hash_function *hash, enum hash_function *mgf, struct error *err);

/*
 * The bytes of an option in base64 or, when that is not given, of the file that another option
 * names, of at most max bytes; appended to data. ERR_DATA_BASE64, ERR_FILE_READ.
 */
MUST_CHECK int option_data(const struct args *args, unsigned data_option, unsigned path_option,
    size_t max, struct bytes *data, struct error *err);
/* The bytes of an OPTION_HEX, appended to data; none when it is not given. */
MUST_CHECK int option_hex(const struct args *args, unsigned option, const char *name,
    struct bytes *data, struct error *err);

#endif
