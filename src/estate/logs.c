/*
 * This file detects whether a log might be missing entries. That can happen if the user set 'logs'
 * to "changes", which stops localhsm from logging session key operations and read-only API calls.
 *
 * We store only the time when full logging was last turned back on. That is enough, because every
 * log query covers the period from a start time to the present.
 */
#include "localhsm/logs.h"

#include "base/bytes.h"
#include "base/time.h"
#include "estate/private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static const char until_setting[] = "logs-until";

bool estate_logs_only_changes(const struct estate *estate)
{
	return estate->whole->logs_only_changes;
}

int estate_end_log_gap(struct estate *estate, struct error *err)
{
	char text[24];
	int64_t now = 0;
	int rc;

	if (!store_logs_only_changes(estate->store))
		return 0;
	rc = store_stamp(estate->store, 0, &now, err);
	(void)snprintf(text, sizeof(text), "%" PRId64, now);
	return rc == 0 ? store_setting_set(estate->store, until_setting, text, err) : rc;
}

int estate_log_gap(struct estate *estate, int64_t since, struct log_gap *gap, struct error *err)
{
	char *text = NULL;
	int64_t until;
	int rc = store_begin_read(estate->store, err);

	*gap = (struct log_gap){.exists = false};
	if (rc != 0)
		return rc;
	gap->exists = store_logs_only_changes(estate->store);
	if (!gap->exists)
		rc = store_setting_get(estate->store, until_setting, &text, err);
	/*
	 * 'until' is the time when full logging was last turned back on. It is a monotonic time, so
	 * that changing the simulated clock can't hide a gap in the log.
	 */
	until = text ? strtoll(text, NULL, 10) : INT64_MIN;
	if (text && until >= since)
		*gap = (struct log_gap){true, store_shown(estate->store, until)};
	store_end_read(estate->store);
	free(text);
	return rc;
}

void log_gap_describe(const struct log_gap *gap, const char *left_out, struct bytes *out)
{
	char until[TIME_TEXT_SIZE];

	if (gap->until == 0)
		bytes_append_format(
		    out, "%s are not logged, because the 'logs' setting is 'changes'.", left_out);
	else
		bytes_append_format(out,
		    "%s were not logged while the 'logs' setting was 'changes'. Full logging "
		    "resumed at %s.",
		    left_out, time_format(gap->until, TIME_RFC3339, until));
}
