/* Finds the libraries that were installed with localhsm's programs. */
#include "lab/run.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

static const struct library {
	const char *variable, *file;
	/*
	 * The library's directory, relative to the programs, in a normal installation, an unpacked
	 * tarball, and a build directory.
	 */
	const char *directories[3];
} libraries[] = {
    {"LOCALHSM_PKCS11_MODULE", "libcloudhsm_pkcs11.so",
	{LIBDIR_FROM_BINDIR, "../lib", "libraries/pkcs11"}},
    {"LOCALHSM_JCE_JAR", "cloudhsm-jce-" SDK_VERSION ".jar",
	{"../java", "../java", "libraries/java"}},
    {"LOCALHSM_OPENSSL_ENGINE", "libcloudhsm_openssl_engine.so",
	{LIBDIR_FROM_BINDIR, "../lib", "libraries/openssl"}},
    {"LOCALHSM_OPENSSL_PROVIDER", "libcloudhsm_openssl_provider.so",
	{LIBDIR_FROM_BINDIR, "../lib", "libraries/openssl"}},
};

static bool find_library(const char *programs, const struct library *library, char found[PATH_MAX])
{
	char path[PATH_MAX];

	for (size_t i = 0; i < ARRAY_LENGTH(library->directories); i++) {
		if (snprintf(path, sizeof(path), "%s/%s/%s", programs, library->directories[i],
			library->file) < (int)sizeof(path) &&
		    realpath(path, found))
			return true;
	}
	return false;
}

int run_each_library(const char *programs, run_library_fn *visit, void *context, struct error *err)
{
	char path[PATH_MAX];
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(libraries); i++) {
		if (find_library(programs, &libraries[i], path))
			rc = visit(context, libraries[i].variable, path, err);
	}
	return rc;
}
