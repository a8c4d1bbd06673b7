/* Buffers of the application. */
#include "libraries/pkcs11/module.h"

#include <string.h>

CK_RV give(const void *data, size_t len, unsigned char *out, CK_ULONG *given)
{
	CK_ULONG room = *given;

	*given = (CK_ULONG)len;
	if (!out)
		return CKR_OK;
	if (room < len)
		return CKR_BUFFER_TOO_SMALL;
	if (len > 0)
		memcpy(out, data, len);
	return CKR_OK;
}
