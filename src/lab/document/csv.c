/* Writes CSV rows that are safe to open in a spreadsheet. */
#include "lab/document/csv.h"

#include "base/visible.h"

#include <string.h>

/*
 * Returns true if a spreadsheet might evaluate the text as a formula, possibly after it has trimmed
 * leading spaces. A leading apostrophe prevents the evaluation.
 */
static bool is_formula(const char *text)
{
	text += strspn(text, " ");
	return *text != '\0' && strchr("=+-@\t\r", *text);
}

static void put_cell(struct bytes *out, const char *text)
{
	const bool is_quoted = text[strcspn(text, "\",;\t\r\n")] != '\0';

	bytes_append_text(out, is_quoted ? "\"" : "");
	bytes_append_text(out, is_formula(text) ? "'" : "");
	for (size_t len; *text != '\0'; text += len) {
		len = *text == '"' ? 1 : strcspn(text, "\"");
		bytes_append_text(out, *text == '"' ? "\"" : "");
		bytes_append(out, text, len);
	}
	bytes_append_text(out, is_quoted ? "\"" : "");
}

void csv_put_row(const struct csv *csv, const char *const *cells)
{
	struct bytes visible = BYTES_INIT;

	bytes_append_text(csv->out, csv->out->len > 0 ? "\n" : "");
	for (size_t i = 0; i < csv->n_columns; i++) {
		const char *text = cells[i] ? cells[i] : "";

		bytes_clear(&visible);
		if (csv->for_terminal)
			visible_append_line(&visible, text);
		bytes_append_text(csv->out, i > 0 ? "," : "");
		put_cell(csv->out, csv->for_terminal ? bytes_text(&visible) : text);
		csv->out->failed = csv->out->failed || bytes_failed(&visible);
	}
	bytes_done(&visible);
}
