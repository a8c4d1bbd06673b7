/* Looking things up in a program's tables. */
#include "cli/table.h"

#include "base/bytes.h"
#include "cli/render.h"
#include "cli/style/style.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* The rest of full behind path and a blank; NULL if it does not lie under path. */
static const char *path_below(const char *full, const char *path)
{
	size_t len = strlen(path);

	if (len == 0)
		return *full != '\0' ? full : NULL;
	if (strncmp(full, path, len) != 0 || full[len] != ' ')
		return NULL;
	return full + len + 1;
}

const struct command *table_command(const struct program *program, const char *path)
{
	for (size_t i = 0; i < program->n_commands; i++) {
		const char *other = program->commands[i]->path;

		if (*other == *path && strcmp(other, path) == 0)
			return program->commands[i];
	}
	return NULL;
}

const struct command *table_parent(const struct program *program, const char *path)
{
	const char *last = strrchr(path, ' ');
	char above[TABLE_PATH_MAX];

	if (!last)
		return NULL;
	snprintf(above, sizeof(above), "%.*s", (int)(last - path), path);
	return table_command(program, above);
}

bool table_has_option(const struct command *command, const struct option_spec *option)
{
	return command && option->name &&
	       table_option_by_name(command, option->name, strlen(option->name)) >= 0;
}

bool table_has_children(const struct program *program, const char *path)
{
	for (size_t i = 0; i < program->n_commands; i++) {
		if (path_below(program->commands[i]->path, path))
			return true;
	}
	return false;
}

bool table_descend(
    const struct program *program, const char *path, const char *word, char joined[TABLE_PATH_MAX])
{
	int len;

	if (*word == '\0' || strchr(word, ' '))
		return false;
	len = snprintf(joined, TABLE_PATH_MAX, "%s%s%s", path, *path != '\0' ? " " : "", word);
	if (len < 0 || len >= TABLE_PATH_MAX)
		return false;
	return table_command(program, joined) || table_has_children(program, joined);
}

static bool seen_before(
    const struct program *program, size_t index, const char *path, const char *name, size_t len)
{
	for (size_t i = 0; i < index; i++) {
		const char *rest = path_below(program->commands[i]->path, path);

		if (rest && strncmp(rest, name, len) == 0 &&
		    (rest[len] == '\0' || rest[len] == ' '))
			return true;
	}
	return false;
}

bool table_next_child(
    const struct program *program, const char *path, size_t *at, struct table_child *child)
{
	while (*at < program->n_commands) {
		size_t index = (*at)++;
		const char *rest = path_below(program->commands[index]->path, path);
		size_t len = rest ? strcspn(rest, " ") : 0;

		if (len == 0 || len >= sizeof(child->name) ||
		    seen_before(program, index, path, rest, len))
			continue;
		memcpy(child->name, rest, len);
		child->name[len] = '\0';
		if (!table_descend(program, path, child->name, child->path))
			continue;
		child->summary = table_summary(program, child->path);
		return true;
	}
	return false;
}

const char *table_summary(const struct program *program, const char *path)
{
	const struct command *command = table_command(program, path);

	if (command && command->summary)
		return command->summary;
	for (size_t i = 0; i < program->n_groups; i++) {
		if (strcmp(program->groups[i].path, path) == 0)
			return program->groups[i].summary;
	}
	return "";
}

const char *table_heading(const struct program *program, const char *path)
{
	for (size_t i = 0; i < program->n_headings; i++) {
		if (strcmp(program->headings[i].first, path) == 0)
			return program->headings[i].title;
	}
	return NULL;
}

const struct command *table_first_command(const struct program *program, const char *path)
{
	const struct command *command = table_command(program, path);

	if (command)
		return command;
	/* The program's own messages do not take the style of whatever command comes first. */
	for (size_t i = 0; *path != '\0' && i < program->n_commands; i++) {
		if (path_below(program->commands[i]->path, path))
			return program->commands[i];
	}
	return NULL;
}

size_t table_option_count(const struct command *command)
{
	return command->n_options + format_of_command(command)->n_options;
}

const struct option_spec *table_option(const struct command *command, size_t index)
{
	if (index < command->n_options)
		return &command->options[index];
	return &format_of_command(command)->options[index - command->n_options];
}

int table_option_by_name(const struct command *command, const char *name, size_t len)
{
	for (size_t i = 0; i < table_option_count(command); i++) {
		const char *candidate = table_option(command, i)->name;

		if (candidate && strncmp(candidate, name, len) == 0 && candidate[len] == '\0')
			return (int)i;
	}
	return -1;
}

int table_option_by_short(const struct command *command, char letter)
{
	for (size_t i = 0; i < table_option_count(command); i++) {
		if (letter != '\0' && table_option(command, i)->short_name == letter)
			return (int)i;
	}
	return -1;
}

int table_option_by_position(const struct command *command, size_t count)
{
	for (size_t i = 0; i < command->n_options; i++) {
		const struct option_spec *option = &command->options[i];

		if ((option_is_positional(option) || option->positional) && count-- == 0)
			return (int)i;
	}
	return -1;
}

/* One whose name is this, or, where whole is false, only begins with it. */
static const struct option_spec *find_anywhere(
    const struct command *command, const char *name, size_t len, bool whole)
{
	for (size_t i = 0; i < table_option_count(command); i++) {
		const struct option_spec *option = table_option(command, i);

		if ((option->flags & OPTION_ANYWHERE) != 0 && option->name &&
		    strncmp(option->name, name, len) == 0 && (!whole || option->name[len] == '\0'))
			return option;
	}
	return NULL;
}

const struct option_spec *table_option_below(
    const struct program *program, const char *path, const char *name, size_t len)
{
	const struct option_spec *beginning = NULL;

	for (size_t i = 0; i < program->n_commands; i++) {
		const struct command *command = program->commands[i];
		const struct option_spec *option;

		if (!path_below(command->path, path))
			continue;
		option = find_anywhere(command, name, len, true);
		if (option)
			return option;
		if (!beginning && style_of_command(program, command)->abbreviates_globals &&
		    len > 0)
			beginning = find_anywhere(command, name, len, false);
	}
	return beginning;
}

bool table_takes_secret(const struct command *command)
{
	for (size_t i = 0; i < table_option_count(command); i++) {
		if (table_option(command, i)->type == OPTION_SECRET)
			return true;
	}
	return false;
}

bool table_needs_separator(const struct command *command)
{
	for (size_t i = 0; i < command->n_options; i++) {
		if ((command->options[i].flags & OPTION_REST) != 0)
			return table_takes_secret(command);
	}
	return false;
}

bool option_takes_value(const struct option_spec *option)
{
	return option->type != OPTION_FLAG;
}

bool option_is_positional(const struct option_spec *option)
{
	return (option->flags & OPTION_POSITIONAL) != 0;
}

const char *option_metavar(const struct option_spec *option, char *buffer, size_t size)
{
	const char *from = option->metavar ? option->metavar : option->name;
	size_t i;

	if (!from)
		from = "VALUE";
	for (i = 0; from[i] != '\0' && i + 1 < size; i++) {
		if (option->metavar)
			buffer[i] = from[i];
		else
			buffer[i] = from[i] == '-' ? '_' : (char)toupper((unsigned char)from[i]);
	}
	if (size > 0)
		buffer[i] = '\0';
	return buffer;
}

void option_append_flag(const struct option_spec *option, struct bytes *out)
{
	char metavar[TABLE_PATH_MAX];

	if (option_is_positional(option))
		bytes_append_format(out, "<%s>", option_metavar(option, metavar, sizeof(metavar)));
	else if (option->name)
		bytes_append_format(out, "--%s", option->name);
	else
		bytes_append_format(out, "-%c", option->short_name);
}

void option_append_usage(const struct option_spec *option, struct bytes *out)
{
	char metavar[TABLE_PATH_MAX];

	option_append_flag(option, out);
	if (!option_takes_value(option) || option_is_positional(option))
		return;
	option_metavar(option, metavar, sizeof(metavar));
	if (option->type != OPTION_LIST || (option->flags & OPTION_REPEATS) != 0)
		bytes_append_format(out, " <%s>", metavar);
	else if ((option->flags & OPTION_ONE_TOKEN) != 0)
		bytes_append_format(out, " <%s>...", metavar);
	else
		bytes_append_format(out, " [<%s>...]", metavar);
}
