/* Implements 'localhsm metrics', which prints the CloudWatch metrics of the simulated HSMs. */
#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "cli/reply.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "localhsm/hsm-metrics.h"

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct bytes text = BYTES_INIT;
	int rc = estate_metrics(app->host.estate, &text, err);

	if (rc == 0)
		reply_document(reply, &text);
	bytes_done(&text);
	return rc;
}

const struct command command_metrics = {
    .path = "metrics",
    .summary = "Print HSM metrics for Prometheus",
    .description =
	"Prints the Amazon CloudWatch metrics for the HSMs in all Regions, in the OpenMetrics text "
	"format. The metrics cover keys, sessions, users, and HSM health. Temperature and network "
	"traffic aren't simulated, so those metrics are always 0.\n\n"
	"While 'localhsm serve' is running, you can also read the metrics from its /metrics "
	"endpoint.",
    EXAMPLES({{"Print the metrics of all HSMs", "metrics"}}),
    .style = ANSWER_TEXT,
    .needs = NEEDS_ESTATE,
    .run = run,
};
