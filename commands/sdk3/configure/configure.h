/* The only command of configure. */
#ifndef LOCALHSM_COMMANDS_SDK3_CONFIGURE_CONFIGURE_H
#define LOCALHSM_COMMANDS_SDK3_CONFIGURE_CONFIGURE_H

extern const struct command configure_command;

#endif
