/* The boxes that AWS CLI's --output table draws: what stands in each, before its width is known. */
#ifndef LOCALHSM_CLI_STYLE_AWS_BOXES_H
#define LOCALHSM_CLI_STYLE_AWS_BOXES_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>

struct json;

struct box_row {
	char **cells;
	size_t count;
};

/* A box: its title, and rows of which the first may be heads. */
struct box {
	const char *title; /* borrowed */
	size_t indent;
	struct box_row heads, *rows;
	size_t n_rows;
};

struct boxes {
	struct box *boxes;
	size_t count;
	bool failed;
	struct error *err;
};

/* Makes the boxes of value, the first with that title. table->err is set for rows that do not fit
 * together, and failed when there is no memory. */
void boxes_build(struct boxes *table, const char *title, const struct json *value);
void boxes_done(struct boxes *table);

size_t box_columns(const struct box *box);
void box_row_done(struct box_row *row);

#endif
