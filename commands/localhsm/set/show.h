/* A setting that is given no value shows itself, and makes no estate. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_SET_SHOW_H
#define LOCALHSM_COMMANDS_LOCALHSM_SET_SHOW_H

#include "cli/command.h"

#define SHOW_DESCRIPTION                                                                           \
	"If you don't specify a value, the command prints the current setting. If the estate "     \
	"doesn't exist yet, it prints the default."

/* Opens the estate. If there is none, that of the host stays NULL. */
MUST_CHECK int setting_open_estate(struct command_context *context, struct error *err);
/* Answers with one member, which has the setting's name. */
MUST_CHECK int setting_show(
    struct command_context *context, const char *name, struct reply *reply, struct error *err);

#endif
