/*
 * Looks up a new cluster's subnets in an EC2 emulator, such as moto, and registers them with
 * localhsm. A CreateCluster request contains only subnet IDs, so their Availability Zones and VPC
 * must come from EC2.
 */
#include "server/private.h"

#include "base/error.h"
#include "base/leniency.h"
#include "base/text.h"
#include "json/json.h"
#include "localhsm/api.h"
#include "localhsm/network.h"
#include "server/fetch.h"

#include <stdio.h>
#include <string.h>

#define HEX "0123456789abcdef"
#define ID_SIZE 32
#define KEY_ID_MAX 128

static bool is_id(const char *text, const char *prefix)
{
	const size_t digits = starts_with(text, prefix) ? strspn(text + strlen(prefix), HEX) : 0;

	return digits >= 8 && digits <= 17 && text[strlen(prefix) + digits] == '\0';
}

/* Copies the text of the first XML element that has this start tag, or "" if there is none. */
static void read_element(const char *xml, const char *start_tag, char text[ID_SIZE])
{
	const char *at = strstr(xml, start_tag);

	if (!at || sscanf(at + strlen(start_tag), " %31[^< \r\n]", text) != 1)
		text[0] = '\0';
}

/*
 * Sends a DescribeSubnets request to the EC2 emulator. The request has a dummy signature, because
 * emulators don't verify signatures. It uses the client's access key ID, because emulators use that
 * ID to select the account.
 */
static const char *describe(const struct ec2_lookup *lookup, const char *region,
    const char *subnet_id, struct bytes *answer)
{
	const char *credential = strstr(lookup->authorization, "Credential=");
	char key_id[KEY_ID_MAX + 1], headers[512], body[128];

	if (!credential || sscanf(credential, "Credential=%128[A-Za-z0-9_-]", key_id) != 1)
		memcpy(key_id, "test", sizeof("test"));
	(void)snprintf(headers, sizeof(headers),
	    "Authorization: AWS4-HMAC-SHA256 Credential=%s/20260101/%s/ec2/aws4_request, "
	    "SignedHeaders=host, Signature=0\r\n"
	    "Content-Type: application/x-www-form-urlencoded\r\n",
	    key_id, region);
	(void)snprintf(body, sizeof(body),
	    "Action=DescribeSubnets&Version=2016-11-15&SubnetId.1=%s", subnet_id);
	return fetch_post(lookup->url, headers, body, answer);
}

/*
 * Registers the subnet that a DescribeSubnets response describes. The configured EC2 endpoint might
 * point to a different service, or even to this server. We therefore ignore any response that isn't
 * in EC2's format.
 */
static int apply_response(struct estate *estate, const char *region, const char *subnet_id,
    const char *xml, struct error *err)
{
	char zone[ID_SIZE], vpc_id[ID_SIZE], region_of_zone[REGION_MAX + 1];
	bool is_new;

	read_element(xml, "<availabilityZone>", zone);
	read_element(xml, "<vpcId>", vpc_id);
	if (is_id(vpc_id, "vpc-") && network_region_of_zone(zone, region_of_zone) &&
	    strcmp(region_of_zone, region) == 0)
		return network_declare_subnet(estate, subnet_id, zone, vpc_id, &is_new, err);
	if (!strstr(xml, "InvalidSubnetID.NotFound") ||
	    leniency_allows(LENIENCY_UNCONFIRMED_SUBNET))
		return 0;
	network_refuse_missing(subnet_id, err);
	return leniency_blame(LENIENCY_UNCONFIRMED_SUBNET, err);
}

/*
 * Looks up a subnet in the EC2 emulator, unless the subnet is already registered. Sets
 * *is_unreachable if the emulator doesn't respond, so that the caller can skip further lookups.
 */
static int look_up_subnet(const struct api_caller *caller, struct estate *estate,
    const char *subnet_id, bool *is_unreachable, struct error *err)
{
	const struct ec2_lookup *lookup = caller->context;
	struct bytes answer = BYTES_INIT;
	const char *failure;
	bool is_known = false;
	int rc = network_knows_subnet(estate, subnet_id, &is_known, err);

	if (rc != 0 || is_known)
		return rc;
	failure = describe(lookup, caller->region, subnet_id, &answer);
	*is_unreachable = failure != NULL;
	if (!failure)
		rc = apply_response(estate, caller->region, subnet_id, bytes_text(&answer), err);
	else if (!leniency_allows(LENIENCY_UNCONFIRMED_SUBNET))
		rc = error_raisef(err, ERR_API_INVALID_REQUEST,
		    "localhsm cannot query the EC2 emulator at %s for subnet %s: %s. Start the "
		    "emulator, or declare the subnet with 'localhsm apply'.",
		    lookup->url, subnet_id, failure);
	bytes_done(&answer);
	return rc;
}

int ec2_prepare_call(const struct api_caller *caller, struct estate *estate, const char *operation,
    const struct json *input, struct error *err)
{
	const struct json *ids = json_member(input, "SubnetIds");
	bool is_unreachable = false;
	int rc = 0;

	/*
	 * Don't look up subnets if there are too many, or if an ID is malformed. CreateCluster
	 * rejects such requests anyway.
	 */
	if (strcmp(operation, "CreateCluster") != 0 || json_count(ids) > CLUSTER_SUBNETS_MAX)
		return 0;
	for (const struct json *at = json_first(ids); at && rc == 0 && !is_unreachable;
	    at = json_next(at)) {
		if (is_id(json_string(at), "subnet-"))
			rc = look_up_subnet(caller, estate, json_string(at), &is_unreachable, err);
	}
	return rc;
}
