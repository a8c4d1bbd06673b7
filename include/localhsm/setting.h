/* The values of the settings of `localhsm set`. */
#ifndef LOCALHSM_SETTING_H
#define LOCALHSM_SETTING_H

#include "base/attributes.h"

struct bytes;
struct error;
struct estate;
struct host;

#define SETTING_VALUE_SIZE 32

/*
 * A setting of estate_set, journal or account-id. If estate is NULL, the value is that of a new
 * estate. ERR_LAB for another name.
 */
MUST_CHECK int estate_get_setting(
    struct estate *estate, const char *name, char value[SETTING_VALUE_SIZE], struct error *err);
/* Appends the group of host_set_group: its name, or else its number. Nothing if there is none. */
MUST_CHECK int host_get_group(const struct host *host, struct bytes *name, struct error *err);

#endif
