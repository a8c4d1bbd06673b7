/*
 * Defines the Luna policies that localhsm enforces, the firmware versions, and the rules for names.
 */
#include "luna/record.h"

#include <inttypes.h>
#include <string.h>

const struct luna_policy luna_hsm_policies[] = {
    {"Allow cloning", LUNA_ALLOW_CLONING, 0, 1, true},
    {"Allow non-FIPS algorithms", LUNA_ALLOW_NON_FIPS, 0, 1, true},
    {"SO can reset partition PIN", LUNA_SO_RESETS_PIN, 0, 1, true},
    {"Allow network replication", LUNA_ALLOW_REPLICATION, 0, 1},
    {NULL},
};

const struct luna_policy luna_partition_policies[] = {
    {"Allow private key cloning", LUNA_PRIVATE_CLONING, 0, 1},
    {"Allow private key wrapping", LUNA_PRIVATE_WRAPPING, 0, 0},
    {"Allow private key unwrapping", LUNA_PRIVATE_UNWRAPPING, 0, 1},
    {"Allow secret key cloning", LUNA_SECRET_CLONING, 0, 1},
    {"Allow secret key wrapping", LUNA_SECRET_WRAPPING, 0, 1},
    {"Allow secret key unwrapping", LUNA_SECRET_UNWRAPPING, 0, 1},
    {"Allow multipurpose keys", LUNA_MULTIPURPOSE_KEYS, 0, 1},
    {"Allow changing key attributes", LUNA_CHANGE_ATTRIBUTES, 0, 1},
    {"Max failed user logins allowed", LUNA_MAX_FAILED_LOGINS, 1, 10},
    {"Minimum pin length (inverted: 255 - min)", LUNA_MIN_PIN_INVERTED, 0,
	LUNA_PIN_MAX - LUNA_PIN_MIN},
    {NULL},
};

int luna_policy_find(const struct luna_policy *table, uint64_t code, uint64_t value,
    const struct luna_policy **policy, struct error *err)
{
	const char *group = table == luna_hsm_policies ? "hsm" : "partition";

	while (table->description && table->code != code)
		table++;
	*policy = table;
	if (!table->description)
		return error_raisef(err, ERR_LUNA_INPUT,
		    "Policy %" PRIu64
		    " is unknown or not simulated. To list the policy codes, run '%s showPolicies'",
		    code, group);
	if (value >= table->min && value <= table->max)
		return 0;
	if (table->max == 0)
		return error_raisef(err, ERR_LUNA_INPUT,
		    "The capabilities of this HSM keep the policy '%s' off", table->description);
	return error_raisef(err, ERR_LUNA_INPUT, "The policy '%s' takes a value from %d to %d",
	    table->description, table->min, table->max);
}

const char *luna_firmware_name(enum luna_firmware firmware)
{
	return firmware == LUNA_FIRMWARE_6_10_9 ? "6.10.9" : "6.20.2";
}

void luna_policies_reset(const struct luna_policy *table, unsigned char values[LUNA_POLICY_CODES])
{
	for (; table->description; table++)
		values[table->code] = table->max;
}

int luna_name_check(
    const char *what, const char *name, size_t max, const char *others, struct error *err)
{
	static const char plain[] =
	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
	size_t len = 0;

	while (name[len] && (strchr(plain, name[len]) || strchr(others, name[len])))
		len++;
	if (len > 0 && len <= max && name[len] == '\0')
		return 0;
	return error_raisef(err, ERR_LUNA_INPUT,
	    "A %s must have 1 to %zu characters: letters, digits, and those of \"%s\"", what, max,
	    others);
}
