/*
 * Implements the 'configure' program, which writes the configuration files for key_mgmt_util and
 * cloudhsm_mgmt_util.
 *
 * run() finds the client directory, and then sets either the client's certificate or the HSM
 * addresses. Both types of change are written by save().
 */
#include "commands/sdk3/configure/configure.h"

#include "cli/args.h"
#include "cli/lines.h"
#include "commands/common/no-effect.h"
#include "localhsm/cluster-info.h"
#include "localhsm/config-sdk3.h"
#include "localhsm/estate.h"
#include "localhsm/host.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

enum option { OPT_ADDRESS, OPT_UPDATE, OPT_DAEMON, OPT_CMU, OPT_SSL, OPT_KEY, OPT_CERTIFICATE };

#define NO_SSL NO_EFFECT "there is no SSL tunnel"

static const struct option_spec options[] = {
    [OPT_ADDRESS] = {.short_name = 'a',
	.type = OPTION_STRING,
	.metavar = "IP",
	.one_of = 1,
	.help = "Configure both tools for the cluster that has an HSM at this address"},
    [OPT_UPDATE] = {.short_name = 'm',
	.one_of = 1,
	.help =
	    "Configure cloudhsm_mgmt_util with all HSMs in the cluster that key_mgmt_util uses"},
    [OPT_DAEMON] = {.short_name = 'i',
	.type = OPTION_U64,
	.metavar = "DAEMON_ID",
	.min = 1,
	.max = 1,
	.numbers = "1",
	.help = "The client daemon for -m to query. localhsm supports only daemon 1"},
    [OPT_CMU] = {.name = "cmu",
	.type = OPTION_STRING,
	.metavar = "IP",
	.one_of = 1,
	.help = "Configure cloudhsm_mgmt_util with all HSMs in the cluster that has an HSM at this "
		"address"},
    [OPT_SSL] = {.name = "ssl",
	.one_of = 1,
	.together = 1,
	.help = "Write the client's key and certificate to both configuration files" NO_SSL},
    [OPT_KEY] = {.name = "pkey",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.together = 1,
	.help = "The private key for --ssl" NO_SSL},
    [OPT_CERTIFICATE] = {.name = "cert",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.together = 1,
	.help = "The certificate for --ssl" NO_SSL},
};

static const char *given_address(const struct args *args)
{
	return args_text(args, args_has(args, OPT_CMU) ? OPT_CMU : OPT_ADDRESS);
}

static int check(const struct args *args, struct error *err)
{
	const char *address = given_address(args);
	struct in_addr parsed;

	if (args_has(args, OPT_DAEMON) && !args_has(args, OPT_UPDATE))
		return error_raise(err, ERR_USAGE, "-i can only be used with -m");
	if (address && inet_pton(AF_INET, address, &parsed) != 1)
		return error_raisef(err, ERR_USAGE,
		    "'%s' is not an IPv4 address. Run 'localhsm status' to see the addresses of "
		    "the HSMs",
		    address);
	return 0;
}

static int save(const struct host *host, const struct sdk3_settings *settings, struct reply *reply,
    struct error *err)
{
	const char *dir = host->home.client, *part = settings->certificate ? "ssl" : "server";
	int rc = config_write_sdk3(dir, settings, home_client_owner(&host->home), err);

	if (rc == ERR_CONFIG_WRITE && home_is_shared(&host->home))
		error_advise(err, "These files are shared by all users of this machine, so run the "
				  "command with sudo.");
	if (rc != 0)
		return rc;
	if (settings->address || settings->certificate)
		reply_print(reply, "Updating %s config in %s/" CONFIG_SDK3_CLIENT "\n", part, dir);
	reply_print(reply, "Updating %s config in %s/" CONFIG_SDK3_SERVERS "\n", part, dir);
	return 0;
}

static int set_identity(
    const struct host *host, const struct args *args, struct reply *reply, struct error *err)
{
	char *key = path_absolute(args_text(args, OPT_KEY));
	char *certificate = path_absolute(args_text(args, OPT_CERTIFICATE));
	const struct sdk3_settings settings = {.certificate = certificate, .key = key};
	int rc;

	if (!key || !certificate)
		rc = error_raise(err, ERR_MEMORY);
	else if (!file_exists(key) || !file_exists(certificate))
		rc = error_raise(err, ERR_FILE_READ, file_exists(key) ? certificate : key,
		    "No such file or directory");
	else
		rc = save(host, &settings, reply, err);
	free(key);
	free(certificate);
	return rc;
}

/*
 * Collects the addresses of the active and degraded HSMs in the cluster that contains the HSM at
 * 'address'.
 */
struct peers {
	const char *address;
	char cluster_id[RESOURCE_ID_MAX + 1];
	char **addresses;
	size_t count;
};

static int collect_addresses(void *to, const struct cluster_view *cluster, struct error *err)
{
	struct peers *peers = to;

	if (strcmp(cluster->cluster_id, peers->cluster_id) != 0)
		return 0;
	peers->addresses = calloc(cluster->n_hsms + 1, sizeof(*peers->addresses));
	if (!peers->addresses)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if (cluster->hsms[i].state != HSM_ACTIVE && cluster->hsms[i].state != HSM_DEGRADED)
			continue;
		peers->addresses[peers->count] = strdup(cluster->hsms[i].eni_ip);
		if (!peers->addresses[peers->count++])
			return error_raise(err, ERR_MEMORY);
	}
	return 0;
}

static int find_peers(struct host *host, struct peers *peers, struct error *err)
{
	struct estate *estate = NULL;
	char region[REGION_MAX + 1];
	int rc = host_open_estate(host, false, err);

	if (rc == 0)
		rc = estate_cluster_at(host->estate, peers->address, peers->cluster_id, err);
	if (rc == 0 && peers->cluster_id[0] == '\0')
		return error_raise(err, ERR_SDK3_ADDRESS, peers->address);
	if (rc == 0)
		rc = estate_region_of(host->estate, peers->cluster_id, region, err);
	if (rc == 0)
		rc = estate_in_region(host->estate, region, &estate, err);
	if (rc == 0)
		rc = estate_each_cluster(estate, collect_addresses, peers, err);
	if (rc == 0 && peers->count == 0)
		rc = error_raise(err, ERR_SDK3_ADDRESS, peers->address);
	return rc;
}

/*
 * Returns the path of the cluster's CA certificate. The caller frees the path. If 'localhsm up'
 * wrote a separate CA file for this cluster, that file is used. Otherwise, the default CA file is
 * used.
 */
static char *ca_file_of(const struct host *host, const char *cluster_id)
{
	char *path = host_find_ca_file(host, cluster_id);

	return path ? path : path_join(host->home.client, CONFIG_CA_FILE);
}

static int save_servers(const struct host *host, const struct peers *peers, bool only_cmu,
    struct reply *reply, struct error *err)
{
	char *ca_file = ca_file_of(host, peers->cluster_id);
	const struct sdk3_settings settings = {
	    .address = only_cmu ? NULL : peers->address,
	    .servers = peers->count > 0 ? (const char *const *)peers->addresses : &peers->address,
	    .n_servers = peers->count > 0 ? peers->count : 1,
	    .ca_file = ca_file,
	};
	int rc = ca_file ? save(host, &settings, reply, err) : error_raise(err, ERR_MEMORY);

	free(ca_file);
	return rc;
}

/* Loads key_mgmt_util's configuration, and remembers the HSMs of its cluster. */
static int load_client_config(struct host *host, enum cluster_info_use use, struct error *err)
{
	int rc = config_load_sdk3(host->home.client, NULL, &host->config, err);

	if (rc == 0)
		rc = host_open_estate(host, false, err);
	if (rc == 0)
		rc = cluster_info_apply(estate_store(host->estate), host->config, use,
		    home_client_owner(&host->home), err);
	return rc;
}

static int set_servers(struct command_context *context, const char *address, bool only_cmu,
    struct reply *reply, struct error *err)
{
	struct peers peers = {.address = address};
	struct error unknown = ERROR_INIT;
	/*
	 * AWS's 'configure -a' command accepts any IP address, because it never contacts the HSM.
	 * To match that behavior, an unknown address isn't an error for -a. We only print a hint.
	 */
	int rc = find_peers(context->app, &peers, only_cmu ? err : &unknown);

	if (rc == ERR_MEMORY)
		rc = error_raise(err, ERR_MEMORY);
	else if (rc == 0 || !only_cmu)
		rc = save_servers(context->app, &peers, only_cmu, reply, err);
	/* The configuration is already saved, so a failure to remember the HSMs is only a hint. */
	if (rc == 0 && !only_cmu && unknown.code == ERR_OK)
		(void)load_client_config(context->app, CLUSTER_INFO_REPLACE, &unknown);
	if (unknown.code != ERR_OK)
		context_hint_after(context, unknown.text);
	for (size_t i = 0; i < peers.count; i++)
		free(peers.addresses[i]);
	free(peers.addresses);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct host *host = context->app;
	int rc = host_find(host, HOME_EDIT, err);

	host_begin_entry(host);
	if (rc != 0)
		return rc;
	warn_of_no_effect(context, &configure_command, args);
	if (args_has(args, OPT_SSL))
		return set_identity(host, args, reply, err);
	if (given_address(args))
		return set_servers(
		    context, given_address(args), args_has(args, OPT_CMU), reply, err);
	rc = load_client_config(host, CLUSTER_INFO_UPDATE, err);
	return rc == 0 ? set_servers(context, config_server(host->config, 0, 0), true, reply, err)
		       : rc;
}

const struct command configure_command = {
    .path = "",
    .summary = "Configure the Client SDK 3 tools",
    .description =
	"key_mgmt_util needs the address of only one HSM, and discovers the others automatically. "
	"cloudhsm_mgmt_util connects only to the HSMs in its configuration file. After you add or "
	"delete an HSM, run 'configure -m' or 'configure --cmu <IP>' to update that file.\n\n"
	"localhsm has no client daemon, so you don't have to restart one. On AWS, 'configure -a "
	"<IP>' adds only one HSM to the cloudhsm_mgmt_util configuration, so you must run "
	"'configure -m' afterward.",
    OPTIONS(options),
    EXAMPLES({{"Use the HSM that has this address", "-a 10.0.1.4"}}),
    .style = ANSWER_LINES,
    .check = check,
    .run = run,
};
