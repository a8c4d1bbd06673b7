/* From argv to an exit status: a single command, a session, or one of the shell's own words. */
#include "cli/command.h"

#include "base/bytes.h"
#include "base/redact.h"
#include "cli/complete.h"
#include "cli/interrupt.h"
#include "cli/man/man.h"
#include "cli/output.h"
#include "cli/shell.h"
#include "cli/style/style.h"
#include "cli/tokenise.h"
#include "cli/usage.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

/*
 * Selects UTF-8, which labels use. The user's locale is only a fallback, because its rules would
 * also apply to names. In Turkish, for example, the lowercase form of "I" isn't "i".
 */
static void use_utf8(void)
{
	if (!setlocale(LC_CTYPE, "C.UTF-8"))
		setlocale(LC_CTYPE, "");
}

/*
 * Implements __complete, which prints one completion of the last word on each line, and __describe,
 * which also adds a tab and a note to each completion that has one.
 */
static int run_complete(struct shell *shell, const struct words *words, bool has_notes)
{
	struct candidates candidates = CANDIDATES_INIT;
	struct bytes answer = BYTES_INIT;
	int status;

	complete(shell->program, shell->context.app, words, false, &candidates);
	for (size_t i = 0; i < candidates.count; i++) {
		const char *note = has_notes ? candidates_note(&candidates, i) : NULL;

		bytes_append_format(
		    &answer, "%s%s%s\n", candidates.at[i], note ? "\t" : "", note ? note : "");
	}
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

/* __pages: the paths for which the build calls __man. */
static int run_pages(struct shell *shell)
{
	struct bytes answer = BYTES_INIT;
	int status;

	man_list_pages(shell->program, &answer);
	status = shell_write(shell, &answer, 0);
	bytes_done(&answer);
	return status;
}

/* A dump of a process that dies would hold what it held: passwords, opened keys. */
static void no_core(void)
{
	struct rlimit limit = {0, 0};

	/* The hard limit stays, so that a child process can have the caller's limit back. */
	(void)getrlimit(RLIMIT_CORE, &limit);
	limit.rlim_cur = 0;
	(void)setrlimit(RLIMIT_CORE, &limit);
}

static int run(struct shell *shell, struct words *words)
{
	const bool describes = words->count > 0 && strcmp(words->at[0], "__describe") == 0;

	if (describes || (words->count > 0 && strcmp(words->at[0], "__complete") == 0)) {
		words_skip(words, 1);
		return run_complete(shell, words, describes);
	}
	if (words->count > 0 && strcmp(words->at[0], "__man") == 0) {
		words_skip(words, 1);
		return run_man(shell, words);
	}
	if (words->count == 1 && strcmp(words->at[0], "__pages") == 0)
		return run_pages(shell);
	return style_of_program(shell->program)->run(shell, words);
}

int program_main(const struct program *program, void *app, int argc, char **argv)
{
	struct words words;
	struct shell shell;
	int status;

	no_core();
	redact_remember_credentials();
	output_prepare();
	use_utf8();
	shell_init(&shell, program, app);
	words_borrow(&words, argv, argc > 0 ? (size_t)argc : 0);
	if (words.count > 0)
		words_skip(&words, 1);
	status = run(&shell, &words);
	shell_done(&shell);
	redact_forget_credentials();
	interrupt_pass_on(status);
	return status;
}
