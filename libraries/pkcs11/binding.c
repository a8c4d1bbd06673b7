/* This file recognizes a language binding by the name of its shared library. */
#include "libraries/pkcs11/binding.h"

#include "base/attributes.h"

#include <link.h>
#include <stdint.h>
#include <string.h>

static bool is_sunpkcs11(const struct dl_phdr_info *library)
{
	return strstr(library->dlpi_name, "/libj2pkcs11.so") != NULL;
}

static int recognize(struct dl_phdr_info *library, size_t size UNUSED, void *context UNUSED)
{
	if (is_sunpkcs11(library))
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

static int is_sunpkcs11_at(struct dl_phdr_info *library, size_t size UNUSED, void *address)
{
	const uintptr_t offset = (uintptr_t)address - library->dlpi_addr;

	if (!is_sunpkcs11(library))
		return false;
	for (size_t i = 0; i < library->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &library->dlpi_phdr[i];

		if (offset >= segment->p_vaddr && offset < segment->p_vaddr + segment->p_memsz)
			return true;
	}
	return false;
}

/* dladdr() would also search the caller's symbols, which is slow in a large program. */
bool binding_caller_is_sunpkcs11(void *return_address)
{
	return dl_iterate_phdr(is_sunpkcs11_at, return_address) != 0;
}
