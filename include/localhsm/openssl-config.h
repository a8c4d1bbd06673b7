/* What the OpenSSL of applications would read and load on this machine. Nothing is loaded here. */
#ifndef LOCALHSM_OPENSSL_CONFIG_H
#define LOCALHSM_OPENSSL_CONFIG_H

#include "base/attributes.h"

#include <stdbool.h>

struct error;

enum openssl_kind { OPENSSL_KIND_PROVIDER, OPENSSL_KIND_ENGINE };

/* Where OpenSSL looks for that kind if no variable says so. NULL if it has no such directory. */
const char *openssl_default_directory(enum openssl_kind kind);
/* OPENSSL_CONF, or else the system's file, for the caller to free. NULL without memory. */
char *openssl_config_path(void);

/* A provider or an engine that a configuration names. */
struct openssl_module {
	enum openssl_kind kind;
	const char *name, *section;
	const char *path; /* NULL: OpenSSL looks for the name in its directory */
	bool is_ignored;  /* it is in [provider_sect], which the configuration does not use */
};
typedef void openssl_module_fn(void *context, const struct openssl_module *module);

/* Calls take with each one that is not built in. ERR_FILE_READ, which names a wrong line. */
MUST_CHECK int openssl_config_read(
    const char *path, openssl_module_fn *take, void *context, struct error *err);

#endif
