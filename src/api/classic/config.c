/*
 * Implements GetConfig, which returns a client's Chrystoki.conf file and the certificates of the
 * client's appliances.
 */
#include "api/classic/private.h"

#include "base/bytes.h"
#include "base/guess.h"

#include <inttypes.h>
#include <string.h>

#define NTLS_PORT 1792

struct configuration {
	struct bytes file, groups, certificates;
	unsigned n_servers, n_groups;
};

/*
 * Writes the client's settings to the configuration file. The last section is left open, so that
 * add_server() can append to it.
 */
static void add_client(const struct classic_call *call, struct bytes *file)
{
	bool is_old = strcmp(input_text(call->input, "ClientVersion"), "5.1") == 0;
	const char *home = is_old ? "/usr/lunasa" : "/usr/safenet/lunaclient";
	const char *label = classic_text(call, "Label");

	bytes_append_format(
	    file, "Chrystoki2 = {\n   LibUNIX64 = %s/lib/libCryptoki2_64.so;\n}\n", home);
	bytes_append_text(file, "LunaSA Client = {\n   NetClient = 1;\n");
	bytes_append_format(
	    file, "   ClientPrivKeyFile = %s/cert/client/%sKey.pem;\n", home, label);
	bytes_append_format(file, "   ClientCertFile = %s/cert/client/%s.pem;\n", home, label);
	bytes_append_format(file, "   ServerCAFile = %s/cert/server/CAFile.pem;\n", home);
}

/*
 * Adds the HSM that contains a partition to the configuration, unless that HSM is already listed.
 */
static int add_server(struct classic_call *call, uint64_t partition, struct configuration *config)
{
	int rc = classic_find_partition_hsm(call, partition);
	const char *certificate = classic_text(call, "ServerCert");

	if (rc != 0 || strstr(bytes_text(&config->certificates), certificate))
		return rc;
	bytes_append_text(&config->certificates, certificate);
	bytes_append_format(&config->file, "   ServerName%02u = %s;\n   ServerPort%02u = %d;\n",
	    config->n_servers, classic_text(call, "EniIp"), config->n_servers, NTLS_PORT);
	config->n_servers++;
	return 0;
}

static int add_group(struct classic_call *call, const char *arn, struct configuration *config)
{
	unsigned number = config->n_groups++;
	struct luna_group group;
	int rc = classic_find_group(call, arn, &group);

	if (rc != 0)
		return rc;
	bytes_append_format(&config->groups,
	    "   VirtualToken%02uLabel = %s;\n"
	    "   VirtualToken%02uSN = %" PRIu64 ";\n"
	    "   VirtualToken%02uMembers = ",
	    number, group.label, number, group.serial, number);
	for (size_t i = 0; i < group.n_members && rc == 0; i++) {
		bytes_append_format(
		    &config->groups, "%s%" PRIu64, i > 0 ? "," : "", group.members[i]);
		rc = add_server(call, group.members[i], config);
	}
	bytes_append_text(&config->groups, ";\n");
	return rc;
}

static int get_config(struct classic_call *call)
{
	const struct json *at = json_first(input_value(call->input, "HapgList"));
	struct configuration config = {.n_servers = 0};
	int rc = classic_find(call, LUNA_ROW_API_CLIENT, input_text(call->input, "ClientArn"));

	add_client(call, &config.file);
	for (; at && rc == 0; at = json_next(at))
		rc = add_group(call, json_string(at), &config);
	bytes_append_format(&config.file, "}\nVirtualToken = {\n%s}\n", bytes_text(&config.groups));
	if (config.file.failed || config.groups.failed || config.certificates.failed)
		rc = error_raise(call->err, ERR_MEMORY);
	if (rc == 0)
		guess_record(GUESS_CLASSIC_CONFIG);
	json_write_text(call->answer, "ConfigType", "PEM");
	json_write_text(call->answer, "ConfigFile", bytes_text(&config.file));
	json_write_text(call->answer, "ConfigCred", bytes_text(&config.certificates));
	bytes_done(&config.file);
	bytes_done(&config.groups);
	bytes_done(&config.certificates);
	return rc;
}
CLASSIC_OPERATION(get_config, LUNA_READ)

static const char *const versions[] = {"5.1", "5.3", NULL};
static const struct api_shape version = {.type = JSON_STRING, .words = versions, .sample = "5.1"};
static const struct api_shape hapgs = {.type = JSON_ARRAY, .elements = &classic_hapg_arn};
static const struct api_member members[] = {
    {"ClientArn", &classic_client_arn, true},
    {"ClientVersion", &version, true},
    {"HapgList", &hapgs, true},
};

static const struct api_operation operations[] = {
    {"GetConfig", true, INPUT(members), run_get_config}};
const struct api_group classic_config_operations = {operations, ARRAY_LENGTH(operations)};
