/* key import pem */
#include "commands/cloudhsm-cli/commands.h"

#include "base/bytes.h"
#include "base/files.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/key/search-note.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/key.h"

/* A public key of 4096 bits is 800 bytes of PEM; a bundle of certificates is told from it by us. */
#define PEM_MAX ((size_t)64 * 1024)

enum option { OPT_CLUSTER_ID, OPT_PATH, OPT_LABEL, OPT_KEY_TYPE_CLASS, OPT_ATTRIBUTES };

static const struct option_choice classes[] = {
    {.value = "ec-public"},
    {.value = "rsa-public"},
};

/* In the order of classes. */
static const enum key_type types[] = {KEY_EC, KEY_RSA};

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_PATH] =
	{
	    .name = "path",
	    .type = OPTION_PATH,
	    .help = "PEM file that contains the public key",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_LABEL] = LABEL_OPTION("label", "Label of the imported key"),
    [OPT_KEY_TYPE_CLASS] =
	{
	    .name = "key-type-class",
	    CHOICES(classes),
	    .help = "Type and class of the imported key",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_ATTRIBUTES] = ATTRIBUTES_OPTION("attributes", "IMPORT_KEY_ATTRIBUTES", "the imported key"),
};

static int check(const struct args *args, struct error *err)
{
	return option_attributes_check(args, OPT_ATTRIBUTES, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	const char *path = args_text(args, OPT_PATH);
	struct attribute_list attributes = ATTRIBUTE_LIST_INIT;
	struct key_template template = {
	    .label = args_text(args, OPT_LABEL), .attributes = &attributes};
	struct bytes pem = BYTES_INIT;
	struct key_view key;
	int rc = option_attributes(args, OPT_ATTRIBUTES, KEY_CLASS_PUBLIC, &attributes, err);

	if (rc == 0)
		rc = file_read(path, PEM_MAX, &pem, err);
	if (rc == 0)
		rc = key_import_pem(app->connection, &template,
		    types[args_choice(args, OPT_KEY_TYPE_CLASS)], path, pem.data, pem.len, &key,
		    err);
	/* It may be a private key that was named by mistake. */
	bytes_wipe(&pem);
	attribute_list_done(&attributes);
	if (rc != 0)
		return rc;
	search_note_withdraw(context, &key);
	key_reply_fill(reply, &key, "Successfully imported key");
	key_view_done(&key);
	return 0;
}

#define MODULUS_RANGE_TEXT DIGITS_OF(RSA_BITS_MIN) " to " DIGITS_OF(RSA_BITS_MAX)
#define MODULUS_TEXT MODULUS_RANGE_TEXT " bits in steps of " DIGITS_OF(RSA_BITS_STEP)
#define EXPONENT_TEXT DIGITS_OF(RSA_EXPONENT_MIN)

const struct command command_key_import_pem = {
    .path = "key import pem",
    .summary = "Import key from a PEM file",
    .description =
	"Imports a public key into the cluster. The crypto user who runs the command owns the key. "
	"To import a private or secret key, use 'key unwrap' instead.\n\n"
	"The file must contain one public key in PEM format, normally as a SubjectPublicKeyInfo "
	"(BEGIN PUBLIC KEY). An RSA key can also be in PKCS #1 format (BEGIN RSA PUBLIC KEY). An "
	"RSA key must have a modulus of " MODULUS_TEXT ", and an odd public exponent of at least "
	EXPONENT_TEXT ". An EC key must use a named curve that 'key generate-asymmetric-pair ec' "
	"supports. You can import an Ed25519 key only if the cluster supports that curve.\n\n"
	"The command identifies the key by its content, not by its PEM label. It ignores "
	"surrounding text and EC parameters. It also ignores a certificate, certificate request, "
	"or private key that matches the public key. The lines of the file can be indented or "
	"joined, and can end in CR LF. The file can be encoded in UTF-16 with a byte order mark. "
	"It can also be a pipe, such as <(openssl x509 -pubkey -noout -in certificate.pem) in bash.\n\n"
	"The command rejects other formats, including DER, certificates, certificate requests, "
	"private keys, keystores, and OpenSSH and PuTTY keys. The error message identifies the "
	"format and, if possible, suggests a command to convert it. The command also rejects EC "
	"keys with explicit parameters, ML-DSA keys, and files that contain two different keys. "
	"The key's type must match --key-type-class. For an Ed25519 key, specify ec-public.\n\n"
	"By default, the imported key can't be used for any operation. Specify --attributes "
	"wrap=true to allow key wrapping, or --attributes verify=true to allow signature "
	"verification. The key's 'local' attribute is false. Imported keys are always token keys, "
	"so there is no --session option.",
    OPTIONS(options),
    EXAMPLES({
	{"Import a public key for wrapping keys", "key import pem --path wrapping.pem --label "
						  "kms-wrapping-key --key-type-class rsa-public "
						  "--attributes wrap=true"},
	{"Import a public key for verifying signatures",
	    "key import pem --path sign-pub.pem --label partner --key-type-class ec-public "
	    "--attributes verify=true"},
    }),
    .reply = &key_message_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .check = check,
    .run = run,
};
