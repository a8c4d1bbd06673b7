/*
 * Formats and parses times. Times and durations are int64_t microseconds, and times count from the
 * Unix epoch in UTC. To read the current time, see ports.h.
 */
#ifndef LOCALHSM_BASE_TIME_H
#define LOCALHSM_BASE_TIME_H

#include <stdint.h>

#define USEC_PER_MSEC INT64_C(1000)
#define USEC_PER_SEC INT64_C(1000000)
#define USEC_PER_MINUTE (60 * USEC_PER_SEC)
#define USEC_PER_HOUR (60 * USEC_PER_MINUTE)
#define USEC_PER_DAY (24 * USEC_PER_HOUR)

#define TIME_RFC3339 "%Y-%m-%dT%H:%M:%SZ"
#define TIME_TEXT_SIZE 32

/* Returns the microseconds since the last whole second. The result is never negative. */
int64_t time_fraction(int64_t time);
/* Returns the day of the week, where 0 is Sunday. */
int time_weekday(int64_t time);

/*
 * Formats a time like strftime(3), and returns 'text'. The string is empty if the result doesn't
 * fit.
 */
const char *time_format(int64_t time, const char *format, char text[TIME_TEXT_SIZE]);
/*
 * Parses a date like strptime(3), and returns the rest of the string. Returns NULL if the string
 * doesn't match the format or the date doesn't exist.
 */
const char *time_parse(const char *text, const char *format, int64_t *time);

#endif
