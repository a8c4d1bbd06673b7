/* A table for people, from JSON. */
#ifndef LOCALHSM_CLI_ROWS_H
#define LOCALHSM_CLI_ROWS_H

#include <stdbool.h>

struct args;
struct bytes;
struct json;

/* Whether a command of ANSWER_TABLE shows a table. It may then give its own to reply_document. */
bool rows_are_wanted(const struct args *args);
/* Whether it must give a page of HTML to reply_document. */
bool html_is_wanted(const struct args *args);

/*
 * Appends data, without a line break at the end: each array of objects as rows under a head of
 * their members' names, and before them what else data holds, as "name: value". A list within a row
 * shows its values if they are plain, else their number.
 */
void rows_print(const struct json *data, struct bytes *out);

#endif
