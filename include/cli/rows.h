/* Formats JSON as a human-readable table. */
#ifndef LOCALHSM_CLI_ROWS_H
#define LOCALHSM_CLI_ROWS_H

struct bytes;
struct json;

/*
 * Appends 'data' to 'out' as text, without a final newline. Each array of objects becomes a table,
 * with the field names as column headings. Other fields are printed first, as "name: value" lines.
 * If a cell contains a list of scalars, the cell shows the values. For any other list, it shows the
 * number of elements.
 */
void rows_print(const struct json *data, struct bytes *out);

#endif
