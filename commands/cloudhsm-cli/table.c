/* cloudhsm-cli: its commands, in the order of its help. */
#include "commands/programs.h"

#include "commands/cloudhsm-cli/advice/advice.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/commands.h"
#include "commands/common/annotate.h"

static const struct command *const commands[] = {
#define COMMAND(name) &(name),
#include "commands/cloudhsm-cli/commands.def"
#undef COMMAND
};

static const struct command_group groups[] = {
    {"cluster", "Manage a cluster and its HSMs"},
    {"cluster mtls", "Manage mutual TLS between clients and the HSM cluster"},
    {"crypto", "Sign and verify with keys in the HSM cluster"},
    {"crypto sign", "Sign data with a private key"},
    {"crypto verify", "Verify a signature with a public key"},
    {"key", "Manage keys in the HSM cluster"},
    {"key generate-asymmetric-pair", "Generate an asymmetric key pair"},
    {"key generate-symmetric", "Generate a symmetric key"},
    {"key import", "Import a key"},
    {"key unwrap", "Unwrap a key into the HSM cluster"},
    {"key wrap", "Wrap a key out of the HSM cluster"},
    {"quorum", "Manage quorum authentication in your cluster"},
    {"quorum token-sign", "Manage quorum tokens and values of the token-sign strategy"},
    {"user", "Manage users in your cluster"},
    {"user change-mfa", "Change a user's Mfa Strategy"},
    {"user change-quorum", "Change a user's Quorum Strategy"},
    {"user change-quorum token-sign", "Change a user's quorum public key"},
};

const struct program cloudhsm_cli = {
    .name = "cloudhsm-cli",
    .version = "cloudhsm-cli " SDK_VERSION,
    .notice = "This is localhsm " LOCALHSM_VERSION ", a simulation of AWS CloudHSM on this "
	      "machine: no real HSM is reached",
    .about = "Manage users and keys in AWS CloudHSM clusters that localhsm simulates",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .groups = groups,
    .n_groups = ARRAY_LENGTH(groups),
    .mistakes = mistakes,
    .n_mistakes = MISTAKES,
    .repl_prompt = APP_PROMPT,
    .prepare = app_prepare,
    .advise = advise,
    .describe_reader = app_describe_reader,
    .annotate = annotate_clusters,
    .finish = app_finish,
    .record = app_record,
    .prompt = app_prompt,
    .history_path = app_history_path,
    .first_step = app_first_step,
    .manual = manual_sections,
    .n_manual = MANUAL_SECTIONS,
};
