/* Keeps what a command said until it is over. */
#include "record.h"

#include "args.h"
#include "bytes.h"
#include "command.h"
#include "error.h"
#include "history.h"
#include "parse.h"
#include "shell.h"

#include <string.h>
#include <strings.h>

#define ANSWER_MAX 65536

void record_begin(struct shell *shell)
{
	bytes_clear(&shell->answered);
	bytes_clear(&shell->refused);
}

void record_answer(struct shell *shell, const struct bytes *answer)
{
	size_t room = ANSWER_MAX - shell->answered.len;

	if (shell->program->record)
		bytes_append(
		    &shell->answered, answer->data, answer->len < room ? answer->len : room);
}

/* Its first paragraph says it; the rest is help. */
void record_refusal(struct shell *shell, const struct bytes *message)
{
	const char *text = bytes_text(message), *end = strstr(text, "\n\n");

	if (strncasecmp(text, "error: ", strlen("error: ")) == 0)
		text += strlen("error: ");
	bytes_append(
	    &shell->refused, text, end && end > text ? (size_t)(end - text) : strlen(text));
}

static bool is_under(const char *path, const char *group)
{
	size_t len = strlen(group);

	return strncmp(path, group, len) == 0 &&
	       (len == 0 || path[len] == '\0' || path[len] == ' ');
}

static void append_guesses(
    const struct program *program, const struct parsed *parsed, struct bytes *out)
{
	for (size_t i = 0; i < program->n_guesses; i++) {
		const struct guess *guess = &program->guesses[i];

		if (guess->path && is_under(parsed->path, guess->path) &&
		    (!guess->option || args_has_by_name(&parsed->args, guess->option)))
			bytes_append_format(out, "%s%s", out->len > 0 ? "\n" : "", guess->text);
	}
}

/* A session is over when its lines have been told. */
static bool is_told(const struct parsed *parsed, int rc)
{
	const struct command *command = parsed->args.command;

	if (rc != 0 || parsed->outcome == PARSE_USAGE)
		return true;
	return parsed->outcome == PARSE_RUN && (command->flags & COMMAND_REPL) == 0;
}

static bool takes_any_words(const struct command *command)
{
	for (size_t i = 0; i < command->n_options; i++) {
		if ((command->options[i].flags & OPTION_REST) != 0)
			return true;
	}
	return false;
}

/* Only a service's refusals never quote a secret. Words that were not read may be secrets, too. */
static void withhold(const struct parsed *parsed, struct bytes *line, struct said *said)
{
	said->answer = "";
	if (said->status != 0 &&
	    (said->error == ERR_OK || error_class_of(said->error) != CLASS_API))
		said->refusal = "The message is not kept: it may quote a secret";
	if (parsed->outcome == PARSE_RUN && said->error != ERR_NOT_SIMULATED &&
	    !takes_any_words(parsed->args.command))
		return;
	bytes_clear(line);
	bytes_append_format(line, "%s ...", parsed->path);
	said->line = bytes_text(line);
}

void record_end(struct shell *shell, const struct words *words, const struct parsed *parsed,
    int status, const struct error *err)
{
	const struct program *program = shell->program;
	struct bytes line = BYTES_INIT, guesses = BYTES_INIT;
	struct said said = {.status = status, .error = err->code};

	if (!program->record || !is_told(parsed, (int)err->code))
		return;
	history_words(words, parsed, &line);
	if (parsed->outcome == PARSE_RUN)
		append_guesses(program, parsed, &guesses);
	said.line = bytes_text(&line);
	said.refusal = err->code != ERR_OK ? err->text : bytes_text(&shell->refused);
	said.answer = bytes_text(&shell->answered);
	said.guesses = bytes_text(&guesses);
	if (parsed->args.command && (parsed->args.command->flags & COMMAND_PRIVATE) != 0)
		withhold(parsed, &line, &said);
	program->record(&shell->context, &said);
	bytes_done(&guesses);
	bytes_done(&line);
}
