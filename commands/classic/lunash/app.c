/*
 * Prepares and runs a lunash command. Finds the appliance and the partition, and checks the login.
 */
#include "commands/classic/lunash/app.h"

#include "localhsm/estate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int load_appliance(struct lunash_app *app, struct error *err)
{
	const char *name = getenv("LOCALHSM_LUNA");
	int rc = host_open_estate(&app->host, false, err);

	if (rc != 0)
		return rc;
	app->store = estate_store(app->host.estate);
	if (app->so.serial != 0)
		rc = luna_appliance_get(app->store, app->so.serial, &app->appliance, err);
	else
		rc = luna_appliance_find(
		    app->store, name && *name ? name : NULL, &app->appliance, err);
	if (rc != 0)
		return rc;
	app->so.serial = app->appliance.serial;
	return luna_appliance_check_reachable(&app->appliance, err);
}

int lunash_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err)
{
	struct lunash_app *app = context->app;
	int rc;

	host_begin_entry(&app->host);
	app->context = context;
	app->args = args;
	app->is_unknown_client = false;
	rc = command->needs & LUNASH_APPLIANCE ? load_appliance(app, err) : 0;
	context_set_cluster(context, app->appliance.address);
	if (rc == 0 && (command->needs & LUNASH_SO))
		rc = luna_so_check(&app->so, &app->appliance, err);
	if (rc == 0 && (command->needs & LUNASH_PARTITION) && lunash_option(app, "partition"))
		rc = luna_partition_find(app->store, app->so.serial,
		    lunash_option(app, "partition"), &app->partition, err);
	if (rc == 0 && (command->needs & LUNASH_CLIENT)) {
		rc = luna_client_get(
		    app->store, app->so.serial, lunash_option(app, "client"), &app->client, err);
		app->is_unknown_client = rc == ERR_LUNA_MISSING;
	}
	return rc;
}

int lunash_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct lunash_action *action = args_data(args);
	struct lunash_app *app = context->app;
	int rc;

	app->reply = reply;
	rc = action->run(app, err);
	secret_done(&app->password);
	secret_done(&app->new_password);
	secret_done(&app->domain);
	return rc;
}

void lunash_hostname(const struct lunash_app *app, char *buffer, size_t size)
{
	(void)snprintf(buffer, size, "hsm-%s", app->appliance.address);
	for (char *dot = strchr(buffer, '.'); dot; dot = strchr(dot, '.'))
		*dot = '-';
}

void lunash_prompt(void *app, char *buffer, size_t size)
{
	char name[32];

	lunash_hostname(app, name, sizeof(name));
	(void)snprintf(buffer, size, "[%s] lunash:>", name);
}

const char *lunash_option(const struct lunash_app *app, const char *option)
{
	return args_text_by_name(app->args, option);
}

uint64_t lunash_number(const struct lunash_app *app, const char *option, uint64_t otherwise)
{
	return args_number(app->args, args_option(app->args, option), otherwise);
}
