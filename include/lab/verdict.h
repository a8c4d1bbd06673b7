/*
 * Defines the "passed" and "summary" fields, which begin the JSON output of every command that
 * reports a pass or fail result.
 */
#ifndef LOCALHSM_LAB_VERDICT_H
#define LOCALHSM_LAB_VERDICT_H

#include "base/bytes.h"
#include "base/reply-node.h"

#include <stddef.h>

struct json_writer;

#define VERDICT_FIELDS                                                                             \
	{"passed", REPLY_BOOL},                                                                    \
	{                                                                                          \
		"summary", REPLY_STRING                                                            \
	}

/*
 * Writes the "passed" and "summary" fields. The summary is a copy of 'sentences' in which the
 * periods between sentences are replaced with semicolons. Don't include user-supplied text in
 * 'sentences', because its periods could be replaced too.
 */
void verdict_write_json(struct json_writer *out, bool has_passed, const char *sentences);

/*
 * Appends the sentence that 'localhsm verify' and 'localhsm report' use to count migrated keys.
 * Keep the wording in sync with scripts/migrate/runbook/summary.py, which prints the same counts.
 */
static inline void verdict_append_key_counts(
    struct bytes *out, size_t migrated, size_t total, size_t source_only)
{
	if (total == 1)
		bytes_append_format(out,
		    source_only == 0
			? "%zu of 1 key was migrated."
			: "%zu of 1 key was migrated, and 1 exists only on the source.",
		    migrated);
	else if (migrated == 1 && source_only <= 1)
		bytes_append_format(out,
		    source_only == 0
			? "1 of %zu keys was migrated."
			: "1 of %zu keys was migrated, and 1 exists only on the source.",
		    total);
	else if (migrated == 1)
		bytes_append_format(out,
		    "1 of %zu keys was migrated, and %zu exist only on the source.", total,
		    source_only);
	else if (source_only <= 1)
		bytes_append_format(out,
		    source_only == 0
			? "%zu of %zu keys were migrated."
			: "%zu of %zu keys were migrated, and 1 exists only on the source.",
		    migrated, total);
	else
		bytes_append_format(out,
		    "%zu of %zu keys were migrated, and %zu exist only on the source.", migrated,
		    total, source_only);
}

#endif
