/* Parses the commands in a script without running them. */
#include "cli/style/lines/private.h"

#include "cli/resolve.h"
#include "cli/tokenise.h"

#include <stdlib.h>
#include <string.h>

struct visit {
	const struct program *program;
	const struct lines_words *typed;
	/*
	 * Each argument with its quotes removed. An argument that contains a shell variable is left
	 * unchanged.
	 */
	char **texts;
	lines_visit_fn *visit;
	void *to;
};

static bool has_variable(const char *word)
{
	char quote = '\0';

	for (; *word != '\0'; word++) {
		if (*word == quote)
			quote = '\0';
		else if (quote == '\'')
			continue;
		else if (*word == '\\' && word[1] != '\0')
			word++;
		else if (*word == '`' || (*word == '$' && word[1] != '\''))
			return true;
		else if (quote == '\0' && (*word == '\'' || *word == '"'))
			quote = *word;
	}
	return false;
}

static int raise_usage_error(
    const struct program *program, const struct parsed *parsed, struct error *err)
{
	struct bytes text = BYTES_INIT;
	int rc;

	bytes_append_format(&text, "%s%s", parsed->path, parsed->path[0] != '\0' ? ": " : "");
	if (parsed->outcome == PARSE_USAGE)
		lines_append_usage_error(program, parsed, &text);
	else
		bytes_append_text(&text, "the command only prints help");
	rc = error_raise(err, ERR_USAGE, bytes_text(&text));
	bytes_done(&text);
	return rc;
}

static int visit_one(const struct visit *visit, size_t first, size_t count, struct error *err)
{
	struct resolution resolution;
	struct parsed parsed;
	struct words words;
	const struct command *command;
	int rc;

	words_borrow(&words, visit->texts + first, count);
	words.typed = visit->typed->at + first;
	resolve(visit->program, &words, &resolution);
	command = resolution.command;
	rc = parse(visit->program, &words, &parsed, err);
	if (rc == 0 &&
	    (!command || (parsed.outcome != PARSE_RUN && (command->flags & COMMAND_HELP) == 0)))
		rc = raise_usage_error(visit->program, &parsed, err);
	else if (rc == 0)
		rc = visit->visit(visit->to, command, &parsed.args, err);
	parsed_done(&parsed);
	return rc;
}

static int visit_all(const struct visit *visit, struct error *err)
{
	struct words words;
	size_t n_first;
	int rc;

	words_borrow(&words, visit->texts, visit->typed->count);
	n_first = visit->typed->is_single ? lines_first_command_length(visit->program, &words)
					  : words.count;
	rc = visit_one(visit, 0, n_first, err);
	if (rc == 0 && n_first < words.count)
		rc = visit_one(visit, n_first, words.count - n_first, err);
	return rc;
}

int lines_visit(const struct program *program, const struct lines_words *typed,
    lines_visit_fn *visit, void *to, struct error *err)
{
	struct words *plain = calloc(typed->count + 1, sizeof(*plain));
	char **texts = calloc(typed->count + 1, sizeof(*texts));
	int rc = 0;

	if (!plain || !texts) {
		free(plain);
		free(texts);
		return error_raise(err, ERR_MEMORY);
	}
	for (size_t i = 0; rc == 0 && i < typed->count; i++) {
		if (!typed->expands || !has_variable(typed->at[i]))
			rc = tokenise(typed->at[i], strlen(typed->at[i]), &plain[i], err);
		texts[i] = plain[i].count == 1 ? plain[i].at[0] : typed->at[i];
	}
	if (rc == 0)
		rc = visit_all(&(struct visit){program, typed, texts, visit, to}, err);
	for (size_t i = 0; i < typed->count; i++)
		words_done(&plain[i]);
	free(plain);
	free(texts);
	return rc;
}
