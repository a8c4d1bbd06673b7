/* key generate-asymmetric-pair rsa */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/args.h"
#include "commands/cloudhsm-cli/key/pair.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/common/roles.h"
#include "localhsm/hsm-rules.h"

enum rsa_option { OPT_MODULUS_SIZE_BITS = OPT_OWN, OPT_PUBLIC_EXPONENT, RSA_OPTIONS = 2 };

static const struct option_spec options[] = {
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

static const struct example examples[] = {
    {"Generate a wrapping pair, to receive keys from another cluster",
	"key generate-asymmetric-pair rsa --public-label transport --private-label transport "
	"--modulus-size-bits 2048 --public-exponent 65537 --public-attributes wrap=true "
	"--private-attributes unwrap=true"},
    {"Generate a signing key that can never leave the HSMs",
	"key generate-asymmetric-pair rsa --public-label root-ca-pub --private-label root-ca "
	"--modulus-size-bits 4096 --public-exponent 65537 --public-attributes verify=true "
	"--private-attributes sign=true extractable=false"},
};

static struct key_spec read_spec(const struct args *args)
{
	return *RSA_SPEC(
	    args_number(args, OPT_MODULUS_SIZE_BITS, 0), args_number(args, OPT_PUBLIC_EXPONENT, 0));
}

const struct command command_key_generate_asymmetric_pair_rsa = {
    .path = "key generate-asymmetric-pair rsa",
    .summary = "Generate an RSA key pair",
    .description =
	"Generates an RSA key pair inside the HSMs. " KEY_PAIR_OWNER_TEXT "\n\n"
	"Both halves have all usage attributes off by default: give --public-attributes "
	"verify=true or wrap=true, and --private-attributes sign=true or unwrap=true. wrap is "
	"for public keys only and unwrap for private keys only. The private key may be extracted "
	"(wrapped) unless it is made with extractable=false. There is no --label and no "
	"--attributes for a pair.\n\n" KEY_PAIR_SHARE_TEXT "\n\n"
	"The answer holds the key objects of both halves. Their check-value is the beginning of "
	"the SHA-1 digest of the public key (DER SubjectPublicKeyInfo).",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &key_pair_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .data = &(const struct key_pair_kind){RSA_OPTIONS, read_spec},
    .check = key_pair_check,
    .progress = "Generating the key pair",
    .run = key_pair_run,
};
