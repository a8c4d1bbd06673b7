/* user change-password */
#include "commands/cloudhsm-cli/commands.h"

#include "base/guess.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/cloudhsm-cli/user/password.h"
#include "commands/cloudhsm-cli/user/reply.h"
#include "commands/common/roles.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/user.h"

enum option { OPT_DEREGISTER_MFA = USER_PASSWORD_COUNT, OPT_DEREGISTER_QUORUM };

/* The service's help names a value; it is not known whether it asks for one. */
static const struct option_choice yes_or_no[] = {{.value = "true"}, {.value = "false"}};

#define DEREGISTER_OPTION(option_name, option_metavar, use)                                        \
	{                                                                                          \
		.name = (option_name), .type = OPTION_ENUM, .metavar = (option_metavar),           \
		.help = "Whether to remove the user's " use " public key, if there is one. The "   \
		    "option without a value means true",                                           \
		.choices = yes_or_no, .n_choices = ARRAY_LENGTH(yes_or_no), .flags = OPTION_BARE,  \
	}

static const struct option_spec options[] = {
    USER_PASSWORD_OPTIONS("Username of the user whose password to change"),
    [OPT_DEREGISTER_MFA] = DEREGISTER_OPTION("deregister-mfa", "DEREGISTER-MFA", "MFA"),
    [OPT_DEREGISTER_QUORUM] = DEREGISTER_OPTION("deregister-quorum", "DEREGISTER-QUORUM", "quorum"),
};

static bool is_true(const struct args *args, unsigned option)
{
	return args_choice(args, option) == 0;
}

static int change(struct connection *connection, const struct args *args, const char *username,
    enum user_role role, const struct secret *password, const struct quorum_approval *approval,
    struct error *err)
{
	const struct user_password_change change = {
	    .deregister_mfa = is_true(args, OPT_DEREGISTER_MFA),
	    .deregister_quorum = is_true(args, OPT_DEREGISTER_QUORUM),
	    .approval = approval,
	};

	if (args_has(args, OPT_DEREGISTER_MFA) || args_has(args, OPT_DEREGISTER_QUORUM))
		guess_record(GUESS_DEREGISTER_VALUE);
	return user_change_password(connection, username, role, password, &change, err);
}

const struct command command_user_change_password = {
    .path = "user change-password",
    .summary = "Change a user's password",
    .description =
	"Sets a new password for a user on every HSM in the cluster. Crypto users can change only "
	"their own password. Admins can also change the password of any user who isn't logged "
	"in. The command doesn't ask for the old password. Changing the password also "
	"unlocks a user who was locked after too many failed logins.\n\n"
	"The password must have " PASSWORD_TEXT ", and can't contain a colon. If you omit "
	"--password, the command prompts for the password twice, or fails if there is no "
	"terminal.\n\n"
	"If the user has multi-factor authentication (MFA), it stays enabled. However, that user's "
	"quorum registration is removed, so the user must register again. To turn off MFA, specify "
	"--deregister-mfa. To remove any user's quorum registration, specify "
	"--deregister-quorum.\n\n" APPROVAL_TEXT(
	    "user") " You don't need approval to change your own password.",
    OPTIONS(options),
    EXAMPLES({
	{"Change your own password",
	    "user change-password --username alice --role crypto-user --password N3wPassw0rd"},
	{"Change your password, and remove your quorum registration",
	    "user change-password --username alice --role crypto-user --password N3wPassw0rd "
	    "--deregister-quorum true"},
    }),
    .reply = &user_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .data = &(const struct user_password_kind){change},
    .run = user_password_run,
};
