/* key unwrap rsa-aes */
#include "commands/cloudhsm-cli/commands.h"

#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/key/unwrap.h"
#include "commands/common/roles.h"

static const struct option_spec options[] = {
    KEY_UNWRAP_OPTIONS("the RSA private key", OWN_OPTIONS),
    OAEP_OPTIONS(OPT_OWN),
};

static const struct example examples[] = {
    {"Unwrap an AES key that lies in a file",
	"key unwrap rsa-aes --filter attr.label=unwrapping --hash-function sha256 --mgf "
	"mgf1-sha256 --key-type-class aes --label data-copy --data-path wrapped.bin"},
    {"The same, for a key that is to decrypt and can never be wrapped again",
	"key unwrap rsa-aes --filter attr.label=unwrapping --hash-function sha256 --mgf "
	"mgf1-sha256 --key-type-class AES --label data-sealed --data-path wrapped.bin "
	"--attributes decrypt=true extractable=false"},
};

const struct command command_key_unwrap_rsa_aes = {
    .path = "key unwrap rsa-aes",
    .summary = "Unwrap a key with the RSA-AES mechanism",
    .description =
	"Makes a key of what key wrap rsa-aes, or any other maker of CKM_RSA_AES_KEY_WRAP, has "
	"wrapped under the public half of an RSA key of the cluster. The hash functions must be "
	"those that it was wrapped with. The AES key in it may be one of 128, 192 or 256 "
	"bits.\n\n" OPENSSL_UNDER_RSA "  openssl rand -out aes.bin 32\n" OPENSSL_OAEP(
	    "aes.bin", "wrapped-aes.bin") "  " OPENSSL_WRAP_PAD
	    OPENSSL_KEY("aes.bin") " -in key.bin -out wrapped-key.bin\n"
				   "  cat wrapped-aes.bin wrapped-key.bin > wrapped.bin\n\n"
				   "The third command needs an openssl up to version "
				   "3.4.\n\n" KEY_UNWRAP_TEXT "\n\n" HASH_SPELLINGS_TEXT,
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &key_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .data = &(const enum wrap_mechanism){WRAP_RSA_AES},
    .check = key_unwrap_check,
    .run = key_unwrap_run,
};
