/* The lab's settings, for the overview. */
#ifndef LOCALHSM_ESTATE_SETTING_H
#define LOCALHSM_ESTATE_SETTING_H

#include "base/attributes.h"

#include <stddef.h>

struct error;
struct estate;
struct overview_setting;

/* Those that do not have their default, in a transaction. The caller frees *list, also on failure.
 */
MUST_CHECK int estate_changed_settings(
    struct estate *estate, struct overview_setting **list, size_t *count, struct error *err);

#endif
