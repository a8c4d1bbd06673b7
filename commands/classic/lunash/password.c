/* Implements the lunash commands that log in, log out, and set the password of each role. */
#include "commands/classic/lunash/app.h"

#include "base/guess.h"

#define OLD_OPTION SECRET_OPTION("oldpw", "current password")
#define NEW_OPTION SECRET_OPTION("newpw", "new password")
#define CU_OPTION                                                                                  \
	{.name = "cu",                                                                             \
	    .type = OPTION_FLAG,                                                                   \
	    .help = "applies to the Crypto User, not the Crypto Officer"}

static int ask_new(struct lunash_app *app, struct error *err)
{
	return lunash_ask_new(app, "newpw", "a new password", &app->new_password, err);
}

static int log_in_with(
    struct lunash_app *app, const char *option, struct luna_so *so, struct error *err)
{
	int rc = lunash_ask_so(app, option, err);

	return rc == 0 ? luna_so_login(app->store, app->so.serial, &app->password, so, err) : rc;
}

static int login(struct lunash_app *app, struct error *err)
{
	return log_in_with(app, "password", &app->so, err);
}

const struct command lunash_hsm_login = {
    .path = "hsm login",
    .summary = "Log in as the HSM Administrator",
    .description =
	"Logs in as the HSM Administrator, also called the security officer (SO), for the current "
	"session. Three consecutive wrong passwords erase (zeroize) the HSM, so lunash asks for "
	"confirmation before the last attempt. On the lunash command line, you can put another "
	"command after 'hsm login' to run it while logged in.",
    OPTIONS_OF(SECRET_OPTION("password", "password of the HSM Administrator")),
    EXAMPLE("Log in", "hsm login -password so-password"),
    .flags = COMMAND_LEADS | COMMAND_LOGIN,
    ACTION(login, LUNASH_PRINTS_SUCCESS),
};

static int logout(struct lunash_app *app, struct error *err UNUSED)
{
	app->so.epoch = 0;
	return 0;
}

const struct command lunash_hsm_logout = {
    .path = "hsm logout",
    .summary = "Log out the HSM Administrator",
    .description = "Logs out the HSM Administrator.",
    EXAMPLE("Log out", "hsm logout"),
    ACTION(logout, LUNASH_PRINTS_SUCCESS),
};

static int change_so(struct lunash_app *app, struct error *err)
{
	struct luna_so so;
	int rc = log_in_with(app, "oldpw", &so, err);

	if (rc == 0)
		rc = ask_new(app, err);
	return rc == 0 ? luna_so_set_password(app->store, &so, &app->new_password, err) : rc;
}

const struct command lunash_hsm_change_pw = {
    .path = "hsm changePw",
    .summary = "Change the HSM Administrator's password",
    .description = "Changes the password of the HSM Administrator. A wrong current password counts "
		   "as a failed login.",
    OPTIONS_OF(OLD_OPTION, NEW_OPTION),
    EXAMPLE("Change the password", "hsm changePw -oldpw so-password -newpw another-one"),
    ACTION(change_so, LUNASH_PRINTS_SUCCESS),
};

static enum luna_role role_of(const struct lunash_app *app)
{
	return args_has_by_name(app->args, "cu") ? LUNA_CRYPTO_USER : LUNA_CRYPTO_OFFICER;
}

static int change_pin(struct lunash_app *app, struct error *err)
{
	int rc =
	    lunash_ask(app, "oldpw", "the current password for the partition", &app->password, err);

	if (rc == 0)
		rc = ask_new(app, err);
	if (rc == 0)
		rc = luna_partition_change_pin(app->store, app->partition.serial, role_of(app),
		    &app->password, &app->new_password, err);
	return rc;
}

const struct command lunash_partition_change_pw = {
    .path = "partition changePw",
    .summary = "Change the password of a partition",
    .description = "Changes the password (PIN) that clients use to log in to a partition. A wrong "
		   "current password counts as a failed login.",
    OPTIONS_OF(PARTITION_OPTION, CU_OPTION, OLD_OPTION, NEW_OPTION),
    EXAMPLE("Change the PIN",
	"partition changePw -partition partition1 -oldpw password -newpw another-one"),
    ACTION(change_pin, LUNASH_PARTITION | LUNASH_PRINTS_SUCCESS),
};

static int set_pin(struct lunash_app *app, enum luna_role role, struct error *err)
{
	int rc = lunash_ask_new(app, "password", "a new password", &app->password, err);

	if (rc == 0)
		rc = luna_partition_reset_pin(
		    app->store, &app->so, app->partition.serial, role, &app->password, err);
	return rc;
}

static int reset_pin(struct lunash_app *app, struct error *err)
{
	if (role_of(app) == LUNA_CRYPTO_USER && !app->partition.has_crypto_user)
		return error_raise(err, ERR_LUNA_NO_ROLE, "Crypto User");
	return set_pin(app, role_of(app), err);
}

const struct command lunash_partition_reset_pw = {
    .path = "partition resetPw",
    .summary = "Reset the password of a partition",
    .description = "Sets a new partition password (PIN) without requiring the old one, and unlocks "
		   "the role if it is locked out. HSM policy 15 (SO can reset partition PIN) must "
		   "be on. The HSM Administrator must be logged in.",
    OPTIONS_OF(PARTITION_OPTION, CU_OPTION, SECRET_OPTION("password", "new password")),
    EXAMPLE("Unlock a partition", "partition resetPw -partition partition1 -password another-one"),
    ACTION(reset_pin, LUNASH_SO | LUNASH_PARTITION | LUNASH_PRINTS_SUCCESS),
};

static int create_user(struct lunash_app *app, struct error *err)
{
	if (app->partition.has_crypto_user)
		return error_raise(err, ERR_LUNA_EXISTS, "The partition has a Crypto User already");
	guess_record(GUESS_LUNA_CRYPTO_USER);
	return set_pin(app, LUNA_CRYPTO_USER, err);
}

const struct command lunash_partition_create_user = {
    .path = "partition createUser",
    .summary = "Create the Crypto User of a partition",
    .description = "Creates the Crypto User role, which can use keys but can't create, modify, or "
		   "delete them. The HSM Administrator must be logged in.",
    OPTIONS_OF(PARTITION_OPTION, SECRET_OPTION("password", "password of the Crypto User")),
    EXAMPLE("Create the Crypto User",
	"partition createUser -partition partition1 -password user-password"),
    ACTION(create_user, LUNASH_SO | LUNASH_PARTITION | LUNASH_PRINTS_SUCCESS),
};

static int init_auditor(struct lunash_app *app, struct error *err)
{
	int rc = lunash_proceed(app, err,
	    "CAUTION:  This command initializes the Audit role.\n"
	    "          Type 'proceed' to continue, or 'quit' to quit now.\n");

	if (rc == 0)
		rc = lunash_ask_new(
		    app, "password", "a password for the auditor", &app->password, err);
	return rc == 0 ? luna_auditor_init(app->store, app->so.serial, &app->password, err) : rc;
}

const struct command lunash_audit_init = {
    .path = "audit init",
    .summary = "Initialize the Audit role",
    .description = "Creates the Audit role, or replaces its password. The auditor is independent "
		   "of the HSM Administrator, and isn't erased by a factory reset.",
    OPTIONS_OF(SECRET_OPTION("password", "password of the auditor"), FORCE_OPTION),
    EXAMPLE("Create the auditor", "audit init -password audit-password -force"),
    ACTION(init_auditor, LUNASH_PRINTS_SUCCESS),
};

static int change_auditor(struct lunash_app *app, struct error *err)
{
	int rc = lunash_ask(app, "oldpw", "the auditor's password", &app->password, err);

	if (rc == 0)
		rc = luna_auditor_login(app->store, app->so.serial, &app->password, err);
	if (rc == 0)
		rc = ask_new(app, err);
	return rc == 0 ? luna_auditor_init(app->store, app->so.serial, &app->new_password, err)
		       : rc;
}

const struct command lunash_audit_change_pw = {
    .path = "audit changePwd",
    .summary = "Change the auditor's password",
    .description = "Changes the password of the auditor.",
    OPTIONS_OF(OLD_OPTION, NEW_OPTION),
    EXAMPLE("Change the password", "audit changePwd -oldpw audit-password -newpw another-one"),
    ACTION(change_auditor, LUNASH_PRINTS_SUCCESS),
};
