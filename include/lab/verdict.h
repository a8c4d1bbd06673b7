/*
 * Defines the "passed" and "summary" fields, which begin the JSON output of every command that
 * reports a pass or fail result.
 */
#ifndef LOCALHSM_LAB_VERDICT_H
#define LOCALHSM_LAB_VERDICT_H

#include "base/reply-node.h"

#include <stdbool.h>

struct json_writer;

#define VERDICT_FIELDS                                                                             \
	{"passed", REPLY_BOOL},                                                                    \
	{                                                                                          \
		"summary", REPLY_STRING                                                            \
	}

/*
 * Writes the "passed" and "summary" fields. The sentences are joined with semicolons by rewriting
 * their periods, so they must not contain user-supplied text.
 */
void verdict_write_json(struct json_writer *out, bool has_passed, const char *sentences);

#endif
