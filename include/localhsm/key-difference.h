/* Compares the attributes that one key has on two different HSMs. */
#ifndef LOCALHSM_KEY_DIFFERENCE_H
#define LOCALHSM_KEY_DIFFERENCE_H

#include <stdint.h>

struct key_view;

/*
 * Returns the attributes that differ between two keys, as a bitmask indexed by enum key_attribute.
 * Only the attributes that can change are compared: the boolean flags, the label, and the ID.
 */
uint64_t key_view_differences(const struct key_view *a, const struct key_view *b);

#endif
