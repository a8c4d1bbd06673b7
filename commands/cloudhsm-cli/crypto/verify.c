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
		.help = "Binary file that contains the signature",                                 \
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
	"The key must be a public key with verify=true. Every crypto user can use every public "   \
	"key, so the owner doesn't have to share it. " MESSAGE_TEXT " Specify the signature "      \
	"either as a binary file with --signature-path, or in base64 with --signature.\n\n"        \
	"If verification fails, the error message doesn't say whether the data, the key, a "       \
	"parameter, or the signature is wrong."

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

#define VERIFY_COMMAND(mechanism)                                                                  \
	.needs = NEEDS_CLUSTER | NEEDS_LOGIN, .roles = BY_CRYPTO_USER,                             \
	.data = &(const enum sign_mechanism){mechanism},                                           \
	.reply = &message_reply, .check = check, .run = run

const struct command command_crypto_verify_ecdsa = {
    .path = "crypto verify ecdsa",
    .summary = "Verify a signature with the ECDSA mechanism",
    .description =
	"Verifies a signature with an EC public key on any curve except ed25519 (ECDSA, FIPS "
	"186-5, section 6). The hash function must be the one used for signing. By default "
	"(--data-type raw), the data is the message, which the command hashes. With --data-type "
	"digest, the data is the hash. Verification accepts a hash that is weaker than the key, "
	"even in FIPS mode.\n\n"
	"The signature consists of the integers r and s, each padded to the size of the curve's "
	"order. Its total length is 56 bytes for P-224, 64 for P-256 and secp256k1, 96 for P-384, "
	"and 132 for P-521. The DER format that OpenSSL produces isn't accepted. To convert a DER "
	"signature, print r and s with 'openssl asn1parse -inform DER'. Then remove any leading 00 "
	"byte, and left-pad each number with zeros to half the total length. If you pass a DER "
	"signature on a terminal, the error's hint shows the converted "
	"signature.\n\n" CRYPTO_VERIFY_TEXT,
    EXAMPLES({
	{"Verify the signature of a file",
	    "crypto verify ecdsa --key-filter attr.label=sign-pub --hash-function sha256 "
	    "--data-path message.txt --signature-path message.ecdsa"},
	{"Verify a signature against a precomputed hash",
	    "crypto verify ecdsa --key-filter attr.label=sign-pub --hash-function sha256 "
	    "--data-type digest --data-path message.sha256 --signature-path message.ecdsa"},
    }),
    OPTIONS_OF(CRYPTO_VERIFY_OPTIONS, SIGN_ECDSA_OPTIONS(OPT_OWN)),
    VERIFY_COMMAND(SIGN_ECDSA),
};

const struct command command_crypto_verify_ed25519 = {
    .path = "crypto verify ed25519",
    .summary = "Verify a signature with the Ed25519 mechanism",
    .description =
	"Verifies a signature with an Ed25519 public key (RFC 8032, section 5.1, and FIPS 186-5, "
	"section 7.7). The message can be up to 16000 bytes long. The signature is 64 bytes long. "
	"This command can't verify an Ed25519ph signature, even one from the same key.\n\n"
	"Only hsm2m.medium in NON_FIPS mode supports Ed25519. See "
	"localhsm-policy(7).\n\n" CRYPTO_VERIFY_TEXT,
    EXAMPLES({
	{"Verify the signature of a file",
	    "crypto verify ed25519 --key-filter attr.label=ed-pub --data-path message.txt "
	    "--signature-path message.ed25519"},
	{"Verify a signature, selecting the key by its curve and class",
	    "crypto verify ed25519 --key-filter attr.curve=ed25519 attr.class=public-key "
	    "--data-path message.txt --signature-path message.ed25519"},
    }),
    OPTIONS_OF(CRYPTO_VERIFY_OPTIONS),
    VERIFY_COMMAND(SIGN_ED25519),
};

const struct command command_crypto_verify_ed25519ph = {
    .path = "crypto verify ed25519ph",
    .summary = "Verify a signature with the Ed25519ph mechanism",
    .description =
	"Verifies an Ed25519ph signature with an Ed25519 public key (RFC 8032 with an empty "
	"context; HashEdDSA in FIPS 186-5, section 7.8). With --data-type raw, the data is the "
	"message, which the command hashes. With --data-type digest, the data is the 64-byte hash. "
	"The signature is 64 bytes long.\n\n"
	"Only hsm2m.medium in NON_FIPS mode supports Ed25519. See localhsm-policy(7). This command "
	"requires OpenSSL 3.2 or later, or OpenSSL 3.4 or later to verify a digest. With an older "
	"version, the command fails with an error that names the required "
	"version.\n\n" CRYPTO_VERIFY_TEXT,
    EXAMPLES({
	{"Verify the signature of a file",
	    "crypto verify ed25519ph --key-filter attr.label=ed-pub --data-type raw "
	    "--hash-function "
	    "sha512 --data-path message.txt --signature-path message.ed25519ph"},
	{"Verify a signature against a precomputed hash",
	    "crypto verify ed25519ph --key-filter attr.label=ed-pub --data-type digest "
	    "--hash-function sha512 --data-path message.sha512 --signature-path message.ed25519ph"},
    }),
    OPTIONS_OF(CRYPTO_VERIFY_OPTIONS, SIGN_ED25519PH_OPTIONS(OPT_OWN)),
    VERIFY_COMMAND(SIGN_ED25519PH),
};

const struct command command_crypto_verify_ml_dsa = {
    .path = "crypto verify ml-dsa",
    .summary = "Verify a signature with the ML-DSA mechanism",
    .description = "Verifies a signature with an ML-DSA public key (FIPS 204, section 5.3, with an "
		   "empty context). With --data-type raw, the data is the message. With "
		   "--data-type external-mu, the data is the 64-byte mu value that 'crypto sign "
		   "ml-dsa --help' describes. You can verify a signature with either data type, "
		   "regardless of which was used for signing.\n\n"
		   "Only hsm2m.medium supports ML-DSA. In FIPS mode, ML-DSA has been available "
		   "since 2026-09-01. See localhsm-policy(7). localhsm requires OpenSSL 3.5 or "
		   "later for ML-DSA, and reports an error with older "
		   "versions.\n\n" CRYPTO_VERIFY_TEXT,
    EXAMPLES({
	{"Verify the signature of a file",
	    "crypto verify ml-dsa --key-filter attr.label=ml-dsa-pub --data-type raw "
	    "--hash-function shake256 --data-path message.txt --signature-path message.ml-dsa"},
	{"Verify a signature against a precomputed mu value",
	    "crypto verify ml-dsa --key-filter attr.label=ml-dsa-pub --data-type external-mu "
	    "--hash-function shake256 --data-path message.mu --signature-path message.ml-dsa"},
    }),
    OPTIONS_OF(CRYPTO_VERIFY_OPTIONS, SIGN_ML_DSA_OPTIONS(OPT_OWN)),
    VERIFY_COMMAND(SIGN_ML_DSA),
};

const struct command command_crypto_verify_rsa_pkcs = {
    .path = "crypto verify rsa-pkcs",
    .summary = "Verify a signature with the RSA-PKCS mechanism",
    .description = "Verifies a signature with an RSA public key (RSASSA-PKCS1-v1_5 of RFC 8017, "
		   "section 8.2). The signature is as long as the modulus, and has the format that "
		   "'openssl dgst -sign' produces. The hash function must be the one used for "
		   "signing.\n\n"
		   "By default (--data-type raw), the data is the message, which the command "
		   "hashes. With --data-type digest, the data is a DER DigestInfo structure (RFC "
		   "8017, section 9.2). For the DigestInfo prefixes, see 'crypto sign rsa-pkcs "
		   "--help'.\n\n" CRYPTO_VERIFY_TEXT,
    EXAMPLES({
	{"Verify the signature of a file",
	    "crypto verify rsa-pkcs --key-filter attr.label=rsa-pub --hash-function sha256 "
	    "--data-path message.txt --signature-path message.rsa"},
	{"Verify a signature against the DigestInfo of a file's hash",
	    "crypto verify rsa-pkcs --key-filter attr.label=rsa-pub --hash-function sha256 "
	    "--data-type digest --data-path message.info --signature-path message.rsa"},
    }),
    OPTIONS_OF(CRYPTO_VERIFY_OPTIONS, SIGN_RSA_PKCS_OPTIONS(OPT_OWN)),
    VERIFY_COMMAND(SIGN_RSA_PKCS),
};

const struct command command_crypto_verify_rsa_pkcs_pss = {
    .path = "crypto verify rsa-pkcs-pss",
    .summary = "Verify a signature with the RSA-PKCS-PSS mechanism",
    .description =
	"Verifies a signature with an RSA public key (RSASSA-PSS of RFC 8017, section 8.1). The "
	"hash function and the salt length must be the ones used for signing, and --mgf must use "
	"the same hash as --hash-function. When 'openssl dgst -sign' creates a PSS signature, it "
	"uses the longest possible salt unless you set rsa_pss_saltlen.\n\n"
	"By default (--data-type raw), the data is the message, which the command hashes. With "
	"--data-type digest, the data is the hash itself, without a DigestInfo "
	"prefix.\n\n" CRYPTO_VERIFY_TEXT,
    EXAMPLES({
	{"Verify the signature of a file",
	    "crypto verify rsa-pkcs-pss --key-filter attr.label=rsa-pub --hash-function sha256 "
	    "--mgf mgf1-sha256 --salt-length 32 --data-path message.txt --signature-path "
	    "message.pss"},
	{"Verify a signature against a precomputed hash",
	    "crypto verify rsa-pkcs-pss --key-filter attr.label=rsa-pub --hash-function sha256 "
	    "--mgf mgf1-sha256 --salt-length 32 --data-type digest --data-path message.sha256 "
	    "--signature-path message.pss"},
    }),
    OPTIONS_OF(CRYPTO_VERIFY_OPTIONS, SIGN_RSA_PKCS_PSS_OPTIONS(OPT_OWN)),
    VERIFY_COMMAND(SIGN_RSA_PKCS_PSS),
};
