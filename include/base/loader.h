/* Loads shared libraries on first use, so that programs start faster. */
#ifndef LOCALHSM_BASE_LOADER_H
#define LOCALHSM_BASE_LOADER_H

#include <stddef.h>

#define LOADER_FAILURE_SIZE 256

struct loader_symbol {
	const char *name;
	void *place; /* address of the function pointer to set */
};

/*
 * Loads a library permanently, and sets the function pointer for each symbol. If the library or a
 * symbol is missing, writes an error message to 'failure'. Otherwise, leaves 'failure' unchanged.
 */
void loader_load(const char *soname, const struct loader_symbol *symbols, size_t count,
    char failure[LOADER_FAILURE_SIZE]);

#endif
