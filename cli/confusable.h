/*
 * Detects invisible and look-alike characters, such as curly quotes, in a failed command. Web pages
 * and editors often insert them into text that users then paste.
 */
#ifndef LOCALHSM_CLI_CONFUSABLE_H
#define LOCALHSM_CLI_CONFUSABLE_H

struct parsed;
struct secret;
struct shell;
struct words;

/*
 * These functions print a note on standard error about the first invisible or look-alike character
 * in an answer to a question, a rejected line, or the arguments of a failed command. Call them
 * before diagnose_command() or diagnose_line(), which pass the note to 'localhsm run'.
 */
void confusable_report_answer(struct shell *shell, const char *answer);
void confusable_report_line(struct shell *shell, const struct secret *line);
void confusable_report_words(
    struct shell *shell, const struct words *words, const struct parsed *parsed);

#endif
