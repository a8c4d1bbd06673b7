/*
 * Implements registerQuorumPubKey, setMValue, and getMValue, which configure quorum authentication
 * for crypto officers.
 */
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"

enum { OPT_TYPE, OPT_NAME, OPT_TOKEN, OPT_SIGNATURE, OPT_PUBLIC_KEY };

static const struct option_choice types[] = {{"CO", NULL, (const char *const[]){"PCO", NULL}}};
static const struct option_spec register_options[] = {
    [OPT_TYPE] = {CMU_CHOICE("user type", "specifies the type", types, ARRAY_LENGTH(types))},
    [OPT_NAME] = {CMU_USER_NAME},
    [OPT_TOKEN] = {CMU_REQUIRED(OPTION_PATH, "token file", "contains up to 245 random bytes")},
    [OPT_SIGNATURE] = {CMU_REQUIRED(
	OPTION_PATH, "signature file", "contains the signature of the token file")},
    [OPT_PUBLIC_KEY] = {CMU_REQUIRED(
	OPTION_PATH, "public key file", "contains the public key in PEM format")},
};

static int register_key(struct cmu_call *call, struct error *err)
{
	return hsm_user_register(
	    call->connection, args_text(call->args, OPT_NAME), ROLE_ADMIN, call->data, err);
}

static int run_register(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct hsm_registration *registration = NULL;
	int rc = hsm_registration_read(args_text(args, OPT_TOKEN), args_text(args, OPT_SIGNATURE),
	    args_text(args, OPT_PUBLIC_KEY), &registration, err);

	if (rc == 0)
		rc = cmu_confirm_and_run(
		    &(struct cmu_call){context->app, args, reply, registration}, err);
	hsm_registration_free(registration);
	return rc;
}

const struct command cmu_register_key = {
    CMU_ENTRY("registerQuorumPubKey", "Register the key of the CO who is logged in",
	"registerQuorumPubKey CO admin admin.reg admin.reg.sig admin.pub"),
    .summary = "Registers a public key for quorum",
    .description = "Registers an RSA-2048 public key that the logged-in crypto officer (CO) will "
		   "use for quorum approvals. To prove that you have the private key, sign the "
		   "token file with 'openssl dgst -sha256 -sign'. If the CO uses two-factor "
		   "authentication, register the key with changePswd instead.",
    OPTIONS(register_options),
    .roles = BY_ADMIN,
    .data = CMU_STEP(register_key, .prints_success = true),
    .run = run_register,
};

enum { OPT_SERVICE, OPT_VALUE };

static const struct option_spec set_options[] = {
    [OPT_SERVICE] = {CMU_SERVICE},
    [OPT_VALUE] = {CMU_REQUIRED(OPTION_U64, "m value", "specifies how many COs must approve"),
	.min = QUORUM_MIN, .max = QUORUM_MAX},
};

static int set_value(struct cmu_call *call, struct error *err)
{
	return held_quorum_set_value(call->connection,
	    sdk3_service(args_choice(call->args, OPT_SERVICE)),
	    (unsigned)args_number(call->args, OPT_VALUE, 0), err);
}

static int run_set(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct cmu_call call = {context->app, args, reply};
	bool agreed = false;
	int rc = cmu_confirm(&call, &agreed, err);

	if (!agreed)
		return rc;
	reply_print(reply, "Setting M Value(%s) for %s on %zu nodes\n", args_text(args, OPT_VALUE),
	    args_text(args, OPT_SERVICE), cmu_target_count(call.app));
	return cmu_for_each_server(&call, err);
}

const struct command cmu_set_m_value = {
    CMU_ENTRY("setMValue", "Require two COs to approve user management", "setMValue 3 2"),
    .summary = "Sets the M value of a service",
    .description =
	"Sets the number of crypto officers (COs) who must approve an operation. The value must be "
	"from 2 to 8, and can't exceed the number of COs. Service 3 covers createUser, deleteUser, "
	"and changing another user's password. Service 4 covers setMValue itself. Before you can "
	"change service 3 a second time, you must set service 4 to at least the same value.\n\n"
	"Keep at least one more CO than the quorum requires. If too few COs remain, you "
	"permanently lose the ability to manage users.",
    OPTIONS(set_options),
    .roles = BY_ADMIN,
    .data = CMU_STEP(set_value, .recovery = CMU_RETRY_IGNORE_ABORT),
    .run = run_set,
};

static const struct option_spec get_options[] = {[OPT_SERVICE] = {CMU_SERVICE}};

static int get_value(struct cmu_call *call, struct error *err UNUSED)
{
	int choice = args_choice(call->args, OPT_SERVICE);

	reply_print(call->reply, "MValue of service %s[%s] on server %zu : [%u]\n",
	    sdk3_services[choice].value, sdk3_services[choice].help, call->server->number,
	    call->status.quorum[sdk3_service(choice)]);
	return 0;
}

const struct command cmu_get_m_value = {
    CMU_ENTRY("getMValue", "Show the quorum value for user management", "getMValue 3"),
    .summary = "Gets the M value of a service",
    .description = "Shows the number of crypto officers (COs) who must approve a service's "
		   "operations on each HSM. A value of 1 means that no quorum is required.",
    OPTIONS(get_options),
    .roles = BY_ADMIN,
    .data = CMU_STEP(get_value),
    .run = cmu_run,
};
