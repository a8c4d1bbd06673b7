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
#define FILE_MODE (0644 | FILE_ALLOW_IN_PLACE)

enum option { OPT_CLUSTER_ID, OPT_ENCODING, OPT_PATH, OPT_FILTER };
enum encoding { REFERENCE_PEM, PEM, CLOUDHSM_REFERENCE_PEM };

static const struct option_choice encodings[] = {
    [REFERENCE_PEM] = {.value = "reference-pem",
	.help = "PEM file that refers to a private RSA or EC key in the HSMs"},
    [PEM] = {.value = "pem", .help = "PEM file that contains a public key"},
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
	    .help = "File to write. An existing file is overwritten",
	    .flags = OPTION_REQUIRED | OPTION_WRITTEN,
	},
    [OPT_FILTER] = FILTER_OPTION("filter", "the key to write to the file", OPTION_REQUIRED),
};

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
	"Writes either a public key or a reference to a private key to a file. The command "
	"supports RSA, EC, and ML-DSA keys, but not secret keys.\n\n"
	"The pem encoding writes the public key as a SubjectPublicKeyInfo (BEGIN PUBLIC KEY), "
	"which OpenSSL can read. The filter can match the public key, the private key, or both "
	"keys of one pair. In strict mode, the filter must match exactly one key.\n\n"
	"The reference-pem and cloudhsm-reference-pem encodings write a private key's key "
	"reference, together with its public key. The file contains no private key material, so it "
	"works only with the HSMs. The filter must match only the private key.\n\n"
	"A reference-pem file looks like an ordinary private key. A program that hasn't loaded the "
	"CloudHSM engine or provider may therefore create invalid signatures with the file, and "
	"report no error. This happens with EC keys in OpenSSL, and with both EC and RSA keys in "
	"Java. The command prints a warning about this risk. The cloudhsm-reference-pem encoding "
	"avoids the risk, because only the provider can read it.\n\n"
	"For an RSA key, a reference-pem file is in PKCS #1 format (BEGIN RSA PRIVATE KEY). It "
	"contains the real modulus and public exponent. The key reference replaces the private "
	"exponent, and the other numbers are 0. For an EC key, the file is in RFC 5915 format "
	"(BEGIN EC PRIVATE KEY). It contains the real curve and public point, and the key "
	"reference replaces the private value. The reference-pem encoding doesn't support Ed25519 "
	"or ML-DSA keys.\n\n"
	"A cloudhsm-reference-pem file (BEGIN CLOUDHSM KEY REFERENCE) can refer to any private "
	"key. It contains a DER SEQUENCE of the version number 1, the key reference, and the "
	"SubjectPublicKeyInfo. AWS doesn't document either reference format, so localhsm's files "
	"may differ from AWS's.\n\n"
	"An existing file is written in place if it is bind-mounted, or if you own it and it is "
	"empty or has no other hard link. Any other file is replaced. The file's mode is 0644, "
	"modified by your umask. The Windows-only encoding ksp-key-reference isn't supported.",
    OPTIONS(options),
    EXAMPLES({
	{"Export the public key of a key pair",
	    "key generate-file --encoding pem --path exported.pem --filter attr.label=wrapping"},
	{"Export the public key by selecting the private key",
	    "key generate-file --encoding pem --path sign.pem --filter attr.label=sign-priv"},
	{"Write a file that refers to the private key, for the OpenSSL provider",
	    "key generate-file --encoding cloudhsm-reference-pem --path sign-reference.pem "
	    "--filter "
	    "attr.label=sign-priv"},
    }),
    .reply = &message_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .check = check_filter_option,
    .run = run,
};
