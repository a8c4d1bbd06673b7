/* key generate-file */
#include "commands/cloudhsm-cli/commands.h"

#include "base/bytes.h"
#include "base/files.h"
#include "base/guess.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/reference-warning.h"
#include "commands/common/roles.h"
#include "localhsm/key.h"

/* What it holds is public: a reference is of no use without a login. */
#define FILE_MODE 0644

enum option { OPT_CLUSTER_ID, OPT_ENCODING, OPT_PATH, OPT_FILTER };
enum encoding { REFERENCE_PEM, PEM, CLOUDHSM_REFERENCE_PEM };

static const struct option_choice encodings[] = {
    [REFERENCE_PEM] = {.value = "reference-pem",
	.help = "PEM file that refers to a private RSA or EC key in the HSMs"},
    [PEM] = {.value = "pem", .help = "PEM file of a public key"},
    [CLOUDHSM_REFERENCE_PEM] = {.value = "cloudhsm-reference-pem",
	.help = "PEM file in CloudHSM's format that refers to any private key in the HSMs"},
};

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_ENCODING] =
	{
	    .name = "encoding",
	    CHOICES(encodings),
	    .help = "Format of the key file",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_PATH] =
	{
	    .name = "path",
	    .type = OPTION_PATH,
	    .help = "File to write. An existing file is replaced",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_FILTER] = FILTER_OPTION("filter", "the key for the file", OPTION_REQUIRED),
};

static const struct example examples[] = {
    {"Export the public key of a pair",
	"key generate-file --encoding pem --path exported.pem --filter attr.label=wrapping"},
    {"Export the public key by selecting the private key",
	"key generate-file --encoding pem --path sign.pem --filter attr.label=sign-priv"},
    {"Write a file that refers to the private key, for the OpenSSL provider",
	"key generate-file --encoding cloudhsm-reference-pem --path sign-reference.pem --filter "
	"attr.label=sign-priv"},
};

static int check(const struct args *args, struct error *err)
{
	return option_filter_check(args, OPT_FILTER, err);
}

static int export_key(const struct app *app, enum encoding encoding,
    const struct key_filter *filter, struct bytes *pem, struct error *err)
{
	switch (encoding) {
	case REFERENCE_PEM:
		return key_export_reference_pem(
		    app->connection, filter, KEY_REFERENCE_PEM, pem, err);
	case CLOUDHSM_REFERENCE_PEM:
		return key_export_reference_pem(
		    app->connection, filter, KEY_CLOUDHSM_REFERENCE_PEM, pem, err);
	case PEM:
		break;
	}
	return key_export_public_pem(app->connection, filter, pem, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	enum encoding encoding = (enum encoding)args_choice(args, OPT_ENCODING);
	struct key_filter filter = KEY_FILTER_INIT;
	struct bytes pem = BYTES_INIT;
	int rc = option_filter(args, OPT_FILTER, &filter, err);

	if (rc == 0)
		rc = export_key(context->app, encoding, &filter, &pem, err);
	if (rc == 0)
		rc = file_write(args_text(args, OPT_PATH), pem.data, pem.len, FILE_MODE, NULL, err);
	key_filter_done(&filter);
	bytes_done(&pem);
	if (rc == 0 && encoding != PEM)
		guess_record(GUESS_REFERENCE_PEM);
	if (rc == 0 && encoding == REFERENCE_PEM)
		context_warn_after(context, REFERENCE_PEM_WARNING);
	if (rc == 0)
		message_reply_fill(reply, "Successfully generated key file");
	return rc;
}

const struct command command_key_generate_file = {
    .path = "key generate-file",
    .summary = "Generate a key file from a key in the HSM cluster. This command does not export "
	       "any private key data from the HSM",
    .description =
	"Writes the public key of an RSA, EC or ML-DSA key to a file, or a file that refers to "
	"its private key. Secret keys have neither and are refused.\n\n"
	"pem: the public key as PEM SubjectPublicKeyInfo (BEGIN PUBLIC KEY), which openssl "
	"reads. The filter may match a public key, a private key, or both halves of one pair; the "
	"file always contains the public key. In strict mode, the filter must match one key.\n\n"
	"reference-pem and cloudhsm-reference-pem: the reference of a private key, and its public "
	"half. The private key itself never leaves the HSMs. The filter must match only the "
	"private key. Such a file is of no use without the HSMs.\n\n"
	"A reference-pem file looks like an ordinary private key. A program that has loaded "
	"neither the engine nor the provider may make invalid signatures with it and report no "
	"error: OpenSSL does with EC keys, Java also with RSA keys. The command warns of that on "
	"standard error. cloudhsm-reference-pem is safe, because only the provider reads it.\n\n"
	"A reference-pem file of an RSA key is BEGIN RSA PRIVATE KEY (PKCS #1), with the "
	"modulus and the public exponent as they are, the reference in place of the private "
	"exponent, and 0 for each other number. For an EC key it is BEGIN EC PRIVATE KEY (RFC "
	"5915), with the curve and the public point as they are and the reference in place of "
	"the private number. Ed25519 and ML-DSA keys have no such file.\n\n"
	"A cloudhsm-reference-pem file can refer to any private key. It is BEGIN CLOUDHSM KEY "
	"REFERENCE around a DER SEQUENCE of the version, which is 1, the reference, and the "
	"SubjectPublicKeyInfo. AWS does not publish either format.\n\n"
	"The file is written atomically, with mode 0644 as restricted by the umask, and replaces "
	"an existing file. The encoding ksp-key-reference is for Windows only and is not "
	"supported.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &message_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .check = check,
    .run = run,
};
