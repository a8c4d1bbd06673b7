/*
 * Completes Regions, Availability Zones, subnets, and IP addresses. Each callback opens the estate
 * itself, so it works in any program.
 */
#include "commands/common/complete-place.h"

#include "base/error.h"
#include "commands/common/aws-settings.h"
#include "localhsm/estate.h"
#include "localhsm/host.h"

#include <stdlib.h>

typedef void add_fn(void *to, const char *candidate);

/* The callback that receives completion candidates, and its context argument. */
struct receiver {
	add_fn *add;
	void *to;
};

/*
 * Opens the estate in the default Region, and calls 'list' to collect completions from it. Errors
 * are ignored.
 */
static void complete_from_estate(
    int (*list)(struct estate *estate, const struct receiver *receiver, struct error *err),
    add_fn *add, void *to)
{
	const struct receiver receiver = {add, to};
	struct error ignored = ERROR_INIT;
	struct estate *estate = NULL;
	char *region = NULL;
	struct host host;

	host_init(&host, host_program_prefix);
	if (aws_region(NULL, &region, &ignored) == 0 &&
	    host_open_estate(&host, false, &ignored) == 0 &&
	    estate_in_region(host.estate, region, &estate, &ignored) == 0)
		(void)!list(estate, &receiver, &ignored);
	free(region);
	host_close(&host);
}

void complete_regions(void *app UNUSED, const char *word UNUSED, add_fn *add, void *to)
{
	const char *region;

	for (size_t i = 0; (region = estate_region_at(i)) != NULL; i++)
		add(to, region);
}

static int list_zones(struct estate *estate, const struct receiver *receiver, struct error *err)
{
	struct subnet_view *subnets = NULL;
	size_t count = 0;
	int rc = estate_subnets(estate, &subnets, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		receiver->add(receiver->to, subnets[i].zone);
	free(subnets);
	return rc;
}

void complete_zones(void *app UNUSED, const char *word UNUSED, add_fn *add, void *to)
{
	complete_from_estate(list_zones, add, to);
}

static int list_subnets(struct estate *estate, const struct receiver *receiver, struct error *err)
{
	struct subnet_view *subnets = NULL;
	size_t count = 0;
	int rc = estate_subnets(estate, &subnets, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		receiver->add(receiver->to, subnets[i].subnet_id);
	free(subnets);
	return rc;
}

void complete_subnets(void *app UNUSED, const char *word UNUSED, add_fn *add, void *to)
{
	complete_from_estate(list_subnets, add, to);
}

static int add_addresses(void *to, const struct cluster_view *cluster, struct error *err UNUSED)
{
	const struct receiver *receiver = to;

	for (size_t i = 0; i < cluster->n_hsms; i++)
		receiver->add(receiver->to, cluster->hsms[i].eni_ip);
	return 0;
}

static int list_addresses(struct estate *estate, const struct receiver *receiver, struct error *err)
{
	struct receiver copy = *receiver;

	return estate_each_cluster(estate, add_addresses, &copy, err);
}

void complete_addresses(void *app UNUSED, const char *word UNUSED, add_fn *add, void *to)
{
	complete_from_estate(list_addresses, add, to);
}
