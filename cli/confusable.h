/* Characters that pages and editors put into commands, and that users cannot see or tell apart. */
#ifndef LOCALHSM_CLI_CONFUSABLE_H
#define LOCALHSM_CLI_CONFUSABLE_H

#include <stdbool.h>

struct parsed;
struct words;

/* Names the first such character of text on standard error. place: "the line". False if none. */
bool confusable_report(const char *place, const char *text);
/* The same for the words of a command that has failed. */
void confusable_report_words(const struct words *words, const struct parsed *parsed);

#endif
