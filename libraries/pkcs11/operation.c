/*
 * This file contains the checks that all cryptographic operations share. They detect calls in the
 * wrong order and data that is too long.
 */
#include "libraries/pkcs11/mechanism.h"
#include "libraries/pkcs11/names.h"

struct result operation_check_idle(const struct operation *operation)
{
	if (!operation->mechanism)
		return RESULT_OK;
	return refuse(CKR_OPERATION_ACTIVE,
	    "An operation with %s is still active in this session" FIX
	    "Finish the active operation first. A call that only queries the output length doesn't "
	    "finish an operation. Use a separate session for each thread",
	    mechanism_name(operation->mechanism->type).text);
}

struct result operation_refuse_inactive(void)
{
	return refuse(CKR_OPERATION_NOT_INITIALIZED,
	    "This operation is not active in the session" FIX
	    "Call the operation's Init function first. You must call the Init function again after "
	    "an operation completes or fails");
}

struct result operation_refuse_single_part(void)
{
	return refuse(CKR_OPERATION_ACTIVE, "A single-part call can't follow an Update call" FIX
					    "Finish the operation with its Final function");
}

struct result operation_refuse_multipart(const struct operation *operation, CK_RV code)
{
	return refuse(code,
	    "On CloudHSM, %s supports only single-part operations" FIX
	    "Pass all the data in one call instead of calling the Update and Final functions",
	    mechanism_name(operation->mechanism->type).text);
}

static const char *length_advice(const struct operation *operation, bool is_single_part)
{
	/* AWS might limit the total length of an HMAC's input, so Update calls aren't a safe fix.
	 */
	if (operation->mechanism->cipher == CIPHER_HMAC)
		return "Hash the data first, for example with SHA-256, and compute the HMAC of the "
		       "hash. The verifier must do the same";
	if (!is_single_part)
		return "Pass at most 16,000 bytes in each Update call";
	if (operation->cipher && cipher_is_multipart(operation->cipher))
		return "Pass the data in several Update calls of at most 16,000 bytes each, and "
		       "then "
		       "call the Final function";
	return "This mechanism doesn't support Update calls. Split the plaintext into messages of "
	       "at "
	       "most 16,000 bytes, and encrypt and decrypt each message separately";
}

struct result operation_check_length(
    const struct operation *operation, size_t len, bool is_single_part, CK_RV code)
{
	size_t max_len = operation->mechanism->max_len + operation->overhead;

	if (operation->mechanism->max_len == 0 || len <= max_len)
		return RESULT_OK;
	return refuse(code,
	    "%s accepts at most %zu bytes in one call, but the data has %zu bytes" FIX "%s",
	    mechanism_name(operation->mechanism->type).text, max_len, len,
	    length_advice(operation, is_single_part));
}
