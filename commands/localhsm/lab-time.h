/* Times and spans of time as the lab's commands read them. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_LAB_TIME_H
#define LOCALHSM_COMMANDS_LOCALHSM_LAB_TIME_H

#include "base/error.h"

#include <stdint.h>

/*
 * Microseconds since 1970 of a time in UTC, as RFC 3339 writes it: 2026-12-01T09:30:00Z, or a date
 * alone, which is its first moment. ERR_USAGE.
 */
MUST_CHECK int lab_time_read(const char *text, int64_t *time, struct error *err);
/* Microseconds of a span: numbers of w, d, h, m, s and ms, the larger first. ERR_USAGE. */
MUST_CHECK int lab_span_read(const char *text, int64_t *span, struct error *err);
/* A span of 1s to 1d. A number without a unit counts seconds. ERR_USAGE. */
MUST_CHECK int lab_timeout_read(const char *text, unsigned *seconds, struct error *err);

#define SINCE_OPTION(things)                                                                       \
	{                                                                                          \
		.name = "since", .type = OPTION_STRING, .metavar = "TIME",                         \
		.flags = OPTION_NOT_EMPTY,                                                         \
		.help = "Print only " things                                                       \
			" since this time on the estate's clock. Specify a duration such as 10m, " \
			"or a UTC time such as 2026-12-01 or 2026-12-01T09:30:00Z"                 \
	}
/* The value of that option: a time, or a span before now. ERR_USAGE. */
MUST_CHECK int lab_since_read(const char *text, int64_t now, int64_t *since, struct error *err);

#endif
