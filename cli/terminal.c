/* Finds the width of a terminal. */
#include "cli/terminal.h"

#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

/*
 * The minimum width that is reported. On narrower lines, indentation would leave no room for text.
 */
#define COLUMNS_MIN 20
#define COLUMNS_MAX 10000

size_t terminal_columns(int fd)
{
	const char *variable = getenv("COLUMNS");
	struct winsize size = {.ws_col = 0};
	unsigned long columns = 0;
	char *end = NULL;

	if (!isatty(fd))
		return 0;
	if (variable)
		columns = strtoul(variable, &end, 10);
	if (columns == 0 || columns > COLUMNS_MAX || *end != '\0')
		columns = ioctl(fd, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
	return columns > 0 && columns < COLUMNS_MIN ? COLUMNS_MIN : columns;
}
