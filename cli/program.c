/* From argv to an exit status: a single command, a session, or one of the shell's own words. */
#include "cli/command.h"

#include "base/bytes.h"
#include "cli/complete.h"
#include "cli/help.h"
#include "cli/interrupt.h"
#include "cli/man/man.h"
#include "cli/output.h"
#include "cli/parse.h"
#include "cli/shell.h"
#include "cli/style/lines/private.h"
#include "cli/tokenise.h"
#include "cli/usage.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

/* A terminal's bytes are UTF-8 whatever the environment says: labels are. */
static void use_utf8(void)
{
	if (!setlocale(LC_CTYPE, "") || MB_CUR_MAX == 1)
		setlocale(LC_CTYPE, "C.UTF-8");
}

/* No words at all, for a program that has only subcommands: help, but not as an answer. */
static int show_help_unasked(struct shell *shell)
{
	struct bytes message = BYTES_INIT;

	help_print(shell->program, "", HELP_FULL, &message);
	output_message(bytes_text(&message), message.len);
	bytes_done(&message);
	shell_show_first_step(shell);
	return USAGE_EXIT;
}

/* __complete words…: what may stand for the last of them, one a line, for completion in bash. */
static int run_complete(struct shell *shell, const struct words *words)
{
	struct candidates candidates = CANDIDATES_INIT;
	struct bytes answer = BYTES_INIT;
	int status;

	complete(shell->program, shell->context.app, words, false, &candidates);
	for (size_t i = 0; i < candidates.count; i++)
		bytes_append_format(&answer, "%s\n", candidates.at[i]);
	status = shell_write(shell, &answer, candidates.is_file ? COMPLETE_FILE_EXIT : 0);
	bytes_done(&answer);
	candidates_done(&candidates);
	return status;
}

/* __man [path…]: the man page of the program or of a command, for the build. */
static int run_man(struct shell *shell, const struct words *words)
{
	struct bytes path = BYTES_INIT, answer = BYTES_INIT;
	int status = USAGE_EXIT;

	for (size_t i = 0; i < words->count; i++)
		bytes_append_format(&path, "%s%s", i > 0 ? " " : "", words->at[i]);
	if (man_print(shell->program, words->count > 0 ? bytes_text(&path) : NULL, &answer) == 0)
		status = shell_write(shell, &answer, 0);
	bytes_done(&answer);
	bytes_done(&path);
	return status;
}

static int run_words(struct shell *shell, const struct program *program, const struct words *words)
{
	struct error error = ERROR_INIT;
	struct parsed parsed;
	int rc, status;

	rc = parse(program, words, &parsed, &error);
	parsed_wipe_words(&parsed);
	status = shell_run(shell, words, &parsed, rc, &error);
	parsed_done(&parsed);
	return status;
}

/* Both commands are parsed before the first runs, so that a mistake costs no login. */
static int run_two(struct shell *shell, const struct words *all, size_t n_first)
{
	struct error errors[2] = {ERROR_INIT, ERROR_INIT};
	struct parsed parsed[2];
	struct words words[2];
	int rc[2], status = 0;

	words_borrow(&words[0], all->at, n_first);
	words_borrow(&words[1], all->at + n_first, all->count - n_first);
	for (size_t i = 0; i < 2; i++) {
		rc[i] = parse(shell->program, &words[i], &parsed[i], &errors[i]);
		parsed_wipe_words(&parsed[i]);
	}
	if (parsed[0].outcome != PARSE_RUN || parsed[1].outcome == PARSE_RUN)
		status = shell_run(shell, &words[0], &parsed[0], rc[0], &errors[0]);
	if (status == 0)
		status = shell_run(shell, &words[1], &parsed[1], rc[1], &errors[1]);
	parsed_done(&parsed[0]);
	parsed_done(&parsed[1]);
	return status;
}

static int run_look(struct shell *shell, struct words *words)
{
	const struct program *program = shell->program;
	const struct program starter = lines_starter(program);
	size_t n_first;

	if (!lines_take_single(program->line_style, words))
		return run_words(shell, &starter, words);
	n_first = lines_first_length(program, words);
	if (n_first < words->count)
		return run_two(shell, words, n_first);
	return run_words(shell, program, words);
}

/* A dump of a process that dies would hold what it held: passwords, opened keys. */
static void no_core(void)
{
	const struct rlimit none = {0, 0};

	(void)setrlimit(RLIMIT_CORE, &none);
}

static int run(struct shell *shell, struct words *words)
{
	if (words->count == 0 && !shell->program->line_style && !table_command(shell->program, ""))
		return show_help_unasked(shell);
	if (words->count > 0 && strcmp(words->at[0], "__complete") == 0) {
		words_skip(words, 1);
		return run_complete(shell, words);
	}
	if (words->count > 0 && strcmp(words->at[0], "__man") == 0) {
		words_skip(words, 1);
		return run_man(shell, words);
	}
	if (shell->program->line_style)
		return run_look(shell, words);
	return run_words(shell, shell->program, words);
}

int program_main(const struct program *program, void *app, int argc, char **argv)
{
	struct words words;
	struct shell shell;
	int status;

	no_core();
	output_prepare();
	use_utf8();
	shell_init(&shell, program, app);
	words_borrow(&words, argv, argc > 0 ? (size_t)argc : 0);
	if (words.count > 0)
		words_skip(&words, 1);
	status = run(&shell, &words);
	shell_done(&shell);
	interrupt_pass_on(status);
	return status;
}
