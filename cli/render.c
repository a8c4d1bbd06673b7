/* Chooses the format of an answer or an error. */
#include "cli/render.h"

#include "base/hints.h"
#include "cli/answer.h"
#include "cli/args.h"
#include "cli/style/style.h"

#include <stdlib.h>
#include <string.h>

const struct answer_format *format_of_command(const struct command *command)
{
	static const struct answer_format *const formats[] = {
	    [ANSWER_CLOUDHSM] = &format_envelope,
	    [ANSWER_AWS] = &format_aws,
	    [ANSWER_TEXT] = &format_text,
	    [ANSWER_SILENT] = &format_silent,
	    [ANSWER_LINES] = &format_lines,
	    [ANSWER_FIELDS] = &format_fields,
	};

	return formats[command->style];
}

const struct answer_format *format_of_path(const struct program *program, const char *path)
{
	const struct command *command = table_first_command(program, path);

	return command ? format_of_command(command) : style_of_program(program)->format;
}

static bool asks_for_text(const struct args *args)
{
	const unsigned option = args_option(args, "output");
	const char *name =
	    args_has(args, option) ? args_text(args, option) : args_default(args, option);

	return strcmp(name, "text") == 0;
}

const struct answer_format *format_of_args(const struct args *args)
{
	const struct command *command = args->command;

	if (command->style == ANSWER_FIELDS && asks_for_text(args))
		return &format_fields_as_text;
	return command->is_text && command->is_text(args) ? &format_text : format_of_command(command);
}

int render_body(const struct args *args UNUSED, struct reply *reply, struct bytes *out,
    struct error *err UNUSED)
{
	bytes_append(out, bytes_text(&reply->body), reply->body.len);
	return 0;
}

int render_answer(const struct answer_format *format, const struct args *args, struct reply *reply,
    struct bytes *out, struct error *err)
{
	int rc = format->render ? format->render(args, reply, out, err) : 0;

	return rc == 0 && bytes_failed(out) ? error_raise(err, ERR_MEMORY) : rc;
}

bool render_wants_detail(void)
{
	return hint_wants_detail(getenv(HINT_DETAIL_VARIABLE));
}

int render_error(const struct program *program, const struct answer_format *format,
    const char *path, const struct error *error, struct bytes *answer, struct bytes *message)
{
	enum error_class class = error_class_of(error->code);

	if (!format->takes_all_errors && class == CLASS_API)
		format = &format_aws;
	else if (!format->takes_all_errors && class == CLASS_START)
		format = &format_silent;
	return format->error(program, path, error, format->has_envelope ? answer : message);
}
