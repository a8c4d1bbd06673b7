/*
 * This file manages the process's connection to the cluster, and sends the engine's and provider's
 * requests through it.
 */
#include "libraries/openssl/hsm.h"

#include "base/reword.h"
#include "libraries/openssl/login.h"
#include "localhsm/application-report.h"
#include "localhsm/application.h"
#include "localhsm/client-trial.h"
#include "localhsm/crypto-context.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/async.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <ucontext.h>
#include <unistd.h>

#define ORDER_MAX 66 /* Size of the P-521 group order, in bytes. */
#define REASON_FAILED 100
#define STACK_SIZE ((size_t)256 * 1024)

static struct application application;
static bool is_started;
/*
 * True if an error should be printed when the estate turns out to have been deleted. The flag is
 * set at startup if the estate exists. It is cleared after the error is printed, so that the error
 * appears only once.
 */
static bool should_report_missing_estate;
static int error_library;
static report_fn *_Atomic report_to_application;

static char *find_prefix(void)
{
	return host_library_prefix(&application);
}

static void register_errors(void)
{
	static ERR_STRING_DATA strings[3];

	error_library = ERR_get_next_error_library();
	strings[0] = (ERR_STRING_DATA){ERR_PACK(error_library, 0, 0), front_end.name};
	strings[1] = (ERR_STRING_DATA){ERR_PACK(error_library, 0, REASON_FAILED), "request failed"};
	ERR_load_strings_const(strings);
}

static void start(void)
{
	const struct application_options options = {.program = front_end.program,
	    .find_prefix = find_prefix,
	    .follows_environment = true,
	    .on_close = reference_forget};
	struct error err = ERROR_INIT;

	register_errors();
	application_init(&application, &options);
	/*
	 * Find the estate and configuration now, while the environment variables are still set.
	 * nginx clears the environment in its worker processes. If the lookup fails, the first
	 * request reports the error.
	 */
	if (host_find(&application.host, HOME_READ, &err) != 0)
		host_close(&application.host);
	else
		should_report_missing_estate = file_exists(application.host.home.estate);
	is_started = hsm_result(crypto_context_start(&err), &err) &&
		     hsm_result(login_start(&err), &err) && application_watch_forks(&application);
}

/*
 * Cleans up at process exit. OpenSSL doesn't notify this library, and may already have shut down,
 * so this function must not call OpenSSL.
 */
__attribute__((destructor)) static void end(void)
{
	application_exit(&application);
}

bool hsm_start(report_fn *report)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (report)
		report_to_application = report;
	/*
	 * Loading OpenSSL's configuration file can load this library again and reenter this
	 * function. Do it outside pthread_once() to avoid a deadlock.
	 */
	crypto_context_load_config();
	pthread_once(&once, start);
	return is_started;
}

/*
 * Replaces the error with a more helpful one if the process lacks permission to open the database
 * directory. This is common for server workers that run as an unprivileged user.
 */
static int explain_open(int rc, struct error *err)
{
	const char *estate = application.host.home.estate;

	if (rc != 0 && !application.is_usable && estate &&
	    faccessat(AT_FDCWD, estate, R_OK | W_OK | X_OK, AT_EACCESS) != 0 && errno == EACCES)
		return error_raisef(err, ERR_LAB,
		    "The user with UID %lu doesn't have permission to open the estate at %s. Run "
		    "'localhsm set access --group <GROUP>' with a group that the user belongs to. "
		    "That group also needs search (x) permission on the parent directories",
		    (unsigned long)geteuid(), estate);
	return rc;
}

int hsm_probe(struct error *err)
{
	void *before = crypto_context_enter();
	int rc = crypto_context_check(err);

	application_begin_exclusive(&application);
	if (rc == 0 && !application.is_usable) {
		rc = explain_open(application_open(&application, err), err);
		/*
		 * Close the database again, so that forked worker processes don't inherit the
		 * connection. Skip this step after an error, because application_reset() also
		 * closes the log, which we need for reporting the error.
		 */
		if (rc == 0)
			application_reset(&application);
	}
	application_end(&application);
	crypto_context_leave(before);
	return rc;
}

bool hsm_is_in_outage(void)
{
	void *before = crypto_context_enter();
	bool is_in_outage;

	application_begin(&application);
	application_lock(&application);
	is_in_outage = application.host.client && !application.is_inherited &&
		       client_is_in_outage(application.host.client);
	application_unlock(&application);
	application_end(&application);
	crypto_context_leave(before);
	return is_in_outage;
}

int hsm_check_files(void)
{
	int rc;

	application_begin(&application);
	rc = application_check_files(&application);
	application_end(&application);
	return rc;
}

/*
 * Locks the mutex in 'application', connects to the cluster, and logs in if necessary. The caller
 * must unlock the mutex even if this function fails.
 */
static int enter_as_user(struct error *err)
{
	int rc = explain_open(application_enter(&application, err), err);

	if (rc != 0 || connection_role(application.connection) != ROLE_NONE)
		return rc;
	if (front_end.refuses_hsm1 && connection_has_hsm1(application.connection))
		return hsm_unsupported(err, "hsm1.medium",
		    "Use the OpenSSL engine instead, or use an hsm2m.medium cluster.");
	return login_from_environment(application.connection, err);
}

typedef int job_fn(void *job, struct error *err);

/*
 * The function that run_job() calls, along with its arguments and result. We use a thread-local
 * variable because run_job() may be started by makecontext(), which can't portably pass pointers.
 */
static thread_local struct call {
	job_fn *work;
	void *job;
	struct error *err;
	int rc;
} call;

/*
 * Calls the function that is stored in the thread-local variable 'call'. The function can fail
 * because the estate was replaced, for example when a snapshot was restored. In that case, we retry
 * it once with the new estate.
 */
static void run_job(void)
{
	void *before = crypto_context_enter();

	application_begin(&application);
	call.rc = call.work(call.job, call.err);
	if (application_note_result(&application, call.rc))
		call.rc = call.work(call.job, call.err);
	trial_end_call(
	    &application.host.ports, front_end.name, call.rc != 0 ? call.err->text : NULL);
	application_end(&application);
	crypto_context_leave(before);
}

/*
 * Calls run_job() on a separate, larger stack. OpenSSL gives an async job only 32 KiB of stack,
 * which is too little because an HSM login alone needs 27 KiB.
 */
static bool run_job_on_stack(void *stack)
{
	ucontext_t caller, callee;

	if (!stack || getcontext(&callee) != 0)
		return false;
	callee.uc_stack = (stack_t){.ss_sp = stack, .ss_size = STACK_SIZE};
	callee.uc_link = &caller;
	makecontext(&callee, run_job, 0);
	return swapcontext(&caller, &callee) == 0;
}

static int run(job_fn *work, void *job, struct error *err)
{
	void *stack = NULL;

	call = (struct call){work, job, err, crypto_context_check(err)};
	if (call.rc != 0)
		return call.rc;
	/*
	 * OpenSSL's async jobs have small stacks, so switch to a larger stack if we are in such a
	 * job. If the application has its own copy of OpenSSL, we can't detect async jobs, so we
	 * always switch.
	 */
	if (!report_to_application && !ASYNC_get_current_job())
		run_job();
	else if (!run_job_on_stack(stack = malloc(STACK_SIZE)))
		call.rc = error_raise(err, ERR_MEMORY);
	free(stack);
	return call.rc;
}

static int check_curve(enum key_curve curve, struct error *err)
{
	const enum key_curve *known = front_end.curves;
	char advice[96];

	if (curve == known[0] || curve == known[1] || curve == known[2])
		return 0;
	(void)snprintf(advice, sizeof(advice), "Use a key on the curve %s, %s, or %s.",
	    key_curve_name(known[0]), key_curve_name(known[1]), key_curve_name(known[2]));
	return hsm_unsupported(err, key_curve_name(curve), advice);
}

/* Returns the drill's name for an operation with a private key. */
static const char *kind_of(const struct key_wanted *wanted)
{
	return wanted->purpose == KEY_TO_SIGN ? "sign" : "decrypt";
}

static int open_key(const struct reference *reference, struct key_wanted wanted,
    struct key_use **use, struct error *err)
{
	struct referred_key key = {0};
	int rc = enter_as_user(err);

	if (rc == 0)
		rc = connection_request(application.connection, err);
	if (rc == 0)
		rc = connection_trial_operation(application.connection, kind_of(&wanted), err);
	if (rc == 0)
		rc = reference_find(&application, reference, &key, err);
	if (rc == 0 && key.curve != CURVE_NONE && key.curve != CURVE_ED25519)
		rc = check_curve(key.curve, err);
	wanted.handle = key.handle;
	if (rc == 0)
		rc = use_cache_open(&application.keys, application.connection, &wanted, use, err);
	application_unlock(&application);
	return rc;
}

struct use_job {
	const struct reference *key;
	const struct request *request;
	struct bytes result;
};

static int use_key(void *data, struct error *err)
{
	struct use_job *job = data;
	const struct request *request = job->request;
	struct cipher *cipher = NULL;
	struct key_use *use = NULL;
	int rc = open_key(job->key, request->wanted, &use, err);

	if (rc != 0)
		return rc;
	if (request->wanted.cipher == CIPHER_MECHANISMS) {
		rc = key_use_sign(use, request->data, request->len, &job->result, err);
	} else {
		rc = cipher_begin(use, &request->cipher, &cipher, err);
		if (rc == 0)
			rc = cipher_whole(cipher, request->data, request->len, &job->result, err);
		cipher_free(cipher);
	}
	key_use_free(use);
	if (rc == 0)
		trial_note_completed(&application.host.ports, kind_of(&request->wanted));
	if (rc == 0 && request->check)
		rc = request->check(job->result.data, job->result.len, err);
	return rc;
}

int hsm_request(const struct reference *key, const struct request *request, unsigned char *out,
    size_t *len, struct error *err)
{
	struct use_job job = {key, request, BYTES_INIT};
	int rc;

	/* The HSM would pad a short input with zeros, but OpenSSL's interface doesn't allow one. */
	if (request->wanted.purpose == KEY_TO_SIGN && request->wanted.cipher == CIPHER_RSA_RAW &&
	    request->len < key->public_len)
		return error_raisef(err, ERR_DATA_LENGTH,
		    "the data has %zu bytes, but a signature without padding requires %zu",
		    request->len, key->public_len);
	rc = run(use_key, &job, err);
	if (rc == 0 && job.result.len > *len)
		rc = error_raisef(err, ERR_DATA_LENGTH,
		    "the result has %zu bytes, but the buffer has only %zu", job.result.len, *len);
	if (rc == 0) {
		memcpy(out, bytes_text(&job.result), job.result.len);
		*len = job.result.len;
	}
	bytes_wipe(&job.result);
	return rc;
}

static int build_signature(
    const unsigned char *r_and_s, size_t width, ECDSA_SIG **signature, struct error *err)
{
	BIGNUM *r = BN_bin2bn(r_and_s, (int)width, NULL);
	BIGNUM *s = BN_bin2bn(r_and_s + width, (int)width, NULL);

	*signature = r && s ? ECDSA_SIG_new() : NULL;
	if (*signature) {
		ECDSA_SIG_set0(*signature, r, s);
		return 0;
	}
	BN_free(r);
	BN_free(s);
	return error_raise(err, ERR_MEMORY);
}

int hsm_sign_ecdsa(const struct reference *key, const unsigned char *hash, size_t len,
    ECDSA_SIG **signature, struct error *err)
{
	struct request request = {.wanted = {.purpose = KEY_TO_SIGN,
				      .cipher = CIPHER_MECHANISMS,
				      .sign = {SIGN_ECDSA, SIGN_DATA_HASH, HASH_SHA1}},
	    .data = hash,
	    .len = len};
	enum hash_function *function = &request.wanted.sign.hash;
	unsigned char r_and_s[2 * ORDER_MAX];
	size_t r_and_s_len = sizeof(r_and_s);
	int rc;

	/*
	 * The HSM needs to know the hash function so that it can reject weak ones. OpenSSL doesn't
	 * pass the hash function to an engine, so infer it from the digest length.
	 */
	while (*function < HASH_SHA512 && digest_length(*function) != len)
		++*function;
	if (digest_length(*function) != len)
		return hsm_unsupported(err, "a hash of this length", "Use a SHA-1 or SHA-2 hash.");
	rc = hsm_request(key, &request, r_and_s, &r_and_s_len, err);
	return rc == 0 ? build_signature(r_and_s, r_and_s_len / 2, signature, err) : rc;
}

struct generate_job {
	uint64_t bits, exponent;
	struct key_view *key;
};

static int generate(void *data, struct error *err)
{
	const struct generate_job *job = data;
	struct attribute_value public_uses[] = {
	    {ATTR_VERIFY, "true", .flag = true}, {ATTR_ENCRYPT, "true", .flag = true}};
	struct attribute_value private_uses[] = {
	    {ATTR_SIGN, "true", .flag = true}, {ATTR_DECRYPT, "true", .flag = true}};
	const struct attribute_list lists[] = {
	    {public_uses, ARRAY_LENGTH(public_uses)}, {private_uses, ARRAY_LENGTH(private_uses)}};
	const struct key_template templates[] = {
	    {.attributes = &lists[0]}, {.attributes = &lists[1]}};
	struct key_view public_key;
	int rc = enter_as_user(err);

	if (rc == 0)
		rc = connection_request(application.connection, err);
	if (rc == 0)
		rc = key_generate(application.connection, RSA_SPEC(job->bits, job->exponent),
		    &templates[1], job->key, &templates[0], &public_key, err);
	application_unlock(&application);
	if (rc == 0)
		key_view_done(&public_key);
	return rc;
}

int hsm_generate_rsa(uint64_t bits, uint64_t exponent, struct key_view *key, struct error *err)
{
	return run(generate, &(struct generate_job){bits, exponent, key}, err);
}

int hsm_unsupported(struct error *err, const char *what, const char *advice)
{
	error_raisef(err, ERR_LAB, "The %s does not support %s", front_end.name, what);
	error_advise(err, "%s", advice);
	return ERR_LAB;
}

/*
 * Records a failure in the journal. If the application was started by 'localhsm run', the failure
 * is reported to that process too. Always invoke this function through this file's run() helper,
 * which sets up the OpenSSL context and a large enough stack.
 */
static int report_failure(void *failure, struct error *err UNUSED)
{
	application_lock(&application);
	application_report_error(&application, &(struct failed_call){.name = NULL}, failure);
	application_unlock(&application);
	return 0;
}

int hsm_result(int rc, struct error *err)
{
	const char *separator;

	if (rc == 0)
		return 1;
	/*
	 * Opening the log requires the exclusive lock, which blocks all other threads. Start with
	 * the shared lock, and switch to the exclusive lock only if the log isn't open yet.
	 */
	application_begin(&application);
	if (!application.host.log) {
		application_end(&application);
		application_begin_exclusive(&application);
		application_ensure_log(&application);
	}
	application_lock(&application);
	application_advise(application.options.program, err);
	application_fit_hint(&application, err);
	reword_refusal(err);
	separator = err->hint[0] != '\0' ? error_joint(err) : "";
	ports_log(&application.host.ports, LOG_LEVEL_ERROR, front_end.log_name, "%s%s%s", err->text,
	    separator, err->hint);
	/*
	 * If the estate was deleted, there is no log to write to. Print the error to standard error
	 * instead, but only once. The OpenSSL error queue isn't enough, because servers such as
	 * HAProxy don't display it.
	 */
	if (should_report_missing_estate && !application.is_usable && !application.host.log) {
		(void)fprintf(
		    stderr, "%s: %s%s%s\n", front_end.name, err->text, separator, err->hint);
		should_report_missing_estate = false;
	}
	application_unlock(&application);
	application_end(&application);
	(void)run(report_failure, err, NULL);
	ERR_raise_data(error_library, REASON_FAILED, "%s%s%s", err->text, separator, err->hint);
	if (report_to_application)
		report_to_application(
		    "%s: %s%s%s", front_end.name, err->text, separator, err->hint);
	return 0;
}
