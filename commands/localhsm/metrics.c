/* metrics: what Amazon CloudWatch shows of HSMs. */
#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "cli/reply.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "localhsm/hsm-metrics.h"

static const struct example examples[] = {
    {"Print the metrics of all HSMs", "metrics"},
};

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
    .summary = "Print HSM metrics in a format for Prometheus",
    .description =
	"Prints the Amazon CloudWatch metrics of the HSMs in all regions, in the OpenMetrics text "
	"format: keys, sessions, users and health. Temperature and traffic are not simulated, and "
	"are 0.\n\n"
	"While serve runs, they are also available at /metrics.",
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .style = ANSWER_TEXT,
    .needs = NEEDS_ESTATE,
    .run = run,
};
