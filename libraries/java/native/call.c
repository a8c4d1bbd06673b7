/*
 * This file dispatches each call from Java to its operation, and takes the locks that the operation
 * needs.
 */
#include "libraries/java/native/call.h"

#include "base/hints.h"
#include "base/reword.h"
#include "localhsm/client-trial.h"
#include "localhsm/crypto-context.h"

#include <pthread.h>
#include <string.h>
#include <time.h>

/* How long to wait at process exit for other threads to finish their calls. */
#define END_WAIT_SECONDS 5

enum need {
	NEEDS_NOTHING,
	/*
	 * No other call may run concurrently, because the operation changes the list of sessions or
	 * temporary directories.
	 */
	NEEDS_EXCLUSIVE_LOCK,
	/* The operation needs an open session. It locks the session's mutex itself if necessary. */
	NEEDS_SESSION,
	/* The operation needs a connected session, and runs with the session's mutex held. */
	NEEDS_CONNECTION,
	/*
	 * Like NEEDS_CONNECTION, but the operation also simulates a request to an HSM. It can
	 * therefore fail if the user has injected a failure, such as throttling.
	 */
	NEEDS_REQUEST,
};

/* The table is searched linearly, so the most frequently used operations come first. */
static const struct operation {
	const char *name;
	enum need need;
	operation_fn *run;
} operations[] = {
    {"signature", NEEDS_SESSION, run_signature},
    {"cipher", NEEDS_SESSION, run_cipher},
    {"find", NEEDS_REQUEST, run_find},
    /* The "peek" operation finds keys only to explain a mistake, so it isn't a request. */
    {"peek", NEEDS_CONNECTION, run_find},
    {"random", NEEDS_REQUEST, run_random},
    {"labels", NEEDS_REQUEST, run_labels},
    {"delete", NEEDS_REQUEST, run_delete},
    /*
     * The "discard" operation deletes a temporary key that the JCE provider created. The operation
     * is exempt from simulated throttling, so that throttling can't prevent this cleanup.
     */
    {"discard", NEEDS_CONNECTION, run_delete},
    {"persist", NEEDS_REQUEST, run_persist},
    {"extract", NEEDS_REQUEST, run_extract},
    {"has-size", NEEDS_NOTHING, run_has_size},
    {"generate", NEEDS_REQUEST, run_generate},
    {"generate-pair", NEEDS_REQUEST, run_generate_pair},
    {"import", NEEDS_REQUEST, run_import},
    {"agree", NEEDS_REQUEST, run_agree},
    {"agree-in-clear", NEEDS_REQUEST, run_agree_in_clear},
    {"derive", NEEDS_REQUEST, run_derive},
    {"wrap", NEEDS_REQUEST, run_wrap},
    {"unwrap", NEEDS_REQUEST, run_unwrap},
    {"login", NEEDS_CONNECTION, run_login},
    {"logout", NEEDS_CONNECTION, run_logout},
    {"log", NEEDS_NOTHING, run_log},
    {"note", NEEDS_NOTHING, run_note},
    {"withdraw-note", NEEDS_NOTHING, run_withdraw_note},
    {"report", NEEDS_NOTHING, run_report},
    {"check-leniency", NEEDS_SESSION, run_check_leniency},
    {"open", NEEDS_EXCLUSIVE_LOCK, run_open},
    {"close", NEEDS_EXCLUSIVE_LOCK, run_close},
    {"make-scratch", NEEDS_EXCLUSIVE_LOCK, run_make_scratch},
    {"remove-scratch", NEEDS_EXCLUSIVE_LOCK, run_remove_scratch},
    {"make-estate", NEEDS_NOTHING, run_make_estate},
    {"load-estate", NEEDS_NOTHING, run_load_estate},
    {"lacks-user", NEEDS_NOTHING, run_lacks_user},
    {"add-first-user", NEEDS_NOTHING, run_add_first_user},
    {"add-user", NEEDS_NOTHING, run_add_user},
    {"set-fault", NEEDS_NOTHING, run_set_fault},
    {"clear-faults", NEEDS_NOTHING, run_clear_faults},
    {"set-strict", NEEDS_NOTHING, run_set_strict},
};

static pthread_rwlock_t calls = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;

static void tell_drill(const struct operation *operation, const struct call *call, int rc)
{
	/* The Java methods whose requests the drill can't always inject faults into. */
	static const char *const methods[][2] = {{"random", "SecureRandom.nextBytes"},
	    {"delete", "Destroyable.destroy"}, {"extract", "Key.getEncoded"},
	    {"persist", "KeyStore.setEntry"}, {"agree-in-clear", "KeyAgreement.generateSecret"}};
	/* The JDK routinely calls getEncoded() on keys that can't be extracted. */
	const bool is_chore = operation->need == NEEDS_CONNECTION || operation->run == run_delete ||
			      operation->run == run_extract;
	const char *name = operation->name;

	for (size_t i = 0; i < ARRAY_LENGTH(methods); i++) {
		if (strcmp(operation->name, methods[i][0]) == 0)
			name = methods[i][1];
	}
	if (rc == 0 && operation->run == run_random)
		trial_note(&call->application->host.ports, EVENT_RANDOM, NULL);
	trial_end_call(
	    &call->application->host.ports, name, rc != 0 && !is_chore ? call->err.text : NULL);
}

static int run_in_session(const struct operation *operation, struct call *call)
{
	struct application *application = session_find(call->session);
	const struct bytes_reader arguments = call->request;
	const size_t header_len = call->response->len;
	int rc;

	if (!application)
		return error_raise(&call->err, ERR_HSM_DISCONNECTED);
	call->application = application;
	application_begin(application);
	if (operation->need == NEEDS_SESSION) {
		rc = operation->run(call);
	} else {
		rc = application_enter(application, &call->err);
		if (rc == 0 && operation->need == NEEDS_REQUEST)
			rc = connection_request(application->connection, &call->err);
		if (rc == 0)
			rc = operation->run(call);
		application_unlock(application);
	}
	/*
	 * We don't know AWS's exact wording for some errors. On request, reword_refusal() alters
	 * those messages, so that users can test whether their code depends on the wording. Skip
	 * login errors, because their messages are known to match AWS's.
	 */
	if (rc != 0 && rc != ERR_CREDENTIALS && rc != ERR_USER_LOCKED) {
		application_lock(application);
		reword_refusal(&call->err);
		application_unlock(application);
	}
	if (application->host.ports.trial)
		tell_drill(operation, call, rc);
	if (risk_is_watched(application)) {
		call->request = arguments;
		watch_call(operation->name, call, call->response->len > header_len, rc);
	}
	application_note_result(application, rc);
	application_leave(application);
	return rc;
}

static int run(const struct operation *operation, struct call *call)
{
	void *previous;
	int rc;

	if (operation->need == NEEDS_EXCLUSIVE_LOCK)
		pthread_rwlock_wrlock(&calls);
	else
		pthread_rwlock_rdlock(&calls);
	previous = crypto_context_enter();
	rc = operation->need >= NEEDS_SESSION ? run_in_session(operation, call)
					      : operation->run(call);
	crypto_context_leave(previous);
	pthread_rwlock_unlock(&calls);
	application_wait();
	return rc;
}

static int run_named(const char *name, struct call *call)
{
	for (size_t i = 0; i < ARRAY_LENGTH(operations); i++) {
		if (strcmp(operations[i].name, name) == 0)
			return run(&operations[i], call);
	}
	return error_raise(
	    &call->err, ERR_INTERNAL, "the native library's version doesn't match this JAR file");
}

void call_run(const void *request, size_t len, struct bytes *response)
{
	struct call call = {.response = response, .err = ERROR_INIT};
	const char *name;

	bytes_reader_init(&call.request, request, len);
	name = call_read_text(&call);
	call.session = call_read_number(&call);
	call_write_text(&call, "");
	if (run_named(name, &call) == 0)
		return;
	failure_advise(&call.err);
	bytes_wipe(response);
	call_write_text(&call, error_name(call.err.code));
	bytes_append_u64(response, call.err.code);
	call_write_text(&call, call.err.text);
	call_write_text(&call, call.err.hint);
	bytes_append_u64(response, hint_names_tool(&call.err));
}

void call_end_all(void)
{
	struct timespec limit = {0};

	clock_gettime(CLOCK_REALTIME, &limit);
	limit.tv_sec += END_WAIT_SECONDS;
	if (pthread_rwlock_timedwrlock(&calls, &limit) == 0) {
		void *previous = crypto_context_enter();

		session_close_all();
		crypto_context_leave(previous);
	}
	scratch_remove_all();
}
