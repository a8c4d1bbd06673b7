/*
 * Reports a library's errors and warnings to the tools that explain them: localhsm run, which
 * summarizes them if its command fails, and the journal, from which localhsm report counts errors.
 *
 * The caller of each function holds the application's mutex. No argument may contain a secret.
 */
#ifndef LOCALHSM_APPLICATION_REPORT_H
#define LOCALHSM_APPLICATION_REPORT_H

#include "base/attributes.h"

#include <stdbool.h>

struct application;
struct connection;
struct error;
struct key_filter;

struct failed_call {
	const char *name;   /* of the function or operation, or NULL if it is unknown */
	const char *result; /* the name of the return code, or NULL if there is none */
	bool is_secondary;  /* such errors usually follow from another failure, or are ignored */
};

/*
 * Reports a call that failed. The caller writes the log, because each library has its own format.
 * The error's text is the cause, and its hint is the fix.
 */
void application_report_error(
    struct application *application, const struct failed_call *call, const struct error *err);

/*
 * Logs and reports something that may make the application fail, although no call failed. The
 * message consists of complete sentences. A repeated message is ignored.
 */
void application_warn(struct application *application, const char *log_module, const char *format,
    ...) PRINTF_LIKE(3, 4);

/* Logs and reports why a search found no key, if key_explain_absence knows the reason. */
void application_explain_empty_search(struct application *application,
    struct connection *connection, const struct key_filter *filter);

#endif
