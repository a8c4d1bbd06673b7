/* The two members with which the answer of each tool that judges begins. */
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

/* It joins the sentences into one, so they must have no text of users. */
void verdict_write_json(struct json_writer *out, bool has_passed, const char *sentences);

#endif
