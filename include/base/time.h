/*
 * Times and durations are microseconds in an int64_t; times count from 1970, in UTC. Nothing here
 * reads a clock: see ports.h.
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

/* The microseconds since the last whole second. Never negative. */
int64_t time_fraction(int64_t time);
/* 0 is Sunday. */
int time_weekday(int64_t time);

/* Formats a time like strftime(3), and returns text. It is empty if the result does not fit. */
const char *time_format(int64_t time, const char *format, char text[TIME_TEXT_SIZE]);
/*
 * Reads a date like strptime(3), and returns the rest of the text. Returns NULL if the text does
 * not match or the day does not exist.
 */
const char *time_parse(const char *text, const char *format, int64_t *time);

#endif
