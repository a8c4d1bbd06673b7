/* Selects the output format, based on --output and on whether standard output is a terminal. */
#include "commands/localhsm/output.h"

#include "base/text.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "cli/terminal.h"
#include "commands/common/annotate.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *const output_text_aliases[] = {"table", NULL};

bool output_is_terminal(void)
{
	return isatty(STDOUT_FILENO) == 1;
}

enum output_format output_format(const struct args *args)
{
	static const char *const names[] = {[OUTPUT_TEXT] = "text",
	    [OUTPUT_MARKDOWN] = "markdown",
	    [OUTPUT_JSON] = "json",
	    [OUTPUT_HTML] = "html",
	    [OUTPUT_CSV] = "csv",
	    [OUTPUT_JUNIT] = "junit"};
	const unsigned option = args_option(args, "output");
	const char *name =
	    args_has(args, option) ? args_text(args, option) : args_default(args, option);
	const size_t format = text_index(name, names, ARRAY_LENGTH(names));

	if (format < ARRAY_LENGTH(names))
		return (enum output_format)format;
	return output_is_terminal() ? OUTPUT_TEXT : OUTPUT_JSON;
}

bool output_is_text(const struct args *args)
{
	return output_format(args) != OUTPUT_JSON;
}

struct output output_begin(const struct args *args, struct reply *reply)
{
	struct output output = {.format = output_format(args), .text = BYTES_INIT};
	const size_t columns = terminal_columns(STDOUT_FILENO);

	if (output.format == OUTPUT_JSON)
		reply_object(reply, NULL);
	else if (output.format == OUTPUT_MARKDOWN)
		output.medium.form = PAGE_MARKDOWN;
	else if (output.format == OUTPUT_HTML)
		output.medium.form = PAGE_HTML;
	else if (output.format == OUTPUT_TEXT && output_is_terminal())
		output.medium.columns = columns > 0 ? columns : SCREEN_COLUMNS;
	return output;
}

void output_name_clusters(struct output *output, struct estate *estate)
{
	if (output->format != OUTPUT_JSON)
		annotate_read_names(estate, &output->names);
	output->medium.names = &output->names;
}

static bool has_color(void)
{
	const char *no_color = getenv("NO_COLOR"), *terminal = getenv("TERM");

	return !(no_color && no_color[0] != '\0') && terminal && strcmp(terminal, "dumb") != 0;
}

void output_end(struct output *output, struct reply *reply)
{
	if (output->medium.columns > 0)
		screen_wrap(&output->text, output->medium.columns, has_color());
	if (output->format == OUTPUT_JSON)
		reply_end(reply);
	else
		reply_document(reply, &output->text);
	cluster_names_done(&output->names);
}
