/*
 * Reports a library's errors and warnings to the tools that explain them: localhsm run, which
 * summarizes them if its command fails, and the journal, from which localhsm report counts errors.
 *
 * The caller of each function holds the application's mutex. No argument may contain a secret.
 */
#ifndef LOCALHSM_APPLICATION_REPORT_H
#define LOCALHSM_APPLICATION_REPORT_H

#include "base/attributes.h"

struct application;
struct connection;
struct error;
struct key_filter;

/*
 * Reports a call that failed. The caller writes the log, because each library has its own format.
 * call is the name of the function or request, and result is the name of its return code, or NULL.
 * The error's text is the cause, and its hint is the fix.
 */
void application_report_error(
    struct application *application, const char *call, const char *result, const struct error *err);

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
