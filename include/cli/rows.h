/* Formats JSON as a human-readable table. */
#ifndef LOCALHSM_CLI_ROWS_H
#define LOCALHSM_CLI_ROWS_H

struct bytes;
struct json;

/*
 * Appends 'data' to 'out' as text, without a final newline. Each array of objects becomes a table,
 * with the field names as column headings. Other fields are printed first, as "name: value" lines.
 * A list in a table cell is shown as its values if they are scalars, and otherwise as a count.
 */
void rows_print(const struct json *data, struct bytes *out);

#endif
