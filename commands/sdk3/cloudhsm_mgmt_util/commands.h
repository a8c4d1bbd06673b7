/* Declares the commands of cloudhsm_mgmt_util, and the macros that are used to define them. */
#ifndef LOCALHSM_COMMANDS_SDK3_CLOUDHSM_MGMT_UTIL_COMMANDS_H
#define LOCALHSM_COMMANDS_SDK3_CLOUDHSM_MGMT_UTIL_COMMANDS_H

#include "commands/sdk3/cloudhsm_mgmt_util/app.h"

#define CMU_ENTRY(name, explanation, line)                                                         \
	.path = (name), .style = ANSWER_LINES,                                                     \
	.examples = &(const struct example){explanation, line}, .n_examples = 1

#define CMU_OPTIONAL(kind, name, text)                                                             \
	.type = (kind), .metavar = (name), .help = (text), .flags = OPTION_POSITIONAL
#define CMU_REQUIRED(kind, name, text) CMU_OPTIONAL(kind, name, text) | OPTION_REQUIRED
#define CMU_NUMBER(name, text) CMU_REQUIRED(OPTION_U64, name, text), .max = UINT32_MAX
#define CMU_CHOICE(name, text, table, count)                                                       \
	CMU_REQUIRED(OPTION_ENUM, name, text), .choices = (table), .n_choices = (count)
#define CMU_HANDLE CMU_REQUIRED(OPTION_U64, "key handle", "specifies the key"), .max = INT64_MAX
#define CMU_USER_ID CMU_NUMBER("user id", "specifies the user, as listUsers shows it")
#define CMU_USER_NAME CMU_REQUIRED(OPTION_STRING, "user name", "specifies the user")
#define CMU_SERVICE CMU_CHOICE("service", "specifies the service", sdk3_services, SDK3_CO_SERVICES)
#define CMU_OUTPUT                                                                                 \
	CMU_OPTIONAL(OPTION_PATH, "output file", "writes the output to this file") | OPTION_WRITTEN

extern const struct command cmu_start;
#define COMMAND(name) extern const struct command name;
#include "commands/sdk3/cloudhsm_mgmt_util/commands.def"
#undef COMMAND

#endif
