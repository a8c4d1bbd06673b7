/*
 * A diagnostic is an error or a warning that the PKCS #11, JCE, or OpenSSL library reports to
 * localhsm run. Each run creates an empty file and names it in a variable. The libraries append one
 * line for each diagnostic, and run summarizes the file if its command fails.
 *
 * The client's log can't serve this purpose: users can move it or turn it off, and other
 * applications write to it at the same time.
 */
#ifndef LOCALHSM_BASE_DIAGNOSTIC_H
#define LOCALHSM_BASE_DIAGNOSTIC_H

#include "base/attributes.h"

#include <stdbool.h>

#define DIAGNOSTICS_VARIABLE "LOCALHSM_RUN_DIAGNOSTICS"
/* The file stops growing at this size, so that an application's retry loop can't fill the disk. */
#define DIAGNOSTICS_SIZE_MAX (64L << 20)

enum diagnostic_kind {
	DIAGNOSTIC_ERROR,
	DIAGNOSTIC_SECONDARY_ERROR, /* usually the consequence of another failure, or ignored */
	DIAGNOSTIC_WARNING,
};

/* No field is NULL, and no field may contain a secret. */
struct diagnostic {
	enum diagnostic_kind kind;
	const char *library; /* "PKCS #11" */
	const char *failure; /* "C_SignInit returned CKR_FUNCTION_FAILED"; empty for a warning */
	const char *cause;
	const char *fix; /* may be empty */
};

/* Appends a line to the file, if it exists. Failures are ignored, and errno is preserved. */
void diagnostic_append(const char *path, const struct diagnostic *diagnostic);
/* Splits a line in place; the fields point into it. Returns false if the line is malformed. */
MUST_CHECK bool diagnostic_parse(char *line, struct diagnostic *diagnostic);

#endif
