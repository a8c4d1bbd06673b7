/* Implements 'localhsm up --hsm-type luna', which creates CloudHSM Classic appliances. */
#include "commands/localhsm/up-luna.h"

#include "base/plural.h"
#include "cli/args.h"
#include "cli/new-password.h"
#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "lab/luna.h"
#include "lab/status.h"
#include "localhsm/estate.h"
#include "localhsm/hsm-rules.h"

#include <string.h>

static bool option_is(const struct args *args, const char *option, const char *value)
{
	const char *given = args_text_by_name(args, option);

	return given && strcmp(given, value) == 0;
}

bool up_is_luna(const struct args *args)
{
	return option_is(args, "hsm-type", "luna");
}

int up_luna_check(const struct args *args, struct error *err)
{
	static const char *const luna_options[] = {"partitions", "partition-password", "domain"};
	static const char *const cluster_options[] = {"clone-of", "source-backup-id", "name"};

	for (size_t i = 0; up_is_luna(args) && i < ARRAY_LENGTH(cluster_options); i++) {
		if (args_has_by_name(args, cluster_options[i]))
			return error_raisef(err, ERR_USAGE,
			    "the argument '--%s' cannot be used with '--hsm-type luna'",
			    cluster_options[i]);
	}
	for (size_t i = 0; !up_is_luna(args) && i < ARRAY_LENGTH(luna_options); i++) {
		if (args_has_by_name(args, luna_options[i]))
			return error_raisef(err, ERR_USAGE,
			    "the argument '--%s' needs '--hsm-type luna'", luna_options[i]);
	}
	return 0;
}

static int create_appliances(struct host *host, const struct lab_luna_request *request,
    const char *region, struct reply *reply, struct error *err)
{
	struct estate *estate = NULL;
	uint64_t serials[CLUSTER_HSMS_MAX];
	int rc = host_open_estate(host, true, err);

	if (rc == 0)
		rc = estate_in_region(host->estate, region, &estate, err);
	if (rc == 0)
		rc = lab_make_luna(estate, &host->ports, request, serials, err);
	if (rc != 0)
		return error_class_of(err->code) == CLASS_API ? error_raise(err, ERR_LAB, err->text)
							      : rc;
	reply_object(reply, NULL);
	reply_array(reply, "appliances");
	for (size_t i = 0; rc == 0 && i < request->appliances; i++)
		rc = status_write_appliance(
		    reply_members(reply), estate_store(host->estate), serials[i], err);
	reply_end(reply);
	reply_end(reply);
	return rc;
}

int up_luna(struct command_context *context, const struct args *args, const struct secret *password,
    const char *region, struct reply *reply, struct error *err)
{
	const struct secret *pin = args_secret(args, args_option(args, "partition-password"));
	const struct secret *domain = args_secret(args, args_option(args, "domain"));
	unsigned char text[] = UP_LUNA_DOMAIN;
	const struct secret default_domain = {text, sizeof(text) - 1, sizeof(text)};
	const struct lab_luna_request request = {
	    .appliances = (size_t)args_number(args, args_option(args, "hsms"), 1),
	    .partitions = (size_t)args_number(args, args_option(args, "partitions"), 1),
	    .is_fips = option_is(args, "mode", "FIPS"),
	    .so_password = password,
	    .pin = pin ? pin : password,
	    .domain = domain ? domain : &default_domain,
	    .client = host_luna_client(),
	};
	int rc = luna_pin_check(request.pin, err);

	if (rc == 0)
		rc = create_appliances(
		    &((struct app *)context->app)->host, &request, region, reply, err);
	if (pin)
		new_password_advise(context, NULL, pin);
	context_summarize(
	    context, "Created %zu Luna %s.", COUNTED(request.appliances, "appliance"));
	context_hint_after(context,
	    "Use lunash to administer an appliance, and ckdemo or cmu to work with its partitions");
	return rc;
}
