/*
 * Implements the output formats of cloudhsm-cli and similar programs: JSON with an error code,
 * plain text, and no output.
 */
#include "cli/render.h"

#include "base/visible.h"
#include "base/bytes.h"
#include "cli/answer.h"
#include "cli/rows.h"
#include "cli/shell.h"
#include "json/json.h"
#include "json/writer.h"

#include <stdio.h>
#include <string.h>

static void append_escaped(struct bytes *out, const char *text)
{
	for (size_t len; *text != '\0'; text += len) {
		len = strcspn(text, "\"\\");
		visible_append(out, VISIBLE_LINE, text, len);
		if (text[len] != '\0')
			bytes_append_format(out, "\\%c", text[len++]);
	}
}

/*
 * Formats an error as 'Error: "text"'. AWS's cloudhsm-cli uses this format for errors that occur
 * before the command runs.
 */
static int append_start_error(const struct program *program UNUSED, const char *path UNUSED,
    const struct error *error, struct bytes *message)
{
	bytes_append_text(message, "Error: \"");
	append_escaped(message, error->text);
	bytes_append_text(message, "\"\n");
	return error_exit_status(error->code);
}

static int append_envelope(const struct program *program UNUSED, const char *path UNUSED,
    const struct error *error, struct bytes *answer)
{
	struct json_writer writer;

	json_writer_init(&writer, answer, 2);
	json_write_object(&writer, NULL);
	json_write_raw(&writer, "error_code", "1");
	json_write_string(&writer, "data", error->text, strlen(error->text));
	if (render_wants_detail()) {
		const char *name = error_name(error->code);
		const struct error_words hint = error_advice(error);
		char number[24];

		(void)snprintf(number, sizeof(number), "%d", (int)error->code);
		json_write_object(&writer, "error");
		json_write_raw(&writer, "code", number);
		json_write_string(&writer, "name", name, strlen(name));
		json_write_string(&writer, "hint", hint.text, strlen(hint.text));
		json_write_end(&writer);
	}
	json_write_end(&writer);
	return error_exit_status(error->code);
}

const struct answer_format format_silent = {.error = append_start_error};

const struct answer_format format_envelope = {
    .has_envelope = true, .render = render_body, .error = append_envelope};

const struct answer_format format_text = {.render = render_body, .error = append_start_error};

static const char *const text_aliases[] = {"table", NULL};
static const struct option_choice field_formats[] = {
    {"text", "Plain text for reading in a terminal", text_aliases}, {"json", "JSON for scripts"}};
static const struct option_spec field_options[] = {{.name = "output",
    CHOICES(field_formats),
    .default_text = "json",
    .help = "The output format. You can change the default with LOCALHSM_OUTPUT"}};

const struct answer_format format_fields = {.options = field_options,
    .n_options = ARRAY_LENGTH(field_options),
    .has_envelope = true,
    .render = render_body,
    .error = append_envelope};

static int begin_tree(const struct args *args UNUSED, struct reply *reply, struct error *err UNUSED)
{
	answer_make_tree(reply);
	return 0;
}

/* Adds the names of resources to the cells of a table row that contain their IDs. */
static bool annotate_row(const struct shell *shell, struct json *row)
{
	bool ok = true;

	for (size_t i = 0; ok && json_type_of(row) == JSON_OBJECT && i < json_count(row); i++) {
		const struct json *cell = json_at(row, i);
		struct bytes named = BYTES_INIT;

		if (json_type_of(cell) != JSON_STRING)
			continue;
		shell_annotate(shell, json_string(cell), &named);
		if (named.len > strlen(json_string(cell)))
			ok = json_set_text(row, json_name(cell), bytes_text(&named));
		bytes_done(&named);
	}
	return ok;
}

static int render_rows(
    const struct args *args UNUSED, struct reply *reply, struct bytes *out, struct error *err)
{
	struct json *tree = answer_take_tree(reply, err);

	if (!tree)
		return (int)err->code;
	for (struct json *field = json_at_mutable(tree, 0); field;
	    field = json_next_mutable(field)) {
		for (struct json *row = json_at_mutable(field, 0); row;
		    row = json_next_mutable(row))
			out->failed = out->failed || !annotate_row(reply->shell, row);
	}
	bytes_append_text(out, bytes_text(&reply->shell->summary));
	rows_print(tree, out);
	json_free(tree);
	return 0;
}

const struct answer_format format_fields_as_text = {
    .begin = begin_tree, .render = render_rows, .error = append_start_error};
