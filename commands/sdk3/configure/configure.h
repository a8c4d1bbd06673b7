/* Declares the only command of the Client SDK 3 'configure' program. */
#ifndef LOCALHSM_COMMANDS_SDK3_CONFIGURE_CONFIGURE_H
#define LOCALHSM_COMMANDS_SDK3_CONFIGURE_CONFIGURE_H

extern const struct command configure_command;

#endif
