/* crypto sign: one command for each mechanism. They differ only in options and texts. */
#include "commands/cloudhsm-cli/commands.h"

#include "base/bytes.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/crypto/mechanism.h"
#include "commands/cloudhsm-cli/crypto/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/quorum.h"

/* The options of a mechanism stand behind those of all. */
enum crypto_sign_option {
	OPT_CLUSTER_ID,
	OPT_KEY_FILTER,
	OPT_DATA_PATH,
	OPT_DATA,
	OPT_APPROVAL,
	OPT_OWN,
};

/* Those of all. */
#define CRYPTO_SIGN_OPTIONS                                                                        \
	[OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,                                                      \
	[OPT_KEY_FILTER] =                                                                         \
	    FILTER_OPTION("key-filter", "the private key to sign with", OPTION_REQUIRED),          \
	[OPT_DATA_PATH] = MESSAGE_PATH_OPTION, [OPT_DATA] = MESSAGE_OPTION,                        \
	[OPT_APPROVAL] = APPROVAL_OPTION

#define APPROVAL_PARAGRAPH KEY_APPROVAL_TEXT("--approval", "key-usage", "the key")

/* The paragraphs that close every description. */
#define CRYPTO_SIGN_TEXT                                                                           \
	"The key must be a private key with sign=true. You must own the key, or it must be "       \
	"shared with you. " MESSAGE_TEXT "\n\n"                                                    \
	APPROVAL_PARAGRAPH "\n\n"                                                                  \
	"The output contains the signature as one line of base64. To decode it, use 'openssl enc " \
	"-d -base64 -A'. Without -A, openssl enc silently truncates a long line."

static const struct reply_node crypto_sign_reply = OBJECT_OF({
    {.name = "key-reference", .type = REPLY_STRING},
    {.name = "signature", .type = REPLY_STRING},
});

static int check(const struct args *args, struct error *err)
{
	return option_filter_check(args, OPT_KEY_FILTER, err);
}

static void fill(struct reply *reply, uint64_t reference, const struct bytes *signature)
{
	reply_object(reply, NULL);
	reply_key_reference(reply, "key-reference", reference);
	reply_bytes_base64(reply, "signature", signature->data, signature->len);
	reply_end(reply);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const enum sign_mechanism *mechanism = args_data(args);
	const struct app *app = context->app;
	struct sign_parameters parameters;
	struct key_filter filter = KEY_FILTER_INIT;
	struct quorum_approval *approval = NULL;
	struct bytes data = BYTES_INIT, signature = BYTES_INIT;
	uint64_t reference;
	int rc = signature_parameters(args, *mechanism, OPT_OWN, &parameters, err);

	if (rc == 0)
		rc = option_filter(args, OPT_KEY_FILTER, &filter, err);
	if (rc == 0)
		rc = option_approval(args, OPT_APPROVAL, &approval, err);
	if (rc == 0)
		rc = option_message(args, OPT_DATA, OPT_DATA_PATH, &parameters, &data, err);
	if (rc == 0)
		rc = key_sign(app->connection, &parameters, &filter, data.data, data.len, approval,
		    &reference, &signature, err);
	if (rc == 0)
		fill(reply, reference, &signature);
	bytes_done(&signature);
	bytes_done(&data);
	quorum_approval_free(approval);
	key_filter_done(&filter);
	return rc;
}

#define SIGN_COMMAND(mechanism)                                                                    \
	.needs = NEEDS_CLUSTER | NEEDS_LOGIN, .roles = BY_CRYPTO_USER,                             \
	.data = &(const enum sign_mechanism){mechanism},                                           \
	.reply = &crypto_sign_reply, .check = check, .run = run

const struct command command_crypto_sign_ecdsa = {
    .path = "crypto sign ecdsa",
    .summary = "Sign with the ECDSA mechanism",
    .description =
	"Signs with an EC private key on any curve except ed25519 (ECDSA, FIPS 186-5, section 6). "
	"By default (--data-type raw), the data is a message of any length, which the command "
	"hashes. With --data-type digest, the data is the hash itself, and must have the correct "
	"length for the hash function.\n\n"
	"The signature consists of the integers r and s, each padded to the size of the curve's "
	"order. Its total length is 56 bytes for P-224, 64 for P-256 and secp256k1, 96 for P-384, "
	"and 132 for P-521. Signing the same data twice produces different signatures.\n\n"
	"OpenSSL expects ECDSA signatures in DER format instead. To convert a signature for "
	"'openssl dgst -verify', write r and s in hexadecimal to a file like this:\n\n"
	"  asn1=SEQUENCE:rs\n"
	"  [rs]\n"
	"  r=INTEGER:0x<R>\n"
	"  s=INTEGER:0x<S>\n\n"
	"Then run openssl asn1parse -genconf FILE -noout -out signature.der.\n\n"
	"In FIPS mode, the HSM rejects a hash function that is weaker than the key, with the error "
	"\"Invalid mechanism\". The minimum is sha224 for P-224, sha256 for P-256 and secp256k1, "
	"sha384 for P-384, and sha512 for P-521. To remove this restriction on your client, run "
	"'configure-cli --enable-ecdsa-with-weak-hash-function'. The restriction doesn't apply in "
	"NON_FIPS mode. See localhsm-policy(7).\n\n" CRYPTO_SIGN_TEXT,
    EXAMPLES({
	{"Sign a file", "crypto sign ecdsa --key-filter attr.label=sign-priv --hash-function "
			"sha256 --data-path "
			"message.txt"},
	{"Sign a hash that was created with 'openssl dgst -binary'",
	    "crypto sign ecdsa --key-filter attr.label=sign-priv --hash-function sha256 "
	    "--data-type "
	    "digest --data-path message.sha256"},
    }),
    OPTIONS_OF(CRYPTO_SIGN_OPTIONS, SIGN_ECDSA_OPTIONS(OPT_OWN)),
    SIGN_COMMAND(SIGN_ECDSA),
};

const struct command command_crypto_sign_ed25519 = {
    .path = "crypto sign ed25519",
    .summary = "Sign with the Ed25519 mechanism",
    .description =
	"Signs with an Ed25519 private key (RFC 8032, section 5.1, and FIPS 186-5, section 7.6). "
	"The message is not hashed first, and can be up to 16000 bytes long. Use ed25519ph for "
	"longer messages. The signature is 64 bytes long, and is deterministic. You can verify the "
	"signature with 'openssl pkeyutl -verify -rawin'.\n\n"
	"Only hsm2m.medium in NON_FIPS mode supports Ed25519. See "
	"localhsm-policy(7).\n\n" CRYPTO_SIGN_TEXT,
    EXAMPLES({
	{"Sign a file",
	    "crypto sign ed25519 --key-filter attr.label=ed-priv --data-path message.txt"},
	{"Sign a short base64-encoded message",
	    "crypto sign ed25519 --key-filter attr.label=ed-priv --data aGVsbG8="},
    }),
    OPTIONS_OF(CRYPTO_SIGN_OPTIONS),
    SIGN_COMMAND(SIGN_ED25519),
};

const struct command command_crypto_sign_ed25519ph = {
    .path = "crypto sign ed25519ph",
    .summary = "Sign with the Ed25519ph mechanism",
    .description =
	"Signs the SHA-512 hash of a message with an Ed25519 private key (RFC 8032 with an empty "
	"context; HashEdDSA in FIPS 186-5, section 7.8). With --data-type raw, the data is a "
	"message of any length, which the command hashes. With --data-type digest, the data is the "
	"64-byte hash. The signature is 64 bytes long, and is deterministic. Ed25519 and Ed25519ph "
	"signatures are not interchangeable, even with the same key.\n\n"
	"Only hsm2m.medium in NON_FIPS mode supports Ed25519. See localhsm-policy(7). This command "
	"requires OpenSSL 3.2 or later, or OpenSSL 3.4 or later to sign a digest. With an older "
	"version, the command fails with an error that names the required version. With OpenSSL "
	"3.2 and 3.3, the whole message is loaded into memory.\n\n" CRYPTO_SIGN_TEXT,
    EXAMPLES({
	{"Sign a file",
	    "crypto sign ed25519ph --key-filter attr.label=ed-priv --data-type raw --hash-function "
	    "sha512 --data-path message.txt"},
	{"Sign a hash that was created with 'openssl dgst -binary'",
	    "crypto sign ed25519ph --key-filter attr.label=ed-priv --data-type digest "
	    "--hash-function sha512 --data-path message.sha512"},
    }),
    OPTIONS_OF(CRYPTO_SIGN_OPTIONS, SIGN_ED25519PH_OPTIONS(OPT_OWN)),
    SIGN_COMMAND(SIGN_ED25519PH),
};

const struct command command_crypto_sign_ml_dsa = {
    .path = "crypto sign ml-dsa",
    .summary = "Sign with the ML-DSA mechanism",
    .description = "Signs with an ML-DSA private key (FIPS 204, section 5.2, with an empty "
		   "context). The signature is 2420 bytes long for ML-DSA-44, 3309 for ML-DSA-65, "
		   "and 4627 for ML-DSA-87. Signing the same data twice produces different "
		   "signatures.\n\n"
		   "With --data-type raw, the data is a message of up to 1 GiB, which is loaded "
		   "into memory. With --data-type external-mu, the data is the 64-byte value mu "
		   "(FIPS 204, algorithm 7, line 6), so you don't have to send a large message. "
		   "Both data types produce the same type of signature.\n\n"
		   "Calculate mu as SHAKE256(SHAKE256(pk, 64) || 00 00 || message, 64), where pk "
		   "is the raw public key. To get pk, export the public key with 'key "
		   "generate-file', convert it to DER, and take the last 1312, 1952, or 2592 "
		   "bytes. Because mu depends on the public key, it is valid for only one key.\n\n"
		   "Only hsm2m.medium supports ML-DSA. In FIPS mode, ML-DSA has been available "
		   "since 2026-09-01. See localhsm-policy(7). localhsm requires OpenSSL 3.5 or "
		   "later for ML-DSA, and reports an error with older "
		   "versions.\n\n" CRYPTO_SIGN_TEXT,
    EXAMPLES({
	{"Sign a file", "crypto sign ml-dsa --key-filter attr.label=ml-dsa-priv --data-type raw "
			"--hash-function "
			"shake256 --data-path message.txt"},
	{"Sign a precomputed mu value",
	    "crypto sign ml-dsa --key-filter attr.label=ml-dsa-priv --data-type external-mu "
	    "--hash-function shake256 --data-path message.mu"},
    }),
    OPTIONS_OF(CRYPTO_SIGN_OPTIONS, SIGN_ML_DSA_OPTIONS(OPT_OWN)),
    SIGN_COMMAND(SIGN_ML_DSA),
};

const struct command command_crypto_sign_rsa_pkcs = {
    .path = "crypto sign rsa-pkcs",
    .summary = "Sign with the RSA-PKCS mechanism",
    .description =
	"Signs with an RSA private key (RSASSA-PKCS1-v1_5 of RFC 8017, section 8.2), in FIPS or "
	"NON_FIPS mode. The signature is as long as the modulus, and is deterministic. You can "
	"verify the signature with 'openssl dgst -verify'.\n\n"
	"By default (--data-type raw), the data is a message of any length, which the command "
	"hashes. With --data-type digest, the data is a DER DigestInfo structure (RFC 8017, "
	"section 9.2). To build that structure, put one of these prefixes before the hash:\n\n"
	"  sha1    3021300906052b0e03021a05000414\n"
	"  sha224  302d300d06096086480165030402040500041c\n"
	"  sha256  3031300d060960864801650304020105000420\n"
	"  sha384  3041300d060960864801650304020205000430\n"
	"  sha512  3051300d060960864801650304020305000440\n\n" CRYPTO_SIGN_TEXT,
    EXAMPLES({
	{"Sign a short base64-encoded message",
	    "crypto sign rsa-pkcs --key-filter attr.label=rsa-priv --hash-function sha256 --data "
	    "aGVsbG8="},
	{"Sign the DigestInfo of a file's hash",
	    "crypto sign rsa-pkcs --key-filter attr.label=rsa-priv --hash-function sha256 "
	    "--data-type digest --data-path message.info"},
    }),
    OPTIONS_OF(CRYPTO_SIGN_OPTIONS, SIGN_RSA_PKCS_OPTIONS(OPT_OWN)),
    SIGN_COMMAND(SIGN_RSA_PKCS),
};

const struct command command_crypto_sign_rsa_pkcs_pss = {
    .path = "crypto sign rsa-pkcs-pss",
    .summary = "Sign with the RSA-PKCS-PSS mechanism",
    .description =
	"Signs with an RSA private key (RSASSA-PSS of RFC 8017, section 8.1), in FIPS or NON_FIPS "
	"mode. --mgf must use the same hash as --hash-function. The signature is as long as the "
	"modulus, and is randomized unless the salt is empty. You can verify the signature with "
	"'openssl dgst -verify' and the option '-sigopt rsa_padding_mode:pss'.\n\n"
	"You must use the same --salt-length to verify the signature. Most software uses the "
	"length of the hash, such as 32 for sha256. The maximum salt length is the modulus length "
	"minus the hash length minus 2. For a 2048-bit key and sha256, that is 222 bytes.\n\n"
	"By default (--data-type raw), the data is a message of any length, which the command "
	"hashes. With --data-type digest, the data is the hash itself, without a DigestInfo "
	"prefix. The hash must have the correct length for the hash function.\n\n" CRYPTO_SIGN_TEXT,
    EXAMPLES({
	{"Sign a file with a salt as long as the hash",
	    "crypto sign rsa-pkcs-pss --key-filter attr.label=rsa-priv --hash-function sha256 "
	    "--mgf "
	    "mgf1-sha256 --salt-length 32 --data-path message.txt"},
	{"Sign the hash of a file",
	    "crypto sign rsa-pkcs-pss --key-filter attr.label=rsa-priv --hash-function sha256 "
	    "--mgf "
	    "mgf1-sha256 --salt-length 32 --data-type digest --data-path message.sha256"},
    }),
    OPTIONS_OF(CRYPTO_SIGN_OPTIONS, SIGN_RSA_PKCS_PSS_OPTIONS(OPT_OWN)),
    SIGN_COMMAND(SIGN_RSA_PKCS_PSS),
};
