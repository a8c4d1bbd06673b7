/*
 * Prints the success or error message and the "Command Result" line that end each lunash command's
 * output.
 */
#include "commands/classic/lunash/app.h"

/* Returns true if the current command erased (zeroized) the HSM. */
static bool has_zeroized(const struct lunash_app *app)
{
	struct error ignored = ERROR_INIT;
	struct luna_appliance now;

	return app->appliance.is_initialized &&
	       luna_appliance_get(app->store, app->so.serial, &now, &ignored) == 0 &&
	       !now.is_initialized;
}

/*
 * Returns the error text to print for a failed command. If we know the return code that a real Luna
 * appliance prints for the error, returns that code. Otherwise, returns localhsm's own message.
 */
static const char *reason(const struct lunash_app *app, const struct error *err)
{
	if (app->is_unknown_client)
		return "C000040A : RC_OBJECT_NOT_IN_LIST";
	if (err->code != ERR_LUNA_PIN)
		return err->text;
	return has_zeroized(app) ? "30000F : LUNA_RET_SO_LOGIN_FAILURE_THRESHOLD"
				 : "A00000 : LUNA_RET_UM_PIN_INCORRECT";
}

void lunash_trailer(struct command_context *context, const struct command *command,
    struct reply *reply, const struct error *err)
{
	const struct lunash_app *app = context->app;

	/*
	 * Print nothing for a built-in shell command, or if the appliance is missing or
	 * unreachable.
	 */
	if (!command->data || app->so.serial == 0 || !app->appliance.is_reachable)
		return;
	if (!err) {
		if (command->needs & LUNASH_PRINTS_SUCCESS)
			reply_print(reply, "\n'%s' successful.\n", command->path);
		reply_print(reply, "\nCommand Result : 0 (Success)\n");
		return;
	}
	reply_print(reply, "\nError:  '%s' failed. (%s)\n", command->path, reason(app, err));
	if (app->is_unknown_client)
		reply_print(reply, "\nError:  Specified client does not exist.\n");
	reply_print(reply, "\nCommand Result : 65535 (Luna Shell execution)\n");
	reply_refused(reply);
}
