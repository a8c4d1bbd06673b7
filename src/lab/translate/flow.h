/* Traces a command's output through a shell script, to determine whether the script reads it. */
#ifndef LOCALHSM_LAB_TRANSLATE_FLOW_H
#define LOCALHSM_LAB_TRANSLATE_FLOW_H

#include "lab/translate/outline.h"

struct flow {
	const char *text, *end;
	struct outline outline;
	bool is_too_complex; /* True if the script is too complex to analyze. */
	/* How many more bytes of the script the analysis may search before it gives up. */
	size_t budget;
	/*
	 * 'is_script_read' is true if the script redirects all of its output with 'exec', and might
	 * later read that output. This cached result is valid only if 'is_script_checked' is true.
	 */
	bool is_script_checked, is_script_read;
};

enum flow_result {
	FLOW_UNREAD,
	/*
	 * The script reads the command's output through a pipe, a command substitution, or a file.
	 */
	FLOW_READ,
	FLOW_UNKNOWN, /* The script is too long or too deeply nested to analyze. */
};

/* Prepares to analyze the script in 'text', which must remain valid until flow_done(). */
void flow_init(struct flow *flow, const char *text);
/* Determines whether the script reads the output of the command that starts at 'at'. */
enum flow_result flow_follow(struct flow *flow, const char *at);
void flow_done(struct flow *flow);

#endif
