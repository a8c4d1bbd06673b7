/*
 * Starts and ends a cloudhsm_mgmt_util session, and implements the commands that select and
 * describe servers.
 */
#include "base/guess.h"
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"
#include "commands/sdk3/cloudhsm_mgmt_util/dialect.h"
#include "localhsm/config.h"

#include <stdio.h>
#include <stdlib.h>

static int connect_server(struct cmu_app *app, struct reply *reply, struct error *err)
{
	const struct host *host = &app->base.host;
	size_t number = app->n_servers++;
	struct cmu_server *server = &app->servers[number];
	const char *address = config_server(host->config, number, 0);
	int rc = hsm_connect(
	    host->client, address, config_ca_file(host->config, number), &server->connection, err);

	server->number = number;
	server->address = address;
	(void)snprintf(server->label, sizeof(server->label), "%zu(%s)", number, address);
	if (rc == 0)
		rc = connection_check_sdk3(server->connection, err);
	reply_print(reply, "\nConnecting to server '%s': hostname '%s', port %u...\n", address,
	    address, CMU_PORT);
	reply_print(reply, "%s to server '%s': hostname '%s', port %u.\n",
	    rc == 0 ? "Connected" : "Failed to connect", address, address, CMU_PORT);
	if (rc != ERR_HSM_DISCONNECTED)
		return rc;
	if (cmu_dialect(app)->missing_server_message) {
		reply_print(reply, "%s\n", cmu_dialect(app)->missing_server_message);
		return rc;
	}
	guess_record(GUESS_CMU_MISSING_SERVER);
	error_clear(err);
	return 0;
}

static void print_e2e(struct reply *reply, const struct cmu_server *server)
{
	reply_print(reply, "E2E enabled on server %s\n", server->label);
}

static int run_start(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct cmu_app *app = context->app;
	size_t count;
	int rc = sdk3_open(context, args_text(args, 0), err);

	if (rc != 0)
		return rc;
	count = config_cluster_count(app->base.host.config);
	app->servers = calloc(count + 1, sizeof(*app->servers));
	if (!app->servers)
		return error_raise(err, ERR_MEMORY);
	reply_print_lines(reply, cmu_dialect(app)->greeting);
	reply_print(reply, "Connecting to the server(s), it may take time\n"
			   "depending on the server(s) load, please wait...\n");
	while (rc == 0 && app->n_servers < count)
		rc = connect_server(app, reply, err);
	for (size_t i = 0; rc == 0 && cmu_dialect(app)->enables_e2e && i < count; i++)
		print_e2e(reply, &app->servers[i]);
	return rc == 0 && cmu_target_count(app) == 0 ? error_raise(err, ERR_HSM_DISCONNECTED) : rc;
}

static const struct option_spec start_options[] = {
    {CMU_REQUIRED(OPTION_PATH, "configuration file", "lists the servers")},
};

const struct command cmu_start = {
    .path = "",
    OPTIONS(start_options),
    .style = ANSWER_LINES,
    .flags = COMMAND_REPL,
    .run = run_start,
};

static int run_quit(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply, struct error *err UNUSED)
{
	reply_print(reply, "\ndisconnecting from servers, please wait...\n");
	context_end_session(context);
	return 0;
}

const struct command cmu_quit = {
    CMU_ENTRY("quit", "End the session", "quit"),
    .summary = "Exits this application",
    .description = "Logs out of all HSMs and ends the session.",
    .run = run_quit,
};

static bool has_login(const struct cmu_server *server)
{
	return server->connection && connection_role(server->connection) != ROLE_NONE;
}

static int run_server(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct cmu_app *app = context->app;
	bool is_logged_in = false;
	int rc;

	for (size_t i = 0; i < app->n_servers; i++)
		is_logged_in = is_logged_in || has_login(&app->servers[i]);
	rc = is_logged_in ? cmu_find_server(app, args_number(args, 0, 0), &app->selected, err)
			  : error_raise(err, ERR_USER_REQUIRED);
	if (rc != 0)
		return rc;
	reply_print(reply, "\nServer is in 'E2' mode...\n");
	guess_record(GUESS_CMU_SERVER_MODE);
	return 0;
}

#define SERVER_ID CMU_NUMBER("server id", "specifies the server, from 0")
static const struct option_spec server_options[] = {{SERVER_ID}};

const struct command cmu_server = {
    CMU_ENTRY("server", "Run commands on only the first HSM", "server 0"),
    .summary = "Enters server mode",
    .description =
	"Enters server mode, in which commands run on only one HSM until you enter 'exit'. Your "
	"changes aren't applied to the other HSMs, and the tool doesn't warn you about that. The "
	"getCert, syncKey, and syncUser commands require server mode.",
    OPTIONS(server_options),
    .roles = CMU_ANY_LOGIN,
    .run = run_server,
};

static int run_exit(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply UNUSED, struct error *err UNUSED)
{
	((struct cmu_app *)context->app)->selected = NULL;
	return 0;
}

const struct command cmu_exit = {
    CMU_ENTRY("exit", "Run commands on all HSMs again", "exit"),
    .summary = "Leaves server mode",
    .description = "Leaves server mode, so that commands run on all HSMs again. To end the "
		   "session, use 'quit'.",
    .needs = CMU_SERVER_MODE,
    .run = run_exit,
};

static int print_info(struct reply *reply, const struct cmu_server *server, struct error *err)
{
	struct hsm_status status = {0};
	int rc = cmu_get_status(server, &status, err);

	if (rc != 0 && rc != ERR_HSM_DISCONNECTED)
		return rc;
	error_clear(err);
	reply_print(reply, "%-8s%-24s%-17s%-7s%-16s%-24s%s\n", "Id", "Name", "Hostname", "Port",
	    "State", "Partition", "LoginState");
	reply_print(reply, "%-8zu%-24s%-16s%-8u%-16s%-24s", server->number, server->address,
	    server->address, CMU_PORT, rc == 0 ? "Connected" : "Disconnected", status.hsm_id);
	if (has_login(server))
		reply_print(reply, "Logged in as '%s(%s)'\n",
		    connection_username(server->connection),
		    sdk3_user_type(
			&(struct hsm_user){.role = connection_role(server->connection)}));
	else
		reply_print(reply, "Not logged in\n");
	return 0;
}

enum { INFO_SUBJECT, INFO_SERVER };

static int run_info(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct cmu_app *app = context->app;
	uint64_t number = args_number(args, INFO_SERVER, 0);

	if (number >= app->n_servers)
		return error_raise(err, ERR_SERVER_UNKNOWN, args_text(args, INFO_SERVER));
	return print_info(reply, &app->servers[number], err);
}

static const struct option_choice subjects[] = {{"server"}};
static const struct option_spec info_options[] = {
    [INFO_SUBJECT] = {CMU_CHOICE("server", "is the word server", subjects, 1)},
    [INFO_SERVER] = {SERVER_ID},
};

const struct command cmu_info = {
    CMU_ENTRY("info", "Show the first server", "info server 0"),
    .summary = "Gets the information of a server",
    .description = "Shows an HSM's address and ID, and the user who is logged in to it.",
    OPTIONS(info_options),
    .run = run_info,
};

static int enable_e2e(struct cmu_call *call, struct error *err UNUSED)
{
	print_e2e(call->reply, call->server);
	return 0;
}

const struct command cmu_enable_e2e = {
    CMU_ENTRY("enable_e2e", "Enable end-to-end encryption, as older scripts do", "enable_e2e"),
    .summary = "Enables end-to-end encryption",
    .description = "Checks that each HSM is reachable. Older versions of the real tool required "
		   "this command at the start of each session. In localhsm it is optional, because "
		   "the tool verifies the cluster's certificate when it connects.",
    .data = CMU_STEP(enable_e2e, .skips_faults = true),
    .run = cmu_run,
};
