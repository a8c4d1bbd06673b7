/* cluster hsm-info */
#include "commands/cloudhsm-cli/commands.h"

#include "base/guess.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/client.h"

#include <stdlib.h>

static const struct reply_node hsm_node = OBJECT_OF({
    {.name = "vendor", .type = REPLY_STRING},
    {.name = "model", .type = REPLY_STRING},
    {.name = "serial-number", .type = REPLY_STRING},
    {.name = "hardware-version-major", .type = REPLY_STRING},
    {.name = "hardware-version-minor", .type = REPLY_STRING},
    {.name = "firmware-version-major", .type = REPLY_STRING},
    {.name = "firmware-version-minor", .type = REPLY_STRING},
    {.name = "firmware-build-number", .type = REPLY_STRING},
    {.name = "firmware-id", .type = REPLY_STRING},
    {.name = "fips-state", .type = REPLY_STRING},
});

static const struct reply_node answer = OBJECT_OF({
    LIST_NODE("hsms", &hsm_node),
});

static void reply_hsm(struct reply *reply, const struct hsm_info *hsm)
{
	reply_object(reply, NULL);
	reply_string(reply, "vendor", hsm->vendor);
	reply_string(reply, "model", hsm->model);
	reply_string(reply, "serial-number", hsm->serial_number);
	reply_string(reply, "hardware-version-major", hsm->hardware_version_major);
	reply_string(reply, "hardware-version-minor", hsm->hardware_version_minor);
	reply_string(reply, "firmware-version-major", hsm->firmware_version_major);
	reply_string(reply, "firmware-version-minor", hsm->firmware_version_minor);
	reply_string(reply, "firmware-build-number", hsm->firmware_build_number);
	reply_string(reply, "firmware-id", hsm->firmware_id);
	reply_string(reply, "fips-state", hsm->fips_state);
	reply_end(reply);
}

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct hsm_info *hsms = NULL;
	size_t count = 0;
	int rc = client_hsm_info(app->connection, &hsms, &count, err);

	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_array(reply, "hsms");
	for (size_t i = 0; i < count; i++)
		reply_hsm(reply, &hsms[guess_list_index(i, count)]);
	reply_end(reply);
	reply_end(reply);
	free(hsms);
	return 0;
}

const struct command command_cluster_hsm_info = {
    .path = "cluster hsm-info",
    .summary = "List info about each HSM in the cluster",
    .description =
	"Lists the vendor, model, versions, and FIPS state of each reachable HSM in the cluster. "
	"This command doesn't require a login.\n\n"
	"All values are strings. As on AWS, the output doesn't include HSM IDs or IP addresses. To "
	"see those, run 'localhsm status'. AWS doesn't publish the model and version strings for "
	"hsm2m.medium. localhsm guesses these values, so your scripts shouldn't depend on them.",
    OPTIONS_OF(CLUSTER_ID_OPTION),
    EXAMPLES({{"Show the model and versions of each HSM", "cluster hsm-info"}}),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | MAY_LOGIN,
    .run = run,
};
