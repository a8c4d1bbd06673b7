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
#include "commands/common/reply-nodes.h"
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

/* The paragraphs that close every description. */
#define CRYPTO_SIGN_TEXT                                                                           \
	"The key must be a private key with sign=true that you own or that is shared with "        \
	"you. --data-path names a file, a FIFO or a device, of which the bytes are taken "         \
	"as they stand, up to 1 GiB; --data has the same in base64, and --data \"\" is a "         \
	"message of no bytes.\n\n" KEY_APPROVAL_TEXT(                                              \
	    "--approval", "key-usage", "the key") "\n\n"                                           \
						  "The answer has the signature in base64, in "    \
						  "one line. To make a file of it, "               \
						  "decode it with openssl enc -d -base64 -A: "     \
						  "without -A, openssl enc leaves out the "        \
						  "rest of a long line, and does not say so."

static const struct reply_node fields[] = {
    {.name = "key-reference", .type = REPLY_STRING},
    {.name = "signature", .type = REPLY_STRING},
};

static const struct reply_node crypto_sign_reply = OBJECT_NODE("", fields);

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
		rc = option_data(args, OPT_DATA, OPT_DATA_PATH, MESSAGE_MAX, &data, err);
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

static const struct option_spec ecdsa_options[] = {
    CRYPTO_SIGN_OPTIONS,
    SIGN_ECDSA_OPTIONS(OPT_OWN),
};

static const struct option_spec ed25519_options[] = {
    CRYPTO_SIGN_OPTIONS,
};

static const struct option_spec ed25519ph_options[] = {
    CRYPTO_SIGN_OPTIONS,
    SIGN_ED25519PH_OPTIONS(OPT_OWN),
};

static const struct option_spec ml_dsa_options[] = {
    CRYPTO_SIGN_OPTIONS,
    SIGN_ML_DSA_OPTIONS(OPT_OWN),
};

static const struct option_spec rsa_pkcs_options[] = {
    CRYPTO_SIGN_OPTIONS,
    SIGN_RSA_PKCS_OPTIONS(OPT_OWN),
};

static const struct option_spec rsa_pkcs_pss_options[] = {
    CRYPTO_SIGN_OPTIONS,
    SIGN_RSA_PKCS_PSS_OPTIONS(OPT_OWN),
};

#define SIGN_COMMAND(mechanism, option_table, example_table)                                       \
	.options = (option_table), .n_options = ARRAY_LENGTH(option_table),                        \
	.examples = (example_table), .n_examples = ARRAY_LENGTH(example_table),                    \
	.needs = NEEDS_CLUSTER | NEEDS_LOGIN, .roles = BY_CRYPTO_USER,                             \
	.data = &(const enum sign_mechanism){mechanism},                                           \
	.reply = &crypto_sign_reply, .check = check, .run = run

static const struct example ecdsa_examples[] = {
    {"Sign a file",
	"crypto sign ecdsa --key-filter attr.label=sign-priv --hash-function sha256 --data-path "
	"message.txt"},
    {"Sign the hash of a file, as openssl dgst -binary writes it",
	"crypto sign ecdsa --key-filter attr.label=sign-priv --hash-function sha256 --data-type "
	"digest --data-path message.sha256"},
};

const struct command command_crypto_sign_ecdsa = {
    .path = "crypto sign ecdsa",
    .summary = "Sign with the ECDSA mechanism",
    .description =
	"Signs with an EC private key, but not one of the curve ed25519 (ECDSA of FIPS 186-5, "
	"section 6). With --data-type raw, the default, the data is the message, of whatever "
	"length, and is hashed here; with digest it is the hash, as many bytes as the hash "
	"function yields.\n\n"
	"The signature is r followed by s, each as wide as the order of the curve: 56 bytes on "
	"P-224, 64 on P-256 and secp256k1, 96 on P-384, 132 on P-521. It is another one each "
	"time. openssl takes and makes the DER form of the same two numbers instead. To get "
	"that, write four lines into a file, asn1=SEQUENCE:rs and [rs] and r=INTEGER:0x<R> and "
	"s=INTEGER:0x<S>, with the hexadecimal digits of either half, and run openssl "
	"asn1parse -genconf FILE -noout -out signature.der; openssl dgst -verify takes "
	"that.\n\n"
	"HSMs in FIPS mode refuse a hash that is weaker than the key: P-224 wants sha224 at "
	"least, P-256 and secp256k1 sha256, P-384 sha384 and P-521 sha512. The answer is "
	"Invalid mechanism. configure-cli --enable-ecdsa-with-weak-hash-function lifts that "
	"for the clusters of this host; in NON_FIPS mode it does not hold. See "
	"localhsm-policy(7).\n\n" CRYPTO_SIGN_TEXT,
    SIGN_COMMAND(SIGN_ECDSA, ecdsa_options, ecdsa_examples),
};

static const struct example ed25519_examples[] = {
    {"Sign a file", "crypto sign ed25519 --key-filter attr.label=ed-priv --data-path message.txt"},
    {"Sign a few bytes that are given in base64",
	"crypto sign ed25519 --key-filter attr.label=ed-priv --data aGVsbG8="},
};

const struct command command_crypto_sign_ed25519 = {
    .path = "crypto sign ed25519",
    .summary = "Sign with the Ed25519 mechanism",
    .description =
	"Signs with a private key of the curve ed25519 (Ed25519 of RFC 8032, section 5.1, as FIPS "
	"186-5 has it in section 7.6). The message is signed as it is, without a hash before, and "
	"may have 16000 bytes at most: use ed25519ph for more. The signature has 64 bytes, and is "
	"the same each time; openssl pkeyutl -verify -rawin takes it as it is.\n\n"
	"Only hsm2m.medium in NON_FIPS mode has Ed25519: see "
	"localhsm-policy(7).\n\n" CRYPTO_SIGN_TEXT,
    SIGN_COMMAND(SIGN_ED25519, ed25519_options, ed25519_examples),
};

static const struct example ed25519ph_examples[] = {
    {"Sign a file",
	"crypto sign ed25519ph --key-filter attr.label=ed-priv --data-type raw --hash-function "
	"sha512 --data-path message.txt"},
    {"Sign the hash of a file, as openssl dgst -binary writes it",
	"crypto sign ed25519ph --key-filter attr.label=ed-priv --data-type digest "
	"--hash-function sha512 --data-path message.sha512"},
};

const struct command command_crypto_sign_ed25519ph = {
    .path = "crypto sign ed25519ph",
    .summary = "Sign with the Ed25519ph mechanism",
    .description =
	"Signs with a private key of the curve ed25519 the SHA-512 hash of a message (HashEdDSA "
	"of FIPS 186-5, section 7.8, which is Ed25519ph of RFC 8032, with an empty context). With "
	"--data-type raw the data is the message, of whatever length, and is hashed here; with "
	"digest it is the hash, 64 bytes. The signature has 64 bytes, and is the same each time. "
	"One of ed25519 is not one of ed25519ph, even if the key is the same.\n\n"
	"Only hsm2m.medium in NON_FIPS mode has Ed25519: see localhsm-policy(7). localhsm signs "
	"so with OpenSSL 3.2 or newer, and a digest with 3.4 or newer; with an older one the "
	"command is refused, and the answer says which version it takes.\n\n" CRYPTO_SIGN_TEXT,
    SIGN_COMMAND(SIGN_ED25519PH, ed25519ph_options, ed25519ph_examples),
};

static const struct example ml_dsa_examples[] = {
    {"Sign a file",
	"crypto sign ml-dsa --key-filter attr.label=ml-dsa-priv --data-type raw --hash-function "
	"shake256 --data-path message.txt"},
    {"Sign the mu of a file",
	"crypto sign ml-dsa --key-filter attr.label=ml-dsa-priv --data-type external-mu "
	"--hash-function shake256 --data-path message.mu"},
};

const struct command command_crypto_sign_ml_dsa = {
    .path = "crypto sign ml-dsa",
    .summary = "Sign with the ML-DSA mechanism",
    .description =
	"Signs with an ML-DSA private key (FIPS 204, section 5.2, with an empty context). The "
	"signature has 2420 bytes for ML-DSA-44, 3309 for ML-DSA-65 and 4627 for ML-DSA-87, and "
	"is another one each time.\n\n"
	"With --data-type raw the data is the message, of whatever length. With external-mu it is "
	"mu, the 64 bytes that line 6 of algorithm 7 makes of it, so that a large message need "
	"not come here: SHAKE256(SHAKE256(pk, 64) || 00 00 || message, 64), in which pk is the "
	"bare public key: the last 1312, 1952 or 2592 bytes of what key generate-file writes, in "
	"DER. The public key is part of mu, so that a mu serves one key only. Either way makes "
	"the same kind of signature.\n\n"
	"HSMs of the type hsm2m.medium have ML-DSA, those in FIPS mode since 2026-09-01: see "
	"localhsm-policy(7). localhsm needs OpenSSL 3.5 or newer for ML-DSA keys and signatures, "
	"and says so if it finds an older one.\n\n" CRYPTO_SIGN_TEXT,
    SIGN_COMMAND(SIGN_ML_DSA, ml_dsa_options, ml_dsa_examples),
};

static const struct example rsa_pkcs_examples[] = {
    {"Sign a few bytes that are given in base64",
	"crypto sign rsa-pkcs --key-filter attr.label=rsa-priv --hash-function sha256 --data "
	"aGVsbG8="},
    {"Sign the DigestInfo of a file's hash",
	"crypto sign rsa-pkcs --key-filter attr.label=rsa-priv --hash-function sha256 "
	"--data-type digest --data-path message.info"},
};

const struct command command_crypto_sign_rsa_pkcs = {
    .path = "crypto sign rsa-pkcs",
    .summary = "Sign with the RSA-PKCS mechanism",
    .description =
	"Signs with an RSA private key (RSASSA-PKCS1-v1_5 of RFC 8017, section 8.2), in either "
	"mode of HSMs. The signature has the length of the modulus, and is the same each time; "
	"openssl dgst -verify takes it as it is.\n\n"
	"With --data-type raw, the default, the data is the message, of whatever length, and is "
	"hashed here. With digest it is not the bare hash, but the DER DigestInfo of it (RFC "
	"8017, section 9.2): for sha256 the 19 bytes 3031300d060960864801650304020105000420, then "
	"the 32 bytes of the hash. For sha384 they are 3041300d060960864801650304020205000430, "
	"for sha512 3051300d060960864801650304020305000440, for sha224 "
	"302d300d06096086480165030402040500041c, and for sha1 the 15 bytes "
	"3021300906052b0e03021a05000414.\n\n" CRYPTO_SIGN_TEXT,
    SIGN_COMMAND(SIGN_RSA_PKCS, rsa_pkcs_options, rsa_pkcs_examples),
};

static const struct example rsa_pkcs_pss_examples[] = {
    {"Sign a file with a salt as long as the hash",
	"crypto sign rsa-pkcs-pss --key-filter attr.label=rsa-priv --hash-function sha256 --mgf "
	"mgf1-sha256 --salt-length 32 --data-path message.txt"},
    {"Sign the hash of a file",
	"crypto sign rsa-pkcs-pss --key-filter attr.label=rsa-priv --hash-function sha256 --mgf "
	"mgf1-sha256 --salt-length 32 --data-type digest --data-path message.sha256"},
};

const struct command command_crypto_sign_rsa_pkcs_pss = {
    .path = "crypto sign rsa-pkcs-pss",
    .summary = "Sign with the RSA-PKCS-PSS mechanism",
    .description =
	"Signs with an RSA private key (RSASSA-PSS of RFC 8017, section 8.1), in either mode "
	"of HSMs. The hash of --mgf must be that of --hash-function. The signature has the "
	"length of the modulus; openssl dgst -verify takes it with -sigopt "
	"rsa_padding_mode:pss. Unless the salt has no bytes, it is another one each time.\n\n"
	"To verify the signature, the same --salt-length is needed. Most software uses the "
	"length of the hash, such as 32 for sha256. The longest is the bytes of the modulus "
	"less those of the hash less 2: 222 for 2048 bits and sha256.\n\n"
	"With --data-type raw, the default, the data is the message, of whatever length, and "
	"is hashed here; with digest it is the hash itself, as many bytes as the hash function "
	"yields, and not a DigestInfo.\n\n" CRYPTO_SIGN_TEXT,
    SIGN_COMMAND(SIGN_RSA_PKCS_PSS, rsa_pkcs_pss_options, rsa_pkcs_pss_examples),
};
