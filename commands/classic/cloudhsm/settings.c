/*
 * Reads option values from the command line and from the configuration file (--conf_file). The
 * command line takes precedence.
 */
#include "commands/classic/cloudhsm/app.h"

#include "cli/args.h"
#include "commands/common/ini.h"

#include <ctype.h>

#define CONF_FILE_MAX ((size_t)1024 * 1024)

const char *tool_option(const struct tool *tool, const char *option)
{
	const struct json *values = json_member(tool->settings, option);

	return values ? json_string(json_first(values)) : NULL;
}

static int add_value(struct tool *tool, const char *option, const char *value)
{
	if ((json_member(tool->settings, option) ||
		json_set(tool->settings, option, json_new_array())) &&
	    json_append(json_member_mutable(tool->settings, option), json_new_string(value)))
		return 0;
	return error_raise(tool->err, ERR_MEMORY);
}

/*
 * Applies one line of the configuration file. All commands share the file, so options that the
 * current command doesn't have are ignored.
 */
static int apply_config_line(
    struct tool *tool, const struct args *args, struct ini *ini, enum ini_line line)
{
	unsigned option;

	for (char *at = ini->name; *at; at++)
		*at = (char)(*at == '_' ? '-' : tolower((unsigned char)*at));
	option = args_option(args, ini->name);
	if (option >= tool->command->n_options || args_has(args, option) ||
	    tool->command->options[option].type == OPTION_FLAG)
		return 0;
	if (line == INI_OPTION)
		json_remove(tool->settings, ini->name);
	return ini->value[0] ? add_value(tool, ini->name, ini->value) : 0;
}

static int read_file(struct tool *tool, const struct args *args, const char *path)
{
	struct secret text = SECRET_INIT;
	enum ini_line line;
	struct ini ini;
	int rc = file_read_secret_any(path, CONF_FILE_MAX, &text, tool->err);

	ini_begin(&ini, (char *)text.data, text.len);
	while (rc == 0 && (line = ini_next(&ini)) != INI_END) {
		if (!ini.is_text)
			rc = TOOL_REFUSE(tool, "%s is not a UTF-8 text file", path);
		else if (line == INI_BAD)
			rc = TOOL_REFUSE(tool,
			    "%s, line %zu: expected name=value below a header such as "
			    "[cloudhsmcli]",
			    path, ini.line);
		else if (line != INI_SECTION)
			rc = apply_config_line(tool, args, &ini, line);
	}
	secret_done(&text);
	return rc;
}

static int add_argument(struct tool *tool, const struct args *args, unsigned index)
{
	const struct option_spec *option = &tool->command->options[index];
	const char *const *words;
	size_t count = 0;
	int rc = 0;

	if (option->type == OPTION_SECRET)
		return add_value(tool, option->name, secret_text(args_secret(args, index)));
	if (option->type != OPTION_LIST)
		return add_value(
		    tool, option->name, option->type == OPTION_FLAG ? "" : args_text(args, index));
	words = args_list(args, index, &count);
	for (size_t i = 0; i < count && rc == 0; i++)
		rc = add_value(tool, option->name, words[i]);
	return rc;
}

static int check_count(struct tool *tool, const struct option_spec *option)
{
	const struct json *values = json_member(tool->settings, option->name);

	if (!values && (option->flags & OPTION_REQUIRED))
		return error_raisef(tool->err, ERR_USAGE,
		    "argument --%s is required, either on the command line or in the configuration "
		    "file",
		    option->name);
	if (values && json_count(values) > 1 && option->type != OPTION_LIST)
		return TOOL_REFUSE(tool,
		    "The configuration file has more than one value for --%s. An indented line "
		    "counts as another value, so don't indent the line after this option.",
		    option->name);
	return 0;
}

static bool copy_secret(const struct tool *tool, const char *option, struct secret *secret)
{
	return !tool_option(tool, option) ||
	       secret_set_text(secret, tool_option(tool, option)) == 0;
}

int tool_read_settings(struct tool *tool, const struct args *args)
{
	const char *path = args_text_by_name(args, "conf_file");
	int rc = path ? read_file(tool, args, path) : 0;

	for (unsigned i = 0; i < tool->command->n_options && rc == 0; i++) {
		if (args_has(args, i))
			rc = add_argument(tool, args, i);
		if (rc == 0)
			rc = check_count(tool, &tool->command->options[i]);
	}
	if (rc == 0 && !(copy_secret(tool, "so-password", &tool->so_password) &&
			   copy_secret(tool, "partition-password", &tool->password) &&
			   copy_secret(tool, "hapg-password", &tool->password) &&
			   copy_secret(tool, "cloning-domain", &tool->domain)))
		rc = error_raise(tool->err, ERR_MEMORY);
	return rc;
}
