/*
 * Joins the steps of a repair command into one shell command line, and splits such a line into
 * steps.
 */
#include "lab/steps.h"

#include "base/bytes.h"
#include "base/text.h"

#include <string.h>

#define AND " &&"
#define OR_ELSE " || { "

const char *steps_explain_session(const struct repair_prerequisites *prerequisites)
{
	if (!prerequisites->needs_session)
		return NULL;
	if (prerequisites->approval)
		return "This operation requires quorum approval. Enter the command in a "
		       "'cloudhsm-cli interactive' session, and pass the signed quorum token file "
		       "with --approval.";
	return "This user must log in with MFA, so enter the command in a 'cloudhsm-cli "
	       "interactive' session.";
}

struct bytes *steps_next(struct bytes *line)
{
	if (line->len > 0)
		bytes_append_text(line, AND);
	return line;
}

void steps_finally(struct bytes *line, const char *undo)
{
	if (undo[0] != '\0')
		bytes_append_format(steps_next(line), " %s" OR_ELSE "%s; false; }", undo, undo);
}

static size_t separator_length(const char *text)
{
	if (starts_with(text, AND " "))
		return strlen(AND " ");
	return starts_with(text, OR_ELSE) ? strlen(OR_ELSE) : 0;
}

/*
 * Advances '*rest' past the next command (step) in a shell command line, and returns the number of
 * bytes skipped. Command separators inside single quotes are ignored. We don't need to handle an
 * escaped quote inside a quoted string, because our quoting code (base/quoted.c) never generates
 * one, even in $'...' strings.
 */
size_t steps_take(const char **rest)
{
	const char *step = *rest, *at = step;
	bool is_quoted = false;

	for (; *at != '\0' && (is_quoted || separator_length(at) == 0); at++) {
		if (*at == '\'')
			is_quoted = !is_quoted;
		else if (*at == '\\' && !is_quoted && at[1] != '\0')
			at++;
	}
	*rest = at + separator_length(at);
	return (size_t)(*rest - step);
}
