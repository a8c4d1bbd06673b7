/*
 * Reports a library's errors and warnings to two places. 'localhsm run' summarizes them if its
 * command fails, and the command history stores errors for 'localhsm report'.
 *
 * The caller of each function must hold the application's mutex. No argument may contain a secret.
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
	const char *name;   /* name of the function or operation, or NULL if it is unknown */
	const char *result; /* name of the return code, or NULL if there is none */
	/*
	 * True for errors that usually result from an earlier failure, or that applications ignore.
	 */
	bool is_secondary;
};

/*
 * Reports a failed call, with the error's message as the cause and its hint as the fix. The caller
 * must also log the error, because each library has its own log format.
 */
void application_report_error(
    struct application *application, const struct failed_call *call, const struct error *err);

/*
 * Logs and reports something that may make the application fail, although no call failed. The
 * message consists of complete sentences. A repeated message is ignored.
 */
void application_warn(struct application *application, const char *log_module, const char *format,
    ...) PRINTF_LIKE(3, 4);

/* Logs and reports why a search found no key, if key_explain_absence() can determine the reason. */
void application_explain_empty_search(struct application *application,
    struct connection *connection, const struct key_filter *filter);

#endif
