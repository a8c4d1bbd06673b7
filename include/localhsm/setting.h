/* Declares functions that read the settings that 'localhsm set' changes. */
#ifndef LOCALHSM_SETTING_H
#define LOCALHSM_SETTING_H

#include "base/attributes.h"

struct bytes;
struct error;
struct estate;
struct host;

#define SETTING_VALUE_SIZE 32

/*
 * Gets the value of a simulator setting, or its default value if 'estate' is NULL. Returns ERR_LAB
 * if the setting is unknown.
 *
 * 'name' can be "journal", "caller", "account-id", or any name that estate_set() accepts. The
 * "caller" setting is the ARN of the simulated IAM identity. Only the resource part of that ARN is
 * returned, and it may be truncated.
 */
MUST_CHECK int estate_get_setting(
    struct estate *estate, const char *name, char value[SETTING_VALUE_SIZE], struct error *err);
/*
 * Appends the name of the Unix group that host_set_group() configured, or its number if it has no
 * name. Appends nothing if no group is set.
 */
MUST_CHECK int host_get_group(const struct host *host, struct bytes *name, struct error *err);

#endif
