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

static const struct warning {
	const char *behavior; /* Follows the program's name. */
	const char *cause;
	const char *fix,
	    *java_fix; /* 'java_fix' is NULL if the JCE provider never has this risk. */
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
	"provider."},
    [RISK_SESSION_KEY_LEAK] = {"created at least " NUMBER(
				   RISK_LEAKS) " session keys that it neither reused nor destroyed",
	"Session keys count toward the HSM's limit of 3,300 or 16,666 keys. When an HSM is full, "
	"no application can create a key on it.",
	"Call C_DestroyObject when you no longer need a key, or create the key once and reuse it.",
	"Call destroy() when you no longer need a key, or create the key once and reuse it."},
    [RISK_SESSION_LEAK] = {"opened at least " NUMBER(
			       RISK_LEAKS) " sessions that it neither reused nor closed",
	"An application can have at most 1,024 open sessions. After that, C_OpenSession returns "
	"CKR_SESSION_COUNT.",
	"Call C_CloseSession on every path, including after errors, or reuse sessions from a "
	"pool."},
    [RISK_USE_AFTER_FORK] = {"used its parent's PKCS #11 state after fork(), and the call failed",
	"A child process doesn't inherit connections, logins, or sessions, so these calls never "
	"reach an HSM.",
	"In each child process, call C_Initialize, open a session, log in, and find your keys "
	"again."},
    [RISK_SHARED_LOGIN] =
	{"logged out while its other code still needed the login, and a call failed",
	    "All threads and sessions share one login. A logout makes their requests fail, and "
	    "destroys their session keys.",
	    "Call C_Logout only at shutdown. To finish with a session, call only C_CloseSession.",
	    "Call logout() only at shutdown."},
    [RISK_SHARED_SESSION] = {"used one session from several threads at once, and a call failed",
	"A session runs one operation of each type at a time. A real HSM responds more slowly "
	"than localhsm, so the threads will collide more often.",
	"Give each thread its own session, or hold a lock from the Init call until the operation "
	"ends."},
};

#define BIT(risk) (1U << (risk))
/* Separate tests have good reasons to do what would be a mistake in one long-running service. */
#define ACROSS_TESTS                                                                               \
	(BIT(RISK_REPEATED_SEARCH) | BIT(RISK_REPEATED_LOGIN) | BIT(RISK_SESSION_KEY_LEAK) |       \
	    BIT(RISK_SESSION_LEAK) | BIT(RISK_SHARED_LOGIN))

/* All exceptions for particular programs. The patterns are those of fnmatch(). */
static const struct exemption {
	const char *program;  /* The last component of the program's path. */
	const char *argument; /* Any word on the command line, with a slash prepended. */
	unsigned risks;
} exemptions[] = {
    /* OpenSSH searches before each signature, and its users can't change that. */
    {"ssh*", "*", BIT(RISK_REPEATED_SEARCH)},
    /* Unlike pytest, these test runners don't reveal where one test ends and the next begins. */
    {"*[Tt]est", "*", ACROSS_TESTS}, /* Go, and most suites in C and C++ */
    {"*[Tt]ests", "*", ACROSS_TESTS},
    {"*", "*/target/*/deps/*", ACROSS_TESTS}, /* Cargo */
    {"python*", "/unittest", ACROSS_TESTS},
    {"python*", "*/test_*.py", ACROSS_TESTS},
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
		is_found = fnmatch(pattern, bytes_text(&path), 0) == 0;
	}
	bytes_done(&path);
	free(word);
	(void)fclose(file);
	return is_found;
}

static bool is_exempt(enum risk risk)
{
	const bool knows_tests = getenv(CURRENT_TEST_VARIABLE) != NULL;

	for (size_t i = 0; i < ARRAY_LENGTH(exemptions); i++) {
		const struct exemption *exemption = &exemptions[i];

		if ((exemption->risks & BIT(risk)) != 0 &&
		    !(knows_tests && exemption->risks == ACROSS_TESTS) &&
		    fnmatch(exemption->program, program_invocation_short_name, 0) == 0 &&
		    has_argument(exemption->argument))
			return true;
	}
	return false;
}

bool risk_applies(enum risk risk)
{
	const char *turned_off = sandbox_variable(NO_WARN_VARIABLE);

	/* No name contains another name. */
	return !(turned_off && strstr(turned_off, risk_name(risk))) && !is_exempt(risk);
}

static void send_warning(const struct application *application, enum diagnostic_kind kind,
    enum risk risk, const char *label)
{
	const struct warning *warning = &warnings[risk];
	const bool is_java = strcmp(application->options.program, CONFIG_JCE) == 0;
	char behavior[ERROR_TEXT_MAX];

	if (!risk_is_watched(application) || !risk_applies(risk))
		return;
	if (label[0] != '\0')
		sentence_print(behavior, sizeof(behavior), "%s %s, such as \"%s\"",
		    program_invocation_short_name, warning->behavior, label);
	else
		sentence_print(behavior, sizeof(behavior), "%s %s", program_invocation_short_name,
		    warning->behavior);
	application_send_to_run(application,
	    (struct diagnostic){.kind = kind,
		.risk = risk,
		.failure = behavior,
		.cause = warning->cause,
		.fix = is_java && warning->java_fix ? warning->java_fix : warning->fix});
}

void risk_report(const struct application *application, enum risk risk, const char *label)
{
	send_warning(application, DIAGNOSTIC_WARNING, risk, label);
}

void risk_withdraw(const struct application *application, enum risk risk, const char *label)
{
	send_warning(application, DIAGNOSTIC_WITHDRAWAL, risk, label);
}
