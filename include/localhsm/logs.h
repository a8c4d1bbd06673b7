/*
 * This header reports gaps in the logs. While the 'logs' setting is "changes", session keys and
 * read-only API calls aren't logged.
 */
#ifndef LOCALHSM_LOGS_H
#define LOCALHSM_LOGS_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stdint.h>

struct bytes;
struct error;
struct estate;

/* Returns true if the 'logs' setting was "changes" during the last transaction. */
bool estate_logs_only_changes(const struct estate *estate);

/* Describes whether logging was reduced at any point in a period that ends now. */
struct log_gap {
	bool exists;
	int64_t until; /* When full logging resumed, or 0 if logging is still reduced. */
};
/*
 * Checks whether logging was reduced at any time after 'since', in microseconds since 1970. Must be
 * called outside a transaction.
 */
MUST_CHECK int estate_log_gap(
    struct estate *estate, int64_t since, struct log_gap *gap, struct error *err);
/*
 * Appends a sentence that describes an existing gap. 'left_out' is the subject of the sentence,
 * such as "Session keys".
 */
void log_gap_describe(const struct log_gap *gap, const char *left_out, struct bytes *out);

#endif
