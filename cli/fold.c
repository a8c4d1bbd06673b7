/* Wraps the lines of hints, warnings, and error messages. */
#include "cli/fold.h"

#include "base/bytes.h"
#include "base/wrap.h"
#include "cli/terminal.h"

#include <unistd.h>

#define HANGING_INDENT 2

void fold_message(struct bytes *message)
{
	const size_t columns = terminal_columns(STDERR_FILENO);
	struct bytes folded = BYTES_INIT;

	if (columns == 0)
		return;
	wrap_append(&folded, bytes_text(message), 0, HANGING_INDENT, columns);
	bytes_done(bytes_failed(&folded) ? &folded : message);
	if (folded.len > 0)
		*message = folded;
}
