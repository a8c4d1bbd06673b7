/*
 * Assigns Availability Zones and IP addresses to CloudHSM Classic HSMs.
 *
 * The Classic API requires 8-digit subnet IDs, so it can't use localhsm's built-in subnets, whose
 * IDs are longer. Instead, every 8-digit ID is treated as an existing subnet. The last digit of the
 * ID determines the subnet's Availability Zone.
 */
#include "api/classic/private.h"

#include "base/text.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ZONES 3U
#define ZONE_SIZE (REGION_MAX + 2)
/*
 * Third octet of HSM IP addresses in the first Availability Zone. The value avoids 1 to 6, which
 * cloudhsmv2 clusters use.
 */
#define FIRST_NETWORK 101U
#define FIRST_HOST 4U
#define LAST_HOST 254U

static const char *const regions[] = {"us-east-1", "us-east-2", "us-west-1", "us-west-2",
    "ca-central-1", "eu-west-1", "eu-central-1", "ap-northeast-1", "ap-southeast-1",
    "ap-southeast-2", "us-gov-west-1"};

static unsigned region_number(const char *region)
{
	return (unsigned)text_index(region, regions, ARRAY_LENGTH(regions));
}

bool classic_has_region(const char *region)
{
	return region_number(region) < ARRAY_LENGTH(regions);
}

/*
 * Derives an Availability Zone index from the last hexadecimal digit of a subnet ID. The digits a,
 * b, and c map to zones a, b, and c.
 */
static unsigned zone_of(const char *subnet)
{
	return ((unsigned)strtoul(subnet + strlen(subnet) - 1, NULL, 16) + 2) % ZONES;
}

static const char *zone_name(const struct classic_call *call, unsigned zone, char name[ZONE_SIZE])
{
	(void)snprintf(
	    name, ZONE_SIZE, "%s%c", estate_chosen_region(call->estate), 'a' + (int)zone);
	return name;
}

int classic_list_zones(struct classic_call *call)
{
	char name[ZONE_SIZE];

	json_write_array(call->answer, "AZList");
	for (unsigned zone = 0; zone < ZONES; zone++)
		json_write_text(call->answer, NULL, zone_name(call, zone, name));
	json_write_end(call->answer);
	return 0;
}

static int check_address(const struct classic_call *call, const char *member)
{
	const char *text = input_text(call->input, member);
	struct in_addr address;

	if (text && inet_pton(AF_INET, text, &address) != 1)
		return CLASSIC_REFUSE(call, "%s %s is not a valid IP address.", member, text);
	return 0;
}

/*
 * Assigns the IP address to the HSM. Returns false if another appliance already uses the address.
 */
static bool try_assign_address(
    struct classic_call *call, const struct luna_appliance *all, size_t count, const char *address)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(all[i].address, address) == 0 &&
		    (int64_t)all[i].serial != classic_number(call, "SerialNumber"))
			return false;
	}
	classic_set(call, "EniIp", address);
	return true;
}

static int choose_address(struct classic_call *call, const struct luna_appliance *all, size_t count)
{
	const char *wanted = input_text(call->input, "EniIp");
	const char *subnet = input_text(call->input, "SubnetId");
	unsigned region = region_number(estate_chosen_region(call->estate));
	char address[40];

	if (wanted && !try_assign_address(call, all, count, wanted))
		return CLASSIC_REFUSE(call, "IP address %s is already in use.", wanted);
	if (wanted || !subnet || strcmp(subnet, classic_text(call, "SubnetId")) == 0)
		return 0;
	for (unsigned host = FIRST_HOST; host <= LAST_HOST; host++) {
		(void)snprintf(address, sizeof(address), "10.%u.%u.%u", region,
		    FIRST_NETWORK + zone_of(subnet), host);
		if (try_assign_address(call, all, count, address))
			return 0;
	}
	return CLASSIC_REFUSE(call, "Subnet %s has no free IP addresses.", subnet);
}

static int assign_subnet(struct classic_call *call, const char *subnet)
{
	const char *old_zone = classic_text(call, "AvailabilityZone");
	char zone[ZONE_SIZE], id[CLASSIC_ID_SIZE];
	int rc;

	if (!subnet || strcmp(subnet, classic_text(call, "SubnetId")) == 0)
		return 0;
	if (strcmp(zone_name(call, zone_of(subnet), zone), old_zone) != 0 && old_zone[0])
		return CLASSIC_REFUSE(call, "Subnet %s is in %s. The new subnet must be in %s.",
		    subnet, zone, old_zone);
	classic_set(call, "SubnetId", subnet);
	classic_set(call, "AvailabilityZone", zone);
	(void)snprintf(
	    id, sizeof(id), "vpc-%08x", 1 + region_number(estate_chosen_region(call->estate)));
	classic_set(call, "VpcId", id);
	rc = classic_new_id(call, "eni", id);
	classic_set(call, "EniId", id);
	return rc;
}

int classic_configure_network(struct classic_call *call)
{
	struct luna_appliance *all = NULL;
	size_t count = 0;
	int rc = check_address(call, "EniIp");

	if (rc == 0)
		rc = check_address(call, "SyslogIp");
	if (rc == 0)
		rc = luna_appliance_list(call->store, &all, &count, call->err);
	if (rc == 0)
		rc = choose_address(call, all, count);
	free(all);
	return rc == 0 ? assign_subnet(call, input_text(call->input, "SubnetId")) : rc;
}
