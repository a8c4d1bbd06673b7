/*
 * Parses the Client SDK 3 configuration files, and converts them to the Client SDK 5 format that
 * the rest of the code uses.
 */
#include "localhsm/config-sdk3.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "config/private.h"
#include "json/json-object.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROGRAM "client"
#define FILE_MAX ((size_t)1024 * 1024)
#define NODES_MAX 32
#define CONFIGURE(option) "'" SERVICE_PREFIX "bin/configure " option " <HSM IP>'"
#define FIX "Correct the file, or rename it and run " CONFIGURE("-a")

struct reading {
	const char *path;
	/* Configuration to add the servers to, or NULL to only validate the file */
	struct config *config;
	struct error *err;
};

/*
 * Receives the parsed JSON fields. All objects in both Client SDK 3 configuration files share this
 * struct.
 */
struct members {
	const struct json *server, *servers, *client, *trust;
	const char *hostname, *enable, *ca_file;
	uint64_t minimum_nodes;
};

#define AT(member) offsetof(struct members, member)

static const char *const yes_no[] = {"yes", "no", NULL};
static const struct json_field client_file[] = {
    {"server", JSON_OBJECT, JSON_REQUIRED, AT(server)},
    {"ssl", JSON_OBJECT, 0, AT(trust)},
    {"client", JSON_OBJECT, 0, AT(client)},
};
static const struct json_field servers_file[] = {
    {"servers", JSON_ARRAY, JSON_REQUIRED, AT(servers)}};
static const struct json_field server_fields[] = {
    {"hostname", JSON_STRING, JSON_REQUIRED, AT(hostname)},
    {"enable", JSON_STRING, 0, AT(enable), .words = yes_no, .reason = "\"yes\" or \"no\""},
    {"e2e_encryption", JSON_OBJECT, 0, AT(trust)},
    {"owner_cert_path", JSON_STRING, 0, AT(ca_file)},
};
static const struct json_field trust_fields[] = {{"owner_cert_path", JSON_STRING, 0, AT(ca_file)}};
static const struct json_field client_fields[] = {
    {"create_object_minimum_nodes", JSON_NUMBER, 0, AT(minimum_nodes), .max = NODES_MAX,
	.reason = "a number from 0 to 32"},
};

static int refuse(void *context, const struct json_fault *fault)
{
	const struct reading *reading = context;
	const struct json_field *field = fault->field;
	char reason[128] = "the top-level value and each server entry must be JSON objects";

	if (field)
		(void)snprintf(reason, sizeof(reason), "%s must be %s", field->name,
		    field->reason ? field->reason : json_type_name(field->type));
	return error_raise(reading->err, ERR_SDK3_CONFIG, reading->path, reason, FIX);
}

static int read_fields(struct reading *reading, const struct json *object,
    const struct json_field *fields, size_t count, struct members *members)
{
	const struct json_reader reader = {refuse, reading, 0};

	return object ? json_read_object(&reader, object, fields, count, members) : 0;
}

/*
 * Resolves a file path that appears in a Client SDK 3 configuration. The path might point to
 * /opt/cloudhsm, or to a previous location of the client directory. In both cases, we prefer the
 * corresponding file in the current client directory. Returns an allocated string, or NULL if
 * memory runs out.
 */
static char *locate(const struct config *config, const char *path)
{
	bool is_service = strncmp(path, SERVICE_PREFIX, strlen(SERVICE_PREFIX)) == 0;
	const char *name = is_service ? path + strlen(SERVICE_PREFIX) : config_default_name(path);

	if (name && (is_service || !file_exists(path))) {
		char *own = path_join(config->client_dir, name);

		if (!own || file_exists(own) || (is_service && !file_exists(path)))
			return own;
		free(own);
	}
	return strdup(path);
}

static int add_server(struct reading *reading, const struct json *server, const struct json *trust)
{
	struct members members = {
	    .trust = trust, .enable = "yes", .ca_file = SERVICE_PREFIX CONFIG_CA_FILE};
	struct config *config = reading->config;
	char *ca_file;
	int rc = read_fields(reading, server, server_fields, ARRAY_LENGTH(server_fields), &members);

	if (rc == 0)
		rc = read_fields(
		    reading, members.trust, trust_fields, ARRAY_LENGTH(trust_fields), &members);
	if (rc != 0 || !config || strcmp(members.enable, "no") == 0)
		return rc;
	ca_file = locate(config, members.ca_file);
	if (!ca_file || !json_append(json_member_mutable(config->root, "clusters"),
			    config_cluster_new(config, NULL, ca_file, &members.hostname, 1)))
		rc = error_raise(reading->err, ERR_MEMORY);
	free(ca_file);
	return rc;
}

static int read_client_file(struct reading *reading, const struct json *root)
{
	struct members members = {NULL};
	int rc = read_fields(reading, root, client_file, ARRAY_LENGTH(client_file), &members);

	if (rc == 0)
		rc = read_fields(
		    reading, members.client, client_fields, ARRAY_LENGTH(client_fields), &members);
	if (reading->config)
		reading->config->minimum_nodes = (unsigned)members.minimum_nodes;
	return rc == 0 ? add_server(reading, members.server, members.trust) : rc;
}

static int read_servers_file(struct reading *reading, const struct json *root)
{
	struct members members = {NULL};
	int rc = read_fields(reading, root, servers_file, ARRAY_LENGTH(servers_file), &members);

	if (rc != 0)
		return rc;
	for (const struct json *server = json_first(members.servers); rc == 0 && server;
	    server = json_next(server))
		rc = add_server(reading, server, NULL);
	return rc;
}

static int refuse_file(const char *path, bool is_client, const char *reason, struct error *err)
{
	return error_raise(err, ERR_SDK3_CONFIG, path, reason,
	    is_client ? "Run " CONFIGURE("-a") : "Run " CONFIGURE("--cmu"));
}

int config_read_sdk3(
    const char *path, bool is_client, struct config *into, struct json **root, struct error *err)
{
	struct reading reading = {path, into, err};
	struct error cause = ERROR_INIT;
	struct bytes text = BYTES_INIT;
	char reason[256] = "";
	int rc = file_read_regular(path, FILE_MAX, &text, &cause);

	*root =
	    rc == 0 ? json_parse_client_file(text.data, text.len, reason, sizeof(reason)) : NULL;
	bytes_done(&text);
	if (rc != 0)
		return refuse_file(path, is_client, error_reason(&cause, path).text, err);
	if (!*root)
		return error_raise(err, ERR_SDK3_CONFIG, path, reason, FIX);
	return is_client ? read_client_file(&reading, *root) : read_servers_file(&reading, *root);
}

/*
 * Falls back to the cloudhsm-cli configuration, provided that it is shared and describes exactly
 * one cluster. On success, replaces *config and returns true.
 */
static bool borrow(struct config **config)
{
	struct error ignored = ERROR_INIT;
	struct config *other = NULL;
	bool is_usable = config_load_for(PROGRAM, (*config)->client_dir, &other, &ignored) == 0 &&
			 config_cluster_count(other) == 1 && !config_is_template(other);

	config_free(is_usable ? *config : other);
	if (is_usable)
		*config = other;
	return is_usable;
}

static int read_servers(struct config *config, bool is_client, struct error *err)
{
	struct json *root = NULL;
	int rc;

	if (!json_set(config->root, "clusters", json_new_array()))
		return error_raise(err, ERR_MEMORY);
	config->is_sdk3 = true;
	rc = config_read_sdk3(config->path, is_client, config, &root, err);
	json_free(root);
	return rc;
}

bool config_sdk3_is_template(const char *client_dir, const char *file, bool is_client)
{
	struct error ignored = ERROR_INIT;
	struct config *config = NULL;
	bool is_template;

	if (config_new_for(PROGRAM, client_dir, &config, &ignored) != 0)
		return false;
	free(config->path);
	config->path = path_join(client_dir, file);
	is_template = config->path && read_servers(config, is_client, &ignored) == 0 &&
		      config_is_template(config);
	config_free(config);
	return is_template;
}

static int read_enabled_servers(struct config *config, bool is_client, struct error *err)
{
	int rc = read_servers(config, is_client, err);

	if (rc == 0 && (config_cluster_count(config) == 0 || config_is_template(config)))
		rc = refuse_file(
		    config->path, is_client, "The file doesn't list any enabled server", err);
	return rc;
}

/*
 * Disables the key availability check and the ECDSA weak hash check, because Client SDK 3 has
 * neither.
 */
static int disable_sdk5_checks(struct config *config, size_t cluster, struct error *err)
{
	struct json *entry =
	    json_at_mutable(json_member_mutable(config->root, "clusters"), cluster);
	struct json *options = json_new_object();

	if (json_set(json_member_mutable(entry, "cluster"), "options", options) &&
	    json_set(options, "disable_key_availability_check", json_new_bool(true)) &&
	    json_set(options, "enable_ecdsa_with_weak_hash_function", json_new_bool(true)))
		return 0;
	return error_raise(err, ERR_MEMORY);
}

int config_load_sdk3(
    const char *client_dir, const char *file, struct config **config, struct error *err)
{
	struct config *loaded = NULL;
	int rc = config_new_for(PROGRAM, client_dir, &loaded, err);

	if (rc != 0)
		return rc;
	free(loaded->path);
	loaded->path =
	    file ? locate(loaded, file) : path_join(loaded->client_dir, CONFIG_SDK3_CLIENT);
	if (!loaded->path)
		rc = error_raise(err, ERR_MEMORY);
	else if (file || file_exists(loaded->path) || !borrow(&loaded))
		rc = read_enabled_servers(loaded, !file, err);
	for (size_t i = 0; rc == 0 && i < config_cluster_count(loaded); i++)
		rc = disable_sdk5_checks(loaded, i, err);
	if (rc == 0)
		*config = loaded;
	else
		config_free(loaded);
	return rc;
}

unsigned config_minimum_nodes(const struct config *config)
{
	return config->minimum_nodes > 0 ? config->minimum_nodes : 1;
}

bool config_is_sdk3(const struct config *config)
{
	return config->is_sdk3;
}
