/* Prints the commands of one program's tables as one JSON document, for the tests. TABLE points to
 * the program. */
#include "commands/programs.h"

#include "base/bytes.h"
#include "cli/command.h"
#include "cli/table.h"
#include "commands/localhsm/aws/derived-group.h"
#include "json/writer.h"

#include <stdio.h>
#include <string.h>

static void write_text(struct json_writer *writer, const char *name, const char *text)
{
	json_write_string(writer, name, text ? text : "", text ? strlen(text) : 0);
}

static void write_bool(struct json_writer *writer, const char *name, bool value)
{
	json_write_raw(writer, name, value ? "true" : "false");
}

/* A value that the option takes; "" if it takes none. */
static const char *sample_of(const struct option_spec *option, char number[24])
{
	if (!option_takes_value(option))
		return "";
	if (option->n_choices > 0)
		return option->choices[0].value;
	(void)snprintf(number, 24, "%llu", (unsigned long long)option->min);
	if (option->type == OPTION_U64)
		return number;
	return option->type == OPTION_HEX ? "0x01" : ".";
}

static void write_option(struct json_writer *writer, const struct option_spec *option)
{
	const char letter[2] = {option->short_name, '\0'};
	char text[TABLE_PATH_MAX];

	json_write_object(writer, NULL);
	write_text(writer, "name", option->name);
	write_text(writer, "short", letter);
	write_text(writer, "metavar", option->metavar);
	write_text(writer, "placeholder", option_takes_value(option) ? option_metavar(option, text, sizeof(text)) : "");
	write_text(writer, "sample", sample_of(option, text));
	(void)snprintf(text, sizeof(text), "%u", option->one_of);
	json_write_raw(writer, "one_of", text);
	write_bool(writer, "positional", option->flags & OPTION_POSITIONAL);
	write_bool(writer, "also_positional", option->positional != NULL);
	write_bool(writer, "required", option->flags & OPTION_REQUIRED);
	write_bool(writer, "hidden", option->flags & OPTION_HIDDEN);
	write_bool(writer, "later", option->flags & OPTION_LATER);
	write_bool(writer, "secret", option->type == OPTION_SECRET);
	json_write_unsigned(writer, "type", option->type);
	json_write_unsigned(writer, "min", option->min);
	json_write_unsigned(writer, "max", option->max);
	json_write_array(writer, "choices");
	for (size_t i = 0; i < option->n_choices; i++)
		write_text(writer, NULL, option->choices[i].value);
	json_write_end(writer);
	json_write_end(writer);
}

static void write_example(struct json_writer *writer, const struct example *example)
{
	json_write_object(writer, NULL);
	write_text(writer, "explanation", example->explanation);
	write_text(writer, "command", example->command);
	json_write_end(writer);
}

static void write_command(struct json_writer *writer, const struct command *command)
{
	char number[16];

	json_write_object(writer, NULL);
	write_text(writer, "path", command->path);
	write_text(writer, "summary", command->summary);
	(void)snprintf(number, sizeof(number), "%u", command->needs);
	json_write_raw(writer, "needs", number);
	(void)snprintf(number, sizeof(number), "%u", command->roles);
	json_write_raw(writer, "roles", number);
	write_bool(writer, "aws", command->style == ANSWER_AWS);
	json_write_array(writer, "members");
	for (size_t i = 0; command->reply && i < command->reply->n_children; i++)
		write_text(writer, NULL, command->reply->children[i].name);
	json_write_end(writer);
	json_write_array(writer, "options");
	for (size_t i = 0; i < command->n_options; i++)
		write_option(writer, &command->options[i]);
	json_write_end(writer);
	json_write_array(writer, "examples");
	for (size_t i = 0; i < command->n_examples; i++)
		write_example(writer, &command->examples[i]);
	json_write_end(writer);
	json_write_end(writer);
}

int main(void)
{
	const struct program *program = TABLE;
	struct bytes out = BYTES_INIT;
	struct json_writer writer;
	int rc = 1;

	if (!program)
		return 1;
	json_writer_init(&writer, &out, 2);
	json_write_object(&writer, NULL);
	write_text(&writer, "program", program->name);
	write_bool(&writer, "look", program->line_style);
	json_write_array(&writer, "commands");
	for (size_t i = 0; i < program->n_commands; i++)
		write_command(&writer, program->commands[i]);
	json_write_end(&writer);
	json_write_array(&writer, "groups");
	for (size_t i = 0; i < program->n_groups; i++)
		write_text(&writer, NULL, program->groups[i].path);
	json_write_end(&writer);
	json_write_end(&writer);
	if (!bytes_failed(&out) && puts(bytes_text(&out)) >= 0)
		rc = 0;
	bytes_done(&out);
	return rc;
}
