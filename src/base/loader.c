/* Loads a shared library, and resolves its functions. */
#include "base/loader.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

void loader_load(const char *soname, const struct loader_symbol *symbols, size_t count,
    char failure[LOADER_FAILURE_SIZE])
{
	/*
	 * Never unload the library. For example, libpq registers callbacks with OpenSSL, and
	 * unloading it would leave them dangling.
	 */
	void *library = dlopen(soname, RTLD_LAZY | RTLD_LOCAL | RTLD_NODELETE);

	if (!library)
		(void)snprintf(failure, LOADER_FAILURE_SIZE, "%s", dlerror());
	for (size_t i = 0; library && i < count; i++) {
		void *address = dlsym(library, symbols[i].name);

		if (!address)
			(void)snprintf(failure, LOADER_FAILURE_SIZE,
			    "the library %s is missing the function %s", soname, symbols[i].name);
		memcpy(symbols[i].place, (const void *)&address, sizeof(address));
	}
}
