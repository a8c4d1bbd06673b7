/* Provides tips and hints for shell syntax that an interactive session doesn't support. */
#include "cli/shell-syntax.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/quoted.h"
#include "base/text.h"
#include "cli/parse.h"
#include "cli/resolve.h"
#include "cli/tokenise.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static const char prompt_tip[] =
    "the line starts with a pasted prompt; remove the prompt and enter only the command";
static const char comment_tip[] =
    "'#' doesn't start a comment in an interactive session; remove the comment";
static const char pipe_tip[] = "an interactive session doesn't support pipes ('|'); to pipe the "
			       "output, run this as a single command in your shell";
static const char output_tip[] = "an interactive session doesn't support redirection ('>'); to "
				 "save the output, run this as a single command in your shell";
static const char input_tip[] =
    "an interactive session doesn't support redirection ('<'); if this is a placeholder from an "
    "example, replace it with your own value";
static const char list_tip[] =
    "an interactive session doesn't support ';' or '&&'; enter one command per line";
static const char variable_tip[] = "an interactive session can't set environment variables; to "
				   "switch users, run 'logout' and then 'login'";
static const char other_program_tip[] =
    "an interactive session can't run other programs; press Ctrl-Z, run the command in your shell, "
    "and enter 'fg' to return with your login and tokens intact";

/*
 * Tips for commands that users may try because they work in shells or other interactive programs.
 */
static const struct {
	const char *command, *tip;
} foreign_commands[] = {
    {"q", "to end the session, enter 'quit'"},
    {":q", "to end the session, enter 'quit'"},
    {"clear", "to clear the screen, press Ctrl-L"},
    {"history", "to recall earlier commands, press Up or Ctrl-R"},
    {"?", "to list the commands, enter 'help'"},
    {"whoami", "after you log in, the prompt shows your username"},
    {"localhsm", other_program_tip},
    {"aws", other_program_tip},
    {"openssl", other_program_tip},
};

static bool ends_with_one_of(const char *word, const char *characters)
{
	return *word != '\0' && strchr(characters, word[strlen(word) - 1]);
}

/* Returns true if the line starts with a pasted prompt, such as "aws-cloudhsm >" or "$". */
static bool starts_with_prompt(const struct program *program, const struct words *words)
{
	const char *first = words->at[0], *second = words->count > 1 ? words->at[1] : "";
	const char *prompt = program->repl_prompt ? program->repl_prompt : "";
	const size_t name_len = strcspn(prompt, " >");

	if (name_len > 0 && strncmp(first, prompt, name_len) == 0)
		return true;
	if (*first == '#')
		return first[1] == '\0' && strstr(second, program->name);
	if (ends_with_one_of(first, "$%>#"))
		return true;
	/*
	 * Detect a pasted shell prompt that consists of several words, as in "(venv) me@host:~$
	 * cloudhsm-cli user list". The program's name must follow the prompt.
	 */
	for (size_t i = 1; i + 1 < words->count; i++) {
		if (ends_with_one_of(words->at[i], "$%>#") &&
		    strstr(words->at[i + 1], program->name))
			return true;
	}
	/* Match the prompt of a logged-in session, as in "alice@cluster-abc > user list". */
	return strchr(first, '@') && ends_with_one_of(second, "$%>#");
}

/*
 * Returns a tip if the line starts with a pasted prompt, a variable assignment, or another
 * program's command. Otherwise returns NULL.
 */
static const char *tip_for_start(const struct program *program, const struct words *words)
{
	const char *first = words->at[0];

	if (starts_with_prompt(program, words))
		return prompt_tip;
	if (starts_with(first, "CLOUDHSM_") && strchr(first, '='))
		return variable_tip;
	for (size_t i = 0; i < ARRAY_LENGTH(foreign_commands); i++) {
		if (strcmp(first, foreign_commands[i].command) == 0)
			return foreign_commands[i].tip;
	}
	return NULL;
}

static const char *tip_for_word(const char *word)
{
	if (*word == '#')
		return comment_tip;
	if (strcmp(word, "&&") == 0 || ends_with_one_of(word, ";"))
		return list_tip;
	if (*word == '<')
		return input_tip;
	if (strchr(word, '|'))
		return pipe_tip;
	return strchr(word, '>') ? output_tip : NULL;
}

/*
 * Returns true if the word is an option's value. A '#' or '|' in a value is probably meant
 * literally, and not as shell syntax.
 */
static bool is_option_value(const struct words *words, const struct parsed *parsed, size_t index)
{
	const char *word = words->at[index];

	if (parsed->uses && parsed->uses[index].kind == VALUE_SECRET)
		return true;
	if (index == parsed->usage.at)
		return false;
	return strchr(word, '=') || (index > 0 && word_is_option(words->at[index - 1]));
}

const char *shell_syntax_tip(
    const struct program *program, const struct words *words, const struct parsed *parsed)
{
	const char *tip = NULL;

	if (words->count > 0 && parsed->path[0] == '\0')
		tip = tip_for_start(program, words);
	/*
	 * Check only the words up to the rejected one, because later words can't have caused the
	 * error.
	 */
	for (size_t i = 0; !tip && i < words->count && i <= parsed->usage.at; i++)
		tip = is_option_value(words, parsed, i) ? NULL : tip_for_word(words->at[i]);
	return tip;
}

const char *shell_syntax_tip_for_text(const char *line)
{
	const char *comment = *line == '#' ? line : strstr(line, " #");

	/*
	 * If a shell comment starts before the first quote, the unclosed quote is probably just an
	 * apostrophe in that comment.
	 */
	return comment && comment < line + strcspn(line, "'\"") ? comment_tip : NULL;
}

const char *shell_syntax_after_home(const char *path)
{
	static const char *const homes[] = {"~/", "$HOME/", "${HOME}/"};

	for (size_t i = 0; i < ARRAY_LENGTH(homes); i++) {
		if (starts_with(path, homes[i]))
			return path + strlen(homes[i]) - 1;
	}
	return NULL;
}

static void advise_wrong_path(const char *path, struct error *err)
{
	char *absolute = path_absolute(path);
	struct stat status;

	if (!absolute)
		return;
	if (stat(absolute, &status) == 0 && S_ISDIR(status.st_mode))
		error_advise(err, "%s is a directory. Specify the path of a file.", path);
	if (err->code == ERR_FILE_READ && !file_exists(absolute))
		error_advise(err, "The file %s doesn't exist. Check the path.", absolute);
	absolute[file_directory_length(absolute)] = '\0';
	if (err->code == ERR_FILE_WRITE && !file_exists(absolute))
		error_advise(err,
		    "The directory %s doesn't exist. Create it, or specify another path.",
		    absolute);
	free(absolute);
}

/* Appends a path as an argument that is ready to paste, with any leading ~ or $HOME expanded. */
static void append_full_path(struct bytes *argument, const char *path)
{
	const char *home = getenv("HOME");
	const char *after_home = home ? shell_syntax_after_home(path) : NULL;
	struct bytes full = BYTES_INIT;

	bytes_append_format(&full, "%s%s", after_home ? home : "", after_home ? after_home : path);
	quoted_append_word(argument, bytes_text(&full));
	bytes_done(&full);
}

/* Adds a hint for a path that starts with file:// or fileb://, which only the AWS CLI supports. */
static void advise_prefix(const char *path, struct error *err)
{
	const char *rest = strstr(path, "//") + 2;
	struct bytes argument = BYTES_INIT;

	append_full_path(&argument, rest);
	error_advise(err,
	    "Only the AWS CLI uses the %.*s prefix. Remove it, and specify just the path: %s",
	    (int)(rest - path), path, bytes_text(&argument));
	bytes_done(&argument);
}

static void advise_home(const char *path, struct error *err)
{
	struct bytes argument = BYTES_INIT;

	append_full_path(&argument, path);
	error_advise(err,
	    "%.*s is not expanded here, because only a shell does that. Use the full path "
	    "instead: %s",
	    (int)strcspn(path, "/"), path, bytes_text(&argument));
	bytes_done(&argument);
}

static void advise_path(const char *path, struct error *err)
{
	if (shell_syntax_after_home(path) && getenv("HOME"))
		advise_home(path, err);
	else if (*path == '~' || *path == '$')
		error_advise(err, "~ and environment variables are not expanded here, because only "
				  "a shell does that. Use the full path instead.");
	else if (starts_with(path, "file://") || starts_with(path, "fileb://"))
		advise_prefix(path, err);
	else
		advise_wrong_path(path, err);
}

void shell_syntax_advise_path(struct error *err)
{
	struct bytes path = BYTES_INIT;

	if ((err->code == ERR_FILE_READ || err->code == ERR_FILE_WRITE) && err->hint[0] == '\0' &&
	    error_subject(err, &path))
		advise_path(bytes_text(&path), err);
	bytes_done(&path);
}
