/* Follows the output of a command through a shell script, to see whether the script reads it. */
#ifndef LOCALHSM_LAB_TRANSLATE_FLOW_H
#define LOCALHSM_LAB_TRANSLATE_FLOW_H

#include "lab/translate/outline.h"

struct flow {
	const char *text, *end;
	struct outline outline;
	bool is_lost;  /* the script cannot be followed */
	size_t budget; /* bytes that may still be searched */
	/* Whether the script's own output is read, after the first command that writes to it. */
	bool is_script_checked, is_script_read;
};

enum flow_verdict {
	FLOW_UNREAD,
	FLOW_READ,    /* by a pipe, a substitution, or from a file */
	FLOW_UNKNOWN, /* the script is too deep or too long */
};

void flow_init(struct flow *flow, const char *text);
/* For the command that begins at this place of the text. */
enum flow_verdict flow_follow(struct flow *flow, const char *at);
void flow_done(struct flow *flow);

#endif
