/* key wrap: one command for each mechanism. They differ only in options and texts. */
#include "commands/cloudhsm-cli/commands.h"

#include "base/error.h"
#include "base/files.h"
#include "base/guess.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/mechanism.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/quorum.h"

/* The options of a mechanism stand behind those of all. */
enum key_wrap_option {
	OPT_CLUSTER_ID,
	OPT_PAYLOAD_FILTER,
	OPT_WRAPPING_FILTER,
	OPT_PATH,
	OPT_WRAPPING_APPROVAL,
	OPT_PAYLOAD_APPROVAL,
	OPT_OWN,
};

#define WRAPPED_PATH_OPTION                                                                        \
	{                                                                                          \
		.name = "path", .type = OPTION_PATH, .flags = OPTION_WRITTEN,                      \
		.help = "File to write the wrapped key to, in binary. If omitted, the output "     \
			"contains the wrapped key in base64",                                      \
	}

/* Those of all. key: "the AES key". The metavars of approvals are spelt as the service spells them.
 */
#define KEY_WRAP_OPTIONS(key)                                                                      \
	[OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,                                                      \
	[OPT_PAYLOAD_FILTER] =                                                                     \
	    FILTER_OPTION("payload-filter", "the key to be wrapped", OPTION_REQUIRED),             \
	[OPT_WRAPPING_FILTER] =                                                                    \
	    FILTER_OPTION("wrapping-filter", key " for wrapping", OPTION_REQUIRED),                \
	[OPT_PATH] = WRAPPED_PATH_OPTION,                                                          \
	[OPT_WRAPPING_APPROVAL] = APPROVAL_FILE_OPTION("wrapping-approval", "WRAPPING_APPROVALR",  \
	    "Signed quorum token file that approves the use of the wrapping key"),                 \
	[OPT_PAYLOAD_APPROVAL] = APPROVAL_FILE_OPTION("payload-approval", "PAYLOAD_APPROVALR",     \
	    "Signed quorum token file that approves the wrapping of the payload key")

/* Paragraphs that close every description. */
#define KEY_WRAP_TEXT                                                                              \
	"The payload key is the key that you export, and only its owner can wrap it. It must be "  \
	"a secret or private key with extractable=true. Public keys and ML-DSA keys can't be "     \
	"wrapped. The wrapping key must have wrap=true. If the payload key has "                   \
	"wrap-with-trusted=true, the wrapping key must also have trusted=true. A secret key is "   \
	"wrapped as raw bytes, and a private key in PKCS #8 DER format.\n\n"                       \
	"With --path, the wrapped key is written to a file that only you can read (mode 0600). "   \
	"The output then contains the file's path. An existing file is usually overwritten in "    \
	"place.\n\n" KEY_APPROVAL_TEXT(                                                            \
	    "--payload-approval", "key-management",                                                \
	    "the payload key") " If the wrapping key requires approval, pass its token file with " \
		"--wrapping-approval."

/* What it holds is of use to nobody without the unwrapping key, but nobody else's business either.
 */
#define FILE_MODE (0600 | FILE_ALLOW_IN_PLACE)

static const struct reply_node key_wrap_reply = OBJECT_OF({
    {.name = "payload_key_reference", .type = REPLY_STRING},
    {.name = "wrapping_key_reference", .type = REPLY_STRING},
    {.name = "wrapped_key_data", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
    {.name = "path", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
});

static const struct reply_node key_wrap_iv_reply = OBJECT_OF({
    {.name = "payload_key_reference", .type = REPLY_STRING},
    {.name = "wrapping_key_reference", .type = REPLY_STRING},
    {.name = "iv", .type = REPLY_STRING},
    {.name = "wrapped_key_data", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
    {.name = "path", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
});

static const struct reply_node key_wrap_oaep_reply = OBJECT_OF({
    {.name = "payload-key-reference", .type = REPLY_STRING},
    {.name = "wrapping-key-reference", .type = REPLY_STRING},
    {.name = "wrapped-key-data", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
    {.name = "path", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
});

static int check(const struct args *args, struct error *err)
{
	int rc = option_filter_check(args, OPT_PAYLOAD_FILTER, err);

	if (rc == 0)
		rc = option_filter_check(args, OPT_WRAPPING_FILTER, err);
	return rc;
}

static int wrap(const struct app *app, const struct args *args, enum wrap_mechanism mechanism,
    const struct wrap_keeper *keeper, struct wrapped_key *wrapped, struct error *err)
{
	struct mechanism_values values = MECHANISM_VALUES_INIT;
	struct key_filter payload = KEY_FILTER_INIT, wrapping = KEY_FILTER_INIT;
	struct quorum_approval *payload_approval = NULL, *wrapping_approval = NULL;
	struct wrap_approvals approvals;
	int rc = mechanism_values(args, mechanism, OPT_OWN, &values, err);

	if (rc == 0)
		rc = option_filter(args, OPT_PAYLOAD_FILTER, &payload, err);
	if (rc == 0)
		rc = option_filter(args, OPT_WRAPPING_FILTER, &wrapping, err);
	if (rc == 0)
		rc = option_approval(args, OPT_PAYLOAD_APPROVAL, &payload_approval, err);
	if (rc == 0)
		rc = option_approval(args, OPT_WRAPPING_APPROVAL, &wrapping_approval, err);
	approvals = (struct wrap_approvals){payload_approval, wrapping_approval};
	if (rc == 0)
		rc = key_wrap(app->connection, &values.parameters, &payload, &wrapping, &approvals,
		    keeper, wrapped, err);
	quorum_approval_free(payload_approval);
	quorum_approval_free(wrapping_approval);
	key_filter_done(&payload);
	key_filter_done(&wrapping);
	mechanism_values_done(&values);
	return rc;
}

/* The service has hyphens in the answers of two mechanisms, as elsewhere, and none in the others.
 */
static void fill(struct reply *reply, enum wrap_mechanism mechanism,
    const struct wrapped_key *wrapped, const char *path)
{
	bool hyphens = mechanism_family(mechanism) == FAMILY_OAEP;

	/* See the example in cloudhsm_cli-key-wrap-rsa-oaep in the CloudHSM User Guide. */
	if (hyphens && !guess_holds(GUESS_WRAP_RSA_FIELDS)) {
		hyphens = false;
		reply_declare(reply, &key_wrap_reply);
	}
	reply_object(reply, NULL);
	reply_key_reference(reply, hyphens ? "payload-key-reference" : "payload_key_reference",
	    wrapped->payload_reference);
	reply_key_reference(reply, hyphens ? "wrapping-key-reference" : "wrapping_key_reference",
	    wrapped->wrapping_reference);
	if (mechanism == WRAP_AES_GCM)
		reply_bytes_hex(reply, "iv", wrapped->iv, sizeof(wrapped->iv));
	if (path && guess_holds(GUESS_WRAP_PATH))
		reply_string(reply, "path", path);
	else
		reply_bytes_base64(reply, hyphens ? "wrapped-key-data" : "wrapped_key_data",
		    wrapped->data.data, wrapped->data.len);
	reply_end(reply);
}

/* The file that --path names, until the key may be in it. */
struct output {
	const char *path;
	struct file_draft *draft;
};

static int keep(void *context, const struct wrapped_key *wrapped, struct error *err)
{
	struct output *output = context;

	return file_draft_make(output->path, wrapped->data.data, wrapped->data.len, FILE_MODE, NULL,
	    &output->draft, err);
}

/* What only fails now, such as a pipe whose reader has gone, comes after the HSM's part. */
static int place(struct output *output, struct error *err)
{
	int rc = file_draft_place(output->draft, err);

	output->draft = NULL;
	if (rc != 0)
		error_advise(err,
		    "The HSM wrapped the key before the write failed. Any approval tokens have "
		    "been used, and the audit log records the export. Specify a regular file, or "
		    "omit --path.");
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const enum wrap_mechanism *mechanism = args_data(args);
	struct output output = {.path = args_text(args, OPT_PATH)};
	const struct wrap_keeper keeper = {keep, &output};
	struct wrapped_key wrapped = WRAPPED_KEY_INIT;
	int rc = wrap(context->app, args, *mechanism, output.path ? &keeper : NULL, &wrapped, err);

	if (rc == 0 && output.draft)
		rc = place(&output, err);
	if (rc == 0)
		fill(reply, *mechanism, &wrapped, output.path);
	file_draft_drop(output.draft);
	wrapped_key_done(&wrapped);
	return rc;
}

static const struct option_spec gcm_options[] = {
    KEY_WRAP_OPTIONS("the AES key"),
    GCM_OPTIONS(OPT_OWN),
};

static const struct option_spec aes_options[] = {
    KEY_WRAP_OPTIONS("the AES key"),
};

static const struct option_spec oaep_options[] = {
    KEY_WRAP_OPTIONS("the RSA public key"),
    OAEP_OPTIONS(OPT_OWN),
};

static const struct option_spec rsa_options[] = {
    KEY_WRAP_OPTIONS("the RSA public key"),
};

#define WRAP_COMMAND(mechanism, option_table)                                                      \
	OPTIONS(option_table),                                                                     \
	.needs = NEEDS_CLUSTER | NEEDS_LOGIN, .roles = BY_CRYPTO_USER,                             \
	.data = &(const enum wrap_mechanism){mechanism},                                           \
	.check = check, .run = run

const struct command command_key_wrap_aes_gcm = {
    .path = "key wrap aes-gcm",
    .summary = "Wrap a key with the AES-GCM mechanism",
    .description =
	"Encrypts a key under an AES key in the cluster with AES-GCM (NIST SP 800-38D). The "
	"payload can be any size.\n\n"
	"The HSM generates a new 12-byte IV and returns it in the 'iv' field. Keep the IV with the "
	"wrapped key, because 'key unwrap aes-gcm' requires it. The wrapped key is the ciphertext "
	"followed by the tag, whose length is --tag-length-bits. The --aad value isn't stored in "
	"the wrapped key, so you must specify it again to unwrap the key.\n\n" KEY_WRAP_TEXT,
    EXAMPLES({
	{"Wrap a key into a file, and print the IV",
	    "key wrap aes-gcm --payload-filter attr.label=data --wrapping-filter attr.label=kek "
	    "--tag-length-bits 128 --path data.gcm"},
	{"Wrap a key with four bytes of additional authenticated data",
	    "key wrap aes-gcm --payload-filter attr.label=sign-priv --wrapping-filter "
	    "attr.label=kek --tag-length-bits 96 --aad 0x6b657931"},
    }),
    WRAP_COMMAND(WRAP_AES_GCM, gcm_options),
    .reply = &key_wrap_iv_reply,
};

const struct command command_key_wrap_aes_no_pad = {
    .path = "key wrap aes-no-pad",
    .summary = "Wrap a key with the AES-NO-PAD mechanism",
    .description = "Encrypts a key under an AES key in the cluster with AES key wrap (RFC 3394, "
		   "NIST SP 800-38F KW).\n\n"
		   "The payload's length must be a multiple of 8 bytes, and at least 16 bytes. All "
		   "AES and 3DES keys meet this requirement. The wrapped key is 8 bytes longer "
		   "than the payload.\n\n"
		   "Use aes-zero-pad for generic secrets of other lengths, and for private keys. "
		   "The length of a private key's PKCS #8 encoding isn't always a multiple of 8 "
		   "bytes. It depends on the curve for EC keys, and varies even between RSA keys "
		   "of the same size.\n\n" KEY_WRAP_TEXT,
    EXAMPLES({
	{"Wrap a key into a file",
	    "key wrap aes-no-pad --payload-filter attr.label=data --wrapping-filter "
	    "attr.label=kek --path data.kw"},
	{"Wrap a key, and print the result in base64",
	    "key wrap aes-no-pad --payload-filter attr.label=data --wrapping-filter "
	    "attr.label=kek"},
    }),
    WRAP_COMMAND(WRAP_AES_NO_PAD, aes_options),
    .reply = &key_wrap_reply,
};

const struct command command_key_wrap_aes_pkcs5_pad = {
    .path = "key wrap aes-pkcs5-pad",
    .summary = "Wrap a key with the AES-PKCS5-PAD mechanism",
    .description =
	"Adds 1 to 8 bytes of PKCS #5 padding to a key, and encrypts it under an AES key in the "
	"cluster with AES key wrap (RFC 3394). The payload must be at least 8 bytes long. The "
	"wrapped key is 9 to 16 bytes longer than the payload.\n\n"
	"This combination is not standardized, and few programs other than CloudHSM can unwrap the "
	"result. For a standard format that supports the same keys, use "
	"aes-zero-pad.\n\n" KEY_WRAP_TEXT,
    EXAMPLES({
	{"Wrap a private key into a file",
	    "key wrap aes-pkcs5-pad --payload-filter attr.label=sign-priv --wrapping-filter "
	    "attr.label=kek --path sign.wrapped"},
	{"Wrap a key, and print the result in base64",
	    "key wrap aes-pkcs5-pad --payload-filter attr.label=data --wrapping-filter "
	    "attr.label=kek"},
    }),
    WRAP_COMMAND(WRAP_AES_PKCS5_PAD, aes_options),
    .reply = &key_wrap_reply,
};

const struct command command_key_wrap_aes_zero_pad = {
    .path = "key wrap aes-zero-pad",
    .summary = "Wrap a key with the AES-ZERO-PAD mechanism",
    .description =
	"Encrypts a key under an AES key in the cluster with AES key wrap with padding (RFC 5649, "
	"NIST SP 800-38F KWP). The payload can be any size. The payload is padded with zeros to a "
	"multiple of 8 bytes. The wrapped key is 8 bytes longer than the padded "
	"payload.\n\n" KEY_WRAP_TEXT,
    EXAMPLES({
	{"Wrap a private key into a file",
	    "key wrap aes-zero-pad --payload-filter attr.label=sign-priv --wrapping-filter "
	    "attr.label=kek --path sign.kwp"},
	{"Wrap a key, and print the result in base64",
	    "key wrap aes-zero-pad --payload-filter attr.label=data --wrapping-filter "
	    "attr.label=kek"},
    }),
    WRAP_COMMAND(WRAP_AES_ZERO_PAD, aes_options),
    .reply = &key_wrap_reply,
};

const struct command command_key_wrap_cloudhsm_aes_gcm = {
    .path = "key wrap cloudhsm-aes-gcm",
    .summary = "Wrap a key with the CLOUDHSM-AES-GCM mechanism",
    .description =
	"Encrypts a key under an AES key in the cluster with AES-GCM (NIST SP 800-38D), like "
	"CKM_CLOUDHSM_AES_GCM in CloudHSM's PKCS #11 library. The payload can be any size.\n\n"
	"The wrapped key consists of a new 12-byte IV from the HSM, the ciphertext, and the tag, "
	"whose length is --tag-length-bits. The --aad value isn't stored in the wrapped key, so "
	"you must specify it again to unwrap the key.\n\n" KEY_WRAP_TEXT,
    EXAMPLES({
	{"Wrap a key into a file",
	    "key wrap cloudhsm-aes-gcm --payload-filter attr.label=data --wrapping-filter "
	    "attr.label=kek --tag-length-bits 128 --path data.gcm"},
	{"Wrap a key with four bytes of additional authenticated data",
	    "key wrap cloudhsm-aes-gcm --payload-filter attr.label=sign-priv --wrapping-filter "
	    "attr.label=kek --tag-length-bits 96 --aad 0x6b657931"},
    }),
    WRAP_COMMAND(WRAP_CLOUDHSM_AES_GCM, gcm_options),
    .reply = &key_wrap_reply,
};

const struct command command_key_wrap_rsa_aes = {
    .path = "key wrap rsa-aes",
    .summary = "Wrap a key with the RSA-AES mechanism",
    .description = "Encrypts a key under an RSA public key in the cluster. Use this mechanism to "
		   "transfer a key to another cluster, to AWS KMS, or to any other system that has "
		   "the private key. The payload can be any size, so this mechanism can wrap RSA "
		   "private keys. To import the wrapping key, run 'key import pem' with "
		   "--attributes wrap=true.\n\n"
		   "The wrapped key has two parts. The first is a temporary AES-256 key that is "
		   "encrypted with RSA-OAEP (RFC 8017). OAEP uses the specified hash function, "
		   "MGF1 with the same hash, and an empty label. The second part is the payload, "
		   "wrapped under the temporary key with AES key wrap with padding (RFC 5649). "
		   "PKCS #11 calls this CKM_RSA_AES_KEY_WRAP.\n\n"
		   KEY_WRAP_TEXT "\n\n" HASH_SPELLINGS_TEXT,
    EXAMPLES({
	{"Wrap a key into a file",
	    "key wrap rsa-aes --payload-filter attr.label=data --wrapping-filter "
	    "attr.label=wrapping --hash-function sha256 --mgf mgf1-sha256 --path data.wrapped"},
	{"Wrap a private key, and print the result in base64",
	    "key wrap rsa-aes --payload-filter attr.label=sign-priv --wrapping-filter "
	    "attr.label=wrapping --hash-function sha256 --mgf mgf1-sha256"},
    }),
    WRAP_COMMAND(WRAP_RSA_AES, oaep_options),
    .reply = &key_wrap_oaep_reply,
};

const struct command command_key_wrap_rsa_oaep = {
    .path = "key wrap rsa-oaep",
    .summary = "Wrap a key with the RSA-OAEP mechanism",
    .description =
	"Encrypts a key under an RSA public key in the cluster with RSA-OAEP (RFC 8017). OAEP uses "
	"the specified hash function, MGF1 with the same hash, and an empty label. To import the "
	"wrapping key, run 'key import pem' with --attributes wrap=true.\n\n"
	"The wrapped key is one block, as long as the modulus. The maximum payload size is the "
	"modulus length minus twice the hash length minus 2. For a 2048-bit key and sha256, the "
	"limit is 190 bytes. This limit is large enough for AES and 3DES keys and for EC private "
	"keys on P-256 (138 bytes) and P-384 (185 bytes), but not for RSA private keys. To wrap an "
	"RSA private key, use rsa-aes.\n\n"
	KEY_WRAP_TEXT "\n\n" HASH_SPELLINGS_TEXT,
    EXAMPLES({
	{"Wrap an EC private key into a file",
	    "key wrap rsa-oaep --payload-filter attr.label=sign-priv --wrapping-filter "
	    "attr.label=wrapping --hash-function sha256 --mgf mgf1-sha256 --path key.wrapped"},
	{"Wrap a key, using AWS KMS's spelling of the hash names",
	    "key wrap rsa-oaep --payload-filter attr.label=sign-priv --wrapping-filter "
	    "attr.label=wrapping --hash-function SHA-256 --mgf SHA-256"},
    }),
    WRAP_COMMAND(WRAP_RSA_OAEP, oaep_options),
    .reply = &key_wrap_oaep_reply,
};

const struct command command_key_wrap_rsa_pkcs = {
    .path = "key wrap rsa-pkcs",
    .summary = "Wrap a key with the RSA-PKCS mechanism",
    .description =
	"Encrypts a key under an RSA public key in the cluster with RSAES-PKCS1-v1_5 (RFC 8017, "
	"section 7.2). Clusters in FIPS mode have rejected this mechanism since 2024, so use "
	"rsa-oaep with them instead. See localhsm-policy(7).\n\n"
	"The wrapped key is one block, as long as the modulus. The maximum payload size is the "
	"modulus length minus 11, which is 245 bytes for a 2048-bit key. This limit is large "
	"enough for AES and 3DES keys and for EC private keys, but not for RSA private "
	"keys.\n\n" KEY_WRAP_TEXT,
    EXAMPLES({
	{"Wrap a key into a file",
	    "key wrap rsa-pkcs --payload-filter attr.label=data --wrapping-filter "
	    "attr.label=wrapping --path data.wrapped"},
	{"Wrap an EC private key, and print the result in base64",
	    "key wrap rsa-pkcs --payload-filter attr.label=sign-priv --wrapping-filter "
	    "attr.label=wrapping"},
    }),
    WRAP_COMMAND(WRAP_RSA_PKCS, rsa_options),
    .reply = &key_wrap_reply,
};
