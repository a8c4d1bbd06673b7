/*
 * This header declares functions that report gaps in the logs. A gap occurs while logging is
 * reduced with the command 'localhsm set logs changes'. In that mode, operations on session keys
 * and read-only API calls aren't logged.
 */
#ifndef LOCALHSM_LOGS_H
#define LOCALHSM_LOGS_H

#include "base/attributes.h"

#include <stdint.h>

struct bytes;
struct error;
struct estate;

/*
 * Returns true if the user has reduced logging by running 'localhsm set logs changes'. The result
 * reflects the setting at the time of the last transaction.
 */
bool estate_logs_only_changes(const struct estate *estate);

/*
 * Describes a period in which some events weren't logged, because the user had reduced logging by
 * running 'localhsm set logs changes'.
 */
struct log_gap {
	bool exists;
	int64_t until; /* The time at which full logging resumed, or 0 if it hasn't resumed yet. */
};
/*
 * Checks whether full logging was turned off at any time after 'since', which is in microseconds
 * since 1970. Must be called outside a transaction.
 */
MUST_CHECK int estate_log_gap(
    struct estate *estate, int64_t since, struct log_gap *gap, struct error *err);
/*
 * Appends to 'out' a sentence that explains a gap in the logs to the user. 'left_out' names the
 * events that weren't logged, for example "Session keys". Call this function only if gap->exists is
 * true.
 */
void log_gap_describe(const struct log_gap *gap, const char *left_out, struct bytes *out);

#endif
