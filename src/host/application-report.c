/*
 * Reports errors and notes from the client libraries, such as PKCS #11. They are sent to
 * 'localhsm run' and saved in the journal.
 */
#include "localhsm/application-report.h"

#include "base/diagnostic.h"
#include "base/leniency.h"
#include "base/names.h"
#include "base/sandbox.h"
#include "base/sentence.h"
#include "host/doubtful.h"
#include "localhsm/application.h"
#include "localhsm/client.h"
#include "localhsm/config.h"
#include "localhsm/crypto-context.h"
#include "localhsm/journal.h"
#include "localhsm/key-absence.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CALL_TEXT_SIZE 128
#define SEARCH_WITHOUT_LOGIN 1

static const char *library_name(const struct application *application)
{
	static const char *const names[][2] = {{CONFIG_PKCS11, "PKCS #11"}, {CONFIG_JCE, "JCE"},
	    {CONFIG_DYN, "OpenSSL engine"}, {CONFIG_OPENSSL_PROVIDER, "OpenSSL provider"}};

	for (size_t i = 0; application->options.program && i < ARRAY_LENGTH(names); i++) {
		if (strcmp(application->options.program, names[i][0]) == 0)
			return names[i][1];
	}
	return "library";
}

void application_send_to_run(const struct application *application, struct diagnostic diagnostic)
{
	if (application->diagnostics_path[0] == '\0')
		return;
	diagnostic.library = library_name(application);
	diagnostic_append(application->diagnostics_path, &diagnostic);
}

void application_report_version(const struct application *application)
{
	const char *expected = sandbox_variable(RUN_VERSION_VARIABLE);
	const char *program = application->options.program;
	char text[ERROR_TEXT_MAX];

	if (!expected || strcmp(expected, LOCALHSM_VERSION) == 0)
		return;
	sentence_print(text, sizeof(text),
	    "%s loaded a library (%s) from localhsm " LOCALHSM_VERSION
	    ", but was started by localhsm %s, which applies different rules. %s",
	    program_invocation_short_name, library_name(application), expected,
	    program && strcmp(program, CONFIG_JCE) == 0
		? "Use the JAR file in $LOCALHSM_JCE_JAR. To check Maven's cached copy, run "
		  "'localhsm doctor'"
		: "Use the library that 'localhsm env' shows");
	application_send_to_run(
	    application, (struct diagnostic){
			     .kind = DIAGNOSTIC_MISMATCH, .failure = "", .cause = text, .fix = ""});
}

/*
 * Returns true if the error can be written to the journal. Errors from the database itself are
 * skipped, because that write would also fail, possibly after a long wait.
 */
static bool can_write_journal(const struct application *application, enum error_code code)
{
	const bool estate_works =
	    !error_is_fault(code) || code == ERR_HSM_DISCONNECTED || code == ERR_CERTIFICATE;

	return estate_works && application->host.estate && !application->is_inherited &&
	       !crypto_context_is_gone();
}

/*
 * Records a failed call in the journal. The entry's output has the return code on its first line,
 * and any suggested fix on its second line.
 */
static void add_to_journal(struct application *application, const char *call,
    const struct diagnostic *diagnostic, const struct error *err)
{
	char line[CALL_TEXT_SIZE], output[CALL_TEXT_SIZE + sizeof("\nFix: ") + sizeof(err->hint)];
	/*
	 * Record the error as ERR_LAB, the code for errors that are specific to localhsm. If the
	 * original error code were kept, 'localhsm report' would treat this library message as a
	 * cloudhsm-cli message.
	 */
	const struct journal_entry entry = {.program = JOURNAL_LIBRARY,
	    .line = line,
	    .status = 1,
	    .error = ERR_LAB,
	    .refusal = err->text,
	    .answer = output};
	struct error failure = ERROR_INIT;

	if (!can_write_journal(application, err->code) ||
	    !estate_journal_is_on(application->host.estate))
		return;
	(void)snprintf(line, sizeof(line), "%s %s", application->host.program, call);
	(void)snprintf(output, sizeof(output), "%s%s%s", diagnostic->failure,
	    diagnostic->fix[0] != '\0' ? "\nFix: " : "", diagnostic->fix);
	if (estate_journal_add(application->host.estate, &entry, &failure) != 0)
		ports_log(&application->host.ports, LOG_LEVEL_WARN, "journal",
		    "The failure of %s could not be recorded in the journal: %s", call,
		    failure.text);
}

/* Describes a failed call. The result points into 'failure' and 'err'. */
static struct diagnostic describe_error(
    const struct failed_call *call, const struct error *err, char failure[CALL_TEXT_SIZE])
{
	if (call->result)
		(void)snprintf(failure, CALL_TEXT_SIZE, "%s returned %s", call->name, call->result);
	else
		(void)snprintf(
		    failure, CALL_TEXT_SIZE, "%s failed", call->name ? call->name : "An operation");
	return (struct diagnostic){
	    .kind = call->is_secondary ? DIAGNOSTIC_SECONDARY_ERROR : DIAGNOSTIC_ERROR,
	    .failure = failure,
	    .cause = err->text,
	    .fix = err->code == ERR_STRICT ? STRICT_FIX : err->hint};
}

void application_report_error(
    struct application *application, const struct failed_call *call, const struct error *err)
{
	char failure[CALL_TEXT_SIZE];
	const struct diagnostic diagnostic = describe_error(call, err, failure);

	application_send_to_run(application, diagnostic);
	add_to_journal(application, call->name ? call->name : "request", &diagnostic, err);
}

void application_withdraw_error(
    const struct application *application, const struct failed_call *call, const struct error *err)
{
	char failure[CALL_TEXT_SIZE];
	struct diagnostic diagnostic = describe_error(call, err, failure);

	diagnostic.kind = DIAGNOSTIC_WITHDRAWAL;
	application_send_to_run(application, diagnostic);
}

static uint32_t *find_note(struct application *application, uint32_t hash)
{
	for (size_t i = 0; i < application->n_warnings; i++) {
		if (application->warnings[i] == hash)
			return &application->warnings[i];
	}
	return NULL;
}

/*
 * Returns true if this note hasn't been seen before, and remembers it. Returns false for a repeated
 * note, or if the maximum number of notes has been reached.
 */
static bool is_new_note(struct application *application, uint32_t hash)
{
	if (find_note(application, hash) ||
	    application->n_warnings == ARRAY_LENGTH(application->warnings))
		return false;
	application->warnings[application->n_warnings++] = hash;
	return true;
}

bool application_report_note(struct application *application, const char *cause, const char *fix)
{
	if (!is_new_note(application, names_hash_text(cause)))
		return false;
	application_send_to_run(
	    application, (struct diagnostic){
			     .kind = DIAGNOSTIC_NOTE, .failure = "", .cause = cause, .fix = fix});
	return true;
}

void application_withdraw_note(
    const struct application *application, const char *cause, const char *fix)
{
	application_send_to_run(application,
	    (struct diagnostic){
		.kind = DIAGNOSTIC_WITHDRAWAL, .failure = "", .cause = cause, .fix = fix});
}

void application_warn(
    struct application *application, const char *log_module, const char *format, ...)
{
	char message[ERROR_TEXT_MAX];
	va_list args;

	va_start(args, format);
	sentence_vprint(message, sizeof(message), format, args);
	va_end(args);
	if (application_report_note(application, message, ""))
		ports_log(&application->host.ports, LOG_LEVEL_WARN, log_module, "%s", message);
}

/* Ties a search to this process, so that its recovery doesn't hide another process's failure. */
static uint32_t own_search(uint32_t search)
{
	return search + (uint32_t)getpid();
}

/* Identifies a search. All searches without a login are equal, because one login fixes them all. */
static uint32_t hash_search(struct connection *connection, const struct key_filter *filter)
{
	return own_search(connection_role(connection) == ROLE_NONE
			      ? SEARCH_WITHOUT_LOGIN
			      : (uint32_t)key_search_hash(connection, filter));
}

bool application_report_empty_search(struct application *application, struct connection *connection,
    const struct key_filter *filter, const char *message)
{
	const uint32_t search = hash_search(connection, filter);

	if (!is_new_note(application, search))
		return false;
	application_send_to_run(application, (struct diagnostic){.kind = DIAGNOSTIC_NOTE,
						 .failure = "",
						 .cause = message,
						 .fix = "",
						 .request = search});
	return true;
}

void application_report_early_search(
    struct application *application, const char *failure, const char *cause, const char *fix)
{
	const struct diagnostic diagnostic = {.kind = DIAGNOSTIC_SECONDARY_ERROR,
	    .failure = failure,
	    .cause = cause,
	    .fix = fix,
	    .request = own_search(SEARCH_WITHOUT_LOGIN)};

	/* Remember the search, so that withdraw_search() finds it. */
	(void)is_new_note(application, diagnostic.request);
	application_send_to_run(application, diagnostic);
}

void application_explain_empty_search(
    struct application *application, struct connection *connection, const struct key_filter *filter)
{
	const char *cause = key_explain_absence(connection, filter, NULL);
	char message[ERROR_TEXT_MAX];

	if (cause[0] == '\0')
		return;
	sentence_print(message, sizeof(message), KEY_NOT_FOUND "%s", cause);
	(void)application_report_empty_search(application, connection, filter, message);
}

static void withdraw_search(struct application *application, uint32_t search)
{
	uint32_t *note = find_note(application, search);

	if (!note)
		return;
	*note = application->warnings[--application->n_warnings];
	application_send_to_run(application, (struct diagnostic){.kind = DIAGNOSTIC_WITHDRAWAL,
						 .failure = "",
						 .cause = "",
						 .fix = "",
						 .request = search});
}

void application_end_search(struct application *application, struct connection *connection,
    const struct key_filter *filter, bool has_found)
{
	if (connection_role(connection) == ROLE_NONE)
		return;
	doubtful_withdraw(LENIENCY_PKCS11_EARLY_SEARCH);
	if (application->n_warnings == 0)
		return;
	withdraw_search(application, own_search(SEARCH_WITHOUT_LOGIN));
	if (has_found)
		withdraw_search(application, hash_search(connection, filter));
}
