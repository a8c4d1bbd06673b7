/* Traces a command's output through a shell script, to determine whether the script reads it. */
#ifndef LOCALHSM_LAB_TRANSLATE_FLOW_H
#define LOCALHSM_LAB_TRANSLATE_FLOW_H

#include "lab/translate/outline.h"

struct flow {
	const char *text, *end;
	struct outline outline;
	bool is_too_complex; /* True if the script is too complex to analyze. */
	size_t budget;       /* Number of bytes that may still be searched before giving up. */
	/* Caches whether the script redirects its own standard output and then reads it. */
	bool is_script_checked, is_script_read;
};

enum flow_result {
	FLOW_UNREAD,
	FLOW_READ,    /* The output is read through a pipe, a substitution, or a file. */
	FLOW_UNKNOWN, /* The script is too long or too deeply nested to analyze. */
};

/* Prepares to analyze the script in 'text', which must remain valid until flow_done(). */
void flow_init(struct flow *flow, const char *text);
/* Determines whether the script reads the output of the command that starts at 'at'. */
enum flow_result flow_follow(struct flow *flow, const char *at);
void flow_done(struct flow *flow);

#endif
