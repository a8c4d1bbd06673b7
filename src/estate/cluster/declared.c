/*
 * This file stores the subnets and VPCs that the user has defined with 'localhsm apply'. The
 * 'networks' setting has one line for each subnet, oldest first. A line contains the subnet ID, the
 * Availability Zone, the VPC ID, and optionally a security group.
 */
#include "estate/cluster/declared.h"

#include "base/array.h"
#include "base/error.h"
#include "estate/private.h"
#include "localhsm/network.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SETTING "networks"

static int append(
    struct declared_subnets *list, const struct declared_subnet *subnet, struct error *err)
{
	struct declared_subnet *items = array_add(list->items, &list->count, sizeof(*items));

	if (!items)
		return error_raise(err, ERR_MEMORY);
	list->items = items;
	items[list->count - 1] = *subnet;
	return 0;
}

int declared_subnets_read(struct estate *estate, struct declared_subnets *list, struct error *err)
{
	char *text = NULL, *rest = NULL;
	int rc = store_setting_get(estate->store, SETTING, &text, err);

	*list = (struct declared_subnets){NULL, 0};
	for (const char *line = text ? strtok_r(text, "\n", &rest) : NULL; rc == 0 && line;
	    line = strtok_r(NULL, "\n", &rest)) {
		struct declared_subnet subnet = {.group = ""};

		if (sscanf(line, "%31s %31s %31s %31s", subnet.subnet_id, subnet.zone,
			subnet.vpc_id, subnet.group) < 3)
			rc = error_raise(err, ERR_ESTATE_ALTERED, "a declared subnet has no VPC");
		else
			rc = append(list, &subnet, err);
	}
	free(text);
	return rc;
}

static int write_list(struct estate *estate, const struct declared_subnets *list, struct error *err)
{
	struct bytes text = BYTES_INIT;
	int rc;

	for (size_t i = 0; i < list->count; i++) {
		const struct declared_subnet *subnet = &list->items[i];

		bytes_append_format(&text, "%s %s %s %s\n", subnet->subnet_id, subnet->zone,
		    subnet->vpc_id, subnet->group);
	}
	rc = bytes_failed(&text)
		 ? error_raise(err, ERR_MEMORY)
		 : store_setting_set(estate->store, SETTING, bytes_text(&text), err);
	bytes_done(&text);
	return rc;
}

const struct declared_subnet *declared_subnet_find(
    const struct declared_subnets *list, const char *subnet_id)
{
	for (size_t i = 0; i < list->count; i++) {
		if (strcmp(list->items[i].subnet_id, subnet_id) == 0)
			return &list->items[i];
	}
	return NULL;
}

static const struct declared_subnet *first_of_vpc(
    const struct declared_subnets *list, const char *vpc_id)
{
	for (size_t i = 0; i < list->count; i++) {
		if (strcmp(list->items[i].vpc_id, vpc_id) == 0)
			return &list->items[i];
	}
	return NULL;
}

const char *declared_last_vpc(const struct declared_subnets *list, const char *region)
{
	for (size_t i = list->count; i > 0; i--) {
		const struct declared_subnet *subnet = &list->items[i - 1];

		if (estate_is_zone_of(subnet->zone, region) &&
		    first_of_vpc(list, subnet->vpc_id) == subnet)
			return subnet->vpc_id;
	}
	return NULL;
}

/* Adding user-defined subnets and security groups */

bool network_region_of_zone(const char *zone, char region[REGION_MAX + 1])
{
	const size_t len = strlen(zone);

	if (len < 2 || len > REGION_MAX || zone[len - 1] < 'a' || zone[len - 1] > 'z')
		return false;
	memcpy(region, zone, len - 1);
	region[len - 1] = '\0';
	return estate_is_region(region);
}

static int add_subnet(struct estate *estate, struct declared_subnets *list,
    struct declared_subnet *subnet, bool *is_new, struct error *err)
{
	const struct declared_subnet *same = declared_subnet_find(list, subnet->subnet_id);
	const struct declared_subnet *sibling = first_of_vpc(list, subnet->vpc_id);
	char region[REGION_MAX + 1];
	int rc;

	if (same && strcmp(same->vpc_id, subnet->vpc_id) != 0)
		return error_raisef(err, ERR_LAB,
		    "Subnet %s is already in VPC %s, and can't be moved to another VPC",
		    same->subnet_id, same->vpc_id);
	if (sibling && network_region_of_zone(sibling->zone, region) &&
	    !estate_is_zone_of(subnet->zone, region))
		return error_raisef(err, ERR_LAB,
		    "VPC %s is in Region %s, so it can't have subnets in another Region",
		    subnet->vpc_id, region);
	rc = estate_place_subnet(estate, subnet->subnet_id, subnet->zone, err);
	*is_new = !same;
	if (rc != 0 || same)
		return rc;
	if (sibling)
		memcpy(subnet->group, sibling->group, sizeof(subnet->group));
	rc = append(list, subnet, err);
	return rc == 0 ? write_list(estate, list, err) : rc;
}

int network_declare_subnet(struct estate *estate, const char *subnet_id, const char *zone,
    const char *vpc_id, bool *is_new, struct error *err)
{
	struct declared_subnet subnet = {.group = ""};
	struct declared_subnets list;
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	(void)snprintf(subnet.subnet_id, sizeof(subnet.subnet_id), "%s", subnet_id);
	(void)snprintf(subnet.zone, sizeof(subnet.zone), "%s", zone);
	(void)snprintf(subnet.vpc_id, sizeof(subnet.vpc_id), "%s", vpc_id);
	rc = declared_subnets_read(estate, &list, err);
	if (rc == 0)
		rc = add_subnet(estate, &list, &subnet, is_new, err);
	free(list.items);
	return estate_finish(estate, rc, err);
}

static int set_group(struct declared_subnets *list, const char *vpc_id, const char *group,
    char before[32], struct error *err)
{
	before[0] = '\0';
	for (size_t i = 0; i < list->count; i++) {
		struct declared_subnet *subnet = &list->items[i];

		if (strcmp(subnet->vpc_id, vpc_id) == 0) {
			memcpy(before, subnet->group, sizeof(subnet->group));
			(void)snprintf(subnet->group, sizeof(subnet->group), "%s", group);
		} else if (strcmp(subnet->group, group) == 0) {
			return error_raisef(err, ERR_LAB,
			    "Security group %s already belongs to VPC %s", group, subnet->vpc_id);
		}
	}
	return 0;
}

int network_declare_group(struct estate *estate, const char *vpc_id, const char *group,
    char before[32], struct error *err)
{
	struct declared_subnets list;
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	rc = declared_subnets_read(estate, &list, err);
	if (rc == 0)
		rc = set_group(&list, vpc_id, group, before, err);
	if (rc == 0 && strcmp(before, group) != 0)
		rc = write_list(estate, &list, err);
	free(list.items);
	return estate_finish(estate, rc, err);
}

/* Choosing the subnets, VPC, and security group of a new cluster */

static bool is_first_in_zone(
    const struct declared_subnets *list, const struct declared_subnet *subnet)
{
	for (const struct declared_subnet *other = list->items; other < subnet; other++) {
		if (strcmp(other->vpc_id, subnet->vpc_id) == 0 &&
		    strcmp(other->zone, subnet->zone) == 0)
			return false;
	}
	return true;
}

static void choose(struct estate *estate, const struct declared_subnets *list, const char *vpc_id,
    struct subnet_choice *choice)
{
	const struct declared_subnet *wanted = vpc_id ? first_of_vpc(list, vpc_id) : NULL;

	choice->count = 0;
	if (!wanted || !estate_is_zone_of(wanted->zone, estate->region))
		vpc_id = declared_last_vpc(list, estate->region);
	for (unsigned i = 0; !vpc_id && i < STANDARD_SUBNETS; i++)
		estate_standard_subnet_id(estate, i, choice->ids[choice->count++]);
	for (size_t i = 0; vpc_id && i < list->count && choice->count < CLUSTER_SUBNETS_MAX; i++) {
		const struct declared_subnet *subnet = &list->items[i];

		if (strcmp(subnet->vpc_id, vpc_id) == 0 && is_first_in_zone(list, subnet))
			memcpy(choice->ids[choice->count++], subnet->subnet_id,
			    sizeof(subnet->subnet_id));
	}
}

int network_choose_subnets(
    struct estate *estate, const char *vpc_id, struct subnet_choice *choice, struct error *err)
{
	struct declared_subnets list;
	int rc = declared_subnets_read(estate, &list, err);

	if (rc == 0)
		choose(estate, &list, vpc_id, choice);
	free(list.items);
	return rc;
}

int estate_complete_network(
    struct estate *estate, const char *subnet_id, struct cluster_row *row, struct error *err)
{
	struct declared_subnets list;
	int rc = declared_subnets_read(estate, &list, err);
	const struct declared_subnet *subnet = declared_subnet_find(&list, subnet_id);

	if (row->vpc_id[0] == '\0' && subnet)
		memcpy(row->vpc_id, subnet->vpc_id, sizeof(row->vpc_id));
	else if (row->vpc_id[0] == '\0')
		estate_vpc_id(estate->region, row->vpc_id);
	if (row->security_group[0] == '\0' && subnet)
		memcpy(row->security_group, subnet->group, sizeof(row->security_group));
	free(list.items);
	return rc == 0 && row->security_group[0] == '\0'
		   ? estate_new_ec2_id(estate, "sg-", row->security_group, err)
		   : rc;
}
