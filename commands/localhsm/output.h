/* Implements the --output and --save options of localhsm's own commands. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_OUTPUT_H
#define LOCALHSM_COMMANDS_LOCALHSM_OUTPUT_H

#include "base/bytes.h"
#include "cli/command.h"
#include "lab/document.h"
#include "localhsm/cluster-name.h"

enum output_format {
	OUTPUT_TEXT,
	OUTPUT_MARKDOWN,
	OUTPUT_JSON,
	OUTPUT_HTML,
	OUTPUT_CSV,
	OUTPUT_JUNIT
};

extern const char *const output_text_aliases[];

/*
 * The choices for the --output option. Every command accepts FORMATS_BASIC. Commands that produce a
 * report use FORMATS_PAGE, which adds Markdown and HTML.
 */
#define FORMATS_BASIC                                                                              \
	{"text", "Plain text for reading in a terminal", output_text_aliases},                     \
	    {"json", "JSON for scripts"}
#define FORMATS_PAGE                                                                               \
	FORMATS_BASIC, {"markdown", "Markdown for tickets and pull requests"}, FORMAT_HTML
#define FORMAT_HTML {"html", "A self-contained web page"}
#define FORMAT_CSV {"csv", "The table rows as CSV, for spreadsheets"}
#define FORMAT_JUNIT {"junit", "JUnit XML, for the test report of a CI system"}

#define OUTPUT_OPTION_OF(formats, otherwise)                                                       \
	{.name = "output",                                                                         \
	    CHOICES(formats),                                                                      \
	    .default_text = (otherwise),                                                           \
	    .help = "The output format"}
#define OUTPUT_OPTION(formats)                                                                     \
	OUTPUT_OPTION_OF(formats, "text if the output goes to a terminal, otherwise json")
#define OUTPUT_OPTION_JSON(formats) OUTPUT_OPTION_OF(formats, "json")
/* 'extensions' lists the file name extensions of the command's formats, for the help. */
#define SAVE_OPTION(extensions)                                                                    \
	{.name = "save",                                                                           \
	    .type = OPTION_PATH,                                                                   \
	    .metavar = "FILE",                                                                     \
	    .flags = OPTION_REPEATS | OPTION_WRITTEN,                                              \
	    .help = "Also write the report to this file, whose extension selects the "             \
		    "format: " extensions ". You can repeat this option"}

/*
 * Returns true unless the output format is JSON. Commands with an --output option use this function
 * as their 'is_text' callback.
 */
bool output_is_text(const struct args *args);
bool output_is_terminal(void);

struct output {
	enum output_format format;
	struct page_medium medium; /* The markup format and line width for rendering a document. */
	struct bytes text;
	struct cluster_names names; /* The storage for 'medium.names'. */
	bool is_terminal;           /* True if 'text' will be written to a terminal. */
	unsigned milliseconds;      /* The time from output_start_command() to output_begin(). */
	const struct args *args;
	struct reply *reply;
	const char *const *files; /* The remaining files of --save. 'text' is for the first one. */
	size_t n_files;
};

/*
 * Returns the format selected by --output or by the command's default. Most commands default to
 * text on a terminal, and to JSON otherwise.
 */
enum output_format output_format(const struct args *args);
/*
 * Call this before a command starts its work. Fails if a file that --save names has an unknown
 * extension, or can't be created. If the command can write JUnit XML, its old reports are deleted.
 */
MUST_CHECK int output_start_command(
    const struct command *command, const struct args *args, struct error *err);
/* Deletes the same old reports after a usage error. 'words' ends with NULL or with "--". */
void output_discard_reports(const struct command *command, char *const *words);
/*
 * Call output_begin() before writing a command's output, and output_end() afterward. Write JSON to
 * reply_members(), and all other formats to output.text. Text for a terminal may contain formatting
 * codes, which screen_wrap() interprets.
 */
struct output output_begin(const struct args *args, struct reply *reply);
/* Makes the output show each cluster's name next to its ID. 'estate' may be NULL. */
void output_name_clusters(struct output *output, struct estate *estate);
/*
 * A command with --save writes its output once for each file, and finally for standard output:
 *
 *	do
 *		write_in_format(&output);
 *	while (output_next(&output, context));
 *
 * If a file can't be written, this function prints a warning and sets the exit status to 1.
 */
bool output_next(struct output *output, struct command_context *context);
void output_end(struct output *output, struct reply *reply);

#endif
