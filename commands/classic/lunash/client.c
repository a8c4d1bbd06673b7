/* Implements the lunash commands that register clients and assign partitions to them. */
#include "commands/classic/lunash/app.h"

#include <arpa/inet.h>
#include <stdlib.h>

#define CLIENT_OPTION NAME_OPTION("client", "name of the client")
#define HOST_OPTION(word, what)                                                                    \
	{.name = (word),                                                                           \
	    .type = OPTION_STRING,                                                                 \
	    .metavar = (what),                                                                     \
	    .help = what " of the client's host",                                                  \
	    .one_of = 1}

static bool is_address(const char *host)
{
	struct in_addr address;

	return inet_pton(AF_INET, host, &address) == 1;
}

static int register_client(struct lunash_app *app, struct error *err)
{
	const char *ip = lunash_option(app, "ip");

	if (ip && !is_address(ip))
		return error_raisef(err, ERR_LUNA_INPUT,
		    "'%s' is not an IPv4 address: use -hostname to specify a host name", ip);
	return luna_client_register(app->store, app->so.serial, lunash_option(app, "client"),
	    ip ? ip : lunash_option(app, "hostname"), err);
}

const struct command lunash_client_register = {
    .path = "client register",
    .summary = "Register a client",
    .description =
	"Registers a host as a client. By default, ckdemo and cmu identify themselves as localhost "
	"(127.0.0.1). To use a different host name, set LOCALHSM_LUNA_CLIENT. A real appliance "
	"also requires the client's certificate, but localhsm doesn't.",
    OPTIONS_OF(CLIENT_OPTION, HOST_OPTION("hostname", "name"), HOST_OPTION("ip", "address")),
    EXAMPLE("Register a host", "client register -client web -hostname web.example.com"),
    ACTION(register_client, LUNASH_PRINTS_SUCCESS),
};

static int delete_client(struct lunash_app *app, struct error *err)
{
	int rc = lunash_proceed(app, err,
	    "CAUTION:  Are you sure you wish to delete client named:\n"
	    "            %s\n"
	    "          Type 'proceed' to delete the client, or 'quit'\n"
	    "          to quit now.\n",
	    app->client.name);

	return rc == 0 ? luna_client_delete(app->store, app->so.serial, app->client.name, err) : rc;
}

const struct command lunash_client_delete = {
    .path = "client delete",
    .summary = "Delete a client",
    .description = "Deletes a client's registration. The partitions that were assigned to the "
		   "client remain on the HSM.",
    OPTIONS_OF(CLIENT_OPTION, FORCE_OPTION),
    EXAMPLE("Delete a client", "client delete -client localhost -force"),
    ACTION(delete_client, LUNASH_CLIENT | LUNASH_PRINTS_SUCCESS),
};

static int list(struct lunash_app *app, struct error *err)
{
	struct luna_client *all = NULL;
	size_t count = 0;
	int rc = luna_client_list(app->store, app->so.serial, &all, &count, err);

	if (rc != 0)
		return rc;
	reply_print_lines(app->reply, count > 0 ? "\n" : "\nNo clients are registered.\n");
	for (size_t i = 0; i < count; i++)
		reply_print(app->reply, "registered client %zu: %s\n", i + 1, all[i].name);
	free(all);
	return 0;
}

const struct command lunash_client_list = {
    .path = "client list",
    .summary = "List the clients",
    .description = "Lists the names of the registered clients.",
    EXAMPLE("List the clients", "client list"),
    ACTION(list, 0),
};

static int show(struct lunash_app *app, struct error *err)
{
	const struct luna_client *client = &app->client;
	int rc = 0;

	reply_print(app->reply, "\nClientID:     %s\n%-14s%s\nPartitions:  ", client->name,
	    is_address(client->host) ? "IPAddress:" : "Hostname:", client->host);
	for (size_t i = 0; rc == 0 && i < client->n_partitions; i++) {
		rc = luna_partition_get(app->store, client->partitions[i], &app->partition, err);
		if (rc == 0)
			reply_print(app->reply, "%s \"%s\"", i > 0 ? "," : "", app->partition.name);
	}
	reply_print(app->reply, "%s\n", client->n_partitions > 0 ? "" : " <none>");
	return rc;
}

const struct command lunash_client_show = {
    .path = "client show",
    .summary = "Show a client",
    .description = "Shows a client's host name or IP address, and the partitions that are assigned "
		   "to the client.",
    OPTIONS_OF(CLIENT_OPTION),
    EXAMPLE("Show a client", "client show -client localhost"),
    ACTION(show, LUNASH_CLIENT),
};

static int assign(struct lunash_app *app, struct error *err)
{
	return luna_client_assign(app->store, app->client.name, app->partition.serial, err);
}

const struct command lunash_client_assign = {
    .path = "client assignPartition",
    .summary = "Assign a partition to a client",
    .description = "Gives a client access to a partition. The partition appears on the client as a "
		   "PKCS #11 slot.",
    OPTIONS_OF(CLIENT_OPTION, PARTITION_OPTION),
    EXAMPLE("Assign a partition", "client assignPartition -client web -partition partition1"),
    ACTION(assign, LUNASH_CLIENT | LUNASH_PARTITION | LUNASH_PRINTS_SUCCESS),
};

static int revoke_partition(struct lunash_app *app, struct error *err)
{
	return luna_client_revoke(app->store, app->client.name, app->partition.serial, err);
}

const struct command lunash_client_revoke = {
    .path = "client revokePartition",
    .summary = "Revoke a partition from a client",
    .description = "Revokes a client's access to a partition.",
    OPTIONS_OF(CLIENT_OPTION, PARTITION_OPTION),
    EXAMPLE("Revoke a partition", "client revokePartition -client localhost -partition partition1"),
    ACTION(revoke_partition, LUNASH_CLIENT | LUNASH_PARTITION | LUNASH_PRINTS_SUCCESS),
};
