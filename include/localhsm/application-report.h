/*
 * Reports errors and notes from the PKCS #11, OpenSSL, and Java libraries to the user. If an
 * application fails under 'localhsm run', that command prints a summary of them. Errors are also
 * saved in the journal, where 'localhsm report' finds them.
 *
 * The caller of each function must hold the application's mutex. Never pass a secret as an
 * argument.
 */
#ifndef LOCALHSM_APPLICATION_REPORT_H
#define LOCALHSM_APPLICATION_REPORT_H

#include "base/attributes.h"

struct application;
struct connection;
struct diagnostic;
struct error;
struct key_filter;

struct failed_call {
	/* Name of the function or operation that failed, or NULL if it is unknown. */
	const char *name;
	const char *result; /* Name of the call's return code, or NULL if there is none. */
	/*
	 * True if this error is unlikely to be the reason that the application failed. Such an
	 * error usually results from an earlier error, or is one that applications ignore.
	 */
	bool is_secondary;
};

/*
 * Reports a failed library call to the user. The report shows the error's message as the cause, and
 * the error's hint as the suggested fix. This function doesn't log the error. The caller must do
 * that, because each library has its own log format.
 */
void application_report_error(
    struct application *application, const struct failed_call *call, const struct error *err);

/*
 * Tells 'localhsm run' that the application has retried a failed call successfully, so the failure
 * is not what stopped the application. Pass the same arguments as to application_report_error().
 */
void application_withdraw_error(
    const struct application *application, const struct failed_call *call, const struct error *err);

/*
 * Reports a note, which describes a likely mistake that can make the application fail even though
 * no call has failed. Write complete sentences. 'fix' may be empty. This function doesn't log the
 * note. Returns false, and reports nothing, if the same cause was already reported.
 */
bool application_report_note(struct application *application, const char *cause, const char *fix);
/* Withdraws a note that has turned out to be harmless. The note won't be reported again. */
void application_withdraw_note(
    const struct application *application, const char *cause, const char *fix);
/* Reports a note that includes its own fix, and logs it as a warning. Duplicates are ignored. */
void application_warn(struct application *application, const char *log_module, const char *format,
    ...) PRINTF_LIKE(3, 4);

/*
 * Sends a diagnostic to 'localhsm run', with the library's name filled in. Does nothing if this
 * process wasn't started by 'localhsm run'. The mutex is not required.
 */
void application_send_to_run(const struct application *application, struct diagnostic diagnostic);

/*
 * Tells 'localhsm run' if this library is from another version of localhsm. The mutex is not
 * required.
 */
void application_report_version(const struct application *application);

/*
 * Adapts an error's hint to the users of a library, because the default hints are written for
 * cloudhsm-cli. 'program' is the library's name, such as CONFIG_JCE. Call hint_fit() afterward. The
 * mutex is not required.
 */
void application_advise(const char *program, struct error *err);

/*
 * Call this after every search that didn't fail, even one for certificates. It withdraws the
 * reports of this process's earlier searches if the process has recovered from them, by logging in
 * or by repeating the search successfully. 'has_found' is true if the search found keys.
 */
void application_end_search(struct application *application, struct connection *connection,
    const struct key_filter *filter, bool has_found);
/* Like application_report_note(), but application_end_search() can withdraw the note. */
bool application_report_empty_search(struct application *application, struct connection *connection,
    const struct key_filter *filter, const char *message);
/*
 * Reports a search that failed because no user had logged in. The error is secondary, and
 * application_end_search() can withdraw it.
 */
void application_report_early_search(
    struct application *application, const char *failure, const char *cause, const char *fix);
/*
 * Tells the user why a key search returned no results, and logs the explanation. Does nothing if
 * key_explain_absence() can't determine the reason.
 */
void application_explain_empty_search(struct application *application,
    struct connection *connection, const struct key_filter *filter);

#endif
