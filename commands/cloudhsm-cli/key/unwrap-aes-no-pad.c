/* key unwrap aes-no-pad */
#include "commands/cloudhsm-cli/commands.h"

#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/key/unwrap.h"
#include "commands/common/roles.h"

static const struct option_spec options[] = {
    KEY_UNWRAP_OPTIONS("the AES key", 0),
};

static const struct example examples[] = {
    {"Unwrap an AES key that lies in a file",
	"key unwrap aes-no-pad --filter attr.label=kek --key-type-class aes --label data-copy "
	"--data-path wrapped-no-pad.bin"},
    {"The same, for a key that is to decrypt and can never be wrapped again",
	"key unwrap aes-no-pad --filter attr.label=kek --key-type-class aes --label "
	"data-sealed --data-path wrapped-no-pad.bin --attributes decrypt=true "
	"extractable=false"},
};

const struct command command_key_unwrap_aes_no_pad = {
    .path = "key unwrap aes-no-pad",
    .summary = "Unwrap a key with the AES-NO-PAD mechanism",
    .description =
	"Makes a key of what key wrap aes-no-pad, or any other AES key wrap (RFC 3394, NIST SP "
	"800-38F KW), has wrapped under an AES key of the cluster.\n\n" OPENSSL_UNDER_AES
	"  " OPENSSL_WRAP OPENSSL_KEY(
	    "kek.bin") " -in key.bin -out wrapped-no-pad.bin\n\n" KEY_UNWRAP_TEXT,
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &key_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .data = &(const enum wrap_mechanism){WRAP_AES_NO_PAD},
    .check = key_unwrap_check,
    .run = key_unwrap_run,
};
