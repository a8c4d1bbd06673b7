/* Implements the deleteKey command of key_mgmt_util. */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "commands/sdk3/key_mgmt_util/dialect.h"
#include "commands/sdk3/key_mgmt_util/options.h"

static int delete_key(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct kmu_app *app = context->app;
	int rc = key_delete(app->connection, KEY_HANDLE(kmu_number(args, "k")), err);

	if (rc == 0)
		kmu_print_success(app, reply);
	else if (rc == ERR_KEY_NOT_SINGLE)
		app->call.name = kmu_dialect(app)->missing_key_call;
	return rc;
}

const struct command kmu_delete_key = {
    .path = "deleteKey",
    .summary = "Delete Key",
    .description = "Deletes one of your keys from all HSMs. Deleting one key of a key pair doesn't "
		   "delete the other key.",
    OPTIONS_OF(HANDLE_OPTION("k", "the key")),
    EXAMPLE("Delete key 7", "deleteKey -k 7"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3DeleteKey", KMU_NODES),
    .run = delete_key,
};
