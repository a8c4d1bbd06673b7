/* This file recognizes a language binding by the name of its shared library. */
#include "libraries/pkcs11/binding.h"

#include "base/attributes.h"

#include <link.h>
#include <string.h>

static int recognize(struct dl_phdr_info *library, size_t size UNUSED, void *context UNUSED)
{
	if (strstr(library->dlpi_name, "/libj2pkcs11.so"))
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
