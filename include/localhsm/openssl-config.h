/*
 * Inspects the system's OpenSSL configuration to find the providers and engines that applications
 * would load. Nothing is actually loaded.
 */
#ifndef LOCALHSM_OPENSSL_CONFIG_H
#define LOCALHSM_OPENSSL_CONFIG_H

#include "base/attributes.h"

struct error;

enum openssl_kind { OPENSSL_KIND_PROVIDER, OPENSSL_KIND_ENGINE };

/* Returns OpenSSL's default directory for providers or engines, or NULL if it has none. */
const char *openssl_default_directory(enum openssl_kind kind);
/*
 * Returns the value of OPENSSL_CONF, or else the path of the system's configuration file. The
 * caller must free the result. Returns NULL if memory runs out.
 */
char *openssl_config_path(void);

/* A provider or an engine that is listed in an OpenSSL configuration file. */
struct openssl_module {
	enum openssl_kind kind;
	const char *name, *section;
	/* Path of the module, or NULL if OpenSSL looks it up by name in the default directory. */
	const char *path;
	/*
	 * True if OpenSSL ignores the module. This happens when the module is listed in
	 * [provider_sect], but nothing in the configuration refers to that section.
	 */
	bool is_ignored;
};
typedef void openssl_module_fn(void *context, const struct openssl_module *module);

/*
 * Calls 'take' for each engine in the configuration file, and for each provider that has an
 * 'activate' setting. OpenSSL's built-in providers are skipped. Returns ERR_FILE_READ, with the
 * line number, if the file can't be parsed.
 */
MUST_CHECK int openssl_config_read(
    const char *path, openssl_module_fn *take, void *context, struct error *err);

#endif
