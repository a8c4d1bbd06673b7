/* Manages the HSM connections (servers) of a cloudhsm_mgmt_util session. */
#include "commands/sdk3/cloudhsm_mgmt_util/app.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

void cmu_done(struct cmu_app *app)
{
	for (size_t i = 0; i < app->n_servers; i++)
		hsm_disconnect(app->servers[i].connection);
	free(app->servers);
	sdk3_done(&app->base);
}

int cmu_prepare(struct command_context *context, const struct command *command,
    const struct args *args UNUSED, struct error *err)
{
	struct cmu_app *app = context->app;

	app->command = command;
	host_begin_entry(&app->base.host);
	for (size_t i = 0; i < app->n_servers; i++) {
		if (cmu_is_target(app, &app->servers[i]))
			context_set_cluster(
			    context, connection_reached_cluster(app->servers[i].connection));
	}
	if ((command->needs & CMU_SERVER_MODE) != 0 && !app->selected)
		return error_raise(err, ERR_SERVER_MODE);
	return 0;
}

void cmu_prompt(void *app, char *buffer, size_t size)
{
	const struct cmu_server *selected = ((struct cmu_app *)app)->selected;

	if (selected)
		(void)snprintf(buffer, size, "server%zu>", selected->number);
	else
		(void)snprintf(buffer, size, CMU_PROMPT);
}

bool cmu_is_target(const struct cmu_app *app, const struct cmu_server *server)
{
	return server->connection && (!app->selected || app->selected == server);
}

size_t cmu_target_count(const struct cmu_app *app)
{
	size_t count = 0;

	for (size_t i = 0; i < app->n_servers; i++)
		count += cmu_is_target(app, &app->servers[i]);
	return count;
}

int cmu_find_server(
    const struct cmu_app *app, uint64_t number, const struct cmu_server **server, struct error *err)
{
	char text[24];

	if (number < app->n_servers && app->servers[number].connection) {
		*server = &app->servers[number];
		return 0;
	}
	(void)snprintf(text, sizeof(text), "%" PRIu64, number);
	return error_raise(err, ERR_SERVER_UNKNOWN, text);
}

int cmu_get_status(const struct cmu_server *server, struct hsm_status *status, struct error *err)
{
	int rc = server->connection ? hsm_get_status(server->connection, status, err)
				    : error_raise(err, ERR_HSM_DISCONNECTED);

	return rc != 0 ? rc : connection_check_sdk3(server->connection, err);
}
