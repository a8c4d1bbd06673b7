/* Answers and errors as text. */
#include "cli/render.h"

#include "base/visible.h"
#include "cli/answer.h"
#include "cli/args.h"
#include "cli/parse.h"
#include "cli/style/clap/rows.h"
#include "cli/style/aws/render.h"
#include "cli/text.h"
#include "json/json.h"
#include "json/query/query.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* AWS CLI's statuses: a call that the service refused, and whatever else went wrong. */
#define AWS_EXIT_SERVICE 254
#define AWS_EXIT_OTHER 255
#define REASON_MAX 200

enum form form_of_style(enum answer_style style, bool terminal)
{
	switch (style) {
	case ANSWER_AWS:
		return FORM_AWS;
	case ANSWER_TABLE:
		return terminal ? FORM_ROWS : FORM_ENVELOPE;
	case ANSWER_SILENT:
		return FORM_SILENT;
	case ANSWER_LINES:
		return FORM_LINES;
	case ANSWER_CLOUDHSM:
		break;
	}
	return FORM_ENVELOPE;
}

enum form form_of_args(const struct args *args, bool terminal)
{
	const struct command *command = args->command;

	if (command->style == ANSWER_TABLE) {
		int output = args_choice(args, (unsigned)command->n_options + TABLE_OUTPUT);

		if (output >= 0)
			return output == TABLE_OUTPUT_TABLE ? FORM_ROWS : FORM_ENVELOPE;
	}
	return form_of_style(command->style, terminal);
}

int render_check(const struct args *args, struct error *err)
{
	const char *query = NULL;
	char reason[REASON_MAX];

	if (args->command->style == ANSWER_AWS)
		query = args_text(args, (unsigned)args->command->n_options + AWS_QUERY);
	if (!query || json_query_readable(query, reason, sizeof(reason)))
		return 0;
	return aws_refuse_query(query, reason, err);
}

/* Without a terminal AWS CLI has 80 columns. */
static struct screen screen_of_output(void)
{
	struct winsize size;
	bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;

	return (struct screen){.columns = known ? size.ws_col : TEXT_COLUMNS,
	    .is_terminal = isatty(STDOUT_FILENO) == 1};
}

static int render_rows(struct reply *reply, struct bytes *out, struct error *err)
{
	struct json *json = answer_take_tree(reply, err);

	if (!json)
		return (int)err->code;
	rows_print(json, out);
	json_free(json);
	return 0;
}

bool render_takes_tree(enum form form, const struct args *args, const struct reply *reply)
{
	return form == FORM_ROWS || (form == FORM_AWS && render_aws_takes_tree(args, reply));
}

int render_answer(enum form form, const struct args *args, struct reply *reply, struct bytes *out,
    struct error *err)
{
	struct screen screen;
	int rc = 0;

	switch (form) {
	case FORM_LINES:
	case FORM_ENVELOPE:
		bytes_append(out, bytes_text(&reply->body), reply->body.len);
		break;
	case FORM_AWS:
		screen = screen_of_output();
		rc = render_aws(&screen, args, reply, out, err);
		break;
	case FORM_ROWS:
		rc = render_rows(reply, out, err);
		break;
	case FORM_SILENT:
		break;
	}
	if (rc == 0 && bytes_failed(out))
		rc = error_raise(err, ERR_MEMORY);
	return rc;
}

/* Error: "text", as the modelled tool prints what stops it before a command can run. */
static void append_start_error(const char *text, struct bytes *message)
{
	size_t len;

	bytes_append_text(message, "Error: \"");
	for (; *text != '\0'; text += len) {
		len = strcspn(text, "\"\\");
		visible_append(message, VISIBLE_LINE, text, len);
		if (text[len] != '\0')
			bytes_append_format(message, "\\%c", text[len++]);
	}
	bytes_append_text(message, "\"\n");
}

static void append_envelope(const struct error *error, struct bytes *answer)
{
	const char *detail = getenv("LOCALHSM_ERROR_DETAIL");
	struct json_writer writer;

	json_writer_init(&writer, answer, 2);
	json_write_object(&writer, NULL);
	json_write_raw(&writer, "error_code", "1");
	json_write_string(&writer, "data", error->text, strlen(error->text));
	if (detail && strcmp(detail, "1") == 0) {
		const char *name = error_name(error->code), *hint = error_advice(error);
		char number[24];

		snprintf(number, sizeof(number), "%d", (int)error->code);
		json_write_object(&writer, "error");
		json_write_raw(&writer, "code", number);
		json_write_string(&writer, "name", name, strlen(name));
		json_write_string(&writer, "hint", hint, strlen(hint));
		json_write_end(&writer);
	}
	json_write_end(&writer);
}

static void append_exception(const struct program *program, const char *path,
    const struct error *error, struct bytes *message)
{
	const char *name =
	    program->exception_name ? program->exception_name(path, error->code) : NULL;

	bytes_append_format(message, "\nAn error occurred (%s) when calling the ",
	    name ? name : error_name(error->code));
	aws_append_operation(path, message);
	bytes_append_text(message, " operation: ");
	visible_append_line(message, error->text);
	bytes_append_char(message, '\n');
}

int render_error(const struct program *program, enum form form, const char *path,
    const struct error *error, struct bytes *answer, struct bytes *message)
{
	enum error_class class = error_class_of(error->code);

	if (form == FORM_LINES || program->line_style) {
		bytes_append_text(message, "Error: ");
		visible_append_line(message, error->text);
		bytes_append_char(message, '\n');
		return error_exit_status(error->code);
	}
	if (class == CLASS_API) {
		append_exception(program, path, error, message);
		return AWS_EXIT_SERVICE;
	}
	if (class == CLASS_START) {
		append_start_error(error->text, message);
	} else if (form == FORM_AWS) {
		bytes_append_char(message, '\n');
		visible_append_line(message, error->text);
		bytes_append_char(message, '\n');
		return AWS_EXIT_OTHER;
	} else if (form == FORM_ENVELOPE) {
		append_envelope(error, answer);
	} else {
		append_start_error(error->text, message);
	}
	return error_exit_status(error->code);
}
