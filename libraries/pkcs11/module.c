/* What C_Initialize opens and C_Finalize closes. */
#include "libraries/pkcs11/module.h"

#include "base/files.h"
#include "base/ports.h"
#include "localhsm/client.h"
#include "localhsm/config.h"

#include <stdlib.h>
#include <string.h>

struct module module;

static char *find_prefix(void)
{
	return host_library_prefix(&module);
}

static int connect_all(struct error *err)
{
	const struct config *config = module.host.config;
	size_t count = config_cluster_count(config);
	int rc = 0;

	module.slots = calloc(count + 1, sizeof(struct connection *));
	module.lost = calloc(count + 1, sizeof(*module.lost));
	if (!module.slots || !module.lost)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		const char *id = config_cluster_id(config, i);

		rc = client_connect(
		    module.host.client, count > 1 ? id : NULL, &module.slots[i], err);
		module.n_slots += rc == 0;
	}
	return rc;
}

void module_refresh(bool is_settled)
{
	const struct config *config = module.host.config;

	if (is_settled && client_is_current(module.host.client, &module.revision))
		return;
	held_forget();
	client_revision(module.host.client, &module.revision);
	for (size_t i = 0; i < module.n_slots; i++) {
		const char *id = module.n_slots > 1 ? config_cluster_id(config, i) : NULL;
		struct error err = ERROR_INIT;

		/* What is wrong, a request for a key meets by itself. */
		module.lost[i] = client_connect(module.host.client, id, &module.slots[i], &err) == 0
				     ? CKR_OK
				     : code_of(&err);
	}
}

static int open_all(struct error *err)
{
	const char *warning = NULL;
	int rc = host_open_client(&module.host, getenv("CLOUDHSM_CONFIG_FILENAME"), &warning, err);

	return rc == 0 ? connect_all(err) : rc;
}

CK_RV module_open(void)
{
	struct error err = ERROR_INIT;
	CK_RV code;

	host_init(&module.host, find_prefix);
	module.host.program = CONFIG_PKCS11;
	if (open_all(&err) == 0) {
		module.tells_all = config_log_level(module.host.config) >= LOG_LEVEL_DEBUG;
		module.is_open = true;
		module.is_parents = false;
		return CKR_OK;
	}
	/* Whatever it was, the real library has one word for it. */
	code = code_of(&err) == CKR_HOST_MEMORY ? CKR_HOST_MEMORY : CKR_GENERAL_ERROR;
	log_return("C_Initialize", code);
	module_close();
	return code;
}

/* Without the logins: they end with their process, or are the parent's. */
static void close_all(void)
{
	held_forget();
	free(module.slots);
	free(module.lost);
	module.slots = NULL;
	module.lost = NULL;
	module.n_slots = 0;
	host_close(&module.host);
	module.is_open = false;
}

void module_close(void)
{
	for (size_t i = 0; i < SESSIONS_MAX; i++)
		session_close(&module.sessions[i]);
	close_all();
}

void module_forget(void)
{
	if (!module.is_open)
		return;
	for (size_t i = 0; i < SESSIONS_MAX; i++) {
		struct session *session = &module.sessions[i];

		session_end_operations(session);
		free(session->own);
		*session = (struct session){.turn = session->turn};
	}
	close_all();
}
