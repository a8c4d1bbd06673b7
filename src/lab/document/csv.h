/*
 * Writes CSV as defined in RFC 4180, but with LF line endings. Cells are escaped so that a
 * spreadsheet doesn't evaluate them as formulas.
 */
#ifndef LOCALHSM_LAB_DOCUMENT_CSV_H
#define LOCALHSM_LAB_DOCUMENT_CSV_H

#include "base/bytes.h"

struct csv {
	struct bytes *out;
	size_t n_columns;
	bool for_terminal; /* If true, control characters are written as escape sequences. */
};

/* Appends a row of 'n_columns' cells. A NULL cell is written as an empty string. */
void csv_put_row(const struct csv *csv, const char *const *cells);

#endif
