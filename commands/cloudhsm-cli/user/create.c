/* user create */
#include "commands/cloudhsm-cli/commands.h"

#include "commands/cloudhsm-cli/options.h"
#include "commands/cloudhsm-cli/user/password.h"
#include "commands/cloudhsm-cli/user/reply.h"
#include "commands/common/roles.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/user.h"

static const struct option_spec options[] = {
    USER_PASSWORD_OPTIONS("Username of the new user, with " USERNAME_TEXT " letters, digits, or "
	"underscores"),
};

static int create(struct connection *connection, const struct args *args UNUSED,
    const char *username, enum user_role role, const struct secret *password,
    const struct quorum_approval *approval, struct error *err)
{
	return user_create(connection, username, role, password, approval, err);
}

const struct command command_user_create = {
    .path = "user create",
    .summary = "Create a new user",
    .description =
	"Creates a user on every HSM in the cluster. Only admins can run this command.\n\n"
	"The username must have " USERNAME_TEXT " characters, and can contain only letters, "
	"digits, and underscores. Usernames are case-insensitive, and are stored in lowercase. The "
	"password must have " PASSWORD_TEXT ", and can't contain a colon. If you omit --password, "
	"the command prompts for the password twice, or fails if there is no terminal.\n\n"
	"If a user is missing from some HSMs, 'user list' shows the user's cluster-coverage as "
	"\"inconsistent\". To fix this, create the user again with the same role and "
	"password.\n\n" APPROVAL_TEXT("user"),
    OPTIONS(options),
    EXAMPLES({
	{"Create a crypto user",
	    "user create --username carol --role crypto-user --password Passw0rd!"},
	{"Create a second admin",
	    "user create --username officer2 --role admin --password Passw0rd!"},
    }),
    .reply = &user_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN,
    .data = &(const struct user_password_kind){create},
    .run = user_password_run,
};
