/* crypto verify: one command for each mechanism. They differ only in options and texts. */
#include "commands/cloudhsm-cli/commands.h"

#include "base/bytes.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/advice/advice.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/crypto/mechanism.h"
#include "commands/cloudhsm-cli/crypto/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"

/* The options of a mechanism stand behind those of all. */
enum crypto_verify_option {
	OPT_CLUSTER_ID,
	OPT_KEY_FILTER,
	OPT_DATA_PATH,
	OPT_DATA,
	OPT_SIGNATURE_PATH,
	OPT_SIGNATURE,
	OPT_OWN,
};

#define SIGNATURE_PATH_OPTION                                                                      \
	{                                                                                          \
		.name = "signature-path", .type = OPTION_PATH, .one_of = ONE_OF_SIGNATURE,         \
		.help = "File with the signature, in binary",                                      \
	}

#define SIGNATURE_OPTION                                                                           \
	{                                                                                          \
		.name = "signature", .type = OPTION_STRING, .one_of = ONE_OF_SIGNATURE,            \
		.help = "The signature in base64",                                                 \
	}

/* Those of all. */
#define CRYPTO_VERIFY_OPTIONS                                                                      \
	[OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,                                                      \
	[OPT_KEY_FILTER] =                                                                         \
	    FILTER_OPTION("key-filter", "the public key to verify with", OPTION_REQUIRED),         \
	[OPT_DATA_PATH] = MESSAGE_PATH_OPTION, [OPT_DATA] = MESSAGE_OPTION,                        \
	[OPT_SIGNATURE_PATH] = SIGNATURE_PATH_OPTION, [OPT_SIGNATURE] = SIGNATURE_OPTION

/* The paragraphs that close every description. */
#define CRYPTO_VERIFY_TEXT                                                                         \
	"The key must be a public key with verify=true. Crypto users see all public keys: "        \
	"another user's key does not have to be shared. " MESSAGE_TEXT                             \
	" The signature is given either as a binary file with "                                    \
	"--signature-path or in base64 with --signature.\n\n"                                      \
	"A failed verification always gives the same message, whether the data, the key, a "       \
	"parameter or the signature is wrong."

/* The longest signature, of ML-DSA-87, has 4627 bytes. */
#define SIGNATURE_MAX ((size_t)64 * 1024)

static int check(const struct args *args, struct error *err)
{
	return option_filter_check(args, OPT_KEY_FILTER, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const enum sign_mechanism *mechanism = args_data(args);
	const struct app *app = context->app;
	struct sign_parameters parameters;
	struct key_filter filter = KEY_FILTER_INIT;
	struct bytes data = BYTES_INIT, signature = BYTES_INIT;
	int rc = signature_parameters(args, *mechanism, OPT_OWN, &parameters, err);

	if (rc == 0)
		rc = option_filter(args, OPT_KEY_FILTER, &filter, err);
	if (rc == 0)
		rc = option_message(args, OPT_DATA, OPT_DATA_PATH, &parameters, &data, err);
	if (rc == 0)
		rc = option_data(
		    args, OPT_SIGNATURE, OPT_SIGNATURE_PATH, SIGNATURE_MAX, &signature, err);
	if (rc == 0)
		rc = key_verify(app->connection, &parameters, &filter, data.data, data.len,
		    signature.data, signature.len, err);
	if (rc == 0)
		message_reply_fill(reply, "Signature verified successfully");
	else
		advise_signature(app->connection, args, &signature, err);
	bytes_done(&signature);
	bytes_done(&data);
	key_filter_done(&filter);
	return rc;
}

static const struct option_spec ecdsa_options[] = {
    CRYPTO_VERIFY_OPTIONS,
    SIGN_ECDSA_OPTIONS(OPT_OWN),
};

static const struct option_spec ed25519_options[] = {
    CRYPTO_VERIFY_OPTIONS,
};

static const struct option_spec ed25519ph_options[] = {
    CRYPTO_VERIFY_OPTIONS,
    SIGN_ED25519PH_OPTIONS(OPT_OWN),
};

static const struct option_spec ml_dsa_options[] = {
    CRYPTO_VERIFY_OPTIONS,
    SIGN_ML_DSA_OPTIONS(OPT_OWN),
};

static const struct option_spec rsa_pkcs_options[] = {
    CRYPTO_VERIFY_OPTIONS,
    SIGN_RSA_PKCS_OPTIONS(OPT_OWN),
};

static const struct option_spec rsa_pkcs_pss_options[] = {
    CRYPTO_VERIFY_OPTIONS,
    SIGN_RSA_PKCS_PSS_OPTIONS(OPT_OWN),
};

#define VERIFY_COMMAND(mechanism, option_table, example_table)                                     \
	.options = (option_table), .n_options = ARRAY_LENGTH(option_table),                        \
	.examples = (example_table), .n_examples = ARRAY_LENGTH(example_table),                    \
	.needs = NEEDS_CLUSTER | NEEDS_LOGIN, .roles = BY_CRYPTO_USER,                             \
	.data = &(const enum sign_mechanism){mechanism},                                           \
	.reply = &message_reply, .check = check, .run = run

static const struct example ecdsa_examples[] = {
    {"Verify the signature of a file",
	"crypto verify ecdsa --key-filter attr.label=sign-pub --hash-function sha256 "
	"--data-path message.txt --signature-path message.ecdsa"},
    {"Verify it against the hash of the file",
	"crypto verify ecdsa --key-filter attr.label=sign-pub --hash-function sha256 "
	"--data-type digest --data-path message.sha256 --signature-path message.ecdsa"},
};

const struct command command_crypto_verify_ecdsa = {
    .path = "crypto verify ecdsa",
    .summary = "Verify a signature with the ECDSA mechanism",
    .description =
	"Verifies a signature with an EC public key on any curve except ed25519 (ECDSA, FIPS "
	"186-5, section 6). The hash function must be the one used for signing. With --data-type "
	"raw, the default, the data is the message, which the command hashes; with digest it is "
	"the hash. Verification accepts a hash that is weaker than the key, even in FIPS mode.\n\n"
	"The signature is r followed by s, each as wide as the order of the curve: 56 bytes on "
	"P-224, 64 on P-256 and secp256k1, 96 on P-384, 132 on P-521. The DER form that openssl "
	"writes is not accepted. To convert it, print the two numbers with openssl asn1parse "
	"-inform DER, drop any leading 00, and pad each on the left with zeros to its full "
	    "width. On a terminal, the hint for a DER signature shows the converted value.\n\n" CRYPTO_VERIFY_TEXT,
    VERIFY_COMMAND(SIGN_ECDSA, ecdsa_options, ecdsa_examples),
};

static const struct example ed25519_examples[] = {
    {"Verify the signature of a file",
	"crypto verify ed25519 --key-filter attr.label=ed-pub --data-path message.txt "
	"--signature-path message.ed25519"},
    {"The same, but select the key by its curve and class",
	"crypto verify ed25519 --key-filter attr.curve=ed25519 attr.class=public-key "
	"--data-path message.txt --signature-path message.ed25519"},
};

const struct command command_crypto_verify_ed25519 = {
    .path = "crypto verify ed25519",
    .summary = "Verify a signature with the Ed25519 mechanism",
    .description =
	"Verifies a signature with a public key on the curve ed25519 (RFC 8032, section 5.1, and "
	"FIPS 186-5, section 7.7). The message can be up to 16000 bytes long. The signature is 64 "
	"bytes. An ed25519ph signature is not valid here, even if the key is the same.\n\n"
	"Only hsm2m.medium in NON_FIPS mode supports Ed25519: see "
	"localhsm-policy(7).\n\n" CRYPTO_VERIFY_TEXT,
    VERIFY_COMMAND(SIGN_ED25519, ed25519_options, ed25519_examples),
};

static const struct example ed25519ph_examples[] = {
    {"Verify the signature of a file",
	"crypto verify ed25519ph --key-filter attr.label=ed-pub --data-type raw --hash-function "
	"sha512 --data-path message.txt --signature-path message.ed25519ph"},
    {"Verify it against the hash of the file",
	"crypto verify ed25519ph --key-filter attr.label=ed-pub --data-type digest "
	"--hash-function sha512 --data-path message.sha512 --signature-path message.ed25519ph"},
};

const struct command command_crypto_verify_ed25519ph = {
    .path = "crypto verify ed25519ph",
    .summary = "Verify a signature with the Ed25519ph mechanism",
    .description =
	"Verifies an Ed25519ph signature with a public key on the curve ed25519 (RFC 8032 with an "
	"empty context; HashEdDSA in FIPS 186-5, section 7.8). With --data-type raw the data is "
	"the message, which the command hashes; with digest it is the 64-byte hash. The signature "
	"is 64 bytes long.\n\n"
	"Only hsm2m.medium in NON_FIPS mode supports Ed25519: see localhsm-policy(7). localhsm "
	"needs OpenSSL 3.2 or newer, or 3.4 to verify a digest. With an older version, the command "
	"fails and names the version that it needs.\n\n" CRYPTO_VERIFY_TEXT,
    VERIFY_COMMAND(SIGN_ED25519PH, ed25519ph_options, ed25519ph_examples),
};

static const struct example ml_dsa_examples[] = {
    {"Verify the signature of a file",
	"crypto verify ml-dsa --key-filter attr.label=ml-dsa-pub --data-type raw "
	"--hash-function shake256 --data-path message.txt --signature-path message.ml-dsa"},
    {"Verify it against the mu of the file",
	"crypto verify ml-dsa --key-filter attr.label=ml-dsa-pub --data-type external-mu "
	"--hash-function shake256 --data-path message.mu --signature-path message.ml-dsa"},
};

const struct command command_crypto_verify_ml_dsa = {
    .path = "crypto verify ml-dsa",
    .summary = "Verify a signature with the ML-DSA mechanism",
    .description = "Verifies a signature with an ML-DSA public key (FIPS 204, section 5.3, with an "
		   "empty context). With --data-type raw the data is the message; with external-mu "
		   "it is the 64-byte mu of the message and this key, as in crypto sign ml-dsa. It "
		   "does not matter which of the two the signature was made from.\n\n"
		   "Only hsm2m.medium supports ML-DSA, in FIPS mode since 2026-09-01: see "
		   "localhsm-policy(7). localhsm needs OpenSSL 3.5 or newer for ML-DSA keys and "
		   "signatures, and says so if it finds an older one.\n\n" CRYPTO_VERIFY_TEXT,
    VERIFY_COMMAND(SIGN_ML_DSA, ml_dsa_options, ml_dsa_examples),
};

static const struct example rsa_pkcs_examples[] = {
    {"Verify the signature of a file",
	"crypto verify rsa-pkcs --key-filter attr.label=rsa-pub --hash-function sha256 "
	"--data-path message.txt --signature-path message.rsa"},
    {"Verify it against the DigestInfo of the file's hash",
	"crypto verify rsa-pkcs --key-filter attr.label=rsa-pub --hash-function sha256 "
	"--data-type digest --data-path message.info --signature-path message.rsa"},
};

const struct command command_crypto_verify_rsa_pkcs = {
    .path = "crypto verify rsa-pkcs",
    .summary = "Verify a signature with the RSA-PKCS mechanism",
    .description = "Verifies a signature with an RSA public key (RSASSA-PKCS1-v1_5 of RFC 8017, "
		   "section 8.2). The signature is as long as the modulus, as openssl dgst -sign "
		   "writes it. The hash function must be the one used for signing.\n\n"
		   "With --data-type raw, the default, the data is the message, which the command "
		   "hashes. With digest it is the DER DigestInfo of the hash (RFC 8017, section "
		   "9.2), as in crypto sign rsa-pkcs.\n\n" CRYPTO_VERIFY_TEXT,
    VERIFY_COMMAND(SIGN_RSA_PKCS, rsa_pkcs_options, rsa_pkcs_examples),
};

static const struct example rsa_pkcs_pss_examples[] = {
    {"Verify the signature of a file",
	"crypto verify rsa-pkcs-pss --key-filter attr.label=rsa-pub --hash-function sha256 "
	"--mgf mgf1-sha256 --salt-length 32 --data-path message.txt --signature-path "
	"message.pss"},
    {"Verify it against the hash of the file",
	"crypto verify rsa-pkcs-pss --key-filter attr.label=rsa-pub --hash-function sha256 "
	"--mgf mgf1-sha256 --salt-length 32 --data-type digest --data-path message.sha256 "
	"--signature-path message.pss"},
};

const struct command command_crypto_verify_rsa_pkcs_pss = {
    .path = "crypto verify rsa-pkcs-pss",
    .summary = "Verify a signature with the RSA-PKCS-PSS mechanism",
    .description =
	"Verifies a signature with an RSA public key (RSASSA-PSS of RFC 8017, section 8.1). The "
	"hash function and the salt length must be the ones used for signing, and --mgf must use "
	"the same hash as --hash-function. openssl dgst -sign with -sigopt rsa_padding_mode:pss "
	"uses the longest possible salt, unless you set rsa_pss_saltlen.\n\n"
	"With --data-type raw, the default, the data is the message, which the command hashes; "
	"with digest it is the hash itself, not a DigestInfo.\n\n" CRYPTO_VERIFY_TEXT,
    VERIFY_COMMAND(SIGN_RSA_PKCS_PSS, rsa_pkcs_pss_options, rsa_pkcs_pss_examples),
};
