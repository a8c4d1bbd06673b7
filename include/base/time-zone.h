/* Parses the time zone at the end of a timestamp. */
#ifndef LOCALHSM_BASE_TIME_ZONE_H
#define LOCALHSM_BASE_TIME_ZONE_H

#include <stdint.h>

/*
 * Parses what follows the time of day: nothing, "Z", "UTC", "GMT", or a numeric offset such as
 * "+01:00". Sets '*offset' to the microseconds by which the zone is ahead of UTC. Returns the text
 * that follows a numeric offset, or "" for the other forms. Returns NULL if the zone is invalid.
 */
const char *time_zone_parse(const char *text, int64_t *offset);

#endif
