/* localhsm: its commands, in the order of its help. */
#include "commands/programs.h"

#include "commands/localhsm/app.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/commands.h"

static const struct command *const commands[] = {
#define COMMAND(name) &(name),
#include "commands/localhsm/commands.def"
#undef COMMAND
};

static const struct command_group groups[] = {
    {"snapshot", "Save the estate to a file, and load it again"},
    {"clock", "Show and set the time of the estate"},
    {"fault", "Give HSMs faults, and clear them"},
    {"set", "Change a setting of the estate"},
    {"set journal", "Turn the command journal on or off"},
    {"set lag", "Choose how long the control plane takes"},
    {"set password-cost", "Choose how long it takes to check a password"},
    {"set sdk3-dialect", "Choose which builds of the tools of Client SDK 3 are imitated"},
    {"set strict", "Choose whether to refuse what only localhsm accepts"},
};

static const struct example start[] = {
    {"Make a cluster, ready for use", "localhsm up"},
    {"Log in to it, and make users and keys", "cloudhsm-cli interactive"},
    {"Show clusters and HSMs", "localhsm status"},
};

static const struct mistake mistakes[] = {
    {"audit", "audit-log"},
    {"diff", "compare"},
    {"migrate", "plan"},
    {"cloudtrail", "api-log"},
    {"time", "clock show"},
    {"save", "snapshot save"},
    {"restore", "snapshot load"},
    {"reset", "destroy --yes"},
    {"clock forward", "clock advance --by 10m"},
    {"start", "up"},
    {"init", "up"},
    {"create", "up"},
    {"stop", "down"},
    {"list", "status"},
    {"ls", "status"},
    {"create-cluster", "cloudhsmv2 create-cluster"},
    {"describe-clusters", "cloudhsmv2 describe-clusters"},
    {"cloudhsm create-cluster", "cloudhsmv2 create-cluster"},
    {"cloudhsm describe-clusters", "cloudhsmv2 describe-clusters"},
    {"invite", "share --invitation FILE"},
    {"unshare", "leave"},
    {"exec", "run"},
    {"server", "serve"},
    {"endpoint", "serve"},
    {"cloudwatch", "metrics"},
};

const struct program localhsm = {
    .name = "localhsm",
    .version = "localhsm " LOCALHSM_VERSION,
    .about = "An AWS CloudHSM estate on this machine",
    .start = start,
    .n_start = ARRAY_LENGTH(start),
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .groups = groups,
    .n_groups = ARRAY_LENGTH(groups),
    .mistakes = mistakes,
    .n_mistakes = ARRAY_LENGTH(mistakes),
    .settings = app_settings,
    .prepare = app_prepare,
    .finish = app_finish,
    .record = app_record,
    .exception_name = aws_exception_name,
    .manual = manual_sections,
    .n_manual = MANUAL_SECTIONS,
};
