/* This file sends and withdraws the warning [ignored-engine] of 'localhsm run'. */
#include "libraries/openssl/engine-warning.h"

#include "base/diagnostic.h"
#include "base/error.h"
#include "base/sentence.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

static struct error reported;
/* The process whose warning is in effect, or 0. A child must not withdraw its parent's warning. */
static _Atomic pid_t sender;

static void send_warning(enum diagnostic_kind kind)
{
	char behavior[ERROR_TEXT_MAX];

	sentence_print(behavior, sizeof(behavior),
	    "The engine failed to start in '%s', and OpenSSL continued without the HSM. Any key "
	    "that OpenSSL generated is a software key",
	    program_invocation_short_name);
	diagnostic_send(&(struct diagnostic){.kind = kind,
	    .risk = RISK_IGNORED_ENGINE,
	    .library = "OpenSSL engine",
	    .failure = behavior,
	    .cause = reported.text,
	    .fix = reported.hint});
}

void engine_withdraw_warning(void)
{
	if (sender == getpid() && atomic_exchange(&sender, 0) != 0)
		send_warning(DIAGNOSTIC_WITHDRAWAL);
}

static void withdraw_after_failure(int status, void *)
{
	if (status != 0)
		engine_withdraw_warning();
}

void engine_warn_if_ignored(const struct error *cause)
{
	if (!diagnostic_path() || atomic_exchange(&sender, getpid()) == getpid())
		return;
	reported = *cause;
	send_warning(DIAGNOSTIC_WARNING);
	/* The library is linked with -z nodelete, so the handler stays valid after dlclose(). */
	(void)on_exit(withdraw_after_failure, nullptr);
}
