/* Updates the Client SDK 3 configuration files while preserving their other settings. */
#include "localhsm/config-sdk3.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/text.h"
#include "config/private.h"
#include "json/json.h"

#include <stdlib.h>
#include <string.h>

#define FILE_MODE (0600 | FILE_KEEP_ACCESS)
#define INDENT 4

static const char new_client[] =
    "{\"ssl\": {}, \"client\": {\"daemon_id\": 1, \"create_object_minimum_nodes\": 1}, \"server\": "
    "{\"hostname\": \"" CONFIG_PLACEHOLDER "\", \"port\": 2223}}";
static const char new_server[] = "{\"name\": \"\", \"hostname\": \"" CONFIG_PLACEHOLDER
				 "\", \"port\": 2225, \"server_ssl\": \"yes\", \"enable\": "
				 "\"yes\", \"e2e_encryption\": {\"enable\": \"yes\"}}";

struct change {
	char *path;
	mode_t mode;
	struct bytes text;
	struct file_draft *draft;
};

/* The helper functions in this file return false or NULL only if memory runs out. */

static struct json *tree_of(const char *text)
{
	char reason[64];

	return json_parse(text, strlen(text), reason, sizeof(reason));
}

static bool set_text(struct json *object, const char *name, const char *text)
{
	return object && (!text || json_set_text(object, name, text));
}

static bool set_ca_file(struct json *object, const char *path)
{
	const char *old = config_text(object, "owner_cert_path");

	/* Keep a CA file that the user chose. */
	if (old && !starts_with(old, SERVICE_PREFIX "etc/customerCA") && !config_default_name(old))
		return true;
	return set_text(object, "owner_cert_path", path);
}

static bool set_identity(struct json *object, const struct sdk3_settings *settings)
{
	return set_text(object, "certificate", settings->certificate) &&
	       set_text(object, "pkey", settings->key);
}

static bool edit_client(struct json *root, const struct sdk3_settings *settings)
{
	struct json *ssl = json_object_in(root, "ssl");

	return set_identity(ssl, settings) && set_ca_file(ssl, settings->ca_file) &&
	       set_text(json_object_in(root, "server"), "hostname", settings->address);
}

/*
 * Replaces the server list. Each new server inherits its other settings from the first existing
 * server.
 */
static bool replace_servers(struct json *servers, const struct sdk3_settings *settings)
{
	size_t old = json_count(servers);

	for (size_t i = 0; i < settings->n_servers; i++) {
		struct json *server = json_copy(json_first(servers));

		if (!json_append(servers, server) ||
		    !set_text(server, "name", settings->servers[i]) ||
		    !set_text(server, "hostname", settings->servers[i]) ||
		    !set_text(server, "enable", "yes") ||
		    !set_ca_file(json_object_in(server, "e2e_encryption"), settings->ca_file))
			return false;
	}
	while (old-- > 0)
		json_remove_at(servers, 0);
	return true;
}

static bool edit_servers(struct json *root, const struct sdk3_settings *settings)
{
	struct json *servers = json_member_mutable(root, "servers");
	bool ok = json_count(servers) > 0 || json_append(servers, tree_of(new_server));

	if (ok && settings->servers)
		ok = replace_servers(servers, settings);
	for (size_t i = 0; ok && i < json_count(servers); i++)
		ok = set_identity(json_at_mutable(servers, i), settings);
	return ok;
}

static void print_tree(const struct json *root, struct bytes *text)
{
	json_print(root, INDENT, text);
	bytes_append_char(text, '\n');
}

static int make_draft(const char *path, const struct bytes *text, mode_t mode,
    const struct file_owner *owner, struct file_draft **draft, struct error *err)
{
	struct error cause = ERROR_INIT;

	if (text->len == 0 || bytes_failed(text))
		return error_raise(err, ERR_MEMORY);
	if (file_draft_make(path, text->data, text->len, mode, owner, draft, &cause) != 0)
		return error_raise(err, ERR_CONFIG_WRITE, path, error_reason(&cause, path).text);
	return 0;
}

static int compose(
    struct change *change, bool is_client, const struct sdk3_settings *settings, struct error *err)
{
	struct json *root = NULL;
	int rc = 0;

	if (file_exists(change->path))
		rc = config_read_sdk3(change->path, is_client, NULL, &root, err);
	else
		root = tree_of(is_client ? new_client : "{\"servers\": []}");
	if (rc == 0 && root && (is_client ? edit_client : edit_servers)(root, settings))
		print_tree(root, &change->text);
	json_free(root);
	return rc;
}

static int prepare(struct change *change, bool is_client, const struct sdk3_settings *settings,
    const struct file_owner *owner, struct error *err)
{
	int rc =
	    change->path ? compose(change, is_client, settings, err) : error_raise(err, ERR_MEMORY);

	return rc == 0 ? make_draft(
			     change->path, &change->text, change->mode, owner, &change->draft, err)
		       : rc;
}

static int write_files(const char *client_dir, const struct sdk3_settings *settings, mode_t mode,
    const struct file_owner *owner, struct error *err)
{
	struct change changes[] = {{path_join(client_dir, CONFIG_SDK3_CLIENT), mode},
	    {path_join(client_dir, CONFIG_SDK3_SERVERS), mode}};
	int rc = 0;

	if (settings->address || settings->certificate)
		rc = prepare(&changes[0], true, settings, owner, err);
	if (rc == 0 && (settings->servers || settings->certificate))
		rc = prepare(&changes[1], false, settings, owner, err);
	for (size_t i = 0; i < ARRAY_LENGTH(changes); i++) {
		if (rc == 0 && changes[i].draft)
			rc = file_draft_place(changes[i].draft, err);
		else
			file_draft_drop(changes[i].draft);
		bytes_done(&changes[i].text);
		free(changes[i].path);
	}
	return rc;
}

int config_write_sdk3_locked(const char *client_dir, const struct sdk3_settings *settings,
    const struct file_owner *owner, struct error *err)
{
	return write_files(client_dir, settings, FILE_MODE, owner, err);
}

int config_write_sdk3(const char *client_dir, const struct sdk3_settings *settings,
    const struct file_owner *owner, struct error *err)
{
	struct config *lock = NULL;
	int rc = config_lock(client_dir, owner, &lock, err);

	if (rc == 0)
		rc = write_files(client_dir, settings, FILE_MODE | FILE_ALLOW_IN_PLACE, owner, err);
	config_free(lock);
	return rc;
}

int config_draft_sdk3_without(const char *path, bool is_client, sdk3_server_fn *is_gone,
    const void *context, const struct file_owner *owner, struct bytes *text,
    struct file_draft **draft, struct error *err)
{
	struct json *root = NULL, *servers;
	bool is_changed = false, ok = true;
	int rc = config_read_sdk3(path, is_client, NULL, &root, err);

	if (rc != 0) {
		json_free(root);
		return rc;
	}
	servers = json_member_mutable(root, is_client ? "server" : "servers");
	for (size_t i = is_client ? 1 : json_count(servers); i-- > 0;) {
		struct json *server = is_client ? servers : json_at_mutable(servers, i);
		const char *hostname = config_text(server, "hostname");

		if (!hostname || !is_gone(context, hostname))
			continue;
		is_changed = true;
		if (!is_client && json_count(servers) > 1)
			json_remove_at(servers, i);
		else
			ok = set_text(server, "hostname", CONFIG_PLACEHOLDER) &&
			     (is_client || set_text(server, "name", CONFIG_PLACEHOLDER));
	}
	if (is_changed && ok)
		print_tree(root, text);
	json_free(root);
	return is_changed ? make_draft(path, text, FILE_MODE, owner, draft, err) : 0;
}
