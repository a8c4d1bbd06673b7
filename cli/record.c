/*
 * Buffers a command's output and error message, so that they can be logged when the command ends.
 */
#include "cli/record.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/guess.h"
#include "base/quoted.h"
#include "base/redact.h"
#include "cli/args.h"
#include "cli/command.h"
#include "cli/parse.h"
#include "cli/shell.h"
#include "cli/tokenise.h"

#include <string.h>

#define ANSWER_MAX 65536

void record_begin(struct shell *shell)
{
	bytes_clear(&shell->answered);
	bytes_clear(&shell->refused);
	shell->is_declined = false;
	diagnose_begin(&shell->diagnosis);
}

void record_answer(struct shell *shell, const struct bytes *answer)
{
	size_t capacity = ANSWER_MAX - shell->answered.len;

	if (shell->program->record)
		bytes_append(&shell->answered, answer->data,
		    answer->len < capacity ? answer->len : capacity);
}

/*
 * Saves only the first paragraph of a usage error for the journal. The rest is help, which
 * 'localhsm run' shows as the fix.
 */
void record_refusal(struct shell *shell, const char *message)
{
	const char *end = strstr(message, "\n\n");
	const size_t len = end && end > message ? (size_t)(end - message) : strlen(message);

	bytes_append(&shell->refused, message, len);
	diagnose_hint(shell, message + len);
}

/*
 * Returns true if the command should be logged. Help isn't logged. Neither is a command that starts
 * an interactive session, because the session's commands are logged individually.
 */
static bool is_recorded(const struct parsed *parsed, int rc)
{
	const struct command *command = parsed->args.command;

	if (rc != 0 || parsed->outcome == PARSE_USAGE)
		return true;
	return parsed->outcome == PARSE_RUN && command && (command->flags & COMMAND_REPL) == 0;
}

/*
 * Appends the shell-quoted command line to 'line'. Secret options, such as --password, are omitted
 * along with their values. Any other argument that looks sensitive is redacted. Returns false if an
 * argument was redacted.
 */
static bool append_line(struct redaction *redaction, const struct words *words,
    const struct word_use *uses, struct bytes *line)
{
	bool is_complete = true, follows_redaction = false;

	for (size_t i = 0; i < words->count; i++) {
		const char *word = words->at[i], *blank = line->len > 0 ? " " : "";
		bool is_kept;

		if (uses[i].kind == VALUE_SECRET)
			continue;
		is_kept = redaction_admit(redaction, uses[i].kind, word + uses[i].value_at);
		if (is_kept) {
			bytes_append_text(line, blank);
			quoted_append_word(line, word);
		} else if (!follows_redaction || uses[i].value_at > 0) {
			bytes_append_format(
			    line, "%s%.*s" REDACTED, blank, (int)uses[i].value_at, word);
		}
		follows_redaction = !is_kept;
		is_complete = is_complete && is_kept;
	}
	return is_complete;
}

static bool is_private(const struct command *command)
{
	return command && (command->flags & (COMMAND_PRIVATE | COMMAND_PRIVATE_INPUT)) != 0;
}

static bool may_keep_answer(
    const struct redaction *redaction, const struct command *command, const char *answer)
{
	if (redaction->refusal)
		return !is_private(command) && !redaction_affects(redaction, answer);
	return !command || (command->flags & COMMAND_PRIVATE) == 0;
}

/*
 * Returns true if the error message might contain a secret that was read from a file. Redaction
 * would miss such a secret, because it searches only for text from the command line.
 */
static bool may_quote_file(const struct args *args, enum error_class class)
{
	for (size_t i = 0; i < args->n_values; i++) {
		const struct value *value = &args->values[i];
		const char *text = value->text ? value->text : secret_text(&value->secret);

		if (strncmp(text, "file://", strlen("file://")) == 0 &&
		    (class == CLASS_USAGE || i == args_option(args, "cli-input-json")))
			return true;
	}
	/*
	 * Errors from a command that handles secrets are unsafe to log. AWS API errors are the
	 * exception, because they never include a secret parameter.
	 */
	return is_private(args->command) && class != CLASS_API;
}

/* Returns true if the error says only that a file from the command line couldn't be read. */
static bool is_unreadable_file(const struct error *error)
{
	struct bytes path = BYTES_INIT;
	const bool names_file = error->code == ERR_FILE_READ && error_subject(error, &path);

	bytes_done(&path);
	/* For a file:// URL, the failure is a usage error whose number is the errno value. */
	return names_file || (error->code == ERR_USAGE && error->number != 0);
}

static void withhold_secrets(struct redaction *redaction, const struct args *args)
{
	const struct secret *secret;

	for (unsigned i = 0; i < args->n_values; i++) {
		for (size_t j = 0; (secret = args_secret_at(args, i, j)) != NULL; j++) {
			const char *path = strstr(secret_text(secret), "://");

			if (secret->len > 0)
				(void)redaction_admit(redaction, VALUE_SECRET, secret_text(secret));
			/*
			 * The user may have put the secret itself after "fileb://". The message
			 * shortens a long path, so partial matches must be hidden too.
			 */
			if (path && is_unreadable_file(redaction->refusal))
				redaction_withhold(redaction, path + strlen("://"));
		}
	}
}

static void record_run(struct shell *shell, const struct words *words, const struct parsed *parsed,
    struct command_result result)
{
	const struct error *error = shell->redaction.refusal;
	const bool has_failed = error && (result.error != ERR_OK || parsed->outcome == PARSE_USAGE);
	const bool hides_message =
	    has_failed && may_quote_file(&parsed->args, error_class_of(error->code));
	struct bytes refusal = BYTES_INIT;

	if (has_failed)
		withhold_secrets(&shell->redaction, &parsed->args);
	if (hides_message)
		bytes_append_text(&refusal, REDACTED_MESSAGE);
	else if (has_failed)
		redaction_append_refusal(&shell->redaction, &refusal);
	diagnose_command(
	    shell, words, parsed, has_failed, hides_message && !is_unreadable_file(error));
	result.refusal = bytes_text(&refusal);
	result.answer = bytes_text(&shell->answered);
	if (!may_keep_answer(&shell->redaction, parsed->args.command, result.answer))
		result.answer = "";
	if (shell->program->record)
		shell->program->record(&shell->context, &result);
	bytes_done(&refusal);
}

void record_end(struct shell *shell, const struct words *words, const struct parsed *parsed,
    int status, const struct error *err)
{
	const struct command *command = parsed->args.command;
	struct redaction *redaction = &shell->redaction;
	bool is_parsed = parsed->outcome == PARSE_RUN;
	struct error refusal = *err;
	struct bytes line = BYTES_INIT;

	if (refusal.code == ERR_OK && (!is_parsed || shell->is_declined))
		error_raise(&refusal, ERR_USAGE, bytes_text(&shell->refused));
	redaction->refusal = refusal.code != ERR_OK ? &refusal : NULL;
	redaction->takes_secret = command && table_takes_secret(command);
	redaction->is_private = is_private(command);
	shell->was_understood = parsed->uses && append_line(redaction, words, parsed->uses, &line);
	if (is_recorded(parsed, (int)err->code))
		record_run(shell, words, parsed,
		    (struct command_result){.line = bytes_text(&line),
			.status = status,
			.error = err->code,
			.error_number = err->number});
	redaction_done(redaction);
	bytes_done(&line);
}

void record_last_line(struct shell *shell, const char *line)
{
	const struct command_result result = {.line = line, .refusal = "", .answer = ""};

	if (shell->program->record && guess_any_recorded())
		shell->program->record(&shell->context, &result);
}
