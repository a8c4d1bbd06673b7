/* This file recognizes a language binding by the name of its shared library. */
#include "libraries/pkcs11/binding.h"

#include "base/attributes.h"

#include <dlfcn.h>
#include <link.h>
#include <string.h>

#define SUNPKCS11_LIBRARY "/libj2pkcs11.so"

static int recognize(struct dl_phdr_info *library, size_t size UNUSED, void *context UNUSED)
{
	if (strstr(library->dlpi_name, SUNPKCS11_LIBRARY))
		return BINDING_SUNPKCS11;
	return strstr(library->dlpi_name, "/PyKCS11/") ? BINDING_PYKCS11 : BINDING_OTHER;
}

enum binding binding_find(void)
{
	static _Atomic int binding = -1;

	if (binding < 0)
		binding = dl_iterate_phdr(recognize, NULL);
	return (enum binding)binding;
}

bool binding_caller_is_sunpkcs11(const void *return_address)
{
	Dl_info caller;

	/* dladdr() reads every symbol of the caller, which is slow in a large program. */
	return dl_iterate_phdr(recognize, NULL) != BINDING_OTHER &&
	       dladdr(return_address, &caller) != 0 && strstr(caller.dli_fname, SUNPKCS11_LIBRARY);
}
