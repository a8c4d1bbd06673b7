/*
 * Detects invisible and look-alike characters, such as curly quotes, in a failed command. Web pages
 * and editors often insert them into text that users then paste.
 */
#ifndef LOCALHSM_CLI_CONFUSABLE_H
#define LOCALHSM_CLI_CONFUSABLE_H

#include <stdbool.h>

struct parsed;
struct words;

/*
 * Prints a note on standard error about the first invisible or look-alike character in 'text'.
 * 'location' names the text in the note, such as "the line". Returns false if there is no such
 * character.
 */
bool confusable_report(const char *location, const char *text);
/*
 * Prints a note about the first invisible or look-alike character in the arguments of a failed
 * command.
 */
void confusable_report_words(const struct words *words, const struct parsed *parsed);

#endif
