/* Chooses between the system-wide client configuration and the user's private one. */
#include "host/home-private.h"

#include "base/error.h"
#include "base/sandbox.h"
#include "localhsm/config.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns true if an installation prefix has the layout of a CloudHSM client directory. */
static bool has_client(const char *prefix)
{
	if (file_exists_in(prefix, "etc/cloudhsm-cli.cfg") ||
	    file_exists_in(prefix, CONFIG_CA_FILE))
		return true;
	/* Exclude "/", which also contains etc and run but isn't a CloudHSM client directory. */
	return strcmp(prefix, "/") != 0 && file_exists_in(prefix, "etc") &&
	       file_exists_in(prefix, "run");
}

static bool may_write(const char *prefix)
{
	char *etc = path_join(prefix, "etc"), *file = path_join(prefix, "etc/cloudhsm-cli.cfg");
	const char *dir = etc && file_exists(etc) ? etc : prefix;
	bool may = file && faccessat(AT_FDCWD, dir, W_OK, AT_EACCESS) == 0 &&
		   (!file_exists(file) || faccessat(AT_FDCWD, file, W_OK, AT_EACCESS) == 0);

	free(etc);
	free(file);
	return may;
}

/*
 * Chooses between the system-wide client directory ('home->prefix') and the user's private one
 * ('home->own').
 */
static const char *choose_client(const struct home *home, enum home_use use)
{
	enum config_state own, prefix;

	if (!home->prefix)
		return home->own;
	own = config_state_at(home->own);
	prefix = config_state_at(home->prefix);
	if (own == CONFIG_CONFIGURED || (use == HOME_MAKE && home_variable(HOME_VARIABLE)))
		return home->own;
	if (may_write(home->prefix))
		return home->prefix;
	if (prefix == CONFIG_CONFIGURED)
		return use == HOME_ADD || use == HOME_MAKE ? home->own : home->prefix;
	/*
	 * Neither the system-wide directory nor the user's private one is configured. When reading,
	 * prefer the unmodified system-wide configuration file, so that the user gets the same
	 * error as with a fresh installation of AWS's client.
	 */
	return use == HOME_READ && own == CONFIG_ABSENT && prefix == CONFIG_UNCONFIGURED
		   ? home->prefix
		   : home->own;
}

char *home_find_prefix(host_prefix_fn *find_prefix)
{
	char *prefix = find_prefix ? find_prefix() : NULL;

	if (!prefix || has_client(prefix))
		return prefix;
	free(prefix);
	return NULL;
}

int home_find_client(
    struct home *home, host_prefix_fn *find_prefix, enum home_use use, struct error *err)
{
	const char *named = home_variable(CLIENT_VARIABLE);

	assert(home->estate);
	home->own = path_join(home->estate, "client");
	if (!home->own)
		return error_raise(err, ERR_MEMORY);
	home->prefix = sandbox_state() == SANDBOX_NONE ? home_find_prefix(find_prefix) : NULL;
	home->client = named ? home_resolve(named) : strdup(choose_client(home, use));
	if (home->client)
		return 0;
	if (errno == ENOMEM)
		return error_raise(err, ERR_MEMORY);
	return error_raise(err, ERR_HOME_UNUSABLE, named, strerror(errno));
}

bool home_is_shared(const struct home *home)
{
	return home->prefix && strcmp(home->prefix, home->client) == 0;
}

bool home_is_own(const struct home *home)
{
	return strcmp(home->own, home->client) == 0;
}

bool home_has_real_sdk(const struct home *home)
{
	/* One program from each of AWS's CloudHSM client packages. */
	static const char *const programs[] = {"bin/cloudhsm-cli", "bin/configure-pkcs11",
	    "bin/configure-jce", "bin/configure-dyn", "bin/configure-openssl-provider",
	    "bin/cloudhsm_client"};
	bool found = false;

	for (size_t i = 0; !found && i < ARRAY_LENGTH(programs); i++)
		found = file_exists_in(home->client, programs[i]);
	return found && !file_exists_in(home->client, "bin/localhsm");
}

const struct file_owner *home_client_owner(const struct home *home)
{
	return home_is_shared(home) ? &home->shared_owner : home_owner(home);
}

int home_complete(const struct home *home, struct config *config, struct error *err)
{
	if (home_is_shared(home))
		return config_set_fallbacks(config, NULL, home->own, err);
	if (home->prefix && home_is_own(home))
		return config_set_fallbacks(config, home->prefix, NULL, err);
	return home_redirect_log(config, err);
}
