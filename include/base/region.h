/* The regions of AWS, and the partition that each belongs to. */
#ifndef LOCALHSM_BASE_REGION_H
#define LOCALHSM_BASE_REGION_H

#include <stdbool.h>
#include <stddef.h>

/* NULL after the last one. The first is the default, and a region never changes its index. */
const char *region_at(size_t index);
/* -1 if there is no such region. */
int region_index(const char *region);
/* As in ARNs: "aws", "aws-us-gov", "aws-cn". */
const char *region_partition(const char *region);
bool region_same_partition(const char *region, const char *other);

#endif
