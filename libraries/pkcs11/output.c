/*
 * This file copies results to the application's buffers, following the PKCS #11 convention for
 * variable-length output.
 */
#include "libraries/pkcs11/module.h"

#include <string.h>

struct result output_length(size_t needed, const void *out, CK_ULONG *out_len)
{
	CK_ULONG capacity = *out_len;

	*out_len = (CK_ULONG)needed;
	if (!out || capacity >= needed)
		return RESULT_OK;
	return refuse(CKR_BUFFER_TOO_SMALL,
	    "The output has a length of %zu, but the buffer's length is only %lu" FIX
	    "Call the function with a NULL buffer first to get the required length",
	    needed, capacity);
}

struct result output_copy(const void *data, size_t len, unsigned char *out, CK_ULONG *out_len)
{
	struct result result = output_length(len, out, out_len);

	if (is_ok(result) && out && len > 0)
		memcpy(out, data, len);
	return result;
}
