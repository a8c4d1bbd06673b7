/* Shared libraries that are loaded when they are first needed, so that programs start faster. */
#ifndef LOCALHSM_BASE_LOADER_H
#define LOCALHSM_BASE_LOADER_H

#include <stddef.h>

#define LOADER_FAILURE_SIZE 256

struct loader_symbol {
	const char *name;
	void *place; /* of a pointer to the function */
};

/*
 * Loads the library for the life of the process, and fills the places. If it or a symbol is
 * missing, failure says so. Otherwise failure is not changed.
 */
void loader_load(const char *soname, const struct loader_symbol *symbols, size_t count,
    char failure[LOADER_FAILURE_SIZE]);

#endif
