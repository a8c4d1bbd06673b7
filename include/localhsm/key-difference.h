/* This header compares the attributes of one key between two HSMs. */
#ifndef LOCALHSM_KEY_DIFFERENCE_H
#define LOCALHSM_KEY_DIFFERENCE_H

#include <stdint.h>

struct key_view;

/*
 * Returns a mask in which bit (1 << ATTR_x) is set for each attribute that differs. Only the
 * attributes that can change are compared: the boolean flags, the label, and the ID.
 */
uint64_t key_view_differences(const struct key_view *a, const struct key_view *b);

#endif
