/* This file opens and closes the library's global state for C_Initialize and C_Finalize. */
#include "libraries/pkcs11/module.h"

#include "libraries/pkcs11/handle.h"
#include "localhsm/config.h"

struct module module;

static char *find_prefix(void)
{
	return host_library_prefix(&module);
}

static void on_refresh(void)
{
	cache_clear();
	for (size_t i = 0; i < module.application.n_clusters; i++) {
		if (module.application.clusters[i].error.code != 0)
			(void)refuse_error(&module.application.clusters[i].error);
	}
}

/*
 * Discards all sessions when the cluster connections close, as if the token had been removed. This
 * happens after fork(), or when the estate is replaced. Session keys are not destroyed, because
 * they belong to the parent process or to the old estate.
 */
static void on_close(void)
{
	cache_clear();
	for (size_t i = 0; i < SESSIONS_MAX; i++) {
		struct session *session = &module.sessions[i];

		if (!session->is_open)
			continue;
		if (module.application.clusters[session->slot].expects_login) {
			module.n_lost = module.lost_logins != 0 ? module.n_lost + 1 : 1;
			module.lost_logins |= SLOT_BIT(session->slot);
		}
		session_drop(session);
	}
}

void module_init(void)
{
	static const struct application_options options = {.program = CONFIG_PKCS11,
	    .find_prefix = find_prefix,
	    .uses_all_clusters = true,
	    .on_refresh = on_refresh,
	    .on_close = on_close};

	application_init(&module.application, &options);
	(void)application_watch_forks(&module.application);
}

/*
 * Cleans up at exit or at dlclose(), because most programs never call C_Finalize. This is a
 * destructor so that it runs after the application's exit handlers, which may still create keys.
 */
__attribute__((destructor)) static void module_exit(void)
{
	application_exit(&module.application);
}

struct result module_open(void)
{
	struct error err = ERROR_INIT;

	/*
	 * In a forked child, discard the parent's configuration and connections. The child's
	 * environment variables might select a different configuration.
	 */
	application_close(&module.application);
	module.lost_logins = 0;
	if (application_open(&module.application, &err) == 0) {
		module.logs_all =
		    config_log_level(module.application.host.config) >= LOG_LEVEL_DEBUG;
		module.is_open = true;
		return handles_open();
	}
	/*
	 * AWS's library returns CKR_GENERAL_ERROR for any initialization failure. We do the same,
	 * unless we ran out of memory.
	 */
	return with_code(
	    refuse_error(&err), err.code == ERR_MEMORY ? CKR_HOST_MEMORY : CKR_GENERAL_ERROR);
}

void module_close(void)
{
	for (size_t i = 0; i < SESSIONS_MAX; i++)
		session_close(&module.sessions[i]);
	application_close(&module.application);
	handles_close();
	hash_table_done(&module.open);
	hash_table_done(&module.owned_keys);
	module.is_open = false;
}
