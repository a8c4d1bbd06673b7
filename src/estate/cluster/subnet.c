/*
 * This file manages the subnets of a Region. Three standard subnets are predefined with fixed IDs,
 * so that scripts can refer to them. Any other subnet is created when the user declares it, or when
 * a cluster first uses its ID.
 */
#include "estate/private.h"

#include "base/error.h"
#include "base/leniency.h"
#include "base/region.h"
#include "base/text.h"
#include "estate/cluster/declared.h"
#include "localhsm/network.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ZONES_MAX 6
#define PREFIX_BITS 24

/* The Regions that have more than three Availability Zones. */
static const struct {
	const char *region;
	unsigned zones;
} large_regions[] = {{"us-east-1", ZONES_MAX}, {"us-west-2", 4}, {"ap-northeast-2", 4}};

static unsigned count_zones(const char *region)
{
	for (size_t i = 0; i < ARRAY_LENGTH(large_regions); i++) {
		if (strcmp(large_regions[i].region, region) == 0)
			return large_regions[i].zones;
	}
	return STANDARD_SUBNETS;
}

/* The Regions whose three Availability Zones skip a letter, so that the last one ends in 'd'. */
static const char *const regions_up_to_d[] = {"ap-northeast-1", "ca-central-1", "cn-north-1"};

char network_last_zone(const char *region)
{
	if (text_is_among(region, regions_up_to_d, ARRAY_LENGTH(regions_up_to_d)))
		return 'd';
	return (char)('a' + count_zones(region) - 1);
}

/*
 * Returns a subnet row for a zone, without a subnet ID. All subnets in a zone share the same
 * address range.
 */
static struct subnet_row row_in_zone(const char *region, unsigned zone, unsigned char prefix_bits)
{
	struct subnet_row row = {.subnet_id = ""};

	(void)snprintf(
	    row.zone, sizeof(row.zone), "%.*s%c", REGION_MAX - 1, region, 'a' + (int)zone);
	(void)snprintf(row.cidr, sizeof(row.cidr), "10.%hhu.%hhu.0/%hhu",
	    (unsigned char)region_index(region), (unsigned char)(zone + 1), prefix_bits);
	return row;
}

/* Returns the predefined subnet for a zone index, which must be less than STANDARD_SUBNETS. */
static struct subnet_row estate_standard_subnet(const char *region, unsigned zone)
{
	struct subnet_row row = row_in_zone(region, zone, PREFIX_BITS);

	assert(zone < STANDARD_SUBNETS);
	(void)snprintf(row.subnet_id, sizeof(row.subnet_id), "subnet-%015d1%c",
	    region_index(region), 'a' + (int)zone);
	return row;
}

void estate_standard_subnet_id(const struct estate *estate, unsigned index, char id[32])
{
	const struct subnet_row row = estate_standard_subnet(estate->region, index);

	memcpy(id, row.subnet_id, sizeof(row.subnet_id));
}

static const struct subnet_row *find(
    const struct subnet_row *rows, size_t count, const char *subnet_id)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(rows[i].subnet_id, subnet_id) == 0)
			return &rows[i];
	}
	return NULL;
}

int estate_network_make(struct estate *estate, struct error *err)
{
	struct subnet_row *rows = NULL;
	size_t count = 0;
	int rc = store_subnet_list(estate->store, &rows, &count, err);

	for (unsigned zone = 0; rc == 0 && zone < STANDARD_SUBNETS; zone++) {
		const struct subnet_row row = estate_standard_subnet(estate->region, zone);

		if (!find(rows, count, row.subnet_id))
			rc =
			    store_subnet_put(estate->store, row.subnet_id, row.zone, row.cidr, err);
	}
	free(rows);
	return rc;
}

/*
 * Looks up a subnet by ID, first in 'rows' and then among the predefined subnets of all Regions.
 * Returns false if the subnet is unknown.
 */
static bool find_known(
    const struct subnet_row *rows, size_t count, const char *subnet_id, struct subnet_row *known)
{
	const struct subnet_row *row = find(rows, count, subnet_id);
	const char *region;

	if (row) {
		*known = *row;
		return true;
	}
	for (size_t i = 0; (region = region_at(i)) != NULL; i++) {
		for (unsigned zone = 0; zone < STANDARD_SUBNETS; zone++) {
			*known = estate_standard_subnet(region, zone);
			if (strcmp(known->subnet_id, subnet_id) == 0)
				return true;
		}
	}
	return false;
}

int network_knows_subnet(
    struct estate *estate, const char *subnet_id, bool *is_known, struct error *err)
{
	struct subnet_row *rows = NULL, row;
	size_t count = 0;
	int rc = store_begin_read(estate->store, err);

	if (rc != 0)
		return rc;
	rc = store_subnet_list(estate->store, &rows, &count, err);
	if (rc == 0)
		*is_known = find_known(rows, count, subnet_id, &row);
	free(rows);
	store_end_read(estate->store);
	return rc;
}

int estate_place_subnet(
    struct estate *estate, const char *subnet_id, const char *zone, struct error *err)
{
	struct subnet_row *rows = NULL, row = {.subnet_id = ""};
	char region[REGION_MAX + 1];
	size_t count = 0;
	int rc = store_subnet_list(estate->store, &rows, &count, err);

	if (rc != 0)
		return rc;
	if (!find_known(rows, count, subnet_id, &row) && network_region_of_zone(zone, region))
		row = row_in_zone(
		    region, (unsigned)(zone[strlen(region)] - 'a'), SUBNET_RANGE_UNKNOWN);
	if (strcmp(row.zone, zone) != 0)
		rc = error_raisef(err, ERR_LAB,
		    "Subnet %s is already in Availability Zone %s, and can't be moved. To choose a "
		    "subnet's zone, declare the subnet before a cluster uses it",
		    subnet_id, row.zone);
	else if (!find(rows, count, subnet_id))
		rc = store_subnet_put(estate->store, subnet_id, zone, row.cidr, err);
	free(rows);
	return rc;
}

/* Validating and creating the subnets of a new cluster */

struct subnet_request {
	struct estate *estate;
	struct subnet_row *rows; /* The subnets of all Regions, as they were before this request. */
	size_t n_rows;
	struct declared_subnets declared;
	/*
	 * The first subnet in the request whose VPC is known, or NULL if none has been found yet.
	 */
	const struct declared_subnet *first_declared;
	const char *const *ids;
	size_t n_ids;
};

int network_refuse_missing(const char *subnet_id, struct error *err)
{
	return error_raise_known(
	    err, ERR_API_NOT_FOUND, "The subnet ID '%s' does not exist", subnet_id);
}

static int check_exists(
    const struct subnet_request *subnet_request, const char *id, struct error *err)
{
	const char *region = subnet_request->estate->region;
	struct subnet_row row;

	if (find_known(subnet_request->rows, subnet_request->n_rows, id, &row) &&
	    !estate_is_zone_of(row.zone, region)) {
		network_refuse_missing(id, err);
		error_advise(err,
		    "That subnet is in %s. Use a different subnet ID for this "
		    "Region.",
		    row.zone);
		return ERR_API_NOT_FOUND;
	}
	if (declared_subnet_find(&subnet_request->declared, id) ||
	    !declared_last_vpc(&subnet_request->declared, region) ||
	    leniency_allows(LENIENCY_UNDECLARED_SUBNET))
		return 0;
	network_refuse_missing(id, err);
	return leniency_blame(LENIENCY_UNDECLARED_SUBNET, err);
}

/*
 * Checks that the subnet is in the same VPC as the earlier subnets in the request. A subnet's VPC
 * is known only if the user has declared the subnet, so other subnets are skipped.
 */
static int check_vpc(struct subnet_request *subnet_request, const char *id, struct error *err)
{
	const struct declared_subnet *subnet = declared_subnet_find(&subnet_request->declared, id);
	const struct declared_subnet *first = subnet_request->first_declared;

	if (!first)
		subnet_request->first_declared = subnet;
	if (!first || !subnet || strcmp(first->vpc_id, subnet->vpc_id) == 0)
		return 0;
	error_raise_known(err, ERR_API_INVALID_REQUEST, "%s",
	    "All the subnets provided must be in the same VPC.");
	error_advise(err, "The subnets '%s' and '%s' are in different VPCs.", first->subnet_id, id);
	return ERR_API_INVALID_REQUEST;
}

/*
 * Returns the first subnet ID in the request that is known to be in the zone, or NULL if there is
 * none.
 */
static const char *first_in_zone(const struct subnet_request *subnet_request, const char *zone)
{
	for (size_t i = 0; i < subnet_request->n_ids; i++) {
		const struct subnet_row *row =
		    find(subnet_request->rows, subnet_request->n_rows, subnet_request->ids[i]);

		if (row && strcmp(row->zone, zone) == 0)
			return subnet_request->ids[i];
	}
	return NULL;
}

static int check_id(struct subnet_request *subnet_request, const char *id, struct error *err)
{
	const struct subnet_row *row = find(subnet_request->rows, subnet_request->n_rows, id);
	const char *first = row ? first_in_zone(subnet_request, row->zone) : NULL;
	int rc = check_exists(subnet_request, id, err);

	if (rc == 0)
		rc = check_vpc(subnet_request, id, err);
	if (rc != 0 || !first || strcmp(first, id) == 0)
		return rc;
	error_raisef(err, ERR_API_INVALID_REQUEST,
	    "The subnets '%s' and '%s' are both in %s. Specify only one subnet per Availability "
	    "Zone.",
	    first, id, row->zone);
	error_advise(err, "A subnet's Availability Zone is assigned when a cluster first uses "
			  "the subnet, and can't be changed.");
	return ERR_API_INVALID_REQUEST;
}

/*
 * Stores a new subnet in the first unused Availability Zone, starting at index *zone. Advances
 * *zone past that zone.
 */
static int assign_zone(
    const struct subnet_request *subnet_request, const char *id, unsigned *zone, struct error *err)
{
	const char *region = subnet_request->estate->region;

	while (*zone < count_zones(region)) {
		const struct subnet_row row = row_in_zone(region, (*zone)++, SUBNET_RANGE_UNKNOWN);

		if (!first_in_zone(subnet_request, row.zone))
			return store_subnet_put(
			    subnet_request->estate->store, id, row.zone, row.cidr, err);
	}
	return error_raisef(err, ERR_API_INVALID_REQUEST,
	    "Region %s has %u Availability Zones. Specify only one subnet per Availability Zone.",
	    region, count_zones(region));
}

int estate_take_subnets(struct estate *estate, const char *const *ids, size_t count,
    struct cluster_row *cluster, struct error *err)
{
	struct subnet_request subnet_request = {.estate = estate, .ids = ids, .n_ids = count};
	unsigned zone = 0;
	int rc = estate_network_make(estate, err);

	if (rc == 0)
		rc = store_subnet_list(
		    estate->store, &subnet_request.rows, &subnet_request.n_rows, err);
	if (rc == 0)
		rc = declared_subnets_read(estate, &subnet_request.declared, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = check_id(&subnet_request, ids[i], err);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (!find(subnet_request.rows, subnet_request.n_rows, ids[i]))
			rc = assign_zone(&subnet_request, ids[i], &zone, err);
	}
	if (rc == 0)
		rc = estate_complete_network(estate,
		    subnet_request.first_declared ? subnet_request.first_declared->subnet_id
						  : ids[0],
		    cluster, err);
	free(subnet_request.declared.items);
	free(subnet_request.rows);
	return rc;
}
