/* The option --output of localhsm's own commands, and the documents that it asks for. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_OUTPUT_H
#define LOCALHSM_COMMANDS_LOCALHSM_OUTPUT_H

#include "base/bytes.h"
#include "cli/command.h"
#include "lab/document.h"

enum output_format {
	OUTPUT_TEXT,
	OUTPUT_MARKDOWN,
	OUTPUT_JSON,
	OUTPUT_HTML,
	OUTPUT_CSV,
	OUTPUT_JUNIT
};

extern const char *const output_text_aliases[];

/* Each command offers FORMATS_BASIC or FORMATS_PAGE, and may add others. */
#define FORMATS_BASIC                                                                              \
	{"text", "Plain text for reading in a terminal", output_text_aliases},                     \
	{                                                                                          \
		"json", "JSON for scripts"                                                         \
	}
#define FORMATS_PAGE                                                                               \
	FORMATS_BASIC, {"markdown", "Markdown for tickets and pull requests"}, FORMAT_HTML
#define FORMAT_HTML                                                                                \
	{                                                                                          \
		"html", "A self-contained web page"                                                \
	}
#define FORMAT_CSV                                                                                 \
	{                                                                                          \
		"csv", "The table rows as CSV, for spreadsheets"                                   \
	}
#define FORMAT_JUNIT                                                                               \
	{                                                                                          \
		"junit", "JUnit XML, for the test report of a CI system"                           \
	}

#define OUTPUT_OPTION_OF(formats, otherwise)                                                       \
	{                                                                                          \
		.name = "output", CHOICES(formats), .default_text = (otherwise),                   \
		.help = "The output format"                                                        \
	}
#define OUTPUT_OPTION(formats) OUTPUT_OPTION_OF(formats, "text on a terminal, otherwise json")
#define OUTPUT_OPTION_JSON(formats) OUTPUT_OPTION_OF(formats, "json")

/* For is_text of each command that has the option. */
bool output_is_text(const struct args *args);
bool output_is_terminal(void);

struct output {
	enum output_format format;
	struct page_medium medium; /* of a page */
	struct bytes text;
};

enum output_format output_format(const struct args *args);
/*
 * Between these two, a command writes JSON to reply_members, and any other format to text. Text for
 * a terminal may have the marks of screen_fit.
 */
struct output output_begin(const struct args *args, struct reply *reply);
void output_end(struct output *output, struct reply *reply);

#endif
