/* key unwrap aes-pkcs5-pad */
#include "commands/cloudhsm-cli/commands.h"

#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/key/unwrap.h"
#include "commands/common/roles.h"

static const struct option_spec options[] = {
    KEY_UNWRAP_OPTIONS("the AES key", 0),
};

static const struct example examples[] = {
    {"Unwrap an AES key that lies in a file",
	"key unwrap aes-pkcs5-pad --filter attr.label=kek --key-type-class aes --label "
	"data-copy --data-path wrapped-pkcs5-pad.bin"},
    {"The same, for a key that is to decrypt and can never be wrapped again",
	"key unwrap aes-pkcs5-pad --filter attr.label=kek --key-type-class aes --label "
	"data-sealed --data-path wrapped-pkcs5-pad.bin --attributes decrypt=true "
	"extractable=false"},
};

const struct command command_key_unwrap_aes_pkcs5_pad = {
    .path = "key unwrap aes-pkcs5-pad",
    .summary = "Unwrap a key with the AES-PKCS5-PAD mechanism",
    .description =
	"Makes a key of what key wrap aes-pkcs5-pad has wrapped under an AES key of the cluster: "
	"AES key wrap (RFC 3394) of the key and 1 to 8 bytes of the padding of PKCS "
	"#5.\n\n" OPENSSL_UNDER_AES "  { cat key.bin; printf '\\b\\b\\b\\b\\b\\b\\b\\b'; } |\n"
	"    " OPENSSL_WRAP OPENSSL_KEY("kek.bin") " -out wrapped-pkcs5-pad.bin\n\n"
						   "The eight bytes are the padding of a key whose "
						   "length is a multiple of 8.\n\n" KEY_UNWRAP_TEXT,
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &key_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .data = &(const enum wrap_mechanism){WRAP_AES_PKCS5_PAD},
    .check = key_unwrap_check,
    .run = key_unwrap_run,
};
