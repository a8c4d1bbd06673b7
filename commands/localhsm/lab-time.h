/*
 * Parses the times and durations in command-line options. Each function returns ERR_USAGE for
 * invalid input.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_LAB_TIME_H
#define LOCALHSM_COMMANDS_LOCALHSM_LAB_TIME_H

#include "base/error.h"

#include <stdint.h>

/*
 * Parses an RFC 3339 time in UTC, such as 2026-12-01T09:30:00Z, into microseconds since the Unix
 * epoch. A date without a time means midnight.
 */
MUST_CHECK int lab_time_read(const char *text, int64_t *time, struct error *err);
/*
 * Parses a duration such as "1h30m" into microseconds. The units are w, d, h, m, s, and ms, and
 * must appear in that order.
 */
MUST_CHECK int lab_span_read(const char *text, int64_t *span, struct error *err);
/* Parses the named option's time limit, between one second and one day. A number without a unit is
 * in seconds. */
MUST_CHECK int lab_timeout_read(
    const char *option, const char *text, unsigned *seconds, struct error *err);

#define SINCE_OPTION(things)                                                                       \
	{.name = "since",                                                                          \
	    .type = OPTION_STRING,                                                                 \
	    .metavar = "TIME",                                                                     \
	    .flags = OPTION_NOT_EMPTY,                                                             \
	    .help = "Print only the " things " that occurred since this simulated time. "          \
		    "Specify a duration such as 10m, or a UTC "                                    \
		    "time such as 2026-12-01 or 2026-12-01T09:30:00Z"}
/* Parses the value of --since, which is either an absolute time or a duration before 'now'. */
MUST_CHECK int lab_since_read(const char *text, int64_t now, int64_t *since, struct error *err);

#endif
