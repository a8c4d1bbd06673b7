/* Selects the output format, based on --output and on whether standard output is a terminal. */
#include "commands/localhsm/output.h"

#include "base/files.h"
#include "base/text.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "cli/terminal.h"
#include "commands/common/annotate.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

const char *const output_text_aliases[] = {"table", NULL};

static const char *const names[] = {[OUTPUT_TEXT] = "text",
    [OUTPUT_MARKDOWN] = "markdown",
    [OUTPUT_JSON] = "json",
    [OUTPUT_HTML] = "html",
    [OUTPUT_CSV] = "csv",
    [OUTPUT_JUNIT] = "junit"};

static struct timespec command_start;

bool output_is_terminal(void)
{
	return isatty(STDOUT_FILENO) == 1;
}

enum output_format output_format(const struct args *args)
{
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

/* Returns the format of a file that --save names, or OUTPUT_TEXT if its extension is unknown. */
static enum output_format format_of_file(const char *path)
{
	static const char *const extensions[] = {[OUTPUT_MARKDOWN] = ".md",
	    [OUTPUT_HTML] = ".html",
	    [OUTPUT_CSV] = ".csv",
	    [OUTPUT_JUNIT] = ".xml"};
	const char *extension = strrchr(path, '.');

	for (size_t i = 0; extension && i < ARRAY_LENGTH(extensions); i++) {
		if (extensions[i] && strcasecmp(extension, extensions[i]) == 0)
			return (enum output_format)i;
	}
	return OUTPUT_TEXT;
}

static bool can_save(const struct command *command, enum output_format format)
{
	for (size_t i = 0; format != OUTPUT_TEXT && i < command->n_options; i++) {
		const struct option_spec *option = &command->options[i];

		for (size_t j = 0; j < option->n_choices; j++) {
			if (strcmp(option->choices[j].value, names[format]) == 0)
				return true;
		}
	}
	return false;
}

/*
 * Deletes the report of an earlier run, which a CI job would publish if this run ended early. This
 * applies to the commands that are meant for CI, which are those that can write JUnit XML.
 */
static void discard_report(const struct command *command, const char *path)
{
	if (can_save(command, OUTPUT_JUNIT) && can_save(command, format_of_file(path)))
		file_discard(path);
}

void output_discard_reports(const struct command *command, char *const *words)
{
	for (; *words && strcmp(*words, "--") != 0; words++) {
		if (starts_with(*words, "--save="))
			discard_report(command, strchr(*words, '=') + 1);
		else if (strcmp(*words, "--save") == 0 && words[1])
			discard_report(command, words[1]);
	}
}

int output_start_command(const struct command *command, const struct args *args, struct error *err)
{
	size_t count;
	const char *const *files = args_list(args, args_option(args, "save"), &count);
	int rc = 0;

	(void)clock_gettime(CLOCK_MONOTONIC, &command_start);
	for (size_t i = 0; i < count; i++)
		discard_report(command, files[i]);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct file_draft *draft = NULL;

		if (!can_save(command, format_of_file(files[i])))
			return error_raisef(err, ERR_USAGE,
			    "The file '%s' doesn't have an extension that --save accepts. For the "
			    "list, run 'localhsm %s --help'. To save text or JSON, use --output "
			    "and redirect standard output",
			    files[i], command->path);
		rc = file_draft_make(files[i], "", 0, 0666, NULL, &draft, err);
		file_draft_drop(draft);
	}
	return rc;
}

/* Prepares for the next file of --save, or for standard output if no file is left. */
static void select_destination(struct output *output)
{
	const size_t columns = terminal_columns(STDOUT_FILENO);

	output->format =
	    output->n_files > 0 ? format_of_file(output->files[0]) : output_format(output->args);
	output->is_terminal = output->n_files == 0 && output_is_terminal();
	output->medium.form = PAGE_TEXT;
	if (output->format == OUTPUT_JSON)
		reply_object(output->reply, NULL);
	else if (output->format == OUTPUT_MARKDOWN)
		output->medium.form = PAGE_MARKDOWN;
	else if (output->format == OUTPUT_HTML)
		output->medium.form = PAGE_HTML;
	else if (output->format == OUTPUT_TEXT && output->is_terminal)
		output->medium.columns = columns > 0 ? columns : SCREEN_COLUMNS;
}

struct output output_begin(const struct args *args, struct reply *reply)
{
	struct output output = {.text = BYTES_INIT, .args = args, .reply = reply};
	struct timespec now = command_start;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	output.milliseconds = (unsigned)((now.tv_sec - command_start.tv_sec) * 1000 +
					 (now.tv_nsec - command_start.tv_nsec) / 1000000);
	output.files = args_list(args, args_option(args, "save"), &output.n_files);
	select_destination(&output);
	return output;
}

bool output_next(struct output *output, struct command_context *context)
{
	struct bytes *text = &output->text;
	struct error err = ERROR_INIT;

	if (output->n_files == 0)
		return false;
	if (text->len > 0 && text->data[text->len - 1] != '\n')
		bytes_append_char(text, '\n');
	if (bytes_failed(text)
		? error_raise(&err, ERR_MEMORY) != 0
		: file_write(output->files[0], text->data, text->len, 0666, NULL, &err) != 0) {
		context_warn_after(context, err.text);
		context_set_status(context, 1);
	}
	bytes_done(text);
	output->files++;
	output->n_files--;
	select_destination(output);
	return true;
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
