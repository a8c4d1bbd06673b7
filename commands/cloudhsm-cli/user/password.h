/* Declares the options and code that 'user create' and 'user change-password' share. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_USER_PASSWORD_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_USER_PASSWORD_H

#include "base/attributes.h"
#include "cli/command.h"
#include "localhsm/user.h"

struct args;
struct connection;
struct quorum_approval;
struct secret;

/*
 * Defines the options that 'user create' and 'user change-password' share. 'user_text' is the help
 * text for --username.
 */
#define USER_PASSWORD_OPTIONS(user_text)                                                           \
	[USER_CLUSTER_ID] = CLUSTER_ID_OPTION, [USER_USERNAME] = USERNAME_OPTION(user_text),       \
	[USER_ROLE] = ROLE_OPTION, [USER_PASSWORD] = NEW_PASSWORD_OPTION,                          \
	[USER_APPROVAL] = APPROVAL_OPTION

enum user_password_option {
	USER_CLUSTER_ID,
	USER_USERNAME,
	USER_ROLE,
	USER_PASSWORD,
	USER_APPROVAL,
	USER_PASSWORD_COUNT,
};

/*
 * Creates a user or changes a user's password. 'args' provides any options that are specific to the
 * command.
 */
typedef int user_password_fn(struct connection *connection, const struct args *args,
    const char *username, enum user_role role, const struct secret *password,
    const struct quorum_approval *approval, struct error *err);

/*
 * Tells user_password_run() which operation to perform: creating a user, or changing a password.
 * Each command stores this struct in its 'data' field.
 */
struct user_password_kind {
	user_password_fn *give;
};

/* Runs 'user create' or 'user change-password', and outputs the user's name and role. */
MUST_CHECK int user_password_run(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err);

#endif
