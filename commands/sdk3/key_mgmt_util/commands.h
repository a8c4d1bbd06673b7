/* Declares the commands of key_mgmt_util. */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_COMMANDS_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_COMMANDS_H

#include "cli/command.h"

#define COMMAND(name) extern const struct command name;
#include "commands/sdk3/key_mgmt_util/commands.def"
#undef COMMAND

#endif
