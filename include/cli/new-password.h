/* Points out stray characters (see base/stray.h) in a password that a command sets. */
#ifndef LOCALHSM_CLI_NEW_PASSWORD_H
#define LOCALHSM_CLI_NEW_PASSWORD_H

struct command_context;
struct secret;

/*
 * Queues a hint if the password has stray characters. The hint is shown only if the command
 * succeeds. If the command sets several passwords, 'username' says whose password this is.
 * Otherwise, it is NULL.
 */
void new_password_advise(
    struct command_context *context, const char *username, const struct secret *password);

#endif
