/* Contains the texts of the production warnings, and the programs that are exempt from them. */
#include "localhsm/application-risk.h"

#include "base/bytes.h"
#include "base/sandbox.h"
#include "base/sentence.h"
#include "host/risk-private.h"
#include "localhsm/application-report.h"
#include "localhsm/config.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define QUOTE(text) #text
#define NUMBER(macro) QUOTE(macro)

#define BOUNDED_CACHE                                                                              \
	" If the keys are in a cache, limit it to fewer than 1,000 keys, and run the test until "  \
	"the cache has reused or replaced them."

static const struct warning {
	const char *behavior; /* Follows the program's name, and for a leak, the count. */
	const char *cause;
	/* The fixes for callers of C functions, of the JCE provider, and of SunPKCS11 if it
	 * differs. */
	const char *fix, *jce_fix, *sunpkcs11_fix;
} warnings[] = {
    [RISK_REPEATED_SEARCH] = {"kept searching for keys that it had already found",
	"On CloudHSM, every search queries every HSM. A search before each operation adds latency, "
	"and the cluster throttles it under load.",
	"Find each key once after you log in, and reuse its handle.",
	"Get each key from the KeyStore once, and reuse the Key object."},
    [RISK_REPEATED_LOGIN] = {"logged in as the same user at least " NUMBER(RISK_REPEATS) " times",
	"On CloudHSM, every login goes to every HSM, and is much slower than a cryptographic "
	"operation.",
	"Call C_Initialize and C_Login once, at startup, and keep that session open. All other "
	"sessions share its login. Log in again only after the login is lost.",
	"Create one CloudHsmProvider and log in once, at startup. All threads can share the "
	"provider.",
	"Configure one provider and log in once, at startup. All threads can share the provider."},
    [RISK_SESSION_KEY_LEAK] = {"session keys at once, and neither reused nor destroyed at "
			       "least " NUMBER(RISK_LEAKS) " of them",
	"Session keys count toward the HSM's limit of 3,300 or 16,666 keys. If they fill an HSM, "
	"no application can create a key on it.",
	"Call C_DestroyObject when you no longer need a key, or create the key once and reuse "
	"it." BOUNDED_CACHE,
	"Call destroy() when you no longer need a key, or create the key once and reuse "
	"it." BOUNDED_CACHE,
	"Create the key once, and reuse the Key object, because SunPKCS11 destroys a session key "
	"only after its object is garbage collected. Also reuse each SecretKeySpec, because "
	"SunPKCS11 imports every new one as a session key."},
    [RISK_SESSION_LEAK] = {"sessions open at once, and neither reused nor closed at "
			   "least " NUMBER(RISK_LEAKS) " of them",
	"Open sessions count toward the application's limit of 1,024. The application either "
	"leaks them, or keeps them in a pool that was still growing.",
	"Call C_CloseSession on every path, including after errors. If the sessions are in a "
	"pool, limit the pool's size to fewer than " NUMBER(
	    RISK_LEAKS) " sessions, for example with MaxSessions in Go's crypto11.",
	.sunpkcs11_fix = "Finish every Cipher, Mac, and Signature operation that you start, or "
			 "reuse the object, because each unfinished operation occupies a session."},
    [RISK_USE_AFTER_FORK] = {"used its parent's PKCS #11 state after fork(), and the call failed",
	"A child process doesn't inherit connections, logins, or sessions, so these calls never "
	"reach an HSM.",
	"In each child process, call C_Initialize, open a session, log in, and find your keys "
	"again."},
    [RISK_SHARED_LOGIN] =
	{"logged out while its other code still needed the login, and a call failed",
	    "All threads and sessions share one login. A logout makes their requests fail, and "
	    "destroys their session keys.",
	    "Call C_Logout only at shutdown. To finish with a session, call only C_CloseSession, "
	    "and keep at least one session open.",
	    "Call logout() only at shutdown."},
    [RISK_SHARED_SESSION] = {"used one session from several threads at once, and a call failed",
	"A session runs one operation of each type at a time. A real HSM responds more slowly "
	"than localhsm, so the threads are likely to collide more often.",
	"Give each thread its own session, or hold a lock from the Init call until the operation "
	"ends.",
	.sunpkcs11_fix = "Give each thread its own Cipher, Mac, and Signature objects."},
};

/* This variant of RISK_SHARED_LOGIN is for an application that didn't call C_Logout. */
static const struct warning last_session_warning = {
    "closed its last session while its other code still needed the login, and a call failed",
    "Closing an application's last session logs the application out.",
    "Keep the session that logged in open until shutdown. All other sessions share its login."};

static _Atomic bool uses_sunpkcs11;

#define BIT(risk) (1U << (risk))
/* Separate tests have good reasons to do what would be a mistake in one long-running service. */
#define ACROSS_TESTS                                                                               \
	(BIT(RISK_REPEATED_SEARCH) | BIT(RISK_REPEATED_LOGIN) | BIT(RISK_SESSION_KEY_LEAK) |       \
	    BIT(RISK_SESSION_LEAK) | BIT(RISK_SHARED_LOGIN))

/* All exceptions for particular programs. The patterns are those of fnmatch(), with
 * FNM_EXTMATCH. */
static const struct exemption {
	const char *program;  /* The last component of the program's path. */
	const char *argument; /* Any word on the command line, with a slash prepended. */
	unsigned risks;
} exemptions[] = {
    /* OpenSSH searches before each signature, and its users can't change that. */
    {"ssh*", "*", BIT(RISK_REPEATED_SEARCH)},
    /* Unlike pytest, these test runners don't reveal where one test ends and the next begins. */
    {"@(test|*[-_.]test|*Test)?(s)", "*", ACROSS_TESTS}, /* Go, and most suites in C and C++ */
    {"*", "*/target/*/deps/*", ACROSS_TESTS},            /* Cargo */
    {"python*", "/unittest", ACROSS_TESTS},
    {"python*", "*/test_*([!/]).py", ACROSS_TESTS},
    {"python*", "*_test.py", ACROSS_TESTS},
    {"java", "/org.junit.*", ACROSS_TESTS},
    {"java", "/org.testng.*", ACROSS_TESTS},
    {"java", "*/junit-platform-console-standalone*.jar", ACROSS_TESTS},
    {"java", "*surefire*booter*", ACROSS_TESTS}, /* Maven */
    {"java", "*.GradleWorkerMain", ACROSS_TESTS},
};

static bool has_argument(const char *pattern)
{
	FILE *file = fopen("/proc/self/cmdline", "re");
	struct bytes path = BYTES_INIT;
	bool is_found = false;
	char *word = NULL;
	size_t size = 0;

	if (!file)
		return false;
	while (!is_found && getdelim(&word, &size, '\0', file) > 0) {
		bytes_clear(&path);
		bytes_append_format(&path, "/%s", word);
		is_found = fnmatch(pattern, bytes_text(&path), FNM_EXTMATCH) == 0;
	}
	bytes_done(&path);
	free(word);
	(void)fclose(file);
	return is_found;
}

static const struct exemption *find_exemption(enum risk risk)
{
	const bool knows_tests = getenv(CURRENT_TEST_VARIABLE) != NULL;

	for (size_t i = 0; i < ARRAY_LENGTH(exemptions); i++) {
		const struct exemption *exemption = &exemptions[i];

		if ((exemption->risks & BIT(risk)) != 0 &&
		    !(knows_tests && exemption->risks == ACROSS_TESTS) &&
		    fnmatch(exemption->program, program_invocation_short_name, FNM_EXTMATCH) == 0 &&
		    has_argument(exemption->argument))
			return exemption;
	}
	return NULL;
}

static bool is_turned_off(enum risk risk)
{
	const char *turned_off = sandbox_variable(NO_WARN_VARIABLE);

	/* No name contains another name. */
	return turned_off && strstr(turned_off, risk_name(risk));
}

bool risk_applies(enum risk risk)
{
	return !is_turned_off(risk) && !find_exemption(risk);
}

void risk_advise_for_sunpkcs11(void)
{
	uses_sunpkcs11 = true;
}

static bool has_too_many_keys(const struct risk_finding *finding)
{
	return finding->risk == RISK_SESSION_KEY_LEAK && finding->peak >= RISK_LIVE_KEYS;
}

static void send_warning(const struct application *application, enum diagnostic_kind kind,
    const struct risk_finding *finding)
{
	const struct warning *warning =
	    finding->closed_session ? &last_session_warning : &warnings[finding->risk];
	const bool is_jce = strcmp(application->options.program, CONFIG_JCE) == 0;
	const char *program = program_invocation_short_name, *fix = warning->fix;
	char behavior[ERROR_TEXT_MAX];

	if (uses_sunpkcs11 && warning->sunpkcs11_fix)
		fix = warning->sunpkcs11_fix;
	else if ((is_jce || uses_sunpkcs11) && warning->jce_fix)
		fix = warning->jce_fix;
	if (has_too_many_keys(finding))
		sentence_print(behavior, sizeof(behavior), "%s had %zu session keys at once",
		    program, finding->peak);
	else if (finding->peak > 0)
		sentence_print(behavior, sizeof(behavior), "%s had %zu %s", program, finding->peak,
		    warning->behavior);
	else if (finding->label[0] != '\0')
		sentence_print(behavior, sizeof(behavior), "%s %s, such as \"%s\"", program,
		    warning->behavior, finding->label);
	else
		sentence_print(behavior, sizeof(behavior), "%s %s", program, warning->behavior);
	application_send_to_run(application, (struct diagnostic){.kind = kind,
						 .risk = finding->risk,
						 .failure = behavior,
						 .cause = warning->cause,
						 .fix = fix});
}

static void send_suppression(
    const struct application *application, enum diagnostic_kind kind, enum risk risk)
{
	char text[ERROR_TEXT_MAX];

	sentence_print(text, sizeof(text),
	    "The warning [%s] was suppressed, because %s looks like a test runner. To check your "
	    "service, run it without the test runner",
	    risk_name(risk), program_invocation_short_name);
	application_send_to_run(application,
	    (struct diagnostic){.kind = kind == DIAGNOSTIC_WARNING ? DIAGNOSTIC_SUPPRESSION : kind,
		.failure = "",
		.cause = text,
		.fix = ""});
}

void risk_send(const struct application *application, enum diagnostic_kind kind,
    const struct risk_finding *finding)
{
	const struct exemption *exemption;

	if (!risk_is_watched(application) || is_turned_off(finding->risk))
		return;
	exemption = has_too_many_keys(finding) ? NULL : find_exemption(finding->risk);
	if (!exemption)
		send_warning(application, kind, finding);
	else if (exemption->risks == ACROSS_TESTS)
		send_suppression(application, kind, finding->risk);
}

void risk_report(const struct application *application, enum risk risk)
{
	risk_send(application, DIAGNOSTIC_WARNING, &(struct risk_finding){.risk = risk});
}

void risk_withdraw(const struct application *application, enum risk risk)
{
	risk_send(application, DIAGNOSTIC_WITHDRAWAL, &(struct risk_finding){.risk = risk});
}
