/*
 * Implements loginHSM, createUser, and changePswd, which all accept a password and optional
 * two-factor authentication.
 */
#include "base/guess.h"
#include "base/secret.h"
#include "cli/new-password.h"
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"
#include "commands/sdk3/cloudhsm_mgmt_util/dialect.h"

#include <stdlib.h>

enum { OPT_TYPE, OPT_NAME, OPT_PASSWORD, OPT_HIDDEN, OPT_2FA };

static const struct option_spec options[] = {
    [OPT_TYPE] = {CMU_REQUIRED(OPTION_STRING, "user type", "specifies the type, such as CO or CU")},
    [OPT_NAME] = {CMU_USER_NAME},
    [OPT_PASSWORD] = {CMU_OPTIONAL(OPTION_SECRET, "password", "specifies the password"),
	.one_of = 1},
    [OPT_HIDDEN] = {.name = "hpswd", .help = "asks for the password, and hides it", .one_of = 1},
    [OPT_2FA] = {.name = "2fa",
	.type = OPTION_PATH,
	.flags = OPTION_WRITTEN,
	.metavar = "authdata",
	.help = "writes the digests of two-factor authentication to this file"},
};

struct credentials {
	const char *name;
	enum user_role role;
	struct secret password;
	struct hsm_account *account; /* The user record with the new password. NULL for loginHSM. */
	/*
	 * The error from validating the username, user type, or password, if any. It is saved so
	 * that it can be printed once for each HSM. If there is an error, 'account' is NULL.
	 */
	struct error deferred_error;
	struct authdata *authdata;
};

static void credentials_done(struct credentials *credentials)
{
	secret_done(&credentials->password);
	hsm_account_free(credentials->account);
	authdata_free(credentials->authdata);
}

static int ask_password(
    const struct cmu_call *call, const struct cmu_prompts *prompts, struct error *err)
{
	struct credentials *credentials = call->data;
	struct secret again = SECRET_INIT;
	int rc = reply_ask(call->reply, prompts->first, true, &credentials->password, err);

	if (rc != 0 || !prompts->second)
		return rc;
	rc = reply_ask(call->reply, prompts->second, true, &again, err);
	if (rc == 0 && !secret_equal(&again, &credentials->password))
		rc = error_raise(err, ERR_PASSWORD_MISMATCH);
	secret_done(&again);
	return rc;
}

static int read_password(
    const struct cmu_call *call, const struct cmu_prompts *prompts, struct error *err)
{
	struct credentials *credentials = call->data;

	credentials->name = args_text(call->args, OPT_NAME);
	if (args_has(call->args, OPT_HIDDEN))
		return ask_password(call, prompts, err);
	return secret_copy(&credentials->password, args_secret(call->args, OPT_PASSWORD)) == 0
		   ? 0
		   : error_raise(err, ERR_MEMORY);
}

static int write_digests(const struct cmu_app *app, const char *path, struct error *err)
{
	struct connection **connections = calloc(app->n_servers, sizeof(struct connection *));
	size_t count = 0;
	int rc;

	if (!connections)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < app->n_servers; i++) {
		if (cmu_is_target(app, &app->servers[i]))
			connections[count++] = app->servers[i].connection;
	}
	rc = authdata_write(connections, count, path, err);
	free(connections);
	return rc;
}

static int read_second_factor(const struct cmu_call *call, struct error *err)
{
	struct credentials *credentials = call->data;
	const char *path = args_text(call->args, OPT_2FA);
	struct secret answer = SECRET_INIT;
	const char *question;
	int rc;

	if (!path)
		return 0;
	rc = write_digests(call->app, path, err);
	if (rc != 0)
		return rc;
	question =
	    cmu_dialect(call->app)->ask_to_sign(call->reply, path, credentials->account != NULL);
	rc = reply_ask(call->reply, question, false, &answer, err);
	if (rc == 0)
		rc = authdata_read(answer.len > 0 ? secret_text(&answer) : path,
		    credentials->account != NULL, &credentials->authdata, err);
	secret_done(&answer);
	return rc;
}

static int log_in(struct cmu_call *call, struct error *err)
{
	const struct credentials *credentials = call->data;

	return hsm_login(call->connection, credentials->name, credentials->role,
	    &credentials->password, credentials->authdata, err);
}

static int run_login(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	static const struct cmu_prompts prompts = {"Enter password:"};
	struct credentials credentials = {0};
	struct cmu_call call = {context->app, args, reply, &credentials};
	int rc = sdk3_role(args_text(args, OPT_TYPE), &credentials.role, err);

	if (rc == 0)
		rc = read_password(&call, &prompts, err);
	if (rc == 0)
		rc = read_second_factor(&call, err);
	if (rc == 0) {
		reply_print(reply, "\n");
		rc = cmu_for_each_server(&call, err);
	}
	credentials_done(&credentials);
	return rc;
}

const struct command cmu_login = {
    CMU_ENTRY("loginHSM", "Log in as the first CO", "loginHSM CO admin Passw0rd!"),
    .summary = "Login to the HSMs",
    .description =
	"Logs in to each HSM as a user of type CO, PCO, CU, or PRECO. Each HSM counts failed "
	"logins separately, and locks the user out after more than five. Before a cluster is "
	"activated, log in as the PRECO user 'admin' with the password 'password'.\n\n"
	"With -2fa, the command writes a JSON file that contains a Digest field for each HSM, and "
	"then waits for you to sign the digests. Decode each digest from base64, and sign it with "
	"'openssl pkeyutl -sign -pkeyopt digest:sha256'. Put each base64-encoded signature in the "
	"Signature field, and then enter the path of the file.",
    OPTIONS(options),
    .data = CMU_STEP(log_in, .prints_success = true, .skips_faults = true),
    .flags = COMMAND_LOGIN,
    .run = run_login,
};

/*
 * Newer releases of cloudhsm_mgmt_util let each HSM validate a command's arguments. To simulate
 * that, this function saves the validation error 'rc' to be reported for each HSM later, and
 * returns 0. When simulating an older release, it returns 'rc' unchanged.
 */
static int defer_error(const struct cmu_call *call, int rc, struct error *err)
{
	struct credentials *credentials = call->data;

	if (rc == 0 || !cmu_dialect(call->app)->servers_check_input || !sdk3_code_of(rc))
		return rc;
	credentials->deferred_error = *err;
	error_clear(err);
	return 0;
}

static int read_account(
    const struct cmu_call *call, const struct cmu_prompts *prompts, struct error *err)
{
	struct credentials *credentials = call->data;
	int rc = defer_error(
	    call, sdk3_role(args_text(call->args, OPT_TYPE), &credentials->role, err), err);

	if (rc == 0)
		rc = read_password(call, prompts, err);
	if (rc != 0 || credentials->deferred_error.code != ERR_OK)
		return rc;
	rc = hsm_account_new(call->app->base.host.client, credentials->name, credentials->role,
	    &credentials->password, &credentials->account, err);
	return defer_error(call, rc, err);
}

static void announce(const struct cmu_call *call, const char *action)
{
	reply_print(call->reply, "%s %s(%s) on %zu nodes\n", action,
	    args_text(call->args, OPT_NAME), args_text(call->args, OPT_TYPE),
	    cmu_target_count(call->app));
}

/* Implements the steps that createUser and changePswd have in common. */
static int set_password(struct command_context *context, struct cmu_call call, const char *action,
    const struct cmu_prompts *prompts, struct error *err)
{
	const bool announces_first = cmu_dialect(call.app)->announces_before_2fa;
	struct credentials credentials = {0};
	bool agreed = false;
	int rc;

	call.data = &credentials;
	rc = read_account(&call, prompts, err);
	if (rc == 0)
		rc = cmu_confirm(&call, &agreed, err);
	if (agreed && announces_first)
		announce(&call, action);
	if (agreed && credentials.account)
		rc = read_second_factor(&call, err);
	if (agreed && rc == 0 && !announces_first)
		announce(&call, action);
	if (agreed && rc == 0) {
		rc = cmu_for_each_server(&call, err);
		new_password_advise(context, NULL, &credentials.password);
	}
	credentials_done(&credentials);
	return rc;
}

typedef int account_fn(struct connection *connection, const struct hsm_account *account,
    const struct authdata *authdata, struct error *err);

static int send_account(const struct cmu_call *call, account_fn *send, struct error *err)
{
	const struct credentials *credentials = call->data;
	int rc;

	if (!credentials->account) {
		*err = credentials->deferred_error;
		return (int)err->code;
	}
	rc = send(call->connection, credentials->account, credentials->authdata, err);
	if (rc == 0 && cmu_dialect(call->app)->prints_password_success)
		cmu_print_success(call);
	return rc;
}

static int create(struct cmu_call *call, struct error *err)
{
	int rc = send_account(call, hsm_user_create, err);

	if (rc == 0)
		guess_record(GUESS_CMU_USER_ID);
	return rc;
}

static int run_create(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	return set_password(context, (struct cmu_call){context->app, args, reply}, "Creating User",
	    &cmu_dialect(context->app)->create, err);
}

const struct command cmu_create_user = {
    CMU_ENTRY("createUser", "Create a crypto user", "createUser CU carol carol_pass"),
    .summary = "Creates a user",
    .description = "Creates a crypto officer (CO) or crypto user (CU) on each HSM. Each HSM "
		   "assigns its lowest unused user ID. The name must have 1 to 31 letters, digits, "
		   "or underscores. The password must have 7 to 32 characters.\n\n"
		   "To require two-factor authentication for a new CO, specify -2fa. Sign the "
		   "digests in the file as described for loginHSM. Also put the CO's RSA-2048 "
		   "public key, in PEM format, in the file's PublicKey field.",
    OPTIONS(options),
    .roles = BY_ADMIN,
    .data = CMU_STEP(create, .recovery = CMU_RETRY_IGNORE_ABORT, .is_recovery_known = true,
	.action = "creating user"),
    .run = run_create,
};

static int change(struct cmu_call *call, struct error *err)
{
	return send_account(call, hsm_user_change_password, err);
}

static int run_change(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	return set_password(context, (struct cmu_call){context->app, args, reply},
	    "Changing password for", &cmu_dialect(context->app)->change, err);
}

const struct command cmu_change_password = {
    CMU_ENTRY("changePswd", "Give a user a new password", "changePswd CU bob new_password"),
    .summary = "Changes the password of a user",
    .description =
	"Changes a user's password on each HSM, and unlocks the user. Any user can change their "
	"own password. A crypto officer (CO) can also change the password of any user who isn't "
	"logged in. Changing the PRECO user's password activates the cluster.\n\n"
	"To add or replace a CO's key for two-factor authentication, specify -2fa as described for "
	"createUser. If you omit -2fa for a CO who uses two-factor authentication, it is turned "
	"off. The CO's registered quorum key is then also removed.",
    OPTIONS(options),
    .roles = CMU_ANY_LOGIN,
    .data = CMU_STEP(change, .recovery = CMU_RETRY_IGNORE_ABORT),
    .run = run_change,
};
