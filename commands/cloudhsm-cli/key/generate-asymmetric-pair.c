/* key generate-asymmetric-pair: one command for each type of key. */
#include "commands/cloudhsm-cli/commands.h"

#include "base/guess.h"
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

#include <string.h>

/*
 * The options that say what the pair is made from stand between two groups that all commands have,
 * as in the service's help, so that the second begins behind as many as the command has.
 */
enum key_pair_option {
	OPT_CLUSTER_ID,
	OPT_PUBLIC_LABEL,
	OPT_PRIVATE_LABEL,
	OPT_SESSION,
	OPT_OWN,
};
enum key_pair_last {
	LAST_PUBLIC_ATTRIBUTES,
	LAST_PRIVATE_ATTRIBUTES,
	LAST_SHARE_CRYPTO_USERS,
	LAST_MANAGE_QUORUM,
	LAST_USE_QUORUM,
};

/* Those of all. n_own: how many the command has of its own. */
#define KEY_PAIR_OPTIONS(n_own)                                                                    \
	[OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,                                                      \
	[OPT_PUBLIC_LABEL] = LABEL_OPTION("public-label", "Label of the public key"),              \
	[OPT_PRIVATE_LABEL] = LABEL_OPTION("private-label", "Label of the private key"),           \
	[OPT_SESSION] = SESSION_OPTION("key pair"),                                                \
	[(unsigned)OPT_OWN + (n_own) + LAST_PUBLIC_ATTRIBUTES] =                                   \
	    ATTRIBUTES_OPTION("public-attributes", "PUBLIC_KEY_ATTRIBUTES", "the public key"),     \
	[(unsigned)OPT_OWN + (n_own) + LAST_PRIVATE_ATTRIBUTES] =                                  \
	    ATTRIBUTES_OPTION("private-attributes", "PRIVATE_KEY_ATTRIBUTES", "the private key"),  \
	[(unsigned)OPT_OWN + (n_own) + LAST_SHARE_CRYPTO_USERS] = SHARE_OPTION("the private key"), \
	[(unsigned)OPT_OWN + (n_own) + LAST_MANAGE_QUORUM] = QUORUM_VALUE_OPTION(                  \
	    "manage-private-key-quorum-value", "Number of approvals required to manage the "       \
		"private key"),                                                                    \
	[(unsigned)OPT_OWN + (n_own) + LAST_USE_QUORUM] = QUORUM_VALUE_OPTION(                     \
	    "use-private-key-quorum-value", "Number of approvals required to use the private key")

/* Paragraphs of every description. */
#define KEY_PAIR_OWNER_TEXT                                                                        \
	"The crypto user who runs the command owns both keys. If the two keys have the same "      \
	"label, select one by adding attr.class=public-key or attr.class=private-key to a filter."
#define KEY_PAIR_SHARE_TEXT                                                                        \
	"The --share-crypto-users option applies only to the private key, because every crypto " \
	"user can see every public key. The --session option applies to both keys. Token keys " \
	"require at least two HSMs, unless you disable the key availability check with " \
	"configure-cli.\n\n" QUORUM_VALUES_TEXT(                                              \
	    "the private key")

/* The data of each command. */
struct key_pair_kind {
	unsigned n_own; /* how many options the command has of its own */
	struct key_spec (*read_spec)(const struct args *args);
};

static int check(const struct args *args, struct error *err)
{
	const struct key_pair_kind *kind = args_data(args);
	unsigned last = (unsigned)OPT_OWN + kind->n_own;
	int rc = option_attributes_check(args, last + LAST_PUBLIC_ATTRIBUTES, err);

	if (rc == 0)
		rc = option_attributes_check(args, last + LAST_PRIVATE_ATTRIBUTES, err);
	return rc;
}

/* The two halves as the options ask for them. It points into itself. */
struct request {
	struct key_template public_template, private_template;
	struct attribute_list public_attributes, private_attributes;
};

static int read_request(
    const struct args *args, unsigned n_own, struct request *request, struct error *err)
{
	unsigned last = (unsigned)OPT_OWN + n_own;
	bool session = args_has(args, OPT_SESSION);
	struct key_template *public = &request->public_template;
	struct key_template *private = &request->private_template;
	int rc;

	*public = (struct key_template){
	    .label = args_text(args, OPT_PUBLIC_LABEL),
	    .attributes = &request->public_attributes,
	    .session = session,
	};
	*private = (struct key_template){
	    .label = args_text(args, OPT_PRIVATE_LABEL),
	    .attributes = &request->private_attributes,
	    .session = session,
	};
	private->share_with =
	    args_list(args, last + LAST_SHARE_CRYPTO_USERS, &private->n_share_with);
	option_quorum(args, last + LAST_MANAGE_QUORUM, last + LAST_USE_QUORUM, private);
	rc = option_attributes(args, last + LAST_PUBLIC_ATTRIBUTES, KEY_CLASS_PUBLIC,
	    &request->public_attributes, err);
	if (rc == 0)
		rc = option_attributes(args, last + LAST_PRIVATE_ATTRIBUTES, KEY_CLASS_PRIVATE,
		    &request->private_attributes, err);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct key_pair_kind *kind = args_data(args);
	const struct key_spec spec = kind->read_spec(args);
	const struct app *app = context->app;
	struct request request = {
	    .public_attributes = ATTRIBUTE_LIST_INIT, .private_attributes = ATTRIBUTE_LIST_INIT};
	struct key_view public_key, private_key;
	int rc = read_request(args, kind->n_own, &request, err);

	if (rc == 0)
		rc = key_generate(app->connection, &spec, &request.private_template, &private_key,
		    &request.public_template, &public_key, err);
	attribute_list_done(&request.public_attributes);
	attribute_list_done(&request.private_attributes);
	if (rc != 0)
		return rc;
	search_note_withdraw(context, &public_key);
	search_note_withdraw(context, &private_key);
	key_pair_reply_fill(reply, &public_key, &private_key);
	advise_key_quorum(context, &private_key);
	key_view_done(&public_key);
	key_view_done(&private_key);
	return 0;
}

#define KEY_PAIR_COMMAND(n_own, read_spec)                                                         \
	.needs = NEEDS_CLUSTER | NEEDS_LOGIN, .roles = BY_CRYPTO_USER,                             \
	.data = &(const struct key_pair_kind){n_own, read_spec},                                   \
	.reply = &key_pair_reply, .check = check, .run = run

enum ec_option { OPT_CURVE = OPT_OWN, EC_OPTIONS = 1 };

static const struct option_choice curves[] = {
    {.value = "prime256v1"},
    {.value = "secp256r1"},
    {.value = "secp224r1"},
    {.value = "secp384r1"},
    {.value = "secp256k1"},
    {.value = "secp521r1"},
    {.value = "ed25519"},
};

static const struct option_spec ec_options[] = {
    KEY_PAIR_OPTIONS(EC_OPTIONS),
    [OPT_CURVE] =
	{
	    .name = "curve",
	    CHOICES(curves),
	    .help = "Elliptic curve of the key pair. Both prime256v1 and secp256r1 mean P-256",
	    .flags = OPTION_REQUIRED,
	},
};

static struct key_spec read_ec_spec(const struct args *args)
{
	struct key_spec spec = {KEY_EC};

	key_curve_from_name(args_text(args, OPT_CURVE), &spec.curve);
	if (strcmp(args_text(args, OPT_CURVE), "prime256v1") == 0)
		guess_record(GUESS_PRIME256V1);
	return spec;
}

const struct command command_key_generate_asymmetric_pair_ec = {
    .path = "key generate-asymmetric-pair ec",
    .summary = "Generate an Elliptic-Curve Cryptography (ECC) key pair",
    .description =
	"Generates an elliptic-curve key pair inside the HSMs. " KEY_PAIR_OWNER_TEXT "\n\n"
	"By default, neither key can be used for any operation. To allow signing, specify "
	"--public-attributes verify=true and --private-attributes sign=true. As on AWS, the "
	"command also accepts attributes that don't apply to EC keys, such as 'encrypt' and "
	"'decrypt'. The private key can be exported by wrapping, unless you create it with "
	"extractable=false.\n\n"
	KEY_PAIR_SHARE_TEXT "\n\n"
	"The output describes both keys. As on hsm2m.medium, the ec-point attribute is a DER OCTET "
	"STRING that contains the uncompressed point. The output always shows P-256 as "
	"secp256r1.\n\n"
	"Use ed25519 keys with 'crypto sign ed25519' and 'crypto sign ed25519ph'. Only "
	"hsm2m.medium clusters in NON_FIPS mode support this curve. See localhsm-policy(7). "
	"Ed25519 keys have the key type ec. Their ec-point attribute is a DER OCTET STRING that "
	"contains the 32-byte public key (RFC 8032).",
    OPTIONS(ec_options),
    EXAMPLES({
	{"Generate a P-256 key pair for signing",
	    "key generate-asymmetric-pair ec --public-label token-pub --private-label token-priv "
	    "--curve secp256r1 --public-attributes verify=true --private-attributes sign=true"},
	{"Generate a nonextractable key pair on the curve that Bitcoin and Ethereum use",
	    "key generate-asymmetric-pair ec --public-label wallet --private-label wallet "
	    "--curve secp256k1 --private-attributes sign=true extractable=false"},
	{"Generate an Ed25519 key pair in a NON_FIPS cluster",
	    "key generate-asymmetric-pair ec --public-label code-pub --private-label code-priv "
	    "--curve ed25519 --public-attributes verify=true --private-attributes sign=true"},
    }),
    KEY_PAIR_COMMAND(EC_OPTIONS, read_ec_spec),
};

enum ml_dsa_option { OPT_MLDSA_ALGORITHM = OPT_OWN, ML_DSA_OPTIONS = 1 };

#define CHOICE(constant, name, ...) {.value = (name)},
static const struct option_choice algorithms[] = {EACH_MLDSA_ALGORITHM(CHOICE)};

static const struct option_spec ml_dsa_options[] = {
    KEY_PAIR_OPTIONS(ML_DSA_OPTIONS),
    [OPT_MLDSA_ALGORITHM] =
	{
	    .name = "mldsa-algorithm",
	    CHOICES(algorithms),
	    .help = "ML-DSA parameter set. Higher numbers have longer keys and signatures",
	    .flags = OPTION_REQUIRED,
	},
};

static struct key_spec read_ml_dsa_spec(const struct args *args)
{
	struct key_spec spec = {KEY_ML_DSA};

	mldsa_algorithm_from_name(args_text(args, OPT_MLDSA_ALGORITHM), &spec.mldsa_algorithm);
	return spec;
}

const struct command command_key_generate_asymmetric_pair_ml_dsa = {
    .path = "key generate-asymmetric-pair ml-dsa",
    .summary = "Generate an ML-DSA key pair",
    .description =
	"Generates a key pair inside the HSMs for ML-DSA, the post-quantum signature scheme of "
	"FIPS 204. " KEY_PAIR_OWNER_TEXT "\n\n"
	"By default, neither key can be used for any operation. To allow signing, specify "
	"--public-attributes verify=true and --private-attributes sign=true. ML-DSA keys can't be "
	"wrapped, unwrapped, or imported, regardless of their attributes. The private key can "
	"therefore exist only in this cluster and its clones.\n\n"
	"Only hsm2m.medium supports ML-DSA. In FIPS mode, ML-DSA has been available since "
	"2026-09-01. See localhsm-policy(7). localhsm requires OpenSSL 3.5 or later for ML-DSA, "
	"and reports an error with older versions.\n\n"
	KEY_PAIR_SHARE_TEXT "\n\n"
	"The output describes both keys, including their mldsa-algorithm attribute. The "
	"key-length-bytes attribute is the length of the key's FIPS 204 encoding. The check-value "
	"attribute contains the first bytes of the SHA-1 digest of the public key (DER "
	"SubjectPublicKeyInfo).",
    OPTIONS(ml_dsa_options),
    EXAMPLES({
	{"Generate a key pair for signing",
	    "key generate-asymmetric-pair ml-dsa --public-label release-pub --private-label "
	    "release-priv --mldsa-algorithm ML-DSA-65 --public-attributes verify=true "
	    "--private-attributes sign=true"},
	{"Generate a key pair, and share its private key with another crypto user",
	    "key generate-asymmetric-pair ml-dsa --public-label team-pub --private-label team-priv "
	    "--mldsa-algorithm ML-DSA-87 --public-attributes verify=true --private-attributes "
	    "sign=true --share-crypto-users bob"},
    }),
    KEY_PAIR_COMMAND(ML_DSA_OPTIONS, read_ml_dsa_spec),
};

enum rsa_option { OPT_MODULUS_SIZE_BITS = OPT_OWN, OPT_PUBLIC_EXPONENT, RSA_OPTIONS = 2 };

static const struct option_spec rsa_options[] = {
    KEY_PAIR_OPTIONS(RSA_OPTIONS),
    [OPT_MODULUS_SIZE_BITS] =
	{
	    .name = "modulus-size-bits",
	    .type = OPTION_U64,
	    .help = "Size of the modulus in bits: " RSA_BITS_TEXT,
	    .min = RSA_BITS_MIN,
	    .max = RSA_BITS_MAX,
	    .step = RSA_BITS_STEP,
	    .numbers = RSA_BITS_TEXT,
	    .flags = OPTION_REQUIRED,
	},
    [OPT_PUBLIC_EXPONENT] =
	{
	    .name = "public-exponent",
	    .type = OPTION_U64,
	    .help = "Public exponent: " RSA_EXPONENT_TEXT,
	    .min = RSA_EXPONENT_MIN,
	    .max = UINT64_MAX,
	    .step = 2,
	    .numbers = RSA_EXPONENT_TEXT,
	    .flags = OPTION_REQUIRED,
	},
};

static struct key_spec read_rsa_spec(const struct args *args)
{
	return *RSA_SPEC(
	    args_number(args, OPT_MODULUS_SIZE_BITS, 0), args_number(args, OPT_PUBLIC_EXPONENT, 0));
}

const struct command command_key_generate_asymmetric_pair_rsa = {
    .path = "key generate-asymmetric-pair rsa",
    .summary = "Generate an RSA key pair",
    .description =
	"Generates an RSA key pair inside the HSMs. " KEY_PAIR_OWNER_TEXT "\n\n"
	"By default, neither key can be used for any operation. To allow signing, specify "
	"--public-attributes verify=true and --private-attributes sign=true. To allow key "
	"wrapping, specify --public-attributes wrap=true and --private-attributes unwrap=true. "
	"Only the public key can wrap, and only the private key can unwrap. The private key can be "
	"exported by wrapping, unless you create it with extractable=false. This command has "
	"separate label and attribute options for each key, instead of --label and "
	"--attributes.\n\n"
	KEY_PAIR_SHARE_TEXT "\n\n"
	"The output describes both keys. Their check-value attribute contains the first bytes of "
	"the SHA-1 digest of the public key (DER SubjectPublicKeyInfo).",
    OPTIONS(rsa_options),
    EXAMPLES({
	{"Generate a wrapping key pair to receive keys from another cluster",
	    "key generate-asymmetric-pair rsa --public-label transport --private-label transport "
	    "--modulus-size-bits 2048 --public-exponent 65537 --public-attributes wrap=true "
	    "--private-attributes unwrap=true"},
	{"Generate a signing key that can never leave the HSMs",
	    "key generate-asymmetric-pair rsa --public-label root-ca-pub --private-label root-ca "
	    "--modulus-size-bits 4096 --public-exponent 65537 --public-attributes verify=true "
	    "--private-attributes sign=true extractable=false"},
    }),
    KEY_PAIR_COMMAND(RSA_OPTIONS, read_rsa_spec),
    .progress = "Generating the key pair",
};
