/*
 * A diagnostic is an error or a warning that the PKCS #11, JCE, or OpenSSL library reports to
 * 'localhsm run'. That command creates an empty file and passes its path in an environment
 * variable. The libraries append one line for each diagnostic, and 'localhsm run' summarizes the
 * file if the application fails.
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
	/*
	 * An error that is probably not the root cause of a failure, such as a follow-on error or
	 * one that applications routinely ignore.
	 */
	DIAGNOSTIC_SECONDARY_ERROR,
	DIAGNOSTIC_WARNING,
};

/* An error or warning from a library. No field may be NULL or contain a secret. */
struct diagnostic {
	enum diagnostic_kind kind;
	const char *library; /* library name, such as "PKCS #11" */
	/*
	 * The failed call, such as "C_SignInit returned CKR_FUNCTION_FAILED". Empty for a warning.
	 */
	const char *failure;
	const char *cause;
	const char *fix; /* suggested fix; may be empty */
};

/*
 * Appends an error or warning to the file at 'path', as one line. Does nothing if the file doesn't
 * exist. Write errors are ignored, and errno is preserved.
 */
void diagnostic_append(const char *path, const struct diagnostic *diagnostic);
/*
 * Parses one line of the diagnostics file. The line is modified, and the fields of 'diagnostic'
 * point into it. Returns false if the line is malformed.
 */
MUST_CHECK bool diagnostic_parse(char *line, struct diagnostic *diagnostic);

#endif
