/* Reads the client configuration files and CA certificate files. */
#include "lab/up/tools.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "localhsm/config-sdk3.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

const struct tool lab_tools[LAB_TOOLS] = {
    {.library = CONFIG_PKCS11},
    {.library = CONFIG_JCE},
    {.library = CONFIG_DYN},
    {.library = CONFIG_OPENSSL_PROVIDER},
    {.sdk3_file = CONFIG_SDK3_CLIENT},
    {.sdk3_file = CONFIG_SDK3_SERVERS, .has_all_servers = true},
};

struct config *lab_tool_load(const struct lab *lab, const struct tool *tool)
{
	const char *dir = config_client_dir(lab->config);
	char *path = tool->sdk3_file ? path_join(dir, tool->sdk3_file) : NULL;
	struct error ignored = ERROR_INIT;
	struct config *config = NULL;
	int rc = 0;

	if (tool->library && config_exists_for(tool->library, dir))
		rc = config_load_for(tool->library, dir, &config, &ignored);
	else if (path && file_exists(path))
		rc = config_load_sdk3(dir, tool->has_all_servers ? path : NULL, &config, &ignored);
	free(path);
	return rc == 0 ? config : NULL;
}

int lab_identify(const struct lab *lab, const struct config *config, size_t cluster,
    char id[RESOURCE_ID_MAX + 1], struct error *err)
{
	int rc = 0;

	(void)snprintf(id, RESOURCE_ID_MAX + 1, "%s", config_cluster_id(config, cluster));
	for (size_t i = 0; rc == 0 && !id[0] && i < config_server_count(config, cluster); i++)
		rc = estate_cluster_at(lab->estate, config_server(config, cluster, i), id, err);
	return rc;
}

bool lab_is_ca_stale(struct estate *estate, const char *path)
{
	struct error ignored = ERROR_INIT;
	struct bytes pem = BYTES_INIT;
	struct stat status;
	bool is_stale, is_used = false;

	if (lstat(path, &status) != 0)
		return errno == ENOENT;
	is_stale = S_ISREG(status.st_mode) &&
		   file_read_regular(path, CONFIG_CA_FILE_MAX, &pem, &ignored) == 0 &&
		   estate_is_lab_ca(bytes_text(&pem));
	if (is_stale && estate)
		is_stale = estate_uses_ca(estate, bytes_text(&pem), &is_used, &ignored) == 0;
	bytes_done(&pem);
	return is_stale && !is_used;
}
