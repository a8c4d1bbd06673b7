/*
 * Formats usage errors for key_mgmt_util and similar tools. The messages never quote an argument
 * that may be a password.
 */
#include "cli/style/lines/private.h"

#include "base/visible.h"
#include "cli/usage.h"

#include <string.h>

static void append_word(const struct parsed *parsed, struct bytes *out)
{
	const struct command *command = parsed->args.command;

	if (!command || table_takes_secret(command) || !parsed->usage.word)
		return;
	bytes_append_char(out, ' ');
	usage_append_word(&parsed->usage, out);
}

static void append_no_command(
    const struct program *program UNUSED, const struct parsed *parsed UNUSED, struct bytes *out)
{
	bytes_append_text(out, "no command was specified");
}

/*
 * Don't include the unknown command in the message, because it could be a password. A script may
 * have sent the password for a prompt that never appeared.
 */
static void append_unknown_command(const struct parsed *parsed UNUSED, struct bytes *out)
{
	bytes_append_text(out, "unknown command");
}

static void append_unexpected(const struct parsed *parsed, struct bytes *out)
{
	bytes_append_text(out,
	    parsed->usage.fault == USAGE_UNKNOWN_OPTION ? "unknown option" : "unexpected argument");
	append_word(parsed, out);
}

static void append_wrong_option(const struct parsed *parsed, struct bytes *out)
{
	const struct usage *usage = &parsed->usage;

	lines_append_option(usage->option, out);
	if (usage->fault == USAGE_VALUE_MISSING) {
		bytes_append_text(out, " requires a value");
	} else if (usage->fault == USAGE_UNEXPECTED_VALUE) {
		bytes_append_text(out, " doesn't accept a value");
	} else if (usage->fault == USAGE_REPEATED) {
		bytes_append_text(out, " was specified more than once");
	} else {
		bytes_append_text(out, " cannot be used with ");
		lines_append_option(usage->other, out);
	}
}

static void append_invalid(const struct parsed *parsed, struct bytes *out)
{
	const struct option_spec *option = parsed->usage.option;

	bytes_append_text(out, "invalid value");
	append_word(parsed, out);
	bytes_append_text(out, " for ");
	lines_append_option(option, out);
	bytes_append_text(out, ": ");
	visible_append_line(out, parsed->usage.reason);
	for (size_t i = 0; i < option->n_choices; i++)
		bytes_append_format(
		    out, "%s%s", i == 0 ? "it must be one of " : ", ", option->choices[i].value);
}

static void append_missing(const struct parsed *parsed, struct bytes *out)
{
	const char *before = "missing ";

	for (size_t i = 0; i < parsed->args.n_values; i++) {
		if (!args_option_missing(&parsed->args, i))
			continue;
		bytes_append_text(out, before);
		lines_append_option(table_option(parsed->args.command, i), out);
		before = ", ";
	}
}

void lines_append_usage_error(
    const struct program *program, const struct parsed *parsed, struct bytes *out)
{
	static const struct usage_wording wording = {append_no_command, append_unknown_command,
	    append_unexpected, append_wrong_option, append_invalid, append_missing};

	usage_append_fault(&wording, program, parsed, out);
}

/*
 * Returns true if the unknown command looks like a typo. A single letter is more likely a response,
 * such as "y", to a prompt that never appeared.
 */
static bool is_mistyped_command(const struct usage *usage)
{
	return usage->fault == USAGE_UNKNOWN_COMMAND && usage->word && strlen(usage->word) > 1;
}

int lines_usage(const struct program *program, const struct words *words,
    const struct parsed *parsed, bool interactive UNUSED, struct bytes *out)
{
	char buffer[TABLE_PATH_MAX];
	bool is_mistake = false;
	const char *nearest =
	    usage_nearest(program, words, parsed, &is_mistake, buffer, sizeof(buffer));

	lines_append_usage_error(program, parsed, out);
	bytes_append_text(out, "\n\n");
	if (nearest && (is_mistake || is_mistyped_command(&parsed->usage)))
		bytes_append_format(out, "Did you mean '%s'?\n", nearest);
	if (parsed->args.command)
		lines_append_syntax(program, parsed->args.command, out);
	else
		bytes_append_text(out, "Use 'help' to list the commands.\n");
	return USAGE_EXIT;
}
