/*
 * Parses OpenSSL's configuration file without applying it, because loading a provider or engine
 * could log in to an HSM.
 */
#include "localhsm/openssl-config.h"

#include "base/error.h"
#include "crypto/private.h"

#include <openssl/conf.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>

/* The name of the provider section in the configuration files that OpenSSL and AWS ship. */
#define USUAL_SECTION "provider_sect"

struct reading {
	const CONF *conf;
	openssl_module_fn *take;
	void *context;
};

const char *openssl_default_directory(enum openssl_kind kind)
{
	crypto_start();
	return OPENSSL_info(
	    kind == OPENSSL_KIND_PROVIDER ? OPENSSL_INFO_MODULES_DIR : OPENSSL_INFO_ENGINES_DIR);
}

char *openssl_config_path(void)
{
	char *path = CONF_get1_default_config_file();
	char *copy = path ? strdup(path) : NULL;

	OPENSSL_free(path);
	return copy;
}

static bool is_built_in(const char *name)
{
	return strcmp(name, "default") == 0 || strcmp(name, "base") == 0 ||
	       strcmp(name, "null") == 0;
}

static void read_section(
    const struct reading *reading, enum openssl_kind kind, const char *section, bool is_ignored)
{
	const bool is_provider = kind == OPENSSL_KIND_PROVIDER;
	STACK_OF(CONF_VALUE) *lines = section ? NCONF_get_section(reading->conf, section) : NULL;

	for (int i = 0; i < sk_CONF_VALUE_num(lines); i++) {
		const CONF_VALUE *line = sk_CONF_VALUE_value(lines, i);
		const char *name = NCONF_get_string(
		    reading->conf, line->value, is_provider ? "identity" : "engine_id");
		const struct openssl_module module = {kind, name ? name : line->name, line->value,
		    NCONF_get_string(
			reading->conf, line->value, is_provider ? "module" : "dynamic_path"),
		    is_ignored};

		if (!is_built_in(module.name) &&
		    (!is_provider || NCONF_get_string(reading->conf, line->value, "activate")))
			reading->take(reading->context, &module);
	}
}

static void read_modules(const struct reading *reading)
{
	const char *start = NCONF_get_string(reading->conf, NULL, "openssl_conf");
	const char *providers = start ? NCONF_get_string(reading->conf, start, "providers") : NULL;
	const char *engines = start ? NCONF_get_string(reading->conf, start, "engines") : NULL;

	read_section(
	    reading, OPENSSL_KIND_PROVIDER, providers ? providers : USUAL_SECTION, !providers);
	read_section(reading, OPENSSL_KIND_ENGINE, engines, false);
}

int openssl_config_read(const char *path, openssl_module_fn *take, void *context, struct error *err)
{
	char reason[64];
	long line = 0;
	CONF *conf;
	int rc = 0;

	crypto_start();
	conf = NCONF_new(NULL);
	if (!conf)
		return error_raise(err, ERR_MEMORY);
	if (NCONF_load(conf, path, &line) > 0) {
		read_modules(&(struct reading){conf, take, context});
	} else {
		(void)snprintf(reason, sizeof(reason), "OpenSSL cannot parse line %ld", line);
		rc = error_raise(err, ERR_FILE_READ, path, reason);
	}
	NCONF_free(conf);
	crypto_clear_errors();
	return rc;
}
