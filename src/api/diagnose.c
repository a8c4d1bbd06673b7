/* Reports the endpoint's calls to 'localhsm run', which explains those that failed. */
#include "api/private.h"

#include "base/bytes.h"
#include "base/diagnostic.h"
#include "base/leniency.h"
#include "base/names.h"
#include "base/redact.h"
#include "json/json.h"

#include <string.h>

static void report_error(const struct trail_call *call, const char *name, uint32_t request,
    const struct leniency *leniency)
{
	struct redaction redaction = {.refusal = call->error};
	struct bytes failure = BYTES_INIT;
	struct error safe;

	/* Copying the request collects its possible secrets in 'redaction'. */
	if (call->operation)
		json_free(trail_input(call, &redaction));
	else
		redaction_withhold(&redaction, name);
	safe = diagnostic_redact(&redaction, "");
	if (leniency)
		error_advise(&safe, LENIENCY_REFUSAL, leniency->what, leniency->aws);
	bytes_append_format(&failure, "%s:%s returned %s", call->service->name,
	    call->operation ? name : REDACTED, call->service->exception_name(safe.code));
	diagnostic_send(&(struct diagnostic){.kind = DIAGNOSTIC_ERROR,
	    .library = DIAGNOSTIC_API,
	    .failure = bytes_text(&failure),
	    .cause = safe.text,
	    .fix = safe.hint,
	    .request = request});
	bytes_done(&failure);
	redaction_done(&redaction);
}

void diagnose_call(const struct trail_call *call, const char *name, const struct bytes *body)
{
	const struct leniency *leniency = leniency_take_unexplained();
	uint32_t request;

	if (!diagnostic_path())
		return;
	request = names_hash_text(name) + names_hash(bytes_text(body), body->len);
	if (call->answer)
		diagnostic_report_success(request);
	else
		report_error(call, name, request, leniency);
}
