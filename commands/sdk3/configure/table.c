/* Defines the Client SDK 3 'configure' program and its man page. */
#include "commands/programs.h"

#include "commands/common/journal-entry.h"
#include "commands/sdk3/configure/configure.h"
#include "commands/sdk3/sdk3.h"
#include "localhsm/cluster-info.h"
#include "localhsm/config-sdk3.h"

static const struct command *const commands[] = {&configure_command};

static const struct manual_section sections[] = {
    {"ENVIRONMENT", SDK3_ENVIRONMENT},
    {"FILES", CONFIG_SDK3_CLIENT "\tThe configuration file for key_mgmt_util, stored on the client "
				 "host.\n" CONFIG_SDK3_SERVERS
				 "\tThe list of HSMs that cloudhsm_mgmt_util connects to, stored "
				 "on the client host.\n" CLUSTER_INFO_FILE
				 "\tThe addresses of the HSMs that key_mgmt_util has discovered."},
};

const struct program configure = {
    .name = "configure",
    .version = "configure " SDK3_VERSION,
    .notice = SDK3_NOTICE,
    .about = "Configure key_mgmt_util and cloudhsm_mgmt_util, the tools of Client SDK 3",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .record = record_in_journal,
    .manual = sections,
    .n_manual = ARRAY_LENGTH(sections),
};
