/* Implements the setup, cleanup, and help command that both Client SDK 3 tools use. */
#include "commands/sdk3/sdk3.h"

#include "base/bytes.h"
#include "cli/interrupt.h"
#include "localhsm/cluster-info.h"

#include <stdlib.h>
#include <string.h>

void sdk3_init(struct sdk3_app *app, const char *name)
{
	*app = (struct sdk3_app){.name = name};
	host_init(&app->host, host_program_prefix);
	host_judge_leniencies(&app->host);
	interrupt_end_sleep(&app->host.ports);
}

void sdk3_done(struct sdk3_app *app)
{
	host_close(&app->host);
	free(app->history_path);
	app->history_path = NULL;
}

int sdk3_open(struct command_context *context, const char *file, struct error *err)
{
	struct sdk3_app *app = context->app;
	const bool is_first = !app->host.client;
	int rc = host_open_sdk3(&app->host, file, err);

	if (rc == 0 && is_first && !file)
		rc = cluster_info_apply(estate_store(app->host.estate), app->host.config,
		    CLUSTER_INFO_UPDATE, home_client_owner(&app->host.home), err);
	return rc == 0 && is_first ? estate_sdk3_dialect(app->host.estate, &app->dialect, err) : rc;
}

const char *sdk3_history_path(void *app)
{
	struct sdk3_app *tool = app;
	const struct home *home = &tool->host.home;
	const char *dir = home_is_shared(home) ? home->own : home->client;
	struct bytes path = BYTES_INIT;

	if (!tool->history_path && dir) {
		bytes_append_format(&path, "%s/run/%s.history", dir, tool->name);
		tool->history_path = bytes_detach(&path, NULL);
	}
	return tool->history_path;
}

int sdk3_role(const char *type, enum user_role *role, struct error *err)
{
	static const struct {
		const char *type;
		enum user_role role;
	} types[] = {
	    {"CU", ROLE_CRYPTO_USER},
	    {"CO", ROLE_ADMIN},
	    {"PCO", ROLE_ADMIN},
	    {"PRECO", ROLE_UNACTIVATED_ADMIN},
	    {"preCO", ROLE_UNACTIVATED_ADMIN},
	    {"AU", ROLE_APPLIANCE_USER},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(types); i++) {
		if (strcmp(type, types[i].type) == 0) {
			*role = types[i].role;
			return 0;
		}
	}
	return error_raise(err, ERR_USER_TYPE);
}

const struct command sdk3_help = {
    .path = "help",
    .summary = "Displays this information",
    .description = "Lists the commands. If you specify a command, shows that command's syntax.",
    EXAMPLES({{"List the commands", "help"}}),
    .style = ANSWER_LINES,
    .flags = COMMAND_HELP,
};
