/* Joins the steps of a repair command, and takes them apart again. */
#include "lab/steps.h"

#include "base/bytes.h"
#include "base/text.h"

#include <string.h>

#define AND " &&"

struct bytes *steps_next(struct bytes *line)
{
	if (line->len > 0)
		bytes_append_text(line, AND);
	return line;
}

/* base/quoted.c never writes a quote inside of quotes, also in $'...'. */
void steps_finally(struct bytes *line, const char *undo)
{
	if (undo[0] != '\0')
		bytes_append_format(steps_next(line), " %s || { %s; false; }", undo, undo);
}

size_t steps_take(const char **rest)
{
	const char *step = *rest, *at = step;
	bool is_quoted = false;

	for (; *at != '\0' && (is_quoted || !starts_with(at, AND " ")); at++) {
		if (*at == '\'')
			is_quoted = !is_quoted;
		else if (*at == '\\' && !is_quoted && at[1] != '\0')
			at++;
	}
	*rest = *at != '\0' ? at + strlen(AND " ") : at;
	return (size_t)(at - step);
}
