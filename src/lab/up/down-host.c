/* Removes a cluster from the client configuration files, and deletes its CA certificate file. */
#include "lab/up/down-host.h"

#include "base/error.h"
#include "base/files.h"
#include "localhsm/cluster-info.h"
#include "localhsm/config-sdk3.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool has_ca_file(const struct config *config, size_t cluster, const char *path)
{
	struct file_id id;

	return file_id_read(AT_FDCWD, path, &id) &&
	       file_id_matches(&id, AT_FDCWD, config_ca_file(config, cluster));
}

static int draft_config(struct host_change *change, struct config *config,
    struct config_change *file, struct error *err)
{
	char *default_ca = path_join(config_client_dir(config), CONFIG_CA_FILE);
	bool is_changed = false;
	int rc = default_ca ? 0 : error_raise(err, ERR_MEMORY);

	for (size_t i = config_cluster_count(config); rc == 0 && i-- > 0;) {
		char id[RESOURCE_ID_MAX + 1];

		rc = lab_identify(change->lab, config, i, id, err);
		if (rc != 0 || strcmp(id, change->cluster_id) != 0)
			continue;
		if (has_ca_file(config, i, default_ca))
			change->used_default_ca = true;
		is_changed = true;
		rc = config_remove_cluster_at(config, i, err);
	}
	free(default_ca);
	if (rc != 0 || !is_changed)
		return rc;
	bytes_append_text(&file->path, config_path(config));
	return config_draft(config, change->lab->owner, &file->text, &file->draft, err);
}

static int draft_library(
    struct host_change *change, const char *library, struct config_change *file, struct error *err)
{
	const char *dir = config_client_dir(change->lab->config);
	struct config *config = NULL;
	int rc;

	if (!config_exists_for(library, dir))
		return 0;
	rc = config_load_for(library, dir, &config, err);
	if (rc == 0)
		rc = draft_config(change, config, file, err);
	config_free(config);
	return rc;
}

/*
 * Returns true if 'hostname' is the address of an HSM in the cluster being deleted. A database
 * error is ignored here, because the deletion itself would then fail and report it.
 */
static bool is_own_server(const void *context, const char *hostname)
{
	const struct host_change *change = context;
	struct error ignored = ERROR_INIT;
	char id[RESOURCE_ID_MAX + 1];

	return estate_cluster_at(change->lab->estate, hostname, id, &ignored) == 0 &&
	       strcmp(id, change->cluster_id) == 0;
}

static int draft_sdk3(const struct host_change *change, const struct tool *tool,
    struct config_change *file, struct error *err)
{
	bytes_append_format(
	    &file->path, "%s/%s", config_client_dir(change->lab->config), tool->sdk3_file);
	if (bytes_failed(&file->path))
		return error_raise(err, ERR_MEMORY);
	if (!file_exists(bytes_text(&file->path)))
		return 0;
	return config_draft_sdk3_without(bytes_text(&file->path), !tool->has_all_servers,
	    is_own_server, change, change->lab->owner, &file->text, &file->draft, err);
}

int host_change_draft(struct host_change *change, struct error *err)
{
	int rc = draft_config(change, change->lab->config, &change->files[0], err);

	for (size_t i = 0; rc == 0 && i < LAB_TOOLS; i++) {
		const struct tool *tool = &lab_tools[i];
		struct config_change *file = &change->files[i + 1];

		rc = tool->library ? draft_library(change, tool->library, file, err)
				   : draft_sdk3(change, tool, file, err);
	}
	return rc;
}

static bool needs_ca_file(const struct config *config, const char *path)
{
	for (size_t i = 0; i < config_cluster_count(config); i++) {
		if (config_server_count(config, i) > 0 &&
		    strcmp(config_server(config, i, 0), CONFIG_PLACEHOLDER) != 0 &&
		    has_ca_file(config, i, path))
			return true;
	}
	return false;
}

/*
 * Returns true if any configuration still uses the CA file. For example, a clone can use its source
 * cluster's file, because both clusters have the same CA.
 */
static bool is_needed(const struct lab *lab, const char *path)
{
	bool found = needs_ca_file(lab->config, path);

	for (size_t i = 0; !found && i < LAB_TOOLS; i++) {
		struct config *config = lab_tool_load(lab, &lab_tools[i]);

		found = config && needs_ca_file(config, path);
		config_free(config);
	}
	return found;
}

static int remove_ca_file(
    const struct lab *lab, const char *path, struct down_report *report, struct error *err)
{
	if (!file_exists(path) || is_needed(lab, path))
		return 0;
	if (unlink(path) != 0)
		return error_raise(err, ERR_CONFIG_WRITE, path, strerror(errno));
	bytes_append(&report->ca_files, path, strlen(path) + 1);
	return 0;
}

/*
 * Deletes the cluster's CA certificate files. The default file (customerCA.crt) is kept if the user
 * supplied it, or if another cluster has the same CA.
 */
static int remove_ca_files(
    const struct host_change *change, struct down_report *report, struct error *err)
{
	const struct lab *lab = change->lab;
	char *own_ca = config_ca_file_of(config_client_dir(lab->config), change->cluster_id);
	char *default_ca = path_join(config_client_dir(lab->config), CONFIG_CA_FILE);
	int rc = own_ca && default_ca ? remove_ca_file(lab, own_ca, report, err)
				      : error_raise(err, ERR_MEMORY);

	if (rc == 0 && change->used_default_ca && lab_is_ca_stale(lab->estate, default_ca))
		rc = remove_ca_file(lab, default_ca, report, err);
	free(own_ca);
	free(default_ca);
	return rc;
}

int host_change_install(struct host_change *change, struct down_report *report, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(change->files); i++) {
		struct config_change *file = &change->files[i];

		if (!file->draft)
			continue;
		rc = file_draft_place(file->draft, err);
		file->draft = NULL;
		bytes_append(&report->configs, bytes_text(&file->path), file->path.len + 1);
	}
	cluster_info_forget(config_client_dir(change->lab->config), change->cluster_id);
	return rc == 0 ? remove_ca_files(change, report, err) : rc;
}

void host_change_done(struct host_change *change)
{
	for (size_t i = 0; i < ARRAY_LENGTH(change->files); i++) {
		file_draft_drop(change->files[i].draft);
		bytes_done(&change->files[i].path);
		bytes_done(&change->files[i].text);
	}
}
