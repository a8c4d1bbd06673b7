/* key unwrap: one command for each mechanism. They differ only in options and texts. */
#include "commands/cloudhsm-cli/commands.h"

#include "base/error.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/advice/advice.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/mechanism.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/key/search-note.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/quorum.h"

#include <string.h>

/*
 * The options of a mechanism stand between two groups that all have, as in the service's usage
 * lines, so that the second begins behind as many as the mechanism has.
 */
enum key_unwrap_option {
	OPT_CLUSTER_ID,
	OPT_FILTER,
	OPT_DATA_PATH,
	OPT_DATA,
	OPT_ATTRIBUTES,
	OPT_SHARE_CRYPTO_USERS,
	OPT_MANAGE_QUORUM,
	OPT_USE_QUORUM,
	OPT_OWN,
};
enum key_unwrap_last {
	LAST_KEY_TYPE_CLASS,
	LAST_LABEL,
	LAST_SESSION,
	LAST_APPROVAL,
	LAST_OPTIONS,
};
/* aes-gcm has one more, behind all of them. */
enum key_unwrap_aes_gcm_option { OPT_IV = (unsigned)OPT_OWN + OWN_OPTIONS + LAST_OPTIONS };

enum unwrap_one_of { ONE_OF_WRAPPED = 1 };

#define KEY_TYPE_CLASSES 5

#define WRAPPED_DATA_OPTION(option_name, option_type, text)                                        \
	{                                                                                          \
		.name = (option_name), .type = (option_type), .help = (text),                      \
		.one_of = ONE_OF_WRAPPED,                                                          \
	}

#define KEY_TYPE_CLASS_OPTION                                                                      \
	{                                                                                          \
		.name = "key-type-class", .type = OPTION_ENUM,                                     \
		.help = "Type and class of the wrapped key (case-insensitive). You can write "     \
			"3des for des3",                                                           \
		.choices = key_type_classes, .n_choices = KEY_TYPE_CLASSES,                        \
		.flags = OPTION_REQUIRED | OPTION_ANY_CASE,                                        \
	}

#define UNWRAPPED_KEY "the unwrapped key"

/* Those of all. key: "the AES key"; n_own: how many the mechanism has of its own. */
#define KEY_UNWRAP_OPTIONS(key, n_own)                                                             \
	[OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,                                                      \
	[OPT_FILTER] = FILTER_OPTION("filter", key " to unwrap with", OPTION_REQUIRED),            \
	[OPT_DATA_PATH] =                                                                          \
	    WRAPPED_DATA_OPTION("data-path", OPTION_PATH, "Binary file that contains the wrapped " \
		"key"),                                                                            \
	[OPT_DATA] = WRAPPED_DATA_OPTION("data", OPTION_STRING, "The wrapped key in base64"),      \
	[OPT_ATTRIBUTES] =                                                                         \
	    ATTRIBUTES_OPTION("attributes", "UNWRAPPED_KEY_ATTRIBUTES", UNWRAPPED_KEY),            \
	[OPT_SHARE_CRYPTO_USERS] = SHARE_OPTION(UNWRAPPED_KEY),                                    \
	[OPT_MANAGE_QUORUM] = QUORUM_VALUE_OPTION(                                                 \
	    "manage-key-quorum-value", "Number of approvals required to manage " UNWRAPPED_KEY),   \
	[OPT_USE_QUORUM] =                                                                         \
	    QUORUM_VALUE_OPTION("use-key-quorum-value", "Number of approvals required to "         \
		"use " UNWRAPPED_KEY),                                                             \
	[(unsigned)OPT_OWN + (n_own) + LAST_KEY_TYPE_CLASS] = KEY_TYPE_CLASS_OPTION,               \
	[(unsigned)OPT_OWN + (n_own) + LAST_LABEL] =                                               \
	    LABEL_OPTION("label", "Label of " UNWRAPPED_KEY),                                      \
	[(unsigned)OPT_OWN + (n_own) + LAST_SESSION] = SESSION_OPTION("key"),                      \
	[(unsigned)OPT_OWN + (n_own) + LAST_APPROVAL] = APPROVAL_OPTION

/*
 * How openssl wraps the key in key.bin, for descriptions: lines for a shell, which the tests run as
 * they stand before the first example.
 */
#define OPENSSL_UNDER_RSA                                                                          \
	"To wrap key.bin with openssl, first export the RSA public key to wrapping.pem with 'key " \
	"generate-file --encoding pem'. Then run:\n"
#define OPENSSL_UNDER_AES                                                                          \
	"To wrap key.bin under the raw AES key in kek.bin, use this command, which requires "      \
	"openssl 3.4 or older:\n"
#define OPENSSL_OAEP(in, out)                                                                      \
	"  openssl pkeyutl -encrypt -pubin -inkey wrapping.pem \\\n"                               \
	"    -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256 \\\n"                      \
	"    -pkeyopt rsa_mgf1_md:sha256 -in " in " -out " out "\n"
/* Of AES key wrap with an initial value (RFC 3394, 2.2.3.1; RFC 5649, 3). */
#define OPENSSL_WRAP "openssl enc -id-aes256-wrap -iv A6A6A6A6A6A6A6A6"
#define OPENSSL_WRAP_PAD "openssl enc -id-aes256-wrap-pad -iv A65959A6"
#define OPENSSL_KEY(file) " \\\n    -K $(basenc --base16 -w0 " file ")"

/* Paragraphs that close every description. */
#define KEY_UNWRAP_TEXT                                                                            \
	"The crypto user who unwraps the key becomes its owner. The unwrapping key must have "     \
	"unwrap=true, and must be owned by you or shared with you. The type of the wrapped key "   \
	"must match --key-type-class. A secret key must have been wrapped as raw bytes, and a "    \
	"private key in PKCS #8 DER format. For an Ed25519 key, specify ec-private. If the data "  \
	"is invalid, no key is created. The error message doesn't state the cause. On a "          \
	"terminal, a hint identifies common mistakes, such as passing a base64-encoded file.\n\n"  \
	"The new key doesn't inherit the original key's attributes. It has the attributes that "   \
	"you specify with --attributes, and default values for the rest. Its 'local', "            \
	"'always-sensitive', and 'never-extractable' attributes are false.\n\n"                    \
	"Specify the wrapped key either as a binary file with --data-path, or in base64 with "     \
	"--data.\n\n" KEY_APPROVAL_TEXT("--approval", "key-management",                            \
	    "the unwrapping key") "\n\n" QUORUM_VALUES_TEXT(UNWRAPPED_KEY)

/* A wrapped RSA-4096 private key has less than 3 KiB. */
#define WRAPPED_MAX ((size_t)64 * 1024)

static const struct option_choice key_type_classes[KEY_TYPE_CLASSES] = {
    {.value = "aes"},
    {.value = "des3", .aliases = (const char *const[]){"3des", NULL}},
    {.value = "ec-private"},
    {.value = "generic-secret"},
    {.value = "rsa-private"},
};

/* In the order of key_type_classes. */
static const struct {
	enum key_type type;
	enum key_class class;
} kinds[KEY_TYPE_CLASSES] = {
    {KEY_AES, KEY_CLASS_SECRET},
    {KEY_DES3, KEY_CLASS_SECRET},
    {KEY_EC, KEY_CLASS_PRIVATE},
    {KEY_GENERIC_SECRET, KEY_CLASS_SECRET},
    {KEY_RSA, KEY_CLASS_PRIVATE},
};

static int check_iv(const struct args *args, struct error *err)
{
	const char *iv = args_text(args, OPT_IV);

	if (strlen(iv) != strlen("0x") + (size_t)2 * WRAP_IV_LEN)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s' for '--iv <IV>': it must be %d bytes, written as 0x "
		    "followed by %d hexadecimal digits",
		    iv, WRAP_IV_LEN, 2 * WRAP_IV_LEN);
	return 0;
}

static int check(const struct args *args, struct error *err)
{
	const enum wrap_mechanism *mechanism = args_data(args);
	int rc = *mechanism == WRAP_AES_GCM ? check_iv(args, err) : 0;

	if (rc == 0)
		rc = option_filter_check(args, OPT_FILTER, err);
	if (rc == 0)
		rc = option_attributes_check(args, OPT_ATTRIBUTES, err);
	return rc;
}

/* What is to be unwrapped, and how. */
struct wrapped {
	struct mechanism_values values; /* parameters borrow iv */
	struct bytes iv, data;
};

static int read_wrapped(const struct args *args, enum wrap_mechanism mechanism,
    struct wrapped *wrapped, struct error *err)
{
	int rc = mechanism_values(args, mechanism, OPT_OWN, &wrapped->values, err);

	if (rc == 0 && mechanism == WRAP_AES_GCM)
		rc = option_hex(args, OPT_IV, "iv", &wrapped->iv, err);
	if (rc == 0)
		rc = option_data(args, OPT_DATA, OPT_DATA_PATH, WRAPPED_MAX, &wrapped->data, err);
	wrapped->values.parameters.iv = wrapped->iv.data;
	return rc;
}

static int unwrap(const struct app *app, const struct args *args, const struct wrapped *wrapped,
    const struct quorum_approval *approval, struct key_view *key, struct error *err)
{
	const struct wrap_parameters *parameters = &wrapped->values.parameters;
	unsigned last = (unsigned)OPT_OWN + mechanism_own_options(parameters->mechanism);
	int choice = args_choice(args, last + LAST_KEY_TYPE_CLASS);
	struct key_filter filter = KEY_FILTER_INIT;
	struct attribute_list attributes = ATTRIBUTE_LIST_INIT;
	struct key_template template = {
	    .label = args_text(args, last + LAST_LABEL),
	    .attributes = &attributes,
	    .session = args_has(args, last + LAST_SESSION),
	};
	int rc;

	template.share_with = args_list(args, OPT_SHARE_CRYPTO_USERS, &template.n_share_with);
	option_quorum(args, OPT_MANAGE_QUORUM, OPT_USE_QUORUM, &template);
	rc = option_filter(args, OPT_FILTER, &filter, err);
	if (rc == 0)
		rc = option_attributes(args, OPT_ATTRIBUTES, kinds[choice].class, &attributes, err);
	if (rc == 0)
		rc = key_unwrap(app->connection, parameters, &filter, kinds[choice].type,
		    kinds[choice].class, &template, wrapped->data.data, wrapped->data.len, approval,
		    key, err);
	if (rc != 0)
		advise_wrapped_data(app->connection, args, &wrapped->data, err);
	attribute_list_done(&attributes);
	key_filter_done(&filter);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const enum wrap_mechanism *mechanism = args_data(args);
	struct wrapped wrapped = {
	    .values = MECHANISM_VALUES_INIT, .iv = BYTES_INIT, .data = BYTES_INIT};
	unsigned last = (unsigned)OPT_OWN + mechanism_own_options(*mechanism);
	struct quorum_approval *approval = NULL;
	struct key_view key;
	int rc = read_wrapped(args, *mechanism, &wrapped, err);

	if (rc == 0)
		rc = option_approval(args, last + LAST_APPROVAL, &approval, err);
	if (rc == 0)
		rc = unwrap(context->app, args, &wrapped, approval, &key, err);
	quorum_approval_free(approval);
	mechanism_values_done(&wrapped.values);
	bytes_done(&wrapped.iv);
	bytes_done(&wrapped.data);
	if (rc != 0)
		return rc;
	search_note_withdraw(context, &key);
	key_reply_fill(reply, &key, NULL);
	advise_key_quorum(context, &key);
	key_view_done(&key);
	return 0;
}

static const struct option_spec gcm_iv_options[] = {
    KEY_UNWRAP_OPTIONS("the AES key", OWN_OPTIONS),
    GCM_OPTIONS(OPT_OWN),
    [OPT_IV] =
	{
	    .name = "iv",
	    .type = OPTION_HEX,
	    .help = "The 12-byte IV that the key was wrapped with, as 0x followed by 24 "
		    "hexadecimal digits",
	    .flags = OPTION_REQUIRED,
	},
};

static const struct option_spec aes_options[] = {
    KEY_UNWRAP_OPTIONS("the AES key", 0),
};

static const struct option_spec gcm_options[] = {
    KEY_UNWRAP_OPTIONS("the AES key", OWN_OPTIONS),
    GCM_OPTIONS(OPT_OWN),
};

static const struct option_spec oaep_options[] = {
    KEY_UNWRAP_OPTIONS("the RSA private key", OWN_OPTIONS),
    OAEP_OPTIONS(OPT_OWN),
};

static const struct option_spec rsa_options[] = {
    KEY_UNWRAP_OPTIONS("the RSA private key", 0),
};

#define UNWRAP_COMMAND(mechanism, option_table)                                                    \
	OPTIONS(option_table),                                                                     \
	.needs = NEEDS_CLUSTER | NEEDS_LOGIN, .roles = BY_CRYPTO_USER,                             \
	.data = &(const enum wrap_mechanism){mechanism},                                           \
	.reply = &key_reply, .check = check, .run = run

const struct command command_key_unwrap_aes_gcm = {
    .path = "key unwrap aes-gcm",
    .summary = "Unwrap a key with the AES-GCM mechanism",
    .description = "Imports a key that was encrypted with AES-GCM (NIST SP 800-38D) and a 12-byte "
		   "IV under an AES key in the cluster, for example by key wrap aes-gcm. The data "
		   "is the ciphertext followed by the tag.\n\n"
		   "--tag-length-bits, --aad and --iv must have the values that were used to wrap "
		   "the key; key wrap aes-gcm returns the IV. The openssl command cannot encrypt "
		   "with GCM; its library can.\n\n" KEY_UNWRAP_TEXT,
    EXAMPLES({
	{"Unwrap an AES key from a file",
	    "key unwrap aes-gcm --filter attr.label=kek --tag-length-bits 128 --iv "
	    "0x9f3c1d5a7e2b4c6d8e0f1a2b --key-type-class aes --label data-copy --data-path "
	    "wrapped-gcm.bin"},
	{"Unwrap an AES key that can decrypt data but can never be exported again",
	    "key unwrap aes-gcm --filter attr.label=kek --tag-length-bits 128 --iv "
	    "0x9f3c1d5a7e2b4c6d8e0f1a2b --key-type-class aes --label data-sealed --data-path "
	    "wrapped-gcm.bin --attributes decrypt=true extractable=false"},
    }),
    UNWRAP_COMMAND(WRAP_AES_GCM, gcm_iv_options),
};

const struct command command_key_unwrap_aes_no_pad = {
    .path = "key unwrap aes-no-pad",
    .summary = "Unwrap a key with the AES-NO-PAD mechanism",
    .description =
	"Imports a key that was wrapped with AES key wrap (RFC 3394, NIST SP 800-38F KW) under an "
	"AES key in the cluster, for example by 'key wrap aes-no-pad'.\n\n"
	OPENSSL_UNDER_AES "  " OPENSSL_WRAP OPENSSL_KEY(
	    "kek.bin") " -in key.bin -out wrapped-no-pad.bin\n\n" KEY_UNWRAP_TEXT,
    EXAMPLES({
	{"Unwrap an AES key from a file",
	    "key unwrap aes-no-pad --filter attr.label=kek --key-type-class aes --label data-copy "
	    "--data-path wrapped-no-pad.bin"},
	{"Unwrap an AES key that can decrypt data but can never be exported again",
	    "key unwrap aes-no-pad --filter attr.label=kek --key-type-class aes --label "
	    "data-sealed --data-path wrapped-no-pad.bin --attributes decrypt=true "
	    "extractable=false"},
    }),
    UNWRAP_COMMAND(WRAP_AES_NO_PAD, aes_options),
};

const struct command command_key_unwrap_aes_pkcs5_pad = {
    .path = "key unwrap aes-pkcs5-pad",
    .summary = "Unwrap a key with the AES-PKCS5-PAD mechanism",
    .description =
	"Imports a key that was wrapped with 'key wrap aes-pkcs5-pad' under an AES key in the "
	"cluster. This mechanism appends 1 to 8 bytes of PKCS #5 padding to the key, and then "
	"applies AES key wrap (RFC 3394).\n\n"
	OPENSSL_UNDER_AES "  { cat key.bin; printf '\\b\\b\\b\\b\\b\\b\\b\\b'; } |\n"
	"    " OPENSSL_WRAP OPENSSL_KEY("kek.bin") " -out wrapped-pkcs5-pad.bin\n\n"
	    "The printf command adds the eight bytes of padding that are required if the key's "
	    "length is a multiple of 8.\n\n" KEY_UNWRAP_TEXT,
    EXAMPLES({
	{"Unwrap an AES key from a file",
	    "key unwrap aes-pkcs5-pad --filter attr.label=kek --key-type-class aes --label "
	    "data-copy --data-path wrapped-pkcs5-pad.bin"},
	{"Unwrap an AES key that can decrypt data but can never be exported again",
	    "key unwrap aes-pkcs5-pad --filter attr.label=kek --key-type-class aes --label "
	    "data-sealed --data-path wrapped-pkcs5-pad.bin --attributes decrypt=true "
	    "extractable=false"},
    }),
    UNWRAP_COMMAND(WRAP_AES_PKCS5_PAD, aes_options),
};

const struct command command_key_unwrap_aes_zero_pad = {
    .path = "key unwrap aes-zero-pad",
    .summary = "Unwrap a key with the AES-ZERO-PAD mechanism",
    .description = "Imports a key that was wrapped with AES key wrap with padding (RFC 5649, NIST "
		   "SP 800-38F KWP) under an AES key in the cluster, for example by 'key wrap "
		   "aes-zero-pad'.\n\n"
		   OPENSSL_UNDER_AES "  " OPENSSL_WRAP_PAD OPENSSL_KEY(
		       "kek.bin") " -in key.bin -out wrapped-zero-pad.bin\n\n" KEY_UNWRAP_TEXT,
    EXAMPLES({
	{"Unwrap an AES key from a file",
	    "key unwrap aes-zero-pad --filter attr.label=kek --key-type-class aes --label "
	    "data-copy --data-path wrapped-zero-pad.bin"},
	{"Unwrap an AES key that can decrypt data but can never be exported again",
	    "key unwrap aes-zero-pad --filter attr.label=kek --key-type-class aes --label "
	    "data-sealed --data-path wrapped-zero-pad.bin --attributes decrypt=true "
	    "extractable=false"},
    }),
    UNWRAP_COMMAND(WRAP_AES_ZERO_PAD, aes_options),
};

const struct command command_key_unwrap_cloudhsm_aes_gcm = {
    .path = "key unwrap cloudhsm-aes-gcm",
    .summary = "Unwrap a key with the CLOUDHSM-AES-GCM mechanism",
    .description = "Imports a key that was encrypted under an AES key in the cluster by 'key wrap "
		   "cloudhsm-aes-gcm', or by CKM_CLOUDHSM_AES_GCM in CloudHSM's PKCS #11 library. "
		   "The data consists of a 12-byte IV, the ciphertext, and the tag.\n\n"
		   "--tag-length-bits and --aad must have the values that were used to wrap the "
		   "key.\n\n" KEY_UNWRAP_TEXT,
    EXAMPLES({
	{"Unwrap an AES key from a file",
	    "key unwrap cloudhsm-aes-gcm --filter attr.label=kek --tag-length-bits 128 "
	    "--key-type-class aes --label data-copy --data-path wrapped-cloudhsm-gcm.bin"},
	{"Unwrap an AES key that can decrypt data but can never be exported again",
	    "key unwrap cloudhsm-aes-gcm --filter attr.label=kek --tag-length-bits 128 "
	    "--key-type-class aes --label data-sealed --data-path wrapped-cloudhsm-gcm.bin "
	    "--attributes decrypt=true extractable=false"},
    }),
    UNWRAP_COMMAND(WRAP_CLOUDHSM_AES_GCM, gcm_options),
};

const struct command command_key_unwrap_rsa_aes = {
    .path = "key unwrap rsa-aes",
    .summary = "Unwrap a key with the RSA-AES mechanism",
    .description =
	"Imports a key that was wrapped with CKM_RSA_AES_KEY_WRAP under an RSA public key, for "
	"example by 'key wrap rsa-aes'. The matching private key must be in the cluster. Specify "
	"the same hash functions that were used to wrap the key. The temporary AES key can be 128, "
	"192 or 256 bits long.\n\n"
	OPENSSL_UNDER_RSA "  openssl rand -out aes.bin 32\n" OPENSSL_OAEP(
	    "aes.bin", "wrapped-aes.bin") "  " OPENSSL_WRAP_PAD
	    OPENSSL_KEY(
		"aes.bin") " -in key.bin -out wrapped-key.bin\n"
			   "  cat wrapped-aes.bin wrapped-key.bin > wrapped.bin\n\n"
			   "The third command needs openssl 3.4 or older.\n\n" KEY_UNWRAP_TEXT
			   "\n\n" HASH_SPELLINGS_TEXT,
    EXAMPLES({
	{"Unwrap an AES key from a file",
	    "key unwrap rsa-aes --filter attr.label=unwrapping --hash-function sha256 --mgf "
	    "mgf1-sha256 --key-type-class aes --label data-copy --data-path wrapped.bin"},
	{"Unwrap an AES key that can decrypt data but can never be exported again",
	    "key unwrap rsa-aes --filter attr.label=unwrapping --hash-function sha256 --mgf "
	    "mgf1-sha256 --key-type-class AES --label data-sealed --data-path wrapped.bin "
	    "--attributes decrypt=true extractable=false"},
    }),
    UNWRAP_COMMAND(WRAP_RSA_AES, oaep_options),
};

const struct command command_key_unwrap_rsa_oaep = {
    .path = "key unwrap rsa-oaep",
    .summary = "Unwrap a key with the RSA-OAEP mechanism",
    .description =
	"Imports a key that was encrypted with RSA-OAEP (RFC 8017), for example by 'key wrap "
	"rsa-oaep' or 'openssl pkeyutl'. The matching RSA private key must be in the cluster. The "
	"OAEP label must be empty, and MGF1 must use the same hash as OAEP. Specify the same hash "
	"functions that were used to wrap the key.\n\n"
	"Use this command to import keys that were created elsewhere, including 24-byte 3DES keys "
	"(--key-type-class des3).\n\n" OPENSSL_UNDER_RSA OPENSSL_OAEP(
	    "key.bin", "wrapped-oaep.bin") "\n" KEY_UNWRAP_TEXT "\n\n" HASH_SPELLINGS_TEXT,
    EXAMPLES({
	{"Unwrap an AES key from a file",
	    "key unwrap rsa-oaep --filter attr.label=unwrapping --hash-function sha256 --mgf "
	    "mgf1-sha256 --key-type-class aes --label data-copy --data-path wrapped-oaep.bin"},
    }),
    UNWRAP_COMMAND(WRAP_RSA_OAEP, oaep_options),
};

const struct command command_key_unwrap_rsa_pkcs = {
    .path = "key unwrap rsa-pkcs",
    .summary = "Unwrap a key with the RSA-PKCS mechanism",
    .description =
	"Imports a key that was encrypted with RSAES-PKCS1-v1_5 (RFC 8017, section 7.2), for "
	"example by 'key wrap rsa-pkcs' or 'openssl pkeyutl'. The matching RSA private key must be "
	"in the cluster. Clusters in FIPS mode have rejected this mechanism since 2024, so use "
	"rsa-oaep with them instead. See localhsm-policy(7).\n\n"
	OPENSSL_UNDER_RSA "  openssl pkeyutl -encrypt -pubin -inkey wrapping.pem \\\n"
	"    -in key.bin -out wrapped-pkcs.bin\n\n" KEY_UNWRAP_TEXT,
    EXAMPLES({
	{"Unwrap an AES key from a file",
	    "key unwrap rsa-pkcs --filter attr.label=unwrapping --key-type-class aes --label "
	    "data-copy --data-path wrapped-pkcs.bin"},
    }),
    UNWRAP_COMMAND(WRAP_RSA_PKCS, rsa_options),
};
