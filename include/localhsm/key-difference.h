/* What two HSMs can disagree on in the attributes of one key. */
#ifndef LOCALHSM_KEY_DIFFERENCE_H
#define LOCALHSM_KEY_DIFFERENCE_H

#include <stdint.h>

struct key_view;

/* Bit 1 << ATTR_x for each that differs. Only the flags, the label and the id can change. */
uint64_t key_view_differences(const struct key_view *a, const struct key_view *b);

#endif
