/* This file adds advice for Java developers to errors, and logs and reports the errors. */
#include "libraries/java/native/call.h"

#include "base/hints.h"
#include "localhsm/application-report.h"
#include "localhsm/config.h"

#define LOG_IN "Log in first: set HSM_USER and HSM_PASSWORD, or call login()."
#define CHOOSE_CLUSTER                                                                             \
	"Run {configure} --cluster-id <CLUSTER ID>, or pass a CloudHsmProviderConfig."

/* This advice replaces an error's default hint, which is written for cloudhsm-cli users. */
static const struct advice {
	enum error_code code;
	const char *text;
} replacements[] = {
    {ERR_USER_REQUIRED, LOG_IN},
    {ERR_CRYPTO_USER_REQUIRED, LOG_IN},
    {ERR_CONFIG_HOSTNAME, CHOOSE_CLUSTER},
    {ERR_MANY_CLUSTERS, CHOOSE_CLUSTER},
    {ERR_POLICY, "Use an algorithm that this cluster permits. For the permitted algorithms, see "
		 "localhsm-policy(7). If your real cluster is not in FIPS mode, create the test "
		 "cluster with --mode NON_FIPS. If the "
		 "provider creates the test cluster, set -Dlocalhsm.jce.mode=NON_FIPS."},
    {ERR_MECHANISM,
	"In FIPS mode, the hash function must be at least as strong as the curve. Use a stronger "
	"hash function, or run {configure} --enable-ecdsa-with-weak-hash-function."},
    {ERR_KEY_NOT_PERMITTED, "Set the required KeyAttribute to true when you create the key. If "
			    "another tool created the key, most usage attributes default to false. "
			    "You can change them with cloudhsm-cli key set-attribute."},
    {ERR_KEY_NOT_SINGLE,
	"The key was deleted or unshared, or it was a session key from an earlier login. Look up "
	"the key again, or create a new one."},
    {ERR_KEY_AVAILABILITY, "Add an HSM, or run {configure} --disable-key-availability-check."},
};

/* Advice to show to the user if an error has no hint of its own. */
static const struct advice fallbacks[] = {
    {ERR_KEY_NOT_EXTRACTABLE, "Create the key with KeyAttribute.EXTRACTABLE set to true."},
    {ERR_KEY_TYPE_MISMATCH, "Use a key whose type and class match the algorithm."},
    {ERR_ATTRIBUTE_VALUE, "Remove the KeyAttribute, or change its value."},
    {ERR_WRAP_LENGTH, "Use a transformation with padding, such as AESWrap/ECB/ZeroPadding."},
    {ERR_WRAP_TOO_LARGE,
	"Use RSAAESWrap/ECB/OAEPWithSHA-256ANDMGF1Padding, which can wrap larger keys."},
    {ERR_WRAP_TRUSTED, "Wrap with a key that an admin has marked as trusted, or create the key "
		       "with KeyAttribute.WRAP_WITH_TRUSTED set to false."},
    {ERR_UNWRAP_FAILED, "Unwrap with the matching key, and with the transformation that wrapped "
			"the key. Pass the wrapped key's algorithm to unwrap()."},
    {ERR_DECRYPTION, "Decrypt with the matching key, and with the same parameters that were used "
		     "for encryption. Check that the ciphertext is complete."},
};

static void apply(const struct advice *table, size_t count, struct error *err)
{
	for (size_t i = 0; i < count; i++) {
		if (table[i].code == err->code)
			error_set_hint(err, table[i].text);
	}
}

void failure_advise(struct error *err)
{
	bool has_hint;

	apply(replacements, ARRAY_LENGTH(replacements), err);
	if (err->hint[0] == '\0')
		apply(fallbacks, ARRAY_LENGTH(fallbacks), err);
	if (err->code == ERR_CERTIFICATE) {
		const struct error original = *err;

		error_set_hint(
		    err, "The cluster's certificate was not signed by the configured CA. ");
		if (original.hint[0] != '\0')
			error_add_hint_of(err, &original);
	}
	/*
	 * Adapt the error's hint (its suggested fix) for Java users. hint_fit() also adds a default
	 * hint to an error that has none. Remove that default, because it is written for
	 * cloudhsm-cli and would mislead Java users.
	 */
	has_hint = err->hint[0] != '\0';
	hint_fit(err, &(struct hint_reader){.component = CONFIG_JCE});
	if (!has_hint)
		error_set_hint(err, "");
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
