/* Tells 'localhsm run' about the requests that only strict mode would have rejected. */
#include "host/doubtful.h"

#include "base/diagnostic.h"
#include "base/error.h"
#include "base/leniency.h"
#include "base/sandbox.h"
#include "base/sentence.h"

#include <errno.h>
#include <stdatomic.h>

static atomic_bool is_reported[LENIENCY_COUNT];

static void send_warning(enum diagnostic_kind kind, const struct leniency *leniency)
{
	char cause[ERROR_TEXT_MAX];

	sentence_print(cause, sizeof(cause), "%s %s", leniency->what, leniency->aws);
	diagnostic_send(&(struct diagnostic){.kind = kind,
	    .risk = RISK_DOUBTFUL_REQUEST,
	    .library = program_invocation_short_name,
	    .failure = "localhsm accepted a request that AWS might reject",
	    .cause = cause,
	    .fix = sandbox_variable(STRICT_VARIABLE)
		       ? "The estate has the setting 'strict off', which overrides --strict and a "
			 "drill's strict mode. If that isn't intended, make your command run "
			 "'localhsm set strict on' in that estate."
		       : "To test whether your command depends on this behavior, add --strict to "
			 "'localhsm run'."});
}

void doubtful_report(unsigned id)
{
	if (!is_reported[id] && !atomic_exchange(&is_reported[id], true))
		send_warning(DIAGNOSTIC_WARNING, leniency_of(id));
}

void doubtful_withdraw(unsigned id)
{
	if (is_reported[id] && atomic_exchange(&is_reported[id], false))
		send_warning(DIAGNOSTIC_WITHDRAWAL, leniency_of(id));
}
