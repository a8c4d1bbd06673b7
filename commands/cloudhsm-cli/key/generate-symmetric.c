/* key generate-symmetric: one command for each type of key. */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/args.h"
#include "commands/cloudhsm-cli/advice/advice.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/key/search-note.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/key.h"

/* what: "AES key"; least to most bytes in steps, sizes in words: "16, 24 or 32". */
#define KEY_SYMMETRIC_OPTIONS(what, least, most, steps, sizes)                                     \
	{                                                                                          \
		[SYMMETRIC_CLUSTER_ID] = CLUSTER_ID_OPTION,                                        \
		[SYMMETRIC_LABEL] = LABEL_OPTION("label", "Label of the key"),                     \
		[SYMMETRIC_SESSION] = SESSION_OPTION("key"),                                       \
		[SYMMETRIC_LENGTH] =                                                               \
		    {                                                                              \
			.name = "key-length-bytes",                                                \
			.type = OPTION_U64,                                                        \
			.help = "Length of the key in bytes: " sizes,                              \
			.min = (least),                                                            \
			.max = (most),                                                             \
			.step = (steps),                                                           \
			.numbers = (sizes),                                                        \
			.flags = OPTION_REQUIRED,                                                  \
		    },                                                                             \
		[SYMMETRIC_ATTRIBUTES] =                                                           \
		    ATTRIBUTES_OPTION("attributes", "KEY_ATTRIBUTES", "the " what),                \
		[SYMMETRIC_SHARE] = SHARE_OPTION("the " what),                                     \
		[SYMMETRIC_MANAGE_QUORUM] = QUORUM_VALUE_OPTION(                                   \
		    "manage-key-quorum-value", "Number of approvals required to manage the key"),  \
		[SYMMETRIC_USE_QUORUM] = QUORUM_VALUE_OPTION(                                      \
		    "use-key-quorum-value", "Number of approvals required to use the key"),        \
	}

enum key_symmetric_option {
	SYMMETRIC_CLUSTER_ID,
	SYMMETRIC_LABEL,
	SYMMETRIC_SESSION,
	SYMMETRIC_LENGTH,
	SYMMETRIC_ATTRIBUTES,
	SYMMETRIC_SHARE,
	SYMMETRIC_MANAGE_QUORUM,
	SYMMETRIC_USE_QUORUM,
};

static int check(const struct args *args, struct error *err)
{
	return option_attributes_check(args, SYMMETRIC_ATTRIBUTES, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const enum key_type *type = args_data(args);
	const struct key_spec spec = {*type, args_number(args, SYMMETRIC_LENGTH, 0)};
	const struct app *app = context->app;
	struct attribute_list attributes = ATTRIBUTE_LIST_INIT;
	struct key_template template = {
	    .label = args_text(args, SYMMETRIC_LABEL),
	    .attributes = &attributes,
	    .session = args_has(args, SYMMETRIC_SESSION),
	};
	struct key_view key;
	int rc;

	template.share_with = args_list(args, SYMMETRIC_SHARE, &template.n_share_with);
	option_quorum(args, SYMMETRIC_MANAGE_QUORUM, SYMMETRIC_USE_QUORUM, &template);
	rc = option_attributes(args, SYMMETRIC_ATTRIBUTES, KEY_CLASS_SECRET, &attributes, err);
	if (rc == 0)
		rc = key_generate(app->connection, &spec, &template, &key, NULL, NULL, err);
	attribute_list_done(&attributes);
	if (rc != 0)
		return rc;
	search_note_withdraw(context, &key);
	key_reply_fill(reply, &key, NULL);
	advise_key_quorum(context, &key);
	key_view_done(&key);
	return 0;
}

static const struct option_spec aes_options[] =
    KEY_SYMMETRIC_OPTIONS("AES key", AES_BYTES_MIN, AES_BYTES_MAX, AES_BYTES_STEP, AES_BYTES_TEXT);

const struct command command_key_generate_symmetric_aes = {
    .path = "key generate-symmetric aes",
    .summary = "Generate an AES key",
    .description =
	"Generates an AES key inside the HSMs. The crypto user who runs the command owns the key. "
	"Only the owner can share, change, wrap, or delete it. Key lengths of 16, 24, and 32 bytes "
	"produce AES-128, AES-192, and AES-256 keys.\n\n"
	"By default, the key can sign and verify, and can be exported by wrapping. To allow it to "
	"encrypt, decrypt, derive, wrap, or unwrap, use --attributes. If you specify "
	"extractable=false, the key can never be exported, and its never-extractable attribute is "
	"true. To create a session key, use --session instead of the 'token' attribute.\n\n"
	"A token key is stored on every HSM in the cluster. The cluster must have at least two "
	"HSMs, unless you disable the key availability check with configure-cli.\n\n"
	"The output describes the new key. Its check-value attribute is the first 3 bytes of the "
	"result of encrypting a block of zeros.\n\n" QUORUM_VALUES_TEXT("the key"),
    OPTIONS(aes_options),
    EXAMPLES({
	{"Generate an AES-256 key",
	    "key generate-symmetric aes --label payments --key-length-bytes 32"},
	{"Generate a nonextractable AES-128 key for encryption and decryption",
	    "key generate-symmetric aes --label archive --key-length-bytes 16 "
	    "--attributes encrypt=true decrypt=true extractable=false"},
	{"Generate a key that wraps other keys, and share it with bob",
	    "key generate-symmetric aes --label carrier --key-length-bytes 32 "
	    "--attributes wrap=true unwrap=true --share-crypto-users bob"},
    }),
    .reply = &key_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .data = &(const enum key_type){KEY_AES},
    .check = check,
    .run = run,
};

static const struct option_spec generic_options[] = KEY_SYMMETRIC_OPTIONS(
    "generic secret", 1, GENERIC_SECRET_BYTES_MAX, 1, GENERIC_SECRET_BYTES_TEXT);

const struct command command_key_generate_symmetric_generic_secret = {
    .path = "key generate-symmetric generic-secret",
    .summary = "Generate a Generic Secret key",
    .description = "Generates a secret of up to " DIGITS_OF(
	GENERIC_SECRET_BYTES_MAX) " random bytes inside the HSMs, for example for HMAC. The crypto "
	    "user who runs the command becomes its owner.\n\n"
	    "Attributes, session keys, and the key availability check work as they do for 'key "
	    "generate-symmetric aes'. A generic secret has no key check value, so the output has "
	    "no check-value attribute.\n\n" QUORUM_VALUES_TEXT("the key"),
    OPTIONS(generic_options),
    EXAMPLES({
	{"Generate a 32-byte secret, such as an HMAC-SHA-256 key",
	    "key generate-symmetric generic-secret --label hmac --key-length-bytes 32"},
	{"Generate a secret for this session only", "key generate-symmetric generic-secret --label "
						    "scratch --key-length-bytes 64 --session"},
    }),
    .reply = &key_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .data = &(const enum key_type){KEY_GENERIC_SECRET},
    .check = check,
    .run = run,
};
