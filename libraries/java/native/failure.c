/* This file adds advice for Java developers to errors, and logs and reports the errors. */
#include "libraries/java/native/call.h"

#include "base/hints.h"
#include "localhsm/application-report.h"
#include "localhsm/config.h"

void failure_advise(struct error *err)
{
	application_advise(CONFIG_JCE, err);
	if (err->code == ERR_CERTIFICATE) {
		const struct error original = *err;

		error_set_hint(
		    err, "The cluster's certificate can't be verified with the CA file. ");
		if (original.hint[0] != '\0')
			error_add_hint_of(err, &original);
	}
	hint_fit(err, &(struct hint_reader){.component = CONFIG_JCE});
}

void failure_report(struct application *application, const char *method, const struct error *err)
{
	ports_log(&application->host.ports, LOG_LEVEL_ERROR, LOG_MODULE, "%s: %s%s%s", method,
	    err->text, err->hint[0] != '\0' ? error_joint(err) : "", err->hint);
	application_report_error(application, &(struct failed_call){.name = method}, err);
}

/*
 * Locks the session that receives a message, without contacting an HSM. Some exceptions belong to
 * no session, so they go to the newest one. Returns NULL if the message must be discarded, because
 * the request is invalid or the session is closed.
 */
static struct application *begin_message(struct call *call)
{
	struct application *application =
	    call->session != 0 ? session_find(call->session) : session_find_newest();

	if (!application || call_check(call) != 0)
		return NULL;
	application_begin(application);
	application_lock(application);
	return application;
}

static void end_message(struct application *application)
{
	application_unlock(application);
	application_end(application);
}

/* Writes its argument to the client log. */
int run_log(struct call *call)
{
	const char *line = call_read_text(call);
	struct application *application = begin_message(call);

	if (application) {
		ports_log(&application->host.ports, LOG_LEVEL_INFO, LOG_MODULE, "%s", line);
		end_message(application);
	}
	return 0;
}

/* Logs and reports a note about a likely mistake. The arguments are its cause and its fix. */
int run_note(struct call *call)
{
	const char *cause = call_read_text(call);
	const char *fix = call_read_text(call);
	struct application *application = begin_message(call);

	if (application) {
		if (application_report_note(application, cause, fix))
			ports_log(&application->host.ports, LOG_LEVEL_INFO, LOG_MODULE, "%s %s",
			    cause, fix);
		end_message(application);
	}
	return 0;
}

/* Withdraws a note. The arguments are the same as for run_note(). */
int run_withdraw_note(struct call *call)
{
	const char *cause = call_read_text(call);
	const char *fix = call_read_text(call);
	struct application *application = begin_message(call);

	if (application) {
		application_withdraw_note(application, cause, fix);
		end_message(application);
	}
	return 0;
}

/*
 * Reports an exception. The arguments are the name of the method that the application called, the
 * error's number (or 0 if the Java code detected the error), its message, and its fix.
 */
int run_report(struct call *call)
{
	const char *method = call_read_text(call);
	const uint64_t number = call_read_number(call);
	struct error failure = ERROR_INIT;
	struct application *application;

	error_raise(&failure, ERR_LAB, call_read_text(call));
	error_advise(&failure, "%s", call_read_text(call));
	if (number != 0)
		failure.code = (enum error_code)number;
	application = begin_message(call);
	if (application) {
		failure_report(application, method, &failure);
		end_message(application);
	}
	return 0;
}
